/* When a bridge counts as missing, with fake time. */
#include <stdio.h>

#include "cluster/meta/bridges.h"
#include "tests/support/test.h"

enum report { NOTHING, OFFLINE, ONLINE, PARTLY };

static struct wp_bridges bridges;
static uint64_t now_ms;

/* Returns for how many of these seconds the bridge was missing. It also has devices that it never uses. */
static uint32_t pass(uint32_t seconds, enum report report, enum wp_bridge_coverage coverage)
{
    uint32_t missing = 0;
    for (uint32_t i = 0; i < seconds; i++) {
        now_ms += 1000;
        if (report != NOTHING) {
            wp_bridges_note(&bridges, "bridge-1", report >= ONLINE, "", now_ms);
            wp_bridges_note(&bridges, "bridge-1", false, report == PARTLY ? "lab" : "", now_ms);
        }
        missing += wp_bridges_tick(&bridges, coverage, now_ms);
    }
    return missing;
}

static int router_start(void **state)
{
    (void)state;
    bridges.count = 0;
    return 0;
}

TEST_FIXTURE(router_start, NULL);

TEST(test_a_restart_is_no_alarm_but_a_longer_absence_is)
{
    assert_int_equal(pass(60, ONLINE, WP_COVERAGE_ALL), 0);
    assert_int_equal(pass(29, OFFLINE, WP_COVERAGE_ALL), 0);
    assert_int_equal(pass(1, ONLINE, WP_COVERAGE_ALL), 0);
    assert_int_equal(pass(30, OFFLINE, WP_COVERAGE_ALL), 1);
    assert_int_equal(pass(1, ONLINE, WP_COVERAGE_ALL), 0);
}

TEST(test_a_connected_bridge_that_lacks_a_login_is_an_alarm)
{
    assert_int_equal(pass(29, PARTLY, WP_COVERAGE_ALL), 0);
    assert_int_equal(pass(10, ONLINE, WP_COVERAGE_ALL), 0);
    assert_int_equal(pass(60, PARTLY, WP_COVERAGE_LED), 0);
    assert_int_equal(pass(31, PARTLY, WP_COVERAGE_ALL), 1);
    assert_int_equal(pass(60, ONLINE, WP_COVERAGE_LED), 60);
    assert_int_equal(pass(60, ONLINE, WP_COVERAGE_ALL), 5);
}

TEST(test_the_alarm_outlasts_an_election_and_ends_with_the_devices)
{
    assert_int_equal(pass(31, OFFLINE, WP_COVERAGE_ALL), 1);
    assert_int_equal(pass(4, NOTHING, WP_COVERAGE_ALL), 4);
    assert_int_equal(pass(60, NOTHING, WP_COVERAGE_LED), 60);
    assert_int_equal(pass(5, OFFLINE, WP_COVERAGE_ALL), 5);
    pass(6, NOTHING, WP_COVERAGE_ALL);
    assert_int_equal(bridges.count, 0);
}

TEST(test_a_bridge_is_not_blamed_for_shards_that_do_not_report)
{
    pass(1, ONLINE, WP_COVERAGE_ALL);
    assert_int_equal(pass(60, OFFLINE, WP_COVERAGE_LED), 0);
    assert_int_equal(bridges.rows[0].state, WP_BRIDGE_UNKNOWN);
    assert_int_equal(pass(31, OFFLINE, WP_COVERAGE_ALL), 1);
}

TEST(test_the_list_is_sorted_and_bounded)
{
    for (unsigned i = 99; i >= 10; i--) {
        char name[16];
        (void)snprintf(name, sizeof name, "b%u", i);
        wp_bridges_note(&bridges, name, true, "", now_ms);
    }
    assert_int_equal(bridges.count, WP_BRIDGES_MAX);
    assert_string_equal(bridges.rows[WP_BRIDGES_MAX - 1].name, "b99");
}
