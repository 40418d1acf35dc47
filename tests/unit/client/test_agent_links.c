/* Links on devices: a message on a page's screen reaches everybody on the page's list, and `wanted` fills in
 * where nobody could encrypt it. The rig's home decides the acts. Each test sets the list that devices see,
 * and can release a text by hand. */
#include <sodium.h>

#include "base/error.h"
#include "client/core/people/names.h"
#include "client/core/status/stat_status.h"
#include "proto/crypto/signed.h"
#include "tests/unit/client/page_steps.h"
#include "tests/unit/client/rig_home.h"

#define LINKS_MAX 8U

static struct {
    const char *address;
    const char *people[4]; /* "?" before a name: that person is awaited. */
    bool is_closed;
    bool was_released;
    int page_error, link_error;
    unsigned page_asks, recalls, count;
    Wp__LinkAsk *links[LINKS_MAX];
} home;

static int (*rig_answer)(struct rig *, const char *, struct wp_slice, struct wp_buffer *);

static int list_answer(const Wp__PageAsk *question, struct wp_buffer *out)
{
    Wp__PageState state = WP__PAGE_STATE__INIT;
    Wp__PagePerson people[4], *list[4];
    home.page_asks++;
    state.address = wp_lend_text(home.address);
    state.is_complete = question->address[0] != '\0';
    state.people = list;
    for (size_t i = 0; state.is_complete && i < 4 && home.people[i]; i++) {
        wp__page_person__init(&people[i]);
        people[i].is_awaited = home.people[i][0] == '?';
        people[i].name = wp_lend_text(home.people[i] + people[i].is_awaited);
        list[state.n_people++] = &people[i];
    }
    state.is_open = !home.is_closed;
    assert_int_equal(wp_pack(&state.base, out), WP_OK);
    return home.page_error;
}

static int link_answer(struct wp_slice packed, struct wp_buffer *out)
{
    const Wp__LinkAsk *question = agent_unpack(&wp__link_ask__descriptor, packed);
    Wp__LinkState state = WP__LINK_STATE__INIT;
    assert_true(question->recalled);
    assert_string_equal(question->page->address, home.address);
    if (home.link_error) {
        return home.link_error;
    }
    home.recalls++;
    state.was_released = home.was_released;
    return home.was_released ? wp_pack(&state.base, out) : RIG_PASS;
}

static void text_keep(const Wp__ActAsk *question)
{
    const Wp__Act *said = agent_unpack(&wp__act__descriptor, wp_binary_slice(question->act->act->body));
    struct wp_buffer packed = WP_BUFFER_INIT;
    if (!question->text) {
        return;
    }
    question->text->page = question->page;
    question->text->id = said->id;
    assert_true(home.count < LINKS_MAX);
    assert_int_equal(wp_pack(&question->text->base, &packed), WP_OK);
    home.links[home.count++] = wp__link_ask__unpack(NULL, packed.size, packed.data);
    wp_buffer_free(&packed);
}

static int answer(struct rig *own, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    if (strcmp(method, "page") == 0) {
        return list_answer(agent_unpack(&wp__page_ask__descriptor, question), out);
    }
    if (strcmp(method, "link") == 0) {
        return link_answer(question, out);
    }
    if (strcmp(method, "act") == 0) {
        text_keep(agent_unpack(&wp__act_ask__descriptor, question));
    }
    return rig_answer(own, method, question, out);
}

static int links_setup(void **state)
{
    setup(state);
    memset(&home, 0, sizeof home);
    home.address = "%cardio";
    home.people[0] = "bob";
    rig_answer = rig->answer;
    rig->answer = answer;
    return 0;
}

static int links_teardown(void **state)
{
    for (unsigned i = 0; i < home.count; i++) {
        wp__link_ask__free_unpacked(home.links[i], NULL);
    }
    return page_teardown(state);
}

TEST_FIXTURE(links_setup, links_teardown);

