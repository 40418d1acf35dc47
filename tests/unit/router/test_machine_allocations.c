/* No replica may run on with another state after an allocation has failed.
 *
 * This program replaces the C library's allocator, so it also sees the allocations of protobuf-c and qsort.
 * At each allocation of an apply it forks. In the child the allocation fails, and the apply must then either
 * return WP_E_NOMEM or make the same writes as in the parent. Each request to an arena counts too, as if the
 * arena needed a new block. */
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/assert.h"
#include "cluster/meta/meta.h"
#include "proto/frame.h"
#include "tests/support/sim_store/sim.h"
#include "tests/support/test.h"
#include "tests/unit/router/recorded_shard.h"

#define CHILD_STOPPED 10  /* The exit status of a child whose apply returned WP_E_NOMEM. */
#define CHILD_SURVIVED 11 /* Likewise for WP_OK. */
#define CHILD_SKIPPED 12  /* The allocation was the simulated store's own. */
#define SURVIVORS_MAX 64U
#define SITES 65536U

static struct {
    bool is_armed;
    bool is_child;
    bool fails_next;      /* The next allocation fails without a fork. */
    bool is_tried[SITES]; /* By the hash of an allocation's site. */
    bool tries_all;       /* Also the later allocations of each site. */
    uint64_t *survivors; /* Shared with the children: the digests of those that survived the present apply. */
    uint32_t survivor_count;
    int bad_status; /* Of a child that ended in any other way. */
    uint64_t stopped_count;
} trial;

/* Returns true in a new child, whose allocation is to fail. Most tests try only the first allocation at each
 * site, where the depth of the stack stands for the chain of callers. */
static bool failure_forks(const void *caller)
{
    if (trial.fails_next) {
        trial.fails_next = false;
        return true;
    }
    if (!trial.is_armed) {
        return false;
    }
    uint64_t site = (uintptr_t)__builtin_frame_address(0) * 65599 + (uintptr_t)caller;
    bool *is_tried = &trial.is_tried[(site * UINT64_C(0x9e3779b97f4a7c15) >> 32) % SITES];
    if (*is_tried && !trial.tries_all) {
        return false;
    }
    *is_tried = true;
    pid_t child = fork();
    if (child == 0) {
        trial.is_armed = false;
        trial.is_child = true;
        (void)close(STDERR_FILENO); /* The store would log each failure. */
        return true;
    }
    int status = -1;
    (void)waitpid(child, &status, 0);
    if (status == W_EXITCODE(CHILD_STOPPED, 0)) {
        trial.stopped_count++;
    } else if (status == W_EXITCODE(CHILD_SURVIVED, 0) && trial.survivor_count + 1 < SURVIVORS_MAX) {
        trial.survivor_count++;
    } else if (status != W_EXITCODE(CHILD_SKIPPED, 0)) {
        trial.bad_status = status;
    }
    return false;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the C library and the linker choose these names. */
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) /* They have allocators of their own. */
typeof(malloc) __libc_malloc;
typeof(calloc) __libc_calloc;
typeof(realloc) __libc_realloc;

void *malloc(size_t size)
{
    return failure_forks(__builtin_return_address(0)) ? NULL : __libc_malloc(size);
}

void *calloc(size_t nmemb, size_t size)
{
    return failure_forks(__builtin_return_address(0)) ? NULL : __libc_calloc(nmemb, size);
}

void *realloc(void *ptr, size_t size)
{
    return failure_forks(__builtin_return_address(0)) ? NULL : __libc_realloc(ptr, size);
}
#endif

typeof(wp_arena_alloc) __real_wp_arena_alloc, __wrap_wp_arena_alloc;
void *__wrap_wp_arena_alloc(struct wp_arena *arena, size_t size)
{
    if (!failure_forks(__builtin_return_address(0))) {
        return __real_wp_arena_alloc(arena, size);
    }
    struct wp_arena empty;
    wp_arena_init(&empty, SIZE_MAX);
    trial.fails_next = true;
    return __real_wp_arena_alloc(&empty, size);
}

/* The simulated store aborts when it runs out of memory. The product must not, so its assertions end a child
 * otherwise. */
typeof(abort) __real_abort, __wrap_abort;
void __wrap_abort(void)
{
    if (trial.is_child) {
        _exit(CHILD_SKIPPED);
    }
    __real_abort();
}

