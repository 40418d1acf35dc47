/* Automatic passing on for messages that are not linked: release 0.4.0 or earlier wrote them, their page has
 * no list, or the cluster has refused the link. A linked message needs none of this
 * (docs/developer/threads.md, "Passing on").
 *
 * A message leaves only from a STAT that is recent and that nobody has answered, as far as this device knows,
 * or to the first who answers. So the cluster cannot ask for old messages. */
#ifndef WP_CORE_UNLINKED_COPIES_H
#define WP_CORE_UNLINKED_COPIES_H

#include "client/core/state/core.h"

/* Gives the covers who were rung for this user's open STAT `key` the replies that they lack. */
void wp_unlinked_copies_for_covers(struct wp_core *core, int64_t key);
/* `person` has read this user's message `id`. That names the members of a covering team, and new holders. */
void wp_unlinked_copies_for_viewer(struct wp_core *core, struct wp_slice id, const char *person);
/* `person` has taken the STAT `key`. If they are the first, its sender or its addressee gives them the
 * replies that they lack. */
void wp_unlinked_copies_for_taker(struct wp_core *core, int64_t key, const char *person);
/* Some messages of the page `key` have turned out not to be linked. Its covers and its taker get them. */
void wp_unlinked_copies_update(struct wp_core *core, int64_t key);

#endif
