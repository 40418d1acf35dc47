/* Roles, their steps and held key parts, on one shard and in fake time. The simulator covers several shards.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/users.h"
#include "router/state/membership/staff.h"
#include "router/state/push/push.h"
#include "router/state/reads/directory.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define HOURS(count) (FIXTURE_START_MS + (count) * (uint64_t)HOUR_MS)
#define EVERYBODY NAMES("bob", "cem", "dev", "eva", "fay", "desk")

static struct sender ann;
static struct message page;
static uint8_t keys;
static uint64_t alert_order; /* 0: pages have no alert key. */
static uint64_t heard_until;
static char text[1024];

static void phone_replace(const char *user)
{
    APPLY(grant_replace, user, ++keys, "phone");
    assert_int_equal(APPLY(enrol, user, "phone", keys, keys, f.time_ms), WP_OK);
    phone_ready(user);
}

struct entry {
    const char *address;
    uint64_t from_ms, until_ms;
    uint32_t delay_s;
};

static int role_apply(Wp__CommandRole command, const struct entry *entries, size_t count)
{
    static Wp__RoleEntry items[WP_ROLE_SHIFTS_MAX + 1], *list[WP_ROLE_SHIFTS_MAX + 1];
    for (size_t i = 0; i < count; i++) {
        list[i] = &items[i];
        wp__role_entry__init(list[i]);
        items[i].address = wp_lend_text(entries[i].address);
        items[i].from_ms = entries[i].from_ms;
        items[i].until_ms = entries[i].until_ms;
        items[i].delay_s = entries[i].delay_s;
    }
    command.entries = list;
    command.n_entries = count;
    return apply(WP_COMMAND_ROLE, &command.base);
}

static Wp__CommandRole command_of(const char *role, Wp__CommandRole__Action action)
{
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.action = action;
    command.role = wp_lend_text(role);
    return command;
}

#define ENTRIES(...)                                                                                         \
    (const struct entry[]){__VA_ARGS__}, sizeof((const struct entry[]){__VA_ARGS__}) / sizeof(struct entry)
#define STEPS(...) role_apply(command_of("cardio", ACTION(STEPS)), ENTRIES(__VA_ARGS__))
#define TO(name, delay) {.address = (name), .delay_s = (delay)}
#define SHIFT(user, from, until) {.address = (user), .from_ms = HOURS(from), .until_ms = HOURS(until)}

static int shifts_set(uint64_t from_ms, uint64_t until_ms, const struct entry *shifts, size_t count)
{
    Wp__CommandRole command = command_of("cardio", ACTION(SHIFTS));
    command.from_ms = from_ms;
    command.until_ms = until_ms;
    return role_apply(command, shifts, count);
}

static int assign(const char *role, const char *user, uint64_t until_ms)
{
    return role_apply(
        command_of(role, ACTION(OVERRIDE_ADD)), ENTRIES({.address = user, .until_ms = until_ms}));
}

static int take(const char *asker, const char *holder)
{
    Wp__CommandRole command = command_of("cardio", ACTION(TAKE));
    command.user = wp_lend_text(asker);
    command.device = wp_lend_text("phone");
    return role_apply(command, ENTRIES({.address = holder}));
}

static void text_add(const char *format, ...) __attribute__((format(printf, 1, 2)));
static void text_add(const char *format, ...)
{
    va_list arguments;
    size_t used = strlen(text);
    used += (size_t)snprintf(text + used, sizeof text - used, "%s", used ? ", " : "");
    va_start(arguments, format);
    assert_in_range(vsnprintf(text + used, sizeof text - used, format, arguments), 0, sizeof text - used - 1);
    va_end(arguments);
}

/* The role's holders, each with the hour at which they begin. */
static const char *timeline(void)
{
    const struct wp_rota *rota = wp_machine_role(f.machine, "cardio");
    text[0] = '\0';
    for (const struct wp_span *span = rota->spans + 1; span < rota->spans + rota->span_count; span++) {
        text_add(
            "%d %s", (int)((span->from_ms - HOURS(0)) / HOUR_MS), span->holder ? span->holder->address : "-");
    }
    return text;
}

static void part_fill(Wp__KeyPart *part, char device[32], const char *user)
{
    wp__key_part__init(part);
    snprintf(device, 32, "%s/%s", user, newest_phone(user)->name);
    part->device = device;
    part->key_id = newest_phone(user)->enrolled->key_id;
}

static const char *about_role = "";
static Wp__Sealing sealing = WP__SEALING__DEVICE;

/* Ann sends `page`, with held parts for the present phones of `planned`. `extra` follows the envelope. */
static int send_raw(const char *address, const char *const *planned, struct wp_slice extra)
{
    static uint8_t packed[2U << 20], body[1U << 20] = "ciphertext";
    struct wp_address to = wp_address_parse(address);
    char devices[8][32];
    Wp__KeyPart parts[8], *list[8];
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    fixture_id(&f, f.time_ms, page.id);
    header.version = 1;
    header.message_id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    header.sender = wp_lend_text(ann.user);
    header.sender_device = wp_lend_text(ann.device);
    header.recipient = wp_lend_text(to.name);
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.lane = page.lane;
    header.ttl_ms = page.ttl_ms;
    header.sealing = sealing;
    header.alert = wp_lend_bytes(body, alert_order ? WP_ALERT_SIZE : 0);
    header.alert_order = alert_order;
    header.about_role = wp_lend_text(about_role);
    envelope.header = &header;
    envelope.body = wp_lend_bytes(body, page.body_size);
    envelope.key_parts = list;
    envelope.n_key_parts = to.kind == WP_ADDRESS_USER;
    held.parts = list + envelope.n_key_parts;
    for (size_t i = 0; i < envelope.n_key_parts || (planned && *planned); i++) {
        held.n_parts += i >= envelope.n_key_parts;
        part_fill(list[i] = &parts[i], devices[i], i < envelope.n_key_parts ? address : *planned++);
    }
    envelope.held = held.n_parts ? &held : NULL;
    size_t size = wp__envelope__pack(&envelope, packed);
    memcpy(packed + size, extra.data, extra.size);
    return APPLY(submit_raw, &ann, wp_slice(packed, size + extra.size));
}

static void send_to(const char *address, const char *const *planned)
{
    assert_int_equal(send_raw(address, planned, wp_text_slice("")), WP_OK);
}

/* The index of the newest row that is no status, or WP_ROW_NONE. */
static uint32_t newest_index(const char *user, Wp__Lane lane)
{
    for (uint32_t index = queued(user, lane); index-- > 0;) {
        if (!wp_row_is_status(f.machine, wp_lane_row(&mailbox(user)->lanes[lane], index))) {
            return index;
        }
    }
    return WP_ROW_NONE;
}

