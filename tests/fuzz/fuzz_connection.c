/* Fuzz target for a device's connection. Input: records of (kind, size, bytes); kind picks what the gateway,
 * the network, the clock or the program does. Whatever comes: what is said to the gateway are whole, legal
 * packets, never more PUBLISHes open on a stream than it takes, repeated ones with DUP and all in order; and
 * each publish is answered once. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/mqtt/connection.h"
#include "proto/mqtt/mqtt.h"

#define RECORD_HEAD 2u
#define PUBLISHES_MAX 4096u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct device {
    struct wp_connection *connection;
    struct wp_arena arena;
    uint64_t now_ms;
    bool open[PUBLISHES_MAX]; /* taken and not answered */
    bool sent[PUBLISHES_MAX]; /* on any stream */
    uint16_t ids[PUBLISHES_MAX];
    uint32_t taken; /* publishes so far; the number is the body */
    uint32_t open_count;
    /* This stream: */
    bool up;
    bool raw; /* bytes came that were not made here: nobody knows what the gateway announced */
    uint32_t window;
    uint32_t packet_bytes_max;
    uint16_t on_stream[PUBLISHES_MAX]; /* identifiers, oldest first */
    uint32_t on_stream_count;
    uint16_t asks[PUBLISHES_MAX]; /* identifiers of questions without a PUBACK */
    uint32_t ask_count;
    uint64_t last; /* number of the newest PUBLISH + 1 */
    uint16_t delivery;
};

static void publish_check(struct device *device, const struct wp_mqtt_packet *packet, uint32_t size)
{
    static const char question[] = "wp/v1/rpc/devices";
    uint32_t number = 0;
    WP_ASSERT(device->raw || (size <= device->packet_bytes_max &&
                                 device->on_stream_count + device->ask_count < device->window));
    if (wp_slice_equal(packet->publish.topic, wp_slice(question, sizeof question - 1))) {
        WP_ASSERT(device->up && !packet->publish.dup);
        device->asks[device->ask_count++] = packet->publish.id;
        return;
    }
    WP_ASSERT(packet->publish.payload.size >= sizeof number);
    memcpy(&number, packet->publish.payload.data, sizeof number);
    WP_ASSERT(device->up && number < device->taken && number >= device->last);
    WP_ASSERT(packet->publish.dup == device->sent[number]);
    device->sent[number] = true;
    device->ids[number] = packet->publish.id;
    device->last = (uint64_t)number + 1;
    device->on_stream[device->on_stream_count++] = packet->publish.id;
}

static void output_check(struct device *device)
{
    struct wp_buffer *output = wp_connection_output(device->connection);
    while (output->size > 0) {
        struct wp_mqtt_packet packet;
        uint32_t size = 0;
        uint8_t code;
        WP_ASSERT(wp_mqtt_frame(wp_slice(output->data, output->size), UINT32_MAX, &size) == 1);
        wp_arena_reset(&device->arena);
        WP_ASSERT(
            wp_mqtt_decode(wp_slice(output->data, size), WP_MQTT_5, &device->arena, &packet, &code) == WP_OK);
        if (packet.type == WP_MQTT_PUBLISH) {
            publish_check(device, &packet, size);
        }
        wp_buffer_consume(output, size);
    }
}

static void stream_forget(struct device *device)
{
    device->up = false;
    device->raw = false;
    device->last = 0;
    device->on_stream_count = 0;
    device->ask_count = 0;
}

static void answered(struct device *device, uint32_t number)
{
    WP_ASSERT(number < device->taken && device->open[number]);
    device->open[number] = false;
    device->open_count--;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < device->on_stream_count; i++) {
        if (device->on_stream[i] != device->ids[number]) {
            device->on_stream[kept++] = device->on_stream[i];
        }
    }
    device->on_stream_count = kept;
}

static void events_take(struct device *device)
{
    struct wp_connection_event event;
    while (wp_connection_event(device->connection, &event)) {
        WP_ASSERT(event.kind != WP_CONNECTION_UP || !device->up);
        device->up = device->up || event.kind == WP_CONNECTION_UP;
        if (event.kind == WP_CONNECTION_PUBLISHED) {
            answered(device, (uint32_t)(uintptr_t)event.user);
        } else if (event.kind == WP_CONNECTION_MESSAGE || event.kind == WP_CONNECTION_RECEIPT) {
            uint16_t id =
                event.kind == WP_CONNECTION_MESSAGE ? event.message.packet_id : event.receipt.packet_id;
            (void)wp_connection_acknowledge(device->connection, id);
        } else if (event.kind == WP_CONNECTION_DOWN || event.kind == WP_CONNECTION_REFUSED) {
            WP_ASSERT(!wp_connection_is_up(device->connection));
        }
        output_check(device);
    }
    WP_ASSERT(wp_connection_open_publishes(device->connection) == device->open_count);
}

static void bytes_give(struct device *device, const uint8_t *data, size_t size)
{
    WP_ASSERT(wp_connection_receive(device->connection, wp_slice(data, size), device->now_ms) == WP_OK);
    events_take(device);
}

static void packet_give(struct device *device, const struct wp_mqtt_packet *packet)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    WP_ASSERT(wp_mqtt_encode(packet, WP_MQTT_5, &bytes) == WP_OK);
    bytes_give(device, bytes.data, bytes.size);
    wp_buffer_free(&bytes);
}

