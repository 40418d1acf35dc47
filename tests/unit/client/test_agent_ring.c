/* What a device knows about rings (client/core/status/ring_status.c), and the terminal's words for them. */
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "client/cli/show_page.h"
#include "client/core/people/ring_callers.h"
#include "client/core/status/ring_status.h"
#include "client/mqtt/connection_internal.h"
#include "proto/address.h"
#include "proto/ring.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

/* Ann has sent Bob a STAT at `sent_ms`. Her tablet is offline. */
static struct rig_device *ann, *tablet, *bob;
static char id[WP_UUID_TEXT_SIZE];
static uint64_t sent_ms;

static int setup(void **state)
{
    (void)state;
    rig = rig_create();
    tablet = rig_add(rig, "ann", "tablet");
    ann = rig_add(rig, "ann", "phone");
    bob = rig_add(rig, "bob", "phone");
    rig_run(rig);
    rig_down(tablet);
    rig_write(ann, "bob", "stat", "bed 4");
    (void)snprintf(id, sizeof id, "%s", text_at(rig_last(ann), "id"));
    sent_ms = rig->now_ms;
    return 0;
}

TEST_FIXTURE(setup, agent_teardown);

/* The gateway's PUBLISH of a notice that arose `after_ms` after the STAT. Its slices last until the next. */
static struct wp_connection_event notice_make(
    const char *state, const char *address, const char *detail_key, const char *detail, unsigned after_ms)
{
    static const char *const keys[] = {
        [WP_ADDRESS_USER] = "wp-person", [WP_ADDRESS_TEAM] = "wp-team", [WP_ADDRESS_ROLE] = "wp-role"};
    static char topic[128], time[24];
    struct wp_address about = wp_address_parse(address);
    (void)snprintf(topic, sizeof topic, "wp/v1/notices/%s/%s", state, about.name);
    (void)snprintf(time, sizeof time, "%llu", (unsigned long long)sent_ms + after_ms);
    struct wp_mqtt_user_property user[] = {{wp_text_slice("wp-id"), wp_text_slice(id)},
        {wp_text_slice(keys[about.kind]), wp_text_slice(about.name)},
        {wp_text_slice("wp-time"), wp_text_slice(time)}, {wp_text_slice(detail_key), wp_text_slice(detail)}};
    const struct wp_mqtt_packet packet = {.type = WP_MQTT_PUBLISH,
        .publish = {.qos = 1, .topic = wp_text_slice(topic)},
        .properties = {.user = user, .user_count = 4}};
    struct wp_connection_event event = {0};
    assert_true(wp_incoming_publish(&packet, &event));
    return event;
}

static void ring(struct rig_device *device, const char *address, const char *outcome, unsigned after_ms)
{
    struct wp_connection_event event = notice_make("ring", address, "wp-outcome", outcome, after_ms);
    rig_deliver(device, &event);
}

static void notify(const char *state, const char *by)
{
    struct wp_connection_event event = notice_make(state, "bob", "wp-by", by, 0);
    rig_deliver(ann, &event);
}

/* The terminal's lines about the rings of the last message, each followed by "|". */
static const char *lines(struct rig_device *device)
{
    static char all[8192];
    json_t *request =
        json_pack("{s:s, s:I}", "do", "details", "key", json_integer_value(at(rig_last(device), "key")));
    const json_t *details = rig_ask(device, request, NULL);
    char line[WP_LINE_SIZE];
    size_t size = 0;
    all[0] = '\0';
    for (size_t i = 0; wp_show_detail(details, i, line); i++) {
        if (strstr(line, "telephone") || strstr(line, "the call") || strstr(line, "be called") ||
            strstr(line, "SMS")) {
            size += (size_t)snprintf(all + size, sizeof all - size, "%s|", line);
        }
    }
    return all;
}

static void tick(struct rig_device *device, uint64_t after_ms)
{
    rig->now_ms = sent_ms + after_ms;
    wp_core_tick(device->core, rig->now_ms);
    assert_int_equal(wp_core_turn(device->core), WP_OK);
}

TEST(somebody_who_has_declined_is_no_longer_awaited)
{
    ring(ann, "bob", "ring-confirmed", 1000);
    notify("declined", "");
    assert_string_equal(lines(ann), "");
}