static Wp__Envelope *newest_envelope(const char *user, Wp__Lane lane)
{
    if (newest_index(user, lane) == WP_ROW_NONE) {
        return NULL;
    }
    return envelope_at(user, lane, newest_index(user, lane));
}

/* What waits for the user of `page`: "nothing", "notice", or the devices whose parts come with its text. */
static const char *got(const char *user)
{
    char id[WP_UUID_TEXT_SIZE];
    const Wp__Envelope *envelope = newest_envelope(user, page.lane);
    wp_uuid_format(page.id, id);
    if (!envelope || strcmp(property(envelope, "wp-notice-id"), id) != 0) {
        return "nothing";
    }
    if (!envelope->released.len) {
        assert_int_equal(envelope->n_key_parts, 0);
        return "notice";
    }
    Wp__Envelope *original;
    assert_int_equal(
        wp_schema_decode(&wp__envelope__descriptor, wp_slice(envelope->released.data, envelope->released.len),
            &f.arena, (ProtobufCMessage **)&original),
        WP_OK);
    assert_memory_equal(original->header->message_id.data, page.id, WP_UUID_SIZE);
    assert_string_equal((const char *)memcpy(text, original->body.data, sizeof "ciphertext"), "ciphertext");
    assert_true(original->n_key_parts == 0 && !original->held);
    text[0] = '\0';
    for (size_t i = 0; i < envelope->n_key_parts; i++) {
        text_add("%s", envelope->key_parts[i]->device);
    }
    return text;
}

static void deliver(const char *user)
{
    const struct wp_row *row = wp_lane_row(&mailbox(user)->lanes[page.lane], newest_index(user, page.lane));
    fixture_acknowledge_one(&f, mailbox(user)->number, newest_phone(user)->number, page.lane, row->sequence);
}

static int answer(uint8_t type, const char *user, bool opened)
{
    return page_answer(type, user, "ann", page.id, opened);
}

/* Lets time pass. Returns Ann's receipts and notices since the last call, with their errors. */
static const char *after(uint64_t time_ms)
{
    struct wp_receipt_view view;
    pass(time_ms);
    text[0] = '\0';
    while (wp_machine_receipt(f.machine, mailbox("ann")->number, heard_until + 1, &view) == WP_OK) {
        heard_until++;
        text_add("%s %s%s%s",
            protobuf_c_enum_descriptor_get_value(&wp__receipt_state__descriptor, (int)view.state)->name,
            view.person, view.error ? " " : "", view.error ? wp_error_slug(view.error) : "");
    }
    return text;
}

static const char *alarms(void)
{
    static const char *const words[] = {"vacant", "gap", "unreachable"};
    struct wp_role_alarms found = wp_machine_role_alarms(f.machine, f.time_ms);
    text[0] = '\0';
    for (int i = 0; i < WP_ROLE_ALARMS; i++) {
        if (found.count[i]) {
            text_add("%s %s", words[i], found.first[i]);
        }
    }
    return text;
}

static const char *plan(const char *address, bool step)
{
    static struct wp_plan_part answer;
    Wp__PlanAsk ask = WP__PLAN_ASK__INIT;
    ask.address = wp_lend_text(address);
    ask.step = step;
    assert_int_equal(wp_machine_plan(f.machine, &ask, f.time_ms, &answer), WP_OK);
    text[0] = '\0';
    for (size_t i = 0; i < answer.plan.n_people; i++) {
        text_add("%s", answer.plan.people[i]);
    }
    for (size_t i = 0; i < answer.plan.n_next; i++) {
        text_add("next %s", answer.plan.next[i]);
    }
    text_add(step ? "cover %s" : "last %s", step ? answer.plan.cover : answer.plan.last_resort);
    return text;
}

/* Ann writes STAT messages. Bob holds the role cardio for 8 hours, then Cem. Desk is the last resort. */
static int set_up(void **state)
{
    (void)state;
    keys = 0;
    alert_order = 0;
    heard_until = 0;
    fixture_init(&f);
    paging_start();
    for (const char *const *user = NAMES("ann", "bob", "cem", "dev", "eva", "fay", "desk"); *user; user++) {
        person_enrol(*user, ++keys);
    }
    ann = (struct sender){.user = "ann", .device = "phone", .epoch = 1};
    page = (struct message){.lane = WP__LANE__STAT, .body_size = 256};
    Wp__CommandRole add = command_of("cardio", ACTION(ADD));
    add.fields = WP_ROLE_NAME;
    add.name = wp_lend_text("Cardiology on call");
    assert_int_equal(role_apply(add, NULL, 0), WP_OK);
    assert_int_equal(
        shifts_set(HOURS(0), HOURS(99), ENTRIES(SHIFT("bob", 0, 8), SHIFT("cem", 8, 48))), WP_OK);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    after(0);
    fixture_fini(&f);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

TEST(each_step_gets_the_text_after_its_delay_and_not_before)
{
    APPLY(team_add, "icu");
    APPLY(members_add, "icu", NAMES("dev", "eva"), 2);
    assert_int_equal(role_apply(command_of("lead", ACTION(ADD)), NULL, 0), WP_OK);
    assert_int_equal(assign("lead", "fay", HOURS(9)), WP_OK);
    assert_int_equal(STEPS(TO("cem", 30), TO("#icu", 0), TO("%lead", 300)), WP_OK);
    cover_set("cem", "desk"); /* A step's own cover does not count. */
    send_to("%cardio", EVERYBODY);
    assert_int_equal(STEPS(TO("desk", 1)), WP_OK); /* Nor does a later change. */
    assert_string_equal(got("bob"), "bob/phone");
    deliver("bob");
    assert_string_equal(after(29999), "ROUTED bob, DELIVERED bob");
    assert_string_equal(got("cem"), "nothing");
    assert_string_equal(after(1), "OVERDUE_ROLE cardio, COVERED cem");
    assert_string_equal(got("cem"), "cem/phone");
    assert_string_equal(after(DEADLINE_MS - 1), "");
    assert_string_equal(after(1), "COVERED_TEAM icu");
    assert_string_equal(got("dev"), "dev/phone, eva/phone");
    assert_string_equal(after(299999), "");
    assert_string_equal(got("fay"), "nothing");
    assert_string_equal(after(1), "COVERED fay");
    assert_string_equal(got("fay"), "fay/phone");
    assert_string_equal(after(DEADLINE_MS), "COVERED desk");
    assert_string_equal(got("desk"), "desk/phone");
    assert_string_equal(after(HOUR_MS), "");
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 1);
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "eva", true), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
    assert_string_equal(after(0), "ACKNOWLEDGED_COVER eva");
}

