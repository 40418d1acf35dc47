/* Shared index records (RecordSharedIndex).
 *
 * A record lists up to 256 positions. An entry rewrites it without the rows that have left. A row that
 * changes, as when only one of two devices has acknowledged it, gets a record of its own.
 *
 * 1. Every row is either in exactly one shared record or pack (pack.h), or has a RecordIndex of its own.
 * 2. A row in a shared record equals the record's common row, apart from its position and a receipt's person.
 * 3. Rows join a record only in the entry that creates it. Afterwards it only shrinks, and goes with its last
 *    row. What is written therefore depends on nothing that a restart forgets.
 * 4. A record's key is the position of the row that opened it, and a position is never reused. */
#include "router/state/store/shared_index.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/wire.h"
#include "router/state/machine_inner.h"

#define SHARED_INDEX_LEVEL 4U
/* wp_row.shared is a handle times WP_SHARED_INDEX_ROWS_MAX, plus the row's slot. */
#define STORED_MAX (UINT32_MAX / WP_SHARED_INDEX_ROWS_MAX - 1)
/* A record whose slots outnumber its rows by this factor is compacted in memory. */
#define SPARSE_FACTOR 4U

enum { FIELD_COMMON = 1, FIELD_MAILBOXES = 2, FIELD_SEQUENCES = 3, FIELD_PERSONS = 4 };

struct slot {
    uint64_t sequence;
    uint32_t mailbox; /* 0 if the row has left. */
    uint32_t person;  /* Interned; only for a receipt. */
};

struct wp_shared_index {
    struct wp_row common; /* Its sequence is part of the key. */
    struct wp_shared_index *dirty_next;
    uint32_t mailbox; /* Part of the key. */
    uint32_t lane;
    uint32_t handle;
    uint16_t slot_count;
    uint16_t row_count;
    bool dirty;
    struct slot slots[];
};

static size_t index_size(uint32_t slot_count)
{
    return sizeof(struct wp_shared_index) + slot_count * sizeof(struct slot);
}

static struct wp_shared_index *index_create(struct wp_shared_indexes *indexes, uint32_t slot_count)
{
    uint32_t handle = wp_handles_alloc(&indexes->handles, index_size(slot_count));
    if (!handle) {
        return NULL;
    }
    WP_ASSERT(handle <= STORED_MAX + 1);
    struct wp_shared_index *index = indexes->handles.items[handle - 1];
    *index = (struct wp_shared_index){.handle = handle};
    return index;
}

static void slot_append(struct wp_shared_index *index, uint32_t mailbox, struct wp_row *row)
{
    WP_ASSERT(index->slot_count < WP_SHARED_INDEX_ROWS_MAX);
    row->shared = index->handle * WP_SHARED_INDEX_ROWS_MAX + index->slot_count;
    index->slots[index->slot_count++] = (struct slot){row->sequence, mailbox, row->sender};
    index->row_count++;
}

static struct wp_row *slot_row(const struct wp_machine *machine, uint32_t lane, const struct slot *slot)
{
    const struct wp_lane *rows = &machine->mailboxes[slot->mailbox - 1]->lanes[lane];
    uint32_t at = wp_lane_find(rows, slot->sequence);
    WP_ASSERT(at != WP_ROW_NONE);
    return wp_lane_row(rows, at);
}

/* Gives back the memory of unused slots. `index` is invalid afterwards. */
static void index_shrink(struct wp_shared_indexes *indexes, struct wp_shared_index *index)
{
    uint32_t handle = index->handle;
    struct wp_shared_index *smaller = realloc(index, index_size(index->slot_count));
    if (smaller) {
        indexes->handles.items[handle - 1] = smaller;
    }
}

