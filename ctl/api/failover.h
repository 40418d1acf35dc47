/* A connection over ssh to the admin socket of whichever router serves. Blocking; one thread per object. */
#ifndef WP_CTL_API_FAILOVER_H
#define WP_CTL_API_FAILOVER_H

#include <stddef.h>

struct wp_failover;

/* `list` is as for wp_ssh_hosts_parse. Connects to nothing yet. WP_E_INVALID, WP_E_NOMEM. */
[[nodiscard]] int wp_failover_create(const char *list, struct wp_failover **ret_failover);
void wp_failover_destroy(struct wp_failover **failover);

/* Lends a socket until the next call. It leads to the router that calls itself `node`, or to any if that is
 * empty. WP_E_CLOSED: there is none, and ret_text has the reason for each machine. */
[[nodiscard]] int wp_failover_connect(
    struct wp_failover *failover, const char *node, int *ret_fd, char *ret_text, size_t text_size);

/* Closes the connection after a request got no answer. Its router is tried last the next time. */
void wp_failover_abandon(struct wp_failover *failover);

#endif
