/* Asks the other routers for their Hello, without disturbing their links. */
#ifndef WP_ROUTER_RECOVERY_PROBE_H
#define WP_ROUTER_RECOVERY_PROBE_H

#include "cluster/meta/roster.h"
#include "node/fabric/keys.h"

struct wp_probe_answer {
    bool answered;
    bool populated;
    uint64_t epoch;
    uint64_t directory_id;
};

/* Fills `ret_answers` in the order of the roster's nodes. Waits a few seconds for those that are silent. */
int wp_probe_routers(const struct wp_roster *roster, uint32_t self, uint64_t cluster_id,
    const struct wp_keypair *keys, struct wp_probe_answer ret_answers[WP_ROSTER_NODES_MAX]);

#endif
