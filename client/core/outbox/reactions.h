/* Gives, removes and receives a thumbs-up. It travels as a quiet letter of its own kind, so it wakes no
 * phone, and counts as no message. */
#ifndef WP_CORE_REACTIONS_H
#define WP_CORE_REACTIONS_H

#include "client/core/state/core.h"

/* Stores this user's reaction, and queues it for the message's writer, its team or list of people, and the
 * user's other devices. WP_E_FULL: the send queue or the message has no room. */
[[nodiscard]] int wp_reaction_send(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, bool is_removed);
/* Stores a reaction that provably came from `person`. One to a message that this device lacks is dropped. */
void wp_reaction_take(struct wp_core *core, const char *person, const Wp__Reaction *reaction);

#endif
