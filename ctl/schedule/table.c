/* The rows are collected first, because some things show only in the whole table: the order of day and month,
 * the clock, whether the end of an all-day row is its last day or the day of the hand-over, and which rows
 * compete. A line of a grid gives a row for each holder. */
#include "ctl/schedule/table.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/buffer.h"
#include "ctl/csv/filler.h"
#include "ctl/schedule/layout.h"
#include "ctl/schedule/people.h"
#include "proto/role.h"

#define YEAR_JUMP_S (300 * CTL_DAY_S)
#define HANDOVER_OVERLAP_S (2 * INT64_C(3600))
#define CELLS_MAX 500000U /* That are examined: those of a line, for each of its entries that may matter. */

enum column { PERSON, ROLE, START_DATE, START, START_TIME, END_DATE, END, END_TIME, HOURS, COLUMN_COUNT };

/* Times are lax, because one shift's end is the next one's start. */
static const struct ctl_csv_column columns[COLUMN_COUNT] = {
    [PERSON] = {{"user", "username", "name", "person", "holder", "on call", "staff name", "staff", "doctor",
                    "provider", "email", "e-mail", "full name", "employee name"},
        false},
    [ROLE] = {{"role"}, false},
    [START_DATE] = {{"start date", "from date", "date", "datum", "day", "shift date", "duty date",
                        "first day"},
        true},
    [START] = {{"start", "from", "begin", "starts", "shift start", "von", "beginn"}, true},
    [START_TIME] = {{"start time", "from time", "time from", "shift start time"}, true},
    [END_DATE] = {{"end date", "to date", "until date", "last day"}, true},
    [END] = {{"end", "until", "to", "ends", "shift end", "finish", "bis", "ende"}, true},
    [END_TIME] = {{"end time", "to time", "until time", "finish time", "time to", "shift end time"}, true},
    [HOURS] = {{"time", "times", "hours", "zeit", "uhrzeit", "shift time", "shift times", "shift hours"},
        true},
};

struct row {
    struct ctl_moment start, end;
    struct ctl_entry entry;
    int64_t from_s, until_s; /* Of its first shift, once that is added; 0 if it cannot matter. */
    unsigned line, place;
    char *person;  /* NULL: the shift is vacant. */
    char date[32]; /* The start of the cell whose order may be ambiguous. */
};

struct table {
    struct ctl_schedule *schedule;
    struct ctl_layout layout;
    struct row *rows;
    uint32_t count, capacity;
    unsigned orders; /* In which every date so far exists. */
    unsigned other_roles;
    unsigned roleless_line; /* Of the first row that names no role. */
    unsigned absences, cells;
    bool has_header, is_24_hour;
};

static bool dates_differ(const struct ctl_moment *moment, unsigned orders)
{
    const int64_t *first = NULL;
    for (unsigned order = 0; order < CTL_DATE_ORDERS; order++) {
        if (orders & moment->orders & (1U << order)) {
            first = first ? first : &moment->date_s[order];
            if (*first != moment->date_s[order]) {
                return true;
            }
        }
    }
    return false;
}

/* Adds a cell to a start or an end. A time from a later column replaces the midnight that a spreadsheet
 * appends to a date. */
