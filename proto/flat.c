/* It takes nothing that protobuf-c refuses, and judges nothing itself: replicas of different builds must
 * apply an entry alike. So tags and sizes have two bytes at most; the two differ on longer ones. */
#include "proto/flat.h"

#include <stdbool.h>
#include <string.h>

#define FIELDS_MAX 24u
#define SHORT_BYTES 2u
#define VARINT_BYTES 9u /* 63 bits */

struct found {
    const ProtobufCFieldDescriptor *field;
    uint64_t value; /* of a text: its size */
    const uint8_t *text;
};

static inline bool varint_take(const uint8_t **at, const uint8_t *end, unsigned size_max, uint64_t *ret_value)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < size_max && *at < end; i++) {
        uint8_t byte = *(*at)++;
        value |= (uint64_t)(byte & 0x7f) << (7 * i);
        if (byte < 0x80) {
            *ret_value = value;
            return true;
        }
    }
    return false;
}

static bool value_take(const uint8_t **at, const uint8_t *end, uint64_t wire_type, struct found *found)
{
    switch (found->field->type) {
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_BYTES:
        if (wire_type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED ||
            !varint_take(at, end, SHORT_BYTES, &found->value) || found->value > (uint64_t)(end - *at)) {
            return false;
        }
        found->text = *at;
        *at += found->value;
        return true;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_BOOL:
        return wire_type == PROTOBUF_C_WIRE_TYPE_VARINT && varint_take(at, end, VARINT_BYTES, &found->value);
    default:
        return false;
    }
}

static bool text_put(const struct found *found, void *member, struct wp_arena *arena)
{
    bool string = found->field->type == PROTOBUF_C_TYPE_STRING;
    if (!string && found->value == 0) {
        return true;
    }
    uint8_t *copy = wp_arena_alloc(arena, found->value + string);
    if (!copy) {
        return false;
    }
    memcpy(copy, found->text, found->value);
    if (string) {
        copy[found->value] = '\0';
        *(char **)member = (char *)copy;
    } else {
        *(ProtobufCBinaryData *)member = (ProtobufCBinaryData){found->value, copy};
    }
    return true;
}

static bool value_put(const struct found *found, void *member, struct wp_arena *arena)
{
    uint32_t low = (uint32_t)found->value;
    switch (found->field->type) {
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_BYTES:
        return text_put(found, member, arena);
    case PROTOBUF_C_TYPE_UINT64:
        memcpy(member, &found->value, sizeof found->value);
        return true;
    case PROTOBUF_C_TYPE_SINT32:
        low = low >> 1 ^ (0u - (low & 1));
        break;
    case PROTOBUF_C_TYPE_BOOL:
        low = found->value != 0;
        break;
    default:
        break;
    }
    _Static_assert(sizeof(protobuf_c_boolean) == sizeof low, "booleans and enumerations are of that size");
    memcpy(member, &low, sizeof low);
    return true;
}

ProtobufCMessage *wp_flat_decode(
    const ProtobufCMessageDescriptor *descriptor, struct wp_slice payload, struct wp_arena *arena)
{
    struct found all[FIELDS_MAX];
    unsigned count = 0;
    if (payload.size == 0 || descriptor->n_fields > FIELDS_MAX) {
        return NULL;
    }
    const uint8_t *at = payload.data, *end = at + payload.size;
    for (uint64_t last = 0, tag; at < end; last = tag >> 3, count++) {
        if (!varint_take(&at, end, SHORT_BYTES, &tag) || tag >> 3 <= last ||
            tag >> 3 > descriptor->n_fields) {
            return NULL;
        }
        const ProtobufCFieldDescriptor *field = &descriptor->fields[(tag >> 3) - 1];
        all[count].field = field;
        if (field->id != tag >> 3 || field->label != PROTOBUF_C_LABEL_NONE ||
            (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) || !value_take(&at, end, tag & 7, &all[count])) {
            return NULL;
        }
    }
    ProtobufCMessage *message = wp_arena_alloc(arena, descriptor->sizeof_message);
    if (!message) {
        return NULL;
    }
    descriptor->message_init(message);
    for (unsigned i = 0; i < count; i++) {
        if (!value_put(&all[i], (uint8_t *)message + all[i].field->offset, arena)) {
            return NULL;
        }
    }
    return message;
}
