#include "tests/sim/phones/telephone.h"

#include "base/assert.h"
#include "bridge/dispatch/dispatcher.h"
#include "client/mqtt/connection.h"
#include "tests/sim/edge.h"
#include "tests/sim/phones/transcript.h"
#include "tests/sim/world.h"

#define CALL_US 25000000U

static struct wp_dispatcher *dispatcher;
static struct wp_connection *connection;
static struct sim_wire *wire;
static struct {
    uint64_t end_us; /* 0: the slot has no call. */
    Wp__RingOutcome outcome;
} calls[WP_DISPATCHER_JOBS_MAX];

static int port_ask(void *context, const Wp__RingAsk *ask, uint64_t correlation)
{
    (void)context;
    uint8_t packed[512];
    WP_ASSERT(wp__ring_ask__get_packed_size(ask) <= sizeof packed);
    return wp_connection_ask(
        connection, WP_RING_METHOD, correlation, wp_slice(packed, wp__ring_ask__pack(ask, packed)));
}

static void port_start(void *context, const struct wp_ring_job *job)
{
    (void)context;
    sim_transcript_ring("the telephone of %s rings", job->address + (job->address[0] == '@'));
    calls[job->slot].end_us = sim_now_us() + CALL_US;
    calls[job->slot].outcome = WP_RING(RING_UNANSWERED);
}

static void port_stop(void *context, uint32_t slot)
{
    (void)context;
    calls[slot].end_us = sim_now_us();
    calls[slot].outcome = WP_RING(RING_STOPPED);
}

static void on_data(void *context, struct wp_slice bytes)
{
    (void)context;
    struct wp_connection_event event;
    int error = wp_connection_receive(connection, bytes, sim_now_us() / 1000);
    WP_ASSERT(!error);
    while (wp_connection_event(connection, &event)) {
        if (event.kind == WP_CONNECTION_ANSWER) {
            wp_dispatcher_answer(
                dispatcher, event.answer.number, event.error, event.answer.payload, sim_now_us() / 1000);
        }
    }
    sim_wire_write(wire, wp_connection_output(connection));
}

static void on_lost(void *context)
{
    (void)context;
    wire = NULL;
    wp_connection_lost(connection);
    wp_dispatcher_disconnected(dispatcher);
}

static void on_tick(void *context, uint64_t argument)
{
    if (!wire) {
        wire = sim_wire_connect(sim_gateway_at(0), &(struct sim_wire_owner){NULL, on_data, on_lost});
        wp_connection_open(connection, sim_now_us() / 1000);
    }
    for (uint32_t slot = 0; slot < WP_DISPATCHER_JOBS_MAX; slot++) {
        if (calls[slot].end_us && sim_now_us() >= calls[slot].end_us) {
            calls[slot].end_us = 0;
            wp_dispatcher_done(dispatcher, slot, calls[slot].outcome, "", 0, sim_now_us() / 1000);
        }
    }
    wp_dispatcher_tick(dispatcher, sim_now_us() / 1000);
    sim_wire_write(wire, wp_connection_output(connection));
    sim_after(WP_DISPATCHER_TICK_MS * UINT64_C(1000), NULL, on_tick, context, argument);
}

void sim_telephone_start(const char *username, const char *secret)
{
    static char pattern[] = "4XXX", caller_id[] = "4999";
    static char *allow[] = {pattern};
    dispatcher =
        wp_dispatcher_create(&(struct wp_dispatcher_config){.port = {NULL, port_ask, port_start, port_stop},
            .allow = allow,
            .allow_count = 1,
            .caller_id = caller_id,
            .lines = 8,
            .first_claim = 1});
    int error = wp_connection_create(
        &(struct wp_connection_config){.username = username, .secret = secret}, &connection);
    WP_ASSERT(dispatcher && !error);
    on_tick(NULL, 0);
}
