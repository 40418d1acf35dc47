/* Deliver to PUBLISH: topic, packet identifier and properties of a message on its last hop. */
#include "gateway/mqtt/session.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/metric.h"
#include "base/try.h"
#include "gateway/mqtt/sealed.h"
#include "gateway/mqtt/session_internal.h"
#include "gateway/mqtt/topic.h"
#include "proto/crypto/held.h"
#include "proto/crypto/letter.h"
#include "proto/uuid.h"
#include "proto/ring.h"

#define OWN_PROPERTIES_MAX 6u /* wp-id, wp-from, wp-team, wp-accepted, wp-drained, wp-sealing */
#define RECEIPT_JSON_SIZE_MAX 400u

int wp_session_deliver_admit(
    struct wp_session *session, uint64_t now_ms, const Wp__Deliver *deliver, bool resumed)
{
    /* While attaching, too: after a second Attach the answer to the first one counts no more, but what came
     * with it stands before what follows. */
    bool open = session->state == WP_SESSION_LIVE || session->state == WP_SESSION_ATTACHING;
    if (!open || deliver->lane > WP__LANE__RECEIPT) {
        return WP_E_CLOSED;
    }
    if (resumed &&
        wp_positions_acknowledged_again(&session->positions, deliver->lane, deliver->sequence, now_ms)) {
        return WP_E_EXISTS;
    }
    return wp_positions_open(&session->positions, deliver->lane, deliver->sequence);
}

static struct wp_mqtt_user_property own_property(const char *name, const char *value)
{
    return (struct wp_mqtt_user_property){wp_slice(name, strlen(name)), wp_slice(value, strlen(value))};
}

/* The size of the control character or noncharacter at `p`, or 0. The text ends with NUL. */
static size_t disallowed_size(const uint8_t *p)
{
    if (p[0] < 0x80) {
        return p[0] < 0x20 || p[0] == 0x7f;
    }
    if (p[0] == 0xc2 && p[1] >= 0x80 && p[1] <= 0x9f) {
        return 2;
    }
    if (p[0] == 0xef && ((p[1] == 0xb7 && p[2] >= 0x90 && p[2] <= 0xaf) || (p[1] == 0xbf && p[2] >= 0xbe))) {
        return 3; /* U+FDD0 to U+FDEF, U+FFFE and U+FFFF. */
    }
    bool ends_plane = p[0] >= 0xf0 && (p[1] & 0x0f) == 0x0f && p[2] == 0xbf && p[3] >= 0xbe;
    return ends_plane ? 4 : 0;
}

/* A client may disconnect on a disallowed code point (MQTT 5 sections 1.5.4 and 5.4.9), and would then get
 * the same message again. Each one in a sender's string therefore becomes a space. */
static int string_sanitize(struct wp_arena *arena, const char *text, struct wp_slice *ret_string)
{
    const uint8_t *from = (const uint8_t *)text;
    size_t size = 0;
    while (from[size] && disallowed_size(from + size) == 0) {
        size++;
    }
    if (!from[size]) {
        *ret_string = wp_slice(text, size);
        return WP_OK;
    }
    uint8_t *copy = wp_arena_alloc(arena, strlen(text));
    if (!copy) {
        return WP_E_NOMEM;
    }
    for (size = 0; *from; size++) {
        size_t skipped = disallowed_size(from);
        copy[size] = skipped ? ' ' : *from;
        from += skipped ? skipped : 1;
    }
    *ret_string = wp_slice(copy, size);
    return WP_OK;
}

static int publish_send(
    struct wp_session *session, struct wp_session_turn *turn, const struct wp_mqtt_packet *packet)
{
    if (session->packet_bytes_max != UINT32_MAX &&
        wp_mqtt_encoded_size(packet, session->version) > session->packet_bytes_max) {
        return WP_E_TOO_LARGE;
    }
    wp_session_send(session, turn, packet);
    if (session->state == WP_SESSION_CLOSED) {
        return WP_E_NOMEM;
    }
    wp_metric_add(WP_M_GATEWAY_DELIVERIES, 1);
    return WP_OK;
}

/* Rounded up: an expired message is never sent, so 0 would be a lie. */
static uint32_t expiry_s(uint64_t left_ms)
{
    uint64_t left_s = (left_ms - 1) / 1000 + 1;
    return left_s > UINT32_MAX ? UINT32_MAX : (uint32_t)left_s;
}

