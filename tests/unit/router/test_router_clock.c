/* A router leads nothing before it knows the clocks of the others; but it must not wait for routers that may
 * never come back while a group has its majority. Leader time goes on evenly whatever happens to our clock.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/error.h"
#include "cluster/meta/time_correction.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/report.h"
#include "router/state/machine_inner.h"

#define NODES 4u
#define START_MS UINT64_C(1700000000000)
#define DAY_MS (24 * 3600 * 1000)
#define HOUR_MS (3600 * 1000)

static uint64_t boot_ms;
static int64_t wall_ahead_ms; /* of START_MS and the boot clock */

uint64_t __wrap_wp_clock_boot_ms(void);
uint64_t __wrap_wp_clock_boot_ms(void)
{
    return boot_ms;
}

uint64_t __wrap_wp_clock_wall_ms(void);
uint64_t __wrap_wp_clock_wall_ms(void)
{
    return START_MS + boot_ms + (uint64_t)wall_ahead_ms;
}

static void test_two_of_four_may_lead(void **state)
{
    (void)state;
    static struct node_report reports[WP_ROSTER_NODES_MAX];
    static struct wp_reactor reactor;
    struct wp_roster *roster = wp_roster_create(1);
    assert_non_null(roster);
    roster->replication = 3;
    roster->node_count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        roster->nodes[i].number = i + 1;
    }
    assert_int_equal(wp_services_alloc(reactor.services, false), 0);
    reactor.config.self = 1;
    reactor.roster = roster;
    reactor.reports = reports;
    reactor.mono_ms = 1000;
    assert_false(wp_clock_known(&reactor));
    reactor.mono_ms = 60000; /* alone it waits for ever */
    assert_false(wp_clock_known(&reactor));

    reports[0] = (struct node_report){.node = 2, .at_ms = 60000, .has_offset = true};
    reactor.report_count = 1;
    assert_false(wp_clock_known(&reactor)); /* the others may be about to come */
    reactor.mono_ms = reports[0].at_ms = 62000;
    assert_true(wp_clock_known(&reactor));
    wp_roster_release(&roster);
}

/* A cluster of routers with right clocks, seen by the first. */
struct cluster {
    struct wp_reactor reactor;
    struct reactor_core core;
    struct node_report reports[WP_ROSTER_NODES_MAX];
    struct wp_roster *roster;
};

static void cluster_begin(struct cluster *cluster, uint32_t nodes)
{
    *cluster = (struct cluster){.roster = wp_roster_create(1)};
    assert_non_null(cluster->roster);
    boot_ms = 1000;
    wall_ahead_ms = 0;
    cluster->roster->replication = nodes >= 3 ? 3 : 1;
    cluster->roster->node_count = nodes;
    for (uint32_t i = 0; i < nodes; i++) {
        cluster->roster->nodes[i].number = i + 1;
    }
    assert_int_equal(wp_services_alloc(cluster->reactor.services, false), 0);
    cluster->reactor.core = &cluster->core;
    cluster->reactor.config.self = 1;
    cluster->reactor.roster = cluster->roster;
    cluster->reactor.reports = cluster->reports;
}

/* Time passes; `heard`: the others tell their clocks at its end. What leader time is ahead of the right one.
 */
static int64_t pass(struct cluster *cluster, uint64_t ms, bool heard)
{
    boot_ms += ms;
    cluster->reactor.mono_ms = boot_ms;
    for (uint32_t i = 1; heard && i < cluster->roster->node_count; i++) {
        cluster->reports[i - 1] = (struct node_report){
            .node = i + 1, .at_ms = boot_ms, .has_offset = true, .offset_ms = -wall_ahead_ms};
        cluster->reactor.report_count = i;
    }
    uint64_t time_ms = wp_reactor_time(&cluster->reactor);
    wp_clock_check(&cluster->reactor);
    return (int64_t)(time_ms - START_MS - boot_ms);
}

