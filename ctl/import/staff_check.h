/* Finds the mistakes in a staff list that show only beside what the cluster has. */
#ifndef WP_CTL_IMPORT_STAFF_CHECK_H
#define WP_CTL_IMPORT_STAFF_CHECK_H

#include "ctl/csv/reader.h"

/* `people` is from ctl_staff_parse; `users` and `teams` are the cluster's, by name. Adds problems and
 * warnings to `csv`. Drops telephone numbers that a spreadsheet has damaged, and gives a team that is written
 * as free text the name of the team that it means. */
void ctl_staff_check(struct ctl_csv *csv, json_t *people, json_t *users, json_t *teams);

/* Whether a row of a staff list seems to be another person than the enrolled user `present`, which is a row
 * of `user list` or NULL. If so, it prints that the row is skipped. */
bool ctl_staff_warn_taken(const json_t *person, const json_t *present);

#endif
