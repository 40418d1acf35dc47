/* Why: what a gateway sends, as the events of connection.h; apart from the machine, since it depends on the
 * packet alone. */
#include <string.h>

#include "base/error.h"
#include "client/mqtt/connection_internal.h"
#include "proto/address.h"
#include "proto/receipt_batch.h"

#define REFUSED_FROM 0x80u /* MQTT 5 reason codes: failures */

static struct wp_slice value_find(const struct wp_mqtt_user_property *user, uint32_t count, const char *name)
{
    size_t size = strlen(name);
    for (uint32_t i = 0; i < count; i++) {
        if (wp_slice_equal(user[i].name, wp_slice(name, size))) {
            return user[i].value;
        }
    }
    return wp_slice(NULL, 0);
}

static struct wp_slice user_property_find(const struct wp_mqtt_properties *properties, const char *name)
{
    return value_find(properties->user, properties->user_count, name);
}

struct wp_slice wp_connection_property(const struct wp_connection_event *event, const char *name)
{
    return value_find(event->properties, event->property_count, name);
}

/* Position of `text` in `names`, 0 when it is not there. */
static unsigned name_find(struct wp_slice text, const char *const *names, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (wp_slice_equal(text, wp_slice(names[i], strlen(names[i])))) {
            return i;
        }
    }
    return 0;
}

static uint64_t number_parse(struct wp_slice text)
{
    uint64_t number = 0;
    for (size_t i = 0; i < text.size && text.data[i] >= '0' && text.data[i] <= '9'; i++) {
        number = number * 10 + (uint64_t)(text.data[i] - '0');
    }
    return number;
}

/* A newer gateway may say words that this build does not know. */
static int slug_error(struct wp_slice slug)
{
    int error = slug.size > 0 ? wp_error_find((const char *)slug.data, slug.size) : WP_OK;
    return error ? error : WP_E_DENIED;
}

void wp_incoming_outcome(const struct wp_mqtt_packet *packet, uint8_t code, struct wp_connection_event *event)
{
    event->code = code;
    event->text = packet->properties.reason_string;
    event->slug = user_property_find(&packet->properties, "wp-error");
    event->time_ms = number_parse(user_property_find(&packet->properties, "wp-time"));
    if (packet->type == WP_MQTT_CONNACK) {
        event->epoch = number_parse(user_property_find(&packet->properties, "wp-epoch"));
        event->ttl_default_s =
            (uint32_t)number_parse(user_property_find(&packet->properties, "wp-ttl-default"));
    }
    struct wp_slice warning = user_property_find(&packet->properties, "wp-warning");
    event->locked = wp_slice_equal(warning, wp_slice("locked", 6));
    event->unreachable = wp_slice_equal(warning, wp_slice("unreachable", 11));
    event->error = code >= REFUSED_FROM ? slug_error(event->slug) : WP_OK;
}

/* Cuts `topic` behind `prefix` into two levels, or takes all as the first when `ret_second` is NULL. */
static bool topic_split(
    struct wp_slice topic, const char *prefix, struct wp_slice *ret_first, struct wp_slice *ret_second)
{
    size_t prefix_size = strlen(prefix);
    if (topic.size <= prefix_size || memcmp(topic.data, prefix, prefix_size) != 0) {
        return false;
    }
    struct wp_slice rest = wp_slice(topic.data + prefix_size, topic.size - prefix_size);
    const uint8_t *slash = memchr(rest.data, '/', rest.size);
    if (!ret_second || !slash) {
        *ret_first = rest;
        return !ret_second && !slash;
    }
    size_t first_size = (size_t)(slash - rest.data);
    *ret_first = wp_slice(rest.data, first_size);
    *ret_second = wp_slice(slash + 1, rest.size - first_size - 1);
    return true;
}

static void cover_read(const struct wp_mqtt_properties *properties, struct wp_connection_cover *cover)
{
    static const char *const reasons[] = {"overdue", "device", "joined", "role"};
    cover->followed = name_find(user_property_find(properties, "wp-notice-reason"), reasons, 4) > 0;
    cover->is_later = wp_slice_equal(user_property_find(properties, "wp-notice-reason"), wp_text_slice("later"));
    cover->present = wp_uuid_parse(user_property_find(properties, "wp-notice-id"), cover->id) == WP_OK;
    cover->sender = user_property_find(properties, "wp-notice-sender");
    cover->to = user_property_find(properties, "wp-notice-to");
    cover->missed = user_property_find(properties, "wp-notice-missed");
    cover->to_team = wp_address_parse_slice(&cover->to) == WP_ADDRESS_TEAM;
    cover->time_ms = number_parse(user_property_find(properties, "wp-notice-time"));
}

static void link_read(const struct wp_mqtt_properties *properties, struct wp_connection_link *link)
{
    link->present = wp_uuid_parse(user_property_find(properties, "wp-notice-id"), link->page) == WP_OK &&
                    wp_uuid_parse(user_property_find(properties, "wp-notice-link"), link->id) == WP_OK;
    link->is_enclosed = user_property_find(properties, "wp-notice-enclosed").size > 0;
    link->writer = user_property_find(properties, "wp-notice-writer");
    link->time_ms = number_parse(user_property_find(properties, "wp-notice-time"));
}

