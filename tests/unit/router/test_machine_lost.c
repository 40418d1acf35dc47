/* Messages for a person whose devices are locked, wiped, removed or replaced. Every step ends with a restart,
 * so all state that decides must be stored. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/state/reads/listing.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define ANN 1u /* Mailbox of the sender, a person or an integration according to the message's sealing. */
#define BOB 2u

static struct sender ann;
static uint64_t receipts_seen;

static struct wp_result entry_apply(void)
{
    struct wp_result result = *fixture_apply(&f);
    fixture_restart(&f);
    fixture_begin(&f);
    return result;
}

static void done(void)
{
    assert_int_equal(entry_apply().error, WP_OK);
}

/* Bob's device `number` enrols with a grant of the same number. */
static int enrol(const char *device, uint8_t number, const char *replaces)
{
    if (replaces) {
        fixture_grant_replace(&f, "bob", number, replaces);
    } else {
        fixture_grant_add(&f, "bob", number, MINUTE_MS);
    }
    int error = entry_apply().error;
    fixture_enrol(&f, "bob", device, number, number, f.time_ms);
    int enrolled = entry_apply().error;
    return error ? error : enrolled;
}

static void prekey(const char *device, uint32_t number)
{
    fixture_prekeys_put(&f, "bob", device, number, PREKEY_CURRENT, 1, 1);
    done();
}

static void lock(const char *device, bool locked)
{
    fixture_lock(&f, "bob", device, locked);
    done();
}

static void revoke_device(const char *device)
{
    fixture_device_remove(&f, "bob", device);
    done();
}

static struct wp_result send_to(const char *recipient, Wp__Sealing sealing)
{
    struct message message = {.recipient = recipient,
        .to_team = strcmp(recipient, "ward") == 0,
        .sealing = sealing,
        .parts = {{sealing ? "bob/phone" : NULL, 1}},
        .body_size = 10};
    fixture_submit(&f, &ann, &message);
    return entry_apply();
}

/* Ann's receipts since the last call. */
static const char *receipts(void)
{
    static const char *const states[] = {"", "delivered", "expired", "refused", "idle", "queued"};
    static char text[512];
    struct wp_pending pending;
    text[0] = '\0';
    while (
        wp_machine_next_pending(f.machine, ANN, 1, WP__LANE__RECEIPT, receipts_seen, f.time_ms, &pending)) {
        struct wp_receipt_view view;
        assert_int_equal(wp_machine_receipt(f.machine, ANN, pending.sequence, &view), WP_OK);
        size_t size = strlen(text);
        snprintf(text + size, sizeof text - size, "%s%s:%s", size ? " " : "", states[view.state],
            wp_error_slug(view.error));
        receipts_seen = pending.sequence;
    }
    return text;
}

static const char *pending_of(uint32_t device)
{
    return fixture_pending(&f, BOB, device, WP__LANE__ROUTINE);
}

static void acknowledge(uint32_t device, uint64_t position)
{
    fixture_acknowledge(&f, BOB, device, WP__LANE__ROUTINE, &position, 1);
    done();
}

static void people_add(void)
{
    static const char *const members[] = {"ann", "bob"};
    fixture_user(&f, "ann", 1);
    ann = (struct sender){.user = "ann", .device = "d1", .epoch = 1};
    receipts_seen = 0;
    fixture_attach_now(&f, "ann", "d1");
    fixture_begin(&f);
    fixture_subscribe_receipts(&f, "ann", "d1", 1, true, true);
    fixture_user_add(&f, "bob");
    fixture_team_add(&f, "ward");
    fixture_members_add(&f, "ward", members, 2);
    done();
    assert_int_equal(enrol("phone", 1, NULL), WP_OK);
    prekey("phone", 1);
}

static int begin(void **state)
{
    (void)state;
    fixture_init(&f);
    people_add();
    return 0;
}

TEST_FIXTURE(begin, machine_tear_down);

