/* Threads, quotations and passing on. */
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"

#define HOUR_MS (3600ULL * 1000)

/* Returns the key of the recalled message. */
static json_int_t recall(struct rig_device *device, const char *text)
{
    json_int_t key = key_of(device, text);
    act(device, "recall", text);
    return key;
}

static const json_t *recalled(struct rig_device *device, json_int_t key)
{
    return at(ask(device, json_pack("{s:s, s:I}", "do", "recall", "key", key)), "message.recalled");
}

static const char *texts(struct rig_device *device, const char *chat)
{
    return joined(
        at(rig_ask(device, json_pack("{s:s, s:s}", "do", "messages", "chat", chat), NULL), "messages"),
        "text");
}

static const char *listed(struct rig_device *device, const char *list)
{
    return joined(rig_listed(device, list), "text");
}

/* Sends as a composer does, after the request `thread`. Returns whom it named. */
static const char *compose(struct rig_device *device, json_t *about, const char *chat, const char *text)
{
    static char named[200];
    const json_t *thread = at(rig_ask(device, about, NULL), "thread");
    json_t *send =
        json_pack("{s:s, s:s, s:b}", "do", "send", "text", text, "quote", at(about, "key") != NULL);
    if (thread) {
        json_object_set_new(send, "reply_to", json_deep_copy(at(thread, "reply_to")));
        chat = text_at(thread, "chat");
    }
    if (json_is_true(at(thread, "to_people"))) {
        json_t *people = json_array();
        for (size_t i = 0; i < json_array_size(at(thread, "people")); i++) {
            json_array_append_new(
                people, json_string(text_at(json_array_get(at(thread, "people"), i), "person")));
        }
        (void)snprintf(named, sizeof named, "%s", joined(people, ""));
        json_object_set_new(send, "people", people);
    } else {
        (void)snprintf(named, sizeof named, "%s", wp_address_of_chat(chat));
        json_object_set_new(send, named[0] == '#' ? "team" : "to", json_string(named + (named[0] == '#')));
    }
    ask(device, send);
    return named;
}

static const char *say(struct rig_device *device, const char *chat, const char *text)
{
    return compose(device, json_pack("{s:s, s:s}", "do", "thread", "chat", chat), chat, text);
}

static const char *reply(struct rig_device *device, const char *quoted, const char *text)
{
    return compose(device, json_pack("{s:s, s:I}", "do", "thread", "key", key_of(device, quoted)), "", text);
}

static unsigned reminders(const struct rig_device *device)
{
    unsigned count = 0;
    for (size_t i = 0; i < json_array_size(device->events); i++) {
        count += strcmp(text_at(json_array_get(device->events, i), "event"), "remind") == 0;
    }
    return count;
}

TEST_FIXTURE(setup, page_teardown);

TEST(everybody_of_a_page_sees_the_same_exchange)
{
    page("stat", "pulse");
    assert_string_equal(listed(ann, "awaiting"), "pulse");
    cover_takes("pulse");
    assert_string_equal(listed(ann, "awaiting"), "");
    assert_string_equal(listed(cat, "taken"), "pulse");
    assert_string_equal(say(cat, "@ann", "potassium?"), "ann");
    assert_string_equal(text_at(found(ann, "potassium?"), "as_role.chat"), "%cardio");
    assert_string_equal(say(ann, "%cardio", "6.9"), "cat bob");
    assert_string_equal(text_at(found(ann, "6.9"), "state"), "delivered");

    forward(cat, "pulse", "dan");
    assert_string_equal(text_at(found(cat, "pulse"), "passed_to.0.person"), "dan");
    assert_string_equal(text_at(found(ann, "Forwarded"), "forwarded_to.0.person"), "dan");
    assert_string_equal(listed(dan, "taken"), "pulse");
    assert_non_null(at(found(dan, "pulse"), "acknowledgeable"));
    assert_string_equal(text_at(found(dan, "pulse"), "addressed.chat"), "%cardio");
    assert_string_equal(joined(search(dan, "s"), "sealing"), "device device");
    assert_string_equal(say(dan, "@ann", "coming"), "ann cat bob");

    const char *all = "pulse potassium? 6.9 Forwarded to dan. coming";
    assert_string_equal(texts(ann, "%cardio"), all);
    assert_string_equal(texts(bob, "@ann"), all);
    assert_string_equal(texts(cat, "@ann"), all);
    assert_string_equal(texts(dan, "@ann"), all);
    act(dan, "done", "coming");
    assert_string_equal(listed(dan, "taken"), "");
    assert_string_equal(listed(cat, "taken"), "");
    assert_string_equal(text_at(found(ann, "pulse"), "done.person"), "dan");
    for (unsigned i = 0; i < rig->count; i++) {
        assert_false(rig_missed(&rig->devices[i]));
    }
}

TEST(an_answer_follows_its_question_and_a_new_page_the_role)
{
    page("routine", "INR");
    assert_string_equal(say(ann, "%cardio", "bed 3"), "%cardio");
    say(bob, "@ann", "bleeding?");
    cluster.holder = "dan";
    assert_string_equal(say(ann, "%cardio", "yes"), "bob");
    assert_non_null(found(bob, "yes"));
    assert_null(found(dan, "yes"));

    rig_write(ann, "%cardio", "routine", "another patient");
    assert_null(at(found(ann, "another patient"), "page"));
    assert_string_equal(reply(ann, "bleeding?", "still"), "bob");
}

