/* The feature level in a shard's log. TEAM_ADD stands in for a command of level 2. */
#include "tests/unit/router/machine_fixture.h"

#include "base/error.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/newer_command.h"

TEST_GROUP_FIXTURE(newer_command_set_up, NULL);

TEST(test_the_level_applies_from_its_place_in_the_log)
{
    struct fixture f;
    fixture_init_old_level(&f, 1);
    assert_int_equal(wp_machine_level(f.machine), 1);
    fixture_begin(&f);
    fixture_team_add(&f, "icu");
    fixture_level(&f, 2);
    fixture_team_add(&f, "icu");
    fixture_apply(&f);
    assert_int_equal(f.applied.results[0].error, WP_E_FEATURE_LEVEL);
    assert_int_equal(f.applied.results[2].error, WP_OK);
    fixture_fini(&f);
}

TEST(test_the_level_is_kept_and_never_falls)
{
    struct fixture f;
    fixture_init_old_level(&f, 1);
    fixture_begin(&f);
    fixture_level(&f, 1);
    fixture_apply(&f);
    assert_int_equal(
        fixture_rows(&f, WP_KEY_LEVEL), 0); /* Level 1 stores nothing that 0.1.0 does not know. */
    fixture_begin(&f);
    fixture_level(&f, 2);
    fixture_level(&f, 1);
    fixture_apply(&f);
    fixture_restart(&f);
    assert_int_equal(wp_machine_level(f.machine), 2);
    fixture_fini(&f);
}

TEST(test_an_unknown_level_stops_the_machine_without_calling_it_corrupt)
{
    struct fixture f;
    fixture_init(&f);
    fixture_begin(&f);
    fixture_level(&f, WP_FEATURE_LEVEL_MAX + 1);
    struct wp_slice entry = wp_slice(f.entry.data, f.entry.size);
    assert_int_equal(wp_machine_apply(f.machine, f.index + 1, 1, entry, &f.arena, &f.applied), WP_E_VERSION);
    fixture_fini(&f);
}
