/* Checking a chain takes longer than opening a message, so core->replay.chains has the digests of valid ones.
 */
#include "client/core/keys/past_senders.h"

#include <sodium.h>

#include "base/error.h"
#include "base/try.h"

static bool is_checked(const struct wp_buffer *digests, const uint8_t digest[crypto_generichash_BYTES])
{
    for (size_t at = 0; at < digests->size; at += crypto_generichash_BYTES) {
        if (memcmp(digests->data + at, digest, crypto_generichash_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int chain_check(struct wp_core *core, const Wp__Chain *chain, struct wp_slice packed,
    const char *user, const char *device)
{
    const struct wp_enrol_link *link = core->identity.link;
    uint8_t digest[crypto_generichash_BYTES];
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof digest);
    crypto_generichash_update(&state, (const uint8_t *)user, strlen(user) + 1);
    crypto_generichash_update(&state, (const uint8_t *)device, strlen(device) + 1);
    crypto_generichash_update(&state, packed.data, packed.size);
    crypto_generichash_final(&state, digest, sizeof digest);
    if (is_checked(&core->replay.chains, digest)) {
        return WP_OK;
    }
    Wp__DeviceCertificate *certificate;
    if (wp_chain_check(chain, link->root_key, link->cluster_id, user, device, &core->arena, &certificate)) {
        return WP_E_UNTRUSTED;
    }
    return wp_buffer_append(&core->replay.chains, digest, sizeof digest);
}

int wp_past_sender_check(struct wp_core *core, const Wp__Chain *chain, const char *user, const char *device,
    struct wp_sender *ret_sender)
{
    const struct wp_slice packed = wp_chain_pack(core, chain);
    if (packed.size == 0) {
        return WP_E_UNTRUSTED;
    }
    WP_TRY(chain_check(core, chain, packed, user, device));
    const struct wp_slice body = wp_binary_slice(chain->device->body);
    const Wp__DeviceCertificate *certificate = wp_decoded(core, &wp__device_certificate__descriptor, body);
    const Wp__Grant *grant = wp_chain_grant(chain, &core->arena);
    if (!certificate || !grant) {
        return WP_E_NOMEM;
    }
    *ret_sender = (struct wp_sender){.sign_key = certificate->sign_key.data,
        .key_id = wp_certificate_key_id(body),
        .signs = true,
        .is_familiar = true,
        .until_ms = wp_shift_end_ms(grant, certificate),
        .chain = packed};
    return WP_OK;
}