/* The devices for which a link has key parts. */
static const char *parts_of(unsigned index)
{
    static char text[200];
    assert_true(index < home.count);
    const Wp__Sealed *sealed = home.links[index]->sealed;
    text[0] = '\0';
    for (size_t i = 0, used = 0; sealed && i < sealed->n_held; i++) {
        used +=
            (size_t)snprintf(text + used, sizeof text - used, "%s%s", i ? " " : "", sealed->held[i]->device);
    }
    assert_true(!sealed || sealed->n_parts == 0);
    return text;
}

static void link_release(const Wp__LinkAsk *link, const struct rig_device *writer, struct rig_device *device)
{
    rig_link_queue(device, writer, link, false);
    rig_run(rig);
}

static void release(unsigned index, const struct rig_device *writer, struct rig_device *device)
{
    assert_true(index < home.count);
    link_release(home.links[index], writer, device);
}

static const char *replies(struct rig_device *device, const char *about)
{
    return joined(at(screen(device, about), "replies"), "text");
}

static const char *status_of(struct rig_device *device, const char *text, const char *member)
{
    return text_at(at(found(device, text), "status"), member);
}

static void time_pass(struct rig_device *device, uint64_t span_ms)
{
    rig->now_ms += span_ms;
    wp_core_tick(device->core, rig->now_ms);
    assert_int_equal(wp_core_turn(device->core), WP_OK);
    rig_run(rig);
}

static void all_read(struct rig_device *device, const char *chat)
{
    ask(device, json_pack("{s:s, s:s}", "do", "read", "chat", chat));
}

static void wanted(struct rig_device *device, const char *person)
{
    rig->now_ms++;
    notify(device, "wanted", person, "");
    agent_settle();
}

/* Ann pages Bob by name. Cat covers for him. */
static void bob_page(const char *lane, const char *text)
{
    home.address = "bob";
    rig_write(ann, "bob", lane, text);
    rig->accept = NULL;
    wp_uuid_format(cluster.id, page_id);
}

TEST(a_cover_gets_the_correction_while_its_writer_sleeps)
{
    page("stat", "bed 4");
    type(ann, "bed 4", "I meant 14");
    assert_string_equal(parts_of(0), "bob/phone cat/phone");
    assert_string_equal(text_at(found(ann, "I meant"), "link.state"), "linked");
    rig_down(ann);

    page_release(cat, 1, "overdue");
    release(0, ann, cat);
    release(0, ann, cat);
    assert_string_equal(replies(cat, "bed 4"), "I meant 14");
    const json_t *reply = found(cat, "I meant");
    assert_true(json_is_true(at(reply, "signed")));
    assert_null(at(reply, "caution"));
    assert_null(at(reply, "addressed"));

    /* Its writer passes nothing on, and learns who has read it. */
    all_read(cat, "@ann");
    agent_reconnect(ann);
    notify(ann, "covered", "cat", "");
    assert_null(at(found(ann, "I meant"), "passed_to"));
    assert_string_equal(status_of(ann, "I meant", "note"), "read by cat");
}

TEST(the_addressees_own_reply_is_signed_and_may_overtake_the_page)
{
    bob_page("stat", "bed 4");
    type(bob, "bed 4", "give 2 units");
    assert_int_equal(home.page_asks, 2); /* The first asks for the address. */
    assert_string_equal(parts_of(0), "ann/phone cat/phone");
    release(0, bob, cat);
    page_release(cat, 0, "overdue");
    assert_string_equal(replies(cat, "bed 4"), "give 2 units");
    assert_null(at(found(cat, "2 units"), "unreached"));
    assert_null(at(found(cat, "2 units"), "caution"));
}

TEST(a_link_waits_only_briefly_for_a_covers_keys)
{
    bob_page("stat", "bed 4");
    home.people[1] = "dan";
    cluster.silent = "dan";
    type(ann, "bed 4", "I meant 14");
    assert_int_equal(home.count, 0);
    time_pass(ann, 1500);
    assert_string_equal(parts_of(0), "bob/phone cat/phone");
}

