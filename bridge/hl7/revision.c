/* A page that is dated before the open one replaces nothing (docs/integrator/corrections.md). OBR-22 alone
 * cannot be that date, because senders omit it, round it, or leave it unchanged in a correction.
 *
 * 1. The minute of the report counts first, because a new result can follow the withdrawal of a wrong one.
 *    Within a minute, the stage counts.
 * 2. Without a usable minute, a correction comes after every report, and any other before.
 * 3. All revisions lie within 86,400, because the cluster takes a step back of over a day for a clock reset.
 */
#include "bridge/hl7/revision.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define HOUR_MINUTES INT64_C(60)
#define DAY_MINUTES (24 * HOUR_MINUTES)
#define LAST_MINUTE (20 * DAY_MINUTES - 1)
#define STAGES (WP_HL7_CORRECTED + 1)

struct local_time {
    int64_t minute; /* Since 1970, as the sender's clock shows it. */
    int64_t offset_minutes;
    bool has_zone;
};

/* Reads the first `digits` of YYYYMMDDhhmm, and the zone. */
static bool time_read(struct wp_slice time, size_t digits, struct local_time *ret_time)
{
    char text[sizeof "YYYYMMDDhhmmss.ssss+ZZZZ"], whole[] = "YYYYMMDD0000";
    struct tm parts = {0}, zone = {0};
    if (time.size < digits || time.size >= sizeof text) {
        return false;
    }
    snprintf(text, sizeof text, "%.*s", (int)time.size, (const char *)time.data);
    memcpy(whole, text, digits);
    const char *end = strptime(whole, "%Y%m%d%H%M", &parts), *offset = strpbrk(text, "+-");
    if (strspn(text, "0123456789") < digits || !end || *end || (offset && !strptime(offset, "%z", &zone))) {
        return false;
    }
    *ret_time = (struct local_time){timegm(&parts) / 60, zone.tm_gmtoff / 60, offset != NULL};
    return true;
}

/* Clocks are set back between 23:00 and 04:00, in the night before a Friday, Saturday or Sunday. Such a night
 * counts as its first minute. */
static int64_t night_merge(int64_t minute)
{
    int64_t since_23 = (minute + HOUR_MINUTES) % DAY_MINUTES;
    int64_t after_thursday = (minute + HOUR_MINUTES) / DAY_MINUTES % 7;
    if (after_thursday >= 1 && after_thursday <= 3 && since_23 < 5 * HOUR_MINUTES) {
        return minute - since_23;
    }
    return minute;
}

uint64_t wp_hl7_revision(enum wp_hl7_stage stage, struct wp_slice observed, struct wp_slice reported)
{
    struct local_time day, report;
    int64_t minute = INT64_MIN;
    if (time_read(observed, strlen("YYYYMMDD"), &day) &&
        time_read(reported, strlen("YYYYMMDDhhmm"), &report)) {
        minute = night_merge(report.minute) - day.minute;
        if (day.has_zone && report.has_zone) {
            minute = report.minute - report.offset_minutes + day.offset_minutes - day.minute;
        }
    }
    if (minute < -DAY_MINUTES && stage == WP_HL7_CORRECTED) {
        minute = LAST_MINUTE;
    }
    return (uint64_t)(MAX(0, MIN(minute, LAST_MINUTE)) * STAGES + stage + 1);
}

uint64_t wp_hl7_report_time_s(struct wp_slice reported)
{
    struct local_time report;
    if (!time_read(reported, strlen("YYYYMMDDhhmm"), &report)) {
        return 0;
    }
    int64_t minute = night_merge(report.minute);
    if (report.has_zone) {
        minute = report.minute - report.offset_minutes;
    }
    return (uint64_t)MAX(0, minute) * 60;
}
