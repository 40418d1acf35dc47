/* What the verbs about the cluster as a whole share: its view and the words for it. Single-threaded. */
#ifndef WP_CTL_CLUSTER_H
#define WP_CTL_CLUSTER_H

#include "ctl/access/poll.h"

/* Of the answers of several routers the one that knows the newest roster, and of those the one that reaches
 * most of the others: a router that is cut off sees the rest as down. Borrowed; NULL without any. */
const json_t *ctl_view_best(const json_t *answers);
/* GET /v1/cluster, the best view; printed when there is none. New reference. */
int ctl_view_get(struct ctl_access *access, json_t **ret_view);
/* The same for a verb that waits. */
int ctl_view_poll(struct ctl_poll *poll, json_t **ret_view);
/* The same for a verb that needs nothing else: opens the access and closes it. */
int ctl_view_once(const struct ctl_arguments *arguments, json_t **ret_view);
/* Why replicas that should move do not, or NULL. Borrowed. */
const char *ctl_view_stall(const json_t *view);
/* The summary as the first lines of what a verb prints: each alarm in a line of its own. */
void ctl_summary_print(const char *summary, const json_t *alarms);

/* Shards of a view as a table; with `shorten` only those that are not well, when there are many. */
void ctl_shards_print(const json_t *shards, bool shorten);
/* How many shards have a leader and exactly their wanted replicas, all in sync. */
size_t ctl_fine_count(const json_t *shards);
/* One line on a terminal's stderr that the next one writes over; "" clears it. Nothing elsewhere. */
void ctl_progress(const char *text);

#endif
