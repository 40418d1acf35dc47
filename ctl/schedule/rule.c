/* libical parses a rule, but its iterator is not used. In version 3.0 it chooses the wrong weeks for some
 * rules with INTERVAL and BYDAY, and searches for seconds, beyond any UNTIL, for a date that never comes.
 * Here each day is tested by itself. */
#include "ctl/schedule/rule.h"

#include <time.h>

#include "base/assert.h"

#define PERIOD_DAYS_MAX 366
#define HAS(rule, part) ((rule)->part[0] != ICAL_RECURRENCE_ARRAY_MAX)
#define HAS_SEVERAL(rule, part) (HAS(rule, part) && (rule)->part[1] != ICAL_RECURRENCE_ARRAY_MAX)
/* Whether the list has either of two numbers, such as the same day counted from the start and from the end.
 */
#define LISTS(rule, part, a, b) is_listed((rule)->part, sizeof((rule)->part) / sizeof(short), a, b)

static bool is_listed(const short *list, size_t size, int a, int b)
{
    bool found = false;
    for (size_t i = 0; i < size && list[i] != ICAL_RECURRENCE_ARRAY_MAX && !found; i++) {
        found = list[i] == a || list[i] == b;
    }
    return found;
}

static bool has_numbered_day(const struct icalrecurrencetype *rule)
{
    bool found = false;
    for (int i = 0; i < ICAL_BY_DAY_SIZE && rule->by_day[i] != ICAL_RECURRENCE_ARRAY_MAX; i++) {
        found = found || icalrecurrencetype_day_position(rule->by_day[i]) != 0;
    }
    return found;
}

/* The value of a part of the time of day, or else that of the start. */
[[nodiscard]] static int time_part(const short *list, int otherwise)
{
    return list[0] == ICAL_RECURRENCE_ARRAY_MAX ? otherwise : list[0];
}

const char *ctl_rule_unsupported(const struct icalrecurrencetype *rule)
{
    bool by_days = rule->freq == ICAL_DAILY_RECURRENCE || rule->freq == ICAL_WEEKLY_RECURRENCE;
    bool yearly = rule->freq == ICAL_YEARLY_RECURRENCE;
    if ((!by_days && !yearly && rule->freq != ICAL_MONTHLY_RECURRENCE) || HAS_SEVERAL(rule, by_hour) ||
        HAS_SEVERAL(rule, by_minute) || HAS_SEVERAL(rule, by_second)) {
        return "a period shorter than a day";
    }
    if (rule->rscale || HAS(rule, by_week_no) || HAS(rule, by_year_day)) {
        return "RSCALE, BYWEEKNO or BYYEARDAY";
    }
    if (has_numbered_day(rule) && (by_days || (yearly && !HAS(rule, by_month)))) {
        return "a numbered BYDAY that is not counted within a month";
    }
    bool valid = rule->interval >= 1 && rule->count >= 0 && (unsigned)time_part(rule->by_hour, 0) < 24 &&
                 (unsigned)time_part(rule->by_minute, 0) < 60 && (unsigned)time_part(rule->by_second, 0) < 60;
    return valid ? NULL : "a number that is out of range";
}

static struct tm parts_of(int64_t local_s)
{
    struct tm parts = {0};
    time_t seconds = local_s;
    (void)gmtime_r(&seconds, &parts);
    return parts;
}

static bool weekday_matches(const struct icalrecurrencetype *rule, const struct tm *day, int days_after)
{
    bool found = false;
    for (int i = 0; i < ICAL_BY_DAY_SIZE && rule->by_day[i] != ICAL_RECURRENCE_ARRAY_MAX && !found; i++) {
        int position = icalrecurrencetype_day_position(rule->by_day[i]);
        found =
            (int)icalrecurrencetype_day_day_of_week(rule->by_day[i]) == ICAL_SUNDAY_WEEKDAY + day->tm_wday &&
            (position == 0 || position == (day->tm_mday + 6) / 7 || position == -1 - days_after / 7);
    }
    return found;
}

