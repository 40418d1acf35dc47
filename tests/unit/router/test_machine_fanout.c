/* Teams, receipts and the outbox, one rule at a time. What all of it does together over crashes is
 * test_machine_model.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "proto/address.h"
#include "router/state/tables/keys.h"
#include "tests/unit/router/machine_fixture.h"

#define SHARDS 4u
#define PART_PEOPLE 8u

static struct sender ann = {.user = "ann", .device = "d1"};

static void begin(struct fixture *f)
{
    fixture_init(f);
    ann.epoch = 1;
    ann.sequence = 0;
}

/* A user of this shard with one device that has both subscriptions; the mailbox. */
static uint64_t subscriber(struct fixture *f, const char *user)
{
    uint64_t mailbox = fixture_user(f, user, 1);
    uint64_t epoch = fixture_attach_now(f, user, "d1")->attach.epoch;
    fixture_begin(f);
    fixture_subscribe_receipts(f, user, "d1", epoch, true, true);
    assert_int_equal(fixture_apply(f)->error, WP_OK);
    return mailbox;
}

static uint64_t dropped(const struct fixture *f, enum wp_drop drop)
{
    struct wp_machine_totals totals;
    wp_machine_totals(f->machine, &totals);
    return totals.drops[drop];
}

static void team(struct fixture *f, const char *name, const char *const *users, size_t count)
{
    fixture_begin(f);
    fixture_team_add(f, name);
    fixture_members_add(f, name, users, count);
    assert_int_equal(fixture_apply(f)->error, WP_OK);
}

static const struct wp_result *send_team(struct fixture *f, const char *name, size_t body_size)
{
    struct message message = {.recipient = name, .to_team = true, .body_size = body_size, .ttl_ms = HOUR_MS};
    return fixture_send(f, &ann, &message);
}

/* The receipt at a position as "state person slug". */
static const char *receipt(struct fixture *f, uint64_t mailbox, uint64_t sequence)
{
    static char line[200];
    static const char *const states[] = {"none", "delivered", "expired", "refused", "idle"};
    struct wp_receipt_view view;
    if (wp_machine_receipt(f->machine, mailbox, sequence, &view)) {
        return "gone";
    }
    snprintf(line, sizeof line, "%s %s %s", states[view.state], view.person, wp_error_slug(view.error));
    return line;
}

static void test_team_members_come_and_go(void **state)
{
    (void)state;
    static const char *const some[] = {"bob", "ann", "bob"};
    static const char *const bad[] = {"cyd", "No Name"};
    struct fixture f;
    begin(&f);
    team(&f, "icu", some, 3);
    fixture_begin(&f);
    fixture_members_add(&f, "icu", some, 3);
    const struct wp_result *result = fixture_apply(&f);
    assert_int_equal(result->team.changed, 0);
    assert_int_equal(result->team.members, 2);
    assert_int_equal(result->team.epoch, 2);
    fixture_begin(&f);
    fixture_members_add(&f, "icu", bad, 2);
    assert_int_equal(fixture_apply(&f)->error, WP_E_INVALID);
    fixture_begin(&f);
    fixture_members_add(&f, "none", some, 1);
    assert_int_equal(fixture_apply(&f)->error, WP_E_NOT_FOUND);
    fixture_begin(&f);
    fixture_team_add(&f, "icu");
    assert_int_equal(fixture_apply(&f)->error, WP_E_EXISTS);
    fixture_begin(&f);
    fixture_members_remove(&f, "icu", some, 1);
    result = fixture_apply(&f);
    assert_int_equal(result->team.members, 1);
    assert_int_equal(result->team.epoch, 3);
    fixture_begin(&f);
    fixture_members_remove(&f, "icu", some, 1); /* nobody left to remove: said, and no new epoch */
    result = fixture_apply(&f);
    assert_int_equal(result->error, WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(result->team.epoch, 3);
    fixture_begin(&f);
    fixture_team_remove(&f, "icu");
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_MEMBER), 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_TEAM), 0);
    fixture_restart(&f);
    fixture_fini(&f);
}

/* Whom the items are for that the last entry left to other shards, in the order of their names. Key parts
 * travel with the people that they are for. `last` has one sequence for each shard. */
