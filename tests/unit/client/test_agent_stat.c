/* Acknowledgements, reminders and notices in the device core (client/core/pages/stat.c). */
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/stat.h"
#include "proto/search.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

/* Ann has sent Bob a STAT. He is offline and does not have it yet. */
static struct rig_device *ann;
static struct rig_device *bob;
static uint8_t id[WP_UUID_SIZE];
static char id_text[WP_UUID_TEXT_SIZE];

static const char *answer(struct rig_device *device, const char *member)
{
    return text_at(json_object_get(rig_last(device), "acknowledged"), member);
}

/* Makes a request about the device's last message. */
static int act(struct rig_device *device, const char *verb)
{
    int error;
    rig_ask(
        device, json_pack("{s:s, s:O}", "do", verb, "key", json_object_get(rig_last(device), "key")), &error);
    rig_run(rig);
    return error;
}

/* Delivers a PUBLISH of the gateway. `pairs` has names and values of user properties, then NULL. */
static void publish(struct rig_device *device, const char *topic, const char *const *pairs)
{
    page_publish(device, topic, pairs, wp_text_slice("body"), "");
}

static void notify(struct rig_device *device, const char *state, const char *name, const char *by)
{
    static char topic[128];
    bool team = name[0] == '#';
    (void)snprintf(topic, sizeof topic, "wp/v1/notices/%s/%s", state, name + team);
    publish(device, topic,
        (const char *[]){"wp-id", id_text, team ? "wp-team" : "wp-person", name + team, "wp-by", by, NULL});
}

static unsigned reminders_within(struct rig_device *device, unsigned seconds)
{
    unsigned count = 0;
    json_array_clear(device->events);
    for (unsigned i = 0; i < seconds; i += 5) {
        rig->now_ms += 5000;
        wp_core_tick(device->core, rig->now_ms);
        assert_int_equal(wp_core_turn(device->core), WP_OK);
        rig_run(rig);
    }
    for (size_t i = 0; i < json_array_size(device->events); i++) {
        const json_t *stat = json_object_get(json_array_get(device->events, i), "stat");
        assert_null(json_object_get(stat, "text"));
        count += stat != NULL;
    }
    return count;
}

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    rig_run(rig);
    rig_down(bob);
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "bed 4", "lane", "stat"), NULL);
    rig_run(rig);
    (void)snprintf(id_text, sizeof id_text, "%s", text_at(rig_last(ann), "id"));
    return wp_uuid_parse(wp_text_slice(id_text), id);
}

TEST_FIXTURE(setup, agent_teardown);

TEST(an_acknowledgement_survives_outage_restart_and_deletion)
{
    agent_reconnect(bob);
    rig_down(bob);
    assert_int_equal(act(bob, "acknowledge"), WP_OK);
    assert_int_equal(act(bob, "acknowledge"), WP_OK);
    assert_string_equal(answer(bob, "unsent"), "queued");
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "delete", "chat", "@ann"), NULL);
    rig->acknowledge_error = WP_E_UNAVAILABLE;
    rig_kill(bob);
    agent_reconnect(bob);
    assert_int_equal(rig->acknowledged_count, 0);
    rig->acknowledge_error = WP_OK;
    assert_int_equal(reminders_within(bob, 60), 0);
    assert_int_equal(rig->acknowledged_count, 1);
    assert_memory_equal(rig->acknowledged_id, id, sizeof id);
    assert_string_equal(rig->acknowledged_sender, "ann");
}

TEST(a_refused_acknowledgement_is_shown)
{
    agent_reconnect(bob);
    rig->acknowledge_error = WP_E_DENIED;
    assert_int_equal(act(bob, "acknowledge"), WP_OK);
    assert_string_equal(answer(bob, "unsent"), "refused");
    assert_int_equal(act(ann, "acknowledge"), WP_E_NOT_FOUND);
    assert_int_equal(act(ann, "dismiss"), WP_E_NOT_FOUND);
}

TEST(reminders_ignore_reading_and_are_bounded_across_restarts)
{
    agent_reconnect(bob);
    rig_ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    assert_int_equal(reminders_within(bob, 25), 0);
    assert_int_equal(reminders_within(bob, 40), 2);
    rig_kill(bob);
    assert_int_equal(reminders_within(bob, 900), WP_REMINDERS_MAX - 2);
    assert_int_equal(json_array_size(rig_listed(bob, "unacknowledged")), 1);
    assert_int_equal(rig->acknowledged_count, 0);
}

