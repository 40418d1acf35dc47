/* Tells the user what a restore or recovery has changed about them: that a role which they had taken is not
 * theirs, or that they are on or off duty again. The cluster cannot, because it has forgotten the change. It
 * does announce every role to its present holder. */
#ifndef WP_CORE_RESTORE_CHECK_H
#define WP_CORE_RESTORE_CHECK_H

#include "client/core/state/core.h"

/* Remembers whether a stored message gives this user a role, or ends it. */
void wp_restore_check_note(struct wp_core *core, const Wp__HomeMessage *message);
/* A new epoch has begun. Call it before any name is looked up in that epoch. */
void wp_restore_check_begin(struct wp_core *core);
/* Opens the RPC if anything is still to be checked. */
void wp_restore_check_turn(struct wp_core *core);
/* Takes the answer to an RPC. Returns false if it belongs to another module. */
bool wp_restore_check_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event);

#endif
