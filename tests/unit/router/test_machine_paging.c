/* The life of a STAT on one shard and in fake time. The simulator covers several shards. */
#include <stdio.h>

#include "base/error.h"
#include "proto/load_test.h"
#include "router/state/directory/users.h"
#include "router/state/push/push.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define GATHER_MS 2000U
#define RESEND_WAIT_MS 3000U
#define BENCH_USER "bench-5f0c2a91d7e4-00001"

static struct sender ann;
static struct message page;
static uint8_t keys;
static uint64_t heard_until;

static void phone_start(const char *user)
{
    phone_ready(user);
    f.time_ms++;
}

static void person_add(const char *user)
{
    APPLY(user_add, user);
    assert_int_equal(fixture_enrol_now(&f, user, "phone", ++keys)->error, WP_OK);
    phone_start(user);
}

static void phone_replace(const char *user)
{
    APPLY(grant_replace, user, ++keys, "phone");
    assert_int_equal(APPLY(enrol, user, "phone", keys, keys, f.time_ms), WP_OK);
    phone_start(user);
}

static void join(const char *team, const char *user)
{
    APPLY(team_add, team);
    APPLY(team_open, team, true);
    assert_int_equal(APPLY(members_add, team, &user, 1), WP_OK);
}

static void leave(const char *team, const char *user)
{
    assert_int_equal(APPLY(members_remove, team, &user, 1), WP_OK);
}

/* Ann sends a STAT. It is plain unless it goes to one person. */
static void send_with(const char *address, struct message *message, Wp__Sealing sealing)
{
    static char device[2 * WP_ADDRESS_SIZE];
    struct wp_address to = wp_address_parse(address);
    message->recipient = to.name;
    message->to_team = to.kind == WP_ADDRESS_TEAM;
    message->lane = WP__LANE__STAT;
    if (!message->to_team && mailbox(address)->kind == WP_USER_PERSON) {
        snprintf(device, sizeof device, "%s/phone", address);
        message->sealing = sealing;
        message->parts[0] = (struct sealed_for){device, newest_phone(address)->enrolled->key_id};
    }
    assert_int_equal(fixture_send(&f, &ann, message)->error, WP_OK);
}

static void send_to(const char *address)
{
    page = (struct message){0};
    send_with(address, &page, WP__SEALING__GATEWAY);
}

static uint32_t waiting_for(const char *user)
{
    return newest_phone(user)->cursors[WP__LANE__STAT].pending;
}

static void puback(const char *user, uint32_t device, bool negative)
{
    Wp__Positions positions = WP__POSITIONS__INIT, *lanes = &positions;
    Wp__CursorAdvance advance = WP__CURSOR_ADVANCE__INIT, *advances = &advance;
    Wp__CommandCursors command = WP__COMMAND_CURSORS__INIT;
    uint64_t newest = mailbox(user)->lanes[WP__LANE__STAT].tail;
    positions.lane = WP__LANE__STAT;
    positions.sequence = positions.rejected = &newest;
    positions.n_sequence = 1;
    positions.n_rejected = negative;
    advance.mailbox = mailbox(user)->number;
    advance.device = device;
    advance.acknowledged = &lanes;
    advance.n_acknowledged = 1;
    command.advances = &advances;
    command.n_advances = 1;
    apply(WP_COMMAND_CURSORS, &command.base);
}

static void deliver(const char *user)
{
    puback(user, newest_phone(user)->number, false);
}

static int answer_with(uint8_t type, const char *user, bool opened)
{
    return page_answer(type, user, "ann", page.id, opened);
}

static int answer(uint8_t type, const char *user)
{
    return answer_with(type, user, true);
}

/* As a device does that has not shown the text. */
static void acknowledge_unopened(const char *user)
{
    assert_int_equal(answer_with(WP_COMMAND_ACKNOWLEDGE, user, false), WP_OK);
}

static int close_with(const char *reason)
{
    Wp__CommandClose command = WP__COMMAND_CLOSE__INIT;
    command.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    command.actor = wp_lend_text("helpdesk");
    command.reason = wp_lend_text(reason);
    return apply(WP_COMMAND_CLOSE, &command.base);
}

/* Ann's receipts and notices since the last call. */
static const char *heard(void)
{
    return receipts_take("ann", &heard_until);
}

static const char *after(uint64_t time_ms)
{
    pass(time_ms);
    return heard();
}

/* Ann writes, Desk is the last resort, and Display is an integration. */
static void ward_start(void)
{
    static const char *const people[] = {"ann", "bob", "cem", "dev", "eva", "fay", "desk"};
    keys = 0;
    heard_until = 0;
    paging_start();
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        person_add(people[i]);
    }
    fixture_user(&f, "display", 1);
    ann = (struct sender){.user = "ann", .device = "phone", .epoch = 1};
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    ward_start();
    return 0;
}

