/* The options that narrow a list, and times as operators type them. A function that reads options returns
 * CTL_OK, or CTL_USAGE and prints why. */
#ifndef WP_CTL_ACCESS_FILTER_H
#define WP_CTL_ACCESS_FILTER_H

#include "ctl/command.h"

/* --since and --until in Unix milliseconds, both inclusive; 0 if absent. A date alone in --until means
 * the end of that day with `includes_day`, and otherwise its start. */
[[nodiscard]] int ctl_period_read(const struct ctl_arguments *arguments, bool includes_day,
    json_int_t *ret_since_ms, json_int_t *ret_until_ms);
/* --limit, from 1 to 1,000; `otherwise` if absent. */
[[nodiscard]] int ctl_limit_read(
    const struct ctl_arguments *arguments, unsigned otherwise, unsigned *ret_limit);

/* A date or time of ISO 8601 in Unix milliseconds; without an offset it is in UTC. 0 for anything else. */
json_int_t ctl_time_parse_ms(const char *text);
/* The same, but without an offset it is on the local clock. A time of day alone, such as 19:00, is on the
 * date of `start_ms` or, with `later`, the first after `start_ms`. Returns NULL, or why it is refused. */
const char *ctl_local_time_parse(const char *text, json_int_t start_ms, bool later, json_int_t *ret_ms);

#define CTL_LOCAL_TIME_SIZE 48
/* Such as "2026-03-01 19:00 CET". */
const char *ctl_local_time_format(json_int_t time_ms, char room[CTL_LOCAL_TIME_SIZE]);

#endif
