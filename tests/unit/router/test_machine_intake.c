/* Aliases, the ledger of pages and the watch for silence, in a cluster of one shard. */
#include <stdint.h>

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/state/intake/intake.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

static struct sender bridges[2];
static struct wp_arena arena;
static uint64_t bob;

static int setup(void **state)
{
    (void)state;
    fixture_init(&f);
    wp_arena_init(&arena, 64U << 20);
    bob = fixture_user(&f, "bob", 1);
    fixture_user(&f, "lab", 2);
    fixture_user(&f, "xray", 1);
    bridges[0] = (struct sender){.user = "lab", .device = "d1", .epoch = 1};
    bridges[1] = (struct sender){.user = "lab", .device = "d2", .epoch = 1};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    restart();
    fixture_fini(&f);
    wp_arena_fini(&arena);
    return 0;
}

TEST_FIXTURE(setup, teardown);

static int run(uint8_t type, const ProtobufCMessage *command)
{
    fixture_begin(&f);
    assert_int_equal(wp_schema_append(&f.entry, type, command), WP_OK);
    return fixture_apply(&f)->error;
}

static void time_pass(uint64_t ms)
{
    f.time_ms += ms;
    fixture_begin(&f);
    fixture_idle_check(&f);
    fixture_apply(&f);
}

static int alias_set(const char *alias, const char *target)
{
    Wp__Alias change = WP__ALIAS__INIT;
    Wp__Alias *changes = &change;
    Wp__CommandAliases command = WP__COMMAND_ALIASES__INIT;
    change.alias = wp_lend_text(alias);
    change.target = wp_lend_text(target);
    command.changes = &changes;
    command.n_changes = 1;
    return run(WP_COMMAND_ALIASES, &command.base);
}

static Wp__Target target_of(const char *name, uint64_t named_ms)
{
    Wp__TargetAsk ask = WP__TARGET_ASK__INIT;
    Wp__Target target;
    ask.name = wp_lend_text(name);
    ask.named_ms = named_ms;
    assert_int_equal(wp_machine_target(f.machine, "lab", &ask, &arena, &target), WP_OK);
    return target;
}

TEST(test_an_alias_precedes_a_name_and_ignores_case_and_blanks)
{
    assert_string_equal(target_of("bob", 0).address, "bob");
    assert_string_equal(target_of("lab", 0).address, ""); /* The unit "LAB" is not its own sender. */
    assert_int_equal(alias_set("BOB", "#icu"), WP_OK);
    assert_int_equal(alias_set("4W^412/A  +1", "xray"), WP_OK);
    assert_int_equal(alias_set("4w^412/a +1", "%cardio"), WP_OK);
    restart();
    assert_string_equal(target_of("bob", 0).address, "#icu");
    assert_string_equal(target_of("@bob", 0).address, "bob");
    assert_string_equal(target_of("4w^412/a +1", 0).address, "%cardio");
    assert_int_equal(alias_set("Bob", ""), WP_OK);
    assert_int_equal(alias_set("Bob", ""), WP_E_NOT_FOUND);
    assert_int_equal(fixture_rows(&f, WP_KEY_ALIAS), 1);
    assert_int_equal(alias_set("#icu", "bob"), WP_E_INVALID);
    assert_int_equal(alias_set("a\nb", "bob"), WP_E_INVALID);
    assert_int_equal(alias_set("4711", "Bob"), WP_E_INVALID);
}

