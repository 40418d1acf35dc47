/* `role schedule`, `role preview`, and `role sync`, which imports every configured feed in the same way. */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/json.h"
#include "ctl/access/list.h"
#include "ctl/schedule/difference.h"
#include "ctl/schedule/meaning.h"
#include "ctl/schedule/midnight.h"
#include "ctl/schedule/people.h"
#include "ctl/schedule/precedence.h"
#include "ctl/schedule/preview.h"
#include "ctl/schedule/skipped.h"
#include "ctl/schedule/source.h"
#include "ctl/setup/paths.h"
#include "node/config/feed.h"

#define FEEDS_PATH CTL_ETC_DIR "/schedules"
#define STATUS_PATH "/v1/schedules/status"
#define ROWS_SHOWN_MAX 40U
#define PATH_SIZE 128U
#define LOSS_ALLOWED_MS (3 * CTL_DAY_S * 1000)
#define HOLE_MAX_S (90 * CTL_DAY_S)

struct import {
    struct ctl_arguments arguments; /* A feed's settings take the place of options. */
    struct ctl_source source;
    bool is_feed;
    const char *feed; /* As in the schedule. */
    struct ctl_access *access;
    json_t *users;
    json_t *begun; /* By role: the running shifts of the personal feeds so far, with their true starts. */
};

/* A duration after `start_s`, or a time, which without an offset is in the schedule's zone, or else this
 * machine's. */
static bool limit_parse(
    const struct ctl_schedule *schedule, const char *text, int64_t start_s, int64_t *ret_s)
{
    struct ctl_moment moment;
    uint64_t duration_s = wp_duration_parse_ms(text) / 1000;
    if (duration_s || strcmp(text, "now") == 0) {
        *ret_s = start_s + (int64_t)duration_s;
        return duration_s <= 36500 * CTL_DAY_S;
    }
    if (!ctl_moment_parse(text, &moment) || moment.orders != CTL_ANY_ORDER ||
        moment.date_s[CTL_DMY] != moment.date_s[CTL_YMD]) {
        return false;
    }
    *ret_s = moment.date_s[CTL_YMD] + moment.time_s - moment.offset_s;
    if (*ret_s <= CTL_DAY_S) {
        return false;
    }
    return moment.has_offset || ctl_zone_to_utc(&schedule->zone, *ret_s, ret_s) == 1 ||
           !ctl_zone_is_set(&schedule->zone);
}

/* Reads the settings that say what a table's columns, shifts and times mean. */
[[nodiscard]] static int statements_read(const struct ctl_arguments *arguments, struct ctl_schedule *schedule)
{
    struct ctl_statement statement;
    for (const char *at = arguments->layout; at && *at;) {
        if (ctl_statement_next(&at, &statement) || !*at) {
            continue;
        }
        ctl_fail(CTL_USAGE,
            "invalid layout at \"%s\": expected a list like 'Starting=week, Nights=name "
            "20:00-08:00, *=ignore', with these meanings:",
            at);
        for (enum ctl_meaning meaning = 0; meaning <= CTL_MEANS_IGNORE; meaning++) {
            (void)fprintf(stderr, "    %-16s%s\n", ctl_meanings[meaning].word, ctl_meanings[meaning].says);
        }
        return CTL_USAGE;
    }
    schedule->layout = arguments->layout;
    if (!ctl_hours_define(arguments->shifts, &schedule->hours)) {
        return ctl_fail(CTL_USAGE,
            "invalid or ambiguous shifts \"%s\": expected up to %u, like "
            "'Night=20:00-08:00, Weekend=Sat-Sun 08:00-08:00, X=on, Clinic=off'",
            arguments->shifts, CTL_NAMED_HOURS_MAX);
    }
    const char *change = arguments->clock_change;
    if (change && strcasecmp(change, "before") == 0) {
        schedule->clock_change = CTL_CLOCK_CHANGE_BEFORE;
    } else if (change && strcasecmp(change, "after") == 0) {
        schedule->clock_change = CTL_CLOCK_CHANGE_AFTER;
    } else if (change) {
        return ctl_fail(CTL_USAGE, "invalid clock change \"%s\": expected before or after", change);
    }
    const char *date = arguments->after_midnight;
    if (date && strcasecmp(date, "same-day") == 0) {
        schedule->after_midnight = CTL_AFTER_MIDNIGHT_SAME_DAY;
    } else if (date && strcasecmp(date, "next-day") == 0) {
        schedule->after_midnight = CTL_AFTER_MIDNIGHT_NEXT_DAY;
    } else if (date) {
        return ctl_fail(CTL_USAGE, "invalid date after midnight \"%s\": expected same-day or next-day", date);
    }
    return CTL_OK;
}

