/* Everything that faces the sending systems, as the configuration describes it: listeners, their
 * certificate, and callbacks. The loop's thread only. */
#ifndef WP_BRIDGE_EDGES_H
#define WP_BRIDGE_EDGES_H

#include <uv.h>

#include "bridge/core/exchange.h"

struct wp_bridge_edges;

/* Whether the files that they need are usable, their ports differ, and each sender can reach a listener.
 * WP_E_CONFIG with a sentence. Not while any are running. */
[[nodiscard]] int wp_bridge_edges_check(
    const struct wp_bridge_config *config, char *ret_text, size_t text_size);

/* Borrows `host`. Errors come with a sentence, and *ret_edges must be stopped and destroyed even then. */
[[nodiscard]] int wp_bridge_edges_start(uv_loop_t *loop, const struct wp_bridge_host *host,
    struct wp_bridge_edges **ret_edges, char *ret_text, size_t text_size);
/* Reads the certificate again. After WP_E_CONFIG, with a sentence, the previous one stays in use. */
[[nodiscard]] int wp_bridge_edges_reload(struct wp_bridge_edges *edges, char *ret_text, size_t text_size);
/* When the certificate expires, or 0. */
uint64_t wp_bridge_edges_expires_s(const struct wp_bridge_edges *edges);

/* Nothing may be waiting for the host. Takes NULL. */
void wp_bridge_edges_stop(struct wp_bridge_edges *edges);
/* Once the loop has ended. */
void wp_bridge_edges_destroy(struct wp_bridge_edges **edges);

#endif
