/* One device connection between edge and routers: its bytes in, its steps, its end.
 *
 *   1. What a step left in client->out, and the end of a session, reach the edge at the end of the turn.
 *   2. A session that ended is detached from its shard at once. Its streams are closed too, unless it
 * drains (drain.h). */
#include "gateway/relay/gateway_internal.h"

#include <arpa/inet.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "base/names.h"
#include "gateway/relay/intake.h"
#include "gateway/relay/recent_links.h"
#include "gateway/relay/reroute.h"
#include "gateway/relay/previous.h"

#define LIGHT_SENDER_BYTES ((size_t)16 * 1024)
/* At the throttle's lowest rate of bytes, so much still leaves before any of it is given up. */
#define LIGHT_WAITING_MAX (WP_SHARD_WAITING_MAX + WP_SHARD_WAITING_MAX / 2)

static int slots_grow(struct wp_gateway *gateway)
{
    uint32_t count = gateway->slot_count ? gateway->slot_count * 2 : 64;
    struct wp_client_slot *grown = realloc(gateway->slots, count * sizeof *grown);
    if (!grown) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = gateway->slot_count; i < count; i++) {
        grown[i] = (struct wp_client_slot){.next_free = i + 1 < count ? i + 1 : UINT32_MAX};
    }
    gateway->slot_free = gateway->slot_count;
    gateway->slots = grown;
    gateway->slot_count = count;
    return WP_OK;
}

int wp_client_open(struct wp_gateway *gateway, void *connection, struct wp_client **ret_client)
{
    if (gateway->slot_free == UINT32_MAX && slots_grow(gateway) != WP_OK) {
        return WP_E_NOMEM;
    }
    struct wp_client *client = calloc(1, sizeof *client);
    if (!client) {
        return WP_E_NOMEM;
    }
    uint32_t index = gateway->slot_free;
    struct wp_client_slot *slot = &gateway->slots[index];
    gateway->slot_free = slot->next_free;
    slot->client = client;
    slot->generation = slot->generation + 1 ? slot->generation + 1 : 1;
    client->gateway = gateway;
    client->connection = connection;
    client->number = (uint64_t)slot->generation << 32 | index;
    wp_session_init(&client->session, &gateway->config.policy, wp_gateway_now_ms());
    gateway->client_count++;
    *ret_client = client;
    return WP_OK;
}

void wp_client_certificate(struct wp_client *client, const struct wp_certificate *certificate)
{
    free(client->session.certificate);
    client->session.certificate = malloc(sizeof *certificate);
    if (client->session.certificate) { /* else it has to have a password */
        *client->session.certificate = *certificate;
    }
}

struct wp_client *wp_gateway_client_find(struct wp_gateway *gateway, uint64_t number)
{
    uint32_t index = (uint32_t)number;
    if (index >= gateway->slot_count) {
        return NULL;
    }
    struct wp_client *client = gateway->slots[index].client;
    return client && client->number == number ? client : NULL;
}

uint64_t wp_gateway_sessions(const struct wp_gateway *gateway)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < gateway->slot_count; i++) {
        const struct wp_client *client = gateway->slots[i].client;
        count += client && client->session.state == WP_SESSION_LIVE;
    }
    return count;
}

static void streams_close(struct wp_client *client)
{
    if (!client->streams) { /* nor copies */
        return;
    }
    for (uint32_t i = 0; i < wp_routing_shard_count(client->gateway->routing); i++) {
        wp_stream_close(client->gateway->submits, &client->streams[i]);
    }
    free(client->streams);
    client->streams = NULL;
    wp_copies_fini(&client->copies);
    wp_copy_queue_fini(&client->copy_queue);
    wp_client_copier_remove(client);
    wp_team_kinds_fini(&client->team_kinds);
}

void wp_client_unmark(struct wp_client *client)
{
    if (client->dirty) {
        TAILQ_REMOVE(&client->dirty->clients, client, dirty_next);
        client->dirty->count--;
        client->dirty = NULL;
    }
}

