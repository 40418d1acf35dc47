/* Replies to a team page reach the sender outside the team (client/core/pages/pagers.c). */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "client/core/status/stat_status.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

#define TEAM "#" RIG_TEAM

/* Mira is in the team, and Noor is not. */
static struct rig_device *mira;
static struct rig_device *noor;

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    rig->outsider = "noor";
    mira = rig_add(rig, "mira", "phone");
    noor = rig_add(rig, "noor", "phone");
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

/* `more` is JSON with further members of the request. */
static int write_with(struct rig_device *device, const char *text, const char *more)
{
    int error;
    json_t *request = json_loads(more, 0, NULL);
    json_object_update_new(
        request, json_pack("{s:s, s:s, s:s}", "do", "send", "team", RIG_TEAM, "text", text));
    rig_ask(device, request, &error);
    rig_run(rig);
    return error;
}

static void say(struct rig_device *device, const char *text)
{
    assert_int_equal(write_with(device, text, "{}"), WP_OK);
}

static void reply(const char *text)
{
    assert_int_equal(write_with(mira, text, "{\"also\": [\"noor\"]}"), WP_OK);
}

static json_t *row_member(struct rig_device *device, const char *member)
{
    const json_t *chats = json_object_get(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), "chats");
    return json_object_get(json_array_get(chats, 0), member);
}

static void json_is(const json_t *value, const char *expected)
{
    char text[256] = "";
    json_dumpb(value, text, sizeof text - 1, JSON_COMPACT | JSON_ENCODE_ANY);
    assert_string_equal(text, expected);
}

TEST(a_message_leaves_the_team_only_on_request)
{
    struct rig_device *otto = rig_add(rig, "otto", "phone");
    say(noor, "bed 9");
    say(mira, "handover");
    reply("on my way");
    say(otto, "lunch?");
    assert_string_equal(rig_chat(noor, TEAM), "delivered bed 9|new on my way");
    assert_string_equal(rig_chat(otto, TEAM), "new bed 9|new handover|new on my way|delivered lunch?");
    assert_false(rig_missed(noor) || rig_missed(otto));
}

/* Mira's device still lists Noor afterwards. */
static void noor_leaves(void)
{
    rig_add(rig, "otto", "phone");
    rig->outsider = NULL;
    say(mira, "handover");
    rig->outsider = "noor";
    rig->now_ms += WP_PAGE_RECENT_MS;
}

TEST(a_former_member_who_pages_the_team_gets_the_reply)
{
    noor_leaves();
    say(noor, "bed 9");
    json_is(row_member(mira, "pagers"), "[{\"chat\":\"@noor\"}]");
    reply("on my way");
    assert_string_equal(rig_chat(noor, TEAM), "new handover|delivered bed 9|new on my way");
}

TEST(a_former_member_whose_page_was_resent_gets_the_reply)
{
    noor_leaves();
    rig_down(mira);
    size_t copy = mira->box_size, page = rig->accepted_count;
    say(noor, "bed 9");
    mira->box[copy].done = true;
    rig_up(mira);
    rig_receipt(rig, "noor", rig->accepted[page].id, "refused", "mira", "stale-devices");
    rig_run(rig);
    reply("on my way");
    assert_string_equal(rig_chat(noor, TEAM), "new handover|delivered bed 9|new on my way");
}

TEST(own_messages_do_not_end_a_page)
{
    rig_add(rig, "otto", "phone");
    say(noor, "bed 9");
    say(mira, "can anybody go?");
    json_is(row_member(mira, "pagers"), "[{\"chat\":\"@noor\"}]");
    reply("on my way");
    json_is(row_member(mira, "pagers"), "[{\"chat\":\"@noor\"}]");
    rig->now_ms += WP_PAGE_RECENT_MS;
    json_is(row_member(mira, "pagers"), "[]");
}

static void seconds_pass(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        rig->now_ms += 1000;
        rig_run(rig);
    }
}

TEST(a_reply_does_not_reach_the_next_holder_of_the_name)
{
    rig_add(rig, "otto", "phone");
    say(noor, "bed 9");
    reply("which ward?");
    rig_remove(noor);
    rig->reused = "noor";
    rig->reused_ms = rig->now_ms += 60000;
    noor = rig_add(rig, "noor", "phone");
    rig->now_ms += 60000;
    reply("give 10 units");
    seconds_pass(4);
    assert_string_equal(rig_chat(noor, TEAM), "");
    char *last = json_dumps(row_member(mira, "last"), JSON_COMPACT);
    assert_non_null(strstr(last, "\"error\":\"reassigned\""));
    free(last);
    json_is(row_member(mira, "pagers"), "[]");
    say(noor, "bed 2");
    seconds_pass(4);
    reply("coming");
    seconds_pass(4);
    assert_string_equal(rig_chat(noor, TEAM), "delivered bed 2|new coming");
}