/* wp/v1/inbox/{lane}/{sender} */
static bool message_read(const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    static const char *const lanes[] = {"routine", "urgent", "stat"};
    static const char *const sealings[] = {"plain", "device", "gateway"};
    struct wp_connection_message *message = &event->message;
    struct wp_slice lane;
    if (!topic_split(packet->publish.topic, "wp/v1/inbox/", &lane, &message->sender)) {
        return false;
    }
    const struct wp_mqtt_properties *properties = &packet->properties;
    event->kind = WP_CONNECTION_MESSAGE;
    message->packet_id = packet->publish.id;
    message->dup = packet->publish.dup;
    message->lane = (Wp__Lane)name_find(lane, lanes, 3);
    message->sender_device = user_property_find(properties, "wp-from");
    message->team = user_property_find(properties, "wp-team");
    message->sealing = (Wp__Sealing)name_find(user_property_find(properties, "wp-sealing"), sealings, 3);
    message->drained = user_property_find(properties, "wp-drained").data != NULL;
    message->has_id = wp_uuid_parse(user_property_find(properties, "wp-id"), message->id) == WP_OK;
    message->accepted_ms = number_parse(user_property_find(properties, "wp-accepted"));
    message->content_type = properties->content_type;
    message->body = packet->publish.payload;
    if (wp_slice_equal(message->sender, wp_slice("wardpost", 8))) {
        message->service = (struct wp_connection_service){.kind = user_property_find(properties, "wp-notice"),
            .role = user_property_find(properties, "wp-notice-role"),
            .sender = user_property_find(properties, "wp-notice-sender"),
            .until_ms = number_parse(user_property_find(properties, "wp-notice-until"))};
    }
    if (wp_slice_equal(message->service.kind, wp_text_slice("link"))) {
        link_read(properties, &message->link);
    }
    bool unreached = wp_slice_equal(message->service.kind, wp_text_slice("unreached"));
    if (unreached || wp_slice_equal(message->service.kind, wp_slice("cover", 5)) ||
        wp_slice_equal(message->service.kind, wp_text_slice("message"))) {
        cover_read(properties, &message->cover);
        message->cover.unreached = unreached || user_property_find(properties, "wp-notice-unreached").size > 0;
    } else if (wp_slice_equal(user_property_find(properties, "wp-notice-reason"), wp_text_slice("later"))) {
        cover_read(properties, &message->cover);
        message->cover.present = false; /* Below STAT, a later report asks nothing of this user. */
    }
    return true;
}

/* wp/v1/receipts/{state}/{person} or wp/v1/notices/{state}/{name} */
static bool receipt_read(const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    struct wp_connection_receipt *receipt = &event->receipt;
    if (topic_split(packet->publish.topic, "wp/v1/notices/", &receipt->state, &receipt->person)) {
        receipt->notice = true;
        receipt->team = user_property_find(&packet->properties, "wp-team").size > 0;
        receipt->by = user_property_find(&packet->properties, "wp-by");
        receipt->outcome = user_property_find(&packet->properties, "wp-outcome");
        receipt->notice_only = user_property_find(&packet->properties, "wp-unread").size > 0;
    } else if (!topic_split(packet->publish.topic, "wp/v1/receipts/", &receipt->state, &receipt->person)) {
        return false;
    }
    event->kind = WP_CONNECTION_RECEIPT;
    receipt->packet_id = packet->publish.id;
    receipt->role = user_property_find(&packet->properties, "wp-role").size > 0;
    receipt->has_id = wp_uuid_parse(user_property_find(&packet->properties, "wp-id"), receipt->id) == WP_OK;
    receipt->error = user_property_find(&packet->properties, "wp-error");
    receipt->time_ms = number_parse(user_property_find(&packet->properties, "wp-time"));
    return true;
}

bool wp_incoming_is_batch(const struct wp_mqtt_packet *packet)
{
    return packet->publish.qos == 1 && packet->publish.payload.size > 0 &&
           wp_slice_equal(packet->publish.topic, wp_text_slice(WP_RECEIPT_BATCH_TOPIC));
}

bool wp_incoming_batched(struct wp_slice *rest, uint16_t packet_id, struct wp_connection_event *event)
{
    struct wp_batched_receipt batched;
    if (wp_receipt_batch_next(rest, &batched) != 1) {
        return false;
    }
    event->kind = WP_CONNECTION_RECEIPT;
    event->receipt = (struct wp_connection_receipt){.packet_id = rest->size == 0 ? packet_id : 0,
        .sequence = batched.sequence,
        .has_id = true,
        .state = wp_text_slice("delivered"),
        .person = batched.person,
        .time_ms = batched.time_ms};
    memcpy(event->receipt.id, batched.id, WP_UUID_SIZE);
    return true;
}

/* wp/v1/reply/{method} */
static bool answer_read(const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    struct wp_slice number = packet->properties.correlation_data;
    if (number.size != 8 ||
        !topic_split(packet->publish.topic, "wp/v1/reply/", &event->answer.method, NULL)) {
        return false;
    }
    event->kind = WP_CONNECTION_ANSWER;
    event->slug = user_property_find(&packet->properties, "wp-error");
    event->error = event->slug.data ? slug_error(event->slug) : WP_OK;
    event->answer.number = wp_get_u64le(number.data);
    event->answer.payload = packet->publish.payload;
    return true;
}

bool wp_incoming_publish(const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    if (packet->publish.qos == 1) {
        return message_read(packet, event) || receipt_read(packet, event);
    }
    return packet->publish.qos == 0 && answer_read(packet, event);
}
