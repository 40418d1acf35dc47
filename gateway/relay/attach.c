/* The conversation with the user's own shard: attach, resume after a lost link, subscribe, detach.
 *
 *   1. A client is in the waiting list exactly while attach is WP_CLIENT_WAITING.
 *   2. What was acknowledged while the link was away travels in the Resume. */
#include "gateway/relay/gateway_internal.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "gateway/mqtt/refusal.h"
#include "gateway/relay/intake.h"

static void waiting_remove(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    if (client->attach != WP_CLIENT_WAITING) {
        return;
    }
    *(client->waiting_previous ? &client->waiting_previous->waiting_next : &gateway->waiting_first) =
        client->waiting_next;
    *(client->waiting_next ? &client->waiting_next->waiting_previous : &gateway->waiting_last) =
        client->waiting_previous;
    client->waiting_next = client->waiting_previous = NULL;
    client->attach = WP_CLIENT_DETACHED;
}

void wp_client_attach_again(struct wp_client *client, uint64_t at_ms)
{
    struct wp_gateway *gateway = client->gateway;
    waiting_remove(client);
    client->attach = WP_CLIENT_WAITING;
    client->attach_at_ms = at_ms;
    client->waiting_previous = gateway->waiting_last;
    *(gateway->waiting_last ? &gateway->waiting_last->waiting_next : &gateway->waiting_first) = client;
    gateway->waiting_last = client;
    gateway->waiting_due = true;
}

int wp_client_error_relayed(const struct wp_client *client, int error)
{
    bool withheld = error == WP_E_UNKNOWN_RECIPIENT || error == WP_E_AUTH || error == WP_E_LOCKED;
    bool confirmed = client->attach == WP_CLIENT_ATTACHED || client->drain.was_attached;
    return withheld && !confirmed ? WP_E_UNAVAILABLE : error;
}

void wp_client_attach_start(struct wp_client *client, const struct wp_session_effect *effect)
{
    struct wp_gateway *gateway = client->gateway;
    struct wp_session_turn turn;
    const struct wp_slice secret = effect->attach.secret;
    if (secret.size > 0 && wp_buffer_append(&client->secret, secret.data, secret.size) != WP_OK) {
        wp_client_turn_begin(client, &turn);
        wp_session_close(&client->session, &turn, WP_E_NOMEM, NULL);
        wp_client_turn_end(client, &turn);
        return;
    }
    wp_drain_register(client);
    uint64_t now_ms = wp_gateway_now_ms();
    uint64_t delay_ms =
        wp_penalty_delay_ms(&gateway->penalties, client->session.user, client->session.device, now_ms);
    if (delay_ms > 0) {
        wp_log(WP_LOG_INFO, "device_slowed", "device=%s/%s delay_ms=%llu", client->session.user,
            client->session.device, (unsigned long long)delay_ms);
    }
    wp_client_attach_again(client, now_ms + delay_ms);
}

static int resume_fill(struct wp_client *client, struct wp_arena *arena, Wp__Resume *resume)
{
    const struct wp_positions *positions = &client->session.positions;
    resume->epoch = client->session.epoch;
    int open = wp_positions_pack(
        arena, positions, wp_positions_open_list, wp_positions_open_count(positions), &resume->in_flight);
    int acknowledged = wp_acknowledged_pack(arena, positions, wp_positions_acknowledged_list,
        positions->acknowledged_count, &resume->acknowledged);
    if (open < 0 || acknowledged < 0) {
        return WP_E_NOMEM;
    }
    resume->n_in_flight = (size_t)open;
    resume->n_acknowledged = (size_t)acknowledged;
    return WP_OK;
}

