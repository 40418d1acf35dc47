#include "gateway/upstream/copies.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"

struct wp_copies_open {
    uint64_t publish;
    uint64_t accepted_ms; /* latest of all */
    uint64_t since_ms;
    uint32_t line;
    uint32_t left;
    int error; /* the first one */
    bool accepted;
    bool locked; /* of any member */
};

void wp_copies_fini(struct wp_copies *copies)
{
    free(copies->open);
    *copies = (struct wp_copies){0};
}

static struct wp_copies_open *open_find(const struct wp_copies *copies, uint64_t publish)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        if (copies->open[i].publish == publish) {
            return &copies->open[i];
        }
    }
    return NULL;
}

int wp_copies_begin(
    struct wp_copies *copies, uint64_t publish, uint32_t count, uint32_t line, uint64_t now_ms)
{
    struct wp_copies_open *known = open_find(copies, publish);
    if (known) {
        known->left = count;
        return WP_OK;
    }
    if (copies->count == copies->capacity) {
        uint32_t capacity = copies->capacity ? copies->capacity * 2 : 4;
        struct wp_copies_open *grown = realloc(copies->open, capacity * sizeof *grown);
        if (!grown) {
            return WP_E_NOMEM;
        }
        copies->open = grown;
        copies->capacity = capacity;
    }
    copies->open[copies->count++] =
        (struct wp_copies_open){.publish = publish, .since_ms = now_ms, .line = line, .left = count};
    return WP_OK;
}

bool wp_copies_may_go(struct wp_copies *copies, uint64_t publish, uint32_t line, uint64_t now_ms)
{
    uint32_t others = 0;
    uint64_t since_ms = now_ms;
    bool hurries = (line & 3) == WP__LANE__STAT;
    bool known = open_find(copies, publish) != NULL;
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct wp_copies_open *open = &copies->open[i];
        uint64_t age_ms = now_ms - open->since_ms;
        bool before = open->line == line && open->publish < publish;
        others += age_ms < WP_COPIES_CROWD_MS && !hurries && !known;
        if ((before && age_ms < WP_COPIES_WAIT_MS) || others == WP_COPIES_OPEN_MAX) {
            return false;
        }
        since_ms = before && open->since_ms < since_ms ? open->since_ms : since_ms;
    }
    /* Without memory it goes all the same: what follows may pass it then. */
    if (!known) {
        (void)wp_copies_begin(copies, publish, 1, line, since_ms);
    }
    return true;
}

bool wp_copies_before(const struct wp_copies *copies, uint64_t publish, uint32_t line, uint64_t now_ms)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct wp_copies_open *open = &copies->open[i];
        if (open->line == line && open->publish < publish && now_ms - open->since_ms < WP_COPIES_WAIT_MS) {
            return true;
        }
    }
    return false;
}

static bool is_temporary(int error)
{
    return error && wp_error_class(error) == WP_CLASS_RETRY;
}

bool wp_copies_answered(struct wp_copies *copies, struct wp_submit_answer *answer)
{
    struct wp_copies_open *open = open_find(copies, answer->publish);
    if (!open || answer->error == WP_E_STALE_EPOCH) { /* which ends the connection */
        return true;
    }
    open->accepted = open->accepted || answer->error == WP_OK;
    open->locked = open->locked || answer->locked;
    if (!open->error || (is_temporary(answer->error) && !is_temporary(open->error))) {
        open->error = answer->error;
    }
    open->accepted_ms = answer->accepted_ms > open->accepted_ms ? answer->accepted_ms : open->accepted_ms;
    uint32_t answered = answer->copies ? answer->copies : 1;
    WP_ASSERT(answered <= open->left);
    open->left -= answered;
    if (open->left > 0) {
        return false;
    }
    /* While the cluster's time is set forward, an id is in the future only for the shards that lag. */
    bool wavers = open->accepted && (is_temporary(open->error) || open->error == WP_E_ID_IN_FUTURE);
    answer->error = wavers ? WP_E_UNAVAILABLE : open->error;
    answer->accepted_ms = open->accepted_ms;
    answer->locked = open->locked;
    *open = copies->open[--copies->count];
    return true;
}
