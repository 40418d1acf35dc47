/* When a cluster raises its feature level by itself, as far as its servers and the calendar decide.
 *
 * Raising the level ends any rollback, so it waits until every server has run the new release for a day
 * without a restart, and then for a weekday's 10:00, when people are at work. Each server reports its own
 * uptime, so nothing is stored, and all routers come to the same result. No I/O. */
#ifndef WP_CLUSTER_META_UPGRADE_H
#define WP_CLUSTER_META_UPGRADE_H

#include "cluster/meta/overview.h"

#ifndef WP_UPGRADE_DAY_S /* tests/rolling.cmake shortens it. */
#define WP_UPGRADE_DAY_S (UINT64_C(24) * 3600)
#endif

struct wp_upgrade_servers {
    uint32_t count; /* Of those that are absent, or not known to run this release. */
    struct wp_upgrade_server {
        const char *name; /* Borrowed from the overview. */
        bool is_absent;
    } waited_for[WP_ROSTER_NODES_MAX + WP_ROSTER_GATEWAYS_MAX + WP_BRIDGES_MAX];
    uint64_t shortest_s, longest_s; /* The uptimes of the others. */
};

/* Looks at every router, gateway and bridge that the cluster lists. */
void wp_upgrade_servers_check(const struct wp_overview *overview, struct wp_upgrade_servers *ret_servers);
/* The Unix time at which the level rises if nothing else holds it back. It is `now_s` if that is due. The
 * hour is that of this machine's time zone. */
uint64_t wp_upgrade_time_s(const struct wp_upgrade_servers *servers, uint64_t now_s);
/* Whether an operator must look into it. A wait for the calendar alone can take four days, which is no fault.
 */
bool wp_upgrade_is_overdue(const struct wp_upgrade_servers *servers, bool waits_for_devices);

#endif
