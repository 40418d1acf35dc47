/* Fuzz target for the load generator's NATS client. An operation is incomplete without its last byte, and no
 * input makes a device answer a publish twice. */
#include "base/assert.h"
#include "bench/dialect.h"
#include "bench/nats.h"

#define PUBLISHES 3u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void parser_check(struct wp_slice input)
{
    struct wp_nats_operation operation;
    for (int size; (size = wp_nats_parse(input, &operation)) > 0;) {
        WP_ASSERT((size_t)size <= input.size);
        WP_ASSERT(operation.payload.data + operation.payload.size + 2 == input.data + size);
        WP_ASSERT(wp_nats_parse(wp_slice(input.data, (size_t)size - 1), &operation) == 0);
        input = wp_slice(input.data + size, input.size - (size_t)size);
    }
}

static void events_take(const struct wp_dialect *dialect, void *device, bool receiver, bool *answered)
{
    struct wp_connection_event event;
    while (dialect->event(device, &event)) {
        if (event.kind == WP_CONNECTION_UP && receiver) {
            dialect->subscribe(device);
        } else if (event.kind == WP_CONNECTION_UP) {
            for (unsigned i = 0; i < PUBLISHES; i++) {
                struct wp_connection_publish publish = {.recipient = "lee", .body = wp_slice("hi", 2)};
                publish.user = &answered[i];
                WP_ASSERT(dialect->publish(device, &publish) == WP_OK);
            }
        } else if (event.kind == WP_CONNECTION_PUBLISHED) {
            WP_ASSERT(!*(bool *)event.user);
            *(bool *)event.user = true;
        } else if (event.kind == WP_CONNECTION_MESSAGE) {
            dialect->acknowledge(device, event.message.packet_id);
        }
    }
}

static void device_check(const struct wp_dialect *dialect, bool receiver, struct wp_slice input)
{
    const struct wp_dialect_config config = {.connection = {.username = "kim/d"}, .receiver = receiver};
    bool answered[PUBLISHES] = {false};
    void *device = NULL;
    WP_ASSERT(dialect->create(&config, &device) == WP_OK);
    dialect->open(device, 0);
    for (size_t at = 0, step = 1; at < input.size; at += step++) {
        dialect->receive(
            device, wp_slice(input.data + at, step < input.size - at ? step : input.size - at), 0);
        events_take(dialect, device, receiver, answered);
    }
    dialect->lost(device);
    dialect->destroy(device);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    parser_check(wp_slice(data, size));
    for (int receiver = 0; receiver < 2; receiver++) {
        device_check(&wp_dialect_nats, receiver, wp_slice(data, size));
        device_check(&wp_dialect_jetstream, receiver, wp_slice(data, size));
    }
    return 0;
}
