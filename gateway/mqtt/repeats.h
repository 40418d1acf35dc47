/* Decides whether an MQTT 3.1.1 PUBLISH repeats one from an earlier connection. The refusal of a first
 * attempt closes the connection; that of a repeat is acknowledged. One instance per connection. Pure. */
#ifndef WP_GATEWAY_REPEATS_H
#define WP_GATEWAY_REPEATS_H

#include <stdint.h>

#include "proto/mqtt/mqtt.h"
#include "proto/schema.h"
#include "proto/uuid.h"

/* The attempt from which a client that looks like a restarted one-shot sender counts as repeating. */
#define WP_REPEAT_ATTEMPTS 4U

struct wp_repeats;

struct wp_attempt {
    uint64_t fingerprint;
    uint32_t number; /* 1 unless an earlier attempt is known. */
    bool repeat;
    int earlier_error;        /* Why the earlier attempt was refused; WP_OK if none is known. */
    uint8_t id[WP_UUID_SIZE]; /* Of the earlier attempt. */
};

/* `client_id` is a hash of the Client Identifier, 0 if that is empty. Returns WP_OK, WP_E_NOMEM, or
 * WP_E_NOT_FOUND for a person, whose refusals are not recorded. free() the result. */
[[nodiscard]] int wp_repeats_create(
    const Wp__AttachReply *reply, const char *device, uint64_t client_id, struct wp_repeats **ret_repeats);

/* `ids_used` counts the packets with an identifier on this connection, including this one. Each remembered
 * refusal matches one PUBLISH. */
struct wp_attempt wp_repeats_match(
    struct wp_repeats *repeats, const struct wp_mqtt_packet *packet, uint64_t ids_used);

#endif