TEST_FIXTURE(set_up, paging_tear_down);

TEST(the_last_resort_follows_three_covers_and_ends_the_chain)
{
    cover_set("bob", "cem");
    cover_set("cem", "dev");
    cover_set("dev", "eva");
    cover_set("eva", "fay");
    cover_set("desk", "fay");
    send_to("bob");
    assert_string_equal(after(DEADLINE_MS - 1), "");
    assert_string_equal(after(1), "OVERDUE bob, COVERED cem");
    assert_string_equal(after(DEADLINE_MS), "COVERED dev");
    assert_string_equal(after(DEADLINE_MS), "COVERED eva");
    assert_string_equal(after(DEADLINE_MS), "COVERED desk");
    assert_string_equal(after(HOUR_MS), "");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "desk"), WP_OK);
    assert_string_equal(heard(), "ACKNOWLEDGED_COVER desk");
    assert_int_equal(overdue_count(), 0);
}

TEST(covers_who_cannot_answer_take_no_time_and_are_not_counted)
{
    APPLY(team_add, "empty");
    cover_set("bob", "display");
    cover_set("display", "#empty");
    cover_set("#empty", "cem");
    cover_set("cem", "dev");
    cover_set("dev", "ann");
    cover_set("ann", "eva");
    cover_set("eva", "fay");
    APPLY(lock, "cem", "phone", true);
    APPLY(deactivate, "dev");
    assert_int_equal(duty_off_until("cem", "ann", 0), WP_OK);
    send_to("bob");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE bob, COVERED display, COVERED eva");
    assert_string_equal(after(DEADLINE_MS), "COVERED fay");
    APPLY(lock, "cem", "phone", false);
    assert_int_equal(waiting_for("cem"), 1);
}

TEST(a_recipient_who_cannot_answer_is_passed_at_once)
{
    send_to("bob");
    deliver("bob");
    APPLY(lock, "bob", "phone", true);
    assert_string_equal(after(0), "DELIVERED bob, OVERDUE bob, COVERED desk");
    send_to("cem");
    APPLY(deactivate, "cem");
    assert_string_equal(after(0), "REFUSED cem, OVERDUE cem, COVERED desk");
    APPLY(team_add, "empty");
    APPLY(team_open, "empty", true);
    send_to("#empty");
    assert_string_equal(after(0), "OVERDUE_TEAM empty, COVERED desk");
    page = (struct message){.ttl_ms = 1000};
    send_with("dev", &page, WP__SEALING__GATEWAY);
    pass(1000);
    fixture_expire_now(&f, 10);
    assert_string_equal(after(0), "EXPIRED dev, OVERDUE dev, COVERED desk");
    assert_int_equal(overdue_count(), 4);
}

/* Ann's STAT `page` as the log gets it from an integration: without the text. */
static int offer(const char *user)
{
    page.recipient = user;
    page.lane = WP__LANE__STAT;
    page.sealing = WP__SEALING__GATEWAY;
    return fixture_send(&f, &ann, &page)->error;
}

static int offer_new(const char *user)
{
    page = (struct message){0};
    return offer(user);
}

TEST(a_refused_stat_for_a_known_user_is_escalated_once)
{
    cover_set("bob", "cem");
    APPLY(wipe, "bob", "phone", "helpdesk", true);
    assert_int_equal(offer_new("bob"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "OVERDUE bob, COVERED cem");
    assert_int_equal(offer("bob"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "");
    assert_int_equal(overdue_count(), 1);
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "cem"), WP_OK);
    assert_int_equal(offer("bob"), WP_E_NO_DEVICE);
    assert_string_equal(after(DEADLINE_MS), "ACKNOWLEDGED_COVER cem");
    assert_int_equal(overdue_count(), 0);

    APPLY(deactivate, "dev");
    assert_int_equal(offer_new("dev"), WP_E_UNKNOWN_RECIPIENT);
    assert_string_equal(after(0), "OVERDUE dev, COVERED desk");
    assert_int_equal(close_with("phoned"), WP_OK);
    assert_string_equal(heard(), "CLOSED dev");

    APPLY(user_add, "gus");
    assert_int_equal(offer_new("gus"), WP_E_NO_DEVICE);
    assert_string_equal(after(0), "OVERDUE gus, COVERED desk");
    fixture_enrol_now(&f, "gus", "phone", ++keys);
    phone_start("gus");
    send_with("gus", &page, WP__SEALING__GATEWAY);
    assert_int_equal(waiting_for("gus"), 1);
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "gus"), WP_OK);
    assert_string_equal(after(DEADLINE_MS), "ACKNOWLEDGED gus");
    assert_int_equal(overdue_count(), 0);
}

