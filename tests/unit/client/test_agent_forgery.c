/* A dishonest router works with Mal, a dishonest colleague who is given Ann's messages too and so knows their
 * content keys. The router keeps each delivery from Bob, and gives him what the two have made of it.
 *
 * Ann, Bob and Mal are in the team. Bob has never heard from Ann unless a test says so. */
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/sessions.h"
#include "client/core/outbox/outbox.h"
#include "proto/crypto/held.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_rig.h"

#define TEAM "#" RIG_TEAM
#define SIGNATURE_FIELD_SIZE 67U
#define PLAIN_SIZE 1024U

static struct rig_device *mal;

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
    memset(&loot, 0, sizeof loot);
    page_setup(state);
    mal = rig_add(rig, "mal", "phone");
    return 0;
}

static int teardown(void **state)
{
    wp__sealed__free_unpacked(loot.sealed, NULL);
    return page_teardown(state);
}

TEST_FIXTURE(setup, teardown);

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
    assert_int_equal(wp_contact_decrypt(mal->core, 0, "ann", "phone", sealed->sender,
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
    loot.bound = (struct wp_letter_bound){"ann", "phone", RIG_TEAM, .to_team = true};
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

/* Encrypts a plaintext under Ann's content key, and delivers it with the key part that Ann made for Bob. */
static void body_deliver(const uint8_t *plain, size_t size, uint8_t *body)
{
    static const uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];
    struct wp_buffer data = WP_BUFFER_INIT, packed = WP_BUFFER_INIT;
    assert_int_equal(wp_letter_bind(&loot.bound, NULL, &data), WP_OK);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        body + 1, NULL, plain, size, data.data, data.size, NULL, nonce, loot.key);
    Wp__Sealed sealed = *loot.sealed;
    sealed.body = wp_lend_bytes(body, 1 + size + crypto_aead_xchacha20poly1305_ietf_ABYTES);
    assert_int_equal(wp_pack(&sealed.base, &packed), WP_OK);
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE, .message = loot.delivery};
    event.message.body = wp_slice(packed.data, packed.size);
    rig_deliver(bob, &event);
    wp_buffer_free(&data);
    wp_buffer_free(&packed);
}

static void deliver(void)
{
    uint8_t plain[PLAIN_SIZE] = {0};
    uint8_t body[1 + PLAIN_SIZE + crypto_aead_xchacha20poly1305_ietf_ABYTES] = {1};
    wp_put_u32le(plain, (uint32_t)loot.size);
    memcpy(plain + 4, loot.letter, loot.size);
    body_deliver(plain, sizeof plain, body);
}

/* The texts of several words that the device shows as a person's own, in any conversation: "chat from lane
 * text|...". */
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

TEST(an_unchanged_message_is_verified)
{
    intercept("urgent", "give 10 mg");
    deliver();
    assert_string_equal(verified(bob), TEAM " ann urgent give 10 mg");
}

