/* Reads a list of aliases from CSV (docs/operator/aliases.md). Single-threaded. */
#ifndef WP_CTL_IMPORT_ALIAS_FILE_H
#define WP_CTL_IMPORT_ALIAS_FILE_H

#include "ctl/command.h"
#include "ctl/import/columns.h"

/* Returns a new object with a row {"alias", "target", "line"} for each canonical alias, in the order of the
 * file. A target is an address in lower case, which may still lack its sigil. Problems are left in `csv`. */
json_t *ctl_alias_file_parse(struct ctl_csv *csv, struct ctl_columns *columns, const char *text, size_t size);

/* Reads and parses the file that is the verb's first word, as ctl_staff_read does. */
[[nodiscard]] int ctl_alias_file_read(
    const struct ctl_arguments *arguments, json_t **ret_rows, json_t **ret_columns);

#endif
