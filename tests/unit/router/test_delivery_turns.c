/* Four shards of one reactor deliver over one link that takes only so many bytes, in fake time: who is
 * served, what the frames contain, and what the throttle is told. */
#include "tests/unit/router/dispatch_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "router/delivery/lag.h"
#include "router/reactor/reactor_state.h"
#include "router/state/mailbox/recall.h"
#include "tests/support/test.h"

#define SHARDS 4U
#define PER_SHARD ((size_t)FIX_MAILBOXES * FIX_DEVICES)
#define MEMBERS (SHARDS * PER_SHARD)
#define LINK PEERS_MAX /* The number of the peer in slot 0. */
#define HOUR_MS UINT64_C(3600000)

/* Member m has session m, and is device m % 3 of mailbox m % 18 / 3 in shard m / 18. */
static struct world {
    struct wp_reactor reactor;
    struct reactor_core core;
    struct shard shards[SHARDS];
    struct fix *fixes[SHARDS];
    struct peer peer;
    bool logged[SHARDS];
    size_t credit; /* Bytes of envelopes; STAT needs none. */
    uint64_t bodies;
    uint32_t got[MEMBERS], acknowledged[MEMBERS]; /* Routine messages. */
    uint32_t frames, stat_frame;                  /* The latter: the number of the last one with STAT. */
    uint32_t parts[MEMBERS];                      /* Key parts that each got. */
} world;

static const char *const users[FIX_MAILBOXES] = {"ann", "anna", "bo", "bob", "cy", "di"};
static const char *const devices[FIX_DEVICES] = {"p", "phone", "tablet"};

static struct fix *fix_of(uint32_t member)
{
    return world.fixes[member / PER_SHARD];
}

static uint64_t mailbox_of(uint64_t member)
{
    return member % PER_SHARD / FIX_DEVICES;
}

/* Key part i must be that of target i. */
static void targets_take(Wp__Lane lane, ProtobufCBinaryData packed, const uint64_t *sessions, size_t count)
{
    Wp__Envelope *envelope = wp__envelope__unpack(NULL, packed.len, packed.data);
    assert_non_null(envelope);
    assert_true(envelope->n_key_parts == count || envelope->n_key_parts == 0);
    for (size_t i = 0; i < envelope->n_key_parts; i++) {
        char name[32];
        snprintf(
            name, sizeof name, "%s/%s", users[mailbox_of(sessions[i])], devices[sessions[i] % FIX_DEVICES]);
        assert_string_equal(envelope->key_parts[i]->device, name);
        world.parts[sessions[i]]++;
    }
    for (size_t i = 0; i < count; i++) {
        world.got[sessions[i]] += lane == WP__LANE__ROUTINE;
    }
    world.frames++;
    world.stat_frame = lane == WP__LANE__STAT ? world.frames : world.stat_frame;
    wp__envelope__free_unpacked(envelope, NULL);
}

typeof(wp_link_send) __wrap_wp_link_send;
typeof(wp_link_role) __wrap_wp_link_role;
typeof(wp_machine_key_part) __wrap_wp_machine_key_part;
typeof(wp_machine_expose) __wrap_wp_machine_expose;

int __wrap_wp_link_send(
    struct wp_link *link, enum wp_link_lane lane, enum wp_frame_type type, const ProtobufCMessage *message)
{
    (void)link;
    const Wp__Deliver *one = (const Wp__Deliver *)message;
    const Wp__DeliverMany *many = (const Wp__DeliverMany *)message;
    bool single = type == WP_FRAME_DELIVER;
    assert_true(single || type == WP_FRAME_DELIVER_MANY);
    ProtobufCBinaryData envelope = single ? one->envelope : many->envelope;
    size_t cost = lane == WP_LINK_STAT ? 0 : envelope.len, count = single ? 1 : many->n_targets;
    if (cost > world.credit) {
        return WP_E_FULL;
    }
    world.credit -= cost;
    uint64_t sessions[PER_SHARD] = {0};
    for (size_t i = 0; i < count; i++) {
        sessions[i] = single ? one->session : many->targets[i]->session;
    }
    targets_take((Wp__Lane)lane, envelope, sessions, count);
    return WP_OK;
}

Wp__Role __wrap_wp_link_role(const struct wp_link *link)
{
    (void)link;
    return WP__ROLE__ROLE_GATEWAY;
}

void __wrap_wp_machine_expose(struct wp_machine *machine, uint64_t mailbox, Wp__Lane lane, uint64_t sequence)
{
    (void)machine, (void)mailbox, (void)lane, (void)sequence;
}

