/* An integration's PUBLISHes after the end of its connection. tests/e2e/test_closing.py has each listener. */
#include <signal.h>
#include <string.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/metric.h"
#include "gateway/relay/drain.h"
#include "gateway/relay/gateway_internal.h"
#include "tests/support/test.h"
#include "tests/unit/gateway/gateway_rig.h"

#define RECEIVE_MAXIMUM 4U

static struct rig *rig;
static struct rig_client *client;
static struct wp_buffer bytes;
static uint64_t abandoned_before;

static int set_up(void **state)
{
    (void)state;
    (void)signal(SIGPIPE, SIG_IGN);
    rig = rig_create(&(struct rig_options){.policy.receive_maximum = RECEIVE_MAXIMUM});
    abandoned_before = wp_metric_get(WP_M_PUBLISHES_ABANDONED);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    if (client) {
        rig_client_close(&client);
    }
    wp_buffer_free(&bytes);
    rig_destroy(&rig);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static void add(struct wp_mqtt_packet packet)
{
    assert_int_equal(wp_mqtt_encode(&packet, client->version, &bytes), WP_OK);
}

/* One PUBLISH for each letter. */
static void publishes_add(const char *letters)
{
    for (const char *at = letters; *at; at++) {
        add(rig_publish_packet("wp/v1/to/bob", (uint16_t)*at, (char[]){*at, '\0'}));
    }
}

/* The gateway does not run meanwhile, so it finds all of it in one read. */
static void write_all(void)
{
    assert_int_equal(send(client->fd, bytes.data, bytes.size, 0), bytes.size);
    bytes.size = 0;
}

static void disconnect(void)
{
    add((struct wp_mqtt_packet){.type = WP_MQTT_DISCONNECT});
    write_all();
    rig_client_close(&client);
}

/* A refused message that is passed on shows as "!". */
static const char *submitted(void)
{
    static char letters[64];
    memset(letters, 0, sizeof letters);
    for (uint32_t i = 0; i < rig->router.submit_count; i++) {
        const struct rig_submit *submit = &rig->router.submits[i];
        letters[i] = (char)(submit->refusal ? '!' : submit->body_first);
    }
    return letters;
}

/* The shard holds its answers, so "abcd" is open and "ef" is unread. */
static void paused_client_make(enum wp_mqtt_version version)
{
    client = rig_client_attach(rig, version, "lab/script");
    rig->router.silent = true;
    publishes_add("abcdef");
    write_all();
    RIG_UNTIL(rig, rig->router.submit_count == RECEIVE_MAXIMUM);
}

static void open_answer(int error)
{
    rig->router.silent = false;
    for (uint32_t i = 0; i < RECEIVE_MAXIMUM; i++) {
        rig_answer(&rig->router, i, error);
    }
}

static void drain_await(void)
{
    RIG_UNTIL(rig, rig->gateway->client_count == 0);
}

static uint64_t abandoned(void)
{
    return wp_metric_get(WP_M_PUBLISHES_ABANDONED) - abandoned_before;
}

TEST(a_paused_sender_that_leaves_has_its_unread_publishes_submitted)
{
    paused_client_make(WP_MQTT_311);
    publishes_add("gh"); /* These stay in the socket. */
    disconnect();
    RIG_UNTIL(rig, wp_gateway_draining(rig->gateway) == 1 && rig->router.detach_count == 1);
    open_answer(WP_OK);
    drain_await();
    assert_string_equal(submitted(), "abcdefgh");
    assert_int_equal(abandoned(), 0);
}

TEST(a_takeover_or_a_timeout_loses_nothing)
{
    static const int errors[] = {WP_E_STALE_EPOCH, WP_E_TIMEOUT};
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        rig->router.submit_count = 0;
        paused_client_make(WP_MQTT_5);
        rig_kick(rig, "lab", errors[i]);
        rig_client_expect(client, WP_MQTT_DISCONNECT);
        open_answer(WP_OK);
        drain_await();
        assert_string_equal(submitted(), "abcdef");
        rig_client_close(&client);
    }
}

TEST(a_malformed_packet_ends_the_connection_but_not_the_publishes_before_it)
{
    paused_client_make(WP_MQTT_5);
    assert_int_equal(wp_buffer_append(&bytes, "\0\0", 2), WP_OK);
    write_all();
    rig_client_close(&client);
    open_answer(WP_OK);
    drain_await();
    assert_string_equal(submitted(), "abcdef");
    assert_int_equal(abandoned(), 0);
}

TEST(a_publish_whose_packet_identifier_is_in_use_is_submitted)
{
    client = rig_client_attach(rig, WP_MQTT_5, "lab/script");
    publishes_add("aab");
    write_all();
    assert_int_equal(
        rig_client_expect(client, WP_MQTT_DISCONNECT).disconnect.code, WP_MQTT_RC_PROTOCOL_ERROR);
    drain_await();
    assert_string_equal(submitted(), "aab");
}

