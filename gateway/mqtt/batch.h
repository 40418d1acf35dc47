/* Batches of receipts on their last hop (docs/developer/protocol.md, "Receipts in batches").
 *
 * Each receipt is an open position of its own, and one PUBACK closes exactly those that its PUBLISH held. A
 * new leader may cut its batches differently, so a batch is reduced to what this connection has not had yet.
 */
#ifndef WP_GATEWAY_BATCH_H
#define WP_GATEWAY_BATCH_H

#include "gateway/mqtt/session.h"
#include "proto/receipt_batch.h"

/* Whether a CONNECT asks for batches, and its client can take the largest. */
static inline bool wp_session_batches_asked(
    const struct wp_session *session, const struct wp_mqtt_properties *properties)
{
    bool asked = false;
    for (uint32_t i = 0; i < properties->user_count && !asked; i++) {
        asked = wp_slice_equal(properties->user[i].name, wp_text_slice(WP_RECEIPT_BATCH_PROPERTY)) &&
                wp_slice_equal(properties->user[i].value, wp_text_slice(WP_RECEIPT_BATCH_VALUE));
    }
    return asked && session->packet_bytes_max >= WP_RECEIPT_BATCH_BYTES_MAX;
}

/* wp_session_deliver_admit for a Deliver with `batch`. *ret_new has the receipts that are new here; it
 * borrows from `deliver` and `arena`. Also fails with WP_E_MALFORMED. */
[[nodiscard]] int wp_session_batch_admit(struct wp_session *session, uint64_t now_ms,
    const Wp__Deliver *deliver, bool resumed, struct wp_arena *arena, Wp__Deliver *ret_new);

/* Appends the PUBLISH of what was admitted. WP_OK, WP_E_CLOSED or WP_E_NOMEM. */
[[nodiscard]] int wp_session_deliver_batch(
    struct wp_session *session, struct wp_session_turn *turn, const Wp__Deliver *deliver);

#endif
