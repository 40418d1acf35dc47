/* An operator sets a shard's time back or forward, and a leader reports lost time. Each test lets the time
 * jump ahead first, as after a start with wrong clocks. The simulator covers several shards. */
#include "proto/alert_order.h"
#include "router/page/codec.h"
#include "router/state/directory/roles.h"
#include "router/state/paging/alert.h"
#include "router/state/paging/alert_key.h"
#include "router/state/records/epoch.h"
#include "router/state/records/retime.h"
#include "router/state/store/outbox.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define AHEAD_MS (INT64_C(3) * HOUR_MS)

static struct sender lab;

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    paging_start();
    fixture_user(&f, "lab", 1);
    fixture_user(&f, "bob", 1);
    lab = (struct sender){"lab", "d1", 1, 0};
    fixture_attach_now(&f, "lab", "d1");
    phone_subscribe("lab");
    phone_subscribe("bob");
    f.time_ms += HOUR_MS;
    return 0;
}

TEST_FIXTURE(set_up, machine_tear_down);

static Wp__CommandTimeSet correction_by(int64_t step_ms)
{
    Wp__CommandTimeSet command = *wp_machine_correction(f.machine);
    command.number++;
    command.total_ms += step_ms;
    command.time_ms = f.time_ms + (uint64_t)step_ms;
    return command;
}

static void time_set(int64_t step_ms)
{
    time_step(step_ms);
    assert_int_equal(wp_machine_time_ms(f.machine), f.time_ms);
    restart();
}

static void time_lose(uint64_t before_ms)
{
    Wp__CommandTimeLost command = WP__COMMAND_TIME_LOST__INIT;
    command.before_ms = before_ms;
    assert_int_equal(apply(WP_COMMAND_TIME_LOST, &command.base), WP_OK);
}

static void stat_send(void)
{
    struct message page = {.recipient = "bob", .lane = WP__LANE__STAT};
    assert_int_equal(fixture_send(&f, &lab, &page)->error, WP_OK);
}

static uint32_t overdue_after(uint64_t time_ms)
{
    pass(time_ms);
    return wp_machine_stat_totals(f.machine, f.time_ms).overdue;
}

static void role_change(Wp__CommandRole__Action action, const char *user, uint64_t from_ms, uint64_t until_ms)
{
    Wp__RoleEntry entry = WP__ROLE_ENTRY__INIT, *list = &entry;
    entry.address = wp_lend_text(user);
    entry.from_ms = from_ms;
    entry.until_ms = until_ms;
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.action = action;
    command.role = wp_lend_text("cardio");
    command.from_ms = from_ms;
    command.until_ms = until_ms;
    command.entries = &list;
    command.n_entries = user[0] != '\0';
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
}

static const char *holder_after(uint64_t time_ms)
{
    pass(time_ms);
    const Wp__RoleEntry *holder = wp_machine_role(f.machine, "cardio")->role->holder;
    return holder ? holder->address : "";
}

TEST(test_a_deadline_has_as_long_left_in_either_direction)
{
    f.time_ms += AHEAD_MS;
    stat_send();
    assert_int_equal(overdue_after(100000), 0);
    time_set(-AHEAD_MS);
    assert_int_equal(overdue_after(10000), 0);
    time_set(40 * (int64_t)DAY_MS);
    assert_int_equal(overdue_after(9999), 0);
    assert_int_equal(overdue_after(1), 1);
}

TEST(test_a_message_has_as_long_left_in_either_direction)
{
    f.time_ms += AHEAD_MS;
    fixture_send(&f, &lab, &(struct message){.recipient = "bob", .ttl_ms = HOUR_MS});
    f.time_ms += HOUR_MS / 2;
    time_set(-AHEAD_MS);
    assert_int_equal(wp_machine_expiry_due_ms(f.machine), f.time_ms + HOUR_MS / 2);
    time_set(40 * (int64_t)DAY_MS);
    assert_int_equal(fixture_expire_now(&f, 10)->expire.expired, 0);
    assert_string_equal(fixture_pending(&f, mailbox("bob")->number, 1, WP__LANE__ROUTINE), "1");
    f.time_ms += HOUR_MS / 2;
    assert_int_equal(fixture_expire_now(&f, 10)->expire.expired, 1);
}