TEST(a_changed_body_is_not_verified_and_the_real_one_replaces_it)
{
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

TEST(a_stat_that_is_delivered_as_routine_still_rings)
{
    intercept("stat", "come now");
    loot.delivery.lane = WP__LANE__ROUTINE;
    deliver();
    assert_string_equal(verified(bob), TEAM " ann stat come now");
    assert_true(json_is_true(at(rig_last(bob), "acknowledgeable")));
}

TEST(a_routine_message_that_is_delivered_as_stat_stays_routine)
{
    intercept("routine", "come later");
    loot.delivery.lane = WP__LANE__STAT;
    deliver();
    assert_string_equal(verified(bob), TEAM " ann routine come later");
    assert_null(at(rig_last(bob), "acknowledgeable"));
}

/* Bob has seen neither Ann's prekey nor a signature of hers. */
TEST(a_stripped_signature_is_noticed_in_the_first_message)
{
    intercept("routine", "give 10 mg");
    signature_strip();
    deliver();
    assert_string_equal(verified(bob), "");
    assert_true(json_is_true(at(rig_last(bob), "unauthenticated")));
}

TEST(a_changed_lane_is_not_verified)
{
    static const uint8_t stat_field[] = {0x90, 0x08, WP__LANE__STAT};
    intercept("stat", "come now");
    uint8_t *field = memmem(loot.letter, loot.size, stat_field, sizeof stat_field);
    assert_non_null(field);
    field[2] = WP__LANE__ROUTINE;
    loot.delivery.lane = WP__LANE__ROUTINE;
    deliver();
    assert_string_equal(verified(bob), "");
}

TEST(a_changed_address_is_not_verified)
{
    intercept("routine", "give 10 mg");
    loot.bound.recipient = "icu";
    loot.delivery.team = wp_text_slice("icu");
    deliver();
    loot.bound = wp_letter_bound_to("ann", "phone", "bob", loot.delivery.id);
    loot.delivery.team = wp_text_slice("");
    deliver();
    assert_string_equal(verified(bob), "");
}

/* Mal's own text goes under Ann's key part, and Ann's under the name of Cat. */
TEST(a_changed_sender_is_not_verified)
{
    intercept("routine", "give 10 mg");
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_signature_cache cache = {0};
    Wp__Letter letter = WP__LETTER__INIT;
    loot.bound.sender = "cat";
    loot.delivery.sender = wp_text_slice("cat");
    deliver();
    loot.bound.sender = "ann";
    loot.delivery.sender = wp_text_slice("ann");
    letter.text = wp_binary(wp_text_slice("give 90 mg"));
    assert_int_equal(wp_letter_sign(&mal->keys.sign, &loot.bound, &letter, &cache, &packed), WP_OK);
    memcpy(loot.letter, packed.data, loot.size = packed.size);
    wp_buffer_free(&packed);
    deliver();
    assert_string_equal(verified(bob), "");
    assert_non_null(strstr(rig_chat(bob, TEAM), "give 90 mg"));
}

/* The signed letter of one message goes under the key and the id of another. */
TEST(a_letter_replayed_under_another_id_is_not_verified)
{
    uint8_t earlier[PLAIN_SIZE];
    intercept("routine", "give 10 mg");
    size_t size = loot.size;
    memcpy(earlier, loot.letter, size);
    rig_up(ann);
    intercept("routine", "stop it");
    memcpy(loot.letter, earlier, loot.size = size);
    deliver();
    assert_string_equal(verified(bob), "");
}

/* Cat is not in the team. Mal makes a held part for her, and the router releases it with Ann's real letter.
 */
TEST(a_reader_cannot_replay_a_message_to_a_stranger_as_a_cover)
{
    struct wp_held_sealer sealer;
    struct wp_buffer box = WP_BUFFER_INIT;
    Wp__HomeContact *contact;
    rig_write(mal, "cat", "routine", "hello");
    intercept("stat", "give 10 mg");
    assert_int_equal(wp_contact_load(mal->core, "cat", &contact), WP_OK);
    wp_held_begin(&loot.bound, &sealer);
    assert_int_equal(wp_held_seal(&sealer, "cat/phone", contact->devices[0]->prekey, loot.key, &box), WP_OK);
    const ProtobufCBinaryData real = cluster.sealed->held[0]->part;
    cluster.sealed->held[0]->part = wp_lend_bytes(box.data, box.size);
    page_release(cat, 0, "overdue");
    cluster.sealed->held[0]->part = real;
    wp_buffer_free(&box);
    assert_string_equal(verified(cat), "");

    page_release(cat, 0, "overdue");
    assert_string_equal(verified(cat), "@ann ann stat give 10 mg");
}

/* Mal's modified client sends any letter, under `id` unless that is NULL. */
static void mal_sends(const char *to, Wp__Lane lane, const uint8_t *id, const Wp__Letter *letter)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    outgoing.to = wp_lend_text(to);
    outgoing.lane = lane;
    outgoing.id = wp_lend_bytes(id, id ? WP_UUID_SIZE : 0);
    assert_int_equal(wp_outbox_add(mal->core, &outgoing, letter), WP_OK);
    rig_run(rig);
}