/* Texts that a PUBLISH points to. */
struct delivery_texts {
    char topic[WP_TOPIC_SIZE_MAX];
    char id[WP_UUID_TEXT_SIZE];
    char accepted[24];
};

static int delivery_properties(struct wp_arena *arena, const Wp__Deliver *deliver, const Wp__Header *header,
    uint64_t left_ms, struct delivery_texts *texts, struct wp_mqtt_properties *properties)
{
    size_t count = 0;
    bool sealed = header->sealing != WP__SEALING__PLAIN;
    properties->user =
        wp_arena_alloc(arena, (OWN_PROPERTIES_MAX + header->n_properties) * sizeof *properties->user);
    if (!properties->user) {
        return WP_E_NOMEM;
    }
    wp_uuid_format(header->message_id.data, texts->id);
    snprintf(texts->accepted, sizeof texts->accepted, "%" PRIu64, deliver->accepted_ms);
    properties->user[count++] = own_property("wp-id", texts->id);
    properties->user[count++] = own_property("wp-from", header->sender_device);
    if (header->to_team || header->team[0]) {
        properties->user[count++] =
            own_property("wp-team", header->to_team ? header->recipient : header->team);
    }
    properties->user[count++] = own_property("wp-accepted", texts->accepted);
    if (deliver->drained) {
        properties->user[count++] = own_property("wp-drained", "1");
    }
    if (sealed) {
        properties->user[count++] =
            own_property("wp-sealing", header->sealing == WP__SEALING__DEVICE ? "device" : "gateway");
    }
    for (size_t i = 0; i < header->n_properties; i++) {
        struct wp_mqtt_user_property *property = &properties->user[count++];
        WP_TRY(string_sanitize(arena, header->properties[i]->name, &property->name));
        WP_TRY(string_sanitize(arena, header->properties[i]->value, &property->value));
    }
    properties->user_count = (uint32_t)count;
    properties->message_expiry = expiry_s(left_ms);
    properties->present = 1u << WP_MQTT_P_USER_PROPERTY | 1u << WP_MQTT_P_MESSAGE_EXPIRY;
    if (header->utf8_payload) {
        properties->payload_format = 1;
        properties->present |= 1u << WP_MQTT_P_PAYLOAD_FORMAT;
    }
    const char *content_type = sealed ? WP_SEALED_CONTENT_TYPE : header->content_type;
    if (content_type[0]) {
        WP_TRY(string_sanitize(arena, content_type, &properties->content_type));
        properties->present |= 1u << WP_MQTT_P_CONTENT_TYPE;
    }
    return WP_OK;
}