static void test_a_clock_that_is_set_ahead_moves_nothing(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 3);
    assert_int_equal(pass(&cluster, 1000, true), 0);
    wall_ahead_ms = 2 * DAY_MS;
    assert_int_equal(pass(&cluster, 25, false), 0); /* the last reports said that it was right */
    assert_int_equal(pass(&cluster, 1000, true), 0);
    assert_true(cluster.reactor.clock_off);
    wall_ahead_ms = 0;
    assert_int_equal(pass(&cluster, 25, false), 0);
    assert_int_equal(pass(&cluster, 1000, true), 0);
    assert_false(cluster.reactor.clock_off);
    wp_roster_release(&cluster.roster);
}

static void test_a_wrong_clock_stays_wrong_when_nobody_is_heard(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 3);
    wall_ahead_ms = HOUR_MS;
    assert_int_equal(pass(&cluster, 1000, true), 0);
    assert_int_equal(pass(&cluster, 60000, false), 0);
    assert_true(cluster.reactor.clock_off);
    wp_roster_release(&cluster.roster);
}

/* All routers' clocks are set by so much. What leader time is ahead of the right one. */
static int64_t all_step(struct cluster *cluster, int64_t step_ms)
{
    wall_ahead_ms += step_ms;
    pass(cluster, 25, false);
    for (uint32_t i = 0; i < cluster->reactor.report_count; i++) {
        cluster->reports[i] = (struct node_report){.node = i + 2, .at_ms = boot_ms, .has_offset = true};
    }
    return pass(cluster, 25, false);
}

/* As the operator's command does. */
static void time_set(struct cluster *cluster, int64_t expected_ms)
{
    Wp__CommandTimeSet correction;
    int64_t step_ms;
    assert_int_equal(wp_reactor_correction_plan(&cluster->reactor, &correction, &step_ms), WP_OK);
    assert_int_equal(step_ms, expected_ms);
    struct wp_roster_policy *policy = &cluster->roster->policies[0];
    snprintf(policy->key, sizeof policy->key, WP_TIME_CORRECTION_KEY);
    wp_time_correction_format(&correction, policy->value);
    cluster->roster->policy_count = 1;
    cluster->roster->version++;
    assert_int_equal(wp_reactor_correction_plan(&cluster->reactor, &correction, &step_ms), WP_E_EXISTS);
}

static void test_only_a_small_step_forward_is_followed(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 3);
    assert_int_equal(pass(&cluster, 1000, true), 0);
    assert_int_equal(all_step(&cluster, 5000), 5000);
    assert_int_equal(wp_clock_time_ahead_s(&cluster.reactor), 0);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), 0);
    assert_int_equal(all_step(&cluster, HOUR_MS), 5000);
    assert_int_equal(wp_clock_time_ahead_s(&cluster.reactor), -3600);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), cluster.reactor.leader_ms);
    time_set(&cluster, HOUR_MS);
    assert_int_equal(pass(&cluster, 25, false), 5000 + HOUR_MS);
    assert_int_equal(wp_clock_time_ahead_s(&cluster.reactor), 0);
    wp_roster_release(&cluster.roster);
}

static void test_time_goes_on_after_a_step_back(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 1);
    assert_int_equal(pass(&cluster, 1000, false), 0);
    assert_int_equal(all_step(&cluster, -HOUR_MS), 0);
    assert_int_equal(wp_clock_time_ahead_s(&cluster.reactor), 3600);
    for (int second = 0; second < 120; second++) {
        assert_in_range(-pass(&cluster, 1000, false), 0, second);
    }
    int64_t ahead_ms = pass(&cluster, 0, false);
    assert_true(ahead_ms < 0); /* It slews towards the clock. */
    time_set(&cluster, -HOUR_MS - ahead_ms);
    assert_int_equal(pass(&cluster, 1000, false), -HOUR_MS);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), 0);
    wp_roster_release(&cluster.roster);
}

static void test_a_start_behind_the_stored_time_continues_it_in_doubt(void **state)
{
    (void)state;
    static struct cluster cluster;
    const Wp__CommandTimeSet none = WP__COMMAND_TIME_SET__INIT;
    cluster_begin(&cluster, 1);
    wp_clock_observe(&cluster.reactor, START_MS + HOUR_MS, &none);
    pass(&cluster, 0, false);
    pass(&cluster, 5001, false);
    assert_int_equal(cluster.reactor.leader_ms, START_MS + HOUR_MS + 5000);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), START_MS + HOUR_MS);
    wp_roster_release(&cluster.roster);
}

