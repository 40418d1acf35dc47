/* A ward lists Monday's shifts as 08:00-16:00, 16:00-00:00 and 00:00-08:00, and means that the last one is on
 * Tuesday. A scheduling program exports Monday 20:00-00:00 and Tuesday 00:00-08:00, and means the dates as
 * written. No single entry shows which kind a rota is, so it is first read as written, with a survey of its
 * entries. The reading is then chosen for the whole rota (docs/reference/rotas.md, "Hours from midnight").
 *
 * The two kinds can be the same file, so the survey never moves an entry: only an option does. A night in
 * columns of times stays if its own neighbours show that its date is meant as written, and moves only with
 * --after-midnight. A named shift moves with --handover, unless the rota contradicts that. In every other
 * case the operator is asked. With equal options, two spellings of the same hours therefore never give
 * different holders, although one of them may be refused. */
#include "ctl/schedule/midnight.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/json.h"
#include "ctl/schedule/advice.h"
#include "proto/role.h"

/* A shift that starts later is a morning's, unless most of it is before the hand-over. */
#define SMALL_HOURS_S (4 * INT64_C(3600))
#define SURVEY_MAX (2 * WP_ROLE_SHIFTS_MAX)

/* Hours under a date. */
struct entry {
    int64_t day_s;
    int64_t start_s, end_s; /* From that midnight. */
    unsigned line;
    bool is_timetable; /* The hours are in the row's columns of times, and are not those of a named shift. */
    bool is_vacant;
    char person[32]; /* Only of a night, or of an entry that lasts until midnight or longer. */
};

/* A shift that starts or ends at midnight, in UTC. */
struct span {
    int64_t from_s, until_s;
    unsigned line;
    bool is_whole; /* It does both. */
    bool is_cover; /* It does not, and overlaps a span that does. */
};

struct ctl_midnight_survey {
    uint32_t count, capacity;
    struct entry *entries __attribute__((counted_by(capacity)));
    uint32_t span_count, span_capacity;
    struct span *spans __attribute__((counted_by(span_capacity)));
};

/* What the entries around a night say about its date. */
struct neighbours {
    bool follows_previous, follows_own;     /* It starts as a shift of the previous, or its own, date ends. */
    bool continues_previous, continues_own; /* That shift is the same person's. */
    bool overlaps_previous, overlaps_own;   /* Such a shift has the same hours of the night. */
    bool is_listed_early, is_listed_late;   /* Where its written time puts it, or below a later shift. */
    bool is_below_its_start;                /* The entry above it is the shift that it continues. */
};

/* The nights of a rota that matter. Each pointer is to the first of its kind, or NULL. */
struct nights {
    const struct entry *named; /* --handover moves it. */
    const struct entry *kept;  /* Its neighbours show that its date is meant as written. */
    const struct entry *open;  /* Only --after-midnight can date it. */
};

static bool is_early_night(int64_t start_s, int64_t end_s)
{
    return start_s < SMALL_HOURS_S && end_s - start_s <= CTL_DAY_S / 2;
}

/* Hours such as 04:00-08:00. */
static bool is_late_night(int handover_s, int64_t start_s, int64_t end_s)
{
    return start_s >= SMALL_HOURS_S && end_s < CTL_DAY_S / 2 && (start_s + end_s) / 2 < handover_s;
}

static bool is_night(const struct ctl_schedule *schedule, const struct entry *entry)
{
    if (schedule->handover_s < 0) {
        return is_early_night(entry->start_s, entry->end_s) ||
               is_late_night(CTL_USUAL_HANDOVER_S, entry->start_s, entry->end_s);
    }
    return (is_early_night(entry->start_s, entry->end_s) && entry->start_s < schedule->handover_s) ||
           is_late_night(schedule->handover_s, entry->start_s, entry->end_s);
}

int64_t ctl_midnight_start_s(
    const struct ctl_schedule *schedule, int64_t day_s, const struct ctl_range *hours)
{
    int64_t start_s = hours->start.time_s;
    int64_t end_s = start_s + ctl_hours_length_s(hours);
    bool moves =
        schedule->midnight.moves_nights && is_early_night(start_s, end_s) && start_s < schedule->handover_s;
    if (schedule->after_midnight == CTL_AFTER_MIDNIGHT_NEXT_DAY) {
        moves = is_early_night(start_s, end_s) || is_late_night(schedule->handover_s, start_s, end_s);
    }
    return day_s + (moves ? CTL_DAY_S : 0) + start_s;
}

