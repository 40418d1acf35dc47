/* Taking, forwarding and finishing pages, and the status that each person sees. */
#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"

#define SHOWS(device, about, words) assert_string_equal(text_at(found(device, about), "status.text"), words)
#define LISTS(device, texts) assert_string_equal(joined(at(overview(device), "pages"), "text"), texts)
#define OFFERS(device, about, words)                                                                         \
    assert_string_equal(joined(at(found(device, about), "work.actions"), ""), words)
#define ALERTS(device, about, word) assert_string_equal(text_at(found(device, about), "work.alert"), word)

static const json_t *overview(struct rig_device *device)
{
    return rig_ask(device, json_pack("{s:s}", "do", "overview"), NULL);
}

static void chat_read(struct rig_device *device, const char *chat)
{
    ask(device, json_pack("{s:s, s:s}", "do", "read", "chat", chat));
}

TEST_FIXTURE(setup, page_teardown);

TEST(a_page_below_stat_is_taken_and_finished)
{
    page("routine", "bed 2");
    chat_read(bob, "@ann");
    SHOWS(ann, "bed 2", "Waiting for bob");
    SHOWS(bob, "bed 2", "Waiting for you");
    OFFERS(bob, "bed 2", "take cant forward finish");
    type(bob, "bed 2", "On my way");
    SHOWS(ann, "bed 2", "Answered by bob");
    rig_down(bob);
    act(bob, "take", "bed 2");
    SHOWS(bob, "bed 2", "Sending");
    agent_reconnect(bob);
    SHOWS(bob, "bed 2", "Taken by you");
    SHOWS(ann, "bed 2", "Taken by bob");
    act(bob, "finish", "bed 2");
    act(bob, "finish", "bed 2");
    SHOWS(ann, "bed 2", "Done");
    chat_read(ann, "%cardio");
    LISTS(bob, "");
    LISTS(ann, "bed 2");
    act(ann, "thank", "bed 2");
    LISTS(ann, "");
    assert_string_equal(joined(at(ask(ann, json_pack("{s:s}", "do", "pages")), "pages"), "text"), "bed 2");
    const json_t *details = ask(ann, json_pack("{s:s, s:I}", "do", "details", "key", key_of(ann, "bed 2")));
    assert_string_equal(joined(at(details, "history"), "text"), "Written bob finished");
}

TEST(done_finishes_only_ones_own_part)
{
    page("stat", "pulse");
    cover_takes("pulse");
    SHOWS(bob, "pulse", "Taken by cat");
    ALERTS(bob, "pulse", "");
    assert_null(at(found(bob, "pulse"), "caution"));
    assert_string_equal(joined(at(screen(ann, "pulse"), "to"), "chat"), "@cat");
    act(bob, "take", "pulse");
    act(cat, "finish", "pulse");
    SHOWS(ann, "pulse", "Taken by bob");
    act(bob, "finish", "pulse");
    SHOWS(ann, "pulse", "Done");
}

TEST(finishing_an_untaken_stat_takes_it)
{
    page("stat", "pulse");
    ALERTS(bob, "pulse", "answer");
    OFFERS(bob, "pulse", "take cant forward finish");
    act(bob, "finish", "pulse");
    assert_int_equal(rig->acknowledged_count, 1);
    SHOWS(ann, "pulse", "Done");
}

TEST(a_follow_up_that_crosses_done_keeps_the_page_open)
{
    page("urgent", "bed 5");
    act(bob, "take", "bed 5");
    json_int_t version = json_integer_value(at(found(bob, "bed 5"), "work.version"));
    rig_down(bob);
    type(ann, "bed 5", "BP now 70");
    rig->now_ms += 5000;
    act(bob, "finish", "bed 5");
    agent_reconnect(bob);
    assert_string_equal(text_at(found(bob, "BP now"), "lane"), "urgent");
    LISTS(bob, "bed 5");
    assert_null(at(found(bob, "bed 5"), "done"));
    SHOWS(ann, "bed 5", "Taken by bob");
    assert_int_equal(refusal(bob, json_pack("{s:s, s:I, s:I}", "do", "finish", "key", key_of(bob, "bed 5"),
                                      "version", version)),
        WP_E_EXISTS);
    assert_int_equal(
        refusal(bob, json_pack("{s:s, s:I}", "do", "finish", "key", key_of(bob, "bed 5"))), WP_E_EXISTS);
    chat_read(bob, "@ann");
    act(bob, "finish", "bed 5");
    ask(ann, json_pack("{s:s, s:I, s:s, s:b}", "do", "send", "page", key_of(ann, "bed 5"), "text", "thanks",
                 "quiet", true));
    SHOWS(bob, "bed 5", "Done");
}

