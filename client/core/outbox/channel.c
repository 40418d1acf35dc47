/* Decides whether the peer of the direct path may still be served.
 *
 * Invariants:
 *   1. A pass is as old as the question for it, so a delayed answer does not extend it.
 *   2. While connected, the device needs a fresh pass. Only without a connection does the grace period apply.
 *   3. Its RPCs take no place in core->questions, so a message never waits for them. */
#include "client/core/outbox/channel.h"

#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/shift_devices.h"
#include "client/core/state/effects.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define RENEW_MS 2000u
#define FRESH_MS 7000u /* Of the 10 s in which a lock takes effect, the rest covers a deposed leader. */
#define ASK_AGAIN_MS 5000u
#define FIRST_PASS_MS 30000u
#define ACKNOWLEDGED_BYTES_MAX ((size_t)4 << 20)

/* Fills `ret_peer`, which the caller wipes. */
static bool peer_load(
    struct wp_core *core, const char *user, const Wp__HomeDevice *device, struct wp_channel_peer *ret_peer)
{
    Wp__DeviceCertificate *certificate;
    if (!wp_device_is_present(core, device) || strcmp(user, core->identity.user) == 0 ||
        wp_schema_decode(&wp__device_certificate__descriptor, wp_binary_slice(device->certificate),
            &core->arena, (ProtobufCMessage **)&certificate) != WP_OK ||
        certificate->sign_key.len != WP_KEY_SIZE || certificate->agree_key.len != WP_KEY_SIZE) {
        return false;
    }
    snprintf(ret_peer->user, sizeof ret_peer->user, "%s", user);
    snprintf(ret_peer->device, sizeof ret_peer->device, "%s", device->device);
    memcpy(ret_peer->sign_key, certificate->sign_key.data, WP_KEY_SIZE);
    return wp_direct_keys_agree(core->keys, certificate->agree_key.data, &ret_peer->keys) == WP_OK;
}

static bool peer_find(
    struct wp_core *core, const char *user, const char *device, struct wp_channel_peer *ret_peer)
{
    Wp__HomeContact *contact;
    if (!wp_address_valid(user) || wp_contact_load(core, user, &contact) != WP_OK) {
        return false;
    }
    for (size_t i = contact->n_devices; i-- > 0;) {
        if (strcmp(contact->devices[i]->device, device) == 0 &&
            peer_load(core, user, contact->devices[i], ret_peer)) {
            return true;
        }
    }
    return false;
}

/* Returns the number of the RPC. */
static uint64_t peer_ask(struct wp_core *core, struct wp_channel_peer *peer, Wp__DirectAsk ask)
{
    struct wp_question question = {.number = ++core->question_number, .method = "direct"};
    ask.user = peer->user;
    ask.device = peer->device;
    ask.sign_key = wp_lend_bytes(peer->sign_key, WP_KEY_SIZE);
    question.payload = wp_arena_alloc(&core->arena, wp__direct_ask__get_packed_size(&ask));
    if (question.payload) {
        question.payload_size = wp__direct_ask__pack(&ask, question.payload);
        wp_effect_ask(core, &question);
    }
    return question.number;
}

unsigned wp_channel_signal(struct wp_core *core, const char *user, const char *device, struct wp_slice text)
{
    Wp__HomeContact *contact;
    if (!core->up || wp_contact_load(core, user, &contact) != WP_OK) {
        return 0;
    }
    struct wp_channel_peer peer;
    Wp__DirectFrame frame = WP__DIRECT_FRAME__INIT;
    Wp__DirectAsk ask = WP__DIRECT_ASK__INIT;
    unsigned count = 0;
    frame.body = wp_binary(text);
    for (size_t i = 0; i < contact->n_devices; i++) {
        struct wp_slice sealed;
        if ((!device || strcmp(device, contact->devices[i]->device) == 0) &&
            peer_load(core, user, contact->devices[i], &peer) &&
            wp_direct_frame_seal(&peer.keys, &frame, &core->arena, &sealed) == WP_OK &&
            sealed.size <= WP_DIRECT_SIGNAL_SIZE_MAX) {
            ask.signal = wp_binary(sealed);
            peer_ask(core, &peer, ask);
            count++;
        }
    }
    sodium_memzero(&peer, sizeof peer);
    return count;
}

static void signal_handle(struct wp_core *core, struct wp_slice payload)
{
    Wp__Signal *signal;
    Wp__DirectFrame *frame;
    struct wp_channel_peer peer;
    json_t *event = NULL; /* It also stays NULL for text that is not UTF-8. */
    if (wp_schema_decode(&wp__signal__descriptor, payload, &core->arena, (ProtobufCMessage **)&signal) ==
            WP_OK &&
        peer_find(core, signal->user, signal->device, &peer) &&
        wp_direct_frame_open(&peer.keys, wp_binary_slice(signal->frame), &core->arena, &frame) == WP_OK &&
        frame->kind == WP__DIRECT_FRAME__KIND__SIGNAL) {
        event = json_pack("{s:s, s:s, s:s, s:s, s:s%}", "event", "direct", "user", peer.user, "device",
            peer.device, "address", signal->address, "signal", frame->body.data, frame->body.len);
    }
    sodium_memzero(&peer, sizeof peer);
    if (event) {
        wp_effect_tell(core, 0, event);
    }
}

