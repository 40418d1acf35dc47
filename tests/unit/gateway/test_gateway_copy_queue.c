/* How a team message is cut into batches for one shard, and what comes back into the queue. */
#include <stdio.h>

#include <sodium.h>

#include "base/error.h"
#include "gateway/upstream/copy_queue.h"
#include "proto/dispatch_wire.h"
#include "tests/support/test.h"

#define MEMBERS_MAX 300U
#define TEAM_EPOCH 7U
#define NOW_MS UINT64_C(1700000000000)
#define HOUR_MS 3600000U

static struct wp_copy_queue queue;
static struct wp_copy_turn turn;
static struct wp_taken_copies taken;
static struct wp_arena arena;
static struct wp_sealing_work work;
static char names[MEMBERS_MAX][8];

static int set_up(void **state)
{
    (void)state;
    for (unsigned i = 0; i < MEMBERS_MAX; i++) {
        snprintf(names[i], sizeof names[i], "m%03u", i);
    }
    queue = (struct wp_copy_queue){0};
    turn = (struct wp_copy_turn){.cluster_ms = NOW_MS, .work = &work};
    work = (struct wp_sealing_work){INT32_MAX, INT32_MAX};
    wp_arena_init(&arena, 1U << 22);
    return sodium_init() < 0 || wp_sealing_create(&turn.sealing);
}

