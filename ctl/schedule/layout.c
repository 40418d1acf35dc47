/* Each heading gets a rank for how surely it is the role's, and the columns of the highest rank hold its
 * shifts. Any other column is ignored only while its cells cannot change who is on call. */
#include "ctl/schedule/layout.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "ctl/schedule/people.h"

#define PART_CODES CTL_PART_WORDS " am pm d n ld"
#define NEUTRAL CTL_DUTY_WORDS " name person doctor"
#define YES "yes y x true 1 ja"
#define NO "no n false 0 nein"

static const char jobs[] = "consultant registrar physician resident attending fellow surgeon nurse clinician "
                           "employee assignee who arzt mitarbeiter";
static const char kinds[] = "shift type kind status duty activity assignment task category period session "
                            "dienst dienstart schicht art";
static const char usual_kinds[] =
    NEUTRAL " " PART_CODES " all full long week regular normal override swap cover extra locum confirmed";
static const char rivals[] = "swap swaps swapped cover covered by with to replacement replaced "
                             "substitute instead changed locum ooh actual vertretung tausch";
static const char details[] =
    "note notes comment comments remarks bemerkung phone telephone tel mobile pager "
    "bleep ext extension contact email mail id week wk month updated created duration";

enum rank { RANK_NONE, RANK_JOB, RANK_SHIFT, RANK_ROLE, RANK_CHOSEN_LOOSELY, RANK_CHOSEN };

/* Whether the heading has the words of `subject`, and besides only those of a shift. */
static bool is_about(const struct ctl_schedule *schedule, const char *heading, const char *subject)
{
    char rest[CTL_KEY_SIZE];
    char key[CTL_KEY_SIZE];
    struct ctl_range range;
    (void)snprintf(rest, sizeof rest, "%.200s", heading);
    if (ctl_range_find(rest, &range)) {
        memset(rest + range.at, ' ', range.size);
    }
    if (subject[0] && !ctl_words_all(ctl_words_key(subject, NEUTRAL, key), ctl_words_key(rest, "", rest))) {
        return false;
    }
    ctl_words_key(rest, ctl_words_key(subject, "", key), rest);
    for (unsigned i = 0; i < schedule->hours.count; i++) {
        ctl_words_key(rest, schedule->hours.names[i], rest);
    }
    return !ctl_words_key(rest, NEUTRAL " long " PART_CODES, rest)[0];
}

static bool names_part(const struct ctl_schedule *schedule, const char *text)
{
    struct ctl_range range;
    bool is_whole = ctl_words_any(text, "all full 24h 24") ||
                    (ctl_words_any(text, CTL_DAY_WORDS) && ctl_words_any(text, CTL_NIGHT_WORDS));
    return ctl_hours_find(&schedule->hours, text, NULL, &range) ||
           (ctl_words_any(text, PART_CODES) && !is_whole);
}

/* Whether the column says which shift a row is. */
static bool is_shift_heading(const char *heading)
{
    char key[CTL_KEY_SIZE];
    return strcmp(ctl_words_key(heading, "name or", key), "shift") == 0 || strcmp(key, "day night") == 0 ||
           strcmp(key, "am pm") == 0 || strcmp(key, "d n") == 0;
}

static enum rank rank_of(const struct ctl_schedule *schedule, const char *heading)
{
    char key[CTL_KEY_SIZE];
    const char *chosen = schedule->column;
    if (chosen && strcasecmp(heading, chosen) == 0) {
        return RANK_CHOSEN;
    }
    if (chosen && is_about(schedule, heading, chosen)) {
        return names_part(schedule, heading) ? RANK_CHOSEN : RANK_CHOSEN_LOOSELY;
    }
    if (schedule->role && (is_about(schedule, heading, schedule->role) ||
                              (schedule->role_name[0] && is_about(schedule, heading, schedule->role_name)))) {
        return RANK_ROLE;
    }
    if (is_shift_heading(heading) || !ctl_words_key(heading, "", key)[0]) {
        return RANK_NONE;
    }
    if (is_about(schedule, heading, "")) {
        return RANK_SHIFT;
    }
    return ctl_words_all(ctl_words_key(heading, NEUTRAL " " PART_CODES, key), jobs) ? RANK_JOB : RANK_NONE;
}

/* Whether an unknown column of a grid may have more of the role's holders. "Surgery on call" has not. */
static bool may_hold(const struct ctl_schedule *schedule, const char *heading)
{
    char key[CTL_KEY_SIZE];
    char own[CTL_KEY_SIZE];
    const char *name = schedule->column ? schedule->column : schedule->role_name;
    return ctl_words_all(ctl_words_key(name ? name : "", NEUTRAL, own), ctl_words_key(heading, "", key)) ||
           (!schedule->column && !ctl_words_any(heading, "call oncall") &&
               !ctl_words_all(heading, "day tag weekday"));
}

