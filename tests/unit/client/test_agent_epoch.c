/* The device core across a restore or recovery (client/core/receiving/epoch.c). */
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "client/core/pages/stat.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

static struct rig_device *ann;
static struct rig_device *bob;

/* Ann and Bob have a session, and Bob is offline. */
static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "old");
    rig_run(rig);
    rig_down(bob);
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

/* Drops queues, receipts and one-time keys. */
static void lose(struct rig_device *device)
{
    for (size_t i = 0; i < device->box_size; i++) {
        device->box[i].done = true;
    }
    device->one_time_next = device->one_time_count;
}

static void reconnect(uint64_t epoch)
{
    rig->epoch = epoch;
    for (unsigned i = 0; i < rig->count; i++) {
        rig_down(&rig->devices[i]);
        if (!rig->devices[i].gone) {
            rig_up(&rig->devices[i]);
        }
    }
    agent_settle();
}

static void stat_send(const char *kind, const char *to, const char *text, int ttl_s)
{
    rig_ask(ann,
        json_pack(
            "{s:s, s:s, s:s, s:s, s:i}", "do", "send", kind, to, "text", text, "lane", "stat", "ttl", ttl_s),
        NULL);
    agent_settle();
}

static json_t *ringing(void)
{
    return json_object_get(rig_ask(bob, json_pack("{s:s}", "do", "chats"), NULL), "unacknowledged");
}

static void acknowledge(void)
{
    json_t *key = json_object_get(json_array_get(ringing(), 0), "key");
    rig_ask(bob, json_pack("{s:s, s:O}", "do", "acknowledge", "key", key), NULL);
    agent_settle();
}

TEST_WITH(lost_messages_come_before_queued_ones_wherever_the_sender_is_killed, NULL, NULL)
{
    for (int said = -1; said < 10; said++) {
        setup(state);
        rig_send(ann, "bob", "one");
        rig_send(ann, "bob", "two");
        agent_settle();
        rig_down(ann);
        rig_send(ann, "bob", "three");
        agent_settle();
        lose(bob);
        ann->say_left = said;
        reconnect(5);
        ann->say_left = -1;
        assert_string_equal(rig_chat(bob, "@ann"), "new old|new one|new two|new three");
        assert_string_equal(
            rig_chat(ann, "@bob"), "delivered old|delivered one|delivered two|delivered three");
        assert_false(rig_missed(bob));
        assert_true(bob->one_time_count > bob->one_time_next);
        agent_teardown(state);
    }
}

TEST(a_message_that_survived_is_shown_once_although_it_changed_its_id)
{
    rig_down(ann);
    rig_send(ann, "bob", "one");
    agent_settle();
    rig->now_ms += 3600000;
    rig_up(ann);
    agent_settle();
    unsigned before = ann->publishes;
    rig->epoch = 5;
    for (unsigned i = 0; i < 2; i++) {
        rig_kill(ann);
        agent_settle();
    }
    assert_int_equal(ann->publishes, before + 1);
    reconnect(5);
    assert_string_equal(rig_chat(bob, "@ann"), "new old|new one");
}

TEST(a_deleted_message_stays_deleted_when_its_receipt_was_lost)
{
    rig_send(ann, "bob", "one");
    agent_settle();
    rig_down(ann);
    rig_up(bob);
    agent_settle();
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    lose(ann);
    reconnect(5);
    assert_string_equal(rig_chat(bob, "@ann"), "");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered old|delivered one");
}

TEST(expired_messages_end_without_being_sent)
{
    rig_send(ann, "bob", "last week");
    agent_settle();
    rig->now_ms += 8ULL * 24 * 3600 * 1000;
    stat_send("to", "bob", "over", 60);
    stat_send("to", "bob", "due", 600);
    lose(bob);
    rig->now_ms += 61000;
    reconnect(5);
    assert_string_equal(rig_chat(ann, "@bob"), "delivered old|expired last week|expired over|delivered due");
    assert_string_equal(rig_chat(bob, "@ann"), "new old|new due");
    assert_int_equal(json_array_size(ringing()), 1);
}