TEST(whoever_takes_a_stat_gets_what_was_written_before)
{
    rig_write(ann, "bob", "stat", "pulse");
    wp_uuid_format(cluster.id, page_id);
    rig_down(cat);
    page_release(cat, 0, "overdue");
    say(ann, "@bob", "now 28");
    say(bob, "@ann", "in theatre");
    rig_write(ann, "dan", "routine", "unrelated");
    rig_up(cat);
    rig_run(rig);
    act(cat, "acknowledge", "pulse");
    assert_string_equal(texts(cat, "@ann"), "pulse now 28 in theatre");
    assert_string_equal(text_at(found(cat, "in theatre"), "from"), "bob");
    assert_true(json_is_true(at(found(cat, "in theatre"), "signed")));
    notify(bob, "acknowledged", "cat", "cover");
    assert_true(json_is_true(at(found(bob, "pulse"), "acknowledged.verified")));
}

TEST(a_reply_names_its_page_and_quotes_only_by_choice)
{
    page("stat", "bed 21");
    cover_takes("bed 21");
    page("stat", "bed 22");
    reply(cat, "bed 21", "lorazepam");
    say(cat, "@ann", "4 mg");
    assert_string_equal(text_at(found(ann, "lorazepam"), "quote.text"), "bed 21");
    assert_null(at(found(ann, "lorazepam"), "quote.implied"));
    assert_non_null(at(found(ann, "4 mg"), "quote.implied"));
    json_int_t first = key_of(ann, "bed 21");
    assert_int_equal(json_integer_value(at(found(ann, "4 mg"), "page_key")), first);
    act(ann, "recall", "bed 21");
    assert_true(json_is_true(at(found(ann, "lorazepam"), "quote.recalled")));
}

TEST(each_page_to_a_role_waits_for_its_own_answer)
{
    page("routine", "bed 50");
    page("urgent", "bed 51");
    reply(ann, "bed 51", "level 3.1");
    assert_string_equal(listed(ann, "unanswered"), "bed 51 bed 50");
    reply(bob, "bed 50", "fine");
    assert_string_equal(listed(ann, "unanswered"), "bed 51");
    rig->now_ms += HOUR_MS;
    rig_run(rig);
    assert_string_equal(listed(ann, "unanswered"), "");
    assert_string_equal(listed(bob, "role_pages"), "bed 51 bed 50");
    rig->now_ms += 12 * HOUR_MS;
    rig_run(rig);
    assert_string_equal(listed(bob, "role_pages"), "");
}

TEST(a_routine_reply_tells_the_cluster_the_role_of_its_page)
{
    page("routine", "gentamicin?");
    assert_string_equal(cluster.sealed->about_role, "");
    say(bob, "@ann", "level?");
    rig->accept = page_accept;
    assert_string_equal(say(ann, "%cardio", "4.2"), "bob");
    assert_string_equal(cluster.sealed->about_role, "cardio");
}

TEST(a_follow_up_goes_to_whoever_has_read_the_page)
{
    page("urgent", "K 2.9");
    ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    act(bob, "finish", "K 2.9");
    assert_null(at(ask(bob, json_pack("{s:s}", "do", "chats")), "role_pages.0.open"));
    cluster.holder = "dan";
    assert_string_equal(reply(ann, "K 2.9", "no, 5.9"), "bob");
    ask(ann, json_pack("{s:s, s:I, s:s}", "do", "send", "page", key_of(ann, "K 2.9"), "text", "treat?"));
    assert_true(json_is_true(at(ask(bob, json_pack("{s:s}", "do", "chats")), "role_pages.0.open")));
}

TEST(a_new_holder_gets_the_page_with_its_follow_up)
{
    page("urgent", "K 2.9");
    cluster.holder = "dan";
    rig->now_ms += 60000;
    rig->accept = page_accept;
    assert_string_equal(reply(ann, "K 2.9", "no, 5.9"), "%cardio");
    rig->accept = NULL;
    page_release(dan, 0, "role");
    assert_string_equal(text_at(found(dan, "no, 5.9"), "quote.text"), "K 2.9");
}

TEST(a_follow_up_that_overtook_its_page_is_passed_on_with_it)
{
    rig->accept = page_accept;
    rig_write(ann, "%cardio", "routine", "amoxicillin");
    const struct page_cluster slow = cluster;
    cluster.sealed = NULL;
    ask(ann, json_pack("{s:s, s:s, s:s, s:s, s:I}", "do", "send", "to", "%cardio", "lane", "urgent", "text",
                 "allergic", "reply_to", key_of(ann, "amoxicillin")));
    rig->accept = NULL;
    rig_down(ann);
    page_release(bob, 0, "role");
    reply(bob, "allergic", "who?");
    wp__sealed__free_unpacked(cluster.sealed, NULL);
    cluster = slow;
    page_release(bob, 0, "role");
    assert_string_equal(texts(bob, "@ann"), "allergic who? amoxicillin");
    forward(bob, "amoxicillin", "dan");
    assert_string_equal(texts(dan, "@ann"), "amoxicillin allergic who? Forwarded to dan.");
    assert_string_equal(listed(bob, "role_pages"), "amoxicillin");
}

