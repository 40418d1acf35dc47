/* Changes of a role's holder.
 *
 * 1. The holder in a role's record is the one who was last announced. Every entry begins and ends by bringing
 *    it up to date, so nothing is given to somebody whose shift is over.
 * 2. Shifts that begin and end during an outage are not announced.
 * 3. An offline edit announces nothing. The first entry of the new epoch does.
 *
 * From feature level 4, the last notice that a device gets about a role is true:
 *
 * 4. The updates about one role reach a person's shard in order, and none is dropped.
 * 5. Each notice replaces the one that still waits, and all use one lane, so none arrives after a newer one.
 *    A mailbox thus has at most one for each role, and takes it even when it is full.
 * 6. A notice waits until the latest end that any of the person's devices may have been told.
 * 7. If a correction of the time puts such an end back into the future, the former holder is told again,
 *    even if the role has been removed.
 *
 * From feature level 6, a notice does not wake the person who has made the change. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/presence_changes.h"
#include "router/state/directory/roles.h"
#include "router/state/paging/active.h"
#include "router/state/paging/notice.h"
#include "router/state/paging/paging.h"
#include "router/state/store/outbox.h"

/* A rota that is imported a fixed time ahead extends a permanent holder's shift at every import. */
#define EXTENSION_AHEAD_MS (UINT64_C(7) * 24 * 3600 * 1000)
#define FORMER_MAX 16U

/* `known` is this holder's record, or NULL. */
[[nodiscard]] static int level_3_handle(
    struct wp_machine *machine, const Wp__RecordHolding *update, const Wp__RecordHolding *known)
{
    if (update->ended && !known) {
        return WP_OK;
    }
    /* A holder hears of a new shift and of an early end, but not of the end that they expect. */
    bool is_silent = known && !(update->ended && update->holder->until_ms > 0);
    WP_TRY(wp_holding_store(machine, update));
    if (is_silent) {
        return WP_OK;
    }
    return wp_notice_holding(machine, update, update->holder->until_ms);
}

/* Until when a device may act on an earlier notice, unless it gets this update. */
static uint64_t correction_until_ms(
    const struct wp_machine *machine, const Wp__RecordHolding *update, const Wp__RecordHolding *known)
{
    uint64_t until_ms = MAX(update->holder->until_ms, wp_notice_holding_expiry_ms(machine, update));
    if (known) {
        return MAX(until_ms, known->holder->until_ms);
    }
    return until_ms;
}

[[nodiscard]] static int end_handle(
    struct wp_machine *machine, const Wp__RecordHolding *update, const Wp__RecordHolding *known)
{
    uint64_t until_ms = correction_until_ms(machine, update, known);
    /* Nobody is told of the end that they expect. The role's shard may be the first to reach that time. */
    if (until_ms > update->holder->from_ms) {
        WP_TRY(wp_notice_holding(machine, update, until_ms));
    }
    if (!known) {
        return WP_OK;
    }
    return wp_holding_store(machine, update);
}

[[nodiscard]] static int shift_handle(
    struct wp_machine *machine, const Wp__RecordHolding *update, const Wp__RecordHolding *known)
{
    if (update->holder->until_ms <= machine->time_ms) {
        return WP_OK; /* It is over already, and the next update says so. */
    }
    if (!known || !WP_BUG_IS(NEW_END_NOT_ANNOUNCED)) {
        WP_TRY(wp_notice_holding(machine, update, correction_until_ms(machine, update, known)));
    }
    return wp_holding_store(machine, update);
}

int wp_holding_handle(struct wp_machine *machine, const Wp__RecordHolding *update)
{
    if (!wp_address_valid(update->role) || !update->holder || !wp_address_valid(update->holder->address)) {
        return WP_OK;
    }
    const Wp__RecordHolding *known = wp_machine_holding(machine, update->role);
    const Wp__RecordHolding *other = NULL;
    if (wp_machine_duty(machine, update->holder->address).off_duty) { /* A holder counts as present. */
        WP_TRY(wp_presence_changed(machine, update->holder->address));
    }
    if (known && strcmp(known->holder->address, update->holder->address) != 0) {
        other = known;
        known = NULL;
    }
    if (machine->level < 4) {
        return level_3_handle(machine, update, known);
    }
    if (update->ended) {
        return end_handle(machine, update, known);
    }
    if (other) { /* A restore has lost the end of that shift. */
        Wp__RecordHolding end = *other;
        end.ended = true;
        end.is_own_doing = false;
        end.successor = update->holder->address;
        WP_TRY(wp_presence_changed(machine, other->holder->address));
        WP_TRY(end_handle(machine, &end, other));
    }
    return shift_handle(machine, update, known);
}

