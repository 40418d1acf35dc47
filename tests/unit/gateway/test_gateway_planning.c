/* An integration's messages wait for their plans, and are then sealed with held key parts
 * (gateway/upstream/planning.c, proto/plan.c). */
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/error.h"
#include "gateway/mqtt/sealed.h"
#include "gateway/upstream/planning.h"
#include "proto/crypto/signed.h"
#include "tests/support/secure_fixture.h"
#include "tests/support/test.h"

#define ASKS_MAX 64U
#define OWNER 7U

/* The role's chain is Cat, then Dan, whose device has no prekey. Bob and Cat cover for each other. */
enum { BOB, CAT, DAN, PEOPLE };
static const char *const names[PEOPLE] = {"bob", "cat", "dan"};

static struct {
    struct wp_sealing *sealing;
    struct wp_planning *planning;
    struct wp_arena arena;
    struct hospital hospital;
    struct device devices[PEOPLE];
    struct prekeys prekeys;
    struct {
        enum wp_plan_query query;
        char subject[WP_ADDRESS_SIZE];
        uint32_t number;
    } asks[ASKS_MAX];
    unsigned asked, answered;
    const char *silent, *down, *locked;
    const char *fallback;
    void (*header_change)(Wp__Header *header);
    char *earlier; /* The address of the page that the next message follows. */
    uint64_t now_ms, publish;
    Wp__Header header;
    Wp__Envelope envelope;
} fixture;

static bool is(const char *name, const char *other)
{
    return name && strcmp(name, other) == 0;
}

static int ask(void *context, uint64_t owner, const struct wp_plan_question *question)
{
    (void)context;
    assert_true(owner == OWNER && fixture.asked < ASKS_MAX);
    if (is(fixture.down, question->subject) && question->hurries) {
        return WP_E_UNAVAILABLE;
    }
    fixture.asks[fixture.asked].query = question->query;
    fixture.asks[fixture.asked].number = question->number;
    (void)snprintf(fixture.asks[fixture.asked++].subject, WP_ADDRESS_SIZE, "%s", question->subject);
    return WP_OK;
}

static void devices_pack(const char *user, struct wp_buffer *out)
{
    Wp__Devices devices = WP__DEVICES__INIT;
    Wp__DeviceKeys keys = WP__DEVICE_KEYS__INIT, *list = &keys;
    for (int i = 0; i < PEOPLE; i++) {
        if (is(user, names[i])) {
            keys.chain = &fixture.devices[i].chain;
            keys.prekey = i == DAN ? NULL : fixture.prekeys.prekey;
            keys.locked = is(fixture.locked, user);
            devices.person = true;
            devices.devices = &list;
            devices.n_devices = 1;
        }
    }
    devices.reused_ms = 1; /* A router's answer is never empty. */
    assert_int_equal(wp_message_append(&devices.base, out), WP_OK);
}

static void plan_pack(bool step, char *address, struct wp_buffer *out)
{
    Wp__Plan plan = WP__PLAN__INIT;
    char *holder = wp_lend_text("bob");
    char *next[] = {wp_lend_text("cat"), wp_lend_text("dan")};
    plan.people = step ? &address : &holder;
    plan.n_people = step || address[0] == '%';
    plan.next = next;
    plan.n_next = step ? 0 : address[0] == '%' ? 2 : 1;
    plan.cover = wp_lend_text(!step ? "" : is(address, "cat") ? "bob" : "cat");
    assert_int_equal(wp_message_append(&plan.base, out), WP_OK);
}

static void reroute_pack(struct wp_buffer *out)
{
    Wp__Plan plan = WP__PLAN__INIT;
    plan.fallback = wp_lend_text(fixture.fallback);
    plan.last_resort = wp_lend_text("dan");
    assert_int_equal(wp_message_append(&plan.base, out), WP_OK);
}

