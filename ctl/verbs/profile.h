/* The options --name, --title, --department and --phone. */
#ifndef WP_CTL_VERBS_PROFILE_H
#define WP_CTL_VERBS_PROFILE_H

#include "ctl/command.h"

/* Returns the options that were given as a new JSON object, or prints what is wrong and returns NULL. */
json_t *ctl_profile_read(const struct ctl_arguments *arguments);
/* Sends `profile` for the user of the command line, unless it is empty. Returns an exit status. */
[[nodiscard]] int ctl_profile_send(const struct ctl_arguments *arguments, json_t *profile);

/* The verbs `team name` and `team phone`. */
[[nodiscard]] int ctl_team_name(const struct ctl_arguments *arguments);
[[nodiscard]] int ctl_team_phone(const struct ctl_arguments *arguments);

#endif
