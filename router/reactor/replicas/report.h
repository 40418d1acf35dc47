/* What nodes tell each other once a second (frame NodeState): clock, disk, and where their replicas stand.
 * Shared by router/reactor*.c only; the reactor's thread. Soft: an old report is as good as none. */
#ifndef WP_ROUTER_REACTOR_REPORT_H
#define WP_ROUTER_REACTOR_REPORT_H

#include "router/reactor/replicas/report_table.h"
#include "router/reactor/router.h"

#define WP_REPORT_MS 1000u

/* To every router link that is up, when a second has passed. Compares the vaults before. */
void wp_reports_tick(struct wp_reactor *reactor);
void wp_report_send(struct wp_reactor *reactor, const struct router_link *router);
void wp_report_take(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message);

/* The integrations with dropped publishes, according to this router's replica of the shard. */
void wp_report_dropped(
    const struct shard *shard, struct wp_overview_dropped ret_rows[WP_OVERVIEW_DROPPED_MAX]);

/* Likewise the watched integrations that are silent. */
struct wp_overview_silent wp_report_silent(const struct shard *shard);

#endif
