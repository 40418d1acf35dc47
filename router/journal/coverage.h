/* Decides whether a journal has everything that a shard's state lacks. Pure. */
#ifndef WP_ROUTER_JOURNAL_COVERAGE_H
#define WP_ROUTER_JOURNAL_COVERAGE_H

#include "router/journal/reader.h"

struct wp_journal_coverage {
    char problem[128];   /* Empty: it is complete, as far as its lines can show. */
    uint64_t current_ms; /* A majority of the routers signed a checkpoint at this time or later. */
    uint64_t epoch;      /* This and the next: the newest entry that is known to exist. */
    uint64_t last;
};

/* Whether the line is of the state's own series or of a later epoch. Other series of the same epoch come from
 * an empty cluster that was started with the same key. */
bool wp_journal_line_continues(const struct wp_journal_line *line, const struct wp_journal_head *state);

/* `lines` are those of one shard, as the reader orders them. `state_ms` is the time of its state. */
struct wp_journal_coverage wp_journal_coverage(const struct wp_journal_line *lines, uint32_t count,
    const struct wp_journal_head *state, uint64_t state_ms);

#endif
