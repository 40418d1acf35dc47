/* Stores an incoming message. The same one can come several times and in several forms: as the cluster's
 * notice about it, unreadable, not verified, from a colleague who passes it on, and from its sender. The user
 * sees one message, in the best form that has come. */
#ifndef WP_CORE_MERGE_H
#define WP_CORE_MERGE_H

#include "client/core/state/core.h"

/* Adds the message with its photo, or puts it in the place of a lesser form. `photo` is used if it has
 * one. WP_E_EXISTS: it adds nothing; *ret_key is set all the same. */
[[nodiscard]] int wp_message_store(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeState state,
    struct wp_slice text, const Wp__Photo *photo, int64_t *ret_key);
/* The text of a STAT has been stored under `key`. It takes over from the cluster's notices about it, which
 * are deleted. A copy keeps their facts, and an unproven one leaves a notice that the user has answered. */
void wp_notices_replace(struct wp_core *core, int64_t key);
/* Returns true if a notice is not to be stored, because the text has been passed on to this device before,
 * or its role or team is this user's again. That text then rings in its place. A notice that is to be
 * stored replaces the placeholder of its STAT. */
bool wp_notice_absorb(struct wp_core *core, const Wp__HomeMessage *notice);
/* Records and applies a notice's facts in the copy that takes its place. The caller saves the copy. */
void wp_announcement_keep(struct wp_core *core, Wp__HomeMessage *copy, char *addressed, uint64_t written_ms);
/* Gives an unproven copy the addressee and time that the cluster has announced, if it has. */
void wp_announcement_apply(Wp__HomeMessage *copy);

#endif
