/* Changes to groups, their change log, and what members are told.
 *
 * 1. A group has a member and an owner after every command.
 * 2. Each change raises the epoch by one, enters the change log, and sends a notice to everybody who was a
 *    member before or after it.
 * 3. A member is told only the changes since they last joined. */
#include "router/state/membership/groups.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "proto/wire.h"
#include "router/state/directory/teams.h"
#include "router/state/paging/paging.h"

#define LOG_CHANGES_MAX 32U
#define LOG_BYTES_MAX 4096U /* The newest change is kept even if it is larger. */
#define EXPIRED_MAX 100U    /* In one command. */

enum { CHANGE_USER = 3, CHANGE_NONCE = 5, CHANGE_FIELDS }; /* Field numbers of GroupChange, less one. */

static struct wp_slice log_of(const struct wp_team *team)
{
    const struct wp_bytes *changes = team->group->changes;
    return changes ? wp_slice(changes->data, changes->size) : wp_slice(NULL, 0);
}

bool wp_groups_has_applied(const struct wp_team *team, const char *user, uint64_t nonce)
{
    struct wp_slice rest = log_of(team);
    struct wp_wire_field entry;
    struct wp_wire_field fields[CHANGE_FIELDS];
    while (nonce && wp_wire_next(&rest, &entry) == 1) {
        if (wp_wire_fields(entry.bytes, fields, CHANGE_FIELDS) == WP_OK &&
            fields[CHANGE_NONCE].value == nonce &&
            wp_slice_equal(fields[CHANGE_USER].bytes, wp_text_slice(user))) {
            return true;
        }
    }
    return false;
}

/* Packed messages merge by concatenation, so the log is never decoded here. */
[[nodiscard]] static int log_append(struct wp_team *team, Wp__GroupChange *change)
{
    Wp__GroupInfo newest = WP__GROUP_INFO__INIT;
    newest.changes = &change;
    newest.n_changes = 1;
    size_t size = wp__group_info__get_packed_size(&newest);
    struct wp_slice kept = log_of(team);
    struct wp_wire_field entry;
    uint32_t count = 0;
    for (struct wp_slice rest = kept; wp_wire_next(&rest, &entry) == 1;) {
        count++;
    }
    while (
        (count >= LOG_CHANGES_MAX || kept.size + size > LOG_BYTES_MAX) && wp_wire_next(&kept, &entry) == 1) {
        count--;
    }
    struct wp_bytes *log = wp_bytes_create(kept.size + size);
    if (!log) {
        return WP_E_NOMEM;
    }
    if (kept.size > 0) {
        memcpy(log->data, kept.data, kept.size);
    }
    wp__group_info__pack(&newest, log->data + kept.size);
    wp_bytes_release(&team->group->changes);
    team->group->changes = log;
    return WP_OK;
}

/* A notice is queued at the end of the entry, when the group may be gone, so it takes an interned id. Its
 * UUID carries only the time, which keeps it from a later holder of a member's name. */
[[nodiscard]] static int members_tell(struct wp_machine *machine, const struct wp_team *team, int reason)
{
    static const uint8_t zeros[WP_UUID_SIZE];
    uint8_t id[WP_UUID_SIZE];
    uint32_t name = wp_intern_get(&machine->intern, wp_team_key(team));
    int error = name ? WP_OK : WP_E_NOMEM;
    wp_uuid7_make(machine->time_ms, zeros, id);
    for (uint32_t i = 0; i < team->member_count && !error; i++) {
        error = wp_machine_ended(machine, wp_team_member(machine, team, i), id,
            wp_intern_name(&machine->intern, name), WP__RECEIPT_STATE__GROUP, reason);
    }
    return error;
}

/* An open STAT does not follow a new member, as it does in a team. */
[[nodiscard]] static int members_add(
    struct wp_machine *machine, struct wp_team *team, const Wp__GroupChange *change)
{
    int error = WP_OK;
    for (size_t i = 0; i < change->n_users && !error; i++) {
        struct wp_slice user = wp_text_slice(change->users[i]);
        WP_ASSERT(!wp_team_has(machine, team, user));
        error = wp_team_member_insert(machine, team, user);
        if (!error) {
            struct wp_team_seat *seat = wp_team_seat_find(machine, team, user);
            seat->joined = (uint32_t)team->epoch;
            seat->owner = strcmp(change->users[i], change->user) == 0; /* Only a creator adds themselves. */
            error = wp_team_member_put(machine, team, user);
        }
    }
    if (!error && WP_BUG_IS(STAT_FOLLOWS_NEW_MEMBER)) {
        error = wp_stat_team_changed(machine, team, change->users, change->n_users, true);
    }
    return error;
}

