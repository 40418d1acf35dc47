/* Sends texts through the routes of the `ring` section. A text is a fixed sentence with the senders' numbers
 * and its time. Each is tried once, and acceptance is not delivery. Call it from the loop's thread. */
#ifndef WP_BRIDGE_RING_TEXTER_H
#define WP_BRIDGE_RING_TEXTER_H

#include <time.h>
#include <uv.h>

#include "bridge/ring/settings.h"

#define WP_TEXTER_PENDING_MAX 128u /* For each route. */
#define WP_RING_SENTENCE_SIZE 288u

struct wp_texter;

enum wp_text_outcome {
    WP_TEXT_ACCEPTED,
    WP_TEXT_REFUSED,      /* Other targets may work. */
    WP_TEXT_ROUTE_FAILED, /* The whole route is at fault. The text may still have been taken. */
    WP_TEXT_DEFERRED,     /* The text was not sent, or the route is busy or faulty. Send it again. */
};

struct wp_ring_text {
    const char *route, *to;
    enum wp_call_kind kind; /* Not a probe. */
    struct wp_call_senders senders;
    /* `problem` is NULL if the server accepted the text. It can be logged, and lasts until this returns. */
    void (*done)(void *context, enum wp_text_outcome outcome, const char *problem);
    void *context;
    time_t sent_s; /* A provider may deliver a text hours later. 0 for a call. */
};

/* Uses only the kind, the senders and the time, which it writes in the local zone. */
void wp_ring_sentence_write(const struct wp_ring_text *text, char ret_sentence[WP_RING_SENTENCE_SIZE]);

/* The settings must have passed wp_ring_settings_check, and outlive the texter. NULL when out of memory. */
struct wp_texter *wp_texter_create(uv_loop_t *loop, const struct wp_bridge_config *settings);

/* After WP_OK, `done` is called once from the loop, within WP_HTTP_CLIENT_BUDGET_S and 15 s; `text` need not
 * last. Otherwise it is not called, and there is a sentence that can be logged: WP_E_NOT_FOUND (no such
 * route), WP_E_FULL, WP_E_INVALID or WP_E_TOO_LARGE (the target), WP_E_CONFIG (the credentials) or
 * WP_E_NOMEM. */
[[nodiscard]] int wp_texter_send(
    struct wp_texter *texter, const struct wp_ring_text *text, char *ret_text, size_t text_size);

/* How many of a text's numbers this route shows. A numeric pager shows only the first. */
unsigned wp_texter_numbers_max(const struct wp_texter *texter, const char *route);

/* Abandons pending texts: no `done` is called any more. Do not call it from `done`. */
void wp_texter_stop(struct wp_texter *texter);
/* After wp_texter_stop, once the loop has ended. */
void wp_texter_destroy(struct wp_texter **texter);

#endif