TEST(refusals_beyond_the_rate_are_only_traced)
{
    f.limits.stat_per_minute_max = 2;
    fixture_restart(&f);
    APPLY(user_add, "gus");
    for (int i = 0; i < 3; i++) {
        assert_int_equal(offer_new("gus"), WP_E_NO_DEVICE);
        assert_int_equal(offer("gus"), WP_E_NO_DEVICE); /* A repeat is not counted. */
    }
    assert_non_null(wp_trace_step(wp_trace_newest(f.machine, page.id), WP_STEP_REJECTED, NULL));
    pass(60000);
    assert_int_equal(overdue_count(), 2);
    assert_int_equal(offer("gus"), WP_E_NO_DEVICE);
    pass(0);
    assert_int_equal(overdue_count(), 3);
}

TEST(a_decline_moves_on_when_nobody_else_can_answer)
{
    join("icu", "bob");
    join("icu", "cem");
    cover_set("#icu", "dev");
    send_to("#icu");
    assert_int_equal(answer(WP_COMMAND_DECLINE, "dev"), WP_E_NOT_FOUND);
    assert_int_equal(answer(WP_COMMAND_DECLINE, "bob"), WP_OK);
    assert_int_equal(answer(WP_COMMAND_DECLINE, "bob"), WP_OK);
    assert_string_equal(after(GATHER_MS), "DECLINED bob");
    answer(WP_COMMAND_DECLINE, "cem");
    assert_string_equal(after(0), "DECLINED cem, OVERDUE_TEAM icu, COVERED dev");
    answer(WP_COMMAND_DECLINE, "dev");
    assert_string_equal(after(0), "DECLINED dev, COVERED desk");
    answer(WP_COMMAND_ACKNOWLEDGE, "bob");
    assert_string_equal(heard(), "ACKNOWLEDGED bob");
}

TEST(delivery_settles_only_where_no_person_could_acknowledge)
{
    join("screens", "display");
    send_to("display");
    deliver("display");
    assert_string_equal(heard(), "DELIVERED display, ACKNOWLEDGED_DELIVERY display");
    send_to("#screens");
    deliver("display");
    assert_string_equal(after(DEADLINE_MS), "DELIVERED display, ACKNOWLEDGED_DELIVERY display");
    join("mixed", "display");
    join("mixed", "bob");
    send_to("#mixed");
    deliver("display");
    deliver("bob");
    assert_string_equal(after(DEADLINE_MS - 1), "DELIVERED display, DELIVERED bob");
}

TEST(a_display_settles_nothing_for_people_or_with_a_cover)
{
    static const char *const teams[] = {"#locked", "#own", "#covered"};
    join("locked", "bob");
    APPLY(lock, "bob", "phone", true);
    join("own", "ann");
    APPLY(team_add, "covered");
    cover_set("#covered", "desk");
    for (uint32_t i = 0; i < 3; i++) {
        join(teams[i] + 1, "display");
        send_to(teams[i]);
        deliver("display");
        pass(GATHER_MS);
        assert_int_equal(waiting_for("desk"), i + 1);
    }
    pass(HOUR_MS);
    assert_int_equal(overdue_count(), 3);
}

TEST(a_message_that_every_device_rejects_is_refused)
{
    fixture_user(&f, "orders", 2);
    uint64_t epoch = fixture_attach_now(&f, "orders", "d2")->attach.epoch;
    APPLY(subscribe, "orders", "d2", epoch, true);
    send_to("orders");
    puback("orders", 1, true);
    assert_string_equal(after(0), "");
    puback("orders", 2, false);
    assert_string_equal(heard(), "DELIVERED orders, ACKNOWLEDGED_DELIVERY orders");
    send_to("orders");
    puback("orders", 1, true);
    puback("orders", 2, true);
    assert_string_equal(after(0), "REFUSED orders, OVERDUE orders, COVERED desk");
    assert_int_equal(mailbox("orders")->lanes[WP__LANE__STAT].count, 0);
}

TEST(a_notice_follows_to_each_replacement_phone)
{
    send_to("bob");
    for (int phone = 0; phone < 2; phone++) {
        deliver("bob");
        phone_replace("bob");
        assert_int_equal(waiting_for("bob"), 1);
    }
    assert_string_equal(after(0), "DELIVERED bob, OVERDUE bob, COVERED desk");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "bob"), WP_OK);
    assert_string_equal(heard(), "ACKNOWLEDGED bob");
    deliver("bob");
    phone_replace("bob");
    assert_int_equal(waiting_for("bob"), 0);
}

