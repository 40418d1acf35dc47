/* The later reports of a link key, on one shard in fake time. */
#include "router/state/machine_inner.h"
#include "router/state/paging/reports.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define STAT WP__LANE__STAT
#define ROUTINE WP__LANE__ROUTINE

static const char *const people[] = {"bob", "cem", "dev", "desk"};
#define PEOPLE (sizeof people / sizeof people[0])

static struct sender lab;

struct report {
    const char *to;
    Wp__Lane lane;
    uint8_t key;
    uint64_t report, time_s;
    uint64_t delay_ms; /* Since it reached the gateway. */
    int refusal;
    uint8_t id[WP_UUID_SIZE];
};

/* Submits it with a key part for everybody. */
static void submit(const struct report *report)
{
    char devices[PEOPLE][16];
    uint8_t packed[1024], key[WP_ALERT_SIZE] = {report->key};
    Wp__KeyPart parts[PEOPLE], *list[PEOPLE];
    for (size_t i = 0; i < PEOPLE; i++) {
        wp__key_part__init(list[i] = &parts[i]);
        (void)snprintf(devices[i], sizeof devices[i], "%s/phone", people[i]);
        parts[i].device = devices[i];
        parts[i].key_id = i + 1;
    }
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(report->id, WP_UUID_SIZE);
    header.sender = wp_lend_text(lab.user);
    header.sender_device = wp_lend_text(lab.device);
    header.recipient = wp_lend_text(report->to);
    header.lane = report->lane;
    header.sealing = WP__SEALING__GATEWAY;
    header.received_ms = f.time_ms - report->delay_ms;
    header.link_key = wp_lend_bytes(key, sizeof key);
    header.link_report = report->report;
    header.link_time_s = report->time_s;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = &header;
    envelope.key_parts = held.parts = list;
    envelope.n_key_parts = held.n_parts = PEOPLE;
    envelope.held = &held;
    assert_int_equal(
        APPLY(submit_raw, &lab, wp_slice(packed, wp__envelope__pack(&envelope, packed))), report->refusal);
}

static struct report sent(struct report report)
{
    fixture_id(&f, ++f.time_ms, report.id);
    submit(&report);
    return report;
}

#define SENT(address, ...) sent((struct report){.to = (address), .lane = __VA_ARGS__})

/* Whose mailbox has the report, once for each row. */
static const char *holders(const struct report *report)
{
    static char text[128];
    size_t used = 0;
    text[0] = '\0';
    for (size_t i = 0; i < PEOPLE; i++) {
        const struct wp_lane *rows = &mailbox(people[i])->lanes[report->lane];
        for (uint32_t index = 0; index < rows->count; index++) {
            if (memcmp(wp_lane_row(rows, index)->id, report->id, WP_UUID_SIZE) == 0) {
                used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", used ? " " : "", people[i]);
            }
        }
    }
    return text;
}

/* The number of pages that a gateway is told of. */
static size_t earlier_count(const char *sender, uint64_t report, Wp__Lane lane_min)
{
    static const uint8_t key[WP_ALERT_SIZE];
    struct wp_previous previous;
    Wp__PreviousAsk ask = WP__PREVIOUS_ASK__INIT;
    ask.link_key = wp_lend_bytes(key, sizeof key);
    ask.link_report = report;
    ask.lane_min = lane_min;
    assert_int_equal(wp_machine_previous(f.machine, sender, &ask, f.time_ms, &previous), WP_OK);
    return previous.answer.n_earlier;
}