TEST(a_correction_is_passed_on_after_the_reply_that_it_overtook)
{
    page("routine", "insulin?");
    rig_down(bob);
    say(bob, "@ann", "ten");
    ask(bob, json_pack("{s:s, s:s, s:s, s:s, s:I}", "do", "send", "to", "ann", "lane", "urgent", "text",
                 "four", "reply_to", key_of(bob, "insulin?")));
    rig_up(bob);
    rig_run(rig);
    assert_string_equal(texts(ann, "%cardio"), "insulin? four ten");
    forward(ann, "insulin?", "dan");
    assert_string_equal(texts(dan, "@ann"), "insulin? ten four Forwarded to dan.");
}

TEST(a_page_stays_while_one_of_two_forwards_stands)
{
    page("stat", "pulse");
    cover_takes("pulse");
    ask(bob, json_pack("{s:s, s:I, s:s, s:s}", "do", "forward", "key", key_of(bob, "pulse"), "to", "dan",
                 "text", "fyi"));
    forward(cat, "pulse", "dan");
    assert_ptr_equal(at(recalled(bob, recall(bob, "fyi")), "copies"), json_true());
    assert_string_equal(listed(dan, "taken"), "pulse");
    assert_string_equal(text_at(found(dan, "pulse"), "passed_by.person"), "cat");
    act(cat, "recall", "Forwarded");
    assert_null(found(dan, "pulse"));
}

TEST(a_plain_message_is_not_shared_with_the_thread)
{
    page("stat", "pulse");
    cover_takes("pulse");
    rig_write(cat, "ann", "routine", "for you alone");
    assert_string_equal(say(ann, "%cardio", "thanks"), "cat bob");
    assert_string_equal(texts(bob, "@ann"), "pulse thanks");
}

TEST(a_thread_has_the_text_of_its_page)
{
    page("stat", "bed 21");
    say(bob, "@ann", "coming");
    const json_t *answer = ask(ann, json_pack("{s:s, s:s}", "do", "thread", "chat", "%cardio"));
    assert_string_equal(text_at(answer, "thread.page.text"), "bed 21");
}

TEST(a_stat_from_the_holder_is_a_page_of_its_own)
{
    page("stat", "pulse");
    page_release(cat, 1, "overdue");
    notify(ann, "covered", "cat", "");
    rig_write(bob, "ann", "stat", "another patient");
    reply(bob, "another patient", "bed 9");
    assert_string_equal(reply(ann, "another patient", "coming"), "bob");
    assert_string_equal(texts(cat, "@ann"), "pulse");
    act(ann, "acknowledge", "another patient");
    act(ann, "done", "another patient");
    assert_string_equal(listed(ann, "taken"), "");
}

TEST(a_stat_that_quotes_a_page_does_not_go_to_its_covers)
{
    page("stat", "pulse");
    ask(bob, json_pack("{s:s, s:s, s:s, s:s, s:I}", "do", "send", "to", "ann", "lane", "stat", "text",
                 "only for you", "reply_to", key_of(bob, "pulse")));
    cover_takes("pulse");
    assert_null(found(cat, "only for you"));
}

/* A true page is not verified if its sender's device was upgraded while it waited for a cover. */
TEST(the_thread_of_an_unverified_page_includes_its_sender)
{
    uint8_t id[WP_UUID_SIZE];
    rig_write(ann, "bob", "routine", "hello");
    wp_id_make(bob->core, id);
    wp_uuid_format(id, page_id);
    page_publish(bob, "wp/v1/inbox/stat/ann", (const char *[]){"wp-id", page_id, "wp-from", "phone", NULL},
        wp_text_slice("pulse"), "");
    assert_true(json_is_true(at(found(bob, "pulse"), "unauthenticated")));
    forward(bob, "pulse", "dan");
    assert_string_equal(reply(bob, "pulse", "coming"), "ann dan");
    assert_non_null(found(ann, "Forwarded"));
}

TEST(a_restore_does_not_turn_an_acknowledged_notice_into_a_taken_page)
{
    page("stat", "pulse");
    page_release(cat, 1, "overdue");
    page_release(cat, -1, "overdue");
    rig_act(cat, "acknowledge");
    assert_false(cluster.opened);
    ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    rig->epoch = rig->now_ms / 1000;
    rig_down(cat);
    rig_up(cat);
    rig_run(rig);
    assert_false(cluster.opened);
    assert_null(at(found(ann, "pulse"), "takers"));
}

TEST(a_second_taker_is_added)
{
    rig_write(ann, "#" RIG_TEAM, "stat", "pulse");
    wp_uuid_format(cluster.id, page_id);
    act(bob, "acknowledge", "pulse");
    act(dan, "acknowledge", "pulse");
    struct rig_device *const everybody[] = {ann, bob, dan};
    for (size_t i = 0; i < 3; i++) {
        notify(everybody[i], "acknowledged", "bob", "recipient");
    }
    assert_string_equal(joined(at(found(ann, "pulse"), "takers"), "person"), "bob dan");
    assert_string_equal(joined(at(found(bob, "pulse"), "takers"), "person"), "bob dan");
    assert_string_equal(joined(at(found(dan, "pulse"), "takers"), "person"), "bob dan");
}

