/* What nodes show of themselves: a later start on the same data directory, or one that forgot
 * (docs/developer/cluster.md, "Forgetting"). The leader of the meta group watches, and writes it into the roster.
 * Shared by router/reactor*.c only; reactor 0's thread. */
#ifndef WP_ROUTER_REACTOR_WATCH_H
#define WP_ROUTER_REACTOR_WATCH_H

#include "cluster/meta/roster.h"

struct wp_reactor;
struct shard;

/* Every tick while the meta group is led here. */
void wp_watch_nodes(struct shard *meta);
/* Every tick: the metric of nodes that are being rebuilt. */
void wp_watch_count(struct wp_reactor *reactor);
/* Whether a node that forgot is not yet a member again of every group in which it is wanted. */
bool wp_watch_rebuilding(struct wp_reactor *reactor, const struct wp_roster_node *node);
/* Whether the node runs without its data, and no rebuild has begun. */
bool wp_watch_empty(struct wp_reactor *reactor, const struct wp_roster_node *node);
/* Whether the gateway at this place of the roster is admitted, and has not been connected for a while. */
bool wp_watch_gateway_down(const struct wp_reactor *reactor, uint32_t place);

#endif