/* It leads at once, before anything else has read the clocks. */
static void test_the_restart_of_a_sole_router_leaves_no_doubt(void **state)
{
    (void)state;
    static struct cluster cluster;
    static struct wp_machine machine = {.time_ms = START_MS};
    static struct shard shard = {.reactor = &cluster.reactor, .machine = &machine};
    cluster_begin(&cluster, 1);
    assert_int_equal(wp_services_alloc(shard.services, true), 0);
    assert_int_equal(wp_clock_service.open(&shard), WP_OK);
    wp_clock_service.leading(&shard, true);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), 0);
    wp_roster_release(&cluster.roster);
}

/* The operator sets the time back to the clocks before the shard has its first leader. */
static void test_a_correction_does_not_hide_an_outage_of_unknown_length(void **state)
{
    (void)state;
    static struct cluster cluster;
    static struct wp_machine machine = {.time_ms = START_MS + HOUR_MS};
    static struct shard shard = {.reactor = &cluster.reactor, .machine = &machine};
    Wp__CommandTimeSet correction = WP__COMMAND_TIME_SET__INIT;
    correction.number = 1;
    correction.total_ms = -HOUR_MS;
    cluster_begin(&cluster, 1);
    assert_int_equal(wp_services_alloc(shard.services, true), 0);
    assert_int_equal(wp_clock_service.open(&shard), WP_OK);
    wp_clock_observe(&cluster.reactor, 0, &correction);
    wp_clock_service.leading(&shard, true);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), START_MS);
    wp_roster_release(&cluster.roster);
}

/* A sole voter leads before it hears the other router, which has lost time in an earlier restart. */
static void test_an_earlier_outage_of_another_router_does_not_hide_our_own(void **state)
{
    (void)state;
    static struct cluster cluster;
    static struct wp_machine machine = {.time_ms = START_MS};
    static struct shard shard = {.reactor = &cluster.reactor, .machine = &machine};
    cluster_begin(&cluster, 2);
    wall_ahead_ms = -HOUR_MS; /* On both. */
    assert_int_equal(wp_services_alloc(shard.services, true), 0);
    assert_int_equal(wp_clock_service.open(&shard), WP_OK);
    wp_clock_service.leading(&shard, true);
    cluster.reports[0] = (struct node_report){
        .node = 2, .at_ms = boot_ms, .has_offset = true, .elapsed_ms = START_MS, .doubt_ms = START_MS - 2000};
    cluster.reactor.report_count = 1;
    pass(&cluster, 25, false);
    assert_int_equal(wp_clock_doubt_ms(&cluster.reactor), START_MS);
    wp_roster_release(&cluster.roster);
}

static void test_a_router_that_starts_continues_the_time_of_the_others(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 3);
    wall_ahead_ms = DAY_MS; /* On all three. */
    for (uint32_t i = 0; i < 2; i++) {
        cluster.reports[i] = (struct node_report){
            .node = i + 2, .at_ms = boot_ms, .has_offset = true, .elapsed_ms = START_MS + boot_ms};
    }
    cluster.reactor.report_count = 2;
    assert_int_equal(pass(&cluster, 25, false), 0);
    wp_roster_release(&cluster.roster);
}

/* The second router was down when the time was set, and is the first to start after a power cut. */
static void test_a_correction_that_another_router_missed_is_not_added_twice(void **state)
{
    (void)state;
    static struct cluster cluster;
    Wp__CommandTimeSet correction = WP__COMMAND_TIME_SET__INIT;
    correction.number = 1;
    correction.total_ms = HOUR_MS;
    cluster_begin(&cluster, 3);
    wp_clock_observe(&cluster.reactor, START_MS, &correction);
    cluster.reports[0] =
        (struct node_report){.node = 2, .at_ms = boot_ms, .has_offset = true, .elapsed_ms = START_MS + boot_ms};
    cluster.reports[1] = (struct node_report){.node = 3, .at_ms = boot_ms, .has_offset = true};
    cluster.reactor.report_count = 2;
    assert_int_equal(pass(&cluster, 25, false), 0);
    wp_roster_release(&cluster.roster);
}

