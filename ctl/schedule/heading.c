/* Each heading gets a rank for how surely it is the role's, and the columns of the highest rank hold its
 * shifts. */
#include "ctl/schedule/heading.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const char kinds[] = "shift type kind status duty activity assignment task category period session "
                            "dienst dienstart schicht art";
static const char rivals[] = "swap swaps swapped cover covered by with to replacement replaced "
                             "substitute instead changed locum ooh actual vertretung tausch";
static const char details[] =
    "note notes comment comments remarks bemerkung phone telephone tel mobile pager "
    "bleep ext extension contact email mail id week wk month updated created duration";

enum rank { RANK_NONE, RANK_JOB, RANK_SHIFT, RANK_ROLE, RANK_CHOSEN_LOOSELY, RANK_CHOSEN };

bool ctl_heading_is_about(const struct ctl_schedule *schedule, const char *heading, const char *subject)
{
    char rest[CTL_KEY_SIZE];
    char key[CTL_KEY_SIZE];
    struct ctl_range range;
    (void)snprintf(rest, sizeof rest, "%.200s", heading);
    if (ctl_range_find(rest, &range)) {
        memset(rest + range.at, ' ', range.size);
    }
    if (subject[0] &&
        !ctl_words_all(ctl_words_key(subject, CTL_NEUTRAL_WORDS, key), ctl_words_key(rest, "", rest))) {
        return false;
    }
    ctl_words_key(rest, ctl_words_key(subject, "", key), rest);
    for (unsigned i = 0; i < schedule->hours.count; i++) {
        ctl_words_key(rest, schedule->hours.names[i], rest);
    }
    return !ctl_words_key(rest, CTL_NEUTRAL_WORDS " long " CTL_PART_CODES, rest)[0];
}

bool ctl_heading_names_part(const struct ctl_schedule *schedule, const char *text)
{
    struct ctl_range range;
    bool is_whole = ctl_words_any(text, "all full 24h 24") ||
                    (ctl_words_any(text, CTL_DAY_WORDS) && ctl_words_any(text, CTL_NIGHT_WORDS));
    return ctl_hours_find(&schedule->hours, text, NULL, &range) ||
           (ctl_words_any(text, CTL_PART_CODES) && !is_whole);
}

/* Whether the column says which shift a row is. */
static bool is_shift_heading(const char *heading)
{
    char key[CTL_KEY_SIZE];
    return strcmp(ctl_words_key(heading, "name or", key), "shift") == 0 || strcmp(key, "day night") == 0 ||
           strcmp(key, "am pm") == 0 || strcmp(key, "d n") == 0;
}

static enum rank rank_of(const struct ctl_layout *layout, const char *heading)
{
    char key[CTL_KEY_SIZE];
    const struct ctl_schedule *schedule = layout->schedule;
    const char *chosen = layout->chosen;
    if (chosen && strcasecmp(heading, chosen) == 0) {
        return RANK_CHOSEN;
    }
    if (chosen && ctl_heading_is_about(schedule, heading, chosen)) {
        return ctl_heading_names_part(schedule, heading) ? RANK_CHOSEN : RANK_CHOSEN_LOOSELY;
    }
    if (schedule->role &&
        (ctl_heading_is_about(schedule, heading, schedule->role) ||
            (schedule->role_name[0] && ctl_heading_is_about(schedule, heading, schedule->role_name)))) {
        return RANK_ROLE;
    }
    if (is_shift_heading(heading) || !ctl_words_key(heading, "", key)[0]) {
        return RANK_NONE;
    }
    if (ctl_heading_is_about(schedule, heading, "")) {
        return RANK_SHIFT;
    }
    return ctl_words_all(ctl_words_key(heading, CTL_NEUTRAL_WORDS " " CTL_PART_CODES, key), CTL_JOB_WORDS)
               ? RANK_JOB
               : RANK_NONE;
}

/* Whether an unknown column of a grid may have more of the role's holders. "Surgery on call" has not. */
static bool may_hold(const struct ctl_schedule *schedule, const char *heading)
{
    char key[CTL_KEY_SIZE];
    char own[CTL_KEY_SIZE];
    const char *name = schedule->column ? schedule->column : schedule->role_name;
    return ctl_words_all(
               ctl_words_key(name ? name : "", CTL_NEUTRAL_WORDS, own), ctl_words_key(heading, "", key)) ||
           (!schedule->column && !ctl_words_any(heading, "call oncall") &&
               !ctl_words_all(heading, "day tag weekday"));
}

