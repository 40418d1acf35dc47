/* Linked messages and their records. They stay in memory too, so that no escalation waits for the disk.
 *
 * 1. Between entries, a message has its text only while its page is open or may follow its role. The rest of
 *    the record stays with the trace, so that somebody who gets the page later can be shown that a message is
 *    missing.
 * 2. Losing a text costs only a notice and a request to the devices that have the message. */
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

[[nodiscard]] static int link_keep(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, const Wp__RecordLink *message)
{
    WP_ASSERT(number <= trace->link_count);
    Wp__RecordLink *copy = wp_record_copy(&message->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    if (number < trace->link_count) {
        machine->traces.link_bytes -= trace->links[number]->envelope.len;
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
    return WP_OK;
}

int wp_link_store(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, const Wp__RecordLink *message)
{
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_LINK, trace->number, number);
    WP_TRY(wp_machine_put_packed(machine, &key, &message->base));
    return link_keep(machine, trace, number, message);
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

uint64_t wp_link_bytes(const struct wp_trace *trace)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < trace->link_count; i++) {
        bytes += trace->links[i]->envelope.len;
    }
    return bytes;
}

int wp_link_texts_review(struct wp_machine *machine, struct wp_trace *trace)
{
    uint64_t bound = MAX(SHARD_BYTES_MIN, CLUSTER_BYTES_MAX / MAX(machine->limits.shard_count, 1U));
    for (uint32_t i = trace->link_count; i-- > 0;) {
        Wp__RecordLink bare = *trace->links[i];
        bool is_needed = wp_page_open(trace->page.state) || wp_page_follow_end_ms(&trace->page);
        if (bare.envelope.len > 0 && (!is_needed || machine->traces.link_bytes > bound)) {
            bare.envelope = wp_lend_bytes(NULL, 0);
            WP_TRY(wp_link_store(machine, trace, i, &bare));
        }
    }
    return WP_OK;
}

void wp_link_records_delete(struct wp_machine *machine, struct wp_trace *trace)
{
    machine->traces.link_bytes -= wp_link_bytes(trace);
    for (uint32_t i = 0; i < trace->link_count; i++) {
        struct wp_key key;
        wp_key_pair(&key, machine->shard, WP_KEY_LINK, trace->number, i);
        wp_state_delete(machine->batch, wp_key_slice(&key));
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
}

const struct wp_record_kind wp_link_records = {
    WP_KEY_LINK, 5, &wp__record_link__descriptor, load_link, links_loaded, hash_links};
