#include "ctl/access/filter.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/duration.h"

#define LIMIT_MAX 1000U
#define DAY_S 86400

/* A date and time as it was typed. */
struct reading {
    time_t clock_s; /* What the clock shows, counted as if that were UTC. */
    long offset_s;
    bool has_zone;
    bool has_time;
};

/* Reads what follows a time of day: a fraction of a second, which is dropped, and a zone. */
static bool zone_parse(const char *text, struct reading *reading)
{
    struct tm zone = {0};
    text += text[0] == '.' ? 1 + strspn(text + 1, "0123456789") : 0;
    text += strspn(text, " ");
    const char *rest = !text[0] || strcmp(text, "UTC") == 0 ? "" : strptime(text, "%z", &zone);
    reading->offset_s = zone.tm_gmtoff;
    reading->has_zone = text[0] != '\0';
    return rest && !rest[0];
}

static bool reading_parse(const char *text, struct reading *ret_reading)
{
    static const char *const formats[] = {"%F %T", "%FT%T", "%F %R", "%FT%R", "%F"};
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct tm parts = {0};
        const char *rest = strptime(text, formats[i], &parts);
        if (rest && zone_parse(rest, ret_reading)) {
            int day = parts.tm_mday;
            ret_reading->has_time = strcmp(formats[i], "%F") != 0;
            ret_reading->clock_s = timegm(&parts);
            return ret_reading->clock_s > ret_reading->offset_s && parts.tm_mday == day;
        }
    }
    return false;
}

json_int_t ctl_time_parse_ms(const char *text)
{
    struct reading reading;
    return reading_parse(text, &reading) ? (json_int_t)(reading.clock_s - reading.offset_s) * 1000 : 0;
}

static struct tm local_parts(time_t time_s)
{
    struct tm parts = {0};
    tzset();
    localtime_r(&time_s, &parts);
    return parts;
}

/* Tries the offsets before and after any change of the clocks. mktime would pick one without saying so. */
static const char *local_resolve(time_t clock_s, json_int_t *ret_ms)
{
    long before_s = local_parts(clock_s - DAY_S).tm_gmtoff, after_s = local_parts(clock_s + DAY_S).tm_gmtoff;
    bool before = local_parts(clock_s - before_s).tm_gmtoff == before_s;
    bool after = after_s != before_s && local_parts(clock_s - after_s).tm_gmtoff == after_s;
    *ret_ms = (json_int_t)(clock_s - (before ? before_s : after_s)) * 1000;
    return before && after   ? "the local clock shows it twice, because it is put back; give the date and an "
                               "offset, such as 2026-10-25T02:30+01:00"
           : before || after ? NULL
                             : "the local clock never shows it, because it is put forward";
}

const char *ctl_local_time_parse(const char *text, json_int_t start_ms, bool later, json_int_t *ret_ms)
{
    struct reading reading = {0};
    struct tm parts = local_parts((time_t)(start_ms / 1000));
    time_t start_clock_s = (time_t)(start_ms / 1000) + parts.tm_gmtoff;
    const char *rest = strptime(text, "%R", &parts);
    if (rest && !rest[0]) {
        parts.tm_sec = 0;
        reading.clock_s = timegm(&parts);
        reading.clock_s += later && reading.clock_s <= start_clock_s ? DAY_S : 0;
    } else if (!reading_parse(text, &reading)) {
        return "expected a duration such as 8h, or a time such as 19:00, 2026-03-01T19:00 or "
               "2026-03-01T19:00+01:00";
    }
    *ret_ms = (json_int_t)(reading.clock_s - reading.offset_s) * 1000;
    return reading.has_zone ? NULL : local_resolve(reading.clock_s, ret_ms);
}

const char *ctl_local_time_format(json_int_t time_ms, char room[CTL_LOCAL_TIME_SIZE])
{
    const struct tm parts = local_parts((time_t)(time_ms / 1000));
    return strftime(room, CTL_LOCAL_TIME_SIZE, "%Y-%m-%d %H:%M %Z", &parts) ? room : "?";
}

/* A duration before now, or a time. Returns 0 for anything else. */
static json_int_t time_parse_ms(const char *text)
{
    uint64_t ago_ms = wp_duration_parse_ms(text);
    uint64_t now_ms = wp_clock_wall_ms();
    if (ago_ms) {
        return ago_ms < now_ms ? (json_int_t)(now_ms - ago_ms) : 1;
    }
    return ctl_time_parse_ms(text);
}

int ctl_period_read(const struct ctl_arguments *arguments, bool includes_day, json_int_t *ret_since_ms,
    json_int_t *ret_until_ms)
{
    json_int_t since = arguments->since ? time_parse_ms(arguments->since) : 0;
    json_int_t until = arguments->until ? time_parse_ms(arguments->until) : 0;
    struct reading reading;
    if (until && includes_day && reading_parse(arguments->until, &reading) && !reading.has_time) {
        until += (json_int_t)(DAY_S - 1) * 1000;
    }
    *ret_since_ms = since;
    *ret_until_ms = until ? until + 999 : 0;
    if ((arguments->since && !since) || (arguments->until && !until)) {
        return ctl_fail(CTL_USAGE,
            "--since and --until take a duration such as 2h, or a time in UTC such as \"2026-03-01 14:30\"");
    }
    return CTL_OK;
}

int ctl_limit_read(const struct ctl_arguments *arguments, unsigned otherwise, unsigned *ret_limit)
{
    char *end = NULL;
    long limit = arguments->limit ? strtol(arguments->limit, &end, 10) : (long)otherwise;
    *ret_limit = (unsigned)limit;
    if (end && (*end || limit < 1 || limit > LIMIT_MAX)) {
        return ctl_fail(CTL_USAGE, "--limit must be a number from 1 to %u", LIMIT_MAX);
    }
    return CTL_OK;
}
