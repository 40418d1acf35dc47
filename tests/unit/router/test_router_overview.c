/* What is thought of a cluster: which shards are safe, which alarms there are, in which words. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/meta/overview.h"
#include "cluster/meta/severity.h"
#include "cluster/meta/stall.h"

/* Three nodes, each with a replica of each shard in step; node (s - 1) % 3 + 1 leads shard s. */
static struct wp_overview *healthy(uint32_t shard_count)
{
    struct wp_overview *overview = wp_overview_create(shard_count);
    assert_non_null(overview);
    overview->replication = overview->node_count = 3;
    for (uint32_t i = 0; i < 3; i++) {
        overview->nodes[i].number = i + 1;
        overview->nodes[i].reachable = true;
        strcpy(overview->nodes[i].name, (const char *[]){"router-1", "router-2", "router-3"}[i]);
    }
    for (uint32_t g = 1; g <= shard_count; g++) {
        struct wp_overview_group *group = &overview->groups[g];
        group->known = true;
        group->leader = WP_RAFT_ID((g - 1) % 3 + 1, 1);
        group->wanted_count = group->member_count = 3;
        for (uint32_t i = 0; i < 3; i++) {
            group->wanted[i] = WP_RAFT_ID(i + 1, 1);
            group->members[i] = (struct wp_overview_member){.replica = WP_RAFT_ID(i + 1, 1),
                .voter = true,
                .wanted = true,
                .reachable = true,
                .has_lag = true};
        }
    }
    return overview;
}

static void assert_summary(const struct wp_overview *overview, bool safe, const char *summary)
{
    struct wp_judgement judgement;
    wp_overview_judge(overview, &judgement);
    assert_string_equal(judgement.summary, summary);
    assert_int_equal(judgement.safe, safe);
}

static void test_all_is_well(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(8);
    assert_summary(overview, true, "all 8 shards have 3 of 3 replicas in sync");
    wp_overview_count(overview);
    assert_int_equal(overview->nodes[0].replicas, 8);
    assert_int_equal(overview->nodes[0].leads, 3);
    assert_int_equal(overview->nodes[2].leads, 2);
    free(overview);
}

static void test_a_node_that_is_down(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(4);
    overview->nodes[1].reachable = false;
    for (uint32_t g = 1; g <= 4; g++) {
        overview->groups[g].members[1].reachable = false;
    }
    assert_summary(
        overview, false, "router-2 is down or unreachable; shards 1-4 have 2 of 3 replicas in sync");
    free(overview);
}

static void test_shards_without_a_leader_are_named_in_ranges(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(8);
    overview->groups[2].leader = overview->groups[3].leader = overview->groups[8].leader = 0;
    assert_summary(overview, false, "shards 2-3, 8 have no leader and cannot accept messages, not even STAT");
    overview->groups[2].leader = overview->groups[3].leader = WP_RAFT_ID(1, 1);
    assert_summary(overview, false, "shard 8 has no leader and cannot accept messages, not even STAT");
    free(overview);
}

static void test_refused_lanes_are_named_with_the_worst_first(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(4);
    overview->groups[1].refused.by[WP_REFUSED_OUTBOX] = 1;
    overview->groups[2].refused.by[WP_REFUSED_SPACE] = overview->groups[3].refused.by[WP_REFUSED_SPACE] = 2;
    overview->groups[4].refused.by[WP_REFUSED_WINDOW] = 3;
    assert_summary(overview, true,
        "routine, urgent and STAT pages are refused on shard 4: the deduplication window is full; "
        "routine and urgent pages are refused on shards 2-3: disk or memory is full; "
        "routine pages to teams and roles are refused on shard 1: too much is queued for other shards");
    free(overview);
}

static void test_many_shards_do_not_overrun_the_sentence(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1024);
    for (uint32_t g = 1; g <= 1024; g += 2) {
        overview->groups[g].leader = 0;
    }
    struct wp_judgement judgement;
    wp_overview_judge(overview, &judgement);
    assert_int_equal(judgement.alarm_count, 1);
    assert_int_equal(judgement.alarms[0].kind, WP_ALARM_NO_LEADER);
    assert_non_null(strstr(judgement.alarms[0].text, "..."));
    assert_true(strlen(judgement.alarms[0].subject) < 192);
    free(overview);
}

