/* "Monday, Friday, 17:00-08:00" may be five nights, four nights, or 87 hours without a break, and "Friday,
 * Monday, 17:00-08:00" is written in the same way. Unless --layout says which, such a row is one shift only
 * if the next one takes over at its end, each date has its time beside it, or it has a weekend to itself. */
#include "ctl/schedule/span.h"

#include <stdio.h>
#include <string.h>

#include "ctl/schedule/advice.h"
#include "proto/role.h"

#define SHAPES_OFFERED_MAX 5U
#define SATURDAY 2 /* Weekdays count from Thursday, as the epoch does. */

static void end_ask(const struct ctl_layout *layout, const struct ctl_rota_row *row, json_t *question)
{
    for (enum ctl_meaning kind = CTL_MEANS_LAST_DAY; kind <= CTL_MEANS_CONTINUOUS_END; kind++) {
        ctl_layout_offer(layout, question, row->end_place, kind);
    }
    layout->schedule->remarks.line = row->line;
    ctl_question_ask(layout->schedule, question);
}

/* An end without a time is the last day, unless rows end on the date on which the next one starts. */
static enum ctl_meaning untimed_find(const struct ctl_layout *layout, const struct ctl_rota_rows *rows)
{
    const struct ctl_rota_row *chained = NULL;
    unsigned whole = 0;
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct ctl_rota_row *row = &rows->all[i];
        int64_t start_s = row->start.date_s[rows->order];
        int64_t end_s = row->end.date_s[rows->order];
        if (row->end.has_time || !row->end.orders) {
            continue;
        }
        whole = end_s == start_s ? row->line : whole;
        for (uint32_t k = i ? i - 1 : 1; k <= i + 1 && k < rows->count; k += 2) {
            int64_t next_s = rows->all[k].start.date_s[rows->order];
            chained = next_s == end_s && end_s > start_s ? row : chained;
            whole = next_s == end_s + CTL_DAY_S ? row->line : whole;
        }
    }
    if (chained && whole) {
        end_ask(layout, chained,
            ctl_question_new("the end is ambiguous: here it seems to be the day of the hand-over, but on "
                             "line %u the shift's last day",
                whole));
    }
    return chained ? CTL_MEANS_HANDOVER_DAY : CTL_MEANS_LAST_DAY;
}

/* A row with times as one shift, in local time. */
struct extent {
    int64_t from_s, until_s;
    int64_t daily_s; /* The length of its hours on one day. */
    bool may_repeat;
};

static struct extent extent_of(const struct ctl_rota_row *row, unsigned order)
{
    struct extent extent = {.from_s = row->start.date_s[order] + row->start.time_s,
        .daily_s = ctl_hours_length_s(&(struct ctl_range){.start = row->start, .end = row->end})};
    extent.until_s = extent.from_s + extent.daily_s;
    if (row->end.orders && row->end.has_time) {
        extent.until_s = row->end.date_s[order] + ctl_hours_end_s(&row->end);
        extent.may_repeat = !row->is_continuous && extent.until_s > extent.from_s + extent.daily_s;
    }
    return extent;
}

static bool overlap(struct extent a, struct extent b)
{
    return a.from_s + CTL_HANDOVER_OVERLAP_S < b.until_s && b.from_s + CTL_HANDOVER_OVERLAP_S < a.until_s;
}

/* Whether two rows overlap as single shifts, but would take turns as days and nights. */
static bool take_turns(struct extent a, struct extent b)
{
    int64_t offset_s = ((b.from_s - a.from_s) % CTL_DAY_S + CTL_DAY_S) % CTL_DAY_S;
    return a.from_s != b.from_s && overlap(a, b) && offset_s + CTL_HANDOVER_OVERLAP_S >= a.daily_s &&
           offset_s + b.daily_s <= CTL_DAY_S + CTL_HANDOVER_OVERLAP_S;
}

static bool hands_over(int64_t until_s, int64_t from_s)
{
    return from_s <= until_s + 60 && until_s - from_s <= CTL_HANDOVER_OVERLAP_S;
}

/* Whether the row lasts from Thursday, Friday or Saturday to Monday or Tuesday morning, and no other row has
 * the rest of its days. */
