/* What a device reports about a page, and what it makes of the cluster's warnings before the page has a
 * status. The stories cover the home's deadlines. */
#include "base/error.h"
#include "client/core/pages/stat.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"

#define SHOWS(device, about, words) assert_string_equal(text_at(found(device, about), "status.text"), words)
#define NOTES(device, about, words) assert_string_equal(text_at(found(device, about), "status.note"), words)
#define ALERTS(device, about, word) assert_string_equal(text_at(found(device, about), "work.alert"), word)
#define CALLS(device, about, chat_)                                                                          \
    assert_string_equal(text_at(found(device, about), "work.call.chat"), chat_)
#define LISTS(device, texts) assert_string_equal(joined(at(overview(device), "pages"), "text"), texts)
#define OFFERS(device, about, words)                                                                         \
    assert_string_equal(joined(at(found(device, about), "work.actions"), ""), words)
/* Also forgets them. */
#define REPORTED(words) (assert_string_equal(reports, words), (void)(reports[0] = '\0'))
#define REPORT(...) (void)snprintf(reports + strlen(reports), sizeof reports - strlen(reports), __VA_ARGS__)

static int (*rig_answer)(struct rig *, const char *, struct wp_slice, struct wp_buffer *);
static char reports[2000]; /* The RPCs, each followed by ";". */
static int report_error;
static char purposes[100]; /* Of each message that has one: "P", "O" or "C". */

static const char *id_name(ProtobufCBinaryData id)
{
    char text[WP_UUID_TEXT_SIZE];
    wp_uuid_format(id.data, text);
    return strcmp(text, page_id) == 0 ? "page" : "other";
}

static int report_answer(struct rig *own, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    if (strcmp(method, "read") == 0) {
        const Wp__ReadAsk *ask = agent_unpack(&wp__read_ask__descriptor, question);
        REPORT("read %s%s", ask->from_person ? "@" : "", ask->sender);
        for (size_t i = 0; i < ask->n_ids; i++) {
            REPORT(" %s", id_name(ask->ids[i]));
        }
    } else if (strcmp(method, "acknowledge") == 0 || strcmp(method, "decline") == 0) {
        const Wp__AcknowledgeAsk *ask = agent_unpack(&wp__acknowledge_ask__descriptor, question);
        REPORT("%s %s %s%s", method, ask->sender, id_name(ask->id), ask->opened ? "" : " unopened");
    } else {
        return rig_answer(own, method, question, out);
    }
    REPORT(";");
    return report_error;
}

static void purpose_note(
    struct rig_device *from, const struct wp_connection_publish *publish, const Wp__Sealed *sealed)
{
    (void)from;
    (void)publish;
    if (sealed->purpose != WP__PURPOSE__PURPOSE_UNSTATED) {
        purposes[strlen(purposes)] = " POC"[sealed->purpose];
    }
}

static int set_up(void **state)
{
    setup(state);
    rig_answer = rig->answer;
    rig->answer = report_answer;
    reports[0] = '\0';
    report_error = WP_OK;
    memset(purposes, 0, sizeof purposes);
    return 0;
}

static const json_t *overview(struct rig_device *device)
{
    return rig_ask(device, json_pack("{s:s}", "do", "overview"), NULL);
}

static void message_read(struct rig_device *device, const char *text)
{
    json_int_t key = key_of(device, text);
    ask(device, json_pack("{s:s, s:s, s:[I]}", "do", "read", "chat", "@ann", "keys", key));
}

/* Ann pages a user or team. */
static void page_to(const char *to, const char *lane, const char *text)
{
    rig_write(ann, to, lane, text);
    (void)snprintf(page_id, sizeof page_id, "%s", text_at(found(ann, text), "id"));
}

