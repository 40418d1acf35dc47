/* Groups in a shard's state machine (docs/developer/groups.md). A group is a row of the table of teams that
 * people create and change themselves. It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_MEMBERSHIP_GROUPS_H
#define WP_ROUTER_STATE_MEMBERSHIP_GROUPS_H

#include "router/state/machine.h"

#define WP_GROUPS_MAX 50000U                   /* In one shard. */
#define WP_GROUP_ACTIVITY_MS UINT64_C(3600000) /* A group's last activity is stored this often at most. */
#define WP_GROUP_CHANGE(kind) WP__GROUP_CHANGE__KIND__##kind

/* Appends the packed Team that a member is told. WP_E_UNKNOWN_RECIPIENT if there is no such group or `user`
 * is not a member, or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_group_pack(const struct wp_machine *machine, const char *id, const char *user,
    struct wp_arena *arena, struct wp_buffer *out);

/* Whether the leader should propose GROUPS_EXPIRE. It looks at every team. */
bool wp_machine_groups_due(const struct wp_machine *machine, uint64_t idle_ms, uint64_t now_ms);

/* The following are for apply. An int result is WP_OK or WP_E_NOMEM. */

struct wp_team;

/* Whether one of the group's recent changes was made by this request. */
bool wp_groups_has_applied(const struct wp_team *team, const char *user, uint64_t nonce);
/* Makes the change and tells the members. `change.users` are distinct: no members for CREATE and ADD, and
 * members otherwise. The last owner gets a successor, and a group without members is freed. */
[[nodiscard]] int wp_groups_change(struct wp_machine *machine, struct wp_team *team, Wp__GroupChange change);
/* Removes these users from the group `id`, or with "" from all groups of this shard. */
[[nodiscard]] int wp_groups_drop_users(
    struct wp_machine *machine, const char *id, char *const *users, size_t count);
/* Tells the members and frees the group. `reason` is WP_E_EXPIRED or WP_OK. */
[[nodiscard]] int wp_groups_remove(struct wp_machine *machine, struct wp_team *team, int reason);
/* Removes some of the groups that have been idle for this long; the rest stay due. */
[[nodiscard]] int wp_groups_expire(struct wp_machine *machine, uint64_t idle_ms);
/* The group has accepted a message. */
[[nodiscard]] int wp_groups_touch(struct wp_machine *machine, const struct wp_team *team);

#endif
