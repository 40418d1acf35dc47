/* The sealed store: rows, marks, transactions, and what somebody with the file can and cannot do. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>
#include <sodium.h>
#include <sqlite3.h>

#include "base/error.h"
#include "client/core/state/store.h"

static char folder[64];
static const uint8_t key[WP_STORE_KEY_SIZE] = {1, 2, 3};

static int folder_make(void **state)
{
    (void)state;
    snprintf(folder, sizeof folder, "/tmp/wp-store-XXXXXX");
    return mkdtemp(folder) && sodium_init() >= 0 ? 0 : -1;
}

static int folder_remove(void **state)
{
    (void)state;
    static const char *const names[] = {"store.db", "store.db-wal", "store.db-shm"};
    for (unsigned i = 0; i < 3; i++) {
        char path[128];
        snprintf(path, sizeof path, "%s/%s", folder, names[i]);
        unlink(path);
    }
    return rmdir(folder);
}

static struct wp_store *store_open(void)
{
    struct wp_store *store = NULL;
    assert_int_equal(wp_store_open(folder, key, &store), WP_OK);
    return store;
}

static int64_t message_add(struct wp_store *store, int64_t group, int64_t state, const char *text)
{
    struct wp_row row = {.group = group, .state = state, .time_ms = 5, .head = wp_slice("head", 4)};
    row.body = wp_slice(text, strlen(text));
    assert_int_equal(wp_store_save(store, WP_TABLE_MESSAGES, &row), WP_OK);
    return row.key;
}

static void rows_are_found_in_every_way(void **state)
{
    (void)state;
    struct wp_store *store = store_open();
    struct wp_row row = {.has_mark = true, .head = wp_slice("x", 1)}, found;
    wp_store_mark(store, WP_TABLE_SEEN, wp_slice("ann", 3), wp_slice("1", 1), row.mark);
    assert_int_equal(wp_store_save(store, WP_TABLE_SEEN, &row), WP_OK);
    assert_int_equal(wp_store_find(store, WP_TABLE_SEEN, row.mark, &found), WP_OK);
    assert_int_equal(found.key, row.key);
    row.key = 0;
    assert_int_equal(wp_store_save(store, WP_TABLE_SEEN, &row), WP_E_EXISTS);
    for (unsigned i = 0; i < 6; i++) {
        char text[2] = {(char)('a' + i), '\0'};
        message_add(store, i % 2, i / 3, text);
    }
    static const struct {
        struct wp_scan scan;
        const char *texts;
    } cases[] = {
        {{.table = WP_TABLE_MESSAGES}, "abcdef"},
        {{.table = WP_TABLE_MESSAGES, .down = true}, "fedcba"},
        {{.table = WP_TABLE_MESSAGES, .by_group = true, .group = 1}, "bdf"},
        {{.table = WP_TABLE_MESSAGES, .by_group = true, .group = 1, .down = true, .from = 6}, "db"},
        {{.table = WP_TABLE_MESSAGES, .by_group = true, .group = 1, .by_state = true, .state = 1}, "df"},
    };
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct wp_scan scan = cases[i].scan;
        for (const char *text = cases[i].texts; *text; text++) {
            assert_int_equal(wp_store_next(store, &scan, &found), WP_OK);
            assert_memory_equal(found.body.data, text, 1);
        }
        assert_int_equal(wp_store_next(store, &scan, &found), WP_E_NOT_FOUND);
    }
    int64_t group = 1;
    assert_int_equal(wp_store_count(store, WP_TABLE_MESSAGES, 1, NULL), 3);
    assert_int_equal(wp_store_count(store, WP_TABLE_MESSAGES, 1, &group), 2);
    wp_store_close(&store);
}

static void what_was_not_committed_is_gone(void **state)
{
    (void)state;
    struct wp_store *store = store_open();
    int64_t kept = message_add(store, 0, 0, "kept");
    assert_int_equal(wp_store_commit(store), WP_OK);
    int64_t lost = message_add(store, 0, 0, "lost");
    wp_store_close(&store);
    store = store_open();
    struct wp_row row;
    assert_int_equal(wp_store_get(store, WP_TABLE_MESSAGES, kept, &row), WP_OK);
    assert_int_equal(wp_store_get(store, WP_TABLE_MESSAGES, lost, &row), WP_E_NOT_FOUND);
    wp_store_close(&store);
}

static void only_its_key_opens_it(void **state)
{
    (void)state;
    uint8_t other[WP_STORE_KEY_SIZE] = {9};
    struct wp_store *store = store_open();
    wp_store_close(&store);
    assert_int_equal(wp_store_open(folder, other, &store), WP_E_CORRUPT);
    assert_null(store);
}

/* Somebody who can write the file swaps the texts of two messages, and puts a head in the place of a text. */
static void moved_values_do_not_open(void **state)
{
    (void)state;
    static const char *const changes[] = {
        "UPDATE messages SET body = (SELECT body FROM messages WHERE key = 2) WHERE key = 1",
        "UPDATE messages SET body = head WHERE key = 2"};
    struct wp_store *store = store_open();
    message_add(store, 0, 0, "give 1 mg");
    message_add(store, 0, 0, "give 9 mg");
    assert_int_equal(wp_store_commit(store), WP_OK);
    wp_store_close(&store);
    char path[128];
    sqlite3 *database;
    snprintf(path, sizeof path, "%s/store.db", folder);
    assert_int_equal(sqlite3_open(path, &database), SQLITE_OK);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(sqlite3_exec(database, changes[i], NULL, NULL, NULL), SQLITE_OK);
    }
    sqlite3_close(database);
    store = store_open();
    struct wp_row row;
    assert_int_equal(wp_store_get(store, WP_TABLE_MESSAGES, 1, &row), WP_E_CORRUPT);
    assert_int_equal(wp_store_get(store, WP_TABLE_MESSAGES, 2, &row), WP_E_CORRUPT);
    wp_store_close(&store);
}

