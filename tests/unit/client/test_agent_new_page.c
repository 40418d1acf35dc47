/* At feature level 6: the requests that begin a page in another way than by its lane or address. */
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

static void level_raise(uint32_t level)
{
    rig->feature_level = level;
    for (unsigned i = 0; i < rig->count; i++) {
        rig_down(&rig->devices[i]);
        agent_reconnect(&rig->devices[i]);
    }
}

static int setup_5(void **state)
{
    setup(state);
    level_raise(5);
    return 0;
}

static int setup_6(void **state)
{
    setup(state);
    level_raise(6);
    return 0;
}

static json_t *routine_page(const char *to, const char *text)
{
    return json_pack("{s:s, s:s, s:s, s:b}", "do", "send", "to", to, "text", text, "as_page", true);
}

TEST_FIXTURE(setup_6, page_teardown);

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

TEST_WITH(below_level_6_only_what_is_a_page_anyway_can_be_marked, setup_5, page_teardown)
{
    assert_int_equal(refusal(ann, routine_page("bob", "renew the statin")), WP_E_FEATURE_LEVEL);
    assert_null(found(ann, "statin"));
    assert_int_equal(refusal(ann, routine_page("%cardio", "bed 4")), WP_OK);
}
