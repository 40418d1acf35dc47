/* Cover, leave and notes that contradict a feed's shifts, and ordinary entries that do not. */
#include <stdio.h>
#include <string.h>

#include "ctl/schedule/calendar.h"
#include "ctl/schedule/moment.h"
#include "ctl/schedule/people.h"
#include "ctl/schedule/precedence.h"
#include "ctl/schedule/skipped.h"
#include "ctl/schedule/table.h"
#include "tests/support/test.h"

#define NEW_YEAR_2027_S INT64_C(1798761600)
#define HOUR_S INT64_C(3600)
/* A time is a day of January 2027 and an hour, such as "02T08". */
#define EVENT(summary, from, until)                                                                          \
    "BEGIN:VEVENT\nDTSTART:202701" from "0000Z\nDTEND:202701" until "0000Z\nSUMMARY:" summary "\nEND:"       \
    "VEVENT\n"
#define ALL_DAY(summary) "BEGIN:VEVENT\nDTSTART;VALUE=DATE:20270103\nSUMMARY:" summary "\nEND:VEVENT\n"
#define CALENDAR(events) "BEGIN:VCALENDAR\n" events "END:VCALENDAR\n"
#define DAYS EVENT("Omar Haddad\nRRULE:FREQ=DAILY;COUNT=4", "02T08", "03T08")
#define NIGHTS EVENT("Omar Haddad\nRRULE:FREQ=DAILY;COUNT=4", "02T20", "03T08")
#define ON_THE_3RD(summary) CALENDAR(DAYS EVENT(summary, "03T08", "04T08"))
#define HEADER "date,start,end,name,type,notes\n"
#define ROW(day, name, type, note) "2027-01-" day ",08:00,08:00," name "," type "," note "\n"

struct example {
    const char *rota;
    /* The initials of the holders at noon and at 23:00 on 2 to 5 January, with "!" if the run fails. */
    const char *result;
    const char *stored; /* The initials of the stored holders of those days. */
    const char *shifts, *ignored;
    int64_t elapsed_s;
};

static json_t *stored_make(const char *initials)
{
    json_t *stored = json_array();
    for (int64_t i = 0; initials && initials[i]; i++) {
        json_int_t from_ms = (NEW_YEAR_2027_S + (i + 1) * CTL_DAY_S + 8 * HOUR_S) * 1000;
        json_array_append_new(
            stored, json_pack("{s:s, s:I, s:I}", "user", initials[i] == 'o' ? "omar" : "priya", "from_ms",
                        from_ms, "until_ms", from_ms + CTL_DAY_S * 1000));
    }
    return stored;
}

static char holder_at(const struct ctl_schedule *schedule, const char *stored, int64_t day, int64_t hour)
{
    int64_t at_s = NEW_YEAR_2027_S + (day + 1) * CTL_DAY_S + hour * HOUR_S;
    char holder = '-';
    if (stored && at_s < schedule->first_s) {
        return stored[day];
    }
    for (uint32_t i = 0; i < schedule->count; i++) {
        if (schedule->shifts[i].from_s <= at_s && at_s < schedule->shifts[i].until_s) {
            holder = schedule->shifts[i].person[0];
        }
    }
    return holder;
}

static void feed_read(const struct example *example, const json_t *stored, struct ctl_schedule *schedule)
{
    char text[2048];
    size_t size = (size_t)snprintf(text, sizeof text, "%s", example->rota);
    *schedule = (struct ctl_schedule){.from_s = NEW_YEAR_2027_S + example->elapsed_s,
        .zone.name = "Europe/London",
        .handover_s = -1,
        .date_orders = CTL_ANY_ORDER,
        .role = "cardio",
        .role_name = "",
        .is_feed = true,
        .stored = stored,
        .users =
            json_pack("{s:{s:s}, s:{s:s}}", "omar", "name", "Omar Haddad", "priya", "name", "Priya Nair")};
    assert_true(ctl_hours_define(example->shifts, &schedule->hours));
    (void)snprintf(
        schedule->ignored, sizeof schedule->ignored, "%s", example->ignored ? example->ignored : "");
    if (ctl_calendar_unfold(text, &size)) {
        ctl_calendar_parse(schedule, text, size);
    } else {
        ctl_rota_table_parse(schedule, text, size);
    }
    ctl_schedule_end(schedule);
    ctl_schedule_resolve(schedule);
    ctl_precedence_apply(schedule);
    ctl_skipped_check(schedule);
    assert_null(schedule->remarks.problems);
}