static int attach_send(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    Wp__Attach attach = WP__ATTACH__INIT;
    Wp__Resume resume = WP__RESUME__INIT;
    attach.session = client->number;
    attach.shard = client->shard;
    attach.user = client->session.user;
    attach.device = client->session.device;
    attach.window = client->session.window;
    attach.receipt_batches = client->session.receipt_batches;
    uint64_t now_ms = wp_clock_boot_ms();
    client->asked_boot_ms = now_ms > client->asked_boot_ms ? now_ms : client->asked_boot_ms + 1;
    attach.stamp_ms = client->asked_boot_ms;
    if (client->attached_once) {
        wp_arena_reset(&gateway->arena);
        int error = resume_fill(client, &gateway->arena, &resume);
        if (error) {
            return error;
        }
        attach.resume = &resume;
    } else {
        attach.secret = (ProtobufCBinaryData){client->secret.size, client->secret.data};
        if (client->session.certificate) {
            attach.certificate_key =
                (ProtobufCBinaryData){WP_CERTIFICATE_KEY_SIZE, client->session.certificate->key};
        }
        attach.clean_start = client->session.clean_start;
    }
    return wp_routing_send(gateway->routing, client->shard, WP_LINK_CONTROL, WP_FRAME_ATTACH, &attach.base);
}

void wp_gateway_waiting_walk(struct wp_gateway *gateway)
{
    uint64_t now_ms = wp_gateway_now_ms();
    uint32_t full_shard = 0;
    gateway->waiting_due = false;
    struct wp_client *next;
    for (struct wp_client *client = gateway->waiting_first; client; client = next) {
        next = client->waiting_next;
        if (client->shard == 0) {
            client->shard = wp_routing_shard_of(gateway->routing, client->session.user);
        }
        if (now_ms < client->attach_at_ms || client->shard == full_shard ||
            !wp_routing_shard_up(gateway->routing, client->shard) || wp_drain_delays_attach(client, now_ms)) {
            continue;
        }
        if (attach_send(client)) {
            full_shard = client->shard; /* its link takes no more now: the next tick tries again */
            continue;
        }
        waiting_remove(client);
        client->attach = WP_CLIENT_ASKED;
        client->asked_once = true;
        client->stale_until = client->missed ? gateway->backlog_in : client->stale_until;
        client->missed = false;
    }
}

void wp_gateway_waiting_hurry(struct wp_gateway *gateway, uint32_t shard)
{
    for (struct wp_client *client = gateway->waiting_first; client; client = client->waiting_next) {
        if (client->shard == shard && client->asked_once) {
            client->attach_at_ms = 0;
        }
    }
}

static void detach_send(struct wp_gateway *gateway, uint64_t session, uint32_t shard, uint64_t epoch)
{
    Wp__Detach detach = WP__DETACH__INIT;
    detach.session = session;
    detach.shard = shard;
    detach.epoch = epoch;
    int error = wp_routing_send(gateway->routing, shard, WP_LINK_CONTROL, WP_FRAME_DETACH, &detach.base);
    if (error == WP_OK || error == WP_E_CLOSED) {
        return; /* a lost link has forgotten the session anyway */
    }
    if (WP_ARRAY_RESERVE(gateway->detaches, gateway->detach_count, gateway->detach_capacity, 64)) {
        return; /* the router's delivery timeout finds the dead session */
    }
    gateway->detaches[gateway->detach_count++] = (struct wp_pending_detach){session, epoch, shard};
}

void wp_gateway_detaches_flush(struct wp_gateway *gateway)
{
    uint32_t count = gateway->detach_count;
    gateway->detach_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct wp_pending_detach detach = gateway->detaches[i];
        detach_send(gateway, detach.session, detach.shard, detach.epoch);
    }
}

void wp_gateway_detaches_forget(struct wp_gateway *gateway, uint32_t shard)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < gateway->detach_count; i++) {
        if (gateway->detaches[i].shard != shard) {
            gateway->detaches[kept++] = gateway->detaches[i];
        }
    }
    gateway->detach_count = kept;
    kept = 0;
    for (uint32_t i = 0; i < gateway->orphan_count; i++) {
        if (gateway->orphans[i].shard != shard) {
            gateway->orphans[kept++] = gateway->orphans[i];
        }
    }
    gateway->orphan_count = kept;
}