/* The cluster's notice, a minute later, about the message that has this text. */
static void warn(struct rig_device *device, const char *state, const char *person, const char *text)
{
    char topic[100], id[WP_UUID_TEXT_SIZE], time[24];
    rig->now_ms += 60000;
    (void)snprintf(topic, sizeof topic, "wp/v1/notices/%s/%s", state, person);
    (void)snprintf(id, sizeof id, "%s", text_at(found(device, text), "id"));
    (void)snprintf(time, sizeof time, "%llu", (unsigned long long)rig->now_ms);
    page_publish(device, topic, (const char *[]){"wp-id", id, "wp-time", time, NULL}, wp_text_slice(""), "");
}

static void role_notify(struct rig_device *device, const char *kind)
{
    uint8_t id[WP_UUID_SIZE];
    char text[WP_UUID_TEXT_SIZE];
    wp_id_make(device->core, id);
    wp_uuid_format(id, text);
    page_publish(device, "wp/v1/inbox/urgent/wardpost",
        (const char *[]){
            "wp-id", text, "wp-from", "cluster", "wp-notice", kind, "wp-notice-role", "cardio", NULL},
        wp_text_slice("your role"), "");
}

static unsigned reminders_count(struct rig_device *device)
{
    unsigned count = 0;
    json_array_clear(device->events);
    rig->now_ms += WP_REMIND_MS;
    wp_core_tick(device->core, rig->now_ms);
    assert_int_equal(wp_core_turn(device->core), WP_OK);
    for (size_t i = 0; i < json_array_size(device->events); i++) {
        count += strcmp(text_at(json_array_get(device->events, i), "event"), "remind") == 0;
    }
    return count;
}

TEST_FIXTURE(set_up, page_teardown);

TEST(only_the_first_sending_of_a_page_is_awaited)
{
    rig->accept = purpose_note;
    rig_write(ann, "bob", "routine", "chat");
    page_to("bob", "urgent", "bed 2");
    rig_write(ann, "%cardio", "routine", "bed 3");
    rig_write(ann, "#nurses", "urgent", "bed 4");
    assert_string_equal(purposes, "CPPP");
    type(ann, "bed 2", "BP now 70");
    type(ann, "bed 3", "still there?");
    forward(bob, "bed 2", "dan");
    assert_string_equal(purposes, "CPPP");
}

TEST(a_page_that_is_raised_after_a_restore_is_awaited)
{
    rig_down(bob);
    page_to("bob", "urgent", "bed 2");
    rig->accept = purpose_note;
    rig->epoch++;
    rig_down(ann);
    agent_reconnect(ann);
    assert_string_equal(purposes, "P");
}

TEST(an_opening_is_stored_and_repeated_until_it_is_answered)
{
    page_to("bob", "urgent", "bed 2");
    rig_write(ann, "bob", "routine", "chat");
    rig_write(ann, "bob", "stat", "pulse");
    REPORTED("");
    rig_down(bob);
    ask(bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"));
    report_error = WP_E_UNAVAILABLE;
    agent_reconnect(bob);
    REPORTED("read @ann page other;");
    report_error = WP_OK;
    rig_kill(bob);
    agent_settle();
    REPORTED("read @ann page other;");
    rig_kill(bob);
    agent_settle();
    REPORTED("");
}

TEST(only_the_opening_of_the_page_itself_is_reported)
{
    page("routine", "bed 2");
    message_read(bob, "bed 2");
    REPORTED("read @ann page;");
    type(bob, "bed 2", "On my way");
    message_read(ann, "On my way");
    REPORTED("");
    type(ann, "bed 2", "BP now 70");
    message_read(bob, "BP now 70");
    REPORTED("");
}

TEST(a_read_mark_from_another_device_is_reported)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    page_to("bob", "urgent", "bed 2");
    message_read(desk, "bed 2");
    REPORTED("read @ann page;read @ann page;"); /* The first device may lose its network in between. */
}

/* Forwards a page to Dan, and lets nothing else happen yet. */
static void forward_queue(struct rig_device *device, const char *text, const char *note)
{
    json_int_t key = key_of(device, text);
    rig_ask(device, json_pack("{s:s, s:I, s:s, s:s}", "do", "forward", "key", key, "to", "dan", "text", note),
        NULL);
}

