/* The cluster lists a person's keys by salt, and the issuer derives their secrets again for each new device.
 * So nothing but history.key has to be kept, or shared between the machines that make links. */
#include "ctl/pki/history_key.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "proto/crypto/signed.h"

#define BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define PACKED_SIZE_MAX 4096U

json_t *ctl_base64_json(const void *data, size_t size)
{
    char text[sodium_base64_ENCODED_LEN(PACKED_SIZE_MAX, BASE64)];
    if (size > PACKED_SIZE_MAX) {
        return NULL;
    }
    return json_string(sodium_bin2base64(text, sizeof text, data, size, BASE64));
}

[[nodiscard]] static int key_make(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user, uint64_t created_ms,
    struct wp_buffer *out)
{
    const struct wp_mailbox_issuer issuer = {.key = &authority->issuer,
        .certificate = wp_slice(authority->certificate.data, authority->certificate.size),
        .history_key = history_key,
        .cluster_id = authority->cluster_id};
    return wp_mailbox_key_make(&issuer, user, created_ms, out);
}

json_t *ctl_mailbox_key_json(
    const struct ctl_authority *authority, const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    json_t *text = NULL;
    if (key_make(authority, history_key, user, wp_clock_wall_ms(), &packed) == WP_OK) {
        text = ctl_base64_json(packed.data, packed.size);
    }
    wp_buffer_free(&packed);
    return text;
}

/* Derives the secret of a listed key. Returns its id, or 0 if another history key has made it. */
static uint64_t secret_derive(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user, const json_t *listed,
    uint8_t ret_secret[WP_KEY_SIZE])
{
    const char *salt_text = wp_json_string(listed, "salt");
    const char *id_text = wp_json_string(listed, "id");
    uint8_t salt[WP_MAILBOX_SALT_SIZE];
    size_t size = 0;
    if (!salt_text || !id_text ||
        sodium_base642bin(salt, sizeof salt, salt_text, strlen(salt_text), NULL, &size, NULL, BASE64) != 0 ||
        size != sizeof salt) {
        return 0;
    }
    struct wp_mailbox_pair pair;
    wp_mailbox_pair_derive(history_key, authority->cluster_id, user, salt, &pair);
    uint64_t id = wp_mailbox_key_id(pair.public_key);
    memcpy(ret_secret, pair.secret, WP_KEY_SIZE);
    sodium_memzero(&pair, sizeof pair);
    return id == strtoull(id_text, NULL, 16) ? id : 0;
}

bool ctl_history_key_fits(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user, const json_t *history)
{
    const json_t *current = json_array_get(json_object_get(history, "keys"), 0);
    uint8_t secret[WP_KEY_SIZE];
    bool fits = !current || secret_derive(authority, history_key, user, current, secret) != 0;
    sodium_memzero(secret, sizeof secret);
    return fits;
}

/* Appends GrantTerms.secrets and GrantTerms.current_id. */
[[nodiscard]] static int secrets_append(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const struct wp_enrol_link *link, const json_t *keys,
    struct wp_buffer *out)
{
    uint8_t secrets[WP_MAILBOX_KEYS_MAX][WP_KEY_SIZE];
    size_t count = 0;
    Wp__GrantTerms terms = WP__GRANT_TERMS__INIT;
    for (size_t i = 0; i < json_array_size(keys) && count < WP_MAILBOX_KEYS_MAX; i++) {
        uint64_t id =
            secret_derive(authority, history_key, link->user, json_array_get(keys, i), secrets[count]);
        count += id != 0;
        if (i == 0) {
            terms.current_id = id;
        }
    }
    struct wp_buffer sealed = WP_BUFFER_INIT;
    int error = wp_mailbox_secrets_seal(link, wp_slice(secrets, count * WP_KEY_SIZE), &sealed);
    sodium_memzero(secrets, sizeof secrets);
    terms.secrets = wp_lend_bytes(sealed.data, sealed.size);
    if (!error) {
        error = wp_message_append(&terms.base, out);
    }
    wp_buffer_free(&sealed);
    return error;
}

/* Appends GrantTerms.next_key. */
[[nodiscard]] static int next_key_append(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const char *user, uint64_t created_ms,
    struct wp_buffer *out)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__GrantTerms terms = WP__GRANT_TERMS__INIT;
    int error = key_make(authority, history_key, user, created_ms, &packed);
    if (!error) {
        terms.next_key = wp__signed_mailbox_key__unpack(NULL, packed.size, packed.data);
        error = terms.next_key ? wp_message_append(&terms.base, out) : WP_E_NOMEM;
    }
    wp__signed_mailbox_key__free_unpacked(terms.next_key, NULL);
    wp_buffer_free(&packed);
    return error;
}

