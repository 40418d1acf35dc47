/* Times on the local clock. The zones are given by their rules, so no zone files are needed. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/access/filter.h"
#include "tests/support/test.h"

#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"
#define NEW_YORK "EST5EDT,M3.2.0,M11.1.0"
#define LORD_HOWE "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"

struct example {
    const char *zone, *typed, *expected, *start;
    bool later;
};

static const char *parse(const struct example *example, json_int_t *ret_ms)
{
    assert_int_equal(setenv("TZ", example->zone, 1), 0);
    json_int_t start_ms = ctl_time_parse_ms(example->start ? example->start : "2026-01-01");
    return ctl_local_time_parse(example->typed, start_ms, example->later, ret_ms);
}

TEST(a_time_without_an_offset_is_local)
{
    static const struct example examples[] = {
        {BERLIN, "2026-03-01 19:00", "2026-03-01T18:00Z", NULL, false},
        {BERLIN, "2026-07-01", "2026-06-30T22:00Z", NULL, false},
        {BERLIN, "2026-03-01T19:00Z", "2026-03-01T19:00Z", NULL, false},
        {BERLIN, "2026-03-01 19:00 UTC", "2026-03-01T19:00Z", NULL, false},
        {BERLIN, "2026-03-29T01:59", "2026-03-29T00:59Z", NULL, false},
        {BERLIN, "2026-03-29T03:00", "2026-03-29T01:00Z", NULL, false},
        {BERLIN, "2026-10-25T02:30+01:00", "2026-10-25T01:30Z", NULL, false},
        {NEW_YORK, "2026-11-01T00:59", "2026-11-01T04:59Z", NULL, false},
        {NEW_YORK, "2026-11-01T02:00", "2026-11-01T07:00Z", NULL, false},
        /* A shift that began five minutes ago is tonight's, not tomorrow's. */
        {NEW_YORK, "19:00", "2026-03-01T19:00-05:00", "2026-03-01T19:05:30-05:00", false},
        {NEW_YORK, "19:00", "2026-03-01T19:00-05:00", "2026-03-01T07:00-05:00", true},
        {BERLIN, "8:00", "2026-03-02T08:00+01:00", "2026-03-01T08:00+01:00", true},
        {BERLIN, "07:00", "2026-10-25T07:00+01:00", "2026-10-24T19:00+02:00", true},
    };
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        json_int_t time_ms;
        assert_null(parse(&examples[i], &time_ms));
        assert_int_equal(time_ms, ctl_time_parse_ms(examples[i].expected));
    }
}

TEST(a_time_that_occurs_twice_or_never_is_refused)
{
    static const struct example examples[] = {
        {BERLIN, "2026-03-29T02:00", "never", NULL, false},
        {BERLIN, "2026-10-25T02:59", "twice", NULL, false},
        {BERLIN, "02:30", "twice", "2026-10-24T19:00+02:00", true},
        {NEW_YORK, "2026-03-08T02:59", "never", NULL, false},
        {NEW_YORK, "2026-11-01T01:00", "twice", NULL, false},
        {LORD_HOWE, "2026-04-05T01:45", "twice", NULL, false},
        {BERLIN, "2026-02-30T08:00", "expected", NULL, false},
        {BERLIN, "24:00", "expected", NULL, false},
        {BERLIN, "7:00 pm", "expected", NULL, false},
        {BERLIN, "19:00Z", "expected", NULL, false},
        {BERLIN, "1900", "expected", NULL, false},
        {BERLIN, "", "expected", NULL, false},
    };
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        json_int_t time_ms;
        const char *problem = parse(&examples[i], &time_ms);
        assert_non_null(problem);
        assert_non_null(strstr(problem, examples[i].expected));
    }
}