#define CONFIRMED "Somebody took the call to bob, but has not heard your text.|"

TEST(each_outcome_has_its_sentence)
{
    static const char *const steps[][2] = {{"ring-teleported", ""}, {"ring-stopped", ""},
        {"ring-unavailable", "bob could not be called.|"}, {"ring-started", "Calling the telephone of bob.|"},
        {"ring-unanswered", "bob was not reached by telephone.|"}, {"ring-lost", "bob could not be called.|"},
        {"ring-busy", "bob was not reached by telephone.|"},
        {"ring-failed", "bob was not reached by telephone.|"},
        {"ring-unconfirmed", "bob was not reached by telephone.|"},
        {"ring-started", "Calling the telephone of bob.|"},
        {"ring-teleported", "Calling the telephone of bob.|"},
        {"ring-stopped", "bob was not reached by telephone.|"}, {"ring-confirmed", CONFIRMED},
        {"text-unavailable", CONFIRMED "A pager or SMS notice could not be sent to bob.|"},
        {"text-accepted", CONFIRMED "A pager or SMS notice was sent to bob, without your text.|"},
        {"text-failed", CONFIRMED "A pager or SMS notice could not be sent to bob.|"}};
    for (unsigned i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        ring(ann, "bob", steps[i][0], i);
        assert_string_equal(lines(ann), steps[i][1]);
    }
}

TEST(the_newest_notice_of_each_address_counts_in_any_order)
{
    ring(ann, "bob", "ring-busy", 40);
    ring(ann, "bob", "ring-started", 40);
    ring(ann, "bob", "ring-unavailable", 20);
    ring(ann, "%bob", "ring-started", 30);
    ring(ann, "%bob", "ring-lost", 10);
    ring(ann, "#bob", "text-accepted", 20);
    ring(ann, "#bob", "text-failed", 10);
    ring(ann, "\033[2J", "ring-started", 10);
    rig_kill(ann);
    assert_string_equal(lines(ann), "Calling the telephone of %bob.|bob was not reached by telephone.|A "
                                    "pager or SMS notice was sent to #bob, without your text.|");
}

TEST(a_call_whose_end_is_lost_expires_with_an_event)
{
    ring(ann, "bob", "ring-busy", 0);
    ring(ann, "bob", "ring-started", 1000);
    ring(ann, "cem", "ring-started", 9000);
    rig_kill(ann);
    tick(ann, 999 + WP_RING_CALLING_MAX_MS);
    assert_string_equal(lines(ann), "Calling the telephone of bob.|Calling the telephone of cem.|");
    json_array_clear(ann->events);
    tick(ann, 1000 + WP_RING_CALLING_MAX_MS);
    assert_string_equal(text_at(ann->events, "0.message.rings.0.call"), "ring-busy");
    assert_string_equal(text_at(ann->events, "0.message.rings.1.call"), "ring-started");
    assert_string_equal(text_at(ann->events, "0.message.text"), "bed 4");
    json_array_clear(ann->events);
    tick(ann, 9000 + WP_RING_CALLING_MAX_MS);
    tick(ann, 9001 + WP_RING_CALLING_MAX_MS);
    assert_int_equal(json_array_size(ann->events), 1);
    assert_null(at(ann->events, "0.message.rings.1"));
    ring(ann, "dee", "ring-started", 0); /* It has waited in the mailbox. */
    assert_string_equal(lines(ann), "bob was not reached by telephone.|");
}

TEST(a_ring_changes_nothing_else_and_makes_no_sound)
{
    notify("overdue", "");
    json_t *before = json_deep_copy(rig_last(ann));
    for (int outcome = WP_RING(RING_STARTED); wp_ring_outcome_find(outcome); outcome++) {
        json_int_t overdue_key = 0;
        json_array_clear(ann->events);
        ring(ann, "bob", wp_ring_outcome_find(outcome)->word, (unsigned)outcome);
        assert_non_null(at(ann->events, "0.message.overdue"));
        assert_false(wp_show_rings(at(ann->events, "0"), &overdue_key));
    }
    const json_t *lists = rig_ask(ann, json_pack("{s:s}", "do", "chats"), NULL);
    assert_int_equal(json_integer_value(at(lists, "chats.0.unread")), 0);
    json_t *after = json_deep_copy(at(lists, "overdue.0"));
    assert_int_equal(json_object_del(after, "rings"), 0);
    assert_true(json_equal(before, after));
    json_decref(before);
    json_decref(after);
}

