/* The feature-level gate and the serving floor of a running router. TEAM_ADD stands in for a command of the
 * highest level. */
#include "tests/unit/router/router_fixture.h"

#include "base/clock.h"
#include "base/error.h"
#include "cluster/meta/meta.h"
#include "router/reactor/shard.h"
#include "tests/support/test.h"
#include "tests/unit/router/newer_command.h"

/* When a majority last confirmed this thread's leaders; NULL leaves that to Raft. */
static thread_local const uint64_t *lease_ms;

uint64_t __real_wp_group_lease_ms(const struct wp_group *group);
uint64_t __wrap_wp_group_lease_ms(const struct wp_group *group);
uint64_t __wrap_wp_group_lease_ms(const struct wp_group *group)
{
    return lease_ms ? *lease_ms : __real_wp_group_lease_ms(group);
}

static bool is_raise_held; /* Atomic. */

typeof(wp_meta_level) __real_wp_meta_level, __wrap_wp_meta_level;

/* The meta leader cannot propose a level while the command seems too new. */
uint32_t __wrap_wp_meta_level(uint32_t command)
{
    bool is_held = command == WP_META_FEATURE_LEVEL && __atomic_load_n(&is_raise_held, __ATOMIC_RELAXED);
    return is_held ? UINT32_MAX : __real_wp_meta_level(command);
}

static struct router router;

static void router_up_at(uint32_t level)
{
    router.feature_level = level;
    router_up(&router);
}

static int set_up(void **state)
{
    newer_command_set_up(state);
    newer.level = WP_FEATURE_LEVEL_MAX;
    router_init(&router);
    return 0;
}

