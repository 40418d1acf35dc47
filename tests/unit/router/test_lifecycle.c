/* The manual's table of a STAT's transitions is the one that the code uses. */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "router/page/lifecycle.h"
#include "tests/support/test.h"

static void words_print(FILE *out, const char *const *words, unsigned bits)
{
    fputs(bits ? " " : "", out);
    for (unsigned i = 0; bits >> i; i++) {
        if (bits >> i & 1) {
            fprintf(out, "%s%s", words[i], bits >> i > 1 ? ", " : "");
        }
    }
    fputs(" |", out);
}

TEST(the_manual_has_the_same_table)
{
    static const char *const states[] = {[WP_PAGE_WAITING] = "waiting",
        [WP_PAGE_ESCALATING] = "escalating",
        [WP_PAGE_UNANSWERED] = "unanswered",
        [WP_PAGE_ROUTING] = "routing",
        [WP_PAGE_UNOPENED] = "unopened",
        [WP_PAGE_ROUTED] = "routed",
        [WP_PAGE_RETURNED] = "returned",
        [WP_PAGE_SETTLED] = "settled",
        [WP_PAGE_CLOSED] = "closed",
        [WP_PAGE_COVERED] = "covered",
        [WP_PAGE_ACKNOWLEDGED] = "acknowledged",
        [WP_PAGE_RECALLED] = "recalled"};
    static const char *const events[WP_WHEN_NOTHING] = {[WP_WHEN_DEADLINE] = "the deadline passes",
        [WP_WHEN_VACANCY] = "nobody can answer",
        [WP_WHEN_CHAIN_END] = "no cover is left",
        [WP_WHEN_EVICTION] = "a full shard drops its trace",
        [WP_WHEN_DELIVERY] = "a delivery counts",
        [WP_WHEN_QUEUED] = "it is opened, or need not be",
        [WP_WHEN_STORED] = "it goes no further, and is not opened",
        [WP_WHEN_OWNER] = "it turns out to correct a page that somebody has seen",
        [WP_WHEN_COVER_ANSWER] = "a cover acknowledges",
        [WP_WHEN_RECIPIENT_ANSWER] = "a recipient acknowledges",
        [WP_WHEN_CLOSE] = "an operator or its sender closes it",
        [WP_WHEN_RECALL] = "its sender takes it back"};
    static const char *const actions[] = {
        "raises the alarm", "tells the next cover", "tells the last resort", "tells everybody"};
    static char table[4096], manual[65536];
    FILE *out = fmemopen(table, sizeof table, "w");
    fputs("| In the state | When | It becomes | And the cluster |\n|---|---|---|---|\n", out);
    for (const struct wp_page_transition *row = wp_page_transitions; row->from; row++) {
        fputs("|", out);
        words_print(out, states, row->from);
        words_print(out, events, 1U << row->trigger);
        words_print(out, states, 1U << row->to);
        words_print(out, actions, row->actions);
        fputs("\n", out);
    }
    fputs("\n", out);
    fclose(out);
    FILE *page = fopen(WP_PAGING_MANUAL, "r");
    assert_non_null(page);
    assert_in_range(fread(manual, 1, sizeof manual - 1, page), 1, sizeof manual - 2);
    fclose(page);
    if (!strstr(manual, table)) {
        fputs(table, stderr);
        fail_msg("%s lacks the table above", WP_PAGING_MANUAL);
    }
}

TEST(only_a_person_an_operator_or_a_delivery_ends_a_stat)
{
    for (const struct wp_page_transition *row = wp_page_transitions; row->from; row++) {
        const unsigned below_stat = 1U << WP_PAGE_ROUTING | 1U << WP_PAGE_UNOPENED | 1U << WP_PAGE_ROUTED;
        if (!(row->from & ~below_stat)) {
            assert_false(row->actions & WP_ACTION_ALARM);
            continue;
        }
        bool ends = row->trigger == WP_WHEN_DELIVERY || row->trigger == WP_WHEN_CLOSE ||
                    row->trigger == WP_WHEN_RECALL || row->trigger == WP_WHEN_COVER_ANSWER ||
                    row->trigger == WP_WHEN_RECIPIENT_ANSWER;
        assert_int_equal(!wp_page_open(row->to), ends);
        assert_int_equal((row->actions & WP_ACTION_ANNOUNCE) != 0, ends);
        assert_true(ends || !(row->from >> WP_PAGE_WAITING & 1) || row->actions & WP_ACTION_ALARM);
    }
}
