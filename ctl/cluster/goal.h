/* A change that the cluster carries out on its own: one request, and with --wait the patience until it is
 * done. Single-threaded. */
#ifndef WP_CTL_GOAL_H
#define WP_CTL_GOAL_H

#include "ctl/cluster/cluster.h"

/* What is waited for: true when it is reached; else how far it is, in words. */
struct ctl_goal {
    bool (*reached)(const struct ctl_goal *goal, const json_t *view, char *ret_line, size_t line_size);
    const char *node;
    unsigned number; /* of a shard, or of copies */
};

/* With --wait: until the goal is reached, at most --timeout. In any case it warns if the cluster is stalled.
 * `ret_outcome` completes a sentence about the change; it is empty unless the goal is ctl_goal_even. An exit
 * status. */
int ctl_goal_wait(struct ctl_access *access, const struct ctl_arguments *arguments,
    const struct ctl_goal *goal, const char **ret_outcome);
/* Active routers hold as many replicas as each other, but for one, `node` among them, and nothing moves. */
bool ctl_goal_even(const struct ctl_goal *goal, const json_t *view, char *ret_line, size_t line_size);

/* POST `path` with `body` (taken; NULL = none), then with --wait until `goal` (NULL = none) is reached, at
 * most --timeout; then the answer as JSON, or `done` as a sentence. An exit status. */
int ctl_change(const struct ctl_arguments *arguments, const char *path, json_t *body,
    const struct ctl_goal *goal, const char *done);

/* The last object of `rows` whose `key` is `value`: routers that were removed stand before a later one of
 * their name. NULL without one. */
const json_t *ctl_row_of(const json_t *rows, const char *key, const json_t *value);
/* A policy's value in an answer to GET /v1/policies, or "" if there is none. */
const char *ctl_policy_of(const json_t *answer, const char *name);
/* Whether a shard of a view may have other replicas than the wanted ones. Only its leader knows, and a move
 * can change the leader. Without one, the view lists the wanted replicas in place of the real ones. */
bool ctl_may_be_moving(const json_t *shard);
/* The number of such shards. */
unsigned ctl_moving_count(const json_t *view);

#endif
