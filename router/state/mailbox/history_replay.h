/* Hands a person's history to a new device (docs/developer/history.md). For the state machine's thread. An
 * int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_MAILBOX_HISTORY_REPLAY_H
#define WP_ROUTER_STATE_MAILBOX_HISTORY_REPLAY_H

#include "router/state/directory/history.h"

/* Lets an acknowledged row that the history keeps outlive its time to live. If that has passed, the devices
 * that have missed the row no longer get it. */
[[nodiscard]] int wp_history_row_prolong(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row);

/* Turns a waiting row into history, which only later devices get. Its sender is told nothing. */
[[nodiscard]] int wp_history_row_shelve(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row);

/* Starts a new device's cursors at the history, and at the waiting messages that it can read. */
[[nodiscard]] int wp_history_replay_begin(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);

/* Gives a device the statuses of pages that were queued before it was enrolled. An older client would show
 * them as text, so this waits until the device's prekey says that it sends acts. */
[[nodiscard]] int wp_statuses_owe(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);
/* Keeps the queued statuses from the device if it is an older one. It can be owed any because it was locked,
 * or had no prekey, when they were queued. They are deleted if no other device can get them. */
[[nodiscard]] int wp_statuses_withhold(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device);

/* Whether the device is still owed a row that it is being replayed. */
bool wp_device_is_replaying(const struct wp_mailbox *mailbox, const struct wp_device *device);

#endif
