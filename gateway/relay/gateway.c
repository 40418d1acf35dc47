/* The flow through the gateway, in one place:
 *
 *   device bytes -> wp_client_input -> session -> Attach | Subscribe | stream -> router link
 *   router frame -> on_frame -> [backlog] -> session or stream -> client->out -> (end of turn) edge
 *
 *   1. A client is in at most one dirty list. The end of a turn empties `prompt`; of the backlog and of
 * `routine`, each iteration of the loop takes one slice.
 *   2. Every turn of the loop that came from a router or the clock ends with wp_gateway_turn. */
#include "gateway/relay/gateway.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "gateway/relay/direct.h"
#include "gateway/relay/gateway_internal.h"
#include "gateway/relay/intake.h"
#include "gateway/relay/reroute.h"
#include "gateway/relay/previous.h"
#include "gateway/relay/search.h"
#include "node/fabric/zloop.h"
#include "proto/frame.h"

#define ARENA_BYTES_MAX ((size_t)8 * 1024 * 1024) /* a frame of 2 MiB, decoded, with its envelope */
#define OUTPUT_MANY 128u /* clients: for fewer it does not pay to wake other threads */

/* The routine work of one iteration of the loop, and so what a STAT may wait for at each step. Under load, a
 * client waits several iterations for its write, which then carries several deliveries. */
#define SLICE_BACKLOG_US 500u
#define SLICE_WRITES 32u

struct wp_moment wp_moment_now(void)
{
    return (struct wp_moment){wp_clock_mono_us(), wp_clock_boot_ms()};
}

uint64_t wp_gateway_cluster_ms(struct wp_gateway *gateway, uint32_t shard, uint64_t boot_ms)
{
    uint64_t leader_ms = wp_routing_leader_ms(gateway->routing, shard, boot_ms);
    if (leader_ms > 0) {
        gateway->cluster_ahead_ms = leader_ms - boot_ms;
    }
    return gateway->cluster_ahead_ms ? boot_ms + gateway->cluster_ahead_ms : wp_clock_wall_ms();
}

static int on_sharded(void *context, uint32_t shard_count)
{
    struct wp_gateway *gateway = context;
    uint8_t *choked = calloc(shard_count, 1);
    if (!choked) {
        return WP_E_NOMEM;
    }
    int error = wp_submits_create(shard_count, &gateway->submits);
    error = error ? error : wp_leases_create(shard_count, wp_clock_boot_ms(), &gateway->leases);
    if (error) {
        wp_submits_destroy(&gateway->submits);
        free(choked);
        return error;
    }
    wp_submits_sealer_set(gateway->submits, wp_sealing_seal, gateway->sealing);
    wp_submits_order_set(gateway->submits, wp_gateway_team_may_go, gateway);
    gateway->choked = choked;
    gateway->waiting_due = true;
    return WP_OK;
}

static void sessions_close(struct wp_gateway *gateway, const char *why)
{
    for (uint32_t i = 0; i < gateway->slot_count; i++) {
        struct wp_client *client = gateway->slots[i].client;
        if (client) {
            struct wp_session_turn turn;
            client->paused_shard = 0;
            wp_client_turn_begin(client, &turn);
            wp_session_close(&client->session, &turn, WP_E_CLOSED, why);
            wp_client_turn_end(client, &turn);
        }
    }
}

static void clients_abandon(struct wp_gateway *gateway)
{
    for (uint32_t i = 0; i < gateway->slot_count; i++) {
        if (gateway->slots[i].client) {
            wp_client_abandon(gateway->slots[i].client, WP_E_CLOSED);
        }
    }
}

/* Streams, held deliveries and questions end with their sessions. Devices learn the new epoch when they
 * connect again. */
static void on_epoch_ended(void *context)
{
    struct wp_gateway *gateway = context;
    sessions_close(gateway, "the cluster was restored; connect again");
    clients_abandon(gateway);
    wp_searches_free(gateway);
    wp_sealing_clear(gateway->sealing);
    wp_submits_destroy(&gateway->submits);
    wp_leases_destroy(&gateway->leases);
    free(gateway->choked);
    gateway->choked = NULL;
    gateway->converted_ms = 0;
    gateway->cluster_ahead_ms = 0;
}