TEST(acknowledging_a_notice_ends_a_turn_and_not_the_stat)
{
    cover_set("bob", "cem");
    send_to("bob");
    deliver("bob");
    assert_string_equal(after(DEADLINE_MS), "DELIVERED bob, OVERDUE bob, COVERED cem");
    acknowledge_unopened("cem");
    acknowledge_unopened("cem");
    assert_string_equal(after(0), "ACKNOWLEDGED_COVER cem, COVERED desk");
    answer(WP_COMMAND_DECLINE, "desk");
    acknowledge_unopened("desk");
    assert_string_equal(after(HOUR_MS), "DECLINED desk, ACKNOWLEDGED_COVER desk");
    assert_int_equal(overdue_count(), 1);
    /* His phone goes on ringing, and is only asked for the text. */
    assert_string_equal(receipts_take("bob", &(uint64_t){0}), "WANTED cem, WANTED desk");
    assert_int_equal(queued("cem", WP__LANE__RECEIPT), 0);
    answer(WP_COMMAND_ACKNOWLEDGE, "bob");
    assert_string_equal(heard(), "ACKNOWLEDGED bob");
    assert_int_equal(overdue_count(), 0);
}

TEST(a_new_phone_with_the_old_name_has_not_had_the_text)
{
    send_to("bob");
    deliver("bob");
    phone_replace("bob");
    deliver("bob");
    acknowledge_unopened("bob");
    assert_string_equal(after(0), "DELIVERED bob, ACKNOWLEDGED bob, OVERDUE bob, COVERED desk");
    assert_int_equal(overdue_count(), 1);
    assert_int_equal(close_with("phoned"), WP_OK);
    acknowledge_unopened("desk");
    assert_string_equal(heard(), "CLOSED bob");
    assert_int_equal(overdue_count(), 0);
}

TEST(a_member_without_the_text_leaves_the_stat_to_the_others)
{
    join("icu", "bob");
    send_to("#icu");
    join("icu", "cem");
    acknowledge_unopened("cem");
    assert_string_equal(after(DEADLINE_MS - 1), "ACKNOWLEDGED cem");
    assert_string_equal(after(1), "OVERDUE_TEAM icu, COVERED desk");
}

/* Bob's new phone gets a notice, and then stores the resent text. */
TEST(a_text_that_is_only_stored_does_not_count_as_seen)
{
    page = (struct message){0};
    send_with("bob", &page, WP__SEALING__DEVICE);
    phone_replace("bob");
    pass(RESEND_WAIT_MS);
    deliver("bob");
    send_with("bob", &(struct message){.resends = page.id}, WP__SEALING__DEVICE);
    deliver("bob");
    heard();
    acknowledge_unopened("bob");
    assert_string_equal(after(0), "ACKNOWLEDGED bob");
    assert_int_equal(overdue_count(), 1);
    answer(WP_COMMAND_ACKNOWLEDGE, "bob"); /* Now he has read it. */
    assert_string_equal(heard(), "ACKNOWLEDGED bob");
    assert_int_equal(overdue_count(), 0);
}

/* An old log can hold the answer of release 0.2.0, which cannot say whether it has shown the text. */
TEST_WITH(only_release_020_is_taken_to_have_shown_a_delivered_text, NULL, paging_tear_down)
{
    fixture_init_old_level(&f, 4);
    ward_start();
    send_to("bob");
    deliver("bob");
    acknowledge_unopened("bob");
    pass(0);
    assert_int_equal(overdue_count(), 1);
    prekey_put("bob", PREKEY_0_2_0);
    acknowledge_unopened("bob");
    assert_int_equal(overdue_count(), 0);
}

static int close_as(const char *user)
{
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandSenderClose command = WP__COMMAND_SENDER_CLOSE__INIT;
    ask.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    ask.address = wp_lend_text("bob");
    ask.lane = WP__LANE__STAT;
    command.user = wp_lend_text(user);
    command.device = wp_lend_text("phone");
    command.message = &ask;
    return apply(WP_COMMAND_SENDER_CLOSE, &command.base);
}

TEST(only_its_sender_closes_a_stat_and_everybody_hears_who_did)
{
    cover_set("bob", "cem");
    send_to("bob");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE bob, COVERED cem");
    close_as("bob");
    assert_int_equal(overdue_count(), 1);
    assert_int_equal(close_as("ann"), WP_OK);
    assert_int_equal(close_as("ann"), WP_OK);
    assert_string_equal(after(HOUR_MS), "CLOSED bob");
    assert_int_equal(overdue_count(), 0);
    assert_int_equal(waiting_for("bob"), 1); /* The text stays. */
    assert_int_equal(waiting_for("desk"), 0);
    static const char *const told[] = {"bob", "cem"};
    for (size_t i = 0; i < 2; i++) {
        struct wp_receipt_view view;
        const struct wp_mailbox *box = mailbox(told[i]);
        assert_int_equal(
            wp_machine_receipt(f.machine, box->number, box->lanes[WP__LANE__RECEIPT].tail, &view), WP_OK);
        assert_int_equal(view.state, WP__RECEIPT_STATE__CLOSED);
        assert_int_equal(view.error, WP_E_CLOSED);
    }
}