static void orphan_add(struct wp_gateway *gateway, uint64_t session, uint32_t shard)
{
    if (WP_ARRAY_RESERVE(gateway->orphans, gateway->orphan_count, gateway->orphan_capacity, 64)) {
        return; /* as with a lost Detach: the router's delivery timeout finds the dead session */
    }
    gateway->orphans[gateway->orphan_count++] = (struct wp_orphan){session, shard};
}

uint32_t wp_gateway_session_shard(struct wp_gateway *gateway, uint64_t session)
{
    const struct wp_client *client = wp_gateway_client_find(gateway, session);
    for (uint32_t i = 0; !client && i < gateway->orphan_count; i++) {
        if (gateway->orphans[i].session == session) {
            return gateway->orphans[i].shard;
        }
    }
    return client ? client->shard : 0;
}

static void orphan_answered(struct wp_gateway *gateway, const Wp__AttachReply *reply)
{
    for (uint32_t i = 0; i < gateway->orphan_count; i++) {
        if (gateway->orphans[i].session != reply->session) {
            continue;
        }
        struct wp_orphan orphan = gateway->orphans[i];
        gateway->orphans[i] = gateway->orphans[--gateway->orphan_count];
        if (reply->error == WP_OK) {
            detach_send(gateway, orphan.session, orphan.shard, reply->epoch);
        }
        return;
    }
}

void wp_client_detach(struct wp_client *client)
{
    if (client->attach == WP_CLIENT_ATTACHED ||
        (client->attach == WP_CLIENT_ASKED && client->attached_once)) {
        wp_client_acks_send(client);
        detach_send(client->gateway, client->number, client->shard, client->session.epoch);
    } else if (client->attach == WP_CLIENT_ASKED) {
        orphan_add(client->gateway, client->number, client->shard);
    }
    waiting_remove(client);
    client->attach = WP_CLIENT_DETACHED;
}

void wp_client_subscribe_try(struct wp_client *client)
{
    struct wp_session *session = &client->session;
    if (!client->subscribe_waits || client->attach != WP_CLIENT_ATTACHED || session->request_since_ms == 0 ||
        wp_gateway_now_ms() < client->subscribe_at_ms) {
        return;
    }
    Wp__Subscribe subscribe = WP__SUBSCRIBE__INIT;
    subscribe.session = client->number;
    subscribe.shard = client->shard;
    subscribe.epoch = session->epoch;
    subscribe.request = session->request;
    subscribe.inbox = session->request_inbox;
    subscribe.receipts = session->request_receipts;
    subscribe.notices = session->request_notices;
    int error = wp_routing_send(
        client->gateway->routing, client->shard, WP_LINK_CONTROL, WP_FRAME_SUBSCRIBE, &subscribe.base);
    client->subscribe_waits = error != WP_OK;
}

/* A client may subscribe only when it finds no session. So it gets a session without subscriptions only once
 * it has published or stayed for a while without subscribing. The request is an empty Subscribe, number 0. */
void wp_client_session_keep(struct wp_client *client, uint64_t now_ms)
{
    enum { SETTLED_MS = 10000, AGAIN_MS = 1000 };
    const struct wp_session *session = &client->session;
    if (!session->keep_due || client->attach != WP_CLIENT_ATTACHED || now_ms < client->subscribe_at_ms ||
        (session->publish_number == 0 && now_ms < session->opened_ms + SETTLED_MS)) {
        return;
    }
    Wp__Subscribe subscribe = WP__SUBSCRIBE__INIT;
    subscribe.session = client->number;
    subscribe.shard = client->shard;
    subscribe.epoch = session->epoch;
    client->subscribe_at_ms = now_ms + AGAIN_MS;
    (void)wp_routing_send(
        client->gateway->routing, client->shard, WP_LINK_CONTROL, WP_FRAME_SUBSCRIBE, &subscribe.base);
}

void wp_client_level_check(struct wp_client *client)
{
    struct wp_session *session = &client->session;
    if (session->state == WP_SESSION_LIVE && session->person &&
        session->level < wp_routing_level(client->gateway->routing)) {
        struct wp_session_turn turn;
        wp_client_turn_begin(client, &turn);
        wp_session_close(session, &turn, WP_E_VERSION, WP_REFUSAL_TOO_OLD);
        wp_client_turn_end(client, &turn);
    }
}

