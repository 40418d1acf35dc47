/* A router that is offered a snapshot. The test plays the source, router-2 of a cluster of three, and answers
 * as no source should: until the last chunk is there the shard works as before, and nothing is installed that
 * is not whole. */
#include "tests/unit/router/router_fixture.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/reactor/replicas/snapshot_inner.h"

#define WAIT_US 20000000u
#define SHARD 1u
#define INDEX 100u
#define TERM 5u

/* What the source says to a request. */
enum reply {
    REPLY_SESSION_GONE,
    REPLY_OF_ANOTHER_SESSION,
    REPLY_DAMAGED,
    REPLY_WITHOUT_MEMBERSHIP,
    REPLY_UNAVAILABLE,
    REPLY_WHOLE,
    REPLY_END,
};

struct source {
    uv_loop_t loop;
    struct wp_fabric *fabric;
    struct wp_link *link; /* to the router */
    bool up;
    const enum reply *replies; /* to the requests in their order, up to REPLY_END */
    uint64_t first_session, last_session;
};

static void on_up(void *context, struct wp_link *link)
{
    struct source *source = context;
    source->up = source->up || link == source->link;
}

static void on_down(void *context, struct wp_link *link, int error)
{
    (void)context;
    (void)link;
    (void)error;
}

static void on_turn(void *context)
{
    (void)context;
}

static void on_writable(void *context, struct wp_link *link)
{
    (void)context;
    (void)link;
}

/* One row: the membership of the group, without which there is no state. */
static void answer(struct wp_link *link, const Wp__SnapshotPull *pull, enum reply reply)
{
    const struct wp_membership members = {.count = 3,
        .members = {{WP_RAFT_ID(1, 0), WP_MEMBER_VOTER}, {WP_RAFT_ID(2, 0), WP_MEMBER_VOTER},
            {WP_RAFT_ID(3, 0), WP_MEMBER_VOTER}}};
    uint8_t key[WP_GROUP_KEY_SIZE], value[128] = {1};
    struct wp_bytes *encoded = wp_membership_encode(&members);
    assert_non_null(encoded);
    assert_true(8 + encoded->size <= sizeof(value));
    memcpy(value + 8, encoded->data, encoded->size);
    wp_group_membership_key(SHARD, key);
    Wp__SnapshotRow row = WP__SNAPSHOT_ROW__INIT, *rows = &row;
    row.key = (ProtobufCBinaryData){sizeof(key), key};
    row.value = (ProtobufCBinaryData){8 + encoded->size, value};
    Wp__SnapshotChunk chunk = WP__SNAPSHOT_CHUNK__INIT;
    chunk.group = SHARD;
    chunk.session = pull->session + (reply == REPLY_OF_ANOTHER_SESSION);
    chunk.chunk = pull->chunk;
    chunk.error = reply == REPLY_SESSION_GONE  ? WP_E_NOT_FOUND
                  : reply == REPLY_UNAVAILABLE ? WP_E_UNAVAILABLE
                                               : WP_OK;
    chunk.rows = &rows;
    chunk.n_rows = reply != REPLY_WITHOUT_MEMBERSHIP;
    chunk.last = true;
    chunk.index = INDEX;
    chunk.term = chunk.leader_term = TERM;
    chunk.checksum = wp_snapshot_sum(&chunk) + (reply == REPLY_DAMAGED);
    assert_int_equal(wp_link_send(link, WP_LINK_ROUTINE, WP_FRAME_SNAPSHOT_CHUNK, &chunk.base), WP_OK);
    wp_bytes_release(&encoded);
}

static void on_frame(void *context, struct wp_link *link, enum wp_frame_type type, struct wp_slice payload)
{
    struct source *source = context;
    struct wp_arena arena;
    Wp__SnapshotPull *pull;
    if (type != WP_FRAME_SNAPSHOT_PULL) {
        return; /* elections and reports */
    }
    wp_arena_init(&arena, 1u << 16);
    assert_int_equal(
        wp_schema_decode(&wp__snapshot_pull__descriptor, payload, &arena, (ProtobufCMessage **)&pull), WP_OK);
    assert_int_equal(pull->from, WP_RAFT_ID(1, 0));
    assert_int_equal(pull->to, WP_RAFT_ID(2, 0));
    assert_int_equal(pull->chunk, 0);
    source->first_session = source->first_session ? source->first_session : pull->session;
    source->last_session = pull->session;
    if (*source->replies != REPLY_END) {
        answer(link, pull, *source->replies++);
    }
    wp_arena_fini(&arena);
}

static void source_turn(struct source *source, uint64_t end_us)
{
    assert_true(wp_clock_mono_us() < end_us);
    uv_run(&source->loop, UV_RUN_NOWAIT);
    usleep(500);
}

