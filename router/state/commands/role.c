/* The command ROLE. Each action edits a shallow copy of the role, which is stored whole or not at all.
 *
 * Users may live on other shards, so only the form of a name is checked. Their shards are then asked whether
 * they have left. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/audit.h"
#include "proto/profile.h"
#include "router/state/directory/roles.h"
#include "router/state/machine_inner.h"
#include "router/state/membership/staff.h"
#include "router/state/ring/table.h"

#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define HOUR_MS UINT64_C(3600000)
#define HISTORY_MS (HOUR_MS * 24 * 31) /* How long shifts and overrides are kept after their end. */
#define TAKE_DEFAULT_MS (12 * HOUR_MS)
#define TAKE_SHIFT_MAX_MS (24 * HOUR_MS) /* A longer shift is not taken to its end by default. */
#define TAKE_MAX_MS (HOUR_MS * 24 * 7)

/* An action returns WP_OK, its refusal, or WP_E_NOMEM. What it allocates is in the command's arena. */
typedef int action_fn(struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role);

/* A list that is being built. */
struct entries {
    Wp__RoleEntry **list;
    Wp__RoleEntry *items;
    size_t count, capacity;
};

static bool entries_reserve(struct wp_machine *machine, size_t capacity, struct entries *ret_entries)
{
    *ret_entries = (struct entries){wp_arena_alloc(&machine->arena, (capacity + 1) * sizeof(Wp__RoleEntry *)),
        wp_arena_alloc(&machine->arena, (capacity + 1) * sizeof(Wp__RoleEntry)), 0, capacity};
    return ret_entries->list && ret_entries->items;
}

static Wp__RoleEntry *entry_keep(struct entries *entries, const Wp__RoleEntry *entry)
{
    WP_ASSERT(entries->count < entries->capacity);
    Wp__RoleEntry *kept = entries->list[entries->count] = &entries->items[entries->count];
    entries->count++;
    *kept = *entry;
    return kept;
}

static Wp__RoleEntry *entry_name(const struct wp_machine *machine, struct entries *entries, char *address)
{
    Wp__RoleEntry entry = WP__ROLE_ENTRY__INIT;
    entry.address = address;
    entry.named_ms = machine->time_ms;
    return entry_keep(entries, &entry);
}

/* Drops the entries that ended first, at least `history_ms` ago, until `count_max` remain. From feature level
 * 4, age alone drops nothing, because the cluster's time may be ahead. */
static void entries_trim(
    const struct wp_machine *machine, struct entries *entries, size_t count_max, uint64_t history_ms)
{
    Wp__RoleEntry **list = entries->list;
    while (machine->level >= 4 && entries->count > count_max) {
        size_t first = 0;
        for (size_t i = 1; i < entries->count; i++) {
            if (list[i]->until_ms < list[first]->until_ms) {
                first = i;
            }
        }
        if (list[first]->until_ms + history_ms > machine->time_ms) {
            return;
        }
        entries->count--;
        memmove((void *)&list[first], (void *)&list[first + 1],
            (entries->count - first) * sizeof(Wp__RoleEntry *));
    }
}

[[nodiscard]] static int fields_set(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    (void)machine;
    role->name = command->fields & WP_ROLE_NAME ? command->name : role->name;
    role->phone = command->fields & WP_ROLE_PHONE ? command->phone : role->phone;
    role->warn_hours = command->fields & WP_ROLE_WARN ? command->warn_hours : role->warn_hours;
    bool valid = !wp_profile_text_problem(role->name) &&
                 !wp_profile_field_problem(WP_PROFILE_PHONE, role->phone) &&
                 role->warn_hours <= WP_ROLE_WARN_HOURS_MAX;
    return valid ? WP_OK : WP_E_INVALID;
}