TEST(test_a_repeat_is_recognised_and_its_id_shuts_out_no_later_one)
{
    struct message early = {.recipient = "bob"};
    f.time_ms += UINT64_C(5) * DAY_MS;
    assert_int_equal(fixture_send(&f, &lab, &early)->error, WP_OK);
    time_set(-5 * (int64_t)DAY_MS);
    assert_true(fixture_send(&f, &lab, &early)->submit.duplicate);
    for (int day = 0; day < 3; day++, f.time_ms += DAY_MS + HOUR_MS) {
        assert_int_equal(fixture_send(&f, &lab, &(struct message){.recipient = "bob"})->error, WP_OK);
    }
}

TEST(test_an_id_from_before_the_correction_is_still_taken)
{
    struct message on_its_way = {.recipient = "bob"}, further = {.recipient = "bob"};
    f.time_ms += AHEAD_MS;
    fixture_id(&f, f.time_ms, on_its_way.id);
    fixture_id(&f, f.time_ms + HOUR_MS, further.id);
    time_set(-AHEAD_MS);
    assert_int_equal(fixture_send(&f, &lab, &on_its_way)->error, WP_OK);
    assert_true(fixture_send(&f, &lab, &on_its_way)->submit.duplicate);
    assert_int_equal(fixture_send(&f, &lab, &further)->error, WP_E_ID_IN_FUTURE);

    struct message delayed = {.recipient = "bob"};
    fixture_id(&f, f.time_ms + AHEAD_MS, delayed.id);
    time_set(-(int64_t)MINUTE_MS);
    time_set(HOUR_MS);
    assert_int_equal(fixture_send(&f, &lab, &delayed)->error, WP_OK);
    assert_int_equal(fixture_send(&f, &lab, &further)->error, WP_E_ID_IN_FUTURE);
}

TEST(test_the_holders_of_a_name_are_still_told_apart)
{
    struct message old = {.recipient = "bob"}, ahead = old;
    fixture_id(&f, f.time_ms, old.id);
    fixture_user(&f, "cem", 1);
    f.time_ms += AHEAD_MS - HOUR_MS;
    cover_set("lab", "bob");
    fixture_id(&f, f.time_ms, ahead.id);
    f.time_ms += 1;
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_int_equal(APPLY(reuse, "bob"), WP_OK);
    assert_int_equal(APPLY(device_add, "bob", "d1"), WP_OK);
    f.time_ms += 1000;
    cover_set("cem", "bob");
    f.time_ms += UINT64_C(2) * HOUR_MS;
    time_set(-AHEAD_MS);
    assert_int_equal(
        wp_mailbox_holder_check(mailbox("bob"), wp_machine_covers(f.machine, "lab")->standing.named_ms),
        WP_E_REASSIGNED);
    assert_int_equal(
        wp_mailbox_holder_check(mailbox("bob"), wp_machine_covers(f.machine, "cem")->standing.named_ms),
        WP_OK);
    assert_int_equal(fixture_send(&f, &lab, &old)->error, WP_E_REASSIGNED);
    assert_int_equal(fixture_send(&f, &lab, &ahead)->error, WP_E_REASSIGNED);
    assert_int_equal(fixture_send(&f, &lab, &(struct message){.recipient = "bob"})->error, WP_OK);
}

TEST(test_what_happened_before_keeps_its_date)
{
    uint64_t created_ms = newest_phone("bob")->created_ms;
    f.time_ms += AHEAD_MS;
    time_set(-AHEAD_MS);
    assert_int_equal(newest_phone("bob")->created_ms, created_ms);
}

TEST(test_a_phone_connects_with_a_token_of_the_new_time)
{
    assert_int_equal(APPLY(user_add, "ann"), WP_OK);
    f.time_ms += AHEAD_MS;
    assert_int_equal(fixture_enrol_now(&f, "ann", "phone", 1)->error, WP_OK);
    assert_int_equal(APPLY(attach_token, "ann", "phone", 1, f.time_ms + MINUTE_MS, 7), WP_OK);
    time_set(-AHEAD_MS);
    assert_int_equal(APPLY(attach_token, "ann", "phone", 1, f.time_ms, 8), WP_OK);
}