/* Packed messages merge, so each step appends its own fields. */
[[nodiscard]] static int history_append(const struct ctl_authority *authority,
    const uint8_t history_key[WP_HISTORY_KEY_SIZE], const struct wp_enrol_link *link, const json_t *history,
    struct ctl_grant_terms *terms)
{
    const json_t *keys = json_object_get(history, "keys");
    /* Senders never return to an earlier key, and the last one may come from a machine whose clock is ahead.
     */
    terms->mailbox_key_ms = MAX(wp_clock_wall_ms(), (uint64_t)wp_json_number(history, "created_ms") + 1);
    terms->has_terms = true;
    WP_TRY(next_key_append(authority, history_key, link->user, terms->mailbox_key_ms, &terms->terms));
    if (json_array_size(keys) == 0) {
        return WP_OK;
    }
    terms->history_hours = (unsigned)wp_json_number(history, "hours");
    return secrets_append(authority, history_key, link, keys, &terms->terms);
}

[[nodiscard]] static int history_add(const struct ctl_arguments *arguments, const char *dir,
    const struct ctl_authority *authority, const struct wp_enrol_link *link, const json_t *history,
    struct ctl_grant_terms *terms)
{
    uint8_t history_key[WP_HISTORY_KEY_SIZE];
    char why[512];
    int error = ctl_authority_history_key(dir, false, history_key, why, sizeof why);
    if (!error && !ctl_history_key_fits(authority, history_key, link->user, history)) {
        (void)snprintf(why, sizeof why,
            "\"%.200s/history.key\" is not the key that has made the history of %s", dir, link->user);
        error = WP_E_CONFIG;
    }
    int status = CTL_OK;
    if (error && arguments->shift) {
        status = ctl_fail(CTL_REFUSED, "%s; see \"The history key\" in docs/operator/history.md", why);
    } else if (error) {
        ctl_fail(CTL_OK,
            "warning: this device will get no history: %s; see \"The history key\" in "
            "docs/operator/history.md",
            why);
    } else if (history_append(authority, history_key, link, history, terms) != WP_OK) {
        status = ctl_fail(CTL_IO, "%s", wp_error_text(WP_E_NOMEM));
    }
    sodium_memzero(history_key, sizeof history_key);
    return status;
}

[[nodiscard]] static int shift_read(const json_t *history, struct ctl_grant_terms *terms)
{
    terms->shift_ms = (uint64_t)wp_json_number(history, "shift_hours") * 3600 * 1000;
    if (terms->shift_ms == 0) {
        return ctl_fail(
            CTL_REFUSED, "shared devices are off: set the policies history_hours and shift_hours first");
    }
    const char *shorter = getenv("WARDPOST_TEST_SHIFT_S");
    if (shorter && strtoull(shorter, NULL, 10) > 0) {
        terms->shift_ms = MIN(terms->shift_ms / 1000, strtoull(shorter, NULL, 10)) * 1000;
    }
    return CTL_OK;
}

int ctl_grant_terms_make(const struct ctl_arguments *arguments, struct ctl_access *access, const char *dir,
    const struct ctl_authority *authority, const struct wp_enrol_link *link, struct ctl_grant_terms *terms)
{
    char path[128];
    json_t *user = NULL;
    *terms = (struct ctl_grant_terms){.terms = terms->terms, .has_terms = arguments->self_service};
    terms->terms.size = 0;
    (void)snprintf(path, sizeof path, "/v1/users/%s/devices", link->user);
    int status = ctl_call(access, "GET", path, NULL, &user);
    const json_t *history = json_object_get(user, "history");
    if (!status && arguments->shift) {
        status = shift_read(history, terms);
    }
    if (!status && history) {
        status = history_add(arguments, dir, authority, link, history, terms);
    }
    json_decref(user);
    Wp__GrantTerms flags = WP__GRANT_TERMS__INIT;
    flags.is_self_service = arguments->self_service;
    if (!status && arguments->self_service && wp_message_append(&flags.base, &terms->terms) != WP_OK) {
        status = ctl_fail(CTL_IO, "%s", wp_error_text(WP_E_NOMEM));
    }
    return status;
}
