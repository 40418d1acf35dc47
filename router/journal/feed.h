/* Decides which journal lines one destination is still owed. Every replica writes every entry, so a leader's
 * crash loses none. One thread; it reads the store. */
#ifndef WP_ROUTER_JOURNAL_FEED_H
#define WP_ROUTER_JOURNAL_FEED_H

#include "router/journal/line.h"

#define WP_JOURNAL_BATCH_MAX 500u

/* What a reactor reports of a shard; all zeros if it has no replica. */
struct wp_journal_view {
    struct wp_journal_head head;
    uint32_t voters;
};

struct wp_journal_feed;

/* A new feed repeats the entries of the day before `wall_ms`, in case the previous process had not written
 * them. Returns NULL when out of memory. */
struct wp_journal_feed *wp_journal_feed_create(uint32_t shard_count, uint64_t wall_ms);
void wp_journal_feed_destroy(struct wp_journal_feed **feed);

/* Returns the number of lines that are due; WP_JOURNAL_BATCH_MAX means that more may follow. They lack the
 * cluster and the router, and are borrowed until the next call. `views` is indexed by shard - 1. */
uint32_t wp_journal_feed_next(struct wp_journal_feed *feed, struct wp_store *store,
    const struct wp_journal_view *views, uint64_t wall_ms, const struct wp_journal_line **ret_lines);
/* The destination has the last batch. Without this call, its lines are due again. */
void wp_journal_feed_written(struct wp_journal_feed *feed);

#endif