[[nodiscard]] static int owners_add(
    struct wp_machine *machine, struct wp_team *team, const Wp__GroupChange *change)
{
    int error = WP_OK;
    for (size_t i = 0; i < change->n_users && !error; i++) {
        struct wp_slice user = wp_text_slice(change->users[i]);
        wp_team_seat_find(machine, team, user)->owner = true;
        if (!WP_BUG_IS(OWNER_NOT_STORED)) {
            error = wp_team_member_put(machine, team, user);
        }
    }
    return error;
}

/* The journal keeps a restore from bringing them back. */
[[nodiscard]] static int members_remove(
    struct wp_machine *machine, struct wp_team *team, const Wp__GroupChange *change)
{
    int error = wp_stat_team_changed(machine, team, change->users, change->n_users, false);
    if (WP_BUG_IS(REMOVED_MEMBER_SERVED) && change->kind == WP_GROUP_CHANGE(REMOVE) && change->user[0]) {
        return error;
    }
    for (size_t i = 0; i < change->n_users && !error; i++) {
        wp_team_member_remove(machine, team, wp_text_slice(change->users[i]));
        wp_team_member_delete(machine, team, wp_text_slice(change->users[i]));
        error = wp_machine_journal_name(
            machine, WP_JOURNAL_MEMBER_REMOVE, team->name, change->users[i], team->created_ms);
    }
    return error;
}

[[nodiscard]] static int change_make(
    struct wp_machine *machine, struct wp_team *team, Wp__GroupChange *change)
{
    bool joins = change->kind == WP_GROUP_CHANGE(CREATE) || change->kind == WP_GROUP_CHANGE(ADD);
    change->epoch = ++team->epoch;
    change->time_ms = team->group->active_ms = machine->time_ms;
    int error = joins ? members_add(machine, team, change) : WP_OK;
    error = error ? error : members_tell(machine, team, WP_OK);
    if (!error && !joins) {
        error = change->kind == WP_GROUP_CHANGE(OWNER) ? owners_add(machine, team, change)
                                                       : members_remove(machine, team, change);
    }
    return error ? error : log_append(team, change);
}

/* The longest-standing member, preferring those who have enrolled. NULL if the group has an owner. */
static char *successor_find(const struct wp_machine *machine, const struct wp_team *team)
{
    uint32_t best = 0;
    for (uint32_t i = 0; i < team->member_count; i++) {
        const struct wp_team_seat *seat = &team->members[i];
        const struct wp_team_seat *other = &team->members[best];
        if (seat->owner) {
            return NULL;
        }
        if (seat->person != other->person ? seat->person : seat->joined < other->joined) {
            best = i;
        }
    }
    return wp_lend_text((const char *)wp_team_member(machine, team, best).data);
}

int wp_groups_change(struct wp_machine *machine, struct wp_team *team, Wp__GroupChange change)
{
    WP_ASSERT(team->group && change.n_users > 0);
    int error = change_make(machine, team, &change);
    if (error || team->member_count == 0) {
        return error ? error : wp_groups_remove(machine, team, WP_OK);
    }
    char *successor = successor_find(machine, team);
    if (successor) {
        Wp__GroupChange succession = WP__GROUP_CHANGE__INIT;
        succession.kind = WP_GROUP_CHANGE(OWNER);
        succession.users = &successor;
        succession.n_users = 1;
        error = change_make(machine, team, &succession);
    }
    return error ? error : wp_team_put(machine, team);
}

int wp_groups_remove(struct wp_machine *machine, struct wp_team *team, int reason)
{
    WP_ASSERT(team->group);
    char **members = wp_team_names(machine, team);
    int error = members ? members_tell(machine, team, reason) : WP_E_NOMEM;
    error = error ? error : wp_stat_team_changed(machine, team, members, team->member_count, false);
    free((void *)members);
    if (!error) {
        error = wp_machine_journal_name(machine, WP_JOURNAL_TEAM_REMOVE, team->name, "", team->created_ms);
    }
    if (!error) {
        wp_machine_team_delete(machine, team);
    }
    return error;
}

static int team_order(const void *a, const void *b)
{
    return strcmp((*(struct wp_team *const *)a)->name, (*(struct wp_team *const *)b)->name);
}

/* The groups that `wanted` selects, in name order and followed by NULL, for the caller to free. NULL: out of
 * memory. */
static struct wp_team **groups_select(const struct wp_machine *machine,
    bool (*wanted)(const struct wp_machine *machine, const struct wp_team *team, const void *context),
    const void *context)
{
    struct wp_team **teams = (struct wp_team **)calloc(machine->group_count + 1, sizeof(struct wp_team *));
    size_t count = 0;
    for (uint32_t i = 0; teams && machine->group_count > 0 && i < machine->teams.capacity; i++) {
        struct wp_team *team = machine->teams.slots[i].object;
        if (team && team->group && wanted(machine, team, context)) {
            teams[count++] = team;
        }
    }
    if (count > 1) {
        qsort((void *)teams, count, sizeof(struct wp_team *), team_order);
    }
    return teams;
}