TEST(a_stat_that_is_closed_before_it_arrives_does_not_escalate)
{
    page = (struct message){0};
    fixture_id(&f, f.time_ms, page.id);
    assert_int_equal(close_as("ann"), WP_OK);
    send_with("bob", &page, WP__SEALING__GATEWAY);
    assert_string_equal(after(HOUR_MS), "CLOSED bob");
    assert_int_equal(overdue_count() + waiting_for("desk"), 0);
}

TEST(a_sender_hears_that_a_former_member_does_not_get_it)
{
    join("icu", "bob");
    struct message message = {.recipient = "icu", .to_team = true, .sealing = WP__SEALING__DEVICE};
    message.parts[0] = (struct sealed_for){"bob/phone", newest_phone("bob")->enrolled->key_id};
    message.parts[1] = (struct sealed_for){"cem/phone", newest_phone("cem")->enrolled->key_id};
    message.parts[2] = (struct sealed_for){"cem/tablet", 99};
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    assert_string_equal(after(0), "REFUSED cem");
}

TEST(the_wake_up_for_a_delayed_message_does_not_speak_of_a_stat)
{
    struct wp_push_backlog backlog;
    f.limits.urgent_deadline_s = 60;
    fixture_restart(&f);
    APPLY(push_set, mailbox("ann")->number, 1, "https://push.example/");
    struct message urgent = {.recipient = "bob", .lane = WP__LANE__URGENT, .sealing = WP__SEALING__DEVICE};
    urgent.parts[0] = (struct sealed_for){"bob/phone", newest_phone("bob")->enrolled->key_id};
    assert_int_equal(fixture_send(&f, &ann, &urgent)->error, WP_OK);
    assert_string_equal(after(60000), "DELAYED bob");
    assert_true(wp_machine_push_backlog(f.machine, mailbox("ann")->number, 1, f.time_ms, &backlog));
    assert_true(backlog.delayed && !backlog.recalled);
    send_to("bob");
    pass(DEADLINE_MS);
    assert_true(wp_machine_push_backlog(f.machine, mailbox("ann")->number, 1, f.time_ms, &backlog));
    assert_false(backlog.delayed);
}

TEST(the_text_follows_if_the_sender_wakes_in_time)
{
    struct wp_push_backlog backlog;
    APPLY(push_set, mailbox("ann")->number, 1, "https://push.example/");
    page = (struct message){0};
    send_with("bob", &page, WP__SEALING__DEVICE);
    phone_replace("bob");
    assert_string_equal(heard(), "REFUSED bob, RESEND bob");
    assert_true(wp_machine_push_backlog(f.machine, mailbox("ann")->number, 1, f.time_ms, &backlog));
    assert_true(backlog.first[WP__LANE__RECEIPT] && backlog.resend);
    send_with("bob", &(struct message){.resends = page.id}, WP__SEALING__DEVICE);
    pass(RESEND_WAIT_MS);
    assert_int_equal(waiting_for("bob"), 1);
    deliver("bob");
    phone_replace("bob");
    assert_string_equal(heard(), "DELIVERED bob, RESEND bob");
    assert_int_equal(waiting_for("bob"), 0);
    pass(RESEND_WAIT_MS);
    assert_int_equal(waiting_for("bob"), 1);
}

TEST(a_systems_stat_does_not_wait_for_a_recipient_with_only_a_notice)
{
    send_to("cem");
    deliver("cem");
    phone_replace("cem");
    assert_string_equal(after(0), "DELIVERED cem, OVERDUE cem, COVERED desk");
    assert_int_equal(waiting_for("cem"), 1);
}

TEST(a_persons_stat_waits_only_for_the_resend_and_a_cover_with_a_notice_keeps_the_turn)
{
    cover_set("bob", "cem");
    page = (struct message){0};
    send_with("bob", &page, WP__SEALING__DEVICE);
    phone_replace("bob");
    assert_string_equal(after(RESEND_WAIT_MS - 10), "REFUSED bob, RESEND bob");
    assert_string_equal(after(10), "OVERDUE bob, WANTED cem, COVERED cem");
    assert_string_equal(after(DEADLINE_MS - 10), "");
    assert_string_equal(after(10), "WANTED desk, COVERED desk");
}

TEST(a_stat_that_is_resent_in_time_keeps_its_deadline)
{
    page = (struct message){0};
    send_with("bob", &page, WP__SEALING__DEVICE);
    phone_replace("bob");
    send_with("bob", &(struct message){.resends = page.id}, WP__SEALING__DEVICE);
    pass(DEADLINE_MS / 2);
    assert_int_equal(overdue_count(), 0);
}

TEST(a_stat_waits_while_an_earlier_device_has_its_text)
{
    send_to("bob");
    deliver("bob");
    f.time_ms++;
    assert_int_equal(fixture_enrol_now(&f, "bob", "tablet", ++keys)->error, WP_OK);
    phone_start("bob");
    pass(RESEND_WAIT_MS);
    assert_int_equal(waiting_for("bob"), 1);
    assert_int_equal(overdue_count(), 0);
    assert_int_equal(APPLY(device_remove, "bob", "phone"), WP_OK);
    pass(0);
    assert_int_equal(overdue_count(), 1);
}

