/* The order in which a conversation is shown.
 *
 * Messages arrive in different orders on different devices, because higher lanes overtake lower ones. By
 * arrival, a second device would show "10 units?", "Yes", "No, 4 units?". The time of writing alone fails
 * too, because clocks differ. So each message has a hybrid logical clock: its time of
 * writing, raised to a floor just above everything that its writer had in that conversation. */
#ifndef WP_CORE_SEQUENCE_H
#define WP_CORE_SEQUENCE_H

#include "client/core/state/core.h"

/* Sets the floor of a message that this user is about to send, and raises a reply's clock to its order. */
void wp_sequence_stamp(struct wp_core *core, Wp__HomeMessage *message);
/* Sets the floor of a received message from its letter, and notes a newer message that arrived first. A
 * writer cannot place a message below those that the cluster accepts later. */
void wp_sequence_receive(
    struct wp_core *core, const Wp__Letter *letter, uint64_t accepted_ms, Wp__HomeMessage *message);
/* Sorts the keys of stored messages into the order in which they are shown. */
void wp_sequence_sort(struct wp_core *core, int64_t *keys, size_t count);
/* The message to preview in place of a conversation's `last` one, or NULL. */
json_t *wp_sequence_preview(struct wp_core *core, const Wp__HomeMessage *last);

#endif
