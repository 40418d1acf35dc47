/* Which reports a replica compares with its own digests, and when it warns. Two reactors have one replica of
 * shard 1 each. */
#include <stdlib.h>

#include "router/reactor/replicas/divergence.h"
#include "tests/support/test.h"

enum outcome { IGNORED, SAME, DIFFERENT };

static struct router {
    struct wp_reactor reactor;
    struct shard slots[2]; /* Shard 1, and the meta group's empty slot. */
} leader, follower;

static void router_init(struct router *router)
{
    *router = (struct router){
        .reactor = {.config = {.shard_count = 1, .reactor_count = 1},
            .shards = router->slots,
            .shard_count = 1},
        .slots = {{.reactor = &router->reactor,
            .number = 1,
            .group = (void *)router}}, /* It is only not NULL. */
    };
    assert_int_equal(wp_services_alloc(router->slots[0].services, true), WP_OK);
}

static int set_up(void **state)
{
    (void)state;
    router_init(&leader);
    router_init(&follower);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    wp_services_free(leader.slots[0].services);
    wp_services_free(follower.slots[0].services);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static void entries_apply(struct router *router, uint64_t first, uint64_t last)
{
    for (uint64_t index = first; index <= last; index++) {
        wp_divergence_record(&router->slots[0], WP_FEATURE_LEVEL_MAX, index, 1000 + index);
    }
}

static enum outcome report_as(struct router *from, struct router *to, const char *version)
{
    uint64_t compared = wp_metric_get(WP_M_DIGESTS_COMPARED);
    uint64_t differed = wp_metric_get(WP_M_DIGESTS_DIFFERED);
    Wp__GroupState state = WP__GROUP_STATE__INIT;
    state.group = 1;
    wp_divergence_fill(&from->slots[0], &state);
    wp_divergence_reported(&from->reactor);
    wp_divergence_compare(&to->reactor, "peer", version, &state);
    if (wp_metric_get(WP_M_DIGESTS_DIFFERED) > differed) {
        return DIFFERENT;
    }
    return wp_metric_get(WP_M_DIGESTS_COMPARED) > compared ? SAME : IGNORED;
}

static enum outcome report(struct router *from, struct router *to)
{
    return report_as(from, to, WP_VERSION);
}

TEST(the_replica_that_is_ahead_compares_each_entry_once)
{
    entries_apply(&leader, 1, 150);
    entries_apply(&follower, 1, 140);
    assert_int_equal(report(&leader, &follower), IGNORED);
    assert_int_equal(report(&follower, &leader), SAME);
    assert_int_equal(report(&follower, &leader), IGNORED);
}

TEST(one_different_entry_warns_once)
{
    entries_apply(&leader, 1, 30);
    entries_apply(&follower, 1, 9);
    wp_divergence_record(&follower.slots[0], WP_FEATURE_LEVEL_MAX, 10, 7);
    entries_apply(&follower, 11, 20);
    assert_int_equal(report(&follower, &leader), DIFFERENT);
    entries_apply(&follower, 21, 30);
    assert_int_equal(report(&follower, &leader), SAME);
}

TEST(the_same_writes_at_another_index_warn)
{
    wp_divergence_record(&leader.slots[0], WP_FEATURE_LEVEL_MAX, 1, 5);
    wp_divergence_record(&leader.slots[0], WP_FEATURE_LEVEL_MAX, 2, 6);
    wp_divergence_record(&follower.slots[0], WP_FEATURE_LEVEL_MAX, 1, 6);
    wp_divergence_record(&follower.slots[0], WP_FEATURE_LEVEL_MAX, 2, 5);
    assert_int_equal(report(&follower, &leader), DIFFERENT);
}

TEST(a_replica_is_compared_from_where_it_restarted)
{
    entries_apply(&leader, 1, 50);
    entries_apply(&leader, 54, 100); /* Entries 51 to 53 are Raft's own. */
    entries_apply(&follower, 1, 50);
    entries_apply(&follower, 54, 70);
    wp_divergence_reset(&follower.slots[0]);
    entries_apply(&follower, 54, 100);
    assert_int_equal(report(&leader, &follower), IGNORED);
    assert_int_equal(report(&follower, &leader), SAME);
}

TEST(entries_that_have_left_the_ring_are_not_compared)
{
    entries_apply(&leader, 1, WP_DIVERGENCE_ENTRIES);
    entries_apply(&follower, 1, 1);
    assert_int_equal(report(&follower, &leader), IGNORED);
    entries_apply(&follower, 2, WP_DIVERGENCE_ENTRIES);
    assert_int_equal(report(&follower, &leader), SAME);

    entries_apply(&leader, WP_DIVERGENCE_ENTRIES + 1, 30000);
    entries_apply(&follower, WP_DIVERGENCE_ENTRIES + 1, 30000);
    assert_int_equal(report(&follower, &leader), SAME); /* The report has only the latest entries. */
}

TEST(another_program_version_is_not_compared)
{
    wp_divergence_record(&leader.slots[0], WP_FEATURE_LEVEL_MAX, 1, 5);
    wp_divergence_record(&follower.slots[0], WP_FEATURE_LEVEL_MAX, 1, 6);
    assert_int_equal(report_as(&follower, &leader, WP_VERSION ".1"), IGNORED);
}

TEST(entries_that_are_replayed_below_the_floor_are_not_reported)
{
    Wp__GroupState group = WP__GROUP_STATE__INIT;
    wp_divergence_record(&follower.slots[0], WP_FEATURE_LEVEL_FLOOR - 1, 1, 5);
    wp_divergence_fill(&follower.slots[0], &group);
    assert_int_equal(wp__group_state__get_packed_size(&group), 0);
}
