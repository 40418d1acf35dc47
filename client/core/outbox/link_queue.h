/* The queue of this user's messages that are to be linked to their pages, or whose links are to be taken
 * back (docs/developer/threads.md, "Links"). sending/link_pump.h empties it.
 *
 * Invariant: a message is in the queue exactly while its HomeLink.state is QUEUED or RECALLING. The queue is
 * stored as a list (history/lists.h), and core->links.queue has the same entries, sorted by key. */
#ifndef WP_CORE_LINK_QUEUE_H
#define WP_CORE_LINK_QUEUE_H

#include "client/core/state/core.h"

[[nodiscard]] int wp_link_queue_load(struct wp_core *core);
void wp_link_queue_free(struct wp_core *core);

/* Queues the new message `key`, if it stands on the screen of a page for which the cluster may keep a list.
 */
void wp_link_queue_add(struct wp_core *core, int64_t key);
/* Queues the link of message `key` or its recall again, because the cluster may have lost it. Does nothing
 * for a message that has no link, or is older than a day. */
void wp_link_queue_repeat(struct wp_core *core, int64_t key);
/* The same for all of this user's messages on the page `key`, which has come again under a new ID. */
void wp_link_queue_repeat_page(struct wp_core *core, int64_t key);
/* This user's message is being recalled. The caller saves it. */
void wp_link_queue_recall(struct wp_core *core, int64_t key, Wp__HomeMessage *message);
/* The caller has given the message its final HomeLink.state, or the message is gone. */
void wp_link_queue_remove(struct wp_core *core, struct wp_queued_link *entry);

/* `person` has read this user's message `id`. It counts if they can have it from its link. */
void wp_link_read_note(struct wp_core *core, struct wp_slice id, const char *person);

#endif
