/* How late a calendar's event can end, even if the event is invalid or unsupported. Pure. */
#ifndef WP_CTL_SCHEDULE_AGE_H
#define WP_CTL_SCHEDULE_AGE_H

#include "ctl/schedule/zone.h"

#define CTL_AGE_ENDLESS (INT64_MAX / 4)

/* Starts as all zeroes. Dates are midnights without a zone, and 0 if they are missing or unreadable. */
struct ctl_age {
    int64_t start_s, end_s, replaced_s; /* DTSTART, DTEND and RECURRENCE-ID. */
    int64_t repeated_s;                 /* The latest RDATE or UNTIL. */
    unsigned open_rules;                /* Rules without a readable UNTIL. */
    bool has_length, has_period;
    bool is_exception, has_range; /* RFC 5545 section 3.8.4.4. */
};

/* Takes each unfolded line of the event. */
void ctl_age_line_add(struct ctl_age *age, const char *line);

/* Returns a time by which the event is over, or CTL_AGE_ENDLESS. `component` is what libical could parse, or
 * NULL. Rules are followed until `now_s`, and their days are subtracted from `days_left`. */
int64_t ctl_age_end_s(const struct ctl_age *age, icalcomponent *component, int64_t now_s, int64_t *days_left);

#endif
