/* Which messages wake Pat's sleeping phone when she has muted a chat. */
#include "router/state/push/push.h"
#include "tests/unit/router/machine_steps.h"

static struct sender ann;

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    paging_start();
    person_enrol("pat", 1);
    person_enrol("ann", 2);
    assert_int_equal(APPLY(team_add, "ward"), WP_OK);
    assert_int_equal(APPLY(members_add, "ward", NAMES("ann", "pat"), 2), WP_OK);
    ann = (struct sender){.user = "ann", .device = "phone", .epoch = 1};
    return 0;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

/* For an hour, in place of any earlier mute. */
static void mute(const char *address)
{
    uint8_t key[65] = {0};
    Wp__PushSubscription subscription = WP__PUSH_SUBSCRIPTION__INIT;
    Wp__PushMute entry = WP__PUSH_MUTE__INIT, *entries = &entry;
    Wp__PushChoice choice = WP__PUSH_CHOICE__INIT;
    Wp__CommandPushSet command = WP__COMMAND_PUSH_SET__INIT;
    subscription.endpoint = subscription.app = wp_lend_text("https://push.example/pat");
    subscription.key = wp_lend_bytes(key, sizeof key);
    subscription.auth = wp_lend_bytes(key, 16);
    entry.address = wp_lend_text(address);
    entry.until_ms = f.time_ms + HOUR_MS;
    choice.subscription = &subscription;
    choice.mutes = &entries;
    choice.n_mutes = 1;
    command.mailbox = mailbox("pat")->number;
    command.device = newest_phone("pat")->number;
    command.choice = &choice;
    assert_int_equal(apply(WP_COMMAND_PUSH_SET, &command.base), WP_OK);
}

static uint64_t first_unwoken(Wp__Lane lane)
{
    struct wp_push_backlog backlog;
    restart();
    assert_true(wp_machine_push_backlog(f.machine, mailbox("pat")->number, 1, f.time_ms, &backlog));
    return backlog.first[lane];
}

/* Ann sends it. Returns the position in its lane for which a wake-up is then due, or 0. */
static uint64_t wakes(struct message message)
{
    message.recipient = message.to_team ? "ward" : "pat";
    message.sealing = WP__SEALING__DEVICE;
    message.parts[0] = (struct sealed_for){"pat/phone", 1};
    message.body_size = 9;
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    return first_unwoken(message.lane);
}

#define CHAT(...) ((struct message){.purpose = WP__PURPOSE__PURPOSE_CHAT, __VA_ARGS__})

TEST(a_muted_team_is_silent_but_its_members_are_not)
{
    mute("#ward");
    assert_int_equal(wakes(CHAT(.to_team = true)), 0);
    assert_int_equal(wakes(CHAT(.to_team = true)), 0);
    assert_int_equal(wakes(CHAT()), 3);
    assert_int_equal(wakes(CHAT(.to_team = true)), 3);
}

TEST(pages_and_what_may_be_a_reply_to_one_still_wake)
{
    mute("ann");
    assert_int_equal(wakes(CHAT()), 0);
    assert_int_equal(wakes(CHAT(.lane = WP__LANE__URGENT)), 1);
    assert_int_equal(wakes(CHAT(.lane = WP__LANE__STAT)), 1);
    assert_int_equal(wakes((struct message){0}), 2);
}

static bool awaits(Wp__Lane lane)
{
    return wp_machine_push_awaits(f.machine, mailbox("pat")->number, 1, lane, f.time_ms);
}

TEST(an_unfetched_page_outranks_chat_but_an_answered_stat_does_not)
{
    mute("#ward");
    wakes(CHAT());
    assert_false(awaits(WP__LANE__URGENT) || awaits(WP__LANE__STAT));
    wakes(CHAT(.lane = WP__LANE__URGENT));
    assert_true(awaits(WP__LANE__URGENT));
    wakes(CHAT(.lane = WP__LANE__STAT));
    assert_true(awaits(WP__LANE__STAT));
    const struct wp_row stat = *wp_lane_row(&mailbox("pat")->lanes[WP__LANE__STAT], 0);
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "pat", "ann", stat.id, false), WP_OK);
    assert_false(awaits(WP__LANE__STAT));
}

TEST(a_mute_ends_by_itself)
{
    mute("ann");
    assert_int_equal(wakes(CHAT()), 0);
    pass(HOUR_MS);
    assert_int_equal(wakes(CHAT()), 2);
}

TEST(a_new_list_replaces_the_old)
{
    mute("ann");
    mute("#ward");
    assert_int_equal(wakes(CHAT()), 1);
}

TEST(a_message_that_waits_for_the_return_to_duty_is_not_skipped)
{
    mute("#ward");
    assert_int_equal(duty_off_until("pat", "", f.time_ms + HOUR_MS), WP_OK);
    assert_int_equal(wakes(CHAT()), 0);
    assert_int_equal(wakes(CHAT(.to_team = true)), 0);
    assert_int_equal(wp_machine_push(f.machine, mailbox("pat")->number, 1)->woken[WP__LANE__ROUTINE], 0);
}

TEST(a_reaction_wakes_no_member_of_a_team)
{
    mute("nobody");
    assert_int_equal(wakes((struct message){.to_team = true, .quiet = true}), 0);
    assert_int_equal(queued("pat", WP__LANE__ROUTINE), 1);
}