/* Writes the words of a text like "Night: Ann Lee 00:00-08:00" that name the person. */
static void person_key(const struct ctl_schedule *schedule, const char *text, struct entry *entry)
{
    char key[CTL_KEY_SIZE];
    struct ctl_range range;
    (void)snprintf(key, sizeof key, "%s", text);
    if (ctl_range_find(key, &range)) {
        memset(key + range.at, ' ', range.size);
    }
    ctl_words_key(key, CTL_DUTY_WORDS " " CTL_PART_WORDS, key);
    for (unsigned i = 0; i < schedule->hours.count; i++) {
        if (schedule->hours.names[i][0]) {
            ctl_words_key(key, schedule->hours.names[i], key);
        }
    }
    (void)snprintf(entry->person, sizeof entry->person, "%.31s", key);
}

void ctl_midnight_note(
    struct ctl_schedule *schedule, int64_t day_s, const struct ctl_range *hours, const char *person)
{
    struct ctl_midnight_survey *survey = schedule->midnight.survey;
    if (!survey || schedule->is_aside || day_s < schedule->from_s - CTL_RECENT_S ||
        (schedule->until_s && day_s > schedule->until_s + CTL_RECENT_S)) {
        return;
    }
    struct entry entry = {.day_s = day_s,
        .start_s = hours->start.time_s,
        .end_s = hours->start.time_s + ctl_hours_length_s(hours),
        .line = schedule->remarks.line,
        .is_timetable = hours->size == 0,
        .is_vacant = !person};
    /* A full survey still takes the nights, of which the schedule's own limit allows fewer than this. */
    bool is_needed = person && is_night(schedule, &entry);
    if (survey->count >= (is_needed ? 2 * SURVEY_MAX : SURVEY_MAX)) {
        return;
    }
    if (is_needed || (person && entry.end_s >= CTL_DAY_S)) {
        person_key(schedule, person, &entry);
    }
    if (WP_ARRAY_RESERVE(survey->entries, survey->count, survey->capacity, 64)) {
        ctl_csv_problem(&schedule->remarks, "out of memory");
        return;
    }
    survey->entries[survey->count++] = entry;
}

static int64_t local_of(const struct ctl_zone *zone, int64_t utc_s)
{
    return utc_s + ctl_zone_offset_s(zone, utc_s);
}

/* In some zones, the day on which the clocks change begins at 01:00. */
static bool is_midnight(const struct ctl_zone *zone, int64_t utc_s)
{
    return local_of(zone, utc_s) / CTL_DAY_S != local_of(zone, utc_s - 1) / CTL_DAY_S;
}

static int64_t utc_of(const struct ctl_zone *zone, int64_t local_s)
{
    int64_t utc_s;
    (void)ctl_zone_to_utc(zone, local_s, &utc_s);
    return utc_s;
}

static int64_t handover_of(const struct ctl_schedule *schedule, const struct ctl_zone *zone, int64_t utc_s)
{
    return utc_of(zone, local_of(zone, utc_s) / CTL_DAY_S * CTL_DAY_S + schedule->handover_s);
}

static void span_note(struct ctl_schedule *schedule, struct span span)
{
    struct ctl_midnight_survey *survey = schedule->midnight.survey;
    if (!survey || schedule->is_aside || survey->span_count == SURVEY_MAX ||
        span.until_s < schedule->from_s - CTL_RECENT_S) {
        return;
    }
    if (WP_ARRAY_RESERVE(survey->spans, survey->span_count, survey->span_capacity, 64)) {
        ctl_csv_problem(&schedule->remarks, "out of memory");
        return;
    }
    survey->spans[survey->span_count++] = span;
}

void ctl_midnight_place(
    struct ctl_schedule *schedule, const struct ctl_zone *zone, int64_t *from_s, int64_t *until_s)
{
    int64_t end_s = ctl_hours_end_round(*from_s, *until_s);
    struct ctl_shift *entry = &schedule->entry;
    entry->written_start_s = entry->written_end_s = 0;
    if (!ctl_zone_is_set(zone) || *from_s >= end_s || schedule->handover_s <= 0) {
        return;
    }
    bool starts = is_midnight(zone, *from_s);
    bool ends = is_midnight(zone, end_s);
    if (starts || ends) {
        span_note(schedule, (struct span){.from_s = *from_s,
                                .until_s = end_s,
                                .line = schedule->remarks.line,
                                .is_whole = starts && ends});
    }
    if (starts && ends &&
        (schedule->midnight.moves_days || schedule->after_midnight == CTL_AFTER_MIDNIGHT_NEXT_DAY)) {
        entry->written_start_s = *from_s;
        entry->written_end_s = end_s;
        *from_s = handover_of(schedule, zone, *from_s);
        *until_s = handover_of(schedule, zone, end_s);
    }
}