const struct wp_key_part *__wrap_wp_machine_key_part(
    const struct wp_machine *machine, const struct wp_key_parts *parts, uint64_t number, const char *name)
{
    (void)machine;
    return wp_key_parts_find(parts, users[number], name);
}

static void pump(void)
{
    while (wp_reactor_pump(&world.reactor)) {
    }
}

static void credit_return(size_t bytes)
{
    world.credit += bytes;
    wp_reactor_pump_writable(&world.reactor, &world.peer);
    pump();
}

static void attach(uint32_t member, uint32_t window)
{
    const struct wp_dispatch_attach attach = {.link = LINK,
        .session = member,
        .mailbox = mailbox_of(member),
        .device = member % FIX_DEVICES,
        .device_name = devices[member % FIX_DEVICES],
        .epoch = 1,
        .window = window,
        .subscribed = true};
    assert_int_equal(wp_dispatch_attached(fix_of(member)->dispatch, &attach), WP_OK);
}

static int set_up(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.reactor = (struct wp_reactor){.config = {.shard_count = SHARDS, .reactor_count = 1},
        .shards = world.shards,
        .shard_count = SHARDS,
        .core = &world.core};
    world.peer.number = LINK;
    world.core.peers[0] = &world.peer;
    for (uint32_t i = 0; i < SHARDS; i++) {
        world.fixes[i] = fix_create(NULL, 64U << 20);
        world.shards[i] = (struct shard){.reactor = &world.reactor,
            .number = i + 1,
            .group = (struct wp_group *)&world, /* It is only compared with NULL. */
            .dispatch = world.fixes[i]->dispatch,
            .services[WP_SERVICE_lag] = &world.logged[i]};
    }
    for (uint32_t member = 0; member < MEMBERS; member++) {
        attach(member, 256);
    }
    pump();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < SHARDS; i++) {
        fix_destroy(&world.fixes[i]);
    }
    wp_buffer_free(&world.reactor.scratch);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

/* Applies one envelope to mailboxes [first, end) of a shard: a team message if they are several. */
static void apply(uint32_t shard, uint64_t first, uint64_t end, Wp__Lane lane, struct wp_slice envelope)
{
    struct fix *fix = world.fixes[shard];
    struct wp_appended rows[FIX_MAILBOXES];
    uint64_t body = end - first > 1 ? ++world.bodies : 0;
    fix_copies(fix, first, end - first, lane, 100, body);
    for (uint64_t box = first; box < end; box++) {
        rows[box - first] = (struct wp_appended){.mailbox = box,
            .lane = lane,
            .sequence = fix->mailboxes[box].tail[lane],
            .expires_ms = fix->leader_ms + HOUR_MS,
            .body = body,
            .envelope = envelope};
    }
    wp_shard_appended(&world.shards[shard], rows, (uint32_t)(end - first));
}

/* An envelope of exactly `size` bytes, from 131 to 100,000 but not just above 16,384. */
static struct wp_slice plain(size_t size)
{
    static uint8_t zeros[100000], packed[100000];
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.body = (ProtobufCBinaryData){size - (size > 16384 ? 4 : 3), zeros};
    assert_int_equal(wp__envelope__pack(&envelope, packed), size);
    return wp_slice(packed, size);
}

static void to_each(uint32_t count)
{
    for (uint32_t i = 0; i < count * SHARDS * FIX_MAILBOXES; i++) {
        apply(i / FIX_MAILBOXES % SHARDS, i % FIX_MAILBOXES, i % FIX_MAILBOXES + 1, WP__LANE__ROUTINE,
            plain(200));
    }
}

static void to_team(uint32_t count, size_t size)
{
    for (uint32_t i = 0; i < count * SHARDS; i++) {
        apply(i % SHARDS, 0, FIX_MAILBOXES, WP__LANE__ROUTINE, plain(size));
    }
}

static void assert_each_got(uint32_t least, uint32_t most)
{
    for (uint32_t member = 0; member < MEMBERS; member++) {
        assert_in_range(world.got[member], least, most);
    }
}

static void pass(uint64_t ms)
{
    for (uint32_t i = 0; i < SHARDS; i++) {
        fix_pass(world.fixes[i], ms);
    }
    pump();
}

/* Members [first, end) acknowledge up to `count` of the messages that they got. */
static void acknowledge(uint32_t first, uint32_t end, uint32_t count)
{
    for (uint32_t member = first; member < end; member++) {
        for (uint32_t i = 0; i < count && world.acknowledged[member] < world.got[member]; i++) {
            uint64_t sequence = ++world.acknowledged[member];
            assert_int_equal(
                fix_acknowledge(fix_of(member), LINK, member, WP__LANE__ROUTINE, sequence, NULL), WP_OK);
        }
    }
    pump();
}