/* Answers until nothing is asked any more. Returns the numbers of the messages that have left. */
static const char *run(void)
{
    static char left[64];
    size_t used = 0;
    struct wp_planned message;
    left[0] = '\0';
    do {
        for (; fixture.answered < fixture.asked; fixture.answered++) {
            struct wp_buffer packed = WP_BUFFER_INIT;
            char *subject = fixture.asks[fixture.answered].subject;
            enum wp_plan_query query = fixture.asks[fixture.answered].query;
            if (query == WP_PLAN_KEYS) {
                devices_pack(subject, &packed);
            } else if (query == WP_PLAN_REROUTE) {
                reroute_pack(&packed);
            } else {
                plan_pack(query == WP_PLAN_STEP, subject, &packed);
            }
            if (!is(fixture.silent, subject)) {
                wp_planning_answered(fixture.planning, fixture.asks[fixture.answered].number, WP_OK,
                    wp_slice(packed.data, packed.size), fixture.now_ms);
            }
            wp_buffer_free(&packed);
        }
        while (wp_planning_take(fixture.planning, fixture.now_ms, &message)) {
            left[used++] = (char)('0' + message.publish);
            left[used] = '\0';
        }
    } while (fixture.answered < fixture.asked);
    return left;
}

/* Returns whether the message waits. */
static bool hold(const char *address, Wp__Lane lane)
{
    static const uint8_t id[WP_UUID_SIZE] = {1};
    struct wp_address to = wp_address_parse(address);
    wp__header__init(&fixture.header);
    wp__envelope__init(&fixture.envelope);
    fixture.header.version = 1;
    fixture.header.message_id = wp_lend_bytes(id, sizeof id);
    fixture.header.sender = wp_lend_text("lab");
    fixture.header.sender_device = wp_lend_text("main");
    fixture.header.recipient = wp_lend_text(to.name);
    fixture.header.to_role = to.kind == WP_ADDRESS_ROLE;
    fixture.header.lane = lane;
    fixture.header.received_ms = NOW_MS;
    if (fixture.header_change) {
        fixture.header_change(&fixture.header);
    }
    fixture.envelope.header = &fixture.header;
    fixture.envelope.earlier = &fixture.earlier;
    fixture.envelope.n_earlier = fixture.earlier != NULL;
    fixture.envelope.body = wp_lend_bytes("K 6.8", 5);
    const struct wp_planned message = {OWNER, ++fixture.publish, &fixture.envelope, false};
    return wp_planning_hold(fixture.planning, &message, ++fixture.now_ms);
}

static Wp__Envelope *sealed(void)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_submit_list list;
    ProtobufCMessage *envelope;
    assert_int_equal(wp_sealing_seal_envelope(fixture.sealing, &fixture.envelope, &packed, &list), WP_OK);
    assert_null(memmem(packed.data, packed.size, "K 6.8", 5));
    assert_int_equal(wp_schema_decode(&wp__envelope__descriptor, wp_slice(packed.data, packed.size),
                         &fixture.arena, &envelope),
        WP_OK);
    wp_buffer_free(&packed);
    return (Wp__Envelope *)envelope;
}

static const Wp__Letter *assert_opens(
    const Wp__Envelope *envelope, size_t index, int person, const char *address)
{
    const Wp__KeyPart *part = envelope->held->parts[index];
    struct wp_letter_bound bound = {
        .sender = "lab", .sender_device = "main", .recipient = address, .id = {1}};
    struct wp_buffer data = WP_BUFFER_INIT;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    Wp__SealedKey *box;
    Wp__Letter *letter;
    assert_int_equal(wp_schema_decode(&wp__sealed_key__descriptor, wp_slice(part->part.data, part->part.len),
                         &fixture.arena, (ProtobufCMessage **)&box),
        WP_OK);
    assert_int_equal(wp_letter_bind(&bound, part->device, &data), WP_OK);
    assert_int_equal(
        wp_key_open_anonymous(&fixture.devices[person].keys, wp_slice(data.data, data.size), box, key),
        WP_OK);
    assert_int_equal(wp_letter_open(&bound, key, wp_slice(envelope->body.data, envelope->body.len),
                         &fixture.arena, &letter),
        WP_OK);
    assert_memory_equal(letter->text.data, "K 6.8", 5);
    wp_buffer_free(&data);
    return letter;
}

