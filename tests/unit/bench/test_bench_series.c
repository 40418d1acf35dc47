/* A series keeps the whole run in a bounded number of points: nothing that was counted is lost when they are
 * joined. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "bench/series.h"

static void test_long_runs_fit(void **state)
{
    static struct wp_bench_series series;
    (void)state;
    uint64_t accepted = 0;
    for (uint32_t second = 1; second <= 10000; second++) {
        struct wp_bench_point point = {
            .at_s = second, .accepted = second % 7, .p99_us = second == 4321 ? 99 : 1};
        accepted += point.accepted;
        wp_bench_series_add(&series, &point);
        assert_in_range(series.count, 1, WP_BENCH_POINTS_MAX);
        assert_true(series.points[series.count - 1].at_s == second);
    }
    uint64_t kept = 0, worst_us = 0;
    for (uint32_t i = 0; i < series.count; i++) {
        kept += series.points[i].accepted;
        worst_us = series.points[i].p99_us > worst_us ? series.points[i].p99_us : worst_us;
        assert_true(i == 0 || series.points[i].at_s > series.points[i - 1].at_s);
    }
    assert_int_equal(kept, accepted);
    assert_int_equal(worst_us, 99);
    assert_in_range(series.count, WP_BENCH_POINTS_MAX / 2, WP_BENCH_POINTS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_long_runs_fit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
