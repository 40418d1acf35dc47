/* Why: the one place that knows SQLite, and the one that seals.
 *
 * Invariants:
 *   1. A value is sealed for its table, row and column: moved elsewhere it does not open.
 *   2. Keys of rows are given out here and grow, so that the row is known before its values are sealed.
 *   3. Statements are reset after each use: no read stays open. */
#include "client/core/state/store.h"

#include <sodium.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/try.h"

#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_SIZE crypto_aead_xchacha20poly1305_ietf_ABYTES
#define CACHE_KIB 2048
#define COLUMNS "key, grp, state, time, mark, head, body"

enum statement {
    INSERT,
    UPDATE,
    UPDATE_BODY,
    DELETE,
    DELETE_UNTIL,
    DELETE_GROUP,
    GET,
    FIND,
    COUNT_ALL,
    COUNT_GROUP,
    UP_ALL, /* six scans: direction, then what is fixed */
    UP_GROUP,
    UP_STATE,
    DOWN_ALL,
    DOWN_GROUP,
    DOWN_STATE,
    STATEMENT_COUNT,
};

/* % is the table. */
static const char *const statement_texts[STATEMENT_COUNT] = {
    [INSERT] = "INSERT INTO % (" COLUMNS ") VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
    [UPDATE] = "UPDATE % SET grp = ?2, state = ?3, time = ?4, head = ?6 WHERE key = ?1",
    [UPDATE_BODY] = "UPDATE % SET grp = ?2, state = ?3, time = ?4, head = ?6, body = ?7 WHERE key = ?1",
    [DELETE] = "DELETE FROM % WHERE key = ?1",
    [DELETE_UNTIL] = "DELETE FROM % WHERE key <= ?1",
    [DELETE_GROUP] = "DELETE FROM % WHERE grp = ?1",
    [GET] = "SELECT " COLUMNS " FROM % WHERE key = ?1",
    [FIND] = "SELECT " COLUMNS " FROM % WHERE mark = ?1",
    [COUNT_ALL] = "SELECT count(*) FROM % WHERE state = ?1",
    [COUNT_GROUP] = "SELECT count(*) FROM % WHERE state = ?1 AND grp = ?2",
    [UP_ALL] = "SELECT " COLUMNS " FROM % WHERE key > ?1 ORDER BY key LIMIT 1",
    [UP_GROUP] = "SELECT " COLUMNS " FROM % WHERE grp = ?2 AND key > ?1 ORDER BY key LIMIT 1",
    [UP_STATE] = "SELECT " COLUMNS " FROM % WHERE state = ?3 AND grp = ?2 AND key > ?1 ORDER BY key LIMIT 1",
    [DOWN_ALL] = "SELECT " COLUMNS " FROM % WHERE key < ?1 ORDER BY key DESC LIMIT 1",
    [DOWN_GROUP] = "SELECT " COLUMNS " FROM % WHERE grp = ?2 AND key < ?1 ORDER BY key DESC LIMIT 1",
    [DOWN_STATE] =
        "SELECT " COLUMNS " FROM % WHERE state = ?3 AND grp = ?2 AND key < ?1 ORDER BY key DESC LIMIT 1",
};

static const char *const table_names[WP_TABLE_COUNT] = {
#define X(name, number, table) [number] = table,
    WP_TABLES(X)
#undef X
};

struct keys {
    uint8_t value[crypto_aead_xchacha20poly1305_ietf_KEYBYTES];
    uint8_t mark[crypto_generichash_KEYBYTES];
};

struct wp_store {
    sqlite3 *database;
    struct keys *keys; /* sodium_malloc */
    wp_salvage_fn *salvage;
    bool damage_logged;
    bool changed;
    bool forget;                  /* with the next commit */
    int64_t last[WP_TABLE_COUNT]; /* key given out last */
    sqlite3_stmt *statements[WP_TABLE_COUNT][STATEMENT_COUNT];
    uint8_t nonces[10][NONCE_SIZE];
    size_t nonces_left; /* None outlasts its transaction, so a snapshot of the machine repeats none. */
    struct wp_buffer plain[2], sealed[2]; /* head and body of the row at hand */
};

static int error_of(int status)
{
    switch (status & 0xff) {
    case SQLITE_OK:
    case SQLITE_ROW:
    case SQLITE_DONE:
        return WP_OK;
    case SQLITE_FULL:
        return WP_E_NO_SPACE;
    case SQLITE_NOMEM:
        return WP_E_NOMEM;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        return WP_E_CORRUPT;
    case SQLITE_CONSTRAINT:
        return WP_E_EXISTS;
    default:
        return WP_E_IO;
    }
}