static bool error_is_passing(int error)
{
    return error == WP_E_NOT_LEADER || error == WP_E_UNAVAILABLE;
}

/* A device learns the cluster's time only when it connects. */
static bool time_has_stepped(const struct wp_client *client, const Wp__AttachReply *reply)
{
    enum { STEP_MS = 5000 };
    return reply->time_ms != 0 &&
           ((int64_t)(reply->time_ms - client->attached_boot_ms) > client->told_max_ms + STEP_MS ||
               (int64_t)(reply->time_ms - client->asked_boot_ms) < client->told_min_ms - STEP_MS);
}

void wp_gateway_on_attach_reply(
    struct wp_gateway *gateway, struct wp_link *link, const Wp__AttachReply *reply)
{
    struct wp_client *client = wp_gateway_client_find(gateway, reply->session);
    if (!client || client->attach != WP_CLIENT_ASKED) {
        orphan_answered(gateway, reply);
        return;
    }
    if (error_is_passing(reply->error)) {
        wp_client_attach_again(client, wp_gateway_now_ms() + WP_RETRY_MS);
        return;
    }
    if (reply->error == WP_OK && reply->stamp_ms && reply->stamp_ms != client->asked_boot_ms) {
        return; /* of an earlier request: the last one began another epoch, and is answered too */
    }
    struct wp_session_turn turn;
    wp_client_turn_begin(client, &turn);
    client->attach = reply->error == WP_OK ? WP_CLIENT_ATTACHED : WP_CLIENT_DETACHED;
    client->attached_boot_ms = wp_clock_boot_ms();
    wp_intake_attached(client, reply);
    /* Deliveries may come before the first answer about leases. */
    if (reply->stamp_ms) {
        wp_routing_time_told(
            gateway->routing, link, reply->time_ms, reply->stamp_ms, client->attached_boot_ms);
    }
    client->repeats_until_ms = turn.now_ms + (uint64_t)2 * WP_POSITION_MEMORY_MS;
    if (client->attached_once) {
        if (reply->error != WP_OK) {
            wp_session_close(&client->session, &turn, reply->error, NULL);
        } else if (time_has_stepped(client, reply)) {
            wp_session_close(&client->session, &turn, WP_E_BUSY, "the cluster's time has changed");
        } else {
            (void)wp_rules_take(&client->session.rules, wp_slice(reply->rules.data, reply->rules.len),
                turn.now_ms); /* else the old ones hold */
            client->subscribe_waits = client->session.request_since_ms != 0;
            client->subscribe_at_ms = 0; /* that was another leader */
        }
    } else {
        client->attached_once = reply->error == WP_OK;
        client->told_min_ms = (int64_t)(reply->time_ms - client->attached_boot_ms);
        client->told_max_ms = (int64_t)(reply->time_ms - client->asked_boot_ms);
        wp_buffer_free(&client->secret);
        wp_session_attached(&client->session, &turn, reply);
        client->session.drains = client->session.state == WP_SESSION_LIVE && !client->session.person;
        client->session.passes_on = client->session.drains;
    }
    wp_client_turn_end(client, &turn);
    wp_client_acks_send(client);
    wp_client_subscribe_try(client);
    wp_client_held_drain(client);
}

void wp_gateway_on_subscribe_reply(struct wp_gateway *gateway, const Wp__SubscribeReply *reply)
{
    struct wp_client *client = wp_gateway_client_find(gateway, reply->session);
    if (!client) {
        return;
    }
    if (reply->request == 0) {
        client->session.keep_due = client->session.keep_due && reply->error != WP_OK;
        return;
    }
    if (error_is_passing(reply->error)) {
        client->subscribe_waits = client->session.request == reply->request;
        client->subscribe_at_ms = wp_gateway_now_ms() + WP_RETRY_MS;
        return;
    }
    struct wp_session_turn turn;
    wp_client_turn_begin(client, &turn);
    wp_session_subscribed(&client->session, &turn, reply->request, reply->error);
    wp_client_turn_end(client, &turn);
}