static bool is_whole_weekend(const struct ctl_rota_rows *rows, struct extent own)
{
    int64_t first = own.from_s / CTL_DAY_S;
    int64_t saturday = first - first % 7 + SATURDAY;
    int64_t last = own.until_s / CTL_DAY_S;
    if (first > saturday || last < saturday + 2 || last > saturday + 3 ||
        own.until_s % CTL_DAY_S > CTL_DAY_S / 2 || own.daily_s == CTL_DAY_S) {
        return false;
    }
    for (uint32_t i = 0; i < rows->count; i++) {
        if (take_turns(own, extent_of(&rows->all[i], rows->order))) {
            return false;
        }
    }
    return true;
}

static bool is_one_shift(const struct ctl_rota_rows *rows, const struct ctl_rota_row *row)
{
    struct extent own = extent_of(row, rows->order);
    struct extent last_day = {.from_s = row->end.date_s[rows->order] + row->start.time_s};
    last_day.until_s = last_day.from_s + own.daily_s;
    bool covers_last_day = false;
    bool has_turns = false;
    bool has_next = false;
    bool has_previous = false;
    bool misses_a_day = false;
    bool is_last = true;
    for (uint32_t i = 0; i < rows->count; i++) {
        struct extent other = extent_of(&rows->all[i], rows->order);
        if (other.may_repeat && take_turns(own, other)) {
            return false;
        }
        has_turns |= take_turns(own, other);
        covers_last_day |= overlap(last_day, other);
        has_next |= hands_over(own.until_s, other.from_s);
        has_previous |= hands_over(other.until_s, own.from_s);
        misses_a_day |= other.from_s == own.until_s + CTL_DAY_S;
        is_last &= other.from_s < own.until_s;
    }
    if (row->time_place + 1 == row->end_place) {
        return true;
    }
    if (has_turns && !covers_last_day) { /* A run of nights between single days may lose its last night. */
        return false;
    }
    if (has_next || is_whole_weekend(rows, own)) {
        return true;
    }
    if (own.daily_s == CTL_DAY_S) { /* The readings differ only in the last day. */
        return !misses_a_day || row->start.time_s == 0;
    }
    return is_last && has_previous;
}

/* Writes a row of up to a week as " Fri 17:00-Mon 08:00", if its hours may repeat. */
static bool shape_format(const struct ctl_rota_row *row, unsigned order, char ret_shape[CTL_KEY_SIZE])
{
    struct extent extent = extent_of(row, order);
    struct ctl_range period = {.start = row->start,
        .end = row->end,
        .weekdays = 1U << ((row->start.date_s[order] / CTL_DAY_S % 7 + 7) % 7),
        .extra_days = (int)((extent.until_s - extent.from_s - extent.daily_s) / CTL_DAY_S)};
    if (!extent.may_repeat || period.extra_days >= 7) {
        return false;
    }
    ctl_period_format(&period, ret_shape);
    return true;
}

/* One table may have weekends without a break beside weeks of nights. --shifts names the former. */
static void continuous_mark(const struct ctl_named_hours *named, struct ctl_rota_rows *rows)
{
    char stated[CTL_KEY_SIZE];
    char shape[CTL_KEY_SIZE];
    for (unsigned k = 0; k < named->count; k++) {
        ctl_period_format(&named->codes[k].period, stated);
        for (uint32_t i = 0; i < rows->count && named->codes[k].period.extra_days > 0; i++) {
            if (shape_format(&rows->all[i], rows->order, shape) && strcmp(shape, stated) == 0) {
                rows->all[i].is_continuous = true;
            }
        }
    }
}

/* Offers an item of --shifts under an unused name, because a repeated name replaces the earlier item. */
static void shape_offer(const struct ctl_named_hours *named, json_t *question, bool is_continuous,
    unsigned number, const char *shape)
{
    char name[32];
    do {
        (void)snprintf(name, sizeof name, "%s%u", is_continuous ? "Unbroken" : "Daily", number++);
    } while (ctl_hours_code_find(named, name));
    ctl_question_offer(question, "shifts",
        is_continuous ? "only such rows are one shift without a break" : "only these hours, at weekends too",
        "%s=%s", name, shape + 1);
}

static json_t *timed_question(const struct ctl_named_hours *named, const struct ctl_rota_rows *rows)
{
    json_t *question = ctl_question_new("the row may be one long shift, or have these hours on each day");
    json_t *shapes = json_object();
    char shape[CTL_KEY_SIZE];
    for (uint32_t i = rows->count; i-- > 0 && json_object_size(shapes) < SHAPES_OFFERED_MAX;) {
        if (shape_format(&rows->all[i], rows->order, shape) && !json_object_get(shapes, shape)) {
            json_object_set_new(shapes, shape, json_true());
            shape_offer(named, question, true, rows->all[i].line, shape);
        }
    }
    json_decref(shapes);
    return question;
}

