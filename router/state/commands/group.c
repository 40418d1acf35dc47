/* GROUP and GROUPS_EXPIRE: who may do what to a group.
 *
 * 1. To anybody but a member, a group looks as if it did not exist.
 * 2. A group lives on its creator's shard, so that shard can count a person's groups.
 * 3. A repeated request changes nothing, even if somebody has undone it since.
 *
 * The RPC "group" becomes one command on the group's shard, whose nonce makes a repeat harmless. The shard
 * enforces who may change the members (docs/clinician/app.md, "Groups"), and deletes a group without members.
 * Elsewhere in the state machine, a group differs from a team as follows:
 *
 * - The shard accepts only a member's end-to-end encrypted message. Everybody else gets `unknown-recipient`.
 * - A message goes to those who are members when it is accepted. An open STAT does not follow a new member.
 * - Deactivated users, integrations and unknown names are dropped when their own shards report on them.
 * - wp_machine_team and the listings skip groups, so administration, search and covers treat one as unknown.
 *   Code that follows an accepted message uses wp_machine_team_or_group. */
#include <stdio.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "proto/group_id.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/membership/groups.h"
#include "router/state/membership/staff.h"
#include "router/state/store/outbox.h"

/* Groups that their creator has left still take room, so they have a bound too. */
#define STARTED_FACTOR 10U

/* The change that is being prepared. Its users are sorted. */
struct draft {
    Wp__GroupChange change;
    char *users[WP_GROUP_MEMBERS_MAX + 1];
};

static void draft_add(struct draft *draft, char *user)
{
    size_t at = 0;
    size_t count = draft->change.n_users;
    while (at < count && strcmp(draft->users[at], user) < 0) {
        at++;
    }
    if (at == count || strcmp(draft->users[at], user) != 0) {
        memmove((void *)&draft->users[at + 1], (void *)&draft->users[at], (count - at) * sizeof(char *));
        draft->users[at] = user;
        draft->change.n_users++;
    }
}

/* Lists those for whom the request changes something. `team` is NULL for a new group. */
static void draft_fill(const struct wp_machine *machine, const struct wp_team *team,
    const Wp__CommandGroup *command, struct draft *draft)
{
    Wp__GroupChange__Kind kind = draft->change.kind;
    if (kind == WP_GROUP_CHANGE(CREATE) || kind == WP_GROUP_CHANGE(LEAVE)) {
        draft_add(draft, command->user);
    }
    for (size_t i = 0; kind != WP_GROUP_CHANGE(LEAVE) && i < command->ask->n_users; i++) {
        char *user = command->ask->users[i];
        const struct wp_team_seat *seat = team ? wp_team_seat_find(machine, team, wp_text_slice(user)) : NULL;
        bool changes = kind == WP_GROUP_CHANGE(REMOVE)  ? seat != NULL
                       : kind == WP_GROUP_CHANGE(OWNER) ? seat && !seat->owner
                                                        : !seat;
        if (changes) {
            draft_add(draft, user);
        }
    }
}

[[nodiscard]] static int form_check(const Wp__CommandGroup *command)
{
    const Wp__GroupAsk *ask = command->ask;
    if (!ask || !wp_address_valid(command->user) || !wp_address_valid(command->device) ||
        (uint32_t)ask->kind > WP_GROUP_CHANGE(OWNER) ||
        (ask->kind == WP_GROUP_CHANGE(CREATE) && ask->commitment.len != WP_GROUP_COMMITMENT_SIZE)) {
        return WP_E_INVALID;
    }
    for (size_t i = 0; i < ask->n_users; i++) {
        if (!wp_address_valid(ask->users[i])) {
            return WP_E_INVALID;
        }
    }
    return ask->n_users <= WP_GROUP_MEMBERS_MAX ? WP_OK : WP_E_TOO_LARGE;
}

[[nodiscard]] static int creator_check(const struct wp_machine *machine, const Wp__CommandGroup *command)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    return mailbox && mailbox->kind == WP_USER_PERSON && !mailbox->deactivated_ms ? WP_OK : WP_E_DENIED;
}

[[nodiscard]] static int quota_check(const struct wp_machine *machine, const Wp__CommandGroup *command)
{
    uint64_t started = 0;
    uint64_t current = 0;
    for (uint32_t i = 0; i < machine->teams.capacity; i++) {
        const struct wp_team *team = machine->teams.slots[i].object;
        if (team && team->group && strcmp(team->group->creator, command->user) == 0) {
            started++;
            current += wp_team_has(machine, team, wp_text_slice(command->user));
        }
    }
    if (current >= command->groups_max || started >= (uint64_t)STARTED_FACTOR * command->groups_max) {
        return WP_E_GROUP_LIMIT;
    }
    return machine->group_count < WP_GROUPS_MAX ? WP_OK : WP_E_FULL;
}