TEST(a_forwarded_page_stays_the_forwarders_until_it_is_taken)
{
    page("stat", "pulse");
    act(bob, "take", "pulse");
    forward(bob, "pulse", "dan");
    SHOWS(bob, "pulse", "Waiting for dan");
    SHOWS(ann, "pulse", "Waiting for dan");
    assert_string_equal(text_at(found(bob, "pulse"), "status.note"), "still yours");
    assert_string_equal(text_at(found(dan, "pulse"), "status.note"), "still with bob");
    OFFERS(bob, "pulse", "forward");
    assert_string_equal(text_at(found(dan, "pulse"), "work.forwarded_by.person"), "bob");
    act(dan, "cant", "pulse");
    SHOWS(ann, "pulse", "Taken by bob");
    assert_string_equal(text_at(found(bob, "can't"), "lane"), "urgent");
    assert_string_equal(text_at(found(bob, "pulse"), "work.hand_over"), "forward");
    forward(bob, "pulse", "cat");
    act(cat, "take", "pulse");
    chat_read(bob, "@ann");
    LISTS(bob, "");
    SHOWS(ann, "pulse", "Taken by cat");
    assert_string_equal(joined(at(screen(ann, "pulse"), "to"), "chat"), "@cat");
    act(cat, "finish", "pulse");
    SHOWS(ann, "pulse", "Done");
}

TEST(the_reader_of_a_forwarded_stat_takes_it_by_finishing)
{
    page("stat", "pulse");
    forward(bob, "pulse", "cat");
    ALERTS(bob, "pulse", "answer");
    act(cat, "finish", "pulse");
    SHOWS(ann, "pulse", "Done");
}

TEST(the_sender_is_told_to_call_when_nobody_is_left)
{
    page("urgent", "bed 5");
    act(bob, "cant", "bed 5");
    SHOWS(ann, "bed 5", "bob can't take it: ask somebody else");
    ALERTS(ann, "bed 5", "call");
    act(ann, "dismiss", "bed 5");
    ALERTS(ann, "bed 5", "");

    page("stat", "pulse");
    act(bob, "cant", "pulse");
    notify(ann, "declined", "bob", "");
    notify(ann, "covered", "cat", "");
    SHOWS(ann, "pulse", "Waiting for cat");
    rig->now_ms += 120000;
    rig_run(rig);
    SHOWS(ann, "pulse", "No answer: call");
}

TEST(the_sender_ends_a_page)
{
    page("urgent", "bed 5");
    page("urgent", "bed 6");
    act(bob, "take", "bed 6");
    act(ann, "finish", "bed 5");
    act(ann, "finish", "bed 6");
    SHOWS(bob, "bed 5", "Closed, not taken");
    SHOWS(bob, "bed 6", "Done");
    assert_string_equal(joined(at(screen(bob, "bed 6"), "replies"), "text"), "I have ended this page.");
    assert_int_equal(
        refusal(bob, json_pack("{s:s, s:I}", "do", "take", "key", key_of(bob, "bed 5"))), WP_E_INVALID);
}

TEST(opening_finishes_a_systems_page_unless_it_is_kept)
{
    system_send("wp/v1/inbox/urgent/lab", "Na 128");
    system_send("wp/v1/inbox/urgent/lab", "K 5.9");
    ask(bob, json_pack("{s:s, s:s, s:[I]}", "do", "read", "chat", "@ann", "keys", key_of(bob, "K 5.9")));
    LISTS(bob, "Na 128");
    act(bob, "take", "K 5.9");
    chat_read(bob, "@lab");
    LISTS(bob, "K 5.9");
    notify(bob, "replaced", "lab", "");
    SHOWS(bob, "K 5.9", "Corrected");
    ALERTS(bob, "K 5.9", "changed");
    assert_string_equal(text_at(found(bob, "K 5.9"), "work.hand_over"), "confirm");
    act(bob, "finish", "K 5.9");
    LISTS(bob, "");
}