static void connack_give(struct device *device, uint8_t window, uint8_t pages)
{
    struct wp_mqtt_packet packet = {.type = WP_MQTT_CONNACK};
    packet.properties.present = 1u << WP_MQTT_P_RECEIVE_MAXIMUM | 1u << WP_MQTT_P_MAXIMUM_PACKET_SIZE;
    packet.properties.receive_maximum = 1 + window;
    packet.properties.maximum_packet_size = 128 + 16u * pages;
    if (!device->up) {
        device->window = packet.properties.receive_maximum;
        device->packet_bytes_max = packet.properties.maximum_packet_size;
    }
    packet_give(device, &packet);
}

/* Answers one that is open on this stream. */
static void puback_give(struct device *device, uint8_t which)
{
    if (device->on_stream_count == 0) {
        return;
    }
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBACK};
    packet.ack.id = device->on_stream[which % device->on_stream_count];
    packet.ack.code = which & 0x80 ? WP_MQTT_RC_QUOTA_EXCEEDED : 0;
    packet_give(device, &packet);
}

static void publish(struct device *device, uint8_t size)
{
    static const uint8_t id[WP_UUID_SIZE] = {1};
    uint8_t body[4 + 8 * 255] = {0};
    struct wp_connection_publish publish = {.recipient = "bob",
        .lane = (Wp__Lane)(size % 3),
        .id = id,
        .body = wp_slice(body, 4 + 8u * size),
        .user = (void *)(uintptr_t)device->taken};
    if (device->taken == PUBLISHES_MAX) {
        return;
    }
    memcpy(body, &device->taken, sizeof device->taken);
    device->taken++;
    if (wp_connection_publish(device->connection, &publish) == WP_OK) {
        device->open[device->taken - 1] = true;
        device->open_count++;
    }
}

static void deliver(struct device *device, const uint8_t *body, size_t size)
{
    static const char *const topics[] = {
        "wp/v1/inbox/stat/anna", "wp/v1/receipts/delivered/bob", "wp/v1/inbox/odd", "elsewhere"};
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH};
    const char *topic = topics[size % 4];
    packet.publish.qos = 1;
    packet.publish.id = ++device->delivery == 0 ? ++device->delivery : device->delivery;
    packet.publish.topic = wp_slice(topic, strlen(topic));
    packet.publish.payload = wp_slice(body, size);
    packet_give(device, &packet);
}

/* The PUBACK of a question, or its answer, also with odd Correlation Data. */
static void answer(struct device *device, uint8_t which)
{
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBACK};
    if (which % 2 && device->ask_count > 0) {
        packet.ack.id = device->asks[which % device->ask_count];
        packet.ack.code = which & 0x80 ? WP_MQTT_RC_TOPIC_INVALID : 0;
        uint32_t last = device->ask_count - 1;
        device->asks[which % device->ask_count] = device->asks[last];
        device->ask_count = last;
    } else {
        static const uint8_t number[16] = {1};
        packet.type = WP_MQTT_PUBLISH;
        packet.publish.topic = wp_slice("wp/v1/reply/devices", 19);
        packet.properties.correlation_data = wp_slice(number, which & 0x40 ? which % 16 : 8);
        packet.properties.present = 1u << WP_MQTT_P_CORRELATION_DATA;
    }
    packet_give(device, &packet);
}

static void event_give(struct device *device, uint8_t kind, const uint8_t *data, size_t size)
{
    uint8_t first = size > 0 ? data[0] : 0;
    switch (kind % 13) {
    default:
        device->raw = true;
        bytes_give(device, data, size);
        break;
    case 2:
        connack_give(device, first, size > 1 ? data[1] : 255);
        break;
    case 3:
        puback_give(device, first);
        break;
    case 4:
        publish(device, first);
        break;
    case 5:
        deliver(device, data, size);
        break;
    case 6:
        device->now_ms += 50u * first;
        WP_ASSERT(wp_connection_tick(device->connection, device->now_ms) == WP_OK);
        events_take(device);
        break;
    case 7:
        wp_connection_lost(device->connection);
        stream_forget(device);
        WP_ASSERT(wp_connection_open(device->connection, device->now_ms) == WP_OK);
        break;
    case 8:
        (void)(first % 2 ? wp_connection_subscribe(device->connection)
                         : wp_connection_subscribe_receipts(device->connection));
        break;
    case 10:
        (void)wp_connection_ask(device->connection, "devices", first, wp_slice(data, size));
        break;
    case 11:
        (void)wp_connection_probe(device->connection, device->now_ms);
        break;
    case 12:
        answer(device, first);
        break;
    case 9:
        WP_ASSERT(wp_connection_close(device->connection) == WP_OK);
        break;
    }
    output_check(device);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct device *device = calloc(1, sizeof *device);
    struct wp_connection_config config = {.username = "alice/phone", .secret = "s", .keep_alive_s = 10};
    WP_ASSERT(device != NULL && wp_connection_create(&config, &device->connection) == WP_OK);
    device->now_ms = 1000;
    wp_arena_init(&device->arena, 1u << 20);
    WP_ASSERT(wp_connection_open(device->connection, device->now_ms) == WP_OK);
    while (size >= RECORD_HEAD) {
        size_t part = data[1] <= size - RECORD_HEAD ? data[1] : size - RECORD_HEAD;
        event_give(device, data[0], data + RECORD_HEAD, part);
        data += RECORD_HEAD + part;
        size -= RECORD_HEAD + part;
    }
    wp_connection_destroy(&device->connection);
    wp_arena_fini(&device->arena);
    free(device);
    return 0;
}
