/* libical knows no line numbers, and drops what it cannot read. So it gets one event or zone at a time, with
 * only the properties that decide who is on call, and any error in those is a problem. */
#include "ctl/schedule/calendar.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/buffer.h"
#include "ctl/schedule/event.h"

#define EVENTS_MAX 50000U
#define COMPONENT_SIZE_MAX ((size_t)256 << 10)
#define LINE_VALUES_MAX 490U /* libical ignores values and parameters beyond a limit of its own. */
#define LINE_PARAMETERS_MAX 50U
#define HORIZON_S (367 * CTL_DAY_S)
#define RULE_DAYS_MAX 5000000
/* For what no other limit bounds, such as libical's expansion of many zones. */
#define PROCESSOR_TIME_MAX_S 10

static const char *const event_properties[] = {"UID", "SEQUENCE", "SUMMARY", "ATTENDEE", "STATUS", "DTSTART",
    "DTEND", "DURATION", "RRULE", "RDATE", "EXDATE", "RECURRENCE-ID", NULL};
static const char *const zone_properties[] = {
    "BEGIN", "END", "TZID", "DTSTART", "TZOFFSETFROM", "TZOFFSETTO", "RRULE", "RDATE", NULL};

struct calendar {
    struct ctl_expansion expansion;
    struct ctl_csv *remarks;
    uint32_t count, capacity;
    struct ctl_event *events __attribute__((counted_by(capacity)));
    unsigned depth;          /* Of BEGIN lines. The calendar itself has 1. */
    const char *kind;        /* Of the event or zone that is being collected, or NULL. */
    struct ctl_event event;  /* What is known of that without libical. */
    struct wp_buffer text;   /* Its lines. */
    unsigned oversized_line; /* One that was left out of them, or 0. */
    int64_t age_days_left;
};

bool ctl_calendar_unfold(char *data, size_t *size)
{
    static const char begin[] = "BEGIN:VCALENDAR";
    size_t start = 0;
    while (start < *size && data[start] && strchr("\xef\xbb\xbf\r\n \t", data[start])) {
        start++;
    }
    if (*size - start < sizeof begin || strncasecmp(data + start, begin, sizeof begin - 1) != 0) {
        return false;
    }
    size_t kept = start;
    size_t joined = 0;
    for (size_t i = start; i < *size; i++) {
        if (data[i] != '\r' && data[i] != '\n') {
            data[kept++] = data[i];
            continue;
        }
        while (data[i] == '\r' && i + 1 < *size && (data[i + 1] == '\r' || data[i + 1] == '\n')) {
            i++;
        }
        joined++;
        if (i + 1 < *size && (data[i + 1] == ' ' || data[i + 1] == '\t')) {
            i++;
        } else {
            memset(data + kept, '\n', joined);
            kept += joined;
            joined = 0;
        }
    }
    *size = kept;
    return true;
}

static bool is_named(const char *line, const char *name)
{
    return strcspn(line, ";:") == strlen(name) && strncasecmp(line, name, strlen(name)) == 0;
}

static size_t count_of(const char *line, char wanted)
{
    size_t count = 0;
    for (const char *at = line; *at; at++) {
        count += *at == wanted;
    }
    return count;
}

static void line_keep(struct calendar *calendar, const char *line)
{
    bool is_end = strcasecmp(line, "END:VEVENT") == 0;
    if (!is_end && (calendar->text.size + strlen(line) > COMPONENT_SIZE_MAX ||
                       count_of(line, ',') > LINE_VALUES_MAX || count_of(line, ';') > LINE_PARAMETERS_MAX)) {
        calendar->oversized_line = calendar->remarks->line;
    } else if (wp_buffer_append(&calendar->text, line, strlen(line)) ||
               wp_buffer_append(&calendar->text, "\n", 1)) {
        ctl_csv_problem(calendar->remarks, "out of memory");
    }
}

static void event_keep(struct calendar *calendar, icalcomponent *component)
{
    if (calendar->count == EVENTS_MAX) {
        ctl_csv_problem(calendar->remarks, "there are more than %u events", EVENTS_MAX);
    } else if (WP_ARRAY_RESERVE(calendar->events, calendar->count, calendar->capacity, 64)) {
        ctl_csv_problem(calendar->remarks, "out of memory");
    } else {
        calendar->event.component = component;
        calendar->events[calendar->count++] = calendar->event;
        calendar->event.note = NULL;
        return;
    }
    icalcomponent_free(component);
}

