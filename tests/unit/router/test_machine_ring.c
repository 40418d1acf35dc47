/* Who is rung and when, on one shard in fake time. The simulator covers several shards, bridges and faults.
 */
#include <stdlib.h>

#include "proto/alert_order.h"
#include "router/state/ring/due.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define SECONDS(count) ((count) * UINT64_C(1000))
#define ROLE(name) WP__COMMAND_ROLE__ACTION__##name

static const char *const senders[] = {"ann", "s1", "s2", "s3", "s4"};

static struct {
    uint8_t keys, id[WP_UUID_SIZE]; /* The id is the last STAT's. */
    uint64_t attachments, claims, heard_until, alert_order;
    const char *unreachable, *cause;
    Wp__RingChannel channel; /* That the test is about. */
} now;

static void person_add(const char *user)
{
    person_enrol(user, ++now.keys);
}

static int target_set(const char *address, Wp__RingChannel channel, const char *target)
{
    Wp__RingTarget change = WP__RING_TARGET__INIT, *changes = &change;
    Wp__CommandRingTargets command = WP__COMMAND_RING_TARGETS__INIT;
    change.address = wp_lend_text(address);
    change.channel = channel;
    change.target = wp_lend_text(target);
    command.changes = &changes;
    command.n_changes = 1;
    return apply(WP_COMMAND_RING_TARGETS, &command.base);
}

static void team_add(const char *address, const char *member)
{
    assert_int_equal(APPLY(team_add, address + 1), WP_OK);
    assert_int_equal(APPLY(team_open, address + 1, true), WP_OK);
    assert_true(!member || APPLY(members_add, address + 1, &member, 1) == WP_OK);
    assert_int_equal(target_set(address, WP_RING_CALL, "4000"), WP_OK);
}

static void off_duty_set(const char *user)
{
    assert_int_equal(duty_off_until(user, "", 0), WP_OK);
}

/* It has a key part for `reader`, unless that is NULL. From the laboratory, it has an alert key. */
static int stat_from(const char *sender, const char *address, const char *reader)
{
    static const uint8_t key[WP_ALERT_SIZE] = {1};
    uint8_t packed[512];
    char device[32];
    struct wp_address to = wp_address_parse(address);
    struct sender from = {sender, "phone", ++now.attachments + 100, 0};
    Wp__KeyPart part = WP__KEY_PART__INIT, *parts = &part;
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    fixture_id(&f, ++f.time_ms, now.id);
    header.version = 1;
    header.message_id = wp_lend_bytes(now.id, WP_UUID_SIZE);
    header.sender = wp_lend_text(sender);
    header.sender_device = wp_lend_text("phone");
    header.recipient = wp_lend_text(to.name);
    header.to_team = to.kind == WP_ADDRESS_TEAM;
    header.to_role = to.kind == WP_ADDRESS_ROLE;
    header.lane = WP__LANE__STAT;
    header.sealing = WP__SEALING__DEVICE;
    if (strcmp(sender, "lab") == 0) {
        header.sealing = WP__SEALING__GATEWAY;
        header.alert = wp_lend_bytes(key, sizeof key);
        header.alert_order = now.alert_order = wp_alert_order_next(now.alert_order, f.time_ms);
    }
    envelope.header = &header;
    if (reader) {
        snprintf(device, sizeof device, "%s/phone", reader);
        part.device = device;
        part.key_id = newest_phone(reader)->enrolled->key_id;
        envelope.key_parts = &parts;
        envelope.n_key_parts = 1;
    }
    fixture_begin(&f);
    fixture_submit_raw(&f, &from, wp_slice(packed, wp__envelope__pack(&envelope, packed)));
    return fixture_apply(&f)->error;
}

static void stat_to(const char *person)
{
    assert_int_equal(stat_from("ann", person, person), WP_OK);
}

static void answer(uint8_t command_type, const char *user)
{
    assert_int_equal(page_answer(command_type, user, "ann", now.id, true), WP_OK);
}

