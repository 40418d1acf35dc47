/* What a column of a rota can mean, and the statements of --layout, such as "Week commencing=week". Pure. */
#ifndef WP_CTL_SCHEDULE_MEANING_H
#define WP_CTL_SCHEDULE_MEANING_H

#include "ctl/schedule/hours.h"

enum ctl_meaning {
    /* These are the fields of a row, which the CSV reader also finds by their usual headings. */
    CTL_MEANS_NAME,
    CTL_MEANS_ROLE,
    CTL_MEANS_DATE,
    CTL_MEANS_START,
    CTL_MEANS_START_TIME,
    CTL_MEANS_END_DATE,
    CTL_MEANS_END,
    CTL_MEANS_END_TIME,
    CTL_MEANS_HOURS,
    /* Kinds of date. */
    CTL_MEANS_WEEK,
    CTL_MEANS_WEEK_ENDING,
    /* Kinds of end date. */
    CTL_MEANS_LAST_DAY,
    CTL_MEANS_LAST_MORNING,
    CTL_MEANS_HANDOVER_DAY,
    CTL_MEANS_CONTINUOUS_END,

    CTL_MEANS_MERGED, /* A column has this besides its meaning. */
    CTL_MEANS_WEEKDAYS,
    CTL_MEANS_SURNAME,
    CTL_MEANS_SUBSTITUTE,
    CTL_MEANS_SHIFT,
    CTL_MEANS_PEOPLE,
    CTL_MEANS_DATES,
    CTL_MEANS_IGNORE,
    /* Nobody states these. Such a column is ignored only while its cells cannot change who is on call. */
    CTL_MEANS_RIVAL,  /* Such as "Swapped with": it may name another holder. */
    CTL_MEANS_DETAIL, /* Such as "Notes" or "Phone". */
    CTL_MEANS_UNKNOWN,
};
#define CTL_FIELD_COUNT (CTL_MEANS_HOURS + 1)

struct ctl_meaning_row {
    const char *word, *says;
    unsigned contents; /* It is offered for a column with any of these (survey.h). */
};
extern const struct ctl_meaning_row ctl_meanings[CTL_MEANS_IGNORE + 1];

/* The field of which the meaning is a kind, or else the meaning itself. */
enum ctl_meaning ctl_meaning_field(enum ctl_meaning meaning);

struct ctl_statement {
    char label[CTL_KEY_SIZE]; /* A heading, "column 3", or "*". */
    enum ctl_meaning meaning;
    struct ctl_range period; /* Of a column of names. */
};

/* Reads a statement and advances `*at`. Returns false at the end, where `*at` is empty, or at a mistake. */
bool ctl_statement_next(const char **at, struct ctl_statement *ret_statement);

#endif
