/* Why by hand: a submit is decoded and packed once per message on the router's one hot thread. protobuf-c
 * would copy its envelope twice and allocate seven times; a scan of seven fields does neither.
 *
 * Invariants
 *   1. Whatever wp_submit_check lets through, apply can decode: every part of the envelope was decoded here.
 *   2. Fields that this version does not know are refused, not carried: what is stored is what was checked.
 */
#include "proto/dispatch_wire.h"

#include <stdbool.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/address.h"
#include "proto/frame.h"
#include "proto/schema.h"
#include "proto/wire.h"

int wp_submit_view(struct wp_slice payload, struct wp_submit_view *ret_view)
{
    enum { TICKET = 1, SHARD, USER, DEVICE, EPOCH, SEQUENCE, ENVELOPE, INTEGRATION, TEAM_STAMP };
    enum { MEMBERS = TEAM_STAMP + 1, FOLLOWERS, END };
    struct wp_wire_field fields[END] = {0}, field;
    int more;
    while ((more = wp_wire_next(&payload, &field)) == 1) {
        bool bytes = field.number == USER || field.number == DEVICE || field.number == ENVELOPE ||
                     field.number == MEMBERS || field.number == FOLLOWERS;
        if (field.number >= END || field.type != (bytes ? WP_WIRE_BYTES : WP_WIRE_VARINT) ||
            fields[field.number].number) {
            return WP_E_MALFORMED;
        }
        fields[field.number] = field;
    }
    if (more < 0 || fields[SHARD].value > UINT32_MAX) {
        return WP_E_MALFORMED;
    }
    *ret_view = (struct wp_submit_view){
        .ticket = fields[TICKET].value,
        .shard = (uint32_t)fields[SHARD].value,
        .user = fields[USER].bytes,
        .device = fields[DEVICE].bytes,
        .epoch = fields[EPOCH].value,
        .sequence = fields[SEQUENCE].value,
        .envelope = fields[ENVELOPE].bytes,
        .team_stamp = fields[TEAM_STAMP].value,
        .members = fields[MEMBERS].bytes,
        .followers = fields[FOLLOWERS].bytes,
        .integration = fields[INTEGRATION].value != 0,
    };
    return WP_OK;
}

static int part_decode(const ProtobufCMessageDescriptor *descriptor, struct wp_slice bytes,
    struct wp_arena *arena, ProtobufCMessage **ret_message)
{
    int error = wp_schema_decode(descriptor, bytes, arena, ret_message);
    return error ? error : ((*ret_message)->n_unknown_fields == 0 ? WP_OK : WP_E_MALFORMED);
}

static int key_part_open(struct wp_slice bytes, struct wp_arena *arena, Wp__Envelope *envelope)
{
    if (!envelope->key_parts) {
        envelope->key_parts = wp_arena_alloc(arena, WP_KEY_PARTS_MAX * sizeof(*envelope->key_parts));
    }
    if (!envelope->key_parts || envelope->n_key_parts == WP_KEY_PARTS_MAX) {
        return envelope->key_parts ? WP_E_MALFORMED : WP_E_NOMEM;
    }
    ProtobufCMessage **part = (ProtobufCMessage **)&envelope->key_parts[envelope->n_key_parts];
    int error = part_decode(&wp__key_part__descriptor, bytes, arena, part);
    envelope->n_key_parts += !error;
    return error;
}

/* Decodes all of the envelope but its body, which is opaque, as the chain of the sender is. */
static int envelope_open(
    struct wp_slice rest, struct wp_arena *arena, Wp__Envelope *ret_envelope, size_t *ret_body_size)
{
    enum { ENVELOPE_READERS = 80, ENVELOPE_EARLIER };
    wp__envelope__init(ret_envelope);
    bool body = false;
    struct wp_wire_field field;
    int more;
    int error = WP_OK;
    *ret_body_size = 0;
    while (!error && (more = wp_wire_next(&rest, &field)) == 1) {
        if (field.type == WP_WIRE_BYTES && field.number == WP_ENVELOPE_HELD && rest.size == 0) {
            continue; /* apply ignores held parts that it cannot decode */
        }
        bool is_for_gateway = field.number == ENVELOPE_READERS || field.number == ENVELOPE_EARLIER;
        if (field.type == WP_WIRE_BYTES && is_for_gateway) {
            continue; /* They are for the gateway, which gets a plain envelope back to encrypt it. */
        }
        if (field.type != WP_WIRE_BYTES || field.number > 4) {
            return WP_E_MALFORMED;
        }
        if (field.number == 1 && !ret_envelope->header) {
            error = part_decode(
                &wp__header__descriptor, field.bytes, arena, (ProtobufCMessage **)&ret_envelope->header);
        } else if (field.number == 2) {
            error = key_part_open(field.bytes, arena, ret_envelope);
        } else if (field.number == 4 && !ret_envelope->sender_chain.len) {
            memcpy(&ret_envelope->sender_chain.data, &field.bytes.data, sizeof(field.bytes.data));
            ret_envelope->sender_chain.len = field.bytes.size;
        } else if (field.number == 3 && !body) {
            body = true;
            *ret_body_size = field.bytes.size;
        } else {
            return WP_E_MALFORMED;
        }
    }
    return error ? error : more;
}

