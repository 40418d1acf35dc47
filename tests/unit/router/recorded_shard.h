/* A shard that applies one of the recorded logs in replay/ (tests/sim/README.md, "Replaying released rules").
 * test_machine_replay.c has a reader of its own, because it must compile in the tree of a release. */
#ifndef WP_TESTS_RECORDED_SHARD_H
#define WP_TESTS_RECORDED_SHARD_H

#include <stdio.h>

#include "router/state/machine.h"

struct recorded_shard {
    FILE *log;
    uint32_t number;
    struct wp_machine_limits limits;
    struct wp_store *store;
    struct wp_machine *machine;
    struct wp_arena arena;
    uint32_t index; /* This and the next two describe the entry that was read last. */
    uint32_t term;
    struct wp_buffer entry;
};

/* Calls `each` with the path of every `stride`th log, or of every log if WP_ALL_LOGS is set in the
 * environment. */
void recorded_logs_each(size_t stride, void (*each)(const char *path));

void recorded_open(struct recorded_shard *shard, const char *path);
void recorded_close(struct recorded_shard *shard);
/* Reads the next entry. Returns false at the end of the log. */
bool recorded_next(struct recorded_shard *shard);
/* Applies that entry, and returns what wp_machine_apply does. */
int recorded_apply(struct recorded_shard *shard, uint64_t *ret_digest);
/* Loads the machine from the store again, and returns what wp_machine_create does. */
int recorded_restart(struct recorded_shard *shard);

#endif
