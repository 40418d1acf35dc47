/* Signing out erases the phone, with whatever its holder has not read. For example, Omar writes to Maya at
 * 19:28 and reads "Delivered", and she signs out at 19:30. A page gives its work back by itself
 * (router/page/presence.c). This file covers other messages, and roles.
 *
 * 1. Only a writer's device knows what was read. So each recent writer gets one notice, which wakes nobody
 *    and only makes the device look the person up again. Receipts stay final, and a late or replayed notice
 *    cannot make a status untrue.
 * 2. A role that the person still holds is reported to whoever now gets its pages: the first of its steps
 *    that somebody attends, or else the last resort. The report goes from the holder's shard to the role's,
 *    then to the step's, and back to the role's if nobody is there.
 * 3. People leave a little early, so a role that is about to end is not reported. */
#include "router/state/membership/sign_out.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/page/status.h"
#include "router/state/directory/cover.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/paging/paging.h"
#include "router/state/store/outbox.h"

#define WRITERS_MAX 64U /* The others learn of the change when their cached profile is 10 minutes old. */

struct writers {
    uint32_t names[WRITERS_MAX]; /* Interned. */
    uint32_t count;
};

static bool writer_add(struct writers *writers, uint32_t name)
{
    for (uint32_t i = 0; i < writers->count; i++) {
        if (writers->names[i] == name) {
            return false;
        }
    }
    writers->names[writers->count++] = name;
    return true;
}

[[nodiscard]] static int writers_notify(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    struct writers writers = {0};
    for (uint32_t lane = WP_LANE_COUNT; lane-- > 0;) {
        const struct wp_lane *rows = &mailbox->lanes[lane];
        for (uint32_t index = rows->count; index-- > 0 && writers.count < WRITERS_MAX;) {
            const struct wp_row *row = wp_lane_row(rows, index);
            if (row->sealing != 1 + WP__SEALING__DEVICE || row->quiet || !row->sender) {
                continue;
            }
            struct wp_slice writer = wp_intern_name(&machine->intern, row->sender);
            if (!wp_slice_equal(writer, wp_mailbox_key(mailbox)) && writer_add(&writers, row->sender)) {
                WP_TRY(wp_machine_ended(
                    machine, writer, row->id, wp_mailbox_key(mailbox), WP__RECEIPT_STATE__PRESENCE, WP_OK));
            }
        }
    }
    return WP_OK;
}

[[nodiscard]] static int report_send(struct wp_machine *machine, uint32_t shard, Wp__UnattendedRole report)
{
    Wp__StaffSignal signal = WP__STAFF_SIGNAL__INIT;
    signal.unattended = &report;
    return wp_machine_outbox_signal(machine, shard, WP_ITEM_STAFF, &signal.base);
}

/* Returns NULL unless the person is there to read a notice. */
static struct wp_mailbox *attendant_find(const struct wp_machine *machine, const char *person)
{
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(person));
    if (!mailbox || mailbox->kind != WP_USER_PERSON || mailbox->deactivated_ms ||
        wp_mailbox_unreachable(mailbox) || wp_machine_duty(machine, person).off_duty) {
        return NULL;
    }
    return mailbox;
}

