/* Replacements, cancels and continuing alarms, on one shard in fake time. The simulator
 * covers several shards. */
#include "proto/alert_order.h"
#include "proto/report/figures.h"
#include "router/page/codec.h"
#include "router/report/scan.h"
#include "router/state/machine_inner.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define STAT WP__LANE__STAT
#define URGENT WP__LANE__URGENT
#define ROUTINE WP__LANE__ROUTINE
#define URGENT_MS UINT64_C(600000)
#define START_S UINT64_C(1772352060)

static const char *const people[] = {"bob", "cem", "dev", "eva", "desk"};
#define PEOPLE (sizeof people / sizeof people[0])

static const uint8_t key[WP_ALERT_SIZE] = {1};
static struct sender lab;
static uint64_t order, heard_until[PEOPLE + 2];
static uint8_t cancels;

struct page {
    const char *to;
    Wp__Lane lane;
    uint64_t order; /* 0: the next. */
    uint64_t time_s, seen_s;
    uint32_t lanes_raised, severity, condition;
    bool plain;    /* It is for an integration. */
    int refusal;   /* That it is to get. */
    bool no_parts; /* Only its recipient can read it. */
    bool has_no_key;
    const char *lacks_part; /* The part of this person is for another key. */
    bool announced;         /* Already, or never. */
    const char *member;     /* It is this member's copy of a team's page. */
    const struct page *repeats;
    uint8_t id[WP_UUID_SIZE];
};

static uint64_t order_next(void)
{
    return order = wp_alert_order_next(order, f.time_ms);
}

static int alert_apply(Wp__AlertAsk ask)
{
    Wp__CommandAlert command = WP__COMMAND_ALERT__INIT;
    ask.key = wp_lend_bytes(key, sizeof key);
    command.user = wp_lend_text("lab");
    command.alert = &ask;
    return apply(WP_COMMAND_ALERT, &command.base);
}

static void announce(struct page *page)
{
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    if (!page->order) {
        page->order = order_next();
    }
    ask.order = page->order;
    ask.time_s = page->time_s;
    ask.seen_s = page->seen_s;
    ask.stat = page->lane == STAT;
    assert_int_equal(alert_apply(ask), WP_OK);
    page->announced = true;
}

/* Announces and submits it as a gateway does, with a key part for everybody. */
static struct page sent(struct page page)
{
    char devices[PEOPLE][16];
    uint8_t packed[1024];
    Wp__KeyPart parts[PEOPLE], *list[PEOPLE];
    for (size_t i = 0; i < PEOPLE; i++) {
        wp__key_part__init(list[i] = &parts[i]);
        snprintf(devices[i], sizeof devices[i], "%s/phone", people[i]);
        parts[i].device = devices[i];
        parts[i].key_id = i + 1;
        if (page.lacks_part && strcmp(page.lacks_part, people[i]) == 0) {
            parts[i].key_id += PEOPLE;
        }
    }
    if (!page.announced) {
        announce(&page);
    }
    fixture_id(&f, f.time_ms, page.id);
    if (page.repeats) {
        memcpy(page.id, page.repeats->id, WP_UUID_SIZE);
    }
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    header.sender = wp_lend_text(lab.user);
    header.sender_device = wp_lend_text(lab.device);
    header.recipient = wp_lend_text(wp_address_parse(page.to).name);
    header.to_team = wp_address_parse(page.to).kind == WP_ADDRESS_TEAM;
    header.to_role = wp_address_parse(page.to).kind == WP_ADDRESS_ROLE;
    if (page.member) {
        header.team = header.recipient;
        header.recipient = wp_lend_text(page.member);
        header.to_team = false;
    }
    header.lane = page.lane;
    header.sealing = WP__SEALING__GATEWAY;
    header.alert = wp_lend_bytes(key, sizeof key);
    header.alert_order = page.order;
    header.alert_time_s = page.time_s;
    header.alert_seen_s = page.seen_s;
    header.alert_condition = 77 + page.condition;
    if (page.refusal == WP_E_NOT_TEXT) {
        header.refusal = page.refusal;
        page.no_parts = true;
    }
    if (page.has_no_key) {
        header.alert.len = 0;
    }
    header.alert_severity = page.severity;
    header.lanes_raised = page.lanes_raised;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = &header;
    envelope.key_parts = held.parts = list;
    envelope.n_key_parts = header.to_role ? 0 : PEOPLE;
    held.n_parts = PEOPLE;
    envelope.held = page.no_parts ? NULL : &held;
    if (page.plain) {
        header.sealing = WP__SEALING__PLAIN;
        envelope.n_key_parts = 0;
        envelope.held = NULL;
    }
    assert_int_equal(
        APPLY(submit_raw, &lab, wp_slice(packed, wp__envelope__pack(&envelope, packed))), page.refusal);
    return page;
}

#define SENT(address, ...) sent((struct page){.to = (address), .lane = __VA_ARGS__})

static bool cancel_with(uint64_t its_order, uint64_t time_s, bool resent)
{
    const uint8_t id[WP_UUID_SIZE] = {++cancels};
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    ask.cancel = wp_lend_bytes(id, sizeof id);
    ask.order = its_order;
    ask.time_s = time_s;
    ask.resent = resent;
    return alert_apply(ask) == WP_OK;
}

/* Whether a cancel on the pages' connection finds a page. */
static bool cancel(uint64_t time_s)
{
    return cancel_with(order_next(), time_s, false);
}

static int answer(uint8_t type, const char *user, const struct page *page)
{
    return page_answer(type, user, "lab", page->id, true);
}

static void acknowledge(const char *user, const struct page *page)
{
    assert_int_equal(answer(WP_COMMAND_ACKNOWLEDGE, user, page), WP_OK);
}

/* The phone stores the newest message of its lane. */
static void fetch(const char *user, Wp__Lane lane)
{
    fixture_acknowledge_one(&f, mailbox(user)->number, 1, lane, mailbox(user)->lanes[lane].tail);
}

static void open_on(const char *user, const struct page *page)
{
    fetch(user, page->lane);
    page_open(user, "lab", page->id);
}

static enum wp_page_state state_of(const struct page *page)
{
    const struct wp_trace *trace = wp_trace_newest(f.machine, page->id);
    while (trace->page.head.lane != page->lane) {
        trace = trace->same_id;
    }
    return trace->page.state;
}

static const char *heard(const char *user)
{
    return receipts_take(user, &heard_until[mailbox(user)->number]);
}

static const char *row_kind(const char *user, const struct wp_row *row)
{
    struct wp_buffer value = WP_BUFFER_INIT;
    struct wp_key stored;
    if (!row->receipt_state) {
        return "";
    }
    wp_key_mailbox(&stored, FIXTURE_SHARD, WP_KEY_BODY, row->body);
    assert_int_equal(wp_state_get(f.store, wp_key_slice(&stored), &value), WP_OK);
    char device[32];
    bool has_part = memmem(value.data, value.size, device, (size_t)sprintf(device, "%s/phone", user));
    wp_buffer_free(&value);
    return has_part ? "" : "(notice)";
}

