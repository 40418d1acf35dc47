/* Recalls and alert keys on one shard, in fake time. The simulator covers several shards and leaders. */
#include <stdio.h>

#include "base/error.h"
#include "proto/alert_order.h"
#include "router/state/directory/users.h"
#include "router/state/intake/intake.h"
#include "router/state/mailbox/recall.h"
#include "router/state/paging/alert.h"
#include "router/state/push/push.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

static const char *const people[] = {"ann", "bob", "cem", "dev", "desk"};
#define PEOPLE (sizeof people / sizeof people[0])

static struct sender ann, cem;
static uint64_t heard_until[PEOPLE + 1], order;

/* A message with what the fixture's lacks. */
struct page {
    const char *to;
    Wp__Lane lane;
    const struct page *recalls;
    uint32_t key;     /* Stands for an alert key; 0: none. */
    uint64_t order;   /* 0: the next. */
    const char *team; /* It is a member's copy. */
    uint64_t time_s;  /* When its condition began. */
    uint8_t id[WP_UUID_SIZE];
};

static uint64_t order_next(void)
{
    return order = wp_alert_order_next(order, f.time_ms);
}

/* It has a key part for everybody's phone. */
static int send_as(struct sender *sender, struct page *page)
{
    char devices[PEOPLE][16];
    uint8_t key[WP_ALERT_SIZE] = {0}, packed[1024];
    Wp__KeyPart parts[PEOPLE], *list[PEOPLE];
    for (size_t i = 0; i < PEOPLE; i++) {
        list[i] = &parts[i];
        wp__key_part__init(list[i]);
        snprintf(devices[i], sizeof devices[i], "%s/phone", people[i]);
        parts[i].device = devices[i];
        parts[i].key_id = i + 1;
    }
    if (!page->id[6]) {
        fixture_id(&f, f.time_ms, page->id);
    }
    wp_put_u32le(key, page->key);
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    header.sender = wp_lend_text(sender->user);
    header.sender_device = wp_lend_text(sender->device);
    header.recipient = wp_lend_text(wp_address_parse(page->to).name);
    header.to_team = wp_address_parse(page->to).kind == WP_ADDRESS_TEAM;
    header.team = wp_lend_text(page->team ? page->team : "");
    header.lane = page->lane;
    bool is_from_system = page->key || page->lane == WP__LANE__STAT;
    header.sealing = is_from_system ? WP__SEALING__GATEWAY : WP__SEALING__DEVICE;
    header.recalls = page->recalls ? wp_lend_bytes(page->recalls->id, WP_UUID_SIZE) : header.recalls;
    header.alert = wp_lend_bytes(key, page->key ? sizeof key : 0);
    header.alert_order = page->order = page->order ? page->order : order_next();
    header.alert_time_s = page->time_s;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = &header;
    envelope.key_parts = list;
    envelope.n_key_parts = PEOPLE;
    return APPLY(submit_raw, sender, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
}

static struct page sent(struct page page)
{
    assert_int_equal(send_as(&ann, &page), WP_OK);
    return page;
}

static struct page alert(const char *to, uint32_t key)
{
    return sent((struct page){to, WP__LANE__STAT, .key = key});
}

static int recall_as(const char *user, const struct page *page)
{
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandRecall command = WP__COMMAND_RECALL__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.address = wp_lend_text(page->to);
    ask.lane = page->lane;
    command.user = wp_lend_text(user);
    command.message = &ask;
    return apply(WP_COMMAND_RECALL, &command.base);
}

/* `cancel` stands for the id of a cancel; 0: a page is announced. */
static int alert_ask_at(const char *user, uint32_t key, uint8_t cancel, uint64_t its_order, uint64_t time_s)
{
    uint8_t hash[WP_ALERT_SIZE] = {0}, id[WP_UUID_SIZE] = {cancel};
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    Wp__CommandAlert command = WP__COMMAND_ALERT__INIT;
    wp_put_u32le(hash, key);
    ask.key = wp_lend_bytes(hash, sizeof hash);
    ask.cancel = wp_lend_bytes(id, cancel ? sizeof id : 0);
    ask.order = its_order;
    ask.time_s = time_s;
    command.user = wp_lend_text(user);
    command.alert = &ask;
    return apply(WP_COMMAND_ALERT, &command.base);
}

static int alert_ask(const char *user, uint32_t key, uint8_t cancel, uint64_t its_order)
{
    return alert_ask_at(user, key, cancel, its_order, 0);
}

static int cancel(uint32_t key, uint8_t id)
{
    return alert_ask("ann", key, id, order_next());
}

static void acknowledge(const char *user, const struct page *page)
{
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, user, "ann", page->id, true), WP_OK);
}

