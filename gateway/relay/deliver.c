/* Deliveries on their way from a router's frame to a device's socket.
 *
 *   1. Lower lanes write at most WP_WRITE_AHEAD_MAX ahead to one socket; more is held per lane. STAT is not
 * held for that.
 *   2. Within a lane the order of the router stays.
 *   3. Nothing is written without a lease of the user's shard, nor before the shard's leader knows the
 * session: what is held may be of a device that is connected elsewhere by now.
 *   4. Nothing is written that is past its time as far as this gateway can know, wherever it was since. */
#include "gateway/relay/gateway_internal.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "base/prefetch.h"
#include "gateway/mqtt/batch.h"
#include "gateway/relay/team_lookup.h"
#include "gateway/upstream/leader_time.h"
#include "proto/address.h"

/* The bytes that one slow device may hold before the common bound decides about it. */
#define HELD_BYTES_FAIR ((size_t)1024 * 1024)
#define AHEAD ((size_t)4) /* targets of a frame whose clients are fetched before it is their turn */

/* What a delivery carries, decoded into the frame's arena: an envelope, or a receipt. */
struct delivered {
    const Wp__Envelope *envelope;
    const Wp__Receipt *receipt;
    struct wp_session_shared *shared; /* NULL: it is for one device */
};

static int delivered_decode(
    struct wp_gateway *gateway, Wp__Lane lane, struct wp_slice packed, struct delivered *ret_delivered)
{
    ProtobufCMessage *message;
    bool receipt = lane == WP__LANE__RECEIPT;
    int error = wp_schema_decode(receipt ? &wp__receipt__descriptor : &wp__envelope__descriptor, packed,
        &gateway->frame_arena, &message);
    if (error) {
        return error;
    }
    *ret_delivered = (struct delivered){.receipt = receipt ? (const Wp__Receipt *)message : NULL,
        .envelope = receipt ? NULL : (const Wp__Envelope *)message};
    if (receipt) {
        return wp_address_valid(ret_delivered->receipt->person) ? WP_OK : WP_E_MALFORMED;
    }
    return wp_envelope_check(ret_delivered->envelope);
}

/* By the leader's time as it is now, which is known better than how long the frame was on its way. */
static uint64_t left_ms(
    const struct wp_client *client, const Wp__Deliver *deliver, struct wp_moment now, uint64_t held_ms)
{
    uint64_t leader_ms = wp_routing_leader_ms(client->gateway->routing, client->shard, now.boot_ms);
    return wp_leader_time_left_ms(deliver, held_ms, leader_ms);
}

/* `delivered` is NULL when it has to be decoded first. */
static void deliver_write(struct wp_client *client, const Wp__Deliver *deliver,
    const struct delivered *delivered, struct wp_moment now, uint64_t held_ms)
{
    struct wp_session_turn turn;
    struct delivered decoded;
    int error = delivered || deliver->batch
                    ? WP_OK
                    : delivered_decode(client->gateway, deliver->lane,
                          wp_slice(deliver->envelope.data, deliver->envelope.len), &decoded);
    delivered = delivered ? delivered : &decoded;
    wp_client_turn_begin_at(client, now, &turn);
    if (deliver->batch) {
        error = wp_session_deliver_batch(&client->session, &turn, deliver);
    } else if (!error && deliver->lane == WP__LANE__RECEIPT) {
        error = wp_session_deliver_receipt(&client->session, &turn, deliver, delivered->receipt);
    } else if (!error && delivered->shared) {
        error = wp_session_deliver_shared(&client->session, &turn, deliver, delivered->envelope,
            left_ms(client, deliver, now, held_ms), delivered->shared);
    } else if (!error) {
        error = wp_session_deliver(
            &client->session, &turn, deliver, delivered->envelope, left_ms(client, deliver, now, held_ms));
    }
    if (error && error != WP_E_CLOSED) {
        /* It stays queued in the mailbox: nothing acknowledges it. What cannot be sent on this connection
         * must not fill the window either; what there was no memory for ends the connection in time and comes
         * again. */
        if (error != WP_E_NOMEM) {
            (void)wp_positions_skip(&client->session.positions, deliver->lane, deliver->sequence);
        }
        wp_metric_add(WP_M_UNDELIVERABLE, 1);
        wp_log(WP_LOG_WARN, "delivery_not_sent", "device=%s/%s lane=%d sequence=%llu reason=%s",
            client->session.user, client->session.device, deliver->lane,
            (unsigned long long)deliver->sequence, wp_error_slug(error));
    }
    wp_client_turn_end(client, &turn);
    if (client->session.positions.skipped_count > 0) {
        wp_client_acks_gather(client); /* they give their places in the window back */
    }
}