TEST(the_recipient_can_acknowledge_after_a_cover)
{
    agent_reconnect(bob);
    notify(bob, "acknowledged", "cem", "cover");
    assert_string_equal(answer(bob, "person"), "cem");
    assert_int_equal(reminders_within(bob, 60), 0);
    assert_int_equal(act(bob, "acknowledge"), WP_OK);
    notify(bob, "acknowledged", "cem", "cover");
    assert_string_equal(answer(bob, "person"), "bob");
    assert_string_equal(answer(bob, "unsent"), "");
    /* Another recipient was first. */
    notify(bob, "acknowledged", "dee", "recipient");
    assert_string_equal(answer(bob, "person"), "dee");
}

TEST(the_sender_sees_each_notice)
{
    notify(ann, "notified", "bob", "");
    assert_true(json_is_true(json_object_get(rig_last(ann), "notified")));
    assert_string_equal(text_at(rig_last(ann), "state"), "sent");
    notify(ann, "overdue", "bob", "");
    notify(ann, "covered", "#icu", "");
    notify(ann, "covered", "#icu", "");
    notify(ann, "covered", "\033[2J", "");
    notify(ann, "acknowledged", "bob", "a later version's role");
    rig_kill(ann);
    const json_t *told =
        json_object_get(json_object_get(json_array_get(rig_listed(ann, "overdue"), 0), "overdue"), "told");
    assert_int_equal(json_array_size(told), 1);
    assert_string_equal(text_at(json_array_get(told, 0), "chat"), "#icu");
    assert_int_equal(act(ann, "dismiss"), WP_OK);
    assert_null(rig_listed(ann, "overdue"));
    assert_non_null(json_object_get(rig_last(ann), "overdue"));
    notify(ann, "acknowledged", "bob", "recipient");
    notify(ann, "overdue", "bob", "");
    assert_null(json_object_get(rig_last(ann), "overdue"));
    assert_string_equal(answer(ann, "by"), "recipient");
}

static void cover_tell(struct rig_device *device)
{
    publish(device, "wp/v1/inbox/stat/wardpost",
        (const char *[]){"wp-id", "01900000-0000-7000-8000-000000000000", "wp-from", "cluster", "wp-notice",
            "cover", "wp-notice-id", id_text, "wp-notice-sender", "ann", "wp-notice-to", "#icu", NULL});
    assert_string_equal(
        text_at(json_object_get(json_object_get(rig_last(device), "cover"), "to"), "chat"), "#icu");
}

TEST(a_cover_acknowledges_the_original)
{
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    cover_tell(cem);
    assert_int_equal(act(cem, "acknowledge"), WP_OK);
    assert_string_equal(answer(cem, "by"), "cover");
    assert_memory_equal(rig->acknowledged_id, id, sizeof id);
    assert_string_equal(rig->acknowledged_sender, "ann");
}

TEST(a_notice_may_come_before_its_message)
{
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    notify(cem, "acknowledged", "bob", "delivery");
    cover_tell(cem);
    assert_string_equal(answer(cem, "person"), "bob");
    assert_null(rig_listed(cem, "unacknowledged"));
}

TEST(a_resend_names_the_first_id_and_both_are_acknowledged)
{
    rig_remove(bob);
    bob = rig_add(rig, "bob", "tablet");
    rig_receipt(rig, "ann", id, "refused", "bob", "stale-devices");
    rig_run(rig);
    assert_memory_equal(rig->resends, id, sizeof id);
    assert_int_equal(act(bob, "acknowledge"), WP_OK);
    assert_int_equal(rig->acknowledged_count, 2);
    assert_memory_not_equal(rig->acknowledged_id, id, sizeof id);
}

static const char *decline_unsent(struct rig_device *device)
{
    const json_t *declined = json_object_get(rig_last(device), "declined_here");
    assert_non_null(declined);
    return text_at(declined, "unsent");
}

static bool is_marked_stat(struct rig_device *device)
{
    return json_is_true(json_object_get(json_array_get(rig_listed(device, "chats"), 0), "stat"));
}

