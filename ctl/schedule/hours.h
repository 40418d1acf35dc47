/* The hours of a shift that has only a date: "08:00-20:00" in its text, or a name such as "Night". Pure. */
#ifndef WP_CTL_SCHEDULE_HOURS_H
#define WP_CTL_SCHEDULE_HOURS_H

#include "ctl/schedule/moment.h"
#include "ctl/schedule/words.h"

#define CTL_NAMED_HOURS_MAX 16U
#define CTL_HOURS_AMBIGUOUS "the hours are ambiguous; write them like 09:00-17:00 or 9am-5pm"
#define CTL_SHIFTS_EXAMPLE "--shifts 'Day 08:00-20:00, Night 20:00-08:00'"

struct ctl_named_hours {
    unsigned count;
    char names[CTL_NAMED_HOURS_MAX][CTL_KEY_SIZE];
    struct ctl_range ranges[CTL_NAMED_HOURS_MAX];
};

/* Reads the value of --shifts, which may be NULL. Returns false if it is invalid or ambiguous. */
bool ctl_hours_define(const char *text, struct ctl_named_hours *ret_named);

/* Finds the hours in the text, or else those of the name that has most of its words. A text with a person's
 * name comes with its other words in `labels`, and 555-1234 in it is a telephone number. */
bool ctl_hours_find(
    const struct ctl_named_hours *named, const char *text, const char *labels, struct ctl_range *ret_range);

/* From the start to the next time that the clock shows the end. 23:59 means midnight. */
int64_t ctl_hours_length_s(const struct ctl_range *range);

/* Whether a time without am or pm may mean the afternoon. `is_24_hour`: other times of the rota show that. */
bool ctl_hours_ambiguous(const struct ctl_range *range, bool is_24_hour);

#endif