TEST(a_link_names_the_ids_under_which_queued_messages_have_left)
{
    home.address = "bob";
    rig_down(ann);
    rig_write(ann, "bob", "stat", "bed 4");
    type(ann, "bed 4", "I meant 14");
    rig->now_ms += UINT64_C(3600000);
    agent_reconnect(ann);
    agent_settle();
    char id[WP_UUID_TEXT_SIZE];
    assert_int_equal(home.count, 1);
    wp_uuid_format(home.links[0]->page->id.data, id);
    assert_string_equal(text_at(found(bob, "bed 4"), "id"), id);
    wp_uuid_format(home.links[0]->id.data, id);
    assert_string_equal(text_at(found(bob, "I meant"), "id"), id);
    assert_string_equal(replies(bob, "bed 4"), "I meant 14");
}

TEST(a_photo_waits_while_a_stat_is_queued)
{
    static const uint8_t jpeg[] = {0xff, 0xd8, 0xff, 0xc0, 0, 11, 8, 0, 1, 0, 1, 1, 1, 0x11, 0, 0xff, 0xda, 0,
        8, 1, 1, 0, 0, 63, 0, 0, 0xff, 0xd9};
    char photo[100];
    sodium_bin2base64(photo, sizeof photo, jpeg, sizeof jpeg, sodium_base64_VARIANT_ORIGINAL);
    bob_page("stat", "bed 4");
    cluster.silent = "dan";
    rig_write(ann, "dan", "stat", "arrest");
    ask(ann, json_pack("{s:s, s:I, s:s, s:s}", "do", "send", "page", key_of(ann, "bed 4"), "text", "the ECG",
                 "photo", photo));
    time_pass(ann, 4000);
    assert_int_equal(home.count, 0);
    cluster.silent = NULL;
    time_pass(ann, 5000);
    assert_non_null(found(dan, "arrest"));
    page_release(cat, 0, "overdue");
    release(0, ann, cat);
    assert_non_null(at(found(cat, "the ECG"), "photo"));
}

TEST(a_stat_that_is_raised_again_gets_its_senders_texts_again)
{
    bob_page("stat", "bed 4");
    type(ann, "bed 4", "I meant 14");
    type(bob, "bed 4", "give 2 units");
    rig->accept = page_accept;
    rig->epoch = 1;
    rig_down(ann);
    agent_reconnect(ann);
    agent_settle();
    assert_int_equal(home.count, 3);
    assert_memory_not_equal(cluster.id, home.links[0]->page->id.data, WP_UUID_SIZE);
    page_release(cat, 0, "overdue");
    assert_memory_equal(home.links[2]->page->id.data, cluster.id, WP_UUID_SIZE);
    release(2, ann, cat);
    assert_string_equal(replies(cat, "bed 4"), "I meant 14");
}

TEST(a_recall_takes_the_link_back_and_does_not_claim_too_much)
{
    bob_page("stat", "bed 4");
    type(ann, "bed 4", "wrong patient");
    page_release(cat, 0, "overdue");
    release(0, ann, cat);
    all_read(cat, "@ann");
    json_int_t key = key_of(ann, "wrong patient");
    home.was_released = true;
    act(ann, "recall", "wrong patient");
    assert_int_equal(home.recalls, 1);
    const json_t *details = ask(ann, json_pack("{s:s, s:I}", "do", "details", "key", key));
    assert_string_equal(text_at(details, "message.recalled.outcome"), "read");
    assert_true(json_is_true(at(details, "message.recalled.copies")));

    wp_uuid_format(home.links[0]->id.data, page_id);
    notify(cat, "recalled", "ann", "");
    assert_null(found(cat, "wrong patient"));
    assert_string_equal(text_at(screen(cat, "bed 4"), "replies.0.state"), "new");
}