TEST(test_a_locked_phone_warns_and_may_turn_up)
{
    assert_false(send_to("bob", WP__SEALING__DEVICE).submit.locked);
    lock("phone", true);
    assert_string_equal(receipts(), "queued:locked");
    assert_true(send_to("bob", WP__SEALING__GATEWAY).submit.locked);
    assert_string_equal(receipts(), ""); /* An integration gets one receipt, at the end. */
    assert_int_equal(send_to("ward", WP__SEALING__DEVICE).error, WP_OK);
    assert_string_equal(receipts(), "queued:locked");
    lock("phone", false);
    assert_string_equal(receipts(), "queued:ok queued:ok");
    assert_string_equal(pending_of(1), "1,2,3");
    acknowledge(1, 2);
    assert_string_equal(receipts(), "delivered:ok");
}

TEST(test_a_wiped_phone_refuses)
{
    fixture_wipe(&f, "bob", "phone", "root", true);
    done();
    assert_int_equal(send_to("bob", WP__SEALING__GATEWAY).error, WP_E_NO_DEVICE);
    assert_int_equal(send_to("ward", WP__SEALING__DEVICE).error, WP_OK);
    assert_string_equal(receipts(), "refused:no-device");
    assert_int_equal(fixture_messages(&f), 0);
}

TEST(test_a_new_phone_beside_a_locked_one)
{
    send_to("bob", WP__SEALING__DEVICE);
    send_to("bob", WP__SEALING__GATEWAY);
    assert_int_equal(enrol("new", 2, NULL), WP_OK);
    lock("phone", true);
    assert_string_equal(receipts(), "refused:stale-devices"); /* The integration's becomes a notice. */
    assert_string_equal(pending_of(1), "1,2"); /* Without a prekey, a resend would be unauthenticated. */
    prekey("new", 2);
    assert_string_equal(receipts(), "refused:stale-devices");
    assert_string_equal(pending_of(1), "2");
    revoke_device("phone");
    assert_string_equal(pending_of(2), "2");
    acknowledge(2, 2);
    assert_string_equal(receipts(), "");
    assert_int_equal(fixture_messages(&f), 0);
}

TEST(test_a_notice_waits_for_a_usable_device_and_ends_once)
{
    send_to("bob", WP__SEALING__GATEWAY);
    assert_int_equal(enrol("tablet", 2, NULL), WP_OK);
    lock("tablet", true);
    revoke_device("phone");
    assert_string_equal(pending_of(2), "");
    assert_string_equal(receipts(), "");
    lock("tablet", false);
    assert_string_equal(pending_of(2), "1");
    assert_int_equal(enrol("third", 3, "tablet"), WP_OK);
    assert_string_equal(pending_of(3), "1");
    f.time_ms += 8ull * DAY_MS;
    fixture_begin(&f);
    fixture_expire(&f, 10);
    done();
    assert_string_equal(receipts(), "refused:stale-devices");
    assert_int_equal(fixture_messages(&f), 0);
}

TEST(test_a_plain_message_reaches_the_new_phone)
{
    send_to("ward", WP__SEALING__PLAIN);
    assert_int_equal(enrol("new", 2, "phone"), WP_OK);
    acknowledge(2, 1);
    assert_string_equal(receipts(), "delivered:ok");
}

TEST(test_a_grant_replaces_only_its_device)
{
    struct wp_device_view view;
    assert_int_equal(enrol("new", 9, "nothing"), WP_E_NOT_FOUND);
    fixture_grant_replace(&f, "bob", 8, "phone");
    done();
    assert_int_equal(wp_machine_device_find(f.machine, "bob", "phone", &view), WP_OK);
    uint64_t epoch = view.epoch;
    assert_int_equal(enrol("phone", 2, "phone"), WP_OK);
    assert_int_equal(wp_machine_device_find(f.machine, "bob", "phone", &view), WP_OK);
    assert_int_equal(view.device, 2);
    assert_true(view.epoch > epoch);
    fixture_enrol(&f, "bob", "phone", 8, 8, f.time_ms); /* That grant was for the first phone. */
    assert_int_equal(entry_apply().error, WP_E_EXISTS);
}

