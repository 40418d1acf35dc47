/* The outbox of the machine: items on their way to other shards, and how far it has taken theirs
 * (docs/developer/fanout.md).
 *
 * Items above the watermark are pending, without a gap up to `last`; none at or below it has a row. */
#include "router/state/store/outbox.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/address.h"
#include "proto/wire.h"

uint32_t wp_machine_shard_of(const struct wp_machine *machine, struct wp_slice name)
{
    char text[WP_NAME_SIZE_MAX + 1];
    if (machine->limits.shard_count == 0 || name.size > WP_NAME_SIZE_MAX) {
        return machine->shard;
    }
    memcpy(text, name.data, name.size);
    text[name.size] = '\0';
    return wp_shard_of(machine->limits.hash_key, machine->limits.shard_count, text);
}

uint64_t wp_machine_outbox_bytes_max(const struct wp_machine *machine)
{
    return machine->limits.outbox_bytes_max ? machine->limits.outbox_bytes_max : WP_OUTBOX_BYTES_MAX;
}

/* --- sending side ------------------------------------------------------------------------------------------
 */

static void peer_dirty(struct wp_machine *machine, bool *what)
{
    *what = true;
    machine->outbox.dirty = true;
}

int wp_machine_outbox_add(
    struct wp_machine *machine, uint32_t destination, struct wp_slice packed, uint32_t receipts)
{
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, destination);
    int error = wp_outbox_push(&machine->outbox, peer, peer->last + 1, packed, receipts);
    if (error) {
        return error;
    }
    peer->last++;
    peer_dirty(machine, &peer->dirty);
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_ITEM, destination, peer->last);
    wp_state_insert(machine->batch, wp_key_slice(&key), packed);
    return WP_OK;
}

enum wp_item_field wp_machine_signal_field(const struct wp_machine *machine)
{
    if (machine->level >= 6) {
        return WP_ITEM_SIGNAL_6;
    }
    if (machine->level == 5) {
        return WP_ITEM_SIGNAL_5;
    }
    if (machine->level == 4) {
        return WP_ITEM_SIGNAL_4;
    }
    if (machine->level == 3) {
        return WP_ITEM_SIGNAL_3;
    }
    return WP_ITEM_SIGNAL;
}

int wp_machine_outbox_signal(struct wp_machine *machine, uint32_t destination, enum wp_item_field field,
    const ProtobufCMessage *signal)
{
    /* Receipts stop at the factor itself, so they cannot crowd out an acknowledgement or a cover. */
    if (machine->outbox.bytes > (WP_OUTBOX_KEPT_FACTOR + 1) * wp_machine_outbox_bytes_max(machine)) {
        machine->drops[WP_DROP_RECEIPT_OUTBOX]++;
        return WP_OK;
    }
    return wp_machine_outbox_signal_force(machine, destination, field, signal);
}

int wp_machine_outbox_signal_force(struct wp_machine *machine, uint32_t destination, enum wp_item_field field,
    const ProtobufCMessage *signal)
{
    size_t size = protobuf_c_message_get_packed_size(signal);
    machine->item.size = 0;
    uint8_t *item = wp_buffer_reserve(&machine->item, WP_WIRE_FIELD_SIZE_MAX + size);
    if (!item) {
        return WP_E_NOMEM;
    }
    uint8_t *end = wp_wire_put_bytes_head(item, field, size);
    end += protobuf_c_message_pack(signal, end);
    return wp_machine_outbox_add(machine, destination, wp_slice(item, (size_t)(end - item)), 0);
}

int wp_machine_by_shard(struct wp_machine *machine, char *const *users, size_t count,
    int (*each)(struct wp_machine *machine, const void *context, uint32_t shard, char **users, size_t count),
    const void *context)
{
    uint32_t *shards = calloc(count + 1, sizeof *shards);
    char **group = calloc(count + 1, sizeof(char *));
    int error = shards && group ? WP_OK : WP_E_NOMEM;
    for (size_t i = 0; i < count && !error; i++) {
        shards[i] = wp_machine_shard_of(machine, wp_text_slice(users[i]));
    }
    for (size_t first = 0; first < count && !error; first++) {
        uint32_t shard = shards[first];
        size_t size = 0;
        for (size_t i = first; shard && i < count; i++) {
            if (shards[i] == shard) {
                group[size++] = users[i];
                shards[i] = 0;
            }
        }
        error = shard ? each(machine, context, shard, group, size) : WP_OK;
    }
    free(group);
    free(shards);
    return error;
}

