/* Routine messages of one entry, stored together. test_machine_reroute.c has their deferred pages. */
#include "router/delivery/catch_up.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define USERS 5U
#define SENT_MAX 2000U

static const char *const users[USERS] = {"u0", "u1", "u2", "u3", "u4"};
static struct sender lab;
static struct sent {
    uint64_t sequence;
    uint32_t user;
    uint8_t id[WP_UUID_SIZE];
    bool taken[2]; /* By each of the user's devices. */
} sent[SENT_MAX];
static uint32_t sent_count;

static void users_add(void)
{
    f.limits.mailbox_messages_max = SENT_MAX;
    f.limits.mailbox_bytes_max = 1U << 30;
    f.limits.body_bytes_max = 1U << 20;
    f.limits.seen_ids_max = 100000;
    paging_start();
    for (uint32_t i = 0; i < USERS; i++) {
        fixture_user(&f, users[i], 2);
    }
    lab = (struct sender){"lab", "d1", 1, 0};
    sent_count = 0;
}

static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    users_add();
    return 0;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

/* One entry, with a message for each user in turn. */
static void entry_send(uint32_t count, size_t size)
{
    fixture_begin(&f);
    for (uint32_t i = 0; i < count; i++, sent_count++) {
        assert_in_range(sent_count, 0, SENT_MAX - 1);
        struct message message = {
            .recipient = users[sent_count % USERS], .body_size = size, .ttl_ms = HOUR_MS};
        fixture_submit(&f, &lab, &message);
        sent[sent_count] = (struct sent){.user = sent_count % USERS, .sequence = 1 + sent_count / USERS};
        memcpy(sent[sent_count].id, message.id, WP_UUID_SIZE);
    }
    assert_int_equal(fixture_apply(&f)->error, WP_OK);
}

static void take(struct sent *message, uint32_t device)
{
    fixture_acknowledge_one(
        &f, mailbox(users[message->user])->number, device + 1, WP__LANE__ROUTINE, message->sequence);
    message->taken[device] = true;
}

static void deliver(struct sent *message)
{
    take(message, 0);
    take(message, 1);
}

static bool is_in_a_pack(const struct sent *message)
{
    struct wp_state_iter *iter = wp_machine_tags_iterate(f.machine, WP_KEY_PACK, WP_KEY_PACK + 1);
    bool found = false;
    for (; wp_state_iter_valid(iter) && !found; wp_state_iter_next(iter)) {
        struct wp_slice value = wp_state_iter_value(iter);
        found = memmem(value.data, value.size, message->id, WP_UUID_SIZE) != NULL;
    }
    wp_state_iter_destroy(&iter);
    return found;
}

/* A device that catches up gets exactly what it has not taken. */
static void assert_catch_up(uint32_t user, uint32_t device)
{
    static struct wp_read_wanted wanted[SENT_MAX];
    static struct wp_read_row rows[SENT_MAX];
    struct wp_read_request request = {.mailbox = mailbox(users[user])->number, .wanted = wanted};
    struct wp_pending next = {0};
    while (wp_machine_next_pending(
        f.machine, request.mailbox, device + 1, WP__LANE__ROUTINE, next.sequence, f.time_ms, &next)) {
        wanted[request.count++] = (struct wp_read_wanted){next.sequence, next.body, next.pack};
    }
    request.from = wanted[0].sequence;
    uint32_t count, at = 0;
    wp_arena_reset(&f.arena);
    assert_int_equal(wp_catch_up_read(f.store, FIXTURE_SHARD, &request, &f.arena, rows, &count), WP_OK);
    for (uint32_t i = user; i < sent_count; i += USERS) {
        if (!sent[i].taken[device]) {
            assert_true(at < count && rows[at].sequence == sent[i].sequence);
            assert_int_equal(rows[at].body.expires_ms, rows[at].body.accepted_ms + HOUR_MS);
            struct wp_slice envelope = rows[at++].body.envelope;
            assert_non_null(memmem(envelope.data, envelope.size, sent[i].id, WP_UUID_SIZE));
        }
    }
    assert_int_equal(at, count);
}

