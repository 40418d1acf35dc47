/* A large team on one shard: shared index records, receipts that list members, and deferred copies. */
#include "proto/frame.h"
#include "router/state/store/outbox.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define MEMBERS_MAX 300U
#define PERSONS 12U /* The first eight are followed, and the rest deferred. */

static char names[MEMBERS_MAX][16];
static const char *members[MEMBERS_MAX];
static struct sender lab;
static struct message message;

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    return 0;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

/* A name with this prefix, on the fixture's shard or on another one. */
static void name_find(const char *prefix, unsigned number, bool is_local, char name[16])
{
    for (unsigned attempt = 0;; attempt++) {
        snprintf(name, 16, "%s%03u-%u", prefix, number, attempt);
        if ((fixture_shard_of(&f, name) == FIXTURE_SHARD) == is_local) {
            return;
        }
    }
}

static void team_start(uint32_t count, bool sender_is_local)
{
    static char sender[16], team[16];
    f.limits.mailbox_messages_max = 100;
    fixture_ring(&f, 4);
    paging_start();
    for (uint32_t i = 0; i < count; i++) {
        name_find("m", i, true, names[i]);
        members[i] = names[i];
    }
    name_find("lab", 0, sender_is_local, sender);
    name_find("icu", 0, true, team);
    lab = (struct sender){sender, "d1", 1, 0};
    if (sender_is_local) {
        fixture_user(&f, sender, 1);
        fixture_attach_now(&f, sender, "d1");
        phone_subscribe(sender);
    }
    assert_int_equal(APPLY(team_add, team), WP_OK);
    assert_int_equal(APPLY(team_open, team, true), WP_OK);
    assert_int_equal(APPLY(members_add, team, members, count), WP_OK);
    message = (struct message){.recipient = team, .to_team = true, .body_size = 40};
}

/* The members are integrations with this many devices each. */
static void plain_team_start(uint32_t count, uint32_t devices, bool sender_is_local)
{
    team_start(count, sender_is_local);
    for (uint32_t i = 0; i < count; i++) {
        fixture_user(&f, members[i], devices);
    }
}

static void team_send(void)
{
    memset(message.id, 0, sizeof message.id);
    assert_int_equal(fixture_send(&f, &lab, &message)->error, WP_OK);
}

/* One entry in which the members [first, end) acknowledge the positions from 1 to `last`. */
static void members_acknowledge(uint32_t first, uint32_t end, uint32_t device, uint64_t last)
{
    static const uint64_t positions[] = {1, 2};
    fixture_begin(&f);
    for (uint32_t i = first; i < end; i++) {
        fixture_acknowledge(&f, mailbox(members[i])->number, device, WP__LANE__ROUTINE, positions, last);
    }
    fixture_apply(&f);
}

static const char *pending(uint32_t member, uint32_t device)
{
    return fixture_pending(&f, mailbox(members[member])->number, device, WP__LANE__ROUTINE);
}

static void assert_records(uint64_t shared, uint64_t own)
{
    restart();
    assert_int_equal(fixture_rows(&f, WP_KEY_SHARED_INDEX), shared);
    assert_int_equal(fixture_rows(&f, WP_KEY_INDEX), own);
}

TEST(one_record_lists_the_members_until_the_last_has_the_message)
{
    plain_team_start(40, 1, false);
    team_send();
    assert_records(1, 0);
    members_acknowledge(0, 35, 1, 1);
    members_acknowledge(36, 38, 1, 1); /* The record has been compacted in memory, and not loaded again. */
    assert_records(1, 0);
    assert_string_equal(pending(0, 1), "");
    assert_string_equal(pending(35, 1), "1");
    assert_string_equal(pending(37, 1), "");
    members_acknowledge(35, 40, 1, 1);
    assert_records(0, 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 0);
}

TEST(a_record_has_between_four_and_256_rows)
{
    plain_team_start(259, 1, false);
    team_send();
    assert_records(1, 3);
}

TEST(a_row_that_changes_gets_its_own_record)
{
    plain_team_start(5, 2, false);
    team_send();
    members_acknowledge(0, 2, 1, 1);
    assert_records(1, 2);
    assert_string_equal(pending(0, 1), "");
    assert_string_equal(pending(0, 2), "1");
    members_acknowledge(0, 5, 2, 1);
    assert_records(0, 3);
}