static bool has_room(const struct wp_client *client)
{
    return client->out.size + client->wire_bytes < WP_WRITE_AHEAD_MAX;
}

static bool may_write(const struct wp_client *client, struct wp_moment now)
{
    return client->attach == WP_CLIENT_ATTACHED &&
           wp_lease_held(client->gateway->leases, client->shard, now.boot_ms);
}

/* The packed frame is kept; one that came as a target of many is packed first, with its own envelope. */
static int held_push(
    struct wp_client *client, const Wp__Deliver *deliver, const struct delivered *delivered, struct wp_slice payload)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    if (delivered) {
        Wp__Deliver own = *deliver;
        own.envelope.len = wp__envelope__get_packed_size(delivered->envelope);
        own.envelope.data = wp_buffer_reserve(&packed, own.envelope.len + wp__deliver__get_packed_size(&own));
        if (!own.envelope.data) {
            return WP_E_NOMEM;
        }
        uint8_t *p = own.envelope.data + wp__envelope__pack(delivered->envelope, own.envelope.data);
        payload = wp_slice(p, wp__deliver__pack(&own, p));
    } else if (deliver->batch) { /* It may have been reduced. */
        uint8_t *p = wp_buffer_reserve(&packed, wp__deliver__get_packed_size(deliver));
        if (!p) {
            return WP_E_NOMEM;
        }
        payload = wp_slice(p, wp__deliver__pack(deliver, p));
    }
    int error = wp_holdback_push(&client->held, deliver->lane, payload, wp_clock_boot_ms());
    client->gateway->held_bytes += error ? 0 : payload.size;
    wp_buffer_free(&packed);
    return error;
}

static void deliver_hold(
    struct wp_client *client, const Wp__Deliver *deliver, const struct delivered *delivered, struct wp_slice payload)
{
    struct wp_gateway *gateway = client->gateway;
    int error = held_push(client, deliver, delivered, payload);
    if (error == WP_OK) {
        uint64_t share = WP_HELD_BYTES_MAX / (gateway->client_count ? gateway->client_count : 1);
        share = share < HELD_BYTES_FAIR ? share : HELD_BYTES_FAIR;
        error = gateway->held_bytes > WP_HELD_BYTES_MAX && client->held.bytes > share ? WP_E_FULL : WP_OK;
    }
    if (error) {
        struct wp_session_turn turn;
        wp_client_turn_begin(client, &turn);
        wp_session_close(&client->session, &turn, error, "the device reads too slowly");
        wp_client_turn_end(client, &turn);
    }
}

/* A router can lose a shard and win it back while its frames wait in the backlog. If one was dropped
 * meanwhile, so are the others from before the next Attach, after which all are sent again in order. */
static bool follows_gap(const struct wp_client *client)
{
    const struct wp_gateway *gateway = client->gateway;
    return gateway->in_backlog && (gateway->backlog_out <= client->stale_until ||
                                      (client->missed && client->attach == WP_CLIENT_WAITING));
}

