/* Since when a device is without the cluster, also when its machine slept meanwhile. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/device/lease.h"

#define HOUR_MS 3600000u

static void lease_begins_with_the_last_moment_online(void **state)
{
    (void)state;
    struct wp_lease lease;
    wp_lease_begin(&lease, 5 * HOUR_MS, 2 * HOUR_MS);
    wp_lease_tick(&lease, 6 * HOUR_MS, 3 * HOUR_MS, true);
    assert_int_equal(lease.heard_ms, 6 * HOUR_MS);
    wp_lease_tick(&lease, 7 * HOUR_MS, 4 * HOUR_MS, false);
    assert_int_equal(lease.heard_ms, 6 * HOUR_MS);
}

/* Who finds a laptop asleep and takes it away from the network finds a connection that only looks alive. */
static void sleep_counts_as_offline(void **state)
{
    (void)state;
    struct wp_lease lease;
    uint64_t boot_ms = 5 * HOUR_MS, mono_ms = 5 * HOUR_MS, heard_ms = boot_ms;
    wp_lease_begin(&lease, boot_ms, mono_ms);
    boot_ms += 9 * HOUR_MS;
    assert_true(wp_lease_tick(&lease, boot_ms, mono_ms, true));
    assert_int_equal(lease.heard_ms, heard_ms);
    assert_false(wp_lease_tick(&lease, boot_ms + 1000, mono_ms + 1000, true));
    assert_int_equal(lease.heard_ms, heard_ms);
    wp_lease_tick(&lease, boot_ms + WP_LEASE_PROVE_MS, mono_ms + WP_LEASE_PROVE_MS, true); /* it is alive */
    assert_int_equal(lease.heard_ms, boot_ms + WP_LEASE_PROVE_MS);
}

/* A machine that is awake for seconds at a time connects anew each time. */
static void new_connection_proves_itself_at_once(void **state)
{
    (void)state;
    struct wp_lease lease;
    uint64_t boot_ms = 5 * HOUR_MS, mono_ms = 5 * HOUR_MS;
    wp_lease_begin(&lease, boot_ms, mono_ms);
    boot_ms += 7 * HOUR_MS;
    wp_lease_tick(&lease, boot_ms, mono_ms, false);
    wp_lease_heard(&lease, boot_ms);
    assert_int_equal(lease.heard_ms, boot_ms);
    wp_lease_tick(&lease, boot_ms + 5000, mono_ms + 5000, true);
    assert_int_equal(lease.heard_ms, boot_ms + 5000);
}

/* Between the looks at the two clocks a millisecond may begin. */
static void machine_that_never_slept_did_not_wake_up(void **state)
{
    (void)state;
    struct wp_lease lease;
    wp_lease_begin(&lease, HOUR_MS, HOUR_MS);
    wp_lease_tick(&lease, HOUR_MS + 10, HOUR_MS + 11, true);
    assert_int_equal(lease.heard_ms, HOUR_MS + 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lease_begins_with_the_last_moment_online),
        cmocka_unit_test(sleep_counts_as_offline),
        cmocka_unit_test(new_connection_proves_itself_at_once),
        cmocka_unit_test(machine_that_never_slept_did_not_wake_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
