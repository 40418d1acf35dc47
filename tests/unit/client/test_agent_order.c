/* A message to a team that the cluster keeps back is missed by those who were to have it, and by nobody else
 * (agent/order.c). test_agent_hostile.c has the same between two people, and test_agent_team.c histories in
 * which nothing is kept back and nobody may be told so. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "tests/unit/client/agent_rig.h"

#define LIST_LIFE_MS 600000u /* after it the sender asks who is in the team */

/* Ann has written to Bob and Cem, some time after all were enrolled. */
struct story {
    struct rig *rig;
    struct rig_device *ann, *bob, *cem;
};

static void say(struct story *story, const char *text)
{
    story->rig->now_ms += 1000;
    rig_send(story->ann, "#" RIG_TEAM, text);
    rig_run(story->rig);
}

static struct story story_begin(void)
{
    struct story story = {.rig = rig_create()};
    story.ann = rig_add(story.rig, "ann", "phone");
    story.bob = rig_add(story.rig, "bob", "phone");
    story.cem = rig_add(story.rig, "cem", "phone");
    say(&story, "0");
    return story;
}

/* The cluster says that the device has had what it gets from now on. */
static void say_and_keep_back(struct story *story, struct rig_device *from, const char *text)
{
    rig_down(from);
    size_t first = from->box_size;
    say(story, text);
    assert_true(from->box_size > first);
    while (first < from->box_size) {
        from->box[first++].done = true;
    }
    rig_up(from);
    rig_run(story->rig);
}

static void dropped_message_is_missed_by_its_member(void **state)
{
    (void)state;
    struct story story = story_begin();
    say_and_keep_back(&story, story.bob, "1");
    assert_false(rig_missed(story.bob));
    say(&story, "2");
    assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0|new 2");
    assert_true(rig_missed(story.bob));
    assert_false(rig_missed(story.cem));
    rig_destroy(story.rig);
}

static void who_joined_misses_nothing(void **state)
{
    (void)state;
    for (unsigned known = 0; known < 2; known++) {
        struct story story = story_begin();
        story.rig->outsider = "dia";
        struct rig_device *dia = rig_add(story.rig, "dia", "phone");
        say(&story, "1");
        story.rig->outsider = NULL;
        story.rig->now_ms += known ? LIST_LIFE_MS : 0; /* else it is refused for her, and she gets it alone */
        say(&story, "2");
        say(&story, "3");
        assert_string_equal(rig_chat(dia, "#" RIG_TEAM), "new 2|new 3");
        assert_false(rig_missed(dia));
        say_and_keep_back(&story, dia, "4"); /* from now on she is one of them */
        say(&story, "5");
        assert_true(rig_missed(dia));
        rig_destroy(story.rig);
    }
}

/* The message leaves twice, since its answer was lost: the first time counted, and she was not there then. */
static void who_joined_before_the_answer_misses_nothing(void **state)
{
    (void)state;
    struct story story = story_begin();
    story.rig->outsider = "dia";
    struct rig_device *dia = rig_add(story.rig, "dia", "phone");
    story.rig->now_ms += 1000;
    unsigned before = story.ann->publishes;
    rig_send(story.ann, "#" RIG_TEAM, "1");
    assert_int_equal(story.ann->publishes, before + 1);
    rig_kill(story.ann);
    story.rig->outsider = NULL;
    story.rig->now_ms += LIST_LIFE_MS;
    rig_run(story.rig);
    assert_int_equal(story.ann->publishes, before + 2);
    say(&story, "2");
    assert_string_equal(rig_chat(dia, "#" RIG_TEAM), "new 2");
    assert_false(rig_missed(dia));
    rig_destroy(story.rig);
}

/* The sender's list is older than the change: it seals the message for him, and the cluster gives him
 * nothing. */
static void who_left_and_came_back_misses_nothing(void **state)
{
    (void)state;
    for (unsigned known = 0; known < 2; known++) {
        struct story story = story_begin();
        story.rig->outsider = "bob";
        story.rig->now_ms += known ? LIST_LIFE_MS : 0;
        say(&story, "1");
        story.rig->outsider = NULL;
        story.rig->now_ms += LIST_LIFE_MS;
        say(&story, "2");
        say(&story, "3");
        assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0|new 2|new 3");
        assert_false(rig_missed(story.bob));
        rig_destroy(story.rig);
    }
}

