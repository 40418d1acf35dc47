/* A system's text that reaches a shard after its people were notified. The shard is one of four, and each
 * test plays the other shards by their signals. */
#include "router/page/codec.h"
#include "router/state/paging/paging.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define STAT WP__LANE__STAT
#define SHARDS 4U

static const char *const people[] = {"bob", "cem", "desk", "dev"};
#define PEOPLE (sizeof people / sizeof people[0])
#define PEOPLE_WITH_PARTS 3U /* Nobody has encrypted the text for Dev. */

static struct wp_page_head head;
static uint32_t far_shard;
static uint64_t sent_until;

static bool is_local(const char *name)
{
    return fixture_shard_of(&f, name) == FIXTURE_SHARD;
}

static bool are_placed(void)
{
    for (size_t i = 0; i < PEOPLE; i++) {
        if (!is_local(people[i])) {
            return false;
        }
    }
    return is_local("icu") && !is_local("far");
}

/* The people and #icu are on this shard, and #far is on another. */
static void ward_start(void)
{
    f.limits.shard_count = SHARDS;
    for (uint32_t key = 0; !are_placed(); key++) {
        wp_put_u32le(f.limits.hash_key, key);
    }
    paging_start();
    for (size_t i = 0; i < PEOPLE; i++) {
        person_enrol(people[i], (uint8_t)(i + 1));
    }
    far_shard = fixture_shard_of(&f, "far");
    sent_until = 0;
    f.time_ms += 1000;
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    ward_start();
    return 0;
}

TEST_FIXTURE(set_up, paging_tear_down);

static void page_begin(const char *address, Wp__Lane lane)
{
    head = (struct wp_page_head){.sender = "lab",
        .address = address,
        .lane = lane,
        .time_ms = f.time_ms,
        .from_system = true,
        .rules = wp_page_rules_choose(f.machine->level, true)};
    fixture_id(&f, f.time_ms, head.id);
}

static struct wp_slice text_pack(void)
{
    static uint8_t packed[512];
    char devices[PEOPLE_WITH_PARTS][16];
    Wp__KeyPart parts[PEOPLE_WITH_PARTS], *list[PEOPLE_WITH_PARTS];
    for (size_t i = 0; i < PEOPLE_WITH_PARTS; i++) {
        wp__key_part__init(list[i] = &parts[i]);
        (void)snprintf(devices[i], sizeof devices[i], "%s/phone", people[i]);
        parts[i].device = devices[i];
        parts[i].key_id = i + 1;
    }
    Wp__Header header = WP__HEADER__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(head.id, WP_UUID_SIZE);
    header.sealing = WP__SEALING__GATEWAY;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.header = &header;
    envelope.body = wp_lend_bytes("ciphertext", 10);
    envelope.key_parts = list;
    envelope.n_key_parts = PEOPLE_WITH_PARTS;
    return wp_slice(packed, wp__envelope__pack(&envelope, packed));
}

/* Passes a signal of the far shard to this one. */
static void receive(struct wp_page_event event, bool with_text)
{
    uint8_t packed_signal[1024], packed_item[1024];
    struct wp_page_signal signal;
    wp_page_signal_encode(&head, &event, &signal);
    const struct wp_slice envelope = text_pack();
    Wp__RecordHeld text = WP__RECORD_HELD__INIT;
    text.envelope = wp_lend_bytes(envelope.data, envelope.size);
    text.expires_ms = f.time_ms + DAY_MS;
    if (with_text) {
        signal.message.held = &text;
    }
    const ProtobufCBinaryData bytes = {wp__trace_signal__pack(&signal.message, packed_signal), packed_signal};
    Wp__OutboxItem item = WP__OUTBOX_ITEM__INIT;
    item.signal_6 = bytes;
    const struct wp_slice slice = wp_slice(packed_item, wp__outbox_item__pack(&item, packed_item));
    APPLY(transfer, far_shard, wp_machine_taken(f.machine, far_shard) + 1, &slice, 1);
    restart();
}

static void step_receive(struct wp_step step)
{
    receive((struct wp_page_event){WP_ON_STEP, .step = step}, false);
}

