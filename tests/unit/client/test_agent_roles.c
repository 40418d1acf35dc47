/* Messages to roles, and held key parts, in the device core. */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/keys/prekeys.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/stat.h"
#include "client/core/sending/held_parts.h"
#include "proto/crypto/held.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_rig.h"

static void pass(uint64_t span_ms)
{
    rig->now_ms += span_ms;
    rig_run(rig);
}

/* A request that waits for the cluster. The caller frees the reply. */
static json_t *call(struct rig_device *device, json_t *in, int expected)
{
    struct wp_request request = {.in = in, .out = json_object()};
    int error = WP_E_BUSY;
    for (int i = 0; i < 10 && error == WP_E_BUSY; i++) {
        error = wp_request_do(device->core, &request);
        rig_run(rig);
    }
    assert_int_equal(error, expected);
    json_decref(in);
    return request.out;
}

/* The devices that the last message has held parts for. */
static const char *held(void)
{
    static char text[200];
    text[0] = '\0';
    for (size_t i = 0, used = 0; i < cluster.sealed->n_held; i++) {
        used += (size_t)snprintf(
            text + used, sizeof text - used, "%s%s", i ? " " : "", cluster.sealed->held[i]->device);
    }
    return text;
}

TEST_FIXTURE(page_setup, page_teardown);

TEST(test_the_holder_sees_the_role_and_the_sender_sees_the_holder)
{
    rig_write(ann, "%cardio", "routine", "see bed 4");
    assert_string_equal(cluster.to, "%cardio");
    assert_int_equal(cluster.sealed->n_parts, 0);
    assert_string_equal(held(), "bob/phone cat/phone");
    page_tell("wp/v1/notices/routed/bob", NULL, NULL);
    assert_string_equal(text_at(rig_last(ann), "people.0.person"), "bob");
    assert_string_equal(text_at(rig_last(ann), "planned.1.person"), "cat");
    assert_string_equal(rig_chat(ann, "%cardio"), "sent see bed 4");

    page_release(bob, 0, "role");
    assert_string_equal(rig_chat(bob, "@ann"), "new see bed 4");
    assert_string_equal(rig_chat(bob, "@wardpost"), "");
    assert_string_equal(text_at(rig_last(bob), "addressed.chat"), "%cardio");
    assert_string_equal(text_at(rig_last(bob), "sealing"), "device");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    rig_run(rig);
    page_tell("wp/v1/notices/routed/dan", NULL, NULL); /* The next holder need not read it too. */
    assert_string_equal(rig_chat(ann, "%cardio"), "read see bed 4");
}

static void page_answer(struct rig_device *device, const char *text)
{
    json_int_t key = json_integer_value(at(rig_last(device), "key"));
    rig_ask(device, json_pack("{s:s, s:I, s:s}", "do", "send", "page", key, "text", text), NULL);
    rig_run(rig);
}

TEST(test_a_reply_shows_role_and_person)
{
    rig_write(ann, "%cardio", "stat", "arrest");
    page_release(bob, 0, "role");
    page_release(cat, 1, "overdue");
    page_answer(bob, "coming");
    assert_string_equal(text_at(rig_last(bob), "as_role.chat"), "%cardio");
    assert_string_equal(text_at(rig_last(ann), "chat"), "%cardio");
    assert_string_equal(text_at(rig_last(ann), "from"), "bob");
    assert_string_equal(text_at(rig_last(ann), "as_role.chat"), "%cardio");

    page_answer(cat, "me too");
    assert_string_equal(text_at(rig_last(ann), "chat"), "%cardio");
    assert_string_equal(text_at(rig_last(ann), "as_role.chat"), "%cardio");
    assert_true(json_is_true(at(rig_last(ann), "as_cover")));

    rig_write(bob, "ann", "routine", "lunch?");
    assert_string_equal(rig_chat(ann, "@bob"), "new lunch?");
    assert_null(at(rig_last(ann), "as_role"));
}

TEST(test_nobody_else_can_speak_as_the_role)
{
    struct rig_device *dan = rig_add(rig, "dan", "phone");
    rig_write(ann, "%cardio", "routine", "see bed 4");
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__RoleReply reply = WP__ROLE_REPLY__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    reply.role = wp_lend_text("%cardio");
    reply.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    letter.reply = &reply;
    letter.text = wp_lend_bytes("stop it", 7);
    outgoing.to = wp_lend_text("ann");
    assert_int_equal(wp_outbox_add(dan->core, &outgoing, &letter), WP_OK);
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@dan"), "new stop it");
    assert_null(at(rig_last(ann), "as_role"));
}

/* Sends Ann a letter of this kind about her last message. */
static void claim(struct rig_device *device, Wp__Letter__Kind kind)
{
    ProtobufCBinaryData id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_lend_text("ann");
    letter.kind = kind;
    letter.read = &id;
    letter.n_read = 1;
    assert_int_equal(wp_outbox_add(device->core, &outgoing, &letter), WP_OK);
    rig_run(rig);
}