/* A few members who stay offline must not hold the slots of their whole team. */
static void index_compact(struct wp_machine *machine, struct wp_shared_index *index)
{
    uint32_t slot_count = index->slot_count;
    index->slot_count = index->row_count = 0;
    for (uint32_t i = 0; i < slot_count; i++) {
        const struct slot slot = index->slots[i];
        if (slot.mailbox) {
            slot_append(index, slot.mailbox, slot_row(machine, index->lane, &slot));
        }
    }
    index_shrink(&machine->shared_indexes, index);
}

static void index_key(
    const struct wp_machine *machine, const struct wp_shared_index *index, struct wp_key *key)
{
    wp_key_position(key, machine->shard, WP_KEY_SHARED_INDEX, index->mailbox, (uint8_t)index->lane,
        index->common.sequence);
}

/* Both lists are packed fields, whose size precedes them. */
static uint8_t *positions_pack(uint8_t *p, const struct wp_shared_index *index)
{
    uint8_t mailboxes[WP_SHARED_INDEX_ROWS_MAX * WP_WIRE_VARINT_SIZE_MAX], *mailboxes_end = mailboxes;
    uint8_t sequences[WP_SHARED_INDEX_ROWS_MAX * WP_WIRE_VARINT_SIZE_MAX], *sequences_end = sequences;
    for (const struct slot *slot = index->slots; slot < index->slots + index->slot_count; slot++) {
        if (slot->mailbox) {
            mailboxes_end = wp_wire_put_varint(mailboxes_end, slot->mailbox);
            sequences_end = wp_wire_put_varint(sequences_end, slot->sequence);
        }
    }
    p = wp_wire_put_slice(p, FIELD_MAILBOXES, wp_slice(mailboxes, (size_t)(mailboxes_end - mailboxes)));
    return wp_wire_put_slice(p, FIELD_SEQUENCES, wp_slice(sequences, (size_t)(sequences_end - sequences)));
}

[[nodiscard]] static int index_put(
    struct wp_machine *machine, const struct wp_shared_index *index, bool is_new)
{
    WP_ASSERT(index->row_count > 0 && machine->level >= SHARED_INDEX_LEVEL);
    size_t row_size_max = 2 * WP_WIRE_VARINT_SIZE_MAX + 2 + WP_NAME_SIZE_MAX;
    machine->scratch.size = 0;
    uint8_t *value = wp_buffer_reserve(
        &machine->scratch, 3 * WP_WIRE_FIELD_SIZE_MAX + WP_INDEX_SIZE_MAX + index->row_count * row_size_max);
    if (!value) {
        return WP_E_NOMEM;
    }
    uint8_t common[WP_INDEX_SIZE_MAX];
    uint8_t *p =
        wp_wire_put_slice(value, FIELD_COMMON, wp_machine_index_pack(machine, &index->common, common));
    p = positions_pack(p, index);
    for (uint32_t i = 0; i < index->slot_count && index->lane == WP__LANE__RECEIPT; i++) {
        if (index->slots[i].mailbox) {
            p = wp_wire_put_slice(p, FIELD_PERSONS, wp_intern_name(&machine->intern, index->slots[i].person));
        }
    }
    struct wp_key key;
    index_key(machine, index, &key);
    if (is_new) {
        wp_state_insert(machine->batch, wp_key_slice(&key), wp_slice(value, (size_t)(p - value)));
    } else {
        wp_state_put(machine->batch, wp_key_slice(&key), wp_slice(value, (size_t)(p - value)));
    }
    return WP_OK;
}

/* Stores the rows of the open record. If they are too few to share it, it stays open and empty. */
[[nodiscard]] static int open_store(struct wp_machine *machine)
{
    struct wp_shared_indexes *indexes = &machine->shared_indexes;
    struct wp_shared_index *index = indexes->handles.items[indexes->open - 1];
    if (index->row_count >= WP_SHARED_INDEX_ROWS_MIN && indexes->stored < STORED_MAX) {
        WP_TRY(index_put(machine, index, true));
        indexes->stored++;
        indexes->open = 0;
        index_shrink(indexes, index);
        return WP_OK;
    }
    for (const struct slot *slot = index->slots; slot < index->slots + index->slot_count; slot++) {
        if (slot->mailbox) {
            struct wp_row *row = slot_row(machine, index->lane, slot);
            row->shared = 0;
            wp_machine_put_index(machine, machine->mailboxes[slot->mailbox - 1], index->lane, row, true);
        }
    }
    index->slot_count = index->row_count = 0;
    return WP_OK;
}

