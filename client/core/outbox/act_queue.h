/* The acts that this user has done, and that their pages' homes have not confirmed (docs/developer/pages.md).
 * sending/act_pump.h sends them.
 *
 * Each page stores its own acts in order (HomeMessage.acts), so that two patients never wait for each other.
 * Invariant: a page with acts is in the list WP_LIST_QUEUED_ACTS, and has an entry in core->acts. */
#ifndef WP_CORE_ACT_QUEUE_H
#define WP_CORE_ACT_QUEUE_H

#include "client/core/state/core.h"

#define WP_PAGE_ACTS_MAX 128U /* Of one page. */

[[nodiscard]] int wp_act_queue_load(struct wp_core *core);
void wp_act_queue_free(struct wp_core *core);
/* Moves queued texts that are dated ahead of the cluster's time, which must be known, to the present. */
void wp_act_queue_redate(struct wp_core *core);
/* Keeps the list and core->acts in step with the page's acts. */
void wp_act_queue_update(struct wp_core *core, int64_t key, const Wp__HomeMessage *page);

/* Queues an act on the page `key`, which the caller saves. `act` has the kind, the manner, what a forward
 * needs, and the ID of any text. The rest is added here. Returns the queued act, or NULL after a failure. */
Wp__HomeAct *wp_act_queue_add(struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__Act act);
/* The same for an act without a text. */
Wp__HomeAct *wp_act_queue_kind(struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__Act__Kind kind);
/* The caller saves the page. */
void wp_act_queue_remove(struct wp_core *core, int64_t key, Wp__HomeMessage *page, const Wp__HomeAct *queued);
/* Another text has replaced the page's, so no queued Take, Can't or Done is about it. Their texts still go.
 * The caller saves the page. */
void wp_act_queue_answers_drop(struct wp_core *core, int64_t key, Wp__HomeMessage *page);

/* This user's reply `key` is being recalled. Has its home take it back, if that may have it. The caller saves
 * the reply. */
void wp_act_recall_queue(struct wp_core *core, int64_t key, Wp__HomeMessage *text);

/* How an act says that its person has opened the reply, or the marker of its recall. */
uint32_t wp_act_seen_tag(const Wp__HomeMessage *reply);
/* Notes such a tag for the user's later acts. The caller saves the page. */
void wp_act_text_seen(struct wp_core *core, Wp__HomeMessage *page, uint32_t tag);
/* This user has opened a reply. Tells its page's home, if there is one. */
void wp_act_opening_queue(struct wp_core *core, const Wp__HomeMessage *reply);
/* Whether the reply `key` waits in an act, and nothing of it has left this device. */
bool wp_act_text_is_unsent(struct wp_core *core, int64_t key, const Wp__HomeMessage *reply);
/* The user has sent a refused reply as a new page, or has withdrawn it. The caller saves `text`. */
void wp_refused_text_end(struct wp_core *core, Wp__HomeMessage *text);

#endif