TEST(test_shifts_and_the_end_of_a_take_follow_the_calendar)
{
    uint64_t start_ms = f.time_ms;
    role_change(WP__COMMAND_ROLE__ACTION__ADD, "", 0, 0);
    role_change(WP__COMMAND_ROLE__ACTION__SHIFTS, "day", start_ms, start_ms + UINT64_C(2) * HOUR_MS);
    role_change(
        WP__COMMAND_ROLE__ACTION__SHIFTS, "night", start_ms + UINT64_C(2) * HOUR_MS, start_ms + DAY_MS);
    assert_string_equal(holder_after(AHEAD_MS), "night");
    time_set(-AHEAD_MS);
    assert_string_equal(holder_after(0), "day");

    assert_string_equal(holder_after(AHEAD_MS), "night");
    role_change(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "bob", 0, f.time_ms + HOUR_MS);
    time_set(-AHEAD_MS);
    assert_string_equal(holder_after(0), "bob");
    assert_string_equal(holder_after(AHEAD_MS + HOUR_MS - 1), "bob");
    assert_string_equal(holder_after(1), "night");
}

TEST(test_off_duty_ends_at_the_hour_that_was_named)
{
    f.time_ms += AHEAD_MS;
    Wp__Duty duty = WP__DUTY__INIT;
    duty.off_duty = true;
    duty.cover = wp_lend_text("lab");
    duty.until_ms = f.time_ms + HOUR_MS;
    Wp__CommandDuty command = WP__COMMAND_DUTY__INIT;
    command.user = wp_lend_text("bob");
    command.duty = &duty;
    assert_int_equal(apply(WP_COMMAND_DUTY, &command.base), WP_OK);
    time_set(-AHEAD_MS);
    assert_int_equal(wp_machine_covers(f.machine, "bob")->off_duty_until_ms, duty.until_ms);
}

static const struct wp_trace *first_trace(void)
{
    return TAILQ_FIRST(&f.machine->traces.all);
}

/* The time of the first trace's first step of that kind. */
static uint64_t step_ms_of(unsigned kind)
{
    for (uint32_t i = 0; i < first_trace()->step_count; i++) {
        if (first_trace()->steps[i].kind == kind) {
            return first_trace()->steps[i].time_ms;
        }
    }
    fail();
    return 0;
}

TEST(test_an_open_page_from_before_the_wrong_time_keeps_its_times)
{
    fixture_user(&f, "cem", 1);
    phone_subscribe("cem");
    cover_set("bob", "cem");
    uint64_t sent_ms = ++f.time_ms;
    stat_send();
    pass(DEADLINE_MS);
    pass(AHEAD_MS + 5000);
    time_set(-AHEAD_MS);
    assert_true(wp_page_is_active(&first_trace()->page));
    assert_int_equal(first_trace()->page.head.time_ms, sent_ms);
    assert_int_equal(step_ms_of(WP_STEP_ACCEPTED), sent_ms);
    assert_int_equal(step_ms_of(WP_STEP_STARTED), sent_ms);
    assert_int_equal(step_ms_of(WP_STEP_COVER), sent_ms + DEADLINE_MS);
}

/* Otherwise the new phone would seem to have had the text. */
TEST(test_a_step_stays_before_a_later_enrolment)
{
    stat_send();
    f.time_ms += 1000;
    assert_int_equal(APPLY(device_add, "bob", "d2"), WP_OK);
    f.time_ms += AHEAD_MS + 5000;
    time_set(-AHEAD_MS);
    assert_true(step_ms_of(WP_STEP_ACCEPTED) < newest_phone("bob")->created_ms);
}

/* The number of the last notice that Cem got about a role. */
static uint64_t cems_notices(void)
{
    return mailbox("cem")->lanes[WP__LANE__URGENT].tail;
}

/* Three hours pass, and Cem holds the role for the last of them. */
static void cems_shift_run_out(void)
{
    uint64_t begins_ms = f.time_ms + UINT64_C(2) * HOUR_MS;
    assert_int_equal(APPLY(user_add, "cem"), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "cem", "phone", 1)->error, WP_OK);
    phone_subscribe("cem");
    role_change(WP__COMMAND_ROLE__ACTION__ADD, "", 0, 0);
    role_change(WP__COMMAND_ROLE__ACTION__SHIFTS, "cem", begins_ms, begins_ms + HOUR_MS);
    assert_string_equal(holder_after(UINT64_C(2) * HOUR_MS), "cem");
    assert_string_equal(holder_after(HOUR_MS), "");
    assert_int_equal(cems_notices(), 1); /* It says "until", and that is in the future again below. */
}