static const char *owed(struct fixture *f, uint64_t last[SHARDS + 1])
{
    static char line[400];
    bool there[PART_PEOPLE] = {false};
    for (uint32_t shard = 1; shard <= SHARDS; shard++) {
        struct wp_outbox_view view;
        if (!wp_machine_outbox(f->machine, shard, &view) || view.last == last[shard]) {
            continue;
        }
        struct wp_arena arena;
        uint32_t receipts;
        Wp__OutboxItem *item;
        Wp__Envelope *envelope;
        wp_arena_init(&arena, 1u << 20);
        last[shard] = view.last;
        struct wp_slice packed = wp_machine_outbox_item(f->machine, shard, view.last, &receipts);
        assert_int_equal(
            wp_schema_decode(&wp__outbox_item__descriptor, packed, &arena, (ProtobufCMessage **)&item),
            WP_OK);
        packed = wp_slice(item->team->envelope.data, item->team->envelope.len);
        assert_int_equal(
            wp_schema_decode(&wp__envelope__descriptor, packed, &arena, (ProtobufCMessage **)&envelope),
            WP_OK);
        assert_int_equal(envelope->body.len, 100);
        uint32_t readers = 0;
        for (size_t i = 0; i < envelope->n_key_parts; i++) {
            char *device = envelope->key_parts[i]->device;
            readers |= 1u << (device[0] - 'a');
            *strchr(device, '/') = '\0';
            assert_int_equal(fixture_shard_of(f, device), shard);
        }
        for (size_t i = 0; i < item->team->n_recipients; i++) {
            int person = item->team->recipients[i][0] - 'a';
            assert_true(readers >> person & 1);
            there[person] = true;
        }
        wp_arena_fini(&arena);
    }
    size_t size = 0;
    for (size_t i = 0; i < PART_PEOPLE; i++) {
        size += there[i];
        line[size - there[i]] = there[i] ? (char)('a' + i) : line[size - there[i]];
    }
    line[size] = '\0';
    return line;
}

/* A message to a large team comes in parts with one id: each is for the members between two names. */
static void test_parts_of_a_team_message(void **state)
{
    (void)state;
    static char names[PART_PEOPLE][8], devices[PART_PEOPLE][72];
    const char *users[PART_PEOPLE + 1];
    struct message message = {
        .recipient = "all", .to_team = true, .body_size = 100, .sealing = WP__SEALING__DEVICE};
    struct fixture f;
    uint64_t last[SHARDS + 1] = {0};
    begin(&f);
    fixture_ring(&f, SHARDS);
    f.limits.stat_per_minute_max = 1;
    fixture_begin(&f);
    fixture_limits(&f, 1, &f.limits);
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    for (uint32_t i = 0; i < PART_PEOPLE; i++) {
        uint32_t number = 9;
        do { /* all of them live elsewhere */
            snprintf(names[i], sizeof names[i], "%c%u", 'a' + (int)i, ++number);
        } while (fixture_shard_of(&f, names[i]) == FIXTURE_SHARD);
        snprintf(devices[i], sizeof devices[i], "%s/d", names[i]);
        message.parts[i] = (struct sealed_for){devices[i], i + 1};
        users[i] = names[i];
    }
    users[PART_PEOPLE] = "ann";
    team(&f, "all", users, PART_PEOPLE + 1);
    for (uint32_t shard = 1; shard <= SHARDS; shard++) {
        last[shard] = fixture_outbox_last(&f, shard); /* The team has asked who its members are. */
    }

    message.lane = WP__LANE__STAT;
    message.until = names[2];
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    assert_string_equal(owed(&f, last), "abc");
    assert_true(fixture_send(&f, &ann, &message)->submit.duplicate);
    /* The list that the sender goes by changed: what was sent up to there is known wherever it began. */
    message.after = "a";
    assert_true(fixture_send(&f, &ann, &message)->submit.duplicate);
    assert_string_equal(owed(&f, last), "");
    message.after = names[2];
    message.until = "ezra"; /* who is no member by now */
    assert_int_equal(
        fixture_send(&f, &ann, &message)->error, WP_OK); /* one STAT message, however many parts */
    assert_string_equal(owed(&f, last), "de");
    message.after = "ezra";
    message.until = NULL;
    const struct wp_result *result = fixture_send(&f, &ann, &message);
    assert_int_equal(result->error, WP_OK);
    assert_false(result->submit.duplicate);
    assert_string_equal(owed(&f, last), "fgh");
    fixture_restart(&f);
    assert_true(fixture_send(&f, &ann, &message)->submit.duplicate);
    memset(message.id, 0, sizeof message.id);
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_E_RATE); /* a part of nothing counts */
    message.lane = WP__LANE__ROUTINE;
    message.after = names[6];
    message.until = names[1];
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    assert_string_equal(owed(&f, last), ""); /* nobody is between them */
    memset(message.id, 0, sizeof message.id);
    message.until = "No Name";
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_E_MALFORMED);
    fixture_fini(&f);
}

/* One id with other bounds is a message more, unless it goes on where one that counted ended. */
static void test_only_parts_that_go_on_are_free(void **state)
{
    (void)state;
    static const char *const users[] = {"ann", "bob", "cyd", "dan"};
    struct message message = {
        .recipient = "all", .to_team = true, .body_size = 100, .sealing = WP__SEALING__DEVICE};
    struct fixture f;
    begin(&f);
    f.limits.stat_per_minute_max = 1;
    fixture_begin(&f);
    fixture_limits(&f, 1, &f.limits);
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    team(&f, "all", users, 4);
    message.lane = WP__LANE__STAT;
    static const struct {
        const char *after, *until;
        int error;
    } rows[] = {
        {NULL, "bob", WP_OK},
        {NULL, "cyd", WP_E_RATE}, /* from the start once more */
        {NULL, "bobby", WP_E_RATE},
        {"bob", "ann", WP_E_RATE}, /* backwards */
        {"bob", "bob", WP_OK},     /* known */
        {"ann", "cyd", WP_E_RATE}, /* where none ended */
        {"bob", "cyd", WP_OK},
        {"bob", "dan", WP_E_RATE}, /* another one went on there */
        {"cyd", NULL, WP_OK},
        {"cyd", "dan", WP_E_RATE},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        message.after = rows[i].after;
        message.until = rows[i].until;
        assert_int_equal(fixture_send(&f, &ann, &message)->error, rows[i].error);
        fixture_restart(&f);
    }
    fixture_fini(&f);
}

