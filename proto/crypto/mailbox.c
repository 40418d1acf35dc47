#include "proto/crypto/mailbox.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/crypto/hkdf.h"
#include "proto/crypto/signed.h"
#include "proto/wire.h"

#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_SIZE crypto_aead_xchacha20poly1305_ietf_ABYTES
#define OWNER_SIZE_MAX (8 + WP_NAME_SIZE_MAX + 1)

/* Writes the cluster's ID and the username with its terminator, and returns their size. */
static size_t owner_put(uint64_t cluster_id, const char *user, uint8_t to[OWNER_SIZE_MAX])
{
    WP_ASSERT(wp_address_valid(user));
    wp_put_u64le(to, cluster_id);
    memcpy(to + 8, user, strlen(user) + 1);
    return 8 + strlen(user) + 1;
}

void wp_mailbox_pair_derive(const uint8_t history_key[WP_HISTORY_KEY_SIZE], uint64_t cluster_id,
    const char *user, const uint8_t salt[WP_MAILBOX_SALT_SIZE], struct wp_mailbox_pair *ret_pair)
{
    static const char purpose[] = "wardpost/mailbox-key/v1";
    uint8_t info[sizeof purpose + OWNER_SIZE_MAX];
    memcpy(info, purpose, sizeof purpose);
    size_t size = sizeof purpose + owner_put(cluster_id, user, info + sizeof purpose);
    wp_hkdf(wp_slice(salt, WP_MAILBOX_SALT_SIZE), wp_slice(history_key, WP_HISTORY_KEY_SIZE),
        wp_slice(info, size), ret_pair->secret, sizeof ret_pair->secret);
    crypto_scalarmult_base(ret_pair->public_key, ret_pair->secret);
}

[[nodiscard]] static int field_append(uint32_t number, struct wp_slice bytes, struct wp_buffer *out)
{
    uint8_t *to = wp_buffer_reserve(out, WP_WIRE_FIELD_SIZE_MAX + bytes.size);
    if (!to) {
        return WP_E_NOMEM;
    }
    out->size = (size_t)(wp_wire_put_slice(to, number, bytes) - out->data);
    return WP_OK;
}

int wp_mailbox_key_make(
    const struct wp_mailbox_issuer *issuer, const char *user, uint64_t created_ms, struct wp_buffer *out)
{
    enum { ISSUER = 1, KEY = 2 }; /* The fields of SignedMailboxKey. */
    uint8_t salt[WP_MAILBOX_SALT_SIZE];
    struct wp_mailbox_pair pair;
    randombytes_buf(salt, sizeof salt);
    wp_mailbox_pair_derive(issuer->history_key, issuer->cluster_id, user, salt, &pair);
    sodium_memzero(pair.secret, sizeof pair.secret);

    Wp__MailboxKey body = WP__MAILBOX_KEY__INIT;
    body.version = 1;
    body.cluster_id = issuer->cluster_id;
    body.user = wp_lend_text(user);
    body.key = wp_lend_bytes(pair.public_key, sizeof pair.public_key);
    body.created_ms = created_ms;
    body.salt = wp_lend_bytes(salt, sizeof salt);
    WP_TRY(field_append(ISSUER, issuer->certificate, out));
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_signed_append(issuer->key, WP_SIGNED_MAILBOX, &body.base, &packed);
    if (!error) {
        error = field_append(KEY, wp_slice(packed.data, packed.size), out);
    }
    wp_buffer_free(&packed);
    return error;
}

static bool has_low_order(const uint8_t key[WP_KEY_SIZE])
{
    static const uint8_t secret[crypto_scalarmult_SCALARBYTES] = {1};
    uint8_t shared[crypto_scalarmult_BYTES];
    return crypto_scalarmult(shared, secret, key) != 0;
}

