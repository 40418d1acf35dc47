/* What the session machine does for persons' devices: words of refusals, questions, sealed messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "gateway/mqtt/session.h"
#include "proto/crypto/certificate.h"

struct fixture {
    struct wp_session session;
    struct wp_session_turn turn;
    struct wp_session_effect effect;
    struct wp_arena arena, decoded;
    struct wp_buffer out, in, taken;
};

static const struct wp_session_policy policy = {.receive_maximum = 40,
    .window = 64,
    .body_bytes_max = 100000,
    .packet_bytes_max = 300000,
    .connect_timeout_ms = 5000};

static struct wp_slice slice_of(const char *text)
{
    return wp_slice(text, strlen(text));
}

static int setup(void **state)
{
    static const uint8_t random[16] = {1};
    struct fixture *fixture = calloc(1, sizeof *fixture);
    wp_arena_init(&fixture->arena, 1u << 20);
    wp_arena_init(&fixture->decoded, 1u << 20);
    fixture->turn = (struct wp_session_turn){.now_ms = 1000,
        .now_us = 1000000,
        .cluster_ms = 1700000000000u,
        .random = random,
        .arena = &fixture->arena,
        .out = &fixture->out};
    wp_session_init(&fixture->session, &policy, 1000);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    wp_session_fini(&fixture->session);
    wp_arena_fini(&fixture->arena);
    wp_arena_fini(&fixture->decoded);
    wp_buffer_free(&fixture->out);
    wp_buffer_free(&fixture->in);
    wp_buffer_free(&fixture->taken);
    free(fixture);
    return 0;
}

static void give(struct fixture *fixture, const struct wp_mqtt_packet *packet, enum wp_mqtt_version version)
{
    fixture->in.size = 0;
    wp_arena_reset(&fixture->arena);
    assert_int_equal(wp_mqtt_encode(packet, version, &fixture->in), WP_OK);
    assert_int_equal(wp_session_input(&fixture->session, &fixture->turn,
                         wp_slice(fixture->in.data, fixture->in.size), &fixture->effect),
        fixture->in.size);
}

static struct wp_mqtt_packet expect(struct fixture *fixture, enum wp_mqtt_type type)
{
    struct wp_mqtt_packet packet;
    uint32_t size;
    uint8_t code;
    assert_int_equal(wp_mqtt_frame(wp_slice(fixture->out.data, fixture->out.size), UINT32_MAX, &size), 1);
    fixture->taken.size = 0;
    assert_int_equal(wp_buffer_append(&fixture->taken, fixture->out.data, size), WP_OK);
    wp_buffer_consume(&fixture->out, size);
    wp_arena_reset(&fixture->decoded);
    assert_int_equal(wp_mqtt_decode(wp_slice(fixture->taken.data, size), fixture->session.version,
                         &fixture->decoded, &packet, &code),
        WP_OK);
    assert_int_equal(packet.type, type);
    return packet;
}

/* Whether the packet has this user property with this value; NULL: whether it lacks it. */
static bool has(const struct wp_mqtt_packet *packet, const char *name, const char *value)
{
    for (uint32_t i = 0; i < packet->properties.user_count; i++) {
        if (wp_slice_equal(packet->properties.user[i].name, slice_of(name))) {
            return value && wp_slice_equal(packet->properties.user[i].value, slice_of(value));
        }
    }
    return !value;
}

static void connect_give(struct fixture *fixture, enum wp_mqtt_version version, struct wp_slice password)
{
    struct wp_mqtt_packet packet = {.type = WP_MQTT_CONNECT,
        .connect = {.version = version,
            .clean_start = true,
            .client_id = slice_of("c"),
            .has_username = true,
            .has_password = true,
            .username = slice_of("anna/phone"),
            .password = password}};
    wp_session_fini(&fixture->session);
    wp_session_init(&fixture->session, &policy, 1000);
    fixture->out.size = 0;
    give(fixture, &packet, version);
}

static void attach_answer(struct fixture *fixture, int error, uint64_t time_ms)
{
    Wp__AttachReply reply = WP__ATTACH_REPLY__INIT;
    reply.error = error;
    reply.epoch = 9;
    reply.time_ms = time_ms;
    wp_session_attached(&fixture->session, &fixture->turn, &reply);
}

