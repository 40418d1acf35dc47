/* Who is told that a person has signed out of their last device, or has come back. Below feature level 6,
 * nobody is. For apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_MEMBERSHIP_SIGN_OUT_H
#define WP_ROUTER_STATE_MEMBERSHIP_SIGN_OUT_H

#include "router/state/machine_inner.h"

/* Follows the end of a shift device, and does nothing unless the person is now signed out. */
[[nodiscard]] int wp_sign_out_report(struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* Precedes an enrolment, and does nothing unless the person is still signed out. */
[[nodiscard]] int wp_sign_in_report(struct wp_machine *machine, const struct wp_mailbox *mailbox);
/* For a report that another shard has passed on. */
[[nodiscard]] int wp_unattended_role_handle(struct wp_machine *machine, const Wp__UnattendedRole *signal);

#endif