TEST(test_a_target_that_nobody_reads_is_an_obstacle)
{
    uint64_t named_ms = f.time_ms++;
    fixture_begin(&f);
    fixture_user_add(&f, "ann");
    fixture_team_add(&f, "icu");
    fixture_apply(&f);
    assert_int_equal(target_of("ann", 0).obstacle, WP_E_NO_DEVICE);
    assert_int_equal(target_of("icu", 0).obstacle, WP_E_DENIED);
    assert_int_equal(fixture_enrol_now(&f, "ann", "phone", 1)->error, WP_OK);
    assert_int_equal(target_of("ann", 0).obstacle, WP_OK);
    fixture_begin(&f);
    fixture_lock(&f, "ann", "phone", true);
    fixture_team_open(&f, "icu", true);
    fixture_deactivate(&f, "bob");
    fixture_apply(&f);
    assert_int_equal(target_of("ann", 0).obstacle, WP_E_LOCKED);
    assert_int_equal(target_of("icu", 0).obstacle, WP_E_VACANT);
    assert_int_equal(target_of("@bob", named_ms).obstacle, WP_E_UNKNOWN_RECIPIENT);
    fixture_begin(&f);
    fixture_reuse(&f, "bob");
    fixture_device_add(&f, "bob", "d1");
    fixture_apply(&f);
    assert_int_equal(target_of("@bob", 0).obstacle, WP_OK);
    assert_int_equal(target_of("@bob", named_ms).obstacle, WP_E_REASSIGNED);
    assert_false(target_of("@bob", named_ms).last_resort);
}

/* An id of the present time with this digest. */
static const uint8_t *id_of(uint32_t digest, uint8_t ret_id[WP_UUID_SIZE])
{
    uint8_t bytes[WP_PAGE_DIGEST_SIZE] = {0};
    memcpy(bytes + 4, &digest, sizeof digest);
    wp_uuid7_make(f.time_ms, bytes, ret_id);
    return ret_id;
}

/* Every page has the same repeat key. */
static const struct wp_result *page_send(struct sender *bridge, uint32_t digest, uint8_t ret_id[WP_UUID_SIZE])
{
    uint8_t packed[64];
    Wp__LedgerEntry entry = WP__LEDGER_ENTRY__INIT;
    entry.address = wp_lend_text("bob");
    entry.context = wp_lend_text("order 17");
    entry.repeat_key = entry.recipients = 1;
    entry.report = true;
    struct message message = {.recipient = "bob",
        .keyed = true,
        .ledger_entry = wp_slice(packed, wp__ledger_entry__pack(&entry, packed))};
    memcpy(message.id, id_of(digest, ret_id), WP_UUID_SIZE);
    return fixture_send(&f, bridge, &message);
}

static const Wp__LedgerEntry *earlier_of(const char *sender, uint32_t digest)
{
    uint8_t id[WP_UUID_SIZE];
    Wp__LedgerEntry *earlier;
    assert_int_equal(
        wp_ledger_earlier(f.machine, sender, id_of(digest, id), f.time_ms, &arena, &earlier), WP_OK);
    return earlier;
}

static uint64_t drops(enum wp_drop drop)
{
    struct wp_machine_totals totals;
    wp_machine_totals(f.machine, &totals);
    return totals.drops[drop];
}

TEST(test_a_repeat_is_known_for_a_day_from_any_device)
{
    uint8_t first[WP_UUID_SIZE];
    uint8_t id[WP_UUID_SIZE];
    assert_false(page_send(&bridges[0], 7, first)->submit.duplicate);
    restart();
    time_pass(23 * (uint64_t)HOUR_MS);
    const struct wp_result *result = page_send(&bridges[1], 7, id);
    assert_true(result->error == WP_OK && result->submit.duplicate);
    assert_int_equal(result->submit.first_ms, wp_uuid7_time_ms(first));
    assert_memory_equal(earlier_of("lab", 7)->id.data, first, WP_UUID_SIZE);
    assert_null(earlier_of("xray", 7));
    assert_int_equal(fixture_messages(&f) + drops(WP_DROP_REPEAT_KEY), 1);

    assert_false(page_send(&bridges[1], 8, id)->submit.duplicate); /* Its number followed the repeat's. */
    assert_int_equal(drops(WP_DROP_REPEAT_KEY), 1);
    time_pass(25 * (uint64_t)HOUR_MS);
    assert_null(earlier_of("lab", 7));
    assert_false(page_send(&bridges[0], 7, id)->submit.duplicate);
    assert_int_equal(fixture_messages(&f), 3);
    Wp__LedgerEntry *entry;
    assert_int_equal(wp_ledger_state(f.machine, "lab", first, f.time_ms, &arena, &entry), WP_OK);
}