struct wp_slice wp_envelope_held_cut(struct wp_slice *envelope)
{
    struct wp_slice rest = *envelope;
    struct wp_wire_field field;
    for (size_t left = rest.size; wp_wire_next(&rest, &field) == 1; left = rest.size) {
        if (field.number == WP_ENVELOPE_HELD && field.type == WP_WIRE_BYTES && rest.size == 0) {
            envelope->size -= left;
            return field.bytes;
        }
    }
    return wp_slice(NULL, 0);
}

static bool slice_is(struct wp_slice slice, const char *text)
{
    return wp_slice_equal(slice, wp_slice(text, strlen(text)));
}

bool wp_members_next(struct wp_slice *rest, struct wp_slice *ret_name)
{
    struct wp_slice after = *rest;
    struct wp_wire_field field;
    if (wp_wire_next(&after, &field) != 1 || field.number != WP_MEMBERS_FIELD ||
        field.type != WP_WIRE_BYTES) {
        return false;
    }
    *rest = after;
    *ret_name = field.bytes;
    return true;
}

uint32_t wp_members_count(struct wp_slice members, const Wp__Header *header)
{
    struct wp_slice name;
    uint32_t count = 0;
    while (wp_members_next(&members, &name)) {
        if (++count > WP_BATCH_MEMBERS_MAX || !wp_address_valid_n((const char *)name.data, name.size)) {
            return 0;
        }
    }
    bool fits =
        header->to_team && header->sealing != WP__SEALING__DEVICE && !header->after[0] && !header->until[0];
    return fits && members.size == 0 ? count : 0;
}

void wp_copy_address(struct wp_copy_header *copy, const Wp__Header *batch, struct wp_slice member)
{
    WP_ASSERT(batch->to_team && member.size < sizeof copy->member);
    memcpy(copy->member, member.data, member.size);
    copy->member[member.size] = '\0';
    copy->header = *batch;
    copy->header.to_team = false;
    copy->header.team = batch->recipient;
    copy->header.recipient = copy->member;
}

int wp_submit_check(const struct wp_submit_view *view, struct wp_arena *arena, size_t *ret_body_size,
    const Wp__Header **ret_header)
{
    if (!wp_address_valid_n((const char *)view->user.data, view->user.size) ||
        !wp_address_valid_n((const char *)view->device.data, view->device.size)) {
        return WP_E_MALFORMED;
    }
    Wp__Envelope envelope;
    int error = envelope_open(view->envelope, arena, &envelope, ret_body_size);
    if (error) {
        return error;
    }
    error = wp_envelope_check(&envelope);
    if (error) {
        return error;
    }
    if (view->members.size > 0 &&
        (view->team_stamp || wp_members_count(view->members, envelope.header) == 0)) {
        return WP_E_MALFORMED;
    }
    *ret_header = envelope.header;
    bool own = slice_is(view->user, envelope.header->sender) &&
               slice_is(view->device, envelope.header->sender_device);
    return own ? WP_OK : WP_E_DENIED;
}

static size_t varint_size(uint64_t value)
{
    size_t size = 1;
    while (value >= 0x80) {
        value >>= 7;
        size++;
    }
    return size;
}

/* proto3 leaves out fields that have their default value; so do these. */
static size_t number_size(uint64_t value)
{
    return value ? 1 + varint_size(value) : 0;
}

static size_t bytes_size(struct wp_slice bytes)
{
    return bytes.size ? 1 + varint_size(bytes.size) + bytes.size : 0;
}

static uint8_t *bytes_write(uint8_t *p, uint32_t number, struct wp_slice bytes)
{
    if (bytes.size) {
        p = wp_wire_put_bytes_head(p, number, bytes.size);
        memcpy(p, bytes.data, bytes.size);
        p += bytes.size;
    }
    return p;
}

static size_t payload_size(const struct wp_submit_view *view)
{
    return bytes_size(view->user) + bytes_size(view->device) + number_size(view->epoch) +
           number_size(view->sequence) + bytes_size(view->envelope) + number_size(view->team_stamp) +
           bytes_size(view->members);
}

size_t wp_submit_command_size(const struct wp_submit_view *view)
{
    return WP_RECORD_HEAD_SIZE + payload_size(view);
}

int wp_submit_append(const struct wp_submit_view *view, struct wp_buffer *entry)
{
    uint8_t type = view->members.size > 0 ? WP_COMMAND_SUBMIT_COPIES : WP_COMMAND_SUBMIT;
    uint8_t *p = wp_record_append_space(entry, type, payload_size(view));
    if (!p) {
        return WP_E_NOMEM;
    }
    p = bytes_write(p, 1, view->user);
    p = bytes_write(p, 2, view->device);
    p = wp_wire_put_u64(p, 3, view->epoch);
    p = wp_wire_put_u64(p, 4, view->sequence);
    p = bytes_write(p, 5, view->envelope);
    p = wp_wire_put_u64(p, 6, view->team_stamp);
    bytes_write(p, 7, view->members);
    return WP_OK;
}