static int tear_down(void **state)
{
    (void)state;
    wp_copy_queue_fini(&queue);
    wp_sealing_destroy(&turn.sealing);
    wp_arena_fini(&arena);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

/* A member without devices is told to be an integration. */
static void tell(uint32_t member, uint32_t device_count)
{
    static const uint8_t base_point[32] = {9};
    Wp__MemberDevice device = WP__MEMBER_DEVICE__INIT, *devices[] = {&device, &device};
    Wp__MemberKeys keys = WP__MEMBER_KEYS__INIT;
    device.device = wp_lend_text("phone");
    device.agree_key = wp_lend_bytes(base_point, sizeof base_point);
    keys.user = names[member];
    keys.integration = device_count == 0;
    keys.devices = devices;
    keys.n_devices = device_count;
    wp_sealing_member_told(turn.sealing, &keys);
}

/* To the first `count` members. */
static void add(uint64_t publish, Wp__Lane lane, uint32_t count, const char *text)
{
    uint8_t id[WP_UUID_SIZE] = {(uint8_t)publish}, packed[256];
    char *members[MEMBERS_MAX];
    uint32_t shards[MEMBERS_MAX];
    for (uint32_t i = 0; i < count; i++) {
        members[i] = names[i];
        shards[i] = 1;
    }
    Wp__Header header = WP__HEADER__INIT;
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    header.version = 1;
    header.message_id = wp_lend_bytes(id, sizeof id);
    header.sender = header.sender_device = wp_lend_text("pump");
    header.recipient = wp_lend_text("icu");
    header.to_team = true;
    header.lane = lane;
    envelope.header = &header;
    envelope.body = wp_lend_bytes((const uint8_t *)text, strlen(text));
    assert_int_equal(
        wp_copy_queue_add(&queue, publish, wp_slice(packed, wp__envelope__pack(&envelope, packed)),
            &(struct wp_copy_members){members, shards, count, 1, false, TEAM_EPOCH}, 0),
        WP_OK);
}

static bool take(void)
{
    return wp_copy_queue_take(&queue, 1, &turn, &taken);
}

/* Takes a batch that must be of this message and have so many members and key parts. */
static const Wp__Envelope *expect(uint64_t publish, uint32_t members, size_t parts)
{
    Wp__Envelope *envelope;
    assert_true(take());
    assert_int_equal(taken.error, WP_OK);
    assert_int_equal(taken.batch.publish, publish);
    assert_int_equal(wp_schema_decode(&wp__envelope__descriptor, taken.batch.envelope, &arena,
                         (ProtobufCMessage **)&envelope),
        WP_OK);
    assert_int_equal(wp_envelope_check(envelope), WP_OK);
    assert_int_equal(wp_members_count(taken.batch.members, envelope->header), members);
    assert_int_equal(envelope->n_key_parts, parts);
    assert_int_equal(envelope->header->team_epoch, TEAM_EPOCH);
    return envelope;
}

/* The shard calls one member stale. Returns for how many the batch was final. */
static uint32_t stale(struct wp_submit_batch batch, int error, uint32_t member)
{
    Wp__MemberKeys keys = WP__MEMBER_KEYS__INIT, *list = &keys;
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    keys.user = names[member];
    reply.error = error;
    reply.stale = &list;
    reply.n_stale = 1;
    wp_copy_queue_stale(&queue, 1, batch.number, &reply);
    return wp_copy_queue_settle(&queue, 1, batch.publish, batch.number);
}

TEST(batches_are_bounded_and_share_one_encrypted_body)
{
    for (uint32_t i = 0; i < 131; i++) {
        tell(i, i == 130 ? 0 : 2);
    }
    add(1, WP__LANE__ROUTINE, 131, "bed 4 calls");
    const Wp__Envelope *first = expect(1, 128, 256);
    assert_null(memmem(taken.batch.envelope.data, taken.batch.envelope.size, "bed 4", 5));
    assert_memory_equal(expect(1, 2, 4)->body.data, first->body.data, first->body.len);
    assert_int_equal(expect(1, 1, 0)->header->sealing, WP__SEALING__PLAIN);
    assert_false(take());
    assert_int_equal(wp_copy_queue_settle(&queue, 1, 1, 1), 128);
    assert_int_equal(wp_copy_queue_settle(&queue, 1, 1, 3), 1);
    assert_int_equal(wp_copy_queue_settle(&queue, 1, 1, 2), 2);
    assert_null(queue.first);
}

TEST(a_stale_member_comes_before_later_messages)
{
    tell(0, 1);
    tell(1, 1);
    add(1, WP__LANE__ROUTINE, 2, "first");
    add(2, WP__LANE__ROUTINE, 2, "second");
    expect(1, 2, 2);
    struct wp_submit_batch first = taken.batch;
    expect(2, 2, 2);
    tell(1, 2);
    assert_int_equal(stale(first, WP_E_STALE_DEVICES, 1), 1);
    expect(1, 1, 2);
    expect(2, 2, 3);
}

TEST(nothing_follows_a_batch_with_unknown_members)
{
    add(1, WP__LANE__ROUTINE, 1, "first");
    add(2, WP__LANE__ROUTINE, 1, "second");
    for (uint32_t i = 0; i <= WP_SUBMIT_SEALINGS_MAX; i++) {
        assert_int_equal(expect(1, 1, 0)->header->sealing, WP__SEALING__GATEWAY);
        struct wp_submit_batch probe = taken.batch;
        assert_false(take());
        assert_int_equal(stale(probe, WP_E_STALE_DEVICES, 0), 0);
    }
    assert_true(take()); /* Its devices never became known. */
    assert_int_equal(taken.error, WP_E_UNAVAILABLE);
}

TEST(stat_does_not_wait_for_a_routine_probe)
{
    tell(0, 1);
    add(1, WP__LANE__ROUTINE, 2, "routine");
    expect(1, 2, 1);
    struct wp_submit_batch probe = taken.batch;
    add(2, WP__LANE__STAT, 1, "stat");
    expect(2, 1, 1);
    tell(1, 1);
    assert_int_equal(stale(probe, WP_E_STALE_DEVICES, 1), 1);
    expect(2, 1, 1);
    expect(1, 1, 1);
}

TEST(a_plain_batch_is_taken_by_nobody_if_it_names_a_person)
{
    tell(0, 0);
    tell(1, 0);
    add(1, WP__LANE__ROUTINE, 2, "text");
    expect(1, 2, 0);
    tell(0, 1);
    assert_int_equal(stale(taken.batch, WP_E_NOT_SEALED, 0), 0);
    assert_int_equal(expect(1, 1, 1)->header->sealing, WP__SEALING__GATEWAY);
    assert_int_equal(expect(1, 1, 0)->header->sealing, WP__SEALING__PLAIN);
}

TEST(keys_are_agreed_in_slices_and_stat_goes_first)
{
    for (uint32_t i = 0; i < 70; i++) {
        tell(i, 1);
    }
    for (uint64_t hour = 0; hour < 2; hour++) { /* By the second, the agreed keys have expired. */
        turn.cluster_ms = NOW_MS + hour * HOUR_MS;
        add(1, WP__LANE__ROUTINE, 70, "routine");
        for (int slice = 0; slice < 7; slice++) {
            work.agreements = 8;
            assert_false(take());
            assert_int_equal(work.agreements, 0);
        }
        add(2, WP__LANE__STAT, 2, "stat");
        work.agreements = 1;
        expect(2, 2, 2);
        work.agreements = 8;
        expect(1, 64, 64);
        work.agreements = 8;
        expect(1, 6, 6);
        wp_copy_queue_fini(&queue);
    }
}

TEST(what_is_not_text_is_refused_for_persons_only)
{
    tell(0, 1);
    tell(1, 0);
    add(1, WP__LANE__ROUTINE, 2, "\x01\x02\xff\x81");
    assert_true(take());
    assert_int_equal(taken.error, WP_E_NOT_TEXT);
    assert_int_equal(wp_copy_queue_settle(&queue, 1, 1, taken.batch.number), 1);
    assert_int_equal(expect(1, 1, 0)->header->sealing, WP__SEALING__PLAIN);
}
