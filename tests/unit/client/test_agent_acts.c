/* A device against a home that the test plays: one that lies, repeats itself, is silent or has forgotten the
 * page. The stories cover an honest home. */
#include <time.h>

#include "base/error.h"
#include "proto/page/codec.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"
#include "tests/unit/client/rig_home.h"

#define SHOWS(device, about, words) assert_string_equal(text_at(found(device, about), "status.text"), words)
#define REFUSES(device, ...) assert_int_equal(refusal(device, json_pack(__VA_ARGS__)), WP_E_INVALID)

static struct {
    int (*others)(struct rig *rig, const char *method, struct wp_slice question, struct wp_buffer *out);
    int error;             /* The answer to every act. */
    unsigned asked;        /* How many acts have come. */
    Wp__ActAsk *last;      /* The last one. */
    const char *reader;    /* If set, the page's list has Bob and this person. */
    const char *recipient; /* If set, every act is applied, and its text is for this person. */
} home;

static int list_answer(struct wp_buffer *out)
{
    Wp__PageState state = WP__PAGE_STATE__INIT;
    Wp__PagePerson addressee = WP__PAGE_PERSON__INIT, reader = WP__PAGE_PERSON__INIT;
    Wp__PagePerson *people[] = {&addressee, &reader};
    addressee.name = state.address = wp_lend_text("bob");
    reader.name = wp_lend_text(home.reader);
    state.is_complete = state.is_open = true;
    state.people = people;
    state.n_people = 2;
    return wp_pack(&state.base, out);
}

static int act_apply(struct wp_buffer *out)
{
    Wp__ActReply reply = WP__ACT_REPLY__INIT;
    char *recipient = wp_lend_text(home.recipient);
    reply.recipients = &recipient;
    reply.n_recipients = 1;
    return wp_pack(&reply.base, out);
}

static int home_answer(struct rig *asked, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    if (strcmp(method, "page") == 0 && home.reader) {
        return list_answer(out);
    }
    if (strcmp(method, "act") != 0) {
        return home.others(asked, method, question, out);
    }
    wp__act_ask__free_unpacked(home.last, NULL);
    home.last = wp__act_ask__unpack(NULL, question.size, question.data);
    assert_non_null(home.last);
    home.asked++;
    if (home.recipient) {
        return act_apply(out);
    }
    return home.error;
}

static int set_up(void **state)
{
    homeless_setup(state);
    memset(&home, 0, sizeof home);
    home.others = rig->answer;
    rig->answer = home_answer;
    return 0;
}

static int teardown(void **state)
{
    wp__act_ask__free_unpacked(home.last, NULL);
    return page_teardown(state);
}

static void bytes_publish(struct rig_device *device, struct wp_slice body)
{
    rig_status_queue(device, body);
    rig_run(rig);
}

/* Says that Bob's part of Ann's last page is in this state. `proof` may be NULL. */
static void status_publish(
    struct rig_device *device, uint32_t number, enum wp_part_state state, Wp__SignedAct *proof)
{
    struct wp_page_part parts[] = {{.name = "ann", .side = WP_SIDE_ASKER, .state = WP_PART_TAKEN},
        {.name = "bob",
            .side = WP_SIDE_ANSWERER,
            .state = state,
            .time_ms = rig->now_ms,
            .has_taken = state == WP_PART_TAKEN}};
    const struct wp_page_status status = {.sender = "ann",
        .address = "bob",
        .number = number,
        .lane = WP__LANE__URGENT,
        .was_taken = state == WP_PART_TAKEN,
        .is_touched = true,
        .parts = parts,
        .part_count = 2};
    struct wp_page_status_message encoded;
    struct wp_buffer packed = WP_BUFFER_INIT;
    wp_page_status_encode(&status, cluster.id, &encoded);
    encoded.message.epoch = device->core->epoch;
    encoded.message.acts = &proof;
    encoded.message.n_acts = proof != NULL;
    assert_int_equal(wp_pack(&encoded.message.base, &packed), WP_OK);
    bytes_publish(device, wp_slice(packed.data, packed.size));
    wp_buffer_free(&packed);
}

static void page_send(const char *text)
{
    rig->accept = page_accept;
    rig_write(ann, "bob", "urgent", text);
    rig->accept = NULL;
    status_publish(ann, 1, WP_PART_ASKED, NULL);
    status_publish(bob, 1, WP_PART_ASKED, NULL);
}

static void text_request(struct rig_device *device, const char *person)
{
    rig->now_ms++;
    wp_uuid_format(cluster.id, page_id);
    notify(device, "wanted", person, "");
    agent_settle();
}

static const char *caution_later(const char *about)
{
    rig->now_ms += 20000;
    const json_t *caution = at(found(ann, about), "caution.text");
    if (!caution) {
        return "none";
    }
    return json_string_value(caution);
}

TEST_FIXTURE(set_up, teardown);

TEST(a_take_needs_the_takers_signature)
{
    page_send("bed 4 is short of breath");
    status_publish(ann, 2, WP_PART_TAKEN, NULL);
    SHOWS(ann, "bed 4", "Taken by bob");
    assert_string_equal(caution_later("bed 4"), "Check with bob");
    act(bob, "take", "bed 4");
    status_publish(ann, 2, WP_PART_TAKEN, home.last->act);
    assert_string_equal(caution_later("bed 4"), "none");
}

