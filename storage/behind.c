/* 1. The body gets whole commits only: a table changes under its guard for a commit as a whole, and is
 * settled as a whole.
 * 2. At most one table of a shard is being settled; what it holds is found here until the body has it.
 * 3. After a failure nothing is settled any more. */
#include "storage/behind.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "base/metric.h"
#include "storage/batch.h"
#include "storage/body.h"
#include "storage/rows.h"

#define SHARD_BYTES_MIN (256ull * 1024)
#define AHEAD 6u            /* operations whose place is fetched before it is their turn */
#define LATE_FACTOR 4u      /* a table so many times too large is settled by who fills it */
#define BRAKE_FACTOR 3u     /* all tables so many times too large: the largest lag, before they are late */
#define BRAKE_US_MIN 50u    /* no sleep is shorter */
#define BRAKE_US_MAX 20000u /* of one commit */

struct wp_behind_shard {
    pthread_mutex_t guard; /* of everything below, but of the settling table only for its end */
    pthread_cond_t settled;
    struct wp_rows tables[2];
    unsigned open; /* where commits go; the other one is empty or being settled */
    bool settling;
    bool moved; /* the body does not have the newest position */
    bool due;
    uint64_t index;
    uint64_t term;
};

void wp_behind_init(struct wp_behind *behind)
{
    behind->bytes_max = WP_BEHIND_BYTES_MAX;
}

void wp_behind_fini(struct wp_behind *behind)
{
    for (uint32_t i = 0; i < WP_STORE_SHARDS_MAX; i++) {
        struct wp_behind_shard *shard = behind->shards[i];
        if (shard) {
            wp_rows_fini(&shard->tables[0]);
            wp_rows_fini(&shard->tables[1]);
            pthread_mutex_destroy(&shard->guard);
            pthread_cond_destroy(&shard->settled);
            free(shard);
        }
    }
}

/* --- batches --- */

struct wp_state_batch *wp_state_batch_create(struct wp_store *store)
{
    struct wp_state_batch *batch = calloc(1, sizeof *batch);
    if (batch) {
        batch->store = store;
    }
    return batch;
}

void wp_state_batch_destroy(struct wp_state_batch **batch)
{
    if (*batch) {
        wp_buffer_free(&(*batch)->operations);
        free(*batch);
        *batch = NULL;
    }
}

void wp_state_batch_clear(struct wp_state_batch *batch)
{
    batch->operations.size = 0;
    batch->key_count = 0;
    batch->incomplete = false;
}

static void operation_add(
    struct wp_state_batch *batch, enum operation operation, struct wp_slice key, struct wp_slice value)
{
    struct operation_head head = {(uint32_t)value.size, (uint16_t)key.size, (uint8_t)operation, 0};
    uint8_t *p = wp_buffer_reserve(&batch->operations, sizeof head + key.size + value.size);
    if (!p) {
        batch->incomplete = true;
        return;
    }
    memcpy(p, &head, sizeof head);
    if (key.size > 0) {
        memcpy(p + sizeof head, key.data, key.size);
    }
    if (value.size > 0) {
        memcpy(p + sizeof head + key.size, value.data, value.size);
    }
    batch->operations.size += sizeof head + key.size + value.size;
    batch->key_count += operation == DELETE_RUN ? wp_get_u64le(value.data) : 1;
}

void wp_state_put(struct wp_state_batch *batch, struct wp_slice key, struct wp_slice value)
{
    operation_add(batch, PUT, key, value);
}

void wp_state_insert(struct wp_state_batch *batch, struct wp_slice key, struct wp_slice value)
{
    operation_add(batch, INSERT, key, value);
}

void wp_state_delete(struct wp_state_batch *batch, struct wp_slice key)
{
    operation_add(batch, DELETE, key, wp_slice(NULL, 0));
}

void wp_state_delete_range(struct wp_state_batch *batch, struct wp_slice from, struct wp_slice to)
{
    operation_add(batch, DELETE_RANGE, from, to);
}

void wp_state_delete_run(struct wp_state_batch *batch, struct wp_slice first, uint64_t count)
{
    uint8_t packed[sizeof count];
    wp_put_u64le(packed, count);
    operation_add(batch, DELETE_RUN, first, wp_slice(packed, sizeof packed));
}

