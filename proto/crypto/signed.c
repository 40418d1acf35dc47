#include "proto/crypto/signed.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"

static const char *const contexts[] = {
    [WP_SIGNED_ISSUER] = "wardpost/issuer/v1",
    [WP_SIGNED_GRANT] = "wardpost/grant/v1",
    [WP_SIGNED_DEVICE] = "wardpost/device/v1",
    [WP_SIGNED_TOKEN] = "wardpost/token/v1",
    [WP_SIGNED_PREKEY] = "wardpost/prekey/v1",
    [WP_SIGNED_GATEWAYS] = "wardpost/gateway/v1",
    [WP_SIGNED_HELD] = "wardpost/held/v1",
    [WP_SIGNED_MESSAGE] = "wardpost/message/v1",
    [WP_SIGNED_MAILBOX] = "wardpost/mailbox/v1",
    [WP_SIGNED_ACT] = "wardpost/act/v1",
};
#define CONTEXT_SIZE_MAX 20u /* with the zero byte, which no context word holds: none begins another */

static size_t text_make(enum wp_signed_kind kind, struct wp_slice body,
    uint8_t ret_text[CONTEXT_SIZE_MAX + WP_SIGNED_BODY_SIZE_MAX])
{
    size_t context_size = strlen(contexts[kind]) + 1;
    WP_ASSERT(context_size <= CONTEXT_SIZE_MAX && body.size <= WP_SIGNED_BODY_SIZE_MAX);
    memcpy(ret_text, contexts[kind], context_size);
    if (body.size > 0) {
        memcpy(ret_text + context_size, body.data, body.size);
    }
    return context_size + body.size;
}

void wp_signature_make(const struct wp_sign_key *key, enum wp_signed_kind kind, struct wp_slice body,
    uint8_t ret_signature[WP_SIGNATURE_SIZE])
{
    uint8_t text[CONTEXT_SIZE_MAX + WP_SIGNED_BODY_SIZE_MAX];
    size_t size = text_make(kind, body, text);
    WP_ASSERT(crypto_sign_detached(ret_signature, NULL, text, size, key->secret_key) == 0);
}

int wp_signature_check(const uint8_t key[WP_KEY_SIZE], enum wp_signed_kind kind, struct wp_slice body,
    const ProtobufCBinaryData *signature)
{
    uint8_t text[CONTEXT_SIZE_MAX + WP_SIGNED_BODY_SIZE_MAX];
    if (signature->len != WP_SIGNATURE_SIZE || body.size > WP_SIGNED_BODY_SIZE_MAX) {
        return WP_E_MALFORMED;
    }
    size_t size = text_make(kind, body, text);
    return crypto_sign_verify_detached(signature->data, text, size, key) == 0 ? WP_OK : WP_E_AUTH;
}

int wp_message_append(const ProtobufCMessage *message, struct wp_buffer *out)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    uint8_t *end = wp_buffer_reserve(out, size);
    if (!end) {
        return WP_E_NOMEM;
    }
    out->size += protobuf_c_message_pack(message, end);
    return WP_OK;
}

int wp_signed_append(const struct wp_sign_key *key, enum wp_signed_kind kind, const ProtobufCMessage *message,
    struct wp_buffer *out)
{
    uint8_t body[WP_SIGNED_BODY_SIZE_MAX];
    uint8_t signature[WP_SIGNATURE_SIZE];
    size_t size = protobuf_c_message_get_packed_size(message);
    WP_ASSERT(size <= sizeof body);
    protobuf_c_message_pack(message, body);
    wp_signature_make(key, kind, wp_slice(body, size), signature);
    Wp__Signed item = WP__SIGNED__INIT;
    item.body = (ProtobufCBinaryData){.len = size, .data = body};
    item.signature = (ProtobufCBinaryData){.len = sizeof signature, .data = signature};
    return wp_message_append(&item.base, out);
}

int wp_signed_open(const Wp__Signed *item, const uint8_t key[WP_KEY_SIZE], enum wp_signed_kind kind,
    const ProtobufCMessageDescriptor *descriptor, struct wp_arena *arena, ProtobufCMessage **ret_message)
{
    if (!item) {
        return WP_E_MALFORMED;
    }
    struct wp_slice body = wp_slice(item->body.data, item->body.len);
    int error = wp_signature_check(key, kind, body, &item->signature);
    return error ? error : wp_schema_decode(descriptor, body, arena, ret_message);
}