TEST(a_recall_is_unconfirmed_until_the_link_is_taken_back)
{
    bob_page("stat", "bed 4");
    type(ann, "bed 4", "wrong patient");
    home.link_error = RIG_SILENT;
    act(ann, "recall", "wrong patient");
    assert_string_equal(text_at(screen(ann, "bed 4"), "replies.0.recalled.outcome"), "unconfirmed");
    home.link_error = WP_OK;
    time_pass(ann, 5000);
    assert_string_equal(text_at(screen(ann, "bed 4"), "replies.0.recalled.outcome"), "removed");

    /* The notice can overtake the link. */
    page_release(cat, 0, "overdue");
    wp_uuid_format(home.links[0]->id.data, page_id);
    notify(cat, "recalled", "ann", "");
    release(0, ann, cat);
    assert_null(found(cat, "wrong patient"));
}

TEST(a_message_that_never_left_has_no_link_to_recall)
{
    bob_page("stat", "bed 4");
    rig_down(ann);
    type(ann, "bed 4", "wrong patient");
    act(ann, "recall", "wrong patient");
    agent_reconnect(ann);
    assert_int_equal(home.count + home.recalls, 0);
}

TEST(another_device_of_the_writer_takes_the_link_back)
{
    struct rig_device *desk = rig_add(rig, "ann", "desk");
    rig_kill(ann);
    agent_settle();
    bob_page("stat", "bed 4");
    type(ann, "bed 4", "wrong patient");
    assert_int_equal(home.count, 1);
    rig_down(ann);
    act(desk, "recall", "wrong patient");
    assert_int_equal(home.recalls, 1);
}

TEST(a_missing_message_is_shown_until_its_text_comes)
{
    bob_page("urgent", "bed 4");
    forward(bob, "bed 4", "dan");
    rig_down(ann);
    home.is_closed = true;
    unsigned first = home.count;
    ask(bob, json_pack("{s:s, s:I, s:[s], s:s}", "do", "send", "reply_to", key_of(bob, "bed 4"), "people",
                 "ann", "text", "it is bed 14"));
    release(first, bob, dan);
    release(first, bob, dan);
    const json_t *missing = found(dan, "is missing");
    assert_string_equal(text_at(missing, "notice"), "link");
    assert_string_equal(text_at(missing, "from"), "bob");
    assert_string_equal(text_at(missing, "caution.code"), "check");
    assert_int_equal(json_array_size(at(screen(dan, "bed 4"), "replies")), 2);

    act(dan, "take", "bed 4");
    home.people[1] = "dan";
    wanted(bob, "dan");
    assert_string_equal(replies(dan, "bed 4"), "Forwarded to dan. it is bed 14");
    release(first, bob, dan);
    assert_null(found(dan, "is missing"));
}

TEST(the_cluster_cannot_pass_off_another_text_as_a_link)
{
    page("stat", "bed 4");
    Wp__PageAsk about = WP__PAGE_ASK__INIT;
    Wp__LinkAsk link = WP__LINK_ASK__INIT;
    about.sender = wp_lend_text("ann");
    about.address = wp_lend_text(home.address);
    about.id = link.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    link.page = &about;
    link.sealed = cluster.sealed;
    link_release(&link, ann, cat);
    assert_null(found(cat, "bed 4"));
    type(ann, "bed 4", "I meant 14");
    page_release(cat, 1, "overdue");
    assert_string_equal(text_at(found(cat, "bed 4"), "work.alert"), "answer");

    /* Nor can it name another writer. */
    release(0, dan, cat);
    assert_null(found(cat, "I meant"));
    assert_string_equal(joined(at(screen(cat, "bed 4"), "to"), "chat"), "@ann");
}

TEST(a_notice_cannot_turn_a_chat_message_into_a_page_that_it_may_ask_for)
{
    bob_page("routine", "a secret");
    Wp__PageAsk about = WP__PAGE_ASK__INIT;
    Wp__LinkAsk link = WP__LINK_ASK__INIT;
    uint8_t id[WP_UUID_SIZE];
    wp_id_make(bob->core, id);
    about.sender = wp_lend_text("ann");
    about.id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    link.id = wp_lend_bytes(id, sizeof id);
    link.page = &about;
    link_release(&link, ann, bob);
    assert_null(at(found(bob, "a secret"), "work"));
    wanted(bob, "dan");
    wanted(ann, "dan");
    assert_null(found(dan, "a secret"));
}

