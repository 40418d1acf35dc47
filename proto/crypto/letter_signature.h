/* The sender's signature on a letter (docs/developer/cryptography.md, "Signed letters"). Pure but for random
 * numbers.
 *
 * Every reader of a message knows its content key, so the encryption does not show who wrote it. The
 * signature does. It is the last field of the packed Letter, and covers the bytes before it together with
 * the message's id and names. It is inside the encryption, so the cluster never sees it, and it stays valid
 * when the letter is encrypted again. */
#ifndef WP_CRYPTO_LETTER_SIGNATURE_H
#define WP_CRYPTO_LETTER_SIGNATURE_H

#include "proto/crypto/letter.h"

/* The last signature that one key has made. A letter that is encrypted several times, as for a large team,
 * is signed once. Zeroed: none. */
struct wp_signature_cache {
    uint8_t digest[32];
    uint8_t signature[64];
};

/* Appends the packed and signed letter to `out`, which the caller wipes. The letter has no signature yet.
 * WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_letter_sign(const struct wp_sign_key *key, const struct wp_letter_bound *bound,
    const Wp__Letter *letter, struct wp_signature_cache *cache, struct wp_buffer *out);
/* WP_OK; WP_E_AUTH: `packed` does not end with this key's signature for these names; WP_E_NOMEM. */
[[nodiscard]] int wp_letter_verify(
    const uint8_t sign_key[WP_KEY_SIZE], const struct wp_letter_bound *bound, struct wp_slice packed);

/* Draws the content key for a signed letter. Its last 8 bytes are a hash of the first 24. A reader gets the
 * key from the sender alone, so this tells it that a signature must be there. */
void wp_content_key_make_marked(uint8_t ret_key[WP_CONTENT_KEY_SIZE]);
bool wp_content_key_is_marked(const uint8_t key[WP_CONTENT_KEY_SIZE]);

#endif