static void one_stat_rings(struct rig_device *device)
{
    assert_string_equal(listed(device, "unacknowledged"), "pulse");
    assert_string_equal(rig_chat(device, "@wardpost"), "");
    assert_string_equal(text_at(found(device, "pulse"), "passed_by.person"), "bob");
    assert_null(at(found(device, "pulse"), "unauthenticated"));
    act(device, "acknowledge", "pulse");
    assert_true(cluster.opened);
    assert_string_equal(listed(device, "unacknowledged"), "");
}

TEST(the_text_takes_the_place_of_its_notice)
{
    page("stat", "pulse");
    page_release(dan, -1, "role");
    rig_act(dan, "acknowledge");
    assert_false(cluster.opened);
    notify(bob, "wanted", "dan", "");
    one_stat_rings(dan);
    notify(ann, "acknowledged", "dan", "recipient");
    assert_true(json_is_true(at(found(ann, "pulse"), "acknowledged.verified")));
}

TEST(a_notice_makes_a_text_ring_that_came_before_it)
{
    rig->keeps_no_pages = true; /* A list would have to name Dan. */
    page("stat", "pulse");
    notify(bob, "wanted", "dan", "");
    notify(ann, "wanted", "dan", "");
    assert_string_equal(listed(dan, "unacknowledged"), "");
    page_release(dan, -1, "overdue");
    assert_true(json_is_true(at(found(dan, "pulse"), "as_cover")));
    one_stat_rings(dan);
}

TEST(a_new_phone_gets_the_text_from_the_users_other_device)
{
    page("stat", "pulse");
    struct rig_device *tablet = rig_add(rig, "bob", "tablet");
    page_release(tablet, -1, "device");
    notify(bob, "wanted", "bob", "");
    rig->now_ms += 1000;
    rig_run(rig);
    one_stat_rings(tablet);
    notify(bob, "acknowledged", "bob", "recipient");
    assert_string_equal(listed(bob, "unacknowledged"), "");
    assert_string_equal(listed(bob, "taken"), "pulse");
}

TEST(the_cluster_cannot_ask_for_an_answered_or_old_message)
{
    page("urgent", "text 1");
    act(bob, "take", "text 1");
    notify(bob, "wanted", "dan", "");
    notify(ann, "wanted", "dan", "");
    page("stat", "text 2");
    act(bob, "acknowledge", "text 2");
    notify(bob, "wanted", "dan", "");
    notify(ann, "wanted", "dan", "");
    page("stat", "text 3");
    rig->now_ms += 13 * HOUR_MS;
    rig_write(cat, "bob", "routine", "morning");
    notify(bob, "wanted", "dan", "");
    notify(ann, "wanted", "dan", "");
    rig->now_ms -= 13 * HOUR_MS;
    rig_run(rig);
    notify(bob, "wanted", "dan", "");
    assert_null(found(dan, "text"));
}

TEST(a_quotation_comes_from_the_store_and_goes_with_a_recall)
{
    rig_write(ann, "bob", "routine", "wrong patient");
    assert_string_equal(reply(bob, "wrong patient", "which?"), "ann");
    assert_string_equal(text_at(found(ann, "which?"), "text"), "which?");
    assert_string_equal(text_at(found(ann, "which?"), "quote.text"), "wrong patient");
    act(ann, "recall", "wrong patient");
    assert_null(at(rig_ask(ann, json_pack("{s:s, s:s}", "do", "messages", "chat", "@bob"), NULL),
        "messages.0.recalled.copies"));
    assert_string_equal(text_at(found(bob, "which?"), "quote.text"), "");
    const json_t *event = json_array_get(bob->events, json_array_size(bob->events) - 1);
    assert_true(json_is_true(at(event, "message.quote.recalled")));
}

TEST(the_excerpt_that_an_earlier_release_put_before_a_reply_is_cut_off)
{
    static const char excerpt[] = "> ann: wrong patient\n";
    rig_write(ann, "bob", "routine", "wrong patient");
    Wp__Reference quoted = WP__REFERENCE__INIT;
    Wp__Thread thread = WP__THREAD__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    quoted.sender = wp_lend_text("ann");
    quoted.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    thread.quote = &quoted;
    letter.thread = &thread;
    letter.text = wp_binary(wp_text_slice("> ann: wrong patient\nwhich?"));
    letter.quotation_size = strlen(excerpt);
    agent_letter_send(bob, "ann", &letter);
    assert_string_equal(text_at(found(ann, "which?"), "text"), "which?");
    assert_string_equal(text_at(found(ann, "which?"), "quote.text"), "wrong patient");
}

TEST(a_stat_that_a_device_passed_on_by_itself_is_not_called_read)
{
    rig->keeps_no_pages = true; /* A list would have to name Dan. */
    page("stat", "pulse");
    notify(ann, "covered", "dan", "");
    notify(bob, "wanted", "dan", "");
    act(ann, "recall", "pulse");
    const json_t *recalled = at(rig_last(ann), "recalled");
    assert_string_equal(joined(at(recalled, "people"), "outcome"), "unconfirmed removed");
    assert_string_equal(joined(at(recalled, "people"), "person"), "dan bob");
    assert_true(json_is_true(at(recalled, "copies")));
}

/* The cluster is restored, and loses what was waiting for Dan. */
static void restore(void)
{
    for (size_t i = 0; i < dan->box_size; i++) {
        dan->box[i].done = true;
    }
    rig->epoch = rig->now_ms / 1000;
    rig_down(bob);
    rig_up(bob);
    rig_up(dan);
    rig_run(rig);
}