/* Whose mailbox has the page, once for each row. */
static const char *holders(const struct page *page)
{
    static char text[128];
    size_t used = 0;
    text[0] = '\0';
    for (size_t i = 0; i < PEOPLE; i++) {
        const struct wp_lane *rows = &mailbox(people[i])->lanes[page->lane];
        for (uint32_t index = 0; index < rows->count; index++) {
            const struct wp_row *row = wp_lane_row(rows, index);
            if (memcmp(row->id, page->id, WP_UUID_SIZE) == 0) {
                used += (size_t)snprintf(text + used, sizeof text - used, "%s%s%s", used ? " " : "",
                    people[i], row_kind(people[i], row));
            }
        }
    }
    return text;
}

/* What a gateway learns before it submits the next page. */
static struct {
    bool open_stat, stands, late;
    uint32_t rank;
    char readers[128];
} previous;

static void previous_ask(uint64_t seen_s)
{
    struct wp_previous of_key, of_page;
    Wp__AlertAsk alert = WP__ALERT_ASK__INIT;
    Wp__PreviousAsk ask = WP__PREVIOUS_ASK__INIT;
    alert.key = wp_lend_bytes(key, sizeof key);
    alert.order = order_next();
    alert.seen_s = seen_s;
    ask.alert = &alert;
    assert_int_equal(wp_machine_previous(f.machine, "lab", &ask, f.time_ms, &of_key), WP_OK);
    memset(&previous, 0, sizeof previous);
    previous.open_stat = of_key.answer.open_stat;
    previous.late = of_key.answer.late;
    previous.rank = of_key.answer.rank;
    ask.alert = NULL;
    for (size_t i = 0; i < of_key.answer.n_pages; i++) {
        ask.page = of_key.pages[i];
        assert_int_equal(wp_machine_previous(f.machine, "bob", &ask, f.time_ms, &of_page), WP_E_INVALID);
        assert_int_equal(wp_machine_previous(f.machine, "lab", &ask, f.time_ms, &of_page), WP_OK);
        previous.open_stat = previous.open_stat || of_page.answer.open_stat;
        previous.stands = previous.stands || (i == 0 && of_page.answer.stands);
        for (size_t k = 0; i == 0 && k < of_page.answer.n_readers; k++) {
            sprintf(previous.readers + strlen(previous.readers), "%s%s", k ? " " : "", of_page.readers[k]);
        }
    }
}

/* Cem covers for Bob, and Desk is the last resort. */
static void ward_start(void)
{
    memset(heard_until, 0, sizeof heard_until);
    order = 7;
    f.limits.stat_per_minute_max = 0;
    f.limits.urgent_deadline_s = URGENT_MS / 1000;
    paging_start();
    for (size_t i = 0; i < PEOPLE; i++) {
        person_enrol(people[i], (uint8_t)(i + 1));
    }
    assert_int_equal(APPLY(user_add, "lab"), WP_OK);
    cover_set("bob", "cem");
    lab = (struct sender){.user = "lab", .device = "engine", .epoch = 1};
    f.time_ms++;
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    ward_start();
    return 0;
}

/* For stored data: a page of level 3 has neither its key nor its readers. */
static int set_up_at_level_3(void **state)
{
    (void)state;
    fixture_init_old_level(&f, 3);
    ward_start();
    return 0;
}

/* Only a page from below level 7 takes forwards, texts and answers that are no acts. */
static int set_up_at_level_6(void **state)
{
    (void)state;
    fixture_init_old_level(&f, 6);
    ward_start();
    return 0;
}

TEST_FIXTURE(set_up, paging_tear_down);

static struct page overdue_sent(void)
{
    struct page page = SENT("bob", STAT);
    pass(DEADLINE_MS);
    assert_string_equal(holders(&page), "bob cem");
    return page;
}

TEST(a_stat_takes_over_with_the_alarm_on_and_in_its_place)
{
    struct page first = overdue_sent();
    pass(DEADLINE_MS / 2);
    struct page second = SENT("bob", STAT);
    assert_int_equal(state_of(&first), WP_PAGE_RECALLED);
    assert_int_equal(overdue_count(), 1); /* In the same entry. */
    assert_string_equal(holders(&first), "");
    assert_string_equal(holders(&second), "bob cem");
    assert_string_equal(heard("cem"), "REPLACED lab");
    pass(DEADLINE_MS / 2 - 1);
    assert_string_equal(holders(&second), "bob cem");
    pass(1);
    assert_string_equal(holders(&second), "bob cem desk");
}

