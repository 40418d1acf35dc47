/* The tables of roles, removed roles and holdings, and their records. In memory, each is its unpacked record.
 *
 * 1. A role's timeline is derived from its record, and neighbouring spans have different holders.
 * 2. Nobody who has left is a holder.
 * 3. A holding lies on the shard of the holder, which alone knows their devices.
 * 4. No name is both a role and a removed role. Only feature level 4 has the latter. */
#include "router/state/directory/roles.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"

#define HOUR_MS UINT64_C(3600000)

static struct wp_slice rota_key(const void *rota)
{
    return wp_text_slice(((const struct wp_rota *)rota)->role->role);
}

static struct wp_slice holding_key(const void *holding)
{
    return wp_text_slice(((const Wp__RecordHolding *)holding)->role);
}

static struct wp_slice removed_key(const void *role)
{
    return wp_text_slice(((const Wp__RecordRole *)role)->role);
}

static void *named(const struct wp_names *table, const char *name)
{
    return wp_names_find(table, wp_text_slice(name), wp_names_hash(wp_text_slice(name)));
}

const struct wp_rota *wp_machine_role(const struct wp_machine *machine, const char *name)
{
    return named(&machine->roles, name);
}

const struct wp_rota **wp_machine_roles(const struct wp_machine *machine, uint32_t *ret_count)
{
    return (void *)wp_names_sorted(&machine->roles, ret_count);
}

const Wp__RecordRole *wp_machine_removed_role(const struct wp_machine *machine, const char *name)
{
    return named(&machine->removed_roles, name);
}

const Wp__RecordRole **wp_machine_removed_roles(const struct wp_machine *machine, uint32_t *ret_count)
{
    return (void *)wp_names_sorted(&machine->removed_roles, ret_count);
}

const Wp__RecordHolding *wp_machine_holding(const struct wp_machine *machine, const char *role)
{
    return named(&machine->holdings, role);
}

bool wp_machine_address_known(const struct wp_machine *machine, const char *address)
{
    return machine->level >= 3 || wp_address_parse(address).kind != WP_ADDRESS_ROLE;
}

static uint32_t span_index(const struct wp_rota *rota, uint64_t time_ms)
{
    uint32_t low = 0, high = rota->span_count;
    WP_ASSERT(high > 0 && rota->spans[0].from_ms == 0);
    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;
        *(rota->spans[middle].from_ms <= time_ms ? &low : &high) = middle;
    }
    return low;
}

const struct wp_span *wp_rota_span(const struct wp_rota *rota, uint64_t time_ms)
{
    return &rota->spans[span_index(rota, time_ms)];
}

uint64_t wp_span_end_ms(const struct wp_rota *rota, const struct wp_span *span)
{
    return span + 1 < rota->spans + rota->span_count ? span[1].from_ms : 0;
}

uint64_t wp_rota_gap_ms(const struct wp_rota *rota, uint64_t time_ms)
{
    const struct wp_span *span = wp_rota_span(rota, time_ms);
    WP_ASSERT(!rota->spans[rota->span_count - 1].holder);
    while (span->holder) {
        span++;
    }
    return span->from_ms > time_ms ? span->from_ms : time_ms;
}

bool wp_rota_eligible(const struct wp_rota *rota, const char *user)
{
    bool found = false;
    for (size_t i = 0; i < rota->role->n_eligible && !found; i++) {
        found = !rota->role->eligible[i]->left && strcmp(rota->role->eligible[i]->address, user) == 0;
    }
    return found;
}

/* Each change of holder brings an entry, so the machine's time is recent enough. */
Wp__DirectoryEntry wp_rota_describe(
    const struct wp_machine *machine, const struct wp_rota *rota, const char *asker)
{
    const struct wp_span *span = wp_rota_span(rota, machine->time_ms);
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
    entry.id = rota->role->role;
    entry.name = rota->role->name;
    entry.phone = rota->role->phone;
    entry.holder = wp_lend_text(span->holder ? span->holder->address : "");
    entry.holder_until_ms = wp_span_end_ms(rota, span);
    entry.reachable = span->holder != NULL;
    entry.eligible = wp_rota_eligible(rota, asker);
    return entry;
}

bool wp_shift_valid(const Wp__RoleEntry *shift)
{
    return shift && wp_address_valid(shift->address) && shift->from_ms < shift->until_ms &&
           shift->until_ms <= WP_ROLE_TIME_MAX_MS;
}

static void alarm_note(struct wp_role_alarms *alarms, enum wp_role_alarm alarm, const char *role)
{
    if (alarms->count[alarm]++ == 0 || strcmp(role, alarms->first[alarm]) < 0) {
        alarms->first[alarm] = role;
    }
}

