/* Held key parts: a content key for a device that may get the message later, or never
 * (docs/developer/cryptography.md, "Held key parts"). They use no session, so making or opening one changes
 * no state. Pure but for random numbers.
 *
 * The sender draws one X25519 key pair for the message, and names its public half in the signed letter. Each
 * part is a crypto_box from that key to a device's signed prekey. Its nonce is the hash of the part's
 * associated data (wp_letter_bind), which binds it to message, sender, addressee and device. A reader lacks
 * the secret half, and so cannot make a part for a further device.
 *
 * A part that an earlier release has queued may have a signature of its own instead,
 * over the message's names, the public key and the encrypted body. */
#ifndef WP_CRYPTO_HELD_H
#define WP_CRYPTO_HELD_H

#include "proto/crypto/letter.h"

/* The Content Type of a notice whose payload is a packed Envelope with `released` and a key part. */
#define WP_RELEASED_CONTENT_TYPE "application/wardpost-released"

/* What the parts of one encrypted body share. The caller wipes it. */
struct wp_held_sealer {
    const struct wp_letter_bound *bound; /* Borrowed. */
    uint8_t ephemeral[WP_KEY_SIZE];      /* For Letter.held_key. */
    uint8_t secret[WP_KEY_SIZE];
};

void wp_held_begin(const struct wp_letter_bound *bound, struct wp_held_sealer *ret_sealer);
/* Appends the packed SealedKey for `device` ("user/device"), whose prekey the caller has verified. WP_OK,
 * WP_E_NOMEM, or WP_E_UNTRUSTED for a weak key. */
[[nodiscard]] int wp_held_seal(struct wp_held_sealer *sealer, const char *device, const Wp__Prekey *prekey,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out);

/* Who opens a part. */
struct wp_held_opener {
    const char *device;           /* "user/device" */
    const uint8_t *prekey_secret; /* Of HeldKey.prekey. */
    const uint8_t *sender_key;    /* From the sender's verified certificate. */
};

/* Verifies the part's own signature, if it has one. Anybody can make a part without one, which therefore
 * counts only if the letter is signed and names its key. WP_OK, WP_E_NOMEM or WP_E_UNREADABLE. */
[[nodiscard]] int wp_held_open(const struct wp_held_opener *opener, const struct wp_letter_bound *bound,
    struct wp_slice body, const Wp__HeldKey *held, uint8_t ret_key[WP_CONTENT_KEY_SIZE]);

#endif