static void assert_all_catch_up(void)
{
    for (uint32_t i = 0; i < 2 * USERS; i++) {
        assert_catch_up(i / 2, i % 2);
    }
}

static void assert_records(uint64_t packs, uint64_t own)
{
    restart();
    assert_int_equal(fixture_rows(&f, WP_KEY_PACK), packs);
    assert_int_equal(fixture_rows(&f, WP_KEY_PACK_INDEX), packs);
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), own);
    assert_all_catch_up();
}

/* Proposes what a leader would. */
static void expire_after(uint64_t time_ms)
{
    f.time_ms += time_ms;
    for (int entry = 0; wp_machine_expiry_due_ms(f.machine) <= f.time_ms; entry++) {
        assert_in_range(entry, 0, 100);
        fixture_expire_now(&f, 1000);
    }
}

TEST(a_pack_has_two_to_five_small_messages_and_goes_with_the_last)
{
    entry_send(1, 100);
    assert_records(0, 1);
    entry_send(11, 100);
    assert_records(2, 2);
    entry_send(2, 20000);
    assert_records(2, 4);
    entry_send(6, 10000);
    assert_records(4, 4);
    for (uint32_t i = 0; i < sent_count; i++) {
        deliver(&sent[i]);
    }
    assert_records(0, 0);
}

/* Stored data: below level 5, each message has its own record. */
TEST_WITH(packs_are_stored_beside_the_earlier_records, NULL, restart_and_tear_down)
{
    fixture_init_old_level(&f, 4);
    users_add();
    entry_send(30, 100);
    assert_records(0, 30);
    fixture_upgrade(&f);
    entry_send(5, 100);
    entry_send(1, 100);
    assert_records(1, 31);
}

TEST(a_message_that_waits_keeps_the_texts_of_the_others_for_only_a_minute)
{
    entry_send(3, 100);
    deliver(&sent[0]);
    expire_after(MINUTE_MS - 1);
    deliver(&sent[2]);
    assert_true(is_in_a_pack(&sent[0]));
    restart();
    expire_after(1);
    assert_false(is_in_a_pack(&sent[0]) || is_in_a_pack(&sent[2]));
    assert_records(1, 0);
    expire_after(HOUR_MS);
    assert_int_equal(fixture_rows(&f, WP_KEY_PACK) + fixture_rows(&f, WP_KEY_PACK_INDEX), 0);
}

TEST(a_correction_of_the_time_moves_the_erasure_and_the_expiry)
{
    entry_send(2, 100);
    deliver(&sent[0]);
    time_step(-(int64_t)DAY_MS);
    expire_after(MINUTE_MS);
    assert_false(is_in_a_pack(&sent[0]));
    assert_records(1, 0);
    assert_int_equal(wp_machine_expiry_due_ms(f.machine), f.time_ms - MINUTE_MS + HOUR_MS);
}

/* A replica that replays its log has other handles, and must still write the same. */
TEST(any_order_of_deliveries_erasures_and_crashes_keeps_exactly_what_waits)
{
    struct wp_prng prng;
    wp_prng_init(&prng, 1);
    for (uint32_t round = 0; round < 100; round++) {
        entry_send(1 + (uint32_t)wp_prng_below(&prng, 8), 100);
        for (uint64_t i = wp_prng_below(&prng, 30); i > 0; i--) {
            take(&sent[wp_prng_below(&prng, sent_count)], (uint32_t)wp_prng_below(&prng, 2));
        }
        expire_after(wp_prng_below(&prng, MINUTE_MS / 2));
        if (round % 5 == 0) {
            uint64_t hash = fixture_hash(&f);
            fixture_crash(&f, round);
            assert_int_equal(fixture_hash(&f), hash);
        }
        assert_all_catch_up();
    }
    expire_after(MINUTE_MS);
    for (uint32_t i = 0; i < sent_count; i++) {
        assert_false(sent[i].taken[0] && sent[i].taken[1] && is_in_a_pack(&sent[i]));
    }
}