static bool is_unreachable(const void *context, const char *person)
{
    (void)context;
    return strcmp(person, now.unreachable) == 0;
}

/* Lets time pass. Returns the addresses that a leader would offer. */
static const char *due_after(uint64_t time_ms)
{
    static char text[128];
    struct wp_ring_dues dues = {0};
    pass(time_ms);
    const struct wp_ring_query query = {NULL, f.time_ms, is_unreachable, NULL};
    assert_int_equal(wp_ring_dues_find(f.machine, &query, &dues), WP_OK);
    char *end = stpcpy(text, " ");
    end[1] = '\0';
    for (uint32_t i = 0; i < dues.count;
        i = (uint32_t)(wp_ring_dues_end(&dues, &dues.items[i]) - dues.items)) {
        if (dues.items[i].ring->channel == now.channel && wp_ring_can_begin(&dues.items[i], f.time_ms)) {
            end = stpcpy(stpcpy(end, dues.items[i].ring->address), " ");
        }
    }
    end[-1] = '\0';
    free(dues.items);
    return text + 1;
}

static const Wp__RecordRing *ring_of(const char *address)
{
    return wp_machine_ring(f.machine, address, now.channel);
}

static Wp__RingKey key_of(const char *address, uint64_t id)
{
    Wp__RingKey key = WP__RING_KEY__INIT;
    key.address = wp_lend_text(address);
    key.channel = now.channel;
    key.claim = id;
    return key;
}

static int claim_as(uint64_t id, const char *address, const char *const *announced)
{
    Wp__RingKey key = key_of(address, id);
    Wp__CommandRingClaim command = WP__COMMAND_RING_CLAIM__INIT;
    command.ring = &key;
    command.senders = (char **)(uintptr_t)announced;
    while (announced[command.n_senders]) {
        command.n_senders++;
    }
    command.unreachable = is_unreachable(NULL, address);
    return apply(WP_COMMAND_RING_CLAIM, &command.base);
}

static int claim(const char *address)
{
    return claim_as(++now.claims, address, NAMES("ann", "lab"));
}

static int result_as(uint64_t id, const char *address, Wp__RingOutcome outcome)
{
    Wp__RingKey key = key_of(address, id);
    Wp__CommandRingResult command = WP__COMMAND_RING_RESULT__INIT;
    command.ring = &key;
    command.outcome = outcome;
    command.cause = wp_lend_text(now.cause);
    return apply(WP_COMMAND_RING_RESULT, &command.base);
}

static void finish(const char *address, Wp__RingOutcome outcome)
{
    assert_int_equal(result_as(ring_of(address)->claim->id, address, outcome), WP_OK);
}

static void ring(const char *address, Wp__RingOutcome outcome)
{
    assert_int_equal(claim(address), WP_OK);
    finish(address, outcome);
}

static bool is_needed(const char *address)
{
    return wp_ring_is_needed(f.machine, ring_of(address), f.time_ms);
}

/* Ann's notices of rings since the last call. */
static const char *heard(void)
{
    static char text[2048];
    char *end = stpcpy(text, ", ");
    *end = '\0';
    for (struct wp_receipt_view view;
        wp_machine_receipt(f.machine, mailbox("ann")->number, now.heard_until + 1, &view) == WP_OK;
        now.heard_until++) {
        if (view.state >= WP__RECEIPT_STATE__RING && view.state <= WP__RECEIPT_STATE__RING_ROLE) {
            const char *sigil =
                wp_address_prefix((enum wp_address_kind)(view.state - WP__RECEIPT_STATE__RING));
            end += sprintf(end, "%s %s%s, ", wp_ring_outcome_find(view.error)->word, sigil, view.person);
        }
    }
    end[-2] = '\0';
    return text + 2;
}

static const struct wp_trace *trace(void)
{
    return wp_trace_newest(f.machine, now.id);
}

