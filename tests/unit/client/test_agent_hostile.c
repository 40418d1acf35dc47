/* A cluster in wrong hands: whatever it does with messages, keys and receipts, it reads nothing, and the
 * person is told (agent_rig.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/core/keys/contacts.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/keys/prekeys.h"
#include "tests/unit/client/agent_rig.h"

static const char *sealing_of(struct rig_device *device, const char *chat)
{
    json_t *list = json_object_get(
        rig_ask(device, json_pack("{s:s, s:s}", "do", "messages", "chat", chat), NULL), "messages");
    return json_string_value(json_object_get(json_array_get(list, json_array_size(list) - 1), "sealing"));
}

/* A receipt names somebody whom the message was never for, so that it is sealed for them. */
static void receipt_makes_no_readers(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone"),
                      *eve = rig_add(rig, "eve", "phone");
    rig_send(ann, "bob", "for bob alone");
    rig_run(rig);
    rig_receipt(rig, "ann", rig->accepted[0].id, "refused", "eve", "stale-devices");
    rig_run(rig);
    assert_string_equal(rig_chat(eve, "@ann"), "");
    assert_string_equal(rig_chat(bob, "@ann"), "new for bob alone");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered for bob alone");
    rig_destroy(rig);
}

/* Each id costs a look at all others of the turn: a letter has as many as an honest one. */
static void letter_says_of_few_messages_that_they_were_read(void **state)
{
    (void)state;
    enum { COUNT = 2000 };
    static uint8_t ids[COUNT][WP_UUID_SIZE];
    static ProtobufCBinaryData read[COUNT];
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *eve = rig_add(rig, "eve", "phone");
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    for (unsigned i = 0; i < COUNT; i++) {
        wp_id_make(eve->core, ids[i]);
        read[i] = wp_binary(wp_slice(ids[i], WP_UUID_SIZE));
    }
    outgoing.to = ann->identity.user;
    letter.kind = WP__LETTER__KIND__READ;
    letter.read = read;
    letter.n_read = COUNT;
    assert_int_equal(wp_outbox_add(eve->core, &outgoing, &letter), WP_OK);
    for (unsigned i = 0; i < 20 && !ann->first; i++) {
        rig_step(eve);
    }
    rig_take(ann);
    assert_int_equal(ann->core->outcome_count, WP_READ_MAX);
    rig_destroy(rig);
}

/* The last message of a chat has a mark. */
static bool last_has(struct rig_device *device, const char *chat, const char *mark)
{
    json_t *list = json_object_get(
        rig_ask(device, json_pack("{s:s, s:s}", "do", "messages", "chat", chat), NULL), "messages");
    return json_is_true(json_object_get(json_array_get(list, json_array_size(list) - 1), mark));
}

/* Ann and Bob have talked. What ann sends then waits in the hands of the cluster. */
struct story {
    struct rig *rig;
    struct rig_device *ann, *bob;
    size_t first; /* place of the first message that waits */
};

static struct story story_begin(unsigned count)
{
    struct story story = {.rig = rig_create()};
    story.ann = rig_add(story.rig, "ann", "phone");
    story.bob = rig_add(story.rig, "bob", "phone");
    story.rig->now_ms += 1000;
    rig_send(story.ann, "bob", "0");
    rig_run(story.rig);
    rig_send(story.bob, "ann", "yes");
    rig_run(story.rig);
    rig_down(story.bob);
    story.first = story.bob->box_size;
    for (unsigned i = 1; i <= count; i++) {
        char text[8];
        snprintf(text, sizeof text, "%u", i);
        rig_send(story.ann, "bob", text);
    }
    rig_run(story.rig);
    assert_int_equal(story.bob->box_size, story.first + count);
    return story;
}

static void story_go(struct story *story)
{
    rig_up(story->bob);
    rig_run(story->rig);
}

/* Bob's keys are those of somebody else: of another hospital, or of another person here. */
static void swapped_keys_are_refused_and_told(void **state)
{
    (void)state;
    struct rig *other = rig_create();
    struct rig_device *forged = rig_add(other, "bob", "phone");
    for (unsigned known = 0; known < 2; known++) {
        struct rig *rig = rig_create();
        struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone"),
                          *eve = rig_add(rig, "eve", "phone");
        Wp__Chain *own = bob->chain;
        if (known) {
            rig_send(ann, "bob", "hello");
            rig_run(rig);
            rig->refuse_with = WP_E_STALE_DEVICES; /* so that ann asks for them again */
        }
        bob->chain = known ? eve->chain : forged->chain;
        rig_send(ann, "bob", "secret");
        rig_run(rig);
        assert_string_equal(
            rig_chat(ann, "@bob"), known ? "delivered hello|refused secret" : "refused secret");
        json_t *chats = json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "chats");
        json_t *last = json_object_get(json_array_get(chats, 0), "last");
        assert_string_equal(json_string_value(json_object_get(last, "error")), "untrusted");
        bob->chain = own; /* nothing is left of it */
        rig->refuse_with = WP_E_STALE_DEVICES;
        rig_send(ann, "bob", "again");
        rig_run(rig);
        assert_string_equal(rig_chat(bob, "@ann"), known ? "new hello|new again" : "new again");
        rig_destroy(rig);
    }
    rig_destroy(other);
}