TEST(a_decline_survives_a_restart_and_ends_the_ringing)
{
    agent_reconnect(bob);
    assert_true(json_is_true(json_object_get(rig_last(bob), "declinable")));
    rig_kill(bob);
    rig_down(bob);
    assert_int_equal(act(bob, "decline"), WP_OK);
    assert_int_equal(act(bob, "decline"), WP_OK);
    assert_string_equal(decline_unsent(bob), "queued");
    rig_kill(bob);
    assert_int_equal(reminders_within(bob, 60), 0);
    assert_int_equal(rig->declined_count, 1);
    assert_int_equal(rig->acknowledged_count, 0);
    assert_string_equal(decline_unsent(bob), "");
    assert_null(rig_listed(bob, "unacknowledged"));
    assert_false(is_marked_stat(bob));
    /* He may change his mind. */
    assert_int_equal(act(bob, "acknowledge"), WP_OK);
    assert_int_equal(rig->acknowledged_count, 1);
    assert_null(json_object_get(rig_last(bob), "declined_here"));
}

TEST(a_stat_keeps_ringing_if_its_decline_is_refused)
{
    agent_reconnect(bob);
    rig->decline_error = WP_E_NOT_FOUND;
    assert_int_equal(act(bob, "decline"), WP_OK);
    assert_string_equal(decline_unsent(bob), "unavailable");
    assert_int_equal(reminders_within(bob, 40), 1);
    assert_true(is_marked_stat(bob));
    rig->decline_error = WP_OK;
    assert_int_equal(act(bob, "decline"), WP_OK);
    assert_int_equal(rig->declined_count, 1);
    assert_string_equal(decline_unsent(bob), "");
}

TEST(a_decline_is_shown_to_the_sender_and_on_other_devices)
{
    agent_reconnect(bob);
    notify(bob, "declined", "cem", "");
    assert_int_equal(json_array_size(rig_listed(bob, "unacknowledged")), 1);
    notify(bob, "declined", "bob", "");
    assert_null(rig_listed(bob, "unacknowledged"));
    notify(ann, "declined", "bob", "");
    notify(ann, "declined", "bob", "");
    const json_t *declined = json_object_get(rig_last(ann), "declined");
    assert_int_equal(json_array_size(declined), 1);
    assert_string_equal(text_at(json_array_get(declined, 0), "person"), "bob");
    assert_null(json_object_get(rig_last(ann), "acknowledged"));
    /* As a member of the last resort he is told again, and that rings. */
    cover_tell(bob);
    assert_int_equal(json_array_size(rig_listed(bob, "unacknowledged")), 1);
}

TEST(a_closed_stat_neither_rings_nor_is_overdue)
{
    notify(ann, "overdue", "bob", "");
    notify(ann, "closed", "bob", "");
    assert_null(rig_listed(ann, "overdue"));
    assert_null(json_object_get(rig_last(ann), "acknowledged"));
    assert_non_null(json_object_get(rig_last(ann), "closed"));
    agent_reconnect(bob);
    notify(bob, "closed", "bob", "");
    assert_int_equal(reminders_within(bob, 60), 0);
    assert_null(json_object_get(rig_last(bob), "acknowledgeable"));
    assert_false(is_marked_stat(bob));
}

TEST(a_notice_in_place_of_the_text_is_answered_as_a_recipient)
{
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    publish(cem, "wp/v1/inbox/stat/wardpost",
        (const char *[]){"wp-id", "01900000-0000-7000-8000-000000000000", "wp-from", "cluster", "wp-notice",
            "cover", "wp-notice-id", id_text, "wp-notice-sender", "ann", "wp-notice-to", "#icu",
            "wp-notice-reason", "joined", NULL});
    assert_true(json_is_true(json_object_get(json_object_get(rig_last(cem), "cover"), "followed")));
    assert_int_equal(reminders_within(cem, 40), 1);
    notify(cem, "acknowledged", "dee", "cover");
    assert_int_equal(act(cem, "acknowledge"), WP_OK);
    assert_string_equal(answer(cem, "by"), "recipient");
    assert_memory_equal(rig->acknowledged_id, id, sizeof id);
}

