/* Reads a rota from a file or a URL. A URL is a secret: no part of it is ever printed. */
#ifndef WP_CTL_SCHEDULE_SOURCE_H
#define WP_CTL_SCHEDULE_SOURCE_H

#include "ctl/schedule/schedule.h"

struct ctl_source {
    const char *location;   /* A path or a URL. */
    const char *name;       /* What messages call it. */
    const char *encoding;   /* NULL: detect it. */
    const char *ca_file;    /* NULL: the system's authorities. */
    const char *user_agent; /* NULL: this program's name. */
};

bool ctl_source_is_url(const char *location);

/* Fills the schedule and ends it. An exit status other than CTL_OK, with its reason printed, means that the
 * source could not be read. What is wrong with its content is in the schedule's remarks. */
[[nodiscard]] int ctl_source_read(const struct ctl_source *source, struct ctl_schedule *schedule);

#endif