/* A zone that is not kept is unknown to the events that use it. */
static void zone_keep(struct ctl_expansion *expansion, icalcomponent *component)
{
    icalproperty *id = icalcomponent_get_first_property(component, ICAL_TZID_PROPERTY);
    icaltimezone *zone = id && icalproperty_get_tzid(id) && expansion->zone_count < CTL_CALENDAR_ZONES_MAX
                             ? icaltimezone_new()
                             : NULL;
    if (zone && icaltimezone_set_component(zone, component)) {
        expansion->zones[expansion->zone_count++] = zone;
        return;
    }
    if (zone) {
        icaltimezone_free(zone, 1);
    }
    icalcomponent_free(component);
}

static void component_end(struct calendar *calendar)
{
    icalcomponent *component = calendar->remarks->problems || wp_buffer_append(&calendar->text, "", 1)
                                   ? NULL
                                   : icalparser_parse_string((const char *)calendar->text.data);
    calendar->remarks->line = calendar->event.line;
    struct ctl_event *event = &calendar->event;
    int64_t now_s = calendar->expansion.schedule->from_s;
    event->end_s = ctl_age_end_s(&event->age, component, now_s, &calendar->age_days_left);
    bool is_over = event->end_s < now_s;
    if (calendar->oversized_line && !is_over) {
        calendar->remarks->line = calendar->oversized_line;
        ctl_csv_problem(calendar->remarks, "the line, or its event, has too many values");
    } else if (!component && !is_over) {
        ctl_csv_problem(calendar->remarks, "the %s is not valid", calendar->kind);
    }
    if (component && event->age.is_exception &&
        !icalcomponent_get_first_property(component, ICAL_RECURRENCEID_PROPERTY) && is_over) {
        /* Without the property that libical dropped, it would pass for a newer version of its series. */
        icalcomponent_add_property(
            component, icalproperty_new_recurrenceid(ctl_local_to_ical(event->age.replaced_s)));
    }
    if (component && strcmp(calendar->kind, "VEVENT") == 0) {
        event_keep(calendar, component);
    } else if (component) {
        zone_keep(&calendar->expansion, component);
    }
    calendar->oversized_line = 0;
    calendar->kind = NULL;
    calendar->text.size = 0;
}

static bool is_listed(const char *line, const char *const *names)
{
    while (*names && !is_named(line, *names)) {
        names++;
    }
    /* Outlook writes empty values. A summary may also just end in a colon. */
    const char *colon = is_named(line, "SUMMARY") ? strchr(line, ':') : strrchr(line, ':');
    return *names && (!colon || colon[1]);
}

/* Keeps the first line of a description that speaks of a swap. */
static void note_read(struct ctl_event *event, const char *text)
{
    while (*text && !event->note) {
        char part[WP_PROFILE_TEXT_MAX + 1];
        size_t size = 0;
        for (; *text && strncasecmp(text, "\\n", 2) != 0 && size < WP_PROFILE_TEXT_MAX; text++) {
            if (*text != '\\') {
                part[size++] = *text;
            }
        }
        if (strncasecmp(text, "\\n", 2) == 0) {
            text += 2;
        }
        part[size] = '\0';
        wp_profile_text_tidy(part);
        if (ctl_words_swap(part) && !wp_profile_text_problem(part)) {
            event->note = strdup(part);
        }
    }
}