[[nodiscard]] static int settings_read(
    const struct ctl_arguments *arguments, struct ctl_schedule *ret_schedule)
{
    static const char *const orders[] = {[CTL_DMY] = "dmy", [CTL_MDY] = "mdy", [CTL_YMD] = "ymd"};
    struct ctl_schedule schedule = {.from_s = (int64_t)(wp_clock_wall_ms() / 60000 * 60),
        .handover_s = -1,
        .column = arguments->column,
        .domains = arguments->domains,
        .owner = arguments->owner,
        .remarks.literal = arguments->literal};
    ctl_words_key(arguments->ignore ? arguments->ignore : "", "", schedule.ignored);
    if (statements_read(arguments, &schedule)) {
        return CTL_USAGE;
    }
    struct ctl_moment handover = {.time_s = -1};
    if (arguments->zone && !ctl_zone_find(arguments->zone, &schedule.zone) &&
        !ctl_zone_find_windows(arguments->zone, &schedule.zone)) {
        return ctl_fail(
            CTL_USAGE, "unknown zone \"%s\": expected a name such as Europe/London", arguments->zone);
    }
    if (arguments->handover && (!ctl_moment_parse(arguments->handover, &handover) || !handover.has_time ||
                                   handover.orders || handover.has_offset || handover.time_s == CTL_DAY_S)) {
        return ctl_fail(
            CTL_USAGE, "invalid handover \"%s\": expected a time such as 08:00", arguments->handover);
    }
    schedule.handover_s = handover.time_s;
    for (unsigned i = 0; i < CTL_DATE_ORDERS; i++) {
        schedule.date_orders |=
            !arguments->date_order || strcasecmp(arguments->date_order, orders[i]) == 0 ? 1U << i : 0;
    }
    if (!schedule.date_orders) {
        return ctl_fail(
            CTL_USAGE, "invalid date order \"%s\": expected dmy, mdy or ymd", arguments->date_order);
    }
    if ((arguments->from && !limit_parse(&schedule, arguments->from, schedule.from_s, &schedule.from_s)) ||
        (arguments->until && (!limit_parse(&schedule, arguments->until, schedule.from_s, &schedule.until_s) ||
                                 schedule.until_s <= schedule.from_s))) {
        return ctl_fail(CTL_USAGE, "--from and --until take a duration such as 30d, or a time such as "
                                   "2027-03-01T08:00, and --until must be the later one");
    }
    *ret_schedule = schedule;
    return CTL_OK;
}

static const char *user_of(const json_t *row, const char *member)
{
    const char *user = wp_json_string(row, member);
    return user ? user : "nobody";
}

static void interval_print(const struct ctl_zone *zone, const char *before, const json_t *row)
{
    char from[CTL_ZONE_TEXT_SIZE];
    char until[CTL_ZONE_TEXT_SIZE];
    printf("%s%s to %s", before, ctl_zone_format(zone, wp_json_number(row, "from_ms") / 1000, from),
        ctl_zone_format(zone, wp_json_number(row, "until_ms") / 1000, until));
}

