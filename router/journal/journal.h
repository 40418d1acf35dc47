/* Reads the lock journal from collected logs and replays it on restored or recovered shards
 * (docs/operator/lock-journal.md). For offline use, on one thread. */
#ifndef WP_ROUTER_JOURNAL_JOURNAL_H
#define WP_ROUTER_JOURNAL_JOURNAL_H

#include "router/state/audit/journal.h"

struct wp_journal;
struct wp_vault;

/* Reads `paths`, which are separated by commas. Unrelated, repeated, torn and forged lines are skipped, and
 * their order does not matter. `audit_seed` is that of struct wp_identity. Returns WP_OK, or WP_E_NOT_FOUND,
 * WP_E_IO, WP_E_TOO_LARGE or WP_E_NOMEM with a sentence in `ret_text`. */
[[nodiscard]] int wp_journal_load(const char *paths, uint64_t cluster_id, const uint8_t audit_seed[32],
    struct wp_journal **ret_journal, char *ret_text, size_t text_size);
void wp_journal_destroy(struct wp_journal **journal);
/* The highest epoch that a line names, or 0. `journal` may be NULL. */
uint64_t wp_journal_last_epoch(const struct wp_journal *journal);

/* Sums over shards. Start with zeros. */
struct wp_journal_report {
    uint64_t replayed;   /* Entries that changed something. */
    uint64_t wiped;      /* Wipes that only the vault knew of. */
    uint64_t held;       /* Devices that are held now. */
    uint64_t forged;     /* Lines that name this cluster and have an invalid signature. */
    uint64_t current_ms; /* Every complete shard is covered at least up to this time. 0: none is complete. */
    uint32_t incomplete; /* Shards for which the journal is missing or incomplete. */
    char reason[160];    /* Why, for the first of them. */
};

/* Call it once for each shard, inside wp_machine_edit and after wp_machine_epoch_begin. It repeats the lost
 * changes and the wipes that `vault` records, notes the shares that it lacks, holds persons' devices unless
 * the journal is complete for the shard, and begins the journal of the new epoch. `journal` and `vault` may
 * be NULL. Returns WP_OK, WP_E_NOMEM or an error of the store. */
[[nodiscard]] int wp_journal_replay(const struct wp_journal *journal, const struct wp_vault *vault,
    struct wp_machine *machine, struct wp_journal_report *report);

#endif
