/* Copies and read marks are quiet messages. They make no `delivered` receipt, and do not
 * return to the device that wrote them. Every step ends with a restart. */
#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

enum { ANN = 1, BOB }; /* Mailboxes. Ann has the devices 1 and 2, and writes on the first. Bob has one. */

static struct sender ann;

static void step(void)
{
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    fixture_restart(&f);
    fixture_begin(&f);
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    fixture_user(&f, "ann", 2);
    fixture_user(&f, "bob", 1);
    ann = (struct sender){.user = "ann", .device = "d1", .epoch = 1};
    fixture_attach_now(&f, "ann", "d1");
    fixture_begin(&f);
    fixture_subscribe_receipts(&f, "ann", "d1", 1, true, true);
    step();
    return 0;
}

TEST_FIXTURE(set_up, machine_tear_down);

static void submit(struct sender *sender, struct message message)
{
    fixture_submit(&f, sender, &message);
    step();
}

static void acknowledge(uint64_t mailbox, uint32_t device, Wp__Lane lane, uint64_t position)
{
    fixture_acknowledge(&f, mailbox, device, lane, &position, 1);
    step();
}

static const char *receipts(void)
{
    return fixture_pending(&f, ANN, 1, WP__LANE__RECEIPT);
}

static const char *owed_to_ann(uint32_t device)
{
    return fixture_pending(&f, ANN, device, WP__LANE__ROUTINE);
}

TEST(only_what_a_sender_sees_is_reported_as_delivered)
{
    submit(&ann, (struct message){.recipient = "bob", .quiet = true});
    acknowledge(BOB, 1, WP__LANE__ROUTINE, 1);
    assert_string_equal(receipts(), "");
    assert_int_equal(fixture_messages(&f), 0);

    submit(&ann, (struct message){.recipient = "bob"});
    acknowledge(BOB, 1, WP__LANE__ROUTINE, 2);
    assert_string_equal(receipts(), "1");

    /* A STAT is never quiet. */
    submit(&ann, (struct message){.recipient = "bob", .lane = WP__LANE__STAT, .quiet = true});
    acknowledge(BOB, 1, WP__LANE__STAT, 1);
    assert_string_equal(receipts(), "1,2");
}

TEST(a_quiet_message_that_expires_is_reported)
{
    struct wp_receipt_view view;
    submit(&ann, (struct message){.recipient = "bob", .ttl_ms = MINUTE_MS, .quiet = true});
    f.time_ms += MINUTE_MS;
    fixture_expire_now(&f, 10);
    assert_int_equal(wp_machine_receipt(f.machine, ANN, 1, &view), WP_OK);
    assert_int_equal(view.state, WP__RECEIPT_STATE__EXPIRED);
}

TEST(a_copy_goes_only_to_the_other_device)
{
    struct sender bob = {.user = "bob", .device = "d1", .epoch = 1};
    struct wp_pending earlier;
    submit(&bob, (struct message){.recipient = "ann"});
    fixture_submit(&f, &ann, &(struct message){.recipient = "ann", .quiet = true});
    fixture_apply(&f);
    assert_true(f.applied.appended_count == 1 && f.applied.appended[0].own);
    fixture_restart(&f);
    assert_string_equal(owed_to_ann(1), "1");
    assert_string_equal(owed_to_ann(2), "1,2");
    assert_true(wp_machine_next_pending(f.machine, ANN, 1, WP__LANE__ROUTINE, 0, f.time_ms, &earlier));
    assert_false(earlier.sent_before);

    fixture_begin(&f);
    acknowledge(ANN, 2, WP__LANE__ROUTINE, 2);
    assert_int_equal(fixture_messages(&f), 1);
    assert_string_equal(receipts(), "");
}

TEST(a_note_to_oneself_reaches_every_device)
{
    submit(&ann, (struct message){.recipient = "ann"});
    assert_string_equal(owed_to_ann(1), "1");
    assert_string_equal(owed_to_ann(2), "1");
}

TEST(the_copy_of_an_only_device_is_not_kept)
{
    fixture_device_remove(&f, "ann", "d2");
    submit(&ann, (struct message){.recipient = "ann", .ttl_ms = MINUTE_MS, .quiet = true});
    assert_int_equal(fixture_messages(&f), 0);
    f.time_ms += MINUTE_MS;
    fixture_expire_now(&f, 10);
    assert_string_equal(receipts(), "");
}

/* Otherwise each message of its backlog would become a gap in its cursor. */
TEST(a_device_with_a_backlog_gets_its_copy_back)
{
    struct sender bob = {.user = "bob", .device = "d1", .epoch = 1};
    struct wp_pending copy;
    fixture_fill(&f, &bob, "ann", WP__LANE__ROUTINE, 100);
    fixture_begin(&f);
    submit(&ann, (struct message){.recipient = "ann", .quiet = true});
    assert_true(wp_machine_next_pending(f.machine, ANN, 1, WP__LANE__ROUTINE, 100, f.time_ms, &copy));
}