TEST(test_a_shift_that_ran_out_ahead_of_time_is_taken_back)
{
    cems_shift_run_out();
    time_set(-AHEAD_MS);
    assert_string_equal(holder_after(0), "");
    assert_int_equal(cems_notices(), 2);
    assert_string_equal(holder_after(HOUR_MS), "");
    assert_int_equal(cems_notices(), 2);
    assert_string_equal(holder_after(HOUR_MS), "cem");
    assert_int_equal(cems_notices(), 3);
}

/* The phone is offline, and a message's life does not grow with the step as the rest of the shift does. */
TEST(test_a_holders_notice_waits_for_the_whole_shift_after_a_step_back)
{
    cems_shift_run_out();
    role_change(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "cem", 0, f.time_ms + HOUR_MS);
    time_set(-AHEAD_MS);
    assert_string_equal(holder_after(0), "cem");
    uint64_t notices = cems_notices();
    restart();
    assert_string_equal(holder_after(AHEAD_MS + HOUR_MS - 1), "cem");
    assert_int_equal(fixture_expire_now(&f, 10)->expire.expired, 0);
    assert_int_equal(mailbox("cem")->lanes[WP__LANE__URGENT].count, 1);
    assert_int_equal(cems_notices(), notices);
}

TEST(test_a_shift_of_a_removed_role_is_taken_back)
{
    cems_shift_run_out();
    role_change(WP__COMMAND_ROLE__ACTION__REMOVE, "", 0, 0);
    assert_int_equal(cems_notices(), 1);
    time_set(-AHEAD_MS);
    assert_true(wp_machine_stat_due(f.machine, f.time_ms));
    pass(0);
    assert_int_equal(cems_notices(), 2);
    assert_null(wp_machine_role(f.machine, "cardio"));
    restart();
    pass(HOUR_MS);
    assert_int_equal(cems_notices(), 2);
}

TEST(test_a_shift_of_a_role_that_was_added_again_is_taken_back_once)
{
    cems_shift_run_out();
    role_change(WP__COMMAND_ROLE__ACTION__REMOVE, "", 0, 0);
    role_change(WP__COMMAND_ROLE__ACTION__ADD, "", 0, 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_REMOVED), 0);
    time_set(-AHEAD_MS);
    assert_string_equal(holder_after(0), "");
    assert_int_equal(cems_notices(), 2);
}

TEST(test_only_the_latest_removed_roles_are_kept)
{
    Wp__RoleEntry former = WP__ROLE_ENTRY__INIT, *list = &former;
    former.address = wp_lend_text("bob");
    former.until_ms = f.time_ms + HOUR_MS;
    char name[16];
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.role = name;
    command.entries = &list;
    command.n_entries = 1;
    const Wp__CommandRole__Action actions[] = {WP__COMMAND_ROLE__ACTION__ADD,
        WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, WP__COMMAND_ROLE__ACTION__REMOVE};
    for (uint32_t i = 0; i <= WP_ROLES_MAX; i++, f.time_ms++) {
        snprintf(name, sizeof name, "role-%u", WP_ROLES_MAX - i);
        for (size_t k = 0; k < sizeof actions / sizeof actions[0]; k++) {
            command.action = actions[k];
            assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
        }
    }
    restart();
    assert_int_equal(fixture_rows(&f, WP_KEY_REMOVED), WP_ROLES_MAX);
    snprintf(name, sizeof name, "role-%u", WP_ROLES_MAX);
    assert_null(wp_machine_removed_role(f.machine, name));
}

