/* Hours are never guessed: they are taken as written on a 24-hour clock, or refused. */
#include "ctl/schedule/hours.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "ctl/schedule/zone.h"

#define HOUR_S INT64_C(3600)
#define QUARTER_HOUR_S 900

static bool range_parse(const char *text, struct ctl_range *ret_range)
{
    return ctl_range_find(text, ret_range) && ret_range->at == 0 && !text[ret_range->size];
}

/* Reads "-Fri", or returns -1. */
[[nodiscard]] static int last_weekday_read(const char **text)
{
    static const char *const dashes[] = {CTL_DASHES, "to "};
    for (size_t i = 0; i < sizeof dashes / sizeof dashes[0]; i++) {
        const char *at = *text + strspn(*text, " ");
        if (strncmp(at, dashes[i], strlen(dashes[i])) == 0) {
            at += strlen(dashes[i]);
            at += strspn(at, " ");
            int day = ctl_weekday_read(&at);
            *text = day >= 0 ? at : *text;
            return day;
        }
    }
    return -1;
}

/* Reads the "17:00-Mon 08:00" that follows the weekday `first`. */
static bool long_range_parse(const char *text, int first, struct ctl_range *ret_range)
{
    for (const char *dash = text; *dash; dash++) {
        const char *rest = dash;
        int last = last_weekday_read(&rest);
        if (last < 0) {
            continue;
        }
        char times[CTL_KEY_SIZE];
        (void)snprintf(times, sizeof times, "%.*s-%s", (int)(dash - text), text, rest);
        if (!range_parse(times, ret_range)) {
            return false;
        }
        ret_range->extra_days = (last - first + 7 - (ret_range->end.time_s <= ret_range->start.time_s)) % 7;
        return true;
    }
    return false;
}

bool ctl_period_parse(const char *text, struct ctl_range *ret_period)
{
    struct ctl_range period = {0};
    unsigned weekdays = 0;
    for (int day; (day = ctl_weekday_read(&text)) >= 0; text += strspn(text, " +/&,.")) {
        weekdays |= 1U << day;
        for (int last = last_weekday_read(&text); last >= 0 && day != last;) {
            day = (day + 1) % 7;
            weekdays |= 1U << day;
        }
    }
    if (!(weekdays && !text[0]) && !range_parse(text, &period) &&
        !(__builtin_popcount(weekdays) == 1 && long_range_parse(text, __builtin_ctz(weekdays), &period))) {
        return false;
    }
    period.weekdays = weekdays;
    *ret_period = period;
    return true;
}

void ctl_period_format(const struct ctl_range *period, char ret_text[CTL_KEY_SIZE])
{
    static const char *const days[] = {" Thu", " Fri", " Sat", " Sun", " Mon", " Tue", " Wed"};
    const int monday = 4;
    int start = period->start.time_s / 60;
    int end = period->end.time_s / 60;
    const char *last = " ";
    char *at = stpcpy(ret_text, "");
    for (int day = monday; day < monday + 7; day++) {
        if (period->weekdays & (1U << (day % 7))) {
            at = stpcpy(at, days[day % 7]);
            last = period->extra_days ? days[(day + period->extra_days + (end <= start)) % 7] : last;
        }
    }
    if (period->start.has_time) {
        (void)snprintf(at, CTL_KEY_SIZE / 2, " %02d:%02d-%s%s%02d:%02d", start / 60, start % 60, last + 1,
            last[1] ? " " : "", end / 60, end % 60);
    }
}

bool ctl_period_has_day(const struct ctl_range *period, int64_t midnight_s)
{
    return !period->weekdays || (period->weekdays & (1U << ((midnight_s / CTL_DAY_S % 7 + 7) % 7)));
}

const char *ctl_hours_code(const char *text, char ret_code[CTL_KEY_SIZE])
{
    (void)snprintf(ret_code, CTL_KEY_SIZE, "%s", text);
    for (char *at = ret_code; (at = strpbrk(at, ",;="));) {
        *at = ' ';
    }
    wp_profile_text_tidy(ret_code);
    return ret_code;
}

const struct ctl_shift_code *ctl_hours_code_find(const struct ctl_named_hours *named, const char *text)
{
    char code[CTL_KEY_SIZE];
    ctl_hours_code(text, code);
    for (unsigned i = 0; i < named->count; i++) {
        if (strcasecmp(named->codes[i].text, code) == 0) {
            return &named->codes[i];
        }
    }
    return NULL;
}

