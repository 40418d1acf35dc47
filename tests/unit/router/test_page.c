/* The page's state machine by itself, in a world of one shard whose only user has no device. tests/explore
 * searches its rules for a STAT. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/error.h"
#include "proto/cover.h"
#include "router/page/page.h"

static struct wp_intern names;
static struct wp_page page;
static struct wp_page_effects effects;

static struct wp_page_user user_without_device(void *context, const char *name)
{
    (void)context;
    (void)name;
    return (struct wp_page_user){.kind = WP_PAGE_USER_PERSON};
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

static void handle(struct wp_page_event event)
{
    static const struct wp_page_view view = {.user = user_without_device, .role = role_of_load_test};
    const struct wp_page_world world = {
        .now_ms = 1000, .shard = 1, .shard_count = 1, .last_resort = "desk", .names = &names, .view = &view};
    effects.count = 0;
    assert_int_equal(wp_page_handle(&page, &world, &event, &effects), WP_OK);
}

static void a_resend_may_follow_a_chain_that_ended_without_an_outcome(void **state)
{
    (void)state;
    const struct wp_page_head head = {.sender = "ann",
        .address = "%load-0123456789ab-cardio",
        .rules = &wp_page_rules_level_3,
        .lane = WP__LANE__URGENT};
    wp_intern_init(&names);
    wp_page_init(&page, &head, true);
    handle((struct wp_page_event){WP_ON_ACCEPTED, .accepted = {NULL, 1000}});
    handle((struct wp_page_event){.kind = WP_ON_REVIEW});
    handle((struct wp_page_event){.kind = WP_ON_TIME});
    assert_int_equal(effects.items[effects.count - 1].kind, WP_DO_RAISE);
    handle(effects.items[effects.count - 1].event);
    assert_int_equal(page.state, WP_PAGE_RETURNED);

    handle((struct wp_page_event){WP_ON_RESEND_ACCEPTED, .party.person = "bob"});
    assert_int_equal(effects.count, 0);
    wp_page_fini(&page);
    wp_intern_fini(&names);
    free(effects.items);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_resend_may_follow_a_chain_that_ended_without_an_outcome),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
