/* A staff list: CSV with the columns user, name, title, department, phone, teams, team phone, ring call and
 * ring text, of which only `user` is required (docs/reference/staff-list.md). */
#ifndef WP_CTL_IMPORT_STAFF_H
#define WP_CTL_IMPORT_STAFF_H

#include "ctl/command.h"
#include "ctl/import/columns.h"

/* Parses UTF-8 text whose lines end with LF. Returns a new array with one object for each person:
 *   "user", "line"  the username, and the first line that has it
 *   "teams"         by team name, true or, if the name was made from other text, that text
 *   "team_phones"   if there are any, an array of {"team", "phone", "line"}
 *   "call", "text"  the ring targets that the person has; null if the rows disagree
 * and each profile field whose cell is not empty. It must not be used if `csv` has problems. */
json_t *ctl_staff_parse(struct ctl_csv *csv, struct ctl_columns *columns, const char *text, size_t size);

/* Reads and parses the file that is the verb's first word, with --layout, --encoding and --literal. Returns
 * an exit status, and prints the warnings and problems. The results are new references. `ret_columns`, which
 * may be NULL, gets those of ctl_columns_describe. */
[[nodiscard]] int ctl_staff_read(
    const struct ctl_arguments *arguments, json_t **ret_people, json_t **ret_columns);

#endif
