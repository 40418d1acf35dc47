/* A router whose store lags tells its gateways to slow down, and sleeps only for one that cannot. */
#include "tests/unit/router/router_fixture.h"

#include "base/clock.h"
#include "node/throttle.h"
#include "tests/support/test.h"

static uint32_t lag, gateway_level; /* Atomic. */

uint32_t __wrap_wp_store_lag(struct wp_store *store);
uint32_t __wrap_wp_store_lag(struct wp_store *store)
{
    (void)store;
    return __atomic_load_n(&lag, __ATOMIC_RELAXED);
}

uint32_t __wrap_wp_link_level_max(const struct wp_link *link);
uint32_t __wrap_wp_link_level_max(const struct wp_link *link)
{
    (void)link;
    return __atomic_load_n(&gateway_level, __ATOMIC_RELAXED);
}

static bool brake_on; /* Atomic. */

void __wrap_wp_store_brake_set(struct wp_store *store, bool on);
void __wrap_wp_store_brake_set(struct wp_store *store, bool on)
{
    (void)store;
    __atomic_store_n(&brake_on, on, __ATOMIC_RELAXED);
}

static struct router router;
static struct gateway gateway;

static int set_up(void **state)
{
    (void)state;
    lag = 0;
    brake_on = true;
    gateway_level = WP_THROTTLE_LEVEL;
    router_init(&router);
    router.shard_count = router.reactor_count = 1;
    router.feature_level = 2; /* The throttle does not wait for the upgrade. */
    router_up(&router);
    gateway_up(&gateway, &router);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gateway_down(&gateway);
    router_down(&router);
    router_fini(&router);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static void brake_await(bool on)
{
    for (int tries = 0; __atomic_load_n(&brake_on, __ATOMIC_RELAXED) != on; tries++) {
        assert_true(tries < 1000);
        wp_clock_sleep_ms(10);
    }
}

TEST(a_rate_is_repeated_until_the_lag_ends)
{
    brake_await(false);
    __atomic_store_n(&lag, 50, __ATOMIC_RELAXED);
    uint64_t rate = wp_throttle_rates(50, 0, 1).routine_bytes_per_s;
    assert_int_equal(gateway_next(&gateway, WP_FRAME_THROTTLE)->number, rate);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_THROTTLE)->number, rate);
    __atomic_store_n(&lag, 0, __ATOMIC_RELAXED);
    for (int repeats = 0; gateway_next(&gateway, WP_FRAME_THROTTLE)->number != 0; repeats++) {
        assert_true(repeats < 100);
    }
    gateway_quiet(&gateway, WP_FRAME_THROTTLE, 2 * WP_THROTTLE_REPEAT_MS);
}

TEST(an_old_gateway_gets_no_rate_and_keeps_the_brake_on)
{
    brake_await(false);
    __atomic_store_n(&gateway_level, WP_THROTTLE_LEVEL - 1, __ATOMIC_RELAXED);
    brake_await(true);
    __atomic_store_n(&lag, 50, __ATOMIC_RELAXED);
    gateway_quiet(&gateway, WP_FRAME_THROTTLE, 2 * WP_THROTTLE_REPEAT_MS);
    __atomic_store_n(&gateway_level, WP_THROTTLE_LEVEL, __ATOMIC_RELAXED);
    assert_true(gateway_next(&gateway, WP_FRAME_THROTTLE)->number > 0);
    brake_await(false);
}