static int text_run(struct wp_store *store, const char *text)
{
    return error_of(sqlite3_exec(store->database, text, NULL, NULL, NULL));
}

/* Runs a statement that returns one number. */
static int number_read(struct wp_store *store, const char *text, int64_t *ret_number)
{
    sqlite3_stmt *statement = NULL;
    int status = sqlite3_prepare_v2(store->database, text, -1, &statement, NULL);
    status = status == SQLITE_OK ? sqlite3_step(statement) : status;
    if (status == SQLITE_ROW) {
        *ret_number = sqlite3_column_int64(statement, 0);
    }
    sqlite3_finalize(statement);
    return error_of(status);
}

static int tables_make(struct wp_store *store)
{
    int error = WP_OK;
    for (unsigned i = 1; i < WP_TABLE_COUNT && !error; i++) {
        char text[512];
        const char *name = table_names[i];
        snprintf(text, sizeof text,
            "CREATE TABLE IF NOT EXISTS %s (key INTEGER PRIMARY KEY, grp INTEGER, state INTEGER, time "
            "INTEGER,"
            " mark BLOB, head BLOB, body BLOB);"
            "CREATE UNIQUE INDEX IF NOT EXISTS %s_mark ON %s (mark) WHERE mark IS NOT NULL;"
            "CREATE INDEX IF NOT EXISTS %s_group ON %s (grp);"
            "CREATE INDEX IF NOT EXISTS %s_state ON %s (state, grp);",
            name, name, name, name, name, name, name);
        error = text_run(store, text);
    }
    return error;
}

/* Entry N upgrades the schema from version N to N + 1; to change the schema, append an entry. Version 0 is an
 * empty file or a store of Wardpost 0.1.0, which has the tables of version 1 and ignores the version. */
static int (*const migrations[])(struct wp_store *store) = {
    tables_make, tables_make /* Adds "names". */, tables_make /* Adds "photos". */,
    tables_make /* Adds "stats". */};
_Static_assert(sizeof migrations / sizeof migrations[0] == WP_STORE_VERSION, "one migration per version");

/* Each migration commits together with its version number. The caller closes the store after an error. */
static int schema_upgrade(struct wp_store *store, int64_t version)
{
    int error = WP_OK;
    for (; version < WP_STORE_VERSION && !error; version++) {
        char commit[64];
        snprintf(commit, sizeof commit, "PRAGMA user_version = %d; COMMIT", (int)version + 1);
        error = text_run(store, "BEGIN IMMEDIATE");
        error = error ? error : migrations[version](store);
        error = error ? error : text_run(store, commit);
    }
    return error;
}

