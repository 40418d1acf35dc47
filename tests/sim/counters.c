/* Each run is a forked process, so the counts are in shared memory. */
#include "tests/sim/counters.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/assert.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/world.h"

#define COUNTERS_MAX 256U

static const struct sim_counter *counters[COUNTERS_MAX];
static uint32_t counter_count;
static _Atomic uint64_t *counts;
static const struct sim_counter *stop_at;
static bool is_tallying;

void sim_counter_register(struct sim_counter *counter)
{
    WP_ASSERT(counter_count < COUNTERS_MAX);
    counter->index = counter_count;
    counters[counter_count++] = counter;
}

static int name_compare(const void *first, const void *second)
{
    const struct sim_counter *const *a = first;
    const struct sim_counter *const *b = second;
    return strcmp((*a)->name, (*b)->name);
}

void sim_counters_init(void)
{
    counts =
        mmap(NULL, COUNTERS_MAX * sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    WP_ASSERT(counts != MAP_FAILED);
    qsort(counters, counter_count, sizeof(const struct sim_counter *), name_compare);
}

void sim_count(const struct sim_counter *counter)
{
    atomic_fetch_add(&counts[counter->index], 1);
    if (counter == stop_at) {
        sim_breach(counter->name, "%s", counter->meaning);
    }
}

void sim_count_page(const struct sim_counter *counter, const uint8_t *id)
{
    if (counter == stop_at) {
        sim_breach(counter->name, "page %s: %s", sim_id_text(id), counter->meaning);
    }
    sim_count(counter);
}

void sim_tally(const struct sim_counter *counter, const uint8_t *id)
{
    if (is_tallying && id) {
        sim_count_page(counter, id);
    } else if (is_tallying) {
        sim_count(counter);
    }
}

void sim_counters_tally(const char *(*check)(void))
{
    is_tallying = true;
    (void)check();
    is_tallying = false;
}

bool sim_counters_stop_at(const char *name)
{
    for (uint32_t i = 0; i < counter_count; i++) {
        if (counters[i]->is_hazard && strcmp(counters[i]->name, name) == 0) {
            stop_at = counters[i];
            return true;
        }
    }
    return false;
}

void sim_counters_print(FILE *out)
{
    for (uint32_t i = 0; i < counter_count; i++) {
        const struct sim_counter *counter = counters[i];
        unsigned long long count = counts[counter->index];
        if (count > 0) {
            (void)fprintf(out, "%-6s %9llu  %s: %s\n", counter->is_hazard ? "hazard" : "check", count,
                counter->name, counter->meaning);
        }
    }
}

static bool prefix_expect(const char *prefix, size_t size, FILE *out)
{
    bool is_known = false;
    bool is_met = true;
    for (uint32_t i = 0; i < counter_count; i++) {
        if (strncmp(counters[i]->name, prefix, size) != 0) {
            continue;
        }
        is_known = true;
        if (counts[counters[i]->index] == 0) {
            (void)fprintf(out, "NEVER COUNTED %s: %s\n", counters[i]->name, counters[i]->meaning);
            is_met = false;
        }
    }
    if (!is_known) {
        (void)fprintf(out, "no check or hazard has a name that begins with \"%.*s\"\n", (int)size, prefix);
    }
    return is_known && is_met;
}

bool sim_counters_expect(const char *prefixes, FILE *out)
{
    bool is_met = true;
    while (*prefixes) {
        size_t size = strcspn(prefixes, ",");
        if (!prefix_expect(prefixes, size, out)) {
            is_met = false;
        }
        prefixes += size + (prefixes[size] == ',');
    }
    return is_met;
}