static void test_team_has_a_bound(void **state)
{
    (void)state;
    static char names[WP_TEAM_MEMBERS_MAX + 1][8];
    static const char *users[WP_TEAM_MEMBERS_MAX + 1];
    for (uint32_t i = 0; i <= WP_TEAM_MEMBERS_MAX; i++) {
        snprintf(names[i], sizeof names[i], "u%u", i);
        users[i] = names[i];
    }
    struct fixture f;
    begin(&f);
    team(&f, "all", users, WP_TEAM_MEMBERS_MAX - 1);
    fixture_begin(&f);
    fixture_members_add(&f, "all", &users[WP_TEAM_MEMBERS_MAX - 1], 2);
    const struct wp_result *result = fixture_apply(&f);
    assert_int_equal(result->error, WP_E_FULL); /* none of the two */
    assert_int_equal(result->team.members, WP_TEAM_MEMBERS_MAX - 1);
    fixture_begin(&f);
    fixture_members_add(&f, "all", &users[WP_TEAM_MEMBERS_MAX - 1], 1);
    assert_int_equal(fixture_apply(&f)->team.members, WP_TEAM_MEMBERS_MAX);
    uint64_t hash = fixture_hash(&f);
    fixture_restart(&f);
    assert_int_equal(fixture_hash(&f), hash);
    fixture_fini(&f);
}

static void test_team_message_reaches_its_members_of_now(void **state)
{
    (void)state;
    static const char *const users[] = {"ann", "bob", "cyd", "nobody"};
    struct fixture f;
    begin(&f);
    uint64_t sender = subscriber(&f, "ann");
    uint64_t bob = fixture_user(&f, "bob", 1);
    uint64_t cyd = fixture_user(&f, "cyd", 1);
    team(&f, "icu", users, 4);
    const struct wp_result *result = send_team(&f, "icu", 100);
    assert_int_equal(result->error, WP_OK);
    assert_int_equal(result->submit.mailbox, 0);
    assert_int_equal(f.applied.appended_count, 3); /* two copies and one receipt */
    assert_int_equal(f.applied.appended[0].envelope.size, f.applied.appended[1].envelope.size);
    assert_string_equal(fixture_pending(&f, bob, 1, WP__LANE__ROUTINE), "1");
    assert_string_equal(fixture_pending(&f, cyd, 1, WP__LANE__ROUTINE), "1");
    assert_string_equal(fixture_pending(&f, sender, 1, WP__LANE__ROUTINE), "");
    assert_string_equal(receipt(&f, sender, 1), "refused nobody unknown-recipient");
    assert_int_equal(dropped(&f, WP_DROP_COPY_REFUSED), 1);
    fixture_begin(&f);
    fixture_members_remove(&f, "icu", &users[2], 1);
    fixture_apply(&f);
    assert_int_equal(send_team(&f, "icu", 100)->error, WP_OK);
    assert_string_equal(fixture_pending(&f, cyd, 1, WP__LANE__ROUTINE), "1");
    assert_string_equal(fixture_pending(&f, bob, 1, WP__LANE__ROUTINE), "1,2");
    fixture_fini(&f);
}

/* Whether the store has what each of the members would be sent: the message of that id. */
static void assert_copies(
    struct fixture *f, const uint64_t *mailboxes, size_t count, const uint8_t id[16], uint64_t body)
{
    for (size_t i = 0; i < count; i++) {
        struct wp_pending pending;
        uint8_t found[16];
        assert_true(
            wp_machine_next_pending(f->machine, mailboxes[i], 1, WP__LANE__ROUTINE, 0, f->time_ms, &pending));
        assert_int_equal(pending.body, body);
        assert_true(fixture_record_id(f, mailboxes[i], WP__LANE__ROUTINE, &pending, found));
        assert_memory_equal(found, id, 16);
    }
}

/* One body for all members, until the last of them has it; over a restart and a crash alike. */
static void test_copies_share_one_body(void **state)
{
    (void)state;
    static const char *const users[] = {"ann", "bob", "cyd", "dan"};
    struct fixture f;
    begin(&f);
    const uint64_t boxes[] = {
        fixture_user(&f, "bob", 1), fixture_user(&f, "cyd", 1), fixture_user(&f, "dan", 2)};
    team(&f, "icu", users, 4);
    struct message message = {.recipient = "icu", .to_team = true, .body_size = 100, .ttl_ms = HOUR_MS};
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 1);
    assert_int_equal(f.applied.appended[2].body, 1);
    assert_int_equal(fixture_messages(&f), 3);
    assert_copies(&f, boxes, 3, message.id, 1);
    fixture_acknowledge_one(&f, boxes[0], 1, WP__LANE__ROUTINE, 1);
    fixture_restart(&f);
    assert_copies(&f, boxes + 1, 2, message.id, 1);
    fixture_acknowledge_one(&f, boxes[1], 1, WP__LANE__ROUTINE, 1);
    fixture_acknowledge_one(&f, boxes[2], 2, WP__LANE__ROUTINE, 1); /* the other device of dan waits */
    fixture_crash(&f, 7);
    assert_copies(&f, boxes + 2, 1, message.id, 1);
    fixture_acknowledge_one(&f, boxes[2], 1, WP__LANE__ROUTINE, 1);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 0);
    assert_int_equal(fixture_messages(&f), 0);
    fixture_restart(&f); /* the number is not given out again, although nothing names it */
    memset(message.id, 0, sizeof message.id);
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    assert_copies(&f, boxes, 3, message.id, 2);
    f.time_ms += 2ull * HOUR_MS;
    assert_int_equal(fixture_expire_now(&f, 2)->expire.expired, 2);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 1);
    assert_int_equal(fixture_expire_now(&f, 100)->expire.expired, 1);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 0);
    fixture_fini(&f);
}

