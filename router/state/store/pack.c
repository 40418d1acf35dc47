/* The store's cost follows the number of keys, and a queued message has up to three records under its mailbox
 * position: the index, the text, and the key parts of its deferred page. From feature level 5, the routine
 * messages of one entry instead share a pack of two records. One has their index, so that a start reads no
 * texts, and one has the rest.
 *
 * For example, an entry brings results for Ann, Bob and Omar. Ann and Bob fetch theirs, and each
 * acknowledgement rewrites the index. Omar stays offline. A minute after the first acknowledgement, EXPIRE
 * rewrites the pack with only his result. The pack is deleted when he fetches it. A recalled text, and key
 * parts that are no longer needed, go in the same way. No device can fetch them meanwhile.
 *
 * A pack has at most 5 messages and 32 KiB, because reading one message reads them all. These messages keep
 * records of their own:
 *
 * - The only one of its entry, as is usual below saturation. A pack would save little.
 * - An urgent or STAT message. They are few, and a pack then needs no lane.
 * - One of over 16 KiB with its key parts. Its bytes cost more than its keys.
 * - A deferred page with further choices of recipient. A correction of the time must rewrite those.
 * - A team's message, which already shares a body and an index (shared_index.h).
 *
 * Invariants:
 *
 * 1. Rows join a pack only in the entry that creates it, and the pack goes with its last row.
 * 2. A waiting message never moves to another key, so readers on other threads always find it.
 * 3. After each entry, a RecordPackIndex lists exactly the pack's rows.
 * 4. A RecordPack that holds more than those rows need is stale, and its index says when it is rewritten.
 * 5. Packs are freed and written only at the end of an entry, after its deferred pages have read them. */
#include "router/state/store/pack.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/wire.h"
#include "router/state/machine_inner.h"

#define PACK_LEVEL 5U
/* These bound the cost of reading one message, and of acknowledging it. With so few rows, the index is
 * also usually too small for a blob file, from which a start would have to read it on its own. */
#define ROWS_MAX 5U
#define BYTES_MAX ((size_t)32 * 1024)
/* Most packs empty within this time, and are never rewritten. */
#ifndef WP_PACK_ERASE_MS
#define WP_PACK_ERASE_MS 60000U
#endif
#define ERASE_COUNT_MAX 16U /* In one command: each is a read on the reactor's thread. */
#define FRESH UINT32_MAX    /* As wp_row.shared, until the end of the entry that adds the row. */

struct fresh_message {
    struct wp_pack_item item; /* Its mailbox is 0 while only the deferred record is known. */
    bool stays_alone;
};

struct slot {
    uint32_t mailbox;
    uint32_t sequence_low; /* A lane spans fewer than 2^32 positions. */
};

struct pack {
    uint64_t number;
    uint64_t erase_ms; /* 0 unless it is stale. */
    uint8_t count;
    bool is_dirty; /* These three concern the current entry. */
    bool was_released;
    bool is_due;
    struct slot slots[];
};

void wp_packs_fini(struct wp_packs *packs)
{
    wp_handles_fini(&packs->handles);
    wp_buffer_free(&packs->fresh);
    wp_buffer_free(&packs->dirty);
    wp_expiry_fini(&packs->stale);
    wp_buffer_free(&packs->stored);
}

static struct pack *pack_of(const struct wp_machine *machine, uint32_t handle)
{
    WP_ASSERT(handle > 0 && handle <= machine->packs.handles.count);
    return machine->packs.handles.items[handle - 1];
}

/* Returns its handle, or 0 if there is no memory. */
static uint32_t pack_create(struct wp_machine *machine, uint64_t number, size_t count)
{
    struct wp_packs *packs = &machine->packs;
    /* With room for every pack among the dirty ones, dropping a row cannot fail. */
    if (!wp_buffer_reserve(&packs->dirty, (packs->handles.count + 1) * sizeof(uint32_t))) {
        return 0;
    }
    uint32_t handle = wp_handles_alloc(&packs->handles, sizeof(struct pack) + count * sizeof(struct slot));
    if (handle) {
        *pack_of(machine, handle) = (struct pack){.number = number, .count = (uint8_t)count};
    }
    return handle;
}

