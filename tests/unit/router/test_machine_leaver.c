/* Deactivation, the reuse of a name, and teams that are open to non-members. */
#include "tests/unit/router/machine_fixture.h"

#include <stdio.h>

#include "base/error.h"
#include "tests/support/test.h"

/* Applies the entry, and checks that a restart finds the same state. */
static void apply_kept(struct fixture *f)
{
    assert_int_equal(fixture_apply(f)->error, WP_OK);
    uint64_t hash = fixture_hash(f);
    fixture_restart(f);
    assert_int_equal(fixture_hash(f), hash);
}

static void hand_over(struct fixture *f, const char *user)
{
    f->time_ms += MINUTE_MS;
    fixture_begin(f);
    fixture_deactivate(f, user);
    fixture_reuse(f, user);
    apply_kept(f);
}

static void receipts_subscribe(struct fixture *f, const char *user)
{
    uint64_t epoch = fixture_attach_now(f, user, "d1")->attach.epoch;
    fixture_begin(f);
    fixture_subscribe_receipts(f, user, "d1", epoch, true, true);
    assert_int_equal(fixture_apply(f)->error, WP_OK);
}

TEST(test_deactivation_ends_waiting_messages_with_a_receipt)
{
    struct fixture f;
    struct sender lab = {"lab", "d1", 1, 0};
    struct wp_receipt_view receipt;
    fixture_init(&f);
    uint64_t mailbox = fixture_user(&f, "lab", 1);
    fixture_user(&f, "bob", 2);
    receipts_subscribe(&f, "lab");
    fixture_fill(&f, &lab, "bob", WP__LANE__URGENT, 2);
    fixture_begin(&f);
    fixture_deactivate(&f, "bob");
    apply_kept(&f);
    assert_int_equal(fixture_messages(&f), 0);
    assert_string_equal(fixture_pending(&f, mailbox, 1, WP__LANE__RECEIPT), "1,2");
    assert_int_equal(wp_machine_receipt(f.machine, mailbox, 2, &receipt), WP_OK);
    assert_int_equal(receipt.error, WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(
        fixture_send(&f, &lab, &(struct message){.recipient = "bob"})->error, WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(fixture_attach_now(&f, "bob", "d2")->error, WP_E_NOT_FOUND);
    fixture_fini(&f);
}

TEST(test_a_new_holder_gets_no_earlier_message_or_receipt)
{
    struct fixture f;
    struct sender lab = {"lab", "d1", 1, 0}, bob = {"bob", "d1", 1, 0};
    struct message old = {.recipient = "bob"};
    fixture_init(&f);
    uint64_t theirs = fixture_user(&f, "lab", 1), mailbox = fixture_user(&f, "bob", 1);
    fixture_fill(&f, &bob, "lab", WP__LANE__URGENT, 1);
    fixture_id(&f, f.time_ms, old.id);
    hand_over(&f, "bob");
    fixture_begin(&f);
    fixture_device_add(&f, "bob", "d1");
    fixture_apply(&f);
    receipts_subscribe(&f, "bob");
    fixture_acknowledge_one(&f, theirs, 1, WP__LANE__URGENT, 1);
    assert_string_equal(fixture_pending(&f, mailbox, 2, WP__LANE__RECEIPT), "");
    assert_int_equal(fixture_send(&f, &lab, &old)->error, WP_E_REASSIGNED);
    assert_int_equal(fixture_send(&f, &lab, &(struct message){.recipient = "bob"})->error, WP_OK);
    fixture_fini(&f);
}

/* Of two messages to a team on another shard, only the one accepted after the hand-over is for the new
 * holder. */
TEST(test_a_new_holder_gets_no_team_message_that_was_on_its_way)
{
    struct fixture home;
    struct fixture f;
    struct sender lab = {"lab", "d1", 1, 0};
    char member[16] = "";
    fixture_init(&home);
    fixture_init(&f);
    fixture_ring(&home, 4);
    fixture_ring(&f, 4);
    for (unsigned i = 0; !member[0] || fixture_shard_of(&home, member) == FIXTURE_SHARD; i++) {
        (void)snprintf(member, sizeof member, "nurse%u", i);
    }
    fixture_begin(&home);
    fixture_team_add(&home, "icu");
    fixture_members_add(&home, "icu", (const char *const[]){"lab", member}, 2);
    assert_int_equal(fixture_apply(&home)->error, WP_OK);
    fixture_user(&f, member, 1);
    hand_over(&f, member);
    fixture_begin(&f);
    fixture_device_add(&f, member, "d1");
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    for (uint64_t sequence = 1; sequence <= 2; sequence++) {
        struct message message = {.recipient = "icu", .to_team = true, .ttl_ms = HOUR_MS};
        uint32_t receipts, shard = fixture_shard_of(&home, member);
        assert_int_equal(fixture_send(&home, &lab, &message)->error, WP_OK);
        struct wp_slice item =
            wp_machine_outbox_item(home.machine, shard, fixture_outbox_last(&home, shard), &receipts);
        fixture_begin(&f);
        fixture_transfer(&f, 1, sequence, &item, 1);
        assert_int_equal(fixture_apply(&f)->transfer.taken, 1);
        assert_int_equal(fixture_messages(&f), sequence - 1);
        home.time_ms = f.time_ms;
    }
    fixture_fini(&home);
    fixture_fini(&f);
}

TEST(test_a_sender_is_not_asked_to_encrypt_again_for_a_new_holder)
{
    struct fixture f;
    struct sender ann = {"ann", "d1", 1, 0};
    struct message old = {.recipient = "bob", .sealing = WP__SEALING__DEVICE, .parts = {{"bob/phone", 1}}};
    fixture_init(&f);
    fixture_user(&f, "bob", 0);
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", 1)->error, WP_OK);
    hand_over(&f, "bob");
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", 2)->error, WP_OK);
    assert_int_equal(fixture_send(&f, &ann, &old)->error, WP_E_UNKNOWN_RECIPIENT);
    fixture_fini(&f);
}

TEST(test_a_non_member_sends_only_to_an_open_team)
{
    struct fixture f;
    struct sender lab = {"lab", "d1", 1, 0};
    fixture_init(&f);
    fixture_user(&f, "bob", 1);
    fixture_begin(&f);
    fixture_team_add(&f, "code");
    fixture_members_add(&f, "code", (const char *[]){"bob"}, 1);
    fixture_apply(&f);
    for (int round = 0; round < 3; round++) {
        struct message page = {.recipient = "code", .to_team = true};
        fixture_begin(&f);
        fixture_team_open(&f, "code", round == 1);
        apply_kept(&f);
        assert_int_equal(fixture_send(&f, &lab, &page)->error, round == 1 ? WP_OK : WP_E_DENIED);
    }
    assert_int_equal(fixture_messages(&f), 1);
    fixture_fini(&f);
}

/* Stored data: a message of level 1 has no trace. */
TEST(test_deactivation_ends_a_message_from_level_1)
{
    struct fixture f;
    struct sender lab = {"lab", "d1", 1, 0};
    fixture_init_old_level(&f, 1);
    uint64_t mailbox = fixture_user(&f, "lab", 1);
    fixture_user(&f, "bob", 1);
    receipts_subscribe(&f, "lab");
    fixture_fill(&f, &lab, "bob", WP__LANE__URGENT, 1);
    fixture_upgrade(&f);
    fixture_begin(&f);
    fixture_deactivate(&f, "bob");
    apply_kept(&f);
    assert_int_equal(fixture_messages(&f), 0);
    assert_string_equal(fixture_pending(&f, mailbox, 1, WP__LANE__RECEIPT), "1");
    fixture_fini(&f);
}