static void items_delete(struct wp_machine *machine, uint64_t destination, uint64_t from, uint64_t to)
{
    struct wp_key first;
    wp_key_pair(&first, machine->shard, WP_KEY_ITEM, destination, from);
    wp_state_delete_run(machine->batch, wp_key_slice(&first), to - from + 1);
}

void wp_machine_outbox_advance(struct wp_machine *machine, uint32_t destination, uint64_t watermark)
{
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, destination);
    WP_ASSERT(peer && watermark > peer->watermark);
    const struct wp_outbox_item *first = wp_outbox_first(peer);
    uint64_t from = first ? first->sequence : 0;
    uint64_t to = 0;
    while (first && first->sequence <= watermark) {
        to = first->sequence;
        wp_outbox_pop(&machine->outbox, peer);
        first = wp_outbox_first(peer);
    }
    if (to > 0) {
        items_delete(machine, destination, from, to);
    }
    peer->watermark = watermark;
    /* A source that forgot must not give out numbers again that the destination would skip. */
    peer->last = watermark > peer->last ? watermark : peer->last;
    if (WP_BUG != 45) { /* 45: the watermark is not persisted */
        peer_dirty(machine, &peer->dirty);
    }
}

void wp_machine_outbox_taken_set(struct wp_machine *machine, struct wp_outbox_peer *source, uint64_t sequence)
{
    source->taken = sequence;
    peer_dirty(machine, &source->taken_dirty);
}

uint64_t wp_machine_outbox_agree(struct wp_machine *machine, const struct wp_machine *other)
{
    struct wp_outbox_peer *ours = wp_outbox_peer(&machine->outbox, other->shard);
    const struct wp_outbox_peer *theirs = wp_outbox_peer(&other->outbox, machine->shard);
    if (WP_BUG == 86) { /* 86: a new epoch skips the agreement */
        return 0;
    }
    if (theirs->taken > ours->watermark) { /* Otherwise it would skip new items as repeats. */
        wp_machine_outbox_advance(machine, other->shard, theirs->taken);
    }
    uint64_t gap = theirs->watermark > ours->taken ? theirs->watermark - ours->taken : 0;
    if (gap > 0) { /* Otherwise this shard would wait for ever. */
        wp_machine_outbox_taken_set(machine, ours, ours->taken + gap);
    }
    return gap;
}

/* --- records
 * ------------------------------------------------------------------------------------------------
 */

static void numbers_put(
    struct wp_machine *machine, enum wp_key_tag tag, uint64_t shard, uint64_t first, uint64_t second)
{
    uint8_t value[2 * WP_WIRE_FIELD_SIZE_MAX];
    uint8_t *p = wp_wire_put_u64(value, 1, first);
    p = wp_wire_put_u64(p, 2, second);
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, tag, shard);
    wp_state_put(machine->batch, wp_key_slice(&key), wp_slice(value, (size_t)(p - value)));
}

void wp_machine_outbox_flush(struct wp_machine *machine)
{
    for (uint32_t i = 0; machine->outbox.dirty && i < machine->outbox.peer_count; i++) {
        struct wp_outbox_peer *peer = &machine->outbox.peers[i];
        if (peer->dirty) {
            numbers_put(machine, WP_KEY_OUTBOX, i + 1u, peer->last, peer->watermark);
        }
        if (peer->taken_dirty && WP_BUG != 42) { /* 42: what was taken is not persisted */
            numbers_put(machine, WP_KEY_TAKEN, i + 1u, peer->taken, 0);
        }
        peer->dirty = false;
        peer->taken_dirty = false;
    }
    machine->outbox.dirty = false;
}

/* --- reads
 * --------------------------------------------------------------------------------------------------
 */

bool wp_machine_outbox(
    const struct wp_machine *machine, uint32_t destination, struct wp_outbox_view *ret_view)
{
    const struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, destination);
    if (!peer || destination == machine->shard) {
        return false;
    }
    const struct wp_outbox_item *first = wp_outbox_first(peer);
    *ret_view = (struct wp_outbox_view){
        .first = first ? first->sequence : peer->last + 1,
        .last = peer->last,
        .bytes = peer->bytes,
        .receipts = peer->receipts,
        .team_last = peer->team_last,
    };
    return true;
}

