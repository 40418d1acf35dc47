/* Linked messages and their records. They stay in memory too, so that no escalation waits for the disk.
 *
 * 1. Between entries, a message has its text only while its page is open or may follow its role. The rest of
 *    the record stays with the trace, so that somebody who gets the page later can be shown that a message is
 *    missing.
 * 2. From rule set 7, an envelope that is large, or for which memory has no room, is detached: it is a record
 *    of its own, which is read for each later reader. A text that the disk has no room for is refused.
 * 3. Under earlier rules, a full shard drops texts. That costs a notice and a request to the devices that
 * have the message. */
#include "router/state/traces/link_store.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/state/machine_inner.h"
#include "router/state/records.h"

#define CLUSTER_BYTES_MAX (UINT64_C(128) << 20)
#define SHARD_BYTES_MIN (UINT64_C(4) << 20)
#define PAGE_BYTES_MAX (UINT64_C(1) << 20)
#define ATTACHED_SIZE_MAX (PAGE_BYTES_MAX / WP_PAGE_LINKS_MAX)
#define DISK_FACTOR 32U /* The bound of detached envelopes, as a multiple of that in memory. */

/* A detached envelope of the entry being applied, which the store does not have yet. */
struct fresh_envelope {
    uint64_t trace;
    uint32_t number;
    ProtobufCBinaryData envelope; /* In the entry's arena. */
};

static uint64_t memory_bound(const struct wp_machine *machine)
{
    return MAX(SHARD_BYTES_MIN, CLUSTER_BYTES_MAX / MAX(machine->limits.shard_count, 1U));
}

static bool must_detach(const struct wp_machine *machine, const struct wp_trace *trace, size_t size)
{
    return trace->page.head.rules->keeps_status && size > 0 &&
           (size > ATTACHED_SIZE_MAX || machine->traces.link_bytes + size > memory_bound(machine));
}

bool wp_link_fits(const struct wp_machine *machine, const struct wp_trace *trace, size_t size)
{
    const struct wp_page *page = &trace->page;
    if (page->head.rules->keeps_status) {
        bool may_be_kept = wp_page_open(page->state) || wp_page_follows_by_status(page);
        return !may_be_kept || !must_detach(machine, trace, size) ||
               machine->traces.detached_bytes + size <= DISK_FACTOR * memory_bound(machine);
    }
    for (uint32_t i = 0; i < trace->link_count; i++) {
        size += trace->links[i]->envelope.len;
    }
    return size <= PAGE_BYTES_MAX;
}

static void record_delete(
    struct wp_machine *machine, enum wp_key_tag tag, const struct wp_trace *trace, uint32_t number)
{
    struct wp_key key;
    wp_key_pair(&key, machine->shard, tag, trace->number, number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
}

static void bytes_release(struct wp_traces *traces, const Wp__RecordLink *message)
{
    traces->link_bytes -= message->envelope.len;
    traces->detached_bytes -= message->detached_size;
}

[[nodiscard]] static int envelope_detach(
    struct wp_machine *machine, const struct wp_trace *trace, uint32_t number, Wp__RecordLink *message)
{
    size_t size = message->envelope.len;
    uint8_t *copy = wp_arena_alloc(&machine->entry_arena, size);
    if (!copy) {
        return WP_E_NOMEM;
    }
    memcpy(copy, message->envelope.data, size);
    message->envelope = wp_lend_bytes(NULL, 0);
    message->detached_size = (uint32_t)size;
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_DETACHED, trace->number, number);
    wp_state_put(machine->batch, wp_key_slice(&key), wp_slice(copy, size));
    const struct fresh_envelope fresh = {trace->number, number, wp_lend_bytes(copy, size)};
    return wp_buffer_append(&machine->traces.fresh_envelopes, &fresh, sizeof fresh);
}

int wp_link_envelope_read(struct wp_machine *machine, const struct wp_trace *trace, uint32_t number,
    struct wp_buffer *room, ProtobufCBinaryData *ret_envelope)
{
    const struct wp_buffer *list = &machine->traces.fresh_envelopes;
    const struct fresh_envelope *fresh = (const void *)list->data;
    for (size_t i = 0; i < list->size / sizeof *fresh; i++) {
        if (fresh[i].trace == trace->number && fresh[i].number == number) {
            *ret_envelope = fresh[i].envelope;
            return WP_OK;
        }
    }
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_DETACHED, trace->number, number);
    int error = wp_state_get(machine->store, wp_key_slice(&key), room);
    if (error == WP_E_NOT_FOUND || (!error && room->size != trace->links[number]->detached_size)) {
        return WP_E_CORRUPT;
    }
    WP_TRY(error);
    *ret_envelope = wp_lend_bytes(room->data, room->size);
    return WP_OK;
}