void wp_client_mark(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    struct wp_dirty *list = gateway->in_backlog ? &gateway->routine : &gateway->prompt;
    if (client->dirty == list || client->dirty == &gateway->prompt) {
        return;
    }
    wp_client_unmark(client);
    client->dirty = list;
    TAILQ_INSERT_TAIL(&list->clients, client, dirty_next);
    list->count++;
}

static void address_write(const struct sockaddr_storage *peer, char text[INET6_ADDRSTRLEN])
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)peer;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)peer;
    bool is_v6 = peer && peer->ss_family == AF_INET6;
    if (!peer || !inet_ntop(peer->ss_family, is_v6 ? (const void *)&v6->sin6_addr : &v4->sin_addr, text,
                     INET6_ADDRSTRLEN)) {
        strcpy(text, "-");
    }
}

/* Logs a warning unless `limit` suppresses it. Lines with the same fields share a key. */
static void limited_log(struct wp_log_limit *limit, const char *event, const char *fields)
{
    uint64_t key = wp_names_hash(wp_slice(fields, strlen(fields))), suppressed;
    if (wp_log_limit_allow(limit, key, wp_gateway_now_ms(), &suppressed)) {
        wp_log(WP_LOG_WARN, event, "%s suppressed=%llu", fields, (unsigned long long)suppressed);
    }
}

static void denial_log(const struct wp_client *client, struct wp_log_limit *limit, const char *event,
    const struct wp_session_denial *denial)
{
    char detail[160], fields[512]; /* Not the filter: a client could put patient data into it. */
    snprintf(fields, sizeof fields, "device=%s/%s reason=%s detail=%s", client->session.user,
        client->session.device, wp_error_slug(denial->error),
        wp_log_quote(denial->detail, detail, sizeof detail));
    limited_log(limit, event, fields);
}

static void handshake_log(
    const struct wp_client *client, struct wp_log_limit *limit, const char *event, const char *failure)
{
    char address[INET6_ADDRSTRLEN], detail[160], fields[256];
    address_write(client->peer, address);
    snprintf(
        fields, sizeof fields, "address=%s detail=%s", address, wp_log_quote(failure, detail, sizeof detail));
    limited_log(limit, event, fields);
}

static void end_log(const struct wp_client *client)
{
    const struct wp_session *session = &client->session;
    const struct wp_session_end *end = &session->end;
    char detail[160], address[INET6_ADDRSTRLEN];
    const char *named = session->user[0] ? session->user : "-";
    const char *device = session->device[0] ? session->device : "-";
    wp_log_quote(end->detail ? end->detail : "", detail, sizeof detail);
    if (client->tls_failure) {
        handshake_log(client, &client->gateway->tls_log, "tls_handshake_failed", client->tls_failure);
    } else if (client->upgrade_failure) {
        handshake_log(client, &client->gateway->upgrade_log, "websocket_refused", client->upgrade_failure);
    } else if (end->error == WP_OK) {
        wp_log(WP_LOG_DEBUG, "session_end", "device=%s/%s", named, device);
    } else if (end->refused_publish) {
        wp_log(WP_LOG_WARN, "publish_refused", "device=%s/%s protocol=3.1.1 reason=%s detail=%s", named,
            device, wp_error_slug(end->error), detail);
    } else {
        address_write(client->peer, address);
        wp_log(WP_LOG_INFO, "session_end", "device=%s/%s address=%s reason=%s code=0x%02x detail=%s", named,
            device, address, wp_error_slug(end->error), end->code, detail);
    }
}

void wp_client_abandon(struct wp_client *client, int error)
{
    if (client->session.drains) {
        client->drain.error = error;
    }
    client->session.drains = false;
    streams_close(client);
    wp_client_asks_forget(client);
    wp_planning_forget(client->gateway->planning, client->number);
    wp_previous_forget(client);
    wp_intake_free(client);
}

static bool is_revoked(const struct wp_session_end *end)
{
    return end->error && (end->code == WP_MQTT_RC_NOT_AUTHORIZED || end->code == WP_MQTT_RC_ADMINISTRATIVE);
}