TEST(test_nobody_else_can_claim_to_have_read_it_and_then_ask_for_it)
{
    rig_write(ann, "#" RIG_TEAM, "urgent", "see bed 2");
    claim(cat, WP__LETTER__KIND__READ);
    claim(cat, WP__LETTER__KIND__CONFIRM);
    assert_string_equal(rig_chat(cat, "#" RIG_TEAM), "");

    struct rig_device *dan = rig_add(rig, "dan", "phone");
    rig_write(ann, "%cardio", "routine", "see bed 4");
    claim(dan, WP__LETTER__KIND__READ);
    claim(dan, WP__LETTER__KIND__CONFIRM);
    assert_string_equal(rig_chat(dan, "@ann"), "");
    assert_string_equal(rig_chat(ann, "%cardio"), "sent see bed 4");
    claim(bob, WP__LETTER__KIND__READ); /* Before the notice that he is the holder. */
    assert_string_equal(rig_chat(ann, "%cardio"), "read see bed 4");
}

TEST(test_a_cover_reads_and_acknowledges_while_the_sender_is_away)
{
    static const char *const addresses[] = {"bob", "#" RIG_TEAM};
    for (unsigned i = 0; i < 2; i++) {
        rig_write(ann, addresses[i], "stat", "earlier");
        rig_write(ann, addresses[i], "stat", "arrest");
        assert_string_equal(held(), "cat/phone");
        assert_string_equal(text_at(rig_last(bob), "text"), "arrest");
        rig_down(ann);
        page_release(cat, 0, "overdue");
        assert_string_equal(text_at(rig_last(cat), "chat"), "@ann");
        assert_string_equal(text_at(rig_last(cat), "text"), "arrest");
        assert_string_equal(text_at(rig_last(cat), "addressed.chat"), i == 0 ? "@bob" : addresses[i]);
        assert_true(
            json_is_true(at(rig_last(cat), "as_cover")) && json_is_true(at(rig_last(cat), "declinable")));
        assert_false(rig_missed(cat));
        rig_act(cat, "decline");
        assert_int_equal(rig->declined_count, i + 1);
        rig_act(cat, "acknowledge");
        assert_string_equal(text_at(rig_last(cat), "acknowledged.by"), "cover");
        assert_memory_equal(rig->acknowledged_id, cluster.id, WP_UUID_SIZE);
        assert_string_equal(rig->acknowledged_sender, "ann");
        assert_true(cluster.opened);
        rig_up(ann);
        rig_ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
        rig_run(rig);
        assert_string_equal(text_at(rig_last(ann), "state"), "delivered"); /* A cover is no recipient. */
        assert_null(at(rig_last(ann), "people.1"));
    }
    rig_write(ann, "cat", "stat", "direct"); /* Parts that were never released have left no gap. */
    assert_string_equal(text_at(rig_last(cat), "text"), "direct");
    assert_false(rig_missed(cat));
}

static size_t overdue_count(struct rig_device *device)
{
    return json_array_size(at(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "overdue"));
}

TEST(test_an_acknowledgement_of_a_notice_says_so)
{
    rig_write(ann, "%cardio", "stat", "arrest");
    page_release(cat, -1, "overdue");
    assert_string_equal(text_at(rig_last(cat), "cover.to.chat"), "%cardio");
    cluster.opened = true;
    rig_act(cat, "acknowledge");
    assert_false(cluster.opened);
    assert_true(json_is_true(at(rig_last(cat), "acknowledged.notice_only")));
    assert_null(at(rig_last(cat), "acknowledgeable"));
    page_tell("wp/v1/notices/acknowledged/cat", "wp-unread", "1");
    assert_true(json_is_true(at(rig_last(ann), "acknowledged.notice_only")));

    /* The STAT is still open. A reader takes the place of the first, in either order. */
    page_tell("wp/v1/notices/overdue/bob", NULL, NULL);
    assert_non_null(at(rig_last(ann), "overdue"));
    assert_int_equal(overdue_count(ann), 1);
    page_tell("wp/v1/notices/acknowledged/dee", NULL, NULL);
    page_tell("wp/v1/notices/acknowledged/eva", "wp-unread", "1");
    assert_string_equal(text_at(rig_last(ann), "acknowledged.person"), "dee");
    assert_null(at(rig_last(ann), "acknowledged.notice_only"));
    assert_null(at(rig_last(ann), "overdue"));
    assert_int_equal(overdue_count(ann), 0);
}

TEST(test_a_stat_is_closed_after_only_its_notice_was_acknowledged)
{
    rig_write(ann, "%cardio", "stat", "arrest");
    page_tell("wp/v1/notices/overdue/bob", NULL, NULL);
    page_tell("wp/v1/notices/acknowledged/cat", "wp-unread", "1");
    assert_int_equal(overdue_count(ann), 1);
    page_tell("wp/v1/notices/closed/bob", NULL, NULL);
    assert_non_null(at(rig_last(ann), "closed"));
    assert_null(at(rig_last(ann), "acknowledged"));
    assert_int_equal(overdue_count(ann), 0);
}

