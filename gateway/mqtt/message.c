/* Turns a PUBLISH into an envelope.
 *
 * An integration's message is delivered if its recipient and text can be read: each reader leaves out what
 * it does not understand, and names that in `detail`. An encrypted message is refused instead, because its
 * recipient could not open it under a header that differs from the sender's. */
#include "gateway/mqtt/message.h"

#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "gateway/mqtt/sealed.h"
#include "gateway/mqtt/take_back.h"
#include "gateway/mqtt/topic.h"
#include "proto/crypto/letter.h"
#include "proto/uuid.h"
#include "proto/value.h"

#define PROPERTY_COUNT_MAX 16U
#define PROPERTY_BYTES_MAX 4096U
#define NAME_IS(slice, text) wp_slice_equal((slice), wp_slice((text), sizeof(text) - 1))

struct message_reader {
    Wp__Envelope envelope;
    Wp__Header header;
    uint8_t id[WP_UUID_SIZE];
    struct wp_topic_to to;
    struct wp_published *message;
    struct wp_arena *arena;
    size_t property_bytes;
    bool takes_back; /* It has a property of take_back.h. */
};

static char *text_copy(struct wp_arena *arena, struct wp_slice text)
{
    char *copy = wp_arena_alloc(arena, text.size + 1);
    if (copy) {
        if (text.size > 0) {
            memcpy(copy, text.data, text.size);
        }
        copy[text.size] = '\0';
    }
    return copy;
}

static void id_read(struct message_reader *reader, struct wp_slice value)
{
    uint8_t id[WP_UUID_SIZE];
    if (!reader->header.gateway_made_id || wp_uuid_parse(wp_value_trim(value), id) != WP_OK ||
        !wp_uuid7_valid(id)) {
        reader->message->detail = "wp-id must be one UUID of version 7";
        return;
    }
    memcpy(reader->id, id, sizeof id);
    reader->header.gateway_made_id = false;
}

static void lane_read(struct message_reader *reader, struct wp_slice value)
{
    Wp__Lane lane = WP__LANE__ROUTINE;
    if (!wp_value_lane_raise(value, &lane)) {
        reader->message->detail = "wp-priority must be one of stat, urgent, routine";
    } else if (reader->to.has_lane && lane != reader->to.lane) {
        reader->message->detail = "the topic and wp-priority name different lanes";
    }
    reader->to.lane = MAX(reader->to.lane, lane);
    reader->to.has_lane = true;
}

/* Other names that begin with "wp-" are reserved, and are not carried. */
static void own_property_read(struct message_reader *reader, const struct wp_mqtt_user_property *property)
{
    if (NAME_IS(property->name, "wp-id") && !reader->to.page) {
        id_read(reader, property->value);
    } else if (NAME_IS(property->name, "wp-resends") && !reader->header.resends.data) {
        uint8_t *id = wp_arena_alloc(reader->arena, WP_UUID_SIZE);
        if (id && wp_uuid_parse(property->value, id) == WP_OK) {
            reader->header.resends = wp_lend_bytes(id, WP_UUID_SIZE);
        }
    } else if (NAME_IS(property->name, "wp-alert") || NAME_IS(property->name, "wp-alert-continues") ||
               NAME_IS(property->name, "wp-recalls") || NAME_IS(property->name, "wp-link")) {
        reader->takes_back = true;
    }
}

[[nodiscard]] static int property_carry(
    struct message_reader *reader, const struct wp_mqtt_user_property *property)
{
    Wp__Header *header = &reader->header;
    size_t bytes = reader->property_bytes + property->name.size + property->value.size;
    if (header->n_properties == PROPERTY_COUNT_MAX || bytes > PROPERTY_BYTES_MAX) {
        reader->message->detail = "more than 16 user properties or 4 KiB of them";
        return WP_OK;
    }
    if (!header->properties) {
        header->properties = wp_arena_alloc(reader->arena, PROPERTY_COUNT_MAX * sizeof(Wp__Property *));
    }
    Wp__Property *copy = wp_arena_alloc(reader->arena, sizeof *copy);
    if (!copy || !header->properties) {
        return WP_E_NOMEM;
    }
    wp__property__init(copy);
    copy->name = text_copy(reader->arena, property->name);
    copy->value = text_copy(reader->arena, property->value);
    if (!copy->name || !copy->value) {
        return WP_E_NOMEM;
    }
    header->properties[header->n_properties++] = copy;
    reader->property_bytes = bytes;
    return WP_OK;
}