/* Bob, Cem and Desk have phones and numbers. Nia has only a number. No STAT becomes overdue. */
static int set_up(void **state)
{
    (void)state;
    memset(&now, 0, sizeof now);
    now.unreachable = now.cause = "";
    fixture_init(&f);
    f.limits.ring_after_s = 30;
    f.limits.stat_ring_hours = 12;
    f.limits.mailbox_messages_max = 1000;
    f.limits.mailbox_bytes_max = 1U << 30;
    fixture_restart(&f);
    assert_int_equal(APPLY(user_add, "nia"), WP_OK);
    fixture_user(&f, "lab", 1);
    for (const char *const *name = NAMES("ann", "bob", "cem", "desk"); *name; name++) {
        person_add(*name);
    }
    for (const char *const *name = NAMES("bob", "cem", "nia", "desk"); *name; name++) {
        assert_int_equal(target_set(*name, WP_RING_CALL, "4711"), WP_OK);
    }
    return 0;
}

TEST_FIXTURE(set_up, machine_tear_down);

static void escalation_start(const char *last_resort)
{
    f.limits.stat_deadline_s = DEADLINE_MS / 1000;
    snprintf(f.limits.default_cover, sizeof f.limits.default_cover, "%s", last_resort);
    fixture_restart(&f);
}

TEST(a_delivered_stat_rings_twice_and_stays_open)
{
    stat_to("bob");
    fixture_acknowledge_one(&f, mailbox("bob")->number, 1, WP__LANE__STAT, 1);
    assert_string_equal(due_after(SECONDS(29)), "");
    assert_int_equal(claim("bob"), WP_E_NOT_FOUND);
    assert_string_equal(due_after(SECONDS(1)), "bob");
    ring("bob", WP_RING(RING_UNCONFIRMED));
    assert_string_equal(due_after(SECONDS(9)), "");
    assert_string_equal(due_after(SECONDS(1)), "bob");
    ring("bob", WP_RING(RING_UNANSWERED));
    assert_string_equal(due_after(HOUR_MS), "");
    assert_string_equal(
        heard(), "ring-started bob, ring-unconfirmed bob, ring-started bob, ring-unanswered bob");
    assert_int_equal(trace()->page.state, WP_PAGE_WAITING);
}

static unsigned failed_calls_count(const char *person, const char *cause)
{
    unsigned count = 0;
    now.cause = cause;
    stat_to(person);
    for (; count < 20 && strcmp(due_after(SECONDS(30)), person) == 0; count++) {
        ring(person, WP_RING(RING_FAILED));
    }
    answer(WP_COMMAND_ACKNOWLEDGE, person);
    return count;
}

TEST(refused_calls_outlast_a_short_outage)
{
    assert_int_equal(failed_calls_count("cem", "status-503"), 6);
    assert_int_equal(failed_calls_count("desk", "timeout"), 2);
}

TEST(the_key_ends_the_calls_but_not_the_escalation)
{
    escalation_start("");
    cover_set("bob", "cem");
    stat_to("bob");
    assert_string_equal(due_after(SECONDS(30)), "bob");
    ring("bob", WP_RING(RING_CONFIRMED));
    assert_string_equal(due_after(DEADLINE_MS - SECONDS(30)), "");
    assert_int_equal(trace()->page.state, WP_PAGE_ESCALATING);
    assert_string_equal(due_after(SECONDS(30)), "cem");
    assert_int_equal(claim("cem"), WP_OK);
    assert_int_equal(ring_of("cem")->claim->notice, WP__RING_NOTICE__NOTICE_UNANSWERED);
}

TEST(whoever_cannot_be_woken_is_rung_at_once)
{
    now.unreachable = "bob";
    stat_to("bob");
    stat_to("cem");
    assert_int_equal(stat_from("ann", "nia", NULL), WP_E_NO_DEVICE);
    assert_string_equal(due_after(0), "bob nia");
    ring("bob", WP_RING(RING_BUSY));
    now.unreachable = "";
    assert_string_equal(due_after(SECONDS(10)), "bob nia");
}