TEST(test_the_text_follows_an_acknowledged_notice_and_asks_again)
{
    bob->locked = true;
    rig_write(ann, "%cardio", "stat", "arrest");
    page_release(bob, -1, "role");
    rig_act(bob, "acknowledge");
    assert_false(cluster.opened);
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(cluster.id, id);
    page_publish(ann, "wp/v1/notices/acknowledged/bob",
        (const char *[]){"wp-id", id, "wp-by", "recipient", "wp-unread", "1", NULL}, wp_text_slice(""), "");
    pass(1);
    page_tell("wp/v1/notices/resend/bob", NULL, NULL);
    const json_t *waiting = at(rig_ask(bob, json_pack("{s:s}", "do", "chats"), NULL), "unacknowledged.0");
    assert_string_equal(text_at(waiting, "text"), "arrest");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "acknowledge", "id", id), NULL);
    rig_run(rig);
    assert_true(cluster.opened);
}

TEST(test_a_closing_survives_a_restart_and_waits_for_its_message)
{
    rig_write(ann, "bob", "stat", "arrest");
    assert_true(json_is_true(at(rig_last(ann), "closable")));
    rig_down(ann);
    rig_act(ann, "close");
    rig_kill(ann);
    rig_down(ann);
    assert_string_equal(text_at(rig_last(ann), "closing.unsent"), "queued");
    assert_null(at(rig_last(ann), "closable"));
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(cluster.closed, "bob ");
    assert_string_equal(text_at(rig_last(ann), "closed.by"), "sender");
    assert_string_equal(text_at(rig_last(ann), "text"), "arrest");

    rig_down(ann);
    rig_write(ann, "%cardio", "stat", "not sent yet");
    rig_act(ann, "close");
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(cluster.closed, "bob %cardio ");
    assert_int_equal(cluster.accepted_at_close, 2);

    rig->epoch = rig->now_ms / 1000; /* A restore may have reopened both. */
    cluster.closed[0] = '\0';
    rig_down(ann);
    rig_up(ann);
    rig_run(rig);
    assert_non_null(strstr(cluster.closed, "bob"));
}

TEST(test_a_closing_names_every_resend)
{
    rig_write(ann, "#" RIG_TEAM, "stat", "arrest");
    page_tell("wp/v1/notices/resend/bob", NULL, NULL);
    rig_act(ann, "close");
    assert_string_equal(cluster.closed, "#" RIG_TEAM " bob ");
}

TEST(test_only_an_own_stat_can_be_closed_and_a_refusal_is_shown)
{
    int error;
    rig_write(ann, "bob", "urgent", "see bed 4");
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "close", "id", text_at(rig_last(ann), "id")), &error);
    assert_int_equal(error, WP_E_INVALID);
    rig_write(ann, "bob", "stat", "arrest");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "close", "id", text_at(rig_last(bob), "id")), &error);
    assert_int_equal(error, WP_E_NOT_FOUND);
    page_tell("wp/v1/notices/overdue/bob", NULL, NULL);
    cluster.close_error = WP_E_NOT_FOUND;
    rig_act(ann, "close");
    assert_string_equal(text_at(rig_last(ann), "closing.unsent"), "unavailable");
    assert_null(at(rig_last(ann), "closed"));
    assert_int_equal(overdue_count(ann), 1);
}

TEST(test_a_stat_to_a_leaver_leaves_with_its_held_parts)
{
    struct rig_device *laptop = rig_add(rig, "ann", "laptop");
    rig_remove(bob);
    rig_write(ann, "bob", "stat", "arrest");
    assert_string_equal(text_at(rig_last(ann), "error"), "unknown-recipient");
    assert_string_equal(text_at(rig_last(ann), "planned.0.person"), "cat");
    assert_string_equal(text_at(rig_last(laptop), "state"), "refused");
    assert_null(at(rig_last(ann), "closable"));
    assert_int_equal(wp_uuid_parse(wp_text_slice(text_at(rig_last(ann), "id")), cluster.id), WP_OK);
    page_tell("wp/v1/notices/covered/cat", NULL, NULL);
    assert_string_equal(text_at(rig_last(ann), "state"), "refused");
    assert_string_equal(text_at(rig_last(ann), "overdue.told.0.chat"), "@cat");
    assert_true(json_is_true(at(rig_last(ann), "closable")));
}

static void sender_replace(void)
{
    rig->now_ms += 1000;
    rig_remove(ann);
    ann = rig_add(rig, "ann", "new");
}