TEST(the_only_member_replies_and_sees_the_pagers_receipt)
{
    struct rig_device *desk = rig_add(rig, "mira", "desk");
    say(noor, "bed 9");
    rig_down(noor);
    rig_down(mira);
    reply("on my way");
    rig_kill(mira);
    rig_run(rig);
    assert_string_equal(rig_chat(mira, TEAM), "new bed 9|sent on my way");
    rig_up(noor);
    rig_run(rig);
    assert_string_equal(rig_chat(noor, TEAM), "delivered bed 9|new on my way");
    assert_string_equal(rig_chat(mira, TEAM), "new bed 9|delivered on my way");
    assert_non_null(strstr(rig_chat(desk, TEAM), "on my way"));
    json_is(row_member(desk, "pagers"), "[{\"chat\":\"@noor\"}]");
}

TEST(a_reply_is_not_sent_while_the_pagers_copy_is_queued)
{
    say(noor, "bed 9");
    rig->refuse_with = WP_E_UNAVAILABLE;
    reply("on my way");
    assert_string_equal(rig_chat(mira, TEAM), "new bed 9|waiting on my way");
    rig->now_ms += 1000;
    rig_run(rig);
    assert_string_equal(rig_chat(mira, TEAM), "new bed 9|delivered on my way");
}

TEST(a_team_that_refuses_the_reply_does_not_keep_it_from_the_pager)
{
    rig_add(rig, "otto", "phone");
    say(noor, "bed 9");
    rig->team_error = WP_E_DENIED;
    reply("I have left");
    assert_string_equal(rig_chat(mira, TEAM), "new bed 9|refused I have left");
    assert_string_equal(rig_chat(noor, TEAM), "delivered bed 9|new I have left");
}

TEST(an_old_page_gets_a_reply_only_while_it_is_an_open_stat)
{
    say(noor, "bed 9");
    rig->now_ms += WP_PAGE_RECENT_MS;
    json_is(row_member(mira, "pagers"), "[]");
    assert_int_equal(write_with(noor, "bed 4", "{\"lane\": \"stat\"}"), WP_OK);
    rig->now_ms += WP_PAGE_RECENT_MS;
    json_is(row_member(mira, "pagers"), "[{\"chat\":\"@noor\"}]");
}

TEST(a_pager_cannot_acknowledge_a_stat_for_the_team)
{
    rig_add(rig, "otto", "phone");
    say(noor, "bed 9");
    rig_down(mira);
    assert_int_equal(write_with(mira, "stop it", "{\"lane\": \"stat\", \"also\": [\"noor\"]}"), WP_OK);
    assert_int_equal(wp_outbox_stat_count(mira->core), 1);
    rig_up(mira);
    rig_run(rig);
    assert_int_equal(wp_outbox_stat_count(mira->core), 0);
    json_is(json_object_get(row_member(noor, "last"), "lane"), "\"urgent\"");
}

TEST(a_request_can_name_who_else_gets_it)
{
    static const char *const malformed[] = {"{\"also\": \"noor\"}", "{\"also\": [7]}",
        "{\"also\": [\"#icu\"]}",
        "{\"also\": [\"a\", \"b\", \"c\", \"d\", \"e\", \"f\", \"g\", \"h\", \"i\"]}"};
    rig_add(rig, "otto", "phone");
    say(noor, "bed 9");
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        assert_int_equal(write_with(mira, "no", malformed[i]), WP_E_INVALID);
    }
    assert_int_equal(write_with(mira, "private", "{\"also\": []}"), WP_OK);
    assert_int_equal(write_with(mira, "later", "{\"also\": [\"noor\", \"noor\", \"mira\"]}"), WP_OK);
    assert_string_equal(rig_chat(noor, TEAM), "delivered bed 9|new later");
}

static void lab_pages(uint8_t number)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE};
    event.message = (struct wp_connection_message){.has_id = true,
        .id = {number},
        .sender = wp_slice("lab", 3),
        .sender_device = wp_slice("engine", 6),
        .team = wp_slice(RIG_TEAM, strlen(RIG_TEAM)),
        .body = wp_slice("K 7.1", 5)};
    rig_deliver(mira, &event);
}

TEST(an_integration_gets_a_reply_only_after_consent)
{
    rig->integration = "lab";
    rig_add(rig, "otto", "phone");
    lab_pages(1);
    json_is(row_member(mira, "pagers"), "[{\"chat\":\"@lab\",\"automated\":true}]");
    assert_int_equal(write_with(mira, "seen", "{\"also\": [\"lab\"]}"), WP_OK);
    assert_string_equal(rig->plain, "");
    rig_ask(mira, json_pack("{s:s, s:s, s:s, s:b}", "do", "send", "to", "lab", "text", "hi", "plain", true),
        NULL);
    lab_pages(2);
    assert_int_equal(write_with(mira, "repeat it", "{\"also\": [\"lab\"]}"), WP_OK);
    assert_string_equal(rig->plain, "repeat it");
}