static bool cell_merge(struct table *table, struct row *row, const char *cell, struct ctl_moment *moment)
{
    struct ctl_csv *csv = &table->schedule->remarks;
    struct ctl_moment part;
    if (ctl_placeholder_of(cell) == CTL_PLACEHOLDER_SURE) {
        return true;
    }
    if (!ctl_moment_parse(cell, &part)) {
        ctl_csv_problem(
            csv, "\"%s\" is not a valid date or time; write it like 2027-01-31 08:00", ctl_csv_shown(cell));
        return false;
    }
    /* Spreadsheets and databases put a time by itself on a day around 1900. */
    part.orders = moment->orders && part.has_time && part.date_s[CTL_YMD] < 0 ? 0 : part.orders;
    if (part.orders && !(part.orders & table->orders)) {
        ctl_csv_problem(csv,
            "\"%s\" does not have the order of day and month of the other dates, or of --date-order",
            ctl_csv_shown(cell));
        return false;
    }
    if ((part.orders && moment->orders && memcmp(part.date_s, moment->date_s, sizeof part.date_s) != 0) ||
        (part.has_time && moment->time_s && part.time_s != moment->time_s)) {
        ctl_csv_problem(csv, "\"%s\" contradicts another cell of the row", ctl_csv_shown(cell));
        return false;
    }
    if (part.orders) {
        table->orders &= part.orders;
        moment->orders = part.orders;
        memcpy(moment->date_s, part.date_s, sizeof part.date_s);
    }
    if (!row->date[0] && dates_differ(&part, CTL_ANY_ORDER)) {
        strncat(row->date, cell, sizeof row->date - 1);
    }
    if (part.has_time) {
        moment->has_time = true;
        moment->time_s = part.time_s;
        moment->clock = part.clock;
        moment->has_minutes = part.has_minutes;
        moment->has_offset = part.has_offset;
        moment->offset_s = part.offset_s;
    }
    return true;
}

/* Cuts "20:00 - 08:00" in two, and returns the second time, which is empty if there is only one. */
static const char *hours_split(char *cell)
{
    static const char *const dashes[] = {"-", "\u2013", "\u2014", " to ", " bis "};
    for (size_t i = 0; i < sizeof dashes / sizeof dashes[0]; i++) {
        char *dash = strstr(cell, dashes[i]);
        if (dash) {
            char *second = dash + strlen(dashes[i]);
            *dash = '\0';
            wp_profile_text_tidy(cell);
            return second + strspn(second, " ");
        }
    }
    return "";
}

static bool is_named(const char *cell, const char *name)
{
    char folded[2][WP_SEARCH_FOLDED_SIZE];
    return name && wp_search_fold(cell + (cell[0] == '%'), folded[0]) && wp_search_fold(name, folded[1]) &&
           strcmp(folded[0], folded[1]) == 0;
}

static bool is_other_role(const struct table *table, const char *cell)
{
    char key[CTL_KEY_SIZE];
    const struct ctl_schedule *schedule = table->schedule;
    if (table->layout.role_cell) {
        return cell[0] && !is_named(cell, table->layout.role_cell);
    }
    return schedule->role && ctl_words_key(cell, "", key)[0] && !is_named(cell, schedule->role) &&
           !is_named(cell, schedule->role_name);
}

static void header_parse(char *const *headings, unsigned count, const unsigned *places, void *context)
{
    struct table *table = context;
    bool known[CTL_RECORD_CELLS_MAX] = {0};
    for (enum column column = ROLE; column < COLUMN_COUNT; column++) {
        if (places[column] < count) {
            known[places[column]] = true;
        }
    }
    table->has_header = true;
    ctl_layout_read(&table->layout, headings, count, known, places[PERSON]);
    if (table->layout.role_cell && places[ROLE] >= count && !table->schedule->remarks.problems) {
        ctl_csv_problem(&table->schedule->remarks, "there is no column \"%s\"; check --column",
            ctl_csv_shown(table->layout.role_cell));
    }
}