TEST(an_integrations_message_does_not_wait_for_a_locked_phone)
{
    send_to("bob");
    fixture_enrol_now(&f, "bob", "spare", ++keys);
    phone_start("bob");
    assert_int_equal(waiting_for("bob"), 1);
    APPLY(lock, "bob", "phone", true);
    assert_string_equal(after(0), "REFUSED bob, OVERDUE bob, COVERED desk");
    assert_int_equal(waiting_for("bob"), 2); /* That a message is lost, and the notice of the STAT. */
}

TEST(an_open_stat_follows_its_team_and_its_covering_team)
{
    join("oncall", "bob");
    join("night", "dev");
    cover_set("#oncall", "#night");
    send_to("#oncall");
    join("oncall", "cem");
    join("oncall", "cem");
    assert_string_equal(after(GATHER_MS), "");
    assert_int_equal(waiting_for("cem"), 1);
    leave("oncall", "bob"); /* Cem has only a notice. */
    assert_string_equal(after(0), "OVERDUE_TEAM oncall, COVERED_TEAM night");
    join("night", "eva");
    assert_int_equal(waiting_for("eva"), 1);
    join("oncall", "fay");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "fay"), WP_OK);
    assert_string_equal(heard(), "ACKNOWLEDGED fay");
    join("oncall", "desk");
    assert_int_equal(waiting_for("desk"), 0);
}

TEST(the_alarm_lasts_until_an_operator_closes_it)
{
    struct wp_audit_view before, audited;
    send_to("bob");
    struct message first = page;
    send_to("display");
    deliver("display");
    assert_int_equal(close_with("phoned"), WP_E_EXISTS);
    page = first;
    pass(DEADLINE_MS);
    heard();
    pass(UINT64_C(20) * DAY_MS);
    assert_int_equal(overdue_count(), 1);
    assert_ptr_equal(TAILQ_LAST(&f.machine->traces.all, wp_trace_list), wp_trace_newest(f.machine, page.id));
    assert_int_equal(close_with(""), WP_E_INVALID);
    assert_int_equal(close_with("two\nlines"), WP_E_INVALID);
    wp_machine_audit_head(f.machine, &before);
    assert_int_equal(close_with("phoned"), WP_OK);
    wp_machine_audit_head(f.machine, &audited);
    assert_int_equal(audited.last, before.last + 1);
    assert_string_equal(heard(), "CLOSED bob");
    assert_int_equal(overdue_count() + fixture_rows(&f, WP_KEY_TRACE), 0);
}

TEST(a_full_shard_tells_the_last_resort_before_it_forgets)
{
    struct wp_machine_totals totals;
    send_to("bob");
    f.machine->traces.records += 1000000; /* As if it were full of STAT messages that are newer. */
    APPLY(user_add, "any");
    f.machine->traces.records -= 1000000;
    wp_machine_totals(f.machine, &totals);
    assert_int_equal(totals.drops[WP_DROP_STAT_FORGOTTEN], 1);
    assert_string_equal(heard(), "OVERDUE bob");
    assert_int_equal(waiting_for("desk"), 1);
}

static const struct wp_incidents *incidents(enum wp_incident_kind kind)
{
    return &wp_machine_traces(f.machine)->incidents[kind];
}

/* Each `pass` restarts the machine, which forgets the incidents so far. */
TEST(an_overdue_stat_is_one_incident_also_after_a_restart)
{
    cover_set("bob", "cem");
    send_to("bob");
    assert_int_equal(incidents(WP_INCIDENT_OVERDUE)->count, 0);
    pass(DEADLINE_MS);
    assert_int_equal(incidents(WP_INCIDENT_OVERDUE)->count, 1);
    const struct wp_incident *incident = &incidents(WP_INCIDENT_OVERDUE)->recent[0];
    assert_memory_equal(incident->id, page.id, WP_UUID_SIZE);
    assert_string_equal(incident->sender, "ann");
    assert_string_equal(incident->address, "bob");
    pass(DEADLINE_MS);
    assert_int_equal(waiting_for("desk"), 1);
    assert_int_equal(incidents(WP_INCIDENT_OVERDUE)->count, 0);
    assert_int_equal(incidents(WP_INCIDENT_UNREACHED)->count, 0);
}

TEST(a_last_resort_without_a_device_is_one_incident)
{
    APPLY(lock, "desk", "phone", true);
    send_to("bob");
    pass(DEADLINE_MS);
    APPLY(lock, "desk", "phone", false);
    APPLY(lock, "desk", "phone", true);
    assert_int_equal(incidents(WP_INCIDENT_UNREACHED)->count, 1);
    assert_string_equal(incidents(WP_INCIDENT_UNREACHED)->recent[0].last, "desk");

    /* It is also found wanting as an ordinary cover, although the chain goes on. */
    cover_set("cem", "desk");
    cover_set("desk", "dev");
    send_to("cem");
    pass(DEADLINE_MS);
    assert_int_equal(waiting_for("dev"), 1);
    assert_int_equal(incidents(WP_INCIDENT_UNREACHED)->count, 1);
}

