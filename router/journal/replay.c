/* Repeats journal entries on a shard, through the commands that made them.
 *
 * 1. An entry applies only to the device, user or team that it was made for, not to a namesake.
 * 2. What cannot be reversed is repeated whatever its age. The rest is repeated only if the state lacks it.
 * 3. An incomplete journal unlocks nothing, because a later lock may be missing. */
#include <stdio.h>

#include "router/journal/coverage.h"
#include "router/reactor/devices/vault.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/tombstones.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/membership/groups.h"

/* Like the functions below, it returns WP_E_NOT_FOUND if there is nothing to change. */
[[nodiscard]] static int command_run(
    struct wp_machine *machine, const struct wp_command_kind *kind, const void *command)
{
    struct wp_result result = {0};
    int error = kind->apply(machine, command, &result);
    return !error && result.error ? WP_E_NOT_FOUND : error;
}

[[nodiscard]] static int device_redo(struct wp_machine *machine, struct wp_journal_entry *entry)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(entry->name));
    const struct wp_device *device = mailbox ? wp_mailbox_device_named(mailbox, entry->part) : NULL;
    if (!device || device->number != entry->number || device->created_ms != entry->created_ms) {
        return WP_E_NOT_FOUND;
    }
    if (entry->action == WP_JOURNAL_REMOVE) {
        const Wp__CommandDeviceRemove command = {.user = entry->name, .device = entry->part};
        return command_run(machine, &wp_command_device_remove, &command);
    }
    if (wp_device_barred(device) == WP_E_WIPED) {
        return WP_E_NOT_FOUND;
    }
    if (entry->action == WP_JOURNAL_WIPE) {
        const Wp__CommandDeviceWipe command = {
            .user = entry->name, .device = entry->part, .by = wp_lend_text("journal"), .alone = true};
        return command_run(machine, &wp_command_device_wipe, &command);
    }
    const Wp__CommandDeviceLock command = {
        .user = entry->name, .device = entry->part, .locked = entry->action == WP_JOURNAL_LOCK};
    /* The journal does not say who locked, so a leaver's return must not undo a repeated lock. */
    return command.locked == (device->locked_ms != 0) && !device->leaver_lock && !device->pin_lock
               ? WP_E_NOT_FOUND
               : command_run(machine, &wp_command_device_lock, &command);
}

[[nodiscard]] static int user_redo(struct wp_machine *machine, struct wp_journal_entry *entry)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(entry->name));
    /* A user created in this edit is one that lost_device_bury added. */
    bool added =
        mailbox && mailbox->created_ms == machine->time_ms && mailbox->created_ms > machine->epoch.state_ms;
    if (!mailbox || (mailbox->created_ms != entry->created_ms && !added) || mailbox->deactivated_ms) {
        return WP_E_NOT_FOUND;
    }
    const Wp__CommandUserDeactivate command = {.user = entry->name};
    return command_run(machine, &wp_command_user_deactivate, &command);
}

[[nodiscard]] static int group_redo(
    struct wp_machine *machine, struct wp_team *team, struct wp_journal_entry *entry)
{
    char *member = entry->part;
    if (entry->action == WP_JOURNAL_TEAM_REMOVE) {
        return wp_groups_remove(machine, team, WP_OK);
    }
    return wp_team_has(machine, team, wp_text_slice(member))
               ? wp_groups_drop_users(machine, entry->name, &member, 1)
               : WP_E_NOT_FOUND;
}

[[nodiscard]] static int team_redo(struct wp_machine *machine, struct wp_journal_entry *entry)
{
    struct wp_team *team = wp_machine_team_or_group(machine, wp_text_slice(entry->name));
    if (!team || team->created_ms != entry->created_ms) {
        return WP_E_NOT_FOUND;
    }
    if (team->group) {
        return group_redo(machine, team, entry);
    }
    if (entry->action == WP_JOURNAL_TEAM_REMOVE) {
        const Wp__CommandTeamRemove command = {.team = entry->name};
        return command_run(machine, &wp_command_team_remove, &command);
    }
    char *member = entry->part;
    const Wp__CommandTeamMemberRemove command = {.team = entry->name, .n_users = 1, .users = &member};
    return command_run(machine, &wp_command_team_member_remove, &command);
}

[[nodiscard]] static int revoke_redo(struct wp_machine *machine, struct wp_journal_entry *entry)
{
    if (entry->created_ms <= machine->issuers_from_ms) {
        return WP_E_NOT_FOUND;
    }
    /* The backup may be older than the upgrade that the revocation needed. */
    Wp__CommandLevel level = WP__COMMAND_LEVEL__INIT;
    Wp__CommandIssuersRevoke command = WP__COMMAND_ISSUERS_REVOKE__INIT;
    level.level = wp_command_issuers_revoke.level;
    command.before_ms = entry->created_ms;
    int error = command_run(machine, &wp_command_level, &level);
    return error ? error : command_run(machine, &wp_command_issuers_revoke, &command);
}