TEST(wanted_brings_an_unanswered_urgent_page_once)
{
    page("urgent", "bed 4");
    type(ann, "bed 4", "I meant 14");
    home.people[1] = "dan";
    wanted(ann, "dan");
    assert_string_equal(replies(dan, "bed 4"), "I meant 14");
    unsigned publishes = ann->publishes;
    wanted(ann, "dan");
    assert_int_equal(ann->publishes, publishes);

    /* A new phone has none of it. */
    rig_remove(dan);
    dan = rig_add(rig, "dan", "tablet");
    wanted(ann, "dan");
    assert_string_equal(replies(dan, "bed 4"), "I meant 14");
}

TEST(wanted_waits_for_the_prekeys_of_a_phone_that_is_being_enrolled)
{
    page("urgent", "bed 4");
    home.people[1] = "dan";
    size_t size = dan->prekey.size;
    dan->prekey.size = 0;
    wanted(ann, "dan");
    assert_null(found(dan, "bed 4"));
    dan->prekey.size = size;
    rig->now_ms += 1000;
    agent_settle();
    assert_string_equal(text_at(found(dan, "bed 4"), "text"), "bed 4");
    assert_string_equal(text_at(found(dan, "bed 4"), "sealing"), "device");
}

TEST(wanted_gets_no_old_page_and_nothing_of_a_taken_one_for_a_stranger)
{
    page("urgent", "bed 4");
    type(bob, "bed 4", "give 2 units");
    act(bob, "take", "bed 4");
    wanted(ann, "dan");
    wanted(bob, "dan");
    assert_null(found(dan, "bed 4"));
    assert_null(found(dan, "2 units"));

    page("urgent", "bed 5");
    rig->now_ms += WP_SHIFT_MS + 1;
    wanted(ann, "dan");
    assert_null(found(dan, "bed 5"));
}

TEST(wanted_is_served_when_the_forward_that_it_overtook_arrives)
{
    bob_page("stat", "bed 4");
    act(bob, "take", "bed 4");
    rig_down(bob);
    forward(bob, "bed 4", "dan");
    type(ann, "bed 4", "I meant 14");
    wanted(ann, "dan");
    assert_null(found(dan, "I meant"));
    rig_kill(ann);
    home.people[1] = "dan";
    rig->now_ms++;
    agent_reconnect(bob);
    agent_settle();
    assert_string_equal(replies(dan, "bed 4"), "Forwarded to dan. I meant 14");
    assert_null(at(found(ann, "bed 4"), "passed_to"));
}

TEST(wanted_does_not_bring_back_a_page_whose_forward_was_recalled)
{
    bob_page("urgent", "bed 4");
    home.people[1] = "dan";
    forward(bob, "bed 4", "dan");
    wanted(bob, "dan");
    act(bob, "recall", "Forwarded");
    home.people[1] = NULL;
    type(ann, "bed 4", "any news");
    wanted(ann, "dan");
    assert_null(found(dan, "bed 4"));

    home.page_error = WP_E_NOT_FOUND; /* Without a list, a device goes by the recall. */
    wanted(ann, "dan");
    wanted(bob, "dan");
    assert_null(found(dan, "bed 4"));
}

TEST(wanted_is_served_soon_after_the_list_has_caught_up)
{
    page("stat", "bed 4");
    wanted(ann, "dan");
    assert_null(found(dan, "bed 4"));
    home.people[1] = "dan";
    assert_in_range(wp_core_due_ms(ann->core), 1, rig->now_ms + 250);
    time_pass(ann, 250);
    assert_non_null(found(dan, "bed 4"));
}

TEST(wanted_waits_only_briefly_for_a_list)
{
    page("stat", "bed 4");
    home.page_error = WP_E_FULL;
    wanted(ann, "dan");
    assert_null(found(dan, "bed 4"));
    time_pass(ann, 5000);
    assert_non_null(found(dan, "bed 4"));
}