TEST(a_team_sees_who_has_taken_its_page)
{
    struct rig_device *eve = rig_add(rig, "eve", "phone");
    rig_write(ann, "#" RIG_TEAM, "urgent", "bed 9");
    chat_read(eve, "#" RIG_TEAM);
    OFFERS(eve, "bed 9", "take cant forward finish hide");
    act(eve, "hide", "bed 9");
    LISTS(eve, "");
    SHOWS(ann, "bed 9", "Waiting for #" RIG_TEAM);
    act(bob, "take", "bed 9");
    SHOWS(dan, "bed 9", "Taken by bob");
    assert_null(at(found(dan, "bed 9"), "work.open"));
    act(bob, "finish", "bed 9");
    SHOWS(ann, "bed 9", "Done");
    type(ann, "bed 9", "worse");
    SHOWS(dan, "bed 9", "Waiting for bob");
    act(dan, "take", "bed 9");
    SHOWS(eve, "bed 9", "Taken by dan");
}

TEST(a_recent_team_stat_stays_first_until_each_member_has_opened_it)
{
    struct rig_device *eve = rig_add(rig, "eve", "phone");
    rig_write(ann, "#" RIG_TEAM, "stat", "arrest");
    wp_uuid_format(cluster.id, page_id);
    act(bob, "take", "arrest");
    struct rig_device *const members[] = {bob, dan, eve};
    for (size_t i = 0; i < 3; i++) {
        notify(members[i], "acknowledged", "bob", "recipient");
    }
    rig_write(ann, "dan", "urgent", "bed 7");
    SHOWS(dan, "arrest", "Taken by bob");
    LISTS(dan, "arrest bed 7");
    assert_true(json_is_true(at(found(dan, "arrest"), "work.unseen")));
    ALERTS(dan, "arrest", "");
    assert_null(at(found(bob, "arrest"), "work.unseen"));
    chat_read(eve, "#" RIG_TEAM);
    assert_null(at(found(eve, "arrest"), "work.unseen"));
    rig->now_ms += 1800000;
    rig_run(rig);
    LISTS(dan, "bed 7 arrest");
}

TEST(an_unread_follow_up_lifts_a_routine_page)
{
    page("routine", "bed 3");
    page("routine", "bed 2");
    act(bob, "take", "bed 2");
    rig_write(dan, "bob", "urgent", "bed 7");
    LISTS(bob, "bed 7 bed 3 bed 2");
    type(ann, "bed 2", "worse");
    type(bob, "bed 2", "a note");
    LISTS(bob, "bed 2 bed 7 bed 3");
    chat_read(bob, "@ann");
    LISTS(bob, "bed 7 bed 3 bed 2");
}

TEST(a_take_without_a_signature_gets_a_caution)
{
    page("stat", "pulse");
    notify(ann, "acknowledged", "bob", "recipient");
    rig->now_ms += 15000;
    rig_run(rig);
    assert_string_equal(text_at(found(ann, "pulse"), "caution.text"), "Check with bob");
    act(bob, "take", "pulse");
    assert_null(at(found(ann, "pulse"), "caution"));
}

/* A statement about Ann's last page, as a device of release 0.6.0 sends it for a page without a home. */
static void statement_send(struct rig_device *device, Wp__Answer__Kind kind, struct rig_device *to)
{
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    Wp__Reference reference = WP__REFERENCE__INIT;
    uint8_t id[WP_UUID_SIZE];
    assert_int_equal(wp_uuid_parse(wp_text_slice(page_id), id), WP_OK);
    reference.sender = ann->identity.user;
    reference.id = wp_lend_bytes(id, sizeof id);
    answer.kind = kind;
    answer.page = &reference;
    letter.kind = WP__LETTER__KIND__ANSWER;
    letter.answer = &answer;
    agent_letter_send(device, to->identity.user, &letter);
}

TEST(a_stranger_cannot_take_finish_end_hide_or_untrack_a_page)
{
    static const Wp__Answer__Kind kinds[] = {WP__ANSWER__KIND__ACCEPTED, WP__ANSWER__KIND__DONE,
        WP__ANSWER__KIND__ENDED, WP__ANSWER__KIND__HIDDEN};
    page("urgent", "bed 5");
    for (size_t i = 0; i < 8; i++) {
        statement_send(dan, kinds[i / 2], i % 2 ? ann : bob);
        SHOWS(ann, "bed 5", "Waiting for bob");
        SHOWS(bob, "bed 5", "Waiting for you");
        assert_null(at(found(i % 2 ? ann : bob, "bed 5"), "work.untracked"));
    }
}

