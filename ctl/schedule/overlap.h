/* Rows of a table that compete for the same time. Pure. */
#ifndef WP_CTL_SCHEDULE_OVERLAP_H
#define WP_CTL_SCHEDULE_OVERLAP_H

#include "ctl/schedule/row.h"

/* Asks about rows that only seem to be about the same time and role. Reorders the rows. */
void ctl_overlaps_check(const struct ctl_layout *layout, const struct ctl_rota_rows *rows);

#endif
