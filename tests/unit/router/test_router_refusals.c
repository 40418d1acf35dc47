/* What gets into the audit chain of refused devices, and how little of it, whatever somebody tries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "router/reactor/devices/refusals.h"

#define MINUTE_MS 60000u

static void note(struct wp_refusals *refusals, uint64_t now_ms, const char *user, const char *outcome)
{
    struct wp_refusal refusal = {
        .gateway = "gateway-1", .device = "phone", .action = "enrol", .outcome = outcome};
    refusal.proved = strncmp(outcome, "link-", 5) == 0;
    snprintf(refusal.user, sizeof refusal.user, "%s", user);
    wp_refusals_note(refusals, now_ms, &refusal);
}

/* Takes what is due; how many records, and in ret_times how many refusals they stand for. */
static uint32_t taken(struct wp_refusals *refusals, uint64_t now_ms, uint64_t *ret_times)
{
    struct wp_refusal refusal;
    uint32_t count = 0;
    for (; wp_refusals_next(refusals, now_ms, &refusal); count++) {
        *ret_times += refusal.times;
    }
    return count;
}

static void the_first_is_recorded_at_once_and_the_others_counted(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    struct wp_refusal refusal;
    note(refusals, 5, "ann", "link-used");
    assert_true(wp_refusals_next(refusals, 5, &refusal));
    assert_string_equal(refusal.user, "ann");
    assert_string_equal(refusal.device, "phone");
    assert_string_equal(refusal.gateway, "gateway-1");
    assert_int_equal(refusal.times, 1);
    for (int i = 0; i < 12; i++) {
        note(refusals, 6, "ann", "link-used");
    }
    assert_false(wp_refusals_next(refusals, MINUTE_MS, &refusal));
    note(refusals, 6, "ann", "link-expired"); /* another kind does not wait for the first */
    assert_true(wp_refusals_next(refusals, MINUTE_MS, &refusal));
    assert_string_equal(refusal.outcome, "link-expired");
    assert_true(wp_refusals_next(refusals, MINUTE_MS + 5, &refusal));
    assert_int_equal(refusal.times, 12);
    assert_false(wp_refusals_next(refusals, 100 * MINUTE_MS, &refusal)); /* it ended */
    note(refusals, 100 * MINUTE_MS, "ann", "link-used");
    assert_true(wp_refusals_next(refusals, 100 * MINUTE_MS, &refusal));
    assert_int_equal(refusal.times, 1);
    wp_refusals_destroy(&refusals);
    assert_null(refusals);
}

static void one_that_never_ends_is_recorded_ever_less_often(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    uint64_t times = 0, noted = 0;
    uint32_t records = 0;
    for (uint64_t minute = 1; minute <= 24 * 60; minute++, noted++) {
        note(refusals, minute * MINUTE_MS, "pump", "bad-credentials");
        records += taken(refusals, minute * MINUTE_MS, &times);
    }
    assert_in_range(records, 24, 30);
    records += taken(refusals, 26 * 60 * MINUTE_MS, &times);
    assert_int_equal(times, noted); /* none is left out of the count */
    wp_refusals_destroy(&refusals);
}

/* Records in the second day of `count` phones that were forgotten, each of which tries every 240 s. */
static uint32_t forgotten(struct wp_refusals *refusals, uint32_t count)
{
    uint64_t times = 0, noted = 0;
    uint32_t records = 0, first_day = 0;
    char user[16];
    for (uint64_t second = 0; second < 2ull * 24 * 3600; second++) {
        for (uint32_t i = 0; i < count; i++) {
            if (second % 240 == i * 240 / count) {
                snprintf(user, sizeof user, "user-%u", i);
                note(refusals, 1000 * second, user, "bad-credentials");
                noted++;
            }
        }
        records += taken(refusals, 1000 * second, &times);
        first_day = second < 24ull * 3600 ? records : first_day;
    }
    assert_in_range(times, noted - noted / 10, noted); /* the others are counted, and not due yet */
    return records - first_day;
}

/* It tries less often than its first pauses are long, and is no new one each time. */
static void a_forgotten_device_is_recorded_ever_less_often(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    assert_in_range(forgotten(refusals, 1), 20, 24);
    wp_refusals_destroy(&refusals);
}

