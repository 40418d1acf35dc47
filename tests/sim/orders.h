/* What operators ask any router for, as `wardpostctl` does, until one answers. */
#ifndef WP_SIM_ORDERS_H
#define WP_SIM_ORDERS_H

#include "proto/schema.h"
#include "router/admin/roster_change.h"

struct sim_order {
    struct wp_roster_change
        change; /* first: the answer comes back to it; a command of a shard uses the answer only */
    struct sim_order *next;
    const char *name; /* user or team that a command of a shard is about; NULL: the roster is changed */
    uint8_t command;  /* of a shard */
    const ProtobufCMessage *message; /* of a shard; kept by who asks until the run ends */
    bool open;                       /* a router was asked and has not answered */
    bool answered;                   /* repeating it would change nothing: see `error` */
    bool doubtful;                   /* an attempt had no clear outcome: it may take effect much later */
    int error;
    uint64_t asked_us, answered_us;
};

/* Kept until the end of the run: a late answer finds it. */
struct sim_order *sim_order_create(void);
/* Asks, or asks again when the last attempt came to nothing; true when it is answered. Now and then. */
bool sim_order_pursue(struct sim_order *order);
void sim_orders_free(void);
/* A signed Prekey that says what every served client can do, and has no keys. */
ProtobufCBinaryData sim_order_prekey(void);

#endif
