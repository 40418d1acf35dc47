/* Entries of a rota that name somebody who is not on call for the role. */
#include <stdio.h>
#include <string.h>

#include "ctl/schedule/calendar.h"
#include "ctl/schedule/moment.h"
#include "ctl/schedule/people.h"
#include "ctl/schedule/table.h"
#include "tests/support/test.h"

#define NEW_YEAR_2027_S 1798761600
#define EVENT(summary)                                                                                       \
    "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:1\nDTSTART:20270104T090000Z\nDTEND:"                                 \
    "20270104T170000Z\nSUMMARY:" summary "\nEND:VEVENT\nEND:VCALENDAR\n"
#define CATEGORY(name) EVENT("Priya Nair\nCATEGORIES:" name)
#define ROW(type) "date,start,end,name,type\n2027-01-04,09:00,17:00,Priya Nair," type "\n"

static bool gives_shift(const char *rota, const char *ignored)
{
    struct ctl_schedule schedule = {.from_s = NEW_YEAR_2027_S,
        .zone.name = "Europe/London",
        .date_orders = CTL_ANY_ORDER,
        .role = "cardio",
        .role_name = "",
        .users = json_pack("{s:{s:s}}", "priya", "name", "Priya Nair")};
    json_t *users = schedule.users;
    char text[512];
    size_t size = (size_t)snprintf(text, sizeof text, "%s", rota);
    (void)snprintf(schedule.ignored, sizeof schedule.ignored, "%s", ignored);
    if (ctl_calendar_unfold(text, &size)) {
        ctl_calendar_parse(&schedule, text, size);
    } else {
        ctl_rota_table_parse(&schedule, text, size);
    }
    ctl_schedule_end(&schedule);
    if (!schedule.remarks.problems) {
        ctl_schedule_resolve(&schedule);
    }
    bool gives = schedule.count == 1 && !schedule.remarks.problems;
    (void)ctl_schedule_free(&schedule, NULL);
    json_decref(users);
    return gives;
}

TEST(test_a_holiday_is_no_shift)
{
    assert_true(gives_shift(CATEGORY("Holiday call"), ""));
    assert_true(gives_shift(CATEGORY("Holiday"), "holiday"));
    assert_true(gives_shift(CATEGORY("Out of hours"), ""));
    assert_true(gives_shift(ROW("Bank holiday"), ""));
    assert_true(gives_shift(ROW("Holiday"), "holiday"));
    assert_false(gives_shift(CATEGORY("Holiday"), ""));
    assert_false(gives_shift(CATEGORY("ICU,Out of office"), ""));
    assert_false(gives_shift(CATEGORY("travel"), ""));
    assert_false(gives_shift(ROW("Holiday"), ""));
}

TEST(test_the_second_on_call_is_not_the_first)
{
    assert_true(gives_shift(EVENT("Call 1: Priya Nair"), ""));
    assert_true(gives_shift(EVENT("Week 2: Priya Nair"), ""));
    assert_true(gives_shift(EVENT("Call 4/1: Priya Nair (9:00 - 5:00)"), ""));
    assert_true(gives_shift(EVENT("Call 2: Priya Nair"), "2"));
    assert_true(gives_shift(CATEGORY("Backup"), "backup"));
    assert_true(gives_shift(CATEGORY("Follow-up"), ""));
    assert_false(gives_shift(CATEGORY("Backup"), ""));
    assert_false(gives_shift(CATEGORY("Back up"), ""));
    assert_false(gives_shift(CATEGORY("ICU,2nd on call"), ""));
    assert_false(gives_shift(EVENT("Call 2: Priya Nair"), ""));
    assert_false(gives_shift(EVENT("Priya Nair (on-call #3)"), ""));
    assert_false(gives_shift(EVENT("2. Dienst: Priya Nair"), ""));
    assert_false(gives_shift(EVENT("Cardio 2\nATTENDEE:mailto:priya.nair@example.org"), ""));
}