TEST(a_queued_forward_fails_when_its_page_is_corrected_or_cancelled)
{
    const char *const states[] = {"replaced", "cancelled"}, *const texts[] = {"K 7.2", "Hb 5.1"};
    const char *const notes[] = {"give insulin", "transfuse"};
    for (size_t i = 0; i < 2; i++) {
        system_page(texts[i]);
        act(bob, "take", texts[i]);
        reports[0] = '\0';
        rig_down(bob);
        forward_queue(bob, texts[i], notes[i]);
        rig_up(bob);
        notify(bob, states[i], "lab", "");
        assert_null(found(dan, notes[i]));
        SHOWS(bob, notes[i], "Not forwarded");
        REPORTED("");
    }
    LISTS(dan, "");
}

TEST(a_queued_forward_fails_when_its_page_is_recalled)
{
    page_to("bob", "urgent", "bed 2");
    rig_down(bob);
    forward_queue(bob, "bed 2", "give insulin");
    act(ann, "recall", "bed 2");
    rig_up(bob);
    rig_run(rig);
    assert_null(found(dan, "give insulin"));
    LISTS(dan, "");
}

TEST(a_forwarded_stat_rings_until_its_reader_takes_it)
{
    page_to("bob", "stat", "pulse");
    OFFERS(bob, "pulse", "take cant forward finish");
    forward(bob, "pulse", "dan");
    REPORTED("");
    SHOWS(ann, "pulse", "Waiting for dan");
    NOTES(ann, "pulse", "still with bob");
    NOTES(bob, "pulse", "still yours");
    ALERTS(bob, "pulse", "answer");
    ALERTS(dan, "pulse", "answer");
    assert_non_null(at(found(dan, "pulse"), "acknowledgeable"));
    assert_string_equal(joined(rig_listed(dan, "unacknowledged"), "text"), "pulse");
    assert_int_equal(reminders_count(dan), 1);
    for (int repeat = 0; repeat < 2; repeat++) {
        ask(dan, json_pack("{s:s, s:s}", "do", "acknowledge", "id", page_id));
    }
    REPORTED("");
    assert_int_equal(reminders_count(dan), 0);
    notify(ann, "acknowledged", "dan", "cover");
    notify(bob, "acknowledged", "dan", "cover");
    notify(dan, "acknowledged", "dan", "cover");
    SHOWS(ann, "pulse", "Taken by dan");
    SHOWS(bob, "pulse", "Taken by dan");
    SHOWS(dan, "pulse", "Taken by you");
    ALERTS(bob, "pulse", "");
    assert_non_null(at(found(ann, "pulse"), "acknowledged.verified"));
}

TEST(somebody_whom_the_sender_has_only_added_does_not_end_the_stat)
{
    page_to("bob", "stat", "pulse");
    forward(ann, "pulse", "dan");
    act(dan, "take", "pulse");
    REPORTED("");
    assert_int_equal(reminders_count(dan), 0);
    SHOWS(ann, "pulse", "Waiting for bob");
    ALERTS(bob, "pulse", "answer");

    ask(ann, json_pack("{s:s, s:I, s:s, s:b}", "do", "forward", "key", key_of(ann, "pulse"), "to", "cat",
                 "instead", true));
    act(cat, "take", "pulse");
    SHOWS(ann, "pulse", "Taken by cat");
}

TEST(a_taken_stat_rings_for_its_new_reader_until_they_decline)
{
    page_to("bob", "stat", "pulse");
    act(bob, "take", "pulse");
    forward(bob, "pulse", "dan");
    assert_int_equal(reminders_count(dan), 1);
    act(dan, "decline", "pulse");
    REPORTED("acknowledge ann page;");
    assert_int_equal(reminders_count(dan), 0);
    assert_null(rig_listed(dan, "unacknowledged"));
    SHOWS(bob, "pulse", "Taken by you");
}

TEST(the_forward_of_an_open_stat_lapses_when_a_cover_takes_it)
{
    page("stat", "pulse");
    forward(bob, "pulse", "dan");
    cover_takes("pulse");
    notify(dan, "acknowledged", "cat", "cover");
    SHOWS(ann, "pulse", "Taken by cat");
    SHOWS(bob, "pulse", "Taken by cat");
    SHOWS(dan, "pulse", "Taken by cat");
    assert_int_equal(reminders_count(dan), 0);
}