TEST(another_device_recalls_a_forward_with_its_page)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    rig_write(ann, "bob", "urgent", "pulse");
    reply(bob, "pulse", "coming");
    forward(bob, "pulse", "dan");
    rig_down(bob);
    const json_t *people = at(recalled(desk, recall(desk, "Forwarded")), "people");
    assert_string_equal(joined(people, "person"), "dan");
    assert_string_equal(joined(people, "outcome"), "removed");
    assert_string_equal(texts(dan, "@ann"), "  ");

    forward(desk, "pulse", "dan");
    rig_up(bob); /* It repeats the recall of the first forward. */
    rig_run(rig);
    assert_string_equal(listed(dan, "taken"), "pulse");
}

TEST(a_page_goes_although_the_note_of_its_forward_never_came)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    rig_write(ann, "bob", "urgent", "pulse");
    rig_down(dan);
    forward(bob, "pulse", "dan");
    dan->box[dan->box_size - 1].done = true;
    rig_down(bob);
    json_int_t key = recall(desk, "Forwarded");
    rig_up(dan);
    rig_run(rig);
    assert_null(found(dan, "pulse"));
    assert_int_equal(json_integer_value(at(recalled(desk, key), "counts.undelivered")), 0);
}

TEST(a_forward_counts_as_read_if_anything_that_it_brought_was_shown)
{
    page("urgent", "pulse");
    say(bob, "@ann", "coming");
    forward(bob, "pulse", "dan");
    act(dan, "previewed", "pulse");
    assert_string_equal(text_at(recalled(bob, recall(bob, "Forwarded")), "outcome"), "read");
    forward(bob, "pulse", "cat");
    act(cat, "previewed", "coming");
    assert_string_equal(text_at(recalled(bob, recall(bob, "Forwarded")), "outcome"), "read");
}

TEST(a_page_that_two_have_forwarded_goes_with_the_second_recall)
{
    page("urgent", "pulse");
    forward(bob, "pulse", "cat");
    forward(bob, "pulse", "dan");
    forward(cat, "pulse", "dan");
    forward(bob, "pulse", "dan");
    act(ann, "recall", "pulse");
    assert_null(found(dan, "pulse"));
}

TEST(a_restore_does_not_lose_the_withdrawal_of_a_copy)
{
    page("urgent", "pulse");
    forward(bob, "pulse", "dan");
    rig_down(dan);
    act(ann, "recall", "pulse");
    restore();
    assert_null(found(dan, "pulse"));
}

TEST(a_restore_does_not_lose_the_recall_of_a_forward)
{
    page("urgent", "pulse");
    forward(bob, "pulse", "dan");
    rig_down(dan);
    act(bob, "recall", "Forwarded");
    restore();
    assert_null(found(dan, "pulse"));
}

TEST(a_forwarded_thread_does_not_reach_the_next_holder_of_a_name)
{
    page("urgent", "pulse");
    rig_remove(ann);
    rig->reused = "ann";
    rig->reused_ms = rig->now_ms += 60000;
    ann = rig_add(rig, "ann", "tablet");
    rig->now_ms += 60000;
    forward(bob, "pulse", "dan");
    reply(dan, "pulse", "positive");
    ask(dan, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "ann", "text", "in private"));
    for (unsigned i = 0; i < 4; i++) {
        rig->now_ms += 1000;
        rig_run(rig);
    }
    assert_non_null(found(bob, "positive"));
    assert_null(found(ann, "positive"));
    assert_null(found(ann, "Forwarded"));
    assert_null(found(ann, "in private"));
}

TEST(recalling_a_forward_takes_its_copies_back)
{
    page("stat", "pulse");
    say(bob, "@ann", "coming");
    forward(bob, "pulse", "dan");
    act(bob, "recall", "Forwarded");
    assert_string_equal(texts(dan, "@ann"), "  ");
    assert_string_equal(listed(dan, "taken"), "");
    assert_string_equal(say(ann, "%cardio", "thanks"), "bob");
    assert_non_null(found(bob, "pulse"));
}

TEST(a_recalled_stat_stays_on_the_list_of_whoever_was_forwarded_it)
{
    page("stat", "pulse");
    forward(bob, "pulse", "dan");
    act(ann, "recall", "pulse");
    assert_true(json_is_true(
        at(ask(ann, json_pack("{s:s, s:s}", "do", "message", "id", page_id)), "message.recalled.copies")));
    assert_null(found(dan, "pulse"));
    assert_non_null(at(ask(dan, json_pack("{s:s}", "do", "chats")), "taken.0.recalled"));
}

TEST(a_page_comes_back_when_its_forward_fails)
{
    page("stat", "pulse");
    act(bob, "acknowledge", "pulse");
    rig_down(bob);
    forward(bob, "pulse", "nobody");
    act(bob, "done", "pulse"); /* It stays his until somebody has it. */
    assert_non_null(at(found(bob, "pulse"), "handed_on"));
    rig_up(bob);
    rig_run(rig);
    assert_string_equal(listed(bob, "taken"), "pulse");
    assert_null(at(found(bob, "pulse"), "handed_on"));
}