/* Nobody took a copy: nothing is put. A direct message between copies keeps a record of its own, and a range
 * of records that goes does not touch the copies between. */
static void test_bodies_and_records_do_not_touch_each_other(void **state)
{
    (void)state;
    static const char *const users[] = {"ann", "bob", "nobody"};
    static const char *const nobody[] = {"ann", "nobody"};
    struct fixture f;
    begin(&f);
    team(&f, "none", nobody, 2);
    assert_int_equal(send_team(&f, "none", 10)->error, WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 0);
    uint64_t bob = fixture_user(&f, "bob", 1);
    team(&f, "icu", users, 3);
    uint64_t positions[60];
    uint32_t count = 0;
    for (uint64_t position = 1; position <= 61; position++) {
        if (position == 30) {
            assert_int_equal(send_team(&f, "icu", 10)->error, WP_OK);
        } else {
            fixture_fill(&f, &ann, "bob", WP__LANE__ROUTINE, 1);
            positions[count++] = position;
        }
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 60);
    fixture_begin(&f);
    fixture_acknowledge(&f, bob, 1, WP__LANE__ROUTINE, positions, count);
    fixture_apply(&f);
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 0);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 1);
    assert_string_equal(fixture_pending(&f, bob, 1, WP__LANE__ROUTINE), "30+");
    fixture_restart(&f);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 30);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 0);
    fixture_fini(&f);
}

/* Copies and direct messages of one entry are told in the order of their positions. */
static void test_rows_of_an_entry_are_told_in_their_order(void **state)
{
    (void)state;
    static const char *const users[] = {"ann", "bob", "cyd"};
    struct fixture f;
    begin(&f);
    fixture_user(&f, "ann", 1);
    uint64_t bob = fixture_user(&f, "bob", 1);
    uint64_t cyd = fixture_user(&f, "cyd", 1);
    team(&f, "icu", users, 3);
    struct message first = {.recipient = "bob", .ttl_ms = HOUR_MS, .body_size = 10};
    struct message second = {.recipient = "icu", .to_team = true, .ttl_ms = HOUR_MS, .body_size = 20};
    struct message third = {.recipient = "bob", .ttl_ms = HOUR_MS, .body_size = 30};
    fixture_begin(&f);
    fixture_submit(&f, &ann, &first);
    fixture_submit(&f, &ann, &second);
    fixture_submit(&f, &ann, &third);
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    const struct {
        uint64_t mailbox;
        uint64_t sequence;
    } rows[] = {{bob, 1}, {bob, 2}, {cyd, 1}, {bob, 3}};
    assert_int_equal(f.applied.appended_count, sizeof rows / sizeof rows[0]);
    for (uint32_t i = 0; i < f.applied.appended_count; i++) {
        assert_int_equal(f.applied.appended[i].mailbox, rows[i].mailbox);
        assert_int_equal(f.applied.appended[i].sequence, rows[i].sequence);
        assert_int_equal(f.applied.appended[i].accepted_ms, f.time_ms);
        assert_int_equal(f.applied.appended[i].expires_ms, f.time_ms + HOUR_MS);
    }
    assert_ptr_equal(f.applied.appended[1].envelope.data, f.applied.appended[2].envelope.data);
    assert_ptr_equal(f.applied.appended[3].envelope.data, f.applied.results[2].submit.envelope.data);
    fixture_fini(&f);
}

static void test_only_members_send_and_a_repeat_is_known(void **state)
{
    (void)state;
    static const char *const users[] = {"bob"};
    struct fixture f;
    begin(&f);
    fixture_user(&f, "bob", 1);
    team(&f, "icu", users, 1);
    assert_int_equal(send_team(&f, "icu", 10)->error, WP_E_DENIED);
    assert_int_equal(send_team(&f, "none", 10)->error, WP_E_UNKNOWN_RECIPIENT);
    fixture_begin(&f);
    static const char *const more[] = {"ann"};
    fixture_members_add(&f, "icu", more, 1);
    fixture_apply(&f);
    struct message message = {.recipient = "icu", .to_team = true};
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    const struct wp_result *again = fixture_send(&f, &ann, &message);
    assert_true(again->submit.duplicate);
    assert_int_equal(fixture_messages(&f), 1);
    fixture_fini(&f);
}

