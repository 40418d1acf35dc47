/* Records of the state machine on their way into the batch of an entry, written by hand where every submit
 * passes (proto/record.proto decodes them all).
 *
 * A row that changes several times in an entry is marked and written once at the end; messages are put and
 * deleted at once. A position is never reused, so a delete can be held back behind later puts without harm.
 */
#include "router/state/machine_inner.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "proto/wire.h"
#include "router/state/store/outbox.h"

void wp_machine_mailbox_dirty(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (!mailbox->dirty) {
        mailbox->dirty = true;
        mailbox->dirty_next = machine->dirty_mailboxes;
        machine->dirty_mailboxes = mailbox;
    }
}

void wp_machine_device_dirty(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device, uint8_t what)
{
    device->dirty |= what;
    wp_machine_mailbox_dirty(machine, mailbox);
}

/* Room for a value of at most `size` bytes in the scratch buffer. */
static uint8_t *value_begin(struct wp_machine *machine, size_t size)
{
    machine->scratch.size = 0;
    return wp_buffer_reserve(&machine->scratch, size);
}

static void value_put(struct wp_machine *machine, const struct wp_key *key, const uint8_t *end)
{
    const uint8_t *value = machine->scratch.data;
    uint8_t tag = key->data[sizeof(uint32_t)]; /* It follows the shard number. */
    WP_ASSERT(tag < WP_KEY_END && machine->record_levels[tag] <= machine->level);
    wp_state_put(machine->batch, wp_key_slice(key), wp_slice(value, (size_t)(end - value)));
}

int wp_machine_put_record(struct wp_machine *machine, const struct wp_key *key, uint64_t accepted_ms,
    uint64_t expires_ms, struct wp_slice envelope)
{
    uint8_t *p = value_begin(machine, 3 * WP_WIRE_FIELD_SIZE_MAX + envelope.size);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_u64(p, 1, accepted_ms);
    p = wp_wire_put_u64(p, 2, expires_ms);
    p = wp_wire_put_bytes_head(p, 3, envelope.size);
    memcpy(p, envelope.data, envelope.size);
    const uint8_t *value = machine->scratch.data;
    wp_state_insert(machine->batch, wp_key_slice(key), wp_slice(value, (size_t)(p + envelope.size - value)));
    return WP_OK;
}

struct wp_slice wp_machine_index_pack(
    const struct wp_machine *machine, const struct wp_row *row, uint8_t room[WP_INDEX_SIZE_MAX])
{
    uint8_t *p = wp_wire_put_u64(room, 1, row->expires_ms);
    p = wp_wire_put_u64(p, 2, row->size);
    p = wp_wire_put_u64(p, 3, row->acknowledged);
    p = wp_wire_put_u64(p, 15, row->quiet);
    p = wp_wire_put_u64(p, 130, row->for_role);
    p = wp_wire_put_u64(p, 131, row->deferred_ms);
    p = wp_wire_put_u64(p, 132, row->has_deferred_record);
    p = wp_wire_put_u64(p, 133, row->has_mailbox_part && !WP_BUG_IS(MAILBOX_PART_NOT_STORED));
    if (row->sender) {
        p = wp_wire_put_slice(p, 4, wp_slice(row->id, WP_UUID_SIZE));
        p = wp_wire_put_slice(p, 5, wp_intern_name(&machine->intern, row->sender));
    }
    p = wp_wire_put_u64(p, 6, row->receipt_state);
    p = wp_wire_put_i32(p, 7, row->receipt_error);
    p = wp_wire_put_u64(p, 8, row->body);
    p = wp_wire_put_u64(p, 9, WP_BUG == 66 ? 0 : row->sealing); /* 66: the sealing is not persisted */
    return wp_slice(room, (size_t)(p - room));
}

int wp_machine_index_read(
    struct wp_machine *machine, const Wp__RecordIndex *record, uint64_t sequence, struct wp_row *ret_row)
{
    if (record->message_id.len != (record->sender[0] ? WP_UUID_SIZE : 0) ||
        (record->sender[0] && !wp_address_valid(record->sender))) {
        return WP_E_CORRUPT;
    }
    struct wp_row row = {
        .sequence = sequence,
        .expires_ms = record->expires_ms,
        .size = record->size,
        .body = record->body,
        .acknowledged = record->acknowledged,
        .quiet = record->quiet,
        .for_role = record->for_role,
        .deferred_ms = record->deferred_ms,
        .has_deferred_record = record->has_deferred_record,
        .has_mailbox_part = record->has_mailbox_part,
        .receipt_state = (uint8_t)record->receipt_state,
        .receipt_error = (int16_t)record->receipt_error,
        .sealing = record->sealing & WP_ROW_SEALING_MAX,
    };
    if (record->sender[0]) {
        memcpy(row.id, record->message_id.data, record->message_id.len);
        row.sender = wp_intern_get(&machine->intern, wp_slice(record->sender, strlen(record->sender)));
        if (!row.sender) {
            return WP_E_NOMEM;
        }
    }
    *ret_row = row;
    return WP_OK;
}

