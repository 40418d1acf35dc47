/* Two and more devices of persons talk through a cluster in this process (agent_rig.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/core/state/fold.h"
#include "client/core/keys/prekeys.h"
#include "tests/unit/client/agent_rig.h"

static void people_talk_and_see_what_was_read(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "bed 4 needs you");
    assert_string_equal(rig_chat(ann, "@bob"), "waiting bed 4 needs you");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "delivered bed 4 needs you");
    assert_string_equal(rig_chat(bob, "@ann"), "new bed 4 needs you");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    rig_send(bob, "ann", "on my way");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "read bed 4 needs you|new on my way");
    assert_string_equal(rig_chat(bob, "@ann"), "read bed 4 needs you|delivered on my way");
    assert_false(rig_home_has(ann, "bed 4 needs you"));
    assert_false(rig_home_has(bob, "bed 4 needs you"));
    rig_destroy(rig);
}

/* A nurse call may send its text with the end mark, or something that is no text. */
static void any_bytes_can_be_told(void **state)
{
    (void)state;
    static const char *const bodies[] = {"bed 4\0", "\0", "\xff\0\x01 x"};
    static const size_t sizes[] = {6, 1, 5};
    for (unsigned i = 0; i < 3; i++) {
        json_t *text = wp_text_json(wp_slice(bodies[i], sizes[i]));
        char *line = json_dumps(text, JSON_ENCODE_ANY);
        json_t *read = json_loads(line, JSON_DECODE_ANY, NULL);
        assert_non_null(read);
        assert_true(json_equal(text, read));
        json_decref(text);
        json_decref(read);
        free(line);
    }
}

/* What came before the first message that was shown, or after the last one, stays new. */
static void only_what_was_shown_is_read(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    static const char *const texts[] = {"1", "2", "3", "4"};
    for (size_t i = 0; i < 4; i++) {
        rig_send(ann, "bob", texts[i]);
    }
    rig_run(rig);
    json_t *answer = rig_ask(bob, json_pack("{s:s, s:s}", "do", "messages", "chat", "@ann"), NULL);
    json_t *messages = json_object_get(answer, "messages");
    json_int_t first = json_integer_value(json_object_get(json_array_get(messages, 0), "key"));
    rig_ask(bob,
        json_pack(
            "{s:s, s:s, s:I, s:I}", "do", "read", "chat", "@ann", "from", first + 1, "until", first + 2),
        NULL);
    assert_string_equal(rig_chat(bob, "@ann"), "new 1|read 2|read 3|new 4");
    rig_ask(bob, json_pack("{s:s, s:s, s:I}", "do", "read", "chat", "@ann", "until", first), NULL);
    assert_string_equal(rig_chat(bob, "@ann"), "read 1|read 2|read 3|new 4");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "read 1|read 2|read 3|delivered 4");
    rig_destroy(rig);
}

static void messages_wait_while_offline_and_leave_in_order(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_down(ann);
    rig_send(ann, "bob", "1");
    rig_send(ann, "bob", "2");
    rig_send(ann, "bob", "3");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "waiting 1|waiting 2|waiting 3");
    rig->now_ms += 3600 * 1000; /* their ids are made anew by then */
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new 1|new 2|new 3");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 1|delivered 2|delivered 3");
    rig_destroy(rig);
}

/* Not when the answer should have come: there will be none. */
static void a_question_that_was_not_taken_is_asked_again_at_once(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_run(rig);
    rig->asks_refused = 2;
    rig_send(ann, "bob", "1");
    for (int i = 0; i < 3; i++) {
        rig_run(rig);
        assert_int_equal(wp_core_turn(ann->core), WP_OK);
    }
    assert_int_equal(rig->asks_refused, 0);
    assert_string_equal(rig_chat(bob, "@ann"), "new 1");
    rig_destroy(rig);
}

static void other_devices_show_what_was_sent_and_read(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *phone = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(phone, "bob", "before");
    rig_run(rig);
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    rig_down(phone); /* who the own devices are is asked on each connection */
    rig_up(phone);
    rig_run(rig);
    size_t given = desk->one_time_next;
    for (unsigned i = 0; i < 5; i++) { /* who connects often uses up nobody's keys */
        rig_down(phone);
        rig_up(phone);
        rig_run(rig);
    }
    assert_int_equal(desk->one_time_next, given);
    rig_send(phone, "bob", "after");
    rig_run(rig);
    rig_send(bob, "ann", "yes?");
    rig_run(rig);
    assert_string_equal(rig_chat(desk, "@bob"), "delivered after|new yes?");
    rig_ask(phone, json_pack("{s:s, s:s}", "do", "read", "chat", "@bob"), NULL);
    rig_run(rig);
    assert_string_equal(rig_chat(desk, "@bob"), "delivered after|read yes?");
    assert_string_equal(rig_chat(bob, "@ann"), "new before|new after|read yes?");
    rig_destroy(rig);
}

