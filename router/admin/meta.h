/* Changes of the cluster's roster, for router/admin*.c only. */
#ifndef WP_ROUTER_ADMIN_META_H
#define WP_ROUTER_ADMIN_META_H

#include "router/admin/admin_state.h"
#include "router/admin/roster_change.h"
#include "router/reactor/policy.h"

/* The value of a policy as this router knows it. WP_E_NOMEM, errors of admin_task_perform. */
int admin_policy_text(struct wp_admin *admin, enum wp_policy policy, char ret_text[WP_POLICY_VALUE_SIZE]);

/* Proposes it and waits for the outcome. WP_OK: it holds. Else the refusal in ret_refusal. */
int admin_change_perform(struct wp_admin *admin, uint8_t command, const struct wp_roster_asked *asked,
    struct admin_answer *ret_refusal);

/* policy.c: this router's roster, with one reference for the caller. WP_E_NOMEM, errors of
 * admin_task_perform. */
int admin_roster_get(struct wp_admin *admin, struct wp_roster **ret_roster);

#endif
