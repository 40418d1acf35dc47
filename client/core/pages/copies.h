/* Passes stored messages on to further readers (docs/developer/threads.md, "Passing on"). Each copy is a
 * letter of its own that is not shown on this device. It carries the signed original, if there is one.
 *
 * A copy is recorded in its message, so that the user sees it and a recall follows it. */
#ifndef WP_CORE_COPIES_H
#define WP_CORE_COPIES_H

#include "client/core/history/thread.h"

/* Queues what `person` lacks of a thread, ahead of their copy of the reply `key`. If the reply forwards the
 * page to them, or `is_resend`, that is everything. */
void wp_copies_for_reply(struct wp_core *core, int64_t key, const Wp__HomeMessage *reply, const char *person,
    Wp__Lane lane, bool is_resend);
/* The same for a reply that has just been queued again after a restore. */
void wp_copies_replay(struct wp_core *core, int64_t key, const Wp__HomeMessage *reply, const char *person);
/* The cluster says that `person` has only a notice of this STAT. It is passed on with its thread, but only
 * while this device itself considers it open. */
void wp_copies_wanted(struct wp_core *core, int64_t key, Wp__HomeMessage *page, const char *person);
/* Gives the covers who were rung for this user's open STAT `key` the replies that they lack. */
void wp_copies_for_covers(struct wp_core *core, int64_t key);
/* `person` has read this user's message `id`. That names the members of a covering team, and new holders. */
void wp_copies_for_viewer(struct wp_core *core, struct wp_slice id, const char *person);
/* `person` has taken the STAT `key`. If they are the first, its sender or its addressee gives them the
 * replies that they lack. */
void wp_copies_for_taker(struct wp_core *core, int64_t key, const char *person);

/* Whether the message that a queued letter passes on is still there, and still meant for its recipient. */
bool wp_copy_stands(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Adds that message to the letter, just before it is encrypted. With `for_older`, also a text for devices
 * that do not know copies. An error fails the turn. */
int wp_copy_fill(struct wp_core *core, const Wp__HomeOutgoing *outgoing, bool for_older, Wp__Letter *letter);

/* Takes back the copies of a message that has been withdrawn. The caller saves `message`. */
void wp_copies_recall(struct wp_core *core, Wp__HomeMessage *message);
/* Repeats the recalls of its copies, because the cluster may have lost them. */
void wp_copies_recall_repeat(struct wp_core *core, const Wp__HomeMessage *message);
/* Takes back those that were sent with the reply `key`, as far as its forward is void. */
void wp_copies_recall_forward(
    struct wp_core *core, const struct wp_thread *thread, int64_t key, const Wp__HomeMessage *reply);

#endif