static int operations_apply(const struct wp_state_batch *batch, struct wp_rows *rows)
{
    struct operation_head head;
    struct wp_slice key, value;
    size_t at = 0, ahead = 0;
    for (unsigned i = 0; i < AHEAD && operation_next(batch, &ahead, &head, &key, &value); i++) {
        wp_rows_expect(rows, key);
    }
    int error = batch->incomplete ? WP_E_NOMEM : WP_OK;
    while (!error && operation_next(batch, &at, &head, &key, &value)) {
        if (head.operation == DELETE) {
            error = wp_rows_delete(rows, key);
        } else if (head.operation == DELETE_RANGE) {
            error = wp_rows_delete_range(rows, key, value);
        } else if (head.operation == DELETE_RUN) {
            error = wp_rows_delete_run(rows, key, wp_get_u64le(value.data));
        } else {
            error = wp_rows_put(rows, key, value, head.operation == INSERT);
        }
        if (operation_next(batch, &ahead, &head, &key, &value)) {
            wp_rows_expect(rows, key);
        }
    }
    return error;
}

/* --- commits --- */

static struct wp_behind_shard *shard_find(struct wp_store *store, uint32_t number)
{
    return number < WP_STORE_SHARDS_MAX ? __atomic_load_n(&store->behind.shards[number], __ATOMIC_ACQUIRE)
                                        : NULL;
}

static struct wp_behind_shard *shard_make(struct wp_store *store, uint32_t number)
{
    struct wp_behind_shard *shard = calloc(1, sizeof *shard);
    if (shard) {
        pthread_mutex_init(&shard->guard, NULL);
        pthread_cond_init(&shard->settled, NULL);
        wp_rows_init(&shard->tables[0]);
        wp_rows_init(&shard->tables[1]);
        __atomic_add_fetch(&store->behind.shard_count, 1, __ATOMIC_RELAXED);
        __atomic_store_n(&store->behind.shards[number], shard, __ATOMIC_RELEASE);
    }
    return shard;
}

static uint64_t shard_bytes_max(const struct wp_behind *behind)
{
    uint64_t share = behind->bytes_max / (__atomic_load_n(&behind->shard_count, __ATOMIC_RELAXED) + 1);
    uint64_t least = behind->bytes_max < SHARD_BYTES_MIN ? behind->bytes_max : SHARD_BYTES_MIN;
    return share > least ? share : least;
}

uint32_t wp_behind_lag(uint64_t amount, uint64_t from, uint64_t to)
{
    if (amount <= from) {
        return 0;
    }
    return amount < to ? (uint32_t)(WP_BEHIND_LAG_MAX * (amount - from) / (to - from)) : WP_BEHIND_LAG_MAX;
}

/* One table that lags is no reason: it is soon written, and the other shards would be slowed for it, too. */
uint32_t wp_store_lag(struct wp_store *store)
{
    const struct wp_behind *behind = &store->behind;
    uint32_t tables_lag = wp_behind_lag(__atomic_load_n(&behind->open_bytes, __ATOMIC_RELAXED),
        behind->bytes_max + behind->bytes_max / 2, BRAKE_FACTOR * behind->bytes_max);
    uint32_t body_lag = __atomic_load_n(&behind->body_lag, __ATOMIC_RELAXED);
    return tables_lag > body_lag ? tables_lag : body_lag;
}

/* Only at the largest lag. The throttle has not helped then, as when a replica catches up, and the next step
 * would be a stall that outlasts an election timeout. */
static void brake(struct wp_store *store, uint64_t grown_bytes)
{
    if (wp_store_lag(store) < WP_BEHIND_LAG_MAX) {
        return;
    }
    uint64_t rest_us = store->behind.brake_us_per_kib * grown_bytes / 1024;
    rest_us = rest_us < BRAKE_US_MAX ? rest_us : BRAKE_US_MAX;
    if (rest_us >= BRAKE_US_MIN) {
        const struct timespec rest = {0, (long)rest_us * 1000};
        clock_nanosleep(CLOCK_MONOTONIC, 0, &rest, NULL);
        wp_metric_add(WP_M_BRAKED, rest_us);
    }
}