[[nodiscard]] static int properties_read(
    struct message_reader *reader, const struct wp_mqtt_properties *properties)
{
    Wp__Header *header = &reader->header;
    if (wp_mqtt_has(properties, WP_MQTT_P_RESPONSE_TOPIC) ||
        wp_mqtt_has(properties, WP_MQTT_P_CORRELATION_DATA)) {
        reader->message->detail = "Response Topic and Correlation Data are not carried";
    }
    if (properties->content_type.size > PROPERTY_BYTES_MAX) {
        reader->message->detail = "Content Type over 4 KiB";
    } else if (properties->content_type.size > 0) {
        reader->property_bytes = properties->content_type.size;
        header->content_type = text_copy(reader->arena, properties->content_type);
        if (!header->content_type) {
            return WP_E_NOMEM;
        }
    }
    header->utf8_payload =
        wp_mqtt_has(properties, WP_MQTT_P_PAYLOAD_FORMAT) && properties->payload_format == 1;
    for (uint32_t i = 0; i < properties->user_count; i++) {
        const struct wp_mqtt_user_property *property = &properties->user[i];
        if (wp_value_is(property->name, "wp-priority") || wp_value_is(property->name, "wp-lane")) {
            lane_read(reader, property->value);
        } else if (property->name.size >= 3 && memcmp(property->name.data, "wp-", 3) == 0) {
            own_property_read(reader, property);
        } else {
            WP_TRY(property_carry(reader, property));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int expiry_read(struct message_reader *reader, uint32_t expiry_s, bool is_strict)
{
    if (expiry_s == 0 && is_strict) {
        return WP_E_EXPIRED;
    }
    if (expiry_s == 0) {
        reader->message->detail = "Message Expiry Interval must not be 0";
    } else if (reader->to.ttl_s == 0 || expiry_s < reader->to.ttl_s) {
        reader->to.ttl_s = expiry_s; /* A broker's bridge counts the interval down. */
    }
    return WP_OK;
}

[[nodiscard]] static int page_read(struct message_reader *reader, const struct wp_mqtt_properties *properties)
{
    struct wp_published *message = reader->message;
    message->page = wp_arena_alloc(reader->arena, sizeof *message->page);
    if (!message->page) {
        return WP_E_NOMEM;
    }
    wp_page_request_read(properties, message->page, &message->detail);
    return WP_OK;
}

[[nodiscard]] static int refuse(struct wp_published *message, int error, const char *detail)
{
    message->detail = detail;
    return error;
}

[[nodiscard]] static int topic_check(const struct wp_session *session, const struct wp_mqtt_packet *packet,
    bool is_sealed, const struct message_reader *reader)
{
    if (reader->to.page && (session->version != WP_MQTT_5 || is_sealed)) {
        return refuse(
            reader->message, WP_E_INVALID, "a page needs MQTT 5, and a body that is not encrypted yet");
    }
    if (!is_sealed && (reader->to.team || reader->to.role) && session->person) {
        return refuse(
            reader->message, WP_E_NOT_SEALED, "a person's message to a team or role has to be encrypted");
    }
    if (!is_sealed && packet->publish.payload.size > session->policy->body_bytes_max) {
        return refuse(reader->message, WP_E_BODY_TOO_LARGE, NULL);
    }
    return WP_OK;
}

static void header_fill(
    struct wp_session *session, struct wp_session_turn *turn, struct message_reader *reader)
{
    Wp__Header *header = &reader->header;
    if (header->gateway_made_id) {
        wp_uuid7_make(turn->cluster_ms, turn->random, reader->id);
        turn->random_used = true;
    }
    header->version = 1;
    header->message_id = wp_lend_bytes(reader->id, WP_UUID_SIZE);
    header->sender = session->user;
    header->sender_device = session->device;
    header->recipient = reader->to.user;
    header->to_team = reader->to.team;
    header->to_role = reader->to.role;
    header->lane = reader->to.lane;
    header->ttl_ms = reader->to.ttl_s * 1000;
    header->received_ms = turn->cluster_ms;
}

int wp_published_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_packet *packet, struct wp_published *message)
{
    const struct wp_mqtt_properties *properties = &packet->properties;
    bool is_sealed =
        session->version == WP_MQTT_5 && NAME_IS(properties->content_type, WP_SEALED_CONTENT_TYPE);
    bool is_strict = is_sealed || !session->passes_on;
    struct message_reader *reader = wp_arena_alloc(turn->arena, sizeof *reader);
    if (!reader) {
        return WP_E_NOMEM;
    }
    *reader = (struct message_reader){
        .envelope = WP__ENVELOPE__INIT, .header = WP__HEADER__INIT, .message = message, .arena = turn->arena};
    Wp__Header *header = &reader->header;
    header->gateway_made_id = true;
    if (wp_topic_to_parse(packet->publish.topic, &reader->to) != WP_OK || (reader->to.problem && is_strict)) {
        return refuse(message, WP_E_UNKNOWN_RECIPIENT, "no such topic");
    }
    message->detail = reader->to.problem;
    WP_TRY(topic_check(session, packet, is_sealed, reader));
    if (reader->to.page) {
        WP_TRY(page_read(reader, properties));
    }
    if (session->version == WP_MQTT_5) {
        WP_TRY(properties_read(reader, properties));
    }
    if (session->version == WP_MQTT_5 && wp_mqtt_has(properties, WP_MQTT_P_MESSAGE_EXPIRY)) {
        WP_TRY(expiry_read(reader, properties->message_expiry, is_strict));
    }
    header_fill(session, turn, reader);
    if (reader->takes_back) {
        WP_TRY(wp_take_back_read(session, turn, properties, header, &message->detail));
    }
    if (message->detail && is_strict) {
        return WP_E_INVALID;
    }
    struct wp_address address = wp_topic_address(&reader->to);
    if (message->page) {
        address.name = NULL;
        message->page->until_cancel = message->page->until_cancel && header->alert.len > 0;
    }
    WP_TRY(wp_rules_check(session->rules, address, header->lane, turn->now_ms, &message->detail));
    message->envelope = &reader->envelope;
    reader->envelope.header = header;
    reader->envelope.body = wp_lend_bytes(packet->publish.payload.data, packet->publish.payload.size);
    if (is_sealed) {
        header->content_type = wp_lend_text(protobuf_c_empty_string);
        return wp_sealed_take(packet->publish.payload, session->policy->body_bytes_max, turn->arena,
            message->envelope, &message->detail);
    }
    header->from_person = session->person;
    return WP_OK;
}