static int tear_down(void **)
{
    router_ticks(&router, true);
    router_down(&router);
    router_fini(&router);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

struct levels {
    struct wp_reactor_job job;
    uint32_t shard;
    uint32_t of_cluster;
    uint32_t of_shard;
    uv_sem_t done;
};

static void levels_run(struct wp_reactor_job *job, struct wp_reactor *reactor)
{
    struct levels *levels = (struct levels *)job;
    levels->of_cluster = wp_roster_level(reactor->roster);
    levels->of_shard = wp_machine_level(wp_reactor_machine(reactor, levels->shard));
    uv_sem_post(&levels->done);
}

/* Waits until the reactor of the team "icu" sees these levels. */
static void levels_await(uint32_t of_cluster, uint32_t of_shard)
{
    struct levels levels = {.job.run = levels_run, .shard = router_shard(&router, "icu")};
    struct wp_reactor *reactor = router.reactors[(levels.shard - 1) % router.reactor_count];
    assert_int_equal(uv_sem_init(&levels.done, 0), 0);
    for (int tries = 0; levels.of_cluster != of_cluster || levels.of_shard != of_shard; tries++) {
        assert_true(tries < 5000);
        wp_clock_sleep_ms(1);
        assert_int_equal(wp_reactor_post(reactor, &levels.job), 0);
        uv_sem_wait(&levels.done);
    }
    uv_sem_destroy(&levels.done);
}

static json_t *team_add(int status)
{
    return router_request(&router, status, "POST", "/v1/teams", "{\"team\":\"icu\"}");
}

static void upgrade(void)
{
    json_decref(router_request(&router, 200, "POST", "/v1/cluster/upgrade", "{}"));
}

TEST(test_a_newer_command_is_refused_until_the_upgrade)
{
    router_up_at(WP_FEATURE_LEVEL_FLOOR);
    json_t *answer = team_add(409);
    assert_string_equal(json_string_value(json_object_get(answer, "error")), "feature-level");
    json_decref(answer);

    /* Without ticks only the command itself can bring the level into the shard's log. */
    router_ticks(&router, false);
    upgrade();
    levels_await(WP_FEATURE_LEVEL_MAX, WP_FEATURE_LEVEL_FLOOR);
    json_decref(team_add(201));
    levels_await(WP_FEATURE_LEVEL_MAX, WP_FEATURE_LEVEL_MAX);
}

struct attempt {
    struct wp_reactor_job job;
    uint32_t flags;
    uint64_t lease_ms;
    int error;
    uv_sem_t done;
};

static void attempt_run(struct wp_reactor_job *job, struct wp_reactor *reactor)
{
    struct attempt *attempt = (struct attempt *)job;
    const Wp__CommandLevel empty = WP__COMMAND_LEVEL__INIT; /* All empty commands are encoded alike. */
    newer.flags = attempt->flags;
    lease_ms = &attempt->lease_ms;
    attempt->error = wp_shard_command(&reactor->shards[0], WP_COMMAND_TEAM_ADD, &empty.base, NULL);
    lease_ms = NULL;
    uv_sem_post(&attempt->done);
}

static int command_try(uint32_t flags, uint64_t confirmed_ms)
{
    struct attempt attempt = {.job.run = attempt_run, .flags = flags, .lease_ms = confirmed_ms};
    assert_int_equal(uv_sem_init(&attempt.done, 0), 0);
    assert_int_equal(wp_reactor_post(router.reactors[0], &attempt.job), 0);
    uv_sem_wait(&attempt.done);
    uv_sem_destroy(&attempt.done);
    return attempt.error;
}

/* A deposed leader may have missed the upgrade, and a device does not retry after "feature-level". */
TEST(test_only_a_confirmed_leader_refuses_a_devices_command_as_too_new)
{
    const uint64_t never_ms = 0, always_ms = INT64_MAX;
    router_up_at(WP_FEATURE_LEVEL_FLOOR);
    assert_int_equal(command_try(0, always_ms), WP_E_FEATURE_LEVEL);
    assert_int_equal(command_try(0, never_ms), WP_E_UNAVAILABLE);
    assert_int_equal(command_try(WP_CMD_OPERATOR, never_ms), WP_E_FEATURE_LEVEL);
}

TEST(test_an_idle_shard_records_the_level_too)
{
    router_up_at(WP_FEATURE_LEVEL_FLOOR);
    levels_await(WP_FEATURE_LEVEL_FLOOR, WP_FEATURE_LEVEL_FLOOR);
    upgrade();
    levels_await(WP_FEATURE_LEVEL_MAX, WP_FEATURE_LEVEL_MAX);
}

/* After an upgrade of the programs, the configuration proposes the highest level at every start. */
TEST(test_a_restart_does_not_raise_the_level)
{
    router_up_at(WP_FEATURE_LEVEL_FLOOR);
    router_down(&router);
    router_up_at(WP_FEATURE_LEVEL_MAX);
    json_decref(team_add(409));
    levels_await(WP_FEATURE_LEVEL_FLOOR, WP_FEATURE_LEVEL_FLOOR);
}

TEST(test_a_new_cluster_takes_newer_commands_once_it_is_ready)
{
    router_up_at(WP_FEATURE_LEVEL_MAX);
    json_decref(team_add(201));
}

TEST(test_below_the_floor_nothing_is_served_until_the_router_has_raised_the_level)
{
    struct gateway gateway;
    const struct attach attach = {.user = "icu", .device = "main", .secret = "wrong", .session = 1};
    const struct submit submit = {"lab", "main", 1, 1, "icu", WP__LANE__STAT, 0, "x", 1, 0, NULL, 0, false};
    __atomic_store_n(&is_raise_held, true, __ATOMIC_RELAXED);
    router_up_at(WP_FEATURE_LEVEL_FLOOR - 1);
    levels_await(WP_FEATURE_LEVEL_FLOOR - 1, WP_FEATURE_LEVEL_MIN);
    gateway_up(&gateway, &router);
    gateway_quiet(&gateway, WP_FRAME_KICK, 500); /* Every shard has elected this router by now. */

    assert_false(wp_reactor_ready(router.reactors[0]) || wp_reactor_ready(router.reactors[1]));
    assert_int_equal(gateway_attach(&gateway, &attach)->error, WP_E_NOT_LEADER);
    gateway_submit(&gateway, &submit);
    assert_int_equal(gateway_next(&gateway, WP_FRAME_SUBMIT_REPLY)->error, WP_E_NOT_LEADER);
    json_decref(router_request(&router, 503, "POST", "/v1/users", "{\"user\":\"ann\"}"));
    json_decref(router_request(&router, 503, "POST", "/v1/backups", "{}"));

    __atomic_store_n(&is_raise_held, false, __ATOMIC_RELAXED);
    router_ready_await(&router);
    levels_await(WP_FEATURE_LEVEL_MAX, WP_FEATURE_LEVEL_MAX);
    assert_int_equal(gateway_attach(&gateway, &attach)->error, WP_E_AUTH);
    json_decref(team_add(201));
    gateway_down(&gateway);
}