/* The ledger has not heard of the first attempt, and the PUBACK will name the address of the second. */
TEST(test_an_attempt_to_another_address_of_the_shard_is_not_a_duplicate)
{
    const char *const members[] = {"lab", "bob"};
    fixture_begin(&f);
    fixture_team_add(&f, "xray");
    fixture_members_add(&f, "xray", members, 2);
    fixture_apply(&f);
    struct message attempts[] = {{.recipient = "bob", .keyed = true}, {.recipient = "xray", .keyed = true},
        {.recipient = "xray", .to_team = true, .keyed = true}};
    for (int repeat = 0; repeat < 2; repeat++) {
        for (size_t i = 0; i < sizeof attempts / sizeof *attempts; i++) {
            f.time_ms++;
            id_of(7, attempts[i].id);
            const struct wp_result *result = fixture_send(&f, &bridges[repeat], &attempts[i]);
            assert_int_equal(result->error, WP_OK);
            assert_int_equal(result->submit.duplicate, repeat);
        }
        assert_int_equal(fixture_messages(&f), 3);
        restart();
    }
}

TEST(test_a_second_attempt_waits_for_news_of_the_first)
{
    uint8_t first[WP_UUID_SIZE];
    uint8_t second[WP_UUID_SIZE];
    assert_false(wp_ledger_in_doubt(f.machine, id_of(7, first), 5000));
    f.time_ms++;
    assert_true(wp_ledger_in_doubt(f.machine, id_of(7, second), 5999));
    assert_false(wp_ledger_in_doubt(f.machine, first, 5999));
    assert_false(wp_ledger_in_doubt(f.machine, second, 6000));
}

static int claim(const char *sender, const uint8_t *id, const char *address)
{
    Wp__LedgerEntry entry = WP__LEDGER_ENTRY__INIT;
    Wp__CommandLedgerClaim command = WP__COMMAND_LEDGER_CLAIM__INIT;
    entry.id = wp_lend_bytes(id, WP_UUID_SIZE);
    entry.sender = wp_lend_text(sender);
    entry.address = wp_lend_text(address);
    command.entry = &entry;
    return run(WP_COMMAND_LEDGER_CLAIM, &command.base);
}

TEST(test_the_first_claim_wins_and_can_move_until_it_is_complete)
{
    uint8_t first[WP_UUID_SIZE];
    uint8_t second[WP_UUID_SIZE];
    assert_int_equal(claim("lab", id_of(7, first), "#icu"), WP_OK);
    f.time_ms++;
    assert_int_equal(claim("lab", id_of(7, second), "#ward"), WP_OK);
    assert_memory_equal(earlier_of("lab", 7)->id.data, first, WP_UUID_SIZE);
    assert_string_equal(earlier_of("lab", 7)->address, "#icu");
    assert_int_equal(claim("lab", first, "%cardio"), WP_OK);
    assert_false(earlier_of("lab", 7)->complete);
    assert_int_equal(claim("xray", first, ""), WP_E_NOT_FOUND);
    assert_int_equal(claim("lab", first, ""), WP_OK);
    assert_int_equal(claim("lab", first, "#ward"), WP_OK);
    assert_true(earlier_of("lab", 7)->complete);
    assert_string_equal(earlier_of("lab", 7)->address, "%cardio");
}

static void read_mark(const uint8_t *id)
{
    ProtobufCBinaryData ids = wp_lend_bytes(id, WP_UUID_SIZE);
    Wp__ReadAsk pages = WP__READ_ASK__INIT;
    Wp__CommandRead command = WP__COMMAND_READ__INIT;
    pages.sender = wp_lend_text("lab");
    pages.ids = &ids;
    pages.n_ids = 1;
    command.user = wp_lend_text("bob");
    command.pages = &pages;
    assert_int_equal(run(WP_COMMAND_READ, &command.base), WP_OK);
}

