/* How strictly libmicrohttpd parses requests. Its versions share a soname, so an upgrade of the operating
 * system can replace the one that a program was built with. Any thread. */
#ifndef WP_NODE_HTTP_PARSING_H
#define WP_NODE_HTTP_PARSING_H

/* Whether the loaded library is version 1.0 or later. */
bool wp_http_library_is_v1(void);

/* The value of MHD_OPTION_STRICT_FOR_CLIENT for a server whose clients write requests by hand, as embedded
 * devices and load balancers' health checks do. With it, every version accepts a request without Host, spaces
 * in the target, and a space before a header's colon. */
[[nodiscard]] int wp_http_lenient_strictness(void);

#endif