TEST(no_claim_succeeds_after_the_end_and_a_call_is_stopped)
{
    stat_to("bob");
    assert_string_equal(due_after(SECONDS(30)), "bob");
    answer(WP_COMMAND_ACKNOWLEDGE, "bob");
    assert_int_equal(claim("bob"), WP_E_NOT_FOUND);
    stat_to("bob");
    assert_string_equal(due_after(SECONDS(30)), "bob");
    assert_int_equal(claim("bob"), WP_OK);
    assert_true(is_needed("bob"));
    answer(WP_COMMAND_DECLINE, "bob");
    assert_false(is_needed("bob"));
    finish("bob", WP_RING(RING_STOPPED));
    assert_string_equal(heard(), "ring-started bob, ring-stopped bob");
    assert_string_equal(due_after(HOUR_MS), "");
}

TEST(a_target_has_one_claim_and_a_lost_one_uses_no_attempt)
{
    stat_to("bob");
    pass(SECONDS(30));
    assert_int_equal(claim_as(7, "bob", NAMES("ann")), WP_OK);
    assert_int_equal(claim_as(7, "bob", NAMES("ann")), WP_OK);
    assert_int_equal(claim_as(8, "bob", NAMES("ann")), WP_E_NOT_FOUND);
    assert_int_equal(result_as(8, "bob", WP_RING(RING_CONFIRMED)), WP_E_NOT_FOUND);
    assert_int_equal(result_as(7, "bob", WP_RING(TEXT_ACCEPTED)), WP_E_INVALID);
    assert_int_equal(result_as(7, "bob", WP_RING(RING_LOST)), WP_OK);
    assert_int_equal(claim_as(7, "bob", NAMES("ann")), WP_E_NOT_FOUND);
    assert_int_equal(result_as(0, "bob", WP_RING(RING_CONFIRMED)), WP_E_INVALID);
    assert_string_equal(heard(), "ring-started bob, ring-lost bob");
    assert_string_equal(due_after(0), "bob");
}

TEST(the_sender_hears_once_that_no_bridge_can_call)
{
    stat_to("bob");
    pass(SECONDS(30));
    assert_int_equal(result_as(0, "bob", WP_RING(RING_UNAVAILABLE)), WP_OK);
    assert_int_equal(result_as(0, "bob", WP_RING(RING_UNAVAILABLE)), WP_OK);
    assert_string_equal(heard(), "ring-unavailable bob");
    assert_string_equal(due_after(UINT64_C(11) * HOUR_MS), "bob");
    assert_string_equal(due_after(HOUR_MS), "");
}

TEST(a_long_outage_neither_fills_the_trace_nor_uses_the_attempts)
{
    stat_to("bob");
    pass(SECONDS(30));
    for (int i = 0; i < 100; i++) {
        ring("bob", WP_RING(RING_UNAVAILABLE));
    }
    assert_int_equal(wp_ring_history_read(trace(), ring_of("bob"), 0).steps, WP_RING_STEPS_MAX);
    ring("bob", WP_RING(RING_UNANSWERED));
    assert_string_equal(due_after(SECONDS(10)), "bob");
    ring("bob", WP_RING(RING_UNANSWERED));
    assert_string_equal(due_after(HOUR_MS), "");
}

TEST(a_storm_makes_a_handful_of_calls_and_drops_none)
{
    uint32_t calls = 0;
    for (uint32_t second = 0; second < 600; second++) {
        for (uint32_t i = 0; second < 20 && i < 10; i++) {
            assert_int_equal(stat_from(senders[i % 5], "bob", "bob"), WP_OK);
        }
        f.time_ms += SECONDS(1);
        if (claim("bob") == WP_OK) {
            f.time_ms += SECONDS(25);
            finish("bob", WP_RING(RING_UNANSWERED));
            calls++;
        }
    }
    assert_int_equal(calls, 3);
    for (const struct wp_trace *each = TAILQ_FIRST(&f.machine->traces.all); each;
        each = TAILQ_NEXT(each, all)) {
        assert_int_equal(wp_ring_history_read(each, ring_of("bob"), 0).attempts, 2);
    }
}