TEST(test_a_correction_applies_once_and_only_alone)
{
    const Wp__CommandTimeSet command = correction_by(-(int64_t)MINUTE_MS);
    fixture_begin(&f);
    fixture_user_add(&f, "cem");
    assert_int_equal(wp_schema_append(&f.entry, WP_COMMAND_TIME_SET, &command.base), WP_OK);
    assert_int_equal(fixture_apply(&f)->error, WP_E_INVALID);
    time_set(-(int64_t)MINUTE_MS);
    assert_int_equal(apply(WP_COMMAND_TIME_SET, &command.base), WP_E_EXISTS);
    assert_int_equal(wp_machine_time_ms(f.machine), f.time_ms);
}

/* Its copy of a team's message would otherwise expire, or outlive its time. */
TEST(test_items_pass_only_between_shards_with_the_same_time)
{
    const struct wp_slice item = wp_slice("\022", 2); /* No receipts. */
    fixture_ring(&f, 4);
    time_set(-(int64_t)MINUTE_MS);
    fixture_begin(&f);
    fixture_transfer(&f, 1, 1, &item, 1);
    assert_int_equal(fixture_apply(&f)->transfer.watermark, 0);

    ProtobufCBinaryData packed = wp_lend_bytes(item.data, item.size);
    Wp__CommandTransferIn command = WP__COMMAND_TRANSFER_IN__INIT;
    command.source = command.first = command.correction = command.n_items = 1;
    command.items = &packed;
    assert_int_equal(result_of(WP_COMMAND_TRANSFER_IN, &command.base)->transfer.watermark, 1);
}

static int signal_queue(struct wp_machine *machine, void *signal)
{
    return wp_machine_outbox_signal(machine, 1, WP_ITEM_SIGNAL_4, signal);
}

/* A later page with the same alert key must not look like an earlier one. */
TEST(test_signals_on_their_way_are_corrected)
{
    Wp__AlertSignal alert = WP__ALERT_SIGNAL__INIT;
    Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT, *queued;
    Wp__OutboxItem *item;
    uint32_t receipts;
    fixture_ring(&f, 4);
    f.time_ms += AHEAD_MS;
    alert.order = wp_alert_order_next(7, f.time_ms);
    signal.alert = &alert;
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, signal_queue, &signal), WP_OK);
    f.index++;
    time_set(-AHEAD_MS);
    assert_int_equal(
        wp_schema_decode(&wp__outbox_item__descriptor, wp_machine_outbox_item(f.machine, 1, 1, &receipts),
            &f.arena, (ProtobufCMessage **)&item),
        WP_OK);
    assert_int_equal(
        wp_schema_decode(&wp__trace_signal__descriptor, wp_slice(item->signal_4.data, item->signal_4.len),
            &f.arena, (ProtobufCMessage **)&queued),
        WP_OK);
    assert_int_equal(queued->alert->order, wp_alert_order_next(7, f.time_ms));
}

static int alert_signal_take(struct wp_machine *machine, void *signal)
{
    return wp_alert_signal_handle(machine, signal);
}

/* A home on another shard reports a new page with this stamp. Returns whether it becomes its key's page. */
static bool remote_page_register(uint64_t stamp_ms)
{
    static const uint8_t key[WP_ALERT_SIZE] = {1};
    struct wp_alert_page page = {.address = "ann", .lane = WP__LANE__STAT};
    for (uint32_t i = 0; fixture_shard_of(&f, page.address) == FIXTURE_SHARD; i++) {
        snprintf(page.address, sizeof page.address, "ann%u", i);
    }
    fixture_id(&f, stamp_ms, page.id);
    const struct wp_page_head head = wp_alert_page_head(&page, "lab");
    Wp__TraceHead encoded = wp_page_head_encode(&head);
    Wp__AlertSignal alert = WP__ALERT_SIGNAL__INIT;
    alert.kind = WP__ALERT_SIGNAL__KIND__PAGE;
    alert.key = wp_lend_bytes(key, sizeof key);
    alert.order = wp_alert_order_next(7, stamp_ms);
    Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
    signal.head = &encoded;
    signal.alert = &alert;
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, alert_signal_take, &signal), WP_OK);
    f.index++;
    const struct wp_alert_key *stored = wp_alert_key_get(&f.machine->alerts, "lab", key, false);
    assert_non_null(stored);
    return memcmp(stored->page.id, page.id, WP_UUID_SIZE) == 0;
}