static void report_print(const struct ctl_zone *zone, const json_t *report)
{
    static const char *const kinds[][2] = {{"changes", "change   "}, {"gaps", "gap      "},
        {"overlaps", "overlap  "}, {"overrides", "override "}};
    for (size_t kind = 0; kind < sizeof kinds / sizeof kinds[0]; kind++) {
        const json_t *rows = json_object_get(report, kinds[kind][0]);
        for (size_t i = 0; i < json_array_size(rows) && i < ROWS_SHOWN_MAX; i++) {
            const json_t *row = json_array_get(rows, i);
            interval_print(zone, kinds[kind][1], row);
            if (json_object_get(row, "after")) {
                printf("  %s -> %s", user_of(row, "before"), user_of(row, "after"));
            } else if (json_object_get(row, "other")) {
                printf("  %s holds it, not %s", user_of(row, "user"), user_of(row, "other"));
            } else if (json_object_get(row, "user")) {
                printf("  %s still holds it", user_of(row, "user"));
            }
            putchar('\n');
        }
        if (json_array_size(rows) > ROWS_SHOWN_MAX) {
            printf("and %zu more %s, which --json lists\n", json_array_size(rows) - ROWS_SHOWN_MAX,
                kinds[kind][0]);
        }
    }
    printf("role %s, ", user_of(report, "role"));
    interval_print(zone, "", report);
    printf(": shifts: %lld; changes: %zu; gaps: %zu; overlaps: %zu\n",
        (long long)wp_json_number(report, "shifts"), wp_json_count(report, "changes"),
        wp_json_count(report, "gaps"), wp_json_count(report, "overlaps"));
    if (wp_json_true(report, "dry_run")) {
        ctl_preview_print(report);
        putchar('\n');
    }
}

/* Adds a personal feed's current shifts to those of its role, and returns them all, borrowed. */
static const json_t *begun_add(json_t *begun, const struct ctl_schedule *schedule)
{
    if (!json_object_get(begun, schedule->role)) {
        json_object_set_new(begun, schedule->role, json_array());
    }
    json_t *rows = json_object_get(begun, schedule->role);
    for (uint32_t i = 0; i < schedule->count && schedule->shifts[i].start_s <= schedule->from_s; i++) {
        const struct ctl_shift *shift = &schedule->shifts[i];
        json_array_append_new(
            rows, json_pack("{s:s, s:I, s:I}", "user", shift->person, "from_ms",
                      (json_int_t)shift->start_s * 1000, "until_ms", (json_int_t)shift->until_s * 1000));
    }
    return rows;
}

/* A shift before a feed's first entry was deleted from it, or is of an earlier rota, and nothing records
 * which. Removing it could leave the role vacant. */
static void earlier_shifts_check(struct ctl_schedule *schedule)
{
    for (size_t i = 0; i < json_array_size(schedule->stored); i++) {
        const json_t *shift = json_array_get(schedule->stored, i);
        int64_t start_s = wp_json_number(shift, "from_ms") / 1000;
        if (start_s <= schedule->from_s || start_s >= schedule->first_s) {
            continue;
        }
        char start[CTL_ZONE_TEXT_SIZE];
        schedule->remarks.line = 0;
        ctl_csv_warning(&schedule->remarks,
            "keeping the shifts before its first entry, such as that of %s from %s; to remove them, import "
            "it once with wardpostctl role schedule --from now",
            user_of(shift, "user"), ctl_zone_format(&schedule->zone, start_s, start));
        return;
    }
}

static bool is_stored_within(const struct ctl_schedule *schedule, int64_t from_s, int64_t until_s)
{
    for (size_t i = 0; i < json_array_size(schedule->stored); i++) {
        const json_t *shift = json_array_get(schedule->stored, i);
        if (wp_json_number(shift, "from_ms") < until_s * 1000 &&
            wp_json_number(shift, "until_ms") > from_s * 1000) {
            return true;
        }
    }
    return false;
}