TEST(test_a_routine_page_has_a_state_for_a_week_that_only_its_sender_sees)
{
    uint8_t id[WP_UUID_SIZE];
    Wp__LedgerEntry *entry;
    assert_int_equal(
        wp_ledger_state(f.machine, "lab", id_of(7, id), f.time_ms, &arena, &entry), WP_E_UNAVAILABLE);
    page_send(&bridges[0], 7, id);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 1);
    read_mark(id);
    read_mark(id);
    time_pass(6 * (uint64_t)DAY_MS);
    restart();
    assert_int_equal(wp_ledger_state(f.machine, "lab", id, f.time_ms, &arena, &entry), WP_OK);
    assert_int_equal(entry->n_events, 3);
    assert_int_equal(entry->events[0]->state, WP__RECEIPT_STATE__PAGE_ACCEPTED);
    assert_int_equal(entry->events[1]->state, WP__RECEIPT_STATE__DELIVERED);
    assert_int_equal(entry->events[2]->state, WP__RECEIPT_STATE__PAGE_READ);
    assert_int_equal(wp_ledger_state(f.machine, "xray", id, f.time_ms, &arena, &entry), WP_E_NOT_FOUND);
    time_pass(DAY_MS);
    assert_int_equal(wp_ledger_state(f.machine, "lab", id, f.time_ms, &arena, &entry), WP_E_NOT_FOUND);
    assert_int_equal(fixture_rows(&f, WP_KEY_LEDGER), 0);
    assert_int_equal(drops(WP_DROP_CHANGES), 1);
}

TEST(test_a_team_s_first_and_last_failures_are_events)
{
    static const char *const members[] = {"bob", "xray", "eve"};
    uint8_t packed[64];
    Wp__LedgerEntry page = WP__LEDGER_ENTRY__INIT, *entry;
    page.address = wp_lend_text("#icu");
    page.recipients = 3;
    struct message message = {.keyed = true,
        .team = "icu",
        .ttl_ms = MINUTE_MS,
        .ledger_entry = wp_slice(packed, wp__ledger_entry__pack(&page, packed))};
    fixture_user(&f, "eve", 1);
    id_of(7, message.id);
    for (size_t i = 0; i < 3; i++) {
        message.recipient = members[i];
        assert_int_equal(fixture_send(&f, &bridges[0], &message)->error, WP_OK);
    }
    f.time_ms += 2 * (uint64_t)MINUTE_MS;
    fixture_expire_now(&f, 16);
    assert_int_equal(wp_ledger_state(f.machine, "lab", message.id, f.time_ms, &arena, &entry), WP_OK);
    assert_int_equal(entry->failed, 3);
    assert_int_equal(entry->n_events, 3);
    assert_int_equal(entry->events[2]->state, WP__RECEIPT_STATE__EXPIRED);
}

TEST(test_acknowledging_the_text_after_its_notice_is_a_second_event)
{
    uint8_t packed[64];
    Wp__LedgerEntry page = WP__LEDGER_ENTRY__INIT, *entry;
    page.address = wp_lend_text("bob");
    page.recipients = 1;
    struct message message = {.keyed = true,
        .recipient = "bob",
        .lane = WP__LANE__STAT,
        .ledger_entry = wp_slice(packed, wp__ledger_entry__pack(&page, packed))};
    f.limits.stat_deadline_s = 1;
    snprintf(f.limits.default_cover, sizeof f.limits.default_cover, "xray");
    fixture_restart(&f);
    id_of(7, message.id);
    assert_int_equal(fixture_send(&f, &bridges[0], &message)->error, WP_OK);
    f.time_ms += MINUTE_MS;
    Wp__CommandStatDue due = WP__COMMAND_STAT_DUE__INIT;
    run(WP_COMMAND_STAT_DUE, &due.base);

    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    Wp__CommandAcknowledge command = WP__COMMAND_ACKNOWLEDGE__INIT;
    ask.id = wp_lend_bytes(message.id, WP_UUID_SIZE);
    ask.sender = wp_lend_text("lab");
    command.user = wp_lend_text("xray");
    command.device = wp_lend_text("d1");
    command.message = &ask;
    for (ask.opened = 0; ask.opened < 2; ask.opened++) {
        assert_int_equal(run(WP_COMMAND_ACKNOWLEDGE, &command.base), WP_OK);
        assert_int_equal(wp_ledger_state(f.machine, "lab", message.id, f.time_ms, &arena, &entry), WP_OK);
        const Wp__LedgerEvent *last = entry->events[entry->n_events - 1];
        assert_int_equal(last->state, WP__RECEIPT_STATE__ACKNOWLEDGED_COVER);
        assert_int_equal(last->error, ask.opened ? WP_OK : WP_E_UNREADABLE);
    }
}

