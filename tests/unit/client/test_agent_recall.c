/* Recalls in the device core (client/core/recall/recall.c and recall_outcome.c). */
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

static struct rig_device *ann;
static struct rig_device *bob;
static char id[WP_UUID_TEXT_SIZE]; /* Of what was sent last. */

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    rig->now_ms += 1000;
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

static void run(void)
{
    rig_run(rig);
    rig->now_ms += 1000;
}

static void reconnect(struct rig_device *device)
{
    rig_up(device);
    run();
}

static void queue(const char *to, const char *text, const char *lane)
{
    bool team = to[0] == '#';
    const json_t *answer = rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", team ? "team" : "to", to + team, "text", text, "lane",
            lane),
        NULL);
    (void)snprintf(id, sizeof id, "%s", text_at(json_object_get(answer, "message"), "id"));
}

static void send_text(const char *to, const char *text)
{
    queue(to, text, "routine");
    run();
}

static int recall(struct rig_device *device)
{
    int error;
    rig_ask(device, json_pack("{s:s, s:s}", "do", "recall", "id", id), &error);
    return error;
}

static void recall_and_run(struct rig_device *device)
{
    assert_int_equal(recall(device), WP_OK);
    run();
}

static const json_t *message_of(struct rig_device *device)
{
    return json_object_get(
        rig_ask(device, json_pack("{s:s, s:s}", "do", "message", "id", id), NULL), "message");
}

/* "outcome: person outcome, ..." */
static const char *outcomes(struct rig_device *device)
{
    static char text[512];
    const json_t *recalled = json_object_get(message_of(device), "recalled");
    const json_t *people = json_object_get(recalled, "people");
    int size = snprintf(text, sizeof text, "%s", text_at(recalled, "outcome"));
    for (size_t i = 0; i < json_array_size(people); i++) {
        size += snprintf(text + size, sizeof text - (size_t)size, "%s %s %s", i ? "," : ":",
            text_at(json_array_get(people, i), "person"), text_at(json_array_get(people, i), "outcome"));
    }
    return text;
}

static void read_chat(struct rig_device *device, const char *chat)
{
    rig_ask(device, json_pack("{s:s, s:s}", "do", "read", "chat", chat), NULL);
}

static bool has_listed(struct rig_device *device, const char *list)
{
    return json_object_get(rig_ask(device, json_pack("{s:s}", "do", "chats"), NULL), list) != NULL;
}

static void receipt_give(const char *state, const char *person, const char *error)
{
    uint8_t bytes[WP_UUID_SIZE];
    assert_int_equal(wp_uuid_parse(wp_text_slice(id), bytes), WP_OK);
    rig_receipt(rig, "ann", bytes, state, person, error);
    run();
}

TEST(a_queued_message_is_cancelled)
{
    send_text("bob", "1");
    rig_down(ann);
    queue("bob", "2", "stat");
    assert_int_equal(recall(ann), WP_OK);
    assert_string_equal(outcomes(ann), "cancelled");
    assert_int_equal(wp_outbox_stat_count(ann->core), 0);
    rig_kill(ann);
    send_text("bob", "3");
    assert_string_equal(rig_chat(bob, "@ann"), "new 1|new 3");
    assert_false(rig_missed(bob));
    assert_int_equal(rig->recalled_count, 0);
}

TEST(only_the_sender_can_recall)
{
    send_text("bob", "1");
    assert_int_equal(recall(bob), WP_E_NOT_FOUND);
    int error;
    rig_ask(
        bob, json_pack("{s:s, s:O}", "do", "recall", "key", json_object_get(message_of(bob), "key")), &error);
    assert_int_equal(error, WP_E_NOT_FOUND);
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "recall", "id", "1"), &error);
    assert_int_equal(error, WP_E_INVALID);
    assert_string_equal(rig_chat(bob, "@ann"), "new 1");
}