/* One entry in the wrong year stretches the window over months for which the file has no shift. */
static void holes_check(struct ctl_schedule *schedule)
{
    int64_t filled_s = schedule->first_s;
    for (uint32_t i = 0; i <= schedule->count; i++) {
        const struct ctl_shift *next = i < schedule->count ? &schedule->shifts[i] : NULL;
        int64_t next_s = next ? next->from_s : schedule->last_s;
        if (next_s - filled_s > HOLE_MAX_S && is_stored_within(schedule, filled_s, next_s)) {
            char from[CTL_ZONE_TEXT_SIZE];
            char until[CTL_ZONE_TEXT_SIZE];
            schedule->remarks.line = next ? next->line : 0;
            ctl_csv_problem(&schedule->remarks,
                "there is no shift from %s to %s, so the stored ones would be removed; check the years, or "
                "give the time to replace with --from and --until",
                ctl_zone_format(&schedule->zone, filled_s, from),
                ctl_zone_format(&schedule->zone, next_s, until));
            return;
        }
        if (next && next->until_s > filled_s) {
            filled_s = next->until_s;
        }
    }
}

/* The window is what the rota covers. A feed also answers for everything after that: otherwise a last shift
 * that is deleted from it would stay. A personal calendar answers for all of its owner's coming shifts. */
static json_t *request_make(
    const struct import *import, const struct ctl_schedule *schedule, const json_t *old)
{
    json_int_t from_ms =
        (import->arguments.from || schedule->owner ? schedule->from_s : schedule->first_s) * 1000;
    json_int_t until_ms = (import->arguments.until ? schedule->until_s : schedule->last_s) * 1000;
    bool is_open = import->is_feed || (schedule->owner && !import->arguments.until);
    for (size_t i = 0; is_open && i < json_array_size(old); i++) {
        json_int_t end_ms = wp_json_number(json_array_get(old, i), "until_ms");
        until_ms = end_ms > until_ms ? end_ms : until_ms;
    }
    if (until_ms <= from_ms) { /* An empty personal calendar. */
        until_ms = from_ms + 60000;
    }
    json_t *request = json_pack(
        "{s:I, s:I, s:o}", "from_ms", from_ms, "until_ms", until_ms, "shifts", ctl_schedule_pack(schedule));
    if (request && schedule->owner) {
        ctl_schedule_keep_others(old, request, schedule->owner);
        if (import->is_feed) {
            ctl_schedule_order_begun(request, begun_add(import->begun, schedule));
        }
    }
    return request;
}

static json_t *report_make(const struct import *import, const struct ctl_schedule *schedule,
    const json_t *role, const json_t *request)
{
    const json_t *all = json_object_get(role, "overrides");
    json_t *overrides = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *row = json_array_get(all, i);
        if (wp_json_number(row, "until_ms") > schedule->from_s * 1000 &&
            wp_json_number(row, "from_ms") < wp_json_number(request, "until_ms") &&
            !json_object_get(row, "left")) {
            json_array_append(overrides, row);
        }
    }
    json_t *report = json_pack("{s:s, s:b, s:I, s:I, s:I, s:o}", "role", schedule->role, "dry_run",
        import->arguments.dry_run, "from_ms", wp_json_number(request, "from_ms"), "until_ms",
        wp_json_number(request, "until_ms"), "shifts", (json_int_t)schedule->count, "overrides", overrides);
    if (json_object_update_new(report, ctl_schedule_difference(json_object_get(role, "shifts"), request,
                                           schedule->from_s * 1000, NULL))) {
        json_decref(report);
        return NULL;
    }
    json_t *shifts = ctl_schedule_pack(schedule);
    ctl_preview_add(report, schedule, shifts);
    json_decref(shifts);
    return report;
}

/* A table has no mark at its end, so one that is half written or half fetched looks whole. Entries that
 * name nobody are there, and count as held, except in a personal feed, whose titles may all become "Busy". */
static bool loses_most(const struct ctl_schedule *schedule, const json_t *report)
{
    const json_t *changes = json_object_get(report, "changes");
    json_int_t lost_ms = 0;
    json_int_t held_ms = schedule->owner ? 0 : schedule->skipped_s * 1000;
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *row = json_array_get(changes, i);
        if (json_is_null(json_object_get(row, "after"))) {
            lost_ms += wp_json_number(row, "until_ms") - wp_json_number(row, "from_ms");
        }
    }
    for (uint32_t i = 0; i < schedule->count; i++) {
        held_ms += (schedule->shifts[i].until_s - schedule->shifts[i].from_s) * 1000;
    }
    return lost_ms > LOSS_ALLOWED_MS && lost_ms > held_ms;
}