struct wp_slice wp_machine_outbox_item(
    const struct wp_machine *machine, uint32_t destination, uint64_t sequence, uint32_t *ret_receipts)
{
    const struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, destination);
    const struct wp_outbox_item *item = peer ? wp_outbox_find(peer, sequence) : NULL;
    *ret_receipts = item ? item->receipts : 0;
    return item ? wp_slice(item->data->data, item->data->size) : wp_slice(NULL, 0);
}

uint64_t wp_machine_taken(const struct wp_machine *machine, uint32_t source)
{
    const struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, source);
    return peer ? peer->taken : 0;
}

static int load_outbox(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordOutbox *record = value;
    uint64_t shard;
    if (wp_key_parse_mailbox(key, &shard)) {
        return WP_E_CORRUPT;
    }
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, shard);
    if (!peer || record->watermark > record->last) {
        return WP_E_CORRUPT;
    }
    peer->last = record->last;
    peer->watermark = record->watermark;
    return WP_OK;
}

static uint32_t receipts_count(struct wp_slice item)
{
    uint32_t count = 0;
    struct wp_wire_field outer, receipt, field;
    while (wp_wire_next(&item, &outer) == 1) {
        bool has_receipts = outer.number == WP_ITEM_RECEIPTS || outer.number == WP_ITEM_RECEIPTS_4;
        while (has_receipts && wp_wire_next(&outer.bytes, &receipt) == 1) {
            count++;
            while (wp_wire_next(&receipt.bytes, &field) == 1) {
                count += field.number == WP_RECEIPT_OTHERS;
            }
        }
    }
    return count;
}

static int load_item(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    uint64_t shard, sequence;
    if (wp_key_parse_pair(key, &shard, &sequence)) {
        return WP_E_CORRUPT;
    }
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, shard);
    if (!peer || sequence > peer->last || sequence <= peer->watermark) {
        return WP_E_CORRUPT;
    }
    const struct wp_slice *item = value;
    return wp_outbox_push(&machine->outbox, peer, sequence, *item, receipts_count(*item));
}

static int load_taken(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordWatermark *record = value;
    uint64_t shard;
    if (wp_key_parse_mailbox(key, &shard)) {
        return WP_E_CORRUPT;
    }
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, shard);
    if (!peer) {
        return WP_E_CORRUPT;
    }
    peer->taken = record->sequence;
    return WP_OK;
}

static int outbox_finish(struct wp_machine *machine)
{
    for (uint32_t i = 0; i < machine->outbox.peer_count; i++) {
        const struct wp_outbox_peer *peer = &machine->outbox.peers[i];
        if (peer->count != peer->last - peer->watermark) {
            return WP_E_CORRUPT;
        }
    }
    return WP_OK;
}

static void hash_outbox(const struct wp_machine *machine, XXH3_state_t *state)
{
    const struct wp_outbox *outbox = &machine->outbox;
    wp_hash_u64(state, outbox->bytes);
    wp_hash_u64(state, outbox->items);
    for (uint32_t i = 0; i < outbox->peer_count; i++) {
        const struct wp_outbox_peer *peer = &outbox->peers[i];
        wp_hash_u64(state, peer->last);
        wp_hash_u64(state, peer->watermark);
        wp_hash_u64(state, peer->taken);
        for (uint32_t k = 0; k < peer->count; k++) {
            const struct wp_outbox_item *item = &peer->items[peer->start + k];
            wp_hash_u64(state, item->sequence);
            wp_hash_u64(state, item->receipts);
            wp_hash_bytes(state, wp_slice(item->data->data, item->data->size));
        }
    }
}

const struct wp_record_kind wp_outbox_records = {
    WP_KEY_OUTBOX, 1, &wp__record_outbox__descriptor, load_outbox, .hash = hash_outbox};
const struct wp_record_kind wp_item_records = {WP_KEY_ITEM, 1, NULL, load_item, .loaded = outbox_finish};
const struct wp_record_kind wp_taken_records = {
    WP_KEY_TAKEN, 1, &wp__record_watermark__descriptor, load_taken, NULL, NULL};