/* The cluster wants messages sealed for a device that it had called removed. */
static void returned_device_is_told(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *old = rig_add(rig, "bob", "old");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig_remove(old);
    rig_add(rig, "bob", "new");
    rig_send(ann, "bob", "two");
    rig_run(rig);
    old->gone = false;
    rig_send(ann, "bob", "three");
    for (unsigned i = 0; i < 30; i++) {
        rig_run(rig);
        rig->now_ms += 30000;
    }
    assert_string_equal(rig_chat(ann, "@bob"), "delivered one|delivered two|refused three");
    assert_string_equal(rig_chat(old, "@ann"), "new one");
    rig_destroy(rig);
}

static void replayed_message_is_shown_once(void **state)
{
    (void)state;
    struct story story = story_begin(1);
    story_go(&story);
    story.bob->box[story.first].done = false; /* as it was */
    rig_down(story.bob);
    story_go(&story);
    assert_string_equal(rig_chat(story.bob, "@ann"), "new 0|delivered yes|new 1");
    story.bob->box[story.first].done = false; /* and as a new one */
    story.bob->box[story.first].event->event.message.id[15] ^= 1;
    rig_down(story.bob);
    story_go(&story);
    assert_string_equal(rig_chat(story.bob, "@ann"), "new 0|delivered yes|new 1|unreadable ");
    rig_destroy(story.rig);
}

static void dropped_message_is_missed(void **state)
{
    (void)state;
    struct story story = story_begin(2);
    story.bob->box[story.first].done = true;
    story_go(&story);
    assert_string_equal(rig_chat(story.bob, "@ann"), "new 0|delivered yes|new 2");
    assert_true(last_has(story.bob, "@ann", "missing"));
    assert_string_equal(rig_chat(story.ann, "@bob"), "delivered 0|new yes|sent 1|delivered 2");
    rig_send(story.ann, "bob", "3");
    rig_run(story.rig);
    assert_false(last_has(story.bob, "@ann", "missing"));
    story.bob->box[story.first].done = false; /* it was only late */
    rig_down(story.bob);
    story_go(&story);
    assert_string_equal(rig_chat(story.bob, "@ann"), "new 0|delivered yes|new 2|new 3|new 1");
    json_t *list = json_object_get(
        rig_ask(story.bob, json_pack("{s:s, s:s}", "do", "messages", "chat", "@ann"), NULL), "messages");
    assert_null(json_object_get(json_array_get(list, 2), "missing"));
    rig_destroy(story.rig);
}

static void reordered_messages_are_noticed(void **state)
{
    (void)state;
    struct story story = story_begin(2);
    struct rig_delivery *box = &story.bob->box[story.first], first = box[0];
    box[0] = box[1];
    box[1] = first;
    for (unsigned i = 0; i < 2; i++) {
        box[i].event->event.message.packet_id = (uint16_t)(story.first + i + 1);
    }
    rig_up(story.bob);
    while (strstr(rig_chat(story.bob, "@ann"), "new 2") == NULL) {
        assert_true(rig_step(story.bob));
    }
    assert_true(last_has(story.bob, "@ann", "missing"));
    rig_run(story.rig);
    assert_string_equal(rig_chat(story.bob, "@ann"), "new 0|delivered yes|new 2|new 1");
    rig_destroy(story.rig);
}