static void feed_free(struct ctl_schedule *schedule)
{
    (void)ctl_schedule_free(schedule, NULL);
    json_decref(schedule->users);
}

static void examples_check(const struct example *example)
{
    for (; example->rota; example++) {
        struct ctl_schedule schedule;
        char result[10] = "";
        json_t *stored = stored_make(example->stored);
        feed_read(example, stored, &schedule);
        for (int64_t day = 0; day < 4; day++) {
            result[2 * day] = holder_at(&schedule, example->stored, day, 12);
            result[2 * day + 1] = holder_at(&schedule, example->stored, day, 23);
        }
        result[8] = schedule.is_in_doubt ? '!' : '\0';
        feed_free(&schedule);
        json_decref(stored);
        if (strcmp(result, example->result) != 0) {
            fail_msg("%s instead of %s for\n%s", result, example->result, example->rota);
        }
    }
}

TEST(test_cover_beats_a_series_but_a_week_does_not_beat_its_nights)
{
    examples_check((const struct example[]){
        {.rota = CALENDAR(DAYS EVENT("Priya Nair", "03T08", "05T08")), "ooppppoo"},
        {.rota = CALENDAR(DAYS EVENT("Priya Nair", "03T14", "04T14")), "oooppooo"},
        {.rota = CALENDAR(DAYS EVENT("Priya Nair", "03T08", "05T08")), "----ppoo", .elapsed_s = 82 * HOUR_S},
        {.rota = CALENDAR(NIGHTS EVENT("Priya Nair", "03T20", "05T08")), "-o-ppp-o"},
        {.rota = CALENDAR(NIGHTS EVENT("Priya Nair", "02T08", "06T08")), "popopopo"},
        {.rota = CALENDAR(NIGHTS EVENT("Priya Nair", "02T08", "06T08")),
            "-------o",
            .elapsed_s = 118 * HOUR_S},
        {0}});
}

TEST(test_a_shift_without_time_fails_the_run)
{
    examples_check(
        (const struct example[]){{.rota = CALENDAR(EVENT("priya\nCREATED:20260601T080000Z", "02T08", "03T08")
                                          EVENT("omar\nCREATED:20260101T080000Z", "02T08", "03T08")),
                                     "pp------!"},
            {.rota = CALENDAR(EVENT("omar", "02T08", "03T08") EVENT("omar", "03T08", "04T08")
                     EVENT("priya", "02T08", "04T08")),
                "oooo----!"},
            {.rota = CALENDAR(EVENT("omar", "03T08", "04T08") EVENT("priya", "02T08", "04T08")),
                "--oo----",
                .elapsed_s = 58 * HOUR_S},
            {.rota = CALENDAR(EVENT("omar", "02T08", "03T08") EVENT("omar", "02T08", "03T08")), "oo------"},
            {.rota = CALENDAR(EVENT("omar", "22T08", "23T08") EVENT("priya", "22T08", "23T08")), "--------"},
            {.rota = HEADER ROW("02", "omar", "", "") ROW("02", "priya", "", ""), "pp------!"},
            {.rota = HEADER ROW("02", "omar", "", "") ROW("02", "omar", "", ""), "oo------"}, {0}});
}

#define WEEK_WITH_SERIES(until)                                                                              \
    CALENDAR(EVENT("priya", "02T08", "06T08") EVENT("omar\nRRULE:FREQ=WEEKLY;UNTIL=" until, "03T08", "04T08"))

TEST(test_a_series_that_ends_before_its_start_has_no_shift)
{
    examples_check((const struct example[]){{.rota = WEEK_WITH_SERIES("20270103T075959Z"), "pppppppp"},
        {.rota = WEEK_WITH_SERIES("20270102"), "pppppppp"},
        {.rota = WEEK_WITH_SERIES("20270103T080000Z"), "ppoopppp"},
        {.rota = WEEK_WITH_SERIES("20270103"), "ppoopppp"}, {0}});
}