void ctl_hours_translate(const struct ctl_named_hours *named, struct ctl_range *hours)
{
    for (unsigned i = 0; i < named->count; i++) {
        const struct ctl_shift_code *code = &named->codes[i];
        struct ctl_range written;
        if (code->period.start.has_time && range_parse(code->text, &written) &&
            written.start.time_s == hours->start.time_s && written.end.time_s == hours->end.time_s) {
            hours->start = code->period.start;
            hours->end = code->period.end;
            return;
        }
    }
}

/* Reads "NAME=VALUE" or "NAME HOURS". Returns its length, or 0 if it is invalid. */
static size_t item_parse(const char *text, struct ctl_shift_code *code)
{
    char value[CTL_KEY_SIZE] = "";
    size_t name_size = strcspn(text, "=,;");
    size_t size = strcspn(text, ",;");
    if (name_size < size) {
        (void)snprintf(value, sizeof value, "%.*s", (int)(size - name_size - 1), text + name_size + 1);
        wp_profile_text_tidy(value);
    }
    code->is_off = strcasecmp(value, "off") == 0;
    code->is_explicit =
        code->is_off || strcasecmp(value, "on") == 0 || ctl_period_parse(value, &code->period);
    if (!code->is_explicit) {
        if (!ctl_range_find(text, &code->period) || code->period.at > size ||
            code->period.at > name_size + strspn(text + name_size, "= ")) {
            return 0;
        }
        name_size = code->period.at;
        size = name_size + code->period.size;
    }
    (void)snprintf(value, sizeof value, "%.*s", (int)name_size, text);
    return ctl_hours_code(value, code->text)[0] && !ctl_hours_ambiguous(&code->period, false) ? size : 0;
}

bool ctl_hours_define(const char *text, struct ctl_named_hours *ret_named)
{
    ret_named->text = text;
    ret_named->count = 0;
    for (const char *at = text; at && *at; at += strspn(at, ",; ")) {
        struct ctl_shift_code code = {0};
        struct ctl_range written;
        size_t size = item_parse(at, &code);
        const struct ctl_shift_code *earlier = ctl_hours_code_find(ret_named, code.text);
        if (size == 0 || (!earlier && ret_named->count == CTL_NAMED_HOURS_MAX)) {
            return false;
        }
        size_t i = earlier ? (size_t)(earlier - ret_named->codes) : ret_named->count++;
        bool is_name = code.period.start.has_time && !range_parse(code.text, &written);
        ret_named->codes[i] = code;
        ctl_words_key(is_name ? code.text : "", "", ret_named->names[i]);
        if (code.period.extra_days > ret_named->extra_days) {
            ret_named->extra_days = code.period.extra_days;
        }
        at += size;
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
        range = named->codes[i].period;
    }
    if (best) {
        *ret_range = range;
    }
    return best != NULL;
}

int64_t ctl_hours_end_s(const struct ctl_moment *end)
{
    return end->time_s >= CTL_DAY_S - 60 ? CTL_DAY_S : end->time_s;
}

int64_t ctl_hours_end_round(int64_t from_s, int64_t until_s)
{
    int64_t missing_s = QUARTER_HOUR_S - until_s % QUARTER_HOUR_S;
    if (from_s % QUARTER_HOUR_S == 0 && missing_s <= 60) {
        return until_s + missing_s;
    }
    return until_s;
}

int64_t ctl_hours_length_s(const struct ctl_range *range)
{
    int64_t end_s = ctl_hours_end_s(&range->end);
    if (end_s <= range->start.time_s) {
        end_s += CTL_DAY_S;
    }
    return end_s - range->start.time_s + range->extra_days * CTL_DAY_S;
}

bool ctl_hours_ambiguous(const struct ctl_range *range, bool is_24_hour)
{
    const struct ctl_moment *start = &range->start;
    const struct ctl_moment *end = &range->end;
    int64_t length_s = ctl_hours_length_s(range);
    if (!start->has_time || (start->clock != CTL_CLOCK_UNKNOWN && end->clock != CTL_CLOCK_UNKNOWN)) {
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
