/* The last message that came first from each sender at each recipient: order is promised per sending device,
 * address, receiving device and lane. 24 bytes for each such pair, up to four times of it while the table
 * grows. One thread. */
#ifndef WP_CHECK_ORDER_H
#define WP_CHECK_ORDER_H

#include <stdbool.h>
#include <stdint.h>

struct wp_order_way {
    uint32_t sender;
    uint32_t address;
    uint32_t client;
    uint32_t lane;
};

struct wp_order;

struct wp_order *wp_order_create(void); /* NULL: out of memory */
void wp_order_destroy(struct wp_order **order);

/* Message `number` came this way for the first time. *ret_behind: a later one did before. WP_OK or
 * WP_E_NOMEM. */
int wp_order_step(struct wp_order *order, const struct wp_order_way *way, uint64_t number, bool *ret_behind);

#endif