void wp_machine_put_index(struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row, bool is_new)
{
    WP_ASSERT(!row->shared);
    uint8_t room[WP_INDEX_SIZE_MAX];
    struct wp_key key;
    wp_key_position(&key, machine->shard, WP_KEY_INDEX, mailbox->number, (uint8_t)lane, row->sequence);
    struct wp_slice record = wp_machine_index_pack(machine, row, room);
    if (is_new) {
        wp_state_insert(machine->batch, wp_key_slice(&key), record);
    } else {
        wp_state_put(machine->batch, wp_key_slice(&key), record);
    }
}

int wp_machine_put_rate(struct wp_machine *machine, const struct wp_rate *rate)
{
    uint8_t *p = value_begin(machine, (2 + WP_RATE_COUNTED_MAX) * WP_WIRE_FIELD_SIZE_MAX);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_u64(p, 1, rate->tokens);
    p = wp_wire_put_u64(p, 2, rate->time_ms);
    for (uint32_t i = 0; i < WP_RATE_COUNTED_MAX; i++) {
        p = wp_wire_put_u64(p, 3, rate->counted[i]); /* none for 0 */
    }
    struct wp_key key;
    wp_key_name(&key, machine->shard, WP_KEY_RATE, wp_slice(rate->key, rate->key_size));
    value_put(machine, &key, p);
    return WP_OK;
}

static int put_seen_row(struct wp_machine *machine)
{
    struct wp_buffer *ids = &machine->seen_ids;
    if (ids->size == 0) {
        return WP_OK;
    }
    uint8_t *p = value_begin(machine, 2 * WP_WIRE_FIELD_SIZE_MAX + ids->size);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_u64(p, 1, machine->time_ms);
    p = wp_wire_put_bytes_head(p, 2, ids->size);
    memcpy(p, ids->data, ids->size);
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_SEEN, machine->seen_bucket, machine->entry_index);
    if (WP_BUG != 30) { /* duplicate window not persisted */
        value_put(machine, &key, p + ids->size);
    }
    ids->size = 0;
    return WP_OK;
}

int wp_machine_put_seen(
    struct wp_machine *machine, uint64_t bucket, uint64_t sender, const uint8_t id[WP_UUID_SIZE])
{
    if (bucket != machine->seen_bucket) {
        int error = put_seen_row(machine);
        if (error) {
            return error;
        }
        machine->seen_bucket = bucket;
    }
    uint8_t row[8 + WP_UUID_SIZE];
    wp_put_u64be(row, sender);
    memcpy(row + 8, id, WP_UUID_SIZE);
    return wp_buffer_append(&machine->seen_ids, row, sizeof row);
}

static void run_flush_tag(struct wp_machine *machine, const struct wp_delete_run *run, enum wp_key_tag tag)
{
    struct wp_key first;
    wp_key_position(&first, machine->shard, tag, run->mailbox->number, (uint8_t)run->lane, run->from);
    wp_state_delete_run(machine->batch, wp_key_slice(&first), run->to - run->from + 1);
}

static void run_flush(struct wp_machine *machine)
{
    const struct wp_delete_run run = machine->run;
    if (!run.mailbox) {
        return;
    }
    machine->run.mailbox = NULL;
    if (run.records) {
        run_flush_tag(machine, &run, WP_KEY_MESSAGE);
    }
    if (WP_BUG != 37) { /* 37: the index row of a message that left stays */
        run_flush_tag(machine, &run, WP_KEY_INDEX);
    }
}

void wp_machine_delete_message(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row)
{
    bool records = lane != WP__LANE__RECEIPT && !row->body;
    struct wp_delete_run *run = &machine->run;
    if (run->mailbox == mailbox && run->lane == lane && run->records == records &&
        run->to + 1 == row->sequence) {
        run->to = row->sequence;
        return;
    }
    run_flush(machine);
    *run = (struct wp_delete_run){
        .mailbox = mailbox, .lane = lane, .records = records, .from = row->sequence, .to = row->sequence};
}