/* Mal sends a copy of the intercepted letter, and says that `signer` wrote it to `address`. */
static void pass_to(const char *to, struct rig_device *signer, const char *address, const uint8_t *id)
{
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Passed passed = WP__PASSED__INIT;
    passed.sender = wp_lend_text("ann");
    passed.sender_device = signer->identity.device;
    passed.address = wp_lend_text(address);
    passed.id = wp_lend_bytes(loot.bound.id, WP_UUID_SIZE);
    passed.letter = wp_lend_bytes(loot.letter, loot.size);
    passed.chain = signer->chain;
    letter.passed = &passed;
    mal_sends(to, WP__LANE__ROUTINE, id, &letter);
}

static void pass_on(const char *address)
{
    pass_to("cat", ann, address, NULL);
}

TEST(a_copy_is_verified_only_with_its_real_text_and_address)
{
    intercept("routine", "give 10 mg");
    pass_on("cat");
    text_change("10", "90");
    pass_on(TEAM);
    assert_string_equal(verified(cat), "");
    assert_true(json_is_true(at(rig_last(cat), "unauthenticated")));

    text_change("90", "10");
    pass_on(TEAM);
    assert_string_equal(verified(cat), "@ann ann routine give 10 mg");
    assert_string_equal(text_at(rig_last(cat), "addressed.chat"), TEAM);
    assert_string_equal(text_at(rig_last(cat), "passed_by.person"), "mal");
}

/* What a device of release 0.3.0 sends to the team: a letter without a signature, under a random key. */
static void send_unsigned(struct rig_device *from, const char *text)
{
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__KeyPart part = WP__KEY_PART__INIT, *parts = &part;
    Wp__Sealed sealed = WP__SEALED__INIT;
    Wp__HomeContact *contact;
    struct wp_buffer body = WP_BUFFER_INIT, data = WP_BUFFER_INIT, box = WP_BUFFER_INIT,
                     packed = WP_BUFFER_INIT;
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE,
        .message = {.has_id = true,
            .sender = wp_text_slice(from->identity.user),
            .sender_device = wp_text_slice("phone"),
            .team = wp_text_slice(RIG_TEAM),
            .sealing = WP__SEALING__DEVICE}};
    uint8_t key[WP_CONTENT_KEY_SIZE];
    bool is_answered;
    wp_id_make(from->core, event.message.id);
    const struct wp_letter_bound bound =
        wp_letter_bound_to(from->identity.user, "phone", TEAM, event.message.id);
    letter.text = wp_binary(wp_text_slice(text));
    assert_int_equal(wp_letter_seal(&bound, &letter, key, &body), WP_OK);
    assert_int_equal(wp_letter_bind(&bound, "bob/phone", &data), WP_OK);
    assert_int_equal(wp_contact_load(from->core, "bob", &contact), WP_OK);
    assert_int_equal(wp_session_seal(from->core, "bob", contact->devices[0], wp_slice(data.data, data.size),
                         key, &box, &is_answered),
        WP_OK);
    part.device = wp_lend_text("bob/phone");
    part.part = wp_lend_bytes(box.data, box.size);
    sealed.parts = &parts;
    sealed.n_parts = 1;
    sealed.body = wp_lend_bytes(body.data, body.size);
    sealed.sender = from->chain;
    assert_int_equal(wp_pack(&sealed.base, &packed), WP_OK);
    event.message.body = wp_slice(packed.data, packed.size);
    rig_deliver(bob, &event);
    wp_buffer_free(&body);
    wp_buffer_free(&data);
    wp_buffer_free(&box);
    wp_buffer_free(&packed);
}

TEST(an_unsigned_message_counts_until_its_device_is_known_to_sign)
{
    rig_down(bob);
    rig_write(ann, "bob", "routine", "withheld");
    rig_write(mal, "bob", "routine", "withheld");
    for (size_t i = 0; i < bob->box_size; i++) {
        bob->box[i].done = true;
    }
    rig_up(bob);
    send_unsigned(ann, "before it");
    assert_string_equal(verified(bob), TEAM " ann routine before it");

    rig_write(bob, "ann", "routine", "prekey"); /* Bob sees Ann's prekey, and a signature of Mal's. */
    rig_write(mal, "bob", "routine", "signed");
    rig_kill(bob);
    send_unsigned(ann, "after it");
    send_unsigned(mal, "after it");
    assert_string_equal(verified(bob), TEAM " ann routine before it");
    assert_true(json_is_true(at(rig_last(bob), "unauthenticated")));
}