TEST(a_person_rests_after_a_call_and_the_next_stat_waits)
{
    stat_to("bob");
    pass(SECONDS(30));
    ring("bob", WP_RING(RING_CONFIRMED));
    stat_to("bob");
    assert_string_equal(due_after(SECONDS(59)), "");
    assert_string_equal(due_after(SECONDS(1)), "bob");
}

TEST(a_stat_gets_its_second_call_whatever_became_of_the_one_before)
{
    for (int i = 0; i < 2; i++) {
        stat_to("bob");
        pass(SECONDS(30));
        ring("bob", WP_RING(RING_UNANSWERED));
        assert_string_equal(due_after(SECONDS(10)), "bob");
        answer(WP_COMMAND_ACKNOWLEDGE, "bob");
    }
}

TEST(a_call_that_lacked_the_number_is_made_again)
{
    assert_int_equal(stat_from("ann", "nia", NULL), WP_E_NO_DEVICE);
    assert_int_equal(claim("nia"), WP_OK);
    Wp__RingKey key = key_of("nia", now.claims);
    Wp__CommandRingResult command = WP__COMMAND_RING_RESULT__INIT;
    command.ring = &key;
    command.outcome = WP_RING(RING_CONFIRMED);
    command.cause = wp_lend_text(WP_RING_INCOMPLETE);
    assert_int_equal(apply(WP_COMMAND_RING_RESULT, &command.base), WP_OK);
    assert_string_equal(due_after(SECONDS(60)), "nia");
}

TEST(members_are_not_rung_but_their_team_is)
{
    team_add("#icu", "bob");
    assert_int_equal(stat_from("ann", "#icu", "bob"), WP_OK);
    assert_string_equal(due_after(SECONDS(29)), "");
    assert_string_equal(due_after(SECONDS(1)), "#icu");
    ring("#icu", WP_RING(RING_CONFIRMED));
    assert_string_equal(heard(), "ring-started #icu, ring-confirmed #icu");
}

TEST(a_role_rings_its_present_holder_even_off_duty)
{
    cardio_apply(ROLE(ADD), NULL);
    cardio_apply(ROLE(OVERRIDE_ADD), "bob");
    off_duty_set("bob");
    assert_int_equal(stat_from("ann", "%cardio", NULL), WP_OK);
    assert_string_equal(due_after(SECONDS(30)), "bob");
    cardio_apply(ROLE(OVERRIDE_ADD), "cem");
    assert_string_equal(due_after(0), "");
    assert_string_equal(due_after(SECONDS(30)), "cem");
    stat_to("bob");
    assert_string_equal(due_after(SECONDS(30)), "cem");
}

TEST(a_covering_role_does_not_ring_its_former_holder)
{
    escalation_start("");
    cardio_apply(ROLE(ADD), NULL);
    cardio_apply(ROLE(OVERRIDE_ADD), "bob");
    cover_set("nia", "%cardio");
    assert_int_equal(stat_from("ann", "nia", NULL), WP_E_NO_DEVICE);
    pass(0);
    assert_string_equal(due_after(SECONDS(30)), "bob nia");
    cardio_apply(ROLE(OVERRIDE_ADD), "cem");
    assert_string_equal(due_after(SECONDS(30)), "cem nia");
}

TEST(a_roles_telephone_rings_again_for_its_next_holder)
{
    cardio_apply(ROLE(ADD), NULL);
    cardio_apply(ROLE(OVERRIDE_ADD), "bob");
    assert_int_equal(target_set("%cardio", WP_RING_CALL, "4200"), WP_OK);
    assert_int_equal(stat_from("ann", "%cardio", NULL), WP_OK);
    pass(SECONDS(30));
    ring("%cardio", WP_RING(RING_CONFIRMED));
    assert_string_equal(due_after(SECONDS(100)), "bob");
    cardio_apply(ROLE(OVERRIDE_ADD), "cem");
    assert_string_equal(due_after(SECONDS(30)), "%cardio cem");
    pass(UINT64_C(12) * HOUR_MS);
    cardio_apply(ROLE(OVERRIDE_ADD), "bob");
    assert_null(strstr(due_after(SECONDS(30)), "%cardio"));
}

