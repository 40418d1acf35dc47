/* A TCP listener for an adapter that is a dialogue, with TLS from the start or on the adapter's request.
 * The loop's thread only. */
#ifndef WP_BRIDGE_NET_TCP_H
#define WP_BRIDGE_NET_TCP_H

#include <uv.h>

#include "bridge/core/exchange.h"
#include "bridge/net/gate.h"
#include "node/tls/tls.h"

struct wp_bridge_tcp;

/* All is borrowed until the loop has ended. */
struct wp_bridge_tcp_config {
    uv_loop_t *loop;
    const struct wp_bridge_host *host;
    struct wp_bridge_gate *gate;
    const struct wp_adapter *adapter;
    const char *name, *address;
    struct wp_tls_context *const *tls_context; /* Read for each handshake, so it can be replaced. */
    bool tls;                                  /* From the first byte. */
    const struct wp_bridge_sender_config *only;
};

/* Errors are those of wp_http_listen, with a sentence. */
[[nodiscard]] int wp_bridge_tcp_create(const struct wp_bridge_tcp_config *config,
    struct wp_bridge_tcp **ret_tcp, char *ret_text, size_t text_size);
/* Closes all connections. The loop must run to free them. */
void wp_bridge_tcp_destroy(struct wp_bridge_tcp **tcp);

#endif