/* Reads the schema version without writing to the file. */
static int schema_check(struct wp_store *store, int64_t *ret_version)
{
    /* The lock of the home lets nobody else in, so that no shared memory file is needed. */
    int error = text_run(store, "PRAGMA locking_mode = EXCLUSIVE");
    error = error ? error : number_read(store, "PRAGMA user_version", ret_version);
    if (!error && (*ret_version < 0 || *ret_version > WP_STORE_VERSION)) {
        /* Closing would otherwise copy the write-ahead log into the file. */
        sqlite3_db_config(store->database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
        return WP_E_VERSION;
    }
    return error;
}

/* A row that only the right key opens. */
static int key_check(struct wp_store *store)
{
    static const char word[] = "wardpost store 1";
    uint8_t mark[WP_MARK_SIZE];
    struct wp_row row;
    wp_store_mark(store, WP_TABLE_VALUES, wp_slice(word, sizeof word), wp_slice(NULL, 0), mark);
    int error = wp_store_find(store, WP_TABLE_VALUES, mark, &row);
    if (error != WP_E_NOT_FOUND) {
        return error;
    }
    if (store->last[WP_TABLE_VALUES] > 0) {
        return WP_E_CORRUPT;
    }
    row = (struct wp_row){.has_mark = true, .head = wp_slice(word, sizeof word)};
    memcpy(row.mark, mark, sizeof mark);
    error = wp_store_save(store, WP_TABLE_VALUES, &row);
    return error ? error : wp_store_commit(store);
}

static int store_open(const char *folder, const uint8_t key[WP_STORE_KEY_SIZE], struct wp_store **ret_store)
{
    char path[1200];
    struct wp_store *store = calloc(1, sizeof *store);
    if (!store) {
        return WP_E_NOMEM;
    }
    store->keys = sodium_malloc(sizeof *store->keys);
    if (!store->keys) {
        free(store);
        return WP_E_NOMEM;
    }
    crypto_kdf_derive_from_key(store->keys->value, sizeof store->keys->value, 1, "wp-store", key);
    crypto_kdf_derive_from_key(store->keys->mark, sizeof store->keys->mark, 2, "wp-store", key);
    snprintf(path, sizeof path, "%s/store.db", folder);
    int error = error_of(sqlite3_open_v2(
        path, &store->database, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL));
    char settings[400];
    int64_t version = 0;
    snprintf(settings, sizeof settings,
        "PRAGMA auto_vacuum = INCREMENTAL; PRAGMA journal_mode = WAL;"
        "PRAGMA synchronous = FULL; PRAGMA temp_store = MEMORY; PRAGMA cache_size = -%d;"
        "PRAGMA journal_size_limit = 4194304; PRAGMA trusted_schema = OFF; PRAGMA secure_delete = ON;",
        CACHE_KIB);
    error = error ? error : schema_check(store, &version);
    error = error ? error : text_run(store, settings);
    error = error ? error : schema_upgrade(store, version);
    for (unsigned i = 1; i < WP_TABLE_COUNT && !error; i++) {
        char text[64];
        snprintf(text, sizeof text, "SELECT max(key) FROM %s", table_names[i]);
        error = number_read(store, text, &store->last[i]);
    }
    if (error) {
        wp_store_close(&store);
        return error;
    }
    *ret_store = store;
    return WP_OK;
}

int wp_store_open(const char *folder, const uint8_t key[WP_STORE_KEY_SIZE], struct wp_store **ret_store)
{
    struct wp_store *store = NULL;
    WP_TRY(store_open(folder, key, &store));
    int error = key_check(store);
    if (error) {
        wp_store_close(&store);
        return error;
    }
    *ret_store = store;
    return WP_OK;
}

int wp_store_open_keyless(const char *folder, struct wp_store **ret_store)
{
    static const uint8_t no_key[WP_STORE_KEY_SIZE];
    return store_open(folder, no_key, ret_store);
}

const char *wp_store_error_text(int error)
{
    return error == WP_E_VERSION
               ? "this device's data was created by a newer version of Wardpost; update Wardpost to open it"
               : wp_error_text(error);
}

void wp_store_close(struct wp_store **store)
{
    struct wp_store *taken = *store;
    *store = NULL;
    if (!taken) {
        return;
    }
    wp_store_rollback(taken);
    for (unsigned i = 0; i < WP_TABLE_COUNT; i++) {
        for (unsigned j = 0; j < STATEMENT_COUNT; j++) {
            sqlite3_finalize(taken->statements[i][j]);
        }
    }
    sqlite3_close(taken->database);
    for (unsigned i = 0; i < 2; i++) {
        if (taken->plain[i].data) {
            sodium_memzero(taken->plain[i].data, taken->plain[i].capacity);
        }
        wp_buffer_free(&taken->plain[i]);
        wp_buffer_free(&taken->sealed[i]);
    }
    sodium_free(taken->keys);
    free(taken);
}

void wp_store_mark(const struct wp_store *store, enum wp_table table, struct wp_slice a, struct wp_slice b,
    uint8_t ret_mark[WP_MARK_SIZE])
{
    crypto_generichash_state state;
    uint8_t front[12];
    wp_put_u32le(front, table);
    wp_put_u64le(front + 4, a.size);
    crypto_generichash_init(&state, store->keys->mark, sizeof store->keys->mark, WP_MARK_SIZE);
    crypto_generichash_update(&state, front, sizeof front);
    crypto_generichash_update(&state, a.data, a.size);
    crypto_generichash_update(&state, b.data, b.size);
    crypto_generichash_final(&state, ret_mark, WP_MARK_SIZE);
}

int64_t wp_store_group(const struct wp_store *store, enum wp_table table, const char *name)
{
    uint8_t mark[WP_MARK_SIZE];
    int64_t group;
    wp_store_mark(store, table, wp_slice(name, strlen(name)), wp_slice(NULL, 0), mark);
    memcpy(&group, mark, sizeof group);
    return group;
}

static void place_write(uint8_t place[16], enum wp_table table, int64_t key, unsigned column)
{
    wp_put_u32le(place, table);
    wp_put_u64le(place + 4, (uint64_t)key);
    wp_put_u32le(place + 12, column);
}

static int value_seal(
    struct wp_store *store, enum wp_table table, int64_t key, unsigned column, struct wp_slice plain)
{
    struct wp_buffer *out = &store->sealed[column];
    uint8_t place[16];
    out->size = 0;
    uint8_t *to = wp_buffer_reserve(out, NONCE_SIZE + plain.size + TAG_SIZE);
    if (!to) {
        return WP_E_NOMEM;
    }
    place_write(place, table, key, column);
    if (store->nonces_left == 0) { /* One system call serves several values. */
        randombytes_buf(store->nonces, sizeof store->nonces);
        store->nonces_left = sizeof store->nonces / NONCE_SIZE;
    }
    memcpy(to, store->nonces[--store->nonces_left], NONCE_SIZE);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        to + NONCE_SIZE, NULL, plain.data, plain.size, place, sizeof place, NULL, to, store->keys->value);
    out->size = NONCE_SIZE + plain.size + TAG_SIZE;
    return WP_OK;
}