int wp_channel_open(struct wp_core *core, const char *user, const char *device)
{
    struct wp_channel *channel = &core->channel;
    WP_ASSERT(!channel->open);
    if (!peer_find(core, user, device, &channel->peer)) {
        return WP_E_NOT_FOUND;
    }
    channel->open = true;
    channel->ends_ms = core->now_ms + FIRST_PASS_MS;
    channel->counts.channels += strcmp(core->identity.user, user) < 0; /* Only one end counts it. */
    return WP_OK;
}

void wp_channel_close(struct wp_core *core)
{
    struct wp_channel_counts unreported = core->channel.counts;
    wp_buffer_free(&core->channel.acknowledged);
    sodium_memzero(&core->channel, sizeof core->channel);
    core->channel.counts = unreported;
}

bool wp_channel_renew(struct wp_core *core)
{
    struct wp_channel *channel = &core->channel;
    if (core->now_ms >= channel->ends_ms) {
        return false;
    }
    if (!core->up) {
        channel->question = channel->asked_ms = 0;
    } else if (wp_time_distance_ms(core->now_ms, channel->asked_ms) >=
               (channel->question ? ASK_AGAIN_MS : RENEW_MS)) {
        Wp__DirectAsk ask = WP__DIRECT_ASK__INIT;
        ask.channels = channel->counts.channels;
        ask.won = channel->counts.won;
        ask.lost = channel->counts.lost;
        channel->counts = (struct wp_channel_counts){0};
        channel->question = peer_ask(core, &channel->peer, ask);
        channel->asked_ms = core->now_ms;
    }
    return true;
}

static void pass_handle(struct wp_core *core, const struct wp_connection_event *event)
{
    struct wp_channel *channel = &core->channel;
    Wp__DirectPass *pass;
    channel->question = 0;
    if (event->error == WP_E_DENIED) {
        channel->ends_ms = 0;
    } else if (!event->error && channel->ends_ms != 0 &&
               wp_schema_decode(&wp__direct_pass__descriptor, event->answer.payload, &core->arena,
                   (ProtobufCMessage **)&pass) == WP_OK) {
        channel->pass_ms = channel->asked_ms;
        channel->ends_ms = channel->asked_ms + pass->grace_s * 1000ull;
    }
}

bool wp_channel_answer(struct wp_core *core, const struct wp_connection_event *event)
{
    if (wp_slice_equal(event->answer.method, wp_slice("signal", strlen("signal")))) {
        signal_handle(core, event->answer.payload);
        return true;
    }
    if (core->channel.question != 0 && event->answer.number == core->channel.question) {
        pass_handle(core, event);
        return true;
    }
    return false;
}

bool wp_channel_usable(const struct wp_core *core)
{
    const struct wp_channel *channel = &core->channel;
    return channel->pass_ms != 0 && core->now_ms < channel->ends_ms &&
           (!core->up || wp_time_distance_ms(core->now_ms, channel->pass_ms) < FRESH_MS);
}

void wp_channel_send(struct wp_core *core, const Wp__DirectFrame *frame)
{
    struct wp_slice sealed;
    WP_ASSERT(wp_channel_usable(core));
    if (wp_direct_frame_seal(&core->channel.peer.keys, frame, &core->arena, &sealed) != WP_OK) {
        return;
    }
    size_t capacity = sodium_base64_ENCODED_LEN(sealed.size, sodium_base64_VARIANT_ORIGINAL);
    char *text = wp_arena_alloc(&core->arena, capacity);
    if (text) {
        sodium_bin2base64(text, capacity, sealed.data, sealed.size, sodium_base64_VARIANT_ORIGINAL);
        wp_effect_tell_early(core, json_pack("{s:s, s:s}", "event", "direct", "frame", text));
    }
}

bool wp_channel_serves(const struct wp_core *core, const Wp__HomeMessage *message)
{
    struct wp_address to = wp_message_address(message);
    return core->channel.open && to.kind == WP_ADDRESS_USER && strcmp(to.name, core->channel.peer.user) == 0;
}

void wp_channel_reply(struct wp_core *core, Wp__DirectFrame__Kind kind, const uint8_t id[WP_UUID_SIZE])
{
    Wp__DirectFrame reply = WP__DIRECT_FRAME__INIT;
    reply.kind = kind;
    reply.id = wp_lend_bytes(id, WP_UUID_SIZE);
    wp_channel_send(core, &reply);
}

void wp_channel_acknowledge(struct wp_core *core, const Wp__HomeMessage *message)
{
    /* The cluster can forge other text under the id of a real STAT, and a colleague can use that id in a
     * thread. */
    if (wp_channel_serves(core, message) && strcmp(message->from, core->channel.peer.user) == 0 &&
        message->sealing == WP__SEALING__DEVICE && core->channel.acknowledged.size < ACKNOWLEDGED_BYTES_MAX) {
        (void)wp_buffer_append(&core->channel.acknowledged, message->id.data, WP_UUID_SIZE);
    }
}

void wp_channel_flush(struct wp_core *core)
{
    struct wp_buffer *ids = &core->channel.acknowledged;
    for (size_t at = 0; at < ids->size; at += WP_UUID_SIZE) {
        wp_channel_reply(core, WP__DIRECT_FRAME__KIND__ACKNOWLEDGED, ids->data + at);
    }
    ids->size = 0;
}