TEST(after_an_outage_one_step_fires_and_has_its_full_delay)
{
    STEPS(TO("cem", 10), TO("dev", 10));
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(HOUR_MS), "ROUTED bob, OVERDUE_ROLE cardio, COVERED cem");
    assert_string_equal(after(9999), "");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "bob", true), WP_OK);
    assert_string_equal(after(HOUR_MS), "ACKNOWLEDGED bob");
    assert_string_equal(got("dev"), "nothing");
}

TEST(a_sleeping_sender_is_woken_when_the_stat_is_overdue)
{
    struct wp_push_backlog backlog;
    APPLY(push_set, mailbox("ann")->number, newest_phone("ann")->number, "https://push.example/ann");
    send_to("%cardio", EVERYBODY);
    assert_true(wp_machine_push_backlog(
        f.machine, mailbox("ann")->number, newest_phone("ann")->number, f.time_ms, &backlog));
    assert_int_equal(backlog.first[WP__LANE__RECEIPT], 0);
    after(DEADLINE_MS);
    assert_true(wp_machine_push_backlog(
        f.machine, mailbox("ann")->number, newest_phone("ann")->number, f.time_ms, &backlog));
    assert_int_not_equal(backlog.first[WP__LANE__RECEIPT], 0);
}

TEST(a_recall_deletes_the_held_parts_and_what_was_released)
{
    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandRecall recall = WP__COMMAND_RECALL__INIT;
    ask.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    ask.address = wp_lend_text("%cardio");
    ask.lane = WP__LANE__STAT;
    recall.user = wp_lend_text("ann");
    recall.message = &ask;
    STEPS(TO("dev", 10), TO("eva", 10));
    send_to("%cardio", EVERYBODY);
    after(10000);
    assert_string_equal(got("dev"), "dev/phone");
    assert_int_equal(apply(WP_COMMAND_RECALL, &recall.base), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
    assert_string_equal(got("dev"), "nothing");
    assert_string_equal(after(9 * (uint64_t)HOUR_MS), "RECALLED ann");
    assert_string_equal(got("cem"), "nothing");
}

TEST(a_page_that_is_replaced_again_and_again_takes_each_step_in_time)
{
    STEPS(TO("dev", 30), TO("eva", 300));
    for (int i = 0; i < 3; i++) {
        alert_order += 1U << 16;
        send_to("%cardio", EVERYBODY);
        assert_null(strstr(after(i < 2 ? 10000 : 9999), "OVERDUE"));
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 1);
    assert_string_equal(after(1), "OVERDUE_ROLE cardio, COVERED dev");
    after(100000);
    alert_order += 1U << 16;
    send_to("%cardio", EVERYBODY);
    assert_non_null(strstr(after(0), "OVERDUE_ROLE cardio"));
    assert_string_equal(got("dev"), "dev/phone");
    assert_int_equal(mailbox("dev")->lanes[WP__LANE__STAT].count, 1);
    assert_string_equal(after(199999), "");
    assert_string_equal(after(1), "COVERED eva");
    assert_string_equal(got("eva"), "eva/phone");
}

TEST(a_holder_who_does_not_exist_is_passed_over_and_one_off_duty_is_not)
{
    assert_int_equal(duty_off_until("bob", "eva", 0), WP_OK);
    STEPS(TO("dev", 600));
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(599999), "ROUTED bob");
    assert_string_equal(got("bob"), "bob/phone");
    assign("cardio", "typo", HOURS(1));
    assert_string_equal(after(0), "OVERDUE_ROLE cardio, COVERED dev");
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(0), "OVERDUE_ROLE cardio, COVERED dev");
    page.lane = WP__LANE__URGENT;
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(0), "ROUTED dev");
    assert_string_equal(got("dev"), "dev/phone");
}

TEST(a_stat_passes_over_a_holder_who_cannot_answer)
{
    STEPS(TO("dev", 600));
    send_to("%cardio", EVERYBODY);
    answer(WP_COMMAND_DECLINE, "bob", true);
    assert_string_equal(after(0), "ROUTED bob, DECLINED bob, OVERDUE_ROLE cardio, COVERED dev");
    answer(WP_COMMAND_ACKNOWLEDGE, "dev", true);
    APPLY(lock, "bob", "phone", true);
    after(0);
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(0), "OVERDUE_ROLE cardio, COVERED dev");
    APPLY(lock, "bob", "phone", false);
    assert_string_equal(got("bob"), "bob/phone");
    assert_int_equal(assign("cardio", "ann", HOURS(1)), WP_OK);
    after(0);
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(0), "OVERDUE_ROLE cardio, COVERED dev");
}

TEST(below_stat_the_first_who_can_read_it_gets_it_or_it_comes_back)
{
    page.lane = WP__LANE__ROUTINE;
    STEPS(TO("nobody", 0), TO("dev", 0), TO("eva", 0));
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(HOUR_MS), "ROUTED bob");
    assert_string_equal(got("bob"), "bob/phone");
    after(48 * (uint64_t)HOUR_MS);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
    APPLY(lock, "dev", "phone", true);
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(0), "ROUTED eva");
    assert_string_equal(got("eva"), "eva/phone");
    assert_string_equal(got("dev"), "nothing");
    deliver("eva");
    assert_string_equal(after(HOUR_MS), "DELIVERED eva");
    APPLY(lock, "eva", "phone", true);
    APPLY(lock, "desk", "phone", true);
    send_to("%cardio", EVERYBODY);
    assert_string_equal(after(0), "REFUSED cardio vacant");
    assert_int_equal(wp_machine_stat_totals(f.machine, f.time_ms).overdue, 0);
    assert_int_equal(send_raw("%nobody", EVERYBODY, wp_text_slice("")), WP_E_UNKNOWN_RECIPIENT);
}

TEST(without_a_part_the_holder_gets_a_notice_and_the_sender_is_asked)
{
    pass(1);
    send_to("%cardio", NAMES("cem"));
    assert_string_equal(got("bob"), "notice");
    const Wp__Envelope *notice = newest_envelope("bob", WP__LANE__STAT);
    assert_string_equal(property(notice, "wp-notice"), "cover");
    assert_string_equal(property(notice, "wp-notice-to"), "cardio");
    assert_string_equal(property(notice, "wp-notice-role"), "cardio");
    deliver("bob");
    assert_string_equal(after(0), "ROUTED bob, REFUSED bob stale-devices, RESEND bob");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "bob", false), WP_OK);
    assert_string_equal(
        after(0), "ACKNOWLEDGED bob unreadable, OVERDUE_ROLE cardio, WANTED desk, COVERED desk");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "bob", true), WP_OK); /* The text has followed. */
    assert_string_equal(after(HOUR_MS), "ACKNOWLEDGED bob");
}