/* First the sessions of the shard, then the submits that wait for it. */
static void on_shard_up(void *context, uint32_t shard)
{
    struct wp_gateway *gateway = context;
    wp_leases_hurry(gateway->leases);
    wp_submits_shard_found(gateway->submits, shard);
    wp_gateway_waiting_hurry(gateway, shard);
    wp_gateway_waiting_walk(gateway);
    wp_gateway_asks_pump(gateway);
    wp_gateway_pump(gateway, shard, wp_gateway_now_ms());
}

static void on_shard_down(void *context, uint32_t shard)
{
    struct wp_gateway *gateway = context;
    wp_submits_shard_lost(gateway->submits, shard);
    wp_asks_shard_lost(gateway->asks, shard);
    wp_gateway_detaches_forget(gateway, shard);
    for (uint32_t i = 0; i < gateway->slot_count; i++) {
        struct wp_client *client = gateway->slots[i].client;
        if (client && client->shard == shard &&
            (client->attach == WP_CLIENT_ATTACHED || client->attach == WP_CLIENT_ASKED)) {
            wp_client_attach_again(client, 0);
        }
    }
}

void wp_gateway_pump(struct wp_gateway *gateway, uint32_t shard, uint64_t now_ms)
{
    Wp__Submit submit;
    Wp__Lane lane, lowest = WP__LANE__ROUTINE;
    uint64_t waiting = wp_submits_waiting_bytes(gateway->submits, shard);
    /* Who sent something routine keeps that lane for the turn, STAT included: so none is held after it. */
    if (waiting > 0 && waiting < WP_PACE_BYTES && gateway->routine_turn != gateway->lane_turn &&
        wp_pace_holds(gateway->pace)) {
        lowest = WP__LANE__URGENT;
    }
    while (wp_submits_next(gateway->submits, shard, lowest, gateway->lane_turn, now_ms, &submit, &lane)) {
        wp_gateway_team_submit_fill(gateway, &submit);
        int error =
            wp_routing_send(gateway->routing, shard, (enum wp_link_lane)lane, WP_FRAME_SUBMIT, &submit.base);
        if (error == WP_E_FULL && lane < WP__LANE__STAT) {
            lowest = lane + 1; /* the link keeps room for what is more urgent */
        } else if (error) {
            break;
        } else {
            wp_submits_sent(gateway->submits, shard);
            wp_pace_left(gateway->pace);
            gateway->routine_turn = lane == WP__LANE__ROUTINE ? gateway->lane_turn : gateway->routine_turn;
        }
    }
    if (gateway->choked[shard - 1] &&
        wp_submits_waiting_bytes(gateway->submits, shard) < WP_SHARD_WAITING_MAX / 2) {
        gateway->choked[shard - 1] = 0;
        gateway->choke_ended = true;
    }
}

static void pump_all(struct wp_gateway *gateway)
{
    uint32_t count = wp_routing_shard_count(gateway->routing);
    uint64_t now_ms = wp_gateway_now_ms();
    gateway->pump_first++; /* each is the first in turn, for there may be room for a few only */
    for (uint32_t i = 0; i < count; i++) {
        wp_gateway_pump(gateway, 1 + (gateway->pump_first + i) % count, now_ms);
    }
}

