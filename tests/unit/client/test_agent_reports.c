/* How a device relates an integration's reports. Ann stands for the laboratory, and Cat gets its reports as
 * a cover or as the reader of an earlier one. */
#include "tests/unit/client/page_steps.h"

struct report {
    const char *text, *lane;
    uint64_t written_ms, time_s, report;
    uint8_t key;
    const char *reason; /* NULL: "later". */
};

/* Gives the rig's cluster a message whose held key part can be released. */
static void page_hold(const char *lane)
{
    rig->accept = page_accept;
    rig_write(ann, "%cardio", lane, "x");
    rig->accept = NULL;
}

static void arrive(struct report report)
{
    const uint8_t key[WP_ALERT_SIZE] = {report.key};
    Wp__Letter letter = WP__LETTER__INIT;
    letter.text = wp_binary(wp_text_slice(report.text));
    letter.written_ms = report.written_ms;
    letter.link_key = wp_lend_bytes(key, sizeof key);
    letter.link_time_s = report.time_s;
    letter.link_report = report.report;
    page_hold(report.lane);
    cluster.automated = true;
    cluster.letter = &letter;
    cluster.notice = "replacement";
    page_release(cat, 1, report.reason ? report.reason : "later");
    cluster.letter = NULL;
    rig_run(rig);
}

#define ARRIVE(what, its_lane, ...)                                                                          \
    arrive((struct report){.text = (what), .lane = (its_lane), .written_ms = __VA_ARGS__})

static const char *later(struct rig_device *device, const char *text)
{
    const json_t *shown = screen(device, text);
    const json_t *reports = at(shown, "later_reports");
    assert_int_equal(json_is_true(at(shown, "page.has_later_report")), json_array_size(reports) > 0);
    return joined(reports, "text");
}

TEST_FIXTURE(setup, page_teardown);

TEST(a_page_shows_its_later_reports_in_whatever_order_they_arrive)
{
    ARRIVE("third", "routine", 3000);
    ARRIVE("first", "stat", 1000, .reason = "overdue");
    assert_string_equal(later(cat, "first"), "third");
    ARRIVE("second", "routine", 2000);
    ARRIVE("unrelated", "routine", 4000, .key = 1);
    assert_string_equal(later(cat, "first"), "second third");
    assert_string_equal(later(cat, "second"), "third");
    assert_string_equal(later(cat, "third"), "");
}

TEST(the_time_of_issue_overrules_the_time_of_sending)
{
    ARRIVE("final", "routine", 1000, .time_s = 120);
    ARRIVE("preliminary", "stat", 2000, .time_s = 60);
    assert_string_equal(later(cat, "preliminary"), "final");
    assert_string_equal(later(cat, "final"), "");
}

TEST(the_parts_of_one_report_are_not_later_than_each_other)
{
    ARRIVE("head", "stat", 1000, .report = 7);
    ARRIVE("tail", "stat", 1001, .report = 7);
    assert_string_equal(later(cat, "head"), "");
}

TEST(a_later_stat_needs_its_own_answer_and_makes_nobody_a_cover)
{
    ARRIVE("sodium", "stat", 1000, .reason = "overdue");
    ARRIVE("potassium", "stat", 2000);
    act(cat, "take", "sodium");
    assert_true(json_is_true(at(found(cat, "sodium"), "as_cover")));
    assert_null(at(found(cat, "sodium"), "withdrawn"));
    assert_null(at(found(cat, "potassium"), "as_cover"));
    assert_string_equal(text_at(found(cat, "potassium"), "work.alert"), "answer");
    act(cat, "take", "potassium");
    assert_null(at(found(cat, "potassium"), "work.alert"));

    page_hold("stat");
    page_release(cat, -1, "later");
    assert_true(json_is_true(at(rig_last(cat), "cover.later")));
}

TEST(the_notice_of_a_report_that_a_forward_has_brought_is_not_shown)
{
    system_send("wp/v1/inbox/urgent/lab", "normal");
    forward(bob, "normal", "dan");
    page_publish(dan, "wp/v1/inbox/routine/wardpost",
        (const char *[]){"wp-id", "01a2d0b7-6510-7b0a-9ba4-e1851ba31246", "wp-from", "cluster", "wp-notice",
            "replacement", "wp-notice-id", page_id, "wp-notice-sender", "lab", "wp-notice-to", "bob",
            "wp-notice-reason", "later", NULL},
        wp_text_slice("notice"), "");
    assert_null(found(dan, "notice"));
    assert_non_null(at(found(dan, "normal"), "announced"));
}

TEST(a_forward_brings_the_later_reports_and_its_recall_takes_them_back)
{
    ARRIVE("older", "routine", 500);
    ARRIVE("critical", "stat", 1000, .reason = "overdue");
    ARRIVE("normal", "routine", 2000);
    act(cat, "take", "critical");
    forward(cat, "critical", "dan");
    assert_string_equal(later(dan, "critical"), "normal");
    assert_null(found(dan, "older"));
    act(cat, "recall", "Forwarded to");
    assert_null(found(dan, "normal"));
}