static int forward(const char *user, const struct page *page, const char *person, bool undone)
{
    Wp__ForwardAsk ask = WP__FORWARD_ASK__INIT;
    Wp__CommandForward command = WP__COMMAND_FORWARD__INIT;
    ask.id = wp_lend_bytes(page->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text("lab");
    ask.person = wp_lend_text(person);
    ask.undone = undone;
    command.user = wp_lend_text(user);
    command.message = &ask;
    return apply(WP_COMMAND_FORWARD, &command.base);
}

TEST_WITH(a_correction_follows_a_forward, set_up_at_level_6, paging_tear_down)
{
    struct page first = SENT("bob", STAT);
    assert_int_equal(forward("dev", &first, "eva", false), WP_E_NOT_FOUND);
    assert_int_equal(forward("bob", &first, "dev", false), WP_OK);
    assert_int_equal(forward("bob", &first, "dev", false), WP_OK);
    assert_int_equal(forward("dev", &first, "eva", false), WP_OK);
    acknowledge("bob", &first);
    pass(0);
    assert_string_equal(holders(&first), "bob");
    assert_string_equal(heard("dev"), "ACKNOWLEDGED bob");
    previous_ask(0);
    assert_string_equal(previous.readers, "eva dev bob");
    struct page second = SENT("bob", URGENT);
    assert_string_equal(heard("dev"), "REPLACED lab");
    assert_string_equal(holders(&second), "bob dev eva");
    assert_true(cancel(0));
    assert_string_equal(heard("dev"), "CANCELLED lab");
}

TEST_WITH(a_forward_outlasts_the_recall_of_another, set_up_at_level_6, paging_tear_down)
{
    struct page first = overdue_sent();
    assert_int_equal(forward("bob", &first, "dev", false), WP_OK);
    assert_int_equal(forward("cem", &first, "dev", false), WP_OK);
    assert_int_equal(forward("cem", &first, "dev", true), WP_OK);
    assert_int_equal(forward("dev", &first, "eva", false), WP_OK);
    struct page second = SENT("bob", STAT);
    assert_string_equal(holders(&second), "bob cem dev eva");
}

TEST_WITH(a_forward_that_crosses_the_correction_brings_it, set_up_at_level_6, paging_tear_down)
{
    struct page first = SENT("bob", ROUTINE), second = SENT("bob", ROUTINE);
    assert_int_equal(forward("bob", &first, "dev", false), WP_OK);
    assert_string_equal(heard("dev"), "REPLACED lab");
    assert_string_equal(holders(&second), "bob dev");
}

TEST_WITH(no_correction_follows_a_forward_that_was_taken_back, set_up_at_level_6, paging_tear_down)
{
    struct page first = SENT("bob", STAT);
    assert_int_equal(forward("bob", &first, "dev", false), WP_OK);
    assert_int_equal(forward("dev", &first, "eva", false), WP_OK);
    assert_int_equal(forward("bob", &first, "dev", true), WP_OK);
    assert_int_equal(forward("dev", &first, "desk", false), WP_E_NOT_FOUND);
    assert_int_equal(forward("dev", &first, "eva", true), WP_OK);
    assert_int_equal(forward("bob", &first, "nobody", false), WP_OK);
    struct page second = SENT("bob", STAT);
    assert_string_equal(holders(&second), "bob");
    assert_string_equal(heard("dev"), "");
}

TEST(the_alarm_stays_on_without_a_deadline)
{
    f.limits.stat_deadline_s = 0;
    assert_int_equal(APPLY(limits, 1, &f.limits), WP_OK);
    struct page first = SENT("bob", STAT);
    assert_int_equal(answer(WP_COMMAND_DECLINE, "bob", &first), WP_OK);
    pass(0);
    assert_int_equal(overdue_count(), 1);
    struct page second = SENT("bob", STAT);
    assert_true(state_of(&first) == WP_PAGE_RECALLED && overdue_count() == 1);
    assert_string_equal(holders(&second), "bob cem");
}

TEST(a_lower_lane_leaves_the_stat_open_and_reaches_its_later_covers)
{
    struct page first = overdue_sent(), second = SENT("bob", URGENT);
    assert_int_equal(overdue_count(), 1);
    assert_string_equal(holders(&second), "bob cem");
    struct page third = SENT("bob", ROUTINE);
    pass(DEADLINE_MS);
    assert_string_equal(holders(&first), "bob cem desk");
    assert_string_equal(holders(&second), "");
    assert_string_equal(holders(&third), "bob cem desk");
    previous_ask(0);
    assert_true(previous.open_stat);

    struct page fourth = SENT("bob", STAT);
    assert_true(state_of(&first) == WP_PAGE_RECALLED && overdue_count() == 1);
    assert_string_equal(holders(&fourth), "bob cem desk");
}

TEST(a_cancel_ends_the_stat_that_a_lower_lane_left_open)
{
    struct page first = overdue_sent(), second = SENT("bob", URGENT);
    pass(0);
    assert_true(cancel(0));
    assert_true(state_of(&first) == WP_PAGE_RECALLED && state_of(&second) == WP_PAGE_RECALLED);
    struct page next = SENT("dev", STAT);
    assert_string_equal(holders(&next), "dev");
}

TEST(a_cancel_that_is_overtaken_ends_only_the_stat_before_it)
{
    struct page first = SENT("bob", STAT);
    uint64_t between = order_next();
    struct page second = SENT("bob", URGENT);
    assert_true(cancel_with(between, 0, false));
    assert_true(state_of(&first) == WP_PAGE_RECALLED && state_of(&second) == WP_PAGE_ROUTING);
}

TEST(a_stat_that_is_overtaken_by_its_correction_stays_open)
{
    struct page first = {.to = "bob", .lane = STAT};
    announce(&first);
    previous_ask(0);
    assert_true(previous.open_stat);
    struct page second = SENT("dev", URGENT);
    first = sent(first);
    assert_int_equal(state_of(&first), WP_PAGE_WAITING);
    assert_string_equal(holders(&second), "bob dev");
    assert_true(cancel(0) && state_of(&first) == WP_PAGE_RECALLED);
}

TEST(another_address_does_not_leave_the_readers_behind)
{
    overdue_sent();
    previous_ask(0);
    assert_string_equal(previous.readers, "cem bob");
    struct page second = SENT("dev", STAT);
    assert_string_equal(holders(&second), "bob cem dev desk");
    struct page third = SENT("eva", STAT, .no_parts = true);
    assert_string_equal(holders(&third), "bob(notice) cem(notice) dev(notice) eva desk(notice)");
    assert_int_equal(overdue_count(), 1);
    struct page fourth = SENT("eva", STAT);
    acknowledge("bob", &fourth);
    assert_int_equal(overdue_count(), 0);
}

TEST(whoever_acted_on_the_old_value_gets_the_correction)
{
    struct page first = overdue_sent();
    acknowledge("cem", &first);
    pass(UINT64_C(3) * DAY_MS);
    previous_ask(0);
    assert_false(previous.open_stat);
    struct page second = SENT("bob", URGENT);
    assert_string_equal(holders(&second), "bob cem");
    assert_string_equal(heard("cem"), "ACKNOWLEDGED_COVER cem, REPLACED lab");
    open_on("bob", &second);
    open_on("cem", &second);
    pass(DAY_MS - 1);
    struct page third = SENT("bob", STAT);
    assert_string_equal(holders(&third), "bob cem");
    assert_int_equal(overdue_count(), 0); /* After an answer, it has its own deadline. */
    acknowledge("bob", &third);
    pass(1); /* A key that is used for days does not ring for everybody who ever had it. */
    struct page fourth = SENT("bob", STAT);
    assert_string_equal(holders(&fourth), "bob");
}

TEST(a_former_member_gets_it_and_a_leaver_does_not)
{
    static const char *const members[] = {"bob", "dev", "eva"};
    assert_int_equal(APPLY(team_add, "icu"), WP_OK);
    assert_int_equal(APPLY(team_open, "icu", true), WP_OK);
    assert_int_equal(APPLY(members_add, "icu", members, 3), WP_OK);
    SENT("#icu", URGENT);
    assert_int_equal(APPLY(members_remove, "icu", members + 1, 2), WP_OK);
    assert_int_equal(APPLY(deactivate, "eva"), WP_OK);
    struct page second = SENT("#icu", URGENT);
    assert_string_equal(holders(&second), "bob dev");
}

TEST(a_former_holder_gets_it)
{
    cardio_apply(WP__COMMAND_ROLE__ACTION__ADD, NULL);
    cardio_apply(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "dev");
    struct page first = SENT("%cardio", STAT);
    acknowledge("dev", &first);
    cardio_apply(WP__COMMAND_ROLE__ACTION__OVERRIDE_ADD, "eva");
    struct page second = SENT("%cardio", URGENT);
    assert_string_equal(holders(&second), "dev eva");
}

TEST(a_refused_correction_reaches_the_readers)
{
    struct page first = overdue_sent();
    struct page second = SENT("nobody", URGENT, .refusal = WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    assert_string_equal(holders(&second), "bob cem desk");
    assert_true(state_of(&first) == WP_PAGE_ESCALATING && overdue_count() == 1);
    struct page third = SENT("nobody", STAT, .refusal = WP_E_UNKNOWN_RECIPIENT);
    assert_string_equal(holders(&third), "bob cem desk");
    assert_true(state_of(&first) == WP_PAGE_RECALLED && overdue_count() == 1);
}

/* The only member of #annex has no phone, so the last resort gets its pages. */
TEST(a_teams_page_whose_copies_are_all_refused_has_its_key)
{
    assert_int_equal(APPLY(user_add, "porter"), WP_OK);
    assert_int_equal(APPLY(team_add, "annex"), WP_OK);
    assert_int_equal(APPLY(members_add, "annex", NAMES("porter"), 1), WP_OK);
    struct page first = SENT("#annex", URGENT, .member = "porter");
    pass(URGENT_MS);
    assert_string_equal(holders(&first), "desk");
    struct page second = SENT("dev", URGENT);
    assert_int_equal(state_of(&first), WP_PAGE_RECALLED);
    assert_string_equal(holders(&second), "dev desk");

    struct page third = SENT("#annex", URGENT, .member = "porter");
    assert_string_equal(holders(&third), "dev desk");
    assert_true(cancel(0) && state_of(&third) == WP_PAGE_RECALLED);
}

TEST(a_page_without_text_takes_over_only_from_another)
{
    struct page first = SENT("bob", STAT), second = SENT("bob", STAT, .refusal = WP_E_NOT_TEXT);
    assert_int_equal(state_of(&first), WP_PAGE_WAITING);
    struct page third = SENT("nobody", STAT, .refusal = WP_E_UNKNOWN_RECIPIENT, .no_parts = true);
    assert_int_equal(state_of(&second), WP_PAGE_RECALLED);
    pass(DEADLINE_MS);
    assert_string_equal(holders(&first), "bob cem");
    struct page fourth = SENT("bob", STAT);
    assert_true(state_of(&first) == WP_PAGE_RECALLED && state_of(&third) == WP_PAGE_RECALLED);
    SENT("bob", STAT, .refusal = WP_E_NOT_TEXT);
    assert_true(cancel(0) && state_of(&fourth) == WP_PAGE_RECALLED && overdue_count() == 0);
}

TEST(a_page_without_text_leaves_an_urgent_one_queued)
{
    struct page first = SENT("bob", URGENT);
    SENT("bob", URGENT, .refusal = WP_E_NOT_TEXT);
    pass(URGENT_MS);
    assert_string_equal(holders(&first), "bob desk");
}

TEST(a_page_for_an_integration_takes_over_only_from_another)
{
    fixture_user(&f, "display", 1);
    fixture_attach_now(&f, "display", "d1");
    struct page first = overdue_sent(), second = SENT("display", STAT, .plain = true);
    struct page third = SENT("display", STAT, .plain = true);
    assert_int_equal(state_of(&second), WP_PAGE_RECALLED);
    fixture_acknowledge_one(&f, mailbox("display")->number, 1, STAT, 2);
    pass(0);
    assert_int_equal(state_of(&third), WP_PAGE_SETTLED);
    assert_true(state_of(&first) == WP_PAGE_ESCALATING && overdue_count() == 1);
    assert_true(cancel(0) && overdue_count() == 0);
}

TEST(an_update_inherits_the_wait_of_an_urgent_page)
{
    static const Wp__Lane lanes[] = {URGENT, ROUTINE, ROUTINE};
    struct page page = SENT("bob", URGENT);
    for (size_t i = 0; i < 3; i++) {
        pass(URGENT_MS / 4);
        page = SENT("bob", lanes[i]);
    }
    pass(URGENT_MS / 4 - 1);
    assert_string_equal(holders(&page), "bob");
    pass(1);
    assert_string_equal(holders(&page), "bob desk");
}

TEST(no_wait_passes_from_a_delivered_page_or_to_a_stat)
{
    SENT("bob", URGENT);
    fixture_acknowledge_one(&f, mailbox("bob")->number, 1, URGENT, 1);
    struct page page = SENT("bob", ROUTINE);
    pass(URGENT_MS);
    assert_string_equal(holders(&page), "bob");
    SENT("bob", URGENT);
    pass(URGENT_MS - 1);
    page = SENT("bob", STAT);
    pass(DEADLINE_MS - 1);
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
}

TEST(a_condition_that_begins_again_has_no_earlier_readers)
{
    struct page first = SENT("dev", STAT, .time_s = START_S);
    acknowledge("dev", &first);
    struct page update = SENT("eva", STAT, .seen_s = START_S + 10);
    assert_string_equal(holders(&update), "dev eva");
    pass(0);
    struct page again = SENT("bob", STAT, .time_s = START_S + 20);
    assert_string_equal(holders(&again), "bob");
    assert_int_not_equal(answer(WP_COMMAND_ACKNOWLEDGE, "dev", &again), WP_OK);
    update = SENT("eva", STAT, .seen_s = START_S + 30);
    assert_string_equal(holders(&update), "bob eva");
}

TEST(another_condition_replaces_nothing)
{
    struct page first = SENT("dev", STAT);
    SENT("dev", URGENT);
    struct page other = SENT("bob", URGENT, .condition = 1);
    assert_string_equal(holders(&other), "bob");
    assert_true(cancel(0) && state_of(&other) == WP_PAGE_RECALLED);
    assert_int_equal(state_of(&first), WP_PAGE_WAITING);
}

TEST(a_readers_copy_is_no_delivery_to_the_recipient)
{
    SENT("dev", URGENT);
    struct page second = SENT("bob", URGENT);
    fixture_acknowledge_one(&f, mailbox("dev")->number, 1, URGENT, 2);
    assert_non_null(wp_trace_step(wp_trace_newest(f.machine, second.id), WP_STEP_COVER_DELIVERED, "dev"));
    assert_int_equal(state_of(&second), WP_PAGE_ROUTING);
}

/* Cem acknowledges Bob's STAT. Its correction is opened by Bob, but not by her. */
static struct page correction_misses_the_cover(void)
{
    struct page stat = SENT("bob", STAT);
    pass(DEADLINE_MS);
    acknowledge("cem", &stat);
    struct page correction = SENT("bob", URGENT);
    open_on("bob", &correction);
    return correction;
}

TEST(a_correction_waits_for_whoever_acknowledged)
{
    struct page correction = correction_misses_the_cover();
    pass(URGENT_MS - 1);
    assert_string_equal(holders(&correction), "cem");
    pass(1);
    assert_string_equal(holders(&correction), "cem desk");
    assert_non_null(wp_trace_step(wp_trace_newest(f.machine, correction.id), WP_STEP_DELAYED, "cem"));
    open_on("desk", &correction);
    assert_int_equal(state_of(&correction), WP_PAGE_ROUTED);
}

/* The owners whom the desk is told to call when the page's deadline has passed. */
static const char *desk_calls(const struct page *page)
{
    static char names[64];
    pass(URGENT_MS);
    names[0] = '\0';
    const struct wp_lane *rows = &mailbox("desk")->lanes[page->lane];
    for (uint32_t index = 0; index < rows->count; index++) {
        struct wp_buffer value = WP_BUFFER_INIT;
        struct wp_key stored;
        const struct wp_row *row = wp_lane_row(rows, index);
        wp_key_mailbox(&stored, FIXTURE_SHARD, WP_KEY_BODY, row->body);
        if (!row->body) {
            wp_key_position(&stored, FIXTURE_SHARD, WP_KEY_MESSAGE, mailbox("desk")->number,
                (uint8_t)page->lane, row->sequence);
        }
        assert_int_equal(wp_state_get(f.store, wp_key_slice(&stored), &value), WP_OK);
        for (size_t i = 0; i < PEOPLE; i++) {
            char words[64];
            size_t size = (size_t)sprintf(words, "a page that %s has seen", people[i]);
            if (memmem(value.data, value.size, words, size)) {
                sprintf(names + strlen(names), "@%s", people[i]);
            }
        }
        wp_buffer_free(&value);
    }
    open_on("desk", page);
    return names;
}

/* The same, if Bob has opened it by then. */
static const char *missed_by(const struct page *page)
{
    open_on("bob", page);
    return desk_calls(page);
}

static const char *correction_misses(void)
{
    struct page correction = SENT("bob", URGENT);
    return missed_by(&correction);
}

static void cover_acknowledges(void)
{
    struct page stat = SENT("bob", STAT);
    pass(DEADLINE_MS);
    acknowledge("cem", &stat);
}

TEST(each_correction_is_followed_to_the_owner_for_a_day)
{
    cover_acknowledges();
    pass(UINT64_C(3) * DAY_MS);
    assert_string_equal(correction_misses(), "@cem");
    assert_string_equal(correction_misses(), "@cem");
    struct page taken = SENT("bob", URGENT);
    open_on("cem", &taken);
    assert_string_equal(missed_by(&taken), "");
    restart();
    assert_string_equal(correction_misses(), "@cem");
    pass(DAY_MS - URGENT_MS); /* Her opening has begun the day anew. */
    assert_string_equal(correction_misses(), "");
}

TEST(an_owner_is_named_although_it_has_reached_nobody)
{
    cover_acknowledges();
    struct page correction = SENT("bob", URGENT);
    assert_string_equal(desk_calls(&correction), "@cem");
}

TEST(a_missed_correction_is_not_merged_into_a_flood)
{
    cover_acknowledges();
    for (uint32_t i = 0; i < 20; i++) {
        SENT("eva", URGENT, .has_no_key = true, .announced = true);
    }
    pass(1);
    assert_string_equal(correction_misses(), "@cem");
}

TEST(a_readers_notice_does_not_stand_for_a_holders_text)
{
    cardio_apply(WP__COMMAND_ROLE__ACTION__ADD, NULL);
    SENT("bob", URGENT);
    Wp__RoleEntry step = WP__ROLE_ENTRY__INIT, *steps = &step;
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    step.address = wp_lend_text("bob");
    command.role = wp_lend_text("cardio");
    command.action = WP__COMMAND_ROLE__ACTION__STEPS;
    command.entries = &steps;
    command.n_entries = 1;
    assert_int_equal(apply(WP_COMMAND_ROLE, &command.base), WP_OK);
    struct page correction = SENT("%cardio", URGENT, .lacks_part = "bob");
    pass(0);
    fetch("bob", URGENT);
    assert_int_equal(state_of(&correction), WP_PAGE_ROUTING);
}

TEST(a_page_in_another_lane_keeps_the_owner)
{
    cover_acknowledges();
    struct page stat = SENT("bob", STAT);
    acknowledge("bob", &stat);
    struct page routine = SENT("bob", ROUTINE);
    fetch("bob", ROUTINE);
    assert_int_equal(state_of(&routine), WP_PAGE_ROUTED);
    restart();
    assert_string_equal(correction_misses(), "@cem");
}

TEST(everybody_who_acknowledged_is_named)
{
    SENT("dev", STAT);
    SENT("eva", STAT);
    struct page stat = SENT("bob", STAT);
    acknowledge("bob", &stat);
    acknowledge("dev", &stat);
    struct page correction = SENT("bob", URGENT);
    acknowledge("eva", &stat); /* Her phone has not heard that it was replaced. */
    assert_string_equal(missed_by(&correction), "@eva@dev");
}

TEST(a_notice_without_the_text_does_not_reach_an_owner)
{
    cover_acknowledges();
    struct page correction = SENT("bob", URGENT, .no_parts = true);
    fetch("cem", URGENT);
    assert_string_equal(missed_by(&correction), "@cem");
}

/* The new phone has the lost one's name, but not its key. It stores what the urgent lane holds. */
static void new_phone_fetches(const char *user)
{
    pass(1);
    APPLY(grant_replace, user, 40, "phone");
    assert_int_equal(APPLY(enrol, user, "phone", 40, 40, f.time_ms), WP_OK);
    phone_ready(user);
    fixture_acknowledge_one(
        &f, mailbox(user)->number, newest_phone(user)->number, URGENT, mailbox(user)->lanes[URGENT].tail);
}

TEST(a_key_part_for_a_lost_phone_does_not_reach_an_owner)
{
    cover_acknowledges();
    struct page correction = SENT("bob", URGENT);
    new_phone_fetches("cem");
    assert_string_equal(missed_by(&correction), "@cem");
}

TEST(a_correction_ends_when_whoever_acknowledged_has_opened_it)
{
    struct page correction = correction_misses_the_cover();
    fetch("cem", URGENT);
    assert_true(wp_page_open(state_of(&correction)));
    open_on("cem", &correction);
    assert_int_equal(state_of(&correction), WP_PAGE_ROUTED);
}

TEST(an_update_of_a_correction_waits_in_its_place)
{
    correction_misses_the_cover();
    pass(URGENT_MS / 2);
    struct page update = SENT("bob", ROUTINE);
    fetch("bob", ROUTINE);
    pass(URGENT_MS / 2);
    assert_string_equal(holders(&update), "cem desk");
}

TEST(a_fallback_that_had_the_earlier_text_is_told_that_it_reached_nobody)
{
    SENT("desk", URGENT);
    struct page correction = SENT("bob", URGENT);
    fetch("desk", URGENT);
    pass(URGENT_MS);
    assert_string_equal(holders(&correction), "bob desk");
    open_on("desk", &correction);
    assert_int_equal(state_of(&correction), WP_PAGE_ROUTED);
}

TEST(a_raised_lane_is_not_refused_for_the_stat_limit)
{
    f.limits.stat_per_minute_max = 1;
    assert_int_equal(APPLY(limits, 1, &f.limits), WP_OK);
    SENT("bob", STAT);
    SENT("bob", STAT, .refusal = WP_E_RATE);
    SENT("bob", STAT, .lanes_raised = 1, .severity = 3);
    previous_ask(0);
    assert_int_equal(previous.rank, wp_alert_rank(URGENT, 3));
}

TEST(the_text_is_kept_for_a_minute_after_an_answer)
{
    struct page page = SENT("bob", STAT);
    acknowledge("bob", &page);
    pass(MINUTE_MS - 1);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 1);
    pass(1);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
}

TEST(the_text_outlasts_a_step_forward)
{
    struct page page = SENT("bob", STAT);
    acknowledge("bob", &page);
    time_step(HOUR_MS);
    pass(MINUTE_MS - 1);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 1);
    pass(1);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
}