/* How many of the user's notices ask for the text of `page`, for `person` or, with NULL, for anybody. */
static uint32_t requests(const char *user, const char *person)
{
    struct wp_receipt_view view;
    uint32_t count = 0;
    for (uint64_t at = 1; wp_machine_receipt(f.machine, mailbox(user)->number, at, &view) == WP_OK; at++) {
        count += view.state == WP__RECEIPT_STATE__WANTED && memcmp(view.id, page.id, WP_UUID_SIZE) == 0 &&
                 (!person || strcmp(view.person, person) == 0);
    }
    return count;
}

TEST(former_holders_are_asked_for_the_text_and_the_new_holder_can_end_the_stat)
{
    send_to("%cardio", NAMES("bob"));
    deliver("bob");
    assert_string_equal(after(1), "ROUTED bob, DELIVERED bob");
    assert_int_equal(assign("cardio", "cem", HOURS(2)), WP_OK);
    assert_string_equal(after(1), "ROUTED cem, REFUSED cem stale-devices, RESEND cem");
    assert_int_equal(requests("bob", "cem"), 1);
    assert_int_equal(assign("cardio", "dev", HOURS(2)), WP_OK);
    assert_int_equal(requests("bob", "dev") + requests("cem", "dev"), 2); /* Cem may have it by now. */
    deliver("dev");
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "dev", false), WP_OK);
    assert_int_equal(requests("bob", NULL), 2);
    assert_int_equal(requests("ann", NULL) + requests("dev", NULL), 0);
    after(0);
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "dev", true), WP_OK);
    assert_string_equal(after(HOUR_MS), "ACKNOWLEDGED dev");

    Wp__RecallAsk ask = WP__RECALL_ASK__INIT;
    Wp__CommandRecall recall = WP__COMMAND_RECALL__INIT;
    uint64_t until = mailbox("dev")->lanes[WP__LANE__RECEIPT].tail;
    ask.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    ask.address = wp_lend_text("%cardio");
    ask.lane = WP__LANE__STAT;
    recall.user = wp_lend_text("ann");
    recall.message = &ask;
    assert_int_equal(apply(WP_COMMAND_RECALL, &recall.base), WP_OK);
    assert_string_equal(receipts_take("dev", &until), "RECALLED ann");
}

TEST(the_text_is_requested_for_a_cover_without_a_part_while_the_stat_is_open)
{
    cover_set("dev", "eva");
    cover_set("eva", "fay");
    send_to("dev", NAMES("fay"));
    assert_string_equal(after(DEADLINE_MS), "OVERDUE dev, WANTED eva, COVERED eva");
    assert_int_equal(requests("dev", "eva"), 1);
    assert_string_equal(after(DEADLINE_MS), "COVERED fay");
    deliver("fay");
    pass(1);
    assert_int_equal(fixture_enrol_now(&f, "fay", "tablet", ++keys)->error, WP_OK);
    phone_ready("fay");
    assert_string_equal(after(1), "WANTED fay");
    assert_int_equal(requests("fay", "fay"), 1); /* Her phone has it. */
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "dev", true), WP_OK);
    phone_replace("eva");
    assert_string_equal(after(1), "ACKNOWLEDGED dev");
    assert_int_equal(requests("dev", NULL), 2);
}

/* A device opens no part from a sender's device that it knows to be removed. */
TEST(the_text_is_requested_for_a_cover_whose_part_did_not_open)
{
    cover_set("dev", "eva");
    send_to("dev", NAMES("eva"));
    pass(DEADLINE_MS);
    deliver("eva");
    assert_int_equal(requests("dev", "eva"), 0);
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "eva", false), WP_OK);
    assert_int_equal(requests("dev", "eva"), 1);
}

TEST(a_device_reports_an_unopened_part_and_its_turn_goes_on)
{
    cover_set("dev", "eva");
    send_to("dev", NAMES("eva"));
    assert_int_equal(answer(WP_COMMAND_UNOPENED, "eva", false), WP_E_NOT_FOUND);
    assert_string_equal(after(DEADLINE_MS), "OVERDUE dev, COVERED eva");
    assert_int_equal(answer(WP_COMMAND_UNOPENED, "eva", false), WP_OK);
    assert_int_equal(requests("dev", "eva"), 1);
    deliver("eva");
    assert_int_equal(answer(WP_COMMAND_UNOPENED, "eva", false), WP_OK);
    assert_int_equal(requests("dev", "eva"), 1);
    assert_string_equal(after(1), "WANTED eva");
}

/* Gives the user's phone a subscription, unless it has one, and returns what it is to be woken for. */
static struct wp_push_backlog backlog_of(const char *user)
{
    struct wp_push_backlog backlog;
    APPLY(push_set, mailbox(user)->number, newest_phone(user)->number, "https://push.example/phone");
    restart();
    assert_true(wp_machine_push_backlog(
        f.machine, mailbox(user)->number, newest_phone(user)->number, f.time_ms, &backlog));
    return backlog;
}

/* The push service has taken a wake-up for all that is queued in the lane. */
static void wake(const char *user, Wp__Lane lane)
{
    uint64_t covers[WP_SEQUENCE_COUNT] = {0};
    Wp__CommandPushResult command = WP__COMMAND_PUSH_RESULT__INIT;
    covers[lane] = backlog_of(user).tail[lane];
    command.mailbox = mailbox(user)->number;
    command.device = newest_phone(user)->number;
    command.subscription_id = wp_machine_push(f.machine, command.mailbox, command.device)->subscription_id;
    command.outcome = WP__PUSH_STATE__PUSH_ON;
    command.covers = covers;
    command.n_covers = WP_SEQUENCE_COUNT;
    assert_int_equal(APPLY(push_result, &command), WP_OK);
}

TEST(a_request_for_the_text_wakes_the_sender_and_no_reader)
{
    cover_set("dev", "eva");
    cover_set("eva", "fay");
    send_to("dev", NAMES("eva"));
    pass(DEADLINE_MS);
    wake("ann", WP__LANE__RECEIPT);
    assert_int_equal(backlog_of("ann").first[WP__LANE__RECEIPT], 0);
    pass(DEADLINE_MS);
    assert_true(backlog_of("ann").resend);
    assert_int_equal(requests("dev", "fay"), 1);
    assert_int_equal(backlog_of("dev").first[WP__LANE__RECEIPT], 0);
}

TEST(off_duty_routine_messages_wait_for_one_wake_up)
{
    duty_set("dev", true);
    page.lane = WP__LANE__ROUTINE;
    send_to("dev", NULL);
    send_to("dev", NULL);
    assert_int_equal(backlog_of("dev").first[WP__LANE__ROUTINE], 0);
    for (page.lane = WP__LANE__URGENT; page.lane <= WP__LANE__STAT; page.lane++) {
        send_to("dev", NULL);
        assert_int_equal(backlog_of("dev").first[page.lane], 1);
    }
    duty_set("dev", false);
    assert_int_equal(backlog_of("dev").first[WP__LANE__ROUTINE], 1);
    wake("dev", WP__LANE__ROUTINE);
    assert_string_equal(after(0), "NOTIFIED dev, NOTIFIED dev");
    assert_int_equal(backlog_of("dev").first[WP__LANE__ROUTINE], 0);
}

