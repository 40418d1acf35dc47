/* The socket of an agent: JSON objects a line, many programs. The loop's thread only. */
#ifndef WP_AGENT_SERVER_H
#define WP_AGENT_SERVER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define WP_PROGRAM_HOST 1u /* The agent itself; programs on the socket get higher numbers. */
#define WP_PROGRAMS_MAX 64u
#define WP_SERVER_LINE_MAX (1u << 20)    /* bytes of a request */
#define WP_SERVER_UNREAD_MAX (32u << 20) /* bytes that wait for one program: over it, it is cut off */

struct wp_server;

struct wp_server_callbacks {
    void *context;
    void (*request)(void *context, uint64_t program, json_t *request); /* borrowed */
    void (*gone)(void *context, uint64_t program);
};

/* Takes the listening socket. WP_OK, WP_E_IO, WP_E_NOMEM. */
int wp_server_start(
    uv_loop_t *loop, int fd, const struct wp_server_callbacks *callbacks, struct wp_server **ret_server);

/* To one program, or to all that watch (0). One that is gone is passed over. */
void wp_server_tell(struct wp_server *server, uint64_t program, json_t *line);
void wp_server_watch(struct wp_server *server, uint64_t program);

/* Closes when what was told has left, or after 1 s; memory goes when the loop has closed all handles. */
void wp_server_stop(struct wp_server *server);

#endif