TEST(test_a_senders_new_device_warns_of_a_delay_until_the_delivery)
{
    rig_down(bob);
    rig_write(ann, "bob", "urgent", "see bed 4");
    sender_replace();
    page_tell("wp/v1/notices/delayed/bob", NULL, NULL);
    assert_string_equal(
        text_at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "delayed.0.chat"), "@bob");
    rig_receipt(rig, "ann", cluster.id, "delivered", "bob", "");
    rig_run(rig);
    assert_null(at(rig_last(ann), "delayed"));
}

TEST(test_a_senders_new_device_can_close_an_overdue_stat_but_not_resend_it)
{
    rig_write(ann, "%cardio", "stat", "arrest");
    sender_replace();
    page_tell("wp/v1/notices/overdue/cardio", "wp-role", "cardio");
    page_tell("wp/v1/notices/overdue/cardio", "wp-role", "cardio");
    assert_int_equal(overdue_count(ann), 1);
    page_tell("wp/v1/notices/resend/cat", NULL, NULL);
    page_tell("wp/v1/notices/wanted/cat", NULL, NULL);
    assert_null(rig_last(cat));
    rig_act(ann, "close");
    assert_string_equal(cluster.closed, "%cardio ");
    assert_int_equal(overdue_count(ann), 0);
}

TEST(test_a_deleted_message_is_reported_as_delayed_without_its_text)
{
    rig_write(ann, "%cardio", "urgent", "see bed 4");
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "delete", "chat", "%cardio"), NULL);
    rig_run(rig);
    rig_kill(ann);
    rig_run(rig);
    assert_null(rig_last(ann));
    page_tell("wp/v1/notices/delayed/cardio", NULL, NULL);
    const json_t *warning = at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "delayed.0");
    assert_string_equal(text_at(warning, "chat"), "%cardio");
    assert_null(strstr(text_at(warning, "text"), "bed"));
}

TEST(test_a_delayed_message_is_listed_until_it_is_delivered)
{
    rig_down(bob);
    rig_write(ann, "bob", "urgent", "see bed 4");
    page_tell("wp/v1/notices/delayed/bob", NULL, NULL);
    assert_non_null(at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "delayed.0.delayed"));
    rig_up(bob);
    rig_run(rig);
    assert_null(at(rig_last(ann), "delayed"));
    assert_null(at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), "delayed"));
}

static bool ann_lists(const char *path)
{
    return at(rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL), path) != NULL;
}

TEST(test_a_failed_urgent_message_is_listed_until_it_is_dismissed)
{
    rig_write(ann, "nobody", "routine", "lunch?");
    assert_false(ann_lists("delayed"));
    rig_write(ann, "nobody", "urgent", "see bed 4");
    rig_kill(ann);
    assert_true(ann_lists("delayed.0.error"));
    rig_act(ann, "dismiss");
    assert_false(ann_lists("delayed") || ann_lists("awaiting"));

    rig_down(bob);
    rig_write(ann, "bob", "urgent", "see bed 4");
    assert_false(ann_lists("delayed"));
    rig_receipt(rig, "ann", cluster.id, "expired", "bob", "");
    rig_run(rig);
    assert_true(ann_lists("delayed"));
}

TEST(test_a_page_that_reached_nobody_says_whom_it_was_for)
{
    cluster.notice = "unreached";
    rig_write(ann, "%cardio", "routine", "K 6.9");
    page_release(cat, 1, "overdue");
    assert_string_equal(text_at(rig_last(cat), "text"), "K 6.9");
    assert_string_equal(text_at(rig_last(cat), "addressed.chat"), "%cardio");
    assert_true(json_is_true(at(rig_last(cat), "unreached")));
    page_release(bob, -1, "overdue");
    assert_string_equal(text_at(rig_last(bob), "service.kind"), "unreached");
    assert_string_equal(text_at(rig_last(bob), "service.sender.chat"), "@ann");
    assert_string_equal(text_at(rig_last(bob), "service.to.chat"), "%cardio");
    cluster.notice = "flood";
    page_release(bob, -1, "overdue");
    assert_string_equal(text_at(rig_last(bob), "service.kind"), "flood");
}

TEST(test_a_stat_that_reached_nobody_says_so_with_and_without_its_text)
{
    rig_write(ann, "bob", "stat", "first");
    page_release(cat, 0, "overdue");
    assert_null(at(rig_last(cat), "unreached"));
    cluster.unreached = true;
    rig_write(ann, "bob", "stat", "second");
    page_release(cat, 0, "overdue");
    assert_string_equal(text_at(rig_last(cat), "text"), "second");
    assert_true(
        json_is_true(at(rig_last(cat), "unreached")) && json_is_true(at(rig_last(cat), "acknowledgeable")));
    rig_write(ann, "bob", "stat", "third");
    page_release(cat, -1, "overdue");
    assert_non_null(at(rig_last(cat), "cover"));
    assert_true(json_is_true(at(rig_last(cat), "unreached")));
}

/* Delivers a notice of this kind to Cat, who then reads it. Returns how often it was announced as unread and
 * as having reached nobody. */