static int setup(void **state)
{
    (void)state;
    assert_true(sodium_init() >= 0);
    memset(&fixture, 0, sizeof fixture);
    fixture.now_ms = 1000000;
    fixture.fallback = "";
    wp_arena_init(&fixture.arena, 1U << 22);
    hospital_make(&fixture.hospital);
    for (int i = 0; i < PEOPLE; i++) {
        device_make(&fixture.devices[i], &fixture.hospital, names[i], "phone");
    }
    prekeys_make(&fixture.prekeys, &fixture.devices[BOB]);
    assert_int_equal(wp_sealing_create(&fixture.sealing), WP_OK);
    assert_int_equal(wp_planning_create(fixture.sealing, ask, NULL, &fixture.planning), WP_OK);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    wp_planning_destroy(&fixture.planning);
    wp_sealing_destroy(&fixture.sealing);
    wp_arena_fini(&fixture.arena);
    for (int i = 0; i < PEOPLE; i++) {
        device_free(&fixture.devices[i]);
    }
    return 0;
}

TEST_FIXTURE(setup, teardown);

TEST(test_a_role_gets_only_held_parts_for_devices_with_a_prekey)
{
    assert_true(hold("%cardio", WP__LANE__ROUTINE));
    assert_string_equal(run(), "1");
    const Wp__Envelope *envelope = sealed();
    assert_int_equal(envelope->n_key_parts, 0);
    assert_int_equal(envelope->held->n_parts, 2);
    assert_opens(envelope, 0, BOB, "%cardio");
    assert_opens(envelope, 1, CAT, "%cardio");

    unsigned before = fixture.asked; /* The next message asks only who holds it. */
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "2");
    assert_int_equal(fixture.asked, before + 1);
}

TEST(test_a_stat_to_a_person_is_held_for_the_covers_once)
{
    assert_false(hold("bob", WP__LANE__URGENT));
    assert_int_equal(fixture.asked, 0);
    assert_true(hold("bob", WP__LANE__STAT));
    assert_string_equal(run(), "2");
    const Wp__Envelope *envelope = sealed();
    assert_int_equal(envelope->n_key_parts, 1);
    assert_int_equal(envelope->held->n_parts, 1);
    assert_opens(envelope, 0, CAT, "bob");
    assert_false(hold("bob", WP__LANE__STAT));
    assert_false(hold("bob", WP__LANE__ROUTINE));
    assert_null(sealed()->held);
}

/* Only the fallback, which every message needs, is kept fresh meanwhile. */
static void pass_with_routine_traffic(uint64_t ms)
{
    fixture.now_ms += ms;
    assert_true(hold("bob", WP__LANE__ROUTINE));
    run();
}

TEST(test_a_stat_renews_a_recent_plan_without_waiting)
{
    assert_true(hold("bob", WP__LANE__STAT));
    assert_string_equal(run(), "1");
    pass_with_routine_traffic(WP_PLAN_GRACE_MS - 1);
    fixture.locked = "cat";
    assert_false(hold("bob", WP__LANE__STAT));
    assert_opens(sealed(), 0, CAT, "bob");
    assert_string_equal(run(), "");
    assert_false(hold("bob", WP__LANE__STAT));
    assert_null(sealed()->held);
    pass_with_routine_traffic(2ULL * WP_PLAN_GRACE_MS);
    assert_true(hold("bob", WP__LANE__STAT));
}

TEST(test_a_stat_to_a_role_waits_for_the_holder_but_not_for_recent_steps)
{
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "1");
    fixture.now_ms += WP_PLAN_GRACE_MS / 2;
    fixture.silent = "cat";
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "2");
    fixture.now_ms += 2ULL * WP_PLAN_FRESH_MS;
    fixture.silent = "bob";
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "");
}

TEST(test_a_locked_device_gets_no_part)
{
    fixture.locked = "bob";
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "1");
    assert_int_equal(sealed()->held->n_parts, 1);
    assert_true(hold("bob", WP__LANE__STAT)); /* Its text still reaches the cover. */
    assert_string_equal(run(), "2");
    assert_opens(sealed(), 0, CAT, "bob");
}

