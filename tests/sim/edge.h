/* The wire between a device and a gateway: bytes in order, late, and a connection that may break. Stands in
 * the place of gateway/edge/ and of a device's socket. */
#ifndef WP_SIM_EDGE_H
#define WP_SIM_EDGE_H

#include <stdbool.h>

#include "base/buffer.h"
#include "base/bytes.h"

struct sim_gateway;
struct sim_wire;

/* For a real device, whose headers cannot be included together with a router's. */
uint32_t sim_gateway_count(void);
struct sim_gateway *sim_gateway_at(uint32_t index);

struct sim_wire_owner {
    void *context;
    void (*data)(void *context, struct wp_slice bytes);
    void (*lost)(void *context); /* exactly once, unless the owner cut it; the wire is gone after it */
};

/* Begins to connect. */
struct sim_wire *sim_wire_connect(struct sim_gateway *gateway, const struct sim_wire_owner *owner);
/* Takes the bytes of `buffer`. */
void sim_wire_write(struct sim_wire *wire, struct wp_buffer *buffer);
/* The device is gone from it, without a word. */
void sim_wire_cut(struct sim_wire **wire);
/* The same, but the caller decides whether the gateway hears of it. */
void sim_wire_end(struct sim_wire **wire, bool is_heard);
/* While this is set, no packet is delayed by more than a few milliseconds. */
extern bool sim_wires_steady;
void sim_wires_free(void);

#endif