void wp_gateway_answer(struct wp_gateway *gateway, const struct wp_submit_answer *answer)
{
    struct wp_client *client = wp_gateway_client_find(gateway, answer->owner);
    struct wp_submit_answer whole = *answer;
    if (client && client->streams && answer->batch) {
        whole.copies =
            wp_copy_queue_settle(&client->copy_queue, answer->shard, answer->publish, answer->batch);
    }
    if (client && answer->shard) {
        wp_client_copies_submit(client, answer->shard);
    }
    if (!client || (answer->batch && whole.copies == 0) || !wp_copies_answered(&client->copies, &whole)) {
        return;
    }
    if (whole.error) {
        wp_reroute_answered(client, whole.publish, whole.error);
    }
    whole.error = wp_client_error_relayed(client, whole.error);
    wp_client_teams_release(client);
    struct wp_session_turn turn;
    wp_client_turn_begin(client, &turn);
    if (whole.error == WP_E_STALE_EPOCH) {
        wp_session_close(&client->session, &turn, whole.error, NULL);
        wp_session_submitted(&client->session, &turn, whole.publish, whole.error, 0);
    } else {
        if (whole.locked || whole.unreachable) {
            wp_session_warn(
                &client->session, whole.publish, whole.locked ? WP_WARN_LOCKED : WP_WARN_UNREACHABLE);
        }
        if (client->intake && !whole.error && wp_intake_accepted(client, &whole, turn.now_ms)) {
            wp_gateway_asks_pump(gateway);
        }
        wp_session_submitted(&client->session, &turn, whole.publish, whole.error, whole.accepted_ms);
    }
    wp_client_turn_end(client, &turn);
}

/* The plain message that a shard has refused before its log, in the frame's arena. NULL unless it can go
 * onward. */
static Wp__Envelope *refused_read(
    struct wp_gateway *gateway, const Wp__SubmitReply *reply, struct wp_client **ret_client)
{
    if (!gateway->submits || reply->devices.len == 0) {
        return NULL;
    }
    Wp__Envelope *envelope;
    *ret_client = wp_gateway_client_find(gateway, wp_submits_owner(gateway->submits, reply->ticket));
    if (!*ret_client || !(*ret_client)->session.passes_on ||
        wp_schema_decode(&wp__envelope__descriptor, wp_submits_envelope(gateway->submits, reply->ticket),
            &gateway->frame_arena, (ProtobufCMessage **)&envelope)) {
        return NULL;
    }
    return envelope;
}

static void on_submit_reply(struct wp_gateway *gateway, const Wp__SubmitReply *reply)
{
    struct wp_submit_answer answer;
    if (gateway->submits && reply->team.len > 0) {
        wp_gateway_on_members(gateway, reply);
        return;
    }
    if (gateway->submits && reply->n_stale == 0 &&
        (reply->error == WP_E_NOT_SEALED || reply->error == WP_E_STALE_DEVICES)) {
        wp_sealing_told(gateway->sealing, wp_submits_envelope(gateway->submits, reply->ticket), reply);
    }
    struct wp_client *client = NULL;
    const Wp__Envelope *refused = refused_read(gateway, reply, &client);
    if (refused && reply->error == WP_E_NOT_SEALED) {
        wp_client_plan_await(client, wp_submits_shard_of(gateway->submits, reply->ticket), refused);
    }
    if (!gateway->submits || !wp_submits_reply(gateway->submits, reply, wp_gateway_now_ms(), &answer)) {
        return;
    }
    if (refused && wp_client_refusal_pass(client, answer.publish, refused,
                       wp_client_error_relayed(client, answer.error), NULL)) {
        return;
    }
    if (answer.batch) {
        wp_gateway_on_batch_reply(gateway, reply, &answer);
    } else {
        wp_gateway_answer(gateway, &answer);
    }
}

