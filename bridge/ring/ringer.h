/* Rings for a running bridge: it connects a dispatcher to a gateway, to wardpost-call and to the text routes.
 * It has its own login, so no page waits behind it. The loop's thread only.
 *
 * A bridge without a `ring` section has no ringer, and every function here accepts NULL. */
#ifndef WP_BRIDGE_RING_RINGER_H
#define WP_BRIDGE_RING_RINGER_H

#include <uv.h>

#include "node/config/bridge.h"

struct wp_ringer;

struct wp_ringer_status {
    bool is_offline;
    bool is_draining;   /* It is still handing its rings back, which takes at most a few seconds. */
    uint64_t expires_s; /* Of its client certificate, or 0. */
};

/* Whether the section, its files and its login are usable. WP_E_CONFIG or WP_E_NOT_FOUND, with a sentence. */
[[nodiscard]] int wp_ringer_check(const struct wp_bridge_config *config, char *ret_text, size_t text_size);

/* Starts to connect, and borrows `config`. WP_E_CONFIG with a sentence, or WP_E_NOMEM. */
[[nodiscard]] int wp_ringer_start(uv_loop_t *loop, const struct wp_bridge_config *config,
    struct wp_ringer **ret_ringer, char *ret_text, size_t text_size);
struct wp_ringer_status wp_ringer_status(const struct wp_ringer *ringer);
/* Reads a renewed certificate, and probes the telephone system. */
void wp_ringer_reload(struct wp_ringer *ringer);

/* Hangs up, so that another bridge takes over. */
void wp_ringer_drain(struct wp_ringer *ringer);
void wp_ringer_stop(struct wp_ringer *ringer);
/* After wp_ringer_stop, once the loop has ended. */
void wp_ringer_destroy(struct wp_ringer **ringer);

#endif