/* Returns the first placement that gives an id of this shard. It takes as many tries as there are shards,
 * on average. */
static uint32_t id_place(
    const struct wp_machine *machine, const Wp__CommandGroup *command, char ret_id[WP_GROUP_ID_SIZE])
{
    WP_ASSERT(machine->limits.shard_count == 0 || machine->shard <= machine->limits.shard_count);
    for (uint32_t placement = 0;; placement++) {
        wp_group_id_derive(command->ask->commitment.data, command->user, placement, ret_id);
        if (wp_machine_shard_of(machine, wp_text_slice(ret_id)) == machine->shard) {
            return placement;
        }
    }
}

[[nodiscard]] static int size_check(
    const struct wp_team *team, const Wp__CommandGroup *command, const struct draft *draft)
{
    size_t size = (team ? team->member_count : 0) + draft->change.n_users;
    bool fits = size <= command->members_max && size <= WP_GROUP_MEMBERS_MAX;
    return fits || draft->change.n_users == 0 ? WP_OK : WP_E_TOO_LARGE;
}

[[nodiscard]] static int change_check(const struct wp_machine *machine, const struct wp_team *team,
    const Wp__CommandGroup *command, const struct draft *draft)
{
    switch (draft->change.kind) {
    case WP_GROUP_CHANGE(CREATE): {
        int refusal = size_check(team, command, draft);
        return refusal ? refusal : quota_check(machine, command);
    }
    case WP_GROUP_CHANGE(ADD):
        return size_check(team, command, draft);
    case WP_GROUP_CHANGE(LEAVE):
        return WP_OK;
    default:
        return wp_team_seat_find(machine, team, wp_text_slice(command->user))->owner ? WP_OK : WP_E_DENIED;
    }
}

[[nodiscard]] static int change_apply(
    struct wp_machine *machine, struct wp_team *team, const char *id, struct draft *draft)
{
    bool joins = draft->change.kind == WP_GROUP_CHANGE(CREATE) || draft->change.kind == WP_GROUP_CHANGE(ADD);
    int error = wp_groups_change(machine, team, draft->change);
    /* The answers remove those who cannot be members. */
    return error || !joins ? error : wp_staff_ask(machine, id, draft->users, draft->change.n_users);
}

[[nodiscard]] static int apply_group(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandGroup *command = message;
    const Wp__GroupAsk *ask = command->ask;
    result->error = form_check(command);
    bool creates = !result->error && ask->kind == WP_GROUP_CHANGE(CREATE);
    result->error = creates ? creator_check(machine, command) : result->error;
    char *id = wp_arena_alloc(&machine->entry_arena, WP_NAME_SIZE_MAX + 1);
    if (result->error || !id) {
        return id ? WP_OK : WP_E_NOMEM;
    }
    (void)snprintf(id, WP_NAME_SIZE_MAX + 1, "%s", ask->group);
    uint32_t placement = creates ? id_place(machine, command, id) : 0;
    struct wp_team *team = wp_machine_team_or_group(machine, wp_text_slice(id));
    result->group = id;
    if (team && team->group && wp_groups_has_applied(team, command->user, ask->nonce) &&
        !WP_BUG_IS(GROUP_REQUEST_APPLIED_TWICE)) {
        return WP_OK;
    }
    if (team ? !team->group || !wp_team_has(machine, team, wp_text_slice(command->user)) : !creates) {
        result->error = WP_E_UNKNOWN_RECIPIENT;
        return WP_OK;
    }
    struct draft draft = {.change = WP__GROUP_CHANGE__INIT};
    /* A creator who did not hear the answer tries again, perhaps with more people. */
    draft.change.kind = creates && team ? WP_GROUP_CHANGE(ADD) : ask->kind;
    draft.change.user = command->user;
    draft.change.device = command->device;
    draft.change.nonce = ask->nonce;
    draft.change.users = draft.users;
    draft_fill(machine, team, command, &draft);
    result->error = change_check(machine, team, command, &draft);
    if (result->error || draft.change.n_users == 0) {
        return WP_OK;
    }
    if (!team) {
        team = wp_machine_group_add(machine, wp_text_slice(id), command->user, placement);
        if (!team) {
            return WP_E_NOMEM;
        }
        team->created_ms = machine->time_ms;
    }
    return change_apply(machine, team, id, &draft);
}

const struct wp_command_kind wp_command_group = {
    &wp__command_group__descriptor, apply_group, 3, WP_CMD_WHEN_FULL};

[[nodiscard]] static int apply_groups_expire(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    (void)result;
    return wp_groups_expire(machine, ((const Wp__CommandGroupsExpire *)message)->idle_ms);
}

const struct wp_command_kind wp_command_groups_expire = {
    &wp__command_groups_expire__descriptor, apply_groups_expire, 3, WP_CMD_WHEN_FULL};
