/* Acknowledgements that go from device to device, for a STAT that was sent before a restore or recovery.
 *
 * The cluster may have forgotten the STAT, or lost its notice to the sender. The letter waits in the sender's
 * mailbox, so it also reaches a sender who is offline. Release 0.3.0 takes it for a read receipt. */
#ifndef WP_CORE_ACK_LETTER_H
#define WP_CORE_ACK_LETTER_H

#include "client/core/core.h"

/* Queues the letter, if this device has acknowledged the text of a person's STAT of an earlier epoch. */
void wp_ack_letter_send(struct wp_core *core, const Wp__HomeMessage *message);
/* Whether the letter of `person` acknowledges a STAT of this user that they were given. The notice is about
 * the letter's first id, and borrows `person`. */
bool wp_ack_letter_read(
    struct wp_core *core, const char *person, const Wp__Letter *letter, Wp__HomeNotice *ret_notice);

#endif