TEST(off_duty_a_routine_message_to_a_role_wakes_its_holder_and_its_steps)
{
    duty_set("bob", true);
    duty_set("desk", true);
    page.lane = WP__LANE__ROUTINE;
    send_to("bob", NULL);
    send_to("%cardio", EVERYBODY);
    assert_int_equal(backlog_of("bob").first[WP__LANE__ROUTINE], 2);
    wake("bob", WP__LANE__ROUTINE);
    assert_string_equal(after(0), "ROUTED bob, NOTIFIED bob"); /* Only for the second. */
    send_to("%cardio", NULL);
    assert_string_equal(got("bob"), "notice");
    assert_int_equal(backlog_of("bob").first[WP__LANE__ROUTINE], 3);

    APPLY(lock, "bob", "phone", true);
    send_to("%cardio", EVERYBODY);
    pass(0);
    assert_string_equal(got("desk"), "desk/phone");
    assert_int_equal(backlog_of("desk").first[WP__LANE__ROUTINE], 1);
}

TEST(off_duty_a_reply_about_a_role_wakes_only_its_holder)
{
    duty_set("bob", true);
    duty_set("dev", true);
    page.lane = WP__LANE__ROUTINE;
    about_role = "renal";
    send_to("bob", NULL);
    about_role = "cardio";
    send_to("bob", NULL);
    send_to("dev", NULL);
    about_role = "";
    assert_int_equal(backlog_of("bob").first[WP__LANE__ROUTINE], 2);
    assert_int_equal(backlog_of("dev").first[WP__LANE__ROUTINE], 0);
}

TEST(off_duty_a_routine_page_that_reached_nobody_wakes_the_last_resort)
{
    duty_set("desk", true);
    struct message lost = {.recipient = "nobody", .sealing = WP__SEALING__GATEWAY, .body_size = 9};
    assert_int_equal(fixture_send(&f, &ann, &lost)->error, WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_int_equal(backlog_of("desk").first[WP__LANE__ROUTINE], 1);
}

TEST(large_teams_bring_few_requests)
{
    enum { MEMBERS = 12 };
    char names[MEMBERS][8];
    APPLY(team_add, "ward");
    for (uint32_t i = 0; i < MEMBERS; i++) {
        const char *name = names[i];
        snprintf(names[i], sizeof names[i], "m%02u", i);
        person_enrol(name, ++keys);
        assert_int_equal(APPLY(members_add, "ward", &name, 1), WP_OK);
    }
    cover_set("dev", "#ward");
    pass(1);
    send_to("dev", NULL);
    pass(DEADLINE_MS);
    assert_int_equal(requests("dev", NULL), 8);
    assert_int_equal(requests("ann", NULL), 8);
    assert_int_equal(requests("m00", NULL) + requests("dev", "m11"), 0);
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "m11", false), WP_OK);
    assert_int_equal(requests("dev", "m11"), 1);

    send_to("dev", NAMES("m00", "m01", "m02", "m03", "m04", "m05"));
    pass(DEADLINE_MS);
    deliver("m00");
    pass(DEADLINE_MS);
    uint32_t asked = requests("dev", "desk");
    for (uint32_t i = 0; i < MEMBERS; i++) {
        asked += requests(names[i], "desk");
    }
    assert_int_equal(asked, 3);
    assert_int_equal(requests("m00", "desk"), 1);
}

TEST(a_device_without_a_part_does_not_make_it_delivered)
{
    uint32_t older = newest_phone("bob")->number;
    assert_int_equal(fixture_enrol_now(&f, "bob", "tablet", ++keys)->error, WP_OK);
    assert_int_equal(
        APPLY(prekeys_put, "bob", "tablet", newest_phone("bob")->number, "\n\001p", 0, 0), WP_OK);
    for (page.lane = 0; page.lane < WP_LANE_COUNT; page.lane++) {
        send_to("%cardio", NAMES("bob"));
        assert_string_equal(got("bob"), "bob/tablet");
        fixture_acknowledge_one(
            &f, mailbox("bob")->number, older, page.lane, mailbox("bob")->lanes[page.lane].tail);
        assert_string_equal(after(1), "ROUTED bob");
        deliver("bob");
        assert_string_equal(after(1), "DELIVERED bob");
        assert_string_equal(got("bob"), "nothing");
    }
}

TEST(a_message_does_not_wait_for_a_locked_device_behind_a_notice)
{
    uint32_t older = newest_phone("bob")->number;
    assert_int_equal(fixture_enrol_now(&f, "bob", "tablet", ++keys)->error, WP_OK);
    page.lane = WP__LANE__ROUTINE;
    send_to("%cardio", NAMES("bob"));
    assert_int_equal(APPLY(lock, "bob", "tablet", true), WP_OK);
    assert_string_equal(after(1), "ROUTED bob");
    fixture_acknowledge_one(
        &f, mailbox("bob")->number, older, page.lane, mailbox("bob")->lanes[page.lane].tail);
    assert_non_null(strstr(after(1), "RESEND bob"));
}

TEST(a_former_holders_new_phone_has_only_a_notice)
{
    sealing = WP__SEALING__GATEWAY;
    send_to("%cardio", EVERYBODY);
    sealing = WP__SEALING__DEVICE;
    assign("cardio", "dev", HOURS(1));
    after(1);
    phone_replace("bob");
    assert_string_equal(after(1), "REFUSED bob stale-devices");
    deliver("bob");
    restart();
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, "bob", false), WP_OK);
    assert_string_equal(after(0), "ACKNOWLEDGED bob unreadable");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE_ROLE cardio, COVERED desk");
}

TEST(a_cover_reads_a_persons_stat_unless_the_phone_is_new)
{
    cover_set("dev", "eva");
    cover_set("eva", "%cardio");
    send_to("dev", EVERYBODY);
    assert_null(newest_envelope("dev", WP__LANE__STAT)->held);
    phone_replace("eva");
    assert_string_equal(after(DEADLINE_MS), "OVERDUE dev, WANTED eva, COVERED eva");
    assert_string_equal(got("eva"), "notice");
    assert_string_equal(after(DEADLINE_MS), "COVERED bob");
    assert_string_equal(got("bob"), "bob/phone");
    answer(WP_COMMAND_ACKNOWLEDGE, "eva", false);
    assert_string_equal(after(0), "ACKNOWLEDGED_COVER eva unreadable");
    assert_string_equal(after(DEADLINE_MS), "COVERED desk");
    assert_string_equal(got("desk"), "desk/phone");
    deliver("dev");
    answer(WP_COMMAND_ACKNOWLEDGE, "dev", true);
    assert_string_equal(after(0), "DELIVERED dev, ACKNOWLEDGED dev");
}

