/* Another router on the fabric: what it may send, and what is not taken from it. The router under test
 * belongs to a cluster of three; the test plays router-2 and never votes, so nothing is led here. */
#include "tests/unit/router/router_fixture.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "cluster/raft/message.h"
#include "proto/frame.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/snapshot_inner.h"

#define WAIT_US 5000000u
#define SHARD 1u

struct other {
    uv_loop_t loop;
    struct wp_fabric *fabric;
    struct wp_link *link;
    bool up;
    uint32_t chunks; /* that came */
    struct {
        uint64_t session, chunk;
        int error;
        bool last, whole;
    } chunk; /* the last one */
};

static void on_up(void *context, struct wp_link *link)
{
    (void)link;
    ((struct other *)context)->up = true;
}

static void on_down(void *context, struct wp_link *link, int error)
{
    (void)link;
    (void)error;
    ((struct other *)context)->up = false;
}

static void on_frame(void *context, struct wp_link *link, enum wp_frame_type type, struct wp_slice payload)
{
    struct other *other = context;
    struct wp_arena arena;
    Wp__SnapshotChunk *chunk;
    (void)link;
    if (type != WP_FRAME_SNAPSHOT_CHUNK) {
        fail_msg("an answer of type %d", (int)type);
    }
    wp_arena_init(&arena, 1u << 20);
    assert_int_equal(
        wp_schema_decode(&wp__snapshot_chunk__descriptor, payload, &arena, (ProtobufCMessage **)&chunk),
        WP_OK);
    other->chunks++;
    other->chunk.session = chunk->session;
    other->chunk.chunk = chunk->chunk;
    other->chunk.error = chunk->error;
    other->chunk.last = chunk->last;
    other->chunk.whole = chunk->checksum == wp_snapshot_sum(chunk);
    wp_arena_fini(&arena);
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

static void other_up(struct other *other, struct router *router, uint64_t directory_id)
{
    *other = (struct other){0};
    assert_int_equal(uv_loop_init(&other->loop), 0);
    const struct wp_fabric_config config = {
        .loop = &other->loop,
        .zmq_context = router->zmq_context,
        .node = "router-2",
        .role = WP__ROLE__ROLE_ROUTER,
        .cluster_id = CLUSTER_ID,
        .incarnation = 1,
        .directory_id = directory_id,
        .keys = &router->peer_keys[0],
    };
    const struct wp_fabric_callbacks callbacks = {other, on_up, on_down, on_frame, on_turn, on_writable};
    assert_int_equal(wp_fabric_create(&config, &callbacks, &other->fabric), WP_OK);
    assert_int_equal(wp_fabric_connect(other->fabric, wp_reactor_endpoint(router->reactors[0]),
                         router->keys.public_text, &other->link),
        WP_OK);
    uint64_t end_us = wp_clock_mono_us() + WAIT_US;
    while (!other->up) {
        assert_true(wp_clock_mono_us() < end_us);
        uv_run(&other->loop, UV_RUN_NOWAIT);
        usleep(500);
    }
}

static void other_down(struct other *other)
{
    wp_fabric_destroy(&other->fabric);
    uv_run(&other->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&other->loop), 0);
}

static void send_rpc(struct other *other, uint32_t group, uint64_t from, uint64_t to, struct wp_slice rpc)
{
    Wp__Raft raft = WP__RAFT__INIT;
    uint8_t copy[256];
    assert_true(rpc.size <= sizeof(copy));
    memcpy(copy, rpc.data, rpc.size);
    raft.group = group;
    raft.from = from;
    raft.to = to;
    raft.rpc = (ProtobufCBinaryData){rpc.size, copy};
    assert_int_equal(wp_link_send(other->link, WP_LINK_CONTROL, WP_FRAME_RAFT, &raft.base), WP_OK);
}

/* Sends one RPC and waits until the router counted it as refused; what was sent before it was not. */
static void send_refused_by(
    struct other *other, uint32_t group, uint64_t from, uint64_t to, struct wp_slice rpc)
{
    uint64_t before = wp_metric_get(WP_M_PEER_REFUSED);
    uint64_t end_us = wp_clock_mono_us() + WAIT_US;
    send_rpc(other, group, from, to, rpc);
    while (wp_metric_get(WP_M_PEER_REFUSED) == before) {
        assert_true(wp_clock_mono_us() < end_us);
        uv_run(&other->loop, UV_RUN_NOWAIT);
        usleep(500);
    }
    assert_int_equal(wp_metric_get(WP_M_PEER_REFUSED), before + 1);
}