static void event_line_parse(struct calendar *calendar, const char *line)
{
    ctl_age_line_add(&calendar->event.age, line);
    if (is_named(line, "EXRULE") || (is_named(line, "RECURRENCE-ID") && calendar->event.age.has_range)) {
        line_keep(calendar, "X-LIC-ERROR:EXRULE and RANGE are not supported\\; export single events");
    }
    if (is_named(line, "CATEGORIES")) {
        char key[CTL_KEY_SIZE];
        ctl_words_key(line, calendar->expansion.schedule->ignored, key);
        calendar->event.is_leave |=
            ctl_words_absent(line) || ctl_words_any(line, "leaves") || ctl_words_away(key);
        static const char *const tiers[] = {"backup", "back-up", "secondary", "second", "2nd", "third", "3rd",
            "hintergrund", "hintergrunddienst"};
        for (size_t i = 0; i < sizeof tiers / sizeof tiers[0]; i++) {
            if (ctl_words_all(tiers[i], key)) {
                calendar->event.tier = tiers[i];
            }
        }
    } else if (is_named(line, "DESCRIPTION") && strchr(line, ':')) {
        if (!ctl_words_all("description", calendar->expansion.schedule->ignored)) {
            note_read(&calendar->event, strchr(line, ':') + 1);
        }
    } else if (is_named(line, "CREATED") && strchr(line, ':')) {
        (void)ctl_local_from_ical(icaltime_from_string(strchr(line, ':') + 1), &calendar->event.created_s);
    } else if (strcasecmp(line, "X-MICROSOFT-CDO-BUSYSTATUS:OOF") == 0) {
        calendar->event.is_out_of_office = true;
    } else if (is_listed(line, event_properties) ||
               strcasecmp(line, "X-MICROSOFT-CDO-ALLDAYEVENT:TRUE") == 0) {
        line_keep(calendar, line);
    }
}

static void calendar_line_parse(struct calendar *calendar, const char *line)
{
    struct ctl_zone *zone = &calendar->expansion.schedule->zone;
    if (strcasecmp(line, "METHOD:CANCEL") == 0) {
        ctl_csv_problem(calendar->remarks, "this is the cancellation of a meeting, not a rota");
    } else if (is_named(line, "X-WR-TIMEZONE") && strchr(line, ':') && !ctl_zone_is_set(zone)) {
        (void)(ctl_zone_find(strchr(line, ':') + 1, zone) ||
               ctl_zone_find_windows(strchr(line, ':') + 1, zone));
    }
}

static void line_parse(struct calendar *calendar, const char *line)
{
    bool begins = is_named(line, "BEGIN");
    bool ends = is_named(line, "END");
    bool is_event = strcasecmp(line, "BEGIN:VEVENT") == 0;
    calendar->depth += begins;
    if ((is_event && calendar->depth != 2) || (ends && calendar->depth == 0) ||
        (ends && calendar->depth == 2 && calendar->kind &&
            strcasecmp(line + 3 + (line[3] != 0), calendar->kind) != 0)) {
        ctl_csv_problem(calendar->remarks, "a BEGIN or END is missing before this line");
        return;
    }
    if (calendar->depth == 2 && (is_event || strcasecmp(line, "BEGIN:VTIMEZONE") == 0)) {
        calendar->kind = is_event ? "VEVENT" : "VTIMEZONE";
        free(calendar->event.note);
        calendar->event = (struct ctl_event){.line = calendar->remarks->line};
        line_keep(calendar, line);
    } else if (calendar->depth == 2 && ends && calendar->kind) {
        line_keep(calendar, line);
        component_end(calendar);
    } else if (calendar->kind && strcmp(calendar->kind, "VTIMEZONE") == 0) {
        if (calendar->depth <= 3 && is_listed(line, zone_properties)) {
            line_keep(calendar, line);
        }
    } else if (calendar->kind && calendar->depth == 2) {
        event_line_parse(calendar, line);
    } else if (calendar->depth == 1) {
        calendar_line_parse(calendar, line);
    }
    calendar->depth -= ends;
}

static void lines_parse(struct calendar *calendar, const char *text, size_t size)
{
    char *copy = memchr(text, '\0', size) ? NULL : strndup(text, size);
    if (!copy) {
        ctl_csv_problem(calendar->remarks, "this is not a text file");
    }
    unsigned number = 0;
    for (char *rest = copy; rest && !calendar->remarks->problems;) {
        calendar->remarks->line = ++number;
        line_parse(calendar, strsep(&rest, "\n"));
    }
    if (calendar->depth > 0 && !calendar->remarks->problems) {
        ctl_csv_problem(calendar->remarks, "the calendar is cut short: END:VCALENDAR is missing");
    }
    free(copy);
}

