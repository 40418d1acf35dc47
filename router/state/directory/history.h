/* Which key parts a person's later devices can open, and which rows of their mailbox stay as history
 * (docs/developer/history.md). Nothing here changes the state. For the state machine's thread. */
#ifndef WP_ROUTER_STATE_DIRECTORY_HISTORY_H
#define WP_ROUTER_STATE_DIRECTORY_HISTORY_H

#include "proto/mailbox_key.h"
#include "router/state/machine_inner.h"

/* Whether the policy is set and the person has a mailbox key. */
static inline bool wp_history_is_on(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    return mailbox->history && machine->limits.history_hours > 0;
}

/* Whether the person has no usable device, and messages wait for their next one. */
bool wp_history_awaits_device(const struct wp_machine *machine, const struct wp_mailbox *mailbox);

static inline uint64_t wp_history_period_ms(const struct wp_machine *machine)
{
    return machine->limits.history_hours * UINT64_C(3600000);
}

/* The longest that a delivered message stays after its writing, however long its reader is away. */
uint64_t wp_history_period_max_ms(const struct wp_machine *machine);

/* What was written until this time has left the person's history. From feature level 6, the time in which
 * they had no device does not count. */
uint64_t wp_history_horizon_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox);

/* The id of the key for which senders encrypt; 0 unless history is on. */
uint64_t wp_history_current_id(const struct wp_machine *machine, const struct wp_mailbox *mailbox);

/* As wp_envelope_check, but a part for a mailbox key is malformed below feature level 5. */
[[nodiscard]] int wp_machine_envelope_check(const struct wp_machine *machine, const Wp__Envelope *envelope);

static inline bool wp_key_part_is_mailbox(const struct wp_key_part *part)
{
    return wp_slice_equal(part->device, wp_text_slice(WP_MAILBOX_DEVICE));
}

/* The part that a later device of the person can open, or NULL. */
const struct wp_key_part *wp_history_part(const struct wp_key_parts *parts, const struct wp_mailbox *mailbox);
/* The same part if this device was given its key, or else NULL. */
const struct wp_key_part *wp_history_part_for(
    const struct wp_key_parts *parts, const struct wp_mailbox *mailbox, const struct wp_device *device);
/* For wp_row.has_mailbox_part. */
bool wp_history_covers(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_slice envelope);

/* Whether a later device of the person can read the row. */
static inline bool wp_row_outlives_devices(uint32_t lane, const struct wp_row *row)
{
    return lane == WP__LANE__RECEIPT || row->has_mailbox_part || row->sealing == 1 + WP__SEALING__PLAIN;
}

/* When the message was written, or the receipt made. */
uint64_t wp_row_time_ms(const struct wp_machine *machine, uint32_t lane, const struct wp_row *row);
/* Until when, at the most, an acknowledged row stays for the person's next device. It has passed if the row
 * does not stay. */
uint64_t wp_history_until_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    uint32_t lane, const struct wp_row *row);

static inline bool wp_history_keeps(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    uint32_t lane, const struct wp_row *row)
{
    return mailbox->history && wp_history_until_ms(machine, mailbox, lane, row) > machine->time_ms;
}

/* Whether the row was in the mailbox when the device was enrolled with history. */
static inline bool wp_device_replays(const struct wp_device *device, uint32_t lane, const struct wp_row *row)
{
    return device->enrolled && row->sequence <= device->enrolled->replay_tails[lane];
}

#endif
