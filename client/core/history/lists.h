/* Lists of messages. Each is a group of the table STATS, whose rows are references to messages. A reference
 * can outlive its message, so whoever reads a list drops the entries that no longer belong to it. */
#ifndef WP_CORE_LISTS_H
#define WP_CORE_LISTS_H

#include "client/core/state/core.h"

/* These numbers are stored. The lists of stat.c have the others below 15. */
enum {
    WP_LIST_UNACKNOWLEDGED = 1,
    WP_LIST_TAKEN = 8,
    WP_LIST_AWAITING = 9,
    WP_LIST_PAGES = 15,
    WP_LIST_ACTIVE_PAGES = 16,  /* Those that may be open or have something unread. */
    WP_LIST_UNSENT_READS = 200, /* Its rows are RPCs (tracking.c). */
    WP_LIST_WARNED = 201,       /* Pages that may have a warning. */
    WP_LIST_QUEUED_LINKS = 210,
    WP_LIST_QUEUED_ACTS = 211, /* Pages (act_queue.h). */
};

/* Plus the key of a page: its corrections (heading.h). */
#define WP_LIST_CORRECTIONS (INT64_C(1) << 40)

/* The mark of the row that puts message `key` into a list. */
void wp_list_mark(const struct wp_store *store, int64_t list, int64_t key, uint8_t ret_mark[WP_MARK_SIZE]);
/* Adds message `key` to a list or removes it. Idempotent. */
void wp_list_set(struct wp_core *core, int64_t list, int64_t key, bool member);
/* A scan that begins with the newest entry. */
struct wp_scan wp_list_scan(int64_t list);
/* The key of the scan's next message, or 0 at the end. */
int64_t wp_list_next(struct wp_core *core, struct wp_scan *scan);

#endif