static void test_team_message_is_refused_where_it_would_be_too_much(void **state)
{
    (void)state;
    static char names[400][8];
    static const char *users[400] = {"ann"};
    for (uint32_t i = 1; i < 400; i++) {
        snprintf(names[i], sizeof names[i], "u%u", i);
        users[i] = names[i];
    }
    struct fixture f;
    begin(&f);
    f.limits.outbox_bytes_max = 50000;
    fixture_ring(&f, SHARDS);
    team(&f, "all", users, 400);
    assert_int_equal(send_team(&f, "all", 700000)->error, WP_E_BODY_TOO_LARGE);
    while (send_team(&f, "all", 5000)->error == WP_OK) {
        struct wp_machine_totals totals;
        wp_machine_totals(f.machine, &totals);
        assert_true(totals.outbox_bytes < 100000);
    }
    assert_int_equal(f.applied.results[0].error, WP_E_FULL);
    /* Each lane finds room where the one below it has none. */
    struct message higher = {.recipient = "all", .to_team = true, .lane = WP__LANE__STAT, .ttl_ms = HOUR_MS};
    for (higher.lane = WP__LANE__URGENT; higher.lane <= WP__LANE__STAT; higher.lane++) {
        uint32_t by_window;
        uint32_t by_outbox;
        wp_machine_lanes_refused(f.machine, f.time_ms, &by_window, &by_outbox);
        assert_int_equal(by_outbox, higher.lane == WP__LANE__URGENT ? 1 : 2);
        uint32_t count = 0;
        do {
            memset(higher.id, 0, sizeof higher.id);
        } while (fixture_send(&f, &ann, &higher)->error == WP_OK && ++count < 1000);
        assert_int_equal(f.applied.results[0].error, WP_E_FULL);
        assert_true(count > 0);
    }
    for (uint32_t shard = 1; shard <= SHARDS; shard++) {
        struct wp_outbox_view view;
        if (wp_machine_outbox(f.machine, shard, &view)) {
            fixture_begin(&f);
            fixture_advance(&f, shard, view.last);
            fixture_apply(&f);
        }
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_ITEM), 0);
    assert_int_equal(send_team(&f, "all", 5000)->error, WP_OK);
    fixture_fini(&f);
}

/* An entry full of messages to the largest team: what it makes is bounded, and the rest is refused. */
static void test_an_entry_of_many_copies_is_bounded(void **state)
{
    (void)state;
    enum { MEMBERS = 1000, MESSAGES = 240 };
    static char names[MEMBERS][8];
    static const char *users[MEMBERS];
    struct fixture f;
    begin(&f);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        snprintf(names[i], sizeof names[i], "u%u", i);
        users[i] = names[i];
        fixture_user(&f, names[i], 1);
    }
    users[0] = "ann";
    team(&f, "all", users, MEMBERS);
    struct wp_arena arena = f.arena;
    wp_arena_init(&f.arena, 1u << 20); /* as small as the results are */
    fixture_begin(&f);
    struct message message = {.recipient = "all", .to_team = true, .body_size = 10, .ttl_ms = HOUR_MS};
    for (uint32_t i = 0; i < MESSAGES; i++) {
        memset(message.id, 0, sizeof message.id);
        fixture_submit(&f, &ann, &message);
    }
    fixture_apply(&f);
    uint32_t accepted = WP_ENTRY_ROWS_MAX / (MEMBERS - 1);
    for (uint32_t i = 0; i < MESSAGES; i++) {
        assert_int_equal(f.applied.results[i].error, i < accepted ? WP_OK : WP_E_FULL);
    }
    assert_int_equal(f.applied.appended_count, accepted * (MEMBERS - 1));
    assert_int_equal(send_team(&f, "all", 10)->error, WP_OK); /* the next entry has room again */
    assert_int_equal(f.applied.appended_count, MEMBERS - 1);
    wp_arena_fini(&f.arena);
    f.arena = arena;
    /* By bytes: the second would do alone, but not behind the first. */
    struct message first = {.recipient = "all", .to_team = true, .body_size = 10000};
    struct message second = {.recipient = "all", .to_team = true};
    second.body_size = (256u << 20) / MEMBERS - 1000;
    fixture_begin(&f);
    fixture_submit(&f, &ann, &first);
    fixture_submit(&f, &ann, &second);
    assert_int_equal(fixture_apply(&f)->error, WP_E_FULL);
    assert_int_equal(f.applied.results[0].error, WP_OK);
    fixture_fini(&f);
}

