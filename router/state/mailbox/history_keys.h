/* The table of people's mailbox keys (docs/developer/history.md). For the state machine's thread. An int
 * result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_MAILBOX_HISTORY_KEYS_H
#define WP_ROUTER_STATE_MAILBOX_HISTORY_KEYS_H

#include "router/state/directory/history.h"

/* Makes `key`, whose claim is well-formed, the person's current one, unless that is newer. `device` is the
 * number of the device that brings it, or 0 if the person has no key yet. */
[[nodiscard]] int wp_history_key_set(
    struct wp_machine *machine, struct wp_mailbox *mailbox, Wp__SignedMailboxKey *key, uint32_t device);
/* Stops the clock of the person's history, or lets it run, from feature level 6. It may be repeated. */
[[nodiscard]] int wp_history_absence_note(
    struct wp_machine *machine, struct wp_mailbox *mailbox, bool is_absent);
/* The person's last device has ended. Below feature level 6, what it received after they last read or wrote
 * anything stays for their next device, like mail that has waited. */
[[nodiscard]] int wp_history_unread_keep(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* Forgets the person's keys. Their rows stay until the next sweep. */
void wp_history_keys_drop(struct wp_machine *machine, struct wp_mailbox *mailbox);

#endif
