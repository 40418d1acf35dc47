/* Waiting messages of a person whose devices change (docs/developer/device.md, "Lost devices"). See
 * wp_device_usable. */
#ifndef WP_ROUTER_STATE_MAILBOX_REROUTE_H
#define WP_ROUTER_STATE_MAILBOX_REROUTE_H

#include "router/state/machine_inner.h"

/* Whether the mailbox is a person's and has no usable device. */
bool wp_mailbox_unreachable(const struct wp_mailbox *mailbox);
/* Whether it has no device that could ever connect again. */
bool wp_mailbox_lacks_devices(const struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* Whether it has such a device, or a mailbox key under which messages wait for the next one. */
bool wp_mailbox_takes_messages(const struct wp_machine *machine, const struct wp_mailbox *mailbox);

/* Queues a message as wp_mailbox_append does, and warns a person who sent it if it cannot be delivered now.
 */
[[nodiscard]] int wp_mailbox_queue(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope, Wp__Sealing sealing);

/* Whether wp_mailbox_reroute decides about this mailbox's messages: a person's, from feature level 2. */
bool wp_mailbox_reroutes(const struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* Wakes the sender of a message that came back from this person, from feature level 3. `sender` must outlive
 * the entry. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mailbox_resend_ask(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_slice sender, const uint8_t *id);
/* The last step of every command that changes a device. `was_unreachable` is wp_mailbox_unreachable before
 * the change. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mailbox_reroute(
    struct wp_machine *machine, struct wp_mailbox *mailbox, bool was_unreachable);

#endif
