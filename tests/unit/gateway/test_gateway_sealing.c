/* Sealing for senders without keys: what comes out is opened by each device of the person and by nobody else.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "base/error.h"
#include "gateway/mqtt/sealed.h"
#include "gateway/upstream/sealing.h"
#include "proto/crypto/letter.h"
#include "proto/crypto/mailbox.h"
#include "proto/frame.h"
#include "tests/support/secure_fixture.h"

struct fixture {
    struct wp_sealing *sealing;
    struct wp_arena arena;
    struct hospital hospital;
    struct device devices[2]; /* berta's phone and tablet */
    struct wp_buffer plain, told, sealed;
    const char *team; /* what is packed is the copy for a member of it */
    Wp__SignedMailboxKey *mailbox_key; /* Berta's; NULL: she has none. */
};

static const uint8_t id[WP_UUID_SIZE] = {1, 2, 3, 4, 5, 6, 0x70, 8, 0x80, 10, 11, 12, 13, 14, 15, 16};

static void message_pack(const ProtobufCMessage *message, struct wp_buffer *out)
{
    out->size = 0;
    uint8_t *p = wp_buffer_reserve(out, protobuf_c_message_get_packed_size(message));
    assert_non_null(p);
    out->size = protobuf_c_message_pack(message, p);
}

static void plain_pack(struct fixture *fixture, const char *recipient, const char *content_type,
    struct wp_slice body, bool to_team)
{
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    header.version = 1;
    header.message_id = (ProtobufCBinaryData){sizeof id, (uint8_t *)(uintptr_t)id};
    header.sender = (char *)(uintptr_t) "nurse-call";
    header.sender_device = (char *)(uintptr_t) "bed-4";
    header.recipient = (char *)(uintptr_t)recipient;
    header.content_type = (char *)(uintptr_t)content_type;
    header.received_ms = NOW_MS;
    header.to_team = to_team;
    header.team = (char *)(uintptr_t)(fixture->team ? fixture->team : "");
    header.utf8_payload = true;
    envelope.header = &header;
    envelope.body = (ProtobufCBinaryData){body.size, (uint8_t *)(uintptr_t)body.data};
    message_pack(&envelope.base, &fixture->plain);
}

/* The shard refuses what was packed last, with a list of `count` devices. */
static void tell(struct fixture *fixture, int error, size_t count)
{
    Wp__DeviceKeys keys[2] = {WP__DEVICE_KEYS__INIT, WP__DEVICE_KEYS__INIT}, *rows[2] = {&keys[0], &keys[1]};
    Wp__Devices devices = WP__DEVICES__INIT;
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    keys[0].chain = &fixture->devices[0].chain;
    keys[1].chain = &fixture->devices[1].chain;
    devices.person = true;
    devices.devices = rows;
    devices.n_devices = count;
    devices.mailbox_key = fixture->mailbox_key;
    message_pack(&devices.base, &fixture->told);
    reply.error = error;
    reply.devices = (ProtobufCBinaryData){count || fixture->mailbox_key ? fixture->told.size : 0, fixture->told.data};
    wp_sealing_told(fixture->sealing, wp_slice(fixture->plain.data, fixture->plain.size), &reply);
}

static int setup(void **state)
{
    static struct fixture fixture;
    assert_true(sodium_init() >= 0);
    memset(&fixture, 0, sizeof fixture);
    assert_int_equal(wp_sealing_create(&fixture.sealing), WP_OK);
    wp_arena_init(&fixture.arena, 1u << 22);
    hospital_make(&fixture.hospital);
    device_make(&fixture.devices[0], &fixture.hospital, "berta", "phone");
    device_make(&fixture.devices[1], &fixture.hospital, "berta", "tablet");
    *state = &fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    wp_sealing_destroy(&fixture->sealing);
    wp_arena_fini(&fixture->arena);
    device_free(&fixture->devices[0]);
    device_free(&fixture->devices[1]);
    wp_buffer_free(&fixture->plain);
    wp_buffer_free(&fixture->told);
    wp_buffer_free(&fixture->sealed);
    return 0;
}

static bool knows(const struct fixture *fixture, const char *user)
{
    return wp_sealing_find(fixture->sealing, wp_text_slice(user)) != NULL;
}

static int seal(struct fixture *fixture)
{
    struct wp_submit_list list;
    fixture->sealed.size = 0;
    return wp_sealing_seal(
        fixture->sealing, wp_slice(fixture->plain.data, fixture->plain.size), &fixture->sealed, &list);
}