/* Stored data: a row of level 1 does not say who has encrypted it. */
TEST_WITH(test_a_message_from_level_1_leaves_a_lost_phone, NULL, machine_tear_down)
{
    fixture_init_old_level(&f, 1);
    people_add();
    fixture_wipe(&f, "bob", "phone", "root", true);
    done();
    assert_int_equal(send_to("bob", WP__SEALING__DEVICE).error, WP_OK);
    assert_int_equal(enrol("new", 2, NULL), WP_OK);
    prekey("new", 2);
    assert_string_equal(receipts(), "");
    fixture_upgrade(&f);
    fixture_begin(&f);
    revoke_device("phone");
    assert_string_equal(pending_of(2), "1");
    acknowledge(2, 1);
    assert_string_equal(receipts(), "refused:stale-devices");
}

/* Bob's phone has the share 3, and the proof 7. */
static int begin_with_a_share(void **state)
{
    begin(state);
    fixture_share_ask(&f, "bob", "phone", 1, 7, 0, 3);
    done();
    return 0;
}

static void share_change(enum wp_share_loss loss)
{
    Wp__ShareChange change = WP__SHARE_CHANGE__INIT, *changes = &change;
    Wp__CommandSharesLost command = WP__COMMAND_SHARES_LOST__INIT;
    change.mailbox = BOB;
    change.device = 1;
    change.loss = loss;
    command.changes = &changes;
    command.n_changes = 1;
    assert_int_equal(wp_schema_append(&f.entry, WP_COMMAND_SHARES_LOST, &command.base), WP_OK);
    done();
}

static int deposit(uint8_t share, uint8_t proof)
{
    uint8_t id[16], hash[32];
    Wp__CommandShareAsk command = WP__COMMAND_SHARE_ASK__INIT;
    command.user = wp_lend_text("bob");
    command.device = wp_lend_text("phone");
    command.number = 1;
    command.share = (ProtobufCBinaryData){sizeof id, memset(id, share, sizeof id)};
    command.proof = (ProtobufCBinaryData){sizeof hash, memset(hash, proof, sizeof hash)};
    command.deposit = true;
    assert_int_equal(wp_schema_append(&f.entry, WP_COMMAND_SHARE_ASK, &command.base), WP_OK);
    return entry_apply().error;
}

static int share_ask(uint8_t proof)
{
    fixture_share_ask(&f, "bob", "phone", 1, proof, 0, 0);
    return entry_apply().error;
}

static uint64_t shares_lost(void)
{
    struct wp_machine_totals totals;
    struct wp_user_view bob;
    wp_machine_totals(f.machine, &totals);
    assert_int_equal(wp_machine_user_find(f.machine, "bob", &bob), WP_OK);
    assert_int_equal(bob.shares_lost, totals.shares_lost);
    return totals.shares_lost;
}

TEST_WITH(test_senders_are_warned_until_a_lost_share_is_deposited, begin_with_a_share, machine_tear_down)
{
    assert_false(send_to("bob", WP__SEALING__DEVICE).submit.locked);
    share_change(WP_LOSS_SHARE);
    assert_string_equal(receipts(), "queued:locked");
    assert_true(send_to("bob", WP__SEALING__GATEWAY).submit.locked);
    assert_int_equal(deposit(4, 9), WP_E_DENIED); /* Without the share, nobody replaces the proof. */
    assert_int_equal(share_ask(9), WP_E_PIN);
    assert_int_equal(shares_lost(), 1);

    assert_int_equal(deposit(3, 9), WP_OK);
    assert_int_equal(shares_lost(), 0);
    assert_string_equal(receipts(), "queued:ok");
    assert_false(send_to("bob", WP__SEALING__GATEWAY).submit.locked);
    assert_int_equal(share_ask(7), WP_E_PIN);
    assert_int_equal(share_ask(9), WP_OK);
}

TEST_WITH(test_messages_leave_a_device_whose_share_is_lost, begin_with_a_share, machine_tear_down)
{
    share_change(WP_LOSS_SHARE);
    send_to("bob", WP__SEALING__DEVICE);
    assert_string_equal(receipts(), "queued:locked");
    assert_int_equal(enrol("new", 2, NULL), WP_OK);
    prekey("new", 2);
    assert_string_equal(pending_of(1), "");
    assert_non_null(strstr(receipts(), "refused:stale-devices"));
    revoke_device("phone");
    assert_int_equal(shares_lost(), 0);
}

static int card_use(uint8_t number)
{
    fixture_enrol(&f, "bob", "new", number, number, f.time_ms);
    return entry_apply().error;
}