static void new_device_of_the_recipient_gets_what_is_sent_next(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    unsigned before = ann->publishes;
    rig_send(ann, "bob", "two"); /* refused as stale-devices, sealed again under the same id */
    rig_run(rig);
    assert_int_equal(ann->publishes - before, 2);
    assert_string_equal(rig_chat(desk, "@ann"), "new two");
    assert_string_equal(rig_chat(bob, "@ann"), "new one|new two");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered one|delivered two");
    json_t *contacts = json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "contacts"), NULL), "contacts");
    assert_int_equal(json_array_size(contacts), 1);
    assert_true(json_is_true(json_object_get(json_array_get(contacts, 0), "changed")));
    rig_destroy(rig);
}

static void removed_device_is_not_believed_again(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *old = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig_remove(old);
    struct rig_device *new_one = rig_add(rig, "bob", "phone2");
    rig_send(ann, "bob", "two");
    rig_run(rig);
    assert_string_equal(rig_chat(new_one, "@ann"), "new two");
    old->gone =
        false; /* the cluster names it again: nothing is sealed for it, and the cluster takes nothing else */
    rig_up(old);
    rig_send(old, "ann", "it is me");
    rig_run(rig);
    rig->now_ms += 60000;
    assert_null(strstr(rig_chat(ann, "@bob"), "it is me"));
    assert_non_null(strstr(rig_chat(ann, "@bob"), "unreadable"));
    rig_destroy(rig);
}

static void team_message_reaches_everybody_and_says_who_has_it(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone"),
                      *cem = rig_add(rig, "cem", "phone");
    rig_send(ann, "#" RIG_TEAM, "hello all");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered hello all");
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new hello all");
    /* A new device of one member: that member alone gets the message again, and sees it in the team. */
    struct rig_device *desk = rig_add(rig, "cem", "desk");
    rig_send(ann, "#" RIG_TEAM, "again");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new hello all|new again");
    assert_string_equal(rig_chat(cem, "#" RIG_TEAM), "new hello all|new again");
    assert_string_equal(rig_chat(desk, "#" RIG_TEAM), "new again");
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered hello all|delivered again");
    rig_ask(cem, json_pack("{s:s, s:s}", "do", "read", "chat", "#" RIG_TEAM), NULL);
    rig_run(rig);
    json_t *list = json_object_get(
        rig_ask(ann, json_pack("{s:s, s:s}", "do", "messages", "chat", "#" RIG_TEAM), NULL), "messages");
    json_t *people = json_object_get(json_array_get(list, 1), "people");
    assert_int_equal(json_array_size(people), 2);
    for (size_t i = 0; i < 2; i++) {
        json_t *person = json_array_get(people, i);
        bool is_cem = strcmp(json_string_value(json_object_get(person, "person")), "cem") == 0;
        assert_string_equal(
            json_string_value(json_object_get(person, "state")), is_cem ? "read" : "delivered");
    }
    rig_destroy(rig);
}

/* Its enrolment was interrupted before it gave the cluster any prekeys: that holds nobody's messages up. */
static void device_without_prekeys_is_sealed_for(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone"),
                      *desk = rig_add(rig, "bob", "desk");
    desk->prekey.size = 0;
    rig_send(ann, "bob", "one");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new one");
    json_t *list = json_object_get(
        rig_ask(desk, json_pack("{s:s, s:s}", "do", "messages", "chat", "@ann"), NULL), "messages");
    assert_string_equal(json_string_value(json_object_get(json_array_get(list, 0), "sealing")), "gateway");
    rig_destroy(rig);
}

/* A phone that was put back from an old copy has lost its sessions. */
static void lost_session_is_mended_and_the_message_comes_again(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig_send(bob, "ann", "two");
    rig_run(rig);
    struct wp_scan scan = {.table = WP_TABLE_SESSIONS};
    struct wp_row row;
    while (wp_store_next(bob->core->store, &scan, &row) == WP_OK) {
        assert_int_equal(wp_store_delete(bob->core->store, WP_TABLE_SESSIONS, row.key), WP_OK);
    }
    rig_send(ann, "bob", "three");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new one|delivered two|new three");
    rig_send(ann, "bob", "four");
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new one|delivered two|new three|new four");
    rig_destroy(rig);
}

