/* Persons' devices through a whole gateway: their questions, and what is sealed for them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "tests/support/secure_fixture.h"
#include "tests/unit/gateway/gateway_rig.h"

static struct wp_slice slice_of(const char *text)
{
    return wp_slice(text, strlen(text));
}

/* Asks about `user`; the question's bytes are in `packed`. */
static void ask(struct rig_client *client, uint16_t id, const char *topic, const char *user,
    uint8_t packed[100], size_t *ret_size)
{
    Wp__DevicesAsk question = WP__DEVICES_ASK__INIT;
    question.user = (char *)(uintptr_t)user;
    *ret_size = wp__devices_ask__pack(&question, packed);
    struct wp_mqtt_packet packet = rig_publish_packet(topic, id, "");
    packet.publish.payload = wp_slice(packed, *ret_size);
    packet.properties.correlation_data = slice_of("no. 1");
    packet.properties.present = 1u << WP_MQTT_P_CORRELATION_DATA;
    rig_client_send(client, &packet);
}

static void test_questions_go_to_who_knows(void **state)
{
    (void)state;
    static const char *const users[] = {"berta", "cyd", "dora", "emil", "anna"};
    struct rig *rig = rig_create(&(struct rig_options){0});
    struct rig_client *anna = rig_person_attach(rig, "anna/phone", WP_FEATURE_LEVEL_MAX);
    rig->router.echoes = true;
    uint8_t packed[100];
    size_t size;
    for (uint16_t i = 0; i < 5; i++) { /* the rig checks the shard */
        ask(anna, (uint16_t)(i + 1), "wp/v1/rpc/devices", users[i], packed, &size);
        struct wp_mqtt_packet ack = rig_client_expect(anna, WP_MQTT_PUBACK);
        assert_int_equal(ack.ack.id, i + 1);
        assert_int_equal(ack.ack.code, 0);
        struct wp_mqtt_packet answer = rig_client_expect(anna, WP_MQTT_PUBLISH);
        assert_true(wp_slice_equal(answer.publish.topic, slice_of("wp/v1/reply/devices")));
        assert_true(wp_slice_equal(answer.publish.payload, wp_slice(packed, size)));
        assert_true(wp_slice_equal(answer.properties.correlation_data, slice_of("no. 1")));
    }
    static const struct {
        const char *topic, *user;
        uint8_t code;
    } refused[] = {{"wp/v1/rpc/gossip", "berta", 0x90}, {"wp/v1/rpc/", "berta", 0x90},
        {"wp/v1/rpc/devices", "No Name", 0x99}};
    for (size_t i = 0; i < 3; i++) {
        ask(anna, 9, refused[i].topic, refused[i].user, packed, &size);
        assert_int_equal(rig_client_expect(anna, WP_MQTT_PUBACK).ack.code, refused[i].code);
    }
    assert_int_equal(rig->router.ask_count, 5);
    rig_client_close(&anna);
    rig_destroy(&rig);
}

static void expect_error(const struct wp_mqtt_packet *packet, int error)
{
    assert_true(packet->properties.user_count > 0);
    assert_true(wp_slice_equal(packet->properties.user[0].value, slice_of(wp_error_slug(error))));
}

static void expect_refusals(struct rig_client *client, int given, int relayed)
{
    uint8_t packed[100];
    size_t size;
    client->rig->router.ask_answer = client->rig->router.answer = given;
    ask(client, 1, "wp/v1/rpc/devices", "berta", packed, &size);
    rig_client_expect(client, WP_MQTT_PUBACK);
    struct wp_mqtt_packet packet = rig_client_expect(client, WP_MQTT_PUBLISH);
    expect_error(&packet, relayed);
    packet = rig_publish_packet("wp/v1/to/berta", 2, "bed 4");
    rig_client_send(client, &packet);
    packet = rig_client_expect(client, WP_MQTT_PUBACK);
    expect_error(&packet, relayed);
}

/* The router may have come back with an empty disk. */
static void test_nobody_is_unknown_until_the_session_has_resumed(void **state)
{
    (void)state;
    struct rig *rig = rig_create(&(struct rig_options){0});
    struct rig_client *anna = rig_client_attach(rig, WP_MQTT_5, "anna/phone");
    rig_router_stop(rig);
    rig->router.hold_attach = true;
    rig_router_start(rig);
    RIG_UNTIL(rig, rig->router.held_attach);
    expect_refusals(anna, WP_E_UNKNOWN_RECIPIENT, WP_E_UNAVAILABLE);
    expect_refusals(anna, WP_E_AUTH, WP_E_UNAVAILABLE);
    expect_refusals(anna, WP_E_LOCKED, WP_E_UNAVAILABLE);
    expect_refusals(anna, WP_E_DENIED, WP_E_DENIED);
    rig_attach_release(rig);
    expect_refusals(anna, WP_E_UNKNOWN_RECIPIENT, WP_E_UNKNOWN_RECIPIENT);
    rig_client_close(&anna);
    rig_destroy(&rig);
}