/* As the device `number` opens it; NULL: it cannot. */
static Wp__Letter *open(struct fixture *fixture, unsigned number, const struct device *with)
{
    struct wp_letter_bound bound = {.sender = "nurse-call",
        .sender_device = "bed-4",
        .recipient = fixture->team ? fixture->team : "berta",
        .to_team = fixture->team != NULL};
    struct wp_buffer data = WP_BUFFER_INIT;
    ProtobufCMessage *message, *key;
    uint8_t content_key[WP_CONTENT_KEY_SIZE];
    char name[100];
    Wp__Letter *letter = NULL;
    memcpy(bound.id, id, sizeof id);
    wp_arena_reset(&fixture->arena);
    assert_int_equal(wp_schema_decode(&wp__envelope__descriptor,
                         wp_slice(fixture->sealed.data, fixture->sealed.size), &fixture->arena, &message),
        WP_OK);
    const Wp__Envelope *envelope = (Wp__Envelope *)message;
    assert_int_equal(wp_envelope_check(envelope), WP_OK);
    assert_int_equal(envelope->header->sealing, WP__SEALING__GATEWAY);
    assert_string_equal(envelope->header->content_type, "");
    assert_int_equal(envelope->n_key_parts, 2);
    const Wp__KeyPart *part = envelope->key_parts[number];
    snprintf(name, sizeof name, "berta/%s", fixture->devices[number].name);
    assert_string_equal(part->device, name);
    const ProtobufCBinaryData *certificate = &fixture->devices[number].chain.device->body;
    assert_true(part->key_id == wp_certificate_key_id(wp_slice(certificate->data, certificate->len)));
    assert_int_equal(wp_schema_decode(&wp__sealed_key__descriptor, wp_slice(part->part.data, part->part.len),
                         &fixture->arena, &key),
        WP_OK);
    assert_int_equal(wp_letter_bind(&bound, name, &data), WP_OK);
    if (wp_key_open_anonymous(
            &with->keys, wp_slice(data.data, data.size), (Wp__SealedKey *)key, content_key) == WP_OK) {
        assert_int_equal(wp_letter_open(&bound, content_key,
                             wp_slice(envelope->body.data, envelope->body.len), &fixture->arena, &letter),
            WP_OK);
    }
    wp_buffer_free(&data);
    return letter;
}

static void test_each_device_opens_it_and_no_other(void **state)
{
    struct fixture *fixture = *state;
    static const struct {
        const char *content_type, *told, *body, *text;
    } rows[] = {{"", "", "bed 4 calls", "bed 4 calls"}, {"text/html", "text/html", "<b>", "<b>"},
        {"text/plain; charset=ISO-8859-1", "", "250 \xb5g", "250 \xc2\xb5g"}};
    for (size_t i = 0; i < 3; i++) {
        plain_pack(
            fixture, "berta", rows[i].content_type, wp_slice(rows[i].body, strlen(rows[i].body)), false);
        tell(fixture, WP_E_NOT_SEALED, 2);
        assert_int_equal(seal(fixture), WP_OK);
        for (unsigned device = 0; device < 2; device++) {
            const Wp__Letter *letter = open(fixture, device, &fixture->devices[device]);
            assert_non_null(letter);
            assert_int_equal(letter->kind, WP__LETTER__KIND__TEXT);
            assert_true(wp_slice_equal(
                wp_slice(letter->text.data, letter->text.len), wp_slice(rows[i].text, strlen(rows[i].text))));
            assert_string_equal(letter->content_type, rows[i].told);
            assert_int_equal(letter->written_ms, NOW_MS);
            assert_null(open(fixture, device, &fixture->devices[1 - device]));
        }
    }
    /* None of the text is left outside. */
    assert_null(memmem(fixture->sealed.data, fixture->sealed.size, "250 ", 4));
    plain_pack(fixture, "berta", "", wp_slice("\xff\0\x01", 3), false);
    assert_int_equal(seal(fixture), WP_E_NOT_TEXT);
}

