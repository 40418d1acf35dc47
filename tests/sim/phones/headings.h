/* The checks of corrections that stay on their page, and of crossed texts. */
#ifndef WP_SIM_PHONES_HEADINGS_H
#define WP_SIM_PHONES_HEADINGS_H

#include "tests/sim/phones/views.h"

/* Judges one page at rest. */
void sim_headings_judge(const struct sim_views *views, bool deadlines_passed);

#endif
