/* The checks know what the telephones did, and which of a bridge's RPCs were answered. A bridge counts as cut
 * off from a ring once it is killed, or has had no answer about it for as long as a claim lasts. */
#include "tests/sim/ringers.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "bridge/dispatch/dispatcher.h"
#include "client/mqtt/connection.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/edge.h"
#include "tests/sim/rings.h"

#define RINGS_MAX 1024U
#define ASKS 1024U
#define SECOND_US UINT64_C(1000000)
#define CUT_OFF_US (WP_RING_LOST_MS * UINT64_C(1000) - SECOND_US / 10) /* Less the clocks' drift. */
#define CLAIM_AGE_US_MAX (4 * SECOND_US)

SIM_CHECK(i71_begins, "I71-begins", "a ring begins, and must have a fresh claim for an open STAT");
SIM_CHECK(i71_ends, "I71-ends", "a running call is reported, and its STAT must still be open");
SIM_CHECK(
    i72_alone, "I72-alone", "a ring follows another to its target, and must wait for its end and its rest");
SIM_HAZARD(ring_rest_shortened, "ring-rest-shortened",
    "a ring falls into the rest after another, once clocks have been wrong");
SIM_HAZARD(ring_doubled, "ring-doubled",
    "a ring overlaps another or falls into its rest, because that one's bridge was killed or cut off");

struct ask {
    uint64_t correlation, claim, sent_us;
    Wp__RingAsk__Action action;
    uint32_t sender_bits[WP_RING_SENDERS_MAX];
};

struct bridge {
    char username[32];
    struct wp_dispatcher *dispatcher; /* NULL: it is dead. */
    struct wp_connection *connection;
    struct sim_wire *wire;
    uint64_t online_us, pbx_up_us, tick_us;
    struct ask asks[ASKS]; /* The latest. */
    uint32_t ask_count;
    struct ask answered; /* While the dispatcher takes its answer. */
};

struct ring {
    struct bridge *bridge;
    uint32_t slot, place;
    Wp__RingChannel channel;
    uint64_t claim, began_us, end_us;
    uint64_t heard_us;       /* When the last RPC about it that was answered had been sent. */
    Wp__RingOutcome outcome; /* While it runs, the one that it will have. */
    uint32_t sender_bits;    /* Whom it is for, without those whom it will not get to. */
    uint32_t unannounced;    /* As wp_dispatcher_done takes them. */
    bool is_running, is_recorded, was_cut_off;
};

static struct {
    struct bridge bridges[SIM_RINGERS];
    struct ring rings[RINGS_MAX];
    uint32_t ring_count;
} all;

const char *sim_ringer_device(uint32_t index)
{
    static const char *const names[SIM_RINGERS] = {"bridge-1", "bridge-2"};
    return names[index];
}

static uint64_t now_ms(void)
{
    return sim_now_us() / 1000;
}

static int port_ask(void *context, const Wp__RingAsk *ask, uint64_t correlation)
{
    struct bridge *bridge = context;
    uint8_t packed[512];
    if (!bridge->wire) {
        return WP_E_UNAVAILABLE;
    }
    if (ask->ring) {
        struct ask *noted = &bridge->asks[bridge->ask_count++ % ASKS];
        *noted = (struct ask){correlation, ask->ring->claim, sim_now_us(), ask->action, {0}};
        for (size_t i = 0; i < ask->n_senders; i++) {
            noted->sender_bits[i] = sim_rings_sender_bit(ask->senders[i]);
        }
    }
    return wp_connection_ask(
        bridge->connection, WP_RING_METHOD, correlation, wp_slice(packed, wp__ring_ask__pack(ask, packed)));
}

static void cut_off_note(struct ring *ring)
{
    if (!ring->is_recorded && (!ring->bridge->dispatcher || sim_now_us() >= ring->heard_us + CUT_OFF_US)) {
        ring->was_cut_off = true;
    }
}

