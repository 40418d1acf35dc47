/* `state` written behind. Most rows that a message touches change again within a second, and most messages
 * are gone by then. So a commit changes tables in memory (rows.h), one for each shard, and only what is left
 * of many commits goes on to the body, as one batch with the applied position of the last of them. A crash
 * loses no more than it does anyway: `state` has no write-ahead log, and the log of the shard repeats what is
 * missing.
 *
 *     commit -> open table --(full, flush, iteration)--> settling --> batch of the body
 *
 * When the tables together, or the body, lag, wp_store_lag says so, and the router slows its gateways down. If
 * that does not help, commits are braked at the largest lag: each rests for what it adds. Either leaves processor
 * and disk to who is behind, long before a commit has to wait for a whole table.
 *
 * Any thread; commits of one shard come from one thread at a time. Private to storage/. */
#ifndef WP_STORAGE_BEHIND_H
#define WP_STORAGE_BEHIND_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "storage/store.h"

#define WP_BEHIND_BYTES_MAX (32ull * 1024 * 1024) /* of all tables of a store, roughly */
#define WP_BEHIND_PASSING_SHARE 4u /* of what is committed counts towards a flush, whatever stays of it */
#define WP_BEHIND_LAG_MAX 100u     /* the lag at which commits would begin to wait; 0 = all keeps up */

struct wp_behind_shard;

struct wp_behind {
    struct wp_behind_shard *shards[WP_STORE_SHARDS_MAX]; /* NULL: never committed; atomic */
    uint32_t shard_count;      /* atomic */
    uint64_t bytes_max;        /* of all tables; the body may set it before the first commit */
    uint64_t open_bytes;       /* in all tables, open or being settled; atomic */
    uint64_t unflushed_bytes;  /* by which tables grew since the last flush began; atomic */
    uint64_t committed_bytes;  /* of batches since then, whether they stayed or not; atomic */
    uint64_t logged_bytes;     /* of log entries since then; atomic */
    uint64_t brake_us_per_kib; /* at the largest lag; the body may set it before the first commit */
    uint32_t body_lag;         /* set by the body; atomic */
    uint32_t due_from;         /* where wp_behind_settle_due goes on */
};

void wp_behind_init(struct wp_behind *behind);
void wp_behind_fini(struct wp_behind *behind);

/* The lag of something that piles up: 0 up to `from`, WP_BEHIND_LAG_MAX at `to` and beyond. */
uint32_t wp_behind_lag(uint64_t amount, uint64_t from, uint64_t to);

/* Hands everything committed so far to the body: of one shard; of the shard that `key` names, or of all when
 * it names none; of all. WP_OK or the failure of the store. */
int wp_behind_settle(struct wp_store *store, uint32_t shard);
int wp_behind_settle_key(struct wp_store *store, struct wp_slice key);
int wp_behind_settle_all(struct wp_store *store);
/* Whether a shard has something to settle. */
bool wp_behind_moved(struct wp_store *store, uint32_t shard);
/* From now on what is committed counts for the next flush. */
void wp_behind_flush_begins(struct wp_store *store);
/* Of one shard whose table is full; *ret_more: there are others. The body calls it soon after its
 * `settle_soon`, on one thread. */
int wp_behind_settle_due(struct wp_store *store, bool *ret_more);

#endif
