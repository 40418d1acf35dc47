/* One ssh process that runs `wardpostctl relay` on a router's machine. Used by one thread at a time.
 *
 * The relay first sends a greeting, which is one line, and then passes HTTP in both directions:
 *
 *     wardpost-relay {"node": "router-1", "unserved": 0}
 *
 * `unserved` counts the shards of which the router knows no leader, plus one if it is not ready. */
#ifndef WP_CTL_API_SSH_SESSION_H
#define WP_CTL_API_SSH_SESSION_H

#include <sys/types.h>

#include "ctl/api/ssh_hosts.h"

#define WP_RELAY_GREETING "wardpost-relay "

enum wp_ssh_state { WP_SSH_CLOSED, WP_SSH_CONNECTING, WP_SSH_OPEN };

/* The values are what the script that starts ssh prints. */
enum wp_ssh_route : char {
    WP_SSH_ROUTE_UNKNOWN = 0,
    WP_SSH_ROUTE_USER = 'u',  /* A shared connection that the user has opened. */
    WP_SSH_ROUTE_OWN = 'o',   /* A shared connection that an earlier command has opened. */
    WP_SSH_ROUTE_LOGIN = 'l', /* A new connection. */
};

/* A zeroed session is closed. */
struct wp_ssh_session {
    enum wp_ssh_state state;
    enum wp_ssh_route route;
    bool has_output; /* Something has arrived from the other machine. */
    pid_t pid;
    int fd;        /* A socket to ssh's standard input and output. */
    int errors_fd; /* A file with its standard error. */
    char line[512];
    size_t line_size;
    char node[WP_SSH_NODE_SIZE]; /* This and `unserved` are from the greeting. */
    long long unserved;
    char failure[200]; /* Why the session did not open, in printable ASCII. */
};

/* Starts ssh without waiting for it. It uses the user's shared connection, if there is one. Otherwise
 * sessions share one through a socket in the private directory `control_dir`, unless that is empty. If it is
 * NULL, ssh logs in anew in any case. On failure, the session stays closed. */
void wp_ssh_session_start(struct wp_ssh_session *session, const char *destination, const char *control_dir);

/* Reads what has arrived of the greeting, which may open or close the session. Does not block. */
void wp_ssh_session_advance(struct wp_ssh_session *session);

/* Whether the session waits on a shared connection, through which nothing has arrived yet. */
bool wp_ssh_session_is_silent(const struct wp_ssh_session *session);

/* Whether the session failed in a way for which sshd penalizes the client's address (PerSourcePenalties). */
bool wp_ssh_session_is_refused(const struct wp_ssh_session *session);

/* Whether sshd hung up before the login, as it does while it enforces such a penalty. */
bool wp_ssh_session_is_dropped(const struct wp_ssh_session *session);

/* Ends the process, if there is one. */
void wp_ssh_session_close(struct wp_ssh_session *session);

#endif