static uint64_t queued_ms(const char *address)
{
    struct wp_ring_dues dues = {0};
    const struct wp_ring_query query = {address, f.time_ms, is_unreachable, NULL};
    assert_int_equal(wp_ring_dues_find(f.machine, &query, &dues), WP_OK);
    uint64_t time_ms = wp_ring_queued_ms(dues.items);
    free(dues.items);
    return time_ms;
}

TEST(the_last_resort_and_first_calls_go_before_a_second_call)
{
    escalation_start("desk");
    stat_to("bob");
    stat_to("cem");
    pass(SECONDS(50));
    ring("bob", WP_RING(RING_UNANSWERED));
    assert_string_equal(due_after(DEADLINE_MS), "bob cem desk");
    assert_true(queued_ms("desk") < queued_ms("cem") && queued_ms("cem") < queued_ms("bob"));
}

TEST(a_vacant_role_rings_its_own_number_at_once)
{
    cardio_apply(ROLE(ADD), NULL);
    assert_int_equal(target_set("%cardio", WP_RING_CALL, "4200"), WP_OK);
    escalation_start("desk");
    assert_int_equal(stat_from("ann", "%cardio", NULL), WP_OK);
    assert_string_equal(due_after(0), "%cardio desk");
    cardio_apply(ROLE(REMOVE), NULL);
    assert_null(ring_of("%cardio"));
}

TEST(the_last_resort_is_rung_until_somebody_responds)
{
    team_add("#switchboard", NULL);
    escalation_start("#switchboard");
    assert_int_equal(target_set("bob", WP_RING_CALL, ""), WP_OK);
    stat_to("bob");
    assert_string_equal(due_after(DEADLINE_MS), "#switchboard");
    for (int round = 0; round < 30; round++) {
        ring("#switchboard", WP_RING(RING_UNANSWERED));
        assert_string_equal(due_after(SECONDS(10)), "#switchboard");
        ring("#switchboard", WP_RING(RING_UNCONFIRMED));
        assert_string_equal(due_after(SECONDS(119)), "");
        assert_string_equal(due_after(SECONDS(1)), "#switchboard");
    }
    heard();
    ring("#switchboard", WP_RING(RING_CONFIRMED));
    assert_string_equal(heard(), "ring-confirmed #switchboard");
    assert_int_equal(wp_ring_history_read(trace(), ring_of("#switchboard"), 0).steps, WP_RING_STEPS_MAX + 1);
    assert_string_equal(due_after(HOUR_MS), "");
    assert_true(wp_page_overdue(trace()->page.state));
}

TEST(without_a_device_a_call_counts_only_for_the_senders_it_announces)
{
    for (size_t i = 5; i-- > 0;) {
        assert_int_equal(stat_from(senders[i], "nia", NULL), WP_E_NO_DEVICE);
    }
    assert_int_equal(claim_as(100, "nia", NAMES("s4", "s3", "s2")), WP_OK);
    finish("nia", WP_RING(RING_CONFIRMED));
    assert_string_equal(heard(), "");
    assert_string_equal(due_after(SECONDS(60)), "nia");
    assert_int_equal(claim_as(101, "nia", NAMES("s1", "ann")), WP_OK);
    finish("nia", WP_RING(RING_CONFIRMED));
    assert_string_equal(heard(), "ring-started nia, ring-confirmed nia");
    assert_string_equal(due_after(HOUR_MS), "");
}

