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

static json_t *correction(struct rig_device *device, const char *about, const char *text)
{
    return json_pack("{s:s, s:I, s:s*}", "do", "correct", "key", key_of(device, about), "text", text);
}

static json_int_t pointer(struct rig_device *device, const char *about, const char *path)
{
    return json_integer_value(at(found(device, about), path));
}

TEST(a_correction_and_its_page_point_to_each_other_on_every_device)
{
    struct rig_device *devices[] = {ann, bob, rig_add(rig, "ann", "tablet")};
    ask(ann, routine_page("bob", "bed four"));
    assert_true(json_is_true(at(found(ann, "four"), "correctable")));
    ask(ann, correction(ann, "four", "bed nine"));
    for (size_t i = 0; i < sizeof devices / sizeof devices[0]; i++) {
        SHOWS(devices[i], "four", "Corrected");
        assert_string_equal(text_at(found(devices[i], "nine"), "text"), "bed nine");
        assert_non_null(at(found(devices[i], "nine"), "work.open"));
        assert_null(at(found(devices[i], "four"), "work.open"));
        assert_null(at(found(devices[i], "four"), "correctable"));
        json_int_t old = key_of(devices[i], "four"), new = key_of(devices[i], "nine");
        assert_int_equal(pointer(devices[i], "four", "corrected_by.key"), new);
        assert_int_equal(pointer(devices[i], "nine", "corrects.key"), old);
    }
}

TEST(a_page_stands_until_its_correction_is_accepted)
{
    rig_write(ann, "bob", "urgent", "bed four");
    rig_down(ann);
    ask(ann, correction(ann, "four", "bed nine"));
    SHOWS(ann, "four", "Waiting for bob");
    assert_int_equal(refusal(ann, correction(ann, "four", "bed ten")), WP_E_EXISTS);
    agent_reconnect(ann);
    SHOWS(ann, "four", "Corrected");
}

TEST(a_correction_finds_a_page_whose_id_has_changed_in_the_queue)
{
    rig_down(ann);
    rig_write(ann, "bob", "urgent", "bed four");
    ask(ann, correction(ann, "four", "bed nine"));
    rig->now_ms += 3600000;
    agent_reconnect(ann);
    SHOWS(bob, "four", "Corrected");
}

TEST(only_ones_own_standing_page_can_be_corrected)
{
    rig_write(ann, "bob", "routine", "lunch?");
    rig_write(ann, "bob", "urgent", "bed four");
    type(ann, "four", "any news?");
    assert_int_equal(refusal(ann, correction(ann, "lunch?", "x")), WP_E_INVALID);
    assert_int_equal(refusal(ann, correction(ann, "news", "x")), WP_E_INVALID);
    assert_int_equal(refusal(bob, correction(bob, "four", "x")), WP_E_INVALID);
    assert_int_equal(refusal(ann, correction(ann, "four", "")), WP_E_INVALID);
    assert_int_equal(refusal(ann, correction(ann, "four", NULL)), WP_E_INVALID);
    REFUSES(ann, WP_E_NOT_FOUND, "{s:s, s:i, s:s}", "do", "correct", "key", 999, "text", "x");
    REFUSES(ann, WP_E_INVALID, "{s:s, s:s, s:s}", "do", "correct", "id", "four", "text", "x");
    SHOWS(ann, "four", "Waiting for bob");
    ask(ann, correction(ann, "four", "bed nine"));
    assert_int_equal(refusal(ann, correction(ann, "four", "x")), WP_E_INVALID);
}

TEST_WITH(a_correction_needs_level_6, setup_5, page_teardown)
{
    rig_write(ann, "bob", "urgent", "bed four");
    assert_null(at(found(ann, "four"), "correctable"));
    assert_int_equal(refusal(ann, correction(ann, "four", "bed nine")), WP_E_FEATURE_LEVEL);
}
