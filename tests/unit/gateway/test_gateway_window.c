/* The routine window in fake time, against a cluster that commits at a fixed rate after a fixed delay. */
#include "gateway/upstream/window.h"
#include "node/throttle.h"
#include "tests/support/test.h"

#define ROUNDS 60U

static struct wp_window window;
static uint64_t now_ms;

static int set_up(void **state)
{
    (void)state;
    wp_window_init(&window);
    now_ms = 10 * (uint64_t)WP_WINDOW_READY_MS;
    return 0;
}

TEST_FIXTURE(set_up, NULL);

/* One message meets an idle cluster, and then a sender keeps the window full. Returns the final window. */
static uint32_t saturate(uint64_t idle_delay_ms, uint32_t commits_per_ms)
{
    wp_window_answered(&window, idle_delay_ms, 1, now_ms);
    for (unsigned round = 0; round < ROUNDS; round++) {
        uint32_t limit = wp_window_limit(&window, now_ms);
        for (uint32_t i = 0; i < limit; i++) {
            wp_window_answered(&window, idle_delay_ms + limit / commits_per_ms, limit, now_ms);
        }
    }
    return wp_window_limit(&window, now_ms);
}

static void ready_enter(void)
{
    wp_window_stat_seen(&window, now_ms - WP_CALM_MS);
}

TEST(the_mode_follows_the_last_stat)
{
    assert_int_equal(wp_window_mode(&window, 0), WP_WINDOW_BULK);
    wp_window_stat_seen(&window, now_ms);
    assert_int_equal(wp_window_mode(&window, now_ms + WP_CALM_MS - 1), WP_WINDOW_CALM);
    assert_int_equal(wp_window_mode(&window, now_ms + WP_CALM_MS), WP_WINDOW_READY);
    assert_int_equal(wp_window_mode(&window, now_ms + WP_WINDOW_READY_MS - 1), WP_WINDOW_READY);
    assert_int_equal(wp_window_mode(&window, now_ms + WP_WINDOW_READY_MS), WP_WINDOW_BULK);
}

/* The targets allow 52, 9 and 2 ms of queuing here. */
TEST(each_mode_settles_at_its_delay)
{
    assert_in_range(saturate(2, 40), 39 * 40, 60 * 40);
    ready_enter();
    assert_in_range(saturate(2, 40), 7 * 40, 12 * 40);
    wp_window_stat_seen(&window, now_ms);
    assert_in_range(saturate(2, 40), 2 * 40, 4 * 40);
}

TEST(an_overloaded_cluster_still_gets_routine_messages)
{
    wp_window_stat_seen(&window, now_ms);
    assert_int_equal(saturate(1, 1), 16);
}

TEST(a_slow_disk_does_not_close_the_window)
{
    ready_enter();
    assert_in_range(saturate(30, 40), 27 * 40, 43 * 40);
}

TEST(a_delay_that_is_no_longer_reached_is_forgotten)
{
    ready_enter();
    wp_window_answered(&window, 1, 1, now_ms);
    for (unsigned period = 0; period < 2; period++) {
        assert_int_equal(saturate(30, 40), 64);
        now_ms += WP_WINDOW_BASE_PERIOD_MS;
        ready_enter();
    }
    assert_in_range(saturate(30, 40), 27 * 40, 43 * 40);
}

TEST(an_unused_window_does_not_grow)
{
    ready_enter();
    uint32_t before = wp_window_limit(&window, now_ms);
    for (unsigned i = 0; i < 100 * before; i++) {
        wp_window_answered(&window, 1, 3, now_ms);
    }
    assert_int_equal(wp_window_limit(&window, now_ms), before);
}

TEST(one_slow_shard_in_four_does_not_close_the_window)
{
    static const uint64_t delays_ms[] = {1, 1, 1, 900};
    ready_enter();
    uint32_t before = wp_window_limit(&window, now_ms);
    for (unsigned i = 0; i < 4 * before; i++) {
        wp_window_answered(&window, delays_ms[i % 4], wp_window_limit(&window, now_ms), now_ms);
    }
    assert_true(wp_window_limit(&window, now_ms) > before);
}