static void truncated_message_is_told_and_comes_again(void **state)
{
    (void)state;
    struct story story = story_begin(1);
    story.bob->box[story.first].event->event.message.body.size -= 1;
    rig_up(story.bob);
    while (strstr(rig_chat(story.bob, "@ann"), "unreadable") == NULL) {
        assert_true(rig_step(story.bob));
    }
    assert_true(last_has(story.bob, "@ann", "new"));
    assert_int_equal(wp_messages_unread(story.bob->core, NULL), 2);
    rig_ask(story.bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    assert_false(last_has(story.bob, "@ann", "new"));
    assert_int_equal(wp_messages_unread(story.bob->core, NULL), 0);
    rig_run(story.rig);
    assert_string_equal(rig_chat(story.bob, "@ann"), "read 0|delivered yes|new 1");
    rig_destroy(story.rig);
}

/* Ids of prekeys have 32 bits: behind the last one the first message of everybody would not open. */
static void answers_use_up_no_ids(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    Wp__PrekeysState answer = WP__PREKEYS_STATE__INIT;
    answer.one_time_last = UINT32_MAX;
    assert_int_equal(wp_prekeys_answer(bob->core, &answer), WP_OK);
    assert_true(wp_store_key_next(bob->core->store, WP_TABLE_PREKEYS) < 10000);
    rig_destroy(rig);
}

/* The keys change between the look at the number and the answer of the person. */
static void only_the_number_that_was_compared_is_verified(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    json_t *contacts = json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "contacts"), NULL), "contacts");
    json_t *request = json_pack("{s:s, s:s, s:b, s:O}", "do", "verify", "user", "bob", "verified", 1,
        "safety", json_object_get(json_array_get(contacts, 0), "safety"));
    rig_add(rig, "bob", "tablet");
    rig_send(ann, "bob", "two");
    rig_run(rig);
    int error = WP_OK;
    rig_ask(ann, json_incref(request), &error);
    assert_int_equal(error, WP_E_STALE_DEVICES);
    contacts = json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "contacts"), NULL), "contacts");
    assert_true(json_is_true(json_object_get(json_array_get(contacts, 0), "changed")));
    json_object_set(request, "safety", json_object_get(json_array_get(contacts, 0), "safety"));
    rig_ask(ann, request, &error);
    assert_int_equal(error, WP_OK);
    rig_destroy(rig);
}

/* The cluster lists, or lets write, a phone that was removed long ago and has the name of the one in use. */
static void older_certificate_replaces_none(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *old = rig_add(rig, "bob", "phone");
    Wp__DeviceCertificate *certificate;
    uint64_t key_id;
    rig_remove(old);
    rig->now_ms += 86400000;
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    Wp__Chain *own = bob->chain;
    rig_send(ann, "bob", "one");
    rig_run(rig);
    assert_int_equal(
        wp_contact_met(ann->core, old->chain, "bob", "phone", &certificate, &key_id), WP_E_UNTRUSTED);
    bob->chain = old->chain;
    rig->refuse_with = WP_E_STALE_DEVICES;
    rig_send(ann, "bob", "two");
    rig_run(rig);
    json_t *contacts = json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "contacts"), NULL), "contacts");
    assert_false(json_is_true(json_object_get(json_array_get(contacts, 0), "changed")));
    bob->chain = own;
    assert_string_equal(rig_chat(bob, "@ann"), "new one|new two");
    rig_destroy(rig);
}

/* A device is enrolled twice within minutes, the second time on a machine whose clock is behind. */
static void device_enrolled_again_at_once_counts(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *first = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig_remove(first);
    rig->now_ms -= 240000;
    struct rig_device *second = rig_add(rig, "bob", "phone");
    rig->now_ms += 241000;
    rig_send(ann, "bob", "two");
    rig_run(rig);
    assert_string_equal(rig_chat(second, "@ann"), "new two");
    rig_destroy(rig);
}

/* A phone was enrolled again minutes after it was enrolled, and what its first keys sealed arrives late. */
static void late_message_of_the_first_keys_replaces_none(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *first = rig_add(rig, "bob", "phone");
    Wp__DeviceCertificate *certificate;
    uint64_t key_id;
    rig_remove(first);
    rig->now_ms += 60000;
    struct rig_device *second = rig_add(rig, "bob", "phone");
    assert_int_equal(wp_contact_met(ann->core, second->chain, "bob", "phone", &certificate, &key_id), WP_OK);
    assert_int_equal(wp_contact_met(ann->core, first->chain, "bob", "phone", &certificate, &key_id), WP_OK);
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    assert_string_equal(rig_chat(second, "@ann"), "new hello");
    rig_destroy(rig);
}

/* A tablet wrote and was removed before the cluster listed it to us. */
static void removed_device_that_was_only_met_gets_no_part(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    struct rig_device *tablet = rig_add(rig, "bob", "tablet");
    Wp__DeviceCertificate *certificate;
    uint64_t key_id;
    assert_int_equal(wp_contact_met(ann->core, tablet->chain, "bob", "tablet", &certificate, &key_id), WP_OK);
    rig_remove(tablet);
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new hello");
    rig_destroy(rig);
}