/* How long nothing may follow a ring whose result the cluster must have, less the error of its clocks. */
static uint64_t rest_us(const struct ring *ring)
{
    if (ring->outcome == WP_RING(RING_CONFIRMED)) {
        return 55 * SECOND_US;
    }
    if (ring->outcome == WP_RING(TEXT_ACCEPTED)) {
        return 25 * SECOND_US;
    }
    return wp_ring_outcome_find(ring->outcome)->is_attempt * (8 * SECOND_US);
}

static void double_check(const struct ring *new)
{
    bool follows = false;
    for (struct ring *ring = all.rings; ring < new; ring++) {
        cut_off_note(ring);
        if (ring->place != new->place || ring->channel != new->channel) {
            continue;
        }
        follows = follows || !ring->was_cut_off;
        if (!ring->is_running && sim_now_us() >= ring->end_us + rest_us(ring)) {
            continue;
        }
        bool has_ended = !ring->is_running && sim_now_us() >= ring->end_us;
        if (ring->was_cut_off) {
            sim_count(&ring_doubled);
        } else if (has_ended && sim_clocks_disturbed()) { /* A step forward ends a rest. */
            sim_count(&ring_rest_shortened);
        } else {
            sim_breach("I72", "ring %td doubles ring %td, whose bridge was not cut off", new - all.rings,
                ring - all.rings);
        }
    }
    if (follows) {
        sim_count(&i72_alone);
    }
}

static void outcome_choose(struct ring *ring)
{
    static const Wp__RingOutcome calls[] = {WP_RING(RING_CONFIRMED), WP_RING(RING_UNCONFIRMED),
        WP_RING(RING_UNANSWERED), WP_RING(RING_BUSY), WP_RING(RING_FAILED)};
    static const Wp__RingOutcome texts[] = {
        WP_RING(TEXT_ACCEPTED), WP_RING(TEXT_ACCEPTED), WP_RING(TEXT_FAILED)};
    if (ring->channel == WP_RING_TEXT && sim_now_us() < ring->bridge->pbx_up_us) {
        ring->outcome = WP_RING(TEXT_UNAVAILABLE);
        ring->end_us = sim_now_us();
    } else if (ring->channel == WP_RING_TEXT) {
        ring->outcome = texts[sim_random(sizeof texts / sizeof texts[0])];
        ring->end_us = sim_now_us() + sim_random(SECOND_US);
    } else if (sim_now_us() < ring->bridge->pbx_up_us) {
        ring->outcome = WP_RING(RING_UNAVAILABLE);
        ring->end_us = sim_now_us() + sim_random(4 * SECOND_US);
    } else {
        ring->outcome = calls[sim_random(sizeof calls / sizeof calls[0])];
        ring->end_us = sim_now_us() + sim_random(14 * SECOND_US);
    }
}

static void port_start(void *context, const struct wp_ring_job *job)
{
    struct bridge *bridge = context;
    const struct ask *claim = &bridge->answered;
    WP_ASSERT(all.ring_count < RINGS_MAX && claim->action == WP__RING_ASK__ACTION__CLAIM);
    struct ring *ring = &all.rings[all.ring_count++];
    *ring = (struct ring){bridge, job->slot, (uint32_t)(job->target[strlen(job->target) - 1] - '0'),
        job->channel, claim->claim, sim_now_us(), .heard_us = claim->sent_us, .is_running = true};
    outcome_choose(ring);
    for (uint32_t i = 0; i < WP_RING_SENDERS_MAX; i++) {
        if (!job->numbers[i]) {
            continue;
        }
        /* The person hangs up after the first number, or the pager shows only that. */
        if (ring->sender_bits && wp_ring_outcome_find(ring->outcome)->is_success && sim_chance(700)) {
            ring->unannounced |= 1U << i;
        } else {
            ring->sender_bits |= claim->sender_bits[i];
        }
    }
    sim_chronicle_name(job->address, "gets ring %td from %s, a %s that will be %s", ring - all.rings,
        bridge->username, wp_ring_channel_word(job->channel), wp_ring_outcome_find(ring->outcome)->word);
    sim_count(&i71_begins);
    if (!sim_rings_is_needed(ring->place, claim->sent_us, false) ||
        sim_now_us() > claim->sent_us + CLAIM_AGE_US_MAX) {
        sim_breach("I71", "ring %td begins after its STAT has ended, or on an old claim", ring - all.rings);
    }
    double_check(ring);
}

