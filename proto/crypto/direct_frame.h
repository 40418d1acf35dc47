/* Frames of the direct path: a random nonce, then a DirectFrame in XChaCha20-Poly1305. The key comes from the
 * two devices' certified X25519 keys and differs by direction. It has no state, so a lost or repeated frame
 * cannot affect a ratchet session. Pure but for random numbers. */
#ifndef WP_CRYPTO_DIRECT_FRAME_H
#define WP_CRYPTO_DIRECT_FRAME_H

#include "proto/crypto/certificate.h"
#include "proto/direct.pb-c.h"

#define WP_DIRECT_FRAME_SIZE_MAX ((size_t)512 * 1024)
#define WP_DIRECT_SIGNAL_SIZE_MAX 8192u /* Of a frame that the cluster forwards. */

/* Secret; the owner wipes it. */
struct wp_direct_keys {
    uint8_t send[WP_KEY_SIZE];
    uint8_t receive[WP_KEY_SIZE];
};

/* WP_OK, or WP_E_UNTRUSTED if the peer's key is weak or our own. */
[[nodiscard]] int wp_direct_keys_agree(
    const struct wp_device_keys *own, const uint8_t peer[WP_KEY_SIZE], struct wp_direct_keys *ret_keys);
/* The result is in `arena`. WP_OK, WP_E_TOO_LARGE or WP_E_NOMEM. */
[[nodiscard]] int wp_direct_frame_seal(const struct wp_direct_keys *keys, const Wp__DirectFrame *frame,
    struct wp_arena *arena, struct wp_slice *ret_bytes);
/* The result is in `arena`, and has a known kind, a message's lane and whole ids. WP_OK, WP_E_TOO_LARGE,
 * WP_E_AUTH, WP_E_MALFORMED or WP_E_NOMEM. */
[[nodiscard]] int wp_direct_frame_open(const struct wp_direct_keys *keys, struct wp_slice bytes,
    struct wp_arena *arena, Wp__DirectFrame **ret_frame);

#endif
