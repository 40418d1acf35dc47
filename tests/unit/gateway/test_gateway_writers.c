/* The threads that help with many writes. With real sockets, also full ones: tests/e2e/test_team.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sched.h>

#include "base/clock.h"
#include "base/error.h"
#include "gateway/edge/writers.h"

#define ITEMS 203u
#define ROUNDS 400u
#define WAIT_US 20000000u

static void count_up(void *const *items, uint32_t count)
{
    sched_yield(); /* so that others take some */
    for (uint32_t i = 0; i < count; i++) {
        ++*(uint32_t *)items[i];
    }
}

static void test_each_item_is_written_once_when_the_run_returns(void **state)
{
    (void)state;
    for (uint32_t threads = 0; threads <= WP_WRITERS_MAX; threads++) {
        struct wp_writers *writers;
        assert_int_equal(wp_writers_create(threads, &writers), WP_OK);
        for (uint32_t round = 0; round < ROUNDS; round++) {
            uint32_t times[ITEMS] = {0}, count = round % (ITEMS + 1);
            void *items[ITEMS];
            for (uint32_t i = 0; i < ITEMS; i++) {
                items[i] = &times[i];
            }
            wp_writers_run(writers, count_up, items, count);
            for (uint32_t i = ITEMS; i-- > 0;) {
                assert_int_equal(times[i], i < count);
            }
        }
        wp_writers_destroy(&writers);
        assert_null(writers);
    }
}

struct meeting {
    uint32_t come;
    uint64_t until_us;
};

static void meet(void *const *items, uint32_t count)
{
    struct meeting *meeting = items[count - 1];
    __atomic_add_fetch(&meeting->come, 1, __ATOMIC_RELAXED);
    while (__atomic_load_n(&meeting->come, __ATOMIC_RELAXED) <= WP_WRITERS_MAX &&
           wp_clock_mono_us() < meeting->until_us) {
        sched_yield();
    }
}

static void test_all_threads_write_at_once(void **state)
{
    (void)state;
    struct meeting meeting = {.until_us = wp_clock_mono_us() + WAIT_US};
    struct wp_writers *writers;
    void *items[ITEMS];
    for (uint32_t i = 0; i < ITEMS; i++) {
        items[i] = &meeting;
    }
    assert_int_equal(wp_writers_create(WP_WRITERS_MAX, &writers), WP_OK);
    wp_writers_run(writers, meet, items, ITEMS);
    assert_true(wp_clock_mono_us() < meeting.until_us);
    wp_writers_destroy(&writers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_item_is_written_once_when_the_run_returns),
        cmocka_unit_test(test_all_threads_write_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