static void test_devices_that_stay_behind_raise_an_alarm(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(8);
    overview->groups[3].starved = 250;
    overview->groups[4].starved = 251;
    struct wp_judgement judgement;
    wp_overview_judge(overview, &judgement);
    assert_int_equal(judgement.alarm_count, 1);
    assert_string_equal(wp_alarm_word(judgement.alarms[0].kind), "devices-behind");
    assert_non_null(strstr(judgement.alarms[0].text, "501 connected devices"));
    free(overview);
}

static struct wp_alarm_onsets onsets;
static struct wp_judgement timed;

static enum wp_severity severity_at(const struct wp_overview *overview, enum wp_alarm_kind kind, uint64_t now_s)
{
    wp_overview_judge(overview, &timed);
    wp_severity_assign(&onsets, &timed, now_s * 1000);
    return wp_severity_of_kind(&timed, kind);
}

static void test_each_router_is_critical_after_its_own_five_minutes(void **state)
{
    (void)state;
    onsets = (struct wp_alarm_onsets){};
    struct wp_overview *overview = healthy(1);
    overview->nodes[1].reachable = false;
    assert_int_equal(severity_at(overview, WP_ALARM_NODE_DOWN, 0), WP_SEVERITY_WARNING);
    assert_int_equal(severity_at(overview, WP_ALARM_NODE_DOWN, 299), WP_SEVERITY_WARNING);
    assert_int_equal(timed.alarms[0].rises_in_s, 1);
    overview->nodes[1].reachable = true; /* Patch day goes on with the next router. */
    overview->nodes[2].reachable = false;
    assert_int_equal(severity_at(overview, WP_ALARM_NODE_DOWN, 300), WP_SEVERITY_WARNING);
    assert_int_equal(severity_at(overview, WP_ALARM_NODE_DOWN, 600), WP_SEVERITY_CRITICAL);
    assert_int_equal(timed.alarms[0].rises_in_s, 0);
    overview->nodes[1].reachable = false;
    (void)severity_at(overview, WP_ALARM_NODE_DOWN, 601);
    assert_int_equal(timed.alarms[0].severity, WP_SEVERITY_WARNING);
    free(overview);
}

static void test_an_election_and_a_start_have_time_but_a_lost_majority_has_none(void **state)
{
    (void)state;
    onsets = (struct wp_alarm_onsets){};
    struct wp_overview *served = healthy(1), *electing = healthy(1), *alone = healthy(1);
    electing->groups[1].leader = alone->groups[1].leader = 0;
    electing->nodes[0].reachable = alone->nodes[0].reachable = alone->nodes[1].reachable = false;
    assert_int_equal(severity_at(alone, WP_ALARM_NO_LEADER, 0), WP_SEVERITY_WARNING);
    assert_int_equal(severity_at(served, WP_ALARM_NO_LEADER, 5), WP_SEVERITY_NOTICE);
    assert_int_equal(severity_at(electing, WP_ALARM_NO_LEADER, 20), WP_SEVERITY_WARNING);
    assert_int_equal(severity_at(alone, WP_ALARM_NO_LEADER, 21), WP_SEVERITY_CRITICAL);
    assert_int_equal(severity_at(electing, WP_ALARM_NO_LEADER, 30), WP_SEVERITY_CRITICAL);
    free(served);
    free(electing);
    free(alone);
}

static void test_the_last_gateway_has_no_time_to_reboot(void **state)
{
    (void)state;
    onsets = (struct wp_alarm_onsets){};
    struct wp_overview *overview = healthy(1);
    overview->gateway_count = 2;
    overview->gateway_links[0].down = overview->gateway_links[1].connected = true;
    assert_int_equal(severity_at(overview, WP_ALARM_GATEWAY_DOWN, 0), WP_SEVERITY_WARNING);
    assert_int_equal(severity_at(overview, WP_ALARM_GATEWAY_DOWN, 1), WP_SEVERITY_WARNING);
    overview->gateway_links[1].connected = false;
    assert_int_equal(severity_at(overview, WP_ALARM_GATEWAY_DOWN, 2), WP_SEVERITY_CRITICAL);
    free(overview);
}

