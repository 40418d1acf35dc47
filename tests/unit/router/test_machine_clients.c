/* What a prekey says about its client. A client that is too old for the cluster is refused until it has been
 * updated, so the rules take Bob's old phone for a current one that is switched off. */
#include "router/page/decision.h"
#include "router/state/directory/clients.h"
#include "router/state/push/push.h"
#include "tests/unit/router/history_steps.h"

#define URGENT_MS UINT64_C(600000)

/* Bob's phone last connected as release 0.2.0, at level 6. */
static int set_up(void **state)
{
    (void)state;
    fixture_init_old_level(&f, 6);
    people_start();
    prekey_put("bob", PREKEY_0_2_0);
    fixture_upgrade(&f);
    return 0;
}

TEST_FIXTURE(set_up, paging_tear_down);

static const struct wp_page *page_of(const struct letter *letter)
{
    return &wp_trace_newest(f.machine, letter->id)->page;
}

static const char *taken_after_update(void)
{
    prekey_put("bob", PREKEY_CURRENT);
    return taken("phone");
}

TEST(mail_waits_for_the_update)
{
    assert_false(SEND("chat").result.submit.locked);
    SEND("result", .from = &lab);
    wait_for(DAY_MS);
    assert_string_equal(ann_hears(), "");
    assert_string_equal(taken_by("desk", "phone"), "");
    assert_string_equal(taken_after_update(), "chat result");
    assert_string_equal(ann_hears(), "DELIVERED");
}

TEST(a_stat_escalates_at_its_deadline_and_its_status_waits_with_it)
{
    const struct letter stat = SEND("stat", .lane = STAT);
    wait_for(DEADLINE_MS - 1);
    assert_string_equal(ann_hears(), "");
    wait_for(1);
    assert_string_equal(ann_hears(), "OVERDUE WANTED COVERED");
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "cem", "ann", stat.id, true), WP_OK);
    assert_true(wp_page_is_decided(page_of(&stat)));
    assert_int_equal(queued("bob", ROUTINE), 1);
    assert_true(wp_row_is_status(f.machine, wp_lane_row(&mailbox("bob")->lanes[ROUTINE], 0)));
    assert_string_equal(taken_after_update(), "notice stat WANTED ACKNOWLEDGED_COVER");
}

/* An updated client can store and open a page before its new prekey arrives. */
TEST(a_delivery_is_no_opening_and_an_opening_leaves_the_page_its_home)
{
    const struct letter page = SEND("urgent", .lane = URGENT);
    taken("phone");
    wait_for(URGENT_MS);
    assert_string_equal(ann_hears(), "DELIVERED UNOPENED");
    page_open("bob", "ann", page.id);
    assert_true(wp_page_is_decided(page_of(&page)));
}

TEST(an_answer_without_the_text_shown_leaves_a_stat_open)
{
    const struct letter stat = SEND("stat", .lane = STAT);
    taken("phone");
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "bob", "ann", stat.id, false), WP_OK);
    assert_true(wp_page_open(page_of(&stat)->state));
}

/* Release 0.1.0 could not acknowledge a STAT, and never subscribed to notices. */
TEST(a_stat_waits_for_an_answer_from_the_oldest_phone)
{
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "bob", "oldest", 9)->error, WP_OK);
    prekey_put("bob", PREKEY_0_2_0);
    const struct letter stat = SEND("stat", .lane = STAT);
    assert_true(wp_page_has(page_of(&stat), WP_STEP_CAPABLE));
}

TEST(an_old_phone_is_woken_for_its_own_unopened_page)
{
    struct wp_push_backlog backlog;
    struct sender bob = attached("bob", "phone");
    assert_int_equal(APPLY(push_set, mailbox("bob")->number, 1, "https://push.example/bob"), WP_OK);
    SEND("urgent", .from = &bob, .to = "cem", .lane = URGENT);
    taken_by("cem", "phone");
    wait_for(URGENT_MS);
    assert_true(wp_machine_push_backlog(f.machine, mailbox("bob")->number, 1, f.time_ms, &backlog));
    assert_true(backlog.delayed);
}

static void outdated_count(void *count, const struct wp_outdated_device *outdated)
{
    assert_string_equal(outdated->user, "bob");
    ++*(uint32_t *)count;
}

static bool is_listed_as_outdated(void)
{
    uint32_t count = 0;
    wp_machine_outdated_devices_each(f.machine, outdated_count, &count);
    return count > 0;
}

/* Replicas of release 0.6.0 store a prekey as it was signed, so these must too, at either level. */
TEST_WITH(a_prekey_is_stored_whole_and_names_its_release, NULL, NULL)
{
    static const struct {
        const char *prekey, *name;
        uint32_t level;
    } cases[] = {
        {PREKEY_0_2_0, "", 1},
        {PREKEY_0_5_0, "", 1},
        {PREKEY_0_6_0, "0.6.0", 6},
        {PREKEY_CURRENT, "0.7.0", 7},
        {"\n\013\070\001\100\011\112\0050.9\033[", "0.9", 9}, /* A name ends before a control character. */
        {"\n\007\070\001\100\011\112\001\n", "?", 9},
        {"\n\001p", "", 0}, /* It is malformed. */
    };
    for (uint32_t level = WP_FEATURE_LEVEL_FLOOR; level <= WP_FEATURE_LEVEL_MAX; level++) {
        fixture_init_old_level(&f, level);
        people_start();
        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            prekey_put("bob", cases[i].prekey);
            restart();
            const struct wp_bytes *stored = device("phone")->enrolled->prekey;
            assert_true(wp_slice_equal(wp_slice(stored->data, stored->size), wp_text_slice(cases[i].prekey)));
            const struct wp_client_release release = wp_device_release(device("phone"));
            assert_string_equal(release.name, cases[i].name);
            assert_int_equal(release.level, cases[i].level);
            assert_int_equal(is_listed_as_outdated(), release.level > 0 && release.level < 7);
        }
        fixture_fini(&f);
    }
}

TEST(only_a_usable_device_with_a_prekey_can_be_outdated)
{
    assert_true(is_listed_as_outdated());
    assert_true(wp_device_has_older_prekey(device("phone")));
    assert_int_equal(APPLY(lock, "bob", "phone", true), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "bob", "new", 9)->error, WP_OK);
    assert_false(is_listed_as_outdated());
    assert_false(wp_device_has_older_prekey(device("new")));
    assert_int_equal(
        wp_device_release(device("new")).level + wp_device_release(newest_phone("lab")).level, 0);
}