static bool can_be_paged(const struct wp_machine *machine, const Wp__RoleEntry *holder)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(holder->address));
    bool usable = false;
    for (uint32_t i = 0; mailbox && i < mailbox->device_count && !usable; i++) {
        usable = wp_device_usable(mailbox->devices[i]) && !wp_device_is_refused(machine, mailbox->devices[i]);
    }
    return usable && mailbox->kind == WP_USER_PERSON && !wp_mailbox_holder_check(mailbox, holder->named_ms);
}

struct wp_role_alarms wp_machine_role_alarms(const struct wp_machine *machine, uint64_t now_ms)
{
    struct wp_role_alarms alarms = {.first = {"", "", ""}};
    for (uint32_t i = 0; i < machine->roles.capacity; i++) {
        const struct wp_rota *rota = machine->roles.slots[i].object;
        uint64_t gap_ms = rota ? wp_rota_gap_ms(rota, now_ms) : 0;
        if (rota && gap_ms < now_ms + rota->role->warn_hours * HOUR_MS) {
            alarm_note(&alarms, gap_ms == now_ms ? WP_ROLE_VACANT : WP_ROLE_GAP, rota->role->role);
        }
    }
    for (uint32_t i = 0; i < machine->holdings.capacity; i++) {
        const Wp__RecordHolding *holding = machine->holdings.slots[i].object;
        /* A restore can lose the news that it has ended. */
        if (holding && holding->holder->until_ms > now_ms && !can_be_paged(machine, holding->holder)) {
            alarm_note(&alarms, WP_ROLE_UNREACHABLE, holding->role);
        }
    }
    return alarms;
}

static int span_compare(const void *a, const void *b)
{
    uint64_t x = ((const struct wp_span *)a)->from_ms, y = ((const struct wp_span *)b)->from_ms;
    return (x > y) - (x < y);
}

static bool same_holder(const struct wp_span *a, const struct wp_span *b)
{
    return a->holder && b->holder ? strcmp(a->holder->address, b->holder->address) == 0
                                  : a->holder == b->holder;
}

/* Shifts, then overrides: of those that cover a time, the last one holds. */
static const Wp__RoleEntry *shift_at(const Wp__RecordRole *role, size_t index)
{
    return index < role->n_shifts ? role->shifts[index] : role->overrides[index - role->n_shifts];
}

[[nodiscard]] static int timeline_build(struct wp_rota *rota)
{
    size_t shift_count = rota->role->n_shifts + rota->role->n_overrides;
    struct wp_span *spans = rota->spans = calloc(2 * shift_count + 1, sizeof *spans);
    if (!spans) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < shift_count; i++) {
        spans[2 * i + 1].from_ms = shift_at(rota->role, i)->from_ms;
        spans[2 * i + 2].from_ms = shift_at(rota->role, i)->until_ms;
    }
    qsort(spans, 2 * shift_count + 1, sizeof *spans, span_compare);
    rota->span_count = 1;
    for (size_t i = 1; i <= 2 * shift_count; i++) {
        if (spans[i].from_ms != spans[rota->span_count - 1].from_ms) {
            spans[rota->span_count++] = spans[i];
        }
    }
    for (size_t i = 0; i < shift_count; i++) {
        const Wp__RoleEntry *shift = shift_at(rota->role, i);
        for (uint32_t k = span_index(rota, shift->from_ms);
            !shift->left && spans[k].from_ms < shift->until_ms; k++) {
            spans[k].holder = shift;
        }
    }
    uint32_t kept = 1;
    for (uint32_t i = 1; i < rota->span_count; i++) {
        if (!same_holder(&spans[i], &spans[kept - 1])) {
            spans[kept++] = spans[i];
        }
    }
    rota->span_count = kept;
    return WP_OK;
}

static void rota_free(struct wp_rota *rota)
{
    if (rota) {
        wp__record_role__free_unpacked(rota->role, NULL);
        free(rota->spans);
        free(rota);
    }
}

static void rota_forget(struct wp_machine *machine, const char *name)
{
    struct wp_rota *rota = named(&machine->roles, name);
    if (rota) {
        wp_names_remove(&machine->roles, rota, wp_names_hash(rota_key(rota)));
        rota_free(rota);
    }
}

static void holding_forget(struct wp_machine *machine, const char *role)
{
    Wp__RecordHolding *holding = named(&machine->holdings, role);
    if (holding) {
        wp_names_remove(&machine->holdings, holding, wp_names_hash(holding_key(holding)));
        wp__record_holding__free_unpacked(holding, NULL);
    }
}

static void removed_forget(struct wp_machine *machine, const char *name)
{
    Wp__RecordRole *role = named(&machine->removed_roles, name);
    if (role) {
        wp_names_remove(&machine->removed_roles, role, wp_names_hash(removed_key(role)));
        wp__record_role__free_unpacked(role, NULL);
    }
}