TEST(the_take_of_another_page_proves_nothing)
{
    page_send("bed 4 is short of breath");
    act(bob, "take", "bed 4");
    page_send("bed 7 has fallen");
    status_publish(ann, 2, WP_PART_TAKEN, home.last->act);
    assert_string_equal(caution_later("bed 7"), "Check with bob");
}

TEST(a_changed_signature_proves_nothing)
{
    page_send("bed 4 is short of breath");
    act(bob, "take", "bed 4");
    home.last->act->act->signature.data[0] ^= 1;
    status_publish(ann, 2, WP_PART_TAKEN, home.last->act);
    assert_string_equal(caution_later("bed 4"), "Check with bob");
}

TEST(an_older_or_malformed_status_changes_nothing)
{
    page_send("bed 4 is short of breath");
    status_publish(ann, 3, WP_PART_TAKEN, NULL);
    status_publish(ann, 2, WP_PART_ASKED, NULL);
    status_publish(ann, 4, (enum wp_part_state)99, NULL);
    bytes_publish(ann, wp_text_slice("\xff\xff\xff"));
    SHOWS(ann, "bed 4", "Taken by bob");
    assert_int_equal(json_array_size(at(screen(ann, "bed 4"), "replies")), 0);
}

TEST(an_unanswered_act_is_repeated_unchanged_after_a_restart)
{
    uint8_t first[200];
    page_send("bed 4 is short of breath");
    home.error = RIG_SILENT;
    act(bob, "take", "bed 4");
    SHOWS(bob, "bed 4", "Sending");
    const ProtobufCBinaryData body = home.last->act->act->body;
    const unsigned asked = home.asked;
    assert_true(body.len <= sizeof first);
    memcpy(first, body.data, body.len);
    rig_kill(bob);
    rig_run(rig);
    assert_int_equal(home.asked, asked + 1);
    assert_int_equal(home.last->act->act->body.len, body.len);
    assert_memory_equal(home.last->act->act->body.data, first, body.len);
}

TEST(queued_acts_are_refused_aloud_if_the_home_has_forgotten_the_page)
{
    page_send("bed 4 is short of breath");
    rig_down(bob);
    act(bob, "take", "bed 4");
    type(bob, "bed 4", "give furosemide");
    home.error = WP_E_NOT_FOUND;
    rig->now_ms += 3600000;
    agent_reconnect(bob);
    assert_non_null(at(found(bob, "bed 4"), "work.refused"));
    assert_null(found(ann, "furosemide"));
    assert_true(json_is_true(at(found(bob, "furosemide"), "can_continue")));
    act(bob, "continue", "furosemide");
    assert_non_null(strstr(text_at(found(ann, "furosemide"), "text"), "About the page from ann"));
}

TEST(a_text_follows_once_if_its_recipients_keys_came_too_late)
{
    home.reader = home.recipient = "dan";
    page_send("bed 4 is short of breath");
    cluster.silent = "dan";
    type(ann, "bed 4", "I meant 14");
    rig->now_ms += 1500;
    wp_core_tick(ann->core, rig->now_ms);
    assert_int_equal(wp_core_turn(ann->core), WP_OK);
    rig_run(rig);
    assert_non_null(home.last);
    const Wp__Sealed *sealed = home.last->text->sealed;
    for (size_t i = 0; i < sealed->n_held; i++) {
        assert_string_not_equal(sealed->held[i]->device, "dan/phone");
    }

    cluster.silent = NULL;
    text_request(ann, "dan");
    assert_non_null(found(dan, "I meant 14"));
    text_request(ann, "dan");
    assert_int_equal(json_array_size(at(found(ann, "I meant 14"), "passed_to")), 1);
}

TEST(a_text_follows_if_the_home_has_erased_it_before_releasing_a_key_part)
{
    home.reader = "dan";
    home.recipient = "bob";
    page_send("bed 4 is short of breath");
    type(ann, "bed 4", "I meant 14");
    text_request(ann, "dan");
    assert_non_null(found(dan, "I meant 14"));
}

TEST(a_text_does_not_follow_to_a_recipient_with_a_key_part_or_to_a_stranger)
{
    home.reader = home.recipient = "dan";
    page_send("bed 4 is short of breath");
    type(ann, "bed 4", "I meant 14");
    text_request(ann, "dan");
    text_request(ann, "cat");
    assert_null(at(found(ann, "I meant 14"), "passed_to"));
}

TEST(an_unknown_manner_or_purpose_is_refused)
{
    page_send("bed 4 is short of breath");
    const json_int_t anns = key_of(ann, "bed 4"), bobs = key_of(bob, "bed 4");
    const char *text = "{s:s, s:I, s:s, s:s, s:s*}", *pass = "{s:s, s:I, s:s, s:s}";
    REFUSES(ann, text, "do", "send", "page", anns, "text", "x", "manner", "loud", "lane", NULL);
    REFUSES(ann, text, "do", "send", "page", anns, "text", "x", "manner", "quiet", "lane", "urgent");
    REFUSES(ann, text, "do", "send", "page", anns, "text", "", "manner", "quiet", "lane", NULL);
    REFUSES(ann, pass, "do", "forward", "key", anns, "to", "dan", "as", "boss");
    REFUSES(ann, pass, "do", "forward", "key", anns, "to", "dan", "as", "for_asker");
    REFUSES(bob, pass, "do", "forward", "key", bobs, "to", "dan", "as", "add");
    REFUSES(bob, "{s:s, s:I}", "do", "thank", "key", bobs);
    rig_run(rig);
    assert_int_equal(home.asked, 0);
}