static void test_an_empty_cluster_is_an_alarm_only_if_it_has_had_users(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    overview->groups[1].no_users = true;
    assert_summary(overview, true, "all 1 shard has 3 of 3 replicas in sync");
    overview->had_users = true;
    assert_int_equal(severity_at(overview, WP_ALARM_DATA_LOST, 1000), WP_SEVERITY_CRITICAL);
    overview->groups[1].holds_users = true; /* The leader's report is older than the first user. */
    assert_summary(overview, true, "all 1 shard has 3 of 3 replicas in sync");
    free(overview);
}

static void test_a_replica_is_in_step_up_to_a_bound(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    struct wp_overview_group *group = &overview->groups[1];
    uint64_t lag = 0;
    group->members[2].lag = WP_OVERVIEW_STEP_LAG_MAX;
    assert_true(wp_overview_safe(group));
    assert_true(wp_overview_lag(group, &lag));
    assert_int_equal(lag, WP_OVERVIEW_STEP_LAG_MAX);
    group->members[2].lag++;
    assert_false(wp_overview_safe(group));
    assert_summary(overview, false, "shard 1 has 2 of 3 replicas in sync");
    group->members[2].has_lag = false;
    assert_false(wp_overview_lag(group, &lag));
    free(overview);
}

/* A learner that is wanted as a voter, and a voter that is to go: neither is what is wanted. */
static void test_a_shard_that_moves(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    struct wp_overview_group *group = &overview->groups[1];
    assert_false(wp_overview_moving(group));
    group->members[2].voter = false;
    assert_true(wp_overview_moving(group));
    assert_int_equal(wp_overview_in_step(group), 2);
    assert_summary(overview, false, "shard 1 has 2 of 3 replicas in sync");
    /* One that is not wanted any more votes until the wanted one does: no reason for an alarm. */
    group->members[3] = group->members[1];
    group->members[3].replica = WP_RAFT_ID(4, 1);
    group->members[3].wanted = false;
    group->member_count = 4;
    assert_summary(overview, false, "shard 1 is moving to other routers");
    group->members[2].voter = true;
    assert_true(wp_overview_moving(group));
    assert_true(wp_overview_safe(group));
    free(overview);
}

static void test_the_meta_group_counts_too(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(2);
    overview->groups[WP_META_GROUP] = overview->groups[1];
    assert_summary(overview, true, "all 2 shards have 3 of 3 replicas in sync");
    overview->groups[WP_META_GROUP].members[1].reachable = false;
    assert_summary(overview, false, "the meta group has 2 of 3 replicas in sync");
    overview->groups[WP_META_GROUP].leader = 0;
    assert_summary(
        overview, false, "the meta group has no leader; the cluster configuration cannot be changed");
    free(overview);
}

/* Members of the meta group that are wanted as learners are no sign of a move. */
static void test_learners_of_the_meta_group_stay(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    struct wp_overview_group *meta = &overview->groups[WP_META_GROUP];
    *meta = overview->groups[1];
    meta->members[3] = (struct wp_overview_member){
        .replica = WP_RAFT_ID(4, 1), .wanted = true, .reachable = true, .has_lag = true};
    meta->member_count = 4;
    assert_false(wp_overview_moving(meta));
    assert_int_equal(wp_overview_in_step(meta), 3);
    free(overview);
}

static void test_two_clocks_that_disagree_bar_no_router(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(2);
    overview->nodes[0].clock_off = overview->nodes[1].clock_off = true;
    overview->nodes[2].reachable = false;
    struct wp_judgement judgement;
    wp_overview_judge(overview, &judgement);
    unsigned count = 0;
    for (uint32_t i = 0; i < judgement.alarm_count; i++) {
        count += strstr(judgement.alarms[i].text, "can still lead shards") != NULL;
    }
    assert_int_equal(count, 2);
    free(overview);
}

