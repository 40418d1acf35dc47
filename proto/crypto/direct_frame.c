/* Encrypts, decrypts and checks the frames of the direct path. */
#include "proto/crypto/direct_frame.h"

#include <sodium.h>

#include "base/error.h"
#include "proto/schema.h"
#include "proto/uuid.h"

#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define OVERHEAD_SIZE (NONCE_SIZE + crypto_aead_xchacha20poly1305_ietf_ABYTES)

int wp_direct_keys_agree(
    const struct wp_device_keys *own, const uint8_t peer[WP_KEY_SIZE], struct wp_direct_keys *ret_keys)
{
    int order = memcmp(own->agree_public, peer, WP_KEY_SIZE);
    int failed = (order < 0 ? crypto_kx_client_session_keys : crypto_kx_server_session_keys)(
        ret_keys->receive, ret_keys->send, own->agree_public, own->agree_secret, peer);
    return failed || order == 0 ? WP_E_UNTRUSTED : WP_OK;
}

int wp_direct_frame_seal(const struct wp_direct_keys *keys, const Wp__DirectFrame *frame,
    struct wp_arena *arena, struct wp_slice *ret_bytes)
{
    size_t size = wp__direct_frame__get_packed_size(frame);
    if (size > WP_DIRECT_FRAME_SIZE_MAX - OVERHEAD_SIZE) {
        return WP_E_TOO_LARGE;
    }
    uint8_t *bytes = wp_arena_alloc(arena, size + OVERHEAD_SIZE);
    if (!bytes) {
        return WP_E_NOMEM;
    }
    uint8_t *text = bytes + NONCE_SIZE;
    randombytes_buf(bytes, NONCE_SIZE);
    wp__direct_frame__pack(frame, text);
    crypto_aead_xchacha20poly1305_ietf_encrypt(text, NULL, text, size, NULL, 0, NULL, bytes, keys->send);
    *ret_bytes = wp_slice(bytes, size + OVERHEAD_SIZE);
    return WP_OK;
}

static bool frame_valid(const Wp__DirectFrame *frame)
{
    return (unsigned)frame->kind <= WP__DIRECT_FRAME__KIND__ACKNOWLEDGED && frame->lane <= WP__LANE__STAT &&
           (frame->kind == WP__DIRECT_FRAME__KIND__SIGNAL || frame->id.len == WP_UUID_SIZE) &&
           (frame->before.len == 0 || frame->before.len == WP_UUID_SIZE);
}

int wp_direct_frame_open(const struct wp_direct_keys *keys, struct wp_slice bytes, struct wp_arena *arena,
    Wp__DirectFrame **ret_frame)
{
    if (bytes.size > WP_DIRECT_FRAME_SIZE_MAX) {
        return WP_E_TOO_LARGE;
    }
    if (bytes.size < OVERHEAD_SIZE) {
        return WP_E_MALFORMED;
    }
    uint8_t *text = wp_arena_alloc(arena, bytes.size);
    if (!text) {
        return WP_E_NOMEM;
    }
    if (crypto_aead_xchacha20poly1305_ietf_decrypt(text, NULL, NULL, bytes.data + NONCE_SIZE,
            bytes.size - NONCE_SIZE, NULL, 0, bytes.data, keys->receive) != 0) {
        return WP_E_AUTH;
    }
    Wp__DirectFrame *frame;
    if (wp_schema_decode(&wp__direct_frame__descriptor, wp_slice(text, bytes.size - OVERHEAD_SIZE), arena,
            (ProtobufCMessage **)&frame) != WP_OK ||
        !frame_valid(frame)) {
        return WP_E_MALFORMED;
    }
    *ret_frame = frame;
    return WP_OK;
}
