/* 1. A slot holds the one row of its key, and no free slot lies between it and the place of its hash.
 * 2. A range rules over the rows that were there before it only: what was put after it stays.
 * 3. A row that the body never had leaves when it is deleted, and the next one of its size gets its memory.
 *    So a table grows by what stays, however much passes through it. */
#include "storage/rows.h"

#include <stdlib.h>
#include <string.h>
#define XXH_INLINE_ALL /* keys are short: the call would cost as much as the hash */
#include <xxhash.h>

#include "base/assert.h"
#include "base/error.h"
#include "storage/body.h"

#define SLOTS_MIN 64u
#define RANGE_WEIGHT_BYTES 4096u /* reads look through all ranges, so each counts as much */
#define RUN_RANGE_MIN 16u        /* from so many neighbours on one range is cheaper to write and to skip */
#define RUN_AHEAD 64u            /* rows of a run that are fetched at once */
#define AHEAD 8u                 /* rows of a list that are fetched before it is their turn */
#define GRAIN 16u                /* rows take multiples of it */

struct row {
    uint32_t ranges_before; /* that there were when it changed last */
    uint32_t value_size;
    uint32_t size_class;
    uint16_t key_size;
    bool deleted;
    bool absent;     /* from the body */
    uint8_t bytes[]; /* key, value */
};

struct wp_rows_slot {
    uint32_t hash;
    struct row *row; /* NULL = free */
};

struct wp_rows_range {
    struct wp_slice from;
    struct wp_slice to;
};

void wp_rows_init(struct wp_rows *rows)
{
    *rows = (struct wp_rows){.capacity = 0};
    wp_arena_init(&rows->arena, SIZE_MAX);
}

void wp_rows_fini(struct wp_rows *rows)
{
    wp_arena_fini(&rows->arena);
    wp_buffer_free(&rows->ranges);
    free(rows->slots);
}

void wp_rows_reset(struct wp_rows *rows)
{
    wp_arena_reset(&rows->arena);
    rows->ranges.size = 0;
    rows->count = 0;
    memset(rows->spare, 0, sizeof rows->spare);
    if (rows->capacity > 0) {
        memset(rows->slots, 0, rows->capacity * sizeof *rows->slots);
    }
}

static struct wp_slice row_key(const struct row *row)
{
    return wp_slice(row->bytes, row->key_size);
}

/* Neighbours in a queue come and go together: four of them have their slots side by side. */
static uint32_t key_hash(struct wp_slice key)
{
    if (key.size == 0) {
        return 0;
    }
    uint32_t last = key.data[key.size - 1];
    return (uint32_t)XXH3_64bits(key.data, key.size - 1) + last / 4 * 0x9e3779b1u + last % 4;
}

/* The slot of the key, or the free one where it belongs. There is a free one. */
static struct wp_rows_slot *slot_find(const struct wp_rows *rows, struct wp_slice key, uint32_t hash)
{
    for (uint32_t at = hash;; at++) {
        struct wp_rows_slot *slot = &rows->slots[at & (rows->capacity - 1)];
        if (!slot->row || (slot->hash == hash && wp_slice_equal(row_key(slot->row), key))) {
            return slot;
        }
    }
}

void wp_rows_expect(const struct wp_rows *rows, struct wp_slice key)
{
    if (rows->capacity > 0) {
        __builtin_prefetch(&rows->slots[key_hash(key) & (rows->capacity - 1)]);
    }
}

static int grow(struct wp_rows *rows)
{
    uint32_t capacity = rows->capacity ? rows->capacity * 2 : SLOTS_MIN;
    struct wp_rows_slot *slots = calloc(capacity, sizeof *slots);
    if (!slots) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < rows->capacity; i++) {
        uint32_t at = rows->slots[i].hash;
        while (rows->slots[i].row && slots[at & (capacity - 1)].row) {
            at++;
        }
        if (rows->slots[i].row) {
            slots[at & (capacity - 1)] = rows->slots[i];
        }
    }
    free(rows->slots);
    rows->slots = slots;
    rows->capacity = capacity;
    return WP_OK;
}

static uint32_t range_count(const struct wp_rows *rows)
{
    return (uint32_t)(rows->ranges.size / sizeof(struct wp_rows_range));
}

static const struct wp_rows_range *range_get(const struct wp_rows *rows, uint32_t index)
{
    return (const struct wp_rows_range *)(const void *)rows->ranges.data + index;
}

/* Rows come in sizes of 16, 32 ... 128 bytes, and from there in eight steps to each doubling. */
static size_t class_size(uint32_t size_class)
{
    return size_class < 8 ? size_class * GRAIN : (size_t)(8 + size_class % 8) * GRAIN << (size_class / 8 - 1);
}

/* The smallest that holds so many bytes. */
static uint32_t class_of(size_t size)
{
    uint32_t doublings = 0;
    size_t steps = (size + GRAIN - 1) / GRAIN;
    for (; steps > 16; steps = (steps + 1) / 2) {
        doublings++;
    }
    return 8 * doublings + (uint32_t)steps;
}

