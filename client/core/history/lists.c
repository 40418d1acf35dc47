#include "client/core/history/lists.h"

#include "base/error.h"

void wp_list_mark(const struct wp_store *store, int64_t list, int64_t key, uint8_t ret_mark[WP_MARK_SIZE])
{
    uint8_t name[16];
    wp_put_u64le(name, (uint64_t)list);
    wp_put_u64le(name + 8, (uint64_t)key);
    wp_store_mark(store, WP_TABLE_STATS, wp_slice(NULL, 0), wp_slice(name, sizeof name), ret_mark);
}

void wp_list_set(struct wp_core *core, int64_t list, int64_t key, bool member)
{
    struct wp_row row = {.group = list, .time_ms = core->now_ms, .has_mark = true};
    struct wp_row old;
    wp_list_mark(core->store, list, key, row.mark);
    int error = wp_store_find(core->store, WP_TABLE_STATS, row.mark, &old);
    if (error == WP_E_NOT_FOUND) {
        Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
        reference.message = key;
        if (member) {
            wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
        }
        return;
    }
    if (!error && !member) {
        error = wp_store_delete(core->store, WP_TABLE_STATS, old.key);
    }
    wp_core_fail(core, error);
}

struct wp_scan wp_list_scan(int64_t list)
{
    return (struct wp_scan){.table = WP_TABLE_STATS, .down = true, .by_group = true, .group = list};
}

int64_t wp_list_next(struct wp_core *core, struct wp_scan *scan)
{
    struct wp_row row;
    int64_t key = 0;
    while (key == 0 && !core->failed && wp_store_next(core->store, scan, &row) == WP_OK) {
        Wp__HomeReference *reference = wp__home_reference__unpack(NULL, row.head.size, row.head.data);
        key =
            reference && reference->message ? reference->message : row.state; /* A thread's rows have both. */
        wp__home_reference__free_unpacked(reference, NULL);
    }
    return key;
}
