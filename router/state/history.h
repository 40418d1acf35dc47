/* A person's mailbox keys, and which rows of their mailbox stay as history (docs/developer/history.md). For the
 * state machine's thread. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_HISTORY_H
#define WP_ROUTER_STATE_HISTORY_H

#include "proto/mailbox_key.h"
#include "router/state/machine_inner.h"

/* Whether the policy is set and the person has a mailbox key. */
static inline bool wp_history_is_on(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    return mailbox->history && machine->limits.history_hours > 0;
}

/* The id of the key for which senders encrypt; 0 unless history is on. */
uint64_t wp_history_current_id(const struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* Makes `key`, whose claim is well-formed, the person's current one, unless that is newer. `device` is the
 * number of the device that brings it, or 0 if the person has no key yet. */
int wp_history_key_set(
    struct wp_machine *machine, struct wp_mailbox *mailbox, Wp__SignedMailboxKey *key, uint32_t device);
/* Forgets the person's keys. Their rows stay until the next sweep. */
void wp_history_keys_drop(struct wp_machine *machine, struct wp_mailbox *mailbox);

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
/* Until when an acknowledged row stays for the person's next device; 0 if it does not. */
uint64_t wp_history_until_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    uint32_t lane, const struct wp_row *row);

static inline bool wp_history_keeps(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    uint32_t lane, const struct wp_row *row)
{
    return mailbox->history && wp_history_until_ms(machine, mailbox, lane, row) > machine->time_ms;
}

/* Lets an acknowledged row that the history keeps outlive its time to live. If that has passed, the devices that
 * have missed the row no longer get it. */
int wp_history_row_prolong(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row);

/* Starts a new device's cursors at the history, and at the waiting messages that it can read. */
int wp_history_replay_begin(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);

/* Whether the row was in the mailbox when the device was enrolled with history. */
static inline bool wp_device_replays(const struct wp_device *device, uint32_t lane, const struct wp_row *row)
{
    return device->enrolled && row->sequence <= device->enrolled->replay_tails[lane];
}

/* Whether the device is still owed such a row. */
bool wp_device_is_replaying(const struct wp_mailbox *mailbox, const struct wp_device *device);

#endif