TEST(a_lane_is_loaded_in_order_from_both_kinds_of_record)
{
    plain_team_start(5, 1, false);
    team_send();
    fixture_fill(&f, &lab, members[2], WP__LANE__ROUTINE, 1);
    team_send();
    assert_records(2, 1);
    assert_string_equal(pending(2, 1), "1,2,3");
    fixture_crash(&f, 1);
    assert_string_equal(pending(2, 1), "1,2,3");
}

/* Stored data: below level 4, each row has its own record. */
TEST_WITH(shared_records_are_stored_beside_the_earlier_ones, NULL, restart_and_tear_down)
{
    fixture_init_old_level(&f, 3);
    plain_team_start(10, 1, true);
    team_send();
    assert_records(0, 10);
    fixture_upgrade(&f);
    team_send();
    assert_records(1, 10);
    members_acknowledge(0, 10, 1, 2);
    assert_int_equal(fixture_messages(&f), 0);
}

/* Each member acknowledges both messages, so their deliveries alternate within the entry. */
TEST(the_senders_shard_stores_one_record_of_receipts_for_each_message)
{
    plain_team_start(10, 1, true);
    team_send();
    team_send();
    members_acknowledge(0, 10, 1, 2);
    assert_records(2, 0);
    for (uint32_t i = 0; i < 20; i++) {
        struct wp_receipt_view view;
        assert_int_equal(wp_machine_receipt(f.machine, mailbox(lab.user)->number, i + 1, &view), WP_OK);
        assert_int_equal(view.state, WP__RECEIPT_STATE__DELIVERED);
        assert_string_equal(view.person, members[i % 10]);
        assert_int_equal(memcmp(view.id, message.id, WP_UUID_SIZE) == 0, i >= 10);
    }
}

static const Wp__OutboxItem *first_item(uint32_t expected_receipts)
{
    uint32_t receipts;
    Wp__OutboxItem *item;
    restart();
    struct wp_slice packed = wp_machine_outbox_item(f.machine, fixture_shard_of(&f, lab.user), 1, &receipts);
    assert_int_equal(receipts, expected_receipts);
    assert_int_equal(
        wp_schema_decode(&wp__outbox_item__descriptor, packed, &f.arena, (ProtobufCMessage **)&item), WP_OK);
    return item;
}

TEST(one_receipt_carries_the_members_to_another_shard)
{
    plain_team_start(10, 1, false);
    team_send();
    members_acknowledge(0, 10, 1, 1);
    const Wp__OutboxItem *item = first_item(10);
    assert_null(item->receipts);
    assert_int_equal(item->receipts_4->n_receipts, 1);
    assert_string_equal(item->receipts_4->receipts[0]->receipt->person, members[0]);
    assert_int_equal(item->receipts_4->receipts[0]->n_others, 9);
    assert_string_equal(item->receipts_4->receipts[0]->others[8], members[9]);
}

/* An old log can hold the receipt before this shard's LEVEL. */
TEST_WITH(a_shard_at_level_3_waits_for_a_receipt_that_lists_members, NULL, restart_and_tear_down)
{
    fixture_init_old_level(&f, 3);
    plain_team_start(2, 1, true);
    uint8_t packed[256];
    uint64_t heard_until = 0;
    char *other = wp_lend_text("bob");
    Wp__Receipt receipt = WP__RECEIPT__INIT;
    Wp__OutboxReceipt one = WP__OUTBOX_RECEIPT__INIT, *list = &one;
    Wp__OutboxReceipts receipts = WP__OUTBOX_RECEIPTS__INIT;
    Wp__OutboxItem item = WP__OUTBOX_ITEM__INIT;
    fixture_id(&f, f.time_ms, message.id);
    receipt.message_id = wp_lend_bytes(message.id, WP_UUID_SIZE);
    receipt.person = wp_lend_text("ann");
    receipt.state = WP__RECEIPT_STATE__DELIVERED;
    receipt.time_ms = f.time_ms;
    one.sender = wp_lend_text(lab.user);
    one.receipt = &receipt;
    one.others = &other;
    one.n_others = 1;
    receipts.receipts = &list;
    receipts.n_receipts = 1;
    item.receipts_4 = &receipts;
    const struct wp_slice bytes = wp_slice(packed, wp__outbox_item__pack(&item, packed));
    assert_int_equal(APPLY(transfer, 1, 1, &bytes, 1), WP_OK);
    assert_int_equal(wp_machine_taken(f.machine, 1), 0);
    fixture_upgrade(&f);
    assert_int_equal(APPLY(transfer, 1, 1, &bytes, 1), WP_OK);
    assert_string_equal(receipts_take(lab.user, &heard_until), "DELIVERED ann, DELIVERED bob");
}