static void on_kick(struct wp_gateway *gateway, const Wp__Kick *kick)
{
    struct wp_client *client = wp_gateway_client_find(gateway, kick->session);
    if (!client || client->attach == WP_CLIENT_DETACHED) {
        return;
    }
    if (kick->error == WP_E_NOT_LEADER || kick->error == WP_E_UNAVAILABLE) {
        /* The shard moves, or the device has inherited messages; it need not notice. */
        wp_client_attach_again(client, wp_gateway_now_ms() + WP_RETRY_MS);
        return;
    }
    struct wp_session_turn turn;
    wp_client_turn_begin(client, &turn);
    const char *detail = kick->error == WP_E_STALE_EPOCH ? "the device connected elsewhere"
                         : kick->error == WP_E_NOT_FOUND ? "the device was removed"
                         : kick->error == WP_E_LOCKED    ? "the device was locked"
                         : kick->error == WP_E_TIMEOUT   ? "a delivery was not acknowledged in time"
                                                         : NULL;
    wp_session_close(&client->session, &turn, kick->error, detail);
    if (kick->error == WP_E_LOCKED) {
        wp_client_detach(client); /* the administrator waits for it */
    }
    if (client->attach != WP_CLIENT_WAITING) { /* else it is taken out of that list at its end */
        client->attach = WP_CLIENT_DETACHED;   /* the router has ended it already */
    }
    wp_client_turn_end(client, &turn);
}

/* The shard that a frame speaks of; 0: none that we know. Session and ticket stand first in each. */
static uint32_t frame_shard(
    struct wp_gateway *gateway, enum wp_frame_type type, const ProtobufCMessage *message)
{
    switch (type) {
    case WP_FRAME_ATTACH_REPLY:
        return wp_gateway_session_shard(gateway, ((const Wp__AttachReply *)message)->session);
    case WP_FRAME_SUBSCRIBE_REPLY:
        return wp_gateway_session_shard(gateway, ((const Wp__SubscribeReply *)message)->session);
    case WP_FRAME_DELIVER:
        return wp_gateway_session_shard(gateway, ((const Wp__Deliver *)message)->session);
    case WP_FRAME_ASK_REPLY:
        return wp_asks_shard_of(gateway->asks, ((const Wp__AskReply *)message)->ticket);
    case WP_FRAME_SIGNAL:
        return wp_gateway_session_shard(gateway, ((const Wp__Signal *)message)->session);
    case WP_FRAME_KICK:
        return wp_gateway_session_shard(gateway, ((const Wp__Kick *)message)->session);
    case WP_FRAME_THROTTLE:
        return ((const Wp__Throttle *)message)->shard;
    default:
        return gateway->submits
                   ? wp_submits_shard_of(gateway->submits, ((const Wp__SubmitReply *)message)->ticket)
                   : 0;
    }
}

