/* wardpost-explore BOUND [SCENARIO]: plays every order of events in the small world that has at most BOUND
 * events from outside the cluster. See README.md. It exits with 1 at the first breach, and prints the events
 * that led to it.
 *
 * The search is depth first. It goes on from a known world only if it arrives there with more of the bound
 * left. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tests/explore/moves.h"
#include "tests/explore/oracle.h"
#include "tests/explore/pages.h"

#define BOUND_MAX 15U /* What is left of it shares a word with the hash. */
#define DEPTH_MAX 256U

static struct {
    uint64_t *slots; /* A world's hash, with the most of the bound that was left there in its low bits. */
    uint64_t capacity, count;
} seen;

static struct {
    const struct move *move;
    uint32_t subject;
} path[DEPTH_MAX];

static uint64_t entries;
const char *oracle_breach;

static uint64_t *slot_find(uint64_t word)
{
    uint64_t index = (word >> 4) & (seen.capacity - 1);
    while (seen.slots[index] && (seen.slots[index] ^ word) > BOUND_MAX) {
        index = (index + 1) & (seen.capacity - 1);
    }
    return &seen.slots[index];
}

static void seen_resize(uint64_t capacity)
{
    uint64_t *old = seen.slots, old_capacity = seen.capacity;
    seen.slots = calloc(capacity, sizeof *seen.slots);
    seen.capacity = capacity;
    WP_ASSERT(seen.slots);
    for (uint64_t i = 0; i < old_capacity; i++) {
        if (old[i]) {
            *slot_find(old[i]) = old[i];
        }
    }
    free(old);
}

/* Returns false if the world has been searched with as much of the bound. */
static bool seen_add(const struct world *world, uint32_t bound)
{
    if (seen.count > seen.capacity / 4 * 3) {
        seen_resize(seen.capacity * 2);
    }
    uint64_t word = (world_hash(world) & ~(uint64_t)BOUND_MAX) | bound;
    uint64_t *slot = slot_find(word);
    if (*slot >= word) {
        return false;
    }
    seen.count += *slot == 0;
    *slot = word;
    return true;
}

static void breach_print(uint32_t depth)
{
    printf("BREACH in %s: %s\n", scenario->name, oracle_breach);
    for (uint32_t i = 0; i <= depth; i++) {
        uint32_t subject = path[i].subject;
        printf("  %s", path[i].move->text);
        if (path[i].move->subjects == FOR_SHARDS || path[i].move->subjects == FOR_LINKS) {
            printf(" %u", subject + 1);
        } else if (path[i].move->subjects != ONCE) {
            printf(" %s", person_name(subject));
        }
        printf("\n");
    }
}

/* Plays one move, if it is possible, and then all that can follow. `bound` is what is left after it. */
static void explore(
    const struct world *before, const struct move *move, uint32_t subject, uint32_t bound, uint32_t depth)
{
    uint32_t shard = move->where(before, subject);
    if (shard == NOWHERE) {
        return;
    }
    WP_ASSERT(depth < DEPTH_MAX); /* The cluster's own moves come to an end. */
    path[depth].move = move;
    path[depth].subject = subject;
    struct world world = *before;
    move_play(&world, move, subject, shard);
    entries++;
    if (oracle_breach) {
        breach_print(depth);
        exit(1);
    }
    bool is_new = seen_add(&world, bound);
    for (const struct move *next = moves; is_new && next->text; next++) {
        uint32_t cost = !next->is_free;
        if (cost > bound || next->events & ~scenario->events) {
            continue;
        }
        for (uint32_t i = 0; i < move_subject_count(next); i++) {
            explore(&world, next, i, bound - cost, depth + 1);
        }
    }
    page_free(world.pages[shard]);
    page_free(world.earlier_pages[shard]);
}

int main(int argc, char **argv)
{
    char *end = NULL;
    unsigned long bound = BOUND_MAX + 1;
    if ((argc == 2 || argc == 3) && argv[1][0]) {
        bound = strtoul(argv[1], &end, 10);
    }
    if (bound > BOUND_MAX || *end) {
        fprintf(stderr, "usage: wardpost-explore BOUND [SCENARIO], with a number of events from 0 to %u\n",
            BOUND_MAX);
        return 64;
    }
    uint64_t states = 0;
    for (scenario = scenarios; scenario->name; scenario++) {
        uint32_t own_bound = (uint32_t)bound;
        if (argc == 2 && scenario->is_brief && own_bound > 1) {
            own_bound--;
        }
        if (argc == 3 && strcmp(argv[2], scenario->name) != 0) {
            continue;
        }
        seen_resize(1024);
        const struct world world = world_make();
        explore(&world, moves, 0, own_bound, 0);
        printf("%s: %llu states with a bound of %u\n", scenario->name, (unsigned long long)seen.count,
            own_bound);
        states += seen.count;
        seen.count = seen.capacity = 0;
    }
    if (states == 0) {
        fprintf(stderr, "wardpost-explore: there is no scenario \"%s\"\n", argv[2]);
        return 64;
    }
    printf("explored %llu states of a page in %llu entries, with up to %lu outside events\n",
        (unsigned long long)states, (unsigned long long)entries, bound);
    return 0;
}