static void *heap_alloc(void *context, size_t size)
{
    (void)context;
    return malloc(size);
}

static void heap_free(void *context, void *memory)
{
    (void)context;
    free(memory);
}

void *wp_record_copy(const ProtobufCMessage *record)
{
    /* A failure of the library's own allocator would not be counted (base/alloc.h). */
    ProtobufCAllocator heap = {.alloc = heap_alloc, .free = heap_free};
    uint8_t *packed = malloc(protobuf_c_message_get_packed_size(record) + 1);
    if (!packed) {
        return NULL;
    }
    size_t size = protobuf_c_message_pack(record, packed);
    void *copy = protobuf_c_message_unpack(record->descriptor, &heap, size, packed);
    free(packed);
    return copy;
}

int wp_machine_put_packed(
    struct wp_machine *machine, const struct wp_key *key, const ProtobufCMessage *message)
{
    uint8_t *p = value_begin(machine, protobuf_c_message_get_packed_size(message));
    if (!p) {
        return WP_E_NOMEM;
    }
    value_put(machine, key, p + protobuf_c_message_pack(message, p));
    return WP_OK;
}

static int put_user(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    Wp__RecordUser record = WP__RECORD_USER__INIT;
    record.user = mailbox->user;
    record.mailbox = mailbox->number;
    record.created_ms = mailbox->created_ms;
    record.next_device = mailbox->next_device;
    record.epoch_floor = mailbox->epoch_floor;
    record.deactivated_ms = mailbox->deactivated_ms;
    record.reused_ms = mailbox->reused_ms;
    record.reused_device = mailbox->reused_device;
    record.kind = mailbox->kind;
    if (mailbox->directory_key.set && WP_BUG != 110) { /* 110: the directory key is not persisted */
        record.directory_key = wp_lend_bytes(mailbox->directory_key.bytes, WP_UUID_SIZE);
    }
    record.left_ms = mailbox->left_ms;
    if (mailbox->tombstones) {
        record.removed_keys = (ProtobufCBinaryData){mailbox->tombstones->size, mailbox->tombstones->data};
    }
    if (mailbox->rules) {
        record.rules = (ProtobufCBinaryData){mailbox->rules->size, mailbox->rules->data};
    }
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_USER, mailbox->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

static int put_device(struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_device *device)
{
    Wp__RecordDevice record = WP__RECORD_DEVICE__INIT;
    record.device = device->name;
    record.number = device->number;
    record.created_ms = device->created_ms;
    if (!device->enrolled) {
        record.secret_hash = (ProtobufCBinaryData){.len = WP_SECRET_HASH_SIZE, .data = device->secret_hash};
    }
    record.epoch = device->epoch;
    record.inbox_subscribed = device->inbox_subscribed;
    record.active_ms = device->active_ms;
    record.receipts_subscribed = device->receipts_subscribed;
    record.notices_subscribed = device->notices_subscribed;
    record.acknowledges = device->acknowledges;
    record.warned = device->warned;
    record.locked_ms = WP_BUG == 53 ? 0 : device->locked_ms; /* 53: a lock is not persisted */
    record.held = device->held;
    record.of_bridge = device->of_bridge;
    record.leaver_lock = device->leaver_lock;
    record.pin_lock = device->pin_lock;
    record.confirmed_ms = device->confirmed_ms;
    record.token_ms = device->token_ms;
    record.connection = device->connection;
    struct wp_key key;
    wp_key_device(&key, machine->shard, mailbox->number, device->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

/* RecordMailbox: four RecordLane, each at most 33 bytes, so that its size takes one byte. */
static int put_mailbox(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    uint8_t *p = value_begin(machine, WP_SEQUENCE_COUNT * (2 + 3 * WP_WIRE_FIELD_SIZE_MAX));
    if (!p) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < WP_SEQUENCE_COUNT; i++) {
        const struct wp_lane *lane = &mailbox->lanes[i];
        uint8_t *head = p;
        p = wp_wire_put_u64(p + 2, 1, wp_lane_head(lane));
        p = wp_wire_put_u64(p, 2, lane->tail);
        p = wp_wire_put_u64(p, 3, lane->count);
        wp_wire_put_bytes_head(head, 1, (uint64_t)(p - head - 2));
    }
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_MAILBOX, mailbox->number);
    value_put(machine, &key, p);
    return WP_OK;
}

static int put_cursor(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_device *device, uint32_t lane)
{
    const struct wp_cursor *cursor = &device->cursors[lane];
    size_t owed_size_max = 2 + 3 * WP_WIRE_FIELD_SIZE_MAX;
    uint8_t *p = value_begin(machine, 3 * WP_WIRE_FIELD_SIZE_MAX + cursor->owed_count * owed_size_max);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_u64(p, 1, cursor->passed);
    p = wp_wire_put_u64(p, 2, cursor->sent);
    p = wp_wire_put_u64(p, 3, cursor->overdue);
    for (uint32_t i = 0; i < cursor->owed_count; i++) {
        const struct wp_owed *owed = &cursor->owed[i];
        uint8_t *head = p;
        p = wp_wire_put_u64(p + 2, 1, owed->sequence);
        p = wp_wire_put_u64(p, 2, owed->attempts);
        p = wp_wire_put_u64(p, 3, owed->set_aside);
        wp_wire_put_bytes_head(head, 4, (uint64_t)(p - head - 2));
    }
    struct wp_key key;
    wp_key_cursor(&key, machine->shard, mailbox->number, device->number, (uint8_t)lane);
    value_put(machine, &key, p);
    return WP_OK;
}

static int device_flush(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    int error = device->dirty & WP_DEVICE_DIRTY_RECORD ? put_device(machine, mailbox, device) : WP_OK;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT && !error; lane++) {
        if (device->dirty & WP_DEVICE_DIRTY_CURSOR(lane)) {
            error = put_cursor(machine, mailbox, device, lane);
        }
    }
    device->dirty = 0;
    return error;
}