/* The session is over: nobody else has to do with it. The edge still writes what is in the buffer. */
static void client_end(struct wp_client *client)
{
    if (client->ended) {
        return;
    }
    client->ended = true;
    end_log(client);
    if (client->session.end.refused_publish) {
        wp_penalty_add(
            &client->gateway->penalties, client->session.user, client->session.device, wp_gateway_now_ms());
    }
    client->drain.was_attached = client->attach == WP_CLIENT_ATTACHED;
    wp_client_detach(client);
    if (!client->session.drains || is_revoked(&client->session.end)) {
        wp_client_abandon(client, client->session.end.error);
    }
    client->gateway->held_bytes -= client->held.bytes;
    wp_holdback_clear(&client->held);
    wp_buffer_free(&client->secret);
}

static void connection_lost(struct wp_client *client)
{
    if (client->session.state != WP_SESSION_CLOSED) {
        client->session.state = WP_SESSION_CLOSED;
        client->session.end =
            (struct wp_session_end){.error = WP_E_CLOSED, .detail = "the connection was lost"};
    }
    client_end(client);
}

void wp_client_free(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    connection_lost(client);
    wp_drain_end(client);
    wp_client_abandon(client, WP_OK);
    wp_client_unmark(client);
    wp_client_acks_forget(client);
    uint32_t index = (uint32_t)client->number;
    gateway->slots[index].client = NULL;
    gateway->slots[index].next_free = gateway->slot_free;
    gateway->slot_free = index;
    gateway->client_count--;
    wp_session_fini(&client->session);
    wp_buffer_free(&client->out);
    free(client);
}

bool wp_client_wants_rest(const struct wp_client *client)
{
    const struct wp_session *session = &client->session;
    return !session->person && !session->input_ended &&
           (session->state != WP_SESSION_CLOSED || session->drains);
}

void wp_client_close(struct wp_client **client, struct wp_buffer *unread, bool peer_closed)
{
    struct wp_client *taken = *client;
    *client = NULL;
    if (!taken) {
        return;
    }
    if (!wp_drain_begin(taken, unread, peer_closed, wp_gateway_now_ms())) {
        wp_client_free(taken);
        return;
    }
    if (taken->session.state != WP_SESSION_ATTACHING) {
        connection_lost(taken);
    }
    taken->connection = NULL;
    taken->peer = NULL;
    wp_buffer_free(&taken->out);
    wp_client_mark(taken);
}

void wp_client_drain(struct wp_client *client)
{
    struct wp_session *session = &client->session;
    if (session->state == WP_SESSION_ATTACHING) {
        return; /* until the shard answers, or the CONNECT times out */
    }
    connection_lost(client);
    if (wp_gateway_now_ms() >= client->drain.deadline_ms) {
        wp_client_abandon(client, WP_E_TIMEOUT);
    }
    for (size_t taken = 1; session->drains && taken > 0; client->drain.taken += taken) {
        wp_drain_settle(client);
        taken = wp_client_input(client, wp_drain_input(client));
    }
    wp_client_unmark(client);
    bool input_waits = wp_drain_input(client).size > 0 && wp_client_blocked(client);
    if (!session->drains || (session->publish_count == 0 && !input_waits)) {
        wp_client_free(client);
    }
}

void wp_client_turn_begin(struct wp_client *client, struct wp_session_turn *turn)
{
    wp_client_turn_begin_at(client, wp_moment_now(), turn);
}

void wp_client_turn_begin_at(struct wp_client *client, struct wp_moment now, struct wp_session_turn *turn)
{
    struct wp_gateway *gateway = client->gateway;
    if (gateway->random_used + 16 > sizeof gateway->random) {
        randombytes_buf(gateway->random, sizeof gateway->random);
        gateway->random_used = 0;
    }
    wp_arena_reset(&gateway->arena);
    turn->now_us = now.mono_us;
    turn->now_ms = turn->now_us / 1000;
    turn->cluster_ms = wp_gateway_cluster_ms(gateway, client->shard, now.boot_ms);
    turn->random = gateway->random + gateway->random_used;
    turn->random_used = false;
    turn->arena = &gateway->arena;
    turn->out = &client->out;
    turn->denial.detail = NULL;
    turn->warning.detail = NULL;
    turn->refused.count = 0;
}

