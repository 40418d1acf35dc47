/* What becomes of a stored reply that an act carries: its home delivers it, it leaves as letters, or it
 * fails. */
#ifndef WP_CORE_ACT_TEXT_H
#define WP_CORE_ACT_TEXT_H

#include "client/core/state/core.h"

/* Queues the reply for the recipients that it was given when it was written. `paged_ms` is the time of its
 * page. The caller saves the act. */
void wp_act_text_post(struct wp_core *core, Wp__HomeAct *queued, uint64_t paged_ms);
/* The home has accepted the reply. Unless it has left as letters too, this user's other devices get a copy.
 */
void wp_act_text_accept(struct wp_core *core, const Wp__HomeAct *queued, const Wp__ActReply *reply);
/* Nobody will get the reply `key`. With `page`, which the caller saves, the user is asked to send it as a new
 * page. */
void wp_act_text_refuse(struct wp_core *core, Wp__HomeMessage *page, int64_t key, const char *reason);
/* `person` has read this user's message `id`. That counts if they can have it from the page's home. */
void wp_link_read_note(struct wp_core *core, struct wp_slice id, const char *person);

#endif
