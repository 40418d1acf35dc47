/* The direct path in the core: passes, order, and frames from a hostile peer. The test carries the frames. */
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

/* Ann has sent "0" to Bob, and their phones have a channel. */
static struct rig_device *ann, *bob, *bob_desk;

static void channel_open(struct rig_device *device, const char *user)
{
    rig_ask(device,
        json_pack("{s:s, s:s, s:s, s:b}", "do", "direct", "user", user, "device", "phone", "open", true),
        NULL);
}

static void time_pass(uint64_t ms)
{
    rig->now_ms += ms;
    rig_run(rig);
}

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    bob_desk = rig_add(rig, "bob", "desk");
    time_pass(1000);
    rig_send(ann, "bob", "0");
    rig_run(rig);
    channel_open(ann, "bob");
    channel_open(bob, "ann");
    rig_run(rig);
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

/* Takes the oldest frame that the device has sent, or returns NULL. */
static json_t *frame_take(struct rig_device *from)
{
    for (size_t i = 0; i < json_array_size(from->events); i++) {
        json_t *frame = json_incref(json_object_get(json_array_get(from->events, i), "frame"));
        if (frame) {
            json_array_remove(from->events, i);
            return frame;
        }
    }
    return NULL;
}

static int frame_give(struct rig_device *to, json_t *frame)
{
    int error;
    rig_ask(to, json_pack("{s:s, s:o}", "do", "direct", "frame", frame), &error);
    return error;
}

static unsigned carry(struct rig_device *from, struct rig_device *to)
{
    unsigned count = 0;
    for (json_t *frame; (frame = frame_take(from)); count++) {
        assert_int_equal(frame_give(to, frame), WP_OK);
    }
    return count;
}

/* Gives Bob a frame of the test's making under Ann's key. */
static int forge(const Wp__DirectFrame *frame)
{
    struct wp_slice sealed;
    char text[4096];
    assert_int_equal(wp_direct_frame_seal(&ann->core->channel.peer.keys, frame, &rig->arena, &sealed), WP_OK);
    return frame_give(bob, json_string(sodium_bin2base64(
                               text, sizeof text, sealed.data, sealed.size, sodium_base64_VARIANT_ORIGINAL)));
}

TEST(test_both_paths_carry_the_same_bytes_and_only_the_routed_one_counts_as_sent)
{
    rig_down(ann);
    rig_send(ann, "bob", "1");
    rig_send(ann, "bob", "2");
    uint64_t sealed_ms = rig->now_ms;
    assert_int_equal(carry(ann, bob), 2);
    assert_int_equal(carry(bob, ann), 2);
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    time_pass(660000);
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 0|waiting 1|waiting 2");
    rig_up(ann);
    while (rig_step(ann) && ann->core->outgoing_count > 0 && ann->core->outgoing[0].message) {
        assert_int_equal(ann->core->outgoing[0].sealed_ms, sealed_ms);
    }
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "read 0|read 1|read 2");
    assert_string_equal(rig_chat(bob, "@ann"), "read 0|read 1|read 2");
    assert_string_equal(rig_chat(bob_desk, "@ann"), "read 0|read 1|read 2");
}

TEST(test_a_restart_or_a_new_id_repeats_nothing)
{
    rig_down(ann);
    rig_send(ann, "bob", "1");
    rig_send(ann, "bob", "2");
    carry(ann, bob);
    time_pass(660000);
    rig->refuse_with = WP_E_ID_TOO_OLD;
    rig_kill(ann);
    rig_run(rig);
    rig_send(ann, "bob", "3");
    rig_run(rig);
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "read 0|read 1|read 2|read 3");
    assert_string_equal(rig_chat(bob_desk, "@ann"), "read 0|read 1|read 2|read 3");
    assert_false(rig_missed(bob) || rig_missed(bob_desk));
}

TEST(test_a_refused_predecessor_is_not_missed)
{
    rig_down(ann);
    rig_send(ann, "bob", "1");
    rig_send(ann, "bob", "2");
    rig->refuse_with = WP_E_MAILBOX_FULL;
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(rig_chat(bob_desk, "@ann"), "new 0|new 2");
    assert_false(rig_missed(bob_desk));
}

/* Leaves "1" queued in the cluster, and "2" waiting for it on Bob's phone. */
static void overtake(void)
{
    rig_down(bob);
    rig_send(ann, "bob", "1");
    rig_run(rig);
    json_decref(frame_take(ann));
    rig_down(ann);
    rig_send(ann, "bob", "2");
    assert_int_equal(carry(ann, bob), 1);
    assert_string_equal(rig_chat(bob, "@ann"), "new 0");
}

