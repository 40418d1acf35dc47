/* What follows a change of the policies history_hours and shift_hours. */
#ifndef WP_CTL_VERBS_HISTORY_H
#define WP_CTL_VERBS_HISTORY_H

#include "ctl/command.h"

/* Does nothing for any other policy. Says what the new value costs, and gives people their mailbox keys if
 * the authority is at hand. Returns an exit status. */
[[nodiscard]] int ctl_history_policy_follow(
    const struct ctl_arguments *arguments, const char *policy, const char *value);

#endif