void wp_client_turn_end(struct wp_client *client, struct wp_session_turn *turn)
{
    if (turn->random_used) {
        client->gateway->random_used += 16;
    }
    if (turn->denial.detail) {
        denial_log(client, &client->gateway->subscription_log, "subscription_denied", &turn->denial);
    }
    if (turn->warning.detail) {
        denial_log(client, &client->gateway->publish_log, "publish_warning", &turn->warning);
    }
    if (turn->refused.count > 0) {
        wp_reroute_count(client, turn->refused.recipient, turn->refused.count);
    }
    if (client->session.repeats) {
        wp_client_refusals_record(client, turn);
    }
    if (client->session.state == WP_SESSION_CLOSED) {
        client_end(client);
        wp_client_mark(client);
    } else if (client->drain.is_active) {
        wp_buffer_free(&client->out);
        wp_client_mark(client);
    } else if (client->out.size > 0 || (client->starved && !wp_client_blocked(client))) {
        wp_client_mark(client);
    }
}

bool wp_client_blocked(const struct wp_client *client)
{
    return client->paused_shard != 0 || wp_session_blocked(&client->session);
}

/* The stream of this attachment to `shard`, opened when first needed. */
static int stream_get(struct wp_client *client, uint32_t shard, struct wp_stream **ret_stream)
{
    struct wp_gateway *gateway = client->gateway;
    if (!client->streams) {
        client->streams = calloc(wp_routing_shard_count(gateway->routing), sizeof *client->streams);
        if (!client->streams) {
            return WP_E_NOMEM;
        }
    }
    struct wp_stream **stream = &client->streams[shard - 1];
    if (!*stream) {
        int error = wp_stream_open(gateway->submits, shard, client->number, client->session.user,
            client->session.device, client->session.epoch, stream);
        if (error) {
            return error;
        }
        if (!client->session.person) {
            wp_stream_integration_set(*stream);
        }
    }
    *ret_stream = *stream;
    return WP_OK;
}

/* A pause lasts for seconds under the throttle, and the device's next STAT message and its acknowledgements
 * stay in the socket meanwhile. So a sender that adds little to the shard's queue is still read. */
static bool must_pause(const struct wp_gateway *gateway, const struct wp_stream *stream, uint32_t shard)
{
    uint64_t waiting = wp_submits_waiting_bytes(gateway->submits, shard);
    return waiting > WP_SHARD_WAITING_MAX &&
           wp_stream_waits(stream, waiting > LIGHT_WAITING_MAX ? 0 : LIGHT_SENDER_BYTES);
}

static int stream_push(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms)
{
    struct wp_gateway *gateway = client->gateway;
    const Wp__Header *header = envelope->header;
    uint32_t shard = wp_routing_shard_of(gateway->routing, header->recipient);
    WP_ASSERT(shard > 0); /* a live session has been attached, so the map is known */
    struct wp_stream *stream;
    int error = stream_get(client, shard, &stream);
    error = error ? error : wp_stream_push(gateway->submits, stream, publish, envelope, now_ms);
    if (error) {
        return error;
    }
    struct wp_buffer sealed = WP_BUFFER_INIT;
    struct wp_submit_list list;
    if (wp_sealing_seal_envelope(
            gateway->sealing, envelope, &sealed, &list)) {
        wp_buffer_free(&sealed); /* it goes as it is, and the shard says what it needs */
    } else {
        wp_stream_seal(gateway->submits, stream, &sealed, list);
    }
    wp_gateway_pump(gateway, shard, now_ms);
    if (header->lane != WP__LANE__STAT && must_pause(gateway, stream, shard)) {
        gateway->choked[shard - 1] = 1;
        client->paused_shard = shard;
        wp_metric_add(WP_M_BACKPRESSURE, 1);
    }
    return WP_OK;
}