/* Returns false after a problem. */
static bool times_read(struct table *table, char *const *cells, struct row *row)
{
    const char *end_time = hours_split(cells[HOURS]);
    for (enum column column = START_DATE; column < HOURS; column++) {
        if (!cell_merge(table, row, cells[column], column < END_DATE ? &row->start : &row->end)) {
            return false;
        }
    }
    if (!cell_merge(table, row, cells[HOURS], &row->start) || !cell_merge(table, row, end_time, &row->end)) {
        return false;
    }
    bool only_dates = !cells[START][0] && !cells[START_TIME][0] && !cells[END][0] && !cells[END_TIME][0] &&
                      !cells[HOURS][0] && !row->start.time_s && !row->end.time_s;
    if (only_dates) {
        row->start.has_time = row->end.has_time = row->start.has_offset = row->end.has_offset = false;
    }
    bool is_serial = row->start.clock == CTL_CLOCK_SERIAL || row->end.clock == CTL_CLOCK_SERIAL;
    if (is_serial && !only_dates && row->end.orders && cells[START][0] && cells[END][0]) {
        row->start.has_time = row->end.has_time = true; /* Midnight has no fraction. */
    }
    if (!row->start.orders) {
        ctl_csv_problem(&table->schedule->remarks,
            "the shift has no date; every row needs one under \"date\" or \"start\"");
        return false;
    }
    if (row->start.has_time != row->end.has_time) {
        ctl_csv_problem(
            &table->schedule->remarks, "the shift needs a time in both \"start\" and \"end\", or in neither");
        return false;
    }
    table->is_24_hour |=
        row->start.has_time && (row->start.clock == CTL_CLOCK_24 || row->end.clock == CTL_CLOCK_24);
    return true;
}

static void row_free(struct row *row)
{
    free(row->person);
    json_decref(row->entry.objection);
    json_decref(row->entry.unread);
}

/* Whether the row may reach into the time of interest, with its dates in one of these orders. */
static bool row_matters(const struct ctl_schedule *schedule, const struct row *row, unsigned orders)
{
    const struct ctl_moment *end = row->end.orders ? &row->end : &row->start;
    bool matters = false;
    for (unsigned order = 0; order < CTL_DATE_ORDERS; order++) {
        matters |= (orders & (1U << order)) && end->date_s[order] + 3 * CTL_DAY_S > schedule->from_s &&
                   (!schedule->until_s || row->start.date_s[order] - CTL_DAY_S < schedule->until_s);
    }
    return matters;
}

static void holder_parse(struct table *table, struct row row, char *const *cells)
{
    struct ctl_csv *csv = &table->schedule->remarks;
    const char *cell = cells[row.place];
    bool vacant = !cell[0] || (!csv->literal && ctl_words_vacant(cell)) ||
                  (table->layout.is_grid && ctl_words_all(cell, "off annual leave"));
    if (table->layout.is_grid && ctl_words_all(table->layout.headings[row.place], "day tag weekday") &&
        ctl_moment_is_on(&row.start, cell)) {
        return;
    }
    if (row_matters(table->schedule, &row, table->orders) && table->cells <= CELLS_MAX) {
        table->cells += table->layout.count;
        row.entry = ctl_layout_entry(&table->layout, cells, row.place, row.start.has_time);
    }
    if (table->count == CTL_CSV_ROWS_MAX || table->cells > CELLS_MAX) {
        ctl_csv_problem(
            csv, "there are too many entries; split the file, or import a shorter time with --until");
    } else if (WP_ARRAY_RESERVE(table->rows, table->count, table->capacity, 64) ||
               (!vacant && !(row.person = strdup(cell)))) {
        ctl_csv_problem(csv, "out of memory");
    } else {
        table->rows[table->count++] = row;
        return;
    }
    row_free(&row);
}

static void row_parse(struct ctl_csv *csv, char *const *cells, void *context)
{
    struct table *table = context;
    const struct ctl_layout *layout = &table->layout;
    struct row row = {.line = csv->line};
    if (ctl_layout_is_absence(layout, csv->cells)) {
        table->absences++;
        return;
    }
    if (!cells[ROLE][0] && !table->roleless_line) {
        table->roleless_line = csv->line;
    }
    if (is_other_role(table, cells[ROLE])) {
        table->other_roles++;
        return;
    }
    bool was_valid = !csv->problems;
    bool has_times = times_read(table, cells, &row);
    bool may_skip = was_valid && !has_times;
    for (row.place = 0; row.place < layout->count; row.place++) {
        if (layout->uses[row.place] == CTL_COLUMN_HOLDER && has_times) {
            holder_parse(table, row, csv->cells);
        } else if (layout->uses[row.place] == CTL_COLUMN_HOLDER) {
            may_skip = may_skip && ctl_people_skip_row(table->schedule, csv->cells[row.place]);
        }
    }
    if (may_skip) {
        ctl_csv_demote(csv);
    }
}

