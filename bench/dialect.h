/* How a device of the load speaks: as Wardpost's devices do, or plain MQTT, which any broker understands. A
 * device is sans-I/O in both; calls, events and errors are those of client/connection.h. */
#ifndef WP_BENCH_DIALECT_H
#define WP_BENCH_DIALECT_H

#include "client/mqtt/connection.h"

struct wp_dialect_config {
    struct wp_connection_config connection;
    bool receiver;                /* its session outlives its connections */
    const char *team;             /* whose messages it gets as well; NULL; borrowed for the call */
    bool mqtt5;                   /* plain MQTT: version 5 instead of 3.1.1 */
    const char *login, *password; /* plain MQTT: what it shows; NULL: nothing; borrowed for its life */
};

struct wp_dialect {
    int (*create)(const struct wp_dialect_config *config, void **ret_device);
    void (*destroy)(void *device); /* NULL is nothing */
    int (*open)(void *device, uint64_t now_ms);
    void (*lost)(void *device);
    int (*receive)(void *device, struct wp_slice bytes, uint64_t now_ms);
    bool (*event)(void *device, struct wp_connection_event *ret_event);
    struct wp_buffer *(*output)(void *device);
    int (*tick)(void *device, uint64_t now_ms);
    int (*subscribe)(void *device);
    int (*publish)(void *device, const struct wp_connection_publish *publish);
    int (*acknowledge)(void *device, uint16_t packet_id);
    int (*close)(void *device);
};

extern const struct wp_dialect wp_dialect_wardpost;
/* QoS 1 to topics "bench/USER". What is unanswered when a connection is lost is not sent again: for healthy
 * brokers. */
extern const struct wp_dialect wp_dialect_mqtt;
/* Core NATS, on the subjects "bench.USER". The PONG that follows a publish counts as its acknowledgement. */
extern const struct wp_dialect wp_dialect_nats;
/* JetStream, with a durable push consumer for each receiver. The stream BENCH on "bench.*" must exist. */
extern const struct wp_dialect wp_dialect_jetstream;

#endif