TEST(test_a_stat_does_not_wait_for_a_shard_without_a_leader)
{
    fixture.down = "cat";
    assert_true(hold("bob", WP__LANE__STAT));
    assert_string_equal(run(), "1");
    assert_null(sealed()->held);
}

TEST(test_a_silent_shard_costs_one_short_wait_and_no_order)
{
    fixture.silent = "cat";
    assert_true(hold("bob", WP__LANE__STAT));
    assert_string_equal(run(), "");
    assert_true(hold("bob", WP__LANE__ROUTINE));
    assert_false(hold("dan", WP__LANE__ROUTINE));
    fixture.now_ms += WP_PLANNING_WAIT_MS;
    assert_string_equal(run(), "12");
    assert_false(hold("bob", WP__LANE__STAT));
}

TEST(test_a_stat_passes_a_routine_message_that_waits_longer)
{
    fixture.silent = "dan";
    assert_true(hold("%cardio", WP__LANE__ROUTINE));
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "");
    fixture.now_ms += WP_PLANNING_WAIT_MS;
    assert_string_equal(run(), "2");
    fixture.now_ms += (uint64_t)WP_PLANNING_WAIT_MS * WP_PLAN_PATIENCE;
    assert_string_equal(run(), "1");
}

TEST(test_a_role_without_a_plan_is_sealed_for_nobody)
{
    fixture.silent = "%cardio";
    assert_true(hold("%cardio", WP__LANE__STAT));
    fixture.now_ms += (uint64_t)WP_PLANNING_WAIT_MS * WP_PLAN_PATIENCE;
    assert_string_equal(run(), "1");
    assert_null(sealed()->held);
}

TEST(test_an_integration_is_asked_about_once)
{
    assert_true(hold("printer", WP__LANE__STAT));
    assert_string_equal(run(), "1");
    fixture.now_ms += 10ULL * WP_PLAN_KEYS_FRESH_MS;
    assert_false(hold("printer", WP__LANE__STAT));
}

TEST(test_a_closed_connection_leaves_nothing)
{
    assert_true(hold("bob", WP__LANE__STAT));
    wp_planning_forget(fixture.planning, OWNER);
    assert_string_equal(run(), "");
}

TEST(test_only_a_device_with_a_part_is_given_the_released_text)
{
    assert_true(hold("%cardio", WP__LANE__STAT));
    assert_string_equal(run(), "1");
    const Wp__HeldParts *held = sealed()->held;
    Wp__Envelope notice = WP__ENVELOPE__INIT, *given;
    struct wp_slice payload;
    notice.released = wp_lend_bytes("original", 8);
    notice.key_parts = held->parts;
    notice.n_key_parts = held->n_parts;
    assert_int_equal(wp_sealed_release(&notice, "cat", "tablet", &fixture.arena, &payload), WP_E_NOT_FOUND);
    assert_int_equal(wp_sealed_release(&notice, "cat", "phone", &fixture.arena, &payload), WP_OK);
    assert_int_equal(
        wp_schema_decode(&wp__envelope__descriptor, payload, &fixture.arena, (ProtobufCMessage **)&given),
        WP_OK);
    assert_int_equal(given->n_key_parts, 1);
    assert_string_equal(given->key_parts[0]->device, "cat/phone");
}

/* Bob's shard has named his devices. Cat is the fallback. */
static void reroute_begin(void)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    fixture.fallback = "cat";
    devices_pack("bob", &packed);
    wp_sealing_planned_told(fixture.sealing, "bob", wp_slice(packed.data, packed.size));
    wp_buffer_free(&packed);
}

TEST(test_a_routine_message_to_a_person_is_held_for_the_fallback)
{
    reroute_begin();
    assert_true(hold("bob", WP__LANE__ROUTINE));
    assert_string_equal(run(), "1");
    assert_int_equal(sealed()->held->n_parts, 1);
    assert_opens(sealed(), 0, CAT, "bob");

    /* Steady traffic renews the plan without waiting, and so learns that the fallback is gone. */
    fixture.fallback = "";
    for (int i = 0; i < 30; i++) {
        fixture.now_ms += 100;
        assert_false(hold("bob", WP__LANE__ROUTINE));
        run();
    }
    assert_null(sealed()->held);
}