static void port_stop(void *context, uint32_t slot)
{
    for (struct ring *ring = all.rings; ring < all.rings + all.ring_count; ring++) {
        if (ring->is_running && ring->bridge == context && ring->slot == slot) {
            ring->outcome = WP_RING(RING_STOPPED);
            ring->end_us = sim_now_us();
        }
    }
}

static void on_answer(struct bridge *bridge, const struct wp_connection_event *event)
{
    struct ask ask = {0};
    for (uint32_t i = 0; i < ASKS && i < bridge->ask_count; i++) {
        if (bridge->asks[i].correlation == event->answer.number) {
            ask = bridge->asks[i];
        }
    }
    bridge->answered = ask;
    wp_dispatcher_answer(
        bridge->dispatcher, event->answer.number, event->error, event->answer.payload, now_ms());
    for (struct ring *ring = all.rings; ask.claim && ring < all.rings + all.ring_count; ring++) {
        if (ring->claim != ask.claim || event->error) {
            continue;
        }
        cut_off_note(ring);
        ring->heard_us = ask.sent_us;
        ring->is_recorded = ask.action == WP__RING_ASK__ACTION__RESULT;
        bool goes_on = ring->is_running && ring->channel == WP_RING_CALL && ring->end_us > sim_now_us();
        /* The bridge has given up such a report and asks again. That answer is judged. */
        bool has_timed_out = now_ms() >= ask.sent_us / 1000 + WP_DISPATCHER_ANSWER_MS;
        if (goes_on && !has_timed_out) {
            sim_count(&i71_ends);
        }
        if (goes_on && !has_timed_out && !sim_rings_is_needed(ring->place, ask.sent_us, true)) {
            sim_breach("I71", "ring %td goes on after its STAT has ended", ring - all.rings);
        }
    }
}

static void go_offline(struct bridge *bridge, uint64_t for_us)
{
    sim_wire_cut(&bridge->wire);
    wp_connection_lost(bridge->connection);
    wp_dispatcher_disconnected(bridge->dispatcher);
    bridge->online_us = sim_now_us() + sim_random(for_us);
}

static void events_take(struct bridge *bridge)
{
    struct wp_connection_event event;
    while (bridge->wire && wp_connection_event(bridge->connection, &event)) {
        if (event.kind == WP_CONNECTION_ANSWER) {
            on_answer(bridge, &event);
        } else if (event.kind == WP_CONNECTION_REFUSED || event.kind == WP_CONNECTION_DOWN) {
            go_offline(bridge, SECOND_US / 2);
        }
    }
    if (bridge->wire) {
        sim_wire_write(bridge->wire, wp_connection_output(bridge->connection));
    }
}

static void on_data(void *context, struct wp_slice bytes)
{
    struct bridge *bridge = context;
    int error = wp_connection_receive(bridge->connection, bytes, now_ms());
    WP_ASSERT(!error);
    events_take(bridge);
}

static void on_lost(void *context)
{
    struct bridge *bridge = context;
    bridge->wire = NULL;
    go_offline(bridge, SECOND_US / 2);
}

static void bridge_start(struct bridge *bridge)
{
    static char pattern[] = "41XX", route[] = "pager", caller_id[] = "4999";
    static char *allow[] = {pattern}, *routes[] = {route};
    const struct wp_dispatcher_config config = {{bridge, port_ask, port_start, port_stop}, allow, routes, 1,
        1, caller_id, .lines = 1 + (uint32_t)sim_random(3), .first_claim = sim_random(UINT64_MAX)};
    bridge->dispatcher = wp_dispatcher_create(&config);
    WP_ASSERT(bridge->dispatcher);
}