/* What a rule leaves open is as at its start. */
static bool day_matches(const struct icalrecurrencetype *rule, const struct tm *start, const struct tm *day)
{
    int month = day->tm_mon + 1;
    int days_after = icaltime_days_in_month(month, day->tm_year + 1900) - day->tm_mday;
    if (HAS(rule, by_month) && !LISTS(rule, by_month, month, month)) {
        return false;
    }
    if (HAS(rule, by_day) || HAS(rule, by_month_day)) {
        return (!HAS(rule, by_day) || weekday_matches(rule, day, days_after)) &&
               (!HAS(rule, by_month_day) || LISTS(rule, by_month_day, day->tm_mday, -1 - days_after));
    }
    switch (rule->freq) {
    case ICAL_WEEKLY_RECURRENCE:
        return day->tm_wday == start->tm_wday;
    case ICAL_MONTHLY_RECURRENCE:
        return day->tm_mday == start->tm_mday;
    case ICAL_YEARLY_RECURRENCE:
        return day->tm_mday == start->tm_mday && (HAS(rule, by_month) || day->tm_mon == start->tm_mon);
    default:
        return true;
    }
}

/* The number of the day, week, month or year in which `midnight_s` lies. */
static int64_t period_of(const struct icalrecurrencetype *rule, int64_t midnight_s)
{
    struct tm day = parts_of(midnight_s);
    int week_start = rule->week_start == ICAL_NO_WEEKDAY ? ICAL_MONDAY_WEEKDAY : (int)rule->week_start;
    int64_t days = midnight_s / CTL_DAY_S + 70000; /* It is positive, so that division rounds down. */
    switch (rule->freq) {
    case ICAL_WEEKLY_RECURRENCE:
        return (days - (ICAL_SUNDAY_WEEKDAY + day.tm_wday + 7 - week_start) % 7) / 7;
    case ICAL_MONTHLY_RECURRENCE:
        return day.tm_year * 12 + day.tm_mon;
    case ICAL_YEARLY_RECURRENCE:
        return day.tm_year;
    default:
        return days;
    }
}

bool ctl_rule_expand(const struct icalrecurrencetype *rule, int64_t start_s, int64_t last_s,
    bool (*take)(int64_t local_s, void *context), void *context)
{
    WP_ASSERT(!ctl_rule_unsupported(rule));
    struct tm start = parts_of(start_s);
    int64_t day_s = start_s - (start.tm_hour * 3600 + start.tm_min * 60 + start.tm_sec);
    int time_s = time_part(rule->by_hour, start.tm_hour) * 3600 +
                 time_part(rule->by_minute, start.tm_min) * 60 + time_part(rule->by_second, start.tm_sec);
    int64_t first = period_of(rule, day_s);
    int64_t left = rule->count ? rule->count - 1 : INT64_MAX;
    while (period_of(rule, day_s - CTL_DAY_S) == first) {
        day_s -= CTL_DAY_S;
    }
    for (int64_t period = first; day_s <= last_s && left > 0; period++) {
        int64_t found_s[PERIOD_DAYS_MAX];
        int count = 0;
        for (; period_of(rule, day_s) == period; day_s += CTL_DAY_S) {
            struct tm day = parts_of(day_s);
            if ((period - first) % rule->interval == 0 && day_matches(rule, &start, &day)) {
                WP_ASSERT(count < PERIOD_DAYS_MAX);
                found_s[count++] = day_s + time_s;
            }
        }
        for (int i = 0; i < count && left > 0 && found_s[i] <= last_s; i++) {
            if (found_s[i] > start_s &&
                (!HAS(rule, by_set_pos) || LISTS(rule, by_set_pos, i + 1, i - count))) {
                left = take(found_s[i], context) ? left - 1 : 0;
            }
        }
    }
    return left > 0;
}

static bool occurrence_count(int64_t local_s, void *context)
{
    (void)local_s;
    ++*(int *)context;
    return true;
}

bool ctl_rule_fits_zone(const struct icalrecurrencetype *rule)
{
    int count = 0;
    if (rule->freq == ICAL_YEARLY_RECURRENCE && rule->interval == 1 && !ctl_rule_unsupported(rule) &&
        HAS(rule, by_month) && (HAS(rule, by_day) || HAS(rule, by_month_day))) {
        struct icalrecurrencetype endless = *rule;
        endless.count = 0;
        (void)ctl_rule_expand(&endless, 0, 365 * CTL_DAY_S, occurrence_count, &count);
    }
    return count == 1;
}