TEST(test_a_letter_says_whether_it_has_an_alert_key)
{
    reroute_begin();
    assert_true(hold("bob", WP__LANE__ROUTINE));
    run();
    assert_false(assert_opens(sealed(), 0, CAT, "bob")->has_alert_key);
    fixture.header.alert = wp_lend_bytes("0123456789abcdef", 16);
    assert_true(assert_opens(sealed(), 0, CAT, "bob")->has_alert_key);
}

TEST(test_a_message_to_an_unknown_user_asks_nothing)
{
    reroute_begin();
    assert_false(hold("printer", WP__LANE__URGENT));
    assert_int_equal(fixture.asked, 0);
}

TEST(test_a_silent_fallback_delays_one_message_briefly)
{
    reroute_begin();
    fixture.silent = "cat";
    assert_true(hold("bob", WP__LANE__ROUTINE));
    assert_string_equal(run(), "");
    fixture.now_ms += WP_PLANNING_WAIT_MS;
    assert_string_equal(run(), "1");
    assert_false(hold("bob", WP__LANE__ROUTINE));
}

static void fallback_skip(Wp__Header *header)
{
    header->skips_fallback = true;
}

static void choice_add(Wp__Header *header)
{
    static Wp__Choice choice = WP__CHOICE__INIT;
    static Wp__Choice *list = &choice;
    choice.address = wp_lend_text("cat");
    header->reroutes = &list;
    header->n_reroutes = 1;
    header->skips_fallback = true;
}

TEST(test_the_sender_s_choices_replace_the_fallback)
{
    reroute_begin();
    fixture.header_change = fallback_skip;
    hold("bob", WP__LANE__URGENT);
    run();
    assert_null(sealed()->held);
    fixture.header_change = choice_add;
    assert_true(hold("bob", WP__LANE__URGENT));
    assert_string_equal(run(), "2");
    assert_opens(sealed(), 0, CAT, "bob");
}

TEST(test_a_later_report_is_held_for_the_addressee_and_plan_of_the_earlier_page)
{
    reroute_begin();
    fixture.header_change = fallback_skip;
    fixture.earlier = wp_lend_text("bob");
    hold("bob", WP__LANE__ROUTINE);
    run();
    assert_int_equal(sealed()->held->n_parts, 1);
    assert_opens(sealed(), 0, CAT, "bob");
}

TEST(test_the_earlier_chain_is_followed_past_the_later_addressee)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    reroute_begin();
    devices_pack("cat", &packed);
    wp_sealing_planned_told(fixture.sealing, "cat", wp_slice(packed.data, packed.size));
    wp_buffer_free(&packed);
    fixture.earlier = wp_lend_text("dan"); /* Cat covers for Dan, and Bob for Cat. */
    assert_true(hold("cat", WP__LANE__ROUTINE));
    assert_string_equal(run(), "1");
    assert_opens(sealed(), 0, BOB, "cat");
}

static void refusal_set(Wp__Header *header)
{
    header->refusal = WP_E_INVALID;
}

TEST(test_a_refused_message_gets_a_fresh_plan_that_may_name_its_addressee)
{
    reroute_begin();
    hold("bob", WP__LANE__ROUTINE);
    run();
    fixture.fallback = "bob";
    fixture.header_change = refusal_set;
    assert_true(hold("bob", WP__LANE__ROUTINE));
    assert_string_equal(run(), "2");

    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__Envelope *envelope;
    assert_int_equal(wp_sealing_seal_unreached(fixture.sealing, &fixture.envelope, &packed), WP_OK);
    assert_int_equal(wp_schema_decode(&wp__envelope__descriptor, wp_slice(packed.data, packed.size),
                         &fixture.arena, (ProtobufCMessage **)&envelope),
        WP_OK);
    wp_buffer_free(&packed);
    assert_int_equal(envelope->n_key_parts, 0);
    assert_opens(envelope, 0, BOB, "bob");
}
