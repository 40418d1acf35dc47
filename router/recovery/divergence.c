/* See divergence.h. Only committed items are ever transferred, so a difference proves that the source's item
 * and all after it were never sent. */
#include "router/recovery/divergence.h"

#include "base/error.h"
#include "base/try.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/state/epoch.h"
#include "router/state/outbox.h"
#include "router/state/retime.h"

struct comparison {
    struct wp_machine *const *machines;
    struct wp_machine *destination;
    struct wp_store *survivor;
};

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
        }
    }
}

static int entry_compare(void *context, const struct wp_log_entry *entry)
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

static int log_compare(struct wp_machine *destination, void *context)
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

int wp_divergence_repair(struct wp_machine *const *machines, uint32_t destination, struct wp_store *survivor)
{
    struct wp_machine *machine = machines[destination];
    struct comparison comparison = {machines, machine, survivor};
    return wp_machine_edit(machine, wp_machine_time_ms(machine), log_compare, &comparison);
}