static void send_refused(struct other *other, uint64_t from, uint64_t to, struct wp_slice rpc)
{
    send_refused_by(other, SHARD, from, to, rpc);
}

static struct wp_bytes *append_make(void)
{
    const struct wp_rpc rpc = {
        .type = WP_RPC_APPEND, .term = 1, .append = {.previous_index = 1, .previous_term = 1}};
    struct wp_bytes *bytes = wp_rpc_encode(&rpc, NULL);
    assert_non_null(bytes);
    return bytes;
}

static void start(struct router *router, uint64_t known_directory_id)
{
    router_init(router);
    router->node_count = 3;
    router->peer_directory_id = known_directory_id;
    router_up(router);
}

static void stop(struct router *router)
{
    router_down(router);
    router_fini(router);
}

static void test_raft_frames_of_others_are_not_taken(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    start(&router, 0);
    other_up(&other, &router, 7);
    struct wp_bytes *append = append_make();
    struct wp_slice rpc = wp_slice(append->data, append->size);
    uint64_t self = WP_RAFT_ID(1, 0);
    send_refused(&other, WP_RAFT_ID(3, 0), self, rpc);             /* in the name of router-3 */
    send_refused(&other, WP_RAFT_ID(2, 0), WP_RAFT_ID(1, 9), rpc); /* to a replica that is not here */
    send_refused(&other, WP_RAFT_ID(2, 0), WP_RAFT_ID(3, 0), rpc); /* to another node */
    send_refused(&other, WP_RAFT_ID(2, 0), self, wp_slice("junk", 4));
    send_refused(&other, WP_RAFT_ID(2, 0), self, wp_slice(append->data, append->size - 1));
    wp_bytes_release(&append);
    other_down(&other);
    stop(&router);
}

static void test_a_node_that_forgot_is_not_heard(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    start(&router, 7); /* the roster knows router-2 with this data directory */
    other_up(&other, &router, 8);
    struct wp_bytes *append = append_make();
    send_refused(&other, WP_RAFT_ID(2, 0), WP_RAFT_ID(1, 0), wp_slice(append->data, append->size));
    wp_bytes_release(&append);
    other_down(&other);
    stop(&router);
}

/* A router that was away while another was rebuilt: from the rebuilt one as leader of the meta group it hears
 * of it, and takes nothing else from it before. */
static void test_a_rebuilt_node_is_heard_as_leader_of_the_meta_group(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    start(&router, 7);
    other_up(&other, &router, 8);
    struct wp_bytes *append = append_make();
    const struct wp_rpc ask = {.type = WP_RPC_VOTE, .flags = WP_RPC_PRE_VOTE, .term = 9};
    struct wp_bytes *vote = wp_rpc_encode(&ask, NULL);
    assert_non_null(vote);
    struct wp_slice rpc = wp_slice(append->data, append->size);
    uint64_t self = WP_RAFT_ID(1, 0), old = WP_RAFT_ID(2, 0), rebuilt = WP_RAFT_ID(2, 1);
    send_rpc(&other, WP_META_GROUP, rebuilt, self, rpc);
    send_refused_by(&other, WP_META_GROUP, old, self, rpc);
    send_refused_by(&other, WP_META_GROUP, rebuilt, self, wp_slice(vote->data, vote->size));
    send_refused_by(&other, WP_META_GROUP, WP_RAFT_ID(3, 1), self, rpc);
    send_refused_by(&other, SHARD, rebuilt, self, rpc);
    wp_bytes_release(&append);
    wp_bytes_release(&vote);
    other_down(&other);
    stop(&router);
}

