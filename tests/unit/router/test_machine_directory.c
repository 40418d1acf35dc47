/* Links to the staff directory, and people who leave it and come back. Every step survives a restart. */
#include "base/error.h"
#include "router/state/reads/directory.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define TRY(command, ...) (fixture_begin(&f), fixture_##command(&f, __VA_ARGS__), apply_kept())
#define DO(command, ...) assert_int_equal(TRY(command, __VA_ARGS__), WP_OK)
#define SYNC(action, name, key) TRY(directory, WP__DIRECTORY_ACTION__USER_##action, name, key)
#define ANN 1
#define OTHER 2

static int apply_kept(void)
{
    int error = fixture_apply(&f)->error;
    restart();
    return error;
}

static int barred(const char *device)
{
    struct wp_device_view view;
    return wp_machine_device_find(f.machine, "ann", device, &view) ? WP_E_REMOVED : view.barred;
}

static int setup(void **state)
{
    (void)state;
    fixture_init(&f);
    assert_int_equal(SYNC(LINK, "ann", ANN), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "ann", "phone", 1)->error, WP_OK);
    return 0;
}

TEST_FIXTURE(setup, machine_tear_down);

TEST(test_a_return_undoes_only_the_syncs_own_locks)
{
    fixture_enrol_now(&f, "ann", "before", 2);
    fixture_enrol_now(&f, "ann", "after", 3);
    fixture_enrol_now(&f, "ann", "wiped", 4);
    DO(lock, "ann", "before", true);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    assert_int_equal(barred("phone"), WP_E_LOCKED);
    DO(lock, "ann", "after", true);
    DO(wipe, "ann", "wiped", "root", true);
    assert_int_equal(SYNC(RESUME, "ann", ANN), WP_OK);
    assert_int_equal(barred("phone"), WP_OK);
    assert_int_equal(barred("before"), WP_E_LOCKED);
    assert_int_equal(barred("after"), WP_E_LOCKED);
    assert_int_equal(barred("wiped"), WP_E_WIPED);
}

TEST(test_the_help_desk_can_undo_a_leavers_lock)
{
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    assert_int_equal(SYNC(RELINK, "ann", 0), WP_OK);
    assert_int_equal(barred("phone"), WP_OK);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_E_EXISTS);
    assert_int_equal(SYNC(LINK, "ann", ANN), WP_OK);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    DO(lock, "ann", "phone", false);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    assert_int_equal(barred("phone"), WP_OK);
}

TEST(test_a_leavers_card_works_only_after_the_return)
{
    DO(grant_add, "ann", 5, HOUR_MS);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    assert_int_equal(TRY(enrol, "ann", "new", 5, 5, f.time_ms), WP_E_AUTH);
    assert_int_equal(TRY(grant_add, "ann", 6, HOUR_MS), WP_E_LOCKED);
    assert_int_equal(SYNC(RESUME, "ann", ANN), WP_OK);
    DO(enrol, "ann", "new", 5, 5, f.time_ms);
}

TEST(test_deactivation_waits_for_the_time_since_the_last_departure)
{
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    f.time_ms += DAY_MS;
    assert_int_equal(SYNC(RESUME, "ann", ANN), WP_OK);
    assert_int_equal(SYNC(EXPIRE, "ann", ANN), WP_E_EXISTS);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    f.time_ms += DAY_MS - 1;
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    assert_int_equal(SYNC(EXPIRE, "ann", ANN), WP_E_EXISTS);
    f.time_ms += 1;
    assert_int_equal(SYNC(EXPIRE, "ann", ANN), WP_OK);
    assert_int_equal(barred("phone"), WP_E_REMOVED);
    assert_int_equal(SYNC(RESUME, "ann", ANN), WP_E_DEACTIVATED);
}

TEST(test_an_outdated_sync_does_not_hit_the_next_holder)
{
    assert_int_equal(SYNC(LINK, "ann", OTHER), WP_E_EXISTS);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_OK);
    assert_int_equal(SYNC(LINK, "ann", OTHER), WP_E_EXISTS);
    DO(deactivate, "ann");
    assert_int_equal(SYNC(LINK, "ann", OTHER), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "ann", "phone", 2)->error, WP_OK);
    f.time_ms += DAY_MS;
    assert_int_equal(SYNC(LINK, "ann", OTHER), WP_OK);
    assert_int_equal(SYNC(SUSPEND, "ann", ANN), WP_E_EXISTS);
    assert_int_equal(SYNC(EXPIRE, "ann", ANN), WP_E_EXISTS);
    assert_int_equal(barred("phone"), WP_OK);
}

TEST(test_a_sync_neither_revives_a_dismissed_user_nor_takes_an_integration)
{
    DO(deactivate, "ann");
    assert_int_equal(SYNC(LINK, "ann", ANN), WP_OK);
    assert_false(wp_machine_user_active(f.machine, "ann"));
    fixture_user(&f, "lab", 1);
    assert_int_equal(SYNC(LINK, "lab", OTHER), WP_E_DENIED);
    assert_int_equal(SYNC(RELINK, "lab", OTHER), WP_E_DENIED);
}

static const char *phone_of(const char *address)
{
    static struct wp_search_result result;
    wp_search_result_init(&result, 1);
    wp_machine_look_up(f.machine, address, &result);
    return result.teams.count ? result.teams.best[0]->phone : "";
}

TEST(test_a_teams_number_outlasts_its_links_but_not_the_team)
{
    assert_int_equal(TRY(team_phone, "icu", "4711"), WP_E_NOT_FOUND);
    DO(team_add, "icu");
    uint64_t before = fixture_hash(&f);
    DO(team_phone, "icu", "4711");
    assert_int_not_equal(fixture_hash(&f), before);
    assert_int_equal(TRY(team_phone, "icu", "ask the ward"), WP_E_INVALID);
    assert_int_equal(TRY(team_phone, "icu", "12345678901234567890123456789012345678901"), WP_E_INVALID);
    DO(directory, WP__DIRECTORY_ACTION__TEAM_LINK, "icu", OTHER);
    assert_string_equal(phone_of("#icu"), "4711");
    assert_string_equal(phone_of("icu"), "");
    DO(team_remove, "icu");
    DO(team_add, "icu");
    assert_string_equal(phone_of("#icu"), "");
}

static const char *name_found(const char *text)
{
    static struct wp_search_result result;
    uint64_t cursor = 0;
    wp_search_result_init(&result, 1);
    wp_machine_search(f.machine, "ann", text, UINT32_MAX, &cursor, &result);
    return result.teams.count ? result.teams.best[0]->name : "(none)";
}

TEST(test_a_teams_name_leaves_its_number)
{
    DO(team_add, "w4");
    DO(team_open, "w4", true);
    DO(team_phone, "w4", "4711");
    uint64_t before = fixture_hash(&f);
    DO(team_name, "w4", "Stroke unit");
    assert_int_not_equal(fixture_hash(&f), before);
    assert_int_equal(TRY(team_name, "w4", "two\nlines"), WP_E_INVALID);
    fixture_restart(&f);
    assert_string_equal(name_found("stroke"), "Stroke unit");
    assert_string_equal(phone_of("#w4"), "4711");
    DO(team_name, "w4", "");
    assert_string_equal(name_found("stroke"), "(none)");
}