TEST(a_recall_of_the_first_message_loses_no_session_and_leaves_no_gap)
{
    rig_down(bob);
    send_text("bob", "1");
    rig_send(ann, "bob", "2");
    run();
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "undelivered: bob undelivered");
    reconnect(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "read |new 2");
    assert_non_null(json_object_get(message_of(bob), "recalled"));
    assert_false(rig_missed(bob));
    assert_string_equal(outcomes(ann), "undelivered: bob undelivered");
}

TEST(after_a_leader_change_only_the_devices_can_confirm)
{
    rig_down(bob);
    send_text("bob", "1");
    rig->leader_changed = true;
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
    reconnect(bob);
    assert_string_equal(outcomes(ann), "undelivered: bob undelivered");
}

TEST(every_device_must_reply_and_one_that_showed_it_decides)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    send_text("bob", "1");
    rig_down(desk);
    recall_and_run(ann);
    assert_string_equal(rig_chat(bob, "@ann"), "read ");
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
    reconnect(desk);
    assert_string_equal(outcomes(ann), "removed: bob removed");

    send_text("bob", "2");
    rig_down(desk);
    read_chat(desk, "@ann");
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
    reconnect(desk);
    assert_string_equal(outcomes(ann), "read: bob read");
    assert_string_equal(rig_chat(desk, "@ann"), "read |read ");
}

TEST(a_preview_counts_as_read_only_for_a_recall)
{
    int error;
    send_text("bob", "1");
    rig_ask(bob, json_pack("{s:s, s:O}", "do", "previewed", "key", json_object_get(message_of(bob), "key")),
        &error);
    assert_int_equal(error, WP_OK);
    run();
    assert_string_equal(rig_chat(bob, "@ann"), "new 1");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 1");
    rig_kill(bob);
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "read: bob read");
    rig_ask(bob, json_pack("{s:s}", "do", "previewed"), &error);
    assert_int_equal(error, WP_E_NOT_FOUND);
}

TEST(a_lost_device_or_a_deleted_conversation_confirms_nothing)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    send_text("bob", "1");
    rig_remove(desk);
    recall_and_run(ann);
    assert_string_equal(rig_chat(bob, "@ann"), "read ");
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");

    send_text("bob", "2");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    recall_and_run(ann);
    assert_string_equal(rig_chat(bob, "@ann"), "");
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
}

TEST(a_message_in_flight_is_recalled_whenever_its_sender_dies)
{
    send_text("bob", "0");
    for (int said = 1; said < 12; said++) {
        unsigned publishes = ann->publishes;
        queue("bob", "secret", said % 2 ? "stat" : "routine");
        while (ann->publishes == publishes) {
            assert_true(rig_step(ann));
        }
        ann->say_left = said;
        assert_int_equal(recall(ann), WP_OK);
        run();
        ann->say_left = -1;
        assert_string_equal(outcomes(ann), "removed: bob removed");
        assert_int_equal(ann->core->outgoing_count, 0);
        rig_send(ann, "bob", "next");
        run();
    }
    assert_null(strstr(rig_chat(bob, "@ann"), "secret"));
    assert_false(has_listed(bob, "unacknowledged"));
    assert_false(rig_missed(bob));
}

static unsigned withdrawn;

static void withdraw(void *context, const void *user)
{
    (void)context;
    (void)user;
    withdrawn++;
}

TEST(a_publish_that_the_connection_would_repeat_is_withdrawn)
{
    send_text("bob", "0");
    ann->core->port.withdraw = withdraw;
    ann->say_left = 0; /* The publish is lost. */
    queue("bob", "secret", "routine");
    ann->say_left = -1;
    ann->up = false;
    wp_core_down(ann->core, false);
    assert_int_equal(recall(ann), WP_OK);
    assert_int_equal(withdrawn, 1);
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
    reconnect(ann);
    assert_string_equal(outcomes(ann), "undelivered: bob undelivered");
    assert_string_equal(rig_chat(bob, "@ann"), "new 0|read ");
}