void wp_machine_roles_init(struct wp_machine *machine)
{
    wp_names_init(&machine->roles, rota_key);
    wp_names_init(&machine->holdings, holding_key);
    wp_names_init(&machine->removed_roles, removed_key);
}

void wp_machine_roles_fini(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->roles.capacity; i++) {
        rota_free(machine->roles.slots[i].object);
    }
    for (uint32_t i = 0; i < machine->holdings.capacity; i++) {
        wp__record_holding__free_unpacked(machine->holdings.slots[i].object, NULL);
    }
    for (uint32_t i = 0; i < machine->removed_roles.capacity; i++) {
        wp__record_role__free_unpacked(machine->removed_roles.slots[i].object, NULL);
    }
    wp_names_fini(&machine->removed_roles);
    wp_names_fini(&machine->roles);
    wp_names_fini(&machine->holdings);
}

/* A deep copy on the heap, or NULL. */
static void *record_copy(const ProtobufCMessage *record)
{
    uint8_t *packed = malloc(protobuf_c_message_get_packed_size(record) + 1);
    void *copy = packed ? protobuf_c_message_unpack(
                              record->descriptor, NULL, protobuf_c_message_pack(record, packed), packed)
                        : NULL;
    free(packed);
    return copy;
}

[[nodiscard]] static int removed_cache(struct wp_machine *machine, const Wp__RecordRole *role)
{
    Wp__RecordRole *copy = record_copy(&role->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    removed_forget(machine, copy->role);
    int error = wp_names_insert(&machine->removed_roles, copy, wp_names_hash(removed_key(copy)));
    if (error) {
        wp__record_role__free_unpacked(copy, NULL);
    }
    return error;
}

int wp_removed_role_store(struct wp_machine *machine, const Wp__RecordRole *role)
{
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_REMOVED, wp_text_slice(role->role));
    WP_TRY(wp_machine_put_packed(machine, &key, &role->base));
    return removed_cache(machine, role);
}

static void removed_delete(struct wp_machine *machine, const char *name)
{
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_REMOVED, wp_text_slice(name));
    wp_state_delete(machine->batch, wp_key_slice(&key));
    removed_forget(machine, name);
}

[[nodiscard]] static int removed_trim(struct wp_machine *machine)
{
    if (machine->removed_roles.count < WP_ROLES_MAX) {
        return WP_OK;
    }
    uint32_t count = 0, oldest = 0;
    const Wp__RecordRole **roles = wp_machine_removed_roles(machine, &count);
    if (!roles) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 1; i < count; i++) {
        if (roles[i]->created_ms < roles[oldest]->created_ms) {
            oldest = i;
        }
    }
    removed_delete(machine, roles[oldest]->role);
    free((void *)roles);
    return WP_OK;
}

[[nodiscard]] static int role_cache(struct wp_machine *machine, const Wp__RecordRole *role)
{
    struct wp_rota *rota = calloc(1, sizeof *rota);
    int error = rota && (rota->role = record_copy(&role->base)) ? timeline_build(rota) : WP_E_NOMEM;
    if (!error) {
        rota_forget(machine, rota->role->role);
        error = wp_names_insert(&machine->roles, rota, wp_names_hash(rota_key(rota)));
    }
    if (error) {
        rota_free(rota);
    }
    machine->roles_due_ms = 0;
    return error;
}

int wp_role_store(struct wp_machine *machine, const Wp__RecordRole *role)
{
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_ROLE, wp_text_slice(role->role));
    const Wp__RecordRole *removed = wp_machine_removed_role(machine, role->role);
    WP_TRY(wp_machine_put_packed(machine, &key, &role->base));
    WP_TRY(role_cache(machine, role));
    if (removed) {
        removed_delete(machine, removed->role);
    }
    return WP_OK;
}

int wp_role_delete(struct wp_machine *machine, const char *name)
{
    const Wp__RecordRole *role = wp_machine_role(machine, name)->role;
    if (role->n_former > 0) {
        Wp__RecordRole removed = WP__RECORD_ROLE__INIT;
        removed.role = role->role;
        removed.name = role->name;
        removed.created_ms = machine->time_ms;
        removed.former = role->former;
        removed.n_former = role->n_former;
        WP_TRY(removed_trim(machine));
        WP_TRY(wp_removed_role_store(machine, &removed));
    }
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_ROLE, wp_text_slice(name));
    wp_state_delete(machine->batch, wp_key_slice(&key));
    rota_forget(machine, name);
    return WP_OK;
}

