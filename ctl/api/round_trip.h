/* One HTTP request to a router, on a socket that is already connected. Blocking.
 *
 * libcurl cannot do this in Debian 12, whose version 7.88 connects despite CURL_SOCKOPT_ALREADY_CONNECTED.
 * Only a router's answers are understood, which always have a Content-Length. */
#ifndef WP_CTL_API_ROUND_TRIP_H
#define WP_CTL_API_ROUND_TRIP_H

#include "base/buffer.h"

#define WP_ADMIN_ANSWER_SIZE_MAX ((size_t)64 << 20)

struct wp_round_trip {
    const char *method, *path;
    const char *header; /* One further line without its ending, or "". */
    const char *body;   /* JSON, or "". */
    long timeout_ms;
};

/* Puts the answer's body into the empty buffer `out`, which the caller frees. The socket is unusable after an
 * error: WP_E_TIMEOUT, WP_E_UNAVAILABLE (closed), WP_E_INVALID, WP_E_MALFORMED, WP_E_TOO_LARGE, WP_E_NOMEM.
 */
[[nodiscard]] int wp_round_trip_perform(
    int fd, const struct wp_round_trip *request, struct wp_buffer *out, long *ret_status);

/* Parses an answer's status line and headers. WP_E_MALFORMED, WP_E_TOO_LARGE. */
[[nodiscard]] int wp_round_trip_head_parse(const char *head, long *ret_status, size_t *ret_body_size);

#endif
