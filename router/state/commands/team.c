/* Teams: the commands that change them, and what becomes of a message to one.
 *
 * 1. Members ascend by name, each once; `epoch` grows with every command that changes them.
 * 2. The members in the entry that accepts a message are those who get it; what happens to the team
 * afterwards changes nothing for it, except for an open STAT (router/page/membership.c). */
#include "router/state/machine_inner.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/address.h"
#include "proto/frame.h"
#include "proto/group_id.h"
#include "proto/wire.h"
#include "router/state/membership/staff.h"
#include "router/state/store/outbox.h"
#include "router/state/paging/paging.h"
#include "router/state/push/push.h"
#include "router/state/mailbox/recall.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/ring/table.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"

/* --- commands ----------------------------------------------------------------------------------------------
 */

static void result_fill(struct wp_result *result, const struct wp_team *team, uint32_t changed)
{
    result->team.epoch = team->epoch;
    result->team.members = team->member_count;
    result->team.changed = changed;
}

static int apply_team_add(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTeamAdd *command = message;
    if (!wp_address_valid(command->team) || (machine->level >= 3 && wp_group_id_valid(command->team))) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    if (wp_machine_team(machine, wp_text_slice(command->team)) ||
        machine->teams.count - machine->group_count >= WP_TEAMS_MAX) {
        result->error = wp_machine_team(machine, wp_text_slice(command->team)) ? WP_E_EXISTS : WP_E_FULL;
        return WP_OK;
    }
    struct wp_team *team = wp_machine_team_add(machine, wp_text_slice(command->team));
    if (!team) {
        return WP_E_NOMEM;
    }
    team->epoch = 1;
    team->created_ms = machine->time_ms;
    result_fill(result, team, 0);
    return wp_team_put(machine, team);
}

const struct wp_command_kind wp_command_team_add = {
    &wp__command_team_add__descriptor, apply_team_add, 1, WP_CMD_OPERATOR};

static int apply_team_remove(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTeamRemove *command = message;
    struct wp_team *team = wp_machine_team(machine, wp_text_slice(command->team));
    if (!team) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    if (wp_machine_journal_name(machine, WP_JOURNAL_TEAM_REMOVE, team->name, "", team->created_ms)) {
        return WP_E_NOMEM;
    }
    if (team->member_count > 0) {
        char **members = wp_team_names(machine, team);
        int error =
            members ? wp_stat_team_changed(machine, team, members, team->member_count, false) : WP_E_NOMEM;
        free(members);
        if (error) {
            return error;
        }
    }
    char address[WP_ADDRESS_SIZE];
    wp_address_format(WP_ADDRESS_TEAM, team->name, address);
    wp_machine_covers_drop(machine, address);
    wp_machine_team_delete(machine, team);
    return wp_ring_targets_clear(machine, WP_ADDRESS_TEAM, wp_address_parse(address).name);
}

