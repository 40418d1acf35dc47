/* The state of a page follows what people did and knew, also when their acts wait in a queue or cross. */
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"
#include "tests/unit/client/rig_home.h"

#define PAGE "bed 5"
#define SHOWS(device, words) assert_string_equal(text_at(found(device, PAGE), "status.text"), words)
#define SLOW_MS 1200U /* Enough for the outbox to correct a time. */

static void time_pass(void)
{
    rig_run(rig);
    rig->now_ms += 10000;
}

static void page_send(const char *to)
{
    rig_write(ann, to, "urgent", PAGE);
    time_pass();
}

static void tap(struct rig_device *device, const char *verb)
{
    ask(device, json_pack("{s:s, s:s}", "do", "read", "chat", text_at(found(device, PAGE), "chat")));
    act(device, verb, PAGE);
    time_pass();
}

static void say(struct rig_device *device, const char *text)
{
    type(device, PAGE, text);
    time_pass();
}

static void start_offline(struct rig_device *device, int64_t lag_ms)
{
    device->lag_ms = (uint64_t)lag_ms;
    rig_restart_offline(device);
}

static void come_online(struct rig_device *device, uint64_t lag_ms)
{
    rig_reconnect(device, lag_ms);
    time_pass();
}

TEST_FIXTURE(setup, page_teardown);

static void follow_up_cross(struct rig_device *offline, const char *anns_status, const char *bobs_status)
{
    page_send("#" RIG_TEAM);
    rig_down(offline);
    say(ann, "BP now 70");
    tap(bob, "take");
    tap(bob, "finish");
    come_online(offline, 0);
    SHOWS(ann, anns_status);
    SHOWS(bob, bobs_status);
    assert_null(at(found(ann, PAGE), "done"));
    assert_non_null(at(found(bob, PAGE), "work.open"));
    tap(bob, "finish");
    SHOWS(ann, "Done");
    SHOWS(bob, "Done");
}

TEST(a_team_page_stays_open_if_its_taker_was_offline_for_the_follow_up)
{
    follow_up_cross(bob, "Taken by bob", "Taken by you");
}

TEST(a_team_page_stays_open_if_its_follow_up_was_still_queued)
{
    follow_up_cross(ann, "Waiting for bob", "Waiting for you");
}

TEST(a_late_done_that_missed_the_follow_up_does_not_reopen_a_finished_page)
{
    page_send("#" RIG_TEAM);
    rig_down(dan);
    say(ann, "BP now 70");
    tap(bob, "finish");
    tap(dan, "finish");
    come_online(dan, 0);
    SHOWS(ann, "Done");
    assert_non_null(found(dan, "BP now 70"));
}

TEST(an_added_person_does_not_finish_the_page_of_a_sleeping_addressee)
{
    rig_down(bob);
    page_send("bob");
    forward(ann, PAGE, "cat");
    tap(cat, "finish");
    come_online(bob, 0);
    assert_null(at(found(cat, PAGE), "work.open"));
    SHOWS(ann, "Waiting for bob");
    SHOWS(bob, "Waiting for you");
    tap(bob, "finish");
    SHOWS(ann, "Done");
}

TEST(an_addressee_who_has_forwarded_is_not_awaited_after_somebody_is_added)
{
    page_send("bob");
    forward(bob, PAGE, "dan");
    forward(ann, PAGE, "cat");
    tap(dan, "finish");
    tap(cat, "finish");
    SHOWS(ann, "Done");
}

TEST(an_addressee_who_was_asked_again_is_not_relieved_by_somebody_who_is_added)
{
    page_send("bob");
    forward(ann, PAGE, "bob");
    forward(ann, PAGE, "cat");
    tap(cat, "finish");
    SHOWS(ann, "Waiting for bob");
    SHOWS(bob, "Waiting for you");
    tap(bob, "finish");
    SHOWS(ann, "Done");
    SHOWS(bob, "Done");
}

