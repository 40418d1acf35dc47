/* Thumbs-up, pinned and muted chats, clearing a count, and the hospital's retention policy. */
#include "base/error.h"
#include "client/core/history/preferences.h"
#include "client/core/history/retention.h"
#include "tests/unit/client/page_steps.h"

#define HOUR_MS UINT64_C(3600000)

static struct rig_device *desk; /* Bob's second device. */
static unsigned loud;           /* Accepted letters that can wake a phone. */
static Wp__Purpose purpose;     /* Of the last of them. */

static void accept_note(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    (void)from;
    (void)publish;
    if (!sealed->quiet) {
        loud++;
        purpose = sealed->purpose;
    }
}

static void all_restart(void)
{
    for (unsigned i = 0; i < rig->count; i++) {
        rig_kill(&rig->devices[i]);
    }
    agent_settle();
}

static int set_up(void **state)
{
    setup(state);
    desk = rig_add(rig, "bob", "desk");
    rig->accept = accept_note;
    return 0;
}

TEST_FIXTURE(set_up, page_teardown);

static json_t *thumb(struct rig_device *device, const char *text, bool remove)
{
    return json_pack("{s:s, s:I, s:b}", "do", "react", "key", key_of(device, text), "remove", remove);
}

static const char *thumbs(struct rig_device *device, const char *text)
{
    return joined(at(found(device, text), "reactions"), "person");
}

static const json_t *first_chat(struct rig_device *device)
{
    return json_array_get(at(ask(device, json_pack("{s:s}", "do", "overview")), "chats"), 0);
}

TEST(a_thumbs_up_reaches_the_team_without_a_sound_and_can_be_removed)
{
    rig_write(ann, "#" RIG_TEAM, "routine", "cake");
    loud = 0;
    ask(bob, thumb(bob, "cake", false));
    ask(bob, thumb(bob, "cake", false));
    ask(dan, thumb(dan, "cake", false));
    all_restart();
    assert_string_equal(thumbs(ann, "cake"), "bob dan");
    assert_string_equal(thumbs(desk, "cake"), "bob dan");
    ask(desk, thumb(desk, "cake", true));
    assert_string_equal(thumbs(bob, "cake"), "dan");
    assert_string_equal(thumbs(dan, "cake"), "dan");
    assert_int_equal(loud, 0);
    assert_int_equal(json_integer_value(at(first_chat(ann), "unread")), 0);
    rig_write(bob, "#" RIG_TEAM, "routine", "thanks");
    assert_false(rig_missed(ann));
    act(ann, "recall", "cake");
    assert_null(
        at(json_array_get(
               at(ask(dan, json_pack("{s:s, s:s}", "do", "messages", "chat", "#" RIG_TEAM)), "messages"), 0),
            "reactions"));
}

TEST(no_thumbs_up_while_a_page_awaits_a_taker)
{
    rig_write(ann, "bob", "urgent", "bed 4");
    type(ann, "bed 4", "now worse");
    assert_int_equal(refusal(bob, thumb(bob, "bed 4", false)), WP_E_INVALID);
    assert_int_equal(refusal(bob, thumb(bob, "now worse", false)), WP_E_INVALID);
    assert_null(at(found(bob, "now worse"), "reactable"));
    act(bob, "take", "bed 4");
    ask(bob, thumb(bob, "now worse", false));
    assert_string_equal(thumbs(ann, "now worse"), "bob");
    forward(bob, "bed 4", "dan");
    assert_int_equal(refusal(dan, thumb(dan, "bed 4", false)), WP_E_INVALID);
}

static bool arrived_muted(const struct rig_device *device, const char *text)
{
    for (size_t i = 0; i < json_array_size(device->events); i++) {
        const json_t *event = json_array_get(device->events, i);
        if (at(event, "message") && strcmp(text_at(at(event, "message"), "text"), text) == 0) {
            return at(event, "muted") != NULL;
        }
    }
    fail_msg("no event for %s", text);
    return false;
}