/* Writers are throttled, so one table may use the memory of all: to settle it on the
 * caller's thread takes seconds on a slow disk, and the lag would not even have begun. */
static bool throttle_has_room(const struct wp_behind *behind)
{
    return __atomic_load_n(&behind->open_bytes, __ATOMIC_RELAXED) <= LATE_FACTOR * behind->bytes_max;
}

int wp_state_commit(struct wp_store *store, struct wp_state_batch *batch, uint32_t number,
    uint64_t applied_index, uint64_t applied_term)
{
    int error = number < WP_STORE_SHARDS_MAX ? wp_store_failure(store) : WP_E_INVALID;
    if (error) {
        return error;
    }
    struct wp_behind_shard *shard = shard_find(store, number);
    shard = shard ? shard : shard_make(store, number);
    if (!shard) {
        return wp_store_fail(store, WP_E_NOMEM, "instance state, commit: out of memory");
    }
    uint64_t bytes_max = shard_bytes_max(&store->behind);
    pthread_mutex_lock(&shard->guard);
    struct wp_rows *rows = &shard->tables[shard->open];
    uint64_t used_before = rows->arena.used;
    error = operations_apply(batch, rows);
    uint64_t grown = rows->arena.used - used_before, bytes = wp_rows_bytes(rows);
    if (error) { /* before anybody could settle half of it */
        wp_store_fail(store, error, "instance state, commit: out of memory");
    }
    shard->index = applied_index;
    shard->term = applied_term;
    shard->moved = true;
    bool was_due = shard->due;
    shard->due = bytes > bytes_max;
    bool late = bytes > LATE_FACTOR * bytes_max && !throttle_has_room(&store->behind);
    uint32_t lag = was_due ? wp_behind_lag(bytes, bytes_max + bytes_max / 2, LATE_FACTOR * bytes_max) : 0;
    bool soon = lag > 0 || (shard->due && !was_due);
    __atomic_add_fetch(&store->behind.open_bytes, grown, __ATOMIC_RELAXED); /* before a settle takes it off */
    pthread_mutex_unlock(&shard->guard);
    __atomic_add_fetch(&store->behind.unflushed_bytes, grown, __ATOMIC_RELAXED);
    __atomic_add_fetch(&store->behind.committed_bytes, batch->operations.size, __ATOMIC_RELAXED);
    wp_state_batch_clear(batch);
    if (soon && !error) {
        store->body->settle_soon(store, lag);
    }
    if (error || late) {
        return error ? error : wp_behind_settle(store, number);
    }
    brake(store, grown);
    return WP_OK;
}

/* --- reads --- */

static uint32_t shard_of(struct wp_slice key)
{
    return key.size >= WP_STATE_SHARD_SIZE ? wp_get_u32be(key.data) : UINT32_MAX;
}

int wp_state_get(struct wp_store *store, struct wp_slice key, struct wp_buffer *out)
{
    struct wp_behind_shard *shard = shard_find(store, shard_of(key));
    enum wp_rows_answer answer = WP_ROWS_UNKNOWN;
    int error = shard ? WP_OK : wp_behind_settle_key(store, key);
    if (shard) {
        struct wp_slice value;
        pthread_mutex_lock(&shard->guard);
        answer = wp_rows_find(&shard->tables[shard->open], key, &value);
        if (answer == WP_ROWS_UNKNOWN) {
            answer = wp_rows_find(&shard->tables[!shard->open], key, &value);
        }
        error = answer == WP_ROWS_VALUE ? wp_buffer_append(out, value.data, value.size) : WP_OK;
        pthread_mutex_unlock(&shard->guard);
    }
    if (error || answer == WP_ROWS_VALUE) {
        return error;
    }
    error = wp_store_failure(store); /* then a table may be gone that the body never got */
    if (error) {
        return error;
    }
    return answer == WP_ROWS_GONE ? WP_E_NOT_FOUND : store->body->state_get(store, key, out);
}