static bool entries_left_set(
    Wp__RoleEntry **entries, size_t count, const char *user, bool left, uint64_t time_ms)
{
    bool changed = false;
    for (size_t i = 0; i < count; i++) {
        Wp__RoleEntry *entry = entries[i];
        bool meant =
            left ? !entry->left && entry->named_ms <= time_ms : entry->left && entry->named_ms > time_ms;
        if (meant && strcmp(entry->address, user) == 0) {
            entry->left = left;
            changed = true;
        }
    }
    return changed;
}

int wp_roles_left_set(struct wp_machine *machine, const char *user, bool left, uint64_t time_ms)
{
    uint32_t count = 0;
    const struct wp_rota **rotas = wp_machine_roles(machine, &count);
    int error = count == machine->roles.count ? WP_OK : WP_E_NOMEM;
    for (uint32_t i = 0; i < count && !error; i++) {
        Wp__RecordRole *role = rotas[i]->role;
        bool changed = entries_left_set(role->shifts, role->n_shifts, user, left, time_ms);
        changed = entries_left_set(role->overrides, role->n_overrides, user, left, time_ms) || changed;
        changed = entries_left_set(role->eligible, role->n_eligible, user, left, time_ms) || changed;
        changed = entries_left_set(role->steps, role->n_steps, user, left, time_ms) || changed;
        error = changed ? wp_role_store(machine, role) : WP_OK;
    }
    free((void *)rotas);
    return error;
}

[[nodiscard]] static int holding_cache(struct wp_machine *machine, const Wp__RecordHolding *holding)
{
    Wp__RecordHolding *copy = record_copy(&holding->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    holding_forget(machine, copy->role);
    int error = wp_names_insert(&machine->holdings, copy, wp_names_hash(holding_key(copy)));
    if (error) {
        wp__record_holding__free_unpacked(copy, NULL);
    }
    return error;
}

int wp_holding_store(struct wp_machine *machine, const Wp__RecordHolding *holding)
{
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_HOLDING, wp_text_slice(holding->role));
    if (holding->ended) {
        wp_state_delete(machine->batch, wp_key_slice(&key));
        holding_forget(machine, holding->role);
        return WP_OK;
    }
    WP_TRY(wp_machine_put_packed(machine, &key, &holding->base));
    return holding_cache(machine, holding);
}

static bool key_names(struct wp_slice key, const char *role)
{
    struct wp_slice name;
    return wp_address_valid(role) && !wp_key_parse_name(key, &name) &&
           wp_slice_equal(name, wp_text_slice(role));
}

static bool role_valid(struct wp_slice key, const Wp__RecordRole *role)
{
    bool valid = key_names(key, role->role) && role->n_steps <= WP_ROLE_STEPS_MAX &&
                 (!role->holder || wp_address_valid(role->holder->address));
    for (size_t i = 0; valid && i < role->n_shifts + role->n_overrides; i++) {
        valid = wp_shift_valid(shift_at(role, i));
    }
    for (size_t i = 0; valid && i < role->n_former; i++) {
        valid = wp_address_valid(role->former[i]->address);
    }
    return valid;
}

[[nodiscard]] static int load_role(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    if (!role_valid(key, value)) {
        return WP_E_CORRUPT;
    }
    return role_cache(machine, value);
}

[[nodiscard]] static int load_removed(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    if (!role_valid(key, value)) {
        return WP_E_CORRUPT;
    }
    return removed_cache(machine, value);
}

[[nodiscard]] static int load_holding(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordHolding *holding = value;
    return key_names(key, holding->role) && holding->holder ? holding_cache(machine, holding) : WP_E_CORRUPT;
}

/* A sum, because the order of the table is not replicated. */
static void hash_roles(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = machine->holdings.count + machine->removed_roles.count;
    for (uint32_t i = 0; i < machine->roles.capacity; i++) {
        const struct wp_rota *rota = machine->roles.slots[i].object;
        for (uint32_t k = 0; rota && k < rota->span_count; k++) {
            const char *holder = rota->spans[k].holder ? rota->spans[k].holder->address : "";
            sum += XXH3_64bits_withSeed(holder, strlen(holder), rota->spans[k].from_ms);
        }
    }
    if (sum > 0) {
        wp_hash_u64(state, sum);
    }
}

const struct wp_record_kind wp_role_records = {
    WP_KEY_ROLE, 3, &wp__record_role__descriptor, load_role, .hash = hash_roles};
const struct wp_record_kind wp_removed_role_records = {
    WP_KEY_REMOVED, 4, &wp__record_role__descriptor, load_removed, NULL, NULL};
const struct wp_record_kind wp_holding_records = {
    WP_KEY_HOLDING, 3, &wp__record_holding__descriptor, load_holding, NULL, NULL};
