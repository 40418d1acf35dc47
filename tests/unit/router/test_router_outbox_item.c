/* What the reactor reads from packed items of the outbox agrees with their schema. */
#include "proto/schema.h"
#include "router/reactor/messages/outbox_item.h"
#include "tests/support/test.h"

static struct wp_slice packed(const Wp__OutboxItem *item)
{
    static uint8_t bytes[256];
    return wp_slice(bytes, wp__outbox_item__pack(item, bytes));
}

TEST(a_team_message_has_copies_and_a_lane)
{
    char name[] = "kim", *recipients[] = {name, name, name};
    uint8_t bytes[64];
    for (Wp__Lane lane = WP__LANE__ROUTINE; lane <= WP__LANE__STAT; lane++) {
        Wp__Header header = WP__HEADER__INIT;
        header.recipient = name;
        header.lane = lane;
        Wp__Envelope envelope = WP__ENVELOPE__INIT;
        envelope.header = &header;
        Wp__OutboxTeam team = WP__OUTBOX_TEAM__INIT;
        team.envelope = (ProtobufCBinaryData){wp__envelope__pack(&envelope, bytes), bytes};
        team.expires_ms = 1;
        team.recipients = recipients;
        team.n_recipients = 3;
        Wp__OutboxItem item = WP__OUTBOX_ITEM__INIT;
        item.team = &team;
        assert_int_equal(wp_outbox_item_copies(packed(&item)), 3);
        assert_int_equal(wp_outbox_item_stat(packed(&item)), lane == WP__LANE__STAT);
    }
}

TEST(signals_are_about_stat_and_receipts_are_not)
{
    uint8_t signal[] = {8, 1};
    Wp__OutboxItem items[] = {WP__OUTBOX_ITEM__INIT, WP__OUTBOX_ITEM__INIT, WP__OUTBOX_ITEM__INIT};
    Wp__OutboxReceipts receipts = WP__OUTBOX_RECEIPTS__INIT;
    items[0].receipts = &receipts;
    items[1].signal = items[2].signal_3 = (ProtobufCBinaryData){sizeof signal, signal};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(wp_outbox_item_copies(packed(&items[i])), 0);
        assert_int_equal(wp_outbox_item_stat(packed(&items[i])), i > 0);
    }
}
