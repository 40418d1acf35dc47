/* Hours are never guessed: they are taken as written on a 24-hour clock, or refused. */
#include "ctl/schedule/hours.h"

#include <stdio.h>
#include <string.h>

#include "ctl/schedule/zone.h"

#define HOUR_S INT64_C(3600)

bool ctl_hours_define(const char *text, struct ctl_named_hours *ret_named)
{
    ret_named->count = 0;
    for (const char *at = text; at && *at; at += strspn(at, ",; ")) {
        char name[CTL_KEY_SIZE];
        struct ctl_range range;
        if (ret_named->count == CTL_NAMED_HOURS_MAX || !ctl_range_find(at, &range) ||
            ctl_hours_ambiguous(&range, false)) {
            return false;
        }
        (void)snprintf(name, sizeof name, "%.*s", (int)range.at, at);
        if (strpbrk(name, ",;") || !ctl_words_key(name, "", ret_named->names[ret_named->count])[0]) {
            return false;
        }
        ret_named->ranges[ret_named->count++] = range;
        at += range.at + range.size;
    }
    return true;
}

bool ctl_hours_find(
    const struct ctl_named_hours *named, const char *text, const char *labels, struct ctl_range *ret_range)
{
    struct ctl_range range;
    if (ctl_range_find(text, &range) &&
        (!labels || range.end.clock == CTL_CLOCK_12 || memchr(text + range.at, ':', range.size) ||
            (range.start.time_s % 900 == 0 && range.end.time_s % 900 == 0))) {
        *ret_range = range;
        return true;
    }
    char key[CTL_KEY_SIZE];
    char words[2 * CTL_KEY_SIZE + 1]; /* Each as written, and without a plural's s. */
    const char *best = NULL;
    (void)snprintf(words, sizeof words, "%s %s ", ctl_words_key(labels ? labels : text, "", key), key);
    for (char *at = words + strlen(key); (at = strstr(at, "s "));) {
        *at = ' ';
    }
    for (unsigned i = 0; i < named->count; i++) {
        const char *name = named->names[i];
        if (!ctl_words_all(name, words) || (best && ctl_words_all(name, best))) {
            continue;
        }
        if (best && !ctl_words_all(best, name)) {
            return false;
        }
        best = name;
        range = named->ranges[i];
    }
    if (best) {
        *ret_range = range;
    }
    return best != NULL;
}

int64_t ctl_hours_length_s(const struct ctl_range *range)
{
    int64_t end_s = range->end.time_s;
    if (end_s >= CTL_DAY_S - 60) {
        end_s = CTL_DAY_S;
    }
    if (end_s <= range->start.time_s) {
        end_s += CTL_DAY_S;
    }
    return end_s - range->start.time_s;
}

bool ctl_hours_ambiguous(const struct ctl_range *range, bool is_24_hour)
{
    const struct ctl_moment *start = &range->start;
    const struct ctl_moment *end = &range->end;
    int64_t length_s = ctl_hours_length_s(range);
    if (start->clock != CTL_CLOCK_UNKNOWN && end->clock != CTL_CLOCK_UNKNOWN) {
        return false;
    }
    if (start->clock == CTL_CLOCK_SERIAL || end->clock == CTL_CLOCK_SERIAL) {
        return true; /* 1 may be a whole day. */
    }
    if (start->clock == CTL_CLOCK_12 || end->clock == CTL_CLOCK_12) {
        return length_s > 12 * HOUR_S; /* 9-5pm is clear, and 5-9pm is not. */
    }
    if (is_24_hour || start->clock == CTL_CLOCK_24 || end->clock == CTL_CLOCK_24) {
        /* 9-5 and 09:00-5:00 are not how anybody writes twenty hours. */
        return end->clock == CTL_CLOCK_UNKNOWN && end->time_s < start->time_s && end->time_s < 10 * HOUR_S &&
               start->time_s < 13 * HOUR_S && (!end->has_minutes || start->clock == CTL_CLOCK_24);
    }
    if (length_s == CTL_DAY_S) {
        return !start->has_minutes || !end->has_minutes; /* Spreadsheets save 08:00 as 8:00. */
    }
    bool is_plain = start->has_minutes && end->has_minutes && end->time_s >= 10 * HOUR_S; /* 10:00-11:00 */
    return start->time_s < 7 * HOUR_S || (length_s < 3 * HOUR_S && !is_plain) || length_s > 12 * HOUR_S;
}