TEST(the_text_follows_to_a_replacement_phone_and_to_nobody_else)
{
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    agent_reconnect(bob);
    rig_remove(bob);
    bob = rig_add(rig, "bob", "new");
    notify(ann, "resend", "cem", "");
    notify(ann, "resend", "bob", "");
    assert_string_equal(rig_chat(cem, "@ann"), "");
    assert_string_equal(rig_chat(bob, "@ann"), "new bed 4");
    assert_memory_equal(rig->resends, id, sizeof id);
    assert_int_equal(json_array_size(rig_listed(bob, "unacknowledged")), 1);
    notify(ann, "acknowledged", "bob", "recipient");
    rig_remove(bob);
    bob = rig_add(rig, "bob", "third");
    notify(ann, "resend", "bob", "");
    assert_string_equal(rig_chat(bob, "@ann"), "");
}

TEST(a_resend_notice_beside_its_receipt_fails_nothing)
{
    rig_remove(bob);
    bob = rig_add(rig, "bob", "new");
    rig_down(bob);
    notify(ann, "resend", "bob", "");
    rig_receipt(rig, "ann", id, "refused", "bob", "stale-devices");
    rig_run(rig);
    assert_string_equal(text_at(rig_last(ann), "state"), "sent");
    agent_reconnect(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "new bed 4");
}

TEST(the_text_follows_to_a_new_member)
{
    rig->outsider = "ann";
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "team", RIG_TEAM, "text", "K 7.1", "lane", "stat"),
        NULL);
    rig_run(rig);
    (void)snprintf(id_text, sizeof id_text, "%s", text_at(rig_last(ann), "id"));
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    rig->now_ms++;
    notify(ann, "resend", "cem", "");
    assert_string_equal(rig_chat(cem, "#" RIG_TEAM), "new K 7.1");
    assert_true(json_is_true(json_object_get(rig_last(cem), "non_member")));
    assert_int_equal(json_array_size(rig_listed(cem, "unacknowledged")), 1);
    assert_string_equal(text_at(rig_last(ann), "state"), "sent");
}

TEST(a_resend_counts_as_waiting_only_if_nobody_has_the_stat)
{
    rig_add(rig, "dia", "phone");
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "team", RIG_TEAM, "text", "K 7.1", "lane", "stat"),
        NULL);
    rig_run(rig);
    (void)snprintf(id_text, sizeof id_text, "%s", text_at(rig_last(ann), "id"));
    rig_add(rig, "cem", "phone");
    rig->ask_error = WP_E_UNAVAILABLE; /* It holds resends in the outbox. */
    rig->now_ms++;
    notify(ann, "resend", "cem", "");
    rig->now_ms += 5000; /* The resend waits no longer for the team's list. */
    wp_core_tick(ann->core, rig->now_ms);
    assert_int_equal(wp_core_turn(ann->core), WP_OK);
    assert_int_equal(ann->core->outgoing_count, 1);
    assert_int_equal(wp_outbox_stat_count(ann->core), 0);
    rig_kill(ann);
    rig_run(rig);
    assert_int_equal(wp_outbox_stat_count(ann->core), 0);
    rig_remove(bob);
    rig_add(rig, "bob", "tablet");
    rig_receipt(rig, "ann", id, "refused", "bob", "stale-devices");
    rig_run(rig);
    assert_int_equal(wp_outbox_stat_count(ann->core), 1);
}

TEST(an_unreachable_recipient_is_a_warning_until_woken_or_reached)
{
    rig->unreachable = true;
    rig_send(ann, "bob", "one");
    rig_run(rig);
    assert_string_equal(text_at(rig_last(ann), "warning"), "unreachable");
    (void)snprintf(id_text, sizeof id_text, "%s", text_at(rig_last(ann), "id"));
    notify(ann, "notified", "bob", "");
    assert_string_equal(text_at(rig_last(ann), "warning"), "");
    rig_send(ann, "bob", "two");
    rig_run(rig);
    assert_string_equal(text_at(rig_last(ann), "warning"), "unreachable");
    agent_reconnect(bob);
    assert_string_equal(text_at(rig_last(ann), "warning"), "");
}

static bool is_marked_urgent(struct rig_device *device)
{
    return json_is_true(json_object_get(json_array_get(rig_listed(device, "chats"), 0), "urgent"));
}

