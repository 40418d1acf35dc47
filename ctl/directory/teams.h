/* Decides which team each group of the staff directory is, and who joins and leaves. It only reads. */
#ifndef WP_CTL_DIRECTORY_TEAMS_H
#define WP_CTL_DIRECTORY_TEAMS_H

#include "ctl/directory/plan.h"

/* Call it after ctl_people_plan. Returns an exit status. */
[[nodiscard]] int ctl_teams_plan(struct ctl_plan *plan);

#endif