/* The laboratory's routine page to a team of persons, as its gateway submits it. The first
 * `locked` members have locked phones. */
static void team_page_send(uint32_t locked)
{
    static char devices[PERSONS][32];
    uint8_t packed[512];
    team_start(PERSONS, true);
    for (uint32_t i = 0; i < PERSONS; i++) {
        assert_int_equal(APPLY(user_add, members[i]), WP_OK);
        assert_int_equal(fixture_enrol_now(&f, members[i], "phone", (uint8_t)(i + 1))->error, WP_OK);
        assert_true(i >= locked || APPLY(lock, members[i], "phone", true) == WP_OK);
        snprintf(devices[i], sizeof devices[i], "%s/phone", members[i]);
        message.parts[i] = (struct sealed_for){devices[i], i + 1};
    }
    message.sealing = WP__SEALING__GATEWAY;
    message.ttl_ms = MINUTE_MS;
    fixture_id(&f, f.time_ms, message.id);
    struct wp_buffer envelope = WP_BUFFER_INIT;
    fixture_envelope(&f, &lab, &message, &envelope);
    char *list[PERSONS];
    for (uint32_t i = 0; i < PERSONS; i++) {
        list[i] = names[i];
    }
    Wp__Team team = WP__TEAM__INIT;
    team.members = list;
    team.n_members = PERSONS;
    Wp__CommandSubmitCopies command = WP__COMMAND_SUBMIT_COPIES__INIT;
    command.user = wp_lend_text(lab.user);
    command.device = wp_lend_text(lab.device);
    command.epoch = lab.epoch;
    command.sequence = 1;
    command.envelope = wp_lend_bytes(envelope.data, envelope.size);
    command.members = wp_lend_bytes(packed, wp__team__pack(&team, packed));
    assert_int_equal(result_of(WP_COMMAND_SUBMIT_COPIES, &command.base)->copies.accepted, PERSONS);
    wp_buffer_free(&envelope);
}

static const struct wp_page *page(void)
{
    restart();
    return &wp_trace_newest(f.machine, message.id)->page;
}

TEST(a_deferred_members_delivery_ends_the_teams_page)
{
    team_page_send(0);
    assert_int_equal(page()->parties.count, 8);
    members_acknowledge(PERSONS - 1, PERSONS, 1, 1);
    assert_int_equal(page()->state, WP_PAGE_ROUTED);
    uint32_t steps = page()->step_count;
    members_acknowledge(8, PERSONS - 1, 1, 1);
    assert_int_equal(page()->step_count, steps);
}

TEST(a_teams_page_that_expires_records_every_member_and_is_rerouted)
{
    team_page_send(0);
    pass(MINUTE_MS);
    fixture_expire_now(&f, 100);
    pass(0);
    for (uint32_t i = 0; i < PERSONS; i++) {
        assert_true(wp_party_find(&page()->parties, members[i])->expired);
    }
    assert_string_equal(wp_page_chain_cover(&page()->chain), "desk");
}

TEST(a_teams_page_stays_while_only_a_deferred_member_can_take_it)
{
    team_page_send(0);
    for (uint32_t i = 0; i < PERSONS - 1; i++) {
        assert_int_equal(APPLY(lock, members[i], "phone", true), WP_OK);
    }
    pass(30000);
    assert_int_equal(page()->chain.cover_count, 0);
    assert_int_equal(APPLY(lock, members[PERSONS - 1], "phone", true), WP_OK);
    pass(0);
    assert_string_equal(wp_page_chain_cover(&page()->chain), "desk");
}

TEST(a_teams_page_waits_for_the_only_member_whose_phone_is_not_locked)
{
    team_page_send(PERSONS - 1);
    pass(30000);
    assert_int_equal(page()->chain.cover_count, 0);
    members_acknowledge(PERSONS - 1, PERSONS, 1, 1);
    assert_int_equal(page()->state, WP_PAGE_ROUTED);
}