static void test_each_message_ends_in_one_receipt(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    uint64_t sender = subscriber(&f, "ann");
    uint64_t bob = fixture_user(&f, "bob", 2);
    struct message first = {.recipient = "bob", .ttl_ms = HOUR_MS};
    struct message second = {.recipient = "bob", .ttl_ms = HOUR_MS};
    fixture_send(&f, &ann, &first);
    fixture_send(&f, &ann, &second);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 1);
    assert_string_equal(receipt(&f, sender, 1), "delivered bob ok");
    fixture_acknowledge_one(&f, bob, 2, WP__LANE__ROUTINE, 1);
    assert_string_equal(receipt(&f, sender, 2), "gone");
    f.time_ms += HOUR_MS;
    assert_int_equal(fixture_expire_now(&f, 100)->expire.expired, 1);
    assert_string_equal(receipt(&f, sender, 2), "expired bob ok");
    assert_string_equal(fixture_pending(&f, sender, 1, WP__LANE__RECEIPT), "1,2");
    fixture_acknowledge_one(&f, sender, 1, WP__LANE__RECEIPT, 1);
    assert_string_equal(receipt(&f, sender, 1), "gone");
    assert_int_equal(dropped(&f, WP_DROP_RECEIPT_OLD), 0);
    f.time_ms += 31ull * DAY_MS;
    assert_int_equal(fixture_expire_now(&f, 100)->expire.expired, 0); /* a receipt is no message */
    assert_int_equal(dropped(&f, WP_DROP_RECEIPT_OLD), 1);
    assert_string_equal(receipt(&f, sender, 2), "gone");
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 0);
    fixture_fini(&f);
}

static void test_nobody_listens_nothing_is_kept(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    uint64_t sender = fixture_user(&f, "ann", 2);
    uint64_t bob = fixture_user(&f, "bob", 1);
    struct message message = {.recipient = "bob"};
    fixture_send(&f, &ann, &message);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 1);
    struct wp_machine_totals totals;
    wp_machine_totals(f.machine, &totals);
    assert_int_equal(totals.receipts, 0);
    /* With a listener: what the other device holds does not keep the row. */
    uint64_t epoch = fixture_attach_now(&f, "ann", "d2")->attach.epoch;
    fixture_begin(&f);
    fixture_subscribe_receipts(&f, "ann", "d2", epoch, false, true);
    fixture_apply(&f);
    struct message other = {.recipient = "bob"};
    fixture_send(&f, &ann, &other);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 2);
    assert_string_equal(receipt(&f, sender, 1), "delivered bob ok");
    fixture_acknowledge_one(&f, sender, 2, WP__LANE__RECEIPT, 1);
    assert_string_equal(receipt(&f, sender, 1), "gone");
    const struct wp_result *attached = fixture_attach_now(&f, "ann", "d2");
    assert_true(attached->attach.session_present && attached->attach.receipts_subscribed);
    fixture_begin(&f);
    fixture_attach(&f, "ann", "d2", true);
    assert_false(fixture_apply(&f)->attach.receipts_subscribed);
    fixture_fini(&f);
}

static void test_receipts_do_not_fill_a_mailbox(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    f.limits.mailbox_messages_max = 2;
    fixture_restart(&f);
    uint64_t sender = subscriber(&f, "ann");
    uint64_t bob = fixture_user(&f, "bob", 1);
    for (uint32_t i = 1; i <= 20; i++) {
        fixture_fill(&f, &ann, "bob", WP__LANE__ROUTINE, 1);
        fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, i);
    }
    struct wp_machine_totals totals;
    wp_machine_totals(f.machine, &totals);
    assert_int_equal(totals.receipts, 20);
    assert_int_equal(totals.messages, 0);
    struct sender zoe = {.user = "zoe", .device = "d1", .epoch = 1};
    fixture_fill(&f, &zoe, "ann", WP__LANE__ROUTINE, 2);
    assert_string_equal(fixture_pending(&f, sender, 1, WP__LANE__ROUTINE), "1,2");
    fixture_fini(&f);
}

static void test_the_oldest_receipts_give_way_and_are_counted(void **state)
{
    (void)state;
    enum { ROUND = 50 };
    struct fixture f;
    begin(&f);
    uint64_t sender = subscriber(&f, "ann");
    uint64_t bob = fixture_user(&f, "bob", 1);
    for (uint64_t sent = 0; sent < WP_RECEIPTS_MAX + ROUND; sent += ROUND) {
        uint64_t positions[ROUND];
        for (uint32_t i = 0; i < ROUND; i++) {
            positions[i] = sent + i + 1;
        }
        fixture_fill(&f, &ann, "bob", WP__LANE__ROUTINE, ROUND);
        fixture_begin(&f);
        fixture_acknowledge(&f, bob, 1, WP__LANE__ROUTINE, positions, ROUND);
        fixture_apply(&f);
    }
    assert_int_equal(dropped(&f, WP_DROP_RECEIPT_DISPLACED), ROUND);
    assert_string_equal(receipt(&f, sender, ROUND), "gone");
    assert_string_equal(receipt(&f, sender, ROUND + 1), "delivered bob ok");
    fixture_fini(&f);
}