/* Daily hours that were stated for weeknights must not silently empty a weekend's days. Returns false after
 * asking. */
static bool weekend_check(
    struct ctl_schedule *schedule, const struct ctl_rota_rows *rows, const struct ctl_rota_row *row)
{
    char shape[CTL_KEY_SIZE];
    char daily[CTL_KEY_SIZE];
    char stated[CTL_KEY_SIZE];
    if (!is_whole_weekend(rows, extent_of(row, rows->order)) || !shape_format(row, rows->order, shape)) {
        return true;
    }
    ctl_period_format(
        &(struct ctl_range){.start = row->start, .end = row->end, .weekdays = 3U << SATURDAY}, daily);
    for (unsigned i = 0; i < schedule->hours.count; i++) {
        ctl_period_format(&schedule->hours.codes[i].period, stated);
        if (strcmp(stated, daily) == 0) {
            return true;
        }
    }
    json_t *question =
        ctl_question_new("the weekend may be one long shift, or have nobody outside these hours");
    shape_offer(&schedule->hours, question, true, row->line, shape);
    shape_offer(&schedule->hours, question, false, row->line, daily);
    schedule->remarks.line = row->line;
    ctl_question_ask(schedule, question);
    return false;
}

static void timed_check(const struct ctl_layout *layout, const struct ctl_rota_rows *rows, bool is_daily)
{
    for (uint32_t i = 0, checked = 0; i < rows->count && checked <= WP_ROLE_SHIFTS_MAX; i++) {
        const struct ctl_rota_row *row = &rows->all[i];
        if (!row->person || !extent_of(row, rows->order).may_repeat ||
            !ctl_rota_row_matters(layout->schedule, row, 1U << rows->order)) {
            continue;
        }
        checked++;
        if (is_daily && !weekend_check(layout->schedule, rows, row)) {
            return;
        }
        if (!is_daily && (layout->schedule->hours.extra_days > 0 || !is_one_shift(rows, row))) {
            end_ask(layout, row, timed_question(&layout->schedule->hours, rows));
            return;
        }
    }
}

/* Rows that have only a start, such as "From", and are whole weeks apart may last a day or a week. */
static void weeks_check(const struct ctl_layout *layout, const struct ctl_rota_rows *rows)
{
    bool has_several = false;
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct ctl_rota_row *row = &rows->all[i];
        int64_t apart_s = row->start.date_s[rows->order] - rows->all[0].start.date_s[rows->order];
        if (row->end.orders || row->end.has_time || apart_s % (7 * CTL_DAY_S) != 0) {
            return;
        }
        has_several |= apart_s != 0;
    }
    unsigned place = ctl_layout_find(layout, CTL_MEANS_DATE);
    if (place == layout->count) {
        place = ctl_layout_find(layout, CTL_MEANS_START);
    }
    if (!has_several || place == layout->count || layout->columns[place].is_stated) {
        return;
    }
    layout->schedule->remarks.line = rows->all[0].line;
    if (ctl_words_all(layout->columns[place].heading, "date datum day shift duty")) {
        ctl_csv_warning(&layout->schedule->remarks,
            "each row is read as one day; if it is a week, add \"%s=week\" to --layout",
            layout->columns[place].label);
        return;
    }
    json_t *question = ctl_question_new("the row has no end, and may last a day or a week");
    ctl_layout_offer(layout, question, place, CTL_MEANS_DATE);
    ctl_layout_offer(layout, question, place, CTL_MEANS_WEEK);
    ctl_question_ask(layout->schedule, question);
}

struct ctl_span ctl_span_find(const struct ctl_layout *layout, struct ctl_rota_rows *rows)
{
    continuous_mark(&layout->schedule->hours, rows);
    for (enum ctl_meaning kind = CTL_MEANS_LAST_DAY; kind <= CTL_MEANS_CONTINUOUS_END; kind++) {
        if (layout->totals[kind] > 0) {
            if (kind != CTL_MEANS_CONTINUOUS_END) {
                timed_check(layout, rows, true);
            }
            return (struct ctl_span){kind, kind};
        }
    }
    if (ctl_layout_is_weekly(layout) && !ctl_layout_has_end_dates(layout)) {
        return (struct ctl_span){CTL_MEANS_LAST_DAY, CTL_MEANS_LAST_DAY};
    }
    weeks_check(layout, rows);
    timed_check(layout, rows, false);
    return (struct ctl_span){CTL_MEANS_CONTINUOUS_END, untimed_find(layout, rows)};
}