[[nodiscard]] static int members_notify(
    struct wp_machine *machine, const void *context, uint32_t shard, char **members, size_t count)
{
    Wp__UnattendedRole report = *(const Wp__UnattendedRole *)context;
    report.members = members;
    report.n_members = count;
    if (shard != machine->shard) {
        return report_send(machine, shard, report);
    }
    for (size_t i = 0; i < count; i++) {
        struct wp_mailbox *mailbox = attendant_find(machine, members[i]);
        if (mailbox) {
            WP_TRY(wp_notice_unattended_role(machine, report.holding, mailbox));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int team_notify(
    struct wp_machine *machine, const struct wp_team *team, const Wp__UnattendedRole *report)
{
    char **members = wp_team_names(machine, team);
    if (!members) {
        return WP_E_NOMEM;
    }
    int error = wp_machine_by_shard(machine, members, team->member_count, members_notify, report);
    free((void *)members);
    return error;
}

/* At the role's shard: the address of the report's step, or "" if there is nobody left to tell. */
static const char *step_address(const struct wp_machine *machine, const Wp__UnattendedRole *report)
{
    const struct wp_rota *rota = wp_machine_role(machine, report->holding->role);
    if (!rota || !rota->role->holder || report->step > rota->role->n_steps ||
        strcmp(rota->role->holder->address, report->holding->holder->address) != 0) {
        return "";
    }
    if (report->step == rota->role->n_steps) {
        return machine->limits.default_cover;
    }
    return rota->role->steps[report->step]->address;
}

/* The holder of a step that is a role, or "". */
static const char *holder_of(const struct wp_machine *machine, struct wp_address step)
{
    const struct wp_rota *rota = wp_machine_role(machine, step.name);
    if (step.kind != WP_ADDRESS_ROLE || !rota || !rota->role->holder) {
        return "";
    }
    return rota->role->holder->address;
}

/* Follows the report until it has arrived, or has to leave this shard. */
[[nodiscard]] static int report_route(struct wp_machine *machine, Wp__UnattendedRole report)
{
    for (;;) {
        struct wp_address to = {WP_ADDRESS_ROLE, report.holding->role};
        if (report.to[0]) {
            to = wp_address_parse(report.to);
        }
        if (wp_machine_home_of(machine, to) != machine->shard) {
            return report_send(machine, wp_machine_home_of(machine, to), report);
        }
        if (!report.to[0]) {
            report.to = wp_lend_text(step_address(machine, &report));
            if (!report.to[0]) {
                return WP_OK;
            }
            continue;
        }
        const struct wp_team *team = wp_machine_team(machine, wp_text_slice(to.name));
        if (to.kind == WP_ADDRESS_TEAM && team && team->person_count > 0) {
            return team_notify(machine, team, &report);
        }
        struct wp_mailbox *mailbox = attendant_find(machine, report.to);
        if (mailbox) {
            return wp_notice_unattended_role(machine, report.holding, mailbox);
        }
        report.to = wp_lend_text(holder_of(machine, to));
        if (!report.to[0]) {
            report.step++;
        }
    }
}

int wp_unattended_role_handle(struct wp_machine *machine, const Wp__UnattendedRole *signal)
{
    if (!signal->holding || !signal->holding->holder) {
        return WP_OK;
    }
    if (signal->n_members > 0) {
        return members_notify(machine, signal, machine->shard, signal->members, signal->n_members);
    }
    return report_route(machine, *signal);
}

[[nodiscard]] static int roles_report(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (machine->holdings.count == 0) {
        return WP_OK;
    }
    uint32_t count = 0;
    void **holdings = wp_names_sorted(&machine->holdings, &count);
    if (!holdings) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (uint32_t i = 0; i < count && !error; i++) {
        Wp__UnattendedRole report = WP__UNATTENDED_ROLE__INIT;
        report.holding = holdings[i];
        const Wp__RoleEntry *holder = report.holding->holder;
        if (strcmp(holder->address, mailbox->user) == 0 &&
            holder->until_ms > machine->time_ms + WP_HAND_OVER_S * UINT64_C(1000)) {
            error = report_route(machine, report);
        }
    }
    free((void *)holdings);
    return error;
}

int wp_sign_out_report(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (!wp_mailbox_is_signed_out(machine, mailbox)) {
        return WP_OK;
    }
    WP_TRY(writers_notify(machine, mailbox));
    return roles_report(machine, mailbox);
}

int wp_sign_in_report(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (!wp_mailbox_is_signed_out(machine, mailbox)) {
        return WP_OK;
    }
    return writers_notify(machine, mailbox);
}
