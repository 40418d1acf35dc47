/* Decided pages on two shards: who has gone, and a page that climbs. Ann, Bob and %cardio live on one shard,
 * and Cem and Dev on the other. */
#include "router/page/decision.h"
#include "router/state/paging/paging.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define SHARDS 2U
#define URGENT_MS UINT64_C(600000)
#define ROUTINE WP__LANE__ROUTINE
#define URGENT WP__LANE__URGENT
#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name
#define ACT(kind) WP__ACT__KIND__##kind

static struct fixture other; /* The shard that is not in `f`. */
static struct sender ann;
static struct {
    uint8_t id[WP_UUID_SIZE];
    const char *address;
} page;

static void shards_swap(void)
{
    const struct fixture spare = f;
    other.time_ms = f.time_ms;
    f = other;
    other = spare;
}

/* The next steps apply to the shard of this address. */
static void at(const char *address)
{
    if (fixture_shard_of(&f, wp_address_parse(address).name) != f.shard) {
        shards_swap();
    }
}

/* Carries the signals between the shards until none is left. Both shards restart on the way. */
static void settle(void)
{
    for (uint32_t turn = 0, idle = 0; idle < SHARDS; turn++) {
        assert_in_range(turn, 0, 20);
        pass(0);
        shards_swap();
        struct wp_outbox_view outbox = {0};
        uint32_t receipts;
        (void)wp_machine_outbox(other.machine, f.shard, &outbox);
        idle++;
        for (uint64_t next; (next = wp_machine_taken(f.machine, other.shard) + 1) <= outbox.last; idle = 0) {
            const struct wp_slice item = wp_machine_outbox_item(other.machine, f.shard, next, &receipts);
            assert_int_equal(APPLY(transfer, other.shard, next, &item, 1), WP_OK);
        }
    }
}

static bool are_placed(void)
{
    return fixture_shard_of(&f, "ann") == 1 && fixture_shard_of(&f, "bob") == 1 &&
           fixture_shard_of(&f, "cardio") == 1 && fixture_shard_of(&f, "cem") == 2 &&
           fixture_shard_of(&f, "dev") == 2;
}

static void ward_start(uint32_t level)
{
    static const char *const people[] = {"ann", "bob", "cem", "dev"};
    for (uint32_t shard = 1; shard <= SHARDS; shard++) {
        other = f;
        fixture_init_shard(&f, shard, level);
        f.limits.shard_count = SHARDS;
        f.limits.urgent_deadline_s = URGENT_MS / 1000;
        f.limits.urgent_climbs = true;
        for (uint32_t key = 0; !are_placed(); key++) {
            wp_put_u32le(f.limits.hash_key, key);
        }
        paging_start();
    }
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        at(people[i]);
        person_enrol(people[i], (uint8_t)(i + 1));
    }
    at("ann");
    ann = (struct sender){"ann", "phone", .epoch = fixture_attach_now(&f, "ann", "phone")->attach.epoch};
    cardio_apply(ACTION(ADD), NULL);
    f.time_ms += 1000;
}

static int set_up(void **state)
{
    (void)state;
    ward_start(WP_FEATURE_LEVEL_MAX);
    return 0;
}

/* Level 6, at which an upgrade begins, takes a stored prekey of release 0.5.0 for a client in service. */
static int set_up_at_level_6(void **state)
{
    (void)state;
    ward_start(6);
    return 0;
}

static int tear_down(void **state)
{
    settle();
    fixture_fini(&other);
    return machine_tear_down(state);
}

TEST_FIXTURE(set_up, tear_down);

/* Ann's page has a key part for `reader`, and none for anybody else. */
static void page_send(const char *address, Wp__Lane lane, const char *reader)
{
    uint8_t packed[512];
    char device[32];
    Wp__KeyPart part = WP__KEY_PART__INIT, *parts = &part;
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    at(reader);
    (void)snprintf(device, sizeof device, "%s/phone", reader);
    part.device = device;
    part.key_id = newest_phone(reader)->enrolled->key_id;
    at(address);
    page.address = address;
    fixture_id(&f, f.time_ms, page.id);
    header.version = 1;
    header.message_id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    header.sender = wp_lend_text("ann");
    header.sender_device = wp_lend_text("phone");
    header.recipient = wp_lend_text(wp_address_parse(address).name);
    header.to_role = address[0] == '%';
    header.lane = lane;
    header.sealing = WP__SEALING__DEVICE;
    header.purpose = WP__PURPOSE__PURPOSE_PAGE;
    envelope.header = &header;
    envelope.body = wp_lend_bytes("ciphertext", 10);
    if (header.to_role) {
        held.parts = &parts;
        held.n_parts = 1;
        envelope.held = &held;
    } else {
        envelope.key_parts = &parts;
        envelope.n_key_parts = 1;
    }
    assert_int_equal(APPLY(submit_raw, &ann, wp_slice(packed, wp__envelope__pack(&envelope, packed))), WP_OK);
    settle();
}