static int value_open(struct wp_store *store, enum wp_table table, int64_t key, unsigned column,
    struct wp_slice sealed, struct wp_slice *ret_plain)
{
    struct wp_buffer *out = &store->plain[column];
    uint8_t place[16];
    *ret_plain = wp_slice(NULL, 0);
    if (sealed.size == 0) {
        return WP_OK;
    }
    if (sealed.size < NONCE_SIZE + TAG_SIZE) {
        return WP_E_CORRUPT;
    }
    out->size = 0;
    uint8_t *to = wp_buffer_reserve(out, sealed.size);
    if (!to) {
        return WP_E_NOMEM;
    }
    place_write(place, table, key, column);
    if (crypto_aead_xchacha20poly1305_ietf_decrypt(to, NULL, NULL, sealed.data + NONCE_SIZE,
            sealed.size - NONCE_SIZE, place, sizeof place, sealed.data, store->keys->value) != 0) {
        return WP_E_CORRUPT;
    }
    out->size = sealed.size - NONCE_SIZE - TAG_SIZE;
    *ret_plain = wp_slice(out->data, out->size);
    return WP_OK;
}

static int statement_get(
    struct wp_store *store, enum wp_table table, enum statement which, sqlite3_stmt **ret_statement)
{
    sqlite3_stmt **statement = &store->statements[table][which];
    if (!*statement) {
        char text[256];
        const char *before = statement_texts[which], *place = strchr(before, '%');
        snprintf(text, sizeof text, "%.*s%s%s", (int)(place - before), before, table_names[table], place + 1);
        int error = error_of(
            sqlite3_prepare_v3(store->database, text, -1, SQLITE_PREPARE_PERSISTENT, statement, NULL));
        if (error) {
            return error;
        }
    }
    *ret_statement = *statement;
    return WP_OK;
}

static int statement_end(sqlite3_stmt *statement)
{
    int error = error_of(sqlite3_step(statement));
    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
    return error;
}

/* After a full disk or an I/O error, even in a read, SQLite may have rolled the transaction back and returned
 * to autocommit mode (sqlite.org/c3ref/get_autocommit.html). A write would then commit on its own. */
static int change_begin(struct wp_store *store)
{
    if (!store->changed) {
        store->nonces_left = 0;
    }
    if (store->changed) {
        return sqlite3_get_autocommit(store->database) ? WP_E_IO : WP_OK;
    }
    int error = text_run(store, "BEGIN IMMEDIATE");
    store->changed = !error;
    return error;
}

int wp_store_save(struct wp_store *store, enum wp_table table, struct wp_row *row)
{
    bool insert = row->key == 0;
    row->is_damaged = row->is_damaged && !row->body.data;
    bool with_body = insert || row->body.data || row->is_damaged;
    int64_t key = insert ? store->last[table] + 1 : row->key;
    sqlite3_stmt *statement = NULL;
    int error = change_begin(store);
    error = error ? error : value_seal(store, table, key, 0, row->head);
    error = error || !with_body ? error : value_seal(store, table, key, 1, row->body);
    error = error ? error
                  : statement_get(store, table,
                        insert      ? INSERT
                        : with_body ? UPDATE_BODY
                                    : UPDATE,
                        &statement);
    if (error) {
        return error;
    }
    sqlite3_bind_int64(statement, 1, key);
    sqlite3_bind_int64(statement, 2, row->group);
    sqlite3_bind_int64(statement, 3, row->state);
    sqlite3_bind_int64(statement, 4, (sqlite3_int64)row->time_ms);
    sqlite3_bind_blob(statement, 6, store->sealed[0].data, (int)store->sealed[0].size, SQLITE_STATIC);
    if (insert && row->has_mark) {
        sqlite3_bind_blob(statement, 5, row->mark, WP_MARK_SIZE, SQLITE_STATIC);
    }
    if (row->is_damaged) {
        sqlite3_bind_zeroblob(statement, 7, 1); /* Too short to open. */
    } else if (with_body && row->body.size > 0) {
        sqlite3_bind_blob(statement, 7, store->sealed[1].data, (int)store->sealed[1].size, SQLITE_STATIC);
    }
    error = statement_end(statement);
    if (!error && insert) {
        store->last[table] = key;
        row->key = key;
    }
    return error;
}

