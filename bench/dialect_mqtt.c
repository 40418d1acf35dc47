/* Why not client/connection.c: that one knows Wardpost's topics and properties, and keeps what is unanswered.
 *
 * Invariants
 *   1. A packet identifier is busy from its PUBLISH to its PUBACK; `users` has what the load wants to know
 * again.
 *   2. `read` bytes of the input were handed out; they go when more come or no event is left. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/error.h"
#include "bench/dialect.h"
#include "proto/mqtt/mqtt.h"

#define IDS 1024u /* may be open at once */
#define SUBSCRIBE_ID (IDS + 1u)
#define TOPIC_SIZE_MAX 192u
#define ARENA_BYTES (64u << 10)

struct device {
    enum wp_mqtt_version version;
    const char *login, *password;
    char client_id[TOPIC_SIZE_MAX], topics[2][TOPIC_SIZE_MAX];
    uint32_t topic_count;
    uint16_t keep_alive_s, receive_maximum;
    bool receiver, up;
    uint32_t window; /* that the broker takes */
    uint32_t open_count, last_id;
    uint64_t sent_ms;
    struct wp_buffer input, output;
    size_t read;
    struct wp_arena arena;
    bool busy[IDS];
    void *users[IDS];
};

static void topic_put(struct device *device, const char *name, size_t size)
{
    snprintf(device->topics[device->topic_count++], TOPIC_SIZE_MAX, "bench/%.*s", (int)size, name);
}

static int create(const struct wp_dialect_config *config, void **ret_device)
{
    const char *username = config->connection.username;
    struct device *device = calloc(1, sizeof *device);
    *ret_device = device;
    if (!device) {
        return WP_E_NOMEM;
    }
    size_t size = strcspn(username, "/"); /* of the user; each has one device here */
    device->version = config->mqtt5 ? WP_MQTT_5 : WP_MQTT_311;
    device->keep_alive_s = config->connection.keep_alive_s;
    device->receive_maximum = config->connection.receive_maximum;
    device->receiver = config->receiver;
    device->login = config->login;
    device->password = config->password;
    snprintf(device->client_id, sizeof device->client_id, "%.*s", (int)size, username);
    topic_put(device, username, size);
    if (config->team) {
        topic_put(device, config->team, strlen(config->team));
    }
    wp_arena_init(&device->arena, ARENA_BYTES);
    return WP_OK;
}

static void destroy(void *context)
{
    struct device *device = context;
    if (device) {
        wp_buffer_free(&device->input);
        wp_buffer_free(&device->output);
        wp_arena_fini(&device->arena);
        free(device);
    }
}

static int open_stream(void *context, uint64_t now_ms)
{
    struct device *device = context;
    device->input.size = device->output.size = device->read = 0;
    device->sent_ms = now_ms;
    struct wp_mqtt_packet packet = {.type = WP_MQTT_CONNECT};
    packet.connect.version = device->version;
    packet.connect.clean_start = !device->receiver;
    packet.connect.keep_alive = device->keep_alive_s;
    packet.connect.client_id = wp_slice(device->client_id, strlen(device->client_id));
    if (device->login) {
        packet.connect.has_username = packet.connect.has_password = true;
        packet.connect.username = wp_slice(device->login, strlen(device->login));
        packet.connect.password = wp_slice(device->password, strlen(device->password));
    }
    if (device->version == WP_MQTT_5) {
        packet.properties.present = 1u << WP_MQTT_P_RECEIVE_MAXIMUM | 1u << WP_MQTT_P_SESSION_EXPIRY;
        packet.properties.receive_maximum = device->receive_maximum;
        packet.properties.session_expiry = device->receiver ? UINT32_MAX : 0;
    }
    return wp_mqtt_encode(&packet, device->version, &device->output);
}

static void lost(void *context)
{
    struct device *device = context;
    device->up = false;
    device->output.size = 0;
}

static int receive(void *context, struct wp_slice bytes, uint64_t now_ms)
{
    struct device *device = context;
    (void)now_ms;
    wp_buffer_consume(&device->input, device->read);
    device->read = 0;
    return wp_buffer_append(&device->input, bytes.data, bytes.size);
}

static bool end_with(struct wp_connection_event *event, uint8_t code, const char *text)
{
    event->kind = WP_CONNECTION_DOWN;
    event->code = code;
    event->text = wp_slice(text, strlen(text));
    return true;
}

static bool connack_take(
    struct device *device, const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    event->code = packet->connack.code;
    event->kind = event->code == 0 ? WP_CONNECTION_UP : WP_CONNECTION_REFUSED;
    event->text = packet->properties.reason_string;
    device->up = event->code == 0;
    bool told = device->version == WP_MQTT_5 && wp_mqtt_has(&packet->properties, WP_MQTT_P_RECEIVE_MAXIMUM);
    device->window =
        told && packet->properties.receive_maximum < IDS ? packet->properties.receive_maximum : IDS;
    return true;
}