TEST(a_correction_that_ends_the_minute_deletes_the_text)
{
    struct page page = SENT("bob", STAT);
    acknowledge("bob", &page);
    f.time_ms += MINUTE_MS;
    time_step(HOUR_MS);
    assert_int_equal(fixture_rows(&f, WP_KEY_HELD), 0);
}

TEST(a_page_stands_while_it_is_answered_or_under_way)
{
    SENT("bob", STAT);
    pass(DAY_MS - 1);
    previous_ask(0);
    assert_true(previous.stands);
    pass(1);
    previous_ask(0);
    assert_false(previous.stands);
    struct page page = SENT("bob", STAT);
    acknowledge("bob", &page);
    pass(UINT64_C(5) * DAY_MS);
    previous_ask(0);
    assert_true(previous.stands && !previous.open_stat);
    assert_true(cancel(0));
    previous_ask(0);
    assert_false(previous.stands);
    SENT("nobody", STAT, .refusal = WP_E_UNKNOWN_RECIPIENT);
    previous_ask(0);
    assert_false(previous.stands);
}

TEST(an_end_in_the_second_of_a_start_is_doubted_if_another_alarm_lacks_one)
{
    SENT("bob", STAT, .time_s = START_S);
    assert_true(cancel(START_S));
    SENT("bob", STAT, .time_s = START_S + 10);
    struct page page = SENT("bob", STAT, .time_s = START_S + 20);
    pass(0);
    assert_false(cancel(START_S + 20));
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
    assert_true(cancel(START_S + 20));
}