static const struct {
    int (*redo)(struct wp_machine *machine, struct wp_journal_entry *entry);
    bool irreversible;
} actions[WP_JOURNAL_ACTION_COUNT] = {
    [WP_JOURNAL_LOCK] = {device_redo, false},
    [WP_JOURNAL_UNLOCK] = {device_redo, false},
    [WP_JOURNAL_WIPE] = {device_redo, true},
    [WP_JOURNAL_REMOVE] = {device_redo, true},
    [WP_JOURNAL_DEACTIVATE] = {user_redo, true},
    [WP_JOURNAL_MEMBER_REMOVE] = {team_redo, false},
    [WP_JOURNAL_TEAM_REMOVE] = {team_redo, true},
    [WP_JOURNAL_REVOKE] = {revoke_redo, true},
};

/* Audits and counts the entry if it changes something. */
[[nodiscard]] static int entry_redo(
    struct wp_machine *machine, struct wp_journal_entry entry, const char *actor, uint64_t *count)
{
    char object[2 * WP_NAME_SIZE_MAX + 2];
    wp_arena_reset(&machine->arena);
    int error = actions[entry.action].redo(machine, &entry);
    if (error) {
        return error == WP_E_NOT_FOUND ? WP_OK : error;
    }
    ++*count;
    snprintf(object, sizeof object, "%s%s%s", entry.name, entry.part[0] ? "/" : "", entry.part);
    return wp_machine_audit(machine, actor, wp_journal_action_name(entry.action), object, WP_OK);
}

/* A recovery also applies log entries that were never committed, whose numbers the lost majority may have
 * given to other changes. Lowers `state->last` to the last entry that both agree on. */
[[nodiscard]] static int divergence_find(const struct wp_machine *machine,
    const struct wp_journal_line *lines, uint32_t count, struct wp_journal_head *state)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_journal_entry *theirs = &lines[i].entry;
        struct wp_journal_entry ours;
        if (lines[i].head.began_ms != state->began_ms || !theirs->sequence ||
            theirs->sequence > state->last) {
            continue;
        }
        int error = wp_journal_entry_read(machine->store, machine->shard, theirs->sequence, &ours);
        if (error && error != WP_E_NOT_FOUND) {
            return error;
        }
        if (!error && (ours.time_ms != theirs->time_ms || ours.action != theirs->action ||
                          strcmp(ours.name, theirs->name) != 0 || strcmp(ours.part, theirs->part) != 0)) {
            state->last = theirs->sequence - 1;
        }
    }
    return WP_OK;
}

static bool line_due(const struct wp_journal_line *line, const struct wp_journal_head *state, bool complete)
{
    if (!line->entry.sequence || (line->entry.action == WP_JOURNAL_UNLOCK && !complete)) {
        return false;
    }
    bool known = line->head.began_ms == state->began_ms && line->entry.sequence <= state->last;
    return actions[line->entry.action].irreversible || (wp_journal_line_continues(line, state) && !known);
}

/* Whether `lines[0]` bars a device that was enrolled in the lost period, and is the last word on it. */
static bool bars_lost_device(
    const struct wp_machine *machine, const struct wp_journal_line *lines, uint32_t count, bool complete)
{
    const struct wp_journal_entry *entry = &lines[0].entry;
    bool bars =
        entry->key && entry->created_ms > machine->epoch.state_ms && entry->action != WP_JOURNAL_UNLOCK;
    for (uint32_t i = 1; i < count && bars && complete; i++) {
        bars = lines[i].entry.key != entry->key;
    }
    return bars;
}

/* The state lacks the device, and perhaps its user. With a tombstone it hears that it is removed, and closes
 * its store. */
[[nodiscard]] static int lost_device_bury(struct wp_machine *machine, struct wp_journal_entry entry)
{
    int error = command_run(machine, &wp_command_user_add, &(Wp__CommandUserAdd){.user = entry.name});
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(entry.name));
    if (!mailbox) {
        return error == WP_E_NOT_FOUND ? WP_OK : error;
    }
    uint8_t key[WP_TOMBSTONE_SIZE];
    wp_put_u64be(key, entry.key);
    mailbox->dirty_user = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    return wp_tombstone_add(mailbox, key);
}

/* The bar after a theft belongs to the person, so it returns even if the state lacks the device. */
[[nodiscard]] static int bar_redo(struct wp_machine *machine, const struct wp_journal_entry *entry)
{
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(entry->name));
    bool locks = entry->action == WP_JOURNAL_LOCK || entry->action == WP_JOURNAL_WIPE;
    if (!entry->sequence || !locks || !mailbox || entry->created_ms <= machine->epoch.state_ms) {
        return WP_OK;
    }
    return wp_mailbox_bar_set(machine, mailbox, true);
}

