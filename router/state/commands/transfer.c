/* The commands that move outbox items between shards: TRANSFER_IN at the destination, and OUTBOX_ADVANCE at
 * the source.
 *
 * 1. Items are applied in order and once. A repeated item is skipped, and an early one waits for its repeat.
 * 2. Applying an item always succeeds.
 * 3. Items are read in place, because what they append borrows from the entry. */
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/wire.h"
#include "router/state/machine_inner.h"
#include "router/state/membership/staff.h"
#include "router/state/paging/paging.h"
#include "router/state/store/outbox.h"

[[nodiscard]] static int apply_outbox_advance(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandOutboxAdvance *command = message;
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, command->destination);
    if (!peer || command->destination == machine->shard) {
        result->error = WP_E_INVALID;
    } else if (command->watermark > peer->watermark) {
        wp_machine_outbox_advance(machine, command->destination, command->watermark);
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_outbox_advance = {
    &wp__command_outbox_advance__descriptor, apply_outbox_advance, 1, 0};

/* The sender and id of an envelope that another shard accepted; false when it cannot be read. */
static bool envelope_who(struct wp_machine *machine, struct wp_team_message *message)
{
    struct wp_slice rest = message->envelope;
    struct wp_wire_field field;
    while (wp_wire_next(&rest, &field) == 1) {
        Wp__Header *header;
        if (field.number != 1 || field.type != WP_WIRE_BYTES) {
            continue;
        }
        if (wp_schema_decode(
                &wp__header__descriptor, field.bytes, &machine->arena, (ProtobufCMessage **)&header) ||
            header->message_id.len != WP_UUID_SIZE || header->lane >= WP_LANE_COUNT) {
            return false;
        }
        message->header = header;
        message->id = header->message_id.data;
        message->lane = header->lane;
        message->sealed.sealing = header->sealing;
        message->sealed.envelope = message->envelope;
        for (rest = field.bytes; wp_wire_next(&rest, &field) == 1;) {
            if (field.number == 3 && field.type == WP_WIRE_BYTES) {
                message->sender = field.bytes; /* This is header.sender, inside the entry. */
            }
        }
        return wp_address_valid_n((const char *)message->sender.data, message->sender.size);
    }
    return false;
}

[[nodiscard]] static int team_item_apply(struct wp_machine *machine, struct wp_slice bytes)
{
    struct wp_team_message message = {0};
    struct wp_wire_field field;
    for (struct wp_slice rest = bytes; wp_wire_next(&rest, &field) == 1;) {
        if (field.number == 1 && field.type == WP_WIRE_BYTES) {
            message.envelope = field.bytes;
        } else if (field.number == 2) {
            message.accepted_ms = field.value;
        } else if (field.number == 3) {
            message.expires_ms = field.value;
        }
    }
    if (!envelope_who(machine, &message)) {
        return WP_OK; /* No shard of this cluster wrote it. */
    }
    for (struct wp_slice rest = bytes; wp_wire_next(&rest, &field) == 1;) {
        if (field.number != 4 || field.type != WP_WIRE_BYTES ||
            !wp_address_valid_n((const char *)field.bytes.data, field.bytes.size)) {
            continue;
        }
        int error = wp_machine_team_take(machine, &message, field.bytes);
        if (error) {
            return error;
        }
    }
    return wp_machine_team_close(machine, &message);
}

/* OutboxReceipt, and the Receipt in it. */
[[nodiscard]] static int receipt_apply(struct wp_machine *machine, struct wp_slice bytes)
{
    enum { SENDER, RECEIPT, LEDGER_ENTRY, TOLD_FIELDS };
    enum { ID, PERSON, STATE, ERROR, TIME, RECEIPT_FIELDS };
    struct wp_wire_field told[TOLD_FIELDS], receipt[RECEIPT_FIELDS];
    if (wp_wire_fields(bytes, told, TOLD_FIELDS) ||
        wp_wire_fields(told[RECEIPT].bytes, receipt, RECEIPT_FIELDS)) {
        return WP_OK; /* No shard of this cluster wrote it. */
    }
    struct wp_ended ended = {
        .sender = told[SENDER].bytes,
        .person = receipt[PERSON].bytes,
        .ledger_entry = told[LEDGER_ENTRY].bytes,
        .state = (uint8_t)receipt[STATE].value,
        .error = (int16_t)wp_wire_i32(&receipt[ERROR]),
        .time_ms = receipt[TIME].value,
    };
    if (!wp_address_valid_n((const char *)ended.sender.data, ended.sender.size) ||
        !wp_address_valid_n((const char *)ended.person.data, ended.person.size) ||
        receipt[ID].bytes.size != WP_UUID_SIZE) {
        return WP_OK;
    }
    memcpy(ended.id, receipt[ID].bytes.data, WP_UUID_SIZE);
    WP_TRY(wp_machine_receipt_append(machine, &ended));
    struct wp_wire_field field;
    while (machine->level >= 4 && !WP_BUG_IS(RECEIPT_NAMES_ONE_MEMBER) && wp_wire_next(&bytes, &field) == 1) {
        if (field.number == WP_RECEIPT_OTHERS && field.type == WP_WIRE_BYTES &&
            wp_address_valid_n((const char *)field.bytes.data, field.bytes.size)) {
            ended.person = field.bytes;
            WP_TRY(wp_machine_receipt_append(machine, &ended));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int receipts_item_apply(struct wp_machine *machine, struct wp_slice bytes)
{
    struct wp_wire_field field;
    while (wp_wire_next(&bytes, &field) == 1) {
        int error =
            field.number == 1 && field.type == WP_WIRE_BYTES ? receipt_apply(machine, field.bytes) : WP_OK;
        if (error) {
            return error;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int item_apply(struct wp_machine *machine, struct wp_slice item)
{
    struct wp_wire_field field;
    while (wp_wire_next(&item, &field) == 1) {
        if (field.type != WP_WIRE_BYTES) {
            continue;
        }
        bool signal = field.number == WP_ITEM_SIGNAL || field.number == WP_ITEM_SIGNAL_3 ||
                      field.number == WP_ITEM_SIGNAL_4 || field.number == WP_ITEM_SIGNAL_5 ||
                      field.number == WP_ITEM_SIGNAL_6;
        bool receipts = field.number == WP_ITEM_RECEIPTS || field.number == WP_ITEM_RECEIPTS_4;
        int error = field.number == 1               ? team_item_apply(machine, field.bytes)
                    : receipts                      ? receipts_item_apply(machine, field.bytes)
                    : signal                        ? wp_machine_signal_apply(machine, field.bytes)
                    : field.number == WP_ITEM_STAFF ? wp_staff_signal_apply(machine, field.bytes)
                                                    : WP_OK;
        if (error) {
            return error;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int item_receive(struct wp_machine *machine, struct wp_outbox_peer *peer,
    uint64_t sequence, struct wp_slice item, struct wp_result *result)
{
    bool next = sequence == peer->taken + 1;
    if (!next && !(WP_BUG_IS(OUTBOX_ITEM_APPLIED_TWICE) && sequence == peer->taken)) {
        return WP_OK;
    }
    wp_machine_outbox_taken_set(machine, peer, sequence);
    result->transfer.taken++;
    return item_apply(machine, item);
}

/* The feature level that a shard needs to apply the item. */
static uint32_t item_level(struct wp_slice item)
{
    struct wp_wire_field field;
    if (wp_wire_next(&item, &field) != 1) {
        return 1;
    }
    switch (field.number) {
    case WP_ITEM_SIGNAL:
        return 2;
    case WP_ITEM_SIGNAL_3:
    case WP_ITEM_STAFF:
        return 3;
    case WP_ITEM_SIGNAL_4:
    case WP_ITEM_RECEIPTS_4:
        return 4;
    case WP_ITEM_SIGNAL_5:
        return 5;
    case WP_ITEM_SIGNAL_6:
        return 6;
    default:
        return 1;
    }
}

[[nodiscard]] static int apply_transfer_in(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const struct wp_slice payload = *(const struct wp_slice *)message;
    struct wp_wire_field field;
    uint64_t source = 0;
    uint64_t sequence = 0;
    uint64_t correction = 0;
    struct wp_slice rest = payload;
    int more;
    while ((more = wp_wire_next(&rest, &field)) == 1) {
        source = field.number == 1 && field.type == WP_WIRE_VARINT ? field.value : source;
        sequence = field.number == 2 && field.type == WP_WIRE_VARINT ? field.value : sequence;
        correction = field.number == 110 && field.type == WP_WIRE_VARINT ? field.value : correction;
    }
    struct wp_outbox_peer *peer = wp_outbox_peer(&machine->outbox, source);
    if (more) {
        return WP_E_CORRUPT;
    }
    if (!peer || source == machine->shard) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    for (rest = payload; wp_wire_next(&rest, &field) == 1;) {
        if (field.number != 3 || field.type != WP_WIRE_BYTES) {
            continue;
        }
        /* The source was upgraded first. It repeats the item, and this shard follows within moments. */
        if (machine->level < item_level(field.bytes)) {
            break;
        }
        if (correction != machine->correction.number) { /* Likewise, one of the two has corrected its time. */
            break;
        }
        wp_arena_reset(&machine->arena);
        int error = item_receive(machine, peer, sequence++, field.bytes, result);
        if (error) {
            return error;
        }
    }
    result->transfer.watermark = peer->taken;
    return WP_OK;
}

const struct wp_command_kind wp_command_transfer_in = {NULL, apply_transfer_in, 1, 0};