[[nodiscard]] static int holding_send(struct wp_machine *machine, Wp__RecordHolding *update)
{
    uint32_t shard = wp_machine_shard_of(machine, wp_text_slice(update->holder->address));
    if (shard == machine->shard) {
        return wp_holding_handle(machine, update);
    }
    Wp__StaffSignal signal = WP__STAFF_SIGNAL__INIT;
    signal.holding = update;
    if (machine->level >= 4) {
        return wp_machine_outbox_signal_force(machine, shard, WP_ITEM_STAFF, &signal.base);
    }
    return wp_machine_outbox_signal(machine, shard, WP_ITEM_STAFF, &signal.base);
}

static Wp__RecordHolding holding_of(const Wp__RecordRole *role, Wp__RoleEntry *holder)
{
    Wp__RecordHolding holding = WP__RECORD_HOLDING__INIT;
    holding.role = role->role;
    holding.name = role->name;
    holding.holder = holder;
    return holding;
}

/* `actor` is the user who has made the change, or "". */
[[nodiscard]] static int holding_end(struct wp_machine *machine, const Wp__RecordRole *role,
    Wp__RoleEntry former, char *successor, const char *actor)
{
    if (former.until_ms <= machine->time_ms) {
        former.until_ms = 0;
    }
    if (machine->level >= 4) {
        former.from_ms = machine->time_ms;
    }
    Wp__RecordHolding end = holding_of(role, &former);
    end.ended = true;
    end.successor = successor;
    end.is_own_doing = strcmp(actor, former.address) == 0;
    return holding_send(machine, &end);
}

static bool is_misinformed(const struct wp_machine *machine, const Wp__RoleEntry *former)
{
    return former->id != machine->correction.number && former->until_ms > machine->time_ms;
}

static bool has_misinformed(const struct wp_machine *machine, const Wp__RecordRole *role)
{
    for (size_t i = 0; i < role->n_former; i++) {
        if (is_misinformed(machine, role->former[i])) {
            return true;
        }
    }
    return false;
}

struct former_holders {
    Wp__RoleEntry entries[FORMER_MAX], *list[FORMER_MAX];
    size_t count;
};

static void former_add(
    const struct wp_machine *machine, struct former_holders *all, const Wp__RoleEntry *entry)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->entries[i].address, entry->address) == 0) {
            all->entries[i].until_ms = MAX(all->entries[i].until_ms, entry->until_ms);
            return;
        }
    }
    if (all->count < FORMER_MAX) {
        all->entries[all->count] = *entry;
        all->entries[all->count].id = machine->correction.number;
        all->list[all->count] = &all->entries[all->count];
        all->count++;
    }
}

/* Tells the role's former holders what a correction has made untrue. `role` then borrows `all`. */
[[nodiscard]] static int former_update(
    struct wp_machine *machine, Wp__RecordRole *role, char *successor, struct former_holders *all)
{
    for (size_t i = 0; i < role->n_former; i++) {
        const Wp__RoleEntry *former = role->former[i];
        if (is_misinformed(machine, former) && strcmp(former->address, successor) != 0) {
            WP_TRY(holding_end(machine, role, *former, successor, ""));
        }
        former_add(machine, all, former);
    }
    role->former = all->list;
    role->n_former = all->count;
    return WP_OK;
}

/* The holder is announced again when this changes. A restore may have lost the notice, and after a correction
 * of the time it no longer expires with the shift. */
static uint64_t announcement_id(const struct wp_machine *machine)
{
    return machine->correction.number << 32 | machine->epoch.number;
}

