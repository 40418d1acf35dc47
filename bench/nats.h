/* The parser for what a NATS server sends to a client ("Client Protocol" in the NATS reference). It is pure.
 */
#ifndef WP_BENCH_NATS_H
#define WP_BENCH_NATS_H

#include "base/bytes.h"

#define WP_NATS_LINE_SIZE_MAX 16384u
#define WP_NATS_PAYLOAD_SIZE_MAX (2u << 20)

enum wp_nats_kind { WP_NATS_INFO, WP_NATS_MSG, WP_NATS_PING, WP_NATS_PONG, WP_NATS_OK, WP_NATS_ERR };

/* The slices point into the input. HMSG is reported as a MSG with headers. */
struct wp_nats_operation {
    enum wp_nats_kind kind;
    struct wp_slice subject, sid, reply, headers;
    struct wp_slice payload; /* For INFO and -ERR, this is the rest of the line. */
};

/* Parses the first operation. Returns its size in bytes, 0 if it is incomplete, or -1 if it is malformed or
 * exceeds a limit. */
[[nodiscard]] int wp_nats_parse(struct wp_slice input, struct wp_nats_operation *ret_operation);

/* Reads a decimal number. Returns false if `text` is anything else or the number exceeds `max`. */
bool wp_nats_number(struct wp_slice text, uint32_t max, uint32_t *ret_number);

#endif