typeof(wp_assert_failed) __wrap_wp_assert_failed;
void __wrap_wp_assert_failed(const char *condition, const char *file, int line)
{
    (void)dprintf(STDOUT_FILENO, "%s:%d: assertion failed: %s\n", file, line, condition);
    _exit(EXIT_FAILURE);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void trial_begin(void)
{
    trial.survivor_count = 0;
    trial.is_armed = true;
}

/* Takes the outcome of what was tried. A child ends here. */
static void trial_end(int error, uint64_t digest, const char *what, uint32_t index)
{
    trial.is_armed = false;
    if (trial.is_child) {
        trial.survivors[trial.survivor_count] = digest;
        if (error == WP_E_NOMEM) {
            _exit(CHILD_STOPPED);
        }
        _exit(error == WP_OK ? CHILD_SURVIVED : EXIT_FAILURE);
    }
    assert_int_equal(error, WP_OK);
    if (trial.bad_status != 0) {
        fail_msg("%s, entry %u: a failed allocation gave the wait status %#x", what, index, trial.bad_status);
    }
    for (uint32_t i = 0; i < trial.survivor_count; i++) {
        if (trial.survivors[i] != digest) {
            fail_msg("%s, entry %u: a failed allocation changed the result", what, index);
        }
    }
}

static int set_up(void **state)
{
    (void)state;
    memset(&trial, 0, sizeof trial);
    trial.survivors = mmap(NULL, SURVIVORS_MAX * sizeof *trial.survivors, PROT_READ | PROT_WRITE,
        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return trial.survivors == MAP_FAILED;
}

static int tear_down(void **state)
{
    (void)state;
    print_message("%llu failed allocations ended in WP_E_NOMEM\n", (unsigned long long)trial.stopped_count);
    return munmap(trial.survivors, SURVIVORS_MAX * sizeof *trial.survivors);
}

TEST_FIXTURE(set_up, tear_down);

static void log_try(const char *path)
{
    struct recorded_shard shard;
    recorded_open(&shard, path);
    while (recorded_next(&shard)) {
        uint64_t digest;
        trial_begin();
        int error = recorded_apply(&shard, &digest);
        trial_end(error, digest, path, shard.index);
    }
    /* A load that blamed the data would exit with the code for a damaged disk. */
    uint64_t hash = 0;
    trial_begin();
    int error = recorded_restart(&shard);
    trial.is_armed = false;
    if (!error) {
        error = wp_machine_hash(shard.machine, &hash);
    }
    trial_end(error, hash, path, shard.index);
    recorded_close(&shard);
}

TEST(a_shard_stops_or_makes_the_same_writes_at_each_site_of_all_logs)
{
    recorded_logs_each(1, log_try);
    assert_true(trial.stopped_count > 1000);
}

TEST(a_shard_stops_or_makes_the_same_writes_at_each_allocation_of_a_few_logs)
{
    trial.tries_all = true;
    recorded_logs_each(640, log_try);
    assert_true(trial.stopped_count > 1000);
}

TEST(reaching_the_limit_of_an_arena_is_no_failed_allocation)
{
    struct wp_arena arena;
    ProtobufCMessage *message;
    wp_arena_init(&arena, 1);
    uint64_t failures = wp_alloc_failures();
    int error = wp_schema_decode(&wp__meta_policy__descriptor, wp_slice("", 0), &arena, &message);
    assert_int_equal(wp_alloc_check(failures, error), WP_E_MALFORMED);
    wp_arena_fini(&arena);
}

static void meta_try(struct wp_meta *meta, uint32_t index, uint8_t type, const ProtobufCMessage *command)
{
    struct wp_buffer entry = WP_BUFFER_INIT;
    struct wp_arena arena;
    struct wp_meta_applied applied = {0};
    wp_arena_init(&arena, SIZE_MAX);
    assert_int_equal(wp_entry_head_encode(1, &entry), WP_OK);
    assert_int_equal(wp_schema_append(&entry, type, command), WP_OK);
    trial_begin();
    int error = wp_meta_apply(meta, index, 1, wp_slice(entry.data, entry.size), &arena, &applied);
    trial_end(error, applied.digest, "the meta group", index);
    assert_true(applied.changed && applied.digest != 0);
    wp_arena_fini(&arena);
    wp_buffer_free(&entry);
}

TEST(the_meta_group_stops_or_makes_the_same_writes)
{
    struct wp_store *store = wp_sim_create();
    struct wp_meta *meta;
    struct wp_arena arena;
    struct wp_roster *roster = wp_roster_create(4);
    roster->nodes[roster->node_count++] = (struct wp_roster_node){
        .number = 1, .reactors = 1, .name = "router-1", .endpoint = "tcp://127.0.0.1:7401"};
    memset(roster->nodes[0].key, 'a', WP_KEY_TEXT_SIZE - 1);
    roster->replication = 1;
    wp_roster_place_first(roster);
    Wp__MetaPolicy policy = WP__META_POLICY__INIT;
    policy.key = wp_lend_text("stat_deadline_s");
    policy.value = wp_lend_text("90");
    wp_arena_init(&arena, SIZE_MAX);
    assert_int_equal(wp_meta_create(store, 4, &meta), WP_OK);

    trial.tries_all = true;
    meta_try(meta, 1, WP_META_BOOTSTRAP, &wp_meta_bootstrap_fill(roster, &arena)->base);
    meta_try(meta, 2, WP_META_POLICY, &policy.base);
    wp_meta_destroy(&meta);
    trial_begin();
    int error = wp_meta_create(store, 4, &meta);
    trial_end(error, 0, "loading the meta group", 2);
    assert_true(trial.stopped_count > 20);

    wp_meta_destroy(&meta);
    wp_roster_release(&roster);
    wp_arena_fini(&arena);
    wp_store_close(&store);
}