static void test_a_failure_outlasts_newer_deliveries(void **state)
{
    (void)state;
    enum { ROUND = 50 };
    struct fixture f;
    begin(&f);
    uint64_t sender = subscriber(&f, "ann");
    uint64_t bob = fixture_user(&f, "bob", 1);
    fixture_begin(&f);
    fixture_submit(&f, &ann, &(struct message){.recipient = "bob", .ttl_ms = MINUTE_MS});
    fixture_apply(&f);
    f.time_ms += MINUTE_MS;
    fixture_expire_now(&f, 10);
    for (uint64_t sent = 1; sent <= WP_RECEIPTS_MAX; sent += ROUND) {
        uint64_t positions[ROUND];
        for (uint32_t i = 0; i < ROUND; i++) {
            positions[i] = sent + i + 1;
        }
        fixture_fill(&f, &ann, "bob", WP__LANE__ROUTINE, ROUND);
        fixture_begin(&f);
        fixture_acknowledge(&f, bob, 1, WP__LANE__ROUTINE, positions, ROUND);
        fixture_apply(&f);
    }
    fixture_restart(&f);
    assert_string_equal(receipt(&f, sender, 1), "expired bob ok");
    assert_string_equal(receipt(&f, sender, 2), "gone");
    assert_string_equal(receipt(&f, sender, 3), "delivered bob ok");
    fixture_fini(&f);
}

static void test_a_copy_that_comes_too_late_is_counted(void **state)
{
    (void)state;
    struct fixture f, other;
    begin(&f);
    fixture_ring(&f, SHARDS);
    static char far[8];
    for (uint32_t i = 0; far[0] == '\0' || fixture_shard_of(&f, far) == FIXTURE_SHARD; i++) {
        snprintf(far, sizeof far, "far%u", i);
    }
    const char *const users[] = {"ann", far};
    team(&f, "icu", users, 2);
    assert_int_equal(send_team(&f, "icu", 100)->error, WP_OK);
    uint32_t receipts;
    uint32_t shard = fixture_shard_of(&f, far);
    struct wp_slice item =
        wp_machine_outbox_item(f.machine, shard, fixture_outbox_last(&f, shard), &receipts);
    fixture_init(&other);
    fixture_ring(&other, SHARDS);
    uint64_t mailbox = fixture_user(&other, far, 1);
    other.time_ms = f.time_ms + 2ull * HOUR_MS;
    fixture_begin(&other);
    fixture_transfer(&other, 1, 1, &item, 1);
    assert_int_equal(fixture_apply(&other)->transfer.taken, 1);
    assert_int_equal(dropped(&other, WP_DROP_COPY_EXPIRED), 1);
    assert_string_equal(fixture_pending(&other, mailbox, 1, WP__LANE__ROUTINE), "");
    fixture_fini(&f);
    fixture_fini(&other);
}

/* Its sender did not hear that it was accepted, and the team is gone when it comes again. */
static void test_what_was_accepted_stays_accepted(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    subscriber(&f, "ann");
    subscriber(&f, "bob");
    team(&f, "icu", (const char *const[]){"ann", "bob"}, 2);
    struct message message = {.recipient = "icu", .to_team = true};
    assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    fixture_begin(&f);
    fixture_team_remove(&f, "icu");
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    const struct wp_result *result = fixture_send(&f, &ann, &message);
    assert_int_equal(result->error, WP_OK);
    assert_true(result->submit.duplicate);
    struct message other = {.recipient = "icu", .to_team = true};
    assert_int_equal(fixture_send(&f, &ann, &other)->error, WP_E_UNKNOWN_RECIPIENT);
    fixture_fini(&f);
}

static void test_outbox_goes_over_once(void **state)
{
    (void)state;
    struct fixture f, other;
    begin(&f);
    fixture_ring(&f, SHARDS);
    uint64_t bob = fixture_user(&f, "bob", 1);
    /* Whoever lives elsewhere: the test plays that shard with a second machine. */
    static char far[8];
    for (uint32_t i = 0; far[0] == '\0' || fixture_shard_of(&f, far) == FIXTURE_SHARD; i++) {
        snprintf(far, sizeof far, "far%u", i);
    }
    uint32_t destination = fixture_shard_of(&f, far);
    struct sender sender = {.user = far, .device = "d1", .epoch = 1};
    struct message message = {.recipient = "bob"};
    fixture_send(&f, &sender, &message);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 1);
    uint32_t receipts;
    struct wp_slice item = wp_machine_outbox_item(f.machine, destination, 1, &receipts);
    assert_true(item.size > 0);
    assert_int_equal(receipts, 1);
    assert_int_equal(wp_machine_outbox_item(f.machine, destination, 2, &receipts).size, 0);

    fixture_init(&other);
    fixture_ring(&other, SHARDS);
    uint64_t told = subscriber(&other, far);
    for (int i = 0; i < 3; i++) {
        fixture_begin(&other);
        fixture_transfer(&other, 1, 1, &item, 1);
        const struct wp_result *result = fixture_apply(&other);
        assert_int_equal(result->transfer.watermark, 1);
        assert_int_equal(result->transfer.taken, i == 0);
        fixture_restart(&other);
    }
    assert_string_equal(receipt(&other, told, 1), "delivered bob ok");
    assert_string_equal(receipt(&other, told, 2), "gone");
    fixture_begin(&other);
    fixture_transfer(&other, 1, 3, &item, 1); /* 2 is missing */
    assert_int_equal(fixture_apply(&other)->transfer.watermark, 1);
    fixture_begin(&other);
    fixture_transfer(&other, FIXTURE_SHARD, 1, &item, 1);
    assert_int_equal(fixture_apply(&other)->error, WP_E_INVALID);

    fixture_begin(&f);
    fixture_advance(&f, destination, 1);
    fixture_apply(&f);
    assert_int_equal(wp_machine_outbox_item(f.machine, destination, 1, &receipts).size, 0);
    fixture_restart(&f);
    struct wp_outbox_view view;
    assert_true(wp_machine_outbox(f.machine, destination, &view));
    assert_int_equal(view.last, 1);
    assert_int_equal(view.first, 2);
    fixture_fini(&f);
    fixture_fini(&other);
}

