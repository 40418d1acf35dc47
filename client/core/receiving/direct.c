/* Receives the frames of the direct path.
 *
 * Invariants:
 *   1. A frame that does not open leaves no trace, so it cannot suppress the routed copy.
 *   2. Messages of one lane are accepted in order. One that overtook its predecessor waits for it, but not
 * for long: the predecessor may be in a cluster that is down. */
#include "client/core/receiving/direct.h"

#include <sodium.h>
#include <stdio.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/outbox/channel.h"
#include "client/core/pages/stat.h"
#include "client/core/receiving/inbox.h"
#include "client/core/sending/outbox_pump.h"
#include "client/core/state/effects.h"

#define HELD_BYTES_MAX ((size_t)4 << 20) /* In each queue. */
#define HELD_HEAD_SIZE 12u               /* Before a packed frame: its time of arrival and its size. */
#define REPLY_QUEUE (WP_DIRECT_QUEUES - 1)

static const uint32_t hold_ms[] = {
    [WP__LANE__ROUTINE] = 30000, [WP__LANE__URGENT] = 5000, [WP__LANE__STAT] = 1000};

void wp_direct_close(struct wp_core *core)
{
    wp_channel_close(core);
    for (unsigned i = 0; i < WP_DIRECT_QUEUES; i++) {
        wp_buffer_free(&core->direct_held[i]);
    }
    for (size_t i = 0; i < core->outgoing_count; i++) {
        core->outgoing[i].direct = false;
    }
}

[[nodiscard]] static int frame_hold(struct wp_core *core, const char *text, size_t length)
{
    if (!core->channel.open) {
        return WP_E_CLOSED;
    }
    if (length / 4 * 3 > WP_DIRECT_FRAME_SIZE_MAX + 2) {
        return WP_E_TOO_LARGE;
    }
    size_t size;
    uint8_t *bytes = wp_arena_alloc(&core->arena, length + 1);
    if (!bytes || sodium_base642bin(
                      bytes, length, text, length, NULL, &size, NULL, sodium_base64_VARIANT_ORIGINAL) != 0) {
        return WP_E_MALFORMED;
    }
    Wp__DirectFrame *frame;
    int error = wp_direct_frame_open(&core->channel.peer.keys, wp_slice(bytes, size), &core->arena, &frame);
    if (error || frame->kind == WP__DIRECT_FRAME__KIND__SIGNAL) {
        return error ? error : WP_E_MALFORMED;
    }
    struct wp_buffer *queue =
        &core->direct_held[frame->kind == WP__DIRECT_FRAME__KIND__MESSAGE ? frame->lane : REPLY_QUEUE];
    size = wp__direct_frame__get_packed_size(frame);
    uint8_t *record =
        queue->size + size < HELD_BYTES_MAX ? wp_buffer_reserve(queue, HELD_HEAD_SIZE + size) : NULL;
    if (!record) {
        return WP_E_FULL;
    }
    wp_put_u64le(record, core->now_ms);
    wp_put_u32le(record + 8, (uint32_t)size);
    queue->size += HELD_HEAD_SIZE + wp__direct_frame__pack(frame, record + HELD_HEAD_SIZE);
    return WP_OK;
}

int wp_direct_request(struct wp_core *core, struct wp_request *request)
{
    const char *user = wp_json_string(request->in, "user");
    const char *device = wp_json_string(request->in, "device");
    const char *signal = wp_json_string(request->in, "signal");
    const char *frame = wp_json_string(request->in, "frame");
    const json_t *open = json_object_get(request->in, "open");
    if (frame) {
        return frame_hold(core, frame, strlen(frame));
    }
    if (signal && user && wp_address_valid(user)) {
        unsigned count = wp_channel_signal(core, user, device, wp_slice(signal, strlen(signal)));
        return json_object_set_new(request->out, "devices", json_integer(count)) ? WP_E_NOMEM : WP_OK;
    }
    if (json_is_true(open) && user && device) {
        wp_direct_close(core);
        return wp_channel_open(core, user, device);
    }
    if (json_is_false(open)) {
        wp_direct_close(core);
        return WP_OK;
    }
    return WP_REFUSE(
        request, WP_E_INVALID, "expected \"frame\", \"signal\" or \"open\"; see docs/operator/direct.md");
}

/* Returns false if the message must wait for its predecessor. */
static bool message_handle(struct wp_core *core, const Wp__DirectFrame *frame, uint64_t arrived_ms)
{
    struct wp_channel *channel = &core->channel;
    if (wp_order_arrival(core, channel->peer.user, wp_binary_slice(frame->id)) == WP_ARRIVAL_AUTHENTICATED) {
        channel->counts.lost++;
    } else {
        Wp__HomeMessage expected = WP__HOME_MESSAGE__INIT;
        expected.from = channel->peer.user;
        expected.sealing = WP__SEALING__DEVICE;
        expected.before = frame->before;
        if (wp_order_misses(core, &expected) &&
            wp_time_distance_ms(core->now_ms, arrived_ms) < hold_ms[frame->lane]) {
            return false;
        }
        if (!wp_inbox_take_direct(core, frame)) {
            return true;
        }
        channel->counts.won++;
    }
    wp_channel_reply(core, WP__DIRECT_FRAME__KIND__RECEIVED, frame->id.data);
    return true;
}

static void reply_handle(struct wp_core *core, const Wp__DirectFrame *frame)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char person[WP_NAME_SIZE_MAX + 1];
    if (wp_message_find(core, core->identity.user, wp_binary_slice(frame->id), &row, &message, person) !=
            WP_OK ||
        !wp_channel_serves(core, message)) {
        return;
    }
    if (frame->kind == WP__DIRECT_FRAME__KIND__ACKNOWLEDGED && message->lane == WP__LANE__STAT) {
        wp_stat_acknowledged(core, wp_binary_slice(frame->id), core->channel.peer.user, core->now_ms);
    } else if (frame->kind == WP__DIRECT_FRAME__KIND__RECEIVED && !message->direct && !message->recall) {
        message->direct = true;
        wp_message_change(core, &row, message, wp_slice(NULL, 0));
    }
}

static void queue_drain(struct wp_core *core, struct wp_buffer *queue)
{
    size_t done = 0;
    while (done < queue->size && !core->failed) {
        const uint8_t *record = queue->data + done;
        struct wp_slice packed = wp_slice(record + HELD_HEAD_SIZE, wp_get_u32le(record + 8));
        Wp__DirectFrame *frame;
        wp_arena_reset(&core->arena);
        if (wp_schema_decode(
                &wp__direct_frame__descriptor, packed, &core->arena, (ProtobufCMessage **)&frame) == WP_OK) {
            if (frame->kind != WP__DIRECT_FRAME__KIND__MESSAGE) {
                reply_handle(core, frame);
            } else if (!message_handle(core, frame, wp_get_u64le(record))) {
                break;
            }
        }
        done += HELD_HEAD_SIZE + packed.size;
    }
    if (done > 0) {
        wp_buffer_consume(queue, done);
    }
}

void wp_direct_turn(struct wp_core *core)
{
    if (!core->channel.open || core->failed) {
        return;
    }
    wp_arena_reset(&core->arena);
    if (!wp_channel_renew(core)) {
        wp_direct_close(core);
        wp_effect_tell(core, 0, json_pack("{s:s, s:b}", "event", "direct", "open", false));
    } else if (wp_channel_usable(core)) {
        for (unsigned i = WP_DIRECT_QUEUES; i-- > 0;) {
            queue_drain(core, &core->direct_held[i]);
        }
        wp_channel_flush(core);
        wp_outbox_pump_direct(core);
    }
}
