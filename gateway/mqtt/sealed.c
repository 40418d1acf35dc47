#include "gateway/mqtt/sealed.h"

#include <string.h>

#include "base/error.h"
#include "proto/address.h"

#define PARTS_TAG 0x0Au  /* field 1 of Sealed, a message */
#define SENDER_TAG 0x1Au /* field 3 of Sealed, a message */
#define VARINT_SIZE_MAX 10u

/* Held key parts that break the limits are dropped, for they must not keep a STAT from its recipient. */
static int held_take(const Wp__Sealed *sealed, struct wp_arena *arena, Wp__Envelope *envelope)
{
    Wp__Envelope trial = *envelope;
    trial.key_parts = sealed->held;
    trial.n_key_parts = sealed->n_held;
    if (sealed->n_held == 0 || wp_envelope_check(&trial) != WP_OK) {
        return WP_OK;
    }
    envelope->held = wp_arena_alloc(arena, sizeof *envelope->held);
    if (!envelope->held) {
        return WP_E_NOMEM;
    }
    wp__held_parts__init(envelope->held);
    envelope->held->parts = sealed->held;
    envelope->held->n_parts = sealed->n_held;
    return WP_OK;
}

int wp_sealed_take(struct wp_slice payload, uint32_t body_bytes_max, struct wp_arena *arena,
    Wp__Envelope *envelope, const char **ret_detail)
{
    ProtobufCMessage *message;
    if (wp_schema_decode(&wp__sealed__descriptor, payload, arena, &message) != WP_OK) {
        *ret_detail = "the payload is no packed Sealed";
        return WP_E_INVALID;
    }
    const Wp__Sealed *sealed = (const Wp__Sealed *)message;
    if (sealed->body.len > body_bytes_max) {
        return WP_E_BODY_TOO_LARGE;
    }
    envelope->body = sealed->body;
    envelope->key_parts = sealed->parts;
    envelope->n_key_parts = sealed->n_parts;
    envelope->header->sealing = WP__SEALING__DEVICE;
    envelope->header->after = sealed->after;
    envelope->header->until = sealed->until;
    envelope->header->quiet = sealed->quiet;
    envelope->header->purpose = sealed->purpose;
    if (wp_address_valid(sealed->about_role)) {
        envelope->header->about_role = sealed->about_role;
    }
    if (sealed->sender) {
        uint8_t *chain = wp_arena_alloc(arena, wp__chain__get_packed_size(sealed->sender));
        if (!chain) {
            return WP_E_NOMEM;
        }
        envelope->sender_chain = (ProtobufCBinaryData){wp__chain__pack(sealed->sender, chain), chain};
    }
    if (wp_envelope_check(envelope) != WP_OK) {
        *ret_detail = "more than 256 key parts, or one that is malformed";
        return WP_E_INVALID;
    }
    return held_take(sealed, arena, envelope);
}

static Wp__KeyPart *part_find(const Wp__Envelope *envelope, const char *user, const char *device)
{
    size_t size = strlen(user);
    Wp__KeyPart *mailbox_part = NULL; /* The router sends one only to a device that has its key. */
    for (size_t i = 0; i < envelope->n_key_parts; i++) {
        const char *name = envelope->key_parts[i]->device;
        if (strncmp(name, user, size) != 0 || name[size] != '/') {
            continue;
        }
        if (strcmp(name + size + 1, device) == 0) {
            return envelope->key_parts[i];
        }
        if (strcmp(name + size + 1, WP_MAILBOX_DEVICE) == 0) {
            mailbox_part = envelope->key_parts[i];
        }
    }
    return mailbox_part;
}

static size_t varint_write(size_t value, uint8_t *out)
{
    size_t size = 0;
    for (; value >= 0x80; value >>= 7) {
        out[size++] = (uint8_t)(value | 0x80);
    }
    out[size++] = (uint8_t)value;
    return size;
}

/* The chain is packed already: it goes behind the rest as it is. */
int wp_sealed_give(const Wp__Envelope *envelope, const char *user, const char *device, struct wp_arena *arena,
    struct wp_slice *ret_payload)
{
    Wp__KeyPart *part = part_find(envelope, user, device);
    Wp__Sealed sealed = WP__SEALED__INIT;
    sealed.parts = &part;
    sealed.n_parts = part ? 1 : 0;
    sealed.body = envelope->body;
    const ProtobufCBinaryData *chain = &envelope->sender_chain;
    uint8_t *payload =
        wp_arena_alloc(arena, wp__sealed__get_packed_size(&sealed) + 1 + VARINT_SIZE_MAX + chain->len);
    if (!payload) {
        return WP_E_NOMEM;
    }
    size_t size = wp__sealed__pack(&sealed, payload);
    if (chain->len > 0) {
        payload[size++] = SENDER_TAG;
        size += varint_write(chain->len, payload + size);
        memcpy(payload + size, chain->data, chain->len);
        size += chain->len;
    }
    *ret_payload = wp_slice(payload, size);
    return WP_OK;
}

int wp_sealed_release(const Wp__Envelope *notice, const char *user, const char *device,
    struct wp_arena *arena, struct wp_slice *ret_payload)
{
    Wp__KeyPart *part = notice->released.len > 0 ? part_find(notice, user, device) : NULL;
    if (!part) {
        return WP_E_NOT_FOUND;
    }
    Wp__Envelope own = WP__ENVELOPE__INIT;
    own.key_parts = &part;
    own.n_key_parts = 1;
    own.body = notice->body;
    own.released = notice->released;
    uint8_t *payload = wp_arena_alloc(arena, wp__envelope__get_packed_size(&own));
    if (!payload) {
        return WP_E_NOMEM;
    }
    *ret_payload = wp_slice(payload, wp__envelope__pack(&own, payload));
    return WP_OK;
}

int wp_sealed_part(const Wp__Envelope *envelope, const char *user, const char *device, struct wp_arena *arena,
    struct wp_slice *ret_prefix)
{
    const Wp__KeyPart *part = part_find(envelope, user, device);
    if (!part) {
        *ret_prefix = wp_slice(NULL, 0);
        return WP_OK;
    }
    size_t part_size = wp__key_part__get_packed_size(part);
    uint8_t *prefix = wp_arena_alloc(arena, 1 + VARINT_SIZE_MAX + part_size);
    if (!prefix) {
        return WP_E_NOMEM;
    }
    prefix[0] = PARTS_TAG;
    size_t size = 1 + varint_write(part_size, prefix + 1);
    *ret_prefix = wp_slice(prefix, size + wp__key_part__pack(part, prefix + size));
    return WP_OK;
}