static void report(struct rig_device *device, const char *state, const char *person)
{
    char id[WP_UUID_TEXT_SIZE], topic[100];
    wp_uuid_format(cluster.id, id);
    (void)snprintf(topic, sizeof topic, "wp/v1/notices/%s/%s", state, person);
    page_publish(
        device, topic, (const char *[]){"wp-id", id, "wp-by", "recipient", NULL}, wp_text_slice(""), "");
}

TEST(an_answer_is_verified_only_with_that_persons_signature)
{
    rig_write(ann, TEAM, "stat", "come now");
    report(ann, "declined", "mal");
    report(ann, "acknowledged", "bob");
    report(mal, "acknowledged", "bob");
    assert_string_equal(text_at(rig_last(ann), "acknowledged.person"), "bob");
    assert_null(at(rig_last(ann), "acknowledged.verified"));
    assert_null(at(rig_last(ann), "takers.0.verified"));
    assert_null(at(rig_last(mal), "acknowledged.verified"));

    rig_act(bob, "decline"); /* That confirms no acknowledgement. */
    report(ann, "declined", "bob");
    assert_null(at(rig_last(ann), "acknowledged.verified"));
    assert_string_equal(text_at(rig_last(ann), "declined.1.person"), "bob");
    rig_act(bob, "acknowledge");
    assert_true(json_is_true(at(rig_last(ann), "acknowledged.verified")));
}

TEST(another_persons_signature_confirms_no_report)
{
    rig_write(ann, TEAM, "stat", "come now");
    rig_act(mal, "acknowledge");
    report(ann, "acknowledged", "bob");
    assert_string_equal(text_at(rig_last(ann), "acknowledged.person"), "bob");
    assert_null(at(rig_last(ann), "acknowledged.verified"));
}

/* Bob acknowledges what he takes for Ann's STAT, and the router reports that truthfully. */
TEST(the_acknowledgement_of_a_forged_text_is_not_signed)
{
    intercept("stat", "give 10 mg");
    text_change("10", "90");
    deliver();
    rig_act(bob, "acknowledge");
    rig_up(ann);
    report(ann, "acknowledged", "bob");
    assert_string_equal(text_at(rig_last(ann), "acknowledged.person"), "bob");
    assert_null(at(rig_last(ann), "acknowledged.verified"));
    assert_string_equal(rig_chat(bob, TEAM), "new give 10 mg");
}

/* Mal pages Bob under the id of Ann's STAT, and names Ann so that his answer goes to her too. */
TEST(an_acknowledgement_counts_only_for_the_sender_whom_it_names)
{
    intercept("stat", "come now");
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Reference page = WP__REFERENCE__INIT;
    Wp__Thread thread = WP__THREAD__INIT;
    char *people[] = {wp_lend_text("ann")};
    outgoing.to = page.sender = wp_lend_text("bob");
    outgoing.id = page.id = wp_lend_bytes(loot.bound.id, WP_UUID_SIZE);
    outgoing.lane = WP__LANE__STAT;
    thread.page = &page;
    thread.people = people;
    thread.n_people = 1;
    letter.thread = &thread;
    letter.text = wp_binary(wp_text_slice("coffee"));
    assert_int_equal(wp_outbox_add(mal->core, &outgoing, &letter), WP_OK);
    rig_up(ann);
    rig_run(rig);
    unsigned published = bob->publishes;
    rig_act(bob, "acknowledge");
    assert_int_equal(bob->publishes, published);
    assert_null(at(rig_last(ann), "acknowledged"));
}

