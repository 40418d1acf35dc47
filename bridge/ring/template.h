/* Turns a text route into an HTTP request. Pure.
 *
 * The route's URL, headers and body may contain placeholders: a word in braces, such as {to}. Other braces
 * are literal. A value is escaped for its position, so it cannot change the structure or the host of a
 * request:
 *
 *   URL, form   percent-encoding (RFC 3986 section 2.1); only after the host
 *   JSON        string escapes (RFC 8259 section 7); only inside a string
 *   XML         entities; only in text, or in the quoted value of an attribute
 *   header      none is possible; only in the value, outside quotes
 *
 * A value with a control character is refused in every position. */
#ifndef WP_BRIDGE_RING_TEMPLATE_H
#define WP_BRIDGE_RING_TEMPLATE_H

#include "node/config/ring.h"

enum wp_template_placeholder {
    WP_TEMPLATE_TO,       /* {to}: the target. */
    WP_TEMPLATE_TEXT,     /* {text}: the fixed sentence, with the senders' numbers and the time. */
    WP_TEMPLATE_NUMBER,   /* {number}: the first sender's number alone, for numeric pagers. */
    WP_TEMPLATE_ID,       /* {id}: unique for each text. */
    WP_TEMPLATE_USERNAME, /* {username}, {password}: from the route's credentials_file. */
    WP_TEMPLATE_PASSWORD,
    WP_TEMPLATE_BASIC, /* {basic}: both, as they follow "Authorization: Basic" (RFC 7617). */
    WP_TEMPLATE_PLACEHOLDER_COUNT
};

/* It may contain credentials, so wipe it after use. */
struct wp_template_request {
    char url[4096];
    char headers[4096]; /* Each "Name: value" ends with a line feed. Content-Type is among them. */
    char body[8192];
};

/* Returns NULL, or a static sentence that says what is wrong with the route. */
const char *wp_template_problem(const struct wp_ring_route_config *route);

/* `values` has one for each placeholder. WP_OK, WP_E_TOO_LARGE, WP_E_INVALID (a value cannot stand in its
 * position) or WP_E_CONFIG (the route has a problem). After an error, `request` is unusable. */
[[nodiscard]] int wp_template_render(
    const struct wp_ring_route_config *route, const char *const *values, struct wp_template_request *request);

#endif