static void frame_take(
    struct wp_gateway *gateway, struct wp_link *link, enum wp_frame_type type, struct wp_slice payload)
{
    static const ProtobufCMessageDescriptor *const descriptors[] = {
        [WP_FRAME_ATTACH_REPLY] = &wp__attach_reply__descriptor,
        [WP_FRAME_SUBSCRIBE_REPLY] = &wp__subscribe_reply__descriptor,
        [WP_FRAME_SUBMIT_REPLY] = &wp__submit_reply__descriptor,
        [WP_FRAME_DELIVER] = &wp__deliver__descriptor,
        [WP_FRAME_SIGNAL] = &wp__signal__descriptor,
        [WP_FRAME_KICK] = &wp__kick__descriptor,
        [WP_FRAME_PUSH] = &wp__push__descriptor,
        [WP_FRAME_LEASE_REPLY] = &wp__lease_reply__descriptor,
        [WP_FRAME_DELIVER_MANY] = &wp__deliver_many__descriptor,
        [WP_FRAME_ASK_REPLY] = &wp__ask_reply__descriptor,
        [WP_FRAME_THROTTLE] = &wp__throttle__descriptor,
    };
    ProtobufCMessage *message;
    if (type == WP_FRAME_DELIVER || type == WP_FRAME_DELIVER_MANY) {
        /* It is on the device's account from now on (deliver.c bounds that), not on the link's. */
        wp_link_credit_return(link, payload.size + WP_RECORD_HEAD_SIZE);
    }
    wp_arena_reset(&gateway->frame_arena);
    if (type >= sizeof descriptors / sizeof descriptors[0] || !descriptors[type] ||
        wp_schema_decode(descriptors[type], payload, &gateway->frame_arena, &message) != WP_OK) {
        wp_metric_add(WP_M_FABRIC_REFUSED, 1);
        return;
    }
    if (type == WP_FRAME_LEASE_REPLY) {
        wp_gateway_on_lease_reply(gateway, link, (const Wp__LeaseReply *)message);
        return;
    }
    if (type == WP_FRAME_PUSH) {
        wp_gateway_on_push(gateway, (const Wp__Push *)message);
        return;
    }
    if (type == WP_FRAME_DELIVER_MANY) {
        wp_gateway_on_deliver_many(gateway, link, (const Wp__DeliverMany *)message);
        return;
    }
    uint32_t shard = frame_shard(gateway, type, message);
    if (!wp_routing_leads(gateway->routing, link, shard)) {
        /* Of a session that ended meanwhile, or of a router that leads no more: its successor says it again.
         */
        wp_metric_add(WP_M_STALE_FRAMES, shard != 0);
        struct wp_client *client = type == WP_FRAME_DELIVER ? wp_gateway_client_find(gateway,
                                                                  ((const Wp__Deliver *)message)->session)
                                                            : NULL;
        if (client) {
            client->missed = true;
        }
        if (type == WP_FRAME_SUBMIT_REPLY && shard == 0) { /* lists of devices are worth having */
            wp_sealing_told(gateway->sealing, wp_slice(NULL, 0), (const Wp__SubmitReply *)message);
            if (gateway->submits) {
                wp_submits_stale_reply(gateway->submits, (const Wp__SubmitReply *)message);
            }
        }
        return;
    }
    switch (type) {
    case WP_FRAME_ATTACH_REPLY:
        wp_gateway_on_attach_reply(gateway, link, (const Wp__AttachReply *)message);
        return;
    case WP_FRAME_SUBSCRIBE_REPLY:
        wp_gateway_on_subscribe_reply(gateway, (const Wp__SubscribeReply *)message);
        return;
    case WP_FRAME_SUBMIT_REPLY:
        on_submit_reply(gateway, (const Wp__SubmitReply *)message);
        return;
    case WP_FRAME_ASK_REPLY:
        wp_gateway_on_ask_reply(gateway, (const Wp__AskReply *)message);
        return;
    case WP_FRAME_DELIVER:
        wp_gateway_on_deliver(gateway, (const Wp__Deliver *)message, payload);
        return;
    case WP_FRAME_SIGNAL:
        wp_gateway_on_signal(gateway, (const Wp__Signal *)message);
        return;
    case WP_FRAME_THROTTLE:
        wp_submits_throttle(gateway->submits, (const Wp__Throttle *)message, wp_gateway_now_ms());
        gateway->throttled = true;
        return;
    default:
        on_kick(gateway, (const Wp__Kick *)message);
        return;
    }
}

/* Hands frames to their sessions until none is left or the time is up. Those of a link that has gone down are
 * dropped, as if they had still been on their way. */
static void backlog_work(struct wp_gateway *gateway, uint64_t until_us)
{
    struct wp_backlog_frame frame;
    gateway->in_backlog = true;
    while (wp_backlog_take(&gateway->backlog, &frame)) {
        gateway->backlog_out++;
        struct wp_link *link = wp_routing_link_alive(gateway->routing, frame.from);
        if (link) {
            frame_take(gateway, link, frame.type, frame.payload);
        }
        if (wp_clock_mono_us() >= until_us) {
            break;
        }
    }
    gateway->in_backlog = false;
}

static void on_frame(void *context, struct wp_link *link, enum wp_frame_type type, struct wp_slice payload)
{
    struct wp_gateway *gateway = context;
    if (wp_backlog_wants(type, payload)) {
        const struct wp_backlog_frame frame = {wp_routing_link_life(gateway->routing, link), type, payload};
        if (wp_backlog_push(&gateway->backlog, &frame) == WP_OK) {
            gateway->backlog_in++;
            return;
        }
        backlog_work(gateway, UINT64_MAX); /* without memory it cannot wait, and must not overtake */
    }
    frame_take(gateway, link, type, payload);
}

