/* A router whose store lags tells its gateways to slow down, instead of sleeping. */
#include "tests/unit/router/router_fixture.h"

#include "node/throttle.h"
#include "tests/support/test.h"

static uint32_t lag; /* Atomic. */

uint32_t __wrap_wp_store_lag(struct wp_store *store);
uint32_t __wrap_wp_store_lag(struct wp_store *store)
{
    (void)store;
    return __atomic_load_n(&lag, __ATOMIC_RELAXED);
}

static struct router router;
static struct gateway gateway;

static int set_up(void **state)
{
    (void)state;
    lag = 0;
    router_init(&router);
    router.shard_count = router.reactor_count = 1;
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

TEST(a_rate_is_repeated_until_the_lag_ends)
{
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