TEST(test_a_message_waits_for_the_one_that_it_overtook)
{
    overtake();
    rig_up(bob);
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new 0|new 1|new 2");
    assert_false(rig_missed(bob));
}

TEST(test_only_the_routed_copy_shows_that_a_message_was_withheld)
{
    overtake();
    time_pass(30000);
    assert_string_equal(rig_chat(bob, "@ann"), "new 0|new 2");
    assert_false(rig_missed(bob));
    bob->box[bob->box_size - 1].done = true;
    rig_up(ann);
    rig_up(bob);
    rig_run(rig);
    assert_true(rig_missed(bob));
}

TEST(test_a_frame_that_does_not_open_leaves_no_trace)
{
    rig_down(ann);
    rig_send(ann, "bob", "1");
    rig_send(ann, "bob", "2");
    assert_int_equal(frame_give(ann, frame_take(ann)), WP_E_AUTH); /* Reflected. */
    const struct wp_outgoing *first = &ann->core->outgoing[0], *second = first + 1;
    Wp__DirectFrame frame = WP__DIRECT_FRAME__INIT;
    frame.kind = WP__DIRECT_FRAME__KIND__MESSAGE;
    assert_int_equal(forge(&frame), WP_E_MALFORMED);
    frame.id = wp_lend_bytes(first->id, WP_UUID_SIZE);
    assert_int_equal(forge(&frame), WP_OK);
    frame.body = wp_lend_bytes(second->sealed.data, second->sealed.size);
    assert_int_equal(forge(&frame), WP_OK);
    frame.body = wp_lend_bytes(first->sealed.data, first->sealed.size - 1);
    assert_int_equal(forge(&frame), WP_OK);
    frame.lane = WP__LANE__RECEIPT;
    assert_int_equal(forge(&frame), WP_E_MALFORMED);
    assert_int_equal(frame_give(bob, json_sprintf("%0800000d", 0)), WP_E_TOO_LARGE);
    assert_string_equal(rig_chat(bob, "@ann"), "new 0");
    assert_null(frame_take(bob));
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new 0|new 1|new 2");
}

TEST(test_a_connected_device_needs_a_fresh_pass)
{
    rig_down(bob);
    rig->asks_refused = 1;
    time_pass(7000);
    rig_send(ann, "bob", "1");
    assert_null(frame_take(ann));
    rig_send(bob, "ann", "held");
    assert_int_equal(carry(bob, ann), 1);
    rig_run(rig);
    rig_remove(bob);
    time_pass(5000);
    assert_false(ann->core->channel.open);
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 0|delivered 1");
}

TEST(test_a_long_queue_stays_within_what_ratchets_can_skip)
{
    rig_down(ann);
    for (unsigned i = 0; i < 300; i++) {
        rig_send(ann, "bob", "more");
    }
    assert_int_equal(carry(ann, bob), 256);
    rig_kill(ann);
    rig_run(rig);
    size_t expected = strlen("new 0") + 300 * strlen("|new more");
    assert_int_equal(strlen(rig_chat(bob, "@ann")), expected);
    assert_int_equal(strlen(rig_chat(bob_desk, "@ann")), expected);
    assert_false(rig_missed(bob) || rig_missed(bob_desk));
}

/* The member `name` of the acknowledgement of the device's last message in `chat`. */
static const char *acknowledged(struct rig_device *device, const char *chat, const char *name)
{
    return text_at(at(rig_last_in(device, chat), "acknowledged"), name);
}

TEST(test_an_acknowledgement_goes_directly_and_follows_its_stat_to_the_cluster)
{
    rig_down(ann);
    rig_ask(
        ann, json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "1", "lane", "stat"), NULL);
    carry(ann, bob);
    carry(bob, ann);
    assert_string_equal(acknowledged(ann, "@bob", "person"), "");
    rig_ask(bob, json_pack("{s:s, s:i}", "do", "acknowledge", "key", 2), NULL);
    rig_run(rig);
    carry(bob, ann);
    assert_string_equal(acknowledged(ann, "@bob", "person"), "bob");
    assert_string_equal(acknowledged(bob, "@ann", "unsent"), "queued");
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(acknowledged(bob, "@ann", "unsent"), "");
}