static struct pack *pack_dirty(struct wp_machine *machine, uint32_t handle)
{
    struct pack *pack = pack_of(machine, handle);
    if (!pack->is_dirty) {
        pack->is_dirty = true;
        int error = wp_buffer_append(&machine->packs.dirty, &handle, sizeof handle);
        WP_ASSERT(!error);
    }
    return pack;
}

/* Returns NULL if the row has left the pack. */
static struct wp_row *slot_row(const struct wp_machine *machine, uint32_t handle, struct slot slot)
{
    const struct wp_lane *rows = &machine->mailboxes[slot.mailbox - 1]->lanes[WP__LANE__ROUTINE];
    uint32_t behind = (uint32_t)rows->tail - slot.sequence_low;
    uint32_t at = rows->count - 1 - behind; /* That is right unless later rows have left. */
    if (behind >= rows->count || wp_lane_row(rows, at)->sequence != rows->tail - behind) {
        at = wp_lane_find(rows, rows->tail - behind);
    }
    if (at == WP_ROW_NONE || wp_lane_row(rows, at)->body || wp_lane_row(rows, at)->shared != handle) {
        return NULL;
    }
    return wp_lane_row(rows, at);
}

static struct slot slot_of(const struct wp_pack_item *item)
{
    return (struct slot){(uint32_t)item->mailbox, (uint32_t)item->sequence};
}

/* --- during an entry --- */

bool wp_pack_takes(const struct wp_machine *machine, uint32_t lane, const struct wp_row *row)
{
    return machine->level >= PACK_LEVEL && lane == WP__LANE__ROUTINE && !row->body;
}

static struct fresh_message *fresh_list(const struct wp_machine *machine, size_t *ret_count)
{
    *ret_count = machine->packs.fresh.size / sizeof(struct fresh_message);
    return (void *)machine->packs.fresh.data;
}

int wp_pack_add_deferred(struct wp_machine *machine, struct wp_slice record, bool has_times)
{
    const struct fresh_message message = {.item.deferred = record, .stays_alone = has_times};
    return wp_buffer_append(&machine->packs.fresh, &message, sizeof message);
}

int wp_pack_add(struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_row *row,
    uint64_t accepted_ms, struct wp_slice envelope)
{
    if (!row->has_deferred_record) {
        WP_TRY(wp_pack_add_deferred(machine, wp_slice(NULL, 0), false));
    }
    size_t count;
    struct fresh_message *fresh = fresh_list(machine, &count);
    WP_ASSERT(count > 0 && fresh[count - 1].item.mailbox == 0);
    struct wp_pack_item *item = &fresh[count - 1].item;
    *item = (struct wp_pack_item){
        mailbox->number, row->sequence, accepted_ms, row->expires_ms, envelope, item->deferred};
    row->shared = FRESH;
    return WP_OK;
}

void wp_pack_row_changed(struct wp_machine *machine, const struct wp_row *row)
{
    if (row->shared != FRESH) {
        pack_dirty(machine, row->shared);
    }
}

void wp_pack_release(struct wp_machine *machine, const struct wp_row *row)
{
    if (row->shared != FRESH) {
        pack_dirty(machine, row->shared)->was_released = true;
    }
}

/* A row names what was looked for, so its absence is damage. */
[[nodiscard]] static int required(int error)
{
    if (error == WP_E_NOT_FOUND) {
        return WP_E_CORRUPT;
    }
    return error;
}

[[nodiscard]] static int texts_get(
    struct wp_machine *machine, const struct pack *pack, struct wp_slice *ret_record)
{
    struct wp_buffer *stored = &machine->packs.stored;
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_PACK, pack->number);
    stored->size = 0;
    WP_TRY(required(wp_state_get(machine->store, wp_key_slice(&key), stored)));
    *ret_record = wp_slice(stored->data, stored->size);
    return WP_OK;
}

