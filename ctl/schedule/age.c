/* Calendars keep their history, and nobody will correct an event of five years ago. Whether an event is over
 * must therefore be known before it is validated. libical drops a property that it cannot parse, so that an
 * endless series with a bad rule would look like one old event. The dates are taken from the text instead. */
#include "ctl/schedule/age.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "ctl/schedule/rule.h"

#define MARGIN_S (4 * CTL_DAY_S) /* For times of day, zones and the hand-over. */
#define UNREADABLE_LENGTH_S (366 * CTL_DAY_S)

/* Reads the start of 20210301T08 or 2021-03-01. The 30th of February is in March. */
static int64_t date_read(const char *text)
{
    int number = 0;
    int64_t month_s;
    for (unsigned digits = 0; digits < 8; digits++) {
        text += strspn(text, " -");
        if (!isdigit((unsigned char)*text)) {
            return 0;
        }
        number = number * 10 + (*text++ - '0');
    }
    if (!ctl_date_make(number / 10000, number / 100 % 100, 1, &month_s)) {
        return 0;
    }
    int64_t date_s = month_s + (number % 100 - 1) * CTL_DAY_S;
    return date_s ? date_s : 1;
}

/* Returns the line's value if it has this property and is not empty, and otherwise NULL. */
static const char *value_of(const char *line, const char *name)
{
    if (strcspn(line, ";:") != strlen(name) || strncasecmp(line, name, strlen(name)) != 0) {
        return NULL;
    }
    for (bool is_quoted = false; *line; line++) {
        is_quoted ^= *line == '"';
        if (*line == ':' && !is_quoted) {
            return line[1] ? line + 1 : NULL;
        }
    }
    return line;
}

void ctl_age_line_add(struct ctl_age *age, const char *line)
{
    const char *value;
    if ((value = value_of(line, "DTSTART"))) {
        age->start_s = age->start_s ? age->start_s : date_read(value);
    } else if ((value = value_of(line, "DTEND"))) {
        age->end_s = age->end_s ? age->end_s : date_read(value);
        age->has_length = true;
    } else if (value_of(line, "DURATION")) {
        age->has_length = true;
    } else if ((value = value_of(line, "RECURRENCE-ID"))) {
        age->replaced_s = date_read(value);
        age->is_exception = true;
        age->has_range = strcasestr(line, ";RANGE=") != NULL;
    } else if (value_of(line, "RRULE")) {
        const char *until = strcasestr(line, "UNTIL=");
        int64_t until_s = until ? date_read(until + strlen("UNTIL=")) : 0;
        age->open_rules += !until_s;
        age->repeated_s = MAX(age->repeated_s, until_s);
    }
    for (value = value_of(line, "RDATE"); value && *value; value += strspn(value, ",/")) {
        int64_t date_s = date_read(value);
        if (*value == 'P') {
            age->has_period = true;
        } else {
            age->repeated_s = date_s ? MAX(age->repeated_s, date_s) : CTL_AGE_ENDLESS;
        }
        value += strcspn(value, ",/");
    }
}

static bool occurrence_note(int64_t local_s, void *context)
{
    *(int64_t *)context = local_s;
    return true;
}

/* The days from one occurrence of an unsupported rule to the next, rounded up generously. */
static int64_t step_days(const struct icalrecurrencetype *rule)
{
    int64_t interval = MAX(rule->interval, 1);
    if (rule->freq >= ICAL_MONTHLY_RECURRENCE || rule->by_month[0] != ICAL_RECURRENCE_ARRAY_MAX ||
        rule->by_month_day[0] != ICAL_RECURRENCE_ARRAY_MAX) {
        return 371 * interval;
    }
    if (rule->freq == ICAL_WEEKLY_RECURRENCE || rule->by_day[0] != ICAL_RECURRENCE_ARRAY_MAX) {
        return 7 * interval;
    }
    return rule->freq == ICAL_DAILY_RECURRENCE ? interval : interval / 24 + 1;
}

/* The last start of a rule with COUNT. */
static int64_t count_end_s(struct icalrecurrencetype rule, int64_t start_s, int64_t now_s, int64_t *days_left)
{
    int64_t last_s = start_s;
    if (ctl_rule_unsupported(&rule)) {
        return start_s + MIN(rule.count * step_days(&rule), INT32_MAX) * CTL_DAY_S;
    }
    /* The start is a midnight here, so a later time of that day would count as another occurrence. */
    rule.by_hour[0] = rule.by_minute[0] = rule.by_second[0] = ICAL_RECURRENCE_ARRAY_MAX;
    if (*days_left < 0 || start_s > now_s) {
        return CTL_AGE_ENDLESS;
    }
    bool goes_on = ctl_rule_expand(&rule, start_s, now_s, occurrence_note, &last_s);
    *days_left -= 366 + ((goes_on ? now_s : last_s) - start_s) / CTL_DAY_S;
    return goes_on ? CTL_AGE_ENDLESS : last_s;
}

static icalproperty *first_of(icalcomponent *component, icalproperty_kind kind)
{
    return component ? icalcomponent_get_first_property(component, kind) : NULL;
}

static int64_t length_s(const struct ctl_age *age, icalcomponent *component)
{
    icalproperty *property = first_of(component, ICAL_DURATION_PROPERTY);
    if (age->start_s && age->end_s) {
        return MAX(age->end_s - age->start_s, 0);
    }
    if (property) {
        struct icaldurationtype length = icalproperty_get_duration(property);
        return (length.weeks * INT64_C(7) + length.days) * CTL_DAY_S + length.hours * INT64_C(3600) +
               length.minutes * INT64_C(60) + length.seconds;
    }
    return age->has_length ? UNREADABLE_LENGTH_S : 0;
}

int64_t ctl_age_end_s(const struct ctl_age *age, icalcomponent *component, int64_t now_s, int64_t *days_left)
{
    int64_t last_s = age->start_s ? age->start_s : MAX(age->end_s, age->replaced_s);
    if (!last_s || (age->is_exception && !age->replaced_s)) {
        return CTL_AGE_ENDLESS;
    }
    int64_t rest_s = length_s(age, component) + age->has_period * UNREADABLE_LENGTH_S + MARGIN_S;
    if (age->is_exception && !age->has_range) { /* Some programs copy the rule of the series into it. */
        return MAX(last_s, age->replaced_s) + rest_s;
    }
    unsigned counted = 0;
    for (icalproperty *at = first_of(component, ICAL_RRULE_PROPERTY); at && age->start_s;
        at = icalcomponent_get_next_property(component, ICAL_RRULE_PROPERTY)) {
        struct icalrecurrencetype rule = icalproperty_get_rrule(at);
        if (rule.count > 0) {
            int64_t end_s = count_end_s(rule, age->start_s, now_s, days_left);
            last_s = MAX(last_s, end_s);
            counted++;
        }
    }
    if (counted < age->open_rules) {
        return CTL_AGE_ENDLESS;
    }
    return MAX(last_s, age->repeated_s) + rest_s;
}