int64_t wp_store_key_next(const struct wp_store *store, enum wp_table table)
{
    return store->last[table] + 1;
}

void wp_store_key_skip(struct wp_store *store, enum wp_table table, int64_t key)
{
    store->last[table] = key > store->last[table] ? key : store->last[table];
}

static int number_run(struct wp_store *store, enum wp_table table, enum statement which, int64_t number)
{
    sqlite3_stmt *statement = NULL;
    int error = change_begin(store);
    error = error ? error : statement_get(store, table, which, &statement);
    if (error) {
        return error;
    }
    sqlite3_bind_int64(statement, 1, number);
    return statement_end(statement);
}

int wp_store_delete(struct wp_store *store, enum wp_table table, int64_t key)
{
    return number_run(store, table, DELETE, key);
}

int wp_store_delete_until(struct wp_store *store, enum wp_table table, int64_t key)
{
    return number_run(store, table, DELETE_UNTIL, key);
}

int wp_store_delete_group(struct wp_store *store, enum wp_table table, int64_t group)
{
    return number_run(store, table, DELETE_GROUP, group);
}

static struct wp_slice column_slice(sqlite3_stmt *statement, int column)
{
    const void *data = sqlite3_column_blob(statement, column);
    return wp_slice(data, (size_t)sqlite3_column_bytes(statement, column));
}

void wp_store_salvage_set(struct wp_store *store, wp_salvage_fn *salvage)
{
    store->salvage = salvage;
}

static int row_salvage(struct wp_store *store, enum wp_table table, struct wp_row *row)
{
    if (!store->damage_logged) {
        wp_log(WP_LOG_WARN, "store_damaged", "table=%s key=%lld", table_names[table], (long long)row->key);
        store->damage_logged = true;
    }
    wp_salvage_fn *salvage = store->salvage;
    store->salvage = NULL;
    int error = salvage(store, table, row, &store->plain[0]);
    store->salvage = salvage;
    return error;
}

/* Steps a query of one row and ends it. */
static int row_read(
    struct wp_store *store, enum wp_table table, sqlite3_stmt *statement, bool with_values, struct wp_row *ret_row)
{
    int status = sqlite3_step(statement);
    int error = status == SQLITE_DONE ? WP_E_NOT_FOUND : error_of(status);
    if (!error) {
        struct wp_row row = {.key = sqlite3_column_int64(statement, 0),
            .group = sqlite3_column_int64(statement, 1),
            .state = sqlite3_column_int64(statement, 2),
            .time_ms = (uint64_t)sqlite3_column_int64(statement, 3)};
        struct wp_slice mark = column_slice(statement, 4);
        row.has_mark = mark.size == WP_MARK_SIZE;
        if (row.has_mark) {
            memcpy(row.mark, mark.data, WP_MARK_SIZE);
        }
        if (with_values) {
            error = value_open(store, table, row.key, 0, column_slice(statement, 5), &row.head);
        }
        if (with_values && !error) {
            error = value_open(store, table, row.key, 1, column_slice(statement, 6), &row.body);
        }
        *ret_row = row;
    }
    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
    if (status == SQLITE_ROW && error == WP_E_CORRUPT && store->salvage) {
        return row_salvage(store, table, ret_row);
    }
    return error;
}

int wp_store_get(struct wp_store *store, enum wp_table table, int64_t key, struct wp_row *ret_row)
{
    sqlite3_stmt *statement = NULL;
    int error = statement_get(store, table, GET, &statement);
    if (error) {
        return error;
    }
    sqlite3_bind_int64(statement, 1, key);
    return row_read(store, table, statement, true, ret_row);
}