/* Turns a notice into one with the released text, if the device has a key part. */
static int release_make(const struct wp_session *session, struct wp_arena *arena, const Wp__Envelope *notice,
    struct wp_mqtt_packet *packet)
{
    int error = wp_sealed_release(notice, session->user, session->device, arena, &packet->publish.payload);
    if (!error) {
        packet->properties.content_type = wp_text_slice(WP_RELEASED_CONTENT_TYPE);
        packet->properties.present |= 1u << WP_MQTT_P_CONTENT_TYPE;
        packet->properties.present &= ~(1u << WP_MQTT_P_PAYLOAD_FORMAT);
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

static int publish_make(const struct wp_session *session, struct wp_arena *arena, const Wp__Deliver *deliver,
    const Wp__Envelope *envelope, uint64_t left_ms, struct delivery_texts *texts,
    struct wp_mqtt_packet *packet)
{
    const Wp__Header *header = envelope->header;
    *packet = (struct wp_mqtt_packet){.type = WP_MQTT_PUBLISH,
        .publish = {.dup = deliver->dup,
            .qos = 1,
            .topic =
                wp_slice(texts->topic, wp_topic_inbox_format(header->lane, header->sender, texts->topic)),
            .id = wp_position_packet_id(deliver->lane, deliver->sequence),
            .payload = wp_slice(envelope->body.data, envelope->body.len)}};
    int error = WP_OK;
    if (header->sealing != WP__SEALING__PLAIN) {
        error = wp_sealed_give(envelope, session->user, session->device, arena, &packet->publish.payload);
    }
    if (!error && session->version == WP_MQTT_5) {
        error = delivery_properties(arena, deliver, header, left_ms, texts, &packet->properties);
    }
    if (!error && session->version == WP_MQTT_5 && envelope->released.len > 0) {
        error = release_make(session, arena, envelope, packet);
    }
    return error;
}

int wp_session_deliver(struct wp_session *session, struct wp_session_turn *turn, const Wp__Deliver *deliver,
    const Wp__Envelope *envelope, uint64_t left_ms)
{
    if (session->state != WP_SESSION_LIVE) {
        return WP_E_CLOSED;
    }
    if (left_ms == 0) {
        return WP_E_EXPIRED;
    }
    struct delivery_texts texts;
    struct wp_mqtt_packet packet;
    int error = publish_make(session, turn->arena, deliver, envelope, left_ms, &texts, &packet);
    return error ? error : publish_send(session, turn, &packet);
}

/* Makes `shared` fit this session, unless it does already. */
static int shared_encode(const struct wp_session *session, struct wp_arena *arena, const Wp__Deliver *deliver,
    const Wp__Envelope *envelope, uint64_t left_ms, struct wp_session_shared *shared)
{
    if (shared->bytes.size > 0 && shared->version == session->version &&
        shared->expiry_s == expiry_s(left_ms)) {
        return WP_OK;
    }
    Wp__Envelope common = *envelope;
    common.n_key_parts = 0;
    struct delivery_texts texts;
    struct wp_mqtt_packet packet;
    int error = publish_make(session, arena, deliver, &common, left_ms, &texts, &packet);
    shared->bytes.size = 0;
    shared->payload_size = packet.publish.payload.size;
    shared->version = session->version;
    shared->expiry_s = expiry_s(left_ms);
    return error ? error : wp_mqtt_encode(&packet, session->version, &shared->bytes);
}

int wp_session_deliver_shared(struct wp_session *session, struct wp_session_turn *turn,
    const Wp__Deliver *deliver, const Wp__Envelope *envelope, uint64_t left_ms,
    struct wp_session_shared *shared)
{
    enum { LENGTH_GROWS_MAX = 3 }; /* Bytes by which a key part can lengthen the Remaining Length. */
    struct wp_slice part = wp_slice(NULL, 0);
    bool copied =
        session->state == WP_SESSION_LIVE && left_ms > 0 && !deliver->dup && !deliver->drained &&
        envelope->released.len == 0 &&
        shared_encode(session, turn->arena, deliver, envelope, left_ms, shared) == WP_OK &&
        (envelope->header->sealing == WP__SEALING__PLAIN ||
            wp_sealed_part(envelope, session->user, session->device, turn->arena, &part) == WP_OK) &&
        shared->bytes.size + part.size + LENGTH_GROWS_MAX <= session->packet_bytes_max &&
        wp_mqtt_encode_publish_copy(wp_slice(shared->bytes.data, shared->bytes.size), shared->payload_size,
            wp_position_packet_id(deliver->lane, deliver->sequence), part, turn->out) == WP_OK;
    if (!copied) {
        return wp_session_deliver(session, turn, deliver, envelope, left_ms);
    }
    wp_metric_add(WP_M_GATEWAY_DELIVERIES, 1);
    return WP_OK;
}

/* The words of a receipt; `detail` is empty where there is none. All are names, slugs and numbers: nothing to
 * escape. */
struct receipt_text {
    char id[WP_UUID_TEXT_SIZE];
    char time[24];
    const char *state;
    const char *name_key, *detail_key; /* property names; without "wp-", the JSON members */
    const char *detail;
    bool unread; /* Whoever acknowledged saw only a notice. */
    char json[RECEIPT_JSON_SIZE_MAX];
};

/* Who acknowledged or closed a STAT; empty for other notices, and if an operator closed it. */
static const char *receipt_actor(const Wp__Receipt *receipt)
{
    switch (receipt->state) {
    case WP__RECEIPT_STATE__ACKNOWLEDGED:
        return "recipient";
    case WP__RECEIPT_STATE__ACKNOWLEDGED_COVER:
        return "cover";
    case WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY:
        return "delivery";
    case WP__RECEIPT_STATE__CLOSED:
    case WP__RECEIPT_STATE__CLOSED_TEAM:
    case WP__RECEIPT_STATE__CLOSED_ROLE:
        return receipt->error == WP_E_CLOSED ? "sender" : "";
    default:
        return "";
    }
}

static void receipt_write(const Wp__Receipt *receipt, struct receipt_text *text)
{
    bool idle = receipt->state == WP__RECEIPT_STATE__IDLE;
    text->id[0] = '\0';
    if (receipt->message_id.len == WP_UUID_SIZE) {
        wp_uuid_format(receipt->message_id.data, text->id);
    }
    snprintf(text->time, sizeof text->time, "%" PRIu64, receipt->time_ms);
    text->state = wp_receipt_state_name(receipt->state);
    bool team =
        receipt->state == WP__RECEIPT_STATE__OVERDUE_TEAM || receipt->state == WP__RECEIPT_STATE__GROUP ||
        receipt->state == WP__RECEIPT_STATE__COVERED_TEAM || receipt->state == WP__RECEIPT_STATE__CLOSED_TEAM ||
        receipt->state == WP__RECEIPT_STATE__RING_TEAM;
    bool role = receipt->state == WP__RECEIPT_STATE__OVERDUE_ROLE ||
                receipt->state == WP__RECEIPT_STATE__CLOSED_ROLE ||
                receipt->state == WP__RECEIPT_STATE__RING_ROLE || receipt->error == WP_E_VACANT;
    text->unread = receipt->error == WP_E_UNREADABLE && wp_receipt_is_notice(receipt->state);
    const char *actor = receipt_actor(receipt);
    bool failed = receipt->error && !text->unread && !actor[0];
    text->name_key = idle ? "wp-device" : team ? "wp-team" : role ? "wp-role" : "wp-person";
    text->detail_key = failed ? "wp-error" : "wp-by";
    text->detail = actor;
    const struct wp_ring_outcome *ring = wp_ring_outcome_find(receipt->error); /* Errors are negative. */
    if (ring) {
        text->detail_key = "wp-outcome";
        text->detail = ring->word;
    } else if (failed) {
        text->detail = wp_error_slug(receipt->error);
    }
    char detail[64] = "";
    if (text->detail[0]) {
        snprintf(detail, sizeof detail, ",\"%s\":\"%s\"%s", text->detail_key + 3, text->detail,
            text->unread ? ",\"unread\":true" : "");
    }
    snprintf(text->json, sizeof text->json, "{%s%s%s\"%s\":\"%s\",\"state\":\"%s\"%s,\"time\":%s}",
        text->id[0] ? "\"id\":\"" : "", text->id, text->id[0] ? "\"," : "", text->name_key + 3,
        receipt->person, text->state, detail, text->time);
}

int wp_session_deliver_receipt(struct wp_session *session, struct wp_session_turn *turn,
    const Wp__Deliver *deliver, const Wp__Receipt *receipt)
{
    if (session->state != WP_SESSION_LIVE) {
        return WP_E_CLOSED;
    }
    char topic[WP_TOPIC_SIZE_MAX];
    struct receipt_text text;
    receipt_write(receipt, &text);
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.dup = deliver->dup,
            .qos = 1,
            .topic = wp_slice(topic, wp_topic_receipt_format(receipt->state, receipt->person, topic)),
            .id = wp_position_packet_id(deliver->lane, deliver->sequence),
            .payload = wp_slice(text.json, strlen(text.json))}};
    struct wp_mqtt_user_property properties[6];
    if (session->version == WP_MQTT_5) {
        uint32_t count = 0;
        if (text.id[0]) {
            properties[count++] = own_property("wp-id", text.id);
        }
        properties[count++] = own_property(text.name_key, receipt->person);
        properties[count++] = own_property("wp-state", text.state);
        properties[count++] = own_property("wp-time", text.time);
        if (text.detail[0]) {
            properties[count++] = own_property(text.detail_key, text.detail);
        }
        if (text.unread) {
            properties[count++] = own_property("wp-unread", "1");
        }
        packet.properties.user = properties;
        packet.properties.user_count = count;
        packet.properties.payload_format = 1;
        packet.properties.content_type = wp_slice("application/json", 16);
        packet.properties.present =
            1u << WP_MQTT_P_USER_PROPERTY | 1u << WP_MQTT_P_PAYLOAD_FORMAT | 1u << WP_MQTT_P_CONTENT_TYPE;
    }
    return publish_send(session, turn, &packet);
}