static void text_receive(void)
{
    receive((struct wp_page_event){.kind = WP_ON_TEXT}, true);
}

static void people_receive(enum wp_page_event_kind kind, const char *person, uint8_t round, uint8_t reason)
{
    const struct wp_page_call call = {
        .address = "#far", .named_ms = f.time_ms, .round = round, .reason = reason, .as_notice = true};
    receive((struct wp_page_event){kind, .people = {call, wp_page_people_one(person)}}, false);
}

/* A member's shard reports that it has accepted a copy. */
static void member_join(void)
{
    step_receive((struct wp_step){WP_STEP_FOR_PEOPLE, .time_ms = f.time_ms});
    step_receive((struct wp_step){WP_STEP_JOINED, .time_ms = f.time_ms, .join.shard = far_shard});
}

/* Counts the signals of this kind to the far shard since the last call. */
static uint32_t sent_count(Wp__Step__Kind kind)
{
    struct wp_outbox_view outbox;
    uint32_t count = 0, receipts;
    assert_true(wp_machine_outbox(f.machine, far_shard, &outbox));
    while (sent_until < outbox.last) {
        const struct wp_slice packed = wp_machine_outbox_item(f.machine, far_shard, ++sent_until, &receipts);
        Wp__OutboxItem *item = wp__outbox_item__unpack(NULL, packed.size, packed.data);
        Wp__TraceSignal *signal = wp__trace_signal__unpack(NULL, item->signal_6.len, item->signal_6.data);
        if (signal->step && signal->step->kind == kind) {
            assert_int_equal(signal->held != NULL, kind == WP__STEP__KIND__HELD);
            count++;
        }
        wp__trace_signal__free_unpacked(signal, NULL);
        wp__outbox_item__free_unpacked(item, NULL);
    }
    return count;
}

/* Lists what is queued for the user: the reason of each notice, and "+text" if it has their key part. */
static const char *got(const char *user)
{
    static char text[128];
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < queued(user, head.lane); i++) {
        const Wp__Envelope *envelope = envelope_at(user, head.lane, i);
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s%s", used ? " " : "",
            property(envelope, "wp-notice-reason"), envelope->n_key_parts ? "+text" : "");
    }
    return text;
}

TEST(the_last_resort_gets_a_text_that_reaches_the_home_after_its_notice)
{
    page_begin("#icu", STAT);
    member_join();
    pass(DEADLINE_MS);
    assert_string_equal(got("desk"), "overdue");
    text_receive();
    assert_string_equal(got("desk"), "overdue overdue+text");
    assert_string_equal(got("bob"), "");

    text_receive(); /* The shard of every member sends it. */
    assert_string_equal(got("desk"), "overdue overdue+text");
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "desk", "lab", head.id, true), WP_OK);
    assert_int_equal(overdue_count(), 0);
}

TEST(the_home_sends_the_text_to_a_shard_that_lacks_it_as_soon_as_it_can)
{
    const struct wp_step missing = {WP_STEP_TEXT_MISSING, .name = "far", .join.shard = far_shard};
    page_begin("#icu", STAT);
    member_join();
    step_receive((struct wp_step){WP_STEP_COVER_JOINED, .join.shard = far_shard});
    step_receive(missing);
    assert_int_equal(sent_count(WP__STEP__KIND__HELD), 0);
    text_receive();
    assert_int_equal(sent_count(WP__STEP__KIND__HELD), 1);

    page_begin("#icu", STAT);
    member_join();
    text_receive();
    assert_int_equal(sent_count(WP__STEP__KIND__HELD), 0);
    step_receive(missing);
    assert_int_equal(sent_count(WP__STEP__KIND__HELD), 1);
}