static void refusals_are_told_or_tried_again(void **state)
{
    (void)state;
    static const struct {
        int error;
        const char *chat;
    } cases[] = {{WP_E_MAILBOX_FULL, "refused x"}, {WP_E_UNAVAILABLE, "delivered x"},
        {WP_E_TIMEOUT, "delivered x"}, {WP_E_RATE, "delivered x"}, {WP_E_ID_TOO_OLD, "delivered x"},
        {WP_E_DENIED, "refused x"}, {WP_E_LOCKED, "delivered x"}, {WP_E_STALE_DEVICES, "delivered x"}};
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rig *rig = rig_create();
        struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
        rig_send(ann, "bob", "first");
        rig_run(rig);
        rig->refuse_with = cases[i].error;
        rig_send(ann, "bob", "x");
        rig_send(ann, "bob", "y");
        rig_run(rig);
        rig->now_ms += 1000;
        rig_run(rig);
        char expected[100];
        snprintf(expected, sizeof expected, "delivered first|%s|delivered y", cases[i].chat);
        assert_string_equal(rig_chat(ann, "@bob"), expected);
        assert_string_equal(
            rig_chat(bob, "@ann"), cases[i].chat[0] == 'd' ? "new first|new x|new y" : "new first|new y");
        rig_destroy(rig);
    }
}

/* Recipients keep the keys of 1,000 messages that they did not see. */
static void message_refused_all_night_can_be_read_at_once(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "first");
    rig_run(rig);
    rig->refuse_with = WP_E_DISK_RESERVE;
    rig_send(ann, "bob", "x");
    for (unsigned i = 0; i < WP_RATCHET_SKIPPED_MAX + 100; i++) {
        rig_run(rig);
        assert_int_equal(rig->refuse_with, WP_OK); /* it was tried */
        rig->refuse_with = WP_E_DISK_RESERVE;
        rig->now_ms += 31000;
    }
    rig->refuse_with = WP_OK;
    size_t before = rig->accepted_count;
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new first|new x");
    assert_int_equal(rig->accepted_count, before + 1); /* bob did not have to ask for it again */
    rig_destroy(rig);
}

static void unknown_recipient_and_late_message_are_told(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    rig_send(ann, "bbo", "hello");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bbo"), "refused hello");
    json_t *chats = json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "chats");
    json_t *last = json_object_get(json_array_get(chats, 0), "last");
    assert_string_equal(json_string_value(json_object_get(last, "error")), "unknown-recipient");
    rig_down(ann);
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:i}", "do", "send", "to", "bob", "text", "now or never", "ttl", 60),
        NULL);
    rig->now_ms += 61000;
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "expired now or never");
    rig_destroy(rig);
}

static void requests_are_checked(void **state)
{
    (void)state;
    static const struct {
        const char *request;
        int error;
    } cases[] = {
        {"{\"do\": \"send\", \"text\": \"x\"}", WP_E_INVALID},
        {"{\"do\": \"send\", \"to\": \"bob\", \"team\": \"t\", \"text\": \"x\"}", WP_E_INVALID},
        {"{\"do\": \"send\", \"to\": \"ann\", \"text\": \"x\"}", WP_E_INVALID},
        {"{\"do\": \"send\", \"to\": \"Bob!\", \"text\": \"x\"}", WP_E_INVALID},
        {"{\"do\": \"send\", \"to\": \"bob\", \"text\": \"\"}", WP_E_INVALID},
        {"{\"do\": \"send\", \"to\": \"bob\", \"text\": \"x\", \"lane\": \"fast\"}", WP_E_INVALID},
        {"{\"do\": \"messages\", \"chat\": \"bob\"}", WP_E_INVALID},
        {"{\"do\": \"read\"}", WP_E_INVALID},
        {"{\"do\": \"message\", \"id\": \"x\"}", WP_E_INVALID},
        {"{\"do\": \"message\", \"id\": \"01890000-0000-7000-8000-000000000000\"}", WP_E_NOT_FOUND},
        {"{\"do\": \"search\"}", WP_E_INVALID},
        {"{\"do\": \"verify\", \"user\": \"bob\"}", WP_E_NOT_FOUND},
        {"{\"do\": \"dance\"}", WP_E_VERSION},
        {"{}", WP_E_VERSION},
    };
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int error = WP_OK;
        rig_ask(ann, json_loads(cases[i].request, 0, NULL), &error);
        assert_int_equal(error, cases[i].error);
    }
    char *long_text = calloc(1, WP_TEXT_SIZE_MAX + 2);
    memset(long_text, 'x', WP_TEXT_SIZE_MAX + 1);
    int error = WP_OK;
    rig_ask(ann, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "text", long_text), &error);
    assert_int_equal(error, WP_E_TOO_LARGE);
    free(long_text);
    rig_destroy(rig);
}