static void test_idle_device_is_told_of_once(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    uint64_t mailbox = subscriber(&f, "ann");
    fixture_begin(&f);
    fixture_device_add(&f, "ann", "tablet");
    fixture_apply(&f);
    for (uint32_t day = 0; day < 5; day++) { /* the phone is in use */
        f.time_ms += DAY_MS;
        assert_int_equal(wp_machine_idle_due(f.machine, f.time_ms), day == 4);
        fixture_attach_now(&f, "ann", "d1");
    }
    fixture_begin(&f);
    fixture_idle_check(&f);
    fixture_apply(&f);
    assert_int_equal(f.applied.idle_count, 1);
    assert_int_equal(f.applied.idle[0].device, 2);
    assert_string_equal(receipt(&f, mailbox, 1), "idle tablet ok");
    fixture_begin(&f);
    fixture_idle_check(&f);
    fixture_apply(&f);
    assert_int_equal(f.applied.idle_count, 0);
    fixture_restart(&f);
    assert_false(wp_machine_idle_due(f.machine, f.time_ms));
    fixture_attach_now(&f, "ann", "tablet"); /* it is back; once more after the next five days */
    f.time_ms += 5ull * DAY_MS;
    assert_true(wp_machine_idle_due(f.machine, f.time_ms));
    fixture_fini(&f);
}

/* The receipt names the device although the same entry removes it; that the name is not read from freed
 * memory shows under the address sanitizer. */
static void test_idle_device_removed_in_the_same_entry_is_named(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    uint64_t mailbox = subscriber(&f, "ann");
    fixture_begin(&f);
    fixture_device_add(&f, "ann", "tablet");
    fixture_apply(&f);
    f.time_ms += 5ull * DAY_MS;
    fixture_attach_now(&f, "ann", "d1");
    fixture_begin(&f);
    fixture_idle_check(&f);
    fixture_device_remove(&f, "ann", "tablet");
    fixture_device_add(&f, "ann", "camera"); /* as large as the device that left: takes its place */
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
    assert_string_equal(receipt(&f, mailbox, 1), "idle tablet ok");
    fixture_fini(&f);
}

static void test_later_device_begins_where_it_is_told(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    uint64_t bob = fixture_user(&f, "bob", 1);
    fixture_fill(&f, &ann, "bob", WP__LANE__ROUTINE, 2);
    fixture_begin(&f);
    fixture_device_add_from(&f, "bob", "now", false);
    fixture_device_add_from(&f, "bob", "all", true);
    fixture_apply(&f);
    assert_string_equal(fixture_pending(&f, bob, 2, WP__LANE__ROUTINE), "");
    assert_string_equal(fixture_pending(&f, bob, 3, WP__LANE__ROUTINE), "1,2");
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 1);
    fixture_acknowledge_one(&f, bob, 1, WP__LANE__ROUTINE, 2);
    assert_int_equal(fixture_messages(&f), 2); /* held for the third */
    fixture_begin(&f);
    fixture_device_remove(&f, "bob", "all");
    fixture_apply(&f);
    assert_int_equal(fixture_messages(&f), 0); /* a removed device holds nothing */
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_team_members_come_and_go),
        cmocka_unit_test(test_parts_of_a_team_message),
        cmocka_unit_test(test_only_parts_that_go_on_are_free),
        cmocka_unit_test(test_team_has_a_bound),
        cmocka_unit_test(test_team_message_reaches_its_members_of_now),
        cmocka_unit_test(test_copies_share_one_body),
        cmocka_unit_test(test_bodies_and_records_do_not_touch_each_other),
        cmocka_unit_test(test_rows_of_an_entry_are_told_in_their_order),
        cmocka_unit_test(test_only_members_send_and_a_repeat_is_known),
        cmocka_unit_test(test_team_message_is_refused_where_it_would_be_too_much),
        cmocka_unit_test(test_an_entry_of_many_copies_is_bounded),
        cmocka_unit_test(test_each_message_ends_in_one_receipt),
        cmocka_unit_test(test_nobody_listens_nothing_is_kept),
        cmocka_unit_test(test_receipts_do_not_fill_a_mailbox),
        cmocka_unit_test(test_the_oldest_receipts_give_way_and_are_counted),
        cmocka_unit_test(test_a_failure_outlasts_newer_deliveries),
        cmocka_unit_test(test_a_copy_that_comes_too_late_is_counted),
        cmocka_unit_test(test_what_was_accepted_stays_accepted),
        cmocka_unit_test(test_outbox_goes_over_once),
        cmocka_unit_test(test_idle_device_is_told_of_once),
        cmocka_unit_test(test_idle_device_removed_in_the_same_entry_is_named),
        cmocka_unit_test(test_later_device_begins_where_it_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