TEST(a_forwarded_page_stays_open_if_its_follow_up_was_still_queued)
{
    page_send("bob");
    rig_down(ann);
    say(ann, "BP now 70");
    forward(bob, PAGE, "dan");
    tap(dan, "finish");
    come_online(ann, 0);
    SHOWS(ann, "Waiting for dan");
}

TEST(a_follow_up_that_came_with_the_forward_does_not_keep_the_page_open)
{
    page_send("bob");
    say(ann, "BP now 70");
    forward(bob, PAGE, "dan");
    tap(dan, "finish");
    SHOWS(ann, "Done");
    SHOWS(bob, "Done");
}

TEST(a_follow_up_brings_back_a_page_that_was_hidden_without_it)
{
    page_send("#" RIG_TEAM);
    rig_down(ann);
    say(ann, "BP now 70");
    tap(dan, "cant");
    tap(bob, "hide");
    come_online(ann, 0);
    assert_non_null(at(found(bob, PAGE), "work.open"));
}

TEST(done_counts_after_a_follow_up_whose_time_was_corrected)
{
    page_send("bob");
    start_offline(ann, 0);
    say(ann, "BP now 70");
    come_online(ann, SLOW_MS);
    tap(bob, "finish");
    SHOWS(ann, "Done");
}

TEST(done_counts_after_a_forward_whose_time_was_corrected)
{
    page_send("bob");
    start_offline(bob, 0);
    forward(bob, PAGE, "dan");
    come_online(bob, SLOW_MS);
    tap(dan, "finish");
    SHOWS(bob, "Done");
}

TEST(a_queued_take_stays_after_a_cant_whose_time_was_corrected)
{
    page_send("bob");
    start_offline(bob, SLOW_MS);
    tap(bob, "cant");
    tap(bob, "take");
    come_online(bob, 0);
    SHOWS(ann, "Taken by bob");
}

TEST(a_follow_up_reopens_a_page_that_was_taken_with_a_fast_clock)
{
    page_send("#" RIG_TEAM);
    start_offline(bob, -120000);
    tap(bob, "take");
    come_online(bob, 0);
    tap(bob, "finish");
    say(ann, "BP now 70");
    SHOWS(bob, "Waiting for you");
}

TEST(an_answer_stays_below_its_question_after_a_follow_up_with_a_fast_clock)
{
    page_send("bob");
    start_offline(ann, -120000);
    say(ann, "hurry");
    say(ann, "bed 6");
    come_online(ann, 0);
    say(ann, "fluids?");
    say(bob, "yes");
    assert_string_equal(joined(at(screen(ann, PAGE), "replies"), "text"), "hurry bed 6 fluids? yes");
    assert_string_equal(joined(at(screen(bob, PAGE), "replies"), "text"), "hurry bed 6 fluids? yes");
}

TEST(a_page_that_its_home_has_left_is_untracked_and_stays_open)
{
    page_send("bob");
    tap(bob, "take");
    rig_home_leave(rig);
    assert_true(json_is_true(at(found(ann, PAGE), "work.untracked")));
    assert_true(json_is_true(at(found(bob, PAGE), "work.untracked")));
    assert_non_null(at(found(bob, PAGE), "work.open"));
}

static void answers_cross(const char *queued, const char *later)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    page_send("bob");
    rig_down(bob);
    tap(bob, queued);
    tap(desk, later);
    come_online(bob, 0);
}

TEST(a_take_at_the_desk_outranks_a_cant_that_the_phone_had_queued)
{
    answers_cross("cant", "take");
    SHOWS(ann, "Taken by bob");
    SHOWS(bob, "Taken by you");
}

/* No clock orders acts, so Bob must see that he has the page again. */
TEST(a_queued_take_that_arrives_after_a_cant_at_the_desk_keeps_the_page_on_the_list)
{
    answers_cross("take", "cant");
    SHOWS(ann, "Taken by bob");
    SHOWS(bob, "Taken by you");
    assert_non_null(at(found(bob, PAGE), "work.open"));
}
