/* Takes pages to the cluster: the host (exchange.h) of a running bridge. The loop's thread only.
 *
 * Every page has its outcome within limits.answer_ms, or its batch's patience if that is longer. Each sender
 * has one connection for STAT and one for the rest, with a queue and a limit each, so no other traffic stands
 * before a STAT. Pages are pipelined, except that one waits for the outcome of an earlier page of its sender
 * with the same alert key. */
#ifndef WP_BRIDGE_CLUSTER_SUBMITTER_H
#define WP_BRIDGE_CLUSTER_SUBMITTER_H

#include <uv.h>

#include "bridge/core/exchange.h"

struct wp_submitter;

struct wp_submitter_status {
    unsigned pending, links_down;
    bool serving;       /* Some sender has both its connections, or there is no sender. */
    uint64_t expires_s; /* The earliest expiry of a client certificate, or 0. */
};

/* Whether all credentials for the cluster are usable. WP_E_CONFIG or WP_E_NOT_FOUND, with a sentence. */
[[nodiscard]] int wp_submitter_check(const struct wp_bridge_config *config, char *ret_text, size_t text_size);

/* Starts to connect. Borrows `senders`. NULL when out of memory. */
struct wp_submitter *wp_submitter_create(uv_loop_t *loop, struct wp_bridge_senders *senders);
const struct wp_bridge_host *wp_submitter_host(const struct wp_submitter *submitter);
struct wp_submitter_status wp_submitter_status(const struct wp_submitter *submitter);
void wp_submitter_reload(struct wp_submitter *submitter);

/* Defers every later page at once. */
void wp_submitter_drain(struct wp_submitter *submitter);
/* Also defers the pending ones, and closes the connections. */
void wp_submitter_stop(struct wp_submitter *submitter);
/* After wp_submitter_stop, once the loop has ended. */
void wp_submitter_destroy(struct wp_submitter **submitter);

#endif