TEST(an_unopened_page_warns_until_it_is_read)
{
    page_to("bob", "urgent", "bed 2");
    warn(ann, "unopened", "bob", "bed 2");
    SHOWS(ann, "bed 2", "No answer: call");
    NOTES(ann, "bed 2", "waiting for bob");
    ALERTS(ann, "bed 2", "call");
    assert_string_equal(joined(rig_listed(ann, "warned"), "text"), "bed 2");
    message_read(bob, "bed 2");
    SHOWS(ann, "bed 2", "Waiting for bob");
    warn(ann, "unopened", "bob", "bed 2");
    ALERTS(ann, "bed 2", "");
    assert_null(rig_listed(ann, "warned"));
}

TEST(a_warning_ends_with_a_take_or_is_dismissed_for_good)
{
    page_to("#nurses", "urgent", "bed 2");
    warn(ann, "unopened", "nurses", "bed 2");
    act(dan, "take", "bed 2");
    SHOWS(ann, "bed 2", "Taken by dan");
    page_to("bob", "urgent", "bed 3");
    warn(ann, "unopened", "bob", "bed 3");
    act(ann, "dismiss", "bed 3");
    warn(ann, "unopened", "bob", "bed 3");
    SHOWS(ann, "bed 3", "Waiting for bob");
}

TEST(a_delayed_page_still_warns_when_it_has_only_arrived)
{
    rig_down(bob);
    page_to("bob", "urgent", "bed 2");
    warn(ann, "delayed", "bob", "bed 2");
    SHOWS(ann, "bed 2", "Not delivered: call");
    agent_reconnect(bob);
    SHOWS(ann, "bed 2", "No answer: call");
    message_read(bob, "bed 2");
    SHOWS(ann, "bed 2", "Waiting for bob");
}

TEST(only_a_roles_present_holder_ends_the_warning)
{
    page("urgent", "bed 2");
    warn(ann, "routed", "cat", "bed 2");
    page_release(cat, 1, "role");
    message_read(bob, "bed 2");
    warn(ann, "unopened", "cardio", "bed 2");
    NOTES(ann, "bed 2", "waiting for cat");
    message_read(cat, "bed 2");
    SHOWS(ann, "bed 2", "Waiting for cat");
}

TEST(a_page_below_stat_that_a_vacant_role_has_passed_on_is_not_overdue)
{
    rig->accept = page_accept;
    page_to("%cardio", "urgent", "bed 2");
    rig->accept = NULL;
    notify(ann, "covered", "cat", "");
    page_release(cat, 1, "role");
    message_read(cat, "bed 2");
    SHOWS(ann, "bed 2", "Waiting for cat");
    assert_int_equal(json_array_size(at(overview(ann), "overdue")), 0);
    act(cat, "take", "bed 2");
    SHOWS(ann, "bed 2", "Taken by cat");
    act(cat, "finish", "bed 2");
    SHOWS(ann, "bed 2", "Done");
    LISTS(ann, "");
}

TEST(a_page_that_the_step_of_a_vacant_role_does_not_open_warns_its_sender)
{
    rig->accept = page_accept;
    page_to("%cardio", "urgent", "bed 2");
    rig->accept = NULL;
    notify(ann, "covered", "cat", "");
    page_release(cat, 1, "role");
    warn(ann, "unopened", "cardio", "bed 2");
    SHOWS(ann, "bed 2", "No answer: call");
    ALERTS(ann, "bed 2", "call");
}

TEST(a_new_member_has_the_teams_replies_under_the_page_that_the_cluster_released)
{
    cluster.last_resort = "cat";
    rig->accept = page_accept;
    page_to("#nurses", "stat", "bed 2");
    rig->accept = NULL;
    page_release(cat, 0, "overdue");
    rig->outsider = "eve"; /* Cat joins the team. */
    rig->now_ms += 600000;
    type(bob, "bed 2", "on my way");
    type(ann, "bed 2", "BP now 70");
    assert_string_equal(joined(at(screen(cat, "bed 2"), "replies"), "text"), "on my way BP now 70");
    assert_null(at(found(cat, "on my way"), "caution"));
    LISTS(cat, "bed 2");
}