static unsigned unreached_announcements(const char *kind, int part)
{
    unsigned count = 0;
    cluster.notice = kind;
    json_array_clear(cat->events);
    page_release(cat, part, strcmp(kind, "unreached") == 0 ? "overdue" : "replaced");
    for (size_t i = 0; i < json_array_size(cat->events); i++) {
        const json_t *message = at(json_array_get(cat->events, i), "message");
        count += strcmp(text_at(message, "state"), "new") == 0 && json_is_true(at(message, "unreached"));
    }
    rig_ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    return count;
}

TEST(test_a_correction_that_then_reaches_nobody_is_one_page_that_rings_for_that)
{
    rig_write(ann, "%cardio", "routine", "one");
    assert_int_equal(unreached_announcements("replacement", 1), 0);
    assert_int_equal(unreached_announcements("unreached", 1), 1);

    rig_write(ann, "%cardio", "routine", "two");
    assert_int_equal(unreached_announcements("unreached", 1), 1);
    assert_int_equal(unreached_announcements("replacement", 1), 0);
    assert_true(json_is_true(at(rig_last(cat), "unreached")));

    rig_write(ann, "%cardio", "routine", "three");
    assert_int_equal(unreached_announcements("replacement", 1), 0);
    assert_int_equal(unreached_announcements("unreached", -1), 1); /* The cluster has dropped the text. */
    assert_string_equal(rig_chat(cat, "@ann"), "read one|read two|read three");
    assert_string_equal(rig_chat(cat, "@wardpost"), "");

    rig_ask(cat, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    page_release(cat, 1, "overdue");
    assert_string_equal(rig_chat(cat, "@wardpost"), "new notice");
}

TEST(test_a_correction_that_missed_its_owner_is_shown_as_for_that_person)
{
    cluster.automated = true;
    for (int has_text = 0; has_text < 2; has_text++) {
        rig_write(ann, "%cardio", "routine", "K 3.6");
        cluster.missed = "";
        assert_true(!has_text || unreached_announcements("replacement", 1) == 0);
        cluster.missed = "pia";
        assert_int_equal(unreached_announcements("unreached", 1), 1);
        assert_string_equal(text_at(rig_last(cat), "addressed.chat"), "@pia");
    }
    page_release(bob, -1, "overdue");
    assert_string_equal(text_at(rig_last(bob), "service.to.chat"), "@pia");
}

TEST(test_a_part_opens_only_for_its_device_message_and_addressee)
{
    rig_write(ann, "%cardio", "stat", "arrest");
    page_release(cat, 0, "overdue"); /* Bob's part. */
    cluster.id[15] ^= 1;
    page_release(cat, 1, "overdue");
    cluster.id[15] ^= 1;
    strcpy(cluster.to, "cardio"); /* NOLINT(clang-analyzer-security.insecureAPI.strcpy) */
    page_release(cat, 1, "overdue");
    assert_string_equal(rig_chat(cat, "@ann"), "");
    assert_string_equal(rig_chat(cat, "@wardpost"), "new notice|new notice|new notice");
    assert_true(json_is_true(at(rig_last(cat), "acknowledgeable")));
}

TEST(test_a_holder_who_cannot_open_it_gets_it_again)
{
    rig_write(ann, "%cardio", "routine", "see bed 4");
    page_tell("wp/v1/notices/routed/bob", NULL, NULL);
    page_release(bob, 1, "role");
    assert_string_equal(rig_chat(bob, "@wardpost"), ""); /* The text has taken the place of its notice. */
    assert_string_equal(rig_chat(bob, "@ann"), "new see bed 4");
    assert_string_equal(text_at(rig_last(bob), "addressed.chat"), "%cardio");
}

TEST(test_a_holder_without_a_part_gets_a_resend)
{
    bob->locked = true;
    rig_write(ann, "%cardio", "stat", "arrest");
    assert_string_equal(held(), "cat/phone");
    page_tell("wp/v1/receipts/refused/bob", "wp-error", "stale-devices");
    assert_string_equal(text_at(rig_last(bob), "addressed.chat"), "%cardio");
    assert_string_equal(rig_chat(ann, "%cardio"), "delivered arrest");
}

TEST(test_a_part_outlasts_the_rotation_of_its_prekey)
{
    rig_write(ann, "bob", "stat", "arrest");
    struct wp_buffer before = cat->prekey;
    cat->prekey = (struct wp_buffer)WP_BUFFER_INIT;
    pass(WP_PREKEY_LIFE_MS + 1);
    assert_true(cat->prekey.size > 0 && memcmp(cat->prekey.data, before.data, 40) != 0);
    wp_buffer_free(&before);
    page_release(cat, 0, "overdue");
    assert_string_equal(rig_chat(cat, "@ann"), "new arrest");
}

TEST(test_a_second_turn_for_the_same_person_rings_again)
{
    rig_write(ann, "%cardio", "stat", "arrest");
    page_release(bob, 0, "role");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    page_release(bob, 0, "overdue");
    assert_string_equal(rig_chat(bob, "@wardpost"), "new notice");
    rig_act(bob, "acknowledge");
    assert_true(cluster.opened);
}

TEST(test_a_stat_leaves_without_a_plan_or_key)
{
    cluster.error = WP_E_UNAVAILABLE;
    rig_write(ann, "bob", "stat", "refused plan");
    assert_int_equal(cluster.accepted, 1);

    cluster.error = WP_OK;
    cluster.silent = "cat";
    rig_write(ann, "bob", "stat", "silent shard");
    assert_int_equal(ann->core->plan_due_ms, rig->now_ms + WP_HELD_WAIT_MS);
    pass(WP_HELD_WAIT_MS);
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(held(), "");
    assert_int_equal(ann->core->plan_due_ms, 0);

    rig_write(ann, "bob", "stat", "no second wait");
    assert_int_equal(cluster.accepted, 3);
}

TEST(test_an_old_plan_serves_when_no_new_one_comes)
{
    rig_write(ann, "bob", "stat", "first");
    pass(2ULL * WP_PLAN_GRACE_MS);
    cluster.silent = "cat";
    rig_write(ann, "bob", "stat", "second");
    assert_int_equal(cluster.accepted, 1);
    pass(WP_HELD_WAIT_MS);
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(held(), "cat/phone");
}

TEST(test_a_stat_does_not_wait_for_the_plan_that_was_shown_before_it_was_typed)
{
    rig_write(ann, "bob", "routine", "earlier");
    json_decref(call(ann, json_pack("{s:s, s:s}", "do", "plan", "chat", "@bob"), WP_OK));
    pass(WP_PLAN_GRACE_MS);
    cluster.silent = "cat";
    cluster.plans = 0;
    rig_write(ann, "bob", "stat", "arrest");
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(held(), "cat/phone");
    assert_int_equal(cluster.plans, 2); /* For the next one. */
}

TEST(test_a_covers_missing_keys_are_asked_for_again_within_seconds)
{
    cat->locked = true;
    rig_write(ann, "bob", "stat", "first");
    assert_string_equal(held(), "");
    cat->locked = false;
    pass(WP_PLAN_FRESH_MS);
    rig_write(ann, "bob", "stat", "second");
    assert_string_equal(held(), "cat/phone");
}

/* Each answer reaches Ann a round trip after her question, and her timers run in between. */
static void slowly_run(uint32_t round_trip_ms)
{
    for (unsigned round = 0; round < 8; round++) {
        (void)wp_core_turn(ann->core);
        unsigned count = 0;
        for (const struct rig_event *event = ann->first; event; event = event->next) {
            count++;
        }
        rig->now_ms += round_trip_ms;
        wp_core_tick(ann->core, rig->now_ms);
        (void)wp_core_turn(ann->core);
        while (count-- > 0) {
            rig_take(ann);
        }
    }
}

TEST(test_a_stat_waits_as_long_as_the_round_trip_needs_within_a_bound)
{
    rig_run(rig);
    rig_down(ann);
    rig_up(ann);
    slowly_run(700);
    rig_ask(ann, json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "lane", "stat", "text", "slow"),
        NULL);
    slowly_run(700);
    assert_int_equal(cluster.accepted, 1);
    assert_string_equal(held(), "cat/phone");
    assert_int_equal(wp_plan_wait_ms(WP_HELD_WAIT_MS, 60000), 1500);
}