/* The user's receipts and notices since the last call. */
static const char *heard(const char *user)
{
    return receipts_take(user, &heard_until[mailbox(user)->number]);
}

/* Whether this is what the user's phone would get at a position. */
static bool holds(const char *user, Wp__Lane lane, uint64_t position, const struct page *page)
{
    const struct wp_mailbox *box = mailbox(user);
    struct wp_pending pending;
    uint8_t id[WP_UUID_SIZE];
    return wp_machine_next_pending(
               f.machine, box->number, box->devices[0]->number, lane, position - 1, f.time_ms, &pending) &&
           pending.sequence == position && fixture_record_id(&f, box->number, lane, &pending, id) &&
           memcmp(id, page->id, sizeof id) == 0;
}

static bool is_recalled(const struct page *page)
{
    return wp_trace_newest(f.machine, page->id)->page.state == WP_PAGE_RECALLED;
}

static uint32_t stat_rows(const char *user)
{
    return mailbox(user)->lanes[WP__LANE__STAT].count;
}

/* Whom the leader of the last entry's term would report as never having been sent anything. */
static const char *undelivered(void)
{
    static char text[64];
    Wp__Undelivered message;
    size_t cursor = 0, used = 0;
    text[0] = '\0';
    while (wp_machine_undelivered_next(f.machine, f.machine->entry_term, &cursor, &message)) {
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", used ? " " : "", message.person);
    }
    return text;
}

/* Ann writes, Bob and Dev are in the team, and Desk is the last resort. */
static int set_up(void **state)
{
    static const char *const members[] = {"ann", "bob", "dev"};
    (void)state;
    memset(heard_until, 0, sizeof heard_until);
    order = 7;
    fixture_init(&f);
    f.limits.stat_per_minute_max = 0;
    paging_start();
    for (size_t i = 0; i < PEOPLE; i++) {
        assert_int_equal(APPLY(user_add, people[i]), WP_OK);
        assert_int_equal(fixture_enrol_now(&f, people[i], "phone", (uint8_t)(i + 1))->error, WP_OK);
        phone_subscribe(people[i]);
    }
    assert_int_equal(APPLY(team_add, "icu"), WP_OK);
    assert_int_equal(APPLY(members_add, "icu", members, 3), WP_OK);
    ann = (struct sender){.user = "ann", .device = "phone", .epoch = 1};
    cem = (struct sender){.user = "cem", .device = "phone", .epoch = 1};
    f.time_ms++;
    return 0;
}

TEST_FIXTURE(set_up, paging_tear_down);

TEST(a_recall_takes_the_place_of_its_message)
{
    struct page wrong = sent((struct page){.to = "bob"}), next = sent((struct page){.to = "bob"});
    struct page recall = sent((struct page){"bob", .recalls = &wrong});
    assert_string_equal(undelivered(), "bob");
    assert_string_equal(heard("ann"), "REFUSED bob");
    pass(0);
    assert_true(holds("bob", WP__LANE__ROUTINE, 1, &recall));
    assert_true(holds("bob", WP__LANE__ROUTINE, 2, &next));
    assert_true(holds("bob", WP__LANE__ROUTINE, 3, &recall));
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 1);
    for (uint64_t position = 1; position <= 3; position++) {
        fixture_acknowledge_one(&f, mailbox("bob")->number, 1, WP__LANE__ROUTINE, position);
    }
    assert_string_equal(heard("ann"), "DELIVERED bob, DELIVERED bob"); /* The next message, and the recall. */
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY) + fixture_messages(&f) + mailbox("bob")->bytes, 0);
}