TEST(the_traces_show_how_full_they_are)
{
    send_to("bob");
    struct wp_trace_usage usage = wp_machine_trace_usage(f.machine);
    assert_true(usage.records > 1);
    assert_int_equal(usage.open, usage.records);
    assert_int_equal(usage.limit, 1000000);
    assert_int_equal(close_with("telephoned"), WP_OK);
    assert_true(wp_machine_trace_usage(f.machine).records > usage.records);
    assert_int_equal(wp_machine_trace_usage(f.machine).open, 0);
}

TEST(a_team_that_loses_its_last_person_raises_an_alarm)
{
    join("screens", "display");
    join("icu", "display");
    join("icu", "bob");
    join("icu", "cem");
    join("icu", "newcomer");
    leave("icu", "bob");
    assert_int_equal(wp_machine_unstaffed(f.machine).count, 0);
    APPLY(deactivate, "cem");
    pass(0);
    assert_string_equal(wp_machine_unstaffed(f.machine).first, "icu");
    person_add("newcomer");
    assert_int_equal(wp_machine_unstaffed(f.machine).count, 0);
}

TEST(a_leaver_of_the_directory_is_gone_until_the_return)
{
    pass(1);
    cover_set("bob", "dev");
    duty_off_until("bob", "cem", 0);
    join("icu", "cem");
    APPLY(directory, WP__DIRECTORY_ACTION__USER_LINK, "cem", 1);
    APPLY(directory, WP__DIRECTORY_ACTION__USER_SUSPEND, "cem", 1);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "dev");
    assert_string_equal(wp_machine_unstaffed(f.machine).first, "icu");
    APPLY(directory, WP__DIRECTORY_ACTION__USER_RESUME, "cem", 1);
    fixture_restart(&f);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "cem");
    assert_int_equal(wp_machine_unstaffed(f.machine).count, 0);

    APPLY(directory, WP__DIRECTORY_ACTION__USER_SUSPEND, "cem", 1);
    send_to("bob");
    pass(DEADLINE_MS);
    pass(0);
    assert_int_equal(waiting_for("cem"), 0);
    assert_int_equal(waiting_for("dev"), 1);
    send_to("cem");
    pass(0);
    assert_int_equal(overdue_count(), 2);

    APPLY(deactivate, "cem");
    APPLY(directory, WP__DIRECTORY_ACTION__USER_LINK, "cem", 2);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "dev");
}

TEST(off_duty_ends_at_its_time_and_not_before)
{
    uint64_t until_ms = f.time_ms + HOUR_MS;
    assert_int_equal(duty_off_until("bob", "cem", until_ms), WP_OK);
    assert_int_equal(duty_off_until("eva", "cem", until_ms), WP_OK);
    assert_int_equal(duty_off_until("eva", "dev", 0), WP_OK);
    assert_int_equal(duty_off_until("bob", "dev", f.time_ms), WP_E_INVALID);
    assert_int_equal(duty_off_until("bob", "dev", UINT64_MAX), WP_E_INVALID);
    pass(until_ms - f.time_ms - 1);
    assert_int_equal(wp_machine_duty(f.machine, "bob").until_ms, until_ms);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "cem");
    pass(1);
    pass(0);
    assert_false(wp_machine_duty(f.machine, "bob").off_duty);
    assert_true(wp_machine_duty(f.machine, "eva").off_duty);

    /* An end that is set after the leader has found nothing due. */
    duty_off_until("eva", "dev", f.time_ms + HOUR_MS);
    assert_true(wp_machine_stat_due(f.machine, f.time_ms + HOUR_MS));
}

TEST(a_stat_does_not_go_to_a_cover_whose_time_is_over)
{
    cover_set("bob", "dev");
    duty_off_until("bob", "cem", f.time_ms + DEADLINE_MS / 2);
    send_to("bob");
    pass(DEADLINE_MS);
    assert_int_equal(waiting_for("cem"), 0);
    assert_int_equal(waiting_for("dev"), 1);
}

TEST(a_cover_who_has_left_is_not_shown)
{
    cover_set("bob", "dev");
    duty_off_until("bob", "cem", 0);
    APPLY(deactivate, "cem");
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "dev");
    APPLY(deactivate, "dev");
    duty_off_until("eva", "dev", 0);
    APPLY(reuse, "dev");
    pass(1);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "");
    assert_string_equal(wp_machine_duty(f.machine, "eva").cover, "");
    duty_off_until("bob", "dev", 0);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "dev");
}

