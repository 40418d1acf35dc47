/* An HTTP or HTTPS listener for the adapters that have a path. It runs libmicrohttpd on the loop, so a page
 * crosses no thread. The loop's thread only. */
#ifndef WP_BRIDGE_NET_WEB_H
#define WP_BRIDGE_NET_WEB_H

#include <uv.h>

#include "bridge/core/exchange.h"
#include "bridge/net/gate.h"

struct wp_bridge_web;

/* All is borrowed until the loop has ended. */
struct wp_bridge_web_config {
    uv_loop_t *loop;
    const struct wp_bridge_host *host;
    struct wp_bridge_gate *gate;
    /* It ends with NULL. The longest matching path wins, and one adapter must have the empty path. */
    const struct wp_adapter *const *adapters;
    const char *name, *address;
    bool tls; /* With the certificate of node/tls/https.h. */
};

/* Errors are those of wp_http_listen, with a sentence. */
[[nodiscard]] int wp_bridge_web_create(const struct wp_bridge_web_config *config,
    struct wp_bridge_web **ret_web, char *ret_text, size_t text_size);
/* No request may be waiting for the host. The loop must run to free it. */
void wp_bridge_web_destroy(struct wp_bridge_web **web);

#endif
