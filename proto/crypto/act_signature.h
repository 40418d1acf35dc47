/* A device's signature on what its user does with a page (docs/developer/cryptography.md, "Signed acts").
 *
 * The page's home decides the status, and could claim that somebody has taken a page. The signed act behind
 * such a claim lets every reader check it. */
#ifndef WP_CRYPTO_ACT_SIGNATURE_H
#define WP_CRYPTO_ACT_SIGNATURE_H

#include "proto/crypto/certificate.h"

/* Appends a packed Signed. The act has passed wp_act_is_valid. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_act_sign(const struct wp_sign_key *key, const Wp__Act *act, struct wp_buffer *out);
/* Returns the act, in `arena`, if it is valid, is for this cluster, and a device of `person` has signed it.
 * Otherwise NULL. */
const Wp__Act *wp_act_verify(const Wp__SignedAct *item, const uint8_t root_key[WP_KEY_SIZE],
    uint64_t cluster_id, const char *person, struct wp_arena *arena);

#endif
