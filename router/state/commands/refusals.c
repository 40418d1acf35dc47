/* The command REFUSALS and its record. Memory holds each user's record as it is stored.
 *
 * A publish is identified by its id. It is counted and yields a receipt when it first arrives as dropped.
 * With a count in place of publishes, the command only adds to the sender's flood notice. */
#include "router/state/commands/refusals.h"

#include "base/bug.h"
#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"

static struct wp_slice record_key(const void *record)
{
    return wp_text_slice(((const Wp__RecordRefusals *)record)->dropped->user);
}

static Wp__RecordRefusals *record_find(const struct wp_machine *machine, const char *user)
{
    return wp_names_find(&machine->refusals, wp_text_slice(user), wp_names_hash(wp_text_slice(user)));
}

void wp_machine_refusals_init(struct wp_machine *machine)
{
    wp_names_init(&machine->refusals, record_key);
}

void wp_machine_refusals_fini(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->refusals.capacity; i++) {
        wp__record_refusals__free_unpacked(machine->refusals.slots[i].object, NULL);
    }
    wp_names_fini(&machine->refusals);
}

/* Replaces the user's record in memory with a copy of `record`, which may point into the old one. */
[[nodiscard]] static int record_keep(struct wp_machine *machine, const Wp__RecordRefusals *record)
{
    Wp__RecordRefusals *copy = wp_record_copy(&record->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    uint64_t hash = wp_names_hash(record_key(copy));
    Wp__RecordRefusals *old = record_find(machine, copy->dropped->user);
    if (old) {
        wp_names_remove(&machine->refusals, old, hash);
        wp__record_refusals__free_unpacked(old, NULL);
    }
    int error = wp_names_insert(&machine->refusals, copy, hash);
    if (error) {
        wp__record_refusals__free_unpacked(copy, NULL);
    }
    return error;
}

static bool is_recent(const struct wp_machine *machine, const Wp__RefusedPublish *publish)
{
    return machine->time_ms < publish->time_ms + WP_REFUSAL_MEMORY_MS;
}

static bool command_valid(const Wp__CommandRefusals *command)
{
    bool valid = true;
    for (size_t i = 0; i < command->n_publishes && valid; i++) {
        const Wp__RefusedPublish *publish = command->publishes[i];
        valid = publish->id.len == WP_UUID_SIZE && wp_address_valid(publish->recipient) &&
                publish->error < 0 && publish->error >= INT16_MIN;
    }
    return valid;
}

[[nodiscard]] static int drop_count(
    struct wp_machine *machine, Wp__DroppedPublishes *dropped, const Wp__RefusedPublish *publish)
{
    dropped->count = machine->time_ms < dropped->time_ms + WP_DROPPED_ALARM_MS ? dropped->count + 1 : 1;
    dropped->time_ms = machine->time_ms;
    dropped->error = publish->error;
    dropped->recipient = publish->recipient;
    /* The receipt is made at the end of the entry, so its names must outlive this command. */
    const struct wp_mailbox *sender = wp_machine_user(machine, wp_text_slice(dropped->user));
    uint32_t recipient = wp_intern_get(&machine->intern, wp_text_slice(publish->recipient));
    if (!recipient) {
        return WP_E_NOMEM;
    }
    return wp_machine_ended(machine, wp_mailbox_key(sender), publish->id.data,
        wp_intern_name(&machine->intern, recipient), WP__RECEIPT_STATE__REFUSED, publish->error);
}

/* Appends the publish in place of its earlier attempt or, if there is no room, of the oldest one. */
[[nodiscard]] static int publish_record(
    struct wp_machine *machine, Wp__RecordRefusals *record, Wp__RefusedPublish *publish)
{
    size_t index = 0;
    while (index < record->n_publishes &&
           memcmp(record->publishes[index]->id.data, publish->id.data, WP_UUID_SIZE) != 0) {
        index++;
    }
    bool known = index < record->n_publishes;
    if (known && record->publishes[index]->dropped) {
        return WP_OK;
    }
    if (known || record->n_publishes == WP_REFUSALS_MAX) {
        record->n_publishes--;
        for (size_t i = known ? index : 0; i < record->n_publishes; i++) {
            record->publishes[i] = record->publishes[i + 1];
        }
    }
    int error = publish->dropped ? drop_count(machine, record->dropped, publish) : WP_OK;
    publish->recipient = NULL;
    publish->time_ms = machine->time_ms;
    record->publishes[record->n_publishes++] = publish;
    return error;
}

[[nodiscard]] static int apply_refusals(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandRefusals *command = message;
    if (machine->level >= 4 && command->count > 0) {
        return wp_flood_add(machine, command->user, command->count);
    }
    if (!wp_machine_user_exists(machine, command->user) || !command_valid(command)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    const Wp__RecordRefusals *old = record_find(machine, command->user);
    Wp__RefusedPublish *publishes[WP_REFUSALS_MAX];
    Wp__DroppedPublishes dropped = WP__DROPPED_PUBLISHES__INIT;
    Wp__RecordRefusals record = WP__RECORD_REFUSALS__INIT;
    dropped = old ? *old->dropped : dropped;
    dropped.user = command->user;
    record.dropped = &dropped;
    record.publishes = publishes;
    for (size_t i = 0; old && i < old->n_publishes; i++) {
        if (is_recent(machine, old->publishes[i])) {
            publishes[record.n_publishes++] = old->publishes[i];
        }
    }
    int error = WP_OK;
    for (size_t i = 0; i < command->n_publishes && !error; i++) {
        error = publish_record(machine, &record, command->publishes[i]);
    }
    if (!error && !WP_BUG_IS(REFUSALS_NOT_STORED)) {
        struct wp_key key;
        wp_key_name(&key, machine->shard, WP_KEY_REFUSALS, record_key(&record));
        error = wp_machine_put_packed(machine, &key, &record.base);
    }
    return error ? error : record_keep(machine, &record);
}

const struct wp_command_kind wp_command_refusals = {&wp__command_refusals__descriptor, apply_refusals, 2, 0};

const Wp__RecordRefusals *wp_machine_refusals(const struct wp_machine *machine, const char *user)
{
    const Wp__RecordRefusals *record = record_find(machine, user);
    bool recent =
        record && record->n_publishes > 0 && is_recent(machine, record->publishes[record->n_publishes - 1]);
    return recent ? record : NULL;
}

size_t wp_machine_dropped(
    const struct wp_machine *machine, uint64_t now_ms, Wp__DroppedPublishes **ret_users, size_t count_max)
{
    size_t count = 0;
    for (uint32_t i = 0; i < machine->refusals.capacity; i++) {
        const Wp__RecordRefusals *record = machine->refusals.slots[i].object;
        if (!record || record->dropped->count == 0 ||
            now_ms >= record->dropped->time_ms + WP_DROPPED_ALARM_MS) {
            continue;
        }
        Wp__DroppedPublishes *carried = record->dropped;
        for (size_t k = 0; k < count; k++) {
            if (carried->time_ms > ret_users[k]->time_ms) {
                Wp__DroppedPublishes *older = ret_users[k];
                ret_users[k] = carried;
                carried = older;
            }
        }
        if (count < count_max) {
            ret_users[count++] = carried;
        }
    }
    return count;
}

[[nodiscard]] static int load_refusals(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordRefusals *record = value;
    if (!record->dropped || !wp_address_valid(record->dropped->user)) {
        return WP_E_CORRUPT;
    }
    struct wp_key expected;
    wp_key_name(&expected, machine->shard, WP_KEY_REFUSALS, record_key(record));
    bool valid = wp_slice_equal(key, wp_key_slice(&expected)) && record->n_publishes <= WP_REFUSALS_MAX;
    for (size_t i = 0; i < record->n_publishes && valid; i++) {
        valid = record->publishes[i]->id.len == WP_UUID_SIZE;
    }
    return valid ? record_keep(machine, record) : WP_E_CORRUPT;
}

/* A sum, because the order of the table is not replicated. */
static void hash_refusals(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < machine->refusals.capacity; i++) {
        const Wp__RecordRefusals *record = machine->refusals.slots[i].object;
        if (record) {
            const uint64_t row[] = {record->dropped->count, record->dropped->time_ms, record->n_publishes};
            sum += XXH3_64bits_withSeed(row, sizeof row, wp_names_hash(record_key(record)));
        }
    }
    if (machine->refusals.count > 0) {
        wp_hash_u64(state, sum);
    }
}

const struct wp_record_kind wp_refusal_records = {
    WP_KEY_REFUSALS, 2, &wp__record_refusals__descriptor, load_refusals, .hash = hash_refusals};