static struct neighbours neighbours_find(
    const struct ctl_schedule *schedule, const struct ctl_midnight_survey *survey, const struct entry *night)
{
    struct neighbours found = {0};
    for (uint32_t k = 0; k < survey->count; k++) {
        const struct entry *at = &survey->entries[k];
        bool is_previous = at->day_s == night->day_s - CTL_DAY_S;
        if (!is_previous && at->day_s != night->day_s) {
            continue;
        }
        if (is_night(schedule, at)) {
            found.follows_own |= !is_previous && at->end_s == night->start_s;
            continue;
        }
        bool follows = at->end_s == night->start_s + CTL_DAY_S;
        bool continues = follows && night->person[0] && strcmp(at->person, night->person) == 0;
        bool overlaps = at->end_s >= night->end_s + CTL_DAY_S;
        if (is_previous) {
            found.follows_previous |= follows;
            found.continues_previous |= continues;
            found.overlaps_previous |= overlaps;
            found.is_listed_early |= at < night && at->end_s >= CTL_DAY_S;
            found.is_below_its_start |= continues && at + 1 == night;
        } else {
            found.follows_own |= follows;
            found.continues_own |= continues;
            found.overlaps_own |= overlaps;
            found.is_listed_early |= at > night;
            found.is_listed_late |= at < night;
        }
    }
    return found;
}

/* Whether the rota splits its nights at midnight. An evening before a night can also be a rotation, so this
 * alone dates no night. */
static bool is_split(const struct ctl_schedule *schedule, const struct ctl_midnight_survey *survey)
{
    int balance = 0;
    for (uint32_t k = 0; k < survey->count; k++) {
        const struct entry *at = &survey->entries[k];
        if (!at->is_vacant && is_night(schedule, at)) {
            struct neighbours near = neighbours_find(schedule, survey, at);
            balance += near.continues_previous && !near.continues_own;
            balance -= near.follows_previous && !near.continues_previous;
        }
    }
    return balance > 0;
}

/* As written, the night relieves a shift. On the next date it would take over from one that goes on. */
static bool fills_hole(const struct neighbours *near)
{
    return near->follows_previous && !near->overlaps_previous && near->overlaps_own;
}

static bool is_as_written(const struct ctl_schedule *schedule, const struct entry *night,
    const struct neighbours *near, bool is_second_half)
{
    if (fills_hole(near) || (is_second_half && near->is_below_its_start)) {
        return true;
    }
    if (near->is_listed_late) {
        return false;
    }
    /* Only a shift that starts in the first hour is commonly put under either date. */
    return is_second_half || (schedule->handover_s < 0 && (near->is_listed_early || night->start_s >= 3600));
}

static bool matters(const struct ctl_schedule *schedule, const struct entry *night)
{
    return !night->is_vacant && night->day_s + 3 * CTL_DAY_S > schedule->from_s &&
           (!schedule->until_s || night->day_s - CTL_DAY_S < schedule->until_s);
}

static struct nights nights_find(
    const struct ctl_schedule *schedule, const struct ctl_midnight_survey *survey)
{
    struct nights nights = {0};
    bool splits = is_split(schedule, survey);
    int64_t first_day_s = INT64_MAX;
    for (uint32_t i = 0; i < survey->count; i++) {
        if (survey->entries[i].day_s < first_day_s) {
            first_day_s = survey->entries[i].day_s;
        }
    }
    for (uint32_t k = 0; k < survey->count; k++) {
        const struct entry *at = &survey->entries[k];
        if (!is_night(schedule, at) || !matters(schedule, at)) {
            continue;
        }
        struct neighbours near = neighbours_find(schedule, survey, at);
        bool is_early = is_early_night(at->start_s, at->end_s);
        if (!is_early && !near.follows_own) {
            continue; /* It is a morning's shift. */
        }
        /* The first half of the first night is in the previous month's file. */
        bool is_second_half = splits && (near.continues_previous || at->day_s == first_day_s);
        const struct entry **kind = &nights.open;
        if (is_early && !at->is_timetable) {
            kind = splits || fills_hole(&near) ? &nights.open : &nights.named;
        } else if (is_as_written(schedule, at, &near, is_second_half)) {
            kind = &nights.kept;
        }
        if (!*kind) {
            *kind = at;
        }
    }
    return nights;
}

