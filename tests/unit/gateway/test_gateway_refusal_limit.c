/* What a flood of refused messages costs, and that none of them goes uncounted. */
#include <stdint.h>

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "gateway/relay/refusal_limit.h"
#include "tests/support/test.h"

static struct {
    struct wp_refusal_limit *limit;
    uint64_t now_ms;
    uint32_t reports, total, open;
    char recipient[80];
} fixture;

static int setup(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    fixture.now_ms = 1000000;
    return wp_refusal_limit_create(&fixture.limit);
}

static int teardown(void **state)
{
    (void)state;
    wp_refusal_limit_destroy(&fixture.limit);
    return 0;
}

TEST_FIXTURE(setup, teardown);

static int report_take(void *context, const struct wp_refusal_report *report)
{
    (void)context;
    assert_int_equal(fixture.open, 0);
    fixture.reports++;
    fixture.open = report->count;
    (void)snprintf(fixture.recipient, sizeof fixture.recipient, "%s", report->recipient);
    return WP_OK;
}

static void count(const char *recipient)
{
    wp_refusal_limit_count(
        fixture.limit, &(struct wp_refusal_report){"lab", "main", recipient, 1}, fixture.now_ms);
}

static void pass(uint64_t ms)
{
    fixture.now_ms += ms;
    wp_refusal_limit_report(fixture.limit, report_take, NULL, fixture.now_ms);
}

static void answer(int error)
{
    if (fixture.open > 0) {
        fixture.total += error ? 0 : fixture.open;
        fixture.open = 0;
        wp_refusal_limit_reported(fixture.limit, wp_text_slice("lab"), error, fixture.now_ms);
    }
}

TEST(test_a_flood_is_counted_exactly_with_one_report_a_second)
{
    for (uint32_t i = 0; i < 10000; i++) {
        char recipient[16];
        (void)snprintf(recipient, sizeof recipient, "bed-%u", i % 100);
        count(recipient);
        answer(WP_OK);
        pass(1);
    }
    assert_in_range(fixture.reports, 1, 10);
    for (int second = 0; second < 60; second++) {
        answer(WP_OK);
        pass(WP_REFUSED_REPORT_MS);
    }
    assert_int_equal(fixture.total, 10000);
}

TEST(test_a_count_outlasts_an_outage_and_goes_to_another_shard)
{
    count("bob");
    pass(WP_REFUSED_REPORT_MS);
    assert_string_equal(fixture.recipient, "bob");
    count("bob");
    pass(100ULL * WP_REFUSED_REPORT_MS);
    answer(WP_E_UNAVAILABLE);
    pass(WP_REFUSED_REPORT_MS);
    assert_string_equal(fixture.recipient, "");
    assert_int_equal(fixture.open, 2);
}

TEST(test_a_flood_uses_up_neither_stats_nor_other_senders)
{
    for (uint32_t i = 0; i <= WP_REFUSED_PASSED_MAX; i++) {
        assert_int_equal(
            wp_refusal_limit_admit(fixture.limit, "lab", false, fixture.now_ms), i < WP_REFUSED_PASSED_MAX);
        pass(1);
    }
    assert_true(wp_refusal_limit_admit(fixture.limit, "lab", true, fixture.now_ms));
    assert_true(wp_refusal_limit_admit(fixture.limit, "xray", false, fixture.now_ms));
    pass(60000);
    assert_true(wp_refusal_limit_admit(fixture.limit, "lab", false, fixture.now_ms));
}

TEST(test_a_sender_who_keeps_retrying_is_heard_of_again)
{
    wp_refusal_limit_remember(fixture.limit, 7, fixture.now_ms);
    assert_false(wp_refusal_limit_knows(fixture.limit, 8, fixture.now_ms));
    pass(WP_REFUSED_MEMORY_MS - 1);
    wp_refusal_limit_remember(fixture.limit, 7, fixture.now_ms);
    assert_true(wp_refusal_limit_knows(fixture.limit, 7, fixture.now_ms));
    pass(1);
    assert_false(wp_refusal_limit_knows(fixture.limit, 7, fixture.now_ms));
}