/* Bob has a STAT from each of so many senders, and the newest from Ann. */
static void storm_start(unsigned others)
{
    for (unsigned i = 1; i <= others; i++) {
        char sender[16];
        snprintf(sender, sizeof sender, "s%u", i);
        assert_int_equal(stat_from(sender, "bob", "bob"), WP_OK);
    }
    stat_to("bob");
    pass(SECONDS(30));
}

/* Rings Bob until nothing is due, and returns how often. Each ring gets to `announced` senders. */
static unsigned storm_ring(Wp__RingOutcome outcome, uint32_t announced)
{
    unsigned count = 0;
    for (; due_after(SECONDS(60))[0]; count++) {
        assert_true(count < 100);
        const char *offered[WP_RING_SENDERS_MAX + 1] = {NULL};
        char *unannounced[WP_RING_SENDERS_MAX];
        struct wp_ring_dues dues = {0};
        const struct wp_ring_query query = {"bob", f.time_ms, is_unreachable, NULL};
        Wp__RingKey key = key_of("bob", ++now.claims);
        Wp__CommandRingResult command = WP__COMMAND_RING_RESULT__INIT;
        command.ring = &key;
        command.outcome = outcome;
        command.unannounced = unannounced;
        assert_int_equal(wp_ring_dues_find(f.machine, &query, &dues), WP_OK);
        for (uint32_t i = 0; i < dues.count && i < WP_RING_SENDERS_MAX; i++) {
            offered[i] = dues.items[i].trace->page.head.sender;
            if (i >= announced) {
                unannounced[command.n_unannounced++] = wp_lend_text(offered[i]);
            }
        }
        free(dues.items);
        assert_int_equal(claim_as(now.claims, "bob", offered), WP_OK);
        assert_int_equal(apply(WP_COMMAND_RING_RESULT, &command.base), WP_OK);
    }
    return count;
}

TEST(a_call_that_ends_early_is_made_again_for_the_other_senders)
{
    storm_start(2);
    assert_int_equal(storm_ring(WP_RING(RING_CONFIRMED), 1), 3);
    assert_string_equal(heard(), "ring-started bob, ring-stopped bob, ring-started bob, ring-stopped bob, "
                                 "ring-started bob, ring-confirmed bob");
}

TEST(with_the_app_a_storm_makes_two_calls_and_confirms_only_the_announced)
{
    storm_start(29);
    assert_int_equal(storm_ring(WP_RING(RING_CONFIRMED), 3), 2);
    assert_string_equal(
        heard(), "ring-started bob, ring-unconfirmed bob, ring-started bob, ring-unconfirmed bob");
}

TEST(with_the_app_a_storm_makes_few_calls_even_if_each_ends_early)
{
    storm_start(29);
    assert_int_equal(storm_ring(WP_RING(RING_CONFIRMED), 1), 4);
}

TEST(somebody_whose_app_cannot_be_woken_hears_every_sender)
{
    now.unreachable = "bob";
    storm_start(11);
    assert_int_equal(storm_ring(WP_RING(RING_CONFIRMED), 3), 4);
    assert_string_equal(heard(), "ring-started bob, ring-confirmed bob");
}

TEST(a_numeric_pager_gets_a_text_for_each_sender)
{
    now.channel = WP_RING_TEXT;
    assert_int_equal(target_set("bob", WP_RING_CALL, ""), WP_OK);
    assert_int_equal(target_set("bob", WP_RING_TEXT, "pager:4711"), WP_OK);
    storm_start(4);
    assert_int_equal(storm_ring(WP_RING(TEXT_ACCEPTED), 1), 5);
    assert_string_equal(heard(), "text-accepted bob");
}

TEST(a_text_is_sent_once_whatever_becomes_of_the_call)
{
    assert_int_equal(target_set("bob", WP_RING_TEXT, "pager:4711"), WP_OK);
    stat_to("bob");
    pass(SECONDS(30));
    assert_int_equal(claim("bob"), WP_OK);
    now.channel = WP_RING_TEXT;
    ring("bob", WP_RING(TEXT_FAILED));
    assert_string_equal(due_after(SECONDS(10)), "bob");
    ring("bob", WP_RING(TEXT_ACCEPTED));
    assert_string_equal(due_after(HOUR_MS), "");
    assert_string_equal(heard(), "ring-started bob, text-failed bob, text-accepted bob");
}

