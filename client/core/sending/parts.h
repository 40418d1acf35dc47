/* The parts of a letter to a team (docs/developer/device.md, "Large teams"). A small team has one part.
 *
 * Several parts are published together, so any of them may be accepted or refused. The cluster recognises a
 * repeated part by the name at which it ends. Therefore:
 *   1. The end of a part is stored before the part is published.
 *   2. A stored part may be split, but is never merged with another. The merged part would be taken for a
 *      repeat, and its first members would be skipped.
 *   3. HomeOutgoing.after advances only over accepted parts. */
#ifndef WP_CORE_PARTS_H
#define WP_CORE_PARTS_H

#include "client/core/sending/seal.h"
#include "client/core/state/core.h"

/* Finds the first range that is neither accepted nor open. Its names are borrowed from `outgoing`. */
bool wp_part_next(
    const struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing, struct wp_range *ret_range);
/* Adds the part for `recipients` to `outgoing`, which the caller saves. Encrypts it unless an earlier try has
 * done so, and marks it as open. Returns NULL after a failure. */
struct wp_part *wp_part_open(struct wp_core *core, struct wp_outgoing *entry, Wp__HomeOutgoing *outgoing,
    const Wp__Letter *letter, const struct wp_recipients *recipients);
/* Whether a further part exists and may join those that are open. */
bool wp_parts_more(const struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing);

/* The open part that was published with `user`, or NULL. */
struct wp_part *wp_outgoing_part_find(const struct wp_outgoing *entry, const void *user);
/* Notes that the open `part` was accepted. Returns true if all are; otherwise the caller saves `outgoing`. */
bool wp_part_accept(struct wp_part *part, Wp__HomeOutgoing *outgoing);
void wp_part_refuse(struct wp_outgoing *entry, struct wp_part *part, int error, struct wp_slice reason);

/* Whether the part for `person` has been accepted. With NULL: whether any part has. */
bool wp_parts_reached(const Wp__HomeOutgoing *outgoing, const char *person);
/* No answer to an open part will come. */
void wp_parts_abandon(struct wp_outgoing *entry);

#endif