TEST(an_acknowledgement_ends_the_lines_unless_it_is_of_a_notice)
{
    ring(ann, "bob", "ring-started", 1);
    struct wp_connection_event event = notice_make("acknowledged", "cem", "wp-by", "cover", 2);
    event.receipt.notice_only = true;
    rig_deliver(ann, &event);
    assert_string_equal(lines(ann), "Calling the telephone of bob.|");
    notify("acknowledged", "recipient");
    ring(ann, "bob", "ring-confirmed", 3);
    assert_string_equal(lines(ann), "");
}

TEST(closing_ends_the_lines)
{
    ring(ann, "bob", "ring-started", 1);
    notify("closed", "");
    assert_string_equal(lines(ann), "");
}

TEST(a_recall_ends_the_lines)
{
    ring(ann, "bob", "ring-started", 1);
    rig_act(ann, "recall");
    assert_string_equal(lines(ann), "");
}

TEST(a_refused_stat_shows_its_rings)
{
    rig->refuse_with = WP_E_NO_DEVICE;
    rig_write(ann, "bob", "stat", "bed 5");
    assert_string_equal(text_at(rig_last(ann), "state"), "refused");
    (void)snprintf(id, sizeof id, "%s", text_at(rig_last(ann), "id"));
    ring(ann, "#desk", "ring-started", 1);
    assert_string_equal(lines(ann), "Calling the telephone of #desk.|");
}

TEST(the_senders_other_device_keeps_a_notice_until_it_has_the_stat)
{
    struct wp_connection_event event = notice_make("ring", "bob", "wp-outcome", "ring-busy", 1);
    wp_core_event(tablet->core, &event, rig->now_ms);
    assert_int_equal(wp_core_turn(tablet->core), WP_OK);
    assert_null(rig_last(tablet));
    rig_up(tablet);
    rig_run(rig);
    assert_string_equal(lines(tablet), "bob was not reached by telephone.|");
    ring(bob, "bob", "ring-busy", 1); /* It is not his STAT. */
    assert_string_equal(lines(bob), "");
}

TEST(the_addresses_are_bounded)
{
    for (unsigned i = 0; i < 70; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "u%u", i);
        ring(ann, name, "ring-busy", i);
    }
    assert_int_equal(json_array_size(at(rig_last(ann), "rings")), 64);
}

/* The cluster answers Bob with one caller, or with none for NULL. */
static void callers_answer(bool has_ring_number, const char *number)
{
    char *numbers[] = {wp_lend_text(number)};
    Wp__PrekeysState answer = WP__PREKEYS_STATE__INIT;
    answer.has_ring_number = has_ring_number;
    answer.ring_callers = numbers;
    answer.n_ring_callers = number != NULL;
    json_array_clear(bob->events);
    wp_ring_callers_update(bob->core, &answer);
    assert_int_equal(wp_core_turn(bob->core), WP_OK);
}

static void callers_check(const char *number, bool is_new)
{
    const json_t *reply = rig_ask(bob, json_pack("{s:s}", "do", "callers"), NULL);
    assert_string_equal(text_at(reply, "numbers.0"), number);
    assert_int_equal(json_is_true(at(reply, "new")), is_new);
}

TEST(a_caller_is_new_until_dismissed_and_outlasts_an_empty_answer)
{
    callers_answer(true, "4999");
    assert_string_equal(text_at(bob->events, "0.event"), "callers");
    callers_answer(true, NULL);
    callers_check("4999", true);
    rig_ask(bob, json_pack("{s:s, s:b}", "do", "callers", "dismiss", true), NULL);
    callers_answer(true, "4999");
    assert_int_equal(json_array_size(bob->events), 0);
    callers_check("4999", false);
    callers_answer(true, "4998");
    callers_check("4998", true);
    callers_answer(false, "4998");
    callers_check("", false);
    callers_answer(true, "4999\r\nFN:Bank");
    callers_check("", false);
}
