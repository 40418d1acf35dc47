/* Headings may be in any language, but every rota has dates. */
#include "ctl/schedule/survey.h"

#include <string.h>

#include "ctl/schedule/hours.h"

#define SAMPLE_ROWS 500U
#define ROW_DATES_MAX 3U /* Such as first day, last day and last change. A line with more is a header. */

unsigned ctl_content_of(const char *cell)
{
    struct ctl_range range;
    if (!cell[0] || ctl_words_vacant(cell)) {
        return 0;
    }
    if (ctl_moment_parse(cell, &range.start)) {
        if (range.start.orders && range.start.date_s[CTL_YMD] >= 0) {
            return CTL_CONTENT_DATE;
        }
        return CTL_CONTENT_TIME | (cell[strspn(cell, "0123456789")] ? 0 : CTL_CONTENT_TEXT);
    }
    if (ctl_period_parse(cell, &range)) {
        return range.start.has_time ? CTL_CONTENT_HOURS : CTL_CONTENT_WEEKDAYS;
    }
    return CTL_CONTENT_TEXT;
}

void ctl_survey_contents(
    const struct ctl_csv_line *header, const char *end, unsigned ret_contents[CTL_RECORD_CELLS_MAX])
{
    struct ctl_records records;
    const struct ctl_record *record;
    memset(ret_contents, 0, CTL_RECORD_CELLS_MAX * sizeof ret_contents[0]);
    ctl_records_open(&records, header->end, end, 0, header->delimiter, false);
    for (unsigned rows = 0; rows < SAMPLE_ROWS && (record = ctl_records_next(&records)); rows++) {
        for (unsigned i = 0; i < record->end && i < CTL_RECORD_CELLS_MAX; i++) {
            ret_contents[i] |= ctl_content_of(record->cells[i]);
        }
    }
    ctl_records_close(&records);
}

struct candidate {
    struct ctl_csv_line line;
    unsigned width, dates;
};

static struct candidate candidate_of(struct ctl_csv_line line)
{
    struct candidate candidate = {.line = line};
    struct ctl_records records;
    ctl_records_open(&records, line.start, line.end, 0, line.delimiter, false);
    const struct ctl_record *record = ctl_records_next(&records);
    for (unsigned i = 0; record && i < record->end && i < CTL_RECORD_CELLS_MAX; i++) {
        unsigned content = ctl_content_of(record->cells[i]);
        candidate.dates += content == CTL_CONTENT_DATE;
        candidate.width = content ? i + 1 : candidate.width;
    }
    ctl_records_close(&records);
    return candidate;
}

enum ctl_header_kind ctl_survey_header(const char *text, const char *end, struct ctl_csv_line *ret_header)
{
    struct candidate best = {.width = 1};
    for (const char *delimiter = CTL_CSV_DELIMITERS; *delimiter; delimiter++) {
        struct ctl_csv_line line = {.end = text, .delimiter = *delimiter};
        struct candidate above = {0};
        while (ctl_csv_line_next(&line, end)) {
            struct candidate here = candidate_of(line);
            if (here.dates > ROW_DATES_MAX) {
                *ret_header = line;
                return CTL_HEADER_OF_DATES;
            }
            if (here.dates > 0 && above.dates == 0 && above.width > best.width) {
                best = above;
            }
            if (here.dates > 0 && above.dates > 0 && best.width >= above.width) {
                break; /* The rows have begun, and none of them may be taken for a title. */
            }
            if (here.dates == 0 && above.dates > 1 && above.width > best.width) {
                best = above;
            }
            if (here.width > 1 || here.dates > 0) {
                above = here;
            }
        }
    }
    if (!best.line.start) {
        return CTL_HEADER_NONE;
    }
    *ret_header = best.line;
    return CTL_HEADER_ABOVE_DATES;
}