static uint32_t lag(void)
{
    wp_lag_service.tick(&world.reactor);
    assert_int_equal(world.shards[0].delivery_lag, world.shards[SHARDS - 1].delivery_lag);
    return world.shards[0].delivery_lag;
}

TEST(shards_share_a_link_evenly)
{
    to_team(100, 200);
    for (int round = 0; round < 40; round++) {
        credit_return(200); /* One frame, for a whole shard. */
    }
    assert_each_got(10, 10);
}

TEST(devices_take_turns_when_the_credit_ends_within_a_turn)
{
    to_each(30);
    for (uint32_t round = 0; round < 2 * MEMBERS; round++) {
        credit_return(600);
    }
    assert_each_got(6, 6);
}

/* A frame has room for two copies, so most members are never part of the first one. */
TEST(members_who_share_frames_take_turns)
{
    to_team(20, 100000);
    for (uint32_t round = 0; round < 3 * MEMBERS / 2; round++) {
        credit_return(100000);
    }
    assert_each_got(3, 3);
}

TEST(small_frames_do_not_keep_a_large_one_out)
{
    apply(2, 0, FIX_MAILBOXES, WP__LANE__ROUTINE, plain(5000));
    for (int round = 0; round < 10; round++) {
        apply(0, 0, FIX_MAILBOXES, WP__LANE__ROUTINE, plain(1000));
        credit_return(1000);
    }
    assert_int_equal(world.got[2 * PER_SHARD], 1);
}

/* The last member of the last shard has a full window when its STAT comes, so the STAT has to queue. */
TEST(a_queued_stat_goes_before_every_shard)
{
    const uint32_t last = MEMBERS - 1;
    attach(last, 1);
    pump();
    credit_return(600);
    apply(SHARDS - 1, mailbox_of(last), mailbox_of(last) + 1, WP__LANE__ROUTINE, plain(200));
    to_each(30);
    apply(SHARDS - 1, mailbox_of(last), mailbox_of(last) + 1, WP__LANE__STAT, plain(200));
    uint32_t before = world.frames;
    world.credit = SIZE_MAX;
    wp_reactor_pump_writable(&world.reactor, &world.peer);
    acknowledge(last, last + 1, 1);
    assert_int_equal(world.stat_frame, before + 1);
}

TEST(a_stat_does_not_wait_for_the_credit_of_routine_messages)
{
    attach(0, 1);
    pump();
    for (int i = 0; i < 20; i++) { /* More than its weight, so that routine gets a turn between them. */
        apply(0, 0, 1, WP__LANE__STAT, plain(200));
    }
    to_each(1);
    for (uint64_t sequence = 1; sequence < 20; sequence++) {
        uint32_t before = world.frames;
        assert_int_equal(fix_acknowledge(world.fixes[0], LINK, 0, WP__LANE__STAT, sequence, NULL), WP_OK);
        pump();
        assert_int_equal(world.stat_frame, before + 1);
    }
}

/* Member 0 acknowledges nothing. Its window is filled by count, and that of member 3 by bytes. */
TEST(a_stat_does_not_wait_for_an_acknowledgement_of_routine_messages)
{
    world.credit = SIZE_MAX;
    for (uint32_t member = 0; member < 2 * FIX_DEVICES; member++) {
        attach(member, 64);
    }
    pump();
    for (int i = 0; i < 70; i++) {
        apply(0, 0, 1, WP__LANE__ROUTINE, plain(200));
        apply(0, 1, 2, WP__LANE__ROUTINE, plain(100000));
    }
    assert_int_equal(world.got[0], 63);
    assert_in_range(world.got[FIX_DEVICES], 1, 62);
    for (uint64_t box = 0; box < 2; box++) {
        uint32_t before = world.frames;
        apply(0, box, box + 1, WP__LANE__STAT, plain(100000));
        assert_int_equal(world.stat_frame, before + 1);
        apply(0, box, box + 1, WP__LANE__STAT, plain(100000)); /* Both bounds still hold. */
        assert_int_equal(world.frames, before + 1);
    }
}

TEST(a_turn_is_bounded_for_the_whole_reactor)
{
    to_each(30);
    world.credit = SIZE_MAX;
    wp_reactor_pump_writable(&world.reactor, &world.peer);
    assert_true(wp_reactor_pump(&world.reactor));
    assert_int_equal(world.frames, 512);
    pump();
    assert_each_got(30, 30);
}