TEST(a_statement_untracks_a_page_and_reassures_nobody)
{
    page("urgent", "bed 5");
    act(bob, "take", "bed 5");
    statement_send(bob, WP__ANSWER__KIND__DONE, ann);
    SHOWS(ann, "bed 5", "Taken by bob");
    assert_string_equal(text_at(found(ann, "bed 5"), "status.note"), "No longer tracked");
    assert_null(at(found(ann, "bed 5"), "work.can_thank"));
    LISTS(ann, "bed 5");
}

TEST(done_on_an_untracked_page_reaches_only_the_users_own_devices)
{
    struct rig_device *desk = rig_add(rig, "bob", "desk");
    rig_write(ann, "bob", "urgent", "bed 5");
    wp_uuid_format(cluster.id, page_id);
    act(bob, "take", "bed 5");
    statement_send(ann, WP__ANSWER__KIND__ENDED, bob);
    OFFERS(bob, "bed 5", "forward finish");
    act(bob, "finish", "bed 5");
    SHOWS(bob, "bed 5", "Done");
    SHOWS(desk, "bed 5", "Done");
    SHOWS(ann, "bed 5", "Taken by bob");
}

TEST(a_letter_on_a_finished_page_needs_the_user)
{
    Wp__Reference reference = WP__REFERENCE__INIT;
    Wp__Thread thread = WP__THREAD__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    uint8_t id[WP_UUID_SIZE];
    rig_write(ann, "bob", "urgent", "bed 5");
    memcpy(id, cluster.id, sizeof id);
    chat_read(bob, "@ann");
    act(bob, "finish", "bed 5");
    LISTS(bob, "");
    reference.sender = ann->identity.user;
    reference.id = wp_lend_bytes(id, sizeof id);
    thread.page = &reference;
    thread.is_chosen = true;
    letter.thread = &thread;
    letter.text = wp_binary(wp_text_slice("BP now 70"));
    agent_letter_send(ann, "bob", &letter);
    assert_string_equal(joined(at(screen(bob, "bed 5"), "replies"), "text"), "BP now 70");
    assert_int_equal(json_integer_value(at(overview(bob), "pages.0.unread")), 1);
    assert_true(json_is_true(at(overview(bob), "pages.0.work.needs_me")));
}

#define EVENT(what, who, ...)                                                                                \
    &(Wp__HomeEvent){PROTOBUF_C_MESSAGE_INIT(&wp__home_event__descriptor), WP__HOME_EVENT__KIND__##what,     \
        wp_lend_text(who), .time_ms = rig->now_ms, __VA_ARGS__}

/* Stores the page as release 0.6.0 did one without a home, and opens the store again. */
static void events_store(struct rig_device *device, const char *text, Wp__HomeEvent **events)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    assert_int_equal(wp_message_get(device->core, key_of(device, text), &row, &message), WP_OK);
    message->is_homeless = true;
    message->events = events;
    while (events[message->n_events]) {
        message->n_events++;
    }
    assert_int_equal(
        wp_row_save(device->core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0)), WP_OK);
    assert_int_equal(wp_store_value_save(device->core->store, "pages-converted", wp_slice("", 0)), WP_OK);
    assert_int_equal(wp_store_commit(device->core->store), WP_OK);
    rig_restart_offline(device);
}

TEST(a_stored_log_of_events_becomes_a_last_status)
{
    static const char *const beds[] = {"bed 1", "bed 2", "bed 3", "bed 4"};
    for (size_t i = 0; i < 4; i++) {
        rig_write(ann, "bob", "urgent", beds[i]);
    }
    events_store(ann, "bed 1", (Wp__HomeEvent *[]){EVENT(TAKEN, "bob"), EVENT(DONE, "bob"), NULL});
    events_store(ann, "bed 2",
        (Wp__HomeEvent *[]){EVENT(FORWARDED, "bob", .to = wp_lend_text("cat")), EVENT(TAKEN, "cat"), NULL});
    events_store(ann, "bed 3", /* The Done has crossed the follow-up. */
        (Wp__HomeEvent *[]){
            EVENT(FOLLOWED_UP, "ann", .clock = 5), EVENT(DONE, "bob", .unseen_from = 1), NULL});
    events_store(ann, "bed 4", (Wp__HomeEvent *[]){EVENT(DONE, "dan"), NULL}); /* Dan was never given it. */
    SHOWS(ann, "bed 1", "Done");
    SHOWS(ann, "bed 2", "Taken by cat");
    SHOWS(ann, "bed 3", "Taken by bob");
    SHOWS(ann, "bed 4", "Waiting for bob");
    LISTS(ann, "bed 2 bed 3 bed 4");
    for (size_t i = 0; i < 4; i++) {
        assert_true(json_is_true(at(found(ann, beds[i]), "work.untracked")));
        ALERTS(ann, beds[i], "");
    }
}

