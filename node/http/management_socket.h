/* Listening sockets of the HTTP servers. */
#ifndef WP_NODE_MANAGEMENT_SOCKET_H
#define WP_NODE_MANAGEMENT_SOCKET_H

#include <stdbool.h>
#include <stddef.h>

/* Listens on "IPV4:PORT" or "[IPV6]:PORT". WP_E_CONFIG (bad, or not on loopback although `loopback` demands
 * it), WP_E_BUSY, WP_E_UNAVAILABLE, WP_E_IO; the text begins with `name`. The caller owns the descriptor. */
int wp_http_listen(
    const char *name, const char *address, bool loopback, int *ret_fd, char *ret_text, size_t text_size);

/* Writes what a listening TCP socket is really bound to. */
void wp_management_address_format(int fd, char *out, size_t size);

/* Listens on a unix socket of mode 0600, or, with `open` (who connects is asked for by the caller), 0666. A
 * file that a dead process left is replaced; WP_E_BUSY when it is answered, or is no socket. WP_E_CONFIG: the
 * path cannot be used. */
int wp_management_local_listen(const char *path, bool open, int *ret_fd, char *ret_text, size_t text_size);

#endif