static void go_live(struct fixture *fixture, enum wp_mqtt_version version)
{
    connect_give(fixture, version, slice_of("secret"));
    attach_answer(fixture, WP_OK, 0);
    assert_int_equal(expect(fixture, WP_MQTT_CONNACK).connack.code, 0);
}

static void test_a_refused_connect_says_the_word_and_the_time(void **state)
{
    struct fixture *fixture = *state;
    static const struct {
        int error;
        const char *slug;
        uint8_t code, code_311;
    } rows[] = {{WP_E_CLOCK, "clock", 0x87, 5}, {WP_E_AUTH, "bad-credentials", 0x86, 4},
        {WP_E_LOCKED, "locked", 0x8A, 5}, {WP_E_WIPED, "wiped", 0x8A, 5},
        {WP_E_LINK_USED, "link-used", 0x87, 5}, {WP_E_LINK_EXPIRED, "link-expired", 0x87, 5},
        {WP_E_EXISTS, "exists", 0x87, 5}, {WP_E_VERSION, "version", 0x87, 5}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        connect_give(fixture, WP_MQTT_5, slice_of("t1.token"));
        attach_answer(fixture, rows[i].error, 1800000000123u);
        struct wp_mqtt_packet answer = expect(fixture, WP_MQTT_CONNACK);
        assert_int_equal(answer.connack.code, rows[i].code);
        assert_true(has(&answer, "wp-error", rows[i].slug));
        assert_true(has(&answer, "wp-time", "1800000000123"));
        connect_give(fixture, WP_MQTT_311, slice_of("t1.token"));
        attach_answer(fixture, rows[i].error, 1800000000123u);
        assert_int_equal(expect(fixture, WP_MQTT_CONNACK).connack.code, rows[i].code_311);
    }
}

static void test_an_enrolment_fits_into_the_password(void **state)
{
    struct fixture *fixture = *state;
    static uint8_t password[2049];
    memset(password, 'A', sizeof password);
    connect_give(fixture, WP_MQTT_5, wp_slice(password, 2048));
    assert_int_equal(fixture->effect.kind, WP_SESSION_ATTACH);
    assert_int_equal(fixture->effect.attach.secret.size, 2048);
    attach_answer(fixture, WP_OK, 1800000000123u);
    struct wp_mqtt_packet answer = expect(fixture, WP_MQTT_CONNACK);
    assert_true(has(&answer, "wp-time", "1800000000123"));
    assert_true(has(&answer, "wp-error", NULL));
    connect_give(fixture, WP_MQTT_5, wp_slice(password, 2049));
    assert_int_equal(expect(fixture, WP_MQTT_CONNACK).connack.code, WP_MQTT_RC_BAD_CREDENTIALS);
}

static void test_a_lock_ends_the_connection_with_its_word(void **state)
{
    struct fixture *fixture = *state;
    go_live(fixture, WP_MQTT_5);
    wp_session_close(&fixture->session, &fixture->turn, WP_E_LOCKED, NULL);
    struct wp_mqtt_packet end = expect(fixture, WP_MQTT_DISCONNECT);
    assert_int_equal(end.disconnect.code, WP_MQTT_RC_ADMINISTRATIVE);
    assert_true(has(&end, "wp-error", "locked"));
}

static struct wp_mqtt_packet question_packet(uint16_t id, const char *topic)
{
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.qos = 1, .id = id, .topic = slice_of(topic), .payload = slice_of("who")}};
    packet.properties.correlation_data = slice_of("n1");
    packet.properties.present = 1u << WP_MQTT_P_CORRELATION_DATA;
    return packet;
}