TEST(test_a_long_list_of_roles_can_be_continued)
{
    Wp__DirectoryEntry role = WP__DIRECTORY_ENTRY__INIT;
    Wp__DirectoryEntry *roles[] = {&role};
    Wp__Directory page = WP__DIRECTORY__INIT;
    role.id = wp_lend_text("cardio");
    page.roles = roles;
    page.n_roles = 1;
    page.more = true;
    rig->directory = &page;
    json_t *reply = call(ann, json_pack("{s:s, s:s}", "do", "roles", "after", ""), WP_OK);
    assert_false(json_is_true(at(reply, "partial")));
    assert_string_equal(text_at(reply, "next"), "cardio");
    json_decref(reply);
    rig->directory = NULL;
}

TEST(test_a_stat_is_encrypted_for_the_fallback)
{
    rig_add(rig, "desk", "phone");
    cluster.fallback = "desk";
    json_t *plan = call(ann, json_pack("{s:s, s:s}", "do", "plan", "chat", "@bob"), WP_OK);
    assert_string_equal(text_at(plan, "people.1.person"), "desk");
    json_decref(plan);
    rig_write(ann, "bob", "stat", "arrest");
    assert_string_equal(held(), "cat/phone desk/phone");
    assert_string_equal(text_at(rig_last(ann), "planned.1.person"), "desk");
    rig_write(ann, "%cardio", "stat", "arrest");
    assert_string_equal(held(), "bob/phone cat/phone desk/phone");
    rig_write(ann, "%cardio", "routine", "later"); /* It never goes there. */
    assert_string_equal(held(), "bob/phone cat/phone");
}

