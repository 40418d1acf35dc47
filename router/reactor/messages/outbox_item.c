#include "router/reactor/messages/outbox_item.h"

#include "proto/schema.h"
#include "proto/wire.h"

/* Field numbers in command.proto and envelope.proto. */
enum { ITEM_TEAM = 1 };
enum { ITEM_SIGNAL = 3, ITEM_SIGNAL_3 = 4, ITEM_SIGNAL_4 = 6, ITEM_SIGNAL_5 = 8, ITEM_SIGNAL_6 = 9 };
enum { TEAM_ENVELOPE = 1, TEAM_RECIPIENTS = 4 };
enum { ENVELOPE_HEADER = 1, HEADER_LANE = 6 };

/* All zero if the message has no such field. */
static struct wp_wire_field field_find(struct wp_slice message, uint32_t number)
{
    struct wp_wire_field field = {0};
    while (message.size > 0 && wp_wire_next(&message, &field) > 0) {
        if (field.number == number) {
            return field;
        }
    }
    return (struct wp_wire_field){0};
}

uint32_t wp_outbox_item_copies(struct wp_slice item)
{
    struct wp_slice team = field_find(item, ITEM_TEAM).bytes;
    struct wp_wire_field field;
    uint32_t copies = 0;
    while (team.size > 0 && wp_wire_next(&team, &field) > 0) {
        copies += field.number == TEAM_RECIPIENTS;
    }
    return copies;
}

bool wp_outbox_item_stat(struct wp_slice item)
{
    struct wp_slice envelope = field_find(field_find(item, ITEM_TEAM).bytes, TEAM_ENVELOPE).bytes;
    struct wp_slice header = field_find(envelope, ENVELOPE_HEADER).bytes;
    return field_find(header, HEADER_LANE).value == WP__LANE__STAT ||
           field_find(item, ITEM_SIGNAL).number != 0 || field_find(item, ITEM_SIGNAL_3).number != 0 ||
           field_find(item, ITEM_SIGNAL_4).number != 0 || field_find(item, ITEM_SIGNAL_5).number != 0 ||
           field_find(item, ITEM_SIGNAL_6).number != 0;
}