TEST(a_recalled_copy_does_not_keep_out_the_senders_own)
{
    page("stat", "pulse");
    forward(bob, "pulse", "cat");
    act(bob, "recall", "Forwarded");
    assert_null(found(cat, "pulse"));
    page_release(cat, 1, "overdue");
    assert_string_equal(listed(cat, "unacknowledged"), "pulse");
}

TEST(a_stat_rings_again_when_its_role_comes_back)
{
    page("stat", "pulse");
    ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    assert_int_equal(reminders(bob), 0);
    page_release(bob, 0, "role");
    assert_int_equal(reminders(bob), 1);
    assert_string_equal(listed(bob, "unacknowledged"), "pulse");
    assert_string_equal(text_at(found(bob, "pulse"), "state"), "new");
}

TEST(a_cover_who_was_forwarded_the_stat_is_rung_at_their_turn)
{
    page("stat", "pulse");
    forward(bob, "pulse", "cat");
    forward(bob, "pulse", "dan");
    assert_int_equal(reminders(cat) + reminders(dan), 0);
    page_release(cat, 1, "overdue");
    page_release(dan, -1, "overdue");
    assert_int_equal(reminders(cat), 1);
    assert_int_equal(reminders(dan), 1);
}

TEST(a_forwarded_stat_rings_when_the_cluster_brings_it)
{
    page("stat", "pulse");
    forward(bob, "pulse", "cat");
    ask(cat, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    page_release(cat, 1, "overdue");
    assert_string_equal(listed(cat, "unacknowledged"), "pulse");
    assert_null(at(found(cat, "pulse"), "replaced"));
    act(bob, "recall", "Forwarded");
    assert_string_equal(listed(cat, "unacknowledged"), "pulse");
}

TEST(a_systems_page_says_who_passed_it_on_and_that_it_was_replaced)
{
    system_page("K 7.2");
    act(bob, "acknowledge", "K 7.2");
    forward(bob, "K 7.2", "dan");
    const json_t *copy = found(dan, "K 7.2");
    assert_string_equal(text_at(copy, "chat"), "@lab");
    assert_string_equal(text_at(copy, "sealing"), "gateway");
    assert_string_equal(text_at(copy, "passed_by.person"), "bob");
    assert_string_equal(say(dan, "@lab", "seen"), "bob");
    assert_string_equal(listed(dan, "taken"), "K 7.2");
    ask(dan, json_pack("{s:s, s:s}", "do", "read", "chat", "@lab"));

    notify(dan, "replaced", "lab", "");
    assert_string_equal(text_at(found(dan, "K 7.2"), "withdrawn.reason"), "replaced");
    assert_string_equal(text_at(found(dan, "K 7.2"), "work.alert"), "changed");
}

TEST(a_photo_is_still_verified_after_two_forwards)
{
    static const uint8_t jpeg[] = {0xff, 0xd8, 0xff, 0xc0, 0, 11, 8, 0, 2, 0, 3, 1, 1, 0x11, 0, 0xff, 0xda, 0,
        8, 1, 1, 0, 0, 63, 0, 7, 0xff, 0xd9};
    char data[64];
    sodium_bin2base64(data, sizeof data, jpeg, sizeof jpeg, sodium_base64_VARIANT_ORIGINAL);
    ask(ann, json_pack("{s:s, s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "lane", "urgent", "text",
                 "rash", "photo", data));
    forward(bob, "rash", "cat");
    forward(cat, "rash", "dan");
    assert_true(json_is_true(at(found(dan, "rash"), "signed")));
    assert_string_equal(text_at(found(dan, "rash"), "text"), "rash");
    assert_string_equal(
        text_at(ask(dan, json_pack("{s:s, s:I}", "do", "photo", "key", key_of(dan, "rash"))), "data"), data);
    assert_string_equal(texts(ann, "@bob"), "rash Forwarded to cat. Forwarded to dan.");
}

TEST(the_users_other_device_has_the_thread_too)
{
    struct rig_device *desk = rig_add(rig, "cat", "desk");
    page("stat", "pulse");
    page_release(desk, 2, "overdue");
    cover_takes("pulse");
    say(bob, "@ann", "thanks");
    say(ann, "%cardio", "bed 7");
    assert_string_equal(say(cat, "@ann", "coming"), "ann bob");
    assert_string_equal(texts(desk, "@ann"), texts(cat, "@ann"));
    assert_string_equal(joined(at(found(desk, "coming"), "people"), "state"), "delivered delivered");
    assert_string_equal(listed(desk, "taken"), "pulse");
    act(desk, "done", "pulse");
    assert_string_equal(listed(cat, "taken"), "");
}

TEST(deleting_can_keep_what_is_open)
{
    rig_write(ann, "bob", "routine", "hello");
    rig_write(ann, "bob", "stat", "pulse");
    act(bob, "acknowledge", "pulse");
    say(bob, "@ann", "coming");
    json_t *delete = json_pack("{s:s, s:s, s:b}", "do", "delete", "chat", "@ann", "keep_open", true);
    assert_true(json_is_true(at(ask(bob, json_deep_copy(delete)), "open")));
    assert_string_equal(texts(bob, "@ann"), "pulse coming");
    act(bob, "done", "pulse");
    ask(ann, json_pack("{s:s, s:s}", "do", "read", "chat", "@bob"));
    ask(bob, delete);
    assert_string_equal(texts(bob, "@ann"), "");
}

TEST(a_stranger_cannot_write_into_a_private_conversation)
{
    rig_write(ann, "bob", "routine", "hello");
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Reference reference = WP__REFERENCE__INIT;
    Wp__Thread thread = WP__THREAD__INIT;
    reference.sender = wp_lend_text("ann");
    reference.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    thread.page = &reference;
    letter.thread = &thread;
    letter.text = wp_binary(wp_text_slice("me too"));
    outgoing.to = wp_lend_text("bob");
    assert_int_equal(wp_outbox_add(dan->core, &outgoing, &letter), WP_OK);
    rig_run(rig);
    assert_string_equal(texts(bob, "@dan"), "me too");
    assert_string_equal(reply(bob, "hello", "yes"), "ann");
    assert_string_equal(reply(bob, "me too", "who are you?"), "dan");
    assert_null(found(ann, "who are you?"));
    assert_null(found(dan, "hello"));
}

TEST(a_reply_that_cannot_be_right_is_refused)
{
    page("stat", "pulse");
    json_int_t key = key_of(bob, "pulse");
    const char *const requests[] = {"{\"people\": [\"ann\"]}", "{\"reply_to\": 0, \"people\": []}",
        "{\"reply_to\": 0, \"people\": [\"bob\"]}",
        "{\"reply_to\": 0, \"people\": [\"ann\"], \"lane\": \"stat\"}",
        "{\"reply_to\": 0, \"people\": [\"ann\"], \"to\": \"ann\"}", "{\"reply_to\": 0, \"to\": \"dan\"}",
        "{\"reply_to\": \"x\", \"to\": \"ann\"}", "{\"reply_to\": null, \"people\": 7}"};
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        json_t *request = json_loads(requests[i], 0, NULL);
        json_object_update_new(request, json_pack("{s:s, s:s}", "do", "send", "text", "x"));
        if (json_is_integer(at(request, "reply_to"))) {
            json_object_set_new(request, "reply_to", json_integer(key));
        }
        assert_int_equal(refusal(bob, request), WP_E_INVALID);
    }
    assert_int_equal(refusal(bob, json_pack("{s:s, s:I}", "do", "done", "key", key)), WP_E_INVALID);
    assert_string_equal(texts(bob, "@ann"), "pulse");
}

