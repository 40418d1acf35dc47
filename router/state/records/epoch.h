/* The start of an epoch in a shard's state (docs/operator/recovery.md). It is made offline, on one replica,
 * and reaches the others by snapshot. */
#ifndef WP_ROUTER_STATE_RECORDS_EPOCH_H
#define WP_ROUTER_STATE_RECORDS_EPOCH_H

#include "router/state/machine.h"

struct wp_machine_epoch {
    uint64_t number; /* 0 until the first restore or recovery; then about its Unix time in seconds. */
    uint64_t began_ms;
    uint64_t state_ms; /* Leader time of the last entry that survived. */
    bool restored;     /* The shard came from a backup, so its queues were lost. */
    /* No page of this epoch is a repeat of an earlier one, which the shard of its recipient may have lost.
     * wp_machine_epoch_begin sets it from feature level 4. */
    bool forgets_repeats;
};

struct wp_machine_epoch wp_machine_epoch(const struct wp_machine *machine);
/* Leader time of the last entry. */
uint64_t wp_machine_time_ms(const struct wp_machine *machine);

/* Runs `edit` as the next entry, at leader time `time_ms`. No log holds that entry, so the machine must not
 * belong to a Raft group. An error stops the machine. */
[[nodiscard]] int wp_machine_edit(struct wp_machine *machine, uint64_t time_ms,
    int (*edit)(struct wp_machine *machine, void *context), void *context);

/* The rest is for use inside an edit. */

/* Records and audits the epoch, and moves counters past the values that the lost entries used. */
[[nodiscard]] int wp_machine_epoch_begin(
    struct wp_machine *machine, const struct wp_machine_epoch *epoch, const char *actor);

/* Makes both directions of the outbox between two shards continue without a gap or an overlap; call it once
 * for each side. Returns the number of items from `other` that neither has any more. */
uint64_t wp_machine_outbox_agree(struct wp_machine *machine, const struct wp_machine *other);

#endif