TEST(only_the_leader_that_queued_it_and_never_sent_it_says_so)
{
    struct page page = sent((struct page){.to = "#icu"});
    wp_machine_expose(f.machine, mailbox("bob")->number, WP__LANE__ROUTINE, 1);
    struct page recall = sent((struct page){"#icu", WP__LANE__URGENT, .recalls = &page});
    assert_string_equal(undelivered(), "dev");
    assert_false(wp_machine_undelivered_next(
        f.machine, f.machine->entry_term + 1, &(size_t){0}, &(Wp__Undelivered)WP__UNDELIVERED__INIT));
    assert_true(holds("bob", WP__LANE__ROUTINE, 1, &recall) && holds("dev", WP__LANE__ROUTINE, 1, &recall));
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 1);

    page = sent((struct page){.to = "cem"});
    pass(0); /* What a router has loaded may have been sent before. */
    sent((struct page){"cem", .recalls = &page});
    assert_string_equal(undelivered(), "");
}

TEST(only_the_sender_can_recall)
{
    struct page page = sent((struct page){.to = "bob", .lane = WP__LANE__STAT, .key = 1});
    assert_int_equal(send_as(&cem, &(struct page){"bob", .recalls = &page}), WP_OK);
    assert_int_equal(recall_as("cem", &page), WP_OK);
    assert_int_equal(alert_ask("cem", 1, 1, order_next()), WP_E_UNKNOWN_RECIPIENT);
    assert_true(holds("bob", WP__LANE__STAT, 1, &page));
    pass(DEADLINE_MS);
    assert_string_equal(heard("ann"), "OVERDUE bob, COVERED desk");
    assert_string_equal(heard("bob"), "");
}

TEST(a_recall_that_is_refused_still_removes_the_message)
{
    f.limits.mailbox_messages_max = 1;
    assert_int_equal(APPLY(limits, 1, &f.limits), WP_OK);
    struct page page = sent((struct page){.to = "bob"});
    assert_int_equal(send_as(&ann, &(struct page){"bob", .recalls = &page}), WP_E_MAILBOX_FULL);
    assert_string_equal(undelivered(), "bob");
    assert_int_equal(fixture_messages(&f), 0);
}

TEST(a_recalled_stat_stops_and_everybody_who_was_told_hears)
{
    cover_set("#icu", "cem");
    struct page page = sent((struct page){.to = "#icu", .lane = WP__LANE__STAT});
    pass(DEADLINE_MS);
    assert_string_equal(heard("ann"), "OVERDUE_TEAM icu, COVERED cem");
    for (int repeat = 0; repeat < 2; repeat++) {
        assert_int_equal(recall_as("ann", &page), WP_OK);
    }
    assert_int_equal(overdue_count() + stat_rows("cem"), 0);
    pass(HOUR_MS);
    acknowledge("bob", &page);
    for (size_t i = 0; i < PEOPLE; i++) {
        assert_string_equal(heard(people[i]), strcmp(people[i], "desk") == 0 ? "" : "RECALLED ann");
    }
}

TEST(a_stat_that_arrives_after_its_recall_does_not_escalate)
{
    struct page page = {.to = "bob", .lane = WP__LANE__STAT};
    fixture_id(&f, f.time_ms, page.id);
    assert_int_equal(recall_as("ann", &page), WP_OK);
    sent(page);
    pass(HOUR_MS);
    assert_string_equal(heard("ann"), "RECALLED ann");
    assert_string_equal(heard("bob"), "RECALLED ann");
}