/* Of a column that has no holders. */
static enum ctl_meaning meaning_of(const struct ctl_layout *layout, const char *heading, enum rank rank)
{
    char key[CTL_KEY_SIZE];
    const struct ctl_schedule *schedule = layout->schedule;
    bool is_shift =
        rank == RANK_SHIFT && ctl_heading_names_part(schedule, heading) && !ctl_words_all(heading, "day tag");
    if (ctl_words_all(heading, schedule->ignored)) {
        return CTL_MEANS_IGNORE;
    }
    if (is_shift_heading(heading) ||
        ctl_words_all(ctl_words_key(heading, "name of entry event", key), kinds)) {
        return CTL_MEANS_SHIFT;
    }
    bool is_detail = ctl_words_any(heading, details);
    if (ctl_words_all(ctl_words_key(heading, CTL_NEUTRAL_WORDS, key), rivals) ||
        (layout->is_grid && !is_detail && !ctl_words_absent(heading) && may_hold(schedule, heading)) ||
        (!(layout->is_grid && schedule->column) && (is_shift || rank == RANK_ROLE))) {
        return CTL_MEANS_RIVAL;
    }
    return is_detail ? CTL_MEANS_DETAIL : CTL_MEANS_UNKNOWN;
}

/* "Day" beside "Date" is usually the weekday, so it makes no grid by itself. */
static enum rank best_rank(const struct ctl_layout *layout, const enum rank *ranks)
{
    enum rank best = RANK_NONE;
    bool has_strangers = false;
    for (unsigned i = 0; i < layout->count; i++) {
        const char *heading = layout->columns[i].heading;
        if (layout->columns[i].meaning != CTL_MEANS_UNKNOWN || !heading[0] ||
            (ranks[i] == RANK_SHIFT && ctl_words_all(heading, "day tag weekday"))) {
            continue;
        }
        best = ranks[i] > best ? ranks[i] : best;
        has_strangers |= ranks[i] == RANK_NONE && meaning_of(layout, heading, RANK_NONE) == CTL_MEANS_UNKNOWN;
    }
    return best == RANK_JOB && has_strangers ? RANK_NONE : best;
}

bool ctl_heading_names_role(const struct ctl_layout *layout, const char *text)
{
    return rank_of(layout, text) == RANK_ROLE;
}

void ctl_headings_read(struct ctl_layout *layout, unsigned person, bool seeks_names)
{
    enum rank ranks[CTL_RECORD_CELLS_MAX] = {0};
    for (unsigned i = 0; i < layout->count; i++) {
        ranks[i] = rank_of(layout, layout->columns[i].heading);
    }
    enum rank best = best_rank(layout, ranks);
    bool is_chosen = best >= RANK_CHOSEN_LOOSELY;
    for (unsigned i = 0; i < layout->count; i++) {
        is_chosen |= layout->columns[i].meaning == CTL_MEANS_NAME && ranks[i] >= RANK_CHOSEN_LOOSELY;
    }
    layout->is_grid =
        layout->holders == CTL_MEANS_NAME && (is_chosen || person >= layout->count || !seeks_names);
    layout->role_cell = is_chosen ? NULL : layout->schedule->column;
    for (unsigned i = 0; i < layout->count; i++) {
        struct ctl_rota_column *column = &layout->columns[i];
        if (column->meaning != CTL_MEANS_UNKNOWN || !column->heading[0]) {
            continue;
        }
        if (seeks_names && (layout->is_grid ? best != RANK_NONE && ranks[i] == best : i == person)) {
            column->meaning = CTL_MEANS_NAME;
        } else if (!layout->is_grid && person < layout->count &&
                   strcasecmp(column->heading, layout->columns[person].heading) == 0) {
            column->meaning = CTL_MEANS_RIVAL;
        } else {
            column->meaning = meaning_of(layout, column->heading, ranks[i]);
        }
    }
}