static bool puback_take(
    struct device *device, const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    uint32_t at = packet->ack.id - 1u;
    if (at >= IDS || !device->busy[at]) {
        return false;
    }
    device->busy[at] = false;
    device->open_count--;
    event->kind = WP_CONNECTION_PUBLISHED;
    event->code =
        packet->ack.code >= 0x80 ? packet->ack.code : 0; /* "no matching subscribers" is no refusal */
    event->text = packet->properties.reason_string;
    event->user = device->users[at];
    return true;
}

static bool packet_take(
    struct device *device, const struct wp_mqtt_packet *packet, struct wp_connection_event *event)
{
    switch (packet->type) {
    case WP_MQTT_CONNACK:
        return connack_take(device, packet, event);
    case WP_MQTT_SUBACK:
        event->kind = WP_CONNECTION_SUBSCRIBED;
        event->code =
            packet->suback.count > 0 && packet->suback.codes[0] >= 0x80 ? packet->suback.codes[0] : 0;
        return true;
    case WP_MQTT_PUBACK:
        return puback_take(device, packet, event);
    case WP_MQTT_PUBLISH:
        event->kind = WP_CONNECTION_MESSAGE;
        event->message.packet_id = packet->publish.id;
        event->message.dup = packet->publish.dup;
        event->message.body = packet->publish.payload;
        return true;
    case WP_MQTT_PINGRESP:
        return false;
    default:
        return end_with(event, WP_MQTT_RC_UNSPECIFIED, "the broker ended the connection");
    }
}

static bool event(void *context, struct wp_connection_event *ret_event)
{
    struct device *device = context;
    while (device->read < device->input.size) {
        memset(ret_event, 0, sizeof *ret_event);
        struct wp_slice rest = wp_slice(device->input.data + device->read, device->input.size - device->read);
        uint32_t size = 0;
        int whole = wp_mqtt_frame(rest, WP_MQTT_DELIVERY_SIZE_MAX, &size);
        if (whole == 0) {
            return false;
        }
        struct wp_mqtt_packet packet;
        uint8_t reason;
        wp_arena_reset(&device->arena);
        if (whole < 0 ||
            wp_mqtt_decode(wp_slice(rest.data, size), device->version, &device->arena, &packet, &reason)) {
            device->read = device->input.size;
            return end_with(ret_event, WP_MQTT_RC_MALFORMED, "the broker sent a malformed packet");
        }
        device->read += size;
        if (packet_take(device, &packet, ret_event)) {
            return true;
        }
    }
    device->read = 0; /* the next device gets this memory while it is in the cache, as with Wardpost's */
    wp_buffer_free(&device->input);
    wp_arena_fini(&device->arena);
    return false;
}

static struct wp_buffer *output(void *context)
{
    struct device *device = context;
    return &device->output;
}

static int tick(void *context, uint64_t now_ms)
{
    struct device *device = context;
    if (!device->up || now_ms - device->sent_ms < device->keep_alive_s * UINT64_C(500)) {
        return WP_OK;
    }
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PINGREQ};
    device->sent_ms = now_ms;
    return wp_mqtt_encode(&packet, device->version, &device->output);
}

static int subscribe(void *context)
{
    struct device *device = context;
    struct wp_mqtt_subscription items[2];
    for (uint32_t i = 0; i < device->topic_count; i++) {
        items[i] = (struct wp_mqtt_subscription){
            .filter = wp_slice(device->topics[i], strlen(device->topics[i])), .qos = 1};
    }
    struct wp_mqtt_packet packet = {.type = WP_MQTT_SUBSCRIBE};
    packet.subscribe.id = SUBSCRIBE_ID;
    packet.subscribe.items = items;
    packet.subscribe.count = device->topic_count;
    return wp_mqtt_encode(&packet, device->version, &device->output);
}

static int publish(void *context, const struct wp_connection_publish *message)
{
    struct device *device = context;
    if (!device->up) {
        return WP_E_UNAVAILABLE;
    }
    if (device->open_count >= device->window) {
        return WP_E_FULL;
    }
    do {
        device->last_id = (device->last_id + 1) % IDS;
    } while (device->busy[device->last_id]);
    char topic[TOPIC_SIZE_MAX];
    int size = snprintf(topic, sizeof topic, "bench/%s", message->recipient);
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH};
    packet.publish.qos = 1;
    packet.publish.id = (uint16_t)(device->last_id + 1);
    packet.publish.topic = wp_slice(topic, (size_t)size);
    packet.publish.payload = message->body;
    int error = wp_mqtt_encode(&packet, device->version, &device->output);
    if (!error) {
        device->busy[device->last_id] = true;
        device->users[device->last_id] = message->user;
        device->open_count++;
    }
    return error;
}

static int acknowledge(void *context, uint16_t packet_id)
{
    struct device *device = context;
    return device->up ? wp_mqtt_encode_puback(packet_id, &device->output) : WP_E_UNAVAILABLE;
}

static int close_stream(void *context)
{
    struct device *device = context;
    struct wp_mqtt_packet packet = {.type = WP_MQTT_DISCONNECT};
    bool was_up = device->up;
    device->up = false;
    return was_up ? wp_mqtt_encode(&packet, device->version, &device->output) : WP_OK;
}

const struct wp_dialect wp_dialect_mqtt = {create, destroy, open_stream, lost, receive, event, output, tick,
    subscribe, publish, acknowledge, close_stream};