/* A page to Bob that lives for a minute. */
static const struct wp_result *attempt_send(Wp__Lane lane, uint64_t lost_ms, uint8_t ret_id[WP_UUID_SIZE])
{
    uint8_t packed[64];
    Wp__LedgerEntry entry = WP__LEDGER_ENTRY__INIT;
    entry.address = wp_lend_text("bob");
    entry.lane = lane;
    entry.recipients = 1;
    entry.lost_ms = lost_ms;
    struct message message = {.recipient = "bob",
        .lane = lane,
        .ttl_ms = MINUTE_MS,
        .keyed = true,
        .lost_ms = lost_ms,
        .ledger_entry = wp_slice(packed, wp__ledger_entry__pack(&entry, packed))};
    f.time_ms++;
    memcpy(message.id, id_of(7, ret_id), WP_UUID_SIZE);
    return fixture_send(&f, &bridges[0], &message);
}

static void expire(void)
{
    f.time_ms += MINUTE_MS + 1;
    fixture_expire_now(&f, 16);
}

TEST(test_the_repeat_of_a_lost_page_is_delivered_once)
{
    uint8_t first[WP_UUID_SIZE];
    uint8_t second[WP_UUID_SIZE];
    uint8_t id[WP_UUID_SIZE];
    attempt_send(WP__LANE__ROUTINE, 0, first);
    expire();
    assert_true(earlier_of("lab", 7)->lost);

    assert_false(attempt_send(WP__LANE__ROUTINE, wp_uuid7_time_ms(first), second)->submit.duplicate);
    restart();
    /* A concurrent repeat has read the same of the ledger. */
    assert_int_equal(attempt_send(WP__LANE__ROUTINE, wp_uuid7_time_ms(first), id)->submit.first_ms,
        wp_uuid7_time_ms(second));
    assert_memory_equal(earlier_of("lab", 7)->id.data, second, WP_UUID_SIZE);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 2);
    expire();
    assert_false(earlier_of("lab", 7)->lost);
}

TEST(test_a_claim_wins_over_the_attempt_that_it_names_as_lost)
{
    uint8_t first[WP_UUID_SIZE];
    uint8_t ids[2][WP_UUID_SIZE];
    assert_int_equal(claim("lab", id_of(7, first), "#icu"), WP_OK);
    for (int i = 0; i < 2; i++) {
        Wp__LedgerEntry entry = WP__LEDGER_ENTRY__INIT;
        Wp__CommandLedgerClaim command = WP__COMMAND_LEDGER_CLAIM__INIT;
        f.time_ms++;
        entry.id = wp_lend_bytes(id_of(7, ids[i]), WP_UUID_SIZE);
        entry.sender = wp_lend_text("lab");
        entry.address = wp_lend_text("#icu");
        entry.lost_ms = wp_uuid7_time_ms(first);
        command.entry = &entry;
        assert_int_equal(run(WP_COMMAND_LEDGER_CLAIM, &command.base), WP_OK);
        assert_memory_equal(earlier_of("lab", 7)->id.data, ids[0], WP_UUID_SIZE);
        assert_int_equal(earlier_of("lab", 7)->lost_ms, entry.lost_ms);
    }
}

TEST(test_a_lost_stat_that_was_answered_is_not_delivered_again)
{
    uint8_t first[WP_UUID_SIZE];
    attempt_send(WP__LANE__STAT, 0, first);
    expire();
    assert_true(earlier_of("lab", 7)->lost);
    Wp__CommandClose command = WP__COMMAND_CLOSE__INIT;
    command.id = wp_lend_bytes(first, WP_UUID_SIZE);
    command.actor = wp_lend_text("root");
    command.reason = wp_lend_text("telephoned");
    assert_int_equal(run(WP_COMMAND_CLOSE, &command.base), WP_OK);
    assert_false(earlier_of("lab", 7)->lost);
}

