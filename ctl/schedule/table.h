/* A rota as a table with one shift in each row, or as a grid with a column for each role, shift, person or
 * day (docs/operator/rota-import.md). */
#ifndef WP_CTL_SCHEDULE_TABLE_H
#define WP_CTL_SCHEDULE_TABLE_H

#include "ctl/schedule/schedule.h"

/* Adds the shifts of CSV text, as ctl_csv_parse takes it. */
void ctl_rota_table_parse(struct ctl_schedule *schedule, const char *text, size_t size);

#endif