/* Cem covers for Bob, and Desk is the last resort. */
static void ward_start(void)
{
    f.limits.stat_per_minute_max = 0;
    paging_start();
    for (size_t i = 0; i < PEOPLE; i++) {
        person_enrol(people[i], (uint8_t)(i + 1));
    }
    assert_int_equal(APPLY(user_add, "lab"), WP_OK);
    cover_set("bob", "cem");
    lab = (struct sender){.user = "lab", .device = "engine", .epoch = 1};
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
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

TEST(a_later_report_reaches_whoever_has_or_gets_the_earlier_page)
{
    const struct report critical = SENT("bob", STAT);
    const struct report other = SENT("dev", ROUTINE, .key = 1);
    pass(DEADLINE_MS / 4);
    const struct report normal = SENT("dev", ROUTINE);
    assert_string_equal(holders(&normal), "bob dev");
    const struct wp_page *page = &wp_trace_newest(f.machine, normal.id)->page;
    assert_int_equal(wp_party_contact_find(&page->parties, "bob", WP_CONTACT_READER)->time_ms, f.time_ms);
    pass(DEADLINE_MS);
    assert_string_equal(holders(&critical), "bob cem");
    assert_string_equal(holders(&normal), "bob cem dev");
    assert_string_equal(holders(&other), "dev");
}

static void forward(const struct report *report, bool undone)
{
    Wp__ForwardAsk ask = WP__FORWARD_ASK__INIT;
    Wp__CommandForward command = WP__COMMAND_FORWARD__INIT;
    ask.id = wp_lend_bytes(report->id, WP_UUID_SIZE);
    ask.sender = wp_lend_text(lab.user);
    ask.person = wp_lend_text("dev");
    ask.undone = undone;
    command.user = wp_lend_text("bob");
    command.message = &ask;
    assert_int_equal(apply(WP_COMMAND_FORWARD, &command.base), WP_OK);
}

TEST_WITH(
    one_later_report_does_not_keep_somebody_on_the_list_for_the_next, set_up_at_level_6, paging_tear_down)
{
    const struct report first = SENT("bob", STAT);
    forward(&first, false);
    pass(DEADLINE_MS / 4);
    const struct report second = SENT("bob", ROUTINE);
    assert_string_equal(holders(&second), "bob dev");
    forward(&first, true);
    pass(DEADLINE_MS / 4);
    const struct report third = SENT("bob", ROUTINE);
    assert_string_equal(holders(&third), "bob");
}

TEST(a_repeat_links_nothing_twice)
{
    SENT("bob", STAT);
    const struct report normal = SENT("dev", ROUTINE);
    submit(&normal);
    assert_string_equal(holders(&normal), "bob dev");
    assert_int_equal(fixture_rows(&f, WP_KEY_REPORTS), 2);
}

TEST(the_pages_of_one_report_are_not_linked)
{
    SENT("bob", STAT, .report = 7);
    const struct report rest = SENT("dev", ROUTINE, .report = 7);
    assert_string_equal(holders(&rest), "dev");
    assert_int_equal(earlier_count("lab", 7, ROUTINE), 0);
    assert_int_equal(earlier_count("lab", 9, ROUTINE), 2);
    assert_int_equal(earlier_count("lab", 9, STAT), 1);
    assert_int_equal(earlier_count("bob", 9, ROUTINE), 0);
}

TEST(a_report_that_was_overtaken_is_still_the_earlier_one)
{
    const struct report normal = SENT("dev", ROUTINE);
    const struct report critical = SENT("bob", STAT, .delay_ms = 5000);
    assert_string_equal(holders(&normal), "bob dev");
    assert_string_equal(holders(&critical), "bob");
}

TEST(reports_whose_order_is_in_doubt_are_linked_both_ways)
{
    const struct report normal = SENT("dev", ROUTINE, .time_s = 200);
    const struct report critical = SENT("bob", STAT, .time_s = 100);
    assert_string_equal(holders(&normal), "bob dev");
    assert_string_equal(holders(&critical), "bob dev");
}

TEST(a_rerouted_page_has_later_reports_too)
{
    const struct report critical = SENT("nobody", STAT, .refusal = WP_E_UNKNOWN_RECIPIENT);
    pass(0);
    const struct report normal = SENT("dev", ROUTINE);
    assert_string_equal(holders(&critical), "desk");
    assert_string_equal(holders(&normal), "dev desk");
}

TEST(a_page_is_kept_for_a_day_of_corrected_time)
{
    SENT("bob", ROUTINE);
    time_step((int64_t)(2 * WP_REPORTS_KEEP_MS));
    pass(WP_REPORTS_KEEP_MS - 1000);
    assert_int_equal(earlier_count("lab", 0, ROUTINE), 1);
    pass(1000);
    assert_int_equal(earlier_count("lab", 0, ROUTINE), 0);
    const struct report next = SENT("dev", ROUTINE);
    assert_string_equal(holders(&next), "dev");
    assert_int_equal(fixture_rows(&f, WP_KEY_REPORTS), 1);
}

TEST(a_full_key_keeps_its_stat)
{
    SENT("bob", STAT);
    for (unsigned i = 0; i < 2 * WP_LINKED_PAGES_MAX; i++) {
        SENT("dev", ROUTINE);
    }
    assert_int_equal(earlier_count("lab", 0, ROUTINE), WP_LINKED_PAGES_MAX);
    assert_int_equal(earlier_count("lab", 0, STAT), 1);
}

static int table_overfill(struct wp_machine *machine, void *context)
{
    (void)context;
    uint8_t id[WP_UUID_SIZE] = {0};
    Wp__TraceHead head = WP__TRACE_HEAD__INIT;
    Wp__RecordLinkedPage signal = WP__RECORD_LINKED_PAGE__INIT;
    head.sender = wp_lend_text("lab");
    head.address = wp_lend_text("bob");
    head.id = signal.key = wp_lend_bytes(id, sizeof id);
    signal.page = &head;
    for (uint32_t i = 0; i <= WP_REPORTS_MAX; i++) {
        wp_put_u32le(id, i);
        assert_int_equal(wp_reports_signal_handle(machine, &signal), WP_OK);
    }
    return WP_OK;
}

TEST(a_full_table_drops_its_oldest_page)
{
    assert_int_equal(wp_machine_edit(f.machine, 0, table_overfill, NULL), WP_OK);
    f.index++;
    assert_int_equal(fixture_rows(&f, WP_KEY_REPORTS), WP_REPORTS_MAX);
    assert_int_equal(earlier_count("lab", 0, ROUTINE), 0);
}
