#include "proto/crypto/agree.h"

#include <sodium.h>

#include "proto/crypto/hkdf.h"
#include "proto/crypto/ratchet.h"
#include "proto/crypto/signed.h"
#include "proto/frame.h"

bool agree_secret(const struct agree_pair pairs[4], uint8_t ret_secret[32])
{
    static const char purpose[] = "wardpost/x3dh/v1";
    uint8_t shared[5][32];
    unsigned count = pairs[3].secret && pairs[3].peer ? 4 : 3;
    bool strong = true;
    memset(shared[0], 0xff, sizeof shared[0]);
    for (unsigned i = 0; i < count; i++) {
        strong = crypto_scalarmult(shared[1 + i], pairs[i].secret, pairs[i].peer) == 0 && strong;
    }
    if (strong) {
        wp_hkdf(wp_slice(NULL, 0), wp_slice(shared, (1 + count) * sizeof shared[0]),
            wp_slice(purpose, sizeof purpose - 1), ret_secret, 32);
    }
    sodium_memzero(shared, sizeof shared);
    return strong;
}

void agree_session(
    uint64_t cluster_id, struct agree_identity starter, struct agree_identity other, uint8_t ret_session[32])
{
    static const char purpose[] = "wardpost/session/v1";
    const uint8_t *const keys[] = {starter.sign_key, starter.agree_key, other.sign_key, other.agree_key};
    uint8_t cluster[8];
    crypto_generichash_state state;
    wp_put_u64le(cluster, cluster_id);
    crypto_generichash_init(&state, (const uint8_t *)purpose, sizeof purpose - 1, 32);
    crypto_generichash_update(&state, cluster, sizeof cluster);
    for (unsigned i = 0; i < 4; i++) {
        crypto_generichash_update(&state, keys[i], WP_KEY_SIZE);
    }
    crypto_generichash_final(&state, ret_session, 32);
}

int wp_prekey_make(const struct wp_device_keys *own, uint32_t id, uint64_t now_ms,
    uint8_t ret_secret[WP_KEY_SIZE], struct wp_buffer *out)
{
    uint8_t key[WP_KEY_SIZE];
    crypto_box_keypair(key, ret_secret);
    Wp__Prekey prekey = WP__PREKEY__INIT;
    prekey.id = id;
    prekey.key = (ProtobufCBinaryData){.len = sizeof key, .data = key};
    prekey.created_ms = now_ms;
    prekey.opens_held = prekey.signs = prekey.reports_pages = prekey.sends_acts = true;
    prekey.level = WP_FEATURE_LEVEL_MAX;
    prekey.release = wp_lend_text(WP_VERSION);
    return wp_signed_append(&own->sign, WP_SIGNED_PREKEY, &prekey.base, out);
}