TEST(malformed_held_parts_refuse_nothing)
{
    assert_int_equal(send_raw("dev", NULL, wp_text_slice("\x7a\x03\x12\x7f\x01")), WP_OK);
    assert_int_equal(send_raw("%cardio", NULL, wp_text_slice("\x7a\x05\x12\x03\x0a\x01x")), WP_OK);
    assert_string_equal(got("bob"), "notice");
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
}

TEST(held_parts_end_with_closing_or_the_shards_bound)
{
    Wp__CommandClose close = WP__COMMAND_CLOSE__INIT;
    close.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    close.actor = close.reason = wp_lend_text("helpdesk");
    send_to("%cardio", EVERYBODY);
    assert_int_equal(apply(WP_COMMAND_CLOSE, &close.base), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
    assert_string_equal(after(0), "ROUTED bob, CLOSED_ROLE cardio");
    page = (struct message){.lane = WP__LANE__STAT, .body_size = 1U << 20};
    for (int i = 0; i < 130; i++) {
        send_to("dev", EVERYBODY);
        deliver("dev");
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 127);
    assert_non_null(wp_trace_newest(f.machine, page.id)->held);
    heard_until = mailbox("ann")->lanes[WP__LANE__RECEIPT].tail;
}

static void bob_is_rung_when_the_role_comes_back(void)
{
    after(1000);
    deliver("bob");
    after(1000);
    assign("cardio", "cem", HOURS(1));
    after(1000);
    assert_string_equal(got("bob"), "nothing");
    assign("cardio", "bob", HOURS(1));
    after(0);
    assert_string_equal(got("bob"), "bob/phone");
    deliver("bob");
    assign("cardio", "bob", HOURS(2));
    after(1000);
    assert_string_equal(got("bob"), "nothing");
}

TEST(a_role_that_comes_back_rings_its_holder_again)
{
    send_to("%cardio", EVERYBODY);
    bob_is_rung_when_the_role_comes_back();
}

TEST(a_covering_role_that_comes_back_rings_its_holder_again)
{
    role_apply(command_of("vacant", ACTION(ADD)), NULL, 0);
    role_apply(command_of("vacant", ACTION(STEPS)), ENTRIES(TO("%cardio", 60)));
    send_to("%vacant", EVERYBODY);
    after(0);
    assert_string_equal(got("bob"), "bob/phone");
    bob_is_rung_when_the_role_comes_back();
}

TEST(an_open_stat_passes_to_the_next_holder_who_is_told)
{
    after(8 * (uint64_t)HOUR_MS - 1000);
    send_to("%cardio", EVERYBODY);
    answer(WP_COMMAND_ACKNOWLEDGE, "bob", true);
    send_to("%cardio", EVERYBODY);
    after(999);
    assert_string_equal(got("cem"), "nothing");
    assert_string_equal(after(1), "ROUTED cem");
    assert_string_equal(got("cem"), "cem/phone");
    assert_int_equal(mailbox("cem")->lanes[WP__LANE__STAT].count, 1);
    const Wp__Envelope *told = newest_envelope("cem", WP__LANE__URGENT);
    assert_string_equal(property(told, "wp-notice"), "role");
    assert_int_equal(strtoull(property(told, "wp-notice-until"), NULL, 10), HOURS(48));
    assert_string_equal(property(newest_envelope("bob", WP__LANE__URGENT), "wp-notice"), "role");
    answer(WP_COMMAND_DECLINE, "cem", true); /* Bob is no longer waited for. */
    assert_string_equal(after(0), "DECLINED cem, OVERDUE_ROLE cardio, COVERED desk");
}

/* The user's phone fetches the one notice that may wait: "nothing", "ended", or the hour of the end. */
static const char *notice_read(const char *user)
{
    const Wp__Envelope *notice = newest_envelope(user, WP__LANE__URGENT);
    assert_int_equal(mailbox(user)->lanes[WP__LANE__ROUTINE].count, 0);
    if (!notice) {
        return "nothing";
    }
    page.lane = WP__LANE__URGENT;
    text[0] = '\0';
    if (strcmp(property(notice, "wp-notice"), "role-ended") == 0) {
        text_add("ended");
    } else {
        text_add("until %d",
            (int)((strtoull(property(notice, "wp-notice-until"), NULL, 10) - HOURS(0)) / HOUR_MS));
    }
    deliver(user);
    assert_int_equal(mailbox(user)->lanes[WP__LANE__URGENT].count, 0);
    return text;
}

static void shift_set(const char *user, uint64_t until_hours)
{
    assert_int_equal(shifts_set(HOURS(0), HOURS(9999), ENTRIES(SHIFT(user, 0, until_hours))), WP_OK);
}

TEST(a_newer_notice_about_a_role_replaces_the_one_that_waits)
{
    assign("cardio", "dev", HOURS(12));
    assign("cardio", "eva", HOURS(1));
    restart();
    assign("cardio", "dev", HOURS(2));
    assert_string_equal(notice_read("dev"), "until 12");
    assert_string_equal(notice_read("eva"), "ended");

    /* The notice about another role stays. */
    role_apply(command_of("lead", ACTION(ADD)), NULL, 0);
    assign("lead", "fay", HOURS(3));
    assign("cardio", "fay", HOURS(4));
    assert_int_equal(mailbox("fay")->lanes[WP__LANE__URGENT].count, 2);
}

TEST(a_holder_hears_of_each_new_end_but_not_of_the_expected_one)
{
    shift_set("dev", 8);
    assert_string_equal(notice_read("dev"), "until 8");
    shift_set("dev", 8);
    assert_string_equal(notice_read("dev"), "nothing");
    shift_set("dev", 12);
    assert_string_equal(notice_read("dev"), "until 12");
    shift_set("dev", 2);
    assert_string_equal(notice_read("dev"), "until 2");
    after(2 * (uint64_t)HOUR_MS);
    assert_string_equal(notice_read("dev"), "nothing");
}

TEST(a_correction_waits_as_long_as_the_notice_that_it_corrects_applies)
{
    shift_set("dev", 2000);
    assert_string_equal(notice_read("dev"), "until 2000");
    shift_set("dev", 3);
    shift_set("dev", 2);
    after(2 * (uint64_t)HOUR_MS);
    const struct wp_lane *rows = &mailbox("dev")->lanes[WP__LANE__URGENT];
    assert_int_equal(wp_lane_row(rows, 0)->expires_ms, HOURS(2000));
    assert_string_equal(notice_read("dev"), "ended");
}

TEST(a_distant_end_that_keeps_moving_is_announced_a_week_ahead)
{
    shift_set("dev", 200);
    assert_string_equal(notice_read("dev"), "until 200");
    shift_set("dev", 224);
    shift_set("dev", 248);
    after(31 * (uint64_t)HOUR_MS);
    assert_string_equal(notice_read("dev"), "nothing");
    after(HOUR_MS);
    assert_string_equal(notice_read("dev"), "until 248");
}

TEST(a_full_mailbox_takes_the_notice_about_a_role)
{
    page.lane = WP__LANE__ROUTINE;
    page.body_size = 60000;
    while (page.body_size > 0) {
        if (send_raw("dev", NULL, wp_text_slice(""))) {
            page.body_size /= 2;
        }
    }
    assert_int_equal(send_raw("dev", NULL, wp_text_slice("")), WP_E_MAILBOX_FULL);
    assign("cardio", "dev", HOURS(12));
    assign("cardio", "eva", HOURS(12));
    assert_int_equal(mailbox("dev")->lanes[WP__LANE__URGENT].count, 1);
    assert_string_equal(property(newest_envelope("dev", WP__LANE__URGENT), "wp-notice"), "role-ended");
}

TEST(a_sender_is_warned_of_a_holder_only_while_the_message_waits)
{
    Wp__Undelivered message = WP__UNDELIVERED__INIT;
    Wp__CommandUnreachable command = WP__COMMAND_UNREACHABLE__INIT;
    message.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    message.sender = wp_lend_text("ann");
    message.person = wp_lend_text("bob");
    command.messages = (Wp__Undelivered *[]){&message};
    command.n_messages = 1;
    page.lane = WP__LANE__URGENT;
    send_to("%cardio", EVERYBODY);
    assert_int_equal(apply(WP_COMMAND_UNREACHABLE, &command.base), WP_OK);
    assert_string_equal(after(0), "ROUTED bob, QUEUED bob unavailable");
    deliver("bob");
    assert_int_equal(apply(WP_COMMAND_UNREACHABLE, &command.base), WP_OK);
    assert_string_equal(after(0), "DELIVERED bob");
}

TEST(removing_a_role_moves_its_stat_on)
{
    STEPS(TO("dev", 600));
    send_to("%cardio", EVERYBODY);
    assert_int_equal(role_apply(command_of("cardio", ACTION(REMOVE)), NULL, 0), WP_OK);
    assert_string_equal(after(0), "ROUTED bob, OVERDUE_ROLE cardio, COVERED dev");
    assert_string_equal(property(newest_envelope("bob", WP__LANE__URGENT), "wp-notice"), "role-ended");
    assert_int_equal(fixture_rows(&f, WP_KEY_ROLE) + fixture_rows(&f, WP_KEY_HOLDING), 0);
}

TEST(only_eligible_people_take_a_role_and_only_its_holder_hands_it_over)
{
    uint64_t audited = fixture_rows(&f, WP_KEY_AUDIT);
    role_apply(command_of("cardio", ACTION(ELIGIBLE)), ENTRIES(TO("dev", 0), TO("eva", 0)));
    assert_int_equal(take("fay", "fay"), WP_E_DENIED);
    assert_int_equal(take("bob", "fay"), WP_E_DENIED);
    assert_int_equal(take("dev", "eva"), WP_E_DENIED);
    assert_int_equal(take("bob", "eva"), WP_OK);
    assert_int_equal(take("bob", "eva"), WP_OK); /* A repeat. */
    assert_string_equal(timeline(), "0 eva, 8 cem, 48 -");
    after(9 * (uint64_t)HOUR_MS);
    assert_int_equal(take("dev", "dev"), WP_OK);
    assert_string_equal(timeline(), "0 eva, 8 cem, 9 dev, 21 cem, 48 -");
    assert_int_equal(wp_machine_role(f.machine, "cardio")->role->n_overrides, 2);
    assert_int_equal(fixture_rows(&f, WP_KEY_AUDIT), audited + 2);
}

TEST(an_import_replaces_only_its_window_and_leaves_overrides)
{
    assign("cardio", "fay", HOURS(5));
    assert_int_equal(
        shifts_set(HOURS(4), HOURS(20), ENTRIES(SHIFT("eva", 10, 12), SHIFT("dev", 4, 16))), WP_OK);
    assert_string_equal(timeline(), "0 fay, 5 dev, 10 eva, 12 dev, 16 -, 20 cem, 48 -");
    assert_int_equal(
        shifts_set(HOURS(4), HOURS(20), ENTRIES(SHIFT("bob", 4, 6), SHIFT("dev", 6, 21))), WP_E_INVALID);
    Wp__CommandRole remove = command_of("cardio", ACTION(OVERRIDE_REMOVE));
    remove.id = 1;
    assert_int_equal(role_apply(remove, NULL, 0), WP_OK);
    assert_int_equal(role_apply(remove, NULL, 0), WP_E_NOT_FOUND);
    assert_string_equal(timeline(), "0 bob, 4 dev, 10 eva, 12 dev, 16 -, 20 cem, 48 -");

    static struct entry year[WP_ROLE_SHIFTS_MAX + 1];
    for (uint64_t i = 0; i <= WP_ROLE_SHIFTS_MAX; i++) {
        year[i] = (struct entry)SHIFT(i % 2 ? "bob" : "cem", 4 * i, 4 * i + 4);
    }
    assert_int_equal(shifts_set(HOURS(0), HOURS(99999), year, WP_ROLE_SHIFTS_MAX + 1), WP_E_FULL);
    assert_int_equal(shifts_set(HOURS(0), HOURS(99999), year, WP_ROLE_SHIFTS_MAX), WP_OK);
    assert_int_equal(
        wp_rota_gap_ms(wp_machine_role(f.machine, "cardio"), f.time_ms), year[WP_ROLE_SHIFTS_MAX].from_ms);
}

TEST(a_clock_that_is_ahead_deletes_no_shift_or_override)
{
    role_apply(command_of("cardio", ACTION(OVERRIDE_ADD)), ENTRIES(SHIFT("eva", 10, 12)));
    f.time_ms = HOURS(1000);
    assert_int_equal(assign("cardio", "dev", HOURS(1001)), WP_OK);
    assert_int_equal(shifts_set(HOURS(1001), HOURS(1002), ENTRIES(SHIFT("fay", 1001, 1002))), WP_OK);
    assert_string_equal(timeline(), "0 bob, 8 cem, 10 eva, 12 cem, 48 -, 1000 dev, 1001 fay, 1002 -");
}

TEST(a_full_role_drops_only_what_ended_first)
{
    for (uint64_t i = 0; i < WP_ROLE_OVERRIDES_MAX; i++) {
        assert_int_equal(assign("cardio", "dev", HOURS(WP_ROLE_OVERRIDES_MAX - i)), WP_OK);
    }
    static struct entry later[WP_ROLE_SHIFTS_MAX - 1];
    for (uint64_t i = 0; i < WP_ROLE_SHIFTS_MAX - 1; i++) {
        later[i] = (struct entry)SHIFT("fay", 2000 + i, 2001 + i);
    }
    assert_int_equal(assign("cardio", "eva", HOURS(1001)), WP_E_FULL);
    assert_int_equal(shifts_set(HOURS(2000), HOURS(9999), later, WP_ROLE_SHIFTS_MAX - 1), WP_E_FULL);
    f.time_ms = HOURS(1000);
    assert_int_equal(assign("cardio", "eva", HOURS(1001)), WP_OK);
    assert_int_equal(shifts_set(HOURS(2000), HOURS(9999), later, WP_ROLE_SHIFTS_MAX - 1), WP_OK);
    const Wp__RecordRole *role = wp_machine_role(f.machine, "cardio")->role;
    assert_int_equal(role->n_overrides, WP_ROLE_OVERRIDES_MAX);
    assert_int_equal(role->overrides[WP_ROLE_OVERRIDES_MAX - 2]->until_ms, HOURS(2));
    assert_string_equal(role->shifts[0]->address, "cem");
}

static int staff_signals_send(struct wp_machine *machine, void *asked)
{
    char *user = asked;
    assert_int_equal(wp_staff_changed(machine, mailbox("bob")), WP_OK);
    return wp_staff_ask(machine, "", &user, 1);
}

/* The signal for the first shard fills the outbox. */
TEST(staff_updates_and_questions_go_through_a_full_outbox)
{
    f.limits.outbox_bytes_max = 1;
    fixture_ring(&f, 4);
    uint32_t asked = fixture_shard_of(&f, "far");
    assert_int_not_equal(asked, FIXTURE_SHARD);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, staff_signals_send, wp_lend_text("far")), WP_OK);
    f.index++;
    for (uint32_t shard = 1; shard <= 4; shard++) {
        if (shard != FIXTURE_SHARD) {
            assert_int_equal(wp_outbox_peer(&f.machine->outbox, shard)->last, 1 + (shard == asked));
        }
    }
}