static bool row_fits(const struct wp_shared_index *index, uint32_t lane, const struct wp_row *row)
{
    const struct wp_row *common = &index->common;
    return index->slot_count < WP_SHARED_INDEX_ROWS_MAX && lane == index->lane && row->body == common->body &&
           memcmp(row->id, common->id, sizeof row->id) == 0 && row->expires_ms == common->expires_ms &&
           (lane == WP__LANE__RECEIPT || row->sender == common->sender) && row->size == common->size &&
           row->receipt_state == common->receipt_state && row->receipt_error == common->receipt_error &&
           row->sealing == common->sealing && row->acknowledged == common->acknowledged &&
           row->quiet == common->quiet && row->for_role == common->for_role &&
           row->deferred_ms == common->deferred_ms && row->has_mailbox_part == common->has_mailbox_part;
}

int wp_shared_index_add(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row)
{
    struct wp_shared_indexes *indexes = &machine->shared_indexes;
    row->shared = 0;
    if (machine->level < SHARED_INDEX_LEVEL || (!row->body && lane != WP__LANE__RECEIPT)) {
        wp_machine_put_index(machine, mailbox, lane, row, true);
        return WP_OK;
    }
    if (indexes->open && !row_fits(indexes->handles.items[indexes->open - 1], lane, row)) {
        WP_TRY(open_store(machine));
    }
    if (!indexes->open) {
        const struct wp_shared_index *created = index_create(indexes, WP_SHARED_INDEX_ROWS_MAX);
        if (!created) {
            return WP_E_NOMEM;
        }
        indexes->open = created->handle;
    }
    struct wp_shared_index *index = indexes->handles.items[indexes->open - 1];
    if (index->slot_count == 0) {
        index->common = *row;
        index->mailbox = mailbox->number;
        index->lane = lane;
    }
    slot_append(index, mailbox->number, row);
    return WP_OK;
}

void wp_shared_index_remove(struct wp_machine *machine, struct wp_row *row)
{
    struct wp_shared_indexes *indexes = &machine->shared_indexes;
    WP_ASSERT(row->shared >= WP_SHARED_INDEX_ROWS_MAX);
    struct wp_shared_index *index = indexes->handles.items[row->shared / WP_SHARED_INDEX_ROWS_MAX - 1];
    struct slot *slot = &index->slots[row->shared % WP_SHARED_INDEX_ROWS_MAX];
    WP_ASSERT(slot->mailbox && slot->sequence == row->sequence);
    slot->mailbox = 0;
    index->row_count--;
    row->shared = 0;
    if (!index->dirty && index->handle != indexes->open) {
        index->dirty = true;
        index->dirty_next = indexes->dirty;
        indexes->dirty = index;
    }
}

[[nodiscard]] static int index_rewrite(struct wp_machine *machine, struct wp_shared_index *index)
{
    if (index->row_count == 0) {
        struct wp_key key;
        index_key(machine, index, &key);
        wp_state_delete(machine->batch, wp_key_slice(&key));
        machine->shared_indexes.stored--;
        wp_handles_free(&machine->shared_indexes.handles, index->handle);
        return WP_OK;
    }
    if (!WP_BUG_IS(SHARED_INDEX_KEEPS_ROW)) {
        WP_TRY(index_put(machine, index, false));
    }
    if (index->row_count * SPARSE_FACTOR <= index->slot_count) {
        index_compact(machine, index);
    }
    return WP_OK;
}

