/* Why: questions go beside messages: they are not repeated by the machine, and their answers are PUBLISHes of
 * their own.
 *
 * Invariant: ask_count slots have a method, and count in the gateway's Receive Maximum like publishes. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/mqtt/connection_internal.h"

void wp_asks_reset(struct wp_connection *connection)
{
    memset(connection->asks, 0, sizeof connection->asks);
    connection->ask_count = 0;
}

bool wp_asks_acknowledge(struct wp_connection *connection, const struct wp_mqtt_packet *puback,
    struct wp_connection_event *event, bool *ret_refused)
{
    unsigned slot = (unsigned)puback->ack.id - ASK_ID_FIRST;
    *ret_refused = false;
    if (puback->ack.id < ASK_ID_FIRST || slot >= ASK_SLOTS || connection->asks[slot].method[0] == '\0') {
        return false;
    }
    struct open_ask *ask = &connection->asks[slot];
    wp_incoming_outcome(puback, puback->ack.code, event);
    if (event->error) {
        char *method = wp_arena_alloc(&connection->arena, sizeof ask->method);
        event->kind = WP_CONNECTION_ANSWER;
        event->answer.number = ask->number;
        if (method) {
            memcpy(method, ask->method, sizeof ask->method);
            event->answer.method = wp_slice(method, strlen(method));
        }
        *ret_refused = true;
    }
    memset(ask, 0, sizeof *ask);
    connection->ask_count--;
    return true;
}

static struct open_ask *ask_free_find(struct wp_connection *connection)
{
    for (unsigned i = 0; i < ASK_SLOTS; i++) {
        if (connection->asks[i].method[0] == '\0') {
            return &connection->asks[i];
        }
    }
    return NULL;
}

int wp_connection_ask(
    struct wp_connection *connection, const char *method, uint64_t number, struct wp_slice question)
{
    if (!connection->up) {
        return WP_E_UNAVAILABLE;
    }
    size_t method_size = strlen(method);
    if (method_size == 0 || method_size > METHOD_SIZE_MAX || strpbrk(method, "/+#")) {
        return WP_E_INVALID;
    }
    struct open_ask *ask = ask_free_find(connection);
    if (!ask || connection->stream_count + connection->ask_count >= connection->gateway_window) {
        return WP_E_FULL;
    }
    char topic[TOPIC_SIZE_MAX];
    uint8_t correlation[8];
    int topic_size = snprintf(topic, sizeof topic, "wp/v1/rpc/%s", method);
    wp_put_u64le(correlation, number);
    struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH};
    packet.publish.qos = 1;
    packet.publish.topic = wp_slice(topic, (size_t)topic_size);
    packet.publish.id = (uint16_t)(ASK_ID_FIRST + (ask - connection->asks));
    packet.publish.payload = question;
    packet.properties.present = 1u << WP_MQTT_P_CORRELATION_DATA;
    packet.properties.correlation_data = wp_slice(correlation, sizeof correlation);
    if (wp_mqtt_encoded_size(&packet, WP_MQTT_5) > connection->gateway_packet_max) {
        return WP_E_BODY_TOO_LARGE;
    }
    int error = wp_mqtt_encode(&packet, WP_MQTT_5, &connection->output);
    if (error) {
        return error;
    }
    memcpy(ask->method, method, method_size + 1);
    ask->number = number;
    connection->ask_count++;
    return WP_OK;
}