static void test_a_question_and_its_answer(void **state)
{
    struct fixture *fixture = *state;
    go_live(fixture, WP_MQTT_5);
    struct wp_mqtt_packet question = question_packet(5, "wp/v1/rpc/devices");
    give(fixture, &question, WP_MQTT_5);
    assert_int_equal(fixture->effect.kind, WP_SESSION_ASK);
    assert_true(wp_slice_equal(fixture->effect.ask.method, slice_of("devices")));
    assert_true(wp_slice_equal(fixture->effect.ask.question, slice_of("who")));
    assert_int_equal(fixture->out.size, 0);
    wp_session_submitted(&fixture->session, &fixture->turn, fixture->effect.ask.publish, WP_OK, 0);
    struct wp_mqtt_packet ack = expect(fixture, WP_MQTT_PUBACK);
    assert_int_equal(ack.ack.id, 5);
    assert_int_equal(ack.ack.code, 0);

    wp_session_answer(&fixture->session, &fixture->turn, "devices", slice_of("n1"), WP_OK, slice_of("these"));
    struct wp_mqtt_packet answer = expect(fixture, WP_MQTT_PUBLISH);
    assert_int_equal(answer.publish.qos, 0);
    assert_true(wp_slice_equal(answer.publish.topic, slice_of("wp/v1/reply/devices")));
    assert_true(wp_slice_equal(answer.publish.payload, slice_of("these")));
    assert_true(wp_slice_equal(answer.properties.correlation_data, slice_of("n1")));
    assert_true(has(&answer, "wp-error", NULL));

    wp_session_answer(&fixture->session, &fixture->turn, "team", slice_of("n2"), WP_E_DENIED, slice_of("x"));
    answer = expect(fixture, WP_MQTT_PUBLISH);
    assert_int_equal(answer.publish.payload.size, 0);
    assert_true(has(&answer, "wp-error", "denied"));

    fixture->session.packet_bytes_max = 80; /* of the client */
    static const uint8_t large[100];
    wp_session_answer(&fixture->session, &fixture->turn, "team", slice_of("n3"), WP_OK, wp_slice(large, 100));
    answer = expect(fixture, WP_MQTT_PUBLISH);
    assert_true(has(&answer, "wp-error", "too-large"));
}

static void test_questions_that_are_none(void **state)
{
    struct fixture *fixture = *state;
    go_live(fixture, WP_MQTT_5);
    struct wp_mqtt_packet question = question_packet(1, "wp/v1/rpc/devices");
    question.properties.present = 0;
    give(fixture, &question, WP_MQTT_5);
    assert_int_equal(fixture->effect.kind, WP_SESSION_NOTHING);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.code, WP_MQTT_RC_PAYLOAD_INVALID);
    question = question_packet(2, "wp/v1/rpc/devices");
    question.properties.response_topic = slice_of("elsewhere");
    question.properties.present |= 1u << WP_MQTT_P_RESPONSE_TOPIC;
    give(fixture, &question, WP_MQTT_5);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.code, WP_MQTT_RC_PAYLOAD_INVALID);
    question = question_packet(3, "wp/v1/to/berta"); /* Correlation Data is for questions */
    give(fixture, &question, WP_MQTT_5);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.code, WP_MQTT_RC_PAYLOAD_INVALID);
    go_live(fixture, WP_MQTT_311);
    question = question_packet(4, "wp/v1/rpc/devices");
    give(fixture, &question, WP_MQTT_311);
    assert_int_equal(fixture->session.state, WP_SESSION_CLOSED);
}

/* `count` key parts of `size` bytes, for anna's devices, and a body. */
static void sealed_pack(size_t count, size_t size, size_t body_size, struct wp_buffer *out)
{
    static char names[300][32];
    static uint8_t bytes[120000];
    static Wp__KeyPart parts[300], *rows[300];
    Wp__Signed grant = WP__SIGNED__INIT;
    Wp__Chain chain = WP__CHAIN__INIT;
    Wp__Sealed sealed = WP__SEALED__INIT;
    for (size_t i = 0; i < count; i++) {
        wp__key_part__init(&parts[i]);
        snprintf(names[i], sizeof names[i], "berta/d%zu", i);
        parts[i].device = names[i];
        parts[i].part = (ProtobufCBinaryData){size, bytes};
        parts[i].key_id = i;
        rows[i] = &parts[i];
    }
    grant.body = (ProtobufCBinaryData){200, bytes};
    chain.grant = &grant;
    sealed.parts = rows;
    sealed.n_parts = count;
    sealed.body = (ProtobufCBinaryData){body_size, bytes};
    sealed.sender = &chain;
    out->size = 0;
    assert_non_null(wp_buffer_reserve(out, wp__sealed__get_packed_size(&sealed)));
    out->size = wp__sealed__pack(&sealed, out->data);
}

static void sealed_give(struct fixture *fixture, struct wp_slice payload)
{
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.qos = 1, .id = 1, .topic = slice_of("wp/v1/to/berta"), .payload = payload}};
    packet.properties.content_type = slice_of("application/wardpost-sealed");
    packet.properties.present = 1u << WP_MQTT_P_CONTENT_TYPE;
    give(fixture, &packet, WP_MQTT_5);
}

