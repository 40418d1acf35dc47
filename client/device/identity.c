/* Reads and writes the small files of a device. The identity is a packed HomeIdentity. */
#include "client/device/identity.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"

#define IDENTITY_VERSION 1u

static bool bytes_copy(ProtobufCBinaryData from, void *to, size_t size)
{
    if (from.len == size) {
        memcpy(to, from.data, size);
    }
    return from.len == size;
}

static bool text_copy(const char *from, char *to, size_t size)
{
    return snprintf(to, size, "%s", from) < (int)size;
}

/* A record that makes no sense leaves it off, because the PIN still opens the store. */
static void biometric_decode(const Wp__HomeBiometric *from, struct wp_biometric *to)
{
    if (!from || !text_copy(from->credential, to->credential, sizeof to->credential) ||
        !bytes_copy(from->public_key, to->public_key, sizeof to->public_key) ||
        !bytes_copy(from->sealed, to->sealed, sizeof to->sealed)) {
        *to = (struct wp_biometric){0};
    }
}

[[nodiscard]] static int identity_decode(const Wp__HomeIdentity *from, struct wp_identity *to)
{
    const Wp__HomeLock *lock = from->lock;
    struct wp_enrol_link *link = &to->link;
    memset(to, 0, sizeof *to);
    to->enrolled = from->code.len == 0;
    to->until_ms = from->until_ms;
    to->left_ms = from->left_ms;
    text_copy(from->name, to->name, sizeof to->name);
    link->cluster_id = from->cluster_id;
    link->tls = from->tls;
    link->gateway_count = (unsigned)from->n_gateways;
    bool good = from->version == IDENTITY_VERSION && lock && from->n_gateways <= WP_LINK_GATEWAYS_MAX &&
                wp_address_valid(from->user) && wp_address_valid(from->device) &&
                text_copy(from->user, to->user, sizeof to->user) &&
                text_copy(from->user, link->user, sizeof link->user) &&
                text_copy(from->device, to->device, sizeof to->device) &&
                bytes_copy(from->root_key, link->root_key, sizeof link->root_key) &&
                (!link->tls || bytes_copy(from->tls_pin, link->tls_pin, sizeof link->tls_pin)) &&
                bytes_copy(from->sign_secret, to->sign.secret_key, sizeof to->sign.secret_key) &&
                (to->enrolled || bytes_copy(from->code, link->code, sizeof link->code)) &&
                (lock->share.len == 0 || bytes_copy(lock->share, to->share, sizeof to->share)) &&
                bytes_copy(lock->sealed, to->unlock.sealed, sizeof to->unlock.sealed);
    for (unsigned i = 0; good && i < link->gateway_count; i++) {
        good = text_copy(from->gateways[i], link->gateways[i], sizeof link->gateways[i]);
    }
    to->unlock.pin = good && lock->salt.len > 0;
    to->unlock.proved = good && lock->proved;
    to->unlock.tidy = good && lock->tidy;
    to->unlock.proved_ms = good ? lock->proved_ms : 0;
    biometric_decode(to->unlock.pin ? lock->biometric : NULL, &to->unlock.biometric);
    to->share_known = good && lock->share.len > 0;
    good = good && (to->share_known || to->unlock.proved);
    good = good && (to->unlock.pin ? bytes_copy(lock->salt, to->unlock.salt, sizeof to->unlock.salt)
                                   : bytes_copy(lock->local, to->unlock.local, sizeof to->unlock.local));
    if (good) {
        crypto_sign_ed25519_sk_to_pk(to->sign.public_key, to->sign.secret_key);
    }
    return good ? WP_OK : WP_E_CORRUPT;
}

