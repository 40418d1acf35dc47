/* Fuzz target for frames of the direct path. Each input is tried as a stranger's frame, and then encrypted,
 * as the content of a frame from a hostile peer. */
#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/direct_frame.h"
#include "proto/uuid.h"

#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct wp_direct_keys keys = {{1}, {1}};
    struct wp_arena arena;
    Wp__DirectFrame *frame, *again;
    WP_ASSERT(sodium_init() >= 0);
    wp_arena_init(&arena, (size_t)64 << 20);
    (void)wp_direct_frame_open(&keys, wp_slice(data, size), &arena, &frame);

    size_t sealed_size = NONCE_SIZE + size + crypto_aead_xchacha20poly1305_ietf_ABYTES;
    uint8_t *sealed = wp_arena_alloc(&arena, sealed_size);
    WP_ASSERT(sealed);
    memset(sealed, 0, NONCE_SIZE);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        sealed + NONCE_SIZE, NULL, data, size, NULL, 0, NULL, sealed, keys.send);
    WP_ASSERT(wp_direct_frame_open(&keys, wp_slice(sealed, sealed_size - 1), &arena, &frame) != WP_OK);
    if (wp_direct_frame_open(&keys, wp_slice(sealed, sealed_size), &arena, &frame) == WP_OK) {
        struct wp_slice packed;
        WP_ASSERT(frame->lane <= WP__LANE__STAT);
        WP_ASSERT(frame->kind == WP__DIRECT_FRAME__KIND__SIGNAL || frame->id.len == WP_UUID_SIZE);
        /* The core packs a frame again while it holds it, and relies on the same checks afterwards. */
        WP_ASSERT(wp_direct_frame_seal(&keys, frame, &arena, &packed) == WP_OK);
        WP_ASSERT(wp_direct_frame_open(&keys, packed, &arena, &again) == WP_OK);
        WP_ASSERT(
            again->kind == frame->kind && again->lane == frame->lane && again->body.len == frame->body.len);
    }
    wp_arena_fini(&arena);
    return 0;
}
