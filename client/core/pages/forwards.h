/* What a forward changes about its page: who is to deal with it, and whether its sender can rely on that.
 *
 * A forward is a reply that names newcomers. Every device of the thread's people gets it, so they all agree.
 */
#ifndef WP_CORE_FORWARDS_H
#define WP_CORE_FORWARDS_H

#include "client/core/state/core.h"

/* Whether a forward of the page to the person stands. */
bool wp_page_was_forwarded_to(const Wp__HomeMessage *page, const char *person);
/* A reply has been stored with its page. Does nothing unless it is a forward, a Can't, or this user's Take.
 */
void wp_forward_take(struct wp_core *core, int64_t page, const Wp__HomeMessage *reply);
/* Whether the letter would forward to its recipient a page that has been recalled, cancelled or replaced. */
bool wp_forward_is_outdated(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* The cluster has accepted a letter. If that forwards a page to its recipient, the copies have gone before
 * it, and the cluster is now asked to wait for that person. */
void wp_forward_accepted(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* The forward `key` was recalled, or this user's has failed. */
void wp_forward_undo(struct wp_core *core, int64_t key, Wp__HomeMessage *reply);
/* This user has read a message. If it forwarded a page to them, the page's sender is told. */
void wp_forward_read(struct wp_core *core, const Wp__HomeMessage *reply);
/* `person` has read this user's message `id`. */
void wp_forward_confirm(struct wp_core *core, struct wp_slice id, const char *person);

#endif