TEST(an_acknowledged_stat_is_acknowledged_again_and_stays_silent)
{
    stat_send("to", "bob", "bed 4", 600);
    rig_down(ann);
    rig_up(bob);
    agent_settle();
    acknowledge();
    lose(ann);
    reconnect(5);
    assert_null(ringing());
    /* The original is acknowledged at first, and again after the restore. The replay is acknowledged once. */
    assert_int_equal(rig->acknowledged_count, 3);
}

TEST(a_team_stat_that_another_member_took_reaches_only_those_who_lack_it)
{
    struct rig_device *cat = rig_add(rig, "cat", "phone");
    stat_send("team", RIG_TEAM, "bed 4", 600);
    size_t had = cat->box_size;
    struct wp_connection_event taken = {.kind = WP_CONNECTION_RECEIPT,
        .receipt = {.has_id = true,
            .notice = true,
            .state = wp_text_slice("acknowledged"),
            .person = wp_text_slice("cat"),
            .by = wp_text_slice("recipient")}};
    memcpy(taken.receipt.id, cat->box[had - 1].event->event.message.id, WP_UUID_SIZE);
    rig_deliver(ann, &taken);
    struct rig_device *newcomer = rig_add(rig, "dan", "phone");
    lose(bob);
    reconnect(5);
    assert_string_equal(rig_chat(bob, "#" RIG_TEAM), "new bed 4");
    assert_null(ringing());
    assert_int_equal(cat->box_size, had);
    assert_int_equal(newcomer->box_size, 0);
    assert_string_equal(rig_chat(ann, "#" RIG_TEAM), "delivered bed 4");
}

TEST(an_older_epoch_costs_neither_a_message_nor_a_newer_device)
{
    reconnect(5);
    struct rig_device *tablet = rig_add(rig, "bob", "tablet");
    rig_send(ann, "bob", "one");
    agent_settle();
    tablet->gone = true;
    reconnect(0);
    rig_down(bob);
    rig_send(ann, "bob", "two");
    agent_settle();
    lose(bob);
    tablet->gone = false;
    reconnect(5);
    assert_string_equal(rig_chat(tablet, "@ann"), "new one|new two");
}

TEST(last_nights_stat_is_shown_and_does_not_ring)
{
    stat_send("to", "bob", "bed 4", 24 * 3600);
    lose(bob);
    rig->now_ms += 8ULL * 3600 * 1000;
    reconnect(5);
    assert_string_equal(rig_chat(bob, "@ann"), "new old|new bed 4");
    assert_null(ringing());
}

TEST(restoring_too_old_a_backup_can_be_corrected)
{
    struct rig_device *tablet = rig_add(rig, "bob", "tablet");
    rig_send(ann, "bob", "one");
    agent_settle();
    for (unsigned restore = 0; restore < 2; restore++) {
        tablet->gone = restore == 0;
        rig->now_ms += 60000;
        reconnect(rig->now_ms / 1000);
        rig_send(ann, "bob", restore == 0 ? "two" : "three");
        agent_settle();
    }
    assert_non_null(strstr(rig_chat(tablet, "@ann"), "new three"));
}

TEST(a_refusal_of_the_asker_costs_neither_a_message_nor_a_peer)
{
    static const int errors[] = {WP_E_AUTH, WP_E_LOCKED, WP_E_HELD};
    for (unsigned i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        rig->ask_error = errors[i];
        reconnect(i + 1);
        rig_send(ann, "bob", wp_error_slug(errors[i]));
        agent_settle();
        rig->ask_error = WP_OK;
        reconnect(i + 1);
    }
    assert_string_equal(rig_chat(bob, "@ann"), "new old|new bad-credentials|new locked|new held");
}