TEST(test_skipped_cover_fails_the_run)
{
    examples_check((const struct example[]){{.rota = ON_THE_3RD("Dr Nair covering"), "oooooooo!"},
        {.rota = ON_THE_3RD("Pryia Niar"), "oooooooo!"}, {.rota = ON_THE_3RD("TBC"), "oooooooo!"},
        {.rota = CALENDAR(DAYS EVENT("Dr Nair", "03T14", "03T18")), "oooooooo!"},
        {.rota = CALENDAR(DAYS ALL_DAY("Dr Nair covering")), "oooooooo!"},
        {.rota = ON_THE_3RD("Lift repairs"), "oooooooo", .shifts = "Lift repairs=off"},
        {.rota = ON_THE_3RD("Surgery: Priya Nair"), "oooooooo"},
        {.rota = ON_THE_3RD("Backup: Dr Smith"), "oooooooo"},
        {.rota = CALENDAR(DAYS EVENT("Meeting with Dr Nair", "03T14", "03T18")), "oooooooo"},
        {.rota = CALENDAR(DAYS ALL_DAY("Audit") ALL_DAY("Bank holiday") ALL_DAY("Priya's birthday")),
            "oooooooo"},
        {0}});
}

TEST(test_leave_of_the_holder_fails_the_run_until_it_is_covered)
{
    examples_check((const struct example[]){{.rota = ON_THE_3RD("Omar Haddad - annual leave"), "oooooooo!"},
        {.rota = CALENDAR(DAYS ALL_DAY("Dr Haddad sick")), "oooooooo!"},
        {.rota = CALENDAR(DAYS ALL_DAY("Omar sick") EVENT("priya", "03T08", "04T08")), "ooppoooo"},
        {.rota = CALENDAR(EVENT("omar", "02T20", "03T09") ALL_DAY("Omar off")), "-o------"},
        {.rota = ON_THE_3RD("Priya Nair - annual leave"), "oooooooo"},
        {.rota = HEADER ROW("02", "omar", "On call", "") ROW("02", "omar", "Sick leave", ""), "oo------!"},
        {.rota = HEADER ROW("02", "omar", "On call", "") "soon,,,omar,Leave,\n", "oo------"}, {0}});
}

TEST(test_a_note_of_a_swap_fails_the_run)
{
    examples_check((const struct example[]){
        {.rota = HEADER ROW("02", "omar", "", "swapped with Priya Nair"), "oo------!"},
        {.rota = HEADER ROW("02", "omar", "", "Dr Nair covering"), "oo------!"},
        {.rota = HEADER ROW("02", "omar", "", "swapped with Priya Nair"), "oo------", .ignored = "notes"},
        {.rota = HEADER ROW("02", "omar", "", "covering for Priya Nair"), "oo------"},
        {.rota = HEADER ROW("02", "omar", "", "hand over to Priya Nair"), "oo------"},
        {.rota = CALENDAR(EVENT("omar\nDESCRIPTION:Bleep 12\\nSwapped with Priya", "02T08", "03T08")),
            "oo------!"},
        {.rota = CALENDAR(EVENT("omar\nDESCRIPTION:Swapped with Priya", "02T08", "03T08")),
            "oo------",
            .ignored = "description"},
        {.rota = CALENDAR(EVENT("omar\nDESCRIPTION:To swap\\, call Priya Nair", "02T08", "03T08")),
            "oo------"},
        {0}});
}

TEST(test_leave_in_the_first_rows_removes_only_that_persons_shifts)
{
    examples_check((const struct example[]){{.rota = HEADER ROW("02", "omar", "Sick leave", "") ROW(
                                                 "03", "omar", "Sick leave", "") ROW("04", "priya", "", ""),
                                                "----pp--",
                                                .stored = "oop"},
        {.rota = HEADER ROW("02", "priya", "Leave", "") ROW("04", "priya", "", ""),
            "oooopp--",
            .stored = "oop"},
        {.rota = HEADER ROW("02", "omar", "Leave", "") ROW("04", "priya", "", ""),
            "oopppp--!",
            .stored = "opp"},
        {0}});
}

TEST(test_a_weekday_must_be_that_of_its_date)
{
    examples_check((const struct example[]){
        {.rota = "Day,Date,Hours,Name\nSat,2027-01-02,08:00-20:00,omar\nMon,2027-01-03,08:00-20:00,omar\n",
            "o-------!"},
        {0}});
}

TEST(test_a_shift_until_0759_ends_at_0800)
{
    struct ctl_schedule schedule;
    feed_read(
        &(struct example){.rota = "date,start,end,name\n2027-01-02,08:00,07:59,omar\n"}, NULL, &schedule);
    assert_int_equal(schedule.shifts[0].until_s - schedule.shifts[0].from_s, CTL_DAY_S);
    feed_free(&schedule);
}
