/* Asks the other routers for their Hello, without disturbing their links. */
#ifndef WP_ROUTER_RECOVERY_PROBE_H
#define WP_ROUTER_RECOVERY_PROBE_H

#include "router/recovery/offline.h"

struct wp_probe_answer {
    bool answered;
    bool populated;
    uint64_t epoch;
    uint64_t directory_id;
    bool rejected; /* Something runs at its address, and does not accept this router. */
};

/* Fills `ret_answers` in the order of the roster's nodes. Waits a few seconds for those that are silent. */
[[nodiscard]] int wp_probe_routers(const struct wp_roster *roster, const struct wp_offline_router *self,
    struct wp_probe_answer ret_answers[WP_ROSTER_NODES_MAX]);

#endif
