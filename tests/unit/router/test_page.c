/* The page's state machine by itself, in a world of one shard whose only user has no device. tests/explore
 * searches its rules for a STAT. */
#include <stdint.h>
#include <stdlib.h>

#include "base/error.h"
#include "proto/frame.h"
#include "proto/load_test.h"
#include "router/page/codec.h"
#include "router/page/page.h"
#include "tests/support/test.h"

static struct wp_intern names;
static struct wp_page page;
static struct wp_page_effects effects;

static struct wp_page_user user_without_device(void *context, const char *name)
{
    (void)context;
    (void)name;
    return (struct wp_page_user){.kind = WP_PAGE_USER_PERSON};
}

static uint32_t only_shard(void *context, const char *name)
{
    (void)context;
    (void)name;
    return 1;
}

static const Wp__RecordRole *role_of_load_test(void *context, const char *name)
{
    static Wp__RoleEntry step, *steps[] = {&step};
    static Wp__RecordRole role = {.steps = steps, .n_steps = 1};
    (void)context;
    (void)name;
    step.address = wp_lend_text(WP_COVER_LOAD_TEST);
    return &role;
}

static void page_begin(const char *address, Wp__Lane lane)
{
    const struct wp_page_head head = {.sender = "ann",
        .address = address,
        .rules = wp_page_rules_choose(WP_FEATURE_LEVEL_MAX, true),
        .lane = lane};
    wp_intern_init(&names);
    wp_page_init(&page, &head, true);
}

static int tear_down(void **state)
{
    (void)state;
    wp_page_fini(&page);
    wp_intern_fini(&names);
    free(effects.items);
    effects = (struct wp_page_effects){0};
    return 0;
}

TEST_FIXTURE(NULL, tear_down);

static void handle_at(uint64_t now_ms, struct wp_page_event event)
{
    static const struct wp_page_view view = {
        .shard_of = only_shard, .user = user_without_device, .role = role_of_load_test};
    const struct wp_page_world world = {.now_ms = now_ms,
        .shard = 1,
        .shard_count = 1,
        .urgent_deadline_s = 600,
        .last_resort = "desk",
        .names = &names,
        .view = &view};
    effects.count = 0;
    assert_int_equal(wp_page_handle(&page, &world, &event, &effects), WP_OK);
}

static void handle(struct wp_page_event event)
{
    handle_at(1000, event);
}

/* Stored data: only a page of level 3 can end so. */
TEST(a_resend_may_follow_a_chain_that_ended_without_an_outcome)
{
    page_begin("%load-0123456789ab-cardio", WP__LANE__URGENT);
    page.head.rules = &wp_page_rules_level_3;
    handle((struct wp_page_event){WP_ON_ACCEPTED, .accepted = {NULL, 1000}});
    handle((struct wp_page_event){.kind = WP_ON_REVIEW});
    handle((struct wp_page_event){.kind = WP_ON_TIME});
    assert_int_equal(effects.items[effects.count - 1].kind, WP_DO_RAISE);
    handle(effects.items[effects.count - 1].event);
    assert_int_equal(page.state, WP_PAGE_RETURNED);

    handle((struct wp_page_event){WP_ON_RESEND_ACCEPTED, .party.person = "bob"});
    assert_int_equal(effects.count, 0);
}

/* Until then, passing it on or returning it could give its sender a second final receipt. */
TEST(a_roles_urgent_message_is_reported_and_waits_for_the_holders_shard)
{
    page_begin("%cardio", WP__LANE__URGENT);
    handle((struct wp_page_event){WP_ON_ACCEPTED, .accepted = {NULL, 1000}});
    handle_at(601000, (struct wp_page_event){.kind = WP_ON_TIME});
    assert_int_equal(effects.items[effects.count - 1].kind, WP_DO_RECEIPT);
    assert_int_equal(effects.items[effects.count - 1].receipt.state, WP__RECEIPT_STATE__DELAYED);
    assert_int_equal(page.chain.cover_count, 0);
    assert_int_equal(wp_page_due_ms(&page), UINT64_MAX);

    handle_at(
        602000, (struct wp_page_event){WP_ON_STEP, .step = {WP_STEP_REPORT, .report = {2, WP_CAN_ANSWER}}});
    assert_int_equal(wp_page_due_ms(&page), 601000);
}