static bool has_stat(struct rig_device *device)
{
    json_t *chats = json_object_get(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "chats");
    return json_is_true(json_object_get(json_array_get(chats, 0), "stat"));
}

/* What is unread decides, not the last message; and nobody is alarmed by what they sent. */
static void a_chat_tells_of_unread_stat_messages(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *tablet = rig_add(rig, "ann", "tablet"),
                      *bob = rig_add(rig, "bob", "phone");
    for (unsigned i = 0; i < 2; i++) {
        rig_ask(ann,
            json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "bed 4", "lane", "stat"),
            NULL);
        rig_send(ann, "bob", "it is over");
        rig_run(rig);
        assert_true(has_stat(bob));
        rig_send(bob, "ann", "good");
        rig_run(rig);
        assert_true(has_stat(bob));
        assert_false(has_stat(ann));
        assert_false(has_stat(tablet));
        rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
        assert_false(has_stat(bob));
        rig_send(ann, "bob", "and now?");
        rig_run(rig);
        assert_false(has_stat(bob));
        rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    }
    rig_destroy(rig);
}

static void an_older_stat_message_is_told_when_the_newest_was_read(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    for (unsigned i = 0; i < 2; i++) {
        rig_ask(ann,
            json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "bed 4", "lane", "stat"),
            NULL);
        rig_run(rig);
    }
    json_t *answer = rig_ask(bob, json_pack("{s:s, s:s}", "do", "messages", "chat", "@ann"), NULL);
    json_t *newest = json_object_get(json_array_get(json_object_get(answer, "messages"), 1), "key");
    rig_ask(bob, json_pack("{s:s, s:s, s:O}", "do", "read", "chat", "@ann", "from", newest), NULL);
    assert_string_equal(rig_chat(bob, "@ann"), "new bed 4|read bed 4");
    assert_true(has_stat(bob));
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    assert_false(has_stat(bob));
    rig_destroy(rig);
}

static void deleted_chat_is_gone(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    int error;
    for (unsigned i = 0; i < 600; i++) { /* more than are deleted at a time */
        rig_send(ann, "bob", "hello");
    }
    rig_send(ann, "#" RIG_TEAM, "to all");
    rig_run(rig);
    rig_down(bob);
    rig_send(bob, "ann", "later");
    json_t *answer = rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    assert_int_equal(json_integer_value(json_object_get(answer, "waiting")), 1);
    assert_string_equal(rig_chat(bob, "@ann"), "waiting later");
    assert_int_equal(
        json_array_size(json_object_get(rig_ask(bob, json_pack("{s:s}", "do", "chats"), NULL), "chats")), 2);
    rig_up(bob);
    rig_run(rig);
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    assert_string_equal(rig_chat(bob, "@ann"), "");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), &error);
    assert_int_equal(error, WP_E_NOT_FOUND);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new to all");
    rig_send(ann, "bob", "again"); /* and nothing is missed */
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new again");
    rig_destroy(rig);
}

/* A later sending to one person waits, and its message is deleted. */
static void deleted_while_it_is_sent_again(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    rig->refuse_with = WP_E_UNAVAILABLE;
    rig_receipt(rig, "ann", rig->accepted[0].id, "refused", "bob", "stale-devices");
    rig_run(rig);
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "delete", "chat", "@bob"), NULL);
    for (unsigned i = 0; i < 3; i++) {
        rig->refuse_with = WP_E_UNAVAILABLE;
        rig->now_ms += 60000;
        rig_run(rig);
    }
    rig->refuse_with = WP_OK;
    rig->now_ms += 60000;
    rig_run(rig);
    rig_send(ann, "bob", "again");
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "delivered again");
    assert_non_null(strstr(rig_chat(bob, "@ann"), "again"));
    rig_destroy(rig);
}