/* A router that cannot say, one that is gone, and one that says nothing: asked again, or told in the end. */
static void test_questions_survive_a_router_restart(void **state)
{
    (void)state;
    struct rig *rig = rig_create(&(struct rig_options){0});
    struct rig_client *anna = rig_person_attach(rig, "anna/phone", WP_FEATURE_LEVEL_MAX);
    rig->router.echoes = true;
    uint8_t packed[100];
    size_t size;
    rig->router.ask_answer = WP_E_UNAVAILABLE;
    ask(anna, 1, "wp/v1/rpc/devices", "berta", packed, &size);
    rig_client_expect(anna, WP_MQTT_PUBACK);
    assert_true(rig_client_expect(anna, WP_MQTT_PUBLISH).publish.payload.size == size);
    assert_int_equal(rig->router.ask_count, 2);

    rig->router.silent = true;
    ask(anna, 2, "wp/v1/rpc/devices", "berta", packed, &size);
    rig_client_expect(anna, WP_MQTT_PUBACK);
    RIG_UNTIL(rig, rig->router.ask_count == 3);
    rig_router_stop(rig);
    rig->router.silent = false;
    rig_router_start(rig);
    assert_true(rig_client_expect(anna, WP_MQTT_PUBLISH).publish.payload.size == size);

    rig->router.silent = true;
    uint64_t start = rig_now_ms();
    for (uint16_t i = 0; i < 33; i++) {
        ask(anna, (uint16_t)(3 + i), "wp/v1/rpc/devices", "berta", packed, &size);
        assert_int_equal(rig_client_expect(anna, WP_MQTT_PUBACK).ack.code, i < 32 ? 0 : 0x97);
    }
    struct wp_mqtt_packet answer = rig_client_expect(anna, WP_MQTT_PUBLISH);
    assert_true(rig_now_ms() - start >= 4900);
    assert_int_equal(answer.publish.payload.size, 0);
    assert_int_equal(answer.properties.user_count, 1);
    assert_true(wp_slice_equal(answer.properties.user[0].value, slice_of("unavailable")));
    rig_client_close(&anna); /* with questions open */
    rig_destroy(&rig);
}

/* The first message is refused for its plain body and goes again in its place; the next is sealed at once. */
static void test_what_an_integration_sends_is_sealed(void **state)
{
    (void)state;
    struct hospital hospital;
    struct device device;
    uint8_t packed[4096];
    hospital_make(&hospital);
    device_make(&device, &hospital, "berta", "phone");
    Wp__DeviceKeys keys = WP__DEVICE_KEYS__INIT, *rows[] = {&keys};
    Wp__Devices devices = WP__DEVICES__INIT;
    keys.chain = &device.chain;
    devices.person = true;
    devices.devices = rows;
    devices.n_devices = 1;
    assert_true(wp__devices__get_packed_size(&devices) <= sizeof packed);

    struct rig *rig = rig_create(&(struct rig_options){0});
    rig->router.devices = wp_slice(packed, wp__devices__pack(&devices, packed));
    for (unsigned i = 0; i < 2; i++) {
        enum wp_mqtt_version version = i == 0 ? WP_MQTT_311 : WP_MQTT_5;
        struct rig_client *pump = rig_client_attach(rig, version, "pump/1");
        uint32_t before = rig->router.submit_count;
        for (uint16_t id = 1; id <= 3; id++) {
            struct wp_mqtt_packet publish = rig_publish_packet("wp/v1/to/berta", id, "bed 4 calls");
            rig_client_send(pump, &publish);
        }
        for (uint16_t id = 1; id <= 3; id++) {
            struct wp_mqtt_packet ack = rig_client_expect(pump, WP_MQTT_PUBACK);
            assert_int_equal(ack.ack.id, id);
            assert_int_equal(ack.ack.code, 0);
        }
        const struct rig_submit *last = &rig->router.submits[rig->router.submit_count - 1];
        assert_int_equal(last->sealing, WP__SEALING__GATEWAY);
        assert_int_equal(last->key_parts, 1);
        assert_int_equal(last->sequence, 3);
        assert_int_equal(
            rig->router.submits[before].sealing, i == 0 ? WP__SEALING__PLAIN : WP__SEALING__GATEWAY);
        rig_client_close(&pump);
    }
    rig_destroy(&rig);
    device_free(&device);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_questions_go_to_who_knows),
        cmocka_unit_test(test_questions_survive_a_router_restart),
        cmocka_unit_test(test_nobody_is_unknown_until_the_session_has_resumed),
        cmocka_unit_test(test_what_an_integration_sends_is_sealed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