TEST(an_unread_urgent_message_stays_marked)
{
    agent_reconnect(bob);
    assert_false(is_marked_urgent(bob));
    rig_ask(ann,
        json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "hold it", "lane", "urgent"),
        NULL);
    rig_run(rig);
    json_int_t key = json_integer_value(json_object_get(rig_last(bob), "key"));
    rig_send(ann, "bob", "thanks");
    rig_run(rig);
    assert_true(is_marked_urgent(bob));
    assert_false(is_marked_urgent(ann));

    /* Releases 0.1.0 and 0.2.0 stored the chat without a bound for its urgent messages. */
    struct wp_scan scan = {.table = WP_TABLE_CHATS};
    struct wp_row row;
    Wp__HomeChat released = WP__HOME_CHAT__INIT;
    released.chat = wp_lend_text("@ann");
    assert_int_equal(wp_store_next(bob->core->store, &scan, &row), WP_OK);
    assert_int_equal(wp_row_save(bob->core, WP_TABLE_CHATS, &row, &released.base, wp_slice(NULL, 0)), WP_OK);
    assert_true(is_marked_urgent(bob));
    rig_send(bob, "ann", "one moment");
    assert_true(is_marked_urgent(bob));
    rig_ask(bob, json_pack("{s:s, s:s, s:I}", "do", "read", "chat", "@ann", "until", key), NULL);
    assert_false(is_marked_urgent(bob));
}

TEST(a_profile_is_refreshed_each_time)
{
    static const char *const covers[][2] = {{"cem", "cem"}, {"#icu", "#icu"}, {"\033[2J", ""}};
    uint8_t order[WP_SEARCH_ORDER_SIZE] = {0};
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
    Wp__Directory directory = WP__DIRECTORY__INIT;
    entry.id = wp_lend_text("bob");
    entry.order = wp_lend_bytes(order, sizeof order);
    entry.off_duty = true;
    directory.people = (Wp__DirectoryEntry *[]){&entry};
    directory.n_people = 1;
    rig->directory = &directory;
    rig_down(ann);
    agent_reconnect(ann);
    for (size_t i = 0; i < sizeof covers / sizeof covers[0]; i++) {
        entry.cover = wp_lend_text(covers[i][0]);
        rig_ask(ann, json_pack("{s:s, s:s}", "do", "profile", "user", "bob"), NULL);
        rig_run(rig);
        const json_t *chat = json_array_get(rig_listed(ann, "chats"), 0);
        assert_true(json_is_true(json_object_get(chat, "off_duty")));
        assert_string_equal(text_at(chat, "cover"), covers[i][1]);
        rig_run(rig);
    }

    /* Off duty ends on time also on a device that cannot ask. */
    entry.off_duty_until_ms = rig->now_ms + 60000;
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "profile", "user", "bob"), NULL);
    rig_run(rig);
    rig_down(ann);
    const json_t *until = json_object_get(json_array_get(rig_listed(ann, "chats"), 0), "off_duty_until");
    assert_int_equal(json_integer_value(until), entry.off_duty_until_ms);
    rig->now_ms += 60000;
    rig_run(rig);
    assert_null(json_object_get(json_array_get(rig_listed(ann, "chats"), 0), "off_duty"));
    rig->directory = NULL;
}

static int nobody_enrolled(
    struct rig *asked, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)asked, (void)question;
    Wp__Devices devices = WP__DEVICES__INIT;
    devices.undecided = true;
    return strcmp(method, "devices") == 0 ? wp_pack(&devices.base, out) : RIG_PASS;
}

TEST(a_contact_who_never_enrolled_is_not_offered_as_reachable)
{
    uint8_t order[WP_SEARCH_ORDER_SIZE] = {0};
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
    Wp__Directory directory = WP__DIRECTORY__INIT;
    entry.id = wp_lend_text("dan");
    entry.name = wp_lend_text("Dan Ito");
    entry.order = wp_lend_bytes(order, sizeof order);
    directory.people = (Wp__DirectoryEntry *[]){&entry};
    directory.n_people = 1;
    rig->directory = &directory;
    rig->answer = nobody_enrolled;
    rig_down(ann);
    agent_reconnect(ann);
    rig_send(ann, "dan", "hello");
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "profile", "user", "dan"), NULL);
    rig_run(rig);
    rig_down(ann);
    json_t *found = rig_ask(ann, json_pack("{s:s, s:s}", "do", "directory", "text", "dan"), NULL);
    const json_t *person = json_array_get(json_object_get(found, "people"), 0);
    assert_string_equal(text_at(person, "user"), "dan");
    assert_true(json_is_false(json_object_get(person, "reachable")));
    rig->directory = NULL;
}