/* `payload`: the packed frame, empty when `deliver` is a target of many. */
static void deliver_take(struct wp_client *client, const Wp__Deliver *deliver,
    const struct delivered *delivered, struct wp_slice payload, struct wp_moment now)
{
    if (follows_gap(client)) {
        wp_metric_add(WP_M_STALE_FRAMES, 1);
        return;
    }
    client->missed = client->missed && client->attach != WP_CLIENT_ATTACHED;
    uint64_t now_ms = now.mono_us / 1000;
    bool resumed = now_ms < client->repeats_until_ms;
    Wp__Deliver batch;
    int error = deliver->batch ? wp_session_batch_admit(&client->session, now_ms, deliver, resumed,
                                     &client->gateway->frame_arena, &batch)
                               : wp_session_deliver_admit(&client->session, now_ms, deliver, resumed);
    deliver = !error && deliver->batch ? &batch : deliver;
    if (error == WP_E_EXISTS) {
        wp_client_acks_send(client); /* it may have been acknowledged already */
        return;
    }
    if (error) {
        wp_metric_add(WP_M_UNDELIVERABLE, error != WP_E_CLOSED);
        return;
    }
    bool allowed = may_write(client, now);
    if (!allowed || wp_holdback_has(&client->held, deliver->lane) ||
        (deliver->lane != WP__LANE__STAT && !has_room(client))) {
        wp_metric_add(WP_M_DELIVERIES_HELD, !allowed);
        deliver_hold(client, deliver, delivered, payload);
        return;
    }
    deliver_write(client, deliver, delivered, now, 0);
}

void wp_gateway_on_deliver(struct wp_gateway *gateway, const Wp__Deliver *deliver, struct wp_slice payload)
{
    struct wp_client *client = wp_gateway_client_find(gateway, deliver->session);
    if (client && deliver->lane <= WP__LANE__RECEIPT) {
        deliver_take(client, deliver, NULL, payload, wp_moment_now());
    }
}

/* The client of a target comes soon; what it points to, when it was asked for before. */
static void target_expect(
    const struct wp_gateway *gateway, const Wp__DeliverMany *many, size_t index, bool again)
{
    uint32_t slot = index < many->n_targets ? (uint32_t)many->targets[index]->session : UINT32_MAX;
    const struct wp_client *client = slot < gateway->slot_count ? gateway->slots[slot].client : NULL;
    if (client && again) {
        __builtin_prefetch(client->session.positions.open);
        wp_prefetch(
            client->out.data ? client->out.data + client->out.size : NULL, client->out.data ? 512 : 0);
    } else if (client) {
        wp_prefetch(client, sizeof *client);
    }
}

void wp_gateway_on_deliver_many(
    struct wp_gateway *gateway, const struct wp_link *link, const Wp__DeliverMany *many)
{
    struct delivered delivered;
    struct wp_slice envelope = wp_slice(many->envelope.data, many->envelope.len);
    if (many->lane > WP__LANE__STAT || delivered_decode(gateway, many->lane, envelope, &delivered)) {
        wp_metric_add(WP_M_FABRIC_REFUSED, 1);
        return;
    }
    struct wp_session_shared shared = {0};
    const Wp__Envelope *all = delivered.envelope;
    Wp__Envelope own = *all;
    delivered.shared = &shared;
    delivered.envelope = &own;
    const struct wp_moment now = wp_moment_now();
    for (size_t i = 0; i < many->n_targets; i++) {
        const Wp__DeliverTarget *target = many->targets[i];
        target_expect(gateway, many, i + 2 * AHEAD, false);
        target_expect(gateway, many, i + AHEAD, true);
        struct wp_client *client = wp_gateway_client_find(gateway, target->session);
        if (!client || !wp_routing_leads(gateway->routing, link, client->shard)) {
            wp_metric_add(WP_M_STALE_FRAMES, client != NULL);
            if (client) {
                client->missed = true;
            }
            continue;
        }
        Wp__Deliver deliver = WP__DELIVER__INIT;
        deliver.session = target->session;
        deliver.lane = many->lane;
        deliver.sequence = target->sequence;
        deliver.dup = target->dup;
        deliver.drained = target->drained;
        deliver.accepted_ms = many->accepted_ms;
        deliver.expires_ms = many->expires_ms;
        deliver.remaining_ms = many->remaining_ms;
        if (all->n_key_parts == many->n_targets) { /* The session checks that it is its device's. */
            own.key_parts = &all->key_parts[i];
            own.n_key_parts = 1;
        }
        if (all->n_key_parts > 0 && all->header->to_team && many->lane == WP__LANE__ROUTINE) {
            wp_backlog_note_copy(&gateway->backlog, &client->copy_ms, now.mono_us / 1000);
        }
        deliver_take(client, &deliver, &delivered, wp_slice(NULL, 0), now);
    }
    wp_buffer_free(&shared.bytes);
}