TEST(details_list_a_take_once)
{
    page("stat", "pulse");
    act(bob, "take", "pulse");
    notify(ann, "acknowledged", "bob", "recipient");
    const json_t *details = ask(ann, json_pack("{s:s, s:I}", "do", "details", "key", key_of(ann, "pulse")));
    assert_string_equal(joined(at(details, "history"), "text"), "Written bob took it");
}

TEST(a_chat_keeps_its_own_messages_count_and_draft)
{
    rig_write(ann, "bob", "routine", "lunch?");
    rig_write(ann, "bob", "urgent", "bed 5");
    for (int i = 0; i < 20; i++) {
        type(ann, "bed 5", "more");
        assert_string_equal(text_at(overview(bob), "chats.0.last.text"), "lunch?");
    }
    assert_int_equal(json_integer_value(at(overview(bob), "chats.0.unread")), 1);
    assert_int_equal(json_integer_value(at(overview(bob), "pages.0.unread")), 21);
    const json_t *chat =
        ask(bob, json_pack("{s:s, s:s, s:b}", "do", "messages", "chat", "@ann", "replies", false));
    assert_string_equal(joined(at(chat, "messages"), "text"), "lunch? bed 5");

    json_int_t key = key_of(bob, "bed 5");
    ask(bob, json_pack("{s:s, s:s, s:{s:s}}", "do", "draft", "chat", "@ann", "draft", "text", "noon"));
    ask(bob, json_pack("{s:s, s:I, s:{s:s}}", "do", "draft", "page", key, "draft", "text", "oxygen"));
    assert_int_equal(json_integer_value(at(ask(bob, json_pack("{s:s}", "do", "drafts")), "pages.0")), key);
    ask(bob,
        json_pack("{s:s, s:I, s:s, s:b}", "do", "send", "page", key, "text", "oxygen", "ends_draft", true));
    const json_t *drafts = ask(bob, json_pack("{s:s}", "do", "drafts"));
    assert_null(at(drafts, "pages.0"));
    assert_string_equal(text_at(drafts, "chats.0"), "@ann");
    assert_int_equal(refusal(bob, json_pack("{s:s, s:I, s:s, s:I}", "do", "send", "page", key, "text", "yes",
                                      "reply_to", key_of(bob, "lunch?"))),
        WP_E_INVALID);
}

TEST(an_answer_stays_below_its_question_when_the_time_goes_back)
{
    rig_write(ann, "bob", "urgent", "bed 5");
    type(ann, "bed 5", "4 units?");
    rig->now_ms -= 60000;
    rig_run(rig);
    type(bob, "bed 5", "yes");
    assert_string_equal(joined(at(screen(ann, "bed 5"), "replies"), "text"), "4 units? yes");
    assert_string_equal(joined(at(screen(bob, "bed 5"), "replies"), "text"), "4 units? yes");
}

TEST(a_sender_adds_somebody_or_asks_them_instead)
{
    page("urgent", "bed 5");
    forward(ann, "bed 5", "cat");
    act(cat, "take", "bed 5");
    SHOWS(ann, "bed 5", "Waiting for bob");
    SHOWS(bob, "bed 5", "Waiting for you");
    assert_string_equal(joined(at(screen(cat, "bed 5"), "to"), "chat"), "@ann @bob");
    act(bob, "take", "bed 5");
    ask(ann, json_pack("{s:s, s:I, s:s, s:b}", "do", "forward", "key", key_of(ann, "bed 5"), "to", "dan",
                 "instead", true));
    act(dan, "finish", "bed 5");
    SHOWS(ann, "bed 5", "Done");
    SHOWS(bob, "bed 5", "Done");
}

TEST(a_recall_alerts_a_successor_who_is_done_while_the_forwarder_sleeps)
{
    rig_write(ann, "bob", "urgent", "bed 5");
    forward(bob, "bed 5", "dan");
    rig_down(bob);
    chat_read(dan, "@ann");
    act(dan, "finish", "bed 5");
    act(ann, "recall", "bed 5");
    assert_string_equal(text_at(overview(dan), "pages.0.work.alert"), "changed");
    act(dan, "finish", "Forwarded");
    assert_null(at(overview(dan), "pages.0"));
}