TEST(a_sleeping_phone_learns_whether_another_stat_is_open)
{
    struct wp_push_backlog backlog;
    uint64_t bob = mailbox("bob")->number;
    assert_int_equal(APPLY(push_set, bob, 1, "https://push.example/bob"), WP_OK);
    struct page first = alert("bob", 0), second = alert("bob", 0);
    recall_as("ann", &first);
    assert_true(wp_machine_push_backlog(f.machine, bob, 1, f.time_ms, &backlog));
    assert_true(backlog.recalled && !backlog.no_stat && !backlog.resend);
    recall_as("ann", &second);
    assert_true(wp_machine_push_backlog(f.machine, bob, 1, f.time_ms, &backlog));
    assert_true(backlog.recalled && backlog.no_stat);
}

TEST(a_cancel_ends_the_page_in_any_lane_and_may_be_repeated)
{
    assert_int_equal(cancel(1, 1), WP_E_UNKNOWN_RECIPIENT);
    for (uint8_t lane = 0; lane < 3; lane++) {
        sent((struct page){"#icu", lane, .key = 1});
        pass(1000);
        assert_int_equal(cancel(1, 10 + lane), WP_OK);
        assert_string_equal(heard("ann"), "REFUSED bob, REFUSED dev, CANCELLED ann");
        assert_string_equal(heard("dev"), "CANCELLED ann");
        assert_int_equal(fixture_messages(&f), 0);
        assert_int_equal(cancel(1, 20), WP_E_UNKNOWN_RECIPIENT);
    }
    alert("bob", 1);
    assert_int_equal(cancel(1, 30), WP_OK);
    struct page again = alert("bob", 1);
    pass(0);
    assert_int_equal(cancel(1, 30), WP_OK); /* The first answer, and the new page stays. */
    assert_true(holds("bob", WP__LANE__STAT, 3, &again));
}

TEST(whoever_acknowledged_learns_that_it_ended)
{
    struct page page = alert("bob", 1);
    fixture_acknowledge_one(&f, mailbox("bob")->number, 1, WP__LANE__STAT, 1);
    acknowledge("bob", &page);
    assert_int_equal(cancel(1, 1), WP_OK);
    assert_string_equal(heard("bob"), "ACKNOWLEDGED bob, CANCELLED ann");
}

TEST(a_page_replaces_the_last_one_wherever_that_went)
{
    struct page first = alert("bob", 1), other = alert("bob", 2);
    assert_int_equal(
        send_as(&ann, &(struct page){"nobody", WP__LANE__STAT, .key = 1}), WP_E_UNKNOWN_RECIPIENT);
    assert_true(holds("bob", WP__LANE__STAT, 1, &first));
    struct page second = alert("cem", 1);
    first.order = 0;
    sent(first); /* A repeat. */
    assert_true(is_recalled(&first) && !is_recalled(&other) && !is_recalled(&second));
    assert_false(holds("bob", WP__LANE__STAT, 1, &first));
    assert_true(holds("bob", WP__LANE__STAT, 2, &other) && holds("cem", WP__LANE__STAT, 1, &second));
}

TEST(a_page_that_is_overtaken_ends_at_once)
{
    struct page late = {"bob", WP__LANE__STAT, .key = 1, .order = order_next()};
    struct page newer = alert("cem", 1);
    late = sent(late);
    assert_true(is_recalled(&late) && holds("cem", WP__LANE__STAT, 1, &newer));

    /* The cancel comes through another connection. */
    late = (struct page){"dev", WP__LANE__STAT, .key = 2, .order = order_next()};
    assert_int_equal(alert_ask("ann", 2, 0, late.order), WP_OK);
    assert_int_equal(alert_ask("ann", 2, 1, wp_alert_order_next(8, f.time_ms + 100)), WP_OK);
    sent(late);
    assert_int_equal(stat_rows("dev"), 0);
    sent((struct page){"dev", WP__LANE__STAT, .key = 2, .order = wp_alert_order_next(9, f.time_ms - 200)});
    assert_int_equal(stat_rows("dev"), 1);
}