/* The UID, and for an exception also the occurrence that it replaces. New reference; NULL without a UID. */
static json_t *identity_of(const struct ctl_event *event)
{
    const char *uid = icalcomponent_get_uid(event->component);
    icalproperty *id = icalcomponent_get_first_property(event->component, ICAL_RECURRENCEID_PROPERTY);
    return uid ? json_sprintf("%s%s%s", uid, id ? "\n" : "", id ? icalproperty_get_value_as_string(id) : "")
               : NULL;
}

/* The first event with the highest SEQUENCE among those of that identity, or NULL. */
static struct ctl_event *newest_of(
    const struct calendar *calendar, const json_t *newest, const char *identity)
{
    const json_t *index = identity ? json_object_get(newest, identity) : NULL;
    return index ? &calendar->events[json_integer_value(index)] : NULL;
}

static bool is_newer(const struct ctl_event *event, const struct ctl_event *other)
{
    return icalcomponent_get_sequence(event->component) > icalcomponent_get_sequence(other->component);
}

/* Drops the events of which there is a newer version, and links each exception to its series. Events that
 * only share a UID all count, because some programs give every event the same. */
static void events_link(struct calendar *calendar)
{
    json_t *newest = json_object();
    for (uint32_t i = 0; i < calendar->count; i++) {
        json_t *identity = identity_of(&calendar->events[i]);
        const struct ctl_event *best = newest_of(calendar, newest, json_string_value(identity));
        if (identity && (!best || is_newer(&calendar->events[i], best))) {
            json_object_set_new(newest, json_string_value(identity), json_integer(i));
        }
        json_decref(identity);
    }
    for (uint32_t i = 0; i < calendar->count; i++) {
        struct ctl_event *event = &calendar->events[i];
        json_t *identity = identity_of(event);
        const struct ctl_event *best = newest_of(calendar, newest, json_string_value(identity));
        struct ctl_event *series = newest_of(calendar, newest, icalcomponent_get_uid(event->component));
        bool is_exception = icalcomponent_get_first_property(event->component, ICAL_RECURRENCEID_PROPERTY);
        if (best && is_newer(best, event)) {
            icalcomponent_free(event->component);
            event->component = NULL;
        } else if (is_exception && !identity) {
            icalcomponent_add_property(event->component,
                icalproperty_new_xlicerror("it replaces an occurrence, but has no UID to say of what"));
        } else if (is_exception && series && series != event) {
            event->series = series;
            event->next_exception = series->next_exception;
            series->next_exception = event;
        }
        json_decref(identity);
    }
    json_decref(newest);
}

void ctl_calendar_parse(struct ctl_schedule *schedule, const char *text, size_t size)
{
    struct calendar calendar = {.expansion = {.schedule = schedule, .days_left = RULE_DAYS_MAX},
        .remarks = &schedule->remarks,
        .age_days_left = RULE_DAYS_MAX};
    if (!schedule->until_s) { /* It moves once a day, so that a sync does not change something every time. */
        schedule->until_s = schedule->from_s / CTL_DAY_S * CTL_DAY_S + HORIZON_S;
    }
    schedule->is_calendar = true;
    icalerror_set_errors_are_fatal(0);
    lines_parse(&calendar, text, size);
    events_link(&calendar);
    clock_t began = clock();
    for (uint32_t i = 0; i < calendar.count && !schedule->remarks.problems; i++) {
        if (calendar.events[i].component) {
            ctl_event_expand(&calendar.expansion, &calendar.events[i]);
        }
        if (clock() - began > PROCESSOR_TIME_MAX_S * CLOCKS_PER_SEC) {
            ctl_csv_problem(&schedule->remarks, "the events up to here take too long to expand");
        }
    }
    for (uint32_t i = 0; i < calendar.count; i++) {
        if (calendar.events[i].component) {
            icalcomponent_free(calendar.events[i].component);
        }
        free(calendar.events[i].note);
    }
    free(calendar.event.note);
    for (unsigned i = 0; i < calendar.expansion.zone_count; i++) {
        icaltimezone_free(calendar.expansion.zones[i], 1);
    }
    free(calendar.events);
    wp_buffer_free(&calendar.text);
}