/* Its home missed both steps and made them as one, which left the stamp as it was. */
TEST(test_a_page_from_between_two_steps_back_is_replaced_by_a_later_one)
{
    fixture_ring(&f, 4);
    f.time_ms += AHEAD_MS + MINUTE_MS;
    time_set(-AHEAD_MS);
    uint64_t between_ms = f.time_ms;
    time_set(-(int64_t)MINUTE_MS);
    assert_true(remote_page_register(between_ms));
    f.time_ms += 1000;
    assert_true(remote_page_register(f.time_ms));
    assert_false(remote_page_register(between_ms + 1));
}

/* A member's shard tells the team's when it accepted its copy. The one machine plays both. */
TEST(test_a_deadline_whose_start_is_on_its_way_has_as_long_left)
{
    char team[16] = "#icu";
    fixture_ring(&f, 4);
    for (uint32_t i = 0; fixture_shard_of(&f, team + 1) != FIXTURE_SHARD; i++) {
        snprintf(team, sizeof team, "#icu%u", i);
    }
    struct message page = {.recipient = "bob", .lane = WP__LANE__STAT};
    assert_int_equal(fixture_send(&f, &lab, &page)->error, WP_OK);
    struct wp_page_head head = wp_trace_newest(f.machine, page.id)->page.head;
    head.address = team;
    const struct wp_page_event joined = {
        WP_ON_STEP, .step = {WP_STEP_JOINED, .time_ms = f.time_ms, .join.shard = 1}};
    struct wp_page_signal signal;
    wp_page_signal_encode(&head, &joined, &signal);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, signal_queue, &signal.message), WP_OK);
    f.index++;
    f.time_ms += 1000;
    time_set(AHEAD_MS);

    struct wp_outbox_view view;
    uint32_t receipts;
    assert_true(wp_machine_outbox(f.machine, 1, &view));
    struct wp_slice item = wp_machine_outbox_item(f.machine, 1, view.last, &receipts);
    ProtobufCBinaryData packed = wp_lend_bytes(item.data, item.size);
    Wp__CommandTransferIn command = WP__COMMAND_TRANSFER_IN__INIT;
    command.source = command.first = command.correction = command.n_items = 1;
    command.items = &packed;
    assert_int_equal(apply(WP_COMMAND_TRANSFER_IN, &command.base), WP_OK);
    const struct wp_trace *home = wp_trace_newest(f.machine, page.id);
    assert_string_equal(home->address, team);
    assert_int_equal(home->page.timer.escalate_ms, f.time_ms - 1000 + DEADLINE_MS);
}

TEST(test_lost_time_ends_only_the_rounds_that_had_begun)
{
    uint64_t lost_ms = f.time_ms;
    stat_send();
    f.time_ms += 1;
    stat_send();
    time_lose(lost_ms);
    assert_int_equal(overdue_after(0), 1);
    time_lose(lost_ms);
    assert_int_equal(overdue_after(0), 1);
}

/* A leader logs only the incidents beyond the count that it has seen. */
TEST(test_incidents_are_counted_on_after_a_correction)
{
    stat_send();
    time_lose(f.time_ms);
    const Wp__CommandTimeSet command = correction_by(AHEAD_MS);
    assert_int_equal(apply(WP_COMMAND_TIME_SET, &command.base), WP_OK);
    f.time_ms = command.time_ms;
    stat_send();
    time_lose(f.time_ms);
    assert_int_equal(wp_machine_traces(f.machine)->incidents[WP_INCIDENT_OVERDUE].count, 2);
}

static int accept_ahead(struct wp_machine *machine, void *header)
{
    return wp_stat_accepted(machine, header, machine->time_ms + AHEAD_MS, wp_text_slice("bob"));
}

TEST(test_a_page_from_a_shard_that_is_ahead_starts_now)
{
    uint8_t id[WP_UUID_SIZE];
    fixture_id(&f, f.time_ms, id);
    Wp__Header header = WP__HEADER__INIT;
    header.message_id = wp_lend_bytes(id, sizeof id);
    header.sender = wp_lend_text("lab");
    header.recipient = wp_lend_text("bob");
    header.lane = WP__LANE__STAT;
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, accept_ahead, &header), WP_OK);
    f.index++;
    assert_int_equal(overdue_after(DEADLINE_MS), 1);
}