int wp_identity_read(const struct wp_files *files, struct wp_identity *ret_identity)
{
    uint8_t bytes[WP_FILE_SIZE_MAX];
    size_t size = 0;
    int error = files->read(files->context, WP_FILE_IDENTITY, bytes, sizeof bytes, &size);
    if (error) {
        return error;
    }
    struct wp_arena arena;
    Wp__HomeIdentity *identity = NULL;
    wp_arena_init(&arena, 4 * sizeof bytes);
    error = wp_schema_decode(
        &wp__home_identity__descriptor, wp_slice(bytes, size), &arena, (ProtobufCMessage **)&identity);
    error = error ? WP_E_CORRUPT : identity_decode(identity, ret_identity);
    if (identity) {
        sodium_memzero(identity->sign_secret.data, identity->sign_secret.len);
    }
    wp_arena_fini(&arena);
    sodium_memzero(bytes, sizeof bytes);
    return error;
}

int wp_identity_write(const struct wp_files *files, const struct wp_identity *identity)
{
    const struct wp_enrol_link *link = &identity->link;
    const struct wp_unlock *unlock = &identity->unlock;
    Wp__HomeLock lock = WP__HOME_LOCK__INIT;
    Wp__HomeIdentity out = WP__HOME_IDENTITY__INIT;
    char *gateways[WP_LINK_GATEWAYS_MAX];
    for (unsigned i = 0; i < link->gateway_count; i++) {
        gateways[i] = wp_lend_text(link->gateways[i]);
    }
    lock.salt = unlock->pin ? wp_lend_bytes(unlock->salt, sizeof unlock->salt) : wp_lend_bytes("", 0);
    lock.local = unlock->pin ? wp_lend_bytes("", 0) : wp_lend_bytes(unlock->local, sizeof unlock->local);
    lock.share = wp_lend_bytes(identity->share, unlock->pin && unlock->proved ? 0 : sizeof identity->share);
    lock.proved = unlock->proved;
    lock.tidy = unlock->tidy;
    lock.proved_ms = unlock->proved_ms;
    lock.sealed = wp_lend_bytes(unlock->sealed, sizeof unlock->sealed);
    Wp__HomeBiometric biometric = WP__HOME_BIOMETRIC__INIT;
    biometric.credential = wp_lend_text(unlock->biometric.credential);
    biometric.public_key = wp_lend_bytes(unlock->biometric.public_key, sizeof unlock->biometric.public_key);
    biometric.sealed = wp_lend_bytes(unlock->biometric.sealed, sizeof unlock->biometric.sealed);
    lock.biometric = wp_biometric_on(&unlock->biometric) ? &biometric : NULL;
    out.version = IDENTITY_VERSION;
    out.cluster_id = link->cluster_id;
    out.user = wp_lend_text(identity->user);
    out.device = wp_lend_text(identity->device);
    out.root_key = wp_lend_bytes(link->root_key, sizeof link->root_key);
    out.tls = link->tls;
    out.tls_pin = wp_lend_bytes(link->tls_pin, link->tls ? sizeof link->tls_pin : 0);
    out.gateways = gateways;
    out.n_gateways = link->gateway_count;
    out.sign_secret = wp_lend_bytes(identity->sign.secret_key, sizeof identity->sign.secret_key);
    out.code = wp_lend_bytes(link->code, identity->enrolled ? 0 : sizeof link->code);
    out.lock = &lock;
    out.until_ms = identity->until_ms;
    out.left_ms = identity->left_ms;
    out.name = wp_lend_text(identity->name);
    uint8_t bytes[WP_FILE_SIZE_MAX];
    size_t size = wp__home_identity__get_packed_size(&out);
    int error = size <= sizeof bytes ? WP_OK : WP_E_TOO_LARGE;
    if (!error) {
        wp__home_identity__pack(&out, bytes);
        error = files->write(files->context, WP_FILE_IDENTITY, wp_slice(bytes, size), true);
    }
    sodium_memzero(bytes, sizeof bytes);
    return error;
}

void wp_identity_prove(struct wp_identity *identity, const uint8_t *hash)
{
    wp_unlock_prove(&identity->unlock, hash, identity->proof);
    identity->proof_known = true;
}

