/* Held envelopes and their record. They stay in memory too, so that no escalation waits for the disk.
 *
 * 1. Between entries, only a page that may need it has one, it has not expired, and the shard is within its
 *    bound. Under a rule set that holds the text until the end, it never expires.
 * 2. An open STAT's is never dropped for that of a page that has ended, or awaits a delivery in a lower lane.
 * 3. Losing one costs only the text: whoever has no part gets a notice. */
#include "router/state/traces/held.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/history.h"
#include "router/state/machine_inner.h"

#define CLUSTER_BYTES_MAX (UINT64_C(128) << 20)
#define SHARD_BYTES_MIN (UINT64_C(4) << 20)

int wp_held_make(const struct wp_machine *machine, struct wp_arena *arena, const Wp__Header *header,
    struct wp_slice envelope, struct wp_slice parts, Wp__RecordHeld *ret_record)
{
    Wp__HeldParts *held;
    Wp__Header checked = *header;
    Wp__Envelope addition = WP__ENVELOPE__INIT;
    wp__record_held__init(ret_record);
    if (parts.size == 0 || parts.size > WP_HELD_PARTS_BYTES_MAX ||
        wp_schema_decode(&wp__held_parts__descriptor, parts, arena, (ProtobufCMessage **)&held)) {
        return WP_OK;
    }
    addition.header = &checked;
    addition.key_parts = held->parts;
    addition.n_key_parts = held->n_parts;
    struct wp_key_parts ordinary;
    if (held->n_parts == 0 || wp_machine_envelope_check(machine, &addition) ||
        wp_key_parts_read(&ordinary, envelope)) {
        return WP_OK;
    }
    addition.header = NULL;
    uint8_t *packed = wp_arena_alloc(arena, envelope.size + wp__envelope__get_packed_size(&addition));
    if (!packed) {
        return WP_E_NOMEM;
    }
    size_t size = wp_key_parts_select(&ordinary, NULL, 0, packed);
    ret_record->envelope = wp_lend_bytes(packed, size + wp__envelope__pack(&addition, packed + size));
    ret_record->expires_ms = machine->time_ms + machine->limits.ttl_default_ms;
    if (header->ttl_ms) {
        ret_record->expires_ms = machine->time_ms + header->ttl_ms;
    }
    return WP_OK;
}

static uint64_t held_until_ms(const struct wp_held_text *held)
{
    const struct wp_page_head *head = &held->trace->page.head;
    if ((head->alert_order || head->has_link_key) && !WP_BUG_IS(PARTS_OUTLIVE_PAGE)) {
        return wp_page_text_needed_ms(&held->trace->page);
    }
    if (head->rules->decides && wp_page_text_needed_ms(&held->trace->page) > 0) {
        return wp_page_text_needed_ms(&held->trace->page);
    }
    if (head->rules->holds_text_until_end) {
        return UINT64_MAX;
    }
    return held->expires_ms;
}

void wp_held_review(struct wp_traces *traces, struct wp_trace *trace)
{
    struct wp_held_text *held = trace->held;
    if (!held || held->has_ended || WP_BUG_IS(PARTS_OUTLIVE_PAGE)) {
        return;
    }
    uint64_t needed_ms = wp_page_text_needed_ms(&trace->page);
    if (needed_ms > 0) {
        traces->held_due_ms = MIN(traces->held_due_ms, needed_ms);
        return;
    }
    held->has_ended = true;
    LIST_INSERT_HEAD(&traces->held_ended, held, ended);
}

[[nodiscard]] static int held_insert(
    struct wp_traces *traces, struct wp_trace *trace, const Wp__RecordHeld *record)
{
    struct wp_held_text *held = malloc(sizeof *held + record->envelope.len);
    if (!held) {
        return WP_E_NOMEM;
    }
    held->trace = trace;
    held->expires_ms = record->expires_ms;
    held->has_ended = false;
    held->size = record->envelope.len;
    memcpy(held->envelope, record->envelope.data, held->size);
    LIST_INSERT_HEAD(&traces->held, held, link);
    trace->held = held;
    traces->held_bytes += held->size;
    traces->held_due_ms = MIN(traces->held_due_ms, held_until_ms(held));
    wp_held_review(traces, trace);
    return WP_OK;
}

int wp_held_keep(struct wp_machine *machine, struct wp_trace *trace, const Wp__RecordHeld *record)
{
    if (record->envelope.len == 0 || trace->held || !trace->page.head.rules->holds_text) {
        return WP_OK;
    }
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_HELD, trace->number);
    WP_TRY(wp_machine_put_packed(machine, &key, &record->base));
    return held_insert(&machine->traces, trace, record);
}