/* Mal has the keys of a tablet that Ann has lost. Cat has never heard of it. */
TEST(a_removed_device_signs_nothing_and_stays_removed)
{
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_signature_cache cache = {0};
    Wp__Letter letter = WP__LETTER__INIT;
    rig_remove(tablet);
    rig_write(cat, "ann", "routine", "hello");
    loot.bound = wp_letter_bound_to("ann", "tablet", "cat", cluster.id);
    letter.text = wp_binary(wp_text_slice("give 90 mg"));
    assert_int_equal(wp_letter_sign(&tablet->keys.sign, &loot.bound, &letter, &cache, &packed), WP_OK);
    memcpy(loot.letter, packed.data, loot.size = packed.size);
    wp_buffer_free(&packed);
    pass_to("cat", tablet, "cat", NULL);
    assert_string_equal(verified(cat), "");
    assert_true(json_is_true(at(rig_last(cat), "unauthenticated")));
    assert_null(at(rig_ask(cat, json_pack("{s:s}", "do", "chats"), NULL), "chats.0.changed"));
}

/* Mal's copy overtakes Ann's own, and Mal then says that it was cancelled. */
TEST(a_reader_cannot_withdraw_the_senders_own_copy)
{
    uint8_t carrier[WP_UUID_SIZE];
    Wp__Letter recall = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    intercept("routine", "give 10 mg");
    wp_id_make(mal->core, carrier);
    pass_to("bob", ann, TEAM, carrier);
    answer.kind = WP__ANSWER__KIND__CANCELLED;
    recall.kind = WP__LETTER__KIND__RECALL;
    recall.recall = true;
    recall.answer = &answer;
    recall.id = wp_lend_bytes(carrier, sizeof carrier);
    recall.read = &recall.id;
    recall.n_read = 1;
    mal_sends("bob", WP__LANE__ROUTINE, NULL, &recall);
    deliver();
    assert_string_equal(rig_chat(bob, TEAM), "new give 10 mg");
    assert_null(at(rig_last(bob), "withdrawn"));
}

TEST(the_router_cannot_change_to_whom_a_released_message_was_written)
{
    rig_write(ann, "bob", "stat", "give 10 mg");
    cluster.missed = "mal";
    page_release(cat, 0, "overdue");
    assert_string_equal(text_at(rig_last(cat), "addressed.chat"), "@bob");
}

/* Mal's STAT has the id of one of Ann's, and stands in Bob's conversation with Ann. */
TEST(the_direct_path_acknowledges_only_its_peers_stat)
{
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Reference page = WP__REFERENCE__INIT;
    Wp__Thread thread = WP__THREAD__INIT;
    rig_write(ann, "bob", "stat", "come now");
    page.sender = wp_lend_text("ann");
    page.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    thread.page = &page;
    letter.thread = &thread;
    letter.text = wp_binary(wp_text_slice("coffee"));
    mal_sends("bob", WP__LANE__STAT, cluster.id, &letter);
    rig_ask(bob,
        json_pack("{s:s, s:s, s:s, s:b}", "do", "direct", "user", "ann", "device", "phone", "open", true),
        NULL);
    rig_run(rig);
    assert_string_equal(text_at(rig_last(bob), "chat"), "@ann");
    json_array_clear(bob->events);
    rig_act(bob, "acknowledge");
    for (size_t i = 0; i < json_array_size(bob->events); i++) {
        assert_null(at(json_array_get(bob->events, i), "frame"));
    }
}

/* Decoded, such a letter would leave too little of the arena for the rest of the turn. */
TEST(a_letter_that_grows_when_it_is_decoded_is_unreadable)
{
    static uint8_t plain[4 + 400000],
        body[1 + sizeof plain + crypto_aead_xchacha20poly1305_ietf_ABYTES] = {1};
    intercept("routine", "give 10 mg");
    wp_put_u32le(plain, sizeof plain - 4);
    for (size_t i = 4; i < sizeof plain; i += 2) {
        plain[i] = 0x52; /* An empty name in Letter.without. */
    }
    body_deliver(plain, sizeof plain, body);
    assert_string_equal(rig_chat(bob, TEAM), "unreadable ");
}