void wp_state_applied(struct wp_store *store, uint32_t number, uint64_t *ret_index, uint64_t *ret_term)
{
    struct wp_behind_shard *shard = shard_find(store, number);
    bool here = false;
    *ret_index = 0;
    *ret_term = 0;
    if (shard) {
        pthread_mutex_lock(&shard->guard);
        here = shard->moved || shard->settling;
        *ret_index = here ? shard->index : 0;
        *ret_term = here ? shard->term : 0;
        pthread_mutex_unlock(&shard->guard);
    }
    if (!here && number < WP_STORE_SHARDS_MAX) {
        store->body->state_applied(store, number, ret_index, ret_term);
    }
}

/* --- settling --- */

static int table_write(
    struct wp_store *store, const struct wp_rows *rows, uint32_t number, uint64_t index, uint64_t term)
{
    int error = wp_store_failure(store);
    if (error) {
        return error;
    }
    struct wp_body_batch *batch = store->body->batch_create(store);
    error = batch ? wp_rows_write(rows, batch) : WP_E_NOMEM;
    if (error) {
        wp_store_fail(store, error, "instance state, write: out of memory");
    }
    error = error ? error : store->body->state_commit(store, batch, number, index, term);
    if (batch) {
        store->body->batch_destroy(batch);
    }
    return error;
}

int wp_behind_settle(struct wp_store *store, uint32_t number)
{
    struct wp_behind_shard *shard = shard_find(store, number);
    if (!shard) {
        return WP_OK;
    }
    pthread_mutex_lock(&shard->guard);
    while (shard->settling) {
        pthread_cond_wait(&shard->settled, &shard->guard);
    }
    if (!shard->moved) {
        pthread_mutex_unlock(&shard->guard);
        return wp_store_failure(store);
    }
    struct wp_rows *rows = &shard->tables[shard->open];
    uint64_t index = shard->index;
    uint64_t term = shard->term;
    shard->open = !shard->open;
    shard->settling = true;
    shard->moved = shard->due = false;
    pthread_mutex_unlock(&shard->guard);
    int error = table_write(store, rows, number, index, term);
    pthread_mutex_lock(&shard->guard);
    __atomic_sub_fetch(&store->behind.open_bytes, rows->arena.used, __ATOMIC_RELAXED);
    wp_rows_reset(rows);
    shard->settling = false;
    pthread_cond_broadcast(&shard->settled);
    pthread_mutex_unlock(&shard->guard);
    return error;
}

bool wp_behind_moved(struct wp_store *store, uint32_t number)
{
    struct wp_behind_shard *shard = shard_find(store, number);
    if (!shard) {
        return false;
    }
    pthread_mutex_lock(&shard->guard);
    bool moved = shard->moved;
    pthread_mutex_unlock(&shard->guard);
    return moved;
}

void wp_behind_flush_begins(struct wp_store *store)
{
    __atomic_store_n(&store->behind.unflushed_bytes, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&store->behind.committed_bytes, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&store->behind.logged_bytes, 0, __ATOMIC_RELAXED);
}

int wp_behind_settle_all(struct wp_store *store)
{
    int error = WP_OK;
    for (uint32_t number = 0; number < WP_STORE_SHARDS_MAX && !error; number++) {
        error = wp_behind_settle(store, number);
    }
    return error;
}

int wp_behind_settle_key(struct wp_store *store, struct wp_slice key)
{
    uint32_t number = shard_of(key);
    return shard_find(store, number) ? wp_behind_settle(store, number) : wp_behind_settle_all(store);
}

static bool shard_due(struct wp_behind_shard *shard)
{
    pthread_mutex_lock(&shard->guard);
    bool due = shard->due;
    pthread_mutex_unlock(&shard->guard);
    return due;
}

int wp_behind_settle_due(struct wp_store *store, bool *ret_more)
{
    uint32_t first = WP_STORE_SHARDS_MAX;
    *ret_more = false;
    for (uint32_t i = 0; i < WP_STORE_SHARDS_MAX && !*ret_more; i++) {
        uint32_t number = (store->behind.due_from + i) % WP_STORE_SHARDS_MAX;
        struct wp_behind_shard *shard = shard_find(store, number);
        if (shard && shard_due(shard)) {
            *ret_more = first < WP_STORE_SHARDS_MAX;
            first = *ret_more ? first : number;
        }
    }
    if (first == WP_STORE_SHARDS_MAX) {
        return WP_OK;
    }
    store->behind.due_from = first + 1;
    return wp_behind_settle(store, first);
}
