/* The order that a bridge writes to the standard input of wardpost-call. Pure.
 *
 * An order is lines of "KEY VALUE", one for each member of the struct and in its sequence, and then an empty
 * line. It has no member for free text, so a call cannot disclose a page. */
#ifndef WP_BRIDGE_CALL_ORDER_H
#define WP_BRIDGE_CALL_ORDER_H

#include <stdint.h>

#include "base/bytes.h"
#include "proto/ring.h"

#define WP_CALL_ORDER_SIZE_MAX 4096u

#define WP_CALL_SILENCE_MS 4000u
#define WP_CALL_RING_MS 25000u
#define WP_CALL_NOTICE_MS 30000u

/* Which sentence is spoken. A probe sends OPTIONS and calls nobody. */
enum wp_call_kind { WP_CALL_KIND_WAITING, WP_CALL_KIND_UNANSWERED, WP_CALL_KIND_TEST, WP_CALL_KIND_PROBE };

enum wp_call_transport { WP_CALL_UDP, WP_CALL_TCP };

/* Stands for the senders who have no number, so that their STAT messages are announced too. */
#define WP_CALL_UNLISTED "?"

/* The numbers to call back: digits, + * #, x for "extension", and spaces. Unused ones are empty. */
struct wp_call_senders {
    char numbers[WP_RING_SENDERS_MAX][WP_RING_NUMBER_SIZE];
};

struct wp_call_order {
    enum wp_call_kind kind;
    enum wp_call_transport transport;
    char pbx[46]; /* A numeric address. */
    uint32_t pbx_port;
    char local_address[46]; /* Empty for the one that has a route to the PBX. */
    uint32_t rtp_port_min, rtp_port_max;
    char domain[256];                              /* Of SIP URIs; empty for the PBX's address. */
    char realm[256], username[256], password[256]; /* All empty if the PBX needs no login. */
    char caller_id[WP_RING_NUMBER_SIZE];
    char to[WP_RING_NUMBER_SIZE]; /* Empty in a probe. */
    struct wp_call_senders senders;
    char audio[1024];    /* The folder of the recordings; empty for the installed ones. */
    uint32_t silence_ms; /* For the PBX's first response to a request. */
    uint32_t ring_ms;    /* For the answer. The telephone has 4/5 as long to begin ringing. */
    uint32_t notice_ms;  /* For the key. A long notice gets up to twice as much. */
};

/* Adds a number as the directory has it, such as "(020) 7946-0018 ext. 12". Does nothing if the list is full
 * or has the number. What is not a telephone number is added as WP_CALL_UNLISTED. */
void wp_call_senders_add(struct wp_call_senders *senders, const char *number);

/* Returns NULL, or a static sentence that begins with the key of the first invalid member. */
const char *wp_call_order_problem(const struct wp_call_order *order);

/* Writes a valid order, and returns its size. The text contains the password. */
size_t wp_call_order_format(const struct wp_call_order *order, char ret_text[WP_CALL_ORDER_SIZE_MAX]);

/* Parses exactly one valid order. WP_OK or WP_E_MALFORMED. */
[[nodiscard]] int wp_call_order_parse(struct wp_slice text, struct wp_call_order *ret_order);

#endif