int wp_mailbox_key_check(const Wp__SignedMailboxKey *item, const struct wp_enrol_link *link, const char *user,
    struct wp_arena *arena, const Wp__MailboxKey **ret_key)
{
    Wp__IssuerCertificate *issuer;
    const Wp__MailboxKey *key = wp_mailbox_key_claim(item, arena);
    if (!key) {
        return WP_E_MALFORMED;
    }
    WP_TRY(wp_issuer_check(item->issuer, link->root_key, link->cluster_id, arena, &issuer));
    const struct wp_slice body = wp_slice(item->key->body.data, item->key->body.len);
    if (wp_signature_check(issuer->key.data, WP_SIGNED_MAILBOX, body, &item->key->signature) != WP_OK ||
        key->cluster_id != link->cluster_id || strcmp(key->user, user) != 0 ||
        !wp_made_within(key->created_ms, issuer->created_ms, issuer->expires_ms) ||
        has_low_order(key->key.data)) {
        return WP_E_UNTRUSTED;
    }
    *ret_key = key;
    return WP_OK;
}

static void secrets_key_derive(const struct wp_enrol_link *link, uint8_t ret_key[WP_KEY_SIZE])
{
    wp_hkdf(wp_slice(NULL, 0), wp_slice(link->code, sizeof link->code),
        wp_text_slice("wardpost/mailbox-secrets/v1"), ret_key, WP_KEY_SIZE);
}

int wp_mailbox_secrets_seal(const struct wp_enrol_link *link, struct wp_slice secrets, struct wp_buffer *out)
{
    static_assert(WP_MAILBOX_SECRETS_SIZE_MAX - NONCE_SIZE - TAG_SIZE == WP_MAILBOX_KEYS_MAX * WP_KEY_SIZE,
        "the bound that servers enforce");
    WP_ASSERT(secrets.size % WP_KEY_SIZE == 0 && secrets.size / WP_KEY_SIZE <= WP_MAILBOX_KEYS_MAX);
    uint8_t key[WP_KEY_SIZE];
    uint8_t owner[OWNER_SIZE_MAX];
    uint8_t *nonce = wp_buffer_reserve(out, NONCE_SIZE + secrets.size + TAG_SIZE);
    if (!nonce) {
        return WP_E_NOMEM;
    }
    size_t owner_size = owner_put(link->cluster_id, link->user, owner);
    randombytes_buf(nonce, NONCE_SIZE);
    secrets_key_derive(link, key);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        nonce + NONCE_SIZE, NULL, secrets.data, secrets.size, owner, owner_size, NULL, nonce, key);
    sodium_memzero(key, sizeof key);
    out->size += NONCE_SIZE + secrets.size + TAG_SIZE;
    return WP_OK;
}

int wp_mailbox_secrets_open(const struct wp_enrol_link *link, struct wp_slice sealed,
    uint8_t ret_secrets[WP_MAILBOX_KEYS_MAX * WP_KEY_SIZE], size_t *ret_count)
{
    if (sealed.size < NONCE_SIZE + TAG_SIZE || sealed.size > WP_MAILBOX_SECRETS_SIZE_MAX ||
        (sealed.size - NONCE_SIZE - TAG_SIZE) % WP_KEY_SIZE != 0) {
        return WP_E_UNREADABLE;
    }
    uint8_t key[WP_KEY_SIZE];
    uint8_t owner[OWNER_SIZE_MAX];
    size_t owner_size = owner_put(link->cluster_id, link->user, owner);
    secrets_key_derive(link, key);
    int failed = crypto_aead_xchacha20poly1305_ietf_decrypt(ret_secrets, NULL, NULL, sealed.data + NONCE_SIZE,
        sealed.size - NONCE_SIZE, owner, owner_size, sealed.data, key);
    sodium_memzero(key, sizeof key);
    if (failed) {
        return WP_E_UNREADABLE;
    }
    *ret_count = (sealed.size - NONCE_SIZE - TAG_SIZE) / WP_KEY_SIZE;
    return WP_OK;
}
