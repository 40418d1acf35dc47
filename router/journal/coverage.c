/* A journal is complete for a shard if, for the state's series and for that of each later epoch:
 *
 * 1. It has every entry that the state lacks, up to the highest number that any line mentions.
 * 2. It has recent checkpoints from a majority of the voters. Every replica writes every entry, so the logs
 *    of a majority include a router that took part in each commit. A survivor's own log does not suffice.
 * 3. The series that an epoch names as its predecessor is there too. */
#include "router/journal/coverage.h"

#include <inttypes.h>
#include <stdio.h>

#define RECENT_MS (2 * WP_JOURNAL_CHECKPOINT_MS)
#define MAX(a, b) ((a) > (b) ? (a) : (b))
#define PROBLEM(coverage, ...)                                                                               \
    ((coverage)->problem[0] ? 0 : snprintf((coverage)->problem, sizeof(coverage)->problem, __VA_ARGS__))

bool wp_journal_line_continues(const struct wp_journal_line *line, const struct wp_journal_head *state)
{
    return line->head.epoch > state->epoch || line->head.began_ms == state->began_ms || !state->began_ms;
}

/* The latest time up to which a majority signed checkpoints; 0 if there is no majority. */
static uint64_t majority_ms(const struct wp_journal_line *checkpoints, uint32_t count)
{
    const struct wp_journal_line *newest = checkpoints;
    uint64_t time_ms = 0;
    for (uint32_t i = 0; i < count; i++) {
        newest = checkpoints[i].entry.time_ms > newest->entry.time_ms ? &checkpoints[i] : newest;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t signers = 0;
        for (uint32_t k = 0; k < count; k++) {
            signers += checkpoints[k].entry.time_ms >= checkpoints[i].entry.time_ms;
        }
        if (signers > newest->voters / 2) {
            time_ms = MAX(time_ms, checkpoints[i].entry.time_ms);
        }
    }
    return time_ms;
}

static void entry_missing(struct wp_journal_coverage *coverage, uint64_t epoch, uint64_t sequence)
{
    PROBLEM(coverage, "entry %" PRIu64 " of epoch %" PRIu64 " is missing from the journal", sequence, epoch);
}

/* Moves on from the series that `coverage` describes to the one that begins with `head`. */
static void epoch_enter(struct wp_journal_coverage *coverage, const struct wp_journal_head *head)
{
    if (head->prior_epoch > coverage->epoch) {
        PROBLEM(coverage, "the journal has no lines of epoch %" PRIu64, head->prior_epoch);
    } else if (head->prior_epoch == coverage->epoch && head->prior_last > coverage->last) {
        entry_missing(coverage, coverage->epoch, coverage->last + 1);
    }
    coverage->epoch = head->epoch;
    coverage->last = 0;
}

static void series_check(struct wp_journal_coverage *coverage, const struct wp_journal_line *lines,
    uint32_t count, uint64_t known_ms)
{
    uint64_t next = coverage->last + 1;
    uint32_t checkpoints = 0;
    for (const struct wp_journal_line *line = lines; line < lines + count; line++) {
        coverage->last = MAX(coverage->last, MAX(line->head.last, line->entry.sequence));
        next += line->entry.sequence == next;
        checkpoints += line->entry.sequence == 0;
        known_ms = line->entry.sequence ? MAX(known_ms, line->entry.time_ms) : known_ms;
    }
    coverage->current_ms = majority_ms(lines, checkpoints);
    if (next <= coverage->last) {
        entry_missing(coverage, coverage->epoch, next);
    } else if (!coverage->current_ms) {
        PROBLEM(coverage, "the journal does not include the lines of a majority of the routers");
    } else if (coverage->current_ms + RECENT_MS < known_ms) {
        PROBLEM(coverage, "the journal is out of date");
    }
}

struct wp_journal_coverage wp_journal_coverage(const struct wp_journal_line *lines, uint32_t count,
    const struct wp_journal_head *state, uint64_t state_ms)
{
    struct wp_journal_coverage coverage = {.epoch = state->epoch, .last = state->last};
    bool found = false;
    if (!state->began_ms) {
        PROBLEM(&coverage, "the data is of feature level 1, which has no journal");
    }
    for (uint32_t first = 0, end = 0; first < count; first = end) {
        while (end < count && wp_journal_series_compare(&lines[first], &lines[end]) == 0) {
            end++;
        }
        if (!wp_journal_line_continues(&lines[first], state)) {
            continue;
        }
        if (lines[first].head.began_ms == state->began_ms) {
            found = true;
        } else {
            epoch_enter(&coverage, &lines[first].head);
        }
        series_check(&coverage, lines + first, end - first, state_ms);
    }
    if (!found) {
        PROBLEM(&coverage, "the journal has no lines of this cluster from epoch %" PRIu64, state->epoch);
    }
    return coverage;
}