/* What the file has for a row: its sealed text. */
static struct wp_slice sealed_read(int64_t place)
{
    static uint8_t bytes[4096];
    sqlite3 *database;
    sqlite3_stmt *statement;
    char path[128];
    snprintf(path, sizeof path, "%s/store.db", folder);
    assert_int_equal(sqlite3_open(path, &database), SQLITE_OK);
    assert_int_equal(
        sqlite3_prepare_v2(database, "SELECT body FROM messages WHERE key = ?", -1, &statement, NULL),
        SQLITE_OK);
    sqlite3_bind_int64(statement, 1, place);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    size_t size = (size_t)sqlite3_column_bytes(statement, 0);
    memcpy(bytes, sqlite3_column_blob(statement, 0), size);
    sqlite3_finalize(statement);
    sqlite3_close(database);
    return wp_slice(bytes, size);
}

static bool files_have(struct wp_slice bytes)
{
    static const char *const names[] = {"store.db", "store.db-wal"};
    bool found = false;
    for (unsigned i = 0; i < 2; i++) {
        char path[128];
        snprintf(path, sizeof path, "%s/%s", folder, names[i]);
        FILE *file = fopen(path, "r");
        char *data = malloc(8 << 20);
        size_t size = file ? fread(data, 1, 8 << 20, file) : 0;
        found = found || (size > 0 && memmem(data, size, bytes.data, bytes.size));
        free(data);
        if (file) {
            fclose(file);
        }
    }
    return found;
}

static void what_is_forgotten_leaves_the_file(void **state)
{
    (void)state;
    struct wp_store *store = store_open();
    int64_t place = message_add(store, 1, 1, "a secret of some length, which is to be gone");
    message_add(store, 1, 1, "another one");
    assert_int_equal(wp_store_commit(store), WP_OK);
    wp_store_close(&store);
    struct wp_slice sealed = sealed_read(place);
    assert_true(files_have(sealed));
    store = store_open();
    assert_int_equal(wp_store_delete(store, WP_TABLE_MESSAGES, place), WP_OK);
    wp_store_forget(store);
    assert_int_equal(wp_store_commit(store), WP_OK);
    assert_false(files_have(sealed));
    wp_store_close(&store);
}

static void full_disk_gives_the_transaction_up(void **state)
{
    (void)state;
    struct wp_store *store = store_open();
    int64_t first = message_add(store, 0, 0, "first");
    assert_int_equal(wp_store_commit(store), WP_OK);
    wp_store_limit(store, 2);
    uint8_t *large = calloc(1, 100000);
    struct wp_row row = {.head = wp_slice("h", 1), .body = wp_slice(large, 100000)};
    assert_int_equal(wp_store_save(store, WP_TABLE_MESSAGES, &row), WP_E_NO_SPACE);
    wp_store_rollback(store);
    assert_false(wp_store_changed(store));
    assert_int_equal(wp_store_get(store, WP_TABLE_MESSAGES, first, &row), WP_OK);
    wp_store_limit(store, 1000);
    row = (struct wp_row){.head = wp_slice("h", 1), .body = wp_slice(large, 100000)};
    assert_int_equal(wp_store_save(store, WP_TABLE_MESSAGES, &row), WP_OK);
    assert_int_equal(wp_store_commit(store), WP_OK);
    free(large);
    wp_store_close(&store);
}

