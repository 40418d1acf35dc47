/* What an enrolled device says in the place of an MQTT password: a signed time, and at its first connection
 * its certificate too. A generated secret is base64url, which has no dot, so neither can be taken for one. */
#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/certificate.h"
#include "proto/crypto/signed.h"
#include "proto/frame.h"

#define PREFIX_SIZE 3u
static const char token_prefix[] = "t1.";
static const char enrol_prefix[] = "e1.";

#define TOKEN_BODY_SIZE_MAX (8 + 8 + 2 * (1 + WP_NAME_SIZE_MAX) + 8 + 8)

static size_t name_put(uint8_t *out, const char *name)
{
    size_t size = strlen(name);
    out[0] = (uint8_t)size;
    memcpy(out + 1, name, size);
    return 1 + size;
}

/* Cluster and time, little endian; both names, each after its size; what was heard, unless that is nothing.
 */
static size_t token_body(uint64_t cluster_id, const char *user, const char *name, const Wp__Token *token,
    uint8_t ret_body[TOKEN_BODY_SIZE_MAX])
{
    WP_ASSERT(wp_address_valid(user) && wp_address_valid(name));
    wp_put_u64le(ret_body, cluster_id);
    wp_put_u64le(ret_body + 8, token->time_ms);
    size_t size = 16 + name_put(ret_body + 16, user);
    size += name_put(ret_body + size, name);
    if (token->heard || token->left_ms) {
        wp_put_u64le(ret_body + size, (uint64_t)token->heard);
        size += 8;
    }
    if (token->left_ms) {
        wp_put_u64le(ret_body + size, token->left_ms);
        size += 8;
    }
    return size;
}

static Wp__Token token_make(const struct wp_sign_key *device, uint64_t cluster_id, const char *user,
    const char *name, uint64_t time_ms, int heard, uint64_t left_ms, uint8_t signature[WP_SIGNATURE_SIZE])
{
    uint8_t body[TOKEN_BODY_SIZE_MAX];
    Wp__Token token = WP__TOKEN__INIT;
    token.time_ms = time_ms;
    token.heard = heard;
    token.left_ms = left_ms;
    token.level = WP_FEATURE_LEVEL_MAX;
    size_t size = token_body(cluster_id, user, name, &token, body);
    wp_signature_make(device, WP_SIGNED_TOKEN, wp_slice(body, size), signature);
    token.signature = (ProtobufCBinaryData){.len = WP_SIGNATURE_SIZE, .data = signature};
    return token;
}

static int text_append(const char *prefix, const ProtobufCMessage *message, struct wp_buffer *out)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_message_append(message, &packed);
    size_t size = sodium_base64_ENCODED_LEN(packed.size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    uint8_t *end = error ? NULL : wp_buffer_reserve(out, PREFIX_SIZE + size);
    if (end) {
        memcpy(end, prefix, PREFIX_SIZE);
        sodium_bin2base64((char *)end + PREFIX_SIZE, size, packed.data, packed.size,
            sodium_base64_VARIANT_URLSAFE_NO_PADDING);
        out->size += PREFIX_SIZE + size - 1;
    }
    wp_buffer_free(&packed);
    return end ? WP_OK : WP_E_NOMEM;
}

int wp_token_write(const struct wp_sign_key *device, uint64_t cluster_id, const char *user, const char *name,
    uint64_t time_ms, int heard, struct wp_buffer *out)
{
    uint8_t signature[WP_SIGNATURE_SIZE];
    Wp__Token token = token_make(device, cluster_id, user, name, time_ms, heard, 0, signature);
    return text_append(token_prefix, &token.base, out);
}

int wp_sign_out_write(const struct wp_sign_key *device, uint64_t cluster_id, const char *user,
    const char *name, uint64_t time_ms, uint64_t left_ms, struct wp_buffer *out)
{
    uint8_t signature[WP_SIGNATURE_SIZE];
    Wp__Token token = token_make(device, cluster_id, user, name, time_ms, WP_E_REMOVED, left_ms, signature);
    return text_append(token_prefix, &token.base, out);
}

int wp_link_cancel_write(const struct wp_sign_key *grant, uint64_t cluster_id, const char *user,
    const char *name, struct wp_buffer *out)
{
    uint8_t signature[WP_SIGNATURE_SIZE], grant_key[WP_KEY_SIZE];
    memcpy(grant_key, grant->public_key, sizeof grant_key);
    Wp__Token token = token_make(grant, cluster_id, user, name, 0, WP_E_REMOVED, 0, signature);
    token.grant_key = (ProtobufCBinaryData){.len = sizeof grant_key, .data = grant_key};
    return text_append(token_prefix, &token.base, out);
}

int wp_enrol_write(const struct wp_device_keys *keys, const struct wp_sign_key *grant,
    const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id, const char *user, const char *name,
    uint64_t time_ms, struct wp_buffer *out)
{
    return wp_enrol_write_for(keys, grant, root_key, cluster_id, user, name, time_ms, false, out);
}