static void new_device_misses_nothing(void **state)
{
    (void)state;
    struct story story = story_begin();
    say(&story, "1");
    struct rig_device *tablet = rig_add(story.rig, "bob", "tablet");
    say(&story, "2"); /* refused for him, and sent again alone, under another id */
    say(&story, "3");
    assert_string_equal(rig_chat(tablet, "#" RIG_TEAM), "new 2|new 3");
    assert_false(rig_missed(tablet));
    assert_false(rig_missed(story.bob));
    rig_destroy(story.rig);
}

/* Bob has a new device, so that he gets "1" alone; that still waits with its sender when "2" goes to all. */
static void what_still_comes_alone_is_not_missed(void **state)
{
    (void)state;
    struct story story = story_begin();
    rig_add(story.rig, "bob", "tablet");
    story.rig->now_ms += 1000;
    unsigned before = story.ann->publishes;
    rig_send(story.ann, "#" RIG_TEAM, "1");
    while (story.ann->publishes < before + 2) { /* to all, and to him for the devices that were known */
        rig_step(story.ann);
    }
    story.rig->refuse_with = WP_E_UNAVAILABLE;
    rig_run(story.rig);
    rig_send(story.ann, "#" RIG_TEAM, "2");
    rig_run(story.rig);
    assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0|new 2");
    say(&story, "3");
    assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0|new 2|new 1|new 3");
    assert_false(rig_missed(story.bob));
    rig_destroy(story.rig);
}

/* The cluster says that he could not get it, and keeps back what he gets alone too. */
static void dropped_message_alone_is_missed_by_the_person(void **state)
{
    (void)state;
    struct story story = story_begin();
    size_t first = story.bob->box_size;
    say_and_keep_back(&story, story.bob, "1");
    rig_down(story.bob);
    rig_receipt(
        story.rig, "ann", story.bob->box[first].event->event.message.id, "refused", "bob", "stale-devices");
    rig_run(story.rig);
    assert_int_equal(story.bob->box_size, first + 2);
    story.bob->box[first + 1].done = true;
    rig_up(story.bob);
    rig_send(story.ann, "bob", "are you there?");
    rig_run(story.rig);
    assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0");
    assert_true(rig_missed(story.bob));
    rig_destroy(story.rig);
}

/* More names than a letter has room for: then it names no message either. */
static void very_many_who_joined(void **state)
{
    (void)state;
    for (unsigned count = 64; count <= 65; count++) {
        struct story story = story_begin();
        say_and_keep_back(&story, story.bob, "1");
        story.rig->nobodies = count;
        story.rig->now_ms += LIST_LIFE_MS;
        say(&story, "2");
        assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0|new 2");
        assert_int_equal(rig_missed(story.bob), count == 64);
        rig_destroy(story.rig);
    }
}

/* A device remembers the last 50,000 that it took; in large teams that is not long. */
static void forgotten_message_is_not_missed(void **state)
{
    (void)state;
    struct story story = story_begin();
    wp_store_key_skip(story.bob->core->store, WP_TABLE_SEEN, 100000);
    story.rig->now_ms += 1000;
    rig_send(story.cem, "#" RIG_TEAM, "hello");
    rig_run(story.rig);
    story.rig->now_ms += 3600000; /* it tidies up */
    rig_run(story.rig);
    say(&story, "1");
    assert_string_equal(rig_chat(story.bob, "#" RIG_TEAM), "new 0|new hello|new 1");
    assert_false(rig_missed(story.bob));
    say_and_keep_back(&story, story.bob, "2");
    say(&story, "3");
    assert_true(rig_missed(story.bob));
    rig_destroy(story.rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dropped_message_is_missed_by_its_member),
        cmocka_unit_test(who_joined_misses_nothing),
        cmocka_unit_test(who_joined_before_the_answer_misses_nothing),
        cmocka_unit_test(who_left_and_came_back_misses_nothing),
        cmocka_unit_test(new_device_misses_nothing),
        cmocka_unit_test(what_still_comes_alone_is_not_missed),
        cmocka_unit_test(dropped_message_alone_is_missed_by_the_person),
        cmocka_unit_test(very_many_who_joined),
        cmocka_unit_test(forgotten_message_is_not_missed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