/* Returns the days from an all-day row's end to its hand-over: 0 if rows end on the date on which the next
 * one starts, and otherwise 1. */
static int64_t last_day_find(const struct table *table, unsigned order)
{
    unsigned chained = 0;
    unsigned whole = 0;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct row *row = &table->rows[i];
        int64_t end_s = row->end.date_s[order];
        if (row->end.has_time || !row->end.orders) {
            continue;
        }
        whole = end_s == row->start.date_s[order] ? row->line : whole;
        for (uint32_t k = i ? i - 1 : 1; k <= i + 1 && k < table->count; k += 2) {
            int64_t next_s = table->rows[k].start.date_s[order];
            chained = next_s == end_s && end_s > row->start.date_s[order] ? row->line : chained;
            whole = next_s == end_s + CTL_DAY_S ? row->line : whole;
        }
    }
    if (chained && whole) {
        table->schedule->remarks.line = chained;
        ctl_csv_problem(&table->schedule->remarks,
            "the end is ambiguous: here it seems to be the day of the hand-over, but on line %u the shift's "
            "last "
            "day; add times",
            whole);
    }
    return !chained;
}

static bool utc_of(
    struct ctl_schedule *schedule, const struct ctl_moment *moment, int64_t local_s, int64_t *ret_utc_s)
{
    *ret_utc_s = local_s - moment->offset_s;
    if (moment->has_offset) {
        return true;
    }
    if (!ctl_zone_is_set(&schedule->zone)) {
        ctl_csv_problem(&schedule->remarks, "the time has no zone; name one, such as --zone Europe/London");
        return false;
    }
    /* An hour more or less does not matter outside the time of interest. */
    if (ctl_zone_to_utc(&schedule->zone, local_s, ret_utc_s) == 1 || *ret_utc_s + 3600 <= schedule->from_s ||
        (schedule->until_s && *ret_utc_s - 3600 >= schedule->until_s)) {
        return true;
    }
    char text[CTL_ZONE_TEXT_SIZE];
    ctl_csv_problem(&schedule->remarks,
        "%.20s occurs %s in %s, because the clocks change; add its offset from UTC, such as +01:00",
        ctl_zone_format(&CTL_ZONE_UTC, local_s, text),
        ctl_zone_to_utc(&schedule->zone, local_s, ret_utc_s) ? "twice" : "never", schedule->zone.name);
    return false;
}

/* Returns false if the rows after it would only repeat its problem. */
static bool shift_add(struct ctl_schedule *schedule, struct row *row, int64_t start_s, int64_t end_s)
{
    int64_t from_s;
    int64_t until_s;
    if (!utc_of(schedule, &row->start, start_s, &from_s) || !utc_of(schedule, &row->end, end_s, &until_s)) {
        return ctl_zone_is_set(&schedule->zone);
    }
    if (from_s >= until_s) {
        ctl_csv_problem(&schedule->remarks, "the shift does not end after its start");
        return true;
    }
    if (!row->person) {
        ctl_schedule_cover(schedule, from_s, until_s);
        return true;
    }
    ctl_schedule_add(schedule, from_s, until_s, row->person, "");
    if (!row->until_s && until_s > schedule->from_s && (!schedule->until_s || from_s < schedule->until_s)) {
        row->from_s = from_s;
        row->until_s = until_s;
    }
    return true;
}