/* Runs `sql` on the closed store and returns its schema version. With `crash`, the change stays in the
 * write-ahead log. */
static int version_after(const char *sql, bool crash)
{
    char path[128];
    sqlite3 *database;
    sqlite3_stmt *statement;
    snprintf(path, sizeof path, "%s/store.db", folder);
    assert_int_equal(sqlite3_open(path, &database), SQLITE_OK);
    sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, (int)crash, NULL);
    assert_int_equal(sqlite3_exec(database, sql, NULL, NULL, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_prepare_v2(database, "PRAGMA user_version", -1, &statement, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    int version = sqlite3_column_int(statement, 0);
    sqlite3_finalize(statement);
    sqlite3_close(database);
    return version;
}

/* Hashes the contents of the store and its write-ahead log. */
static void files_hash(uint8_t ret_hash[32])
{
    static const char *const names[] = {"store.db", "store.db-wal"};
    crypto_generichash_state hash;
    crypto_generichash_init(&hash, NULL, 0, 32);
    for (unsigned i = 0; i < 2; i++) {
        char path[128];
        uint8_t piece[4096];
        snprintf(path, sizeof path, "%s/%s", folder, names[i]);
        int fd = open(path, O_RDONLY);
        for (ssize_t count; fd >= 0 && (count = read(fd, piece, sizeof piece)) > 0;) {
            crypto_generichash_update(&hash, piece, (size_t)count);
        }
        if (fd >= 0) {
            close(fd);
        }
    }
    crypto_generichash_final(&hash, ret_hash, 32);
}

static int64_t store_with_a_message(void)
{
    struct wp_store *store = store_open();
    int64_t kept = message_add(store, 0, 0, "kept");
    assert_int_equal(wp_store_commit(store), WP_OK);
    wp_store_close(&store);
    return kept;
}

static void an_unversioned_store_is_upgraded_with_its_rows(void **state)
{
    (void)state;
    struct wp_row row;
    int64_t kept = store_with_a_message();
    assert_int_equal(version_after("", false), WP_STORE_VERSION);
    assert_int_equal(version_after("PRAGMA user_version = 0", false), 0);
    struct wp_store *store = store_open();
    assert_int_equal(wp_store_get(store, WP_TABLE_MESSAGES, kept, &row), WP_OK);
    assert_memory_equal(row.body.data, "kept", 4);
    assert_int_equal(wp_store_key_next(store, WP_TABLE_MESSAGES), kept + 1);
    wp_store_close(&store);
    assert_int_equal(version_after("", false), WP_STORE_VERSION);
}

/* The migration creates `vals` first and then fails on `early`, which cannot be indexed as a view. */
static void a_failed_migration_changes_nothing(void **state)
{
    (void)state;
    struct wp_store *store = NULL;
    version_after("CREATE VIEW early AS SELECT 1", false);
    assert_int_equal(wp_store_open(folder, key, &store), WP_E_IO);
    assert_int_equal(version_after("CREATE TABLE vals (absent)", false), 0);
}

static void a_newer_store_is_refused_unchanged(void **state)
{
    (void)state;
    store_with_a_message();
    for (int crash = 0; crash < 2; crash++) {
        char sql[128];
        uint8_t before[32], after[32];
        struct wp_store *store = NULL;
        int version = WP_STORE_VERSION + 1 + crash;
        snprintf(
            sql, sizeof sql, "DROP TABLE %s; PRAGMA user_version = %d", crash ? "seen" : "early", version);
        assert_int_equal(version_after(sql, crash), version);
        files_hash(before);
        assert_int_equal(wp_store_open(folder, key, &store), WP_E_VERSION);
        assert_null(store);
        files_hash(after);
        assert_memory_equal(before, after, sizeof before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(rows_are_found_in_every_way, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(what_was_not_committed_is_gone, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(only_its_key_opens_it, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(moved_values_do_not_open, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(what_is_forgotten_leaves_the_file, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(full_disk_gives_the_transaction_up, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(
            an_unversioned_store_is_upgraded_with_its_rows, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(a_failed_migration_changes_nothing, folder_make, folder_remove),
        cmocka_unit_test_setup_teardown(a_newer_store_is_refused_unchanged, folder_make, folder_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
