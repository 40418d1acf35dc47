/* Batches of receipts in a session: a PUBACK covers exactly the receipts that its PUBLISH held. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/metric.h"
#include "gateway/mqtt/batch.h"
#include "proto/receipt_batch.h"
#include "tests/support/test.h"
#include "tests/unit/gateway/gateway_rig.h"

static const struct wp_session_policy policy = {.receive_maximum = 8, .window = 8};
static struct wp_session session;
static struct wp_arena arena;
static struct wp_buffer payload, out;

static int set_up(void **state)
{
    (void)state;
    wp_arena_init(&arena, 1U << 20);
    wp_session_init(&session, &policy, 0);
    session.state = WP_SESSION_LIVE;
    session.version = WP_MQTT_5;
    session.receipt_batches = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    wp_session_fini(&session);
    wp_arena_fini(&arena);
    wp_buffer_free(&payload);
    wp_buffer_free(&out);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static Wp__Deliver batch_of(uint64_t first, uint64_t last)
{
    static const uint8_t id[16] = {1};
    Wp__Deliver deliver = WP__DELIVER__INIT;
    payload.size = 0;
    for (uint64_t sequence = first; sequence <= last; sequence++) {
        const struct wp_batched_receipt receipt = {sequence, id, wp_text_slice("bob"), 5};
        assert_int_equal(wp_receipt_batch_add(&payload, &receipt), WP_OK);
    }
    deliver.lane = WP__LANE__RECEIPT;
    deliver.sequence = last;
    deliver.batch = true;
    deliver.envelope = (ProtobufCBinaryData){payload.size, payload.data};
    return deliver;
}

static int admit(Wp__Deliver deliver)
{
    Wp__Deliver admitted;
    return wp_session_batch_admit(&session, 0, &deliver, true, &arena, &admitted);
}

static const char *joined(const uint64_t *sequences, size_t count)
{
    static char text[256];
    text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        snprintf(
            text + strlen(text), sizeof text - strlen(text), "%s%u", i ? "," : "", (unsigned)sequences[i]);
    }
    return text;
}

/* The receipts of the PUBLISH that the batch becomes, as the schema decodes them. */
static const char *deliver(uint64_t first, uint64_t last)
{
    Wp__Deliver batch = batch_of(first, last), admitted;
    struct wp_session_turn turn = {.arena = &arena, .out = &out};
    struct wp_mqtt_packet packet;
    Wp__ReceiptBatch *decoded;
    uint64_t sequences[16] = {0};
    uint8_t reason;
    out.size = 0;
    assert_int_equal(wp_session_batch_admit(&session, 0, &batch, true, &arena, &admitted), WP_OK);
    assert_int_equal(wp_session_deliver_batch(&session, &turn, &admitted), WP_OK);
    assert_int_equal(
        wp_mqtt_decode(wp_slice(out.data, out.size), WP_MQTT_5, &arena, &packet, &reason), WP_OK);
    assert_int_equal(wp_schema_decode(&wp__receipt_batch__descriptor, packet.publish.payload, &arena,
                         (ProtobufCMessage **)&decoded),
        WP_OK);
    for (size_t i = 0; i < decoded->n_receipts; i++) {
        assert_string_equal(decoded->receipts[i]->person, "bob");
        sequences[i] = decoded->receipts[i]->sequence;
    }
    assert_int_equal(packet.publish.id, wp_position_packet_id(WP__LANE__RECEIPT, admitted.sequence));
    return joined(sequences, decoded->n_receipts);
}

static int puback(uint64_t sequence)
{
    return wp_positions_acknowledge(
        &session.positions, wp_position_packet_id(WP__LANE__RECEIPT, sequence), 0);
}

static const char *listed(uint32_t (*list)(const struct wp_positions *, Wp__Lane, uint64_t *))
{
    uint64_t sequences[32];
    return joined(sequences, list(&session.positions, WP__LANE__RECEIPT, sequences));
}

TEST(a_puback_covers_its_batch_and_no_other)
{
    assert_string_equal(deliver(1, 3), "1,2,3");
    assert_int_equal(wp_positions_open(&session.positions, WP__LANE__RECEIPT, 4), WP_OK);
    assert_string_equal(deliver(5, 7), "5,6,7");
    assert_int_equal(puback(6), WP_E_NOT_FOUND);
    assert_int_equal(puback(7), WP_OK);
    assert_string_equal(listed(wp_positions_unsent_list), "5,6,7");
    assert_string_equal(listed(wp_positions_open_list), "1,2,3,4"); /* What a new leader is told. */
    assert_int_equal(puback(4), WP_OK);
    assert_string_equal(listed(wp_positions_open_list), "1,2,3");
}

TEST(a_batch_that_is_cut_differently_brings_only_what_is_new)
{
    assert_string_equal(deliver(1, 2), "1,2");
    assert_string_equal(deliver(5, 6), "5,6");
    assert_int_equal(puback(2), WP_OK);
    wp_positions_sent(&session.positions);

    assert_string_equal(deliver(1, 6), "3,4");
    assert_string_equal(listed(wp_positions_unsent_list), "1,2"); /* The router had not heard of these. */
    assert_int_equal(admit(batch_of(3, 5)), WP_E_EXISTS);
    assert_int_equal(puback(6), WP_OK);
    assert_string_equal(listed(wp_positions_open_list), "3,4");
}