/* Devices see the team that it was sent to. One without devices gets a body that nobody can open. */
static void test_a_copy_for_a_member(void **state)
{
    struct fixture *fixture = *state;
    struct wp_slice body = wp_slice("bed 4 calls", 11);
    fixture->team = "icu";
    plain_pack(fixture, "berta", "", body, false);
    tell(fixture, WP_E_NOT_SEALED, 2);
    for (int i = 0; i < 2; i++) { /* the second with what was agreed for the first */
        assert_int_equal(seal(fixture), WP_OK);
        for (unsigned device = 0; device < 2; device++) {
            const Wp__Letter *letter = open(fixture, device, &fixture->devices[device]);
            assert_non_null(letter);
            assert_true(wp_slice_equal(wp_slice(letter->text.data, letter->text.len), body));
        }
    }
    plain_pack(fixture, "carla", "", body, false);
    Wp__Devices nobody = WP__DEVICES__INIT;
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    nobody.person = true;
    message_pack(&nobody.base, &fixture->told);
    reply.error = WP_E_NOT_SEALED;
    reply.devices = (ProtobufCBinaryData){fixture->told.size, fixture->told.data};
    wp_sealing_told(fixture->sealing, wp_slice(fixture->plain.data, fixture->plain.size), &reply);
    assert_int_equal(seal(fixture), WP_OK);
    assert_null(memmem(fixture->sealed.data, fixture->sealed.size, body.data, body.size));
}

/* A hostile device with a key of zeros keeps nothing from the other one. */
static void test_a_weak_key_harms_its_device_only(void **state)
{
    struct fixture *fixture = *state;
    struct device *weak = &fixture->devices[1];
    struct wp_buffer bytes = WP_BUFFER_INIT;
    struct wp_device_keys keys = weak->keys;
    memset(keys.agree_public, 0, sizeof keys.agree_public);
    assert_int_equal(
        wp_device_sign(&weak->grant, CLUSTER_ID, "berta", "tablet", &keys, NOW_MS, &bytes), WP_OK);
    weak->chain.device = signed_take(&bytes, &weak->arena);
    plain_pack(fixture, "berta", "", wp_slice("text", 4), false);
    tell(fixture, WP_E_NOT_SEALED, 2);
    assert_int_equal(seal(fixture), WP_OK);
    assert_non_null(open(fixture, 0, &fixture->devices[0]));
    assert_null(open(fixture, 1, weak));
    wp_buffer_free(&bytes);
}

/* A list that comes after its submit was taken back names the person itself, and replaces nothing. */
static void test_a_late_list_is_worth_having(void **state)
{
    struct fixture *fixture = *state;
    struct wp_slice body = wp_slice("text", 4);
    for (size_t count = 2; count > 0; count--) {
        fixture->plain.size = 0;
        tell(fixture, WP_E_NOT_SEALED, count);
        assert_true(knows(fixture, "berta"));
    }
    plain_pack(fixture, "berta", "", body, false);
    assert_int_equal(seal(fixture), WP_OK);
    assert_non_null(open(fixture, 1, &fixture->devices[1]));
}

static void test_only_what_can_be_sealed_is(void **state)
{
    struct fixture *fixture = *state;
    struct wp_slice body = wp_slice("text", 4);
    plain_pack(fixture, "berta", "", body, false);
    assert_false(knows(fixture, "berta"));
    assert_int_equal(seal(fixture), WP_E_NOT_FOUND);
    tell(fixture, WP_E_NOT_SEALED, 2);
    assert_true(knows(fixture, "berta"));
    plain_pack(fixture, "berta", "", body, true); /* a team of that name */
    assert_int_equal(seal(fixture), WP_E_NOT_FOUND);
    plain_pack(fixture, "berta", "", body, false);
    assert_int_equal(seal(fixture), WP_OK);
    wp_buffer_free(&fixture->plain);
    fixture->plain = fixture->sealed; /* once is enough */
    fixture->sealed = (struct wp_buffer)WP_BUFFER_INIT;
    assert_int_equal(seal(fixture), WP_E_NOT_FOUND);
    tell(fixture, WP_E_STALE_DEVICES, 0);
    assert_false(knows(fixture, "berta"));

    plain_pack(fixture, "carla", "", body, false);
    tell(fixture, WP_E_NOT_SEALED, 2); /* devices of somebody else */
    assert_false(knows(fixture, "carla"));
    static uint8_t large[WP_FRAME_SIZE_MAX - 4096];
    memset(large, 'x', sizeof large);
    plain_pack(fixture, "berta", "", wp_slice(large, sizeof large), false);
    tell(fixture, WP_E_NOT_SEALED, 2);
    assert_int_equal(seal(fixture), WP_E_BODY_TOO_LARGE);
}

