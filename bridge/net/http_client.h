/* Posts to one sender's callback_url, or sends single requests. It contacts no other address: it follows no
 * redirect and uses no proxy. It has its own thread, because libcurl can block on a name server. Call it from
 * the loop's thread. */
#ifndef WP_BRIDGE_NET_HTTP_CLIENT_H
#define WP_BRIDGE_NET_HTTP_CLIENT_H

#include <uv.h>

#include "bridge/core/adapter.h"

/* No attempt begins later than this after its post was added. A callback takes up to 5 s, and a request 15 s.
 */
#define WP_HTTP_CLIENT_BUDGET_S 20u

struct wp_http_client;

/* A request that is tried once. No text is NULL. */
struct wp_http_client_request {
    const char *method, *url;
    const char *headers; /* Each ends with a line feed. */
    const char *body;    /* GET has none. */
    const char *ca;      /* A file; empty for the system's. */
    const char *expect;  /* What the first 64 KiB of the response's body must contain. */
    /* `problem` is NULL after status 2xx with the expected text. It quotes neither request nor response. */
    void (*done)(struct wp_http_client_request *request, const char *problem);
    /* Whether the body of a failure asks for a retry. It is called on the HTTP client's thread. */
    bool (*is_temporary)(struct wp_slice response);
    unsigned status;  /* Set before `done`; 0 without a response. */
    bool is_deferred; /* Set before `done` if so, if nothing was sent, or after 408, 429 or 5xx. */
};

bool wp_http_client_url_valid(const char *url);

/* Whether the sender's CA and NAME.callback, its optional bearer token, are usable. WP_E_CONFIG with a
 * sentence. */
[[nodiscard]] int wp_http_client_check(const struct wp_bridge_config *config,
    const struct wp_bridge_sender_config *sender, char *ret_text, size_t text_size);

/* `done` follows each wp_http_client_flush as soon as there is room for more, which is before slow posts end.
 * NULL when out of memory. An HTTP client for wp_http_client_send takes only `loop`, and NULL for the rest.
 */
struct wp_http_client *wp_http_client_create(uv_loop_t *loop, const struct wp_bridge_config *config,
    const struct wp_bridge_sender_config *sender, const struct wp_adapter *adapter,
    void (*done)(void *context), void *context);
/* Takes `body`, also on WP_E_NOMEM. An empty one is not sent, and counts as accepted. A post waits for the
 * earlier ones with its subject, and is given up with them. */
[[nodiscard]] int wp_http_client_add(
    struct wp_http_client *client, const char *subject, json_int_t sequence, struct wp_buffer *body);
/* Starts on the posts that were added. */
void wp_http_client_flush(struct wp_http_client *client);
/* Moves the sequences of posts that were accepted or refused for good to `sequences`, until that has `max`.
 * Logs the last failure since the previous call, and returns whether there was one. */
bool wp_http_client_collect(struct wp_http_client *client, json_t *sequences, size_t max);
/* Borrows `request` until its `done` is called, or else until wp_http_client_destroy. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_http_client_send(struct wp_http_client *client, struct wp_http_client_request *request);
/* Ends the thread. `done` is not called any more. */
void wp_http_client_stop(struct wp_http_client *client);
/* After wp_http_client_stop, once the loop has ended. */
void wp_http_client_destroy(struct wp_http_client **client);

#endif