static void test_alarms_of_nodes(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(2);
    overview->nodes[0].disk_full = true;
    overview->nodes[1].clock_off = true;
    overview->nodes[1].offset_ms = -3600000;
    overview->nodes[2].forgotten = true;
    overview->nodes[2].memory_full = true;
    struct wp_judgement judgement;
    wp_overview_judge(overview, &judgement);
    assert_true(judgement.safe);
    assert_int_equal(judgement.alarm_count, 4);
    assert_string_equal(wp_alarm_word(judgement.alarms[0].kind), "disk-full");
    assert_string_equal(judgement.alarms[0].subject, "router-1");
    assert_string_equal(judgement.alarms[1].text,
        "the clock of router-2 is off by -3600000 ms; it cannot lead shards until the clock is corrected");
    assert_string_equal(wp_alarm_word(judgement.alarms[2].kind), "forgotten");
    assert_string_equal(wp_alarm_word(judgement.alarms[3].kind), "memory-full");
    /* One that was removed is nobody's business any more. */
    overview->nodes[2].state = WP_NODE_REMOVED;
    overview->nodes[2].reachable = false;
    wp_overview_judge(overview, &judgement);
    assert_int_equal(judgement.alarm_count, 2);
    free(overview);
}

static void test_too_few_copies_are_not_safe(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(2);
    overview->groups[WP_META_GROUP] = overview->groups[1];
    overview->groups[WP_META_GROUP].wanted_count = overview->groups[WP_META_GROUP].member_count = 1;
    assert_summary(overview, false, "the meta group has only 1 of 3 copies");
    for (uint32_t shard = 1; shard <= 2; shard++) {
        overview->groups[shard].wanted_count = overview->groups[shard].member_count = shard;
        overview->groups[shard].held = shard;
    }
    assert_summary(overview, false,
        "shard 1 has only 1 of 3 copies; shard 2 has only 2 of 3 copies; "
        "3 devices are held and cannot connect until released");
    free(overview);
}

static void test_a_gateway_that_is_down_is_an_alarm_and_no_danger_to_replicas(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(2);
    overview->nodes[1].self = true;
    overview->gateway_count = 2;
    strcpy(overview->gateways[1].name, "gateway-2");
    overview->gateway_links[1].down = true;
    assert_summary(overview, true, "gateway-2 is not connected to router-2");
    free(overview);
}

/* `words` is NULL if nothing may be stalled. */
static void assert_stall(struct wp_overview *overview, const char *words)
{
    char text[WP_STALL_TEXT_SIZE];
    overview->roster_version = 1;
    wp_overview_count(overview);
    bool stalled = wp_stall_find(overview, text);
    if (stalled != (words != NULL) || (words && !strstr(text, words))) {
        fail_msg("the stall is \"%s\"", text);
    }
}

static void test_each_obstacle_to_a_move_is_named(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(2);
    struct wp_overview_node *nodes = overview->nodes;
    struct wp_overview_group *first = &overview->groups[1];
    nodes[2].reachable = false;
    assert_stall(overview, NULL); /* Nothing has to move. */
    nodes[3] = (struct wp_overview_node){.number = 4, .name = "router-4", .reachable = true};
    overview->node_count = 4;
    assert_stall(overview, "shard 1 does not move while router-3 is down");
    nodes[2].state = WP_NODE_DRAINING;
    assert_stall(overview, "shard 1 does not move while router-3 is down");
    nodes[2].replacing = true;
    assert_stall(overview, NULL);
    nodes[3].reachable = false;
    assert_stall(overview, "shard 1 can be copied only to router-4, which is down");
    nodes[2] = (struct wp_overview_node){.number = 3, .name = "router-3", .reachable = true};
    assert_stall(overview, "router-4 gets no replicas while it is down");

    /* Shard 1 moves from its leader to router-4. */
    first->wanted[0] = WP_RAFT_ID(4, 1);
    first->members[0].wanted = false;
    assert_stall(overview, "shard 1 cannot be copied to router-4");
    nodes[3].reachable = true;
    assert_stall(overview, NULL);
    nodes[1].disk_full = nodes[2].clock_off = nodes[3].memory_full = true;
    assert_stall(overview, "router-1 cannot hand over shard 1");
    first->leader = 0;
    assert_stall(overview, "shard 1 has no leader");
    free(overview);
}

