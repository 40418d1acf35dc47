/* What a device for one shift needs besides a personal one (docs/developer/history.md, "Shift devices"). */
#ifndef WP_DEVICE_SHIFT_H
#define WP_DEVICE_SHIFT_H

#include "client/device/identity.h"

/* Copies to the identity what is needed while the store is closed: the user's display name, and a later end.
 */
void wp_shift_identity_update(
    struct wp_core *core, const struct wp_files *files, struct wp_identity *identity);

/* What a sign-out would erase before it has left. */
struct wp_pending {
    int64_t messages;
    int64_t reports; /* Answers to pages, read receipts, and copies for further readers. */
};

/* `core` is NULL while the store in `folder` is closed. The errors of wp_store_open. */
[[nodiscard]] int wp_pending_count(
    const struct wp_core *core, const char *folder, struct wp_pending *ret_pending);

/* Sets the member `connect` to the packet that reports the sign-out. That can do nothing else, so it may
 * outlast the home. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_sign_out_packet_add(const struct wp_identity *identity, uint64_t now_ms, json_t *out);
/* The same for a packet that voids the link, unless it has been used. */
[[nodiscard]] int wp_link_cancel_packet_add(const struct wp_enrol_link *link, json_t *out);

#endif