TEST(test_only_stats_and_roles_cost_a_plan)
{
    rig_write(ann, "bob", "urgent", "soon");
    rig_write(ann, "#" RIG_TEAM, "routine", "later");
    assert_int_equal(cluster.plans, 0);
    assert_string_equal(held(), "");
}

TEST(test_each_message_asks_who_holds_the_role)
{
    rig_add(rig, "dan", "phone");
    rig_write(ann, "%cardio", "routine", "one");
    cluster.holder = "dan";
    rig_write(ann, "%cardio", "routine", "two");
    assert_string_equal(held(), "dan/phone cat/phone");
}

TEST(test_a_vacant_role_refuses_loudly)
{
    char id[WP_UUID_TEXT_SIZE];
    rig_write(ann, "%cardio", "routine", "anybody?");
    wp_uuid_format(cluster.id, id);
    page_publish(ann, "wp/v1/receipts/refused/cardio",
        (const char *[]){"wp-id", id, "wp-role", "cardio", "wp-error", "vacant", NULL}, wp_text_slice(""),
        "");
    assert_string_equal(text_at(rig_last(ann), "state"), "refused");
    assert_string_equal(text_at(rig_last(ann), "error"), "vacant");
    assert_int_equal(json_array_size(at(rig_last(ann), "people")), 0);
}

TEST(test_the_other_device_shows_it_and_a_restore_sends_it_to_the_role_again)
{
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    rig_write(ann, "%cardio", "stat", "arrest");
    assert_string_equal(rig_chat(desk, "%cardio"), "sent arrest");
    assert_string_equal(text_at(rig_last(desk), "planned.0.person"), "bob");
    page_release(bob, 0, "role");

    rig->epoch = rig->now_ms / 1000;
    rig_kill(ann);
    pass(1000);
    assert_int_equal(cluster.accepted, 2);
    assert_string_equal(cluster.to, "%cardio");
    page_release(bob, 0, "role");
    assert_string_equal(rig_chat(bob, "@ann"), "new arrest");
    assert_string_equal(rig_chat(desk, "%cardio"), "sent arrest");
}

TEST(test_requests_read_take_and_hand_over)
{
    json_t *role = call(bob, json_pack("{s:s, s:s}", "do", "role", "role", "%cardio"), WP_OK);
    assert_string_equal(text_at(role, "name"), "Cardiology on call");
    assert_true(json_is_true(at(role, "mine")));
    assert_string_equal(text_at(role, "candidates.0.person"), "cat");
    json_decref(role);
    role = call(
        cat, json_pack("{s:s, s:s, s:b, s:i}", "do", "role", "role", "cardio", "take", 1, "until", 9), WP_OK);
    assert_string_equal(text_at(role, "holder.person"), "cat");
    assert_int_equal(json_integer_value(at(role, "until")), 9);
    json_decref(role);
    json_decref(call(
        bob, json_pack("{s:s, s:s, s:s}", "do", "role", "role", "cardio", "holder", "ann"), WP_E_DENIED));
    json_decref(
        call(bob, json_pack("{s:s, s:s, s:i}", "do", "role", "role", "cardio", "holder", 1), WP_E_INVALID));
    json_decref(call(bob, json_pack("{s:s, s:s}", "do", "role", "role", "#icu"), WP_E_INVALID));

    cat->locked = true;
    json_t *plan = call(ann, json_pack("{s:s, s:s}", "do", "plan", "chat", "%cardio"), WP_OK);
    assert_true(json_is_true(at(plan, "people.0.text")) && json_is_false(at(plan, "people.1.text")));
    json_decref(plan);
}