int wp_shared_indexes_flush(struct wp_machine *machine)
{
    struct wp_shared_indexes *indexes = &machine->shared_indexes;
    if (indexes->open) {
        WP_TRY(open_store(machine));
    }
    while (indexes->dirty) {
        struct wp_shared_index *index = indexes->dirty;
        indexes->dirty = index->dirty_next;
        index->dirty = false;
        WP_TRY(index_rewrite(machine, index));
    }
    return WP_OK;
}

/* Appends the record's row number `at` to its lane, which is sorted once all records are loaded. */
[[nodiscard]] static int row_load(
    struct wp_machine *machine, struct wp_shared_index *index, const Wp__RecordSharedIndex *record, size_t at)
{
    struct wp_row row = index->common;
    row.sequence = record->sequences[at];
    uint64_t mailbox = record->mailboxes[at];
    if (mailbox == 0 || mailbox > machine->mailbox_count) {
        return WP_E_CORRUPT;
    }
    struct wp_lane *rows = &machine->mailboxes[mailbox - 1]->lanes[index->lane];
    if (row.sequence > rows->tail) {
        return WP_E_CORRUPT;
    }
    if (index->lane == WP__LANE__RECEIPT) {
        if (!wp_address_valid(record->persons[at])) {
            return WP_E_CORRUPT;
        }
        row.sender = wp_intern_get(&machine->intern, wp_text_slice(record->persons[at]));
        if (!row.sender) {
            return WP_E_NOMEM;
        }
    }
    slot_append(index, (uint32_t)mailbox, &row);
    return wp_lane_append(rows, &row);
}

[[nodiscard]] static int load_shared_index(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordSharedIndex *record = value;
    size_t count = record->n_mailboxes;
    uint64_t mailbox, sequence;
    uint8_t lane;
    if (wp_key_parse_position(key, &mailbox, &lane, &sequence) || mailbox > machine->mailbox_count ||
        lane >= WP_SEQUENCE_COUNT || !record->common || count == 0 || count > WP_SHARED_INDEX_ROWS_MAX ||
        record->n_sequences != count || (lane == WP__LANE__RECEIPT && record->n_persons != count) ||
        machine->shared_indexes.stored == STORED_MAX) {
        return WP_E_CORRUPT;
    }
    struct wp_shared_index *index = index_create(&machine->shared_indexes, (uint32_t)count);
    if (!index) {
        return WP_E_NOMEM;
    }
    machine->shared_indexes.stored++;
    index->mailbox = (uint32_t)mailbox;
    index->lane = lane;
    WP_TRY(wp_machine_index_read(machine, record->common, sequence, &index->common));
    for (size_t i = 0; i < count; i++) {
        WP_TRY(row_load(machine, index, record, i));
    }
    return WP_OK;
}

static int sequence_compare(const void *a, const void *b)
{
    const struct wp_row *x = a, *y = b;
    return (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

static bool lane_ascends(const struct wp_lane *rows)
{
    for (uint32_t i = 1; i < rows->count; i++) {
        if (wp_lane_row(rows, i - 1)->sequence >= wp_lane_row(rows, i)->sequence) {
            return false;
        }
    }
    return true;
}

[[nodiscard]] static int lanes_sort(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
            const struct wp_lane *rows = &machine->mailboxes[i]->lanes[lane];
            if (lane_ascends(rows)) {
                continue;
            }
            qsort(wp_lane_row(rows, 0), rows->count, sizeof(struct wp_row), sequence_compare);
            if (!lane_ascends(rows)) {
                return WP_E_CORRUPT; /* Two records name one position. */
            }
        }
    }
    return WP_OK;
}

const struct wp_record_kind wp_shared_index_records = {WP_KEY_SHARED_INDEX, SHARED_INDEX_LEVEL,
    &wp__record_shared_index__descriptor, load_shared_index, .loaded = lanes_sort};