/* A personal feed's new shift may lie hidden under one that another feed is about to give up. */
static bool has_changed(const struct ctl_schedule *schedule, const json_t *request, const json_t *report)
{
    json_t *own =
        ctl_schedule_difference(schedule->stored, request, schedule->from_s * 1000, schedule->owner);
    bool changed = !own || wp_json_count(own, "changes") > 0;
    json_decref(own);
    return changed || wp_json_count(report, "changes") > 0;
}

/* Imports one rota. Prints the report, or with --json appends it to `reports`. */
[[nodiscard]] static int import_run(const struct import *import, const char *name, json_t *reports)
{
    const struct ctl_arguments *arguments = &import->arguments;
    struct ctl_schedule schedule = {0};
    json_t *role = NULL;
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "/v1/roles/%.64s", name);
    int status = wp_address_valid(name) ? settings_read(arguments, &schedule)
                                        : ctl_fail(CTL_USAGE, "\"%s\" is not a valid role name", name);
    status = status ? status : ctl_call(import->access, "GET", path, NULL, &role);
    schedule.role = name;
    schedule.role_name = user_of(role, "name");
    schedule.users = import->users;
    schedule.stored = json_object_get(role, "shifts");
    schedule.is_feed = import->is_feed;
    schedule.feed = import->feed;
    if (import->is_feed && arguments->until && wp_duration_parse_ms(arguments->until)) {
        /* The limit moves once a day, so that a sync does not change something every time. */
        schedule.until_s += CTL_DAY_S - schedule.until_s % CTL_DAY_S;
    }
    if (!status && schedule.owner && !json_object_get(import->users, schedule.owner)) {
        status = ctl_fail(CTL_NOT_FOUND, "the owner \"%s\" is not a username", schedule.owner);
    }
    status = status ? status : ctl_source_read(&import->source, &schedule);
    if (!status && !schedule.remarks.problems) {
        ctl_schedule_resolve(&schedule);
        ctl_schedule_check(&schedule);
    }
    if (!status && !schedule.remarks.problems) {
        ctl_midnight_feed_check(&schedule);
        ctl_precedence_apply(&schedule);
        ctl_skipped_check(&schedule);
        if (!import->is_feed && !schedule.owner && !(arguments->from && arguments->until)) {
            holes_check(&schedule);
        }
    }
    json_t *request = NULL;
    json_t *report = NULL;
    if (!status && !schedule.remarks.problems) {
        if (import->is_feed && !schedule.owner) {
            earlier_shifts_check(&schedule);
        }
        request = request_make(import, &schedule, json_object_get(role, "shifts"));
        report = request ? report_make(import, &schedule, role, request) : NULL;
        status = report ? CTL_OK : ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    if (report && import->feed && loses_most(&schedule, report)) {
        schedule.remarks.line = 0;
        ctl_csv_problem(&schedule.remarks,
            "it would remove most of the schedule, and may be incomplete; if it is right, run "
            "wardpostctl role sync --accept %s",
            import->feed);
    }
    int verdict = ctl_schedule_free(&schedule, import->source.name);
    status = status ? status : verdict;
    /* A feed that has not changed leaves no record in the audit log. */
    if (!status && !arguments->dry_run && (!import->is_feed || has_changed(&schedule, request, report))) {
        (void)snprintf(path, sizeof path, "/v1/roles/%.64s/shifts", name);
        status = ctl_call(import->access, "POST", path, json_incref(request), NULL);
    }
    if (!status && arguments->json) {
        json_array_append(reports, report);
    } else if (!status) {
        report_print(&schedule.zone, report);
    }
    if (!status && schedule.is_in_doubt) {
        status = ctl_fail(
            CTL_REFUSED, "%s: a skipped or conflicting entry may change who is on call", import->source.name);
    }
    json_decref(report);
    json_decref(request);
    json_decref(role);
    return status;
}