TEST(an_alarm_that_is_often_replaced_rings_in_time_and_to_the_end)
{
    for (int i = 0; i < 3; i++) {
        assert_string_equal(due_after(0), "");
        assert_int_equal(stat_from("lab", "bob", "bob"), WP_OK);
        pass(SECONDS(10));
    }
    assert_string_equal(due_after(0), "bob");
    assert_int_equal(claim("bob"), WP_OK);
    assert_int_equal(stat_from("lab", "bob", "bob"), WP_OK);
    assert_true(is_needed("bob"));
}

TEST(a_corrected_number_is_rung_anew)
{
    stat_to("bob");
    pass(SECONDS(30));
    ring("bob", WP_RING(RING_FAILED));
    pass(SECONDS(10));
    assert_int_equal(claim("bob"), WP_OK);
    assert_int_equal(target_set("bob", WP_RING_CALL, "4711"), WP_OK);
    assert_true(is_needed("bob"));
    assert_int_equal(target_set("bob", WP_RING_CALL, "4712"), WP_OK);
    assert_false(is_needed("bob"));
    finish("bob", WP_RING(RING_CONFIRMED));
    assert_string_equal(heard(), "ring-started bob, ring-failed bob, ring-started bob, ring-stopped bob");
    assert_string_equal(due_after(0), "bob");
}

TEST(a_leavers_number_goes_with_them)
{
    stat_to("bob");
    pass(SECONDS(30));
    assert_int_equal(claim("bob"), WP_OK);
    assert_int_equal(APPLY(deactivate, "bob"), WP_OK);
    assert_false(is_needed("bob"));
    finish("bob", WP_RING(RING_STOPPED));
    assert_null(ring_of("bob"));
    assert_int_equal(target_set("bob", WP_RING_CALL, "4711"), WP_E_NOT_FOUND);
    restart();
}

TEST(a_test_rings_once_and_gives_way_to_a_stat)
{
    Wp__CommandRingTest command = WP__COMMAND_RING_TEST__INIT;
    command.address = wp_lend_text("ann");
    assert_int_equal(apply(WP_COMMAND_RING_TEST, &command.base), WP_E_NOT_FOUND);
    command.address = wp_lend_text("nia");
    assert_int_equal(apply(WP_COMMAND_RING_TEST, &command.base), WP_OK);
    assert_int_equal(claim_as(100, "nia", NAMES(NULL)), WP_OK);
    assert_true(is_needed("nia"));
    assert_int_equal(stat_from("ann", "nia", NULL), WP_E_NO_DEVICE);
    assert_false(is_needed("nia"));
    finish("nia", WP_RING(RING_CONFIRMED));
    assert_int_equal(claim_as(101, "nia", NAMES(NULL)), WP_E_NOT_FOUND);
    assert_string_equal(heard(), "");
    assert_string_equal(due_after(0), "nia");
}

TEST(bad_targets_are_refused)
{
    for (const char *const *number = NAMES("+", "47 11", "4711;x", "4711@host", "sms:1"); *number; number++) {
        assert_int_equal(target_set("bob", WP_RING_CALL, *number), WP_E_INVALID);
    }
    for (const char *const *text = NAMES("4711", "sms:", ":1", "sms:1,2", "sms:1 2", "sms:1\n"); *text;
        text++) {
        assert_int_equal(target_set("bob", WP_RING_TEXT, *text), WP_E_INVALID);
    }
    assert_int_equal(target_set("bob", (Wp__RingChannel)2, "4711"), WP_E_INVALID);
    assert_int_equal(target_set("#bob", WP_RING_CALL, "4711"), WP_E_NOT_FOUND);
    assert_string_equal(ring_of("bob")->target, "4711");
}
