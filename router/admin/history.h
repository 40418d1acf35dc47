/* History, shift devices and self-service in the admin API (docs/operator/history.md). For HTTP threads. */
#ifndef WP_ROUTER_ADMIN_HISTORY_H
#define WP_ROUTER_ADMIN_HISTORY_H

#include "router/admin/admin_state.h"

/* The member `history` of a user's devices: the policies, and the person's mailbox keys. Returns a new
 * reference, or NULL unless the policy history_hours is set. */
json_t *admin_history_pack(struct wp_admin *admin, const struct wp_history_view *view);

/* Proposes the grant with the request's member `terms`. `shift_ms` is the grant's own. Returns the command's
 * result, WP_E_INVALID or an error of admin_propose. */
[[nodiscard]] int admin_grant_terms_propose(struct wp_admin *admin, const struct admin_request *request,
    const Wp__CommandGrantReplace *grant, uint64_t shift_ms);

extern const struct admin_route admin_history_routes[];

#endif