int wp_enrol_write_for(const struct wp_device_keys *keys, const struct wp_sign_key *grant,
    const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id, const char *user, const char *name,
    uint64_t time_ms, bool is_shared, struct wp_buffer *out)
{
    struct wp_buffer certificate = WP_BUFFER_INIT;
    struct wp_arena arena;
    wp_arena_init(&arena, 4096);
    ProtobufCMessage *device = NULL;
    int error = wp_device_sign(grant, cluster_id, user, name, keys, time_ms, &certificate);
    if (!error) {
        error = wp_schema_decode(
            &wp__signed__descriptor, wp_slice(certificate.data, certificate.size), &arena, &device);
    }
    if (!error) {
        uint8_t signature[WP_SIGNATURE_SIZE];
        uint8_t grant_key[WP_KEY_SIZE], root[WP_KEY_SIZE];
        memcpy(grant_key, grant->public_key, sizeof grant_key);
        memcpy(root, root_key, sizeof root);
        Wp__Token token = token_make(&keys->sign, cluster_id, user, name, time_ms, WP_OK, 0, signature);
        Wp__Enrol enrol = WP__ENROL__INIT;
        enrol.device = (Wp__Signed *)device;
        enrol.grant_key = (ProtobufCBinaryData){.len = sizeof grant_key, .data = grant_key};
        enrol.token = &token;
        enrol.is_shared = is_shared;
        enrol.root_key = (ProtobufCBinaryData){.len = sizeof root, .data = root};
        error = text_append(enrol_prefix, &enrol.base, out);
    }
    wp_arena_fini(&arena);
    wp_buffer_free(&certificate);
    return error ? WP_E_NOMEM : WP_OK;
}

static bool token_whole(const Wp__Token *token)
{
    return token && token->signature.len == WP_SIGNATURE_SIZE;
}

static int packed_read(const ProtobufCMessageDescriptor *descriptor, struct wp_slice text,
    struct wp_arena *arena, ProtobufCMessage **ret_message)
{
    uint8_t *packed = wp_arena_alloc(arena, text.size);
    size_t size;
    if (!packed) {
        return WP_E_NOMEM;
    }
    if (sodium_base642bin(packed, text.size, (const char *)text.data, text.size, NULL, &size, NULL,
            sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return WP_E_MALFORMED;
    }
    return wp_schema_decode(descriptor, wp_slice(packed, size), arena, ret_message);
}

int wp_password_read(struct wp_slice password, struct wp_arena *arena, enum wp_password_kind *ret_kind,
    Wp__Token **ret_token, Wp__Enrol **ret_enrol)
{
    bool long_enough = password.size > PREFIX_SIZE;
    bool is_token = long_enough && memcmp(password.data, token_prefix, PREFIX_SIZE) == 0;
    bool is_enrol = long_enough && memcmp(password.data, enrol_prefix, PREFIX_SIZE) == 0;
    if (!is_token && !is_enrol) {
        *ret_kind = WP_PASSWORD_SECRET;
        return WP_OK;
    }
    if (password.size > WP_PASSWORD_SIZE_MAX) {
        return WP_E_MALFORMED;
    }
    ProtobufCMessage *message;
    struct wp_slice text = wp_slice(password.data + PREFIX_SIZE, password.size - PREFIX_SIZE);
    int error =
        packed_read(is_token ? &wp__token__descriptor : &wp__enrol__descriptor, text, arena, &message);
    if (error) {
        return error;
    }
    if (is_token) {
        if (!token_whole((Wp__Token *)message)) {
            return WP_E_MALFORMED;
        }
        *ret_kind = WP_PASSWORD_TOKEN;
        *ret_token = (Wp__Token *)message;
        return WP_OK;
    }
    Wp__Enrol *enrol = (Wp__Enrol *)message;
    if (!enrol->device || enrol->grant_key.len != WP_KEY_SIZE || enrol->root_key.len != WP_KEY_SIZE ||
        !token_whole(enrol->token)) {
        return WP_E_MALFORMED;
    }
    *ret_kind = WP_PASSWORD_ENROL;
    *ret_enrol = enrol;
    return WP_OK;
}

uint32_t wp_token_level(const Wp__Token *token)
{
    return token->level ? token->level : WP_FEATURE_LEVEL_UNNAMED;
}

int wp_token_check(const Wp__Token *token, const uint8_t sign_key[WP_KEY_SIZE], uint64_t cluster_id,
    const char *user, const char *name)
{
    if (!wp_address_valid(user) || !wp_address_valid(name)) {
        return WP_E_AUTH;
    }
    uint8_t body[TOKEN_BODY_SIZE_MAX];
    size_t size = token_body(cluster_id, user, name, token, body);
    return wp_signature_check(sign_key, WP_SIGNED_TOKEN, wp_slice(body, size), &token->signature) ? WP_E_AUTH
                                                                                                  : WP_OK;
}
