/* The views from which backups are read: what they skip, and how long they stay open. */
#include <stdint.h>

#include "router/admin/export.h"
#include "router/state/tables/keys.h"
#include "tests/support/sim_store/sim.h"
#include "tests/support/test.h"

#define ROWS 100u /* Of each kind; each fills several chunks. */

static struct wp_store *store;
static struct wp_exports *exports;
static struct wp_buffer rows;
static struct wp_backup_chunk chunk;

static int set_up(void **state)
{
    (void)state;
    static const uint8_t value[1000];
    const enum wp_key_tag tags[] = {WP_KEY_USER, WP_KEY_MESSAGE, WP_KEY_AUDIT, WP_KEY_TRACE};
    store = wp_sim_create();
    exports = wp_exports_create(store);
    struct wp_state_batch *batch = wp_state_batch_create(store);
    for (uint32_t i = 0; i < 4 * ROWS; i++) {
        struct wp_key key;
        wp_key_mailbox(&key, 1, tags[i % 4], i);
        wp_state_put(batch, wp_key_slice(&key), wp_slice(value, sizeof value));
    }
    int error = wp_state_commit(store, batch, 1, 9, 2);
    wp_state_batch_destroy(&batch);
    return error;
}

static int tear_down(void **state)
{
    (void)state;
    wp_exports_destroy(&exports);
    wp_store_close(&store);
    wp_buffer_free(&rows);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static int chunk_read(uint8_t backup, uint32_t number, uint64_t now_ms)
{
    chunk = (struct wp_backup_chunk){.group = 1, .number = number};
    return wp_exports_read(exports, &(struct wp_backup_manifest){.id = {backup}}, now_ms, &chunk, &rows);
}

TEST(messages_and_traces_are_skipped)
{
    uint32_t number = 0, count = 0;
    do {
        assert_int_equal(chunk_read(1, number++, 1), WP_OK);
        assert_true(chunk.index == 9 && chunk.term == 2);
        for (struct wp_slice key, value; wp_backup_row_next(&chunk.rows, &key, &value); count++) {
            assert_int_equal(key.data[WP_BACKUP_TAG_OFFSET], count < ROWS ? WP_KEY_USER : WP_KEY_AUDIT);
        }
    } while (!chunk.last);
    assert_int_equal(count, 2 * ROWS);
    assert_int_equal(chunk_read(1, number, 1), WP_E_NOT_FOUND);
}

TEST(idle_and_surplus_views_are_closed)
{
    for (uint8_t backup = 1; backup <= WP_EXPORTS_MAX + 1; backup++) {
        assert_int_equal(chunk_read(backup, 0, backup), WP_OK);
    }
    assert_int_equal(chunk_read(1, 1, 100), WP_E_NOT_FOUND);
    assert_int_equal(chunk_read(2, 1, 100), WP_OK);
    uint64_t later_ms = 100 + WP_EXPORT_IDLE_MS_MAX;
    wp_exports_expire(exports, later_ms);
    assert_int_equal(chunk_read(3, 1, later_ms), WP_E_NOT_FOUND);
    assert_int_equal(chunk_read(2, 2, later_ms), WP_OK);
}
