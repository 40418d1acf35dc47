/* Everything that can happen next in the small world. */
#ifndef WP_TESTS_EXPLORE_MOVES_H
#define WP_TESTS_EXPLORE_MOVES_H

#include "tests/explore/world.h"

#define NOWHERE SHARDS

struct move {
    const char *text; /* For people. The subject's name or number follows it. */
    enum { ONCE, FOR_SHARDS, FOR_PEOPLE, FOR_PEOPLE_OR_NOBODY, FOR_USERS, FOR_LINKS } subjects;
    unsigned events; /* A scenario must have these bits of enum events. */
    /* The cluster's own moves come to an end by themselves. Only the others count against the search's bound.
     */
    bool is_free;
    /* Returns the index of the shard whose entry it is, or NOWHERE if it cannot happen now. */
    uint32_t (*where)(const struct world *world, uint32_t subject);
    /* Runs within that entry. */
    void (*play)(struct world *world, uint32_t subject);
};

/* Its last row has no text. The first is the submit. */
extern const struct move moves[];

static inline uint32_t shard_if(bool possible, uint32_t shard)
{
    if (!possible) {
        return NOWHERE;
    }
    return shard;
}

/* The person's phone stores what is queued for it. */
void phone_store(struct world *world, uint32_t person);

uint32_t move_subject_count(const struct move *move);
/* Plays it as one entry of `shard`, and checks the result. The caller frees that shard's new page. */
void move_play(struct world *world, const struct move *move, uint32_t subject, uint32_t shard);

#endif
