/* See divergence.h. Only committed items are ever transferred, so a difference proves that the source's item
 * and all after it were never sent. A team item has its time of acceptance, so an equal one proves that it
 * and all before it were taken. */
#include "router/recovery/divergence.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "proto/wire.h"
#include "router/state/records/epoch.h"
#include "router/state/records/retime.h"
#include "router/state/store/outbox.h"

struct comparison {
    struct wp_machine *const *machines;
    struct wp_machine *destination;
    struct wp_store *survivor;
    uint64_t *confirmed; /* By source: the last team item that is equal on both sides, or 0. */
};

/* The source's items above `confirmed` and up to `taken` may or may not be those that the destination took.
 */
struct overlap {
    uint32_t source, destination;
    uint64_t confirmed, taken, last;
};

static bool is_team_item(struct wp_slice item)
{
    enum { ITEM_TEAM = 1 };
    struct wp_wire_field field;
    return wp_wire_next(&item, &field) == 1 && field.number == ITEM_TEAM;
}

static void transfer_compare(const struct comparison *comparison, const Wp__CommandTransferIn *transfer)
{
    struct wp_machine *destination = comparison->destination;
    struct wp_outbox_peer *peer = wp_outbox_peer(&destination->outbox, transfer->source);
    if (!peer) {
        return;
    }
    const struct wp_machine *source = comparison->machines[transfer->source];
    /* A correction of the time rewrites pending items. */
    if (!source || wp_machine_correction(source)->number != transfer->correction) {
        return;
    }
    for (size_t i = 0; i < transfer->n_items && transfer->first + i <= peer->taken; i++) {
        uint32_t receipts;
        uint64_t sequence = transfer->first + i;
        struct wp_slice pending = wp_machine_outbox_item(source, destination->shard, sequence, &receipts);
        struct wp_slice taken = wp_slice(transfer->items[i].data, transfer->items[i].len);
        if (pending.size > 0 && !wp_slice_equal(pending, taken)) {
            wp_machine_outbox_taken_set(destination, peer, sequence - 1);
        } else if (is_team_item(pending) && sequence > comparison->confirmed[transfer->source]) {
            comparison->confirmed[transfer->source] = sequence;
        }
    }
}

[[nodiscard]] static int entry_compare(void *context, const struct wp_log_entry *entry)
{
    struct wp_record_reader reader;
    struct wp_slice payload;
    uint64_t time_ms;
    uint8_t type;
    if (entry->kind != WP_ENTRY_COMMAND ||
        wp_entry_open(wp_slice(entry->data->data, entry->data->size), &time_ms, &reader)) {
        return WP_OK;
    }
    while (wp_record_next(&reader, &type, &payload) == 1) {
        if (type != WP_COMMAND_TRANSFER_IN) {
            continue;
        }
        Wp__CommandTransferIn *transfer = wp__command_transfer_in__unpack(NULL, payload.size, payload.data);
        if (transfer) {
            transfer_compare(context, transfer);
            wp__command_transfer_in__free_unpacked(transfer, NULL);
        }
    }
    return WP_OK;
}

[[nodiscard]] static int log_compare(struct wp_machine *destination, void *context)
{
    struct wp_store *survivor = ((struct comparison *)context)->survivor;
    struct wp_log_hard_state hard;
    uint64_t applied, term, first, last;
    wp_state_applied(survivor, destination->shard, &applied, &term);
    WP_TRY(wp_log_load(survivor, destination->shard, applied, &hard, NULL, NULL, &first, &last));
    if (first == 0) {
        return WP_OK;
    }
    return wp_log_load(survivor, destination->shard, first - 1, &hard, entry_compare, context, &first, &last);
}

/* The items that were never taken get new numbers too, which keeps the order. */
[[nodiscard]] static int items_renumber(struct wp_machine *source, void *context)
{
    const struct overlap *overlap = context;
    for (uint64_t sequence = overlap->confirmed + 1; sequence <= overlap->last; sequence++) {
        uint32_t receipts;
        struct wp_slice item = wp_machine_outbox_item(source, overlap->destination, sequence, &receipts);
        if (sequence > overlap->taken || is_team_item(item)) {
            WP_TRY(wp_machine_outbox_add(source, overlap->destination, item, receipts));
        }
    }
    wp_machine_outbox_advance(source, overlap->destination, overlap->last);
    return WP_OK;
}

[[nodiscard]] static int renumbered_expect(struct wp_machine *destination, void *context)
{
    const struct overlap *overlap = context;
    struct wp_outbox_peer *peer = wp_outbox_peer(&destination->outbox, overlap->source);
    wp_machine_outbox_taken_set(destination, peer, overlap->last);
    return WP_OK;
}

[[nodiscard]] static int unconfirmed_resend(
    struct wp_machine *source, struct wp_machine *destination, uint64_t confirmed)
{
    struct wp_outbox_view view;
    if (!source || !wp_machine_outbox(source, destination->shard, &view)) {
        return WP_OK;
    }
    struct overlap overlap = {
        .source = source->shard,
        .destination = destination->shard,
        .confirmed = MAX(confirmed, view.first - 1),
        .taken = MIN(wp_machine_taken(destination, source->shard), view.last),
        .last = view.last,
    };
    if (overlap.confirmed >= overlap.taken) {
        return WP_OK;
    }
    WP_TRY(wp_machine_edit(source, wp_machine_time_ms(source), items_renumber, &overlap));
    return wp_machine_edit(destination, wp_machine_time_ms(destination), renumbered_expect, &overlap);
}

int wp_divergence_repair(struct wp_machine *const *machines, uint32_t destination, struct wp_store *survivor)
{
    struct wp_machine *machine = machines[destination];
    uint32_t shard_count = machine->outbox.peer_count;
    uint64_t *confirmed = calloc(shard_count + 1, sizeof *confirmed);
    if (!confirmed) {
        return WP_E_NOMEM;
    }
    struct comparison comparison = {machines, machine, survivor, confirmed};
    int error = wp_machine_edit(machine, wp_machine_time_ms(machine), log_compare, &comparison);
    for (uint32_t source = 1; source <= shard_count && !error; source++) {
        error = unconfirmed_resend(machines[source], machine, confirmed[source]);
    }
    free(confirmed);
    return error;
}