/* Of a column that has no holders. */
static enum ctl_column_use use_of(const struct ctl_layout *layout, const char *heading, enum rank rank)
{
    char key[CTL_KEY_SIZE];
    const struct ctl_schedule *schedule = layout->schedule;
    bool is_shift = rank == RANK_SHIFT && names_part(schedule, heading) && !ctl_words_all(heading, "day tag");
    if (ctl_words_all(heading, schedule->ignored)) {
        return CTL_COLUMN_NONE;
    }
    if (is_shift_heading(heading) ||
        ctl_words_all(ctl_words_key(heading, "name of entry event", key), kinds)) {
        return CTL_COLUMN_KIND;
    }
    bool is_detail = ctl_words_any(heading, details);
    if (ctl_words_all(ctl_words_key(heading, NEUTRAL, key), rivals) ||
        (layout->is_grid && !is_detail && !ctl_words_absent(heading) && may_hold(schedule, heading)) ||
        (!(layout->is_grid && schedule->column) && (is_shift || rank == RANK_ROLE))) {
        return CTL_COLUMN_RIVAL;
    }
    return is_detail ? CTL_COLUMN_DETAIL : CTL_COLUMN_OTHER;
}

/* "Day" beside "Date" is usually the weekday, so it makes no grid by itself. */
static enum rank best_rank(const struct ctl_layout *layout, const enum rank *ranks, const bool *known)
{
    enum rank best = RANK_NONE;
    bool has_strangers = false;
    for (unsigned i = 0; i < layout->count; i++) {
        const char *heading = layout->headings[i];
        if (known[i] || !heading[0] ||
            (ranks[i] == RANK_SHIFT && ctl_words_all(heading, "day tag weekday"))) {
            continue;
        }
        best = ranks[i] > best ? ranks[i] : best;
        has_strangers |= ranks[i] == RANK_NONE && use_of(layout, heading, RANK_NONE) == CTL_COLUMN_OTHER;
    }
    return best == RANK_JOB && has_strangers ? RANK_NONE : best;
}

void ctl_layout_read(
    struct ctl_layout *layout, char *const *headings, unsigned count, const bool *known, unsigned person)
{
    WP_ASSERT(count <= CTL_RECORD_CELLS_MAX);
    struct ctl_schedule *schedule = layout->schedule;
    enum rank ranks[CTL_RECORD_CELLS_MAX];
    layout->headings = headings;
    layout->count = count;
    for (unsigned i = 0; i < count; i++) {
        ranks[i] = rank_of(schedule, headings[i]);
    }
    enum rank best = best_rank(layout, ranks, known);
    layout->is_grid = best >= RANK_CHOSEN_LOOSELY || person >= count;
    layout->role_cell = best < RANK_CHOSEN_LOOSELY ? schedule->column : NULL;
    if (layout->is_grid && best == RANK_NONE) {
        ctl_csv_problem(&schedule->remarks,
            "no column is headed \"name\", or with the role's name; choose one with --column HEADING");
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        if (known[i] || !headings[i][0]) {
            continue;
        }
        if (layout->is_grid ? ranks[i] == best : strcasecmp(headings[i], headings[person]) == 0) {
            layout->uses[i] = layout->is_grid || i == person ? CTL_COLUMN_HOLDER : CTL_COLUMN_RIVAL;
            continue;
        }
        layout->uses[i] = use_of(layout, headings[i], ranks[i]);
        if (layout->uses[i] > CTL_COLUMN_KIND) {
            ctl_csv_warning(&schedule->remarks, "ignoring the column \"%s\"", ctl_csv_shown(headings[i]));
        }
    }
}

bool ctl_layout_is_absence(const struct ctl_layout *layout, char *const *cells)
{
    for (unsigned i = 0; i < layout->count; i++) {
        if (layout->uses[i] == CTL_COLUMN_KIND &&
            (ctl_words_leave(cells[i]) || ctl_words_all(cells[i], "al sl toil") ||
                strcasecmp(cells[i], "a/l") == 0 || strcasecmp(cells[i], "not on call") == 0)) {
            return true;
        }
    }
    return false;
}

/* Takes the hours of a shift's name, which is a cell or a heading. */
static void part_read(const struct ctl_schedule *schedule, const char *name, struct ctl_entry *entry)
{
    if (entry->hours.start.has_time || !names_part(schedule, name) ||
        ctl_hours_find(&schedule->hours, name, NULL, &entry->hours) || entry->objection) {
        return;
    }
    entry->objection = json_sprintf("the shift \"%s\" has no hours; give them like " CTL_SHIFTS_EXAMPLE
                                    ", or in columns such as date,start,end,name",
        ctl_csv_shown(name));
}