TEST(a_batch_that_is_not_sent_is_skipped_whole)
{
    assert_int_equal(admit(batch_of(1, 2)), WP_OK);
    assert_int_equal(admit(batch_of(3, 5)), WP_OK);
    assert_int_equal(wp_positions_skip(&session.positions, WP__LANE__RECEIPT, 5), WP_OK);
    assert_string_equal(listed(wp_positions_skipped_list), "3,4,5");
    assert_string_equal(listed(wp_positions_open_list), "1,2");
}

TEST(a_window_of_batches_can_be_acknowledged_at_once)
{
    const uint64_t count = UINT64_C(2) * WP_POSITION_MEMORY_MAX;
    for (uint64_t last = WP_RECEIPT_BATCH_MAX; last <= count; last += WP_RECEIPT_BATCH_MAX) {
        assert_int_equal(admit(batch_of(last + 1 - WP_RECEIPT_BATCH_MAX, last)), WP_OK);
        assert_int_equal(puback(last), WP_OK);
    }
    assert_int_equal(session.positions.unsent, count);
    wp_positions_sent(&session.positions);
    assert_string_equal(deliver(count + 1, count + 2), "8193,8194");
    assert_int_equal(puback(count + 2), WP_OK);
    assert_int_equal(session.positions.acknowledged_count, WP_POSITION_MEMORY_MAX);
}

/* In a whole gateway, the batch overtakes the answer to the attachment. */
TEST(a_batch_that_is_held_back_arrives_and_is_acknowledged)
{
    struct rig *rig = rig_create(&(struct rig_options){0});
    struct rig_client *client = rig_client_open(rig, WP_EDGE_MQTT, WP_MQTT_5);
    struct wp_mqtt_user_property asks = {wp_text_slice("wp-receipts"), wp_text_slice("batches")};
    struct wp_mqtt_packet connect = rig_connect_packet(WP_MQTT_5, "anna/phone", "secret");
    connect.properties.present |= 1U << WP_MQTT_P_USER_PROPERTY;
    connect.properties.user = &asks;
    connect.properties.user_count = 1;
    rig->router.hold_attach = true;
    rig_client_send(client, &connect);
    RIG_UNTIL(rig, rig->router.held_attach);
    assert_true(rig->router.held_attach->receipt_batches);

    Wp__Deliver batch = batch_of(1, 3);
    batch.session = rig->router.held_attach->session;
    uint64_t held = wp_metric_get(WP_M_DELIVERIES_HELD);
    assert_int_equal(wp_link_send(rig->router.link, WP_LINK_ROUTINE, WP_FRAME_DELIVER, &batch.base), WP_OK);
    RIG_UNTIL(rig, wp_metric_get(WP_M_DELIVERIES_HELD) > held);
    rig_attach_release(rig);
    rig_client_expect(client, WP_MQTT_CONNACK);
    struct wp_mqtt_packet publish = rig_client_expect(client, WP_MQTT_PUBLISH);
    assert_true(wp_slice_equal(publish.publish.payload, wp_slice(payload.data, payload.size)));
    rig_client_send(
        client, &(struct wp_mqtt_packet){.type = WP_MQTT_PUBACK, .ack = {.id = publish.publish.id}});
    RIG_UNTIL(rig, rig->router.acked_count == 3);
    assert_string_equal(joined(rig->router.acked, 3), "1,2,3");
    rig_client_close(&client);
    rig_destroy(&rig);
}

TEST(a_malformed_or_unwanted_batch_opens_nothing)
{
    Wp__Deliver cut = batch_of(1, 3);
    cut.envelope.len--;
    assert_int_equal(admit(cut), WP_E_MALFORMED);
    Wp__Deliver misnamed = batch_of(1, 3);
    misnamed.sequence = 4;
    assert_int_equal(admit(misnamed), WP_E_MALFORMED);
    assert_int_equal(admit(batch_of(1, WP_RECEIPT_BATCH_MAX + 1)), WP_E_MALFORMED);
    session.receipt_batches = false;
    assert_int_equal(admit(batch_of(1, 3)), WP_E_MALFORMED);
    assert_string_equal(listed(wp_positions_open_list), "");
}

TEST(a_client_with_small_packets_gets_no_batches)
{
    struct wp_mqtt_user_property asks = {wp_text_slice("wp-receipts"), wp_text_slice("batches")};
    const struct wp_mqtt_properties properties = {.user = &asks, .user_count = 1};
    assert_false(wp_session_batches_asked(&session, &(struct wp_mqtt_properties){0}));
    assert_true(wp_session_batches_asked(&session, &properties));
    session.packet_bytes_max = 4096;
    assert_false(wp_session_batches_asked(&session, &properties));
}