[[nodiscard]] static int link_keep(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, const Wp__RecordLink *message)
{
    WP_ASSERT(number <= trace->link_count);
    Wp__RecordLink *copy = wp_record_copy(&message->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    if (number < trace->link_count) {
        bytes_release(&machine->traces, trace->links[number]);
        wp__record_link__free_unpacked(trace->links[number], NULL);
    } else {
        void *grown = realloc((void *)trace->links, (number + 1) * sizeof(Wp__RecordLink *));
        if (!grown) {
            wp__record_link__free_unpacked(copy, NULL);
            return WP_E_NOMEM;
        }
        trace->links = (Wp__RecordLink **)grown;
        trace->link_count++;
    }
    trace->links[number] = copy;
    machine->traces.link_bytes += copy->envelope.len;
    machine->traces.detached_bytes += copy->detached_size;
    return WP_OK;
}

int wp_link_store(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, const Wp__RecordLink *message)
{
    Wp__RecordLink record = *message;
    bool is_new = number == trace->link_count;
    if (is_new && must_detach(machine, trace, record.envelope.len)) {
        WP_TRY(envelope_detach(machine, trace, number, &record));
    } else if (!is_new && trace->links[number]->detached_size > 0 && record.detached_size == 0) {
        record_delete(machine, WP_KEY_DETACHED, trace, number);
    }
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_LINK, trace->number, number);
    WP_TRY(wp_machine_put_packed(machine, &key, &record.base));
    return link_keep(machine, trace, number, &record);
}

uint32_t wp_link_number(const struct wp_trace *trace, struct wp_slice id)
{
    uint32_t number = 0;
    while (number < trace->link_count &&
           !wp_slice_equal(wp_slice(trace->links[number]->id.data, trace->links[number]->id.len), id)) {
        number++;
    }
    return number;
}

int wp_link_texts_review(struct wp_machine *machine, struct wp_trace *trace)
{
    const struct wp_page *page = &trace->page;
    for (uint32_t i = trace->link_count; i-- > 0;) {
        Wp__RecordLink bare = *trace->links[i];
        bool is_needed = wp_page_open(page->state) || wp_page_follow_end_ms(page);
        bool lacks_room =
            !page->head.rules->keeps_status && machine->traces.link_bytes > memory_bound(machine);
        if ((bare.envelope.len > 0 || bare.detached_size > 0) && (!is_needed || lacks_room)) {
            bare.envelope = wp_lend_bytes(NULL, 0);
            bare.detached_size = 0;
            WP_TRY(wp_link_store(machine, trace, i, &bare));
        }
    }
    return WP_OK;
}

void wp_link_records_delete(struct wp_machine *machine, struct wp_trace *trace)
{
    for (uint32_t i = 0; i < trace->link_count; i++) {
        bytes_release(&machine->traces, trace->links[i]);
        record_delete(machine, WP_KEY_LINK, trace, i);
        if (trace->links[i]->detached_size > 0) {
            record_delete(machine, WP_KEY_DETACHED, trace, i);
        }
    }
}

void wp_links_free(struct wp_trace *trace)
{
    for (uint32_t i = 0; i < trace->link_count; i++) {
        wp__record_link__free_unpacked(trace->links[i], NULL);
    }
    free((void *)trace->links);
}

/* Records come in the order of their traces, so the search goes on from the one that was loaded last. */
[[nodiscard]] static int load_link(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordLink *message = value;
    uint64_t trace_number, number;
    struct wp_trace *trace = machine->traces.loading;
    if (!trace) {
        trace = TAILQ_FIRST(&machine->traces.all);
    }
    if (wp_key_parse_pair(key, &trace_number, &number) || message->id.len != WP_UUID_SIZE ||
        (uint32_t)message->lane >= WP__LANE__STAT) {
        return WP_E_CORRUPT;
    }
    while (trace && trace->number != trace_number) {
        trace = TAILQ_NEXT(trace, all);
    }
    if (!trace || number != trace->link_count) {
        return WP_E_CORRUPT;
    }
    machine->traces.loading = trace;
    return link_keep(machine, trace, trace->link_count, message);
}

[[nodiscard]] static int links_loaded(struct wp_machine *machine)
{
    machine->traces.loading = NULL;
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.all); trace;
        trace = TAILQ_NEXT(trace, all)) {
        if (trace->link_count != trace->page.list.link_count) {
            return WP_E_CORRUPT;
        }
    }
    return WP_OK;
}

static void hash_links(const struct wp_machine *machine, XXH3_state_t *state)
{
    if (machine->traces.link_bytes > 0) {
        wp_hash_u64(state, machine->traces.link_bytes);
    }
    if (machine->traces.detached_bytes > 0) {
        wp_hash_u64(state, machine->traces.detached_bytes);
    }
}

const struct wp_record_kind wp_link_records = {
    WP_KEY_LINK, 5, &wp__record_link__descriptor, load_link, links_loaded, hash_links};