static void frames_carry(struct rig_device *from, struct rig_device *to)
{
    json_t *events = json_copy(from->events);
    json_array_clear(from->events);
    for (size_t i = 0; i < json_array_size(events); i++) {
        json_t *frame = json_object_get(json_array_get(events, i), "frame");
        if (frame) {
            rig_ask(to, json_pack("{s:s, s:O}", "do", "direct", "frame", frame), NULL);
        }
    }
    json_decref(events);
}

TEST(a_direct_copy_overrules_the_cluster)
{
    send_text("bob", "0");
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:b}", "do", "direct", "user", "bob", "device", "phone", "open", true),
        NULL);
    rig_ask(bob,
        json_pack("{s:s, s:s, s:s, s:b}", "do", "direct", "user", "ann", "device", "phone", "open", true),
        NULL);
    run();
    rig_down(bob);
    queue("bob", "1", "stat");
    run();
    frames_carry(ann, bob);
    assert_true(has_listed(bob, "unacknowledged"));
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
    reconnect(bob);
    assert_string_equal(outcomes(ann), "removed: bob removed");

    rig_down(ann); /* In an outage, the recall takes the direct path too. */
    queue("bob", "2", "stat");
    frames_carry(ann, bob);
    assert_true(has_listed(bob, "unacknowledged"));
    assert_int_equal(recall(ann), WP_OK);
    frames_carry(ann, bob);
    assert_false(has_listed(bob, "unacknowledged"));
    reconnect(ann);
    assert_string_equal(outcomes(ann), "removed: bob removed");
    assert_string_equal(rig_chat(bob, "@ann"), "new 0|read |read ");
    assert_false(rig_missed(bob));
}

TEST(a_team_has_an_outcome_for_each_member_and_for_those_who_left)
{
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    struct rig_device *dora = rig_add(rig, "dora", "phone");
    struct rig_device *eva = rig_add(rig, "eva", "phone");
    rig_down(dora);
    send_text("#" RIG_TEAM, "1");
    read_chat(bob, "#" RIG_TEAM);
    rig->outsider = "eva";
    struct rig_device *newcomer = rig_add(rig, "finn", "phone");
    rig_add(rig, "cem", "desk");
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "read: bob read, cem removed, eva removed, dora undelivered");
    assert_string_equal(rig_chat(cem, "#" RIG_TEAM), "read ");
    assert_string_equal(rig_chat(eva, "#" RIG_TEAM), "read ");
    assert_string_equal(rig_chat(newcomer, "#" RIG_TEAM), "");
    rig_send(ann, "#" RIG_TEAM, "2");
    reconnect(dora);
    assert_string_equal(rig_chat(dora, "#" RIG_TEAM), "read |new 2");
    assert_false(rig_missed(dora));
}

TEST(a_team_that_is_gone_does_not_stop_the_recall)
{
    send_text("#" RIG_TEAM, "1");
    rig->team_error = WP_E_UNKNOWN_RECIPIENT;
    recall_and_run(ann);
    assert_string_equal(outcomes(ann), "removed: bob removed");
}

TEST(a_resent_message_is_recalled_under_both_ids_and_not_resent_again)
{
    rig_down(bob);
    send_text("bob", "1");
    rig_remove(bob);
    struct rig_device *new_phone = rig_add(rig, "bob", "new");
    receipt_give("refused", "bob", "stale-devices");
    assert_string_equal(rig_chat(new_phone, "@ann"), "new 1");
    recall_and_run(ann);
    assert_string_equal(rig_chat(new_phone, "@ann"), "read ");
    assert_string_equal(outcomes(ann), "unconfirmed: bob unconfirmed");
    receipt_give("refused", "bob", "stale-devices");
    assert_string_equal(rig_chat(new_phone, "@ann"), "read ");
}

