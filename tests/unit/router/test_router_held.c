/* Replies that a busy link does not take at once leave later, as they were, all of them and in their order:
 * also leases, of which a gateway needs one every five seconds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/reactor_state.h"

#define KICK(session) (session)
#define LEASE(stamp) (1000 + (stamp))
#define ATTACH(session) (2000 + (session))

static unsigned room; /* frames that the link takes */
static uint64_t sent[16];
static unsigned sent_count;

int __wrap_wp_link_send(
    struct wp_link *link, enum wp_link_lane lane, enum wp_frame_type type, const ProtobufCMessage *message);
int __wrap_wp_link_send(
    struct wp_link *link, enum wp_link_lane lane, enum wp_frame_type type, const ProtobufCMessage *message)
{
    (void)link;
    (void)lane;
    if (room == 0) {
        return WP_E_FULL;
    }
    room--;
    if (type == WP_FRAME_LEASE_REPLY) {
        const Wp__LeaseReply *reply = (const Wp__LeaseReply *)message;
        assert_int_equal(reply->n_shards, 2);
        assert_int_equal(reply->shards[1], 7);
        sent[sent_count++] = LEASE(reply->stamp_ms);
    } else if (type == WP_FRAME_ATTACH_REPLY) {
        const Wp__AttachReply *reply = (const Wp__AttachReply *)message;
        assert_int_equal(reply->rules.len, 5);
        assert_memory_equal(reply->rules.data, "rules", 5);
        sent[sent_count++] = ATTACH(reply->session);
    } else {
        sent[sent_count++] = KICK(((const Wp__Kick *)message)->session);
    }
    return WP_OK;
}

static void kick(struct wp_reactor *reactor, uint64_t session)
{
    Wp__Kick message = WP__KICK__INIT;
    message.session = session;
    wp_peer_reply(reactor, 5, WP_FRAME_KICK, &message.base, 0);
}

static void lease(struct wp_reactor *reactor, uint64_t stamp_ms)
{
    uint32_t shards[] = {3, 7};
    Wp__LeaseReply message = WP__LEASE_REPLY__INIT;
    message.stamp_ms = stamp_ms;
    message.shards = shards;
    message.n_shards = 2;
    wp_peer_reply(reactor, 5, WP_FRAME_LEASE_REPLY, &message.base, 0);
    shards[1] = 0;
}

/* The rules are the state machine's, which may have others before the reply leaves. */
static void attach(struct wp_reactor *reactor, uint64_t session)
{
    uint8_t rules[] = "rules";
    Wp__AttachReply message = WP__ATTACH_REPLY__INIT;
    message.session = session;
    message.rules = (ProtobufCBinaryData){5, rules};
    wp_peer_reply(reactor, 5, WP_FRAME_ATTACH_REPLY, &message.base, 0);
    memset(rules, 0, sizeof rules);
}

static struct peer *peer_make(struct wp_reactor *reactor)
{
    static struct reactor_core core;
    struct peer *peer = calloc(1, sizeof *peer);
    reactor->core = &core;
    peer->number = 5;
    STAILQ_INIT(&peer->held);
    reactor->core->peers[5] = peer;
    room = sent_count = 0;
    return peer;
}

static void test_leases_wait_behind_the_ends_of_sessions(void **state)
{
    (void)state;
    struct wp_reactor *reactor = calloc(1, sizeof *reactor);
    struct peer *peer = peer_make(reactor);
    kick(reactor, 1);
    lease(reactor, 2);
    kick(reactor, 3);
    room = 2;
    wp_peer_flush(reactor, peer);
    lease(reactor, 4); /* the link is busy all the time, and goes on all the same */
    room = 2;
    wp_peer_flush(reactor, peer);
    const uint64_t wanted[] = {KICK(1), LEASE(2), KICK(3), LEASE(4)};
    assert_int_equal(sent_count, 4);
    assert_memory_equal(sent, wanted, sizeof wanted);
    for (uint64_t stamp = 10; stamp < 30; stamp++) {
        lease(reactor, stamp); /* nothing leaves: only a few are kept */
    }
    assert_int_equal(peer->held_count, 4);
    wp_peer_free(peer);
    free(reactor);
}

static void test_an_attachment_keeps_the_rules_that_it_began_with(void **state)
{
    (void)state;
    struct wp_reactor *reactor = calloc(1, sizeof *reactor);
    struct peer *peer = peer_make(reactor);
    attach(reactor, 1);
    attach(reactor, 2);
    room = 1;
    wp_peer_flush(reactor, peer);
    assert_int_equal(sent_count, 1);
    assert_int_equal(sent[0], ATTACH(1));
    wp_peer_free(peer); /* with the one that is left */
    free(reactor);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leases_wait_behind_the_ends_of_sessions),
        cmocka_unit_test(test_an_attachment_keeps_the_rules_that_it_began_with),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
