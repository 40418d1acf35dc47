/* The table of ring targets and its record. Memory holds each record as it is stored. */
#include "router/state/ring/table.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/machine_inner.h"

static struct wp_slice ring_key(const void *ring)
{
    return wp_text_slice(((const Wp__RecordRing *)ring)->address);
}

static Wp__RecordRing *ring_find(
    const struct wp_machine *machine, const char *address, Wp__RingChannel channel)
{
    if ((unsigned)channel >= WP_RING_CHANNELS) {
        return NULL;
    }
    struct wp_slice key = wp_text_slice(address);
    return wp_names_find(&machine->rings[channel], key, wp_names_hash(key));
}

const Wp__RecordRing *wp_machine_ring(
    const struct wp_machine *machine, const char *address, Wp__RingChannel channel)
{
    return ring_find(machine, address, channel);
}

bool wp_machine_has_rings(const struct wp_machine *machine)
{
    return machine->rings[WP_RING_CALL].count > 0 || machine->rings[WP_RING_TEXT].count > 0;
}

const Wp__RecordRing *wp_machine_ring_next(const struct wp_machine *machine, uint32_t *cursor)
{
    uint32_t first = 0;
    for (const struct wp_names *table = machine->rings; table < machine->rings + WP_RING_CHANNELS; table++) {
        while (*cursor < first + table->capacity) {
            const Wp__RecordRing *ring = table->slots[(*cursor)++ - first].object;
            if (ring) {
                return ring;
            }
        }
        first += table->capacity;
    }
    return NULL;
}

void wp_rings_init(struct wp_machine *machine)
{
    for (uint32_t channel = 0; channel < WP_RING_CHANNELS; channel++) {
        wp_names_init(&machine->rings[channel], ring_key);
    }
}

void wp_rings_fini(struct wp_machine *machine)
{
    for (struct wp_names *table = machine->rings; table < machine->rings + WP_RING_CHANNELS; table++) {
        for (uint32_t i = 0; i < table->capacity; i++) {
            wp__record_ring__free_unpacked(table->slots[i].object, NULL);
        }
        wp_names_fini(table);
    }
}

static void ring_forget(struct wp_machine *machine, Wp__RecordRing *ring)
{
    if (ring) {
        wp_names_remove(&machine->rings[ring->channel], ring, wp_names_hash(ring_key(ring)));
        wp__record_ring__free_unpacked(ring, NULL);
    }
}

[[nodiscard]] static int ring_keep(struct wp_machine *machine, const Wp__RecordRing *ring)
{
    Wp__RecordRing *copy = wp_record_copy(&ring->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    ring_forget(machine, ring_find(machine, copy->address, copy->channel));
    if (wp_names_insert(&machine->rings[copy->channel], copy, wp_names_hash(ring_key(copy)))) {
        wp__record_ring__free_unpacked(copy, NULL);
        return WP_E_NOMEM;
    }
    return WP_OK;
}

static void key_make(const struct wp_machine *machine, const Wp__RecordRing *ring, struct wp_key *ret_key)
{
    struct wp_address address = wp_address_parse(ring->address);
    char kind[16];
    snprintf(kind, sizeof kind, "%s-%s", wp_address_noun(address.kind), wp_ring_channel_word(ring->channel));
    wp_key_names(ret_key, machine->shard, WP_KEY_RING, wp_text_slice(kind), wp_text_slice(address.name));
}

int wp_ring_store(struct wp_machine *machine, const Wp__RecordRing *ring)
{
    WP_ASSERT(machine->level >= 4 && wp_address_well_formed(ring->address));
    struct wp_key key;
    key_make(machine, ring, &key);
    if (!ring->target[0] && !ring->claim) {
        wp_state_delete(machine->batch, wp_key_slice(&key));
        ring_forget(machine, ring_find(machine, ring->address, ring->channel));
        return WP_OK;
    }
    WP_TRY(wp_machine_put_packed(machine, &key, &ring->base));
    return ring_keep(machine, ring);
}

int wp_ring_target_set(
    struct wp_machine *machine, const char *address, Wp__RingChannel channel, const char *target)
{
    const Wp__RecordRing *known = ring_find(machine, address, channel);
    if ((!known && !target[0]) || (known && strcmp(known->target, target) == 0)) {
        return WP_OK;
    }
    Wp__RecordRing ring = WP__RECORD_RING__INIT;
    Wp__RingClaim claim;
    ring.address = wp_lend_text(address);
    ring.channel = channel;
    ring.target = wp_lend_text(target);
    ring.set_ms = machine->time_ms;
    if (known && known->claim) {
        claim = *known->claim;
        claim.is_void = true;
        ring.claim = &claim;
    }
    return wp_ring_store(machine, &ring);
}

int wp_ring_targets_clear(struct wp_machine *machine, enum wp_address_kind kind, const char *name)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(kind, name, address);
    WP_TRY(wp_ring_target_set(machine, address, WP_RING_CALL, ""));
    return wp_ring_target_set(machine, address, WP_RING_TEXT, "");
}

static bool ring_valid(const Wp__RecordRing *ring)
{
    if (!wp_address_well_formed(ring->address) || (unsigned)ring->channel >= WP_RING_CHANNELS ||
        (ring->target[0] && wp_ring_target_problem(ring->channel, ring->target))) {
        return false;
    }
    for (size_t i = 0; ring->claim && i < ring->claim->n_pages; i++) {
        if (ring->claim->pages[i]->id.len != WP_UUID_SIZE) {
            return false;
        }
    }
    return wp_ring_cause_valid(ring->cause) && (ring->target[0] || ring->claim);
}

[[nodiscard]] static int load_ring(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    if (!ring_valid(value)) {
        return WP_E_CORRUPT;
    }
    struct wp_key own;
    key_make(machine, value, &own);
    if (!wp_slice_equal(key, wp_key_slice(&own))) {
        return WP_E_CORRUPT;
    }
    return ring_keep(machine, value);
}

/* A sum, because the order of the table is not replicated. */
static void hash_rings(const struct wp_machine *machine, XXH3_state_t *state)
{
    uint64_t sum = 0;
    uint32_t cursor = 0;
    for (const Wp__RecordRing *ring; (ring = wp_machine_ring_next(machine, &cursor));) {
        uint64_t row[] = {ring->channel, wp_names_hash(wp_text_slice(ring->target)), ring->set_ms,
            ring->test_ms, ring->ended_claim, ring->outcome, ring->next_ms, ring->repeat_ms, ring->retries,
            ring->failing_until_ms, wp__record_ring__get_packed_size(ring), 0};
        if (ring->claim) {
            row[sizeof row / sizeof row[0] - 1] = ring->claim->id;
        }
        sum += XXH3_64bits_withSeed(row, sizeof row, wp_names_hash(ring_key(ring)));
    }
    if (wp_machine_has_rings(machine)) {
        wp_hash_u64(state, sum);
    }
}

const struct wp_record_kind wp_ring_records = {
    WP_KEY_RING, 4, &wp__record_ring__descriptor, load_ring, .hash = hash_rings};