/* The parts stand in no order. One is for somebody else, and member 0 has none. */
static struct wp_slice sealed(void)
{
    static uint8_t packed[4096];
    char names[PER_SHARD][32] = {"somebody/phone"};
    Wp__KeyPart parts[PER_SHARD], *pointers[PER_SHARD];
    for (uint32_t i = 0; i < PER_SHARD; i++) {
        if (i > 0) {
            snprintf(names[i], sizeof names[i], "%s/%s", users[mailbox_of(i)], devices[i % FIX_DEVICES]);
        }
        wp__key_part__init(&parts[i]);
        parts[i].device = names[i];
        pointers[(size_t)i * 7 % PER_SHARD] = &parts[i];
    }
    Wp__Envelope envelope = WP__ENVELOPE__INIT;
    envelope.key_parts = pointers;
    envelope.n_key_parts = PER_SHARD;
    envelope.body = wp_lend_bytes("ciphertext", 10);
    return wp_slice(packed, wp__envelope__pack(&envelope, packed));
}

TEST(an_encrypted_message_shares_frames_live_and_when_catching_up)
{
    apply(0, 0, FIX_MAILBOXES, WP__LANE__ROUTINE, sealed());
    assert_int_equal(world.frames, 0);
    credit_return(100000);
    assert_in_range(world.frames, 2, 3); /* Member 0 has its own, which may split the others'. */
    world.frames = 0;
    apply(0, 0, FIX_MAILBOXES, WP__LANE__ROUTINE, sealed());
    assert_in_range(world.frames, 2, 3);
    for (uint32_t member = 0; member < PER_SHARD; member++) {
        assert_int_equal(world.got[member], 2);
        assert_int_equal(world.parts[member], member > 0 ? 2 : 0);
    }
}

TEST(the_lag_follows_the_backlog_of_the_members)
{
    world.credit = SIZE_MAX;
    to_team(WP_LAG_FREE, 200);
    assert_int_equal(lag(), 0);
    to_team(WP_LAG_EXCESS_MAX / 2, 200);
    assert_int_equal(lag(), 25);
    acknowledge(0, MEMBERS - (size_t)WP_LAG_MEMBERS_MIN * FIX_DEVICES, UINT32_MAX);
    assert_int_equal(lag(), 25);
    to_team(200, 200);
    assert_int_equal(lag(), 100);
    acknowledge(0, MEMBERS, UINT32_MAX);
    assert_int_equal(lag(), 0);
}

TEST(a_few_slow_phones_cause_no_lag)
{
    const uint32_t slow = MEMBERS / 4 - 1;
    world.credit = SIZE_MAX;
    for (int round = 0; round < 20; round++) {
        to_team(10, 200);
        acknowledge(0, slow, 1);
        acknowledge(slow, MEMBERS, UINT32_MAX);
        pass(500);
        assert_int_equal(lag(), 0);
    }
}

TEST(a_person_counts_once_however_many_devices_are_slow)
{
    world.credit = SIZE_MAX;
    for (int i = 0; i < 200; i++) {
        apply(0, 0, FIX_MAILBOXES, WP__LANE__ROUTINE, plain(200)); /* 6 persons with 18 devices. */
    }
    assert_int_equal(lag(), 0);
}

TEST(stuck_phones_are_left_out_unless_they_wait_for_the_link)
{
    to_team(100, 200);
    pass(WP_LAG_STUCK_MS);
    assert_int_equal(lag(), 100);
    credit_return(1000000);
    acknowledge(0, MEMBERS / 2, UINT32_MAX);
    assert_int_equal(lag(), 0);
}

TEST(what_was_queued_before_a_device_connected_is_no_lag)
{
    to_team(100, 200);
    for (uint32_t member = 0; member < MEMBERS; member++) {
        attach(member, 256);
    }
    to_team(WP_LAG_FREE + WP_LAG_EXCESS_MAX / 2, 200);
    assert_int_equal(lag(), 25);
}

TEST(devices_that_stay_behind_are_counted)
{
    const struct wp_dispatch *dispatch = world.fixes[1]->dispatch;
    apply(1, 0, 2, WP__LANE__ROUTINE, plain(200));
    pass(1000);
    pass(WP_STARVED_MS - 1000);
    assert_int_equal(wp_dispatch_starved(dispatch), 0);
    pass(1000);
    assert_int_equal(wp_dispatch_starved(dispatch), 2 * FIX_DEVICES);
    credit_return(200);
    pass(1000);
    assert_int_equal(wp_dispatch_starved(dispatch), 0);
}
