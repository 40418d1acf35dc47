/* A shard's part of the lock journal (docs/operator/lock-journal.md): a replicated, numbered list of the
 * changes that a restore must not undo. Routers copy it to places outside the cluster.
 *
 * A series of entries begins when the shard reaches feature level 2, and again with each epoch. Its entries
 * are numbered from 1 without gaps, so a reader can tell when one is missing. */
#ifndef WP_ROUTER_STATE_AUDIT_JOURNAL_H
#define WP_ROUTER_STATE_AUDIT_JOURNAL_H

#include "router/state/machine.h"

#define WP_JOURNAL_KEPT_MAX 10000u /* A shard stores its newest entries; one command adds up to 5,000. */

/* The numbers are stored. */
enum wp_journal_action {
    WP_JOURNAL_LOCK,
    WP_JOURNAL_UNLOCK,
    WP_JOURNAL_WIPE,
    WP_JOURNAL_REMOVE,
    WP_JOURNAL_DEACTIVATE,
    WP_JOURNAL_MEMBER_REMOVE,
    WP_JOURNAL_TEAM_REMOVE,
    WP_JOURNAL_REVOKE, /* Of the issuers that are older than `created_ms`. */
    WP_JOURNAL_ACTION_COUNT
};

struct wp_journal_head {
    uint64_t epoch;
    uint64_t began_ms; /* With `epoch`, it identifies the series. 0: there is no journal yet. */
    uint64_t last;
    uint64_t prior_epoch; /* This and the next: the newest entry that was known when the epoch began. */
    uint64_t prior_last;
};

struct wp_journal_entry {
    uint64_t sequence;
    uint64_t time_ms;
    enum wp_journal_action action;
    uint32_t number;     /* Of the device; otherwise 0. */
    uint64_t created_ms; /* Of the device, user or team. It tells the holders of one name apart. */
    uint64_t key;        /* An enrolled device's tombstone, read as big-endian; otherwise 0. */
    char name[WP_NAME_SIZE_MAX + 1]; /* The user or team. */
    char part[WP_NAME_SIZE_MAX + 1]; /* The device or member; otherwise empty. */
};

const struct wp_journal_head *wp_machine_journal(const struct wp_machine *machine);

/* Reads a stored entry, on any thread. WP_E_NOT_FOUND if it is no longer kept; or an error of the store. */
[[nodiscard]] int wp_journal_entry_read(
    struct wp_store *store, uint32_t shard, uint64_t sequence, struct wp_journal_entry *ret_entry);

/* The rest is for use inside a command or an edit. Each returns WP_OK or WP_E_NOMEM. */

/* Drops the stored entries and begins a series. */
[[nodiscard]] int wp_machine_journal_begin(
    struct wp_machine *machine, uint64_t prior_epoch, uint64_t prior_last);

/* These add an entry, unless there is no journal yet. */
struct wp_device;
struct wp_mailbox;
[[nodiscard]] int wp_machine_journal_device(struct wp_machine *machine, enum wp_journal_action action,
    const struct wp_mailbox *mailbox, const struct wp_device *device);
[[nodiscard]] int wp_machine_journal_name(struct wp_machine *machine, enum wp_journal_action action,
    const char *name, const char *part, uint64_t created_ms);

/* Holds every device of a person that is not locked (commands/hold.c). */
[[nodiscard]] int wp_machine_devices_hold(struct wp_machine *machine);

#endif
