/* Push subscriptions in the state machine. */
#include <stdint.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/state/push/push.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_fixture.h"

/* Gives the only phone a subscription, and returns its id. */
static uint64_t subscribe(struct fixture *f, const char *endpoint)
{
    fixture_begin(f);
    fixture_push_set(f, 1, 1, endpoint);
    fixture_apply(f);
    return wp_machine_push(f->machine, 1, 1)->subscription_id;
}

static void answer(struct fixture *f, uint64_t subscription_id, Wp__PushState outcome, uint64_t position)
{
    uint64_t covers[WP_SEQUENCE_COUNT] = {position};
    Wp__CommandPushResult command = WP__COMMAND_PUSH_RESULT__INIT;
    command.mailbox = command.device = 1;
    command.subscription_id = subscription_id;
    command.outcome = outcome;
    command.covers = covers;
    command.n_covers = WP_SEQUENCE_COUNT;
    fixture_begin(f);
    fixture_push_result(f, &command);
    fixture_apply(f);
}

/* After a restart: the first routine message that needs a wake-up, or -1 if the phone cannot be woken. */
static int first_unwoken(struct fixture *f)
{
    struct wp_push_backlog backlog;
    fixture_restart(f);
    return wp_machine_push_backlog(f->machine, 1, 1, 0, &backlog) ? (int)backlog.first[WP__LANE__ROUTINE]
                                                                  : -1;
}

TEST(test_an_outcome_counts_only_for_its_own_subscription_and_messages)
{
    struct fixture f;
    fixture_init(&f);
    fixture_begin(&f);
    fixture_user_add(&f, "pat");
    fixture_apply(&f);
    assert_int_equal(fixture_enrol_now(&f, "pat", "phone", 1)->error, WP_OK);
    fixture_begin(&f);
    fixture_prekeys_put(&f, "pat", "phone", 1, "\n\001p", 1, 2);
    fixture_apply(&f);
    struct sender ann = {.user = "ann", .device = "d1", .epoch = 1};
    for (int i = 0; i < 3; i++) {
        struct message sealed = {
            .recipient = "pat", .sealing = WP__SEALING__DEVICE, .parts = {{"pat/phone", 1}}, .body_size = 9};
        assert_int_equal(fixture_send(&f, &ann, &sealed)->error, WP_OK);
    }
    assert_int_equal(first_unwoken(&f), -1);

    uint64_t old = subscribe(&f, "https://push.example/old");
    uint64_t current = subscribe(&f, "https://push.example/new");
    answer(&f, old, WP__PUSH_STATE__PUSH_GONE, 3);
    answer(&f, current, WP__PUSH_STATE__PUSH_UNREACHABLE, 3);
    assert_int_equal(first_unwoken(&f), 1);
    answer(&f, current, WP__PUSH_STATE__PUSH_ON, 2);
    answer(&f, current, WP__PUSH_STATE__PUSH_ON, 1);
    assert_int_equal(first_unwoken(&f), 3);
    answer(&f, current, WP__PUSH_STATE__PUSH_GONE, 3);
    subscribe(&f, "https://push.example/new");
    assert_int_equal(first_unwoken(&f), -1);

    fixture_begin(&f);
    fixture_device_remove(&f, "pat", "phone");
    fixture_apply(&f);
    assert_int_equal(fixture_rows(&f, WP_KEY_PUSH), 0);
    fixture_fini(&f);
}
