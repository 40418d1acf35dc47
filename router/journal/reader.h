/* What the reader makes of collected logs, for the replay. */
#ifndef WP_ROUTER_JOURNAL_READER_H
#define WP_ROUTER_JOURNAL_READER_H

#include "router/journal/journal.h"
#include "router/journal/line.h"

/* The verified lines, ordered by shard, epoch, series and sequence. Each series has the newest checkpoint of
 * each router, and then each entry once. */
struct wp_journal {
    struct wp_journal_line *lines;
    uint32_t count;
    uint32_t capacity;
    uint64_t forged;
    uint64_t cluster_id;
    uint8_t key[WP_KEY_SIZE];
};

/* 0 if both lines belong to one series; otherwise their order. */
[[nodiscard]] int wp_journal_series_compare(const struct wp_journal_line *a, const struct wp_journal_line *b);

#endif