/* Brings the output of the first `count` clients of a list to the edge. */
static void dirty_write(struct wp_gateway *gateway, struct wp_dirty *list, uint32_t count)
{
    count = count < list->count ? count : list->count;
    if (gateway->config.output_many && count >= OUTPUT_MANY) {
        gateway->config.output_many(gateway->config.context, TAILQ_FIRST(&list->clients), count);
    }
    for (struct wp_client *client; count > 0 && (client = TAILQ_FIRST(&list->clients)); count--) {
        wp_client_unmark(client);
        if (client->drain.is_active) {
            wp_client_drain(client);
            continue;
        }
        if (client->starved && !wp_client_blocked(client)) {
            client->starved = false;
            gateway->config.resume(gateway->config.context, client);
        }
        gateway->config.output(gateway->config.context, client);
    }
}

static void routine_slice(struct wp_gateway *gateway)
{
    uint64_t now_us = wp_clock_mono_us();
    if (wp_backlog_due(&gateway->backlog, now_us / 1000)) {
        backlog_work(gateway, now_us + SLICE_BACKLOG_US);
        wp_backlog_note_worked(&gateway->backlog, wp_gateway_now_ms());
    }
    dirty_write(gateway, &gateway->routine, SLICE_WRITES);
    if (wp_backlog_due(&gateway->backlog, now_us / 1000) || gateway->routine.count > 0) {
        wp_routing_turn_soon(gateway->routing);
    }
}

static void on_writable(void *context)
{
    struct wp_gateway *gateway = context;
    gateway->waiting_due = gateway->waiting_due || gateway->waiting_first;
    wp_gateway_detaches_flush(gateway);
    pump_all(gateway);
}

static void on_turn(void *context)
{
    struct wp_gateway *gateway = context;
    if (gateway->submits) {
        if (wp_submits_routine_open(gateway->submits) == 0) {
            wp_pace_answered(gateway->pace);
        }
        wp_gateway_planned_push(gateway);
        wp_gateway_copiers_serve(gateway);
        pump_all(gateway); /* what a reply gave back to its stream */
        wp_gateway_lease_turn(gateway);
    }
    wp_routing_send_early(gateway->routing); /* routers need not wait for the writes to devices */
    wp_gateway_turn(gateway);
    routine_slice(gateway);
    wp_gateway_turn(gateway);
}

/* Clients that were not read because a shard took no more are looked at again. */
static void choke_release(struct wp_gateway *gateway)
{
    gateway->choke_ended = false;
    for (uint32_t i = 0; i < gateway->slot_count; i++) {
        struct wp_client *client = gateway->slots[i].client;
        if (client && client->paused_shard && !gateway->choked[client->paused_shard - 1]) {
            client->paused_shard = 0;
            wp_client_mark(client);
        }
    }
}

void wp_gateway_turn(struct wp_gateway *gateway)
{
    do {
        if (gateway->waiting_due) {
            wp_gateway_waiting_walk(gateway);
        }
        if (gateway->choke_ended) {
            choke_release(gateway);
        }
        while (gateway->prompt.count > 0) {
            dirty_write(gateway, &gateway->prompt, gateway->prompt.count);
        }
    } while (gateway->waiting_due || gateway->choke_ended);
}

static void give_up_late(struct wp_gateway *gateway)
{
    uint64_t now_ms = wp_gateway_now_ms();
    struct wp_submit_answer answer;
    for (uint32_t shard = 1; shard <= wp_routing_shard_count(gateway->routing); shard++) {
        bool up = wp_routing_shard_up(gateway->routing, shard);
        while (wp_submits_give_up(gateway->submits, shard, up, now_ms, &answer)) {
            wp_gateway_copies_abandon(gateway, &answer, now_ms);
            wp_gateway_answer(gateway, &answer);
        }
    }
}

