/* A router's batch of receipts becomes one PUBLISH. The payload is checked, and copied only if it is reduced.
 */
#include "gateway/mqtt/batch.h"

#include <string.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/metric.h"
#include "gateway/mqtt/session_internal.h"

struct batch {
    uint32_t count;
    uint64_t sequences[WP_RECEIPT_BATCH_MAX];
    struct wp_slice packed[WP_RECEIPT_BATCH_MAX];
};

[[nodiscard]] static int batch_read(const Wp__Deliver *deliver, struct batch *batch)
{
    struct wp_slice rest = wp_slice(deliver->envelope.data, deliver->envelope.len);
    uint64_t last = 0;
    for (batch->count = 0; rest.size > 0; batch->count++) {
        const uint8_t *start = rest.data;
        struct wp_batched_receipt receipt;
        if (batch->count == WP_RECEIPT_BATCH_MAX || wp_receipt_batch_next(&rest, &receipt) != 1 ||
            receipt.sequence <= last) {
            return WP_E_MALFORMED;
        }
        batch->sequences[batch->count] = last = receipt.sequence;
        batch->packed[batch->count] = wp_slice(start, (size_t)(rest.data - start));
    }
    return batch->count > 0 && last == deliver->sequence ? WP_OK : WP_E_MALFORMED;
}

/* Removes the receipts that are open or were acknowledged lately. Returns whether there were any. */
static bool batch_reduce(struct batch *batch, struct wp_positions *positions, uint64_t now_ms, bool resumed)
{
    uint32_t count = batch->count;
    batch->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t sequence = batch->sequences[i];
        if (!(resumed && wp_positions_acknowledged_again(positions, WP__LANE__RECEIPT, sequence, now_ms)) &&
            !wp_positions_is_open(positions, WP__LANE__RECEIPT, sequence)) {
            batch->sequences[batch->count] = sequence;
            batch->packed[batch->count++] = batch->packed[i];
        }
    }
    return batch->count < count;
}

/* Replaces the payload of `deliver` by the receipts of `batch` from `first` on. */
[[nodiscard]] static int payload_reduce(
    Wp__Deliver *deliver, const struct batch *batch, uint32_t first, struct wp_arena *arena)
{
    WP_ASSERT(first < batch->count);
    uint8_t *bytes = wp_arena_alloc(arena, deliver->envelope.len);
    if (!bytes) {
        return WP_E_NOMEM;
    }
    deliver->envelope = (ProtobufCBinaryData){0, bytes};
    for (uint32_t i = first; i < batch->count; i++) {
        memcpy(bytes + deliver->envelope.len, batch->packed[i].data, batch->packed[i].size);
        deliver->envelope.len += batch->packed[i].size;
    }
    return WP_OK;
}

int wp_session_batch_admit(struct wp_session *session, uint64_t now_ms, const Wp__Deliver *deliver,
    bool resumed, struct wp_arena *arena, Wp__Deliver *ret_new)
{
    struct batch batch;
    if (session->state != WP_SESSION_LIVE && session->state != WP_SESSION_ATTACHING) {
        return WP_E_CLOSED;
    }
    if (!session->receipt_batches || deliver->lane != WP__LANE__RECEIPT || batch_read(deliver, &batch)) {
        return WP_E_MALFORMED;
    }
    bool reduced = batch_reduce(&batch, &session->positions, now_ms, resumed);
    if (batch.count == 0) {
        return WP_E_EXISTS;
    }
    Wp__Deliver new = *deliver;
    new.sequence = batch.sequences[batch.count - 1];
    uint32_t first = WP_BUG_IS(PUBACK_COVERS_UNSENT) && batch.count > 1;
    int error = reduced || first ? payload_reduce(&new, &batch, first, arena) : WP_OK;
    error = error ? error : wp_positions_open_batch(&session->positions, batch.sequences, batch.count);
    if (!error) {
        *ret_new = new;
    }
    return error;
}

int wp_session_deliver_batch(
    struct wp_session *session, struct wp_session_turn *turn, const Wp__Deliver *deliver)
{
    if (session->state != WP_SESSION_LIVE) {
        return WP_E_CLOSED;
    }
    const struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.dup = deliver->dup,
            .qos = 1,
            .topic = wp_text_slice(WP_RECEIPT_BATCH_TOPIC),
            .id = wp_position_packet_id(WP__LANE__RECEIPT, deliver->sequence),
            .payload = wp_slice(deliver->envelope.data, deliver->envelope.len)}};
    wp_session_send(session, turn, &packet);
    if (session->state == WP_SESSION_CLOSED) {
        return WP_E_NOMEM;
    }
    wp_metric_add(WP_M_GATEWAY_DELIVERIES, 1);
    return WP_OK;
}