/* Its calls end with it, without an outcome. */
static void bridge_kill(struct bridge *bridge)
{
    sim_chronicle_all("%s is killed", bridge->username);
    go_offline(bridge, 8 * SECOND_US);
    wp_dispatcher_destroy(&bridge->dispatcher);
    for (struct ring *ring = all.rings; ring < all.rings + all.ring_count; ring++) {
        cut_off_note(ring);
        if (ring->bridge == bridge && ring->is_running) {
            ring->is_running = false;
            ring->outcome = WP_RING(RING_LOST);
        }
    }
}

static void fault_inject(struct bridge *bridge)
{
    if (sim_chance(5)) {
        bridge_kill(bridge);
    } else if (sim_chance(3)) {
        sim_chronicle_all("%s is cut off", bridge->username);
        go_offline(bridge, 20 * SECOND_US);
    } else if (sim_chance(2)) {
        bridge->pbx_up_us = sim_now_us() + sim_random(10 * SECOND_US);
    }
}

static void bridge_step(struct bridge *bridge)
{
    if (bridge->wire) {
        wp_connection_tick(bridge->connection, now_ms());
    } else if (sim_now_us() >= bridge->online_us) {
        const struct sim_wire_owner owner = {bridge, on_data, on_lost};
        if (!bridge->dispatcher) {
            bridge_start(bridge);
        }
        bridge->wire = sim_wire_connect(&sim_cluster.gateways[sim_random(sim_cluster.gateway_count)], &owner);
        wp_connection_open(bridge->connection, now_ms());
    }
    if (bridge->dispatcher && sim_now_us() >= bridge->tick_us) {
        bridge->tick_us = sim_now_us() + WP_DISPATCHER_TICK_MS * UINT64_C(1000);
        wp_dispatcher_tick(bridge->dispatcher, now_ms());
    }
    events_take(bridge);
}

void sim_ringers_step(bool has_faults)
{
    for (struct ring *ring = all.rings; ring < all.rings + all.ring_count; ring++) {
        if (ring->is_running && sim_now_us() >= ring->end_us) {
            ring->is_running = false;
            sim_trace("ring %td ends as %s", ring - all.rings, wp_ring_outcome_find(ring->outcome)->word);
            const char *cause = ring->outcome == WP_RING(RING_FAILED) ? "status-503" : "";
            wp_dispatcher_done(
                ring->bridge->dispatcher, ring->slot, ring->outcome, cause, ring->unannounced, now_ms());
        }
    }
    for (struct bridge *bridge = all.bridges; bridge < all.bridges + SIM_RINGERS; bridge++) {
        if (has_faults && bridge->dispatcher) {
            fault_inject(bridge);
        }
        bridge_step(bridge);
    }
}

void sim_ringers_begin(void)
{
    for (uint32_t i = 0; i < SIM_RINGERS; i++) {
        struct bridge *bridge = &all.bridges[i];
        snprintf(bridge->username, sizeof bridge->username, "%s/%s", SIM_RINGS_RINGER, sim_ringer_device(i));
        const struct wp_connection_config config = {
            .username = bridge->username, .secret = SIM_RINGS_SECRET, .keep_alive_s = 5};
        int error = wp_connection_create(&config, &bridge->connection);
        WP_ASSERT(!error);
    }
}

bool sim_ringers_have_rung(uint32_t place, Wp__RingChannel channel, const char *sender, uint64_t since_us)
{
    uint32_t attempts = 0;
    for (const struct ring *ring = all.rings; ring < all.rings + all.ring_count; ring++) {
        const struct wp_ring_outcome *outcome = wp_ring_outcome_find(ring->outcome);
        if (ring->place != place || ring->channel != channel || ring->began_us < since_us ||
            ring->is_running || !(ring->sender_bits & sim_rings_sender_bit(sender))) {
            continue;
        }
        if (outcome->is_success) {
            return true;
        }
        attempts += outcome->is_attempt;
    }
    return attempts >= 2;
}

void sim_ringers_free(void)
{
    for (struct bridge *bridge = all.bridges; bridge < all.bridges + SIM_RINGERS; bridge++) {
        wp_dispatcher_destroy(&bridge->dispatcher);
        if (bridge->connection) {
            wp_connection_destroy(&bridge->connection);
        }
    }
    memset(&all, 0, sizeof all);
}
