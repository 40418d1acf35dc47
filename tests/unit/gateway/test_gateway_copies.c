/* The copies of one PUBLISH to a team: its device hears one answer, when the last of them has one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/error.h"
#include "gateway/upstream/copies.h"

/* What the device is told after these answers; 1: nothing yet. */
static int whole(const int *errors, size_t given, uint32_t count)
{
    struct wp_copies copies = {0};
    int told = 1;
    assert_int_equal(wp_copies_begin(&copies, 7, count, 1, 0), WP_OK);
    for (size_t i = 0; i < given; i++) {
        struct wp_submit_answer answer = {.publish = 7, .error = errors[i], .accepted_ms = 100 - i};
        assert_int_equal(told, 1);
        if (wp_copies_answered(&copies, &answer)) {
            told = answer.error;
            assert_int_equal(answer.accepted_ms, 100);
        }
    }
    wp_copies_fini(&copies);
    return told;
}

static void test_the_last_answer_counts_for_all(void **state)
{
    (void)state;
    static const struct {
        int errors[3];
        size_t given;
        int told;
    } rows[] = {
        {{WP_OK, WP_OK}, 2, 1}, {{WP_OK, WP_OK, WP_OK}, 3, WP_OK},
        {{WP_E_BODY_TOO_LARGE, WP_OK, WP_OK}, 3, WP_E_BODY_TOO_LARGE},
        {{WP_E_ID_IN_FUTURE, WP_OK, WP_OK}, 3, WP_E_UNAVAILABLE},
        {{WP_E_ID_IN_FUTURE, WP_E_ID_IN_FUTURE, WP_E_ID_IN_FUTURE}, 3, WP_E_ID_IN_FUTURE},
        {{WP_OK, WP_E_UNAVAILABLE, WP_OK}, 3, WP_E_UNAVAILABLE},
        {{WP_OK, WP_OK, WP_E_DISK_RESERVE}, 3, WP_E_UNAVAILABLE}, /* others have it */
        {{WP_E_DISK_RESERVE, WP_E_DISK_RESERVE, WP_E_DISK_RESERVE}, 3, WP_E_DISK_RESERVE},
        {{WP_E_STALE_EPOCH}, 1, WP_E_STALE_EPOCH}, /* the connection ends at once */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(whole(rows[i].errors, rows[i].given, 3), rows[i].told);
    }
}

static void test_others_are_told_as_they_come(void **state)
{
    (void)state;
    struct wp_copies copies = {0};
    for (uint64_t publish = 1; publish <= 9; publish++) {
        assert_int_equal(wp_copies_begin(&copies, publish, 2, 1, 0), WP_OK);
    }
    struct wp_submit_answer answer = {.publish = 10, .error = WP_E_MAILBOX_FULL};
    assert_true(wp_copies_answered(&copies, &answer)); /* to one person */
    assert_int_equal(answer.error, WP_E_MAILBOX_FULL);
    for (int round = 0; round < 2; round++) {
        for (uint64_t publish = 1; publish <= 9; publish++) {
            answer = (struct wp_submit_answer){.publish = publish};
            assert_int_equal(wp_copies_answered(&copies, &answer), round);
        }
    }
    assert_int_equal(copies.count, 0);
    wp_copies_fini(&copies);
}

/* As gateway/submits_order.c makes it. */
static uint32_t line_of(uint32_t team, Wp__Lane lane)
{
    return team * 4 + lane;
}

/* One at a time for each team and lane. What takes too long is waited for once. */
static void test_the_next_to_a_team_waits(void **state)
{
    (void)state;
    struct wp_copies copies = {0};
    struct wp_submit_answer answer = {.publish = 1};
    uint32_t line = line_of(1, WP__LANE__STAT);
    assert_true(wp_copies_may_go(&copies, 1, line, 5000));
    assert_true(wp_copies_may_go(&copies, 1, line, 5000));               /* asked again */
    assert_int_equal(wp_copies_begin(&copies, 1, 2, line, 5000), WP_OK); /* it has two members */
    assert_false(wp_copies_may_go(&copies, 2, line, 5000));
    assert_true(wp_copies_may_go(&copies, 9, line_of(1, WP__LANE__URGENT), 5000));
    assert_false(wp_copies_answered(&copies, &answer));
    assert_false(wp_copies_may_go(&copies, 2, line, 4999 + WP_COPIES_WAIT_MS));
    assert_true(wp_copies_answered(&copies, &answer));
    assert_true(wp_copies_may_go(&copies, 2, line, 6000));
    assert_false(wp_copies_may_go(&copies, 3, line, 5999 + WP_COPIES_WAIT_MS));
    assert_true(wp_copies_may_go(&copies, 3, line, 6000 + WP_COPIES_WAIT_MS));
    assert_true(wp_copies_may_go(&copies, 4, line, 6000 + WP_COPIES_WAIT_MS));
    wp_copies_fini(&copies);
}

/* One that was under way when the first answer came is waited for, and waits itself for what was before it. */
static void test_what_was_under_way_keeps_its_place(void **state)
{
    (void)state;
    struct wp_copies copies = {0};
    struct wp_submit_answer answer = {.publish = 1};
    uint32_t line = line_of(1, WP__LANE__STAT);
    assert_true(wp_copies_may_go(&copies, 1, line, 5000));
    assert_int_equal(wp_copies_begin(&copies, 2, 1, line, 5000), WP_OK);
    assert_false(wp_copies_may_go(&copies, 3, line, 5000));
    assert_false(wp_copies_may_go(&copies, 2, line, 5000));
    assert_true(wp_copies_answered(&copies, &answer));
    assert_true(wp_copies_may_go(&copies, 2, line, 5000));
    assert_false(wp_copies_may_go(&copies, 3, line, 5000));
    wp_copies_fini(&copies);
}

/* Few at a time of all teams, which STAT need not mind, nor anybody when these few take long. */
static void test_other_teams_hold_back_little(void **state)
{
    (void)state;
    struct wp_copies copies = {0};
    for (uint32_t i = 1; i <= WP_COPIES_OPEN_MAX; i++) {
        assert_true(wp_copies_may_go(&copies, i, line_of(i, WP__LANE__ROUTINE), 5000));
    }
    assert_false(wp_copies_may_go(&copies, 20, line_of(20, WP__LANE__URGENT), 4999 + WP_COPIES_CROWD_MS));
    assert_true(wp_copies_may_go(&copies, 21, line_of(21, WP__LANE__STAT), 5000));
    assert_true(wp_copies_may_go(&copies, 20, line_of(20, WP__LANE__URGENT), 5000 + WP_COPIES_CROWD_MS));
    wp_copies_fini(&copies);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_last_answer_counts_for_all),
        cmocka_unit_test(test_others_are_told_as_they_come),
        cmocka_unit_test(test_the_next_to_a_team_waits),
        cmocka_unit_test(test_what_was_under_way_keeps_its_place),
        cmocka_unit_test(test_other_teams_hold_back_little),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