static void test_a_sealed_message_is_taken_apart(void **state)
{
    struct fixture *fixture = *state;
    struct wp_buffer payload = WP_BUFFER_INIT;
    go_live(fixture, WP_MQTT_5);
    sealed_pack(256, 512, 100000, &payload); /* the most there may be */
    sealed_give(fixture, wp_slice(payload.data, payload.size));
    assert_int_equal(fixture->effect.kind, WP_SESSION_SUBMIT);
    const Wp__Envelope *envelope = fixture->effect.submit.envelope;
    assert_int_equal(envelope->header->sealing, WP__SEALING__DEVICE);
    assert_string_equal(envelope->header->content_type, "");
    assert_int_equal(envelope->n_key_parts, 256);
    assert_string_equal(envelope->key_parts[255]->device, "berta/d255");
    assert_int_equal(envelope->body.len, 100000);
    assert_true(envelope->sender_chain.len > 200);

    static const struct {
        size_t parts, part_size, body_size;
        uint8_t code;
        const char *slug;
    } rows[] = {{257, 10, 10, 0x99, "invalid"}, {1, 513, 10, 0x99, "invalid"},
        {1, 10, 100001, 0x99, "body-too-large"}};
    for (size_t i = 0; i < 3; i++) {
        go_live(fixture, WP_MQTT_5);
        sealed_pack(rows[i].parts, rows[i].part_size, rows[i].body_size, &payload);
        sealed_give(fixture, wp_slice(payload.data, payload.size));
        struct wp_mqtt_packet ack = expect(fixture, WP_MQTT_PUBACK);
        assert_int_equal(ack.ack.code, rows[i].code);
        assert_true(has(&ack, "wp-error", rows[i].slug));
    }
    go_live(fixture, WP_MQTT_5);
    sealed_give(fixture, slice_of("plain text"));
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.code, 0x99);
    wp_buffer_free(&payload);
}

/* Returns the number of the publish. */
static uint64_t letter_give(struct fixture *fixture, uint16_t id, const char *topic, bool quiet)
{
    uint8_t body[8] = {0}, packed[32];
    Wp__Sealed sealed = WP__SEALED__INIT;
    sealed.body = (ProtobufCBinaryData){sizeof body, body};
    sealed.quiet = quiet;
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.qos = 1,
            .id = id,
            .topic = slice_of(topic),
            .payload = wp_slice(packed, wp__sealed__pack(&sealed, packed))}};
    packet.properties.content_type = slice_of("application/wardpost-sealed");
    packet.properties.present = 1u << WP_MQTT_P_CONTENT_TYPE;
    give(fixture, &packet, WP_MQTT_5);
    assert_int_equal(fixture->effect.kind, WP_SESSION_SUBMIT);
    return fixture->effect.submit.publish;
}

static void accept_give(struct fixture *fixture, uint64_t publish)
{
    wp_session_submitted(&fixture->session, &fixture->turn, publish, WP_OK, 1);
}

static void test_no_puback_waits_for_a_quiet_message(void **state)
{
    struct fixture *fixture = *state;
    go_live(fixture, WP_MQTT_5);
    uint64_t mark = letter_give(fixture, 1, "wp/v1/to/carl", true);
    uint64_t first = letter_give(fixture, 2, "wp/v1/to/berta", false);
    accept_give(fixture, letter_give(fixture, 3, "wp/v1/to/dora", false));
    assert_int_equal(fixture->out.size, 0); /* The others keep their order. */
    accept_give(fixture, first);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.id, 2);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.id, 3);

    /* What has passed holds neither its identifier nor a place in the window. */
    for (uint32_t passed = 2; passed < policy.receive_maximum; passed++) {
        accept_give(fixture, letter_give(fixture, 2, "wp/v1/to/berta", false));
        assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.id, 2);
    }
    accept_give(fixture, letter_give(fixture, 2, "wp/v1/to/berta", false));
    assert_int_equal(fixture->out.size, 0); /* The ring is bounded. */
    accept_give(fixture, mark);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.id, 1);
    assert_int_equal(expect(fixture, WP_MQTT_PUBACK).ack.id, 2);
    assert_int_equal(fixture->out.size + fixture->session.publish_count, 0);
}