static void tidy(struct rig_device *device)
{
    for (unsigned i = 0; i < 10; i++) {
        device->core->tidy_due_ms = 0;
        wp_core_tick(device->core, device->rig->now_ms);
        assert_int_equal(wp_core_turn(device->core), WP_OK);
    }
}

static void old_messages_go_and_those_that_wait_stay(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    bob->core->settings.keep_days = 3;
    rig_send(ann, "bob", "on Monday");
    rig_run(rig);
    rig_down(bob);
    rig_send(bob, "ann", "not sent yet");
    rig->now_ms += 2 * 24 * 3600000ull;
    rig_send(ann, "bob", "on Wednesday");
    rig_run(rig);
    tidy(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "new on Monday|waiting not sent yet");
    rig->now_ms += 24 * 3600000ull + 1;
    tidy(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "waiting not sent yet");
    rig_up(bob);
    rig_run(rig);
    tidy(bob);
    assert_non_null(strstr(rig_chat(bob, "@ann"), "new on Wednesday"));
    rig_destroy(rig);
}

/* The machine starts without a network, and its clock is months ahead. */
static void a_wrong_clock_costs_no_message(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "unread");
    rig_run(rig);
    rig_kill(bob);
    rig->now_ms += 100 * 24 * 3600000ull;
    tidy(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "new unread");
    rig_run(rig); /* it reaches the cluster: the time is right */
    tidy(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "");
    rig_destroy(rig);
}

/* No more go than have to. */
static void large_store_loses_its_oldest_messages(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    char text[4000];
    memset(text, 'x', sizeof text);
    text[sizeof text - 1] = '\0';
    for (unsigned i = 0; i < 600; i++) {
        rig_send(ann, "bob", text);
    }
    rig_send(ann, "bob", "the newest");
    rig_run(rig);
    uint64_t size = wp_store_size_bytes(bob->core->store);
    assert_true(size > 2 << 20);
    tidy(bob);
    assert_int_equal(wp_store_size_bytes(bob->core->store), size);
    bob->core->settings.keep_mib = 1;
    tidy(bob);
    size = wp_store_size_bytes(bob->core->store);
    assert_true(size <= 1 << 20 && size > 7 << 17);
    json_t *list = json_object_get(
        rig_ask(bob, json_pack("{s:s, s:s}", "do", "messages", "chat", "@ann"), NULL), "messages");
    assert_string_equal(
        json_string_value(json_object_get(json_array_get(list, json_array_size(list) - 1), "text")),
        "the newest");
    rig_destroy(rig);
}

static json_int_t key_of_last(struct rig_device *device, const char *chat)
{
    json_t *list = json_object_get(
        rig_ask(device, json_pack("{s:s, s:s}", "do", "messages", "chat", chat), NULL), "messages");
    return json_integer_value(json_object_get(json_array_get(list, json_array_size(list) - 1), "key"));
}

/* Programs ask for what is newer than a key, and letters that wait belong to one. */
static void keys_of_deleted_messages_stay_used(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_send(ann, "bob", "two");
    rig_run(rig);
    json_int_t key = key_of_last(bob, "@ann");
    assert_true(key > 1);
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    rig_kill(bob);
    rig_send(ann, "bob", "three");
    rig_run(rig);
    assert_int_equal(key_of_last(bob, "@ann"), key + 1);
    rig->now_ms += 100ull * 24 * 3600 * 1000; /* longer than messages are kept */
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "");
    rig_kill(bob);
    rig_send(ann, "bob", "four");
    rig_run(rig);
    assert_int_equal(key_of_last(bob, "@ann"), key + 2);
    rig_destroy(rig);
}

static void search_minds_no_capitals(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "Frau MÜLLER braucht Wasser");
    rig_send(ann, "bob", "something else");
    rig_run(rig);
    json_t *found = json_object_get(
        rig_ask(bob, json_pack("{s:s, s:s}", "do", "search", "text", "müller"), NULL), "messages");
    assert_int_equal(json_array_size(found), 1);
    assert_string_equal(
        json_string_value(json_object_get(json_array_get(found, 0), "text")), "Frau MÜLLER braucht Wasser");
    rig_destroy(rig);
}

