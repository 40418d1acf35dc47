/* Passes the leaders' wake-ups to a sender (gateway/push), and its outcomes back. On the loop's thread. */
#ifndef WP_GATEWAY_RELAY_PUSH_H
#define WP_GATEWAY_RELAY_PUSH_H

#include "base/arena.h"
#include "proto/push.h"

struct wp_gateway;

/* All zero if push is off. */
struct wp_push_port {
    void *context;
    uint8_t server_key[WP_PUSH_KEY_SIZE];
    /* WP_OK, WP_E_INVALID or WP_E_DENIED (its host is not allowed). */
    int (*check)(void *context, const Wp__PushSubscription *subscription);
    /* Borrows `push`, which has a ticket, and calls wp_gateway_push_done once, now or later. */
    void (*send)(void *context, struct wp_gateway *gateway, const Wp__Push *push);
};

void wp_gateway_on_push(struct wp_gateway *gateway, const Wp__Push *push);
void wp_gateway_push_done(struct wp_gateway *gateway, const Wp__PushReply *reply);

/* Whether the RPC may go to the device's shard: as `check`, or WP_E_NOT_FOUND if push is off. */
[[nodiscard]] int wp_gateway_push_check(const struct wp_gateway *gateway, const Wp__PushAsk *ask);
/* Adds the server key to a packed PushStatus. WP_OK or WP_E_UNAVAILABLE. */
[[nodiscard]] int wp_gateway_push_status(
    struct wp_gateway *gateway, struct wp_arena *arena, struct wp_slice *status);

#endif