static void covers_mark(struct ctl_midnight_survey *survey)
{
    for (uint32_t k = 0; k < survey->span_count; k++) {
        struct span *part = &survey->spans[k];
        for (uint32_t i = 0; i < survey->span_count && !part->is_whole && !part->is_cover; i++) {
            const struct span *at = &survey->spans[i];
            part->is_cover = at->is_whole && at->from_s < part->until_s && part->from_s < at->until_s;
        }
    }
}

/* Whether a shorter shift hands over to this whole day, or takes over from it, at midnight. */
static bool is_relieved(const struct ctl_midnight_survey *survey, const struct span *day)
{
    for (uint32_t k = 0; k < survey->span_count; k++) {
        const struct span *at = &survey->spans[k];
        if (!at->is_whole && !at->is_cover && (at->from_s == day->until_s || at->until_s == day->from_s)) {
            return true;
        }
    }
    return false;
}

/* Returns the first entry from midnight to midnight that matters and may be an all-day entry, or NULL. Sets
 * `is_contradicted` if another one changes hands at midnight. */
static const struct span *all_day_find(const struct ctl_schedule *schedule,
    struct ctl_midnight_survey *survey, bool moves_nights, bool *is_contradicted)
{
    const struct span *first = NULL;
    covers_mark(survey);
    for (uint32_t k = 0; k < survey->span_count; k++) {
        const struct span *at = &survey->spans[k];
        if (!at->is_whole) {
            continue;
        }
        bool is_literal = is_relieved(survey, at);
        *is_contradicted |= is_literal;
        if (!first && (!is_literal || moves_nights) && at->until_s + CTL_DAY_S > schedule->from_s &&
            (!schedule->until_s || at->from_s < schedule->until_s)) {
            first = at;
        }
    }
    return first;
}

static json_t *night_question(const struct entry *night, bool needs_handover)
{
    char day[CTL_ZONE_TEXT_SIZE];
    char next[CTL_ZONE_TEXT_SIZE];
    json_t *question = ctl_question_new("the shift may start on %s, or in the following night, on %s",
        ctl_local_format(night->day_s + night->start_s, day),
        ctl_local_format(night->day_s + CTL_DAY_S + night->start_s, next));
    if (needs_handover) {
        ctl_question_offer(
            question, "handover", "the night ends its date; a day begins at, say, 08:00", "HH:MM");
        ctl_question_offer(question, "handover", "the night begins its date", "00:00");
    } else {
        ctl_question_offer(question, "after-midnight", "the night ends its date", "next-day");
        ctl_question_offer(question, "after-midnight", "the night begins its date", "same-day");
    }
    return question;
}

/* With next-day but no hand-over, 04:00-08:00 may end a night or begin a day. */
static json_t *late_night_check(
    const struct ctl_schedule *schedule, const struct ctl_midnight_survey *survey, unsigned *ret_line)
{
    for (uint32_t k = 0; k < survey->count; k++) {
        const struct entry *at = &survey->entries[k];
        if (is_late_night(CTL_USUAL_HANDOVER_S, at->start_s, at->end_s) && matters(schedule, at) &&
            neighbours_find(schedule, survey, at).follows_own) {
            *ret_line = at->line;
            return night_question(at, true);
        }
    }
    return NULL;
}

/* Chooses what --handover moves in a rota without --after-midnight, or returns a question. */
static json_t *reading_choose(const struct ctl_schedule *schedule, struct ctl_midnight_survey *survey,
    struct ctl_midnight *chosen, unsigned *ret_line)
{
    struct nights nights = nights_find(schedule, survey);
    if (nights.open || (nights.named && (nights.kept || schedule->handover_s < 0))) {
        const struct entry *night = nights.open ? nights.open : nights.named;
        *ret_line = night->line;
        return night_question(night, !nights.open && !nights.kept);
    }
    bool is_contradicted = nights.kept != NULL;
    const struct span *day = all_day_find(schedule, survey, nights.named != NULL, &is_contradicted);
    if (day && is_contradicted) {
        json_t *question = ctl_question_new(
            "this entry from midnight to midnight may last all day, but other shifts change at midnight");
        ctl_question_offer(question, "after-midnight", "it begins and ends at the hand-over", "next-day");
        ctl_question_offer(question, "after-midnight", "it begins and ends at midnight", "same-day");
        *ret_line = day->line;
        return question;
    }
    chosen->moves_nights = nights.named != NULL;
    chosen->moves_days = day != NULL;
    return NULL;
}

