/* What a shard knows about users of other shards: which members of its teams are persons, and which covers
 * have left. The commands COVER and DUTY are here because they ask. Asking needs feature level 3.
 *
 * 1. A shard asks about a user whom it begins to name. A user's shard sends an update to all others at each
 * change.
 * 2. Answers and updates on one user come through the same outbox, so the last to arrive is the newest.
 * 3. A person who has left the staff directory counts as a leaver, and may return. So an update on a person
 * that concerns covers has the time since which that person holds the name.
 * 4. Only a deactivation, which is final, takes somebody out of their groups. */
#include "router/state/membership/staff.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/group_id.h"
#include "router/state/directory/cover.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/membership/groups.h"
#include "router/state/membership/sign_out.h"
#include "router/state/paging/paging.h"
#include "router/state/store/outbox.h"

[[nodiscard]] static int team_update(
    struct wp_machine *machine, struct wp_team *team, const Wp__StaffSignal *update)
{
    if (!team) {
        return WP_OK;
    }
    for (size_t i = 0; i < update->n_persons; i++) {
        WP_TRY(wp_team_person_set(machine, team, wp_text_slice(update->persons[i]), true));
    }
    for (size_t i = 0; i < update->n_leavers; i++) {
        WP_TRY(wp_team_person_set(machine, team, wp_text_slice(update->leavers[i]), false));
    }
    return WP_OK;
}

[[nodiscard]] static int update_handle(struct wp_machine *machine, const Wp__StaffSignal *update)
{
    WP_TRY(wp_groups_drop_users(machine, update->team, update->gone, update->n_gone));
    if (update->team[0]) {
        return team_update(machine, wp_machine_team_or_group(machine, wp_text_slice(update->team)), update);
    }
    /* Each team has records of its own, so the order does not matter. */
    for (uint32_t i = 0; i < machine->teams.capacity; i++) {
        WP_TRY(team_update(machine, machine->teams.slots[i].object, update));
    }
    for (size_t i = 0; i < update->n_leavers; i++) {
        WP_TRY(wp_covers_leaver_mark(machine, update->leavers[i], update->time_ms));
        WP_TRY(wp_roles_left_set(machine, update->leavers[i], true, update->time_ms));
    }
    for (size_t i = 0; i < update->n_persons; i++) {
        WP_TRY(wp_covers_leaver_unmark(machine, update->persons[i], update->time_ms));
        WP_TRY(wp_roles_left_set(machine, update->persons[i], false, update->time_ms));
    }
    return WP_OK;
}

/* Sorts the users into the update's lists, each of which has room for all. */
static void update_fill(const struct wp_machine *machine, Wp__StaffSignal *update, char **users, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(users[i]));
        bool unfit =
            wp_group_id_valid(update->team) && (!mailbox || wp_machine_is_integration(machine, users[i]));
        if (unfit || (mailbox && mailbox->deactivated_ms)) {
            update->gone[update->n_gone++] = users[i];
        }
        if (mailbox && (mailbox->deactivated_ms || (mailbox->left_ms && mailbox->kind == WP_USER_PERSON))) {
            update->leavers[update->n_leavers++] = users[i];
        } else if (mailbox && mailbox->kind == WP_USER_PERSON) {
            update->persons[update->n_persons++] = users[i];
            if (!update->team[0] && count == 1) {
                update->time_ms = mailbox->created_ms;
            }
        }
    }
}

/* Nothing repeats a question or an update, so a full outbox must not drop it. */
[[nodiscard]] static int signal_send(
    struct wp_machine *machine, uint32_t shard, const Wp__StaffSignal *signal)
{
    if (machine->level >= 4) {
        return wp_machine_outbox_signal_force(machine, shard, WP_ITEM_STAFF, &signal->base);
    }
    return wp_machine_outbox_signal(machine, shard, WP_ITEM_STAFF, &signal->base);
}

[[nodiscard]] static int update_deliver(
    struct wp_machine *machine, uint32_t shard, const Wp__StaffSignal *update)
{
    if (update->n_persons + update->n_leavers + update->n_gone == 0) {
        return WP_OK;
    }
    if (shard == machine->shard) {
        return update_handle(machine, update);
    }
    return signal_send(machine, shard, update);
}

/* Lets `shard` know what has become of these users. */
[[nodiscard]] static int update_send(
    struct wp_machine *machine, uint32_t shard, const char *team, char **users, size_t count)
{
    char **lists = calloc(3 * count + 1, sizeof(char *));
    if (!lists) {
        return WP_E_NOMEM;
    }
    Wp__StaffSignal update = WP__STAFF_SIGNAL__INIT;
    update.team = wp_lend_text(team);
    update.time_ms = machine->time_ms;
    update.persons = lists;
    update.leavers = lists + count;
    update.gone = lists + 2 * count;
    update_fill(machine, &update, users, count);
    int error = update_deliver(machine, shard, &update);
    free(lists);
    return error;
}