/* Known to have forgotten: what it founded anew from its configuration, under the old id, must not vote. */
static void test_an_old_replica_of_a_node_that_forgot_is_not_heard(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    router_init(&router);
    router.node_count = 3;
    router.peer_counts_from = 1;
    router_up(&router);
    other_up(&other, &router, 7);
    const struct wp_rpc vote = {
        .type = WP_RPC_VOTE_RESULT, .flags = WP_RPC_GRANTED | WP_RPC_PRE_VOTE, .term = 2};
    struct wp_bytes *bytes = wp_rpc_encode(&vote, NULL);
    assert_non_null(bytes);
    send_refused(&other, WP_RAFT_ID(2, 0), WP_RAFT_ID(1, 0), wp_slice(bytes->data, bytes->size));
    wp_bytes_release(&bytes);
    other_down(&other);
    stop(&router);
}

struct look {
    struct wp_reactor_job job; /* first */
    uint64_t replica;
    uv_sem_t done;
};

static void look_run(struct wp_reactor_job *job, struct wp_reactor *reactor)
{
    struct look *look = (struct look *)job;
    const struct shard *meta = wp_reactor_group_of(reactor, WP_META_GROUP);
    look->replica = meta ? meta->replica : 0;
    uv_sem_post(&look->done);
}

/* Raft id under which the router is at work in the meta group; 0: none. */
static uint64_t meta_replica(struct router *router)
{
    struct look look = {.job.run = look_run};
    assert_int_equal(uv_sem_init(&look.done, 0), 0);
    assert_int_equal(wp_reactor_post(router->reactors[0], &look.job), WP_OK);
    uv_sem_wait(&look.done);
    uv_sem_destroy(&look.done);
    return look.replica;
}

/* Removed, emptied and added again: a leader may still call it by its old number before one does by the new.
 */
static void test_a_router_that_joins_takes_the_later_number(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    router_init(&router);
    router.node_count = 3;
    router.joins = true;
    router_up(&router);
    other_up(&other, &router, 7);
    struct wp_bytes *append = append_make();
    uint64_t end_us = wp_clock_mono_us() + WAIT_US;
    for (uint32_t number = 4; number <= 5; number++) {
        while (meta_replica(&router) != WP_RAFT_ID(number, 0)) {
            assert_true(wp_clock_mono_us() < end_us);
            send_rpc(&other, WP_META_GROUP, WP_RAFT_ID(2, 0), WP_RAFT_ID(number, 0),
                wp_slice(append->data, append->size));
            uv_run(&other.loop, UV_RUN_NOWAIT);
            usleep(5000);
        }
    }
    wp_bytes_release(&append);
    other_down(&other);
    stop(&router);
}

static bool loses_acceptance, starts_barred;

void __real_wp_form_bar(struct shard *shard);
void __wrap_wp_form_bar(struct shard *shard);
void __wrap_wp_form_bar(struct shard *shard)
{
    __real_wp_form_bar(shard);
    if (shard->number == WP_META_GROUP) {
        starts_barred = shard->barred;
    }
}

int __real_wp_store_fact_set(struct wp_store *store, const char *name, struct wp_slice value);
int __wrap_wp_store_fact_set(struct wp_store *store, const char *name, struct wp_slice value);
int __wrap_wp_store_fact_set(struct wp_store *store, const char *name, struct wp_slice value)
{
    if (loses_acceptance && strcmp(name, "founder-0") == 0) {
        return WP_OK;
    }
    return __real_wp_store_fact_set(store, name, value);
}

/* A crash during the wipe leaves the new replica on the disk, without what is written afterwards. */
static void test_a_called_replica_votes_after_a_crash_at_its_beginning(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    loses_acceptance = true;
    start(&router, 0);
    assert_true(starts_barred);
    other_up(&other, &router, 7);
    struct wp_bytes *append = append_make();
    uint64_t called = WP_RAFT_ID(1, 1), end_us = wp_clock_mono_us() + WAIT_US;
    while (meta_replica(&router) != called) {
        assert_true(wp_clock_mono_us() < end_us);
        send_rpc(&other, WP_META_GROUP, WP_RAFT_ID(2, 0), called, wp_slice(append->data, append->size));
        uv_run(&other.loop, UV_RUN_NOWAIT);
        usleep(5000);
    }
    wp_bytes_release(&append);
    other_down(&other);
    router_down(&router);
    loses_acceptance = false;
    router_up(&router);
    assert_int_equal(meta_replica(&router), called);
    stop(&router);
    assert_false(starts_barred);
}