/* The router starts by the clocks, and those move by `moved_ms` before it learns of a correction. */
static int64_t late_correction_take(int64_t planned_ms, int64_t step_ms, int64_t moved_ms)
{
    static struct cluster cluster;
    Wp__CommandTimeSet correction = WP__COMMAND_TIME_SET__INIT;
    cluster_begin(&cluster, 3);
    assert_int_equal(pass(&cluster, 1000, true), 0);
    correction.number = 1;
    correction.total_ms = step_ms;
    correction.time_ms = START_MS + boot_ms + (uint64_t)planned_ms;
    assert_int_equal(pass(&cluster, 60000, true), 0);
    assert_int_equal(all_step(&cluster, moved_ms), 0);
    wp_clock_observe(&cluster.reactor, 0, &correction);
    int64_t ahead_ms = pass(&cluster, 25, false);
    wp_roster_release(&cluster.roster);
    wp_services_free(cluster.reactor.services);
    return ahead_ms;
}

static void test_a_step_is_made_once_although_the_clocks_have_moved_again(void **state)
{
    (void)state;
    assert_int_equal(late_correction_take(0, HOUR_MS, 300000), 0); /* It started at the corrected time. */
    assert_in_range(late_correction_take(HOUR_MS, HOUR_MS, 300000), HOUR_MS - 1, HOUR_MS); /* It slews. */
    assert_int_equal(late_correction_take(30000, 30000, 30000), 30000); /* The delay exceeds the step. */
    /* It started by clocks that had gone back by a part of the step. */
    assert_int_equal(late_correction_take(HOUR_MS, 3 * HOUR_MS, 300000), 0);
}

/* Another router planned it by a time that was behind. Otherwise every deadline would wait for an hour. */
static void test_a_needless_correction_that_the_shards_make_is_followed(void **state)
{
    (void)state;
    static struct cluster cluster;
    Wp__CommandTimeSet correction = WP__COMMAND_TIME_SET__INIT;
    cluster_begin(&cluster, 3);
    assert_int_equal(pass(&cluster, 1000, true), 0);
    wp_clock_observe(&cluster.reactor, START_MS + boot_ms, &correction);
    correction.number = 1;
    correction.total_ms = HOUR_MS;
    wp_clock_observe(&cluster.reactor, START_MS + boot_ms + HOUR_MS, &correction);
    assert_in_range(pass(&cluster, 1000, true), HOUR_MS - 2, HOUR_MS);
    wp_roster_release(&cluster.roster);
}

static void test_a_router_with_the_only_copies_continues_the_time_of_the_other(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 2);
    wall_ahead_ms = DAY_MS; /* On both. */
    pass(&cluster, 25, false);
    assert_false(wp_clock_known(&cluster.reactor));
    cluster.reports[0] =
        (struct node_report){.node = 2, .at_ms = boot_ms, .has_offset = true, .elapsed_ms = START_MS + boot_ms};
    cluster.reactor.report_count = 1;
    assert_int_equal(pass(&cluster, 25, false), 0);
    wp_roster_release(&cluster.roster);
}

/* Its time would otherwise become the cluster's as soon as it leads a shard, and expire messages. */
static void test_a_new_router_keeps_no_time_until_it_has_joined(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 1);
    cluster.reactor.config.self = 0;
    wall_ahead_ms = DAY_MS;
    pass(&cluster, 25, false);
    pass(&cluster, 60000, false);
    wall_ahead_ms = 0;
    cluster.reactor.config.self = 2; /* A leader's message tells it before the roster does. */
    pass(&cluster, 25, false);
    assert_false(wp_clock_known(&cluster.reactor));
    cluster.reports[0] =
        (struct node_report){.node = 1, .at_ms = boot_ms, .has_offset = true, .elapsed_ms = START_MS + boot_ms};
    cluster.reactor.report_count = 1;
    assert_int_equal(pass(&cluster, 25, false), 0);
    wp_roster_release(&cluster.roster);
}