[[nodiscard]] static int shard_ask(
    struct wp_machine *machine, const void *team, uint32_t shard, char **users, size_t count)
{
    if (shard == machine->shard) {
        return update_send(machine, shard, team, users, count);
    }
    Wp__StaffSignal question = WP__STAFF_SIGNAL__INIT;
    question.asker = machine->shard;
    question.team = wp_lend_text(team);
    question.asked = users;
    question.n_asked = count;
    return signal_send(machine, shard, &question);
}

int wp_staff_ask(struct wp_machine *machine, const char *team, char *const *users, size_t count)
{
    if (machine->level < 3) {
        return WP_OK;
    }
    return wp_machine_by_shard(machine, users, count, shard_ask, team);
}

int wp_staff_changed(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (machine->level < 3) {
        return WP_OK;
    }
    char *user = mailbox->user;
    WP_TRY(update_send(machine, machine->shard, "", &user, 1));
    for (uint32_t shard = 1; shard <= machine->limits.shard_count; shard++) {
        if (shard != machine->shard) {
            WP_TRY(update_send(machine, shard, "", &user, 1));
        }
    }
    return WP_OK;
}

int wp_staff_signal_apply(struct wp_machine *machine, struct wp_slice packed)
{
    Wp__StaffSignal *signal;
    if (machine->level < 3 || wp_schema_decode(&wp__staff_signal__descriptor, packed, &machine->arena,
                                  (ProtobufCMessage **)&signal)) {
        return WP_OK;
    }
    if (signal->unattended) {
        return wp_unattended_role_handle(machine, signal->unattended);
    }
    if (signal->holding) {
        return wp_holding_handle(machine, signal->holding);
    }
    if (wp_outbox_peer(&machine->outbox, signal->asker)) {
        return update_send(machine, signal->asker, signal->team, signal->asked, signal->n_asked);
    }
    return update_handle(machine, signal);
}

[[nodiscard]] static int cover_ask(struct wp_machine *machine, const struct wp_cover *cover)
{
    char *user = wp_lend_text(cover->address);
    if (!user[0] || wp_address_parse(user).kind != WP_ADDRESS_USER) {
        return WP_OK;
    }
    return wp_staff_ask(machine, "", &user, 1);
}

[[nodiscard]] static int covers_ask(struct wp_machine *machine, const void *object)
{
    const struct wp_covers *covers = object;
    WP_TRY(cover_ask(machine, &covers->standing));
    return cover_ask(machine, &covers->chosen);
}

[[nodiscard]] static int members_ask(struct wp_machine *machine, const void *object)
{
    const struct wp_team *team = object;
    char **members = wp_team_names(machine, team);
    if (!members) {
        return WP_E_NOMEM;
    }
    int error = wp_staff_ask(machine, team->name, members, team->member_count);
    free(members);
    return error;
}

/* Asks about each object of the table, in the order of their names. */
[[nodiscard]] static int table_survey(struct wp_machine *machine, const struct wp_names *table,
    int (*ask)(struct wp_machine *machine, const void *object))
{
    if (table->count == 0) {
        return WP_OK;
    }
    uint32_t count = 0;
    void **objects = wp_names_sorted(table, &count);
    if (!objects) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (uint32_t i = 0; i < count && !error; i++) {
        error = ask(machine, objects[i]);
    }
    free(objects);
    return error;
}

int wp_staff_survey(struct wp_machine *machine)
{
    WP_TRY(table_survey(machine, &machine->teams, members_ask));
    return table_survey(machine, &machine->covers, covers_ask);
}

[[nodiscard]] static int apply_cover(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandCover *command = message;
    WP_TRY(wp_covers_name(machine, command, result));
    if (result->error) {
        return WP_OK;
    }
    return cover_ask(machine, &wp_machine_covers(machine, command->address)->standing);
}

const struct wp_command_kind wp_command_cover = {
    &wp__command_cover__descriptor, apply_cover, 2, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

[[nodiscard]] static int apply_duty(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDuty *command = message;
    WP_TRY(wp_covers_choose(machine, command, result));
    if (result->error) {
        return WP_OK;
    }
    const Wp__Duty *duty = command->duty;
    if (machine->level >= 5 && duty && duty->off_duty && duty->cover[0]) { /* The cover reads their STATs. */
        char object[WP_ADDRESS_SIZE + sizeof " cover=" + WP_ADDRESS_SIZE];
        snprintf(object, sizeof object, "%s cover=%s", command->user, duty->cover);
        WP_TRY(wp_machine_audit(machine, command->user, "duty.cover", object, WP_OK));
    }
    return cover_ask(machine, &wp_machine_covers(machine, command->user)->chosen);
}

const struct wp_command_kind wp_command_duty = {
    &wp__command_duty__descriptor, apply_duty, 2, WP_CMD_WHEN_FULL};

struct wp_unstaffed wp_machine_unstaffed(const struct wp_machine *machine)
{
    struct wp_unstaffed unstaffed = {.first = ""};
    for (uint32_t i = 0; i < machine->teams.capacity; i++) {
        const struct wp_team *team = machine->teams.slots[i].object;
        if (team && !team->group && team->had_person && team->person_count == 0 &&
            (unstaffed.count++ == 0 || strcmp(team->name, unstaffed.first) < 0)) {
            unstaffed.first = team->name;
        }
    }
    return unstaffed;
}