/* The member may have a key part as a cover, and live on a shard that has nothing of the page. */
TEST(the_held_text_travels_to_a_new_member)
{
    const struct wp_page_event joined = {
        WP_ON_TEAM_CHANGED, .team = {.address = "#icu", .people = wp_page_people_one("bob"), .joined = true}};
    page_begin("#icu", WP__LANE__STAT);
    handle(joined);
    assert_int_equal(effects.items[effects.count - 1].kind, WP_DO_SEND_PEOPLE);
    assert_true(effects.items[effects.count - 1].send.with_text);
}

/* Stored data: a team's copy has reached its home at level 4, and a member's shard after the upgrade. */
TEST(a_home_without_a_list_registers_the_forward_of_a_shard_with_one)
{
    const struct wp_step owed = {WP_STEP_FORWARD_OWED, .name = "dee", .forwarder = "bob"};
    const struct wp_step undone = {
        WP_STEP_FORWARD_ENDED, .name = "dee", .forwarder = "bob", .forward_end.reason = WP_FORWARD_UNDONE};
    page_begin("#icu", WP__LANE__STAT);
    page.head.rules = &wp_page_rules_level_4;
    page.head.alert_order = 1;
    for (int is_undone = 0; is_undone < 2; is_undone++) {
        handle((struct wp_page_event){WP_ON_STEP, .step = is_undone ? undone : owed});
        assert_int_equal(effects.count, 1);
        assert_int_equal(effects.items[0].event.step.kind, WP_STEP_FORWARDED);
        assert_int_equal(effects.items[0].event.step.forward.undone, is_undone);
    }
}

/* Returns false if the page's home would ignore this step from another shard. */
static bool signal_take(struct wp_step step)
{
    struct wp_page_event event = {WP_ON_STEP, .step = step};
    struct wp_page_signal signal;
    struct wp_page_head head;
    event.step.device = "phone";
    wp_page_signal_encode(&page.head, &event, &signal);
    if (!wp_page_signal_decode(&signal.message, &head, &event)) {
        return false;
    }
    handle(event);
    return true;
}

/* A receipt with any other name could not be stored, or loaded again. */
TEST(a_malformed_signal_puts_only_a_username_into_a_receipt)
{
    page_begin("bob", WP__LANE__STAT);
    assert_false(signal_take((struct wp_step){WP_STEP_REACHED, .name = ""}));
    assert_false(signal_take((struct wp_step){WP_STEP_REACHED_PERSON, .name = ""}));
    assert_false(signal_take((struct wp_step){WP_STEP_ACKNOWLEDGED, .name = "", .ack.rank = WP_BY_COVER}));
    assert_true(signal_take((struct wp_step){WP_STEP_ACKNOWLEDGED, .name = "#bob", .ack.rank = WP_BY_COVER}));
    assert_int_equal(effects.items[effects.count - 1].kind, WP_DO_RECEIPT);
    assert_string_equal(effects.items[effects.count - 1].receipt.name, "bob");
}

/* A kind without a row in the codec would be stored as WP_STEP_REJECTED. */
TEST(every_kind_of_step_is_loaded_as_itself_and_has_its_own_bit)
{
    page_begin("bob", WP__LANE__STAT);
    for (enum wp_page_step_kind kind = 0; kind < WP_STEP_KINDS; kind++) {
        /* The value 1 is valid for every member of the union. */
        struct wp_step step = {kind, .time_ms = 1, .name = "bob", .refusal.error = 1}, loaded;
        assert_false(wp_page_has(&page, kind));
        assert_int_equal(wp_page_replay(&page, 1, &names, &step), WP_OK);
        assert_true(wp_page_has(&page, kind));
        const Wp__Step stored = wp_step_encode(&step);
        assert_true(wp_step_decode(&stored, &loaded));
        assert_int_equal(loaded.kind, kind);
    }
}