TEST(another_shard_asks_once_and_serves_those_who_have_a_key_part)
{
    page_begin("#far", STAT);
    people_receive(WP_ON_ADD_PEOPLE, "bob", 0, WP_CALL_TURN);
    people_receive(WP_ON_CALL_PEOPLE, "cem", 1, WP_CALL_TURN);
    people_receive(WP_ON_CALL_PEOPLE, "dev", 1, WP_CALL_TURN);
    assert_int_equal(sent_count(WP__STEP__KIND__TEXT_MISSING), 1);
    text_receive();
    assert_string_equal(got("bob"), "joined joined+text");
    assert_string_equal(got("cem"), "overdue overdue+text");
    assert_string_equal(got("dev"), "overdue");
    assert_string_equal(got("desk"), "");
}

TEST(a_later_call_can_bring_the_text_for_an_earlier_cover)
{
    page_begin("#far", STAT);
    people_receive(WP_ON_CALL_PEOPLE, "cem", 1, WP_CALL_TURN);
    const struct wp_page_call call = {.address = "desk", .named_ms = f.time_ms, .round = 2};
    receive((struct wp_page_event){WP_ON_CALL_PEOPLE, .people = {call, wp_page_people_one("desk")}}, true);
    assert_string_equal(got("cem"), "overdue overdue+text");
    assert_string_equal(got("desk"), "overdue+text");
}

TEST(readers_get_the_text_for_the_same_reason_as_their_notice)
{
    page_begin("#far", STAT);
    people_receive(WP_ON_ADD_READERS, "bob", 0, WP_CALL_TURN);
    people_receive(WP_ON_ADD_READERS, "cem", 0, WP_CALL_LATER_REPORT);
    text_receive();
    assert_string_equal(got("bob"), "replaced replaced+text");
    assert_string_equal(got("cem"), "later later+text");
}

TEST(somebody_who_has_left_or_declined_does_not_get_the_text)
{
    page_begin("#far", STAT);
    people_receive(WP_ON_ADD_PEOPLE, "bob", 0, WP_CALL_TURN);
    people_receive(WP_ON_REMOVE_PEOPLE, "bob", 0, WP_CALL_TURN);
    people_receive(WP_ON_CALL_PEOPLE, "cem", 1, WP_CALL_TURN);
    people_receive(WP_ON_CALL_PEOPLE, "desk", 1, WP_CALL_TURN);
    assert_int_equal(page_answer(WP_COMMAND_DECLINE, "cem", "lab", head.id, false), WP_OK);
    assert_int_equal(page_answer(WP_COMMAND_ACKNOWLEDGE, "desk", "lab", head.id, false), WP_OK);
    text_receive();
    assert_string_equal(got("bob"), "joined");
    assert_string_equal(got("cem"), "overdue");
    assert_string_equal(got("desk"), "overdue overdue+text"); /* Desk has acknowledged only the notice. */
}

TEST(a_stat_that_has_ended_rings_for_nobody_again)
{
    page_begin("#far", STAT);
    people_receive(WP_ON_CALL_PEOPLE, "cem", 1, WP_CALL_TURN);
    step_receive((struct wp_step){WP_STEP_ACKNOWLEDGED, .name = "far", .ack.rank = WP_BY_RECIPIENT});
    text_receive();
    assert_string_equal(got("cem"), "overdue");
}

TEST(a_page_below_stat_that_a_mere_notice_has_ended_still_gets_its_text)
{
    page_begin("#far", WP__LANE__ROUTINE);
    people_receive(WP_ON_CALL_PEOPLE, "desk", 1, WP_CALL_TURN);
    step_receive((struct wp_step){.kind = WP_STEP_ROUTED});
    text_receive();
    assert_string_equal(got("desk"), "overdue overdue+text");
}

/* An old log can hold the signal before this shard's LEVEL. */
TEST_WITH(a_signal_of_level_6_waits_for_this_shard_to_reach_that_level, NULL, paging_tear_down)
{
    fixture_init_old_level(&f, 5);
    ward_start();
    page_begin("#far", STAT);
    head.rules = &wp_page_rules_level_6;
    people_receive(WP_ON_CALL_PEOPLE, "cem", 1, WP_CALL_TURN);
    assert_string_equal(got("cem"), "");
    fixture_upgrade(&f);
    people_receive(WP_ON_CALL_PEOPLE, "cem", 1, WP_CALL_TURN);
    assert_string_equal(got("cem"), "overdue");
}