static void test_a_single_copy_needs_more_routers(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    overview->groups[1].wanted_count = overview->groups[1].member_count = overview->replication = 1;
    assert_stall(overview, NULL);
    overview->nodes[0].state = WP_NODE_DRAINING;
    assert_stall(overview, "router-1 has the only copy of shard 1");
    overview->nodes[0].state = WP_NODE_ACTIVE;
    overview->replication = 3;
    assert_stall(overview, NULL);
    overview->node_count = 1;
    assert_stall(overview, "no router is left to take a copy of shard 1");
    free(overview);
}

static void test_a_directory_sync_that_stops_raises_the_alarm_after_a_day(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    overview->now_s = 1800000000;
    assert_summary(overview, true, "all 1 shard has 3 of 3 replicas in sync");
    overview->sync.success_s = overview->now_s - WP_SYNC_OVERDUE_S;
    assert_summary(overview, true, "all 1 shard has 3 of 3 replicas in sync");
    overview->now_s++;
    assert_summary(overview, true,
        "no directory sync has succeeded for 24 hours, so leavers are not being locked; check "
        "wardpost-directory.timer and its service");
    free(overview);
}

static void test_feeds_that_keep_failing_raise_the_alarm_after_two_hours(void **state)
{
    (void)state;
    struct wp_overview *overview = healthy(1);
    overview->now_s = 1800000000;
    overview->schedules.success_s = overview->now_s - WP_SCHEDULES_OVERDUE_S;
    overview->schedules.failed = true;
    assert_summary(overview, true, "all 1 shard has 3 of 3 replicas in sync");
    overview->schedules.failed = false; /* A timer that no longer runs reports nothing. */
    overview->now_s++;
    assert_summary(overview, true,
        "a schedule is not being imported from its feed, so a role may reach the wrong person; see "
        "wardpostctl role sync --dry-run");
    free(overview);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_is_well),
        cmocka_unit_test(test_a_node_that_is_down),
        cmocka_unit_test(test_shards_without_a_leader_are_named_in_ranges),
        cmocka_unit_test(test_refused_lanes_are_named_with_the_worst_first),
        cmocka_unit_test(test_many_shards_do_not_overrun_the_sentence),
        cmocka_unit_test(test_devices_that_stay_behind_raise_an_alarm),
        cmocka_unit_test(test_each_router_is_critical_after_its_own_five_minutes),
        cmocka_unit_test(test_an_election_and_a_start_have_time_but_a_lost_majority_has_none),
        cmocka_unit_test(test_the_last_gateway_has_no_time_to_reboot),
        cmocka_unit_test(test_an_empty_cluster_is_an_alarm_only_if_it_has_had_users),
        cmocka_unit_test(test_a_replica_is_in_step_up_to_a_bound),
        cmocka_unit_test(test_a_shard_that_moves),
        cmocka_unit_test(test_the_meta_group_counts_too),
        cmocka_unit_test(test_learners_of_the_meta_group_stay),
        cmocka_unit_test(test_alarms_of_nodes),
        cmocka_unit_test(test_two_clocks_that_disagree_bar_no_router),
        cmocka_unit_test(test_feeds_that_keep_failing_raise_the_alarm_after_two_hours),
        cmocka_unit_test(test_a_directory_sync_that_stops_raises_the_alarm_after_a_day),
        cmocka_unit_test(test_too_few_copies_are_not_safe),
        cmocka_unit_test(test_a_gateway_that_is_down_is_an_alarm_and_no_danger_to_replicas),
        cmocka_unit_test(test_each_obstacle_to_a_move_is_named),
        cmocka_unit_test(test_a_single_copy_needs_more_routers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