TEST(any_of_the_senders_devices_can_recall_and_all_learn_the_outcome)
{
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    rig_add(rig, "cem", "phone");
    rig_kill(ann);
    send_text("#" RIG_TEAM, "1");
    recall_and_run(ann);
    assert_string_equal(rig_chat(desk, "#" RIG_TEAM), "sent ");
    assert_string_equal(outcomes(desk), "removed: bob removed, cem removed");

    send_text("bob", "2");
    rig_down(ann);
    recall_and_run(desk);
    assert_string_equal(outcomes(desk), "removed: bob removed");
    reconnect(ann);
    assert_string_equal(text_at(message_of(ann), "text"), "");
    assert_string_equal(outcomes(ann), "removed: bob removed");
}

TEST(a_photo_goes_with_its_message)
{
    static const char jpeg[] = "\xff\xd8\xff\xc0\x00\x0b\x08\x03\x00\x04\x00\x01\x01\x11\x00"
                               "\xff\xda\x00\x08\x01\x01\x00\x00\x3f\x00"
                               "xx\xff\xd9";
    char base64[64];
    struct rig_device *devices[] = {ann, bob, rig_add(rig, "ann", "desk")};
    rig_kill(ann);
    sodium_bin2base64(
        base64, sizeof base64, (const uint8_t *)jpeg, sizeof jpeg - 1, sodium_base64_VARIANT_ORIGINAL);
    const json_t *answer =
        rig_ask(ann, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "photo", base64), NULL);
    (void)snprintf(id, sizeof id, "%s", text_at(json_object_get(answer, "message"), "id"));
    run();
    for (int recalled = 0; recalled < 2; recalled++) {
        for (size_t i = 0; i < sizeof devices / sizeof devices[0]; i++) {
            assert_int_equal(wp_store_count(devices[i]->core->store, WP_TABLE_PHOTOS, 0, NULL), !recalled);
            assert_int_equal(json_object_get(message_of(devices[i]), "photo") != NULL, !recalled);
        }
        recall_and_run(ann);
    }
}

TEST(a_restored_cluster_gets_the_recall_again_and_not_the_text)
{
    rig_down(bob);
    queue("bob", "1", "stat");
    run();
    recall_and_run(ann);
    assert_int_equal(rig->recalled_count, 1);
    rig->epoch = 7;
    rig_down(ann);
    reconnect(ann);
    assert_int_equal(rig->recalled_count, 2);
    reconnect(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "read ");
}

static void notice_give(const char *state, const char *sender, const uint8_t *about)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT,
        .receipt = {
            .has_id = true, .notice = true, .state = wp_text_slice(state), .person = wp_text_slice(sender)}};
    memcpy(event.receipt.id, about, WP_UUID_SIZE);
    rig_deliver(bob, &event);
}

TEST(a_cancelled_page_keeps_its_text_and_stops_ringing)
{
    for (unsigned i = 0; i < 6; i++) {
        struct wp_connection_event page = {.kind = WP_CONNECTION_MESSAGE,
            .message = {.has_id = true,
                .lane = (Wp__Lane)(i % 3),
                .sender = wp_text_slice("monitor"),
                .sender_device = wp_text_slice("main"),
                .body = wp_text_slice("bed 4")}};
        bool early = i >= 3;
        wp_id_make(bob->core, page.message.id);
        notice_give("cancelled", early ? "monitor" : "lab", page.message.id);
        rig_deliver(bob, &page);
        assert_int_equal(json_object_get(rig_last(bob), "withdrawn") != NULL, early);
        notice_give("replaced", "monitor", page.message.id);
        assert_string_equal(
            text_at(json_object_get(rig_last(bob), "withdrawn"), "reason"), early ? "cancelled" : "replaced");
        assert_string_equal(text_at(rig_last(bob), "text"), "bed 4");
        assert_false(has_listed(bob, "unacknowledged"));
    }
}