TEST(wanted_serves_an_unlisted_member_but_not_a_removed_one)
{
    home.address = "#" RIG_TEAM;
    rig->outsider = "dan";
    rig->accept = page_accept;
    rig_write(ann, home.address, "urgent", "bed 4");
    rig->accept = NULL;
    wp_uuid_format(cluster.id, page_id);
    wanted(ann, "dan");
    assert_null(found(dan, "bed 4"));

    rig->outsider = NULL;
    wanted(ann, "dan");
    assert_non_null(found(dan, "bed 4"));
}

TEST(a_page_is_resent_to_a_new_member_but_not_to_a_removed_one)
{
    static const char *const lanes[] = {"urgent", "stat"};
    home.address = "#" RIG_TEAM;
    for (size_t i = 0; i < 2; i++) {
        rig->outsider = "dan";
        time_pass(ann, 3600000);
        rig->accept = page_accept;
        rig_write(ann, home.address, lanes[i], lanes[i]);
        rig->accept = NULL;
        wp_uuid_format(cluster.id, page_id);
        rig->now_ms++;
        notify(ann, "resend", "dan", "");
        agent_settle();
        assert_null(found(dan, lanes[i]));

        rig->outsider = NULL;
        rig->now_ms++;
        notify(ann, "resend", "dan", "");
        agent_settle();
        assert_non_null(found(dan, lanes[i]));
        rig->outsider = "dan";
        rig_write(ann, home.address, "routine", "the device learns of the removal");
    }
}

/* Bob forwards Ann's page to Dan, who answers, and then recalls the forward. */
static void wrong_forward(void)
{
    forward(bob, "bed 4", "dan");
    type(dan, "bed 4", "not mine");
    act(bob, "recall", "Forwarded");
}

TEST(a_recalled_forward_removes_its_reader_whatever_they_wrote)
{
    bob_page("urgent", "bed 4");
    wrong_forward();
    type(ann, "bed 4", "pregnant");
    type(bob, "bed 4", "psychiatry");
    assert_non_null(found(bob, "pregnant"));
    assert_null(found(dan, "pregnant"));
    assert_null(found(dan, "psychiatry"));

    forward(bob, "bed 4", "cat");
    assert_non_null(found(cat, "not mine"));
    type(cat, "bed 4", "coming");
    assert_non_null(found(ann, "coming"));
    assert_non_null(found(bob, "coming"));
    assert_null(found(dan, "coming"));

    forward(bob, "bed 4", "dan");
    home.people[1] = "dan";
    time_pass(ann, 20000); /* Her list is fetched again. */
    type(ann, "bed 4", "thanks");
    assert_non_null(found(dan, "thanks"));
}

TEST(a_sender_who_slept_through_a_forward_and_its_recall_leaves_its_reader_out)
{
    bob_page("urgent", "bed 4");
    rig_down(ann);
    unsigned note = ann->box_size;
    wrong_forward();
    ann->box[note].done = true; /* The recall has taken its place. */
    agent_reconnect(ann);
    assert_non_null(found(ann, "not mine"));
    type(ann, "bed 4", "pregnant");
    assert_non_null(found(bob, "pregnant"));
    assert_null(found(dan, "pregnant"));
}

TEST(a_cover_goes_by_the_list_about_the_writer_of_a_link)
{
    bob_page("stat", "bed 4");
    forward(bob, "bed 4", "dan");
    unsigned link = home.count;
    type(dan, "bed 4", "not mine");
    act(bob, "recall", "Forwarded");
    page_release(cat, 0, "overdue");
    release(link, dan, cat);
    assert_non_null(found(cat, "not mine"));
    time_pass(cat, 6000);
    screen(cat, "bed 4");
    rig_run(rig);
    type(cat, "bed 4", "coming");
    assert_non_null(found(bob, "coming"));
    assert_null(found(dan, "coming"));
}

