/* The text of one file of the archive, as docs/operator/report-archive.md describes it. Pure. */
#ifndef WP_PROTO_REPORT_DAY_FILE_H
#define WP_PROTO_REPORT_DAY_FILE_H

#include "base/buffer.h"
#include "proto/report/stat_set.h"

/* Appends the text. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_day_file_format(const struct wp_stat_set *set, struct wp_buffer *out);

/* Adds the file's records and periods to `set`: all of them, or none after an error. Other line ends and
 * encodings (base/input.h) are accepted. WP_E_CORRUPT, or an error of wp_stat_set_add. */
[[nodiscard]] int wp_day_file_parse(struct wp_slice bytes, struct wp_stat_set *set);

#endif
