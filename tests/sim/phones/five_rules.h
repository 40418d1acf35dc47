/* Judges the statuses and lists of one page, at rest, by the five rules. */
#ifndef WP_SIM_PHONES_FIVE_RULES_H
#define WP_SIM_PHONES_FIVE_RULES_H

#include "tests/sim/phones/views.h"

/* `deadlines_passed` covers the deadlines of STATs and urgent pages, but not that of a hand-over. */
void sim_five_rules_judge(const struct sim_views *views, bool deadlines_passed);

#endif