TEST(a_load_test_raises_the_alarm_and_pages_nobody)
{
    assert_int_equal(duty_off_until("bob", WP_COVER_LOAD_TEST, 0), WP_E_INVALID);
    person_add(BENCH_USER);
    cover_set(BENCH_USER, WP_COVER_LOAD_TEST);
    send_to(BENCH_USER);
    assert_string_equal(after(DEADLINE_MS), "OVERDUE " BENCH_USER);
    assert_string_equal(after(HOUR_MS), "");
    assert_int_equal(overdue_count(), 1);
}

TEST(the_load_tests_cover_takes_nobody_elses_last_resort)
{
    cover_set("bob", WP_COVER_LOAD_TEST);
    send_to("bob");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE bob, COVERED desk");
    person_add(BENCH_USER);
    cover_set(BENCH_USER, WP_COVER_LOAD_TEST);
    cover_set("cem", BENCH_USER);
    send_to("cem");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE cem, COVERED " BENCH_USER);
    assert_string_equal(after(DEADLINE_MS), "COVERED desk");
}

TEST(a_second_device_does_not_keep_it_from_a_replacement_phone)
{
    send_to("bob");
    deliver("bob");
    pass(DEADLINE_MS);
    deliver("desk");
    static const char *const parties[] = {"bob", "desk"};
    for (size_t i = 0; i < 2; i++) {
        fixture_enrol_now(&f, parties[i], "tablet", ++keys);
        phone_start(parties[i]);
        assert_int_equal(waiting_for(parties[i]), 1);
        deliver(parties[i]);
        phone_replace(parties[i]);
        assert_int_equal(waiting_for(parties[i]), 1);
    }
}

TEST(a_removed_team_is_passed_at_once_and_its_namesake_gets_nothing)
{
    join("icu", "bob");
    join("night", "cem");
    cover_set("#icu", "#night");
    send_to("#icu");
    deliver("bob");
    assert_string_equal(after(GATHER_MS), "DELIVERED bob");
    APPLY(team_remove, "icu");
    assert_string_equal(after(1), "OVERDUE_TEAM icu, COVERED desk");
    join("icu", "eva");
    phone_replace("bob");
    assert_int_equal(waiting_for("eva") + waiting_for("bob"), 0);
    cover_set("dev", "#night");
    send_to("dev");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE dev, COVERED_TEAM night");
    APPLY(team_remove, "night");
    assert_string_equal(after(1), "COVERED desk");
    join("night", "fay");
    assert_int_equal(waiting_for("fay"), 0);
}

TEST(a_cover_who_was_told_with_a_team_still_has_a_turn)
{
    join("night", "cem");
    cover_set("bob", "#night");
    cover_set("#night", "cem");
    send_to("bob");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE bob, COVERED_TEAM night");
    assert_string_equal(after(DEADLINE_MS), "COVERED cem");
    assert_int_equal(waiting_for("cem"), 1);
    assert_string_equal(after(DEADLINE_MS), "COVERED desk");
}

TEST(a_stat_without_a_deadline_does_not_age_out_in_silence)
{
    struct wp_machine_totals totals;
    f.limits.stat_deadline_s = 0;
    fixture_restart(&f);
    send_to("bob");
    deliver("bob");
    assert_string_equal(after(UINT64_C(6) * DAY_MS), "DELIVERED bob");
    assert_string_equal(after(UINT64_C(2) * DAY_MS), "OVERDUE bob");
    wp_machine_totals(f.machine, &totals);
    assert_int_equal(totals.drops[WP_DROP_STAT_FORGOTTEN], 1);
    assert_int_equal(waiting_for("desk"), 1);
}

/* Stored data: level 2 has not told other shards of its persons, and its STAT keeps that level's rules. */
TEST_WITH(an_upgrade_finds_the_persons_and_leavers_and_keeps_old_rules, NULL, paging_tear_down)
{
    fixture_init_old_level(&f, 2);
    ward_start();
    join("icu", "bob");
    duty_off_until("bob", "cem", f.time_ms + HOUR_MS);
    assert_int_equal(wp_machine_duty(f.machine, "bob").until_ms, 0); /* As on a replica of 0.2.0. */
    APPLY(deactivate, "cem");
    assert_int_equal(offer_new("cem"), WP_E_UNKNOWN_RECIPIENT);
    send_to("bob");
    fixture_upgrade(&f);
    assert_string_equal(wp_machine_duty(f.machine, "bob").cover, "");
    leave("icu", "bob");
    assert_int_equal(wp_machine_unstaffed(f.machine).count, 1);
    pass(DEADLINE_MS);
    assert_int_equal(overdue_count(), 1);
    pass(UINT64_C(12) * HOUR_MS);
    assert_int_equal(overdue_count(), 0);
    assert_int_equal(close_with("old"), WP_OK);
}