/* No shard will name devices for it, so the stream gets only the sealed form. */
static int sealed_push(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms)
{
    struct wp_sealing *sealing = client->gateway->sealing;
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_submit_list unused;
    int error;
    if (envelope->header->to_role && !envelope->header->refusal) {
        error = wp_sealing_seal_envelope(sealing, envelope, &packed, &unused);
    } else {
        error = wp_sealing_seal_unreached(sealing, envelope, &packed);
    }
    Wp__Envelope *sealed = error ? NULL : wp__envelope__unpack(NULL, packed.size, packed.data);
    if (sealed) {
        error = stream_push(client, publish, sealed, now_ms);
        wp__envelope__free_unpacked(sealed, NULL);
    }
    wp_buffer_free(&packed);
    return error || sealed ? error : WP_E_NOMEM;
}

static int planned_push(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms)
{
    const Wp__Header *header = envelope->header;
    if ((header->to_role || header->refusal) && header->sealing == WP__SEALING__PLAIN) {
        return sealed_push(client, publish, envelope, now_ms);
    }
    return stream_push(client, publish, envelope, now_ms);
}

int wp_client_push_unreached(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms)
{
    const struct wp_planned message = {client->number, publish, envelope, false};
    if (envelope->header->refusal && wp_planning_hold(client->gateway->planning, &message, now_ms)) {
        return WP_OK;
    }
    return sealed_push(client, publish, envelope, now_ms);
}

bool wp_client_refusal_pass(
    struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, int error, const char *detail)
{
    struct wp_refused_message refused;
    struct wp_session_publish *open = wp_session_publish_find(&client->session, publish);
    if (!open || !wp_reroute_admit(client, open, envelope, error, &refused)) {
        return false;
    }
    if (wp_client_push_unreached(client, publish, &refused.envelope, wp_gateway_now_ms())) {
        wp_reroute_lost(client, envelope->header);
        return false;
    }
    wp_session_refuse_later(&client->session, open, error, detail);
    return true;
}

void wp_client_plan_await(struct wp_client *client, uint32_t shard, const Wp__Envelope *envelope)
{
    const struct wp_planned message = {client->number, 0, envelope, true};
    if (wp_planning_hold(client->gateway->planning, &message, wp_gateway_now_ms())) {
        wp_stream_pause(client->streams[shard - 1]);
    }
}

int wp_client_push(struct wp_client *client, uint64_t publish, const Wp__Envelope *envelope, uint64_t now_ms)
{
    struct wp_gateway *gateway = client->gateway;
    const struct wp_planned message = {client->number, publish, envelope, false};
    return !client->session.person && wp_planning_hold(gateway->planning, &message, now_ms)
               ? WP_OK
               : planned_push(client, publish, envelope, now_ms);
}

void wp_gateway_planned_push(struct wp_gateway *gateway)
{
    struct wp_planned message;
    uint64_t now_ms = wp_gateway_now_ms();
    while (wp_planning_take(gateway->planning, now_ms, &message)) {
        struct wp_client *client = wp_gateway_client_find(gateway, message.owner);
        WP_ASSERT(client && (!client->ended || client->session.drains));
        if (message.in_stream) {
            uint32_t shard = wp_routing_shard_of(gateway->routing, message.envelope->header->recipient);
            wp_stream_resume(gateway->submits, client->streams[shard - 1]);
            wp_gateway_pump(gateway, shard, now_ms);
            continue;
        }
        const struct wp_submit_answer refusal = {.owner = message.owner,
            .publish = message.publish,
            .error = planned_push(client, message.publish, message.envelope, now_ms)};
        if (refusal.error &&
            !wp_client_refusal_pass(client, message.publish, message.envelope, refusal.error, NULL)) {
            wp_gateway_answer(gateway, &refusal);
        }
    }
}

int wp_client_push_batch(struct wp_client *client, uint32_t shard, const struct wp_submit_batch *batch)
{
    uint64_t now_ms = wp_gateway_now_ms();
    struct wp_stream *stream;
    int error = stream_get(client, shard, &stream);
    error = error ? error : wp_stream_push_batch(client->gateway->submits, stream, batch, now_ms);
    if (!error) {
        wp_gateway_pump(client->gateway, shard, now_ms);
    }
    return error;
}

