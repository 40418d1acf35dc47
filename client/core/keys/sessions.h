/* Ratchet sessions (proto/crypto/sessions.h) with each peer device. A session is saved in the same
 * transaction as the message that it encrypted or decrypted. */
#ifndef WP_CORE_SESSIONS_H
#define WP_CORE_SESSIONS_H

#include "client/core/state/core.h"

[[nodiscard]] int wp_session_start(struct wp_core *core, const Wp__DeviceCertificate *peer, uint64_t key_id,
    const Wp__Signed *prekey, const Wp__OneTimeKey *one_time);
bool wp_session_exists(struct wp_core *core, const char *user, const char *device, uint64_t key_id);
/* Encrypts `key`. *ret_answered: the peer already has our certificate. WP_E_NOT_FOUND: no session. */
[[nodiscard]] int wp_session_seal(struct wp_core *core, const char *user, const Wp__HomeDevice *device,
    struct wp_slice bound, const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out, bool *ret_answered);
/* Decrypts with a session of the certificate `key_id`. If `peer` gives that certificate, the message may also
 * start a new session. `own_id` is the key part's. WP_E_UNREADABLE: no session opens it. */
[[nodiscard]] int wp_session_open(struct wp_core *core, uint64_t own_id, const char *user, const char *device,
    uint64_t key_id, const Wp__DeviceCertificate *peer, struct wp_slice bound, const Wp__SealedKey *sealed,
    uint8_t ret_key[WP_CONTENT_KEY_SIZE]);
int wp_sessions_drop(struct wp_core *core, const char *user, const char *device, uint64_t key_id);

#endif
