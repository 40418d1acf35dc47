/* Index records that several rows of mailboxes share, from feature level 4: the copies of a team message in
 * one shard, or the receipts that report their delivery. Such rows differ only in their position and, for
 * receipts, in the person. One record lists them, so a fan-out costs the store one write instead of one for
 * each member.
 *
 * The rows in memory are the same as with records of their own. It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_STORE_SHARED_INDEX_H
#define WP_ROUTER_STATE_STORE_SHARED_INDEX_H

#include "router/state/tables/handles.h"
#include "router/state/tables/mailbox.h"

/* A record is rewritten whenever rows leave it, so the most rows bound the cost of one acknowledgement. */
#define WP_SHARED_INDEX_ROWS_MAX 256U
#define WP_SHARED_INDEX_ROWS_MIN 4U /* Fewer rows get records of their own. */

struct wp_machine;
struct wp_mailbox;
struct wp_shared_index;

/* All zero is empty. */
struct wp_shared_indexes {
    struct wp_handles handles;
    uint32_t stored; /* Records that list rows, apart from the open one. */
    uint32_t open;   /* The handle of the record that the current entry is filling, or 0. */
    struct wp_shared_index *dirty;
};

/* Stores the index of a row that was just appended to its lane, in a shared record or in one of its own.
 * Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_shared_index_add(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row);
/* Takes a row out of its shared record, because the row is dropped or has changed. */
void wp_shared_index_remove(struct wp_machine *machine, struct wp_row *row);
/* Writes the records that the entry has changed. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_shared_indexes_flush(struct wp_machine *machine);

#endif