int wp_identity_reseal(const struct wp_files *files, struct wp_identity *identity,
    const struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE])
{
    struct wp_identity *changed = sodium_malloc(sizeof *changed);
    if (!changed) {
        return WP_E_NOMEM;
    }
    *changed = *identity;
    changed->unlock = *unlock;
    changed->share_known = true;
    memcpy(changed->share, share, sizeof changed->share);
    wp_unlock_close(&changed->unlock, hash, share, key);
    wp_identity_prove(changed, hash);
    int error = wp_identity_write(files, changed);
    if (!error) {
        *identity = *changed;
    }
    sodium_free(changed);
    return error;
}

int wp_identity_biometric_set(
    const struct wp_files *files, struct wp_identity *identity, const struct wp_biometric *biometric)
{
    struct wp_biometric before = identity->unlock.biometric;
    identity->unlock.biometric = *biometric;
    int error = wp_identity_write(files, identity);
    if (error) {
        identity->unlock.biometric = before;
    }
    return error;
}

void wp_identity_profile(const struct wp_identity *identity, struct wp_profile *ret_profile)
{
    const struct wp_enrol_link *link = &identity->link;
    memset(ret_profile, 0, sizeof *ret_profile);
    snprintf(ret_profile->username, sizeof ret_profile->username, "%s/%s", identity->user, identity->device);
    ret_profile->tls = ret_profile->tls_pinned = link->tls;
    memcpy(ret_profile->tls_pin, link->tls_pin, sizeof ret_profile->tls_pin);
    for (unsigned i = 0; i < link->gateway_count; i++) {
        wp_profile_gateway_add(ret_profile, link->gateways[i]); /* The link was checked. */
    }
}

int wp_identity_password(
    const struct wp_identity *identity, bool doubts, int heard, uint64_t time_ms, struct wp_buffer *out)
{
    uint64_t cluster = identity->link.cluster_id;
    if (!doubts && heard == WP_E_REMOVED) {
        return wp_sign_out_write(
            &identity->sign, cluster, identity->user, identity->device, time_ms, identity->left_ms, out);
    }
    if (!doubts) {
        return wp_token_write(
            &identity->sign, cluster, identity->user, identity->device, time_ms, heard, out);
    }
    struct {
        struct wp_device_keys device; /* Only the signing key matters here. */
        struct wp_sign_key grant;
    } *keys = sodium_malloc(sizeof *keys);
    if (!keys) {
        return WP_E_NOMEM;
    }
    wp_device_keys_make(&keys->device);
    keys->device.sign = identity->sign;
    wp_sign_key_make(&keys->grant);
    int error = wp_enrol_write(&keys->device, &keys->grant, identity->link.root_key, cluster, identity->user,
        identity->device, time_ms, out);
    sodium_free(keys);
    return error;
}

uint64_t wp_token_time_read(const struct wp_files *files)
{
    uint8_t bytes[8];
    size_t size = 0;
    int error = files->read(files->context, WP_FILE_CLOCK, bytes, sizeof bytes, &size);
    return !error && size == sizeof bytes ? wp_get_u64le(bytes) : 0;
}

void wp_token_time_write(const struct wp_files *files, uint64_t time_ms)
{
    uint8_t bytes[8];
    wp_put_u64le(bytes, time_ms);
    files->write(files->context, WP_FILE_CLOCK, wp_slice(bytes, sizeof bytes), false);
}

int wp_refusal_read(const struct wp_files *files)
{
    uint8_t slug[16];
    size_t size = 0;
    if (files->read(files->context, WP_FILE_REFUSED, slug, sizeof slug, &size) != WP_OK) {
        return WP_OK;
    }
    int refused = wp_error_find((const char *)slug, size);
    return wp_refusal_bars(refused) ? refused : WP_OK;
}

void wp_refusal_write(const struct wp_files *files, int refused)
{
    const char *slug = wp_error_slug(refused);
    if (!refused) {
        files->remove(files->context, WP_FILE_REFUSED);
    } else if (files->write(files->context, WP_FILE_REFUSED, wp_slice(slug, strlen(slug)), true) != WP_OK) {
        wp_log(WP_LOG_WARN, "refusal_not_kept", "%s", ""); /* The next start learns it from the cluster. */
    }
}
