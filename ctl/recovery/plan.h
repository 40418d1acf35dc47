/* Prints the report of router/recovery/report.c for people. */
#ifndef WP_CTL_RECOVERY_PLAN_H
#define WP_CTL_RECOVERY_PLAN_H

#include "ctl/recovery/host.h"

void ctl_plan_print(const json_t *plan, bool restore);
/* What was done, and the next commands. */
void ctl_plan_result_print(const json_t *report, bool restore, const struct ctl_host *host);
/* The number of routers with this outcome; `found` may be NULL. */
unsigned ctl_plan_routers(const json_t *plan, const char *outcome, const char *found);

#endif
