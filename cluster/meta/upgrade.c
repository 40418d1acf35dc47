/* A server's release and uptime come from its health report (proto/health.h). */
#include "cluster/meta/upgrade.h"

#include <sys/param.h>
#include <time.h>

#define RISE_HOUR 10
#define OVERDUE_S (2 * WP_UPGRADE_DAY_S)
#define RESTARTING_S (7 * WP_UPGRADE_DAY_S) /* By then, some server must be restarting every day. */

static void server_check(
    const struct wp_overview *overview, const char *name, bool is_present, struct wp_upgrade_servers *servers)
{
    const struct wp_health_report *report = wp_health_reports_find(&overview->health, name);
    if (!is_present || !report || report->level < WP_FEATURE_LEVEL_MAX) {
        servers->waited_for[servers->count++] = (struct wp_upgrade_server){name, !is_present};
        return;
    }
    servers->shortest_s = MIN(servers->shortest_s, report->uptime_s);
    servers->longest_s = MAX(servers->longest_s, report->uptime_s);
}

void wp_upgrade_servers_check(const struct wp_overview *overview, struct wp_upgrade_servers *ret_servers)
{
    *ret_servers = (struct wp_upgrade_servers){.shortest_s = UINT64_MAX};
    for (uint32_t i = 0; i < overview->node_count; i++) {
        if (overview->nodes[i].state != WP_NODE_REMOVED) {
            server_check(overview, overview->nodes[i].name, overview->nodes[i].reachable, ret_servers);
        }
    }
    for (uint32_t i = 0; i < overview->gateway_count; i++) {
        if (!overview->gateways[i].revoked) {
            server_check(
                overview, overview->gateways[i].name, overview->gateway_links[i].connected, ret_servers);
        }
    }
    for (uint32_t i = 0; i < overview->bridges.count; i++) {
        const struct wp_bridge_row *bridge = &overview->bridges.rows[i];
        server_check(overview, bridge->name, bridge->state == WP_BRIDGE_CONNECTED, ret_servers);
    }
}

uint64_t wp_upgrade_time_s(const struct wp_upgrade_servers *servers, uint64_t now_s)
{
    time_t earliest = (time_t)(now_s + WP_UPGRADE_DAY_S - MIN(servers->shortest_s, WP_UPGRADE_DAY_S));
    struct tm day;
    localtime_r(&earliest, &day);
    if (day.tm_hour > RISE_HOUR) {
        day.tm_mday++;
    }
    for (;; day.tm_mday++) {
        day = (struct tm){.tm_year = day.tm_year,
            .tm_mon = day.tm_mon,
            .tm_mday = day.tm_mday,
            .tm_hour = RISE_HOUR,
            .tm_isdst = -1};
        time_t begins = mktime(&day); /* This also sets the day of the week. */
        if (day.tm_wday != 0 && day.tm_wday != 6) {
            return (uint64_t)MAX(begins, earliest);
        }
    }
}

bool wp_upgrade_is_overdue(const struct wp_upgrade_servers *servers, bool waits_for_devices)
{
    return servers->longest_s >= (servers->count > 0 || waits_for_devices ? OVERDUE_S : RESTARTING_S);
}