static void previous_release(struct wp_gateway *gateway)
{
    for (struct wp_client *client = wp_previous_next_client(gateway, NULL), *next; client; client = next) {
        struct wp_session_turn turn;
        next = wp_previous_next_client(gateway, client);
        wp_client_turn_begin(client, &turn);
        wp_previous_release(client, &turn, wp_client_submit);
        wp_client_turn_end(client, &turn);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct wp_gateway *gateway = timer->data;
    gateway->phase = (gateway->phase + 1) % WP_TICK_PHASES;
    wp_gateway_lease_turn(gateway);
    for (uint32_t i = gateway->phase; i < gateway->slot_count; i += WP_TICK_PHASES) {
        struct wp_client *client = gateway->slots[i].client;
        if (!client) {
            continue;
        }
        struct wp_session_turn turn;
        wp_client_turn_begin(client, &turn);
        if (client->paused_shard) {
            client->session.heard_ms = turn.now_ms; /* we do not listen: its silence means nothing */
        }
        wp_session_tick(&client->session, &turn);
        wp_client_pages_submit(client, &turn); /* A page waits only so long for its further choices. */
        gateway->in_backlog = client->dirty == &gateway->routine; /* then it keeps its place */
        wp_client_turn_end(client, &turn);
        gateway->in_backlog = false;
        wp_client_lease_check(client);
        wp_client_level_check(client);
        wp_client_acks_send(client);
        wp_client_acks_trim(client);
        wp_client_subscribe_try(client);
        wp_client_teams_release(client);
        wp_client_copies_submit(client, 0); /* a held message has left room without an answer */
    }
    previous_release(gateway);
    wp_gateway_planned_push(gateway);
    if (gateway->phase % 5 == 0 && gateway->submits) {
        wp_routing_tick(gateway->routing, wp_gateway_now_ms());
        give_up_late(gateway);
        wp_reroute_report(gateway);
        wp_gateway_asks_pump(gateway);
        wp_gateway_asks_give_up(gateway);
        pump_all(gateway);
        wp_gateway_detaches_flush(gateway);
        gateway->waiting_due = gateway->waiting_first != NULL;
    }
    if (wp_backlog_due(&gateway->backlog, wp_gateway_now_ms())) { /* it has been left to fill */
        wp_routing_turn_soon(gateway->routing);
    }
    if (gateway->throttled && gateway->submits) { /* no answer comes to tell that a pacer has opened */
        uint32_t count = wp_submits_throttled(gateway->submits, wp_gateway_now_ms());
        gateway->throttled = count > 0;
        wp_metric_set(WP_M_THROTTLED, count);
        pump_all(gateway);
    }
    if (wp_gateway_now_ms() >= gateway->wipe_at_ms) {
        gateway->wipe_at_ms = wp_gateway_now_ms() + WP_WIPE_MS;
        (void)wp_sealing_wipe(gateway->sealing, wp_gateway_cluster_ms(gateway, 0, wp_clock_boot_ms()));
    }
    wp_gateway_turn(gateway);
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct wp_gateway *gateway = prepare->data;
    gateway->lane_turn++;
    wp_gateway_sealing_renew(gateway);
}

static void pace_due(void *context)
{
    struct wp_gateway *gateway = context;
    if (gateway->submits) {
        pump_all(gateway);
        wp_routing_send_early(gateway->routing);
        wp_gateway_turn(gateway);
    }
}

static int handles_start(struct wp_gateway *gateway)
{
    uv_loop_t *loop = gateway->config.routing.fabric.loop;
    gateway->timer = malloc(sizeof *gateway->timer);
    gateway->acks_timer = malloc(sizeof *gateway->acks_timer);
    gateway->prepare = malloc(sizeof *gateway->prepare);
    if (!gateway->timer || !gateway->acks_timer || !gateway->prepare) {
        free(gateway->timer);
        free(gateway->acks_timer);
        free(gateway->prepare);
        gateway->timer = gateway->acks_timer = NULL;
        gateway->prepare = NULL;
        return WP_E_NOMEM;
    }
    uv_timer_init(loop, gateway->acks_timer);
    gateway->acks_timer->data = gateway;
    uv_timer_init(loop, gateway->timer);
    gateway->timer->data = gateway;
    uv_timer_start(gateway->timer, on_timer, WP_TICK_MS, WP_TICK_MS);
    uv_prepare_init(loop, gateway->prepare);
    gateway->prepare->data = gateway;
    uv_prepare_start(gateway->prepare, on_prepare);
    return WP_OK;
}

int wp_gateway_create(const struct wp_gateway_setup *config, struct wp_gateway **ret_gateway)
{
    struct wp_gateway *gateway = calloc(1, sizeof *gateway);
    if (!gateway) {
        return WP_E_NOMEM;
    }
    gateway->config = *config;
    gateway->slot_free = UINT32_MAX;
    TAILQ_INIT(&gateway->acks);
    TAILQ_INIT(&gateway->prompt.clients);
    TAILQ_INIT(&gateway->routine.clients);
    TAILQ_INIT(&gateway->copiers);
    gateway->random_used = sizeof gateway->random;
    wp_arena_init(&gateway->arena, ARENA_BYTES_MAX);
    wp_arena_init(&gateway->frame_arena, ARENA_BYTES_MAX);
    const struct wp_routing_callbacks callbacks = {.context = gateway,
        .sharded = on_sharded,
        .epoch_ended = on_epoch_ended,
        .shard_up = on_shard_up,
        .shard_down = on_shard_down,
        .frame = on_frame,
        .turn = on_turn,
        .writable = on_writable};
    int error = wp_asks_create(&gateway->asks);
    if (!error) {
        error = wp_refusal_limit_create(&gateway->refusal_limit);
    }
    error = error ? error : wp_sealing_create(&gateway->sealing);
    error = error ? error
                  : wp_planning_create(gateway->sealing, wp_gateway_plan_ask, gateway, &gateway->planning);
    error = error ? error : wp_routing_create(&config->routing, &callbacks, &gateway->routing);
    error = error ? error : wp_pace_create(config->routing.fabric.loop, pace_due, gateway, &gateway->pace);
    error = error ? error : handles_start(gateway);
    if (error) {
        wp_gateway_destroy(&gateway);
        return error;
    }
    *ret_gateway = gateway;
    return WP_OK;
}

void wp_gateway_destroy(struct wp_gateway **gateway)
{
    struct wp_gateway *taken = *gateway;
    if (!taken) {
        return;
    }
    for (uint32_t i = 0; i < taken->slot_count; i++) {
        struct wp_client *client = taken->slots[i].client;
        if (client) {
            WP_ASSERT(client->drain.is_active);
            wp_client_free(client);
        }
    }
    if (taken->timer) {
        uv_close((uv_handle_t *)taken->timer, wp_handle_free);
        uv_close((uv_handle_t *)taken->acks_timer, wp_handle_free);
        uv_close((uv_handle_t *)taken->prepare, wp_handle_free);
    }
    wp_pace_destroy(&taken->pace);
    wp_routing_destroy(&taken->routing);
    wp_submits_destroy(&taken->submits);
    wp_searches_free(taken);
    wp_asks_destroy(&taken->asks);
    wp_refusal_limit_destroy(&taken->refusal_limit);
    wp_planning_destroy(&taken->planning);
    wp_sealing_destroy(&taken->sealing);
    wp_leases_destroy(&taken->leases);
    wp_arena_fini(&taken->arena);
    wp_arena_fini(&taken->frame_arena);
    wp_backlog_fini(&taken->backlog);
    free(taken->recent_links);
    free(taken->choked);
    free(taken->slots);
    free(taken->detaches);
    free(taken->orphans);
    free(taken);
    *gateway = NULL;
}

struct wp_routing *wp_gateway_routing(struct wp_gateway *gateway)
{
    return gateway->routing;
}

uint32_t wp_gateway_draining(const struct wp_gateway *gateway)
{
    return gateway->drains.count;
}

void wp_gateway_stop(struct wp_gateway *gateway)
{
    sessions_close(gateway, "the gateway stops");
    wp_gateway_turn(gateway);
    wp_routing_flush(gateway->routing);
}