/* Who has shown keys once gets nothing plain any more, whatever the cluster says that it is. */
static void person_stays_a_person(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig->integration = "bob";
    for (unsigned i = 0; i < 3; i++) {
        rig->refuse_with = WP_E_STALE_DEVICES;
        rig_send(ann, "bob", "two");
        rig_run(rig);
        rig->now_ms += 60000;
    }
    assert_string_equal(rig->plain, "");
    rig_destroy(rig);
}

static json_t *last_of(struct rig_device *device, const char *chat)
{
    json_t *list = json_object_get(
        rig_ask(device, json_pack("{s:s, s:s}", "do", "messages", "chat", chat), NULL), "messages");
    return json_array_get(list, json_array_size(list) - 1);
}

static void plain_agree(struct rig_device *device, const char *chat, int expected)
{
    int error;
    json_t *id = json_incref(json_object_get(last_of(device, chat), "id"));
    rig_ask(device, json_pack("{s:s, s:o}", "do", "plain", "id", id), &error);
    assert_int_equal(error, expected);
    rig_run(device->rig);
}

/* A colleague whom nobody here has written to yet is called a machine. */
static void nothing_leaves_plain_unasked(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig->integration = "pump";
    rig_send(ann, "pump", "secret");
    rig_run(rig);
    assert_string_equal(rig->plain, "");
    assert_string_equal(rig_chat(ann, "@pump"), "refused secret");
    assert_string_equal(json_string_value(json_object_get(last_of(ann, "@pump"), "error")), "not-encrypted");
    plain_agree(ann, "@pump", WP_OK);
    assert_string_equal(rig->plain, "secret");
    assert_string_equal(rig_chat(ann, "@pump"), "sent secret");
    plain_agree(ann, "@pump", WP_E_INVALID);
    rig->now_ms += 3600000;
    rig_send(ann, "pump", "the next"); /* agreed once, it holds */
    rig_run(rig);
    assert_string_equal(rig->plain, "the next");
    rig->integration = "board";
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:b}", "do", "send", "to", "board", "text", "at once", "plain", 1), NULL);
    rig_run(rig);
    assert_string_equal(rig->plain, "at once");
    rig_destroy(rig);
}

/* A team of which the cluster names nobody. */
static void team_of_nobody_gets_nothing_plain(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_send(ann, "#" RIG_TEAM, "secret");
    rig_run(rig);
    assert_string_equal(rig->plain, "");
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "refused secret");
    rig_destroy(rig);
}

/* A member of a team without keys gets the message as it is, when its sender agrees, who sees that. */
static void plain_copy_for_a_member_is_shown(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    rig_send(ann, "#" RIG_TEAM, "to all");
    rig_run(rig);
    assert_string_equal(sealing_of(ann, "#" RIG_TEAM), "device");
    rig->integration = "board";
    rig_receipt(rig, "ann", rig->accepted[0].id, "refused", "board", "stale-devices");
    rig_run(rig);
    assert_string_equal(rig->plain, "");
    json_t *people = json_object_get(last_of(ann, "#" RIG_TEAM), "people"),
           *board = json_array_get(people, 1);
    assert_string_equal(json_string_value(json_object_get(board, "state")), "refused");
    assert_string_equal(json_string_value(json_object_get(board, "error")), "not-encrypted");
    plain_agree(ann, "#" RIG_TEAM, WP_OK);
    assert_string_equal(rig->plain, "to all");
    assert_string_equal(sealing_of(ann, "#" RIG_TEAM), "plain");
    rig_destroy(rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(receipt_makes_no_readers),
        cmocka_unit_test(letter_says_of_few_messages_that_they_were_read),
        cmocka_unit_test(swapped_keys_are_refused_and_told),
        cmocka_unit_test(returned_device_is_told),
        cmocka_unit_test(replayed_message_is_shown_once),
        cmocka_unit_test(dropped_message_is_missed),
        cmocka_unit_test(reordered_messages_are_noticed),
        cmocka_unit_test(truncated_message_is_told_and_comes_again),
        cmocka_unit_test(answers_use_up_no_ids),
        cmocka_unit_test(only_the_number_that_was_compared_is_verified),
        cmocka_unit_test(older_certificate_replaces_none),
        cmocka_unit_test(device_enrolled_again_at_once_counts),
        cmocka_unit_test(late_message_of_the_first_keys_replaces_none),
        cmocka_unit_test(removed_device_that_was_only_met_gets_no_part),
        cmocka_unit_test(person_stays_a_person),
        cmocka_unit_test(nothing_leaves_plain_unasked),
        cmocka_unit_test(team_of_nobody_gets_nothing_plain),
        cmocka_unit_test(plain_copy_for_a_member_is_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