/* Returns as shift_add does. */
static bool row_add(const struct table *table, struct row *row, unsigned order, int64_t last_day)
{
    struct ctl_schedule *schedule = table->schedule;
    struct ctl_range hours =
        row->start.has_time ? (struct ctl_range){.start = row->start, .end = row->end} : row->entry.hours;
    int64_t start_s = row->start.date_s[order];
    int64_t end_s = row->end.orders ? row->end.date_s[order] : start_s;
    int64_t after_s = end_s + (row->end.orders ? last_day : 1) * CTL_DAY_S;
    bool matters = row_matters(schedule, row, 1U << order);
    if (row->entry.objection && matters) {
        ctl_csv_problem(&schedule->remarks, "%s", json_string_value(row->entry.objection));
        return false;
    }
    if (row->end.has_time && row->end.orders) {
        end_s += row->end.time_s >= CTL_DAY_S - 60 ? CTL_DAY_S : row->end.time_s; /* 23:59 means midnight. */
        return shift_add(schedule, row, start_s + row->start.time_s, end_s);
    }
    if (!hours.start.has_time && schedule->handover_s >= 0) {
        return shift_add(schedule, row, start_s + schedule->handover_s, after_s + schedule->handover_s);
    }
    if (!hours.start.has_time && !matters) {
        ctl_schedule_cover(schedule, start_s, after_s);
        return true;
    }
    if (!hours.start.has_time) {
        ctl_csv_problem(
            &schedule->remarks, "the shift has no times; say when a day begins, such as --handover 08:00");
        return false;
    }
    if (after_s <= start_s || after_s - start_s > YEAR_JUMP_S) {
        ctl_csv_problem(&schedule->remarks, "the last day must follow the first, within 300 days");
        return true;
    }
    if (matters) {
        ctl_schedule_hours_check(schedule, &hours, table->is_24_hour);
    }
    for (int64_t at_s = start_s + hours.start.time_s; start_s < after_s; start_s += CTL_DAY_S) {
        if (!shift_add(schedule, row, at_s, at_s + ctl_hours_length_s(&hours))) {
            return false;
        }
        at_s += CTL_DAY_S;
    }
    return true;
}

static int row_compare(const void *a, const void *b)
{
    const struct row *x = a;
    const struct row *y = b;
    int64_t difference = x->from_s - y->from_s;
    if (!difference) {
        difference = x->until_s != y->until_s ? y->until_s - x->until_s : (int64_t)x->line - y->line;
    }
    return (difference > 0) - (difference < 0);
}

/* Returns a heading under which only `a` has this text, or NULL. Unless the rows are in doubt anyway,
 * it is an unknown column that both have filled, such as "Department". */
static const char *difference_find(const struct row *a, const struct row *b, bool is_same)
{
    bool in_doubt = is_same || a->entry.is_unusual || b->entry.is_unusual;
    json_t *cells = a->entry.unread;
    for (void *at = json_object_iter(cells); at; at = json_object_iter_next(cells, at)) {
        const json_t *other = json_object_get(b->entry.unread, json_object_iter_key(at));
        if ((in_doubt || json_is_string(other)) && !json_equal(json_object_iter_value(at), other)) {
            return json_object_iter_key(at);
        }
    }
    return NULL;
}

/* A row that overlaps another one takes the role from it. That is an error if they only seem to be about the
 * same time and role. */
static void rivals_check(const struct table *table, const struct row *outer, const struct row *row)
{
    struct ctl_csv *csv = &table->schedule->remarks;
    bool is_same = row->from_s == outer->from_s && row->until_s == outer->until_s;
    const char *heading = difference_find(row, outer, is_same);
    heading = heading ? heading : difference_find(outer, row, is_same);
    csv->line = row->line;
    if (is_same && row->place != outer->place) {
        ctl_csv_problem(csv, "two columns name a holder for the same time; choose one with --column HEADING");
    } else if (heading) {
        ctl_csv_problem(csv,
            "only \"%s\" tells this row from line %u, which names somebody else for that time; give the "
            "shifts' hours with --shifts, rename the column to \"role\", or list its heading in --ignore",
            ctl_csv_shown(heading), outer->line);
    } else if (is_same && row->start.has_time && !row->end.orders && !table->is_24_hour &&
               row->start.clock == CTL_CLOCK_UNKNOWN && row->end.clock == CTL_CLOCK_UNKNOWN) {
        ctl_csv_problem(csv, CTL_HOURS_AMBIGUOUS);
    }
}