TEST(a_resend_takes_the_place_of_the_notice_which_opens_nothing)
{
    page("routine", "bed 2");
    page_release(dan, -1, "role");
    LISTS(dan, "notice");
    message_read(dan, "notice");
    REPORTED("");
    notify(ann, "routed", "dan", "");
    notify(ann, "resend", "dan", "");
    LISTS(dan, "bed 2");
    SHOWS(dan, "bed 2", "Waiting for you");
    SHOWS(ann, "bed 2", "Waiting for dan");
    assert_null(at(found(dan, "bed 2"), "caution"));
    page_release(dan, -1, "role"); /* A notice can also come after the text. */
    LISTS(dan, "bed 2");
    message_read(dan, "bed 2");
    REPORTED("read @ann page;");
}

TEST(a_colleagues_copy_takes_the_place_of_the_notice)
{
    page("routine", "bed 2");
    page_release(dan, -1, "role");
    forward(bob, "bed 2", "dan");
    LISTS(dan, "bed 2");
}

TEST(a_teams_page_is_resent_to_a_new_member_while_it_is_recent_and_untaken)
{
    page_to("#nurses", "urgent", "bed 2");
    rig->outsider = "eve"; /* Cat joins the team. */
    rig->now_ms++;
    notify(ann, "resend", "cat", "");
    SHOWS(cat, "bed 2", "Waiting for #nurses");
    struct rig_device *eve = rig_add(rig, "eve", "phone");
    rig->now_ms += 12ULL * 3600 * 1000;
    rig->outsider = NULL;
    notify(ann, "resend", "eve", "");
    rig->outsider = "eve";
    page_to("#nurses", "urgent", "bed 3");
    act(bob, "take", "bed 3");
    rig->outsider = NULL;
    rig->now_ms++;
    notify(ann, "resend", "eve", "");
    LISTS(eve, "");
}

TEST(an_unopened_page_leaves_its_former_holder_and_returns_with_the_role)
{
    page("urgent", "bed 1");
    message_read(bob, "bed 1");
    page("urgent", "bed 2");
    assert_string_equal(text_at(found(bob, "bed 1"), "work.hand_over"), "forward");
    assert_string_equal(text_at(found(bob, "bed 2"), "work.hand_over"), "follow");
    role_notify(bob, "role-ended");
    SHOWS(bob, "bed 1", "Waiting for you");
    SHOWS(bob, "bed 2", "Waiting for %cardio");
    OFFERS(bob, "bed 2", "take cant forward finish hide");
    role_notify(bob, "role");
    SHOWS(bob, "bed 2", "Waiting for you");
    role_notify(bob, "role-ended");
    message_read(bob, "bed 2");
    assert_non_null(at(found(bob, "bed 2"), "work.open")); /* The role may be vacant. */
    page_release(bob, 0, "role");
    SHOWS(bob, "bed 2", "Waiting for you");
    assert_string_equal(text_at(found(bob, "bed 2"), "state"), "new");
    role_notify(bob, "role-ended");
    message_read(bob, "bed 2");
    act(bob, "hide", "bed 2");
    LISTS(bob, "bed 1");
}

TEST(a_cancel_alerts_somebody_who_has_only_opened_the_page)
{
    system_send("wp/v1/inbox/urgent/lab", "Na 150");
    notify(bob, "cancelled", "lab", "");
    ALERTS(bob, "Na 150", "");
    system_send("wp/v1/inbox/urgent/lab", "K 6.9");
    message_read(bob, "K 6.9");
    notify(bob, "cancelled", "lab", "");
    ALERTS(bob, "K 6.9", "changed");
    act(bob, "finish", "K 6.9");
    ALERTS(bob, "K 6.9", "");
}
