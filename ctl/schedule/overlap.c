/* A row that overlaps another one takes the role from it. That is right for a swap, and wrong if one of them
 * is another shift or another department's. */
#include "ctl/schedule/overlap.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "ctl/schedule/advice.h"

static int row_compare(const void *a, const void *b)
{
    const struct ctl_rota_row *x = a;
    const struct ctl_rota_row *y = b;
    int64_t difference = x->from_s - y->from_s;
    if (!difference) {
        difference = x->until_s != y->until_s ? y->until_s - x->until_s : (int64_t)x->line - y->line;
    }
    return (difference > 0) - (difference < 0);
}

/* Returns the label of a column in which only `a` has this text, or NULL. Unless the rows are in doubt
 * anyway, it is an unknown column that both have filled, such as "Department". */
static const char *difference_find(const struct ctl_rota_row *a, const struct ctl_rota_row *b, bool is_same)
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

static const char *kind_of(const struct ctl_rota_row *row, const char *label)
{
    return json_string_value(json_array_get(json_object_get(row->entry.unread, label), 0));
}

static void kind_offer(
    const struct ctl_layout *layout, json_t *question, const struct ctl_rota_row *row, const char *label)
{
    char code[CTL_KEY_SIZE];
    const char *kind = kind_of(row, label);
    if (kind && !ctl_hours_code_find(&layout->schedule->hours, kind)) {
        ctl_question_offer_shift(question, kind, row->start.has_time);
    } else if (kind) {
        ctl_question_offer(question, "shifts", "not on call for this role", "%s=off",
            ctl_hours_code(ctl_csv_shown(kind), code));
    }
}

static json_t *rows_question(const struct ctl_layout *layout, const struct ctl_rota_row *outer,
    const struct ctl_rota_row *row, const char *label)
{
    json_t *question =
        ctl_question_new("only \"%s\" tells this row from line %u, which names somebody else for that time",
            label, outer->line);
    for (unsigned i = 0; i < layout->count; i++) {
        if (strcmp(layout->columns[i].label, label) != 0) {
            continue;
        }
        if (layout->columns[i].is_stated) {
            kind_offer(layout, question, outer, label);
            kind_offer(layout, question, row, label);
        } else {
            ctl_layout_offer_all(layout, question, i);
        }
    }
    return question;
}

static json_t *columns_question(const struct ctl_layout *layout, unsigned a, unsigned b)
{
    const char *first = layout->columns[a].label;
    const char *second = layout->columns[b].label;
    json_t *question =
        ctl_question_new("two columns name a holder for the same time: \"%s\" and \"%s\"", first, second);
    ctl_layout_offer(layout, question, a, CTL_MEANS_IGNORE);
    ctl_layout_offer(layout, question, b, CTL_MEANS_IGNORE);
    if (layout->holders == CTL_MEANS_NAME) {
        ctl_question_offer(question, "layout", "each has its own hours, or days such as Sat-Sun, or both",
            "%s=name " CTL_HOURS_BLANK ", %s=name " CTL_HOURS_BLANK, first, second);
    }
    return question;
}

static void rivals_check(const struct ctl_layout *layout, const struct ctl_rota_row *outer,
    const struct ctl_rota_row *row, bool is_24_hour)
{
    struct ctl_schedule *schedule = layout->schedule;
    bool is_same = row->from_s == outer->from_s && row->until_s == outer->until_s;
    const char *label = difference_find(row, outer, is_same);
    label = label ? label : difference_find(outer, row, is_same);
    schedule->remarks.line = row->line;
    if (is_same && ctl_entry_is_coded(layout)) {
        char start[CTL_ZONE_TEXT_SIZE];
        json_t *question = ctl_question_new(
            "both %s and %s are on call from %s; correct the rota, unless the shift is not this role's",
            outer->person, row->person, ctl_zone_format(&schedule->zone, row->from_s, start));
        kind_offer(layout, question, outer, "*");
        if (label) {
            kind_offer(layout, question, row, "*");
        }
        ctl_question_ask(schedule, question);
    } else if (is_same && row->place != outer->place) {
        ctl_question_ask(schedule, columns_question(layout, outer->place, row->place));
    } else if (is_same && row->start.has_time && !row->end.orders && !is_24_hour &&
               row->start.clock == CTL_CLOCK_UNKNOWN && row->end.clock == CTL_CLOCK_UNKNOWN &&
               (!label || row->start.time_s == row->end.time_s)) {
        /* "8-8" stands for both the day and the night. */
        json_t *question =
            label ? rows_question(layout, outer, row, label) : ctl_question_new(CTL_HOURS_AMBIGUOUS);
        if (label) {
            ctl_layout_offer(layout, question, row->time_place, CTL_MEANS_IGNORE);
        }
        ctl_question_ask(schedule, question);
    } else if (label) {
        ctl_question_ask(schedule, rows_question(layout, outer, row, label));
    }
}

void ctl_overlaps_check(const struct ctl_layout *layout, const struct ctl_rota_rows *rows)
{
    if (rows->count == 0) {
        return;
    }
    const struct ctl_rota_row *outer = rows->all;
    qsort(rows->all, rows->count, sizeof *rows->all, row_compare);
    for (uint32_t i = 1; i < rows->count && !layout->schedule->remarks.problems; i++) {
        const struct ctl_rota_row *row = &rows->all[i];
        const struct ctl_rota_row *rival =
            row->from_s == row[-1].from_s && row->until_s == row[-1].until_s ? row - 1 : outer;
        bool competes =
            row->until_s <= outer->until_s || outer->until_s - row->from_s > CTL_HANDOVER_OVERLAP_S;
        if (row->until_s && competes && strcasecmp(row->person, rival->person) != 0) {
            rivals_check(layout, rival, row, rows->is_24_hour);
        }
        if (row->until_s > outer->until_s) {
            outer = row;
        }
    }
}
