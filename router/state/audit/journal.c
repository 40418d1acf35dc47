/* Stores the lock journal of a shard. Row 0 is the head and row N is entry N; only the head is in memory. */
#include "router/state/audit/journal.h"

#include <stdio.h>

#include "base/bug.h"
#include "base/error.h"
#include "router/state/machine_inner.h"

const struct wp_journal_head *wp_machine_journal(const struct wp_machine *machine)
{
    return &machine->journal;
}

[[nodiscard]] static int row_put(struct wp_machine *machine, uint64_t row, const ProtobufCMessage *message)
{
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_JOURNAL, row);
    return wp_machine_put_packed(machine, &key, message);
}

static void row_delete(struct wp_machine *machine, uint64_t row)
{
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_JOURNAL, row);
    wp_state_delete(machine->batch, wp_key_slice(&key));
}

[[nodiscard]] static int head_put(struct wp_machine *machine)
{
    Wp__JournalHead record = WP__JOURNAL_HEAD__INIT;
    record.epoch = machine->journal.epoch;
    record.began_ms = machine->journal.began_ms;
    record.last = WP_BUG_IS(JOURNAL_COUNTER_NOT_STORED) ? 0 : machine->journal.last;
    record.prior_epoch = machine->journal.prior_epoch;
    record.prior_last = machine->journal.prior_last;
    return row_put(machine, 0, &record.base);
}

int wp_machine_journal_begin(struct wp_machine *machine, uint64_t prior_epoch, uint64_t prior_last)
{
    for (uint64_t i = 0; i < machine->journal.last && i < WP_JOURNAL_KEPT_MAX; i++) {
        row_delete(machine, machine->journal.last - i);
    }
    machine->journal = (struct wp_journal_head){.epoch = machine->epoch.number,
        .began_ms = machine->time_ms,
        .prior_epoch = prior_epoch,
        .prior_last = prior_last};
    return head_put(machine);
}

[[nodiscard]] static int entry_add(struct wp_machine *machine, enum wp_journal_action action,
    const char *name, const char *part, uint64_t created_ms, const struct wp_device *device)
{
    if (!machine->journal.began_ms) {
        return WP_OK;
    }
    Wp__JournalEntry record = WP__JOURNAL_ENTRY__INIT;
    record.time_ms = machine->time_ms;
    record.action = action;
    record.name = wp_lend_text(name);
    record.part = wp_lend_text(part);
    record.created_ms = created_ms;
    record.number = device ? device->number : 0;
    record.key = device && device->enrolled ? wp_get_u64be(device->enrolled->sign_key) : 0;
    if (++machine->journal.last > WP_JOURNAL_KEPT_MAX) {
        row_delete(machine, machine->journal.last - WP_JOURNAL_KEPT_MAX);
    }
    int error = row_put(machine, machine->journal.last, &record.base);
    return error ? error : head_put(machine);
}

int wp_machine_journal_device(struct wp_machine *machine, enum wp_journal_action action,
    const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    return entry_add(machine, action, mailbox->user, device->name, device->created_ms, device);
}

int wp_machine_journal_name(struct wp_machine *machine, enum wp_journal_action action, const char *name,
    const char *part, uint64_t created_ms)
{
    return entry_add(machine, action, name, part, created_ms, NULL);
}

int wp_journal_entry_read(
    struct wp_store *store, uint32_t shard, uint64_t sequence, struct wp_journal_entry *ret_entry)
{
    struct wp_key key;
    struct wp_buffer value = WP_BUFFER_INIT;
    wp_key_mailbox(&key, shard, WP_KEY_JOURNAL, sequence);
    int error = wp_state_get(store, wp_key_slice(&key), &value);
    Wp__JournalEntry *record = error ? NULL : wp__journal_entry__unpack(NULL, value.size, value.data);
    wp_buffer_free(&value);
    if (record && record->action < WP_JOURNAL_ACTION_COUNT) {
        *ret_entry = (struct wp_journal_entry){.sequence = sequence,
            .time_ms = record->time_ms,
            .action = record->action,
            .number = record->number,
            .key = record->key,
            .created_ms = record->created_ms};
        snprintf(ret_entry->name, sizeof ret_entry->name, "%s", record->name);
        snprintf(ret_entry->part, sizeof ret_entry->part, "%s", record->part);
    } else if (!error) {
        error = WP_E_CORRUPT;
    }
    wp__journal_entry__free_unpacked(record, NULL);
    return error;
}

[[nodiscard]] static int load_journal(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    uint64_t row;
    Wp__JournalHead *record;
    int error = wp_key_parse_mailbox(key, &row);
    if (error || row > 0) {
        return error;
    }
    if (wp_schema_decode(&wp__journal_head__descriptor, *(const struct wp_slice *)value, &machine->arena,
            (ProtobufCMessage **)&record)) {
        return WP_E_CORRUPT;
    }
    machine->journal = (struct wp_journal_head){
        record->epoch, record->began_ms, record->last, record->prior_epoch, record->prior_last};
    return WP_OK;
}

static void hash_journal(const struct wp_machine *machine, XXH3_state_t *state)
{
    if (machine->journal.began_ms) {
        wp_hash_bytes(state, wp_slice(&machine->journal, sizeof machine->journal));
        wp_hash_u64(state, machine->held);
    }
}

const struct wp_record_kind wp_journal_records = {
    WP_KEY_JOURNAL, 2, NULL, load_journal, .hash = hash_journal};