TEST(a_removed_device_submits_nothing_more)
{
    paused_client_make(WP_MQTT_5);
    rig_kick(rig, "lab", WP_E_NOT_FOUND);
    drain_await();
    assert_string_equal(submitted(), "abcd");
    assert_int_equal(abandoned(), 6);
}

TEST(a_wrong_password_submits_nothing)
{
    client = rig_client_open(rig, WP_EDGE_MQTT, WP_MQTT_5);
    add(rig_connect_packet(WP_MQTT_5, "lab/script", "wrong"));
    publishes_add("a");
    disconnect();
    RIG_UNTIL(rig, abandoned() == 1);
    assert_string_equal(submitted(), "");
}

TEST(what_follows_a_refusal_in_3_1_1_is_left_to_a_sender_that_is_still_there)
{
    client = rig_client_attach(rig, WP_MQTT_311, "lab/script");
    add(rig_publish_packet("no/such/topic", 1, "x"));
    publishes_add("a");
    write_all();
    drain_await();
    assert_string_equal(submitted(), "!");
    rig_client_close(&client);

    client = rig_client_attach(rig, WP_MQTT_311, "lab/other");
    add(rig_publish_packet("no/such/topic", 1, "x"));
    publishes_add("b");
    disconnect();
    drain_await();
    assert_string_equal(submitted(), "!!b");
}

TEST(the_next_connection_attaches_after_the_earlier_one_has_finished)
{
    paused_client_make(WP_MQTT_5);
    disconnect();
    client = rig_client_open(rig, WP_EDGE_MQTT, WP_MQTT_5);
    add(rig_connect_packet(WP_MQTT_5, "lab/script", "secret"));
    publishes_add("z");
    write_all();
    RIG_UNTIL(rig, rig->gateway->waiting_first && wp_gateway_draining(rig->gateway) == 1);
    assert_int_equal(rig->router.attach_count, 1);
    open_answer(WP_OK);
    RIG_UNTIL(rig, rig->router.submit_count == 7);
    assert_string_equal(submitted(), "abcdefz");
}

TEST(a_drain_has_a_deadline)
{
    paused_client_make(WP_MQTT_5);
    disconnect();
    RIG_UNTIL(rig, wp_gateway_draining(rig->gateway) == 1);
    rig->gateway->slots[0].client->drain.deadline_ms -= WP_DRAIN_MS;
    drain_await();
    assert_int_equal(abandoned(), 6);
}

TEST(drains_have_a_common_limit_on_memory)
{
    paused_client_make(WP_MQTT_5);
    rig->gateway->drains.bytes = WP_DRAIN_BYTES_MAX;
    disconnect();
    drain_await();
    assert_int_equal(abandoned(), 6);
}

static int report_keep(void *context, const struct wp_refusal_report *report)
{
    *(uint32_t *)context = report->count;
    return WP_E_FULL;
}

/* How many lost messages the fallback is about to hear of. */
static uint32_t reported(void)
{
    uint32_t count = 0;
    wp_refusal_limit_report(
        rig->gateway->refusal_limit, report_keep, &count, wp_gateway_now_ms() + WP_REFUSED_REPORT_MS);
    return count;
}

TEST(the_fallback_hears_of_a_failure_unless_the_sender_will_retry)
{
    struct wp_mqtt_user_property id = {
        wp_text_slice("wp-id"), wp_text_slice("01900000-0000-7000-8000-000000000000")};
    static const struct {
        bool has_id, disconnects;
        int error;
        uint32_t count;
    } rows[] = {{true, false, WP_E_DISK_RESERVE, 0}, {true, true, WP_E_DISK_RESERVE, 1},
        {false, false, WP_E_DISK_RESERVE, 1}, {false, true, WP_E_STALE_EPOCH, 1}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        rig_destroy(&rig);
        set_up(NULL);
        client = rig_client_open(rig, WP_EDGE_MQTT, WP_MQTT_5);
        struct wp_mqtt_packet packet = rig_connect_packet(WP_MQTT_5, "lab/script", "secret");
        packet.connect.clean_start = true;
        rig_client_send(client, &packet);
        rig_client_expect(client, WP_MQTT_CONNACK);
        rig->router.silent = true;
        packet = rig_publish_packet("wp/v1/to/bob", 1, "a");
        if (rows[i].has_id) {
            packet.properties.user = &id;
            packet.properties.user_count = 1;
            packet.properties.present |= 1U << WP_MQTT_P_USER_PROPERTY;
        }
        add(packet);
        if (rows[i].disconnects) {
            disconnect();
        } else {
            write_all();
            rig_client_close(&client);
        }
        RIG_UNTIL(rig, rig->router.submit_count == 1 && wp_gateway_draining(rig->gateway) == 1);
        rig_answer(&rig->router, 0, rows[i].error);
        drain_await();
        assert_int_equal(abandoned(), 1);
        assert_int_equal(reported(), rows[i].count);
    }
}
