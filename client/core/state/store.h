/* The sealed store: tables of one shape in one SQLite file. One owner thread.
 *
 * A row has numbers to find it by and two values. The values are sealed one by one (XChaCha20-Poly1305;
 * table, row and column are associated data), names and ids that rows are found by are keyed hashes (marks):
 * no plain text reaches the file. Numbers (states, times, how much there is) stand in the clear.
 *
 * What is written belongs to one transaction until wp_store_commit; after it, it survives power cuts.
 * If SQLite rolls the transaction back after an error, further writes and the commit fail with WP_E_IO. */
#ifndef WP_AGENT_STORE_H
#define WP_AGENT_STORE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"

#define WP_STORE_VERSION 4 /* Of the schema; stored as PRAGMA user_version. */
#define WP_STORE_KEY_SIZE 32u
#define WP_MARK_SIZE 16u

/* X(name, number, table): numbers are part of what is sealed, for ever. */
#define WP_TABLES(X)                                                                                         \
    X(VALUES, 1, "vals")                                                                                     \
    X(MESSAGES, 2, "messages") /* group: chat; state: HomeState */                                           \
    X(CHATS, 3, "chats")       /* time: of the last message; group: its key */                               \
    X(OUTBOX, 4, "outbox")                                                                                   \
    X(SENT, 5, "sent") /* other ids that a message went under; group: its key */                             \
    X(SEEN, 6, "seen")                                                                                       \
    X(CONTACTS, 7, "contacts")                                                                               \
    X(SESSIONS, 8, "sessions")                                                                               \
    X(PREKEYS, 9, "prekeys") /* key: id; state: 0 signed, 1 one-time */                                      \
    X(EARLY, 10, "early")    /* outcomes that came before their message; group: of its id */                 \
    X(NAMES, 11, "names")    /* DirectoryEntry */                                                            \
    X(PHOTOS, 12, "photos")  /* group: key of the message */ \
    X(STATS, 13, "stats")    /* HomeReference; see stat.c */

enum wp_table {
#define X(name, number, table) WP_TABLE_##name = number,
    WP_TABLES(X)
#undef X
        WP_TABLE_COUNT,
};

struct wp_row {
    int64_t key; /* grows with each new row; 0: a new one */
    int64_t group;
    int64_t state;
    uint64_t time_ms;
    bool has_mark; /* unique in its table */
    bool is_damaged; /* It has placeholders for values, and stays damaged until it is saved with a body. */
    uint8_t mark[WP_MARK_SIZE];
    struct wp_slice head, body; /* read: borrowed until the next call on the store */
};

struct wp_store;

/* Opens or creates FOLDER/store.db. WP_OK; WP_E_CORRUPT (also: another key); WP_E_IO, WP_E_NO_SPACE,
 * WP_E_NOMEM. An older schema is upgraded. WP_E_VERSION: the schema is newer; the store is left unchanged. */
int wp_store_open(const char *folder, const uint8_t key[WP_STORE_KEY_SIZE], struct wp_store **ret_store);
/* Opens it without its key. Only wp_store_count and scans with `no_values` work then. */
int wp_store_open_keyless(const char *folder, struct wp_store **ret_store);
/* The message for the user about an error of wp_store_open. */
const char *wp_store_error_text(int error);
void wp_store_close(struct wp_store **store); /* what was not committed is gone; wipes the keys */

void wp_store_mark(const struct wp_store *store, enum wp_table table, struct wp_slice a, struct wp_slice b,
    uint8_t ret_mark[WP_MARK_SIZE]);
/* A group for a name. */
int64_t wp_store_group(const struct wp_store *store, enum wp_table table, const char *name);

/* Inserts (row->key is set) or replaces group, state, time and head; the body only when body.data is not
 * NULL. The mark never changes. WP_OK, WP_E_EXISTS (mark; nothing is changed), or WP_E_IO, WP_E_NO_SPACE,
 * WP_E_NOMEM: then the transaction is to be given up (wp_store_rollback). */
int wp_store_save(struct wp_store *store, enum wp_table table, struct wp_row *row);
/* Key of the next new row, and to leave out all up to `key`. */
int64_t wp_store_key_next(const struct wp_store *store, enum wp_table table);
void wp_store_key_skip(struct wp_store *store, enum wp_table table, int64_t key);
int wp_store_delete(struct wp_store *store, enum wp_table table, int64_t key);
/* Deletes all rows up to `key`. */
int wp_store_delete_until(struct wp_store *store, enum wp_table table, int64_t key);
int wp_store_delete_group(struct wp_store *store, enum wp_table table, int64_t group);

/* WP_OK, WP_E_NOT_FOUND, WP_E_CORRUPT, WP_E_IO, WP_E_NOMEM. */
int wp_store_get(struct wp_store *store, enum wp_table table, int64_t key, struct wp_row *ret_row);
int wp_store_find(
    struct wp_store *store, enum wp_table table, const uint8_t mark[WP_MARK_SIZE], struct wp_row *ret_row);

/* Gives placeholders to a row whose values fail authentication, or returns WP_E_CORRUPT. If the head is lost
 * (its data is NULL), it may read other rows, which are not salvaged, and then pack a new head in `spare`. */
typedef int wp_salvage_fn(struct wp_store *store, enum wp_table table, struct wp_row *row, struct wp_buffer *spare);
void wp_store_salvage_set(struct wp_store *store, wp_salvage_fn *salvage);

/* Single values by name, in the table VALUES. Errors as above. */
int wp_store_value_save(struct wp_store *store, const char *name, struct wp_slice value);
int wp_store_value_read(struct wp_store *store, const char *name, struct wp_slice *ret_value);

/* Rows in the order of their keys, one a call, without a lock between calls: rows may be changed and deleted
 * meanwhile. */
struct wp_scan {
    enum wp_table table;
    bool down; /* newest first */
    bool by_group;
    bool by_state; /* with by_group only */
    bool no_values; /* Head and body are not opened, so damage to them does not matter. */
    int64_t group, state;
    int64_t from; /* the next row is behind this key; 0: from the end where it begins */
};
/* The next row, WP_E_NOT_FOUND at the end; errors as above. */
int wp_store_next(struct wp_store *store, struct wp_scan *scan, struct wp_row *ret_row);

/* Rows in `state`, of one group or (group NULL) of all. */
int64_t wp_store_count(struct wp_store *store, enum wp_table table, int64_t state, const int64_t *group);

bool wp_store_changed(const struct wp_store *store); /* there is something to commit */
int wp_store_commit(struct wp_store *store);
/* What this transaction deletes is overwritten in the file, also where older versions of it stand, when it is
 * committed. Without this that happens with time. */
void wp_store_forget(struct wp_store *store);
void wp_store_rollback(struct wp_store *store);

/* Size of the file without what is free in it. */
uint64_t wp_store_size_bytes(struct wp_store *store);
/* For tests of a full disk: the file takes no more than `pages` more. */
void wp_store_limit(struct wp_store *store, uint32_t pages);

#endif
