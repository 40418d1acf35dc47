/* The rates that follow from a lag, and the pacer that keeps to them. */
#include "node/throttle.h"
#include "tests/support/test.h"

#define MIB (UINT64_C(1) << 20)

TEST(rates_fall_with_the_square_of_the_lag)
{
    struct wp_throttle_rates rates = wp_throttle_rates(0, 0, 4);
    assert_int_equal(rates.routine_bytes_per_s + rates.urgent_bytes_per_s + rates.team_submits_per_s, 0);
    rates = wp_throttle_rates(50, 10, 4);
    assert_int_equal(rates.routine_bytes_per_s, 2 * MIB);
    assert_int_equal(rates.urgent_bytes_per_s, 0);
    assert_int_equal(rates.team_submits_per_s, 400);
    rates = wp_throttle_rates(75, 0, 4);
    assert_int_equal(rates.urgent_bytes_per_s, 2 * MIB);
    assert_int_equal(rates.team_submits_per_s, 0);
}

TEST(no_lag_stops_traffic)
{
    struct wp_throttle_rates rates = wp_throttle_rates(UINT32_MAX, UINT32_MAX, UINT32_MAX);
    assert_int_equal(rates.routine_bytes_per_s, 64 * 1024);
    assert_int_equal(rates.urgent_bytes_per_s, 64 * 1024);
    assert_int_equal(rates.team_submits_per_s, 4);
}

TEST(a_pacer_keeps_its_rate_when_asked_every_tick)
{
    struct wp_pacer pacer = {0};
    unsigned sent = 0;
    for (uint64_t now_ms = 1000; now_ms <= 11000; now_ms += 20) {
        wp_pacer_set(&pacer, 700000, now_ms);
        for (; wp_pacer_open(&pacer, now_ms); sent++) {
            wp_pacer_charge(&pacer, 700, now_ms);
        }
    }
    assert_in_range(sent, 10000, 10030);
}

TEST(a_pacer_opens_again_whatever_it_was_charged)
{
    struct wp_pacer pacer = {0};
    wp_pacer_set(&pacer, 1, 1000);
    wp_pacer_charge(&pacer, UINT32_MAX, 1000);
    wp_pacer_charge(&pacer, UINT32_MAX, 1000);
    assert_false(wp_pacer_open(&pacer, 1000 + WP_THROTTLE_PAUSE_MS_MAX - 1));
    assert_true(wp_pacer_open(&pacer, 1000 + WP_THROTTLE_PAUSE_MS_MAX));
    assert_int_equal(wp_pacer_rate(&pacer, 1000 + WP_THROTTLE_VALID_MS - 1), 1);
    assert_int_equal(wp_pacer_rate(&pacer, 1000 + WP_THROTTLE_VALID_MS), 0);
}
