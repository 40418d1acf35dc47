/* What is small waits for company when something left a moment ago, and only then, and not for long. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "node/pace.h"

#define TRIES 200

struct round {
    uv_loop_t loop;
    struct wp_pace *pace;
    uint64_t due_us;
    bool held_when_due;
};

static void due(void *context)
{
    struct round *round = context;
    round->due_us = wp_clock_mono_us();
    round->held_when_due = wp_pace_holds(round->pace);
}

static void round_begin(struct round *round)
{
    *round = (struct round){0};
    uv_loop_init(&round->loop);
    assert_int_equal(wp_pace_create(&round->loop, due, round, &round->pace), 0);
    assert_false(wp_pace_holds(round->pace));
    wp_pace_left(round->pace);
    assert_false(wp_pace_holds(round->pace)); /* what is ready in one turn leaves together */
    uv_run(&round->loop, UV_RUN_NOWAIT);
}

static void round_end(struct round *round)
{
    wp_pace_destroy(&round->pace);
    uv_run(&round->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&round->loop), 0);
}

/* The thread may have to wait for a core between two turns, so only one of many rounds has to see it. */
static void what_comes_right_after_waits_and_is_told_when_it_may_leave(void **state)
{
    (void)state;
    bool held = false;
    for (int i = 0; i < TRIES && !held; i++) {
        struct round round;
        round_begin(&round);
        held = wp_pace_holds(round.pace);
        if (held) {
            wp_pace_left(round.pace); /* STAT does not wait, and makes the others wait no longer */
            while (round.due_us == 0) {
                uv_run(&round.loop, UV_RUN_ONCE);
            }
            assert_false(round.held_when_due);
        }
        round_end(&round);
    }
    assert_true(held);
}

static void after_a_quiet_moment_nothing_waits(void **state)
{
    (void)state;
    struct round round;
    round_begin(&round);
    uint64_t until_us = wp_clock_mono_us() + 5000;
    while (wp_clock_mono_us() < until_us) {
        continue;
    }
    assert_false(wp_pace_holds(round.pace));
    assert_int_equal(round.due_us, 0);
    round_end(&round);
}

static void the_answer_ends_the_wait(void **state)
{
    (void)state;
    bool held = false;
    for (int i = 0; i < TRIES && !held; i++) {
        struct round round;
        round_begin(&round);
        held = wp_pace_holds(round.pace);
        wp_pace_answered(round.pace);
        assert_false(wp_pace_holds(round.pace));
        wp_pace_left(round.pace);
        assert_false(wp_pace_holds(round.pace)); /* all that waited leaves together */
        round_end(&round);
    }
    assert_true(held);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_comes_right_after_waits_and_is_told_when_it_may_leave),
        cmocka_unit_test(the_answer_ends_the_wait), cmocka_unit_test(after_a_quiet_moment_nothing_waits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
