#include "ctl/schedule/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "proto/role.h"

/* An older entry is ignored. Otherwise one wrong year in next month's rota would erase this month's. */
#define RECENT_S (31 * CTL_DAY_S)

void ctl_schedule_hours_check(struct ctl_schedule *schedule, struct ctl_range *hours, bool is_24_hour)
{
    bool is_early =
        hours->size && hours->start.time_s < 4 * 3600 && ctl_hours_length_s(hours) <= CTL_DAY_S / 2;
    if (ctl_hours_ambiguous(hours, is_24_hour)) {
        ctl_csv_problem(&schedule->remarks, CTL_HOURS_AMBIGUOUS);
    } else if (is_early && schedule->handover_s < 0) {
        ctl_csv_problem(&schedule->remarks, "a night that starts at or after midnight may end its date (give "
                                            "--handover 08:00) or begin it (give --handover 00:00)");
    } else if (is_early && hours->start.time_s < schedule->handover_s) {
        hours->start.time_s += CTL_DAY_S;
    }
}

void ctl_schedule_cover(struct ctl_schedule *schedule, int64_t from_s, int64_t until_s)
{
    if (schedule->is_aside || until_s < schedule->from_s - RECENT_S) {
        return;
    }
    schedule->first_s = !schedule->covers || from_s < schedule->first_s ? from_s : schedule->first_s;
    schedule->last_s = !schedule->covers || until_s > schedule->last_s ? until_s : schedule->last_s;
    schedule->covers = true;
}

void ctl_schedule_add(
    struct ctl_schedule *schedule, int64_t from_s, int64_t until_s, const char *person, const char *attendee)
{
    WP_ASSERT(from_s < until_s);
    ctl_schedule_cover(schedule, from_s, until_s);
    if (until_s <= schedule->from_s || (schedule->until_s && from_s >= schedule->until_s)) {
        return;
    }
    const char *problem = wp_profile_text_problem(person);
    struct ctl_range hours; /* Beside the name. They may be on a 12-hour clock, and the clocks may change. */
    if (problem) {
        ctl_csv_problem(&schedule->remarks, "the name %s", problem);
    } else if (ctl_hours_find(&schedule->hours, person, "", &hours) && !ctl_words_absent(person) &&
               (llabs(until_s - from_s - ctl_hours_length_s(&hours)) + 3600) % (CTL_DAY_S / 2) > 7200) {
        ctl_csv_problem(&schedule->remarks, "the hours in \"%s\" are not those of the entry", person);
    } else if (schedule->count == WP_ROLE_SHIFTS_MAX) {
        if (!schedule->remarks.problems) {
            ctl_csv_problem(&schedule->remarks,
                "there are more than %u shifts; import a shorter time with --until", WP_ROLE_SHIFTS_MAX);
        }
    } else if (WP_ARRAY_RESERVE(schedule->shifts, schedule->count, schedule->capacity, 64)) {
        ctl_csv_problem(&schedule->remarks, "out of memory");
    } else {
        struct ctl_shift *shift = &schedule->shifts[schedule->count++];
        *shift = (struct ctl_shift){.from_s = from_s, .until_s = until_s, .line = schedule->remarks.line};
        shift->start_s = from_s;
        shift->is_all_day = until_s - from_s >= CTL_DAY_S - 3600;
        shift->is_night = shift->is_all_day && ctl_words_any(person, CTL_NIGHT_WORDS " late evening");
        (void)snprintf(shift->person, sizeof shift->person, "%s", person);
        (void)snprintf(
            shift->attendee, sizeof shift->attendee, "%s", wp_profile_text_problem(attendee) ? "" : attendee);
    }
}

/* Of shifts that start together, the shorter one holds, then one that is not of a series, and then the one
 * further down. */
static int shift_compare(const void *a, const void *b)
{
    const struct ctl_shift *x = a;
    const struct ctl_shift *y = b;
    int64_t difference = x->from_s != y->from_s     ? x->from_s - y->from_s
                         : x->until_s != y->until_s ? y->until_s - x->until_s
                         : x->recurs != y->recurs   ? y->recurs - x->recurs
                                                    : (int64_t)x->line - y->line;
    return (difference > 0) - (difference < 0);
}

static void interval_cut(const struct ctl_schedule *schedule, int64_t *from_s, int64_t *until_s)
{
    *from_s = *from_s < schedule->from_s ? schedule->from_s : *from_s;
    *until_s = schedule->until_s && *until_s > schedule->until_s ? schedule->until_s : *until_s;
}

void ctl_schedule_end(struct ctl_schedule *schedule)
{
    char from[CTL_ZONE_TEXT_SIZE];
    char until[CTL_ZONE_TEXT_SIZE];
    struct ctl_csv *remarks = &schedule->remarks;
    remarks->line = 0;
    ctl_zone_format(&schedule->zone, schedule->from_s, from);
    ctl_zone_format(&schedule->zone, schedule->until_s, until);
    if (schedule->until_s && schedule->last_s > schedule->until_s) {
        ctl_csv_warning(remarks, "leaving out what follows %s; --until changes that", until);
    }
    if (schedule->count > 0) {
        qsort(schedule->shifts, schedule->count, sizeof *schedule->shifts, shift_compare);
    } else if (!remarks->problems && !(schedule->owner && schedule->is_calendar)) {
        ctl_csv_problem(remarks, "the rota is empty: it has no shift to import after %s", from);
    }
    for (uint32_t i = 0; i < schedule->count; i++) {
        interval_cut(schedule, &schedule->shifts[i].from_s, &schedule->shifts[i].until_s);
    }
    interval_cut(schedule, &schedule->first_s, &schedule->last_s);
}

void ctl_schedule_check(struct ctl_schedule *schedule)
{
    const struct ctl_shift *other = NULL; /* The all-day shift that ends last so far. */
    for (uint32_t i = 0; i < schedule->count && !schedule->remarks.problems; i++) {
        const struct ctl_shift *shift = &schedule->shifts[i];
        schedule->remarks.line = shift->line;
        if (shift->is_night && schedule->hours.count > 0) {
            ctl_csv_problem(&schedule->remarks, "this night lasts all day; name it as in --shifts");
        } else if (shift->is_all_day && other && other->is_night != shift->is_night &&
                   other->until_s > shift->from_s + 7200 && strcmp(shift->person, other->person) != 0) {
            ctl_csv_problem(&schedule->remarks,
                "this shift and that on line %u both last all day; give their hours like " CTL_SHIFTS_EXAMPLE,
                other->line);
        }
        other = shift->is_all_day && (!other || shift->until_s > other->until_s) ? shift : other;
    }
}

int ctl_schedule_free(struct ctl_schedule *schedule, const char *name)
{
    json_decref(schedule->users_by_name);
    schedule->users_by_name = NULL;
    free(schedule->shifts);
    schedule->shifts = NULL;
    schedule->count = schedule->capacity = 0;
    return ctl_csv_finish(&schedule->remarks, name);
}
