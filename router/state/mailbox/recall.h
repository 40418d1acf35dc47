/* Takes messages out of mailboxes for their sender, and knows which of them no device can have had
 * (docs/developer/recall.md). It belongs to the state machine's thread, and does nothing below feature
 * level 3. */
#ifndef WP_ROUTER_STATE_MAILBOX_RECALL_H
#define WP_ROUTER_STATE_MAILBOX_RECALL_H

#include "router/state/machine.h"

struct wp_mailbox;
struct wp_row;

/* Whether this is the header of a recall. */
static inline bool wp_header_recalls(uint32_t level, const Wp__Header *header)
{
    size_t size = header->recalls.len;
    return size > 0 && level >= 3 && header->lane != WP__LANE__STAT && size % WP_UUID_SIZE == 0 &&
           size <= (size_t)WP_RECALLS_MAX * WP_UUID_SIZE;
}

/* These three are for apply, and return WP_OK or WP_E_NOMEM. */

/* Queues a recall as wp_mailbox_queue does, and takes back what it names. */
[[nodiscard]] int wp_recall_queue(struct wp_machine *machine, struct wp_mailbox *mailbox,
    const Wp__Header *header, struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope);
/* A message could not be queued. If it is a recall, what it names is removed all the same. */
[[nodiscard]] int wp_recall_refused(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__Header *header);
/* Removes a message and its notices from a mailbox. With `spare_text`, the message itself is left for the
 * recall that follows. */
[[nodiscard]] int wp_recall_rows_remove(struct wp_machine *machine, struct wp_mailbox *mailbox,
    const char *sender, const uint8_t *id, Wp__Lane lane, bool spare_text);

/* These two are for the leader, and change no replicated state. */

/* Call it when a message is sent to a gateway, before the next apply. */
void wp_machine_expose(struct wp_machine *machine, uint64_t mailbox, Wp__Lane lane, uint64_t sequence);
/* Lists the messages that the last entry took back, and that never left a router. The caller leads in `term`.
 * `cursor` begins at 0. Returns false at the end; the result is borrowed until the next apply. */
bool wp_machine_undelivered_next(
    const struct wp_machine *machine, uint64_t term, size_t *cursor, Wp__Undelivered *ret_message);
/* Removes the text of an act that was queued with receipts (wp_notice_link). */
[[nodiscard]] int wp_recall_texts_remove(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *writer, const uint8_t *id);

#endif
