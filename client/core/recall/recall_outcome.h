/* What became of a recalled message for each recipient (docs/developer/recall.md). An outcome is set only
 * when it is certain. Until then it is UNCONFIRMED. */
#ifndef WP_CORE_RECALL_OUTCOME_H
#define WP_CORE_RECALL_OUTCOME_H

#include "client/core/state/core.h"

/* Queues this device's answer to the recall that came from `sender` under `id`. */
void wp_recall_reply_send(struct wp_core *core, const char *sender, ProtobufCBinaryData id,
    Wp__RecallOutcome outcome, bool has_copies);
/* Takes such an answer, or an outcome that another of this user's devices has found. */
void wp_recall_reply_take(
    struct wp_core *core, const char *sender, const char *device, const Wp__Letter *reply);
/* Takes the notice `undelivered`. Returns false for any other receipt or notice. */
bool wp_recall_notice(struct wp_core *core, const struct wp_connection_receipt *receipt);
/* Sets the outcomes that have become certain, and tells this user's other devices. The caller saves
 * `message`. */
void wp_recall_judge(struct wp_core *core, const struct wp_row *row, Wp__HomeMessage *message);

#endif