/* Reads the rota again, or asks, unless the first reading is right. `blank` is the unread schedule. */
static void survey_apply(struct ctl_schedule *schedule, const struct ctl_schedule *blank,
    struct ctl_midnight_survey *survey, ctl_rota_parse_fn *parse, const char *text, size_t size)
{
    struct ctl_midnight chosen = {0};
    unsigned line = 0;
    json_t *question = NULL;
    if (schedule->after_midnight == CTL_AFTER_MIDNIGHT_OPEN) {
        question = reading_choose(schedule, survey, &chosen, &line);
    } else if (schedule->after_midnight == CTL_AFTER_MIDNIGHT_NEXT_DAY && schedule->handover_s < 0) {
        question = late_night_check(schedule, survey, &line);
    }
    if (!question && !line && !chosen.moves_nights && !chosen.moves_days) {
        return;
    }
    (void)ctl_schedule_free(schedule, NULL);
    *schedule = *blank;
    if (question || line) { /* The question is NULL if memory is short. */
        schedule->remarks.line = line;
        ctl_question_ask(schedule, question);
        return;
    }
    schedule->midnight = chosen;
    if (chosen.moves_days) {
        ctl_csv_warning(&schedule->remarks,
            "an entry from midnight to midnight lasts all day, and so begins at --handover; if it begins at "
            "midnight, set --after-midnight to same-day");
    }
    parse(schedule, text, size);
}

void ctl_midnight_parse(
    struct ctl_schedule *schedule, ctl_rota_parse_fn *parse, const char *text, size_t size)
{
    struct ctl_midnight_survey survey = {0};
    struct ctl_schedule blank = *schedule;
    schedule->midnight.survey = &survey;
    parse(schedule, text, size);
    schedule->midnight.survey = NULL;
    if (!schedule->remarks.problems || schedule->midnight.has_all_entries) {
        survey_apply(schedule, &blank, &survey, parse, text, size);
    }
    free(survey.entries);
    free(survey.spans);
}

/* An import cuts the start off a shift that has begun. */
static bool is_stored(const struct ctl_schedule *schedule, const char *user, int64_t start_s, int64_t end_s)
{
    for (size_t i = 0; i < json_array_size(schedule->stored); i++) {
        const json_t *stored = json_array_get(schedule->stored, i);
        if ((start_s <= schedule->from_s || wp_json_number(stored, "from_ms") == start_s * 1000) &&
            wp_json_number(stored, "until_ms") == end_s * 1000 && wp_json_is(stored, "user", user)) {
            return true;
        }
    }
    return false;
}

/* Whole days are the only entries that the same settings move now and did not move in release 0.5.0. Nothing
 * records which release stored the shifts, but a reading that moves them stores none from midnight to
 * midnight. Only a shift that has begun can fit by chance, and the others outweigh it. */
void ctl_midnight_feed_check(struct ctl_schedule *schedule)
{
    const struct ctl_shift *example = NULL;
    int balance = 0;
    for (uint32_t i = 0; schedule->feed && schedule->midnight.moves_days && i < schedule->count; i++) {
        const struct ctl_shift *shift = &schedule->shifts[i];
        if (shift->written_end_s <= schedule->from_s) {
            continue;
        }
        bool fits_moved = is_stored(schedule, shift->person, shift->start_s, shift->end_s);
        bool fits_written = is_stored(schedule, shift->person, shift->written_start_s, shift->written_end_s);
        balance += fits_written - fits_moved;
        if (!example && fits_written && !fits_moved) {
            example = shift;
        }
    }
    if (!example || balance <= 0) {
        return;
    }
    char start[CTL_ZONE_TEXT_SIZE];
    char stored[CTL_ZONE_TEXT_SIZE];
    schedule->remarks.line = example->line;
    ctl_csv_problem(&schedule->remarks,
        "hours from midnight are now read differently: this shift of %s would start on %s instead of %s. "
        "If the stored times are right, set --after-midnight to same-day; if the new ones are, run "
        "wardpostctl role sync --accept %s",
        example->person, ctl_zone_format(&schedule->zone, example->start_s, start),
        ctl_zone_format(&schedule->zone, example->written_start_s, stored), schedule->feed);
}