static bool cancel_seen(uint64_t seen_s, bool resent)
{
    const uint8_t id[WP_UUID_SIZE] = {++cancels};
    Wp__AlertAsk ask = WP__ALERT_ASK__INIT;
    ask.cancel = wp_lend_bytes(id, sizeof id);
    ask.order = order_next();
    ask.time_s = ask.seen_s = seen_s;
    ask.resent = resent;
    return alert_apply(ask) == WP_OK;
}

TEST(an_end_with_its_last_observation_is_doubted_only_for_a_day_after_another)
{
    SENT("bob", STAT, .time_s = START_S);
    assert_true(cancel_seen(START_S - 5, false));
    SENT("bob", STAT, .time_s = START_S + 10);
    assert_false(cancel_seen(START_S + 9, false));
    assert_true(cancel_seen(START_S + 10, true));
    pass(UINT64_C(25) * HOUR_MS);
    SENT("bob", STAT, .time_s = START_S + 90000);
    assert_true(cancel_seen(START_S + 89995, false));
}

TEST(a_follow_up_dates_an_alarm_whose_start_did_not_page)
{
    struct page page = SENT("bob", STAT, .seen_s = START_S + 30);
    pass(0);
    assert_false(cancel(START_S + 10));
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
    assert_true(cancel(START_S + 31));

    /* Some devices date an end with the time of the start. */
    SENT("bob", STAT, .time_s = START_S + 40);
    SENT("bob", STAT, .seen_s = START_S + 50);
    assert_true(cancel(START_S + 40));
}

