/* Held key parts on the sending device (docs/developer/device.md, "Held key parts"): it fetches a message's
 * plan and the keys of its people, and encrypts the content key for them. A message waits only briefly for
 * either, and then leaves with the parts that can be made. */
#ifndef WP_CORE_HELD_PARTS_H
#define WP_CORE_HELD_PARTS_H

#include "client/core/state/core.h"
#include "proto/crypto/held.h"
#include "proto/plan.h"

#define WP_HELD_WAIT_MS 500U /* wp_plan_walk.wait_ms */

/* Whether the letter gets held key parts: it is a STAT or urgent page that may go to a cover, or is for a
 * role. */
bool wp_held_parts_wanted(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Asks for what such a letter needs. Returns false while it should wait, and then sets core->plan_due_ms. */
bool wp_held_parts_ready(struct wp_core *core, struct wp_outgoing *entry);
/* The same for any address. The caller sets `address`, `lane`, `since_ms` and `began_ms`. */
bool wp_held_parts_walk(struct wp_core *core, struct wp_plan_walk *walk);
/* Whether a part can be made for some device of this user, or for their mailbox key. */
bool wp_held_parts_reach(struct wp_core *core, const char *user);

/* The part for the contact's mailbox key, in the arena. NULL: it has none, or the turn has failed. */
Wp__KeyPart *wp_mailbox_part_make(struct wp_core *core, struct wp_held_sealer *sealer,
    const Wp__HomeContact *contact, const uint8_t key[WP_CONTENT_KEY_SIZE]);
/* Sets sealed->held for these people. Moves those who have got a part to the front, and returns their number.
 */
size_t wp_held_parts_make(struct wp_core *core, const char **people, size_t count,
    struct wp_held_sealer *sealer, const uint8_t key[WP_CONTENT_KEY_SIZE], Wp__Sealed *sealed);
/* Sets sealed->held for the message's plan, and notes their people in the message. An error fails the turn.
 */
[[nodiscard]] int wp_held_parts_add(struct wp_core *core, const Wp__HomeOutgoing *outgoing,
    struct wp_held_sealer *sealer, const uint8_t key[WP_CONTENT_KEY_SIZE], Wp__Sealed *sealed);

/* Times the answer to any RPC. Takes it and closes the RPC, or returns false if that belongs to another
 * module. */
bool wp_held_parts_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event);

#endif
