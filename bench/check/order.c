#include "bench/check/order.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"

#define ROWS_FIRST 1024u /* a power of two */

struct row {
    struct wp_order_way way;
    uint64_t next; /* number of the last message + 1; 0 = the row is empty */
};

struct wp_order {
    struct row *rows; /* open addressing */
    uint32_t row_count;
    uint32_t rows_used;
};

_Static_assert(sizeof(struct row) == 24, "as the header says");

struct wp_order *wp_order_create(void)
{
    struct wp_order *order = calloc(1, sizeof *order);
    struct row *rows = calloc(ROWS_FIRST, sizeof *rows);
    if (!order || !rows) {
        free(order);
        free(rows);
        return NULL;
    }
    order->rows = rows;
    order->row_count = ROWS_FIRST;
    return order;
}

void wp_order_destroy(struct wp_order **order)
{
    if (*order) {
        free((*order)->rows);
        free(*order);
        *order = NULL;
    }
}

static struct row *row_of(struct row *rows, uint32_t row_count, const struct wp_order_way *way)
{
    uint64_t hash = ((uint64_t)way->sender << 32 | way->client) * 0x9e3779b97f4a7c15u;
    hash = (hash ^ hash >> 32 ^ ((uint64_t)way->address << 2 | way->lane)) * 0x9e3779b97f4a7c15u;
    uint32_t place = (uint32_t)(hash >> 32) & (row_count - 1);
    while (rows[place].next != 0 && memcmp(&rows[place].way, way, sizeof *way) != 0) {
        place = (place + 1) & (row_count - 1);
    }
    return &rows[place];
}

static int rows_grow(struct wp_order *order)
{
    uint32_t count = order->row_count * 2;
    struct row *rows = calloc(count, sizeof *rows);
    if (!rows) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < order->row_count; i++) {
        if (order->rows[i].next != 0) {
            *row_of(rows, count, &order->rows[i].way) = order->rows[i];
        }
    }
    free(order->rows);
    order->rows = rows;
    order->row_count = count;
    return WP_OK;
}

int wp_order_step(struct wp_order *order, const struct wp_order_way *way, uint64_t number, bool *ret_behind)
{
    if (order->rows_used >= order->row_count / 2 && rows_grow(order) != WP_OK) {
        return WP_E_NOMEM;
    }
    struct row *row = row_of(order->rows, order->row_count, way);
    order->rows_used += row->next == 0;
    *ret_behind = number < row->next;
    if (!*ret_behind) {
        *row = (struct row){.way = *way, .next = number + 1};
    }
    return WP_OK;
}