[[nodiscard]] static int vault_redo(struct wp_machine *machine, const struct wp_vault *vault, uint64_t *count)
{
    struct wp_vault_row row;
    uint32_t cursor = 0;
    int error = WP_OK;
    while (vault && !error && wp_vault_rows(vault, machine->shard, &cursor, &row, 1) == 1) {
        const struct wp_mailbox *mailbox = wp_machine_mailbox(machine, row.owner.mailbox);
        const struct wp_device *device = mailbox ? wp_mailbox_device(mailbox, row.owner.device) : NULL;
        if (device && row.state == WP_SHARE_ERASED &&
            wp_machine_share_possible(machine, row.owner.mailbox, row.owner.device, row.id)) {
            struct wp_journal_entry entry = {
                .action = WP_JOURNAL_WIPE, .number = device->number, .created_ms = device->created_ms};
            snprintf(entry.name, sizeof entry.name, "%s", mailbox->user);
            snprintf(entry.part, sizeof entry.part, "%s", device->name);
            error = entry_redo(machine, entry, "(vault)", count);
        }
    }
    return error;
}

struct loss_walk {
    struct wp_machine *machine;
    const struct wp_vault *vault;
    int error;
};

/* If another router still has the share, the leader reverses this when the share arrives. */
static void share_check(void *context, const struct wp_share_view *view)
{
    struct loss_walk *walk = context;
    Wp__ShareChange change = {.mailbox = view->mailbox, .device = view->device, .loss = WP_LOSS_SHARE};
    Wp__ShareChange *changes = &change;
    const Wp__CommandSharesLost command = {.n_changes = 1, .changes = &changes};
    if (!walk->error && !(walk->vault && wp_vault_state(walk->vault, view->id) == WP_SHARE_KEPT)) {
        walk->error = command_run(walk->machine, &wp_command_shares_lost, &command);
    }
}

[[nodiscard]] static int shares_check(struct wp_machine *machine, const struct wp_vault *vault)
{
    struct loss_walk walk = {machine, vault, WP_OK};
    if (machine->level >= wp_command_shares_lost.level) {
        wp_machine_shares_each(machine, share_check, &walk);
    }
    return walk.error;
}

static const struct wp_journal_line *shard_lines(
    const struct wp_journal *journal, uint32_t shard, uint32_t *ret_count)
{
    const struct wp_journal_line *first = NULL;
    *ret_count = 0;
    for (uint32_t i = 0; journal && i < journal->count; i++) {
        if (journal->lines[i].shard == shard && (*ret_count)++ == 0) {
            first = &journal->lines[i];
        }
    }
    return first;
}

static void report_add(struct wp_journal_report *report, const struct wp_journal *journal,
    const struct wp_machine *machine, const struct wp_journal_coverage *coverage)
{
    report->held += machine->held;
    report->forged = journal ? journal->forged : 0;
    if (!coverage->problem[0]) {
        bool earlier = !report->current_ms || coverage->current_ms < report->current_ms;
        report->current_ms = earlier ? coverage->current_ms : report->current_ms;
    } else if (report->incomplete++ == 0 && journal) {
        snprintf(report->reason, sizeof report->reason, "shard %u: %s", machine->shard, coverage->problem);
    } else if (!journal) {
        snprintf(report->reason, sizeof report->reason, "no journal was given");
    }
}

int wp_journal_replay(const struct wp_journal *journal, const struct wp_vault *vault,
    struct wp_machine *machine, struct wp_journal_report *report)
{
    uint32_t count;
    const struct wp_journal_line *lines = shard_lines(journal, machine->shard, &count);
    struct wp_journal_head state = machine->journal;
    if (state.epoch == machine->epoch.number) {
        state = (struct wp_journal_head){0}; /* The shard reached level 2 only with this epoch. */
    }
    int error = divergence_find(machine, lines, count, &state);
    const struct wp_journal_coverage coverage =
        wp_journal_coverage(lines, count, &state, machine->epoch.state_ms);
    bool complete = !coverage.problem[0];
    /* These come first, so that no message moves from a locked device to one that cannot show it. */
    error = error || complete ? error : wp_machine_devices_hold(machine);
    error = error ? error : shares_check(machine, vault);
    machine->journal.began_ms = 0; /* The commands must not add these entries a second time. */
    for (uint32_t i = 0; i < count && !error; i++) {
        error = bars_lost_device(machine, lines + i, count - i, complete)
                    ? lost_device_bury(machine, lines[i].entry)
                    : WP_OK;
    }
    for (uint32_t i = 0; i < count && !error; i++) {
        error = bar_redo(machine, &lines[i].entry);
    }
    for (uint32_t i = 0; i < count && !error; i++) {
        if (line_due(&lines[i], &state, complete)) {
            error = entry_redo(machine, lines[i].entry, "(journal)", &report->replayed);
        }
    }
    error = error ? error : wp_machine_journal_begin(machine, coverage.epoch, coverage.last);
    error = error ? error : vault_redo(machine, vault, &report->wiped);
    report_add(report, journal, machine, &coverage);
    return error;
}