TEST(bad_steps_are_refused)
{
    assert_int_equal(
        STEPS(TO("a", 0), TO("b", 0), TO("c", 0), TO("d", 0), TO("e", 0), TO("f", 0)), WP_E_FULL);
    assert_int_equal(STEPS(TO("bob", 0), TO("bob", 0)), WP_E_INVALID);
    assert_int_equal(STEPS(TO("%cardio", 0)), WP_E_INVALID);
    assert_int_equal(STEPS(TO("bob", WP_ROLE_DELAY_MAX_S + 1)), WP_E_INVALID);
    assert_int_equal(assign("cardio", "#icu", HOURS(1)), WP_E_INVALID);
    assert_int_equal(role_apply(command_of("cardio", ACTION(ADD)), NULL, 0), WP_E_EXISTS);
}

TEST(a_leavers_shifts_are_gaps_also_when_the_name_is_reused)
{
    role_apply(command_of("cardio", ACTION(ELIGIBLE)), ENTRIES(TO("bob", 0)));
    send_to("%cardio", EVERYBODY);
    f.time_ms++;
    APPLY(deactivate, "bob");
    assert_string_equal(timeline(), "8 cem, 48 -");
    assert_string_equal(
        after(1), "ROUTED bob, REFUSED bob unknown-recipient, OVERDUE_ROLE cardio, COVERED desk");
    assert_string_equal(alarms(), "vacant cardio");
    APPLY(reuse, "bob");
    assert_int_equal(fixture_enrol_now(&f, "bob", "phone", ++keys)->error, WP_OK);
    assert_int_equal(take("bob", "bob"), WP_E_DENIED);
    assert_string_equal(timeline(), "8 cem, 48 -");
    APPLY(deactivate, "eva");
    assert_int_equal(assign("cardio", "eva", HOURS(1)), WP_OK);
    assert_string_equal(timeline(), "8 cem, 48 -");
}