static void *row_alloc(struct wp_rows *rows, uint32_t size_class)
{
    WP_ASSERT(size_class < WP_ROWS_SIZE_CLASSES);
    void *spare = rows->spare[size_class];
    if (!spare) {
        return wp_arena_alloc(&rows->arena, class_size(size_class));
    }
    memcpy(&rows->spare[size_class], spare, sizeof spare);
    __builtin_prefetch(rows->spare[size_class]);
    return spare;
}

static void row_free(struct wp_rows *rows, struct row *row)
{
    void **first = &rows->spare[row->size_class];
    memcpy(row, first, sizeof *first);
    *first = row;
}

/* Sets what became of the key, in a new row or the one that was there; `value` NULL: it was deleted. */
static int row_set(struct wp_rows *rows, struct wp_slice key, const struct wp_slice *value, bool absent)
{
    if (rows->count >= rows->capacity / 2 && grow(rows)) {
        return WP_E_NOMEM;
    }
    size_t size = value ? value->size : 0;
    uint32_t size_class = class_of(sizeof(struct row) + key.size + size);
    uint32_t hash = key_hash(key);
    struct wp_rows_slot *slot = slot_find(rows, key, hash);
    struct row *old = slot->row, *row = old;
    if (!old || old->size_class < size_class) {
        row = row_alloc(rows, size_class);
        if (!row) {
            return WP_E_NOMEM;
        }
        *row = (struct row){
            .size_class = size_class, .key_size = (uint16_t)key.size, .absent = old ? old->absent : absent};
        if (key.size > 0) {
            memcpy(row->bytes, key.data, key.size);
        }
        if (old) {
            row_free(rows, old);
        }
        rows->count += !old;
        *slot = (struct wp_rows_slot){hash, row};
    }
    row->ranges_before = range_count(rows);
    row->deleted = !value;
    row->value_size = (uint32_t)size;
    if (size > 0) {
        memcpy(row->bytes + key.size, value->data, size);
    }
    return WP_OK;
}

int wp_rows_put(struct wp_rows *rows, struct wp_slice key, struct wp_slice value, bool absent)
{
    return row_set(rows, key, &value, absent);
}

/* Backward-shift deletion: those behind it that had to pass its place move up. */
static void slot_clear(struct wp_rows *rows, uint32_t hole)
{
    uint32_t mask = rows->capacity - 1;
    for (uint32_t at = (hole + 1) & mask; rows->slots[at].row; at = (at + 1) & mask) {
        if (((at - rows->slots[at].hash) & mask) >= ((at - hole) & mask)) {
            rows->slots[hole] = rows->slots[at];
            hole = at;
        }
    }
    rows->slots[hole].row = NULL;
    rows->count--;
}

/* Takes the row away when the body never had its key; false: the body has to hear of the deletion. */
static bool row_cancel(struct wp_rows *rows, struct wp_slice key)
{
    struct wp_rows_slot *slot = rows->count > 0 ? slot_find(rows, key, key_hash(key)) : NULL;
    if (!slot || !slot->row || !slot->row->absent) {
        return false;
    }
    row_free(rows, slot->row);
    slot_clear(rows, (uint32_t)(slot - rows->slots));
    return true;
}

int wp_rows_delete(struct wp_rows *rows, struct wp_slice key)
{
    return row_cancel(rows, key) ? WP_OK : row_set(rows, key, NULL, false);
}

static struct wp_slice slice_keep(struct wp_rows *rows, struct wp_slice slice)
{
    uint8_t *copy = wp_arena_alloc(&rows->arena, slice.size + 1);
    if (copy && slice.size > 0) {
        memcpy(copy, slice.data, slice.size);
    }
    return wp_slice(copy, slice.size);
}

int wp_rows_delete_range(struct wp_rows *rows, struct wp_slice from, struct wp_slice to)
{
    if (wp_slice_compare(from, to) >= 0) {
        return WP_OK; /* nothing is in it */
    }
    struct wp_rows_range range = {slice_keep(rows, from), slice_keep(rows, to)};
    return range.from.data && range.to.data ? wp_buffer_append(&rows->ranges, &range, sizeof range)
                                            : WP_E_NOMEM;
}

/* The key of a run with another number, in `room`, which holds the first one. */
static struct wp_slice run_key(uint8_t *room, size_t size, uint64_t number)
{
    wp_put_u64be(room + size - sizeof number, number);
    return wp_slice(room, size);
}

/* Begins to fetch the row that the key probably has. */
static void row_expect(const struct wp_rows *rows, struct wp_slice key)
{
    uint32_t hash = key_hash(key), mask = rows->capacity - 1, at = hash & mask;
    while (rows->slots[at].row && rows->slots[at].hash != hash) {
        at = (at + 1) & mask;
    }
    __builtin_prefetch(rows->slots[at].row);
}