/* A router of a cluster of three, and router-2, where the roster says that it is. */
static void start(struct router *router, struct source *source)
{
    *source = (struct source){0};
    router_init(router);
    router->node_count = 3;
    router->reactor_count = 1;
    assert_int_equal(uv_loop_init(&source->loop), 0);
    assert_int_equal(
        wp_zap_allow(router->zap, router->keys.public_text, "router-1", WP__ROLE__ROLE_ROUTER), WP_OK);
    const struct wp_fabric_config config = {
        .loop = &source->loop,
        .zmq_context = router->zmq_context,
        .zap = router->zap,
        .node = "router-2",
        .role = WP__ROLE__ROLE_ROUTER,
        .cluster_id = CLUSTER_ID,
        .incarnation = 1,
        .directory_id = 7,
        .keys = &router->peer_keys[0],
    };
    const struct wp_fabric_callbacks callbacks = {source, on_up, on_down, on_frame, on_turn, on_writable};
    assert_int_equal(wp_fabric_create(&config, &callbacks, &source->fabric), WP_OK);
    assert_int_equal(wp_fabric_listen(source->fabric, "tcp://127.0.0.1:*", router->peer_endpoint,
                         sizeof(router->peer_endpoint)),
        WP_OK);
    router_up(router);
    assert_int_equal(wp_fabric_connect(source->fabric, wp_reactor_endpoint(router->reactors[0]),
                         router->keys.public_text, &source->link),
        WP_OK);
    uint64_t end_us = wp_clock_mono_us() + WAIT_US;
    while (!source->up) {
        source_turn(source, end_us);
    }
}

static void stop(struct router *router, struct source *source)
{
    wp_fabric_destroy(&source->fabric);
    uv_run(&source->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&source->loop), 0);
    router_down(router);
    router_fini(router);
}

static void offer(struct source *source, uint64_t from, uint64_t to, uint64_t term, uint64_t index)
{
    Wp__SnapshotOffer message = WP__SNAPSHOT_OFFER__INIT;
    message.group = SHARD;
    message.from = from;
    message.to = to;
    message.term = term;
    message.index = index;
    assert_int_equal(
        wp_link_send(source->link, WP_LINK_CONTROL, WP_FRAME_SNAPSHOT_OFFER, &message.base), WP_OK);
}

/* Offers a snapshot, answers like this, and waits until the metric has counted one more. */
static void play(struct source *source, const enum reply *replies, enum wp_metric metric)
{
    uint64_t before = wp_metric_get(metric);
    uint64_t end_us = wp_clock_mono_us() + WAIT_US;
    source->replies = replies;
    offer(source, WP_RAFT_ID(2, 0), WP_RAFT_ID(1, 0), TERM, INDEX);
    while (wp_metric_get(metric) == before) {
        source_turn(source, end_us);
    }
    assert_int_equal(*source->replies, REPLY_END);
}

static void test_a_snapshot_is_installed_over_what_goes_wrong(void **state)
{
    (void)state;
    struct router router;
    struct source source;
    start(&router, &source);
    uint64_t self = WP_RAFT_ID(1, 0), mine = WP_RAFT_ID(2, 0);
    offer(&source, WP_RAFT_ID(3, 0), self, TERM,
        INDEX); /* in the name of another: taken, it would be in the way */
    offer(&source, mine, WP_RAFT_ID(1, 9), TERM, INDEX);
    offer(&source, mine, self, TERM, 0); /* nothing new */
    static const enum reply replies[] = {
        REPLY_SESSION_GONE, REPLY_OF_ANOTHER_SESSION, REPLY_WHOLE, REPLY_END};
    play(&source, replies, WP_M_SNAPSHOTS_INSTALLED);
    assert_int_not_equal(source.first_session, source.last_session); /* it began again */
    stop(&router, &source);
}

static void test_what_is_not_whole_is_not_installed(void **state)
{
    (void)state;
    static const enum reply bad[][2] = {
        {REPLY_DAMAGED, REPLY_END}, {REPLY_WITHOUT_MEMBERSHIP, REPLY_END}, {REPLY_UNAVAILABLE, REPLY_END}};
    uint64_t installed = wp_metric_get(WP_M_SNAPSHOTS_INSTALLED);
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
        struct router router;
        struct source source;
        start(&router, &source);
        play(&source, bad[i], WP_M_SNAPSHOTS_FAILED);
        stop(&router, &source);
    }
    assert_int_equal(wp_metric_get(WP_M_SNAPSHOTS_INSTALLED), installed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_snapshot_is_installed_over_what_goes_wrong),
        cmocka_unit_test(test_what_is_not_whole_is_not_installed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