void wp_client_held_drain(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    while (client->session.state == WP_SESSION_LIVE && client->held.bytes > 0 && has_room(client)) {
        const struct wp_moment now = wp_moment_now();
        struct wp_held *held = may_write(client, now) ? wp_holdback_take(&client->held) : NULL;
        if (!held) {
            return;
        }
        Wp__Deliver *deliver;
        gateway->held_bytes -= held->size;
        wp_arena_reset(&gateway->frame_arena);
        if (wp_schema_decode(&wp__deliver__descriptor, wp_slice(held->deliver, held->size),
                &gateway->frame_arena, (ProtobufCMessage **)&deliver) == WP_OK) {
            deliver_write(client, deliver, NULL, now, now.boot_ms - held->since_ms);
        }
        free(held);
    }
}

void wp_gateway_on_lease_reply(struct wp_gateway *gateway, struct wp_link *link, const Wp__LeaseReply *reply)
{
    uint64_t now_ms = wp_clock_boot_ms();
    bool came = false;
    wp_team_lookups_expire(gateway, reply->converted_ms);
    wp_routing_time_told(gateway->routing, link, reply->time_ms, reply->stamp_ms, now_ms);
    for (size_t i = 0; gateway->leases && i < reply->n_shards; i++) {
        if (wp_routing_leads(gateway->routing, link, reply->shards[i])) {
            came |= wp_leases_granted(gateway->leases, reply->shards[i], reply->stamp_ms, now_ms);
        }
    }
    for (uint32_t i = 0; came && i < gateway->slot_count; i++) {
        if (gateway->slots[i].client) {
            wp_client_held_drain(gateway->slots[i].client);
        }
    }
}

void wp_gateway_lease_turn(struct wp_gateway *gateway)
{
    uint64_t now_ms = wp_clock_boot_ms();
    if (!gateway->leases || !wp_leases_turn(gateway->leases, now_ms)) {
        return;
    }
    Wp__Lease lease = WP__LEASE__INIT;
    lease.stamp_ms = now_ms;
    lease.push = gateway->config.push.send != NULL;
    Wp__Health own = wp_health_own(), bridges[WP_HEALTH_REPORTS_MAX], *list[WP_HEALTH_REPORTS_MAX];
    lease.health = &own;
    lease.bridges = list;
    for (uint32_t i = 0; i < gateway->bridges.count; i++) {
        struct wp_health_report *report = &gateway->bridges.rows[i];
        wp__health__init(&bridges[i]);
        bridges[i].node = report->node;
        bridges[i].failed = report->failed;
        bridges[i].expires_s = report->expires_s;
        bridges[i].level = report->level;
        bridges[i].version = report->version;
        bridges[i].uptime_s = report->uptime_s;
        list[lease.n_bridges++] = &bridges[i];
    }
    gateway->bridges.count = 0;
    wp_routing_broadcast(gateway->routing, WP_FRAME_LEASE, &lease.base);
    wp_metric_set(WP_M_LEASES, wp_leases_count(gateway->leases, now_ms));
}

uint32_t wp_gateway_leases(const struct wp_gateway *gateway)
{
    return gateway->leases ? wp_leases_count(gateway->leases, wp_clock_boot_ms()) : 0;
}

void wp_client_lease_check(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    uint64_t now_ms = wp_clock_boot_ms();
    if (client->session.state != WP_SESSION_LIVE ||
        wp_lease_absent_ms(gateway->leases, client->shard, now_ms) < WP_LEASE_ABSENT_MS ||
        now_ms - client->attached_boot_ms < WP_LEASE_ABSENT_MS) {
        return;
    }
    struct wp_session_turn turn;
    wp_metric_add(WP_M_SENT_AWAY, 1);
    wp_client_turn_begin(client, &turn);
    wp_session_close(
        &client->session, &turn, WP_E_CLOSED, "no router answers this gateway; connect to another");
    wp_client_turn_end(client, &turn);
}