static void safety_numbers_are_the_same_on_both_sides(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig_send(bob, "ann", "two");
    rig_run(rig);
    char number[100];
    json_t *contact = json_array_get(
        json_object_get(rig_ask(ann, json_pack("{s:s}", "do", "contacts"), NULL), "contacts"), 0);
    snprintf(number, sizeof number, "%s", json_string_value(json_object_get(contact, "safety")));
    assert_int_equal(strlen(number), WP_SAFETY_SIZE - 1);
    contact = rig_ask(bob, json_pack("{s:s, s:s, s:b}", "do", "verify", "user", "ann", "verified", 1), NULL);
    assert_string_equal(json_string_value(json_object_get(contact, "safety")), number);
    assert_true(json_is_true(json_object_get(contact, "verified")));
    rig_destroy(rig);
}

static void prekeys_are_renewed_and_old_ones_go(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    int64_t signed_kind = 0;
    assert_int_equal(ann->one_time_count, WP_ONE_TIME_COUNT);
    for (unsigned day = 0; day < 60; day++) {
        rig->now_ms += 24ull * 3600 * 1000;
        rig_run(rig);
    }
    /* One is made every 7 days and kept for 30 more: the present one, and those replaced within 30 days. */
    int64_t count = wp_store_count(ann->core->store, WP_TABLE_PREKEYS, 0, &signed_kind);
    assert_in_range(count, 5, 6);
    ann->one_time_next = WP_ONE_TIME_COUNT - WP_ONE_TIME_LOW + 1; /* 24 are left */
    rig->now_ms += 24ull * 3600 * 1000;
    rig_run(rig);
    assert_int_equal(ann->one_time_count - ann->one_time_next, WP_ONE_TIME_COUNT);
    rig_destroy(rig);
}

/* What a full disk did not take is neither acknowledged nor answered, and comes again. */
static void full_disk_loses_nothing(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "first");
    rig_run(rig);
    char *text = calloc(1, 60001);
    memset(text, 'x', 60000);
    wp_store_limit(bob->core->store, 4);
    rig_send(ann, "bob", text);
    int error = WP_OK;
    for (unsigned i = 0; i < 100 && !error; i++) {
        for (struct rig_device *device = ann; device <= bob && !error; device++) {
            rig_take(device);
            error = wp_core_turn(device->core);
        }
    }
    assert_int_equal(error, WP_E_NO_SPACE);
    assert_string_equal(rig_chat(bob, "@ann"), "new first");
    rig_down(bob);
    wp_store_limit(bob->core->store, 10000);
    rig_up(bob);
    rig_run(rig);
    assert_int_equal(strlen(rig_chat(bob, "@ann")), strlen("new first|new ") + 60000);
    free(text);
    rig_destroy(rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(people_talk_and_see_what_was_read),
        cmocka_unit_test(only_what_was_shown_is_read),
        cmocka_unit_test(messages_wait_while_offline_and_leave_in_order),
        cmocka_unit_test(a_question_that_was_not_taken_is_asked_again_at_once),
        cmocka_unit_test(other_devices_show_what_was_sent_and_read),
        cmocka_unit_test(new_device_of_the_recipient_gets_what_is_sent_next),
        cmocka_unit_test(removed_device_is_not_believed_again),
        cmocka_unit_test(team_message_reaches_everybody_and_says_who_has_it),
        cmocka_unit_test(device_without_prekeys_is_sealed_for),
        cmocka_unit_test(lost_session_is_mended_and_the_message_comes_again),
        cmocka_unit_test(refusals_are_told_or_tried_again),
        cmocka_unit_test(message_refused_all_night_can_be_read_at_once),
        cmocka_unit_test(unknown_recipient_and_late_message_are_told),
        cmocka_unit_test(requests_are_checked),
        cmocka_unit_test(a_chat_tells_of_unread_stat_messages),
        cmocka_unit_test(an_older_stat_message_is_told_when_the_newest_was_read),
        cmocka_unit_test(deleted_chat_is_gone),
        cmocka_unit_test(deleted_while_it_is_sent_again),
        cmocka_unit_test(old_messages_go_and_those_that_wait_stay),
        cmocka_unit_test(a_wrong_clock_costs_no_message),
        cmocka_unit_test(large_store_loses_its_oldest_messages),
        cmocka_unit_test(keys_of_deleted_messages_stay_used),
        cmocka_unit_test(search_minds_no_capitals),
        cmocka_unit_test(any_bytes_can_be_told),
        cmocka_unit_test(safety_numbers_are_the_same_on_both_sides),
        cmocka_unit_test(prekeys_are_renewed_and_old_ones_go),
        cmocka_unit_test(full_disk_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