static void heard_note(struct wp_client *client, uint64_t now_ms)
{
    if (client->silence_max_s && wp_intake_heard(client, now_ms)) {
        wp_gateway_asks_pump(client->gateway);
    }
}

static int page_take(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    int error = wp_intake_page(client, turn, effect);
    wp_gateway_asks_pump(client->gateway);
    return error;
}

void wp_client_submit(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    Wp__Envelope *envelope = effect->submit.envelope;
    uint64_t publish = effect->submit.publish;
    int error;
    if (effect->submit.refusal) {
        if (!wp_client_refusal_pass(
                client, publish, envelope, effect->submit.refusal, effect->submit.detail)) {
            wp_session_refuse(&client->session, turn, publish, effect->submit.refusal, effect->submit.detail);
        }
        return;
    }
    if (effect->submit.page) {
        error = page_take(client, turn, effect);
    } else {
        if (envelope->header->link_key.len > 0) {
            wp_recent_links_add(&client->gateway->recent_links, envelope->header, turn->now_ms);
        }
        wp_reroute_retry_mark(client, publish, envelope->header);
        error = wp_client_push(client, publish, envelope, turn->now_ms);
    }
    if (error && (effect->submit.page || !wp_client_refusal_pass(client, publish, envelope, error, NULL))) {
        wp_session_submitted(&client->session, turn, publish, error, 0);
    }
}

static void effect_take(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect)
{
    switch (effect->kind) {
    case WP_SESSION_ATTACH:
        wp_client_attach_start(client, effect);
        return;
    case WP_SESSION_SUBSCRIBE:
        client->subscribe_waits = true;
        client->subscribe_at_ms = 0;
        wp_client_subscribe_try(client);
        return;
    case WP_SESSION_ASK:
        wp_client_ask(client, turn, effect);
        return;
    case WP_SESSION_SUBMIT:
        if (!effect->submit.refusal) {
            heard_note(client, turn->now_ms);
        }
        if (!effect->submit.refusal && wp_previous_hold(client, effect, turn->now_ms)) {
            wp_gateway_asks_pump(client->gateway);
            return;
        }
        wp_client_alert_announce(client, effect->submit.envelope->header);
        wp_client_submit(client, turn, effect);
        return;
    case WP_SESSION_CANCEL:
        heard_note(client, turn->now_ms);
        wp_client_cancel(client, turn, effect);
        return;
    case WP_SESSION_NOTHING:
        return;
    }
}

size_t wp_client_input(struct wp_client *client, struct wp_slice input)
{
    size_t taken = 0;
    size_t consumed = 1;
    const struct wp_moment now = wp_moment_now();
    while (consumed > 0 && taken < input.size && !wp_client_blocked(client) &&
           (client->session.state != WP_SESSION_CLOSED || client->drain.is_active)) {
        struct wp_session_turn turn;
        struct wp_session_effect effect;
        wp_client_turn_begin_at(client, now, &turn);
        consumed = wp_session_input(
            &client->session, &turn, wp_slice(input.data + taken, input.size - taken), &effect);
        effect_take(client, &turn, &effect);
        taken += consumed;
        wp_client_turn_end(client, &turn);
    }
    if (client->session.state == WP_SESSION_CLOSED) {
        return taken;
    }
    uint64_t now_ms = now.mono_us / 1000;
    client->starved = wp_client_blocked(client);
    if (taken > 0) {
        wp_session_partial(&client->session, now_ms, false);
        wp_client_session_keep(client, now_ms);
    }
    wp_session_partial(&client->session, now_ms, taken < input.size && !client->starved);
    wp_client_acks_gather(client);
    return taken;
}

void wp_client_writable(struct wp_client *client)
{
    if (client->held.bytes > 0 && client->session.state == WP_SESSION_LIVE) {
        wp_client_held_drain(client);
    }
}