void wp_held_drop(struct wp_machine *machine, struct wp_trace *trace)
{
    struct wp_held_text *held = trace->held;
    if (!held) {
        return;
    }
    struct wp_key key;
    wp_key_mailbox(&key, machine->shard, WP_KEY_HELD, trace->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    WP_ASSERT(machine->traces.held_bytes >= held->size);
    machine->traces.held_bytes -= held->size;
    LIST_REMOVE(held, link);
    if (held->has_ended) {
        LIST_REMOVE(held, ended);
    }
    trace->held = NULL;
    free(held);
}

/* The order of the list is not replicated. */
static struct wp_trace *oldest_find(const struct wp_traces *traces)
{
    struct wp_trace *oldest = NULL;
    for (const struct wp_held_text *held = LIST_FIRST(&traces->held); held; held = LIST_NEXT(held, link)) {
        if (!oldest || held->trace->number < oldest->number) {
            oldest = held->trace;
        }
    }
    WP_ASSERT(oldest);
    return oldest;
}

static void expired_drop(struct wp_machine *machine)
{
    struct wp_traces *traces = &machine->traces;
    traces->held_due_ms = UINT64_MAX;
    for (struct wp_held_text *held = LIST_FIRST(&traces->held), *next; held; held = next) {
        next = LIST_NEXT(held, link);
        uint64_t until_ms = held_until_ms(held);
        if (until_ms <= machine->time_ms) {
            wp_held_drop(machine, held->trace);
        } else {
            traces->held_due_ms = MIN(traces->held_due_ms, until_ms);
        }
    }
}

/* Freeing some spare room spreads the cost of the scan over many entries. */
static void lower_lanes_drop(struct wp_machine *machine, uint64_t bound, bool spares_urgent)
{
    struct wp_traces *traces = &machine->traces;
    for (struct wp_trace *trace = TAILQ_FIRST(&traces->all); trace && traces->held_bytes > bound - bound / 8;
        trace = TAILQ_NEXT(trace, all)) {
        const struct wp_page *page = &trace->page;
        bool is_spared = spares_urgent && page->head.lane == WP__LANE__URGENT;
        if (((wp_page_awaits_delivery(page) || page->head.awaits_opening) && !is_spared) ||
            !wp_page_open(page->state)) {
            wp_held_drop(machine, trace);
        }
    }
}

void wp_held_trim(struct wp_machine *machine)
{
    struct wp_traces *traces = &machine->traces;
    while (!LIST_EMPTY(&traces->held_ended)) {
        wp_held_drop(machine, LIST_FIRST(&traces->held_ended)->trace);
    }
    if (traces->held_due_ms <= machine->time_ms) {
        expired_drop(machine);
    }
    uint64_t bound = MAX(SHARD_BYTES_MIN, CLUSTER_BYTES_MAX / MAX(machine->limits.shard_count, 1U));
    if (traces->held_bytes > bound) {
        lower_lanes_drop(machine, bound, true);
        lower_lanes_drop(machine, bound, false);
    }
    while (traces->held_bytes > bound) {
        wp_held_drop(machine, oldest_find(traces));
    }
}

bool wp_held_read(
    const struct wp_machine *machine, const struct wp_trace *trace, struct wp_key_parts *ret_parts)
{
    const struct wp_held_text *held = trace->held;
    return held && held_until_ms(held) > machine->time_ms &&
           wp_key_parts_read(ret_parts, wp_slice(held->envelope, held->size)) == WP_OK;
}

const struct wp_key_part *wp_held_part(
    const struct wp_key_parts *parts, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    if (!device->enrolled) {
        return NULL;
    }
    const struct wp_key_part *part = wp_key_parts_find(parts, mailbox->user, device->name);
    /* One with another key was made for an earlier device of the same name. */
    if (part && (wp_enrolled_has_key(device->enrolled, part->key_id) || WP_BUG_IS(PART_GOES_TO_NEW_DEVICE))) {
        return part;
    }
    return wp_history_part_for(parts, mailbox, device);
}

/* Records come in the order of their traces, so the search goes on from the one that was loaded last. */
[[nodiscard]] static int load_held(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordHeld *record = value;
    const struct wp_held_text *last = LIST_FIRST(&machine->traces.held);
    struct wp_trace *trace = TAILQ_FIRST(&machine->traces.all);
    if (last) {
        trace = TAILQ_NEXT(last->trace, all);
    }
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || record->envelope.len == 0) {
        return WP_E_CORRUPT;
    }
    while (trace && trace->number != number) {
        trace = TAILQ_NEXT(trace, all);
    }
    if (!trace) {
        return WP_E_CORRUPT;
    }
    return held_insert(&machine->traces, trace, record);
}

static void hash_held(const struct wp_machine *machine, XXH3_state_t *state)
{
    if (machine->traces.held_bytes > 0) {
        wp_hash_u64(state, machine->traces.held_bytes);
    }
}

const struct wp_record_kind wp_held_records = {
    WP_KEY_HELD, 3, &wp__record_held__descriptor, load_held, .hash = hash_held};