[[nodiscard]] static int role_add(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    const Wp__RecordRole *removed = wp_machine_removed_role(machine, command->role);
    if (removed) {
        role->former = removed->former;
        role->n_former = removed->n_former;
    }
    role->role = command->role;
    role->created_ms = machine->time_ms;
    role->warn_hours = WP_ROLE_WARN_HOURS_DEFAULT;
    if (machine->roles.count >= WP_ROLES_MAX) {
        return WP_E_FULL;
    }
    WP_TRY(fields_set(machine, command, role));
    if (machine->level >= 6) {
        role->generation = ++machine->last_role_generation;
    }
    return WP_OK;
}

/* Leaves the role without a holder, so that its open STAT messages move on before it is deleted. */
[[nodiscard]] static int role_vacate(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    (void)machine, (void)command;
    role->n_shifts = role->n_overrides = 0;
    return WP_OK;
}

static bool is_repeated(const Wp__CommandRole *command, size_t index)
{
    bool found = false;
    for (size_t i = 0; i < index && !found; i++) {
        found = strcmp(command->entries[i]->address, command->entries[index]->address) == 0;
    }
    return found;
}

[[nodiscard]] static int eligible_set(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    struct entries people;
    if (command->n_entries > WP_ROLE_ELIGIBLE_MAX) {
        return WP_E_FULL;
    }
    if (!entries_reserve(machine, command->n_entries, &people)) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < command->n_entries; i++) {
        if (!wp_address_valid(command->entries[i]->address)) {
            return WP_E_INVALID;
        }
        if (!is_repeated(command, i)) {
            entry_name(machine, &people, command->entries[i]->address);
        }
    }
    role->eligible = people.list;
    role->n_eligible = people.count;
    return WP_OK;
}

[[nodiscard]] static int steps_set(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    struct entries steps;
    if (command->n_entries > WP_ROLE_STEPS_MAX) {
        return WP_E_FULL;
    }
    if (!entries_reserve(machine, command->n_entries, &steps)) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < command->n_entries; i++) {
        const Wp__RoleEntry *step = command->entries[i];
        struct wp_address to = wp_address_parse(step->address);
        if (!wp_address_valid(to.name) || is_repeated(command, i) || step->delay_s > WP_ROLE_DELAY_MAX_S ||
            (to.kind == WP_ADDRESS_ROLE && strcmp(to.name, role->role) == 0)) {
            return WP_E_INVALID;
        }
        entry_name(machine, &steps, step->address)->delay_s = step->delay_s;
    }
    role->steps = steps.list;
    role->n_steps = steps.count;
    return WP_OK;
}

/* Equal times keep their order, because the entries lie in one array. */
static int shift_compare(const void *a, const void *b)
{
    const Wp__RoleEntry *x = *(Wp__RoleEntry *const *)a, *y = *(Wp__RoleEntry *const *)b;
    return x->from_ms != y->from_ms ? (x->from_ms > y->from_ms) - (x->from_ms < y->from_ms)
                                    : (x > y) - (x < y);
}

[[nodiscard]] static int shifts_replace(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    struct entries shifts;
    if (command->from_ms >= command->until_ms) {
        return WP_E_INVALID;
    }
    if (command->n_entries > WP_ROLE_SHIFTS_MAX) {
        return WP_E_FULL;
    }
    if (!entries_reserve(machine, 2 * role->n_shifts + command->n_entries, &shifts)) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < role->n_shifts; i++) {
        const Wp__RoleEntry *old = role->shifts[i];
        if (machine->level < 4 && old->until_ms + HISTORY_MS <= machine->time_ms) {
            continue;
        }
        if (old->from_ms < command->from_ms) {
            entry_keep(&shifts, old)->until_ms =
                old->until_ms < command->from_ms ? old->until_ms : command->from_ms;
        }
        if (old->until_ms > command->until_ms) {
            entry_keep(&shifts, old)->from_ms =
                old->from_ms > command->until_ms ? old->from_ms : command->until_ms;
        }
    }
    for (size_t i = 0; i < command->n_entries; i++) {
        const Wp__RoleEntry *given = command->entries[i];
        if (!wp_shift_valid(given) || given->from_ms < command->from_ms ||
            given->until_ms > command->until_ms) {
            return WP_E_INVALID;
        }
        Wp__RoleEntry *shift = entry_name(machine, &shifts, given->address);
        shift->from_ms = given->from_ms;
        shift->until_ms = given->until_ms;
    }
    qsort((void *)shifts.list, shifts.count, sizeof(Wp__RoleEntry *), shift_compare);
    entries_trim(machine, &shifts, WP_ROLE_SHIFTS_MAX, HISTORY_MS);
    role->shifts = shifts.list;
    role->n_shifts = shifts.count;
    return shifts.count <= WP_ROLE_SHIFTS_MAX ? WP_OK : WP_E_FULL;
}