static bool has_user(const struct wp_machine *machine, const struct wp_team *team, const void *user)
{
    return wp_team_has(machine, team, wp_text_slice(user));
}

[[nodiscard]] static int user_drop(struct wp_machine *machine, struct wp_team *team, char *user)
{
    Wp__GroupChange change = WP__GROUP_CHANGE__INIT;
    change.kind = WP_GROUP_CHANGE(REMOVE);
    change.users = &user;
    change.n_users = 1;
    return team && team->group && has_user(machine, team, user) ? wp_groups_change(machine, team, change)
                                                                : WP_OK;
}

int wp_groups_drop_users(struct wp_machine *machine, const char *id, char *const *users, size_t count)
{
    int error = WP_OK;
    for (size_t i = 0; i < count && !error; i++) {
        if (id[0]) {
            error = user_drop(machine, wp_machine_team_or_group(machine, wp_text_slice(id)), users[i]);
            continue;
        }
        struct wp_team **teams = groups_select(machine, has_user, users[i]);
        error = teams ? WP_OK : WP_E_NOMEM;
        for (size_t k = 0; !error && teams[k] && !WP_BUG_IS(LEAVER_STAYS_IN_GROUPS); k++) {
            error = user_drop(machine, teams[k], users[i]);
        }
        free((void *)teams);
    }
    return error;
}

struct idleness {
    uint64_t idle_ms, now_ms;
};

/* Nothing is known about the period that a restore has lost, so the time begins again with an epoch. */
static bool is_idle(const struct wp_machine *machine, const struct wp_team *team, const void *context)
{
    const struct idleness *idleness = context;
    uint64_t since_ms = team->group->active_ms + WP_GROUP_ACTIVITY_MS;
    since_ms = since_ms > machine->epoch.began_ms ? since_ms : machine->epoch.began_ms;
    return idleness->now_ms > since_ms && idleness->now_ms - since_ms >= idleness->idle_ms;
}

bool wp_machine_groups_due(const struct wp_machine *machine, uint64_t idle_ms, uint64_t now_ms)
{
    struct wp_team **teams = groups_select(machine, is_idle, &(struct idleness){idle_ms, now_ms});
    bool due = teams && teams[0];
    free((void *)teams);
    return due;
}

int wp_groups_expire(struct wp_machine *machine, uint64_t idle_ms)
{
    struct wp_team **teams = groups_select(machine, is_idle, &(struct idleness){idle_ms, machine->time_ms});
    int error = teams ? WP_OK : WP_E_NOMEM;
    for (size_t i = 0; !error && teams[i] && i < EXPIRED_MAX; i++) {
        error = wp_groups_remove(machine, teams[i], WP_E_EXPIRED);
    }
    free((void *)teams);
    return error;
}

int wp_groups_touch(struct wp_machine *machine, const struct wp_team *team)
{
    if (machine->time_ms < team->group->active_ms + WP_GROUP_ACTIVITY_MS) {
        return WP_OK;
    }
    team->group->active_ms = machine->time_ms;
    return wp_team_put(machine, team);
}

int wp_machine_group_pack(const struct wp_machine *machine, const char *id, const char *user,
    struct wp_arena *arena, struct wp_buffer *out)
{
    const struct wp_team *team = wp_machine_team_or_group(machine, wp_text_slice(id));
    const struct wp_team_seat *seat =
        team && team->group ? wp_team_seat_find(machine, team, wp_text_slice(user)) : NULL;
    if (!seat) {
        return WP_E_UNKNOWN_RECIPIENT;
    }
    Wp__Team answer = WP__TEAM__INIT;
    if (wp_schema_decode(
            &wp__group_info__descriptor, log_of(team), arena, (ProtobufCMessage **)&answer.group)) {
        return WP_E_NOMEM;
    }
    Wp__GroupInfo *info = answer.group;
    while (info->n_changes > 0 && info->changes[0]->epoch < seat->joined) {
        info->changes++;
        info->n_changes--;
    }
    char *members[WP_GROUP_MEMBERS_MAX];
    char *owners[WP_GROUP_MEMBERS_MAX];
    WP_ASSERT(team->member_count <= WP_GROUP_MEMBERS_MAX);
    for (uint32_t i = 0; i < team->member_count; i++) {
        members[i] = wp_lend_text((const char *)wp_team_member(machine, team, i).data);
        if (team->members[i].owner) {
            owners[info->n_owners++] = members[i];
        }
    }
    answer.epoch = team->epoch;
    answer.members = members;
    answer.n_members = team->member_count;
    info->owners = owners;
    info->creator = team->group->creator;
    info->placement = team->group->placement;
    uint8_t *packed = wp_buffer_reserve(out, wp__team__get_packed_size(&answer));
    if (packed) {
        out->size += wp__team__pack(&answer, packed);
    }
    return packed ? WP_OK : WP_E_NOMEM;
}