static void card_print(uint8_t number)
{
    share_change(WP_LOSS_SHARE);
    fixture_grant_replace(&f, "bob", number, "phone");
    done();
}

TEST_WITH(test_a_card_does_not_replace_a_device_that_works_again, begin_with_a_share, machine_tear_down)
{
    card_print(2);
    assert_int_equal(deposit(3, 7), WP_OK);
    assert_int_equal(card_use(2), WP_E_LINK_EXPIRED);
    card_print(3);
    share_change(WP_LOSS_NONE);
    assert_int_equal(card_use(3), WP_E_LINK_EXPIRED);
    card_print(4);
    lock("phone", true);
    share_change(WP_LOSS_NONE);
    assert_int_equal(card_use(4), WP_OK);
}

TEST_WITH(test_a_deposit_gives_no_more_guesses, begin_with_a_share, machine_tear_down)
{
    for (int i = 0; i < 9; i++) {
        assert_int_equal(share_ask(8), WP_E_PIN);
    }
    share_change(WP_LOSS_SHARE);
    assert_int_equal(deposit(3, 7), WP_OK);
    assert_int_equal(share_ask(8), WP_E_LOCKED);
}

TEST_WITH(test_a_deposit_undoes_no_lock_and_no_wipe, begin_with_a_share, machine_tear_down)
{
    share_change(WP_LOSS_SHARE);
    lock("phone", true);
    assert_int_equal(deposit(3, 7), WP_E_LOCKED);
    assert_int_equal(shares_lost(), 1);
    fixture_wipe(&f, "bob", "phone", "admin", true);
    done();
    assert_int_equal(deposit(3, 7), WP_E_WIPED);
    share_change(WP_LOSS_SHARE);
    assert_int_equal(shares_lost(), 0);
    assert_int_equal(share_ask(7), WP_E_WIPED);
}

TEST_WITH(test_a_vault_that_turns_up_brings_back_a_share_but_no_proof, begin_with_a_share, machine_tear_down)
{
    share_change(WP_LOSS_SHARE);
    share_change(WP_LOSS_NONE);
    assert_int_equal(shares_lost(), 0);
    share_change(WP_LOSS_PROOF);
    share_change(WP_LOSS_NONE);
    assert_int_equal(shares_lost(), 1);
    assert_int_equal(deposit(3, 9), WP_OK);
    assert_int_equal(shares_lost(), 0);
}

static int begin_with_a_delivered_urgent_message(void **state)
{
    begin(state);
    struct message message = {.recipient = "bob",
        .lane = WP__LANE__URGENT,
        .sealing = WP__SEALING__GATEWAY,
        .parts = {{"bob/phone", 1}},
        .body_size = 10};
    f.time_ms += MINUTE_MS;
    fixture_submit(&f, &ann, &message);
    done();
    fixture_acknowledge(&f, BOB, 1, WP__LANE__URGENT, &(uint64_t){1}, 1);
    done();
    f.time_ms += MINUTE_MS;
    return 0;
}

TEST_WITH(test_a_new_phone_hears_once_of_urgent_messages_on_the_lost_one,
    begin_with_a_delivered_urgent_message, machine_tear_down)
{
    assert_int_equal(enrol("new", 2, NULL), WP_OK);
    prekey("new", 2);
    assert_string_equal(fixture_pending(&f, BOB, 2, WP__LANE__URGENT), "");
    lock("phone", true);
    assert_string_equal(fixture_pending(&f, BOB, 2, WP__LANE__URGENT), "2");
    revoke_device("phone");
    assert_string_equal(fixture_pending(&f, BOB, 2, WP__LANE__URGENT), "2");
    assert_string_equal(receipts(), "delivered:ok");
}

TEST_WITH(test_a_new_phone_does_not_hear_of_old_urgent_messages, begin_with_a_delivered_urgent_message,
    machine_tear_down)
{
    f.time_ms += UINT64_C(72) * 60 * MINUTE_MS;
    assert_int_equal(enrol("phone", 2, "phone"), WP_OK);
    prekey("phone", 2);
    assert_string_equal(fixture_pending(&f, BOB, 2, WP__LANE__URGENT), "");
}
