/* MQTT 3.1.1 can refuse a PUBLISH only by closing the connection. A client with a queue then sends the same
 * message forever, and nothing behind it arrives. Acknowledging at once would be no better, because a
 * one-shot sender would take its message for accepted. So the first attempt closes the connection, and only a
 * repeat is acknowledged and dropped. The repeat may reach another gateway, so the sender's shard stores a
 * keyed hash of each refused publish (router/state/commands/refusals.h).
 *
 * DUP marks a repeat, but not every client sets it. Without it, the evidence is the same content from the
 * same Client Identifier, which a one-shot sender that is run again also has. That sender numbers its packets
 * from 1, whereas a running client keeps or continues its earlier numbers. */
#include "gateway/mqtt/repeats.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/names.h"
#include "proto/frame.h"

#define RENUMBERING_MAX 256U /* How far a client's packet identifier may advance between attempts. */

struct refusal {
    uint64_t fingerprint;
    uint32_t attempts;
    uint16_t packet_id;
    bool dropped;
    int error;
    uint8_t id[WP_UUID_SIZE];
};

struct wp_repeats {
    uint8_t key[crypto_shorthash_KEYBYTES];
    uint64_t device;
    uint64_t client_id;
    bool repeating; /* The client has repeated a refused publish on this connection. */
    size_t count;
    struct refusal refusals[];
};

int wp_repeats_create(
    const Wp__AttachReply *reply, const char *device, uint64_t client_id, struct wp_repeats **ret_repeats)
{
    if (reply->fingerprint_key.len != crypto_shorthash_KEYBYTES) {
        return WP_E_NOT_FOUND;
    }
    struct wp_repeats *repeats = calloc(1, sizeof *repeats + reply->n_refused * sizeof repeats->refusals[0]);
    if (!repeats) {
        return WP_E_NOMEM;
    }
    memcpy(repeats->key, reply->fingerprint_key.data, sizeof repeats->key);
    repeats->device = wp_names_hash(wp_slice(device, strlen(device)));
    repeats->client_id = client_id;
    for (size_t i = 0; i < reply->n_refused; i++) {
        const Wp__RefusedPublish *told = reply->refused[i];
        if (told->id.len == WP_UUID_SIZE && reply->time_ms < told->time_ms + WP_REFUSAL_MEMORY_MS) {
            struct refusal *refusal = &repeats->refusals[repeats->count++];
            *refusal = (struct refusal){told->fingerprint, told->attempts, (uint16_t)told->packet_id,
                told->dropped, told->error, {0}};
            memcpy(refusal->id, told->id.data, WP_UUID_SIZE);
        }
    }
    *ret_repeats = repeats;
    return WP_OK;
}

static uint64_t fingerprint_of(const struct wp_repeats *repeats, const struct wp_mqtt_packet *packet)
{
    enum { DEVICE, CLIENT_ID, TOPIC, PAYLOAD, PARTS };
    uint8_t parts[PARTS][crypto_shorthash_BYTES];
    uint8_t hash[crypto_shorthash_BYTES];
    wp_put_u64le(parts[DEVICE], repeats->device);
    wp_put_u64le(parts[CLIENT_ID], repeats->client_id);
    wp_put_u64le(parts[TOPIC], wp_names_hash(packet->publish.topic));
    wp_put_u64le(parts[PAYLOAD], wp_names_hash(packet->publish.payload));
    crypto_shorthash(hash, (const uint8_t *)parts, sizeof parts, repeats->key);
    return wp_get_u64le(hash);
}

/* Prefers the same packet identifier. A dropped publish comes again only if its PUBACK was lost. */
static struct refusal *refusal_find(
    struct wp_repeats *repeats, uint64_t fingerprint, const struct wp_mqtt_packet *packet)
{
    struct refusal *found = NULL;
    for (size_t i = 0; i < repeats->count; i++) {
        struct refusal *refusal = &repeats->refusals[i];
        bool same_id = refusal->packet_id == packet->publish.id;
        if (refusal->fingerprint == fingerprint && (!refusal->dropped || (same_id && packet->publish.dup)) &&
            (same_id || !found)) {
            found = refusal;
        }
    }
    return found;
}

struct wp_attempt wp_repeats_match(
    struct wp_repeats *repeats, const struct wp_mqtt_packet *packet, uint64_t ids_used)
{
    struct wp_attempt attempt = {
        .fingerprint = fingerprint_of(repeats, packet), .number = 1, .repeat = packet->publish.dup};
    struct refusal *earlier = refusal_find(repeats, attempt.fingerprint, packet);
    if (!earlier) {
        return attempt;
    }
    attempt.number = earlier->attempts + 1;
    attempt.earlier_error = earlier->error;
    memcpy(attempt.id, earlier->id, WP_UUID_SIZE);
    bool continued = packet->publish.id > ids_used &&
                     (uint16_t)(packet->publish.id - earlier->packet_id) < RENUMBERING_MAX;
    bool insists = repeats->client_id != 0 && attempt.number >= WP_REPEAT_ATTEMPTS;
    attempt.repeat = attempt.repeat || repeats->repeating || continued || insists;
    repeats->repeating = attempt.repeat;
    *earlier = repeats->refusals[--repeats->count];
    return attempt;
}
