/* Starts libmicrohttpd for every server of ours, and checks each request before the server sees it. The
 * library's versions share a soname, so an upgrade of the operating system can replace the one that a program
 * was built with. Any thread. */
#ifndef WP_NODE_HTTP_SERVER_H
#define WP_NODE_HTTP_SERVER_H

#include <microhttpd.h>

/* A server's callbacks, as libmicrohttpd defines them. They get only requests whose body has an unambiguous
 * length and whose path has no zero byte; others are refused with status 400. */
struct wp_http_handler {
    MHD_AccessHandlerCallback on_request;
    MHD_RequestCompletedCallback on_request_end; /* Optional. It follows a call of `on_request`. */
    void *context;
    void (*on_refusal)(struct MHD_Connection *connection, const char *reason); /* Optional. */
};

/* Returns a daemon, or nullptr. `handler` must outlive it. Further options of MHD_start_daemon follow. */
#define WP_HTTP_SERVER_START(flags, handler, ...)                                                            \
    MHD_start_daemon((flags), 0, nullptr, nullptr, wp_http_on_request, (handler),                            \
        MHD_OPTION_URI_LOG_CALLBACK, wp_http_on_target, nullptr, MHD_OPTION_NOTIFY_COMPLETED,                \
        wp_http_on_request_end, (handler), __VA_ARGS__, MHD_OPTION_END)

/* Whether the loaded library is version 1.0 or later. */
bool wp_http_library_is_v1(void);

/* The value of MHD_OPTION_STRICT_FOR_CLIENT for a server whose clients write requests by hand, as embedded
 * devices and load balancers' health checks do. With it, every version accepts a request without Host, spaces
 * in the target, and a space before a header's colon. */
int wp_http_lenient_strictness(void);

/* Only WP_HTTP_SERVER_START uses these three. */
void *wp_http_on_target(void *unused, const char *target, struct MHD_Connection *connection);
enum MHD_Result wp_http_on_request(void *context, struct MHD_Connection *connection, const char *path,
    const char *method, const char *version, const char *data, size_t *data_size, void **request_context);
void wp_http_on_request_end(void *context, struct MHD_Connection *connection, void **request_context,
    enum MHD_RequestTerminationCode code);

#endif