TEST(a_late_follow_up_replaces_nothing)
{
    struct page page = SENT("bob", STAT, .time_s = START_S);
    previous_ask(START_S - 5);
    assert_true(previous.late);
    struct page late = {.to = "dev", .lane = STAT, .seen_s = START_S - 5};
    announce(&late);
    announce(&(struct page){.seen_s = START_S + 5}); /* The alarm continues. */
    late = sent(late);
    assert_false(cancel(START_S - 1));
    assert_string_equal(holders(&page), "bob");
    assert_string_equal(holders(&late), "dev");
}

/* After a restore, a laboratory resends a result whose correction has arrived already. */
TEST(a_late_stat_ends_with_the_next_correction)
{
    SENT("bob", URGENT, .seen_s = START_S);
    struct page late = SENT("bob", STAT, .seen_s = START_S - 5);
    pass(DEADLINE_MS);
    assert_string_equal(holders(&late), "bob cem");
    previous_ask(START_S);
    assert_true(previous.open_stat);
    struct page correction = SENT("bob", STAT, .seen_s = START_S, .lanes_raised = 1);
    assert_int_equal(state_of(&late), WP_PAGE_RECALLED);
    assert_string_equal(holders(&correction), "bob cem");
}

TEST(an_alarm_from_days_ago_ends_no_newer_page)
{
    struct page page = SENT("bob", STAT, .time_s = START_S);
    assert_false(cancel(START_S - 200000));
    struct page old = SENT("dev", STAT, .time_s = START_S - 200000);
    assert_true(cancel(START_S - 199990)); /* It may be that the device has lost its clock. */
    assert_true(state_of(&old) == WP_PAGE_RECALLED && state_of(&page) == WP_PAGE_WAITING);
}

TEST(a_page_that_is_dated_after_a_cancel_outlives_it)
{
    struct page page = {"bob", STAT, .order = order_next(), .time_s = START_S, .announced = true};
    assert_false(cancel(START_S - 1));
    page = sent(page);
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
}

TEST(a_cancel_on_another_connection_must_come_after_the_page_was_known)
{
    /* The page's gateway is 50 ms behind, and the cancel reached its own gateway 20 ms before the page. */
    SENT("bob", STAT, .order = wp_alert_order_next(8, f.time_ms - 50));
    assert_false(cancel_with(wp_alert_order_next(9, f.time_ms - 20), 0, false));
    assert_true(cancel_with(wp_alert_order_next(9, f.time_ms), 0, false));
}

TEST(a_cancel_that_is_sent_again_needs_a_time)
{
    struct page page = SENT("bob", STAT, .time_s = START_S);
    pass(5000);
    assert_false(cancel_with(wp_alert_order_next(9, f.time_ms), 0, true));
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
    assert_true(cancel_with(wp_alert_order_next(9, f.time_ms), START_S + 1, true));
}

TEST(a_cancel_from_a_clock_that_was_ahead_ends_no_later_page)
{
    assert_false(cancel_with(wp_alert_order_next(9, f.time_ms + HOUR_MS), 0, false));
    struct page page = SENT("bob", STAT);
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
    assert_true(cancel(0));
}

/* The gateways' time ran on through an outage that the routers' clocks did not show. */
TEST(a_cancel_ends_a_page_that_was_stamped_ahead)
{
    struct page page = SENT("bob", STAT, .order = wp_alert_order_next(8, f.time_ms + 4000));
    assert_false(cancel_with(wp_alert_order_next(9, f.time_ms - 20), 0, false));
    pass(3500);
    assert_true(cancel_with(wp_alert_order_next(9, f.time_ms), 0, false));
    assert_int_equal(state_of(&page), WP_PAGE_RECALLED);
}

TEST(a_stamp_from_before_a_step_back_ends_no_page_that_overtook_it)
{
    struct page page = SENT("bob", STAT);
    assert_false(cancel_with(wp_alert_order_next(9, f.time_ms + HOUR_MS), 0, false));
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
}

TEST(without_times_one_connection_keeps_its_order)
{
    struct page overtaken = {.to = "bob", .lane = STAT};
    announce(&overtaken);
    assert_true(cancel(0));
    overtaken = sent(overtaken);
    uint64_t earlier = order_next();
    struct page page = SENT("bob", STAT);
    assert_false(cancel_with(earlier, 0, false));
    assert_true(state_of(&overtaken) == WP_PAGE_RECALLED && state_of(&page) == WP_PAGE_WAITING);
    assert_true(cancel(0) && state_of(&page) == WP_PAGE_RECALLED);
}

TEST(a_page_in_flight_during_a_step_forward_outlives_the_cancel_before_it)
{
    assert_false(cancel(0));
    uint64_t stamp = order_next();
    time_step(HOUR_MS);
    struct page page = SENT("bob", STAT, .order = stamp);
    assert_int_equal(state_of(&page), WP_PAGE_WAITING);
}

