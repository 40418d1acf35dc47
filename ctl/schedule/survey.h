/* What the first lines of a table hold. That locates a header without known headings, and selects the answers
 * that are offered for a column. Pure. */
#ifndef WP_CTL_SCHEDULE_SURVEY_H
#define WP_CTL_SCHEDULE_SURVEY_H

#include "ctl/csv/reader.h"
#include "ctl/csv/records.h"

enum ctl_content {
    CTL_CONTENT_DATE = 1,
    CTL_CONTENT_TIME = 2,
    CTL_CONTENT_HOURS = 4,
    CTL_CONTENT_WEEKDAYS = 8,
    CTL_CONTENT_TEXT = 16,
};

/* A set of the above: empty for an empty cell, and both time and text for a number such as 8. */
unsigned ctl_content_of(const char *cell);

/* Writes the set of contents of each column under the header. */
void ctl_survey_contents(
    const struct ctl_csv_line *header, const char *end, unsigned ret_contents[CTL_RECORD_CELLS_MAX]);

enum ctl_header_kind { CTL_HEADER_NONE, CTL_HEADER_ABOVE_DATES, CTL_HEADER_OF_DATES };

/* Finds a line that has dates across it, or else the widest that is directly above a row with a date. */
enum ctl_header_kind ctl_survey_header(const char *text, const char *end, struct ctl_csv_line *ret_header);

#endif