TEST(a_page_that_is_replaced_again_and_again_escalates_in_time)
{
    cover_set("bob", "cem");
    struct page page;
    for (uint64_t age_ms = 0; age_ms < 3 * DEADLINE_MS; age_ms += DEADLINE_MS / 4) {
        page = alert("bob", 1);
        pass(0);
        assert_int_equal(stat_rows("bob"), 1);
        assert_int_equal(overdue_count(), age_ms >= DEADLINE_MS);
        assert_int_equal(stat_rows("cem"), age_ms >= DEADLINE_MS);
        assert_int_equal(stat_rows("desk"), age_ms >= 2 * DEADLINE_MS);
        pass(DEADLINE_MS / 4 - 1);
        assert_int_equal(overdue_count(), age_ms >= DEADLINE_MS);
        f.time_ms++;
    }
    acknowledge("bob", &page);
    alert("bob", 1); /* After an answer, the next one has its own deadline. */
    pass(DEADLINE_MS - 1);
    assert_int_equal(overdue_count(), 0);
    pass(1);
    assert_int_equal(overdue_count(), 1);
}

TEST(an_older_cancel_spares_a_newer_page)
{
    uint64_t start = wp_alert_order_next(8, f.time_ms - 2), end = wp_alert_order_next(start, f.time_ms - 1);
    alert("bob", 1);
    assert_int_equal(alert_ask("ann", 1, 1, end), WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(stat_rows("bob"), 1);

    struct page announced = {"cem", WP__LANE__STAT, .key = 2, .order = order_next()};
    alert_ask("ann", 2, 0, announced.order);
    alert_ask("ann", 2, 1, end);
    sent(announced);
    assert_int_equal(stat_rows("cem"), 1);

    alert("dev", 3); /* The whole of an earlier alarm arrives after it. */
    sent((struct page){"dev", WP__LANE__STAT, .key = 3, .order = start});
    alert_ask("ann", 3, 1, end);
    assert_int_equal(stat_rows("dev"), 1);
    assert_int_equal(alert_ask("ann", 3, 2, wp_alert_order_next(end, f.time_ms + 1)), WP_OK);
    assert_int_equal(stat_rows("dev"), 0);
}

static void alert_begun(uint64_t time_s)
{
    struct page page = {"bob", WP__LANE__STAT, .key = 1, .order = order_next(), .time_s = time_s};
    assert_int_equal(alert_ask_at("ann", 1, 0, page.order, time_s), WP_OK);
    sent(page);
}

TEST(the_end_of_an_earlier_alarm_spares_the_page)
{
    const uint64_t start_s = 1772352060;
    alert_begun(start_s);
    alert_begun(0); /* A follow-up. */
    fixture_restart(&f);
    assert_int_equal(alert_ask_at("ann", 1, 1, order_next(), start_s - 1), WP_E_UNKNOWN_RECIPIENT);
    /* It separates the repeats of the two alarms, like any cancel. */
    const uint8_t key[WP_ALERT_SIZE] = {1}, *last = wp_alert_last_cancel(f.machine, "ann", key);
    assert_true(last && last[0] == 1);
    assert_int_equal(stat_rows("bob"), 1);
    assert_int_equal(alert_ask_at("ann", 1, 3, order_next(), start_s), WP_OK);

    alert_begun(start_s - 3600); /* Summer time has ended. */
    assert_int_equal(alert_ask_at("ann", 1, 4, order_next(), start_s - 3590), WP_OK);
    alert_begun(start_s);
    assert_int_equal(cancel(1, 5), WP_OK);
    assert_int_equal(stat_rows("bob"), 0);
}

TEST(an_earlier_alarm_that_is_sent_late_does_not_replace_the_page)
{
    const uint64_t start_s = 1772352060;
    sent((struct page){"bob", WP__LANE__STAT, .key = 1, .time_s = start_s}); /* Nothing announced it. */
    sent((struct page){"cem", WP__LANE__STAT, .key = 1, .time_s = start_s - 60});
    assert_int_equal(alert_ask_at("ann", 1, 1, order_next(), start_s - 30), WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(stat_rows("bob"), 1);
    assert_int_equal(stat_rows("cem"), 1);
    assert_int_equal(alert_ask_at("ann", 1, 2, order_next(), start_s + 30), WP_OK);
    assert_int_equal(stat_rows("bob"), 0);

    /* An announcement that overtakes a page does not make it late. */
    struct page first = {"bob", WP__LANE__STAT, .key = 2, .order = order_next(), .time_s = start_s};
    struct page second = {"dev", WP__LANE__STAT, .key = 2, .order = order_next(), .time_s = start_s + 1};
    alert_ask_at("ann", 2, 0, second.order, second.time_s);
    first = sent(first);
    second = sent(second);
    assert_true(is_recalled(&first) && !is_recalled(&second));
}

TEST(a_client_that_repeats_several_cancels_keeps_its_last_page)
{
    alert("bob", 1);
    for (uint8_t id = 1; id <= 10; id++) {
        assert_int_equal(cancel(1, id), WP_OK);
        alert("bob", 1);
    }
    pass(1000);
    for (uint8_t id = 3; id <= 10; id++) {
        assert_int_equal(cancel(1, id), WP_OK);
    }
    assert_int_equal(stat_rows("bob"), 1);
}

TEST(a_refused_copy_below_stat_replaces_nothing)
{
    struct page first = alert("bob", 1);
    sent((struct page){"nobody", .key = 1, .team = "icu"});
    assert_true(holds("bob", WP__LANE__STAT, 1, &first));
}

TEST(an_alarm_that_alternates_between_lanes_escalates_in_time)
{
    alert("bob", 1);
    pass(DEADLINE_MS / 2);
    sent((struct page){"bob", WP__LANE__URGENT, .key = 1});
    pass(DEADLINE_MS / 4);
    alert("bob", 1);
    pass(DEADLINE_MS / 4);
    assert_int_equal(overdue_count(), 1);
}

TEST(a_recall_is_traced_in_a_lane_that_is_not)
{
    struct page page = sent((struct page){.to = "bob"});
    assert_null(wp_trace_newest(f.machine, page.id));
    assert_int_equal(recall_as("ann", &page), WP_OK);
    pass(0);
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.state, WP_PAGE_RECALLED);

    f.limits.trace_lanes = WP_TRACE_OFF;
    fixture_restart(&f);
    page = sent((struct page){.to = "bob"});
    assert_int_equal(recall_as("ann", &page), WP_OK);
    assert_null(wp_trace_newest(f.machine, page.id));
}

TEST(a_table_full_of_pages_keeps_recent_cancels)
{
    for (uint32_t key = 1; key <= WP_ALERTS_MAX; key++) {
        sent((struct page){"#icu", .key = key});
    }
    assert_int_equal(cancel(WP_ALERTS_MAX, 1), WP_OK);
    alert("cem", WP_ALERTS_MAX + 1);
    alert("cem", WP_ALERTS_MAX);
    assert_int_equal(cancel(WP_ALERTS_MAX, 1), WP_OK);
    assert_int_equal(stat_rows("cem"), 2);
    assert_int_equal(f.machine->alerts.by_key.count, WP_ALERTS_MAX);
}

TEST(a_full_table_forgets_keys_without_a_page_first)
{
    alert("bob", 1);
    for (uint32_t key = 2; key <= WP_ALERTS_MAX + 10; key++) {
        cancel(key, 1);
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_ALERT), WP_ALERTS_MAX);
    assert_int_equal(f.machine->alerts.by_key.count, WP_ALERTS_MAX);
    assert_int_equal(cancel(1, 1), WP_OK);
}
