/* See orders.h. A router that dies meanwhile never answers; then another one is asked. */
#include "tests/sim/orders.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/meta.h"
#include "router/state/command.h"
#include "tests/sim/cluster.h"

#define PATIENCE_US 6000000u /* the product answers within 5 s, if only that it does not know */
#define AGAIN_US 300000u

static struct sim_order *orders;

struct sim_order *sim_order_create(void)
{
    struct sim_order *order = calloc(1, sizeof *order);
    WP_ASSERT(order);
    order->next = orders;
    orders = order;
    return order;
}

/* A router that was just added, or died, is not known everywhere yet. */
static bool worth_repeating(const struct sim_order *order, int error)
{
    bool replaces = !order->name && order->change.command == WP_META_NODE_REPLACE;
    return error && (wp_error_class(error) == WP_CLASS_RETRY || error == WP_E_BUSY ||
                        (replaces && (error == WP_E_DENIED || error == WP_E_NOT_FOUND)));
}

static void outcome(struct sim_order *order, int error)
{
    order->open = false;
    order->doubtful = order->doubtful || error == WP_E_TIMEOUT || error == WP_E_CLOSED;
    if (!order->answered) {
        order->error = error;
        order->answered = !worth_repeating(order, error);
        order->answered_us = sim_now_us();
    }
}

static void on_answer(struct wp_answer *answer, uint32_t item, int error)
{
    (void)item;
    outcome((struct sim_order *)answer, error);
}

/* Routers forward only an operator's commands. A device's go to the leader, as a gateway sends them. */
static bool may_propose(const struct sim_order *order, const struct sim_router *router)
{
    if (!order->name || (wp_command_find(order->command)->flags & WP_CMD_OPERATOR)) {
        return true;
    }
    uint32_t number = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, order->name);
    struct wp_reactor *reactor = router->reactors[(number - 1) % SIM_REACTORS];
    const struct shard *shard = reactor ? wp_reactor_shard(reactor, number) : NULL;
    return shard && wp_group_leading(shard->group);
}

static void fire(void *context, uint64_t place)
{
    struct sim_order *order = context;
    struct sim_router *router = &sim_cluster.routers[place];
    order->change.answer.answered = on_answer;
    int error;
    if (!may_propose(order, router)) {
        error = WP_E_NOT_LEADER;
    } else if (order->name) {
        uint32_t shard = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, order->name);
        error = wp_reactor_propose(router->reactors[(shard - 1) % SIM_REACTORS], shard, order->command,
            order->message, &order->change.answer, 0);
    } else {
        error = wp_roster_change_propose(&order->change, router->reactors[WP_META_GROUP]);
    }
    if (error) {
        outcome(order, error);
    }
}

bool sim_order_pursue(struct sim_order *order)
{
    uint64_t wait_us = order->open ? PATIENCE_US : AGAIN_US;
    if (order->answered || (order->asked_us && sim_now_us() < order->asked_us + wait_us)) {
        return order->answered;
    }
    order->doubtful = order->doubtful || order->open;
    struct sim_router *router = &sim_cluster.routers[sim_random(sim_cluster.router_count)];
    if (router->process.alive && router->built && !router->retired && may_propose(order, router)) {
        order->open = true;
        order->asked_us = sim_now_us();
        sim_after(10, &router->process, fire, order, router->process.index);
    }
    return false;
}

void sim_orders_free(void)
{
    while (orders) {
        struct sim_order *next = orders->next;
        free(orders);
        orders = next;
    }
}

ProtobufCBinaryData sim_order_prekey(void)
{
    /* Its body has opens_held, reports_pages and sends_acts. */
    static uint8_t prekey[] = {0x0a, 6, 4 << 3, 1, 6 << 3, 1, 7 << 3, 1};
    return wp_lend_bytes(prekey, sizeof prekey);
}