TEST(a_mute_holds_on_both_devices_and_silences_only_chat)
{
    rig_down(desk);
    ask(desk, json_pack("{s:s, s:s, s:b}", "do", "preference", "chat", "@ann", "pinned", true));
    ask(bob, json_pack("{s:s, s:s, s:I}", "do", "preference", "chat", "@ann", "muted_until",
                 (json_int_t)rig->now_ms + (json_int_t)HOUR_MS));
    agent_reconnect(desk);
    all_restart();
    rig_write(ann, "bob", "routine", "lunch");
    assert_int_equal(purpose, WP__PURPOSE__PURPOSE_CHAT);
    assert_true(arrived_muted(bob, "lunch") && arrived_muted(desk, "lunch"));
    assert_non_null(at(first_chat(bob), "pinned"));

    rig_write(ann, "bob", "urgent", "bed 4");
    rig_write(bob, "ann", "urgent", "bed 5");
    type(ann, "bed 5", "give oxygen");
    assert_int_not_equal(purpose, WP__PURPOSE__PURPOSE_CHAT);
    assert_false(arrived_muted(bob, "bed 4") || arrived_muted(bob, "give oxygen"));

    rig->now_ms += HOUR_MS;
    rig_write(ann, "bob", "routine", "tea");
    assert_false(arrived_muted(bob, "tea"));
    assert_null(at(first_chat(bob), "muted_until"));
    assert_int_equal(
        refusal(bob, json_pack("{s:s, s:s, s:i}", "do", "preference", "chat", "%cardio", "muted_until", 1)),
        WP_E_INVALID);
}

TEST(clearing_a_count_opens_no_page_and_claims_no_reading)
{
    rig_write(ann, "bob", "routine", "lunch");
    rig_write(ann, "bob", "urgent", "bed 4");
    type(ann, "bed 4", "now worse");
    ask(bob, json_pack("{s:s, s:s, s:b}", "do", "read", "chat", "@ann", "skipped", true));
    assert_string_equal(rig_chat(bob, "@ann"), "read lunch|new bed 4|new now worse");
    assert_string_equal(rig_chat(desk, "@ann"), "read lunch|new bed 4|new now worse");
    assert_string_equal(text_at(found(ann, "lunch"), "state"), "delivered");
}

static void hours_pass(unsigned hours)
{
    rig->now_ms += hours * HOUR_MS;
    wp_core_tick(bob->core, rig->now_ms);
    agent_settle();
}

static void policy_set(uint32_t days)
{
    rig->keep_days = days;
    all_restart();
}

TEST(without_a_policy_nothing_expires_and_one_can_extend_the_default)
{
    rig_write(ann, "bob", "routine", "lunch");
    hours_pass(89 * 24);
    policy_set(100);
    hours_pass(10 * 24);
    assert_non_null(found(bob, "lunch"));
    hours_pass(25);
    assert_null(found(bob, "lunch"));
    bob->core->settings.keep_days = 7;
    assert_int_equal(wp_keep_days(bob->core), 7);
}

TEST(a_pinned_chat_outlasts_its_messages)
{
    policy_set(1);
    rig_write(ann, "bob", "routine", "rota");
    ask(bob, json_pack("{s:s, s:s, s:b}", "do", "preference", "chat", "@ann", "pinned", true));
    assert_int_equal(json_array_size(at(ask(bob, json_pack("{s:s}", "do", "overview")), "empty_pinned")), 0);
    hours_pass(25);
    assert_null(first_chat(bob));
    assert_string_equal(
        joined(at(ask(bob, json_pack("{s:s}", "do", "overview")), "empty_pinned"), "chat"), "@ann");
}

TEST(the_period_begins_at_arrival)
{
    policy_set(1);
    rig_down(bob);
    rig_write(ann, "bob", "routine", "rota");
    hours_pass(72);
    agent_reconnect(bob);
    hours_pass(23);
    assert_non_null(found(bob, "rota"));
    hours_pass(2);
    assert_null(found(bob, "rota"));
    assert_null(first_chat(bob));
}