TEST(a_reply_to_a_taken_page_goes_to_its_taker)
{
    page("stat", "pulse");
    assert_string_equal(reply(ann, "pulse", "bed 9"), "%cardio");
    act(bob, "acknowledge", "pulse");
    assert_string_equal(reply(ann, "pulse", "6.9"), "bob");
}

/* Ann is not in the team here. */
TEST(a_teams_page_takes_only_its_senders_words_along)
{
    rig->outsider = "ann";
    struct rig_device *eve = rig_add(rig, "eve", "phone");
    rig_write(ann, "#" RIG_TEAM, "stat", "pulse");
    rig_down(eve);
    reply(ann, "pulse", "bed 9");
    assert_string_equal(reply(dan, "pulse", "between us"), "#" RIG_TEAM);
    for (size_t i = 0; i < eve->box_size; i++) { /* Eve stands for somebody outside the team. */
        eve->box[i].done = true;
    }
    rig_remove(eve);
    eve = rig_add(rig, "eve", "tablet");
    act(bob, "acknowledge", "pulse");
    forward(bob, "pulse", "eve");
    assert_string_equal(texts(eve, "@ann"), "pulse bed 9 Forwarded to eve.");
    assert_string_equal(reply(ann, "pulse", "hurry"), "bob eve dan");
}

/* Who outside the team would get a reply to `quoted`, or with NULL the next message. */
static const char *outsiders(struct rig_device *device, const char *quoted)
{
    json_t *request = quoted ? json_pack("{s:s, s:I}", "do", "thread", "key", key_of(device, quoted))
                             : json_pack("{s:s, s:s}", "do", "thread", "chat", "#" RIG_TEAM);
    return joined(at(at(ask(device, request), "thread"), "pagers"), "chat");
}

TEST(a_team_reply_is_for_the_outsiders_of_one_page)
{
    struct rig_device *eve = rig_add(rig, "eve", "phone");
    rig->outsider = "ann";
    rig_write(ann, "#" RIG_TEAM, "routine", "morphine?");
    rig_write(eve, "#" RIG_TEAM, "stat", "pulse");
    rig_write(ann, "#" RIG_TEAM, "routine", "insulin?");
    rig_write(eve, "#" RIG_TEAM, "routine", "lunch?");
    assert_string_equal(outsiders(bob, "morphine?"), "@ann");
    assert_string_equal(outsiders(bob, "lunch?"), "");
    assert_string_equal(outsiders(bob, "pulse"), "");
    reply(eve, "insulin?", "10 units");
    assert_string_equal(outsiders(eve, NULL), "");
    rig->now_ms += 2 * HOUR_MS;
    assert_string_equal(outsiders(eve, "10 units"), "@ann");
    assert_string_equal(outsiders(bob, "10 units"), "@ann");
}

TEST(a_cover_who_takes_a_teams_page_is_among_its_outsiders)
{
    rig_write(ann, "#" RIG_TEAM, "stat", "pulse");
    wp_uuid_format(cluster.id, page_id);
    page_release(cat, 0, "overdue");
    act(cat, "acknowledge", "pulse");
    notify(ann, "acknowledged", "cat", "cover");
    assert_string_equal(outsiders(ann, NULL), "@cat");
    assert_string_equal(outsiders(ann, "pulse"), "@cat");
}