TEST(alarms_come_before_a_gap_and_for_a_holder_without_a_device)
{
    assert_string_equal(alarms(), "");
    APPLY(lock, "bob", "phone", true);
    assert_string_equal(alarms(), "unreachable cardio");
    after(24 * (uint64_t)HOUR_MS);
    assert_string_equal(alarms(), "");
    after(1);
    assert_string_equal(alarms(), "gap cardio");
    after(24 * (uint64_t)HOUR_MS);
    assert_string_equal(alarms(), "vacant cardio");
    Wp__CommandRole set = command_of("cardio", ACTION(SET));
    set.fields = WP_ROLE_WARN;
    assert_int_equal(role_apply(set, NULL, 0), WP_OK);
    assert_string_equal(alarms(), "");
    assign("cardio", "typo", HOURS(99));
    assert_string_equal(alarms(), "unreachable cardio");
}

TEST(the_plan_names_the_next_shift_and_every_step)
{
    APPLY(team_add, "icu");
    APPLY(members_add, "icu", NAMES("dev", "eva"), 2);
    shifts_set(HOURS(16), HOURS(20), ENTRIES(SHIFT("fay", 16, 20)));
    STEPS(TO("#icu", 0), TO("eva", 0));
    cover_set("#icu", "%cardio");
    assert_string_equal(plan("%cardio", false), "bob, cem, next #icu, next eva, last desk");
    assert_string_equal(plan("#icu", true), "dev, eva, cover %cardio");
    assert_string_equal(plan("#icu", false), "next %cardio, last desk");
    assert_string_equal(plan("%cardio", true), "bob, cem, cover ");
    assert_string_equal(plan("eva", true), "eva, cover ");
}

TEST(the_directory_finds_a_role_with_its_holder)
{
    static struct wp_search_result result;
    static const struct {
        const char *asker, *query;
        uint32_t count;
    } cases[] = {{"ann", "cardiology call", 1}, {"ann", "%", 1}, {"ann", "@cardio", 0}, {"ann", "", 0},
        {"bob", "", 1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint64_t cursor = 0;
        wp_search_result_init(&result, 10);
        do {
            wp_machine_search(f.machine, cases[i].asker, cases[i].query, 3, &cursor, &result);
        } while (cursor);
        assert_int_equal(result.roles.count, cases[i].count);
    }
    assert_string_equal(result.roles.best[0]->holder, "bob");
    assert_int_equal(result.roles.best[0]->holder_until_ms, HOURS(8));
}
