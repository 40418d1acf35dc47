/* What an incoming message has to do with a role. Each function completes `message` before it is stored. */
#ifndef WP_CORE_ROLE_MESSAGES_H
#define WP_CORE_ROLE_MESSAGES_H

#include "client/core/state/core.h"

/* Takes the writer's word that this answers a message to a role, if this user sent that message and the
 * writer is known to be among its people. A holder's reply then moves to the role's conversation. A cover's
 * stays in the cover's own, because an answer in the role's would go to the holder. */
void wp_role_reply_take(struct wp_core *core, Wp__RoleReply *reply, Wp__HomeMessage *message);

/* Sets message->service if the cluster itself says something about a role. */
void wp_role_service_take(
    struct wp_core *core, const struct wp_connection_service *said, Wp__HomeMessage *message);
/* The same for a notice that an integration's pages have reached nobody, which comes without their text. */
void wp_unreached_service_take(
    struct wp_core *core, const struct wp_connection_message *delivery, Wp__HomeMessage *message);
/* Notes in a page that came with a notice whether it has reached nobody. A correction that has missed only
 * the person who acted on the earlier text is shown as for that person, who is the one to call. */
void wp_unreached_take(struct wp_core *core, const struct wp_connection_cover *cover, Wp__HomeMessage *page);
/* If a notice says that a page below STAT has reached nobody, and this device already shows that page, marks
 * it so and makes it unread. Returns whether that has dealt with the notice. */
bool wp_unreached_mark(struct wp_core *core, const struct wp_connection_message *delivery);
/* Whether it only confirms the change of holder that the user has just asked for on this device. Only the
 * first notice about that role can. */
bool wp_role_service_confirms(struct wp_core *core, const Wp__HomeMessage *message);
/* Sends the event `role` if the stored message says that a role has come or gone. */
void wp_role_service_tell(struct wp_core *core, const Wp__HomeMessage *message);
/* Whether it says that a role has ended, and a newer notice that it is this user's has overtaken it. A
 * mailbox may still hold such notices from below feature level 4, which used different lanes. */
bool wp_role_service_superseded(struct wp_core *core, const Wp__HomeMessage *message);

#endif