const struct wp_command_kind wp_command_team_remove = {
    &wp__command_team_remove__descriptor, apply_team_remove, 1, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

static int apply_team_senders(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTeamSenders *command = message;
    struct wp_team *team = wp_machine_team(machine, wp_text_slice(command->team));
    if (!team) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    team->open = command->open;
    result_fill(result, team, 0);
    return wp_team_put(machine, team);
}

const struct wp_command_kind wp_command_team_senders = {
    &wp__command_team_senders__descriptor, apply_team_senders, 2, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

static int apply_team_phone(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTeamPhone *command = message;
    struct wp_team *team = wp_machine_team(machine, wp_text_slice(command->team));
    int error = WP_OK;
    if (!team) {
        error = WP_E_NOT_FOUND;
    } else if (command->sets_name && machine->level >= 4) {
        error = wp_team_display_name_set(team, command->name);
    } else if (!wp_team_phone_set(team, command->phone)) {
        error = WP_E_INVALID;
    }
    if (error == WP_E_NOMEM) {
        return error;
    }
    if (error) {
        result->error = error;
        return WP_OK;
    }
    result_fill(result, team, 0);
    return WP_BUG == 185 ? WP_OK : wp_team_put(machine, team); /* 185: the number is not persisted */
}

const struct wp_command_kind wp_command_team_phone = {
    &wp__command_team_phone__descriptor, apply_team_phone, 3, WP_CMD_OPERATOR};

/* The team and the names of a command on members. WP_OK or the refusal. */
static int members_check(const struct wp_team *team, char *const *users, size_t count)
{
    if (!team) {
        return WP_E_NOT_FOUND;
    }
    for (size_t i = 0; i < count; i++) {
        if (!wp_address_valid(users[i])) {
            return WP_E_INVALID;
        }
    }
    return WP_OK;
}

static int team_changed(struct wp_machine *machine, struct wp_team *team, uint32_t changed)
{
    if (changed == 0) {
        return WP_OK;
    }
    team->epoch++;
    return wp_team_put(machine, team);
}

/* Adds the names that are no members yet; true when they would be too many, then none is added. */
static int members_add(struct wp_machine *machine, struct wp_team *team, char *const *users, size_t count,
    struct wp_result *result)
{
    uint32_t before = team->member_count;
    struct wp_team_seat *old = NULL;
    if (before > 0) {
        old = malloc(before * sizeof *old);
        if (!old) {
            return WP_E_NOMEM;
        }
        memcpy(old, team->members, before * sizeof *old);
    }
    int error = WP_OK;
    for (size_t i = 0; i < count && !error && team->member_count <= WP_TEAM_MEMBERS_MAX; i++) {
        if (!wp_team_has(machine, team, wp_text_slice(users[i]))) {
            error = wp_team_member_insert(machine, team, wp_text_slice(users[i]));
        }
    }
    if (!error && team->member_count > WP_TEAM_MEMBERS_MAX) {
        if (before > 0) {
            memcpy(team->members, old, before * sizeof *old);
        }
        team->member_count = before;
        result->error = WP_E_FULL;
    }
    free(old);
    return error;
}

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Those of `users` who are members, or who are not, each once. The caller frees the array. */
static char **users_select(const struct wp_machine *machine, const struct wp_team *team, char *const *users,
    size_t count, bool members, size_t *ret_count)
{
    char **chosen = calloc(count + 1, sizeof(char *));
    *ret_count = 0;
    if (chosen && count > 0) {
        memcpy(chosen, users, count * sizeof(char *));
        qsort(chosen, count, sizeof(char *), name_compare);
    }
    for (size_t i = 0; chosen && i < count; i++) {
        if (wp_team_has(machine, team, wp_text_slice(chosen[i])) == members &&
            (*ret_count == 0 || strcmp(chosen[*ret_count - 1], chosen[i]) != 0)) {
            chosen[(*ret_count)++] = chosen[i];
        }
    }
    return chosen;
}

static int apply_team_member_add(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTeamMemberAdd *command = message;
    struct wp_team *team = wp_machine_team(machine, wp_text_slice(command->team));
    result->error = members_check(team, command->users, command->n_users);
    if (result->error) {
        return WP_OK;
    }
    size_t count;
    char **newcomers = users_select(machine, team, command->users, command->n_users, false, &count);
    uint32_t before = team->member_count;
    int error = newcomers ? members_add(machine, team, command->users, command->n_users, result) : WP_E_NOMEM;
    uint32_t changed = team->member_count - before;
    error = error ? error : team_changed(machine, team, changed);
    for (size_t i = 0; i < count && changed > 0 && machine->level >= 5 && !error; i++) {
        wp_team_seat_find(machine, team, wp_text_slice(newcomers[i]))->joined = (uint32_t)team->epoch;
    }
    /* Names that were members already are put again with the others: cheaper than to tell them apart. */
    for (size_t i = 0; i < command->n_users && changed > 0 && !error; i++) {
        error = wp_team_member_put(machine, team, wp_text_slice(command->users[i]));
    }
    if (!error && changed > 0) {
        error = wp_staff_ask(machine, team->name, newcomers, count);
        error = error ? error : wp_stat_team_changed(machine, team, newcomers, count, true);
    }
    bool synced = command->synced && machine->level >= 3 && !result->error;
    for (size_t i = 0; i < command->n_users && synced && !error; i++) {
        error = wp_team_synced_set(machine, team, wp_text_slice(command->users[i]));
    }
    free(newcomers);
    result_fill(result, team, changed);
    return error;
}

const struct wp_command_kind wp_command_team_member_add = {
    &wp__command_team_member_add__descriptor, apply_team_member_add, 1, WP_CMD_OPERATOR};

static int apply_team_member_remove(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandTeamMemberRemove *command = message;
    struct wp_team *team = wp_machine_team(machine, wp_text_slice(command->team));
    result->error = members_check(team, command->users, command->n_users);
    if (result->error) {
        return WP_OK;
    }
    size_t count;
    char **leavers = users_select(machine, team, command->users, command->n_users, true, &count);
    int error = leavers ? wp_stat_team_changed(machine, team, leavers, count, false) : WP_E_NOMEM;
    free(leavers);
    if (error) {
        return error;
    }
    uint32_t changed = 0;
    for (size_t i = 0; i < command->n_users; i++) {
        struct wp_slice user = wp_text_slice(command->users[i]);
        if (!wp_team_has(machine, team, user)) {
            continue;
        }
        if (wp_machine_journal_name(
                machine, WP_JOURNAL_MEMBER_REMOVE, team->name, command->users[i], team->created_ms)) {
            return WP_E_NOMEM;
        }
        if (WP_BUG == 44) { /* 44: who was a member in an earlier epoch gets it */
            changed++;
            continue;
        }
        wp_team_member_remove(machine, team, user);
        wp_team_member_delete(machine, team, user);
        changed++;
    }
    error = team_changed(machine, team, changed);
    result_fill(result, team, changed);
    /* Told apart from a team that is not there. */
    result->error = changed == 0 ? WP_E_UNKNOWN_RECIPIENT : WP_OK;
    return error;
}

const struct wp_command_kind wp_command_team_member_remove = {&wp__command_team_member_remove__descriptor,
    apply_team_member_remove, 1, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

/* --- messages ----------------------------------------------------------------------------------------------
 */

/* Whether the message is a reaction, which wakes nobody and is not sent again. */
static bool is_quiet(const struct wp_machine *machine, const struct wp_team_message *message)
{
    return machine->level >= 5 && message->header->quiet && message->lane == WP__LANE__ROUTINE &&
           !wp_header_recalls(machine->level, message->header);
}

static int copy_append(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_team_message *message)
{
    int error = message->body ? WP_OK
                              : wp_machine_body_put(machine, message->accepted_ms, message->expires_ms,
                                    message->envelope, &message->body);
    struct wp_row row = {
        .expires_ms = message->expires_ms,
        .body = message->body,
        .sender = wp_intern_get(&machine->intern, message->sender),
        .size = (uint32_t)message->envelope.size,
        .quiet = is_quiet(machine, message),
    };
    memcpy(row.id, message->id, WP_UUID_SIZE);
    if (error || !row.sender) {
        return WP_E_NOMEM;
    }
    error = wp_header_recalls(machine->level, message->header)
                ? wp_recall_queue(
                      machine, mailbox, message->header, &row, message->accepted_ms, message->envelope)
                : wp_mailbox_queue(machine, mailbox, message->lane, &row, message->accepted_ms,
                      message->envelope, message->sealed.sealing);
    WP_TRY(error);
    WP_TRY(wp_push_skip_muted(machine, mailbox, message->header, row.sequence));
    return wp_mailbox_trim(machine, mailbox);
}

static int member_take(struct wp_machine *machine, struct wp_team_message *message, struct wp_slice user)
{
    struct wp_mailbox *mailbox = wp_machine_user(machine, user);
    if (mailbox && message->sealed.sealing == WP__SEALING__PLAIN &&
        (mailbox->kind != WP_USER_INTEGRATION || wp_mailbox_undecided(machine, mailbox))) {
        WP_TRY(wp_stat_plain_accepted(machine, message->header, message->accepted_ms, user));
    } else {
        WP_TRY(wp_stat_accepted(machine, message->header, message->accepted_ms, user));
    }
    if (mailbox && message->expires_ms <= machine->time_ms) {
        machine->drops[WP_DROP_COPY_EXPIRED]++;
        return wp_machine_ended(
            machine, message->sender, message->id, user, WP__RECEIPT_STATE__EXPIRED, WP_OK);
    }
    /* 59: a team message in flight reaches the next holder of a name */
    uint64_t dated_ms = WP_BUG == 59 ? machine->time_ms : message->accepted_ms;
    int refusal = mailbox ? wp_mailbox_holder_check(mailbox, dated_ms) : WP_E_UNKNOWN_RECIPIENT;
    refusal = refusal ? refusal : wp_mailbox_sealed_check(machine, mailbox, &message->sealed);
    /* A plain message reaches persons by policy, and below feature level 2 also in a large team. */
    refusal = refusal == WP_E_NOT_SEALED ? WP_OK : refusal;
    refusal = mailbox && WP_BUG == 52 ? WP_OK : refusal; /* 52: members get what they cannot read */
    refusal = refusal ? refusal : wp_mailbox_sender_check(mailbox, message->sender);
    refusal = refusal ? refusal : wp_mailbox_room(machine, mailbox, message->lane, message->envelope.size);
    if (refusal) {
        machine->drops[WP_DROP_COPY_REFUSED]++;
        int error = wp_machine_ended(
            machine, message->sender, message->id, user, WP__RECEIPT_STATE__REFUSED, refusal);
        error = error || !mailbox ? error : wp_recall_refused(machine, mailbox, message->header);
        bool returned = refusal == WP_E_STALE_DEVICES && message->sealed.sealing == WP__SEALING__DEVICE &&
                        !is_quiet(machine, message);
        return error || !returned ? error
                                  : wp_mailbox_resend_ask(machine, mailbox, message->sender, message->id);
    }
    return copy_append(machine, mailbox, message);
}

static int members_take(struct wp_machine *machine, struct wp_team_message *message)
{
    int error = WP_OK;
    wp_machine_users_expect(machine, message->members, message->member_count, message->lane);
    for (uint32_t i = 0; i < message->member_count && !error; i++) {
        error = member_take(machine, message, message->members[i]);
    }
    message->member_count = 0;
    return error;
}

int wp_machine_team_take(struct wp_machine *machine, struct wp_team_message *message, struct wp_slice user)
{
    message->members[message->member_count++] = user;
    return message->member_count == WP_AHEAD_COUNT ? members_take(machine, message) : WP_OK;
}

int wp_machine_team_close(struct wp_machine *machine, struct wp_team_message *message)
{
    int error = members_take(machine, message);
    if (message->body) {
        wp_machine_body_release(machine, message->body);
        message->body = 0;
    }
    return error;
}

/* OutboxItem{team}: the names of `destinations[i] == destination`. */
static int item_pack(struct wp_machine *machine, const struct wp_team *team, struct wp_team_message *message,
    const uint32_t *destinations, uint32_t destination)
{
    size_t names_size = 0;
    for (uint32_t i = message->first; i < message->end; i++) {
        names_size += destinations[i] == destination ? 2 + wp_team_member(machine, team, i).size : 0;
    }
    struct wp_buffer *item = &machine->item;
    item->size = 0;
    size_t envelope_size = wp_envelope_for_shard(machine, &message->sealed, destination, NULL);
    size_t size_max = 4 * WP_WIRE_FIELD_SIZE_MAX + envelope_size + names_size;
    if (!wp_buffer_reserve(item, size_max)) {
        return WP_E_NOMEM;
    }
    uint8_t *body = item->data + WP_WIRE_FIELD_SIZE_MAX;
    uint8_t *p = wp_wire_put_bytes_head(body, 1, envelope_size);
    p += wp_envelope_for_shard(machine, &message->sealed, destination, p);
    p = wp_wire_put_u64(p, 2, message->accepted_ms);
    p = wp_wire_put_u64(p, 3, message->expires_ms);
    for (uint32_t i = message->first; i < message->end; i++) {
        if (destinations[i] == destination) {
            struct wp_slice name = wp_team_member(machine, team, i);
            p = wp_wire_put_bytes_head(p, 4, name.size);
            memcpy(p, name.data, name.size);
            p += name.size;
        }
    }
    uint8_t head[WP_WIRE_FIELD_SIZE_MAX];
    size_t body_size = (size_t)(p - body);
    size_t head_size = (size_t)(wp_wire_put_bytes_head(head, 1, body_size) - head);
    memcpy(body - head_size, head, head_size);
    return wp_machine_outbox_add(machine, destination, wp_slice(body - head_size, head_size + body_size), 0);
}

int wp_machine_team_send(
    struct wp_machine *machine, const struct wp_team *team, struct wp_team_message *message)
{
    uint32_t *destinations = wp_arena_alloc(&machine->arena, (team->member_count + 1) * sizeof *destinations);
    uint32_t shards = machine->limits.shard_count ? machine->limits.shard_count : machine->shard;
    bool *wanted = wp_arena_alloc(&machine->arena, (shards + 1) * sizeof *wanted);
    if (!destinations || !wanted) {
        return WP_E_NOMEM;
    }
    memset(wanted, 0, (shards + 1) * sizeof *wanted);
    int error = WP_OK;
    if (WP_BUG == 55) { /* 55: each part of a message goes to all members */
        message->first = 0;
        message->end = team->member_count;
    }
    for (uint32_t i = message->first; i < message->end && !error; i++) {
        struct wp_slice user = wp_team_member(machine, team, i);
        destinations[i] = !wp_slice_equal(user, message->sender) ? wp_machine_shard_of(machine, user) : 0;
        wanted[destinations[i]] = true;
        if (destinations[i] == machine->shard) {
            error = wp_machine_team_take(machine, message, user);
        }
    }
    error = error ? error : wp_machine_team_close(machine, message);
    for (uint32_t shard = 1; shard <= shards && !error; shard++) {
        if (wanted[shard] && shard != machine->shard) {
            error = item_pack(machine, team, message, destinations, shard);
        }
    }
    return error;
}
