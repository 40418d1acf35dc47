/* The HTTP listener of `wardpostctl console`, in all its modes. A function that returns an exit status has
 * printed what is wrong. */
#ifndef WP_CTL_CONSOLE_LISTENER_H
#define WP_CTL_CONSOLE_LISTENER_H

#include <microhttpd.h>

#include "ctl/command.h"

#define CTL_ORIGIN_SIZE 320U

/* Converts the value of --url to the origin that a browser sends. */
[[nodiscard]] int ctl_listener_origin_read(const char *url, char ret_origin[CTL_ORIGIN_SIZE]);

/* Whether Host and Origin name `origin`, or the loopback listener if that is empty. Behind a web server, a
 * POST must have the Origin header. Any thread. */
bool ctl_listener_is_same_origin(const char *origin, struct MHD_Connection *connection, bool is_post);

/* Serves the Unix socket at `path`, or a free loopback port if that is NULL, with a thread for each
 * connection. `on_request_end` may be NULL. From then on, SIGINT and SIGTERM end the process. */
[[nodiscard]] int ctl_listener_start(const char *path, MHD_AccessHandlerCallback on_request,
    MHD_RequestCompletedCallback on_request_end, void *context, unsigned *ret_port);

/* Prints that the socket of --listen is served. */
void ctl_listener_announce(const struct ctl_arguments *arguments, const char *origin);

/* Flushes standard output and waits for a signal. */
[[noreturn]] void ctl_listener_wait(void);

#endif