/* Only integrations may write plain text to a team. */
static void test_a_person_encrypts_what_goes_to_a_team(void **state)
{
    struct fixture *fixture = *state;
    struct wp_buffer token = WP_BUFFER_INIT;
    struct wp_sign_key key;
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.qos = 1, .id = 1, .topic = slice_of("wp/v1/team/icu"), .payload = slice_of("hello")}};
    wp_sign_key_make(&key);
    assert_int_equal(wp_token_write(&key, 7, "anna", "phone", 1800000000000u, WP_OK, &token), WP_OK);
    connect_give(fixture, WP_MQTT_5, wp_slice(token.data, token.size));
    attach_answer(fixture, WP_OK, 0);
    expect(fixture, WP_MQTT_CONNACK);
    give(fixture, &packet, WP_MQTT_5);
    struct wp_mqtt_packet refused = expect(fixture, WP_MQTT_PUBACK);
    assert_int_equal(refused.ack.code, 0x99);
    assert_true(has(&refused, "wp-error", "not-sealed"));
    go_live(fixture, WP_MQTT_5);
    give(fixture, &packet, WP_MQTT_5);
    assert_int_equal(fixture->effect.kind, WP_SESSION_SUBMIT);
    wp_buffer_free(&token);
}

/* The device gets its own part and no other. */
static void test_a_sealed_message_is_put_together(void **state)
{
    struct fixture *fixture = *state;
    static const struct {
        Wp__Sealing sealing;
        const char *word, *device;
        size_t parts;
    } rows[] = {{WP__SEALING__DEVICE, "device", "d2", 1}, {WP__SEALING__GATEWAY, "gateway", "d1", 1},
        {WP__SEALING__DEVICE, "device", "d7", 0}};
    struct wp_buffer payload = WP_BUFFER_INIT, envelope = WP_BUFFER_INIT;
    sealed_pack(3, 100, 300, &payload);
    go_live(fixture, WP_MQTT_5);
    sealed_give(fixture, wp_slice(payload.data, payload.size));
    const Wp__Envelope *sent = fixture->effect.submit.envelope;
    assert_non_null(wp_buffer_reserve(&envelope, wp__envelope__get_packed_size(sent)));
    envelope.size = wp__envelope__pack(sent, envelope.data);
    for (size_t i = 0; i < 3; i++) {
        go_live(fixture, WP_MQTT_5);
        strcpy(fixture->session.user, "berta");
        strcpy(fixture->session.device, rows[i].device);
        Wp__Envelope *delivered = wp__envelope__unpack(NULL, envelope.size, envelope.data);
        Wp__Deliver deliver = WP__DELIVER__INIT;
        delivered->header->sealing = rows[i].sealing;
        deliver.sequence = 1;
        assert_int_equal(
            wp_session_deliver(&fixture->session, &fixture->turn, &deliver, delivered, 5000), WP_OK);
        struct wp_mqtt_packet packet = expect(fixture, WP_MQTT_PUBLISH);
        assert_true(has(&packet, "wp-sealing", rows[i].word));
        assert_true(wp_slice_equal(packet.properties.content_type, slice_of("application/wardpost-sealed")));
        Wp__Sealed *sealed =
            wp__sealed__unpack(NULL, packet.publish.payload.size, packet.publish.payload.data);
        assert_non_null(sealed);
        assert_int_equal(sealed->n_parts, rows[i].parts);
        if (rows[i].parts) {
            assert_string_equal(sealed->parts[0]->device + strlen("berta/"), rows[i].device);
        }
        assert_int_equal(sealed->body.len, 300);
        assert_int_equal(sealed->sender->grant->body.len, 200);
        wp__sealed__free_unpacked(sealed, NULL);
        wp__envelope__free_unpacked(delivered, NULL);
    }
    wp_buffer_free(&payload);
    wp_buffer_free(&envelope);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_a_refused_connect_says_the_word_and_the_time),
        T(test_an_enrolment_fits_into_the_password),
        T(test_a_lock_ends_the_connection_with_its_word),
        T(test_a_question_and_its_answer),
        T(test_questions_that_are_none),
        T(test_a_person_encrypts_what_goes_to_a_team),
        T(test_a_sealed_message_is_taken_apart),
        T(test_no_puback_waits_for_a_quiet_message),
        T(test_a_sealed_message_is_put_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
