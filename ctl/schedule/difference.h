/* What an import changes in a role's schedule. Pure. */
#ifndef WP_CTL_SCHEDULE_DIFFERENCE_H
#define WP_CTL_SCHEDULE_DIFFERENCE_H

#include <jansson.h>

/* `request` is the body of POST /v1/roles/R/shifts, and `old` the role's shifts. Returns a new object, or
 * NULL, with three arrays of intervals ("from_ms", "until_ms") between `since_ms` and the end of the window:
 *
 * - "changes": the holder was "before" and will be "after"; either may be null.
 * - "gaps": there will be no shift.
 * - "overlaps": "user" will hold the role, although "other" has a shift too.
 *
 * Unless `only` is NULL, it compares the shifts of that user alone. */
json_t *ctl_schedule_difference(
    const json_t *old, const json_t *request, json_int_t since_ms, const char *only);

/* Adds to a request with the shifts of `owner` those of everybody else in its window. */
void ctl_schedule_keep_others(const json_t *old, json_t *request, const char *owner);

/* Orders the shifts of a request that have begun by their true starts, as far as `uncut` has those shifts. */
void ctl_schedule_order_begun(json_t *request, const json_t *uncut);

#endif