/* Of two routers either serves its shards alone, for as long as the other one is down. */
static void test_one_of_two_routers_waits_only_briefly_for_the_other(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 2);
    wall_ahead_ms = -HOUR_MS;
    pass(&cluster, 25, false);
    assert_int_equal(pass(&cluster, 2000, false), -HOUR_MS);
    wall_ahead_ms = 0; /* set right a while after the start */
    assert_int_equal(pass(&cluster, 25, false), -HOUR_MS);
    time_set(&cluster, HOUR_MS);
    assert_int_equal(pass(&cluster, 60000, false), 0);

    wall_ahead_ms = HOUR_MS;
    pass(&cluster, 25, false);
    pass(&cluster, 1000, true);
    assert_true(cluster.reactor.clock_off);
    assert_true(pass(&cluster, 59000, false) < HOUR_MS); /* cut off */
    assert_true(cluster.reactor.clock_off);
    assert_int_equal(pass(&cluster, 1000, false), 0); /* nobody says that it is wrong */
    assert_false(cluster.reactor.clock_off);
    wp_roster_release(&cluster.roster);
}

static void test_time_goes_on_beside_one_wrong_clock(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 2);
    assert_int_equal(pass(&cluster, 1000, true), 0);
    for (uint32_t i = 0; i < 10; i++) {
        cluster.reports[0] = (struct node_report){
            .node = 2, .at_ms = boot_ms + 1000, .has_offset = true, .offset_ms = -HOUR_MS};
        assert_int_equal(pass(&cluster, 1000, false), 0);
    }
    assert_true(cluster.reactor.clock_off);
    assert_int_equal(wp_clock_time_ahead_s(&cluster.reactor), 0);
    assert_int_equal(wp_reactor_correction_plan(&cluster.reactor, &(Wp__CommandTimeSet){0}, &(int64_t){0}), WP_E_CLOCK);
    wp_roster_release(&cluster.roster);
}

/* The operator removed the other one of two: no router is left to report to. */
static void test_a_router_that_is_left_alone_trusts_its_clock_again(void **state)
{
    (void)state;
    static struct cluster cluster;
    cluster_begin(&cluster, 2);
    cluster.reports[0] =
        (struct node_report){.node = 2, .at_ms = 2000, .has_offset = true, .offset_ms = -HOUR_MS};
    cluster.reactor.report_count = 1;
    pass(&cluster, 1000, false);
    assert_true(cluster.reactor.clock_off);
    boot_ms += 60000;
    cluster.reactor.mono_ms = boot_ms;
    wp_reports_tick(&cluster.reactor);
    assert_false(cluster.reactor.clock_off);
    wp_roster_release(&cluster.roster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_two_of_four_may_lead),
        cmocka_unit_test(test_a_clock_that_is_set_ahead_moves_nothing),
        cmocka_unit_test(test_a_wrong_clock_stays_wrong_when_nobody_is_heard),
        cmocka_unit_test(test_only_a_small_step_forward_is_followed),
        cmocka_unit_test(test_time_goes_on_after_a_step_back),
        cmocka_unit_test(test_a_start_behind_the_stored_time_continues_it_in_doubt),
        cmocka_unit_test(test_the_restart_of_a_sole_router_leaves_no_doubt),
        cmocka_unit_test(test_a_correction_does_not_hide_an_outage_of_unknown_length),
        cmocka_unit_test(test_an_earlier_outage_of_another_router_does_not_hide_our_own),
        cmocka_unit_test(test_a_router_that_starts_continues_the_time_of_the_others),
        cmocka_unit_test(test_a_correction_that_another_router_missed_is_not_added_twice),
        cmocka_unit_test(test_a_step_is_made_once_although_the_clocks_have_moved_again),
        cmocka_unit_test(test_a_needless_correction_that_the_shards_make_is_followed),
        cmocka_unit_test(test_a_router_with_the_only_copies_continues_the_time_of_the_other),
        cmocka_unit_test(test_a_new_router_keeps_no_time_until_it_has_joined),
        cmocka_unit_test(test_one_of_two_routers_waits_only_briefly_for_the_other),
        cmocka_unit_test(test_time_goes_on_beside_one_wrong_clock),
        cmocka_unit_test(test_a_router_that_is_left_alone_trusts_its_clock_again)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
