/* A session between two devices: agreement in the shape of X3DH, then the Double Ratchet (both: Signal's
 * specifications of 2016, with HKDF-SHA256, HMAC-SHA256 and XChaCha20-Poly1305). It carries content keys of
 * 32 bytes. Pure but for random numbers; one owner.
 *
 * 1. A sending state is stored before what it sealed leaves: a crash burns a key, and none is used twice.
 * 2. Opening works on a copy; a message that does not open changes nothing.
 * 3. At most WP_RATCHET_SKIPPED_MAX keys of messages that did not come are kept, for 7 days. */
#ifndef WP_SECURE_RATCHET_H
#define WP_SECURE_RATCHET_H

#include "proto/crypto/certificate.h"

#define WP_CONTENT_KEY_SIZE 32u
#define WP_RATCHET_SKIPPED_MAX 1000u
#define WP_RATCHET_SKIPPED_LIFE_MS (7ull * 24 * 3600 * 1000)

struct wp_ratchet;
void wp_ratchet_destroy(struct wp_ratchet **ratchet); /* wipes it */

/* Begins a session towards a device whose chain was checked; `prekey` is its signed prekey (checked here),
 * `one_time` may be NULL. WP_OK, WP_E_NOMEM, WP_E_UNTRUSTED (prekey not signed by the device, or a weak key).
 */
int wp_ratchet_start(const struct wp_device_keys *own, const Wp__DeviceCertificate *peer,
    const Wp__Signed *prekey, const Wp__OneTimeKey *one_time, struct wp_ratchet **ret_ratchet);

/* The other side of it, from any message with a start: the secret halves of the keys that it names
 * (one_time_secret NULL when it names none). Nothing is opened yet; what was sent before the first answer
 * opens in any order. A start may be accepted once (secure/sessions.h sees to it), or what it brought could
 * be opened again. WP_OK, WP_E_NOMEM, WP_E_MALFORMED. */
int wp_ratchet_accept(const struct wp_device_keys *own, const Wp__DeviceCertificate *peer,
    const Wp__SessionStart *start, const uint8_t prekey_secret[WP_KEY_SIZE], const uint8_t *one_time_secret,
    struct wp_ratchet **ret_ratchet);

/* Seals a content key with the next message key and appends the packed SealedKey to `out`. `bound` is
 * associated data. A session that was accepted must have opened something before. WP_OK or WP_E_NOMEM. */
int wp_ratchet_seal(struct wp_ratchet *ratchet, struct wp_slice bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    struct wp_buffer *out);

/* WP_OK, WP_E_NOMEM; WP_E_UNREADABLE: damaged, repeated, of another session, or too far ahead. `now_ms` ages
 * the skipped keys. */
int wp_ratchet_open(struct wp_ratchet *ratchet, struct wp_slice bound, const Wp__SealedKey *sealed,
    uint64_t now_ms, uint8_t ret_key[WP_CONTENT_KEY_SIZE]);

/* Whether the other side has answered, so that SessionStart and Sealed.sender are no longer sent. */
bool wp_ratchet_answered(const struct wp_ratchet *ratchet);

/* Whether the session began with this start. */
bool wp_ratchet_began(const struct wp_ratchet *ratchet, const Wp__SessionStart *start);

/* The whole state as bytes, for the sealed store: secret, the caller wipes them. WP_OK, WP_E_NOMEM; reading
 * also WP_E_MALFORMED, WP_E_VERSION. */
int wp_ratchet_write(const struct wp_ratchet *ratchet, struct wp_buffer *out);
int wp_ratchet_read(struct wp_slice bytes, struct wp_ratchet **ret_ratchet);

/* A prekey pair; the signed form is appended to `out` as a packed Signed. It names this build's release.
 * WP_OK or WP_E_NOMEM. */
int wp_prekey_make(const struct wp_device_keys *own, uint32_t id, uint64_t now_ms,
    uint8_t ret_secret[WP_KEY_SIZE], struct wp_buffer *out);
/* Verifies a device's signed prekey and decodes it into `arena`. WP_OK or WP_E_UNTRUSTED. */
int wp_prekey_check(const Wp__DeviceCertificate *peer, const Wp__Signed *prekey, struct wp_arena *arena,
    Wp__Prekey **ret_prekey);

#endif
