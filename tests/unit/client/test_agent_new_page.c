/* The requests that begin a page in another way than by its lane or address. */
#include <time.h>

#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"

#define SHOWS(device, about, words) assert_string_equal(text_at(found(device, about), "status.text"), words)
#define REFUSES(device, error, ...) assert_int_equal(refusal(device, json_pack(__VA_ARGS__)), error)

static Wp__Purpose purpose; /* Of the last message that has one. */

static void purpose_note(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    (void)from;
    (void)publish;
    if (sealed->purpose != WP__PURPOSE__PURPOSE_UNSTATED) {
        purpose = sealed->purpose;
    }
}

static json_t *routine_page(const char *to, const char *text)
{
    return json_pack("{s:s, s:s, s:s, s:b}", "do", "send", "to", to, "text", text, "as_page", true);
}

TEST_FIXTURE(setup, page_teardown);

TEST(a_routine_message_is_a_page_only_if_it_is_marked)
{
    rig->accept = purpose_note;
    rig_write(ann, "bob", "routine", "lunch?");
    assert_int_equal(purpose, WP__PURPOSE__PURPOSE_CHAT);
    assert_null(at(found(bob, "lunch?"), "work"));
    ask(ann, routine_page("bob", "renew the statin"));
    assert_int_equal(purpose, WP__PURPOSE__PURPOSE_PAGE);
    assert_string_equal(text_at(found(bob, "statin"), "lane"), "routine");
    SHOWS(bob, "statin", "Waiting for you");
    SHOWS(ann, "statin", "Waiting for bob");
}

TEST(the_senders_other_device_files_a_routine_page_as_a_page)
{
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    ask(ann, routine_page("bob", "renew the statin"));
    SHOWS(tablet, "statin", "Waiting for bob");
}

TEST(a_forwarded_routine_page_is_a_page_for_its_reader)
{
    ask(ann, routine_page("bob", "renew the statin"));
    forward(bob, "statin", "dan");
    SHOWS(dan, "statin", "Waiting for you");
}

TEST(a_routine_page_is_not_a_reply)
{
    ask(ann, routine_page("bob", "renew the statin"));
    json_int_t key = key_of(ann, "statin");
    REFUSES(
        ann, WP_E_INVALID, "{s:s, s:I, s:s, s:b}", "do", "send", "page", key, "text", "x", "as_page", true);
    REFUSES(ann, WP_E_INVALID, "{s:s, s:s, s:I, s:s, s:b}", "do", "send", "to", "bob", "reply_to", key,
        "text", "x", "as_page", true);
    REFUSES(
        ann, WP_E_INVALID, "{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "x", "as_page", "yes");
}

static json_t *chat_forward(struct rig_device *device, const char *about, const char *to)
{
    return json_pack(
        "{s:s, s:I, s:s, s:b}", "do", "forward", "key", key_of(device, about), "to", to, "as_page", true);
}

static json_t *with(json_t *request, const char *member, json_t *value)
{
    json_object_set_new(request, member, value);
    return request;
}

/* What Dan reads about Ann's message, `offset_s` ahead of UTC. */
static const char *quotation(time_t offset_s, const char *before, const char *after)
{
    static char text[200];
    char time[32];
    struct tm parts;
    time_t seconds = (time_t)(json_integer_value(at(found(ann, "fever"), "written")) / 1000) + offset_s;
    assert_true(strftime(time, sizeof time, "%Y-%m-%d %H:%M", gmtime_r(&seconds, &parts)) > 0);
    (void)snprintf(text, sizeof text, "%s%s%s", before, time, after);
    return text;
}

TEST(a_forwarded_chat_message_is_quoted_in_an_urgent_page)
{
    rig_write(ann, "bob", "routine", "fever");
    rig->accept = purpose_note;
    ask(bob, with(with(chat_forward(bob, "fever", "dan"), "text", json_string("Yours?")), "utc_offset",
                 json_integer(-7200)));
    assert_int_equal(purpose, WP__PURPOSE__PURPOSE_PAGE);
    assert_string_equal(
        text_at(found(dan, "fever"), "text"), quotation(-7200, "Yours?\nForwarded from ann, ", ": fever"));
    assert_string_equal(text_at(found(dan, "fever"), "from"), "bob");
    assert_string_equal(text_at(found(dan, "fever"), "lane"), "urgent");
    assert_null(at(found(ann, "fever"), "work"));
    act(ann, "recall", "fever");
    const json_t *chat = rig_ask(ann, json_pack("{s:s, s:s}", "do", "messages", "chat", "@bob"), NULL);
    assert_non_null(at(json_array_get(at(chat, "messages"), 0), "recalled.copies"));
}

TEST(a_forwarded_chat_message_keeps_its_photo)
{
    static const char photo[] = "/9j/wAALCAAIAAgBAREA/9oACAEBAAA/AAD/2Q==";
    ask(ann, json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "fever", "photo", photo));
    ask(bob, chat_forward(bob, "fever", "dan"));
    assert_string_equal(
        text_at(found(dan, "fever"), "text"), quotation(0, "Forwarded from ann, ", " UTC: [photo] fever"));
    const json_t *reply = ask(dan, json_pack("{s:s, s:I}", "do", "photo", "key", key_of(dan, "fever")));
    assert_string_equal(text_at(reply, "data"), photo);
}

TEST(a_chat_forward_refuses_bad_members)
{
    rig_write(ann, "bob", "routine", "fever");
    assert_int_equal(refusal(bob, chat_forward(bob, "fever", "bob")), WP_E_INVALID);
    assert_int_equal(refusal(bob, chat_forward(bob, "fever", "%cardio")), WP_E_INVALID);
    assert_int_equal(refusal(bob, with(chat_forward(bob, "fever", "dan"), "utc_offset", json_string("CET"))),
        WP_E_INVALID);
    assert_int_equal(refusal(bob, with(chat_forward(bob, "fever", "dan"), "utc_offset", json_integer(86400))),
        WP_E_INVALID);
    assert_null(found(dan, "fever"));
}

TEST(only_a_page_is_forwarded_as_it_is)
{
    rig_write(ann, "bob", "routine", "fever");
    forward(bob, "fever", "dan");
    assert_string_equal(text_at(found(dan, "fever"), "from"), "bob");
    rig_write(ann, "bob", "urgent", "bleeding");
    ask(bob, chat_forward(bob, "bleeding", "dan"));
    assert_string_equal(text_at(found(dan, "bleeding"), "from"), "ann");
}