TEST(a_passed_reply_does_not_make_the_next_holder_a_teams_pager)
{
    rig->outsider = "ann";
    rig_write(ann, "#" RIG_TEAM, "stat", "pulse");
    ask(ann, json_pack("{s:s, s:I, s:[s], s:s}", "do", "send", "reply_to", key_of(ann, "pulse"), "people",
                 "bob", "text", "bed 9"));
    rig_remove(ann);
    rig->reused = "ann";
    rig->reused_ms = rig->now_ms += 60000;
    ann = rig_add(rig, "ann", "tablet");
    rig->now_ms += 60000;
    forward(bob, "pulse", "dan");
    ask(dan, json_pack("{s:s, s:s, s:[s], s:s}", "do", "send", "team", RIG_TEAM, "also", "ann", "text",
                 "positive"));
    for (unsigned i = 0; i < 4; i++) {
        rig->now_ms += 1000;
        rig_run(rig);
    }
    assert_non_null(found(bob, "positive"));
    assert_null(found(ann, "positive"));
}

TEST(the_sender_waits_until_a_forward_has_been_read)
{
    page("stat", "pulse");
    act(bob, "acknowledge", "pulse");
    notify(ann, "acknowledged", "bob", "recipient");
    forward(bob, "pulse", "dan");
    assert_string_equal(listed(ann, "awaiting"), "pulse");
    assert_true(json_is_false(at(found(ann, "pulse"), "forwards.0.read")));
    ask(dan, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    assert_string_equal(listed(ann, "awaiting"), "");

    rig_down(bob); /* He cannot take his copies back. */
    act(ann, "recall", "pulse");
    assert_true(json_is_true(
        at(ask(ann, json_pack("{s:s, s:s}", "do", "message", "id", page_id)), "message.recalled.copies")));
}

TEST(a_new_phone_gets_the_page_with_the_next_reply)
{
    page("stat", "pulse");
    forward(bob, "pulse", "dan");
    rig_remove(dan);
    dan = rig_add(rig, "dan", "tablet");
    reply(ann, "pulse", "hurry");
    assert_non_null(found(dan, "hurry"));
    assert_string_equal(listed(dan, "taken"), "pulse");
}

/* --- Any sequence of replies, forwards, recalls and outages --- */

#define STEPS 14U

struct said {
    char text[16];
    struct rig_device *writer;
    char named[200];
    bool is_recalled;
};

static uint32_t draw(uint64_t *seed, uint32_t count)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (uint32_t)(*seed >> 33) % count;
}

static void step(uint64_t *seed, struct said *said, size_t count)
{
    struct rig_device *device = &rig->devices[draw(seed, rig->count)];
    struct rig_device *other = &rig->devices[draw(seed, rig->count)];
    struct said *subject = &said[draw(seed, (uint32_t)count)];
    uint32_t choice = draw(seed, 10);
    while (!subject->writer) {
        subject--;
    }
    if (choice == 0 && device->up) {
        rig_down(device);
    } else if (choice == 1 && subject != said && !subject->is_recalled) {
        act(subject->writer, "recall", subject->text);
        subject->is_recalled = true;
    } else if (!found(device, subject->text)) {
        device = subject->writer;
    }
    if (choice < 2 || !found(device, subject->text)) {
        return;
    }
    if (choice < 5 && other != device) {
        forward(device, subject->text, other->identity.user);
        return;
    }
    (void)snprintf(said[count].text, sizeof said[count].text, "<%zu>", count);
    (void)snprintf(
        said[count].named, sizeof said[count].named, "%s", reply(device, subject->text, said[count].text));
    said[count].writer = device;
}

/* Everybody who was named has it. The home also gives it to the others on the page. */
static void said_check(const struct said *said)
{
    for (struct rig_device *device = rig->devices; device < rig->devices + rig->count; device++) {
        const json_t *message = found(device, said->text);
        if (said->is_recalled) {
            assert_null(message);
        } else if (device != said->writer) {
            assert_true(message || !strstr(said->named, device->identity.user));
            assert_true(!message || json_is_true(at(message, "signed")));
        }
    }
}

TEST(a_reply_reaches_those_named_and_a_recall_every_copy)
{
    for (uint64_t run = 1; run <= 8; run++) {
        uint64_t seed = run;
        struct said said[STEPS + 1] = {{"<0>", ann, "bob cat", false}};
        page("stat", "<0>");
        cover_takes("<0>");
        for (size_t count = 1; count <= STEPS; count++) {
            step(&seed, said, count);
        }
        if (run % 2 == 0) {
            act(ann, "recall", "<0>");
            for (size_t i = 0; i <= STEPS; i++) {
                said[i].is_recalled = said[i].is_recalled || said[i].writer == ann;
            }
        }
        for (struct rig_device *device = rig->devices; device < rig->devices + rig->count; device++) {
            if (!device->up) {
                rig_up(device);
            }
        }
        rig_run(rig);
        for (size_t i = 0; i <= STEPS; i++) {
            if (said[i].writer) {
                said_check(&said[i]);
            }
        }
        page_teardown(state);
        setup(state);
    }
}