TEST(a_page_in_flight_during_a_step_back_does_not_replace_the_next)
{
    uint64_t stamp = order_next();
    struct page next = SENT("bob", STAT);
    time_step(-(int64_t)HOUR_MS);
    struct page overtaken = SENT("bob", STAT, .order = stamp);
    assert_true(state_of(&overtaken) == WP_PAGE_RECALLED && state_of(&next) == WP_PAGE_WAITING);
}

TEST(a_cancel_in_flight_during_a_step_keeps_its_place)
{
    for (int64_t sign = -1; sign <= 1; sign += 2) {
        order = (uint64_t)(9 + sign); /* Devices reconnect after a step. */
        uint64_t before = order_next();
        struct page page = SENT("bob", STAT);
        uint64_t after = order_next();
        time_step(sign * (int64_t)HOUR_MS);
        assert_false(cancel_with(before, 0, false));
        assert_int_equal(state_of(&page), WP_PAGE_WAITING);
        assert_true(cancel_with(after, 0, false));
        pass(MINUTE_MS);
    }
}

static void team_make(void)
{
    static const char *const members[] = {"bob", "eva"};
    assert_int_equal(APPLY(team_add, "icu"), WP_OK);
    assert_int_equal(APPLY(team_open, "icu", true), WP_OK);
    assert_int_equal(APPLY(members_add, "icu", members, 2), WP_OK);
}

/* Bob and Eva each get a different attempt of their team's page. */
static void attempts_send(struct page *first, struct page *repeat)
{
    team_make();
    first->to = repeat->to = "#icu";
    first->member = "bob";
    repeat->member = "eva";
    repeat->repeats = first;
    *first = sent(*first);
    *repeat = sent(*repeat);
}

TEST(a_raised_repeat_does_not_replace_its_first_attempt)
{
    struct page earlier = SENT("dev", STAT);
    struct page first = {.lane = ROUTINE}, repeat = {.lane = STAT, .lanes_raised = 2};
    attempts_send(&first, &repeat);
    assert_true(state_of(&earlier) == WP_PAGE_RECALLED && state_of(&repeat) == WP_PAGE_WAITING);
    assert_string_equal(holders(&repeat), "bob dev eva");
    assert_string_equal(heard("bob"), "");
    assert_true(cancel(0));
    assert_true(state_of(&first) == WP_PAGE_RECALLED && state_of(&repeat) == WP_PAGE_RECALLED);
}

TEST(a_repeat_in_a_lower_lane_ends_only_with_the_stat)
{
    struct page first = {.lane = STAT, .lanes_raised = 2}, repeat = {.lane = ROUTINE};
    attempts_send(&first, &repeat);
    previous_ask(0);
    assert_true(strstr(previous.readers, "bob") && strstr(previous.readers, "eva"));
    struct page update = SENT("dev", URGENT);
    assert_string_equal(holders(&update), "bob dev eva");
    assert_string_equal(heard("eva"), "");
    SENT("dev", STAT);
    assert_true(state_of(&first) == WP_PAGE_RECALLED && state_of(&repeat) == WP_PAGE_RECALLED);
}

TEST(a_raised_repeat_of_a_replaced_page_ends_at_once)
{
    team_make();
    struct page first = SENT("#icu", ROUTINE, .member = "bob"), update = SENT("dev", ROUTINE);
    struct page repeat = SENT("#icu", STAT, .lanes_raised = 2, .member = "eva", .repeats = &first);
    assert_int_equal(state_of(&repeat), WP_PAGE_RECALLED);
    assert_string_equal(holders(&update), "bob dev eva");
}

static Wp__StatBatch *batch_at(struct wp_scan_cursor cursor)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    assert_int_equal(wp_report_scan(f.machine, &cursor, f.time_ms, &packed), WP_OK);
    Wp__StatBatch *batch = wp__stat_batch__unpack(NULL, packed.size, packed.data);
    wp_buffer_free(&packed);
    return batch;
}

/* A figure of the report's total; -1 for null. */
static json_int_t reported(const char *figure)
{
    Wp__StatBatch *batch = batch_at((struct wp_scan_cursor){0});
    struct wp_stat_set set = {0};
    assert_int_equal(wp_stat_set_add_batch(&set, batch), WP_OK);
    json_t *report = wp_report_figures(&set, &(struct wp_report_query){.until_ms = UINT64_MAX});
    wp_stat_set_free(&set);
    json_int_t value = -1;
    json_unpack(report, "{s:{s:I}}", "total", figure, &value);
    json_decref(report);
    wp__stat_batch__free_unpacked(batch, NULL);
    return value;
}

TEST(a_correction_does_not_shorten_the_response_time)
{
    SENT("bob", STAT);
    pass(DEADLINE_MS);
    struct page correction = SENT("dev", STAT);
    assert_int_equal(reported("never_answered"), 1);
    assert_int_equal(reported("median_ms"), -1);
    pass(7000);
    acknowledge("bob", &correction);
    const struct wp_buffer *observed = &wp_machine_traces(f.machine)->responses;
    assert_int_equal(observed->size, sizeof(uint64_t));
    assert_memory_equal(observed->data, &(uint64_t){DEADLINE_MS + 7000}, sizeof(uint64_t));
    f.time_ms += 1000;
    acknowledge("dev", &correction);
    assert_int_equal(observed->size, 0);
    assert_int_equal(reported("stats"), 1);
    assert_int_equal(reported("escalated"), 1);
    assert_int_equal(reported("median_ms"), DEADLINE_MS + 7000);
}

TEST(a_cancel_does_not_hide_an_overdue_stat_from_the_report)
{
    SENT("bob", STAT);
    pass(DEADLINE_MS);
    assert_true(cancel(0));
    struct page next = SENT("bob", STAT);
    pass(3000);
    acknowledge("bob", &next);
    assert_int_equal(reported("never_answered"), 1);
    assert_int_equal(reported("median_ms"), 3000);
    assert_int_equal(reported("p90_ms"), -1);
}

TEST(a_scan_goes_on_after_dropped_traces_and_reports_their_loss)
{
    for (uint32_t i = 0; i < WP_SCAN_TRACES_MAX + 500; i++) {
        SENT("bob", STAT);
    }
    uint64_t dropped_ms = f.time_ms++;
    SENT("bob", STAT);
    Wp__StatBatch *first = batch_at((struct wp_scan_cursor){0});
    assert_int_equal(first->limit, WP__STAT_BATCH__LIMIT__AGE);
    struct wp_scan_cursor cursor = {.number = first->next_number};
    memcpy(cursor.id, first->next_id.data, WP_UUID_SIZE);
    Wp__StatBatch *rest = batch_at(cursor);
    assert_int_equal(first->n_stats + rest->n_stats, WP_SCAN_TRACES_MAX + 501);
    wp__stat_batch__free_unpacked(first, NULL);
    wp__stat_batch__free_unpacked(rest, NULL);

    uint64_t others = 990000 - wp_machine_trace_usage(f.machine).open; /* Only the open pages will fit. */
    f.machine->traces.records += others;
    APPLY(user_add, "any");
    f.machine->traces.records -= others;
    restart();
    rest = batch_at(cursor);
    assert_int_equal(rest->n_stats, 1);
    assert_int_equal(rest->limit, WP__STAT_BATCH__LIMIT__DROPPED);
    assert_int_equal(rest->covered_from_ms, dropped_ms + 1);
    wp__stat_batch__free_unpacked(rest, NULL);
}

