/* A dishonest router works with Mal, a dishonest colleague who is given Ann's messages too and so knows their
 * content keys. The router keeps each delivery from Bob, and gives him what the two have made of it.
 *
 * Ann, Bob and Mal are in the team. Bob has never heard from Ann unless a test says so. */
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/core/contacts.h"
#include "tests/unit/client/agent_json.h"
#include "tests/unit/client/agent_rig.h"

#define TEAM "#" RIG_TEAM
#define SIGNATURE_FIELD_SIZE 67U
#define PLAIN_SIZE 1024U

static struct rig *rig;
static struct rig_device *ann, *bob, *mal;

/* What the router has kept from Bob, and what Mal has learned from her own copy. */
static struct {
    struct wp_connection_message delivery;
    Wp__Sealed *sealed;
    struct wp_letter_bound bound;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    uint8_t letter[PLAIN_SIZE];
    size_t size;
} loot;

static int setup(void **state)
{
    (void)state;
    memset(&loot, 0, sizeof loot);
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    mal = rig_add(rig, "mal", "phone");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    wp__sealed__free_unpacked(loot.sealed, NULL);
    rig_destroy(rig);
    return 0;
}

/* Takes the device's newest message out of its mailbox. */
static struct wp_connection_message withhold(struct rig_device *device)
{
    size_t place = device->box_size;
    while (device->box[--place].event->event.kind != WP_CONNECTION_MESSAGE) {
    }
    struct wp_connection_message delivery = device->box[place].event->event.message;
    delivery.body.data = device->box[place].event->bytes;
    device->box[place].done = true;
    return delivery;
}

static void key_learn(const struct wp_connection_message *own)
{
    Wp__Sealed *sealed = wp__sealed__unpack(NULL, own->body.size, own->body.data);
    Wp__SealedKey *part =
        wp__sealed_key__unpack(NULL, sealed->parts[0]->part.len, sealed->parts[0]->part.data);
    struct wp_buffer data = WP_BUFFER_INIT;
    assert_int_equal(wp_letter_bind(&loot.bound, "mal/phone", &data), WP_OK);
    assert_int_equal(wp_contact_decrypt(mal->core, "ann", "phone", sealed->sender,
                         wp_slice(data.data, data.size), part, loot.key, &(struct wp_sender){0}),
        WP_OK);
    wp_buffer_free(&data);
    wp__sealed_key__free_unpacked(part, NULL);
    wp__sealed__free_unpacked(sealed, NULL);
}

static void letter_learn(void)
{
    static const uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];
    uint8_t plain[PLAIN_SIZE];
    struct wp_buffer data = WP_BUFFER_INIT;
    const ProtobufCBinaryData *body = &loot.sealed->body;
    assert_int_equal(wp_letter_bind(&loot.bound, NULL, &data), WP_OK);
    assert_int_equal(crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL, body->data + 1,
                         body->len - 1, data.data, data.size, nonce, loot.key),
        0);
    loot.size = wp_get_u32le(plain);
    memcpy(loot.letter, plain + 4, loot.size);
    wp_buffer_free(&data);
}

/* Ann writes to the team, and then goes offline. */
static void intercept(const char *lane, const char *text)
{
    rig_down(bob);
    rig_down(mal);
    rig_write(ann, TEAM, lane, text);
    rig_down(ann);
    const struct wp_connection_message own = withhold(mal);
    loot.delivery = withhold(bob);
    wp__sealed__free_unpacked(loot.sealed, NULL);
    loot.sealed = wp__sealed__unpack(NULL, loot.delivery.body.size, loot.delivery.body.data);
    loot.bound = (struct wp_letter_bound){"ann", "phone", RIG_TEAM, true, {0}};
    memcpy(loot.bound.id, own.id, WP_UUID_SIZE);
    key_learn(&own);
    letter_learn();
    rig_up(bob);
    rig_up(mal);
    rig_run(rig);
}

static void text_change(const char *old, const char *new)
{
    uint8_t *at = memmem(loot.letter, loot.size, old, strlen(old));
    assert_true(at && strlen(old) == strlen(new));
    memcpy(at, new, strlen(old)); /* NOLINT(bugprone-not-null-terminated-result): it is no string. */
}

static void signature_strip(void)
{
    static const uint8_t head[] = {0xfa, 0x7f, 0x40};
    assert_memory_equal(loot.letter + loot.size - SIGNATURE_FIELD_SIZE, head, sizeof head);
    loot.size -= SIGNATURE_FIELD_SIZE;
}

