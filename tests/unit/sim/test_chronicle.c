/* Which lines the simulator prints as the story of a breach. */
#include <string.h>

#include "proto/uuid.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/world.h"
#include "tests/support/test.h"

static const uint8_t page[WP_UUID_SIZE] = {1}, other[WP_UUID_SIZE] = {2};
static char story[SIM_STORY_SIZE];

static int set_up(void **state)
{
    (void)state;
    sim_world_init(1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    sim_chronicle_free();
    sim_world_fini();
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static void story_select(void)
{
    sim_chronicle_story(sim_text("page %s is lost", sim_id_text(page)), story);
}

static void second_pass(void)
{
    assert_true(sim_run_until(sim_now_us() + 1000000));
}

static size_t line_count(void)
{
    size_t count = 0;
    for (const char *end = strchr(story, '\n'); end; end = strchr(end + 1, '\n')) {
        count++;
    }
    return count;
}

TEST(a_story_has_the_page_the_faults_and_the_names_that_the_page_mentions)
{
    sim_chronicle_name("omar", "has no phone");
    sim_chronicle_name("dee", "has left");
    second_pass();
    sim_chronicle_page(page, "ann sends it to omar");
    sim_chronicle_page(other, "ann sends it to dee");
    sim_chronicle_all("router-1 dies");
    story_select();
    assert_string_equal(story,
        "  story of page 01000000-0000-0000-0000-000000000000, whose own lines have a *:\n"
        "     1.000   omar has no phone\n"
        "     2.000 * ann sends it to omar\n"
        "     2.000   router-1 dies\n");
}

TEST(a_story_includes_a_page_that_it_mentions)
{
    sim_chronicle_page(other, "omar reads it");
    sim_chronicle_page(page, "it replaces %s", sim_id_text(other));
    story_select();
    assert_non_null(strstr(story, "page ...000000: omar reads it"));
}

TEST(a_breach_that_names_no_page_has_no_story)
{
    sim_chronicle_page(page, "ann sends it to omar");
    sim_chronicle_name("omar", "has no phone");
    sim_chronicle_story("omar does not leave", story);
    assert_string_equal(story, "");
}

TEST(a_long_story_keeps_its_beginning_its_end_and_how_things_stood)
{
    sim_chronicle_name("omar", "has no phone");
    for (unsigned i = 0; i < 300; i++) {
        second_pass();
        sim_chronicle_page(page, "omar misses ring %u.", i);
        sim_chronicle_all("router-1 dies");
    }
    story_select();
    assert_int_equal(line_count(), SIM_STORY_LINES_MAX + 2); /* With the heading, and the note of the gap. */
    assert_non_null(strstr(story, "omar has no phone"));
    assert_non_null(strstr(story, "ring 0."));
    assert_null(strstr(story, "ring 150."));
    assert_non_null(strstr(story, "224 lines are left out"));
    assert_non_null(strstr(story, "ring 299."));
}