TEST(further_devices_follow_a_page)
{
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    rig_write(ann, "bob", "urgent", "bed 5");
    forward(ann, "bed 5", "dan");
    SHOWS(desk, "Forwarded", "Delivered");
}

TEST(an_open_pages_row_keeps_its_senders_latest_message)
{
    page("urgent", "bed 5");
    type(bob, "bed 5", "coming");
    assert_null(at(overview(bob), "pages.0.follow_up"));
    type(ann, "bed 5", "moved to bed 8");
    assert_string_equal(text_at(overview(bob), "pages.0.follow_up.text"), "moved to bed 8");
    type(ann, "bed 5", "moved to bed 9");
    type(bob, "bed 5", "noted");
    forward(ann, "bed 5", "dan");
    chat_read(bob, "@ann");
    assert_string_equal(text_at(overview(bob), "pages.0.follow_up.text"), "moved to bed 9");
    assert_string_equal(text_at(overview(dan), "pages.0.follow_up.text"), "moved to bed 9");
    act(ann, "recall", "moved to bed 9");
    assert_string_equal(text_at(overview(bob), "pages.0.follow_up.text"), "moved to bed 8");
    act(ann, "finish", "bed 5");
    LISTS(bob, "bed 5");
    assert_null(at(overview(bob), "pages.0.follow_up"));
}

TEST(an_unsent_or_recalled_order_keeps_its_page_listed)
{
    page("urgent", "bed 5");
    chat_read(bob, "@ann");
    rig_down(bob);
    type(bob, "bed 5", "40 units");
    act(bob, "finish", "bed 5");
    LISTS(bob, "bed 5");
    agent_reconnect(bob);
    chat_read(ann, "%cardio");
    act(ann, "thank", "bed 5");
    LISTS(bob, "");
    LISTS(ann, "");
    act(bob, "recall", "40 units");
    assert_string_equal(text_at(overview(ann), "pages.0.last_reply.status.text"), "Withdrawn");
    chat_read(ann, "%cardio");
    act(ann, "finish", "bed 5");
    LISTS(ann, "");
    ask(ann, json_pack("{s:s, s:I, s:{s:s}}", "do", "draft", "page", key_of(ann, "bed 5"), "draft", "text",
                 "drowsy"));
    LISTS(ann, "bed 5");
}

static bool needs(struct rig_device *device, const char *about)
{
    return json_is_true(at(screen(device, about), "page.work.needs_me"));
}

TEST(a_page_says_how_far_it_has_come_and_whom_it_needs)
{
    rig_write(ann, "bob", "urgent", "heparin");
    assert_string_equal(text_at(screen(ann, "heparin"), "page.work.progress.stage"), "delivered");
    assert_true(needs(bob, "heparin"));
    assert_false(needs(ann, "heparin"));
    chat_read(bob, "@ann");
    assert_string_equal(text_at(screen(ann, "heparin"), "page.work.progress.stage"), "seen");
    assert_string_equal(text_at(screen(ann, "heparin"), "page.work.progress.by.chat"), "@bob");
    rig_down(bob);
    type(bob, "heparin", "Stop it");
    act(bob, "take", "heparin");
    assert_int_equal(wp_outbox_paging_count(bob->core), 2);
    agent_reconnect(bob);
    assert_int_equal(wp_outbox_paging_count(bob->core), 0);
    assert_null(at(screen(ann, "heparin"), "page.work.progress"));
    assert_true(needs(ann, "heparin"));
    chat_read(ann, "@bob");
    act(ann, "thank", "heparin");
    assert_false(needs(ann, "heparin"));
}

TEST(a_routine_page_that_nobody_has_is_no_reason_to_call)
{
    page("routine", "bed 2");
    act(bob, "cant", "bed 2");
    SHOWS(ann, "bed 2", "bob can't take it: ask somebody else");
    assert_null(at(found(ann, "bed 2"), "status.failed"));
    ALERTS(ann, "bed 2", "");
    assert_true(needs(ann, "bed 2"));
}

TEST(a_stat_that_somebody_has_taken_does_not_bury_its_senders_own_work)
{
    page("stat", "pulse");
    rig_write(bob, "ann", "urgent", "heparin");
    LISTS(ann, "pulse heparin");
    act(bob, "take", "pulse");
    notify(ann, "acknowledged", "bob", "");
    assert_false(needs(ann, "pulse"));
    assert_true(needs(ann, "heparin"));
}