TEST(a_page_expires_with_its_replies_once_it_is_finished)
{
    policy_set(1);
    rig_write(ann, "bob", "urgent", "bed 4");
    act(bob, "take", "bed 4");
    type(bob, "bed 4", "give oxygen");
    ask(ann, json_pack("{s:s, s:s}", "do", "read", "chat", "@bob"));
    rig_write(ann, "bob", "routine", "lunch");
    ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    hours_pass(48);
    assert_null(found(bob, "lunch"));
    act(bob, "finish", "bed 4");
    hours_pass(23);
    assert_non_null(at(found(bob, "give oxygen"), "page_key"));
    hours_pass(2);
    assert_string_equal(rig_chat(bob, "@ann"), "");
}

TEST(an_undelivered_message_stays_so_that_it_can_be_resent)
{
    policy_set(1);
    rig_down(ann);
    rig_write(bob, "ann", "routine", "stop the warfarin");
    hours_pass(48);
    assert_non_null(found(bob, "warfarin"));
    agent_reconnect(ann);
    hours_pass(1);
    assert_null(found(bob, "warfarin"));
}

TEST(a_thumbs_up_is_marked_until_it_leaves_and_repeats_no_message_for_programs)
{
    rig_write(ann, "#" RIG_TEAM, "routine", "ping");
    json_array_clear(dan->events);
    rig_down(bob);
    ask(bob, thumb(bob, "ping", false));
    assert_non_null(at(json_array_get(at(found(bob, "ping"), "reactions"), 0), "sending"));
    agent_reconnect(bob);
    assert_null(at(json_array_get(at(found(bob, "ping"), "reactions"), 0), "sending"));
    assert_non_null(strstr(joined(dan->events, "event"), "reaction"));
    assert_null(strstr(joined(dan->events, "event"), "message"));
}

TEST(a_teams_chat_message_that_is_forwarded_to_a_member_stays_apart_from_the_new_page)
{
    rig_write(ann, "#" RIG_TEAM, "routine", "bed 4");
    forward(bob, "bed 4", "dan");
    assert_int_equal(json_array_size(search(dan, "bed 4")), 2);
    act(dan, "take", "Forwarded from");
    assert_string_equal(text_at(found(bob, "Forwarded from"), "status.code"), "taken");
    assert_null(at(found(ann, "bed 4"), "work"));
}

TEST(a_reply_in_a_teams_chat_does_not_pass_for_part_of_a_forward)
{
    rig_write(ann, "#" RIG_TEAM, "routine", "bed 4");
    forward(bob, "bed 4", "cat");
    ask(dan, json_pack("{s:s, s:s, s:s, s:I}", "do", "send", "team", RIG_TEAM, "text", "allergy", "reply_to",
                 key_of(dan, "bed 4")));
    assert_string_equal(text_at(found(bob, "allergy"), "state"), "new");
    assert_null(at(found(bob, "allergy"), "page_key"));
    assert_null(at(found(bob, "allergy"), "caution"));
    act(cat, "take", "Forwarded from");
    type(bob, "Forwarded from", "febrile");
    assert_non_null(at(found(cat, "febrile"), "page_key"));
    assert_null(at(found(dan, "bed 4"), "work"));
}

static bool can_mute_system(struct rig_device *device, bool has_alert_key)
{
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    message.chat = wp_lend_text("@lab");
    message.from = wp_lend_text("lab");
    message.lane = WP__LANE__ROUTINE;
    message.sealing = WP__SEALING__GATEWAY;
    message.has_alert_key = has_alert_key;
    ask(device, json_pack("{s:s, s:s, s:I}", "do", "preference", "chat", "@lab", "muted_until",
                    (json_int_t)INT64_MAX));
    return wp_message_is_muted(device->core, &message);
}

TEST(a_system_is_muted_only_if_its_message_is_known_to_have_no_alert_key)
{
    assert_true(can_mute_system(bob, false));
    assert_false(can_mute_system(bob, true));
}