int wp_pack_read(struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row,
    struct wp_pack_item *ret_item)
{
    if (row->shared != FRESH) {
        struct wp_slice record;
        WP_TRY(texts_get(machine, pack_of(machine, row->shared), &record));
        return required(wp_pack_item_find(record, mailbox->number, row->sequence, ret_item));
    }
    size_t count;
    const struct fresh_message *fresh = fresh_list(machine, &count);
    for (size_t i = 0; i < count; i++) {
        if (fresh[i].item.mailbox == mailbox->number && fresh[i].item.sequence == row->sequence) {
            *ret_item = fresh[i].item;
            return WP_OK;
        }
    }
    return WP_E_CORRUPT;
}

uint64_t wp_pack_number(const struct wp_machine *machine, uint32_t lane, const struct wp_row *row)
{
    if (!wp_row_is_packed(lane, row) || row->shared == FRESH) {
        return 0;
    }
    return pack_of(machine, row->shared)->number;
}

/* --- stale packs --- */

/* The number breaks ties, so the order does not depend on handles. */
[[nodiscard]] static int stale_add(struct wp_machine *machine, uint32_t handle, uint64_t erase_ms)
{
    struct pack *pack = pack_of(machine, handle);
    const struct wp_expiry_entry entry = {
        .expires_ms = erase_ms, .place = (uint32_t)pack->number, .sequence_low = handle};
    pack->erase_ms = erase_ms;
    return wp_expiry_push(&machine->packs.stale, &entry);
}

/* Drops the first entries while their packs are gone. */
static void stale_skip_gone(struct wp_machine *machine)
{
    for (const struct wp_expiry_entry *first; (first = wp_expiry_first(&machine->packs.stale));) {
        const struct pack *pack = pack_of(machine, first->sequence_low);
        if (pack && (uint32_t)pack->number == first->place) {
            return;
        }
        wp_expiry_pop(&machine->packs.stale);
    }
}

uint64_t wp_packs_due_ms(const struct wp_machine *machine)
{
    const struct wp_expiry_entry *first = wp_expiry_first(&machine->packs.stale);
    if (!first) {
        return UINT64_MAX;
    }
    return first->expires_ms;
}

void wp_packs_erase(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < ERASE_COUNT_MAX && wp_packs_due_ms(machine) <= machine->time_ms; i++) {
        pack_dirty(machine, wp_expiry_first(&machine->packs.stale)->sequence_low)->is_due = true;
        wp_expiry_pop(&machine->packs.stale);
        stale_skip_gone(machine);
    }
}

/* --- at the end of an entry --- */

static void scratch_put(struct wp_machine *machine, enum wp_key_tag tag, const struct pack *pack, bool is_new)
{
    struct wp_slice value = wp_slice(machine->scratch.data, machine->scratch.size);
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, tag, pack->number);
    if (is_new) {
        wp_state_insert(machine->batch, wp_key_slice(&key), value);
    } else {
        wp_state_put(machine->batch, wp_key_slice(&key), value);
    }
}

[[nodiscard]] static int index_put(struct wp_machine *machine, const struct pack *pack,
    struct wp_row *const *rows, uint32_t count, bool is_new)
{
    enum { ROWS = 1, MAILBOXES, SEQUENCES, EXPIRES };
    machine->scratch.size = 0;
    uint8_t *p = wp_buffer_reserve(
        &machine->scratch, (size_t)count * (WP_INDEX_SIZE_MAX + 4 * WP_WIRE_FIELD_SIZE_MAX));
    if (!p) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint8_t room[WP_INDEX_SIZE_MAX];
        p = wp_wire_put_slice(p, ROWS, wp_machine_index_pack(machine, rows[i], room));
        p = wp_wire_put_u64(p, MAILBOXES, pack->slots[i].mailbox);
        p = wp_wire_put_u64(p, SEQUENCES, rows[i]->sequence);
    }
    p = wp_wire_put_u64(p, EXPIRES, pack->erase_ms);
    machine->scratch.size = (size_t)(p - machine->scratch.data);
    scratch_put(machine, WP_KEY_PACK_INDEX, pack, is_new);
    return WP_OK;
}

