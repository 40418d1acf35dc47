/* When a router drops a replica that the roster no longer wants. The replica is a candidate whose Raft state
 * is mocked, and the leader is known only from its reports. */
#include "base/error.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/report_table.h"
#include "tests/support/test.h"

enum { SHARD = 1, REPLICA = 1, LEADER = 2, TERM = 9, LAST_INDEX = 100 };

bool __wrap_wp_group_leading(const struct wp_group *group);
bool __wrap_wp_group_leading(const struct wp_group *group)
{
    (void)group;
    return false;
}

uint64_t __wrap_wp_group_term(const struct wp_group *group);
uint64_t __wrap_wp_group_term(const struct wp_group *group)
{
    (void)group;
    return TERM;
}

const struct wp_replica *__wrap_wp_group_replica(const struct wp_group *group);
const struct wp_replica *__wrap_wp_group_replica(const struct wp_group *group)
{
    (void)group;
    return NULL;
}

uint64_t __wrap_wp_replica_last_index(const struct wp_replica *replica);
uint64_t __wrap_wp_replica_last_index(const struct wp_replica *replica)
{
    (void)replica;
    return LAST_INDEX;
}

void __wrap_wp_group_destroy(struct wp_group **group);
void __wrap_wp_group_destroy(struct wp_group **group)
{
    *group = NULL;
}

void __wrap_wp_shard_evict(struct shard *shard);
void __wrap_wp_shard_evict(struct shard *shard)
{
    (void)shard;
}

int __wrap_wp_log_submit(struct wp_store *store, const struct wp_log_write *write);
int __wrap_wp_log_submit(struct wp_store *store, const struct wp_log_write *write)
{
    (void)store;
    (void)write;
    return WP_OK;
}

static struct group_report leader_at(uint64_t term, uint64_t applied_index)
{
    return (struct group_report){.replica = LEADER,
        .leading = true,
        .term = term,
        .applied_index = applied_index,
        .membership = {.count = 1, .members = {{.id = LEADER}}}};
}

/* Whether the replica is closed after ten seconds of this report. */
static bool is_dropped(struct group_report leader)
{
    struct wp_roster *roster = wp_roster_create(1);
    assert_non_null(roster);
    roster->version = 1;
    struct group_report groups[] = {[SHARD] = leader};
    struct node_report report = {.node = LEADER, .groups = groups};
    uint64_t opaque_group = 0, service_state[2] = {0};
    struct shard shards[] = {
        {.number = SHARD, .replica = REPLICA, .group = (void *)&opaque_group}, {.number = WP_META_GROUP}};
    struct wp_reactor reactor = {.config = {.self = 1, .shard_count = 1},
        .roster = roster,
        .shards = shards,
        .shard_count = 1,
        .reports = &report,
        .report_count = 1};
    for (size_t i = 0; i < 2; i++) {
        shards[i].reactor = &reactor;
        shards[i].services[WP_SERVICE_replicas] = &service_state[i];
    }
    for (reactor.mono_ms = 1000; reactor.mono_ms <= 11000; reactor.mono_ms += 1000) {
        report.at_ms = groups[SHARD].at_ms = reactor.mono_ms;
        wp_replicas_service.tick(&reactor);
    }
    wp_replicas_service.destroy(&reactor);
    wp_roster_release(&roster);
    return !shards[0].group;
}

TEST(test_a_removed_replica_is_dropped_in_the_leaders_term)
{
    assert_true(is_dropped(leader_at(TERM, LAST_INDEX - 1)));
}

TEST(test_a_removed_replica_is_dropped_after_it_has_raised_its_term)
{
    assert_true(is_dropped(leader_at(TERM - 1, LAST_INDEX)));
}

/* That leader may have been deposed before the replica was added. */
TEST(test_a_replica_that_is_ahead_in_term_and_log_stays)
{
    assert_false(is_dropped(leader_at(TERM - 1, LAST_INDEX - 1)));
}

TEST(test_a_replica_stays_while_it_is_a_member)
{
    struct group_report leader = leader_at(TERM, LAST_INDEX);
    leader.membership.members[leader.membership.count++].id = REPLICA;
    assert_false(is_dropped(leader));
}