/* Asks for a chunk and waits for the answer; its error. */
static int pull(
    struct other *other, uint32_t group, uint64_t from, uint64_t to, uint64_t session, uint64_t chunk)
{
    Wp__SnapshotPull ask = WP__SNAPSHOT_PULL__INIT;
    ask.group = group;
    ask.from = from;
    ask.to = to;
    ask.session = session;
    ask.chunk = chunk;
    uint32_t before = other->chunks;
    uint64_t end_us = wp_clock_mono_us() + WAIT_US;
    assert_int_equal(wp_link_send(other->link, WP_LINK_ROUTINE, WP_FRAME_SNAPSHOT_PULL, &ask.base), WP_OK);
    while (other->chunks == before) {
        assert_true(wp_clock_mono_us() < end_us);
        uv_run(&other->loop, UV_RUN_NOWAIT);
        usleep(500);
    }
    assert_int_equal(other->chunk.session, session);
    assert_int_equal(other->chunk.chunk, chunk);
    return other->chunk.error;
}

/* A source of snapshots answers who may ask, repeats the chunk that was lost on the way, and nothing else. */
static void test_a_snapshot_is_read_in_order_by_those_who_may(void **state)
{
    (void)state;
    struct router router;
    struct other other;
    start(&router, 0);
    other_up(&other, &router, 7);
    uint64_t self = WP_RAFT_ID(1, 0), mine = WP_RAFT_ID(2, 0);
    assert_int_equal(
        pull(&other, SHARD, WP_RAFT_ID(3, 0), self, 1, 0), WP_E_UNAVAILABLE); /* in router-3's name */
    assert_int_equal(
        pull(&other, SHARD, mine, WP_RAFT_ID(1, 9), 1, 0), WP_E_UNAVAILABLE); /* no such replica */
    assert_int_equal(pull(&other, 999, mine, self, 1, 0), WP_E_UNAVAILABLE);
    assert_int_equal(pull(&other, SHARD, mine, self, 1, 1), WP_E_NOT_FOUND); /* begins in the middle */
    for (int i = 0; i < 2; i++) { /* the second time as if it was lost */
        assert_int_equal(pull(&other, SHARD, mine, self, 1, 0), WP_OK);
        assert_true(other.chunk.whole && other.chunk.last);
    }
    assert_int_equal(pull(&other, SHARD, mine, self, 1, 1), WP_E_NOT_FOUND); /* behind the end */
    assert_int_equal(pull(&other, SHARD, mine, self, 2, 0), WP_OK);          /* begins again */
    assert_int_equal(pull(&other, SHARD, mine, self, 1, 0), WP_OK);
    for (uint32_t i = 1; i < SNAPSHOT_SESSIONS_MAX; i++) {
        assert_int_equal(pull(&other, SHARD, WP_RAFT_ID(2, i), self, 1, 0), WP_OK);
    }
    assert_int_equal(pull(&other, SHARD, WP_RAFT_ID(2, 99), self, 1, 0), WP_E_FULL);
    other_down(&other);
    stop(&router);
}

/* Who is told that a router is none of the cluster may switch it off. */
static void test_a_router_out_of_touch_does_not_know_who_is_there(void **state)
{
    (void)state;
    struct router router;
    start(&router, 0);
    json_decref(router_request(&router, 503, "POST", "/v1/nodes/router-4/remove", NULL));
    json_decref(router_request(&router, 503, "POST", "/v1/nodes/router-4/replace", NULL));
    stop(&router);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_raft_frames_of_others_are_not_taken),
        cmocka_unit_test(test_a_node_that_forgot_is_not_heard),
        cmocka_unit_test(test_a_rebuilt_node_is_heard_as_leader_of_the_meta_group),
        cmocka_unit_test(test_an_old_replica_of_a_node_that_forgot_is_not_heard),
        cmocka_unit_test(test_a_router_that_joins_takes_the_later_number),
        cmocka_unit_test(test_a_called_replica_votes_after_a_crash_at_its_beginning),
        cmocka_unit_test(test_a_snapshot_is_read_in_order_by_those_who_may),
        cmocka_unit_test(test_a_router_out_of_touch_does_not_know_who_is_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