/* Encrypts the letter under Ann's content key, and delivers it with the key part that Ann made for Bob. */
static void deliver(void)
{
    static const uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];
    uint8_t plain[PLAIN_SIZE] = {0};
    uint8_t body[1 + PLAIN_SIZE + crypto_aead_xchacha20poly1305_ietf_ABYTES] = {1};
    struct wp_buffer data = WP_BUFFER_INIT, packed = WP_BUFFER_INIT;
    wp_put_u32le(plain, (uint32_t)loot.size);
    memcpy(plain + 4, loot.letter, loot.size);
    assert_int_equal(wp_letter_bind(&loot.bound, NULL, &data), WP_OK);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        body + 1, NULL, plain, sizeof plain, data.data, data.size, NULL, nonce, loot.key);
    Wp__Sealed sealed = *loot.sealed;
    sealed.body = wp_lend_bytes(body, sizeof body);
    assert_int_equal(wp_pack(&sealed.base, &packed), WP_OK);
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE, .message = loot.delivery};
    event.message.body = wp_slice(packed.data, packed.size);
    rig_deliver(bob, &event);
    wp_buffer_free(&data);
    wp_buffer_free(&packed);
}

/* The texts that the device shows as a person's own words, in any conversation: "chat from lane text|...". */
static const char *verified(struct rig_device *device)
{
    static char texts[1000];
    size_t used = 0;
    size_t index;
    const json_t *message;
    texts[0] = '\0';
    const json_t *found = rig_ask(device, json_pack("{s:s, s:s}", "do", "search", "text", " "), NULL);
    json_array_foreach(at(found, "messages"), index, message)
    {
        if (strcmp(text_at(message, "sealing"), "device") == 0 && !at(message, "unauthenticated")) {
            used += (size_t)snprintf(texts + used, sizeof texts - used, "%s%s %s %s %s", used ? "|" : "",
                text_at(message, "chat"), text_at(message, "from"), text_at(message, "lane"),
                text_at(message, "text"));
        }
    }
    return texts;
}

static void an_unchanged_message_is_verified(void **state)
{
    (void)state;
    intercept("urgent", "give 10 mg");
    deliver();
    assert_string_equal(verified(bob), TEAM " ann urgent give 10 mg");
}

static void a_changed_body_is_not_verified_and_the_real_one_replaces_it(void **state)
{
    (void)state;
    intercept("routine", "give 10 mg");
    text_change("10", "90");
    deliver();
    assert_string_equal(verified(bob), "");
    assert_true(json_is_true(at(rig_last(bob), "unauthenticated")));

    rig_up(ann);
    rig_run(rig);
    assert_string_equal(verified(bob), TEAM " ann routine give 10 mg");
    assert_string_equal(rig_chat(bob, TEAM), "new give 10 mg");
    assert_true(json_is_true(at(rig_last(bob), "replaced")));
}

static void a_stat_that_is_delivered_as_routine_still_rings(void **state)
{
    (void)state;
    intercept("stat", "come now");
    loot.delivery.lane = WP__LANE__ROUTINE;
    deliver();
    assert_string_equal(verified(bob), TEAM " ann stat come now");
    assert_true(json_is_true(at(rig_last(bob), "acknowledgeable")));
}

static void a_routine_message_that_is_delivered_as_stat_stays_routine(void **state)
{
    (void)state;
    intercept("routine", "come later");
    loot.delivery.lane = WP__LANE__STAT;
    deliver();
    assert_string_equal(verified(bob), TEAM " ann routine come later");
    assert_null(at(rig_last(bob), "acknowledgeable"));
}

/* Bob has seen neither Ann's prekey nor a signature of hers. */
static void a_stripped_signature_is_noticed_in_the_first_message(void **state)
{
    (void)state;
    intercept("routine", "give 10 mg");
    signature_strip();
    deliver();
    assert_string_equal(verified(bob), "");
    assert_true(json_is_true(at(rig_last(bob), "unauthenticated")));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_unchanged_message_is_verified),
        TEST(a_changed_body_is_not_verified_and_the_real_one_replaces_it),
        TEST(a_stat_that_is_delivered_as_routine_still_rings),
        TEST(a_routine_message_that_is_delivered_as_stat_stays_routine),
        TEST(a_stripped_signature_is_noticed_in_the_first_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
