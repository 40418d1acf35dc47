/* The life of a run (machine_run.h): entries, restarts, power cuts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/address.h"
#include "tests/unit/router/machine_run.h"

static char people_names[MODEL_PEOPLE][8];
const char *people[MODEL_PEOPLE];

static void time_step(struct run *run)
{
    uint64_t draw = run_below(run, 1000);
    uint64_t step_ms = draw < 700   ? run_below(run, 3000)
                       : draw < 960 ? run_below(run, 2 * MINUTE_MS)
                       : draw < 990 ? run_below(run, 40 * MINUTE_MS)
                       : draw < 995 ? run_below(run, 5 * HOUR_MS)
                                    : 0;
    run->f.time_ms += step_ms;
    if (draw >= 998) {
        run->f.time_ms += 25ull * HOUR_MS;
    }
}

void run_entry(struct run *run)
{
    time_step(run);
    uint64_t back_ms =
        run_chance(run, 5) ? run_below(run, MINUTE_MS) : 0; /* a leader whose clock is behind */
    run->f.time_ms -= back_ms;
    fixture_begin(&run->f);
    run->f.time_ms += back_ms;
    model_time(&run->model, run->f.time_ms - back_ms);
    uint32_t count = run_commands_add(run);
    uint32_t removals_before = run->model.removal_count;
    model_close(&run->model);
    run->dropped += run->model.removal_count - removals_before;
    fixture_apply(&run->f);
    run_check_results(run, &run->f.applied, count);
    run_outbox_number(run);
    wp_arena_reset(&run->twin.arena);
    struct wp_slice entry = wp_slice(run->f.entry.data, run->f.entry.size);
    int error = wp_machine_apply(
        run->twin.machine, ++run->twin.index, 1, entry, &run->twin.arena, &run->twin.applied);
    run_expect(run, "error of the twin", (uint64_t)error, WP_OK);
    run_check_results(run, &run->twin.applied, count);
    wp_state_flush_if_due(run->f.store);
    if (run_chance(run, 5)) {
        fixture_restart(&run->f);
        run_check_state(run);
    } else if (run_chance(run, 5)) {
        fixture_crash(&run->f, run->scripted ? run_below(run, UINT32_MAX) : wp_prng_next(&run->prng));
        run_check_state(run);
    } else if (run_chance(run, 10)) {
        run_check_state(run);
    }
}

static void limits_set(struct fixture *f, uint64_t number)
{
    f->limits = run_limits(number);
    fixture_restart(f);
}

/* From here on both have the same limits, whatever they began with. */
static void limits_tell(struct run *run)
{
    const struct wp_machine_limits limits = run_limits(run->seed);
    struct fixture *const both[] = {&run->f, &run->twin};
    for (int i = 0; i < 2; i++) {
        fixture_begin(both[i]);
        fixture_limits(both[i], 1, &limits);
        assert_int_equal(fixture_apply(both[i])->error, WP_OK);
    }
    model_init(&run->model, &limits, run->f.time_ms);
    run->model.limits_version = 1;
}

static uint32_t shard_of(const void *context, uint32_t person)
{
    const struct run *run = context;
    return fixture_shard_of(&run->f, people[person]);
}

/* Names in the order of `people`: the first live in the shard, the others do not. */
static void names_choose(void)
{
    static const uint8_t key[16];
    uint32_t number = 0;
    for (uint32_t person = 0; person < MODEL_PEOPLE; number++) {
        snprintf(people_names[person], sizeof people_names[person], "p%u", number);
        bool here = wp_shard_of(key, MODEL_SHARDS, people_names[person]) == MODEL_SHARD;
        if (here == (person < MODEL_USERS)) {
            people[person] = people_names[person];
            person++;
        }
    }
}

struct run *run_create(unsigned long seed, const struct wp_slice *script)
{
    struct run *run = calloc(1, sizeof *run);
    assert_non_null(run);
    names_choose();
    run->seed = seed;
    run->scripted = script != NULL;
    run->script = script != NULL ? *script : wp_slice(NULL, 0);
    wp_prng_init(&run->prng, seed);
    fixture_init(&run->f);
    fixture_init(&run->twin);
    wp_prng_init(&run->f.prng, seed + 1000000);
    limits_set(&run->f, seed + 1);
    limits_set(&run->twin, seed + 2);
    limits_tell(run);
    run->model.people = people;
    run->model.shard_of = shard_of;
    run->model.context = run;
    return run;
}

void run_finish(struct run *run)
{
    fixture_restart(&run->f);
    run_check_state(run);
}

void run_destroy(struct run *run)
{
    for (uint32_t shard = 1; shard <= MODEL_SHARDS; shard++) {
        for (uint32_t i = 0; i < SOURCE_ITEMS; i++) {
            free(run->sources[shard].items[i].ends);
            wp_buffer_free(&run->sources[shard].packed[i]);
        }
    }
    model_fini(&run->model);
    fixture_fini(&run->f);
    fixture_fini(&run->twin);
    free(run);
}