TEST(test_steps_name_each_once_and_not_the_asker)
{
    const struct {
        struct rig_device *asker;
        const char *last_resort, *last;
        size_t count;
    } cases[] = {{ann, "", "@cat", 1}, {ann, "#desk", "#desk", 2}, {ann, "cat", "@cat", 1},
        {ann, "%cardio", "@cat", 1}, {cat, "#desk", "#desk", 1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cluster.last_resort = cases[i].last_resort;
        json_t *reply = call(cases[i].asker, json_pack("{s:s, s:s}", "do", "steps", "role", "cardio"), WP_OK);
        assert_int_equal(json_array_size(at(reply, "steps")), cases[i].count);
        assert_string_equal(
            text_at(json_array_get(at(reply, "steps"), cases[i].count - 1), "chat"), cases[i].last);
        json_decref(reply);
    }
}

TEST(test_steps_without_a_role_leave_out_the_last_resort)
{
    cluster.last_resort = "#desk";
    json_t *reply = call(ann, json_pack("{s:s}", "do", "steps"), WP_OK);
    assert_int_equal(json_array_size(at(reply, "steps")), 1);
    assert_string_equal(text_at(reply, "steps.0.chat"), "@cat");
    json_decref(reply);
}

static bool is_reminded(struct rig_device *device)
{
    json_array_clear(device->events);
    pass(WP_REMIND_MS);
    wp_stat_tick(device->core);
    rig_run(rig);
    bool found = false;
    for (size_t i = 0; i < json_array_size(device->events); i++) {
        found = found || strcmp(text_at(json_array_get(device->events, i), "event"), "remind") == 0;
    }
    return found;
}

TEST(test_a_released_text_rings_until_the_cover_answers)
{
    static const char *const answers[] = {"decline", "acknowledge"};
    for (unsigned i = 0; i < 2; i++) {
        rig_write(ann, "%cardio", "stat", "arrest");
        page_release(cat, 1, "overdue");
        assert_string_equal(text_at(rig_last(cat), "text"), "arrest");
        rig_ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
        assert_true(is_reminded(cat) && is_reminded(cat));
        rig_act(cat, answers[i]);
        assert_false(is_reminded(cat));
    }
}

TEST(test_the_role_is_yours)
{
    const char *pairs[] = {"wp-id", "019b0000-0000-7000-8000-000000000001", "wp-from", "cluster", "wp-notice",
        "role", "wp-notice-role", "cardio", "wp-notice-until", "77", NULL};
    page_publish(bob, "wp/v1/inbox/urgent/ann", pairs, wp_text_slice("forged"), "");
    assert_null(at(rig_last(bob), "service"));
    json_array_clear(bob->events);
    page_publish(bob, "wp/v1/inbox/urgent/wardpost", pairs, wp_text_slice("It is yours."), "");
    assert_string_equal(text_at(bob->events, "1.event"), "role");
    assert_string_equal(text_at(bob->events, "1.role.chat"), "%cardio");
    assert_int_equal(json_integer_value(at(rig_last(bob), "service.until")), 77);
}

/* Delivers a notice about the role to Bob. Returns whether it is unread and urgent. */
static bool role_notice_rings(const char *kind)
{
    uint8_t id[WP_UUID_SIZE];
    char text[WP_UUID_TEXT_SIZE];
    wp_id_make(ann->core, id);
    wp_uuid_format(id, text);
    const char *pairs[] = {
        "wp-id", text, "wp-from", "cluster", "wp-notice", kind, "wp-notice-role", "cardio", NULL};
    page_publish(bob, "wp/v1/inbox/urgent/wardpost", pairs, wp_text_slice("notice"), "");
    const json_t *notice = rig_last(bob);
    assert_string_equal(text_at(notice, "id"), text);
    bool rings = strcmp(text_at(notice, "state"), "new") == 0;
    assert_string_equal(text_at(notice, "lane"), rings ? "urgent" : "routine");
    return rings;
}

static void role_give(const char *holder, int expected)
{
    json_decref(
        call(bob, json_pack("{s:s, s:s, s:s}", "do", "role", "role", "cardio", "holder", holder), expected));
}

TEST(test_only_the_notice_of_ones_own_change_of_holder_is_quiet)
{
    role_give("cat", WP_OK);
    assert_false(role_notice_rings("role-ended"));
    assert_true(role_notice_rings("role"));
    assert_true(role_notice_rings("role-ended"));
    role_give("bob", WP_OK);
    assert_false(role_notice_rings("role"));
    role_give("bob", WP_OK);
    assert_true(role_notice_rings("role-ended")); /* Somebody else was quicker. */
    role_give("ann", WP_E_DENIED);
    assert_true(role_notice_rings("role-ended"));
    role_give("cat", WP_OK);
    pass(60000);
    assert_true(role_notice_rings("role-ended"));
}

/* A mailbox may still hold the end of a shift from below feature level 4, in the routine lane. */
TEST(test_an_end_that_a_newer_notice_has_overtaken_is_not_shown)
{
    const char *pairs[] = {"wp-id", "019b0000-0000-7000-8000-000000000001", "wp-accepted", "2000",
        "wp-notice", "role", "wp-from", "cluster", "wp-notice-role", "cardio", NULL};
    page_publish(bob, "wp/v1/inbox/urgent/wardpost", pairs, wp_text_slice("It is yours."), "");
    pairs[1] = "019b0000-0000-7000-8000-000000000002";
    pairs[3] = "1000";
    pairs[5] = "role-ended";
    page_publish(bob, "wp/v1/inbox/routine/wardpost", pairs, wp_text_slice("It has ended."), "");
    assert_string_equal(text_at(rig_last(bob), "service.kind"), "role");
    pairs[1] = "019b0000-0000-7000-8000-000000000003";
    pairs[3] = "3000";
    page_publish(bob, "wp/v1/inbox/routine/wardpost", pairs, wp_text_slice("It has ended."), "");
    assert_string_equal(text_at(rig_last(bob), "service.kind"), "role-ended");
}