TEST(test_a_page_is_not_read_because_its_fallback_has_read_it)
{
    static const char *const addresses[] = {"xray", "#icu", "bob"};
    for (uint32_t i = 0; i < 3; i++) {
        uint8_t id[WP_UUID_SIZE];
        Wp__LedgerEntry page = WP__LEDGER_ENTRY__INIT, *entry;
        Wp__CommandLedgerClaim command = WP__COMMAND_LEDGER_CLAIM__INIT;
        page.id = wp_lend_bytes(id_of(i, id), WP_UUID_SIZE);
        page.sender = wp_lend_text("lab");
        page.address = wp_lend_text(addresses[i]);
        page.passed_on = page.complete = true;
        command.entry = &page;
        assert_int_equal(run(WP_COMMAND_LEDGER_CLAIM, &command.base), WP_OK);
        read_mark(id);
        assert_int_equal(wp_ledger_state(f.machine, "lab", id, f.time_ms, &arena, &entry), WP_OK);
        assert_int_equal(entry->n_events, 1 + (strcmp(addresses[i], "bob") == 0));
    }
}

/* The first page's unconfirmed events, or NULL. */
static const Wp__LedgerEntry *changes_of(const char *sender, uint32_t hold_s)
{
    Wp__Changes changes;
    assert_int_equal(wp_ledger_changes(f.machine, sender, 16, hold_s, f.time_ms, &arena, &changes), WP_OK);
    return changes.n_entries ? changes.entries[0] : NULL;
}

static void confirm(const char *sender, uint64_t sequence)
{
    Wp__CommandLedgerConfirm command = WP__COMMAND_LEDGER_CONFIRM__INIT;
    command.user = wp_lend_text(sender);
    command.sequences = &sequence;
    command.n_sequences = 1;
    assert_int_equal(run(WP_COMMAND_LEDGER_CONFIRM, &command.base), WP_OK);
}

TEST(test_a_change_stays_until_its_sender_confirms_it)
{
    uint8_t id[WP_UUID_SIZE];
    page_send(&bridges[0], 7, id);
    uint64_t accepted = changes_of("lab", 30)->sequence;
    assert_true(accepted < UINT64_C(1) << 53);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 1);
    assert_null(changes_of("lab", 30)); /* The other bridge is posting it. */
    assert_null(changes_of("xray", 0));
    confirm("xray", accepted);
    confirm("lab", accepted + 2); /* That event has not happened. */
    time_pass(30000);
    assert_int_equal(changes_of("lab", 30)->n_events, 2);
    confirm("lab", accepted);
    restart();
    const Wp__LedgerEntry *left = changes_of("lab", 30);
    assert_true(left->n_events == 1 && left->sequence == accepted + 1);
    assert_string_equal(left->context, "order 17");
    confirm("lab", accepted + 1);
    assert_null(changes_of("lab", 0));
    read_mark(id);
    assert_int_equal(changes_of("lab", 0)->events[0]->state, WP__RECEIPT_STATE__PAGE_READ);
}

/* Whether the only page that is offered, one event at a time, has this id. */
static bool is_offered_next(const uint8_t *id)
{
    Wp__Changes changes;
    assert_int_equal(wp_ledger_changes(f.machine, "lab", 1, 30, f.time_ms, &arena, &changes), WP_OK);
    return changes.n_entries == 1 && memcmp(changes.entries[0]->id.data, id, WP_UUID_SIZE) == 0;
}

TEST(test_new_changes_go_first_and_unconfirmed_ones_take_turns)
{
    uint8_t ids[5][WP_UUID_SIZE];
    page_send(&bridges[0], 7, ids[0]);
    page_send(&bridges[0], 8, ids[1]);
    assert_true(is_offered_next(ids[0]) && is_offered_next(ids[1]));
    time_pass(30000);
    page_send(&bridges[0], 9, ids[2]);
    assert_true(is_offered_next(ids[2]) && is_offered_next(ids[0]));
    time_pass(30000);
    assert_true(is_offered_next(ids[1]));
    page_send(&bridges[0], 10, ids[3]);
    for (uint8_t i = 0; i < WP_CHANGES_MAX; i++) {
        page_send(&bridges[0], 20 + i, ids[4]);
    }
    time_pass(6000);
    page_send(&bridges[0], 11, ids[4]);
    assert_true(is_offered_next(ids[4]) && is_offered_next(ids[3]));
}