static const struct wp_trace *home(void)
{
    at(page.address);
    return wp_trace_newest(f.machine, page.id);
}

/* A WRITE has a text that is encrypted for nobody, and the other acts have none. */
static void act(const char *person, Wp__Act__Kind kind)
{
    uint8_t id[WP_UUID_SIZE], body[256];
    Wp__Reference reference = WP__REFERENCE__INIT;
    Wp__Act deed = WP__ACT__INIT;
    Wp__Signed signature = WP__SIGNED__INIT;
    Wp__SignedAct signed_act = WP__SIGNED_ACT__INIT;
    Wp__PageAsk named = WP__PAGE_ASK__INIT;
    Wp__LinkAsk text = WP__LINK_ASK__INIT;
    Wp__ActAsk ask = WP__ACT_ASK__INIT;
    Wp__CommandAct command = WP__COMMAND_ACT__INIT;
    deed.basis = home()->page.status.number;
    fixture_id(&f, f.time_ms, id);
    named.id = reference.id = wp_lend_bytes(page.id, WP_UUID_SIZE);
    named.sender = reference.sender = wp_lend_text("ann");
    named.address = wp_lend_text(page.address);
    deed.page = &reference;
    deed.id = wp_lend_bytes(id, sizeof id);
    command.user = deed.person = wp_lend_text(person);
    deed.kind = kind;
    if (kind == ACT(WRITE)) {
        deed.manner = WP__ACT__MANNER__NORMAL;
        text.version = wp_page_list_version(&home()->page.list);
        ask.text = &text;
    }
    signature.body = wp_lend_bytes(body, wp__act__pack(&deed, body));
    signed_act.act = &signature;
    ask.page = &named;
    ask.act = &signed_act;
    command.device = wp_lend_text("phone");
    command.message = &ask;
    assert_int_equal(apply(WP_COMMAND_ACT, &command.base), WP_OK);
    settle();
}

static void duty_change(const char *user, bool is_off)
{
    at(user);
    duty_set(user, is_off);
    settle();
}

static void lock_set(const char *user, bool is_locked)
{
    at(user);
    assert_int_equal(APPLY(lock, user, "phone", is_locked), WP_OK);
    settle();
}

static void holder_set(const char *user)
{
    at("%cardio");
    cardio_apply(ACTION(OVERRIDE_ADD), user);
    settle();
}

static const struct wp_page_part *part_of(const char *person)
{
    return wp_part_find(&home()->page.status, person);
}

static bool is_alerted(const char *person)
{
    return part_of(person)->alerts & WP_PAGE_ALERT_GONE;
}

/* The reports that the home has recorded, such as "-cem +cem" for a departure and a return. */
static const char *reports(void)
{
    static char text[128];
    const struct wp_trace *trace = home();
    size_t used = 0;
    text[0] = '\0';
    for (const struct wp_step *step = trace->steps; step < trace->steps + trace->step_count; step++) {
        if (step->kind == WP_STEP_ACT && (step->act.kind == WP_ACT_GONE || step->act.kind == WP_ACT_BACK)) {
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%c%s", used ? " " : "",
                step->act.kind == WP_ACT_GONE ? '-' : '+', step->name);
        }
    }
    return text;
}

static uint64_t records(void)
{
    return f.machine->traces.records + other.machine->traces.records;
}

static const char *last_reminded;

static void untaken_note(void *context, uint64_t number, uint64_t asked_ms)
{
    (void)context;
    (void)asked_ms;
    last_reminded = wp_machine_mailbox(f.machine, number)->user;
}

static bool is_reminded(const char *user)
{
    at(user);
    last_reminded = "";
    wp_machine_untaken_each(f.machine, 0, untaken_note, NULL);
    return strcmp(last_reminded, user) == 0;
}

TEST(a_page_that_was_only_opened_goes_back_while_its_addressee_is_off_duty)
{
    page_send("cem", ROUTINE, "cem");
    act("cem", ACT(OPEN));
    assert_false(home()->page.status.is_touched);
    duty_change("cem", true);
    assert_true(is_alerted("ann"));
    at("ann");
    assert_int_not_equal(queued("ann", ROUTINE) + queued("ann", URGENT), 0);
    uint64_t before = records();
    duty_change("cem", true);
    assert_int_equal(records(), before);
    duty_change("cem", false);
    assert_false(is_alerted("ann"));
    assert_string_equal(reports(), "-cem +cem");
}

TEST(a_holder_is_present_off_duty_until_the_role_or_the_device_ends)
{
    holder_set("cem");
    page_send("%cardio", ROUTINE, "cem");
    act("cem", ACT(TAKE));
    duty_change("cem", true);
    assert_string_equal(reports(), "");
    lock_set("cem", true);
    lock_set("cem", false);
    assert_string_equal(reports(), "-cem +cem");
    holder_set("bob");
    assert_string_equal(reports(), "-cem +cem -cem");
    assert_true(is_alerted("ann"));
}