/* What was agreed with a device is gone after an hour, also when nobody writes to it any more. */
static void test_agreed_keys_are_wiped_after_an_hour(void **state)
{
    struct fixture *fixture = *state;
    plain_pack(fixture, "berta", "", wp_slice("text", 4), false);
    tell(fixture, WP_E_NOT_SEALED, 2);
    assert_int_equal(wp_sealing_wipe(fixture->sealing, NOW_MS + 3600000), 0); /* none is there yet */
    for (int round = 0; round < 2; round++) {
        assert_int_equal(seal(fixture), WP_OK);
        assert_non_null(open(fixture, 1, &fixture->devices[1]));
        assert_int_equal(
            wp_sealing_wipe(fixture->sealing, NOW_MS - 60000), 0); /* the clock of another leader */
        assert_int_equal(wp_sealing_wipe(fixture->sealing, NOW_MS + 3599999), 0);
        assert_int_equal(wp_sealing_wipe(fixture->sealing, NOW_MS + 3600000), 2);
        assert_int_equal(wp_sealing_wipe(fixture->sealing, NOW_MS + 3600000), 0);
    }
}

/* The part that the gateway delivers to this device of Berta's. */
static const Wp__KeyPart *part_given(struct fixture *fixture, const char *device)
{
    struct wp_slice payload;
    ProtobufCMessage *message;
    assert_int_equal(wp_schema_decode(&wp__envelope__descriptor,
                         wp_slice(fixture->sealed.data, fixture->sealed.size), &fixture->arena, &message),
        WP_OK);
    assert_int_equal(wp_envelope_check((Wp__Envelope *)message), WP_OK);
    assert_int_equal(wp_sealed_give((Wp__Envelope *)message, "berta", device, &fixture->arena, &payload), WP_OK);
    assert_int_equal(wp_schema_decode(&wp__sealed__descriptor, payload, &fixture->arena, &message), WP_OK);
    assert_int_equal(((Wp__Sealed *)message)->n_parts, 1);
    return ((Wp__Sealed *)message)->parts[0];
}

/* With her phone, and then between two shifts. */
static void test_a_mailbox_key_gets_a_part_that_a_later_device_opens(void **state)
{
    static const uint8_t history_key[WP_HISTORY_KEY_SIZE] = {7};
    struct fixture *fixture = *state;
    struct wp_buffer bytes = WP_BUFFER_INIT;
    struct wp_mailbox_pair pair;
    struct wp_device_keys keys = {0};
    struct wp_letter_bound bound = wp_letter_bound_to("nurse-call", "bed-4", "berta", id);
    const struct wp_mailbox_issuer issuer = {
        &fixture->hospital.issuer, wp_slice("\n\001i", 3), history_key, CLUSTER_ID};
    assert_int_equal(wp_mailbox_key_make(&issuer, "berta", NOW_MS, &bytes), WP_OK);
    fixture->mailbox_key =
        (Wp__SignedMailboxKey *)message_take(&bytes, &wp__signed_mailbox_key__descriptor, &fixture->arena);
    const Wp__MailboxKey *claim = wp_mailbox_key_claim(fixture->mailbox_key, &fixture->arena);
    wp_mailbox_pair_derive(history_key, CLUSTER_ID, "berta", claim->salt.data, &pair);
    memcpy(keys.agree_secret, pair.secret, WP_KEY_SIZE);
    memcpy(keys.agree_public, pair.public_key, WP_KEY_SIZE);
    assert_int_equal(wp_letter_bind(&bound, "berta/+", &bytes), WP_OK);

    for (size_t count = 2; count-- > 0;) {
        ProtobufCMessage *key;
        uint8_t content_key[WP_CONTENT_KEY_SIZE];
        plain_pack(fixture, "berta", "", wp_slice("text", 4), false);
        tell(fixture, WP_E_NOT_SEALED, count);
        assert_int_equal(seal(fixture), WP_OK);
        assert_string_equal(part_given(fixture, "phone")->device, count ? "berta/phone" : "berta/+");
        const Wp__KeyPart *part = part_given(fixture, "later");
        assert_true(part->key_id == wp_mailbox_key_id(pair.public_key));
        assert_int_equal(
            wp_schema_decode(&wp__sealed_key__descriptor, wp_slice(part->part.data, part->part.len), &fixture->arena, &key),
            WP_OK);
        assert_int_equal(
            wp_key_open_anonymous(&keys, wp_slice(bytes.data, bytes.size), (Wp__SealedKey *)key, content_key),
            WP_OK);
    }
    wp_buffer_free(&bytes);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_each_device_opens_it_and_no_other),
        T(test_a_copy_for_a_member),
        T(test_a_weak_key_harms_its_device_only),
        T(test_a_late_list_is_worth_having),
        T(test_only_what_can_be_sealed_is),
        T(test_agreed_keys_are_wiped_after_an_hour),
        T(test_a_mailbox_key_gets_a_part_that_a_later_device_opens),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
