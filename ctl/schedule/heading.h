/* The headings that are understood without --layout. Do not extend the lists: ask instead. Pure. */
#ifndef WP_CTL_SCHEDULE_HEADING_H
#define WP_CTL_SCHEDULE_HEADING_H

#include "ctl/schedule/layout.h"

#define CTL_PART_CODES CTL_PART_WORDS " am pm d n ld"
#define CTL_NEUTRAL_WORDS CTL_DUTY_WORDS " name person doctor"
#define CTL_JOB_WORDS                                                                                        \
    "consultant registrar physician resident attending fellow surgeon nurse clinician employee assignee "    \
    "who "                                                                                                   \
    "arzt mitarbeiter"

/* Gives the unknown columns the meanings of their headings. `person` is the place of a usual heading for the
 * holder, or beyond the columns. Unless `seeks_names`, no column becomes one of names. */
void ctl_headings_read(struct ctl_layout *layout, unsigned person, bool seeks_names);

/* Whether the text has the words of `subject`, and besides only those of a shift. */
bool ctl_heading_is_about(const struct ctl_schedule *schedule, const char *heading, const char *subject);
/* Whether the text names a part of the day; whether it names the role. */
bool ctl_heading_names_part(const struct ctl_schedule *schedule, const char *text);
bool ctl_heading_names_role(const struct ctl_layout *layout, const char *text);

#endif
