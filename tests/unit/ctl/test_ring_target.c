/* Ring targets as people write them: what is accepted, and why the rest is not. */
#include <string.h>

#include "ctl/ring/advice.h"
#include "ctl/ring/target.h"
#include "tests/support/test.h"

static void accepted(Wp__RingChannel channel, const char *typed, const char *expected)
{
    char target[WP_RING_TARGET_SIZE];
    const char *problem = ctl_ring_target_read(channel, typed, target);
    if (problem) {
        fail_msg("\"%s\" %s", typed, problem);
    }
    assert_string_equal(target, expected);
}

static void refused(Wp__RingChannel channel, const char *typed, const char *reason)
{
    char target[WP_RING_TARGET_SIZE] = "";
    const char *problem = ctl_ring_target_read(channel, typed, target);
    if (!problem || !strstr(problem, reason)) {
        fail_msg("\"%s\" gave \"%s\"", typed, problem ? problem : target);
    }
    assert_string_equal(target, "");
}

TEST(test_punctuation_is_dropped)
{
    accepted(WP_RING_CALL, " +44 7700 900123 ", "+447700900123");
    accepted(WP_RING_CALL, "(020) 7946-0018", "02079460018");
    accepted(WP_RING_CALL, "(+44) 7700 900123", "+447700900123");
    accepted(WP_RING_CALL, "+1 (555) 010-4477", "+15550104477");
    accepted(WP_RING_CALL, "01.23.45.67.89", "0123456789");
    accepted(WP_RING_CALL, "TEL:+44-20-7946-0018", "+442079460018");
    accepted(WP_RING_CALL, "+44 (0)20 7946 0018", "+442079460018");
    accepted(WP_RING_CALL, "ext. 4151", "4151");
    accepted(WP_RING_CALL, "'0201", "0201");
    accepted(WP_RING_CALL, "\u200e+44\u00a020\u202f7946\u20110018", "+442079460018");
}

TEST(test_what_might_ring_another_telephone_is_refused)
{
    static const char *const examples[][2] = {{"020 7946 0018 x12", "extension"},
        {"tel:+442079460018;ext=12", "extension"}, {"0044 (020) 7946 0018", "0 in brackets"},
        {"4711/4712", "several"}, {"4711, 4712", "several"}, {"4711\n4712", "several"},
        {"+44 20 +44 21", "several"}, {"07700 900123 07700 900124", "too many"},
        {"4.47701E+11", "spreadsheet"}, {"4,47701e+11", "spreadsheet"}, {"4711.50", "decimal"},
        {"-7922", "not a telephone"}, {"0800 FLOWERS", "not a telephone"},
        {"4711 or 4712", "not a telephone"}, {"4711 (2)", "not a telephone"}, {"*4711#", "not a telephone"},
        {"", "not a telephone"}, {"+", "not a telephone"}, {"\xff", "not a telephone"},
        {"+020 7946", "country code"}, {"++44", "several"}};
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        refused(WP_RING_CALL, examples[i][0], examples[i][1]);
    }
}

TEST(test_a_text_target_has_a_number_or_an_id)
{
    accepted(WP_RING_TEXT, "SMS: +44 7700 900123", "sms:+447700900123");
    accepted(WP_RING_TEXT, "sms:07700\u00a0900123", "sms:07700900123");
    accepted(WP_RING_TEXT, "pager:12-34", "pager:12-34");
    accepted(WP_RING_TEXT, "pager:Ward.4@icu", "pager:Ward.4@icu");
    accepted(WP_RING_TEXT, "sms:+44 (0)7700 900123", "sms:+447700900123");
    refused(WP_RING_TEXT, "sms:4.47701E+11", "spreadsheet");
    refused(WP_RING_TEXT, "pager:4711.0", "decimal");
    refused(WP_RING_TEXT, "pager:4711/4712", "several");
    refused(WP_RING_TEXT, "pager:4711,4712", "ROUTE:TARGET");
    refused(WP_RING_TEXT, "4711", "ROUTE:TARGET");
    refused(WP_RING_TEXT, "pager:", "ROUTE:TARGET");
}

TEST(test_every_outcome_has_advice)
{
    const struct wp_ring_outcome *outcome;
    for (int i = WP_RING(RING_STARTED); (outcome = wp_ring_outcome_find(i)); i++) {
        const struct ctl_ring_advice *advice = ctl_ring_advice_find(outcome->word, "status-500");
        assert_string_equal(advice->word, outcome->word);
        assert_int_equal(advice->status == CTL_OK, outcome->is_success);
        assert_int_equal(advice->next_step[0] == '\0', outcome->is_success);
    }
    assert_string_equal(ctl_ring_advice_find("ring-unavailable", "not-allowed")->word, "not-allowed");
    assert_string_equal(ctl_ring_advice_find("ring-unavailable", "password")->cause, "password");
}
