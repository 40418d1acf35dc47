/* The chain of those who vouch for a device.
 *
 * 1. Nothing of a body is looked at before its signature was checked.
 * 2. A certificate counts by when it was made, not by when it is looked at: a link lives for minutes, and the
 *    device that it enrolled for years. */
#include "proto/crypto/certificate.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/hkdf.h"
#include "proto/crypto/signed.h"

#define VERSION 1u

void wp_sign_key_make(struct wp_sign_key *ret_key)
{
    WP_ASSERT(crypto_sign_keypair(ret_key->public_key, ret_key->secret_key) == 0);
}

void wp_device_keys_make(struct wp_device_keys *ret_keys)
{
    wp_sign_key_make(&ret_keys->sign);
    WP_ASSERT(crypto_box_keypair(ret_keys->agree_public, ret_keys->agree_secret) == 0);
}

void wp_grant_key_derive(const uint8_t code[WP_GRANT_CODE_SIZE], struct wp_sign_key *ret_key)
{
    static const char purpose[] = "wardpost/grant-key/v1";
    uint8_t seed[crypto_sign_SEEDBYTES];
    wp_hkdf(wp_slice(NULL, 0), wp_slice(code, WP_GRANT_CODE_SIZE), wp_slice(purpose, sizeof purpose - 1),
        seed, sizeof seed);
    WP_ASSERT(crypto_sign_seed_keypair(ret_key->public_key, ret_key->secret_key, seed) == 0);
    sodium_memzero(seed, sizeof seed);
}

int wp_issuer_sign(const struct wp_sign_key *root, uint64_t cluster_id, const uint8_t issuer[WP_KEY_SIZE],
    uint64_t now_ms, struct wp_buffer *out)
{
    Wp__IssuerCertificate body = WP__ISSUER_CERTIFICATE__INIT;
    body.version = VERSION;
    body.cluster_id = cluster_id;
    body.key = wp_lend_bytes(issuer, WP_KEY_SIZE);
    body.created_ms = now_ms;
    body.expires_ms = now_ms + WP_ISSUER_LIFE_MS;
    return wp_signed_append(root, WP_SIGNED_ISSUER, &body.base, out);
}

int wp_grant_sign(const struct wp_sign_key *issuer, uint64_t cluster_id, const char *user,
    const uint8_t grant[WP_KEY_SIZE], uint64_t now_ms, struct wp_buffer *out)
{
    return wp_grant_sign_for(issuer, cluster_id, user, grant, now_ms, WP_GRANT_LIFE_MS, out);
}

int wp_grant_sign_for(const struct wp_sign_key *issuer, uint64_t cluster_id, const char *user,
    const uint8_t grant[WP_KEY_SIZE], uint64_t now_ms, uint64_t life_ms, struct wp_buffer *out)
{
    Wp__Grant body = WP__GRANT__INIT;
    body.created_ms = now_ms;
    body.expires_ms = now_ms + life_ms;
    return wp_grant_sign_body(issuer, cluster_id, user, grant, body, out);
}

int wp_grant_sign_body(const struct wp_sign_key *issuer, uint64_t cluster_id, const char *user,
    const uint8_t grant[WP_KEY_SIZE], Wp__Grant body, struct wp_buffer *out)
{
    WP_ASSERT(wp_address_valid(user));
    body.version = VERSION;
    body.cluster_id = cluster_id;
    body.user = wp_lend_text(user);
    body.key = wp_lend_bytes(grant, WP_KEY_SIZE);
    return wp_signed_append(issuer, WP_SIGNED_GRANT, &body.base, out);
}

int wp_device_sign(const struct wp_sign_key *grant, uint64_t cluster_id, const char *user, const char *device,
    const struct wp_device_keys *keys, uint64_t now_ms, struct wp_buffer *out)
{
    WP_ASSERT(wp_address_valid(user) && wp_address_valid(device));
    Wp__DeviceCertificate body = WP__DEVICE_CERTIFICATE__INIT;
    body.version = VERSION;
    body.cluster_id = cluster_id;
    body.user = wp_lend_text(user);
    body.device = wp_lend_text(device);
    body.sign_key = wp_lend_bytes(keys->sign.public_key, WP_KEY_SIZE);
    body.agree_key = wp_lend_bytes(keys->agree_public, WP_KEY_SIZE);
    body.created_ms = now_ms;
    return wp_signed_append(grant, WP_SIGNED_DEVICE, &body.base, out);
}

/* With a point of low order every agreement is zero: nothing could be sealed for its device. */
static bool agree_key_strong(const ProtobufCBinaryData *key)
{
    static const uint8_t secret[crypto_scalarmult_SCALARBYTES] = {1};
    uint8_t shared[crypto_scalarmult_BYTES];
    return key->len == WP_KEY_SIZE && crypto_scalarmult(shared, secret, key->data) == 0;
}