TEST(recalling_a_page_recalls_what_its_sender_had_written_on_it)
{
    bob_page("urgent", "bed 4");
    type(ann, "bed 4", "give insulin");
    type(bob, "bed 4", "how much");
    json_int_t key = key_of(ann, "bed 4");
    act(ann, "recall", "bed 4");
    assert_null(found(ann, "insulin"));
    assert_null(found(bob, "insulin"));
    assert_non_null(found(bob, "how much"));
    assert_int_equal(home.recalls, 1);

    ask(ann, json_pack("{s:s, s:I, s:s}", "do", "send", "page", key, "text", "wrong patient"));
    ask(ann, json_pack("{s:s, s:I}", "do", "recall", "key", key));
    assert_non_null(found(bob, "wrong patient"));
}

TEST(a_recall_reaches_a_forwards_reader_without_the_forwarder)
{
    bob_page("urgent", "give insulin");
    forward(bob, "insulin", "dan");
    assert_non_null(found(dan, "insulin"));
    rig_down(bob);
    act(ann, "recall", "insulin");
    assert_null(found(dan, "insulin"));
}

#define SHOWS(device, words) assert_string_equal(text_at(found(device, "bed 4"), "status.text"), words)
#define WORK(device, member) text_at(found(device, "bed 4"), "work." member)

TEST(a_role_without_a_number_offers_its_holders)
{
    Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
    entry.id = wp_lend_text("bob");
    entry.phone = wp_lend_text("4501");
    page("urgent", "bed 4");
    notify(ann, "unopened", "cardio", "");
    assert_string_equal(WORK(ann, "call.chat"), "@bob");
    wp_name_learn(ann->core, &entry);
    assert_string_equal(WORK(ann, "call.phone"), "4501");
}

/* A minute later, Ann gets a notice that carries its time. */
static void notify_later(const char *state, const char *person)
{
    char topic[100], time[24];
    rig->now_ms += 60000;
    (void)snprintf(topic, sizeof topic, "wp/v1/notices/%s/%s", state, person);
    (void)snprintf(time, sizeof time, "%llu", (unsigned long long)rig->now_ms);
    page_publish(
        ann, topic, (const char *[]){"wp-id", page_id, "wp-time", time, NULL}, wp_text_slice(""), "");
}

TEST(a_page_waits_for_a_holder_who_has_taken_the_role_back)
{
    page("urgent", "bed 4");
    notify_later("routed", "cat");
    SHOWS(ann, "Waiting for cat");
    notify_later("routed", "bob");
    SHOWS(ann, "Waiting for bob");
}

TEST(a_stat_that_has_had_two_holders_waits_for_the_present_one)
{
    page("stat", "bed 4");
    notify_later("routed", "bob");
    SHOWS(ann, "Waiting for bob");
    notify_later("routed", "cat");
    SHOWS(ann, "Waiting for cat");
}

TEST(everybody_sees_the_list_and_who_gets_a_reply)
{
    bob_page("stat", "bed 4");
    home.people[1] = "?dan";
    assert_true(json_is_false(at(screen(bob, "bed 4"), "list.current")));
    rig_run(rig);
    const json_t *shown = screen(bob, "bed 4");
    assert_true(json_is_true(at(shown, "list.current")));
    assert_string_equal(joined(at(shown, "list.people"), "person"), "bob dan");
    assert_string_equal(joined(at(shown, "to"), "chat"), "@ann");
    assert_string_equal(joined(at(shown, "also"), "chat"), "@dan");
    shown = ask(bob, json_pack("{s:s, s:I}", "do", "details", "key", key_of(bob, "bed 4")));
    assert_string_equal(text_at(shown, "reasons.0"), "Who has this page: you.");
    assert_string_equal(text_at(shown, "reasons.1"), "Still to open or take this page: dan.");
    assert_int_equal(home.page_asks, 2);
}

TEST(somebody_who_has_said_cant_is_not_awaited)
{
    bob_page("urgent", "bed 4");
    home.people[0] = "?bob";
    act(bob, "cant", "bed 4");
    screen(ann, "bed 4");
    rig_run(rig);
    const json_t *shown = ask(ann, json_pack("{s:s, s:I}", "do", "details", "key", key_of(ann, "bed 4")));
    assert_string_equal(joined(at(shown, "reasons"), ""), "Who has this page: bob.");
}
