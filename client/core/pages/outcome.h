/* Delivery and read receipts. A recipient's state only advances: waiting, sent, delivered, read. Expired and
 * refused can follow only the first two, and a later delivery replaces them. */
#ifndef WP_CORE_OUTCOME_H
#define WP_CORE_OUTCOME_H

#include "client/core/state/core.h"

/* Takes a receipt or a notice. */
void wp_receipt_take(struct wp_core *core, const struct wp_connection_receipt *receipt);
/* Tells `from` and this user's other devices that these messages of `from` were read. */
int wp_read_marks_send(struct wp_core *core, const char *from, ProtobufCBinaryData *ids, size_t count);
/* Tells only this user's other devices, because the messages were not shown. */
int wp_skip_marks_send(struct wp_core *core, const char *from, ProtobufCBinaryData *ids, size_t count);
/* Tells only this user's devices, of placeholders and unproven texts. */
[[nodiscard]] int wp_unproven_marks_send(
    struct wp_core *core, const char *from, ProtobufCBinaryData *ids, size_t count);
/* Buffers an outcome until wp_outcomes_take, which writes each affected message once per turn. The
 * state SENT sets the warning `locked` if `error` is WP_E_LOCKED, `unreachable` if it is WP_E_UNAVAILABLE,
 * and otherwise clears both. With WP_E_RESEND it asks for an open STAT or an unread message to be resent,
 * and with WP_E_EXISTS it only adds a recipient. The `person` of an outcome for a whole role is its address.
 */
int wp_outcome_add(struct wp_core *core, struct wp_slice id, const char *person, Wp__HomeState state,
    int error, uint64_t time_ms);
void wp_outcomes_take(struct wp_core *core);
/* The state that holds for all recipients of a message whose current state is `now`. */
Wp__HomeState wp_outcome_of_all(const Wp__HomeMessage *message, Wp__HomeState now);
/* Sets one recipient's state and derives the message's state from all of them. */
[[nodiscard]] int wp_outcome_note(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message,
    const char *person, Wp__HomeState state, int error, uint64_t time_ms);
/* Applies outcomes that arrived before the copy of a message sent from another of this user's devices. */
void wp_outcomes_apply(struct wp_core *core, struct wp_slice id, int64_t key);
/* How far an outgoing message has got with one person. It is WAITING for somebody who is not a recipient. */
Wp__HomeState wp_outcome_of(const struct wp_row *row, const Wp__HomeMessage *message, const char *person);
/* Applies the COPY by which another of this user's devices reports a resend. */
void wp_message_resent(struct wp_core *core, const Wp__Letter *copy);
/* Resends to one person, once. WP_E_INVALID: it is incoming, or a direct message to someone else. */
[[nodiscard]] int wp_message_again(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const char *person, size_t *room);

#endif