[[nodiscard]] static int texts_rewrite(
    struct wp_machine *machine, const struct pack *pack, struct wp_row *const *rows, uint32_t count)
{
    struct wp_slice record;
    WP_TRY(texts_get(machine, pack, &record));
    machine->scratch.size = 0;
    for (uint32_t i = WP_BUG_IS(PACK_LOSES_WAITING_TEXT); i < count; i++) {
        struct wp_pack_item item;
        WP_TRY(required(wp_pack_item_find(record, pack->slots[i].mailbox, rows[i]->sequence, &item)));
        if (!rows[i]->has_deferred_record) {
            item.deferred.size = 0;
        }
        WP_TRY(wp_pack_item_append(&machine->scratch, &item));
    }
    scratch_put(machine, WP_KEY_PACK, pack, false);
    return WP_OK;
}

static void pack_delete(struct wp_machine *machine, uint32_t handle)
{
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_PACK, pack_of(machine, handle)->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    wp_key_mailbox(&key, machine->shard, WP_KEY_PACK_INDEX, pack_of(machine, handle)->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    wp_handles_free(&machine->packs.handles, handle);
}

[[nodiscard]] static int pack_update(struct wp_machine *machine, uint32_t handle)
{
    struct pack *pack = pack_of(machine, handle);
    struct wp_row *rows[ROWS_MAX];
    uint8_t count = 0;
    for (uint32_t i = 0; i < pack->count; i++) {
        rows[count] = slot_row(machine, handle, pack->slots[i]);
        if (rows[count]) {
            pack->slots[count++] = pack->slots[i];
        }
    }
    pack->count = count;
    if (count == 0) {
        pack_delete(machine, handle);
        return WP_OK;
    }
    if (pack->is_due) {
        WP_TRY(texts_rewrite(machine, pack, rows, count));
        pack->erase_ms = 0;
    } else if (pack->was_released && pack->erase_ms == 0) {
        WP_TRY(stale_add(machine, handle, machine->time_ms + WP_PACK_ERASE_MS));
    }
    pack->is_dirty = pack->was_released = pack->is_due = false;
    if (WP_BUG_IS(PACK_INDEX_KEEPS_ROW)) {
        return WP_OK;
    }
    return index_put(machine, pack, rows, count, false);
}

/* A pack of one would save little, and a backlog of such records is read by iteration. */
[[nodiscard]] static int single_store(
    struct wp_machine *machine, const struct wp_pack_item *item, struct wp_row *row)
{
    struct wp_key key;
    row->shared = 0;
    wp_machine_put_index(machine, machine->mailboxes[item->mailbox - 1], WP__LANE__ROUTINE, row, true);
    if (row->has_deferred_record) {
        wp_key_position(
            &key, machine->shard, WP_KEY_DEFERRED, item->mailbox, WP__LANE__ROUTINE, row->sequence);
        wp_state_insert(machine->batch, wp_key_slice(&key), item->deferred);
    }
    wp_key_position(&key, machine->shard, WP_KEY_MESSAGE, item->mailbox, WP__LANE__ROUTINE, row->sequence);
    return wp_machine_put_record(machine, &key, item->accepted_ms, item->expires_ms, item->envelope);
}

/* The messages of the next pack. */
struct group {
    uint32_t count;
    size_t bytes;
    const struct wp_pack_item *items[ROWS_MAX];
    struct wp_row *rows[ROWS_MAX];
};

[[nodiscard]] static int group_store(struct wp_machine *machine, const struct group *group)
{
    if (group->count == 0) {
        return WP_OK;
    }
    if (group->count == 1) {
        return single_store(machine, group->items[0], group->rows[0]);
    }
    uint32_t handle = pack_create(machine, ++machine->body_last, group->count);
    if (!handle) {
        return WP_E_NOMEM;
    }
    struct pack *pack = pack_of(machine, handle);
    machine->scratch.size = 0;
    for (uint32_t i = 0; i < group->count; i++) {
        pack->slots[i] = slot_of(group->items[i]);
        group->rows[i]->shared = handle;
        WP_TRY(wp_pack_item_append(&machine->scratch, group->items[i]));
    }
    scratch_put(machine, WP_KEY_PACK, pack, true);
    return index_put(machine, pack, group->rows, group->count, true);
}

[[nodiscard]] static int fresh_store(struct wp_machine *machine)
{
    struct group group = {0};
    size_t count;
    struct fresh_message *fresh = fresh_list(machine, &count);
    for (size_t i = 0; i < count; i++) {
        struct wp_pack_item *item = &fresh[i].item;
        WP_ASSERT(item->mailbox > 0);
        struct wp_row *row = slot_row(machine, FRESH, slot_of(item));
        if (!row) {
            continue;
        }
        if (!row->has_deferred_record) {
            item->deferred.size = 0;
        }
        size_t bytes = item->envelope.size + item->deferred.size;
        if (fresh[i].stays_alone || bytes > BYTES_MAX / 2) {
            WP_TRY(single_store(machine, item, row));
            continue;
        }
        if (group.count == ROWS_MAX || group.bytes + bytes > BYTES_MAX) {
            WP_TRY(group_store(machine, &group));
            group = (struct group){0};
        }
        group.items[group.count] = item;
        group.rows[group.count++] = row;
        group.bytes += bytes;
    }
    machine->packs.fresh.size = 0;
    return group_store(machine, &group);
}

int wp_packs_flush(struct wp_machine *machine)
{
    struct wp_buffer *dirty = &machine->packs.dirty;
    const uint32_t *handles = (const void *)dirty->data;
    for (size_t i = 0; i < dirty->size / sizeof *handles; i++) {
        WP_TRY(pack_update(machine, handles[i]));
    }
    dirty->size = 0;
    stale_skip_gone(machine);
    return fresh_store(machine);
}

/* --- loading --- */

/* The lanes are sorted once all kinds of index record are loaded. */
[[nodiscard]] static int load_pack_index(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordPackIndex *record = value;
    size_t count = record->n_rows;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || number == 0 || count == 0 || count > ROWS_MAX ||
        record->n_mailboxes != count || record->n_sequences != count) {
        return WP_E_CORRUPT;
    }
    uint32_t handle = pack_create(machine, number, count);
    if (!handle) {
        return WP_E_NOMEM;
    }
    for (size_t i = 0; i < count; i++) {
        uint32_t mailbox = record->mailboxes[i];
        if (mailbox == 0 || mailbox > machine->mailbox_count) {
            return WP_E_CORRUPT;
        }
        struct wp_lane *rows = &machine->mailboxes[mailbox - 1]->lanes[WP__LANE__ROUTINE];
        struct wp_row row;
        WP_TRY(wp_machine_index_read(machine, record->rows[i], record->sequences[i], &row));
        if (row.body || row.sequence > rows->tail) {
            return WP_E_CORRUPT;
        }
        row.shared = handle;
        pack_of(machine, handle)->slots[i] = (struct slot){mailbox, (uint32_t)row.sequence};
        WP_TRY(wp_lane_append(rows, &row));
    }
    if (record->expires_ms) {
        return stale_add(machine, handle, record->expires_ms);
    }
    return WP_OK;
}

const struct wp_record_kind wp_pack_index_records = {
    WP_KEY_PACK_INDEX, PACK_LEVEL, &wp__record_pack_index__descriptor, load_pack_index, NULL, NULL};