static int mailbox_flush(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    int error = mailbox->dirty_user ? put_user(machine, mailbox) : WP_OK;
    if (!error && mailbox->dirty_record) {
        error = put_mailbox(machine, mailbox);
    }
    for (uint32_t i = 0; i < mailbox->device_count && !error; i++) {
        if (mailbox->devices[i]->dirty) {
            error = device_flush(machine, mailbox, mailbox->devices[i]);
        }
    }
    mailbox->dirty = false;
    mailbox->dirty_user = false;
    mailbox->dirty_record = false;
    return error;
}

static int put_stream(struct wp_machine *machine, struct wp_stream *stream)
{
    uint8_t *p = value_begin(machine, 2 * WP_WIRE_FIELD_SIZE_MAX);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_u64(p, 1, stream->epoch);
    p = wp_wire_put_u64(p, 2, stream->sequence);
    struct wp_slice user = wp_slice(stream->key, stream->user_size);
    struct wp_slice device =
        wp_slice(stream->key + stream->user_size + 1, (size_t)stream->key_size - stream->user_size - 1);
    struct wp_key key;
    wp_key_names(&key, machine->shard, WP_KEY_STREAM, user, device);
    value_put(machine, &key, p);
    return WP_OK;
}

static int streams_flush(struct wp_machine *machine)
{
    struct wp_buffer *list = &machine->dirty_streams;
    int error = WP_OK;
    for (size_t i = 0; i < list->size && !error; i += sizeof(struct wp_stream *)) {
        struct wp_stream *stream;
        memcpy(&stream, list->data + i, sizeof stream);
        stream->dirty = false;
        error = put_stream(machine, stream);
    }
    list->size = 0;
    return error;
}

static int put_machine(struct wp_machine *machine)
{
    uint8_t *p = value_begin(machine, 7 * WP_WIRE_FIELD_SIZE_MAX);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_u64(p, 1, machine->time_ms);
    p = wp_wire_put_u64(p, 2, machine->mailbox_count);
    p = wp_wire_put_u64(p, 3, wp_seen_floor_ms(machine->seen));
    p = wp_wire_put_u64(p, 4, wp_seen_last_bucket(machine->seen));
    p = wp_wire_put_u64(p, 5, WP_BUG == 49 ? 0 : machine->body_last); /* 49: numbers are given out again */
    p = wp_wire_put_u64(p, 6, machine->traces.dropped_ms);
    p = wp_wire_put_u64(p, 7, machine->last_role_generation);
    struct wp_key key;
    wp_key_tag(&key, machine->shard, WP_KEY_MACHINE);
    value_put(machine, &key, p);
    return WP_OK;
}

int wp_machine_flush(struct wp_machine *machine)
{
    run_flush(machine);
    int error = put_seen_row(machine);
    while (machine->dirty_mailboxes && !error) {
        struct wp_mailbox *mailbox = machine->dirty_mailboxes;
        machine->dirty_mailboxes = mailbox->dirty_next;
        error = mailbox_flush(machine, mailbox);
    }
    if (!error) {
        error = streams_flush(machine);
    }
    wp_machine_outbox_flush(machine);
    return error ? error : put_machine(machine);
}
