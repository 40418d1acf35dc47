/* Lists that are put together from all routers. Single-threaded. */
#ifndef WP_CTL_LIST_H
#define WP_CTL_LIST_H

#include "ctl/access/access.h"

/* All teams, [{"team", "members", "epoch", "shard", "created_ms"}], sorted; new reference. An exit status
 * other than CTL_OK, with what is wrong printed: those of some shards are missing, or *ret_teams is NULL. */
int ctl_teams_get(struct ctl_access *access, json_t **ret_teams);

/* Likewise the users in a state of `user list --state`. */
int ctl_users_get(struct ctl_access *access, const char *state, json_t **ret_users);

enum ctl_list { CTL_LIST_USERS, CTL_LIST_TEAMS };
/* The rows of `user list` or `team list` as a new object, keyed by name. The status is as above. */
int ctl_list_by_name(struct ctl_access *access, enum ctl_list which, json_t **ret_rows);

#endif
