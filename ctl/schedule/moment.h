/* Dates and times of day as people and spreadsheets write them in a cell. Pure. */
#ifndef WP_CTL_SCHEDULE_MOMENT_H
#define WP_CTL_SCHEDULE_MOMENT_H

#include <stddef.h>
#include <stdint.h>

/* What may join the ends of a range: a hyphen in three forms, a figure, en or em dash, or a minus sign. */
#define CTL_DASHES "-", "\u2010", "\u2011", "\u2012", "\u2013", "\u2014", "\u2212"

/* The order of day, month and year in a date such as 03/04/27. */
enum ctl_date_order { CTL_DMY, CTL_MDY, CTL_YMD, CTL_DATE_ORDERS };
#define CTL_ANY_ORDER ((1U << CTL_DATE_ORDERS) - 1)

/* What the spelling of a time shows: 9:30 nothing, 9:30 pm, 09:30, or a spreadsheet's 0.3958. */
enum ctl_clock { CTL_CLOCK_UNKNOWN, CTL_CLOCK_12, CTL_CLOCK_24, CTL_CLOCK_SERIAL };

struct ctl_moment {
    unsigned orders;                 /* A bit for each order in which the date exists; 0: there is no date. */
    int64_t date_s[CTL_DATE_ORDERS]; /* Its local midnight in each of them. */
    bool has_time, has_minutes, has_offset;
    enum ctl_clock clock;
    int time_s; /* Up to 24 hours. */
    int offset_s;
};

struct ctl_range {
    struct ctl_moment start, end;
    size_t at, size;   /* Its place in a text. */
    unsigned weekdays; /* A bit for each weekday on which it starts; 0: every day. */
    int extra_days;    /* By which it is longer than its times show. */
};

/* Reads a date, a time, both or nothing. A weekday must be the date's. Returns false for anything else. */
bool ctl_moment_parse(const char *text, struct ctl_moment *ret_moment);

/* Finds two times such as "20:00 - 08:00" or "9am to 5pm" anywhere in the text. */
bool ctl_range_find(const char *text, struct ctl_range *ret_range);

/* Reads a weekday and advances `*at`, or returns -1. Thursday, that of 1970-01-01, is 0. */
[[nodiscard]] int ctl_weekday_read(const char **at);

/* Whether the text is the weekday of the moment's date. */
bool ctl_moment_is_on(const struct ctl_moment *moment, const char *text);

#endif