TEST(a_sender_who_had_gone_is_reported_when_her_shard_gets_the_answer)
{
    page_send("cem", ROUTINE, "cem");
    at("ann");
    assert_int_equal(APPLY(deactivate, "ann"), WP_OK);
    settle();
    act("cem", ACT(WRITE));
    assert_string_equal(reports(), "-ann");
    assert_true(is_alerted("cem"));
}

TEST(a_sender_who_goes_after_the_answer_is_reported_until_her_time_off_ends)
{
    page_send("cem", ROUTINE, "cem");
    act("cem", ACT(WRITE));
    at("ann");
    assert_int_equal(duty_off_until("ann", "", f.time_ms + HOUR_MS), WP_OK);
    settle();
    assert_true(is_alerted("cem"));
    f.time_ms += HOUR_MS;
    settle();
    assert_string_equal(reports(), "-ann +ann");
}

TEST(somebody_who_is_paged_off_duty_can_take_the_page_until_the_last_device_ends)
{
    duty_change("cem", true);
    page_send("cem", ROUTINE, "cem");
    assert_true(is_alerted("ann"));
    act("cem", ACT(TAKE));
    assert_false(is_alerted("ann"));
    at("cem");
    assert_int_equal(APPLY(device_remove, "cem", "phone"), WP_OK);
    settle();
    assert_true(is_alerted("ann"));
    assert_string_equal(reports(), "-cem -cem");
}

TEST(a_finished_page_costs_nothing_until_it_is_asked_again)
{
    holder_set("cem");
    page_send("%cardio", ROUTINE, "cem");
    act("cem", ACT(DONE));
    uint64_t before = records();
    lock_set("cem", true);
    assert_int_equal(records(), before);
    act("ann", ACT(WRITE));
    assert_string_equal(reports(), "-cem");
    assert_true(is_alerted("ann"));
}

TEST_WITH(a_page_with_an_older_device_is_not_watched, set_up_at_level_6, tear_down)
{
    at("cem");
    prekey_put("cem", PREKEY_0_5_0);
    page_send("cem", URGENT, "cem");
    uint64_t before = records();
    duty_change("cem", true);
    duty_change("ann", true);
    assert_int_equal(records(), before);
}

static uint32_t statuses_kept(const char *user)
{
    at(user);
    const struct wp_lane *rows = &mailbox(user)->lanes[ROUTINE];
    uint32_t count = 0;
    for (uint32_t i = 0; i < rows->count; i++) {
        count += wp_row_is_status(f.machine, wp_lane_row(rows, i));
    }
    return count;
}

TEST_WITH(a_status_that_no_device_will_get_is_not_kept, set_up_at_level_6, tear_down)
{
    at("eve");
    assert_int_equal(APPLY(user_add, "eve"), WP_OK);
    assert_int_equal(fixture_enrol_now(&f, "eve", "phone", 5)->error, WP_OK);
    phone_subscribe("eve");
    page_send("eve", URGENT, "eve");
    act("ann", ACT(WRITE));
    assert_int_equal(statuses_kept("eve"), 1);
    prekey_put("eve", PREKEY_0_5_0);
    assert_int_equal(statuses_kept("eve"), 0);
}

TEST(a_cover_who_is_off_duty_leaves_the_page_with_the_addressee)
{
    at("bob");
    cover_set("bob", "cem");
    duty_change("cem", true);
    page_send("bob", URGENT, "bob");
    act("bob", ACT(OPEN));
    f.time_ms += URGENT_MS;
    settle();
    assert_true(home()->page.status.is_overdue);
    assert_string_equal(reports(), "-cem");
    assert_false(is_alerted("ann"));
}

TEST(a_page_climbs_at_once_after_the_last_cant_and_ends_with_a_take)
{
    at("cem");
    cover_set("cem", "bob");
    at("bob");
    cover_set("bob", "dev");
    page_send("cem", URGENT, "cem");
    act("cem", ACT(OPEN));
    assert_true(is_reminded("cem"));
    act("cem", ACT(DECLINE));
    assert_false(is_reminded("cem"));
    assert_int_equal(part_of("bob")->state, WP_PART_ASKED);
    assert_true(is_reminded("bob"));
    act("bob", ACT(TAKE));
    assert_false(is_reminded("bob"));
    f.time_ms += URGENT_MS;
    settle();
    assert_null(part_of("dev"));
    assert_false(home()->page.status.is_overdue);
}

TEST(a_covers_cant_does_not_hurry_a_page_that_the_addressee_can_still_take)
{
    at("cem");
    cover_set("cem", "bob");
    at("bob");
    cover_set("bob", "dev");
    page_send("cem", URGENT, "cem");
    f.time_ms += URGENT_MS;
    settle();
    act("bob", ACT(DECLINE));
    assert_null(part_of("dev"));
    act("ann", ACT(DONE));
    f.time_ms += URGENT_MS;
    settle();
    assert_null(part_of("dev"));
}
