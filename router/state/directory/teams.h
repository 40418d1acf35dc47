/* A shard's teams and their members in memory. It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_DIRECTORY_TEAMS_H
#define WP_ROUTER_STATE_DIRECTORY_TEAMS_H

#include "router/state/machine_inner.h"

#define WP_GROUP_MEMBERS_MAX 250U

struct wp_slice wp_team_key(const void *team);
/* Returns NULL if there is none. Groups are left out, so that operators and integrations cannot name one. */
struct wp_team *wp_machine_team(const struct wp_machine *machine, struct wp_slice name);
struct wp_team *wp_machine_team_or_group(const struct wp_machine *machine, struct wp_slice name);
/* The name is interned, so it has a terminator and lasts as long as the machine. */
struct wp_slice wp_team_member(const struct wp_machine *machine, const struct wp_team *team, uint32_t index);
/* The members' names, for the caller to free as one array. NULL: out of memory. */
char **wp_team_names(const struct wp_machine *machine, const struct wp_team *team);
/* Empty if it has none. */
const char *wp_team_display_name(const struct wp_team *team);
bool wp_team_has(const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user);
/* NULL if the user is not a member. Valid until the members change. */
struct wp_team_seat *wp_team_seat_find(
    const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user);
/* Whether `user` may send to the team. */
bool wp_team_admits(const struct wp_machine *machine, const struct wp_team *team, struct wp_slice user);
/* Never 0. It differs between memberships, also after the team is removed and added again. */
uint64_t wp_team_stamp(const struct wp_team *team);
/* The members whose names are > `after` and <= `until` ("": no bound) are [*ret_first, *ret_end). */
void wp_team_part(const struct wp_machine *machine, const struct wp_team *team, const char *after,
    const char *until, uint32_t *ret_first, uint32_t *ret_end);

/* The following write records. WP_OK or WP_E_NOMEM. */

[[nodiscard]] int wp_team_put(struct wp_machine *machine, const struct wp_team *team);
/* The user must be a member. */
[[nodiscard]] int wp_team_member_put(
    struct wp_machine *machine, const struct wp_team *team, struct wp_slice user);
/* Does nothing if the user is no member. */
[[nodiscard]] int wp_team_person_set(
    struct wp_machine *machine, struct wp_team *team, struct wp_slice user, bool person);

/* Notes that the team's directory group lists this member. */
[[nodiscard]] int wp_team_synced_set(struct wp_machine *machine, struct wp_team *team, struct wp_slice user);

void wp_team_member_delete(struct wp_machine *machine, const struct wp_team *team, struct wp_slice user);
/* Deletes the records of the team and its members, and frees it. */
void wp_machine_team_delete(struct wp_machine *machine, struct wp_team *team);

/* The following change memory only; the caller writes the records. */

/* Returns NULL when out of memory. */
struct wp_team *wp_machine_team_add(struct wp_machine *machine, struct wp_slice name);
struct wp_team *wp_machine_group_add(
    struct wp_machine *machine, struct wp_slice id, const char *creator, uint32_t placement);
void wp_team_destroy(struct wp_team *team);
/* Returns false, and changes nothing, unless `phone` is a telephone number or empty. */
bool wp_team_phone_set(struct wp_team *team, const char *phone);
/* WP_OK; otherwise WP_E_INVALID or WP_E_NOMEM, and nothing changes. An empty name removes it. */
[[nodiscard]] int wp_team_display_name_set(struct wp_team *team, const char *name);
/* The user must not be a member yet. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_team_member_insert(
    struct wp_machine *machine, struct wp_team *team, struct wp_slice user);
/* The user must be a member. */
void wp_team_member_remove(const struct wp_machine *machine, struct wp_team *team, struct wp_slice user);

#endif
