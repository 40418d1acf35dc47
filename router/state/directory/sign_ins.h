/* What outlives a person's devices: the list of recent sign-ins, the shift devices that were revoked, and the
 * bar from self-service after a theft. Below feature level 5, nothing is recorded. For the state machine's
 * thread. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_DIRECTORY_SIGN_INS_H
#define WP_ROUTER_STATE_DIRECTORY_SIGN_INS_H

#include "router/state/machine_inner.h"

#define WP_SIGN_INS_MAX 16U
#define WP_REVOKED_MAX 16U

static inline bool wp_device_is_shift(const struct wp_device *device)
{
    return device->enrolled && device->enrolled->until_ms != 0;
}

[[nodiscard]] int wp_sign_in_begin(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device);
/* After a lock or unlock. From feature level 6, a locked shift device is listed as ended. */
[[nodiscard]] int wp_sign_in_lock_note(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device);
/* When the enrolled device got its present certificate. */
uint64_t wp_sign_in_began_ms(const struct wp_mailbox *mailbox, const struct wp_device *device);
/* For a device that is about to be removed, or to get another certificate. Readers stop believing a shift
 * device that `is_revoked`. */
[[nodiscard]] int wp_sign_in_end(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device, bool is_revoked);

/* Whether the person has no usable device because their last shift has ended, and not because of a lock or
 * because they have left. Messages wait for their next sign-in. False below feature level 6. */
bool wp_mailbox_is_signed_out(const struct wp_machine *machine, const struct wp_mailbox *mailbox);

/* Since when the person may not use self-service; 0 if they may. */
uint64_t wp_mailbox_barred_ms(const struct wp_mailbox *mailbox);
/* Whether an operator or the owner has locked or wiped the device, as opposed to wrong PINs or the directory.
 * A lock for wrong PINs from below feature level 5 counts too, because nothing tells it apart. */
bool wp_device_is_reported_lost(const struct wp_device *device);
/* Sets the bar and voids the person's links from self-service and for shifts, or lifts the bar. */
[[nodiscard]] int wp_mailbox_bar_set(struct wp_machine *machine, struct wp_mailbox *mailbox, bool is_barred);

/* For the next holder of the name. */
void wp_sign_ins_drop(struct wp_machine *machine, struct wp_mailbox *mailbox);

#endif