/* More of them than there are rows, in turn, leave records to who guesses. */
static void many_forgotten_devices_leave_room(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    struct wp_refusal refusal;
    assert_in_range(forgotten(refusals, 40), 24, 25 * 24);
    uint64_t now_ms = 2ull * 24 * 3600 * 1000;
    note(refusals, now_ms, "ann", "removed");
    assert_true(wp_refusals_next(refusals, now_ms, &refusal));
    assert_string_equal(refusal.outcome, "removed");
    wp_refusals_destroy(&refusals);
}

/* Whoever was refused once, and not again, keeps nobody's name out. */
static void a_quiet_user_makes_room(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    struct wp_refusal refusal;
    uint64_t times = 0;
    char user[16];
    for (uint32_t i = 0; i < 24; i++) {
        snprintf(user, sizeof user, "user-%u", i);
        note(refusals, i, user, "bad-credentials");
        assert_int_equal(taken(refusals, i, &times), 1);
    }
    note(refusals, 2 * MINUTE_MS, "user-0", "bad-credentials"); /* not quiet any more */
    assert_int_equal(taken(refusals, 2 * MINUTE_MS, &times), 1);
    note(refusals, 2 * MINUTE_MS, "ann", "bad-credentials");
    assert_true(wp_refusals_next(refusals, 2 * MINUTE_MS, &refusal));
    assert_string_equal(refusal.user, "ann");
    note(refusals, 3 * MINUTE_MS, "user-0", "bad-credentials"); /* still known: it waits */
    assert_false(wp_refusals_next(refusals, 3 * MINUTE_MS, &refusal));
    assert_int_equal(taken(refusals, 4 * MINUTE_MS, &times), 1);

    /* All are quiet, user-0 for the shortest time: it stays, with its long pause. */
    note(refusals, 9 * MINUTE_MS, "eve", "bad-credentials");
    note(refusals, 9 * MINUTE_MS, "user-0", "bad-credentials");
    assert_int_equal(taken(refusals, 9 * MINUTE_MS, &times), 2);
    note(refusals, 14 * MINUTE_MS, "user-0", "bad-credentials");
    assert_false(wp_refusals_next(refusals, 14 * MINUTE_MS, &refusal));
    wp_refusals_destroy(&refusals);
}

/* Thousands of names, each tried all day: the chain keeps 100,000 records. */
static void an_attack_cannot_fill_the_chain(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    uint64_t times = 0;
    uint32_t records = 0;
    char user[16];
    for (uint64_t minute = 1; minute <= 24 * 60; minute++) {
        for (int i = 0; i < 200; i++) {
            snprintf(user, sizeof user, "user-%d", (int)(minute * 7 + (uint64_t)i) % 5000);
            note(refusals, minute * MINUTE_MS, user, i % 2 ? "bad-credentials" : "link-used");
        }
        records += taken(refusals, minute * MINUTE_MS, &times);
    }
    assert_in_range(records, 500, 100 + 24 * 30);
    wp_refusals_destroy(&refusals);
}

/* Who guesses names cannot keep a stolen link out of the chain. */
static void guesses_leave_room_for_stolen_links(void **state)
{
    (void)state;
    struct wp_refusals *refusals = wp_refusals_create();
    struct wp_refusal refusal;
    uint64_t times = 0;
    char user[16];
    for (uint32_t i = 0; i < 100; i++) {
        snprintf(user, sizeof user, "user-%u", i);
        note(refusals, 1, user, "bad-credentials");
        taken(refusals, 1, &times);
    }
    assert_int_equal(times, 25); /* 24 with a name, and the first of the others */
    note(refusals, 20, "ann", "link-used");
    assert_true(wp_refusals_next(refusals, 20, &refusal));
    assert_string_equal(refusal.outcome, "link-used");
    assert_string_equal(refusal.user, "ann");
    times = 0;
    assert_int_equal(taken(refusals, 2 * MINUTE_MS, &times), 1);
    assert_int_equal(times, 75); /* the others, counted together */
    wp_refusals_destroy(&refusals);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_is_recorded_at_once_and_the_others_counted),
        cmocka_unit_test(one_that_never_ends_is_recorded_ever_less_often),
        cmocka_unit_test(a_forgotten_device_is_recorded_ever_less_often),
        cmocka_unit_test(many_forgotten_devices_leave_room),
        cmocka_unit_test(a_quiet_user_makes_room),
        cmocka_unit_test(an_attack_cannot_fill_the_chain),
        cmocka_unit_test(guesses_leave_room_for_stolen_links),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