[[nodiscard]] static int override_append(
    struct wp_machine *machine, Wp__RecordRole *role, char *user, uint64_t from_ms, uint64_t until_ms)
{
    struct entries overrides;
    if (!entries_reserve(machine, role->n_overrides + 1, &overrides)) {
        return WP_E_NOMEM;
    }
    uint64_t history_ms = role->n_overrides < WP_ROLE_OVERRIDES_MAX ? HISTORY_MS : 0;
    for (size_t i = 0; i < role->n_overrides; i++) {
        if (machine->level >= 4 || role->overrides[i]->until_ms + history_ms > machine->time_ms) {
            entry_keep(&overrides, role->overrides[i]);
        }
    }
    Wp__RoleEntry *added = entry_name(machine, &overrides, user);
    added->from_ms = from_ms ? from_ms : machine->time_ms;
    added->until_ms = until_ms;
    added->id = ++role->last_id;
    entries_trim(machine, &overrides, WP_ROLE_OVERRIDES_MAX, 0);
    role->overrides = overrides.list;
    role->n_overrides = overrides.count;
    if (!wp_shift_valid(added) || until_ms <= machine->time_ms) {
        return WP_E_INVALID;
    }
    return overrides.count <= WP_ROLE_OVERRIDES_MAX ? WP_OK : WP_E_FULL;
}

[[nodiscard]] static int override_add(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    const Wp__RoleEntry *given = command->n_entries == 1 ? command->entries[0] : NULL;
    return given ? override_append(machine, role, given->address, given->from_ms, given->until_ms)
                 : WP_E_INVALID;
}

[[nodiscard]] static int override_remove(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    struct entries overrides;
    if (!entries_reserve(machine, role->n_overrides, &overrides)) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < role->n_overrides; i++) {
        if (role->overrides[i]->id != command->id) {
            entry_keep(&overrides, role->overrides[i]);
        }
    }
    bool found = overrides.count < role->n_overrides;
    role->overrides = overrides.list;
    role->n_overrides = overrides.count;
    return found ? WP_OK : WP_E_NOT_FOUND;
}

[[nodiscard]] static int take_audit(
    struct wp_machine *machine, const Wp__CommandRole *command, uint64_t until_ms)
{
    WP_ASSERT(command->n_entries == 1);
    char actor[2 * WP_ADDRESS_SIZE], object[WP_AUDIT_TEXT_MAX + 1];
    const char *holder = command->entries[0]->address;
    snprintf(actor, sizeof actor, "%s/%s", command->user, command->device);
    snprintf(object, sizeof object, "%s user=%s until_ms=%" PRIu64, command->role, holder, until_ms);
    return wp_machine_audit(
        machine, actor, strcmp(holder, command->user) == 0 ? "role.take" : "role.hand-over", object, WP_OK);
}

