/* A new device applies its history in the order of its times, once, and without ringing for what is finished.
 */
#include "base/error.h"
#include "client/core/receiving/replay.h"
#include "proto/crypto/mailbox.h"
#include "tests/unit/client/agent_fixture.h"

#define HOUR_MS UINT64_C(3600000)

static struct rig_device *phone;
static bool is_delivered;

static int history_answer(
    struct rig *cluster, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)cluster;
    (void)question;
    if (strcmp(method, "history") != 0) {
        return RIG_PASS;
    }
    Wp__HistoryState answer = WP__HISTORY_STATE__INIT;
    answer.is_replaying = !is_delivered;
    return wp_pack(&answer.base, out);
}

static int setup(void **state)
{
    (void)state;
    struct wp_buffer secrets = WP_BUFFER_INIT;
    Wp__Devices devices = WP__DEVICES__INIT;
    rig = rig_create();
    rig->answer = history_answer;
    is_delivered = false;
    phone = rig_add(rig, "omar", "new");
    memcpy(phone->identity.link.user, phone->identity.user, sizeof phone->identity.user);
    assert_int_equal(wp_mailbox_secrets_seal(&phone->identity.link, wp_slice("", 0), &secrets), WP_OK);
    devices.secrets = wp_lend_bytes(secrets.data, secrets.size);
    devices.enrolled_ms = rig->now_ms;
    assert_int_equal(wp_replay_prepare(phone->core->store, &phone->identity.link, &devices), WP_OK);
    assert_int_equal(wp_store_commit(phone->core->store), WP_OK);
    wp_buffer_free(&secrets);
    rig_kill(phone);
    rig_run(rig);
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

/* Messages are numbered by the last byte of their id. */
static struct wp_connection_event message_make(
    uint8_t number, Wp__Lane lane, uint64_t age_ms, const char *text)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE,
        .message = {.has_id = true,
            .lane = lane,
            .sender = wp_text_slice("lab"),
            .sender_device = wp_text_slice("main"),
            .accepted_ms = rig->now_ms - age_ms,
            .body = wp_text_slice(text)}};
    event.message.id[WP_UUID_SIZE - 1] = number;
    return event;
}

static void message_deliver(uint8_t number, Wp__Lane lane, uint64_t age_ms, const char *text)
{
    struct wp_connection_event event = message_make(number, lane, age_ms, text);
    rig_deliver(phone, &event);
}

static void taken_deliver(uint8_t number, uint64_t age_ms)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_RECEIPT,
        .receipt = {.has_id = true,
            .notice = true,
            .state = wp_text_slice("acknowledged"),
            .by = wp_text_slice("recipient"),
            .person = wp_text_slice("omar"),
            .time_ms = rig->now_ms - age_ms}};
    event.receipt.id[WP_UUID_SIZE - 1] = number;
    rig_deliver(phone, &event);
}

static void replay_finish(void)
{
    is_delivered = true;
    rig->now_ms += 1000;
    agent_settle();
    assert_int_equal(phone->core->replay.until_ms, 0);
}

static size_t events_count(const char *name)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(phone->events); i++) {
        count += strcmp(text_at(json_array_get(phone->events, i), "event"), name) == 0;
    }
    return count;
}

TEST(lanes_are_merged_by_time_and_only_an_open_stat_rings)
{
    message_deliver(1, WP__LANE__STAT, 4 * HOUR_MS, "taken");
    message_deliver(2, WP__LANE__STAT, HOUR_MS, "open");
    message_deliver(3, WP__LANE__ROUTINE, 5 * HOUR_MS, "first");
    message_deliver(4, WP__LANE__ROUTINE, 2 * HOUR_MS, "third");
    assert_null(rig_last(phone));
    taken_deliver(1, 3 * HOUR_MS);
    replay_finish();
    assert_string_equal(rig_chat(phone, "@lab"), "new first|new taken|new third|new open");
    assert_int_equal(json_array_size(rig_listed(phone, "unacknowledged")), 1);
    assert_string_equal(text_at(rig_listed(phone, "unacknowledged"), "0.text"), "open");
    assert_int_equal(events_count("message"), 0);
    assert_int_equal(events_count("remind"), 1);
    assert_int_equal(phone->publishes, 0);
}

TEST(a_new_page_does_not_wait_but_new_chat_follows_the_old)
{
    message_deliver(1, WP__LANE__ROUTINE, HOUR_MS, "old");
    rig->now_ms++;
    message_deliver(2, WP__LANE__ROUTINE, 0, "chat");
    message_deliver(3, WP__LANE__STAT, 0, "page");
    assert_string_equal(rig_chat(phone, "@lab"), "new page");
    assert_int_equal(events_count("message"), 1);
    replay_finish();
    assert_string_equal(rig_chat(phone, "@lab"), "new page|new old|new chat");
    assert_int_equal(events_count("message"), 2);
}

TEST(what_was_acknowledged_survives_a_restart_and_days_without_a_connection)
{
    message_deliver(1, WP__LANE__URGENT, HOUR_MS, "waiting");
    assert_true(phone->box[0].done);
    rig->now_ms += 100 * HOUR_MS;
    rig_kill(phone);
    agent_settle();
    message_deliver(1, WP__LANE__URGENT, 101 * HOUR_MS, "waiting");
    replay_finish();
    assert_string_equal(rig_chat(phone, "@lab"), "new waiting");
    rig_kill(phone);
    assert_int_equal(phone->core->replay.until_ms, 0);
}

TEST(a_slow_replay_shows_what_has_come)
{
    message_deliver(1, WP__LANE__STAT, HOUR_MS, "open");
    rig->now_ms += WP_REPLAY_ROUND_MS;
    agent_settle();
    assert_string_equal(rig_chat(phone, "@lab"), "new open");
    assert_int_equal(events_count("remind"), 1);
    message_deliver(2, WP__LANE__ROUTINE, HOUR_MS / 2, "late");
    replay_finish();
    assert_string_equal(rig_chat(phone, "@lab"), "new open|new late");
    assert_int_equal(events_count("message"), 0);
}

TEST(a_message_without_a_mailbox_part_leaves_a_placeholder_and_is_not_asked_for)
{
    struct wp_connection_event event = message_make(1, WP__LANE__STAT, HOUR_MS, "");
    event.message.sealing = WP__SEALING__DEVICE;
    rig_deliver(phone, &event);
    replay_finish();
    assert_string_equal(text_at(rig_last(phone), "notice"), "lost");
    assert_null(at(rig_last(phone), "work"));
    assert_int_equal(phone->publishes, 0);
}

TEST(an_old_message_that_nobody_has_read_is_late)
{
    message_deliver(1, WP__LANE__URGENT, 48 * HOUR_MS, "give 10 units now");
    replay_finish();
    assert_string_equal(text_at(rig_last(phone), "caution.code"), "written");
}
