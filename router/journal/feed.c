/* A checkpoint follows each run of entries and each change of voters, and is repeated while nothing changes.
 */
#include "router/journal/feed.h"

#include <stdlib.h>

#define REPEATED_MS (UINT64_C(24) * 3600 * 1000)

struct feed_cursor {
    uint64_t began_ms;      /* Of the series. */
    uint64_t passed;        /* Entries up to this one are not owed. */
    uint64_t checkpoint_ms; /* 0: one is due. */
    uint32_t voters;
};

struct wp_journal_feed {
    uint64_t started_ms;
    uint32_t shard_count;
    uint32_t count;
    struct wp_journal_line lines[WP_JOURNAL_BATCH_MAX];
    struct feed_cursor cursors[];
};

struct wp_journal_feed *wp_journal_feed_create(uint32_t shard_count, uint64_t wall_ms)
{
    struct wp_journal_feed *feed = calloc(1, sizeof *feed + shard_count * sizeof *feed->cursors);
    if (feed) {
        feed->started_ms = wall_ms;
        feed->shard_count = shard_count;
    }
    return feed;
}

void wp_journal_feed_destroy(struct wp_journal_feed **feed)
{
    free(*feed);
    *feed = NULL;
}

/* The newest entry that is too old to repeat or no longer stored. */
static uint64_t start_find(
    const struct wp_journal_feed *feed, struct wp_store *store, uint32_t shard, uint64_t last)
{
    struct wp_journal_entry entry;
    while (last > 0 && wp_journal_entry_read(store, shard, last, &entry) == WP_OK &&
           entry.time_ms + REPEATED_MS > feed->started_ms) {
        last--;
    }
    return last;
}

static void shard_feed(struct wp_journal_feed *feed, struct wp_store *store, uint32_t shard,
    const struct wp_journal_view *view, uint64_t wall_ms)
{
    struct feed_cursor *cursor = &feed->cursors[shard - 1];
    struct wp_journal_line line = {.shard = shard, .voters = view->voters, .head = view->head};
    uint64_t last = view->head.last;
    if (cursor->began_ms != view->head.began_ms) {
        *cursor = (struct feed_cursor){
            .began_ms = view->head.began_ms, .passed = start_find(feed, store, shard, last)};
    }
    if (last > cursor->passed + WP_JOURNAL_KEPT_MAX) {
        cursor->passed = last - WP_JOURNAL_KEPT_MAX;
    }
    for (uint64_t next = cursor->passed + 1; next <= last && feed->count < WP_JOURNAL_BATCH_MAX; next++) {
        if (wp_journal_entry_read(store, shard, next, &line.entry)) {
            break; /* A snapshot may be replacing the shard. Until the retry, the checkpoint shows the gap. */
        }
        feed->lines[feed->count++] = line;
    }
    /* The difference wraps if the clock was set back, which makes a checkpoint due. */
    bool due = last > cursor->passed || view->voters != cursor->voters ||
               wall_ms - cursor->checkpoint_ms >= WP_JOURNAL_CHECKPOINT_MS;
    if (due && feed->count < WP_JOURNAL_BATCH_MAX) {
        line.entry = (struct wp_journal_entry){.time_ms = wall_ms};
        feed->lines[feed->count++] = line;
    }
}

uint32_t wp_journal_feed_next(struct wp_journal_feed *feed, struct wp_store *store,
    const struct wp_journal_view *views, uint64_t wall_ms, const struct wp_journal_line **ret_lines)
{
    feed->count = 0;
    for (uint32_t i = 0; i < feed->shard_count; i++) {
        if (views[i].head.began_ms && views[i].voters) {
            shard_feed(feed, store, i + 1, &views[i], wall_ms);
        }
    }
    *ret_lines = feed->lines;
    return feed->count;
}

void wp_journal_feed_written(struct wp_journal_feed *feed)
{
    for (const struct wp_journal_line *line = feed->lines; line < feed->lines + feed->count; line++) {
        struct feed_cursor *cursor = &feed->cursors[line->shard - 1];
        cursor->passed = line->entry.sequence ? line->entry.sequence : cursor->passed;
        cursor->checkpoint_ms = line->entry.sequence ? 0 : line->entry.time_ms;
        cursor->voters = line->voters;
    }
}