int wp_store_find(
    struct wp_store *store, enum wp_table table, const uint8_t mark[WP_MARK_SIZE], struct wp_row *ret_row)
{
    sqlite3_stmt *statement = NULL;
    int error = statement_get(store, table, FIND, &statement);
    if (error) {
        return error;
    }
    sqlite3_bind_blob(statement, 1, mark, WP_MARK_SIZE, SQLITE_STATIC);
    return row_read(store, table, statement, true, ret_row);
}

static int value_find(struct wp_store *store, const char *name, struct wp_row *ret_row)
{
    uint8_t mark[WP_MARK_SIZE];
    wp_store_mark(store, WP_TABLE_VALUES, wp_slice(name, strlen(name)), wp_slice(NULL, 0), mark);
    int error = wp_store_find(store, WP_TABLE_VALUES, mark, ret_row);
    if (error == WP_E_NOT_FOUND) {
        *ret_row = (struct wp_row){.has_mark = true};
        memcpy(ret_row->mark, mark, sizeof mark);
    }
    return error;
}

int wp_store_value_save(struct wp_store *store, const char *name, struct wp_slice value)
{
    struct wp_row row;
    int error = value_find(store, name, &row);
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    row.head = value;
    row.body = wp_slice(NULL, 0);
    return wp_store_save(store, WP_TABLE_VALUES, &row);
}

int wp_store_value_read(struct wp_store *store, const char *name, struct wp_slice *ret_value)
{
    struct wp_row row;
    int error = value_find(store, name, &row);
    *ret_value = error ? wp_slice(NULL, 0) : row.head;
    return error;
}

int wp_store_next(struct wp_store *store, struct wp_scan *scan, struct wp_row *ret_row)
{
    WP_ASSERT(scan->by_group || !scan->by_state);
    sqlite3_stmt *statement = NULL;
    int which = (scan->down ? DOWN_ALL : UP_ALL) + scan->by_group + scan->by_state;
    int error = statement_get(store, scan->table, (enum statement)which, &statement);
    if (error) {
        return error;
    }
    sqlite3_bind_int64(statement, 1, scan->down && scan->from == 0 ? INT64_MAX : scan->from);
    if (scan->by_group) {
        sqlite3_bind_int64(statement, 2, scan->group);
    }
    if (scan->by_state) {
        sqlite3_bind_int64(statement, 3, scan->state);
    }
    error = row_read(store, scan->table, statement, !scan->no_values, ret_row);
    scan->from = error ? scan->from : ret_row->key;
    return error;
}

int64_t wp_store_count(struct wp_store *store, enum wp_table table, int64_t state, const int64_t *group)
{
    sqlite3_stmt *statement = NULL;
    if (statement_get(store, table, group ? COUNT_GROUP : COUNT_ALL, &statement) != WP_OK) {
        return 0;
    }
    sqlite3_bind_int64(statement, 1, state);
    if (group) {
        sqlite3_bind_int64(statement, 2, *group);
    }
    int64_t count = sqlite3_step(statement) == SQLITE_ROW ? sqlite3_column_int64(statement, 0) : 0;
    sqlite3_reset(statement);
    return count;
}

bool wp_store_changed(const struct wp_store *store)
{
    return store->changed;
}

int wp_store_commit(struct wp_store *store)
{
    if (!store->changed) {
        return WP_OK;
    }
    int error = text_run(store, "COMMIT");
    if (error) {
        wp_store_rollback(store);
    } else if (store->forget) {
        text_run(store, "PRAGMA wal_checkpoint(TRUNCATE)"); /* refused: with a later one */
        store->forget = false;
    }
    store->changed = false;
    return error;
}

void wp_store_forget(struct wp_store *store)
{
    store->forget = true;
}

void wp_store_rollback(struct wp_store *store)
{
    if (store->changed) {
        text_run(store, "ROLLBACK"); /* SQLite may have done it by itself: then this is refused */
    }
    store->changed = false;
}

static uint64_t pragma_read(struct wp_store *store, const char *text)
{
    int64_t number = 0;
    number_read(store, text, &number);
    return (uint64_t)number;
}

uint64_t wp_store_size_bytes(struct wp_store *store)
{
    uint64_t pages = pragma_read(store, "PRAGMA page_count") - pragma_read(store, "PRAGMA freelist_count");
    return pages * pragma_read(store, "PRAGMA page_size");
}

void wp_store_limit(struct wp_store *store, uint32_t pages)
{
    char text[64];
    snprintf(text, sizeof text, "PRAGMA max_page_count = %llu",
        (unsigned long long)(pragma_read(store, "PRAGMA page_count") + pages));
    pragma_read(store, text);
}