/* Reorders the rows. */
static void overlaps_check(const struct table *table)
{
    const struct row *outer = table->rows;
    qsort(table->rows, table->count, sizeof *table->rows, row_compare);
    for (uint32_t i = 1; i < table->count && !table->schedule->remarks.problems; i++) {
        const struct row *row = &table->rows[i];
        const struct row *rival =
            row->from_s == row[-1].from_s && row->until_s == row[-1].until_s ? row - 1 : outer;
        bool competes = row->until_s <= outer->until_s || outer->until_s - row->from_s > HANDOVER_OVERLAP_S;
        if (row->until_s && competes && strcasecmp(row->person, rival->person) != 0) {
            rivals_check(table, rival, row);
        }
        if (row->until_s > outer->until_s) {
            outer = row;
        }
    }
}

static void rows_add(const struct table *table)
{
    struct ctl_csv *csv = &table->schedule->remarks;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct row *row = &table->rows[i];
        if (dates_differ(&row->start, table->orders) || dates_differ(&row->end, table->orders)) {
            csv->line = row->line;
            ctl_csv_problem(csv, "the date \"%s\" is ambiguous; give --date-order dmy, mdy or ymd",
                ctl_csv_shown(row->date));
            return;
        }
    }
    unsigned order = (unsigned)__builtin_ctz(table->orders);
    int64_t last_day = last_day_find(table, order);
    for (uint32_t i = 0; i < table->count; i++) {
        int64_t start_s = table->rows[i].start.date_s[order];
        int64_t above_s = table->rows[i ? i - 1 : 0].start.date_s[order];
        csv->line = table->rows[i].line;
        if (llabs(start_s - above_s) > YEAR_JUMP_S) {
            ctl_csv_warning(csv, "the date is %lld days from that on line %u; check the year of both",
                llabs(start_s - above_s) / CTL_DAY_S, table->rows[i - 1].line);
        }
        struct row *row = &table->rows[i];
        bool was_valid = !csv->problems;
        bool goes_on = row_add(table, row, order, last_day);
        if (was_valid && csv->problems && !row->until_s && row->person &&
            table->schedule->count < WP_ROLE_SHIFTS_MAX &&
            ctl_people_skip_row(table->schedule, row->person)) {
            ctl_csv_demote(csv);
        } else if (!goes_on) {
            return;
        }
    }
    if (table->count > 0) {
        overlaps_check(table);
    }
}

void ctl_rota_table_parse(struct ctl_schedule *schedule, const char *text, size_t size)
{
    static const struct ctl_csv_format format = {columns, COLUMN_COUNT, row_parse, header_parse};
    struct table table = {.schedule = schedule, .layout.schedule = schedule, .orders = schedule->date_orders};
    ctl_csv_parse(&schedule->remarks, &format, text, size, &table);
    if (schedule->remarks.problems && !table.has_header) {
        schedule->remarks.line = 0;
        ctl_csv_problem(&schedule->remarks,
            "expected iCalendar, or a row for each shift under a header such as date,start,end,name");
    }
    if (table.other_roles && table.roleless_line) { /* A spreadsheet saves merged cells like this. */
        schedule->remarks.line = table.roleless_line;
        ctl_csv_problem(&schedule->remarks, "the \"role\" is empty; with several roles, every row needs one");
    }
    if (table.other_roles) {
        schedule->remarks.line = 0;
        ctl_csv_warning(&schedule->remarks, "skipping the rows whose \"role\" is not %s (%u)",
            table.layout.role_cell ? table.layout.role_cell : schedule->role, table.other_roles);
    }
    if (table.absences) {
        schedule->remarks.line = 0;
        ctl_csv_warning(
            &schedule->remarks, "skipping the rows of leave and other absence (%u)", table.absences);
    }
    if (!schedule->remarks.problems) {
        rows_add(&table);
    }
    for (uint32_t i = 0; i < table.count; i++) {
        row_free(&table.rows[i]);
    }
    free(table.rows);
}