static struct ctl_source source_of(const struct ctl_arguments *arguments, const char *location)
{
    return (struct ctl_source){.location = location,
        .name = ctl_source_is_url(location) ? "the feed" : location,
        .encoding = arguments->encoding};
}

[[nodiscard]] static int import_open(struct import *import)
{
    int status = ctl_access_open(&import->arguments, &import->access);
    return status ? status : ctl_list_by_name(import->access, CTL_LIST_USERS, &import->users);
}

static void import_close(struct import *import)
{
    if (import->arguments.dry_run && !import->arguments.json) {
        printf("This was a dry run; nothing was changed.\n");
    }
    json_decref(import->users);
    json_decref(import->begun);
    if (import->access) {
        ctl_access_close(&import->access);
    }
}

[[nodiscard]] static int role_schedule(const struct ctl_arguments *arguments)
{
    struct import import = {.arguments = *arguments, .source = source_of(arguments, arguments->words[1])};
    json_t *reports = json_array();
    int status = import_open(&import);
    status = status ? status
                    : import_run(&import, wp_address_skip_sigil(arguments->name, WP_ADDRESS_ROLE), reports);
    if (!status && arguments->json) {
        ctl_print_json(json_array_get(reports, 0));
    }
    json_decref(reports);
    import_close(&import);
    return status;
}

[[nodiscard]] static int role_preview(const struct ctl_arguments *arguments)
{
    struct ctl_source source = source_of(arguments, arguments->name);
    struct ctl_schedule schedule = {0};
    int status = settings_read(arguments, &schedule);
    status = status ? status : ctl_source_read(&source, &schedule);
    ctl_schedule_check(&schedule);
    ctl_precedence_apply(&schedule);
    json_t *shifts = ctl_schedule_pack(&schedule);
    json_t *report = json_pack("{s:O}", "shifts", shifts);
    ctl_preview_add(report, &schedule, shifts);
    int verdict = ctl_schedule_free(&schedule, source.name);
    status = status ? status : verdict;
    for (size_t i = 0; !status && !arguments->json && i < json_array_size(shifts); i++) {
        interval_print(&schedule.zone, "", json_array_get(shifts, i));
        printf("  %s\n", user_of(json_array_get(shifts, i), "user"));
    }
    if (!status && arguments->json) {
        ctl_print_json(report);
    } else if (!status) {
        ctl_preview_print(report);
    }
    json_decref(report);
    json_decref(shifts);
    return status;
}

static const char *setting_of(const char *text)
{
    return text[0] ? text : NULL;
}

/* `path` ends in /ROLE.yaml, or in /ROLE@OWNER.yaml for one of several personal feeds. */
[[nodiscard]] static int feed_run(struct import import, const char *path, json_t *reports)
{
    struct wp_feed_config *config = NULL;
    struct stat info;
    char text[1024];
    char role[PATH_SIZE];
    char name[2 * PATH_SIZE];
    const char *file = strrchr(path, '/') + 1;
    (void)snprintf(role, sizeof role, "%.*s", (int)(strlen(file) - strlen(".yaml")), file);
    (void)snprintf(name, sizeof name, "the feed of %s", role);
    if (!import.arguments.accept || strcmp(import.arguments.accept, role) != 0) {
        import.feed = name + strlen("the feed of ");
    }
    char *owner = role;
    (void)strsep(&owner, "@");
    char shared[PATH_MAX + PATH_SIZE];
    (void)snprintf(shared, sizeof shared, "%.*s%s.yaml", (int)(file - path), path, role);
    if (owner && access(shared, F_OK) == 0) {
        return ctl_fail(CTL_REFUSED, "%s would replace the shifts of %s; remove one of them", shared, path);
    }
    if (stat(path, &info) == 0 && (info.st_mode & 07)) {
        return ctl_fail(CTL_REFUSED, "other users can access %s; run chmod o= on it", path);
    }
    if (wp_feed_config_load(path, &config, text, sizeof text)) {
        return ctl_fail(CTL_REFUSED, "%s", text);
    }
    import.source = (struct ctl_source){config->url, name, setting_of(config->encoding),
        setting_of(config->ca_file), setting_of(config->user_agent)};
    import.arguments.owner = config->owner[0] ? config->owner : owner;
    import.arguments.column = setting_of(config->column);
    import.arguments.domains = setting_of(config->domains);
    import.arguments.layout = setting_of(config->layout);
    import.arguments.clock_change = setting_of(config->clock_change);
    import.arguments.after_midnight = setting_of(config->after_midnight);
    import.arguments.until = setting_of(config->until);
    import.arguments.literal = config->literal;
    import.arguments.shifts = config->shifts;
    import.arguments.zone = setting_of(config->zone);
    import.arguments.handover = setting_of(config->handover);
    import.arguments.date_order = setting_of(config->date_order);
    import.arguments.ignore = config->ignore;
    int status = import_run(&import, role, reports);
    wp_feed_config_free(&config);
    return status;
}

