/* Mailbox keys on a device (docs/developer/history.md): other people's public keys, and the secrets of this
 * user's earlier ones, which came with the enrolment. */
#ifndef WP_CORE_MAILBOX_KEYS_H
#define WP_CORE_MAILBOX_KEYS_H

#include "client/core/state/core.h"

/* Takes the key of the cluster's device list into `contact`, or drops the old one if there is no valid key.
 */
void wp_mailbox_key_take(struct wp_core *core, Wp__HomeContact *contact, const Wp__SignedMailboxKey *item);

/* Decrypts Devices.secrets with the code of `link`, and stores them. If they do not open, there are none. */
[[nodiscard]] int wp_mailbox_secrets_save(
    struct wp_store *store, const struct wp_enrol_link *link, const Wp__Devices *devices);
/* The secret for a part with this key id. WP_OK or WP_E_NOT_FOUND. */
[[nodiscard]] int wp_mailbox_secret_find(
    struct wp_core *core, uint64_t key_id, uint8_t ret_secret[WP_KEY_SIZE]);
/* Deletes the secrets once the cluster can have nothing left for them. */
void wp_mailbox_secrets_tidy(struct wp_core *core);

#endif