/* Whether a cell that is not read would change who is on call. */
static bool would_decide(
    const struct ctl_layout *layout, char *const *cells, unsigned place, const char *holder, bool has_times)
{
    const char *heading = layout->headings[place];
    const char *cell = cells[place];
    struct ctl_range range;
    struct ctl_zone zone;
    bool is_flag = ctl_words_all(cell, YES) || !cell[strspn(cell, "0123456789.,")];
    if (layout->uses[place] == CTL_COLUMN_RIVAL) {
        return !ctl_words_all(cell, NO) && strcasecmp(cell, holder) != 0 && !(is_flag && has_times);
    }
    if (ctl_words_absent(heading)) {
        return ctl_words_all(cell, YES) || strcasecmp(cell, holder) == 0 || ctl_words_absent(cell) ||
               (ctl_words_any(heading, "reason type code category") && !ctl_words_all(cell, NO " none"));
    }
    if (ctl_words_all(heading, "on call oncall duty active")) {
        return ctl_words_all(cell, NO);
    }
    if (ctl_words_any(heading, "zone timezone tz")) {
        return ctl_zone_is_set(&layout->schedule->zone) && ctl_zone_find(cell, &zone) &&
               !ctl_zone_equal(&zone, &layout->schedule->zone);
    }
    bool is_time = ctl_moment_parse(cell, &range.start) && !range.start.orders;
    bool has_hours =
        (is_time || ctl_range_find(cell, &range)) && (strchr(cell, ':') || range.start.clock == CTL_CLOCK_12);
    if (layout->uses[place] != CTL_COLUMN_OTHER) {
        return ctl_words_leave(cell);
    }
    bool has_people =
        layout->is_grid || ctl_words_any(heading, jobs) || ctl_words_any(heading, "backup second 2nd call");
    return !has_people && (ctl_words_leave(cell) || (has_hours && !has_times));
}

struct ctl_entry ctl_layout_entry(
    struct ctl_layout *layout, char *const *cells, unsigned place, bool has_times)
{
    WP_ASSERT(layout->uses[place] == CTL_COLUMN_HOLDER);
    const struct ctl_schedule *schedule = layout->schedule;
    struct ctl_entry entry = {.unread = json_object()};
    if (layout->is_grid && !has_times) {
        part_read(schedule, layout->headings[place], &entry);
    }
    for (unsigned i = 0; i < layout->count; i++) {
        char key[CTL_KEY_SIZE];
        const char *cell = cells[i];
        enum ctl_column_use use = layout->uses[i];
        if (use <= CTL_COLUMN_HOLDER || !cell[0] || ctl_words_vacant(cell)) {
            continue;
        }
        if (use == CTL_COLUMN_OTHER && ctl_words_all(ctl_words_key(cell, NEUTRAL, key), CTL_PART_WORDS)) {
            use = CTL_COLUMN_KIND;
        }
        if (use == CTL_COLUMN_KIND && !is_about(schedule, cell, "") &&
            ctl_words_key(ctl_words_key(cell, usual_kinds, key), schedule->ignored, key)[0]) {
            ctl_csv_warning(&layout->schedule->remarks, "taking \"%s\" as time on call", ctl_csv_shown(cell));
            entry.is_unusual = true;
        }
        if (use == CTL_COLUMN_KIND && !has_times) {
            part_read(schedule, cell, &entry);
        }
        if (!entry.objection && use == CTL_COLUMN_KIND &&
            ctl_words_away(ctl_words_key(cell, schedule->ignored, key))) {
            entry.objection = json_sprintf(
                "\"%s\" may be leave or a shift; write \"leave\", or list a shift's words in --ignore",
                ctl_csv_shown(cell));
        }
        if (use == CTL_COLUMN_OTHER) { /* Such as "Department", if only some rows are the role's. */
            (rank_of(schedule, cell) == RANK_ROLE ? layout->has_role : layout->has_other)[i] = true;
        }
        if (!entry.objection && (use != CTL_COLUMN_KIND || ctl_words_all(cell, "no false nein")) &&
            ((layout->has_role[i] && layout->has_other[i]) ||
                would_decide(layout, cells, i, cells[place], has_times))) {
            entry.objection = json_sprintf("\"%s\" under \"%s\" may change who is on call; correct the row, "
                                           "or list the heading in --ignore",
                ctl_csv_shown(cell), ctl_csv_shown(layout->headings[i]));
        }
        if (use != CTL_COLUMN_DETAIL) {
            bool is_kind = use != CTL_COLUMN_OTHER || ctl_words_all(layout->headings[i], "day tag weekday");
            json_object_set_new(entry.unread, layout->headings[i], json_pack(is_kind ? "[s]" : "s", cell));
        }
    }
    if (!has_times && !entry.hours.start.has_time) {
        (void)ctl_people_hours_find(layout->schedule, cells[place], &entry.hours);
    }
    return entry;
}