TEST(test_the_next_holder_of_a_name_sees_no_page)
{
    uint8_t id[WP_UUID_SIZE];
    Wp__LedgerEntry *entry;
    page_send(&bridges[0], 7, id);
    f.time_ms += MINUTE_MS;
    fixture_begin(&f);
    fixture_deactivate(&f, "lab");
    fixture_reuse(&f, "lab");
    fixture_apply(&f);
    assert_int_equal(wp_ledger_state(f.machine, "lab", id, f.time_ms, &arena, &entry), WP_E_NOT_FOUND);
    assert_null(earlier_of("lab", 7));
    assert_null(changes_of("lab", 0));
}

TEST(test_a_flood_displaces_only_its_own_sender_s_pages)
{
    enum { ROOM = WP_LEDGER_BYTES_MAX / (WP_LEDGER_ENTRY_BYTES + WP_PAGE_CONTEXT_MAX) };
    uint8_t id[WP_UUID_SIZE];
    char context[WP_PAGE_CONTEXT_MAX + 1] = "";
    assert_int_equal(claim("xray", id_of(0, id), "#icu"), WP_OK);
    Wp__LedgerEntry entry = WP__LEDGER_ENTRY__INIT;
    Wp__CommandLedgerClaim command = WP__COMMAND_LEDGER_CLAIM__INIT;
    entry.sender = wp_lend_text("lab");
    entry.address = wp_lend_text("#icu");
    entry.context = memset(context, 'c', WP_PAGE_CONTEXT_MAX);
    command.entry = &entry;
    for (uint32_t digest = 1; digest < ROOM + 1000;) {
        fixture_begin(&f);
        for (uint32_t i = 0; i < 1000; i++) {
            entry.id = wp_lend_bytes(id_of(digest++, id), WP_UUID_SIZE);
            assert_int_equal(wp_schema_append(&f.entry, WP_COMMAND_LEDGER_CLAIM, &command.base), WP_OK);
        }
        fixture_apply(&f);
    }
    assert_in_range(fixture_rows(&f, WP_KEY_LEDGER), ROOM - 1, ROOM + 1);
    assert_non_null(earlier_of("xray", 0));
    assert_null(earlier_of("lab", 1));
    assert_non_null(earlier_of("lab", ROOM));
}

static int watch(const char *user, uint32_t silence_max_s, bool heard)
{
    Wp__CommandWatch command = WP__COMMAND_WATCH__INIT;
    command.user = wp_lend_text(user);
    command.silence_max_s = silence_max_s;
    command.heard = heard;
    return run(WP_COMMAND_WATCH, &command.base);
}

static const char *silent_after(uint64_t ms)
{
    static char users[64];
    f.time_ms += ms;
    (void)wp_machine_silent(f.machine, f.time_ms, users, sizeof users);
    return users;
}

TEST(test_silence_is_measured_across_restarts)
{
    assert_int_equal(watch("xray", 160, false), WP_OK);
    assert_int_equal(watch("lab", 160, false), WP_OK);
    assert_int_equal(watch("bob", 0, true), WP_OK);
    assert_string_equal(silent_after(100000), "");
    assert_int_equal(watch("lab", 0, true), WP_OK);
    restart();
    assert_string_equal(silent_after(70000), ""); /* A gateway may not have reported the last 10 s. */
    assert_string_equal(silent_after(1), "xray");
    assert_int_equal(watch("xray", 160, false), WP_OK); /* The same limit again hides nothing. */
    assert_string_equal(silent_after(100000), "lab, xray");
    assert_int_equal(watch("lab", 0, true), WP_OK);
    assert_int_equal(watch("xray", 0, false), WP_OK);
    assert_string_equal(silent_after(0), "");
    fixture_begin(&f);
    fixture_deactivate(&f, "lab");
    fixture_apply(&f);
    assert_string_equal(silent_after(DAY_MS), "");
    assert_int_equal(watch("lab", 160, false), WP_E_NOT_FOUND);
}