/* Asking for what is already so changes nothing, so a device may repeat it. */
[[nodiscard]] static int role_take(
    struct wp_machine *machine, const Wp__CommandRole *command, Wp__RecordRole *role)
{
    if (command->n_entries != 1 || !wp_address_valid(command->user) || !wp_address_valid(command->device)) {
        return WP_E_INVALID;
    }
    const Wp__RoleEntry *asked = command->entries[0];
    const struct wp_rota *rota = wp_machine_role(machine, role->role);
    const struct wp_span *span = wp_rota_span(rota, machine->time_ms);
    const char *holder = span->holder ? span->holder->address : "";
    uint64_t end_ms = wp_span_end_ms(rota, span);
    if (holder[0] && strcmp(holder, asked->address) == 0 && asked->until_ms <= end_ms) {
        return WP_OK;
    }
    if (!wp_rota_eligible(rota, asked->address) ||
        (strcmp(command->user, asked->address) != 0 && strcmp(command->user, holder) != 0)) {
        return WP_E_DENIED;
    }
    bool ends_soon = end_ms && end_ms <= machine->time_ms + TAKE_SHIFT_MAX_MS;
    uint64_t until_ms = asked->until_ms ? asked->until_ms
                        : ends_soon     ? end_ms
                                        : machine->time_ms + TAKE_DEFAULT_MS;
    int error = until_ms <= machine->time_ms + TAKE_MAX_MS
                    ? override_append(machine, role, asked->address, 0, until_ms)
                    : WP_E_INVALID;
    WP_TRY(error);
    if (machine->level >= 6) {
        role->overrides[role->n_overrides - 1]->by = command->user;
    }
    return take_audit(machine, command, until_ms);
}

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Asks about each user whom the command names, once. */
[[nodiscard]] static int users_ask(struct wp_machine *machine, const Wp__CommandRole *command)
{
    char **users = (char **)wp_arena_alloc(&machine->arena, (command->n_entries + 1) * sizeof(char *));
    if (!users) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < command->n_entries; i++) {
        users[i] = command->entries[i]->address;
    }
    qsort((void *)users, command->n_entries, sizeof(char *), name_compare);
    size_t count = 0;
    for (size_t i = 0; i < command->n_entries; i++) {
        if (wp_address_valid(users[i]) && (count == 0 || strcmp(users[count - 1], users[i]) != 0)) {
            users[count++] = users[i];
        }
    }
    return wp_staff_ask(machine, "", users, count);
}

[[nodiscard]] static int apply_role(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    static action_fn *const actions[] = {[ACTION(ADD)] = role_add,
        [ACTION(REMOVE)] = role_vacate,
        [ACTION(SET)] = fields_set,
        [ACTION(ELIGIBLE)] = eligible_set,
        [ACTION(STEPS)] = steps_set,
        [ACTION(SHIFTS)] = shifts_replace,
        [ACTION(OVERRIDE_ADD)] = override_add,
        [ACTION(OVERRIDE_REMOVE)] = override_remove,
        [ACTION(TAKE)] = role_take};
    const Wp__CommandRole *command = message;
    const struct wp_rota *rota = wp_machine_role(machine, command->role);
    Wp__RecordRole role = rota ? *rota->role : (Wp__RecordRole)WP__RECORD_ROLE__INIT;
    if ((size_t)command->action >= sizeof actions / sizeof actions[0] || !wp_address_valid(command->role)) {
        result->error = WP_E_INVALID;
    } else if ((command->action == ACTION(ADD)) == (rota != NULL)) {
        result->error = rota ? WP_E_EXISTS : WP_E_UNKNOWN_RECIPIENT;
    } else {
        result->error = actions[command->action](machine, command, &role);
    }
    if (result->error) {
        return result->error == WP_E_NOMEM ? WP_E_NOMEM : WP_OK;
    }
    int error = wp_role_store(machine, &role);
    error = error ? error : users_ask(machine, command);
    error = error ? error : wp_roles_hand_over(machine);
    if (!error && command->action == ACTION(REMOVE)) {
        if (wp_ring_targets_clear(machine, WP_ADDRESS_ROLE, command->role)) {
            return WP_E_NOMEM;
        }
        return wp_role_delete(machine, command->role);
    }
    return error;
}

const struct wp_command_kind wp_command_role = {
    &wp__command_role__descriptor, apply_role, 3, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};