/* The youngest of a queue are those that the body has not got yet. */
int wp_rows_delete_run(struct wp_rows *rows, struct wp_slice first, uint64_t count)
{
    uint8_t room[WP_STATE_KEY_SIZE_MAX];
    WP_ASSERT(first.size >= sizeof count && first.size <= sizeof room);
    memcpy(room, first.data, first.size);
    uint64_t number = wp_get_u64be(first.data + first.size - sizeof number);
    for (uint64_t i = 2; i <= count && i <= RUN_AHEAD && rows->count > 0; i++) {
        row_expect(rows, run_key(room, first.size, number + count - i));
    }
    while (count > 0 && row_cancel(rows, run_key(room, first.size, number + count - 1))) {
        count--;
    }
    if (count >= RUN_RANGE_MIN) {
        return wp_rows_delete_range(rows, first, run_key(room, first.size, number + count));
    }
    int error = WP_OK;
    for (uint64_t i = 0; i < count && !error; i++) {
        error = wp_rows_delete(rows, run_key(room, first.size, number + i));
    }
    return error;
}

/* Whether one of the ranges from `index` on deleted the key. */
static bool range_covers(const struct wp_rows *rows, struct wp_slice key, uint32_t index)
{
    for (; index < range_count(rows); index++) {
        const struct wp_rows_range *range = range_get(rows, index);
        if (wp_slice_compare(range->from, key) <= 0 && wp_slice_compare(key, range->to) < 0) {
            return true;
        }
    }
    return false;
}

enum wp_rows_answer wp_rows_find(const struct wp_rows *rows, struct wp_slice key, struct wp_slice *ret_value)
{
    const struct row *row = rows->count > 0 ? slot_find(rows, key, key_hash(key))->row : NULL;
    if (range_covers(rows, key, row ? row->ranges_before : 0)) {
        return WP_ROWS_GONE;
    }
    if (!row) {
        return WP_ROWS_UNKNOWN;
    }
    *ret_value = wp_slice(row->bytes + row->key_size, row->value_size);
    return row->deleted ? WP_ROWS_GONE : WP_ROWS_VALUE;
}

uint64_t wp_rows_bytes(const struct wp_rows *rows)
{
    return rows->arena.used + (uint64_t)range_count(rows) * RANGE_WEIGHT_BYTES;
}

/* A row on its way into a batch. */
struct listed {
    const struct row *row;
    uint8_t head[23]; /* of its key, zeros behind it: sorting hardly has to fetch a row */
    bool gone;        /* a range deleted it */
};

/* Word by word: calls of memcmp were half of the time of sorting. */
static int listed_compare(const void *a, const void *b)
{
    const struct listed *x = a, *y = b;
    static const size_t words[] = {0, 8, sizeof x->head - 8};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        uint64_t first = wp_get_u64be(x->head + words[i]), second = wp_get_u64be(y->head + words[i]);
        if (first != second) {
            return first < second ? -1 : 1;
        }
    }
    return wp_slice_compare(row_key(x->row), row_key(y->row));
}

static uint32_t list_make(const struct wp_rows *rows, struct listed *list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < rows->capacity; i++) {
        const struct row *row = rows->slots[i].row;
        if (row) {
            list[count++] = (struct listed){.row = row};
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        __builtin_prefetch(list[i + AHEAD < count ? i + AHEAD : i].row);
        size_t size = list[i].row->key_size;
        memcpy(list[i].head, list[i].row->bytes, size < sizeof list->head ? size : sizeof list->head);
    }
    qsort(list, count, sizeof *list, listed_compare);
    return count;
}

static void range_apply(const struct wp_rows *rows, uint32_t index, struct listed *list, uint32_t count)
{
    const struct wp_rows_range *range = range_get(rows, index);
    uint32_t low = 0, high = count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (wp_slice_compare(row_key(list[middle].row), range->from) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < count && wp_slice_compare(row_key(list[low].row), range->to) < 0; low++) {
        list[low].gone = list[low].gone || list[low].row->ranges_before <= index;
    }
}

int wp_rows_write(const struct wp_rows *rows, struct wp_body_batch *batch)
{
    const struct wp_store_body *body = batch->store->body;
    struct listed *list = malloc((rows->count + 1) * sizeof *list);
    if (!list) {
        return WP_E_NOMEM;
    }
    uint32_t count = list_make(rows, list);
    for (uint32_t i = 0; i < range_count(rows); i++) {
        range_apply(rows, i, list, count);
        body->batch_delete_range(batch, range_get(rows, i)->from, range_get(rows, i)->to);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct row *row = list[i].row;
        __builtin_prefetch(list[i + AHEAD < count ? i + AHEAD : i].row);
        if (!list[i].gone && !row->deleted) {
            body->batch_put(batch, row_key(row), wp_slice(row->bytes + row->key_size, row->value_size));
        } else if (!list[i].gone) {
            body->batch_delete(batch, row_key(row));
        }
    }
    free(list);
    return WP_OK;
}
