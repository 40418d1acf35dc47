/* An unopened page below STAT follows its role to each new holder, and its team to new members.
 *
 * The new reader gets the cluster's notice, which carries the text if this device has a held key part.
 * Otherwise the text comes as a resend or as a colleague's copy, before or after the notice. Either way the
 * user sees one page, which is theirs to answer. For the former holder the page then waits for the role, and
 * can be hidden. */
#ifndef WP_CORE_FOLLOWING_H
#define WP_CORE_FOLLOWING_H

#include "client/core/state/core.h"

/* Completes a message that has come as the cluster's notice or with one, before it is stored. */
void wp_following_prepare(struct wp_core *core, const struct wp_connection_message *delivery,
    const Wp__Letter *letter, Wp__HomeMessage *message);
/* If a notice gives this user a page whose text is here already, makes that page theirs and unread. Returns
 * whether that has dealt with the notice. */
bool wp_following_absorb(struct wp_core *core, const struct wp_connection_message *delivery);
/* The new message `key` has been stored. A page's text takes the place of the notices about it, and a notice
 * about a role moves that role's unopened pages. */
void wp_following_stored(struct wp_core *core, int64_t key, const Wp__HomeMessage *message);

#endif