TEST(a_step_back_does_not_cover_the_stats_that_a_wrong_time_aged_out)
{
    uint64_t accepted_ms = f.time_ms;
    struct page page = SENT("bob", STAT);
    acknowledge("bob", &page);
    pass(240 * HOUR_MS + MINUTE_MS);
    pass(0);
    time_step(-240 * (int64_t)HOUR_MS);
    Wp__StatBatch *batch = batch_at((struct wp_scan_cursor){0});
    assert_int_equal(batch->n_stats, 0);
    assert_int_equal(batch->covered_from_ms, accepted_ms + 1);
    wp__stat_batch__free_unpacked(batch, NULL);
}

TEST_WITH(a_correction_reaches_whoever_acknowledged_before_the_upgrade, set_up_at_level_3, paging_tear_down)
{
    cover_acknowledges();
    fixture_upgrade(&f);
    struct page correction = SENT("bob", URGENT);
    assert_string_equal(holders(&correction), "bob cem");
    assert_string_equal(missed_by(&correction), "@cem");
}

TEST_WITH(only_a_correction_replaces_a_result_from_before_the_upgrade, set_up_at_level_3, paging_tear_down)
{
    struct page old = overdue_sent();
    fixture_upgrade(&f);
    struct page report = SENT("bob", STAT, .seen_s = 10);
    assert_true(wp_page_open(state_of(&old)));
    assert_string_equal(holders(&report), "bob cem");
    SENT("bob", STAT, .seen_s = 20, .severity = 1);
    assert_int_equal(state_of(&old), WP_PAGE_RECALLED);
    assert_int_equal(state_of(&report), WP_PAGE_RECALLED);
}

TEST_WITH(a_correction_needs_no_date_of_the_page_that_it_replaces, set_up_at_level_3, paging_tear_down)
{
    struct page old = SENT("bob", STAT);
    fixture_upgrade(&f);
    SENT("bob", STAT, .seen_s = 20, .severity = 1);
    assert_int_equal(state_of(&old), WP_PAGE_RECALLED);
}

static int signal_apply(struct wp_machine *machine, void *signal)
{
    uint8_t packed[512];
    return wp_machine_signal_apply(machine, wp_slice(packed, wp__trace_signal__pack(signal, packed)));
}

static void home_signals(const struct wp_page_head *head, struct wp_page_event event)
{
    struct wp_page_signal signal;
    wp_page_signal_encode(head, &event, &signal);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, signal_apply, &signal.message), WP_OK);
    f.index++;
}

static bool is_local(const char *name)
{
    return fixture_shard_of(&f, name) == FIXTURE_SHARD;
}

/* Another shard calls Cem as the cover for its STAT. */
static struct wp_page_head distant_stat_covered(void)
{
    f.limits.shard_count = 4;
    while (!is_local("lab") || !is_local("bob") || !is_local("cem") || is_local("far")) {
        assert_int_not_equal(++f.limits.hash_key[0], 0);
    }
    fixture_restart(&f);
    struct wp_page_head head = {.sender = "lab",
        .address = "far",
        .lane = STAT,
        .time_ms = f.time_ms,
        .rules = wp_page_rules_choose(f.machine->level, true)};
    fixture_id(&f, f.time_ms, head.id);
    const struct wp_page_call call = {.address = "cem", .named_ms = f.time_ms, .round = 1};
    home_signals(
        &head, (struct wp_page_event){WP_ON_CALL_PEOPLE, .people = {call, wp_page_people_one("cem")}});
    return head;
}

TEST_WITH(a_covers_shard_passes_on_its_readers_from_before_the_upgrade, set_up_at_level_3, paging_tear_down)
{
    const struct wp_page_head head = distant_stat_covered();
    fixture_upgrade(&f);
    Wp__TraceHead stored = wp_page_head_encode(&head);
    Wp__AlertSignal replace = WP__ALERT_SIGNAL__INIT;
    replace.kind = WP__ALERT_SIGNAL__KIND__REPLACE;
    replace.key = wp_lend_bytes(key, sizeof key);
    replace.order = order_next();
    Wp__TraceSignal signal = WP__TRACE_SIGNAL__INIT;
    signal.head = &stored;
    signal.alert = &replace;
    struct page correction = SENT("bob", URGENT);
    assert_int_equal(wp_machine_edit(f.machine, f.time_ms, signal_apply, &signal), WP_OK);
    f.index++;
    assert_string_equal(holders(&correction), "bob cem");
}

TEST(a_covers_shard_keeps_an_open_stat_through_a_leap_in_time)
{
    const struct wp_page_head head = distant_stat_covered();
    pass(UINT64_C(9) * DAY_MS);
    const struct wp_step cancelled = {WP_STEP_RECALLED, .recall.reason = WP_RECALL_CANCELLED};
    home_signals(&head, (struct wp_page_event){WP_ON_STEP, .step = cancelled});
    assert_string_equal(heard("cem"), "CANCELLED lab");
    pass(0);
    assert_null(wp_trace_newest(f.machine, head.id));
}

/* A member's shard has the page first, and the shard of somebody to whom it is forwarded reports sooner. */
TEST(a_forward_that_overtakes_a_teams_page_is_registered)
{
    f.limits.shard_count = 4;
    while (!is_local("lab") || !is_local("bob") || !is_local("#icu") || !is_local("icu") || is_local("far")) {
        assert_int_not_equal(++f.limits.hash_key[0], 0);
    }
    fixture_restart(&f);
    struct page first = {0};
    fixture_id(&f, f.time_ms, first.id);
    struct wp_page_head head = {.sender = "lab",
        .address = "#icu",
        .lane = STAT,
        .time_ms = f.time_ms,
        .alert_order = order_next(),
        .rules = wp_page_rules_choose(f.machine->level, true)};
    memcpy(head.id, first.id, WP_UUID_SIZE);
    memcpy(head.alert, key, sizeof key);
    const struct wp_step join = {WP_STEP_COVER_JOINED, .join.shard = fixture_shard_of(&f, "far")};
    home_signals(&head, (struct wp_page_event){WP_ON_STEP, .step = join});
    fixture_restart(&f);
    SENT("#icu", STAT, .member = "bob", .repeats = &first, .order = head.alert_order);
    const struct wp_page *page = &wp_trace_newest(f.machine, head.id)->page;
    assert_true(page->is_home && page->timer.started_ms);
    assert_int_equal(page->peer_count, 1);
    assert_int_equal(page->peers[0].shard, join.join.shard);
    assert_true(cancel(0) && page->state == WP_PAGE_RECALLED);

    pass(UINT64_C(9) * DAY_MS);
    assert_null(wp_trace_newest(f.machine, head.id));
    home_signals(&head, (struct wp_page_event){WP_ON_STEP, .step = join});
    assert_null(wp_trace_newest(f.machine, head.id));
}