[[nodiscard]] static int outcome_report(const struct ctl_arguments *arguments, const char *result)
{
    return ctl_call_once(arguments, "POST", STATUS_PATH, json_pack("{s:s}", "result", result), NULL);
}

/* One feed's failure does not hold back the others. */
[[nodiscard]] static int role_sync(const struct ctl_arguments *arguments)
{
    const char *folder = arguments->config ? arguments->config : FEEDS_PATH;
    struct import import = {.arguments = *arguments, .is_feed = true, .begun = json_object()};
    json_t *reports = json_array();
    json_t *failed = json_array();
    glob_t files = {0};
    char pattern[PATH_MAX];
    (void)snprintf(pattern, sizeof pattern, "%s/*.yaml", folder);
    int status = glob(pattern, 0, NULL, &files)
                     ? ctl_fail(CTL_REFUSED, "%s has no readable ROLE.yaml", folder)
                     : import_open(&import);
    for (size_t i = 0, count = status ? 0 : files.gl_pathc; i < count; i++) {
        int own = feed_run(import, files.gl_pathv[i], reports);
        if (own) {
            status = ctl_fail((enum ctl_exit)own, "%s was not imported completely", files.gl_pathv[i]);
            json_array_append_new(failed, json_string(files.gl_pathv[i]));
        }
    }
    int reported = arguments->dry_run ? CTL_OK : outcome_report(arguments, status ? "failed" : "ok");
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:O, s:O}", "roles", reports, "failed", failed));
    }
    json_decref(reports);
    json_decref(failed);
    globfree(&files);
    import_close(&import);
    return status ? status : reported;
}

[[nodiscard]] static int role_stop_sync(const struct ctl_arguments *arguments)
{
    int status = outcome_report(arguments, "stopped");
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:b}", "stopped", true));
    } else if (!status) {
        printf("no further sync is expected; disable wardpost-schedules.timer wherever it is enabled\n");
    }
    return status;
}

const struct ctl_verb ctl_schedule_verbs[] = {
    {"role schedule", "ROLE FILE", "import a role's shifts from CSV or iCalendar, and show what changes",
        "wardpostctl role schedule cardio rota.csv --zone Europe/London --dry-run",
        FOR_CLUSTER | FOR_IMPORT | FOR_CSV | FOR_ROTA, .run = role_schedule,
        .audit = {{"POST /v1/roles/*/shifts", "role schedule"}}},
    {"role preview", "FILE", "show how a CSV or iCalendar rota is read, without a cluster",
        "wardpostctl role preview rota.ics --until 30d", FOR_CSV | FOR_ROTA, .run = role_preview},
    {"role sync", NULL, "import each role's schedule from its feed; a timer runs this",
        "wardpostctl role sync --dry-run", FOR_CLUSTER | FOR_IMPORT | FOR_FEEDS, .run = role_sync,
        .audit = {{"POST /v1/schedules/status", "role sync status"}}},
    {"role stop-sync", NULL, "expect no more syncs of schedules, which ends the alarm schedule-sync",
        "wardpostctl role stop-sync", FOR_CLUSTER, .run = role_stop_sync},
    {0},
};
