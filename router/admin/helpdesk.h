/* What the helpdesk role may do only if `management.helpdesk_powers` allows it. Wipes are decided in wipe.c,
 * and the reports of syncs in directory.c. */
#ifndef WP_ROUTER_ADMIN_HELPDESK_H
#define WP_ROUTER_ADMIN_HELPDESK_H

#include "router/admin/admin_state.h"

/* Whether the caller has the helpdesk role, and this power has not been given to it. */
static inline bool admin_helpdesk_lacks(const struct admin_request *request, bool power)
{
    return request->http->role == WP_OPERATOR_HELPDESK && !power;
}

/* `action` completes "the help desk may not", and `power` is the word of the setting that allows it. */
struct admin_answer admin_helpdesk_refusal(const char *action, const char *power);

/* Checks a change below /v1/users/U, and may wait for the leader of the user's shard. If the change must not
 * be made, it returns false and a refusal. */
bool admin_helpdesk_admit(
    struct wp_admin *admin, const struct admin_request *request, struct admin_answer *ret_refusal);

#endif
