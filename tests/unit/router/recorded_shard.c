/* The format of a log is in tests/sim/record.h. */
#include "tests/unit/router/recorded_shard.h"

#include <glob.h>
#include <stdlib.h>

#include "router/reactor/policy.h"
#include "tests/support/sim_store/sim.h"
#include "tests/support/test.h"

#define ARENA_BYTES_MAX (1U << 20)

void recorded_logs_each(size_t stride, void (*each)(const char *path))
{
    glob_t logs;
    if (getenv("WP_ALL_LOGS")) {
        stride = 1;
    }
    assert_int_equal(glob("replay/*.log", 0, NULL, &logs), 0);
    for (size_t i = 0; i < logs.gl_pathc; i += stride) {
        each(logs.gl_pathv[i]);
    }
    globfree(&logs);
}

void recorded_open(struct recorded_shard *shard, const char *path)
{
    uint8_t head[24];
    *shard = (struct recorded_shard){.log = fopen(path, "rb"), .store = wp_sim_create()};
    assert_non_null(shard->log);
    assert_int_equal(fread(head, sizeof head, 1, shard->log), 1);
    shard->number = wp_get_u32le(head);
    shard->limits = wp_policy_first_limits(wp_get_u32le(head + 4), head + 8);
    wp_arena_init(&shard->arena, ARENA_BYTES_MAX);
    assert_int_equal(recorded_restart(shard), WP_OK);
}

void recorded_close(struct recorded_shard *shard)
{
    wp_machine_destroy(&shard->machine);
    wp_store_close(&shard->store);
    wp_arena_fini(&shard->arena);
    wp_buffer_free(&shard->entry);
    assert_int_equal(fclose(shard->log), 0);
}

bool recorded_next(struct recorded_shard *shard)
{
    uint8_t head[12];
    if (fread(head, sizeof head, 1, shard->log) != 1) {
        return false;
    }
    shard->index = wp_get_u32le(head);
    shard->term = wp_get_u32le(head + 4);
    size_t size = wp_get_u32le(head + 8);
    shard->entry.size = 0;
    uint8_t *entry = wp_buffer_reserve(&shard->entry, size + 1);
    assert_non_null(entry);
    assert_int_equal(fread(entry, 1, size, shard->log), size);
    shard->entry.size = size;
    return true;
}

int recorded_apply(struct recorded_shard *shard, uint64_t *ret_digest)
{
    struct wp_applied applied = {0};
    wp_arena_reset(&shard->arena);
    int error = wp_machine_apply(shard->machine, shard->index, shard->term,
        wp_slice(shard->entry.data, shard->entry.size), &shard->arena, &applied);
    *ret_digest = applied.digest;
    return error;
}

int recorded_restart(struct recorded_shard *shard)
{
    wp_machine_destroy(&shard->machine);
    return wp_machine_create(shard->store, shard->number, &shard->limits, &shard->machine);
}
