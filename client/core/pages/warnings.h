/* Stores the cluster's notices `unopened` and `returned` in their page, together with the evidence against
 * them. status/homeless/warnings.h decides which of them hold.
 *
 * A warning about a follow-up or forward belongs to that message's event in the page's log, so a recall
 * removes it. A dismissed warning stays stored, because a notice may be repeated. */
#ifndef WP_CORE_WARNINGS_H
#define WP_CORE_WARNINGS_H

#include "client/core/state/core.h"

/* Takes a notice about the stored message `key`. Does nothing unless the notice is a warning. */
void wp_warning_take(struct wp_core *core, int64_t key, const Wp__HomeNotice *notice);
/* `person` has read this user's message `id`, which may be a follow-up. */
void wp_warning_read_note(struct wp_core *core, struct wp_slice id, const char *person);
/* This user's follow-up `key` brings in the role's new holder, who is then the person to call. */
void wp_warning_successor_note(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *follow_up, const char *holder);
/* Dismisses all of a page's warnings. Returns whether it has any; the caller then saves the page. */
bool wp_warnings_dismiss(Wp__HomeMessage *page);

#endif