/* Frees `rota` if anything has changed. */
[[nodiscard]] static int role_update(
    struct wp_machine *machine, const struct wp_rota *rota, const struct wp_span *span)
{
    Wp__RecordRole role = *rota->role;
    Wp__RoleEntry former = WP__ROLE_ENTRY__INIT, present = WP__ROLE_ENTRY__INIT;
    if (role.holder) {
        former = *role.holder;
    }
    if (span->holder) {
        present.address = span->holder->address;
        present.named_ms = span->holder->named_ms;
        present.until_ms = wp_span_end_ms(rota, span);
        present.id = announcement_id(machine);
    }
    const char *actor = "";
    if (span->holder && span->holder->named_ms == machine->time_ms) { /* An override can also resume later. */
        actor = span->holder->by;
    }
    bool changes = strcmp(former.address, present.address) != 0;
    bool is_announced = !changes && former.until_ms == present.until_ms && former.id == present.id;
    if (is_announced && !has_misinformed(machine, &role)) {
        return WP_OK;
    }
    struct former_holders former_holders = {0};
    if (changes && role.holder) {
        WP_TRY(holding_end(machine, &role, former, present.address, actor));
    }
    if (changes && role.holder && machine->level >= 4) {
        former_add(machine, &former_holders, &former);
    }
    WP_TRY(former_update(machine, &role, present.address, &former_holders));
    role.holder = NULL;
    if (span->holder) {
        role.holder = &present;
    }
    if (span->holder && !is_announced) {
        Wp__RecordHolding holding = holding_of(&role, &present);
        holding.is_own_doing = strcmp(actor, present.address) == 0;
        WP_TRY(holding_send(machine, &holding));
    }
    if (changes) {
        WP_TRY(wp_stat_holder_changed(machine, &role, former.address));
    }
    return wp_role_store(machine, &role);
}

/* When a later end of the present holder's shift is to be announced; 0 unless that can wait. */
static uint64_t extension_due_ms(
    const struct wp_machine *machine, const struct wp_rota *rota, const struct wp_span *span)
{
    const Wp__RoleEntry *told = rota->role->holder;
    bool is_extended = told && span->holder && strcmp(told->address, span->holder->address) == 0 &&
                       told->id == announcement_id(machine) && wp_span_end_ms(rota, span) > told->until_ms;
    if (machine->level < 4 || !is_extended || told->until_ms <= machine->time_ms + EXTENSION_AHEAD_MS) {
        return 0;
    }
    return told->until_ms - EXTENSION_AHEAD_MS;
}

[[nodiscard]] static int roles_update(
    struct wp_machine *machine, const struct wp_rota **rotas, uint32_t count)
{
    uint64_t due_ms = UINT64_MAX;
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_span *span = wp_rota_span(rotas[i], machine->time_ms);
        uint64_t extension_ms = extension_due_ms(machine, rotas[i], span);
        if (extension_ms && !has_misinformed(machine, rotas[i]->role)) {
            due_ms = MIN(due_ms, extension_ms);
            continue;
        }
        uint64_t end_ms = wp_span_end_ms(rotas[i], span);
        if (end_ms) {
            due_ms = MIN(due_ms, end_ms);
        }
        WP_TRY(role_update(machine, rotas[i], span));
    }
    machine->roles_due_ms = due_ms;
    return WP_OK;
}

[[nodiscard]] static int removed_role_update(struct wp_machine *machine, Wp__RecordRole role)
{
    struct former_holders former_holders = {0};
    WP_TRY(former_update(machine, &role, wp_lend_text(""), &former_holders));
    return wp_removed_role_store(machine, &role);
}

[[nodiscard]] static int removed_roles_update(struct wp_machine *machine)
{
    uint32_t count = 0;
    const Wp__RecordRole **roles = wp_machine_removed_roles(machine, &count);
    if (count != machine->removed_roles.count) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (uint32_t i = 0; i < count && !error; i++) {
        if (has_misinformed(machine, roles[i])) {
            error = removed_role_update(machine, *roles[i]);
        }
    }
    free((void *)roles);
    return error;
}

int wp_roles_hand_over(struct wp_machine *machine)
{
    if (machine->roles_due_ms > machine->time_ms) {
        return WP_OK;
    }
    WP_TRY(removed_roles_update(machine));
    uint32_t count = 0;
    const struct wp_rota **rotas = wp_machine_roles(machine, &count);
    if (count != machine->roles.count) {
        return WP_E_NOMEM;
    }
    int error = roles_update(machine, rotas, count);
    free((void *)rotas);
    return error;
}