int wp_device_certificate_check(const Wp__Signed *device, const uint8_t grant_key[WP_KEY_SIZE],
    uint64_t cluster_id, const char *user, const char *name, struct wp_arena *arena,
    Wp__DeviceCertificate **ret_certificate)
{
    ProtobufCMessage *message;
    int error = wp_signed_open(
        device, grant_key, WP_SIGNED_DEVICE, &wp__device_certificate__descriptor, arena, &message);
    if (error) {
        return error;
    }
    Wp__DeviceCertificate *body = (Wp__DeviceCertificate *)message;
    if (body->version != VERSION || !wp_address_valid(body->user) || !wp_address_valid(body->device) ||
        body->sign_key.len != WP_KEY_SIZE || !agree_key_strong(&body->agree_key)) {
        return WP_E_MALFORMED;
    }
    if (body->cluster_id != cluster_id || (user && strcmp(body->user, user) != 0) ||
        (name && strcmp(body->device, name) != 0)) {
        return WP_E_AUTH;
    }
    *ret_certificate = body;
    return WP_OK;
}

/* The clocks of administrators and devices may differ as much as those that connect. */
bool wp_made_within(uint64_t made_ms, uint64_t from_ms, uint64_t until_ms)
{
    return from_ms < until_ms && (made_ms >= from_ms || from_ms - made_ms <= WP_TOKEN_WINDOW_MS) &&
           (made_ms <= until_ms || made_ms - until_ms <= WP_TOKEN_WINDOW_MS);
}

static int chain_error(int error)
{
    return error == WP_E_AUTH ? WP_E_UNTRUSTED : error;
}

int wp_issuer_check(const Wp__Signed *certificate, const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id,
    struct wp_arena *arena, Wp__IssuerCertificate **ret_issuer)
{
    ProtobufCMessage *message;
    int error = wp_signed_open(
        certificate, root_key, WP_SIGNED_ISSUER, &wp__issuer_certificate__descriptor, arena, &message);
    if (error) {
        return chain_error(error);
    }
    Wp__IssuerCertificate *issuer = (Wp__IssuerCertificate *)message;
    if (issuer->version != VERSION || issuer->key.len != WP_KEY_SIZE) {
        return WP_E_MALFORMED;
    }
    *ret_issuer = issuer;
    return issuer->cluster_id == cluster_id ? WP_OK : WP_E_UNTRUSTED;
}

int wp_chain_check(const Wp__Chain *chain, const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id,
    const char *user, const char *name, struct wp_arena *arena, Wp__DeviceCertificate **ret_certificate)
{
    ProtobufCMessage *message;
    Wp__IssuerCertificate *issuer;
    int error = wp_issuer_check(chain->issuer, root_key, cluster_id, arena, &issuer);
    if (error) {
        return error;
    }
    error = wp_signed_open(
        chain->grant, issuer->key.data, WP_SIGNED_GRANT, &wp__grant__descriptor, arena, &message);
    if (error) {
        return chain_error(error);
    }
    const Wp__Grant *grant = (const Wp__Grant *)message;
    if (grant->version != VERSION || grant->key.len != WP_KEY_SIZE || !wp_address_valid(grant->user) ||
        grant->shift_ms > WP_SHIFT_MAX_MS) {
        return WP_E_MALFORMED;
    }
    if (grant->cluster_id != cluster_id || (user && strcmp(grant->user, user) != 0) ||
        !wp_made_within(grant->created_ms, issuer->created_ms, issuer->expires_ms)) {
        return WP_E_UNTRUSTED;
    }
    Wp__DeviceCertificate *device;
    error = wp_device_certificate_check(
        chain->device, grant->key.data, cluster_id, grant->user, name, arena, &device);
    if (error) {
        return chain_error(error);
    }
    if (!wp_made_within(device->created_ms, grant->created_ms, grant->expires_ms)) {
        return WP_E_UNTRUSTED;
    }
    *ret_certificate = device;
    return WP_OK;
}

const Wp__Grant *wp_chain_grant(const Wp__Chain *chain, struct wp_arena *arena)
{
    ProtobufCMessage *grant;
    struct wp_slice body = wp_slice(chain->grant->body.data, chain->grant->body.len);
    if (wp_schema_decode(&wp__grant__descriptor, body, arena, &grant) != WP_OK) {
        return NULL;
    }
    return (const Wp__Grant *)grant;
}

uint64_t wp_shift_end_ms(const Wp__Grant *grant, const Wp__DeviceCertificate *certificate)
{
    if (!grant || grant->shift_ms == 0) {
        return 0;
    }
    return certificate->created_ms + grant->shift_ms;
}

uint64_t wp_certificate_key_id(struct wp_slice certificate_body)
{
    uint8_t hash[32];
    crypto_generichash(hash, sizeof hash, certificate_body.data, certificate_body.size, NULL, 0);
    return wp_get_u64le(hash);
}
