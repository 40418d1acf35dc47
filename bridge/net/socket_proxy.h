/* Stands between a peer's TCP connection and a library that would drop a reset connection unread. The library
 * gets a local socket, on which every byte that has arrived comes before an orderly end, and on which writing
 * never fails. The loop's thread only. */
#ifndef WP_BRIDGE_NET_SOCKET_PROXY_H
#define WP_BRIDGE_NET_SOCKET_PROXY_H

#include <uv.h>

/* The owner sets `closed` and zeroes the rest. */
struct wp_socket_proxy {
    void (*closed)(struct wp_socket_proxy *proxy); /* It may free the proxy. */
    uv_tcp_t peer;
    uv_pipe_t library;
    uv_shutdown_t shutdown;
    unsigned handles;
    bool is_paused, peer_ended;
};

/* Accepts a connection, and gives the peer's address. After a failure, it must still be closed. */
bool wp_socket_proxy_accept(
    struct wp_socket_proxy *proxy, uv_stream_t *listener, struct sockaddr_storage *ret_address);
/* Returns the library's socket, which the caller owns, or -1. The proxy closes once that socket is closed and
 * the peer has been sent all that was written to it. */
[[nodiscard]] int wp_socket_proxy_start(struct wp_socket_proxy *proxy);

/* While it is paused, the peer is not read. */
void wp_socket_proxy_pause(struct wp_socket_proxy *proxy, bool is_paused);
bool wp_socket_proxy_peer_has_closed(const struct wp_socket_proxy *proxy);

/* Sends what the peer's socket takes at once, and closes. It does nothing if called again. */
void wp_socket_proxy_close(struct wp_socket_proxy *proxy);

#endif
