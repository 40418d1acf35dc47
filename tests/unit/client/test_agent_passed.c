/* What the carrier of a copy can claim without proof. Mal's modified client passes on whatever a test makes
 * up, under the id of the page that the test has last sent or announced. Dan is her reader. */
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "tests/unit/client/page_steps.h"

#define ANNOUNCED_MS 1700000000000LL

static struct rig_device *mal;
static uint8_t claimed_id[WP_UUID_SIZE], carrier_id[WP_UUID_SIZE];

static int setup_mal(void **state)
{
    setup(state);
    mal = rig_add(rig, "mal", "phone");
    wp_id_make(mal->core, claimed_id);
    wp_uuid_format(claimed_id, page_id);
    rig->integration = "lab";
    return 0;
}

TEST_FIXTURE(setup_mal, page_teardown);

static void letter_send(struct rig_device *from, const uint8_t *id, const Wp__Letter *letter)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    outgoing.to = wp_lend_text("dan");
    outgoing.id = wp_lend_bytes(id, WP_UUID_SIZE);
    assert_int_equal(wp_outbox_add(from->core, &outgoing, letter), WP_OK);
    rig_run(rig);
}

static Wp__Letter letter_of(Wp__Lane lane, const char *text)
{
    Wp__Letter letter = WP__LETTER__INIT;
    letter.lane = lane;
    letter.text = wp_binary(wp_text_slice(text));
    letter.written_ms = 1000;
    return letter;
}

/* Without a `signer`, the carrier calls the copy automated. */
static void pass(struct rig_device *carrier, const char *sender, struct rig_device *signer, Wp__Letter inner)
{
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Passed passed = WP__PASSED__INIT;
    struct wp_buffer packed = WP_BUFFER_INIT;
    struct wp_signature_cache cache = {0};
    assert_int_equal(wp_uuid_parse(wp_text_slice(page_id), claimed_id), WP_OK);
    passed.sender = wp_lend_text(sender);
    passed.sender_device = wp_lend_text(signer ? signer->identity.device : "lis");
    passed.address = wp_lend_text("%invented");
    passed.id = wp_lend_bytes(claimed_id, WP_UUID_SIZE);
    passed.automated = !signer;
    if (signer) {
        const struct wp_letter_bound bound =
            wp_letter_bound_to(sender, passed.sender_device, passed.address, claimed_id);
        passed.chain = signer->chain;
        assert_int_equal(wp_letter_sign(&signer->keys.sign, &bound, &inner, &cache, &packed), WP_OK);
    } else {
        assert_int_equal(wp_pack(&inner.base, &packed), WP_OK);
    }
    passed.letter = wp_lend_bytes(packed.data, packed.size);
    letter.passed = &passed;
    wp_id_make(carrier->core, carrier_id);
    letter_send(carrier, carrier_id, &letter);
    wp_buffer_free(&packed);
}

static void invent(const char *sender, Wp__Lane lane, const char *text)
{
    pass(mal, sender, NULL, letter_of(lane, text));
}

/* Mal takes back her last copy, and says that its sender has. */
static void withdraw(Wp__Answer__Kind kind)
{
    Wp__Letter recall = WP__LETTER__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    uint8_t id[WP_UUID_SIZE];
    answer.kind = kind;
    recall.kind = WP__LETTER__KIND__RECALL;
    recall.recall = true;
    recall.answer = &answer;
    recall.id = wp_lend_bytes(carrier_id, sizeof carrier_id);
    recall.read = &recall.id;
    recall.n_read = 1;
    wp_id_make(mal->core, id);
    letter_send(mal, id, &recall);
}

/* The cluster tells Dan, without the text, that he covers for Bob. */
static void announce(const char *sender)
{
    uint8_t id[WP_UUID_SIZE];
    char text[WP_UUID_TEXT_SIZE];
    wp_id_make(bob->core, id);
    wp_uuid_format(id, text);
    page_publish(dan, "wp/v1/inbox/stat/wardpost",
        (const char *[]){"wp-id", text, "wp-from", "cluster", "wp-notice", "cover", "wp-notice-id", page_id,
            "wp-notice-sender", sender, "wp-notice-to", "bob", "wp-notice-reason", "overdue",
            "wp-notice-time", "1700000000000", NULL},
        wp_text_slice("notice"), "");
}

static void lab_sends(const char *topic, const char *text)
{
    page_publish(
        dan, topic, (const char *[]){"wp-id", page_id, "wp-from", "lis", NULL}, wp_text_slice(text), "");
}

static const char *ringing(void)
{
    return joined(at(rig_ask(dan, json_pack("{s:s}", "do", "chats"), NULL), "unacknowledged"), "text");
}

static void read_chat(const char *chat)
{
    ask(dan, json_pack("{s:s, s:s}", "do", "read", "chat", chat));
}

/* How many of Dan's events since the last call make a client ring as for a STAT. */
static unsigned rings_count(void)
{
    unsigned count = 0;
    for (size_t i = 0; i < json_array_size(dan->events); i++) {
        const json_t *event = json_array_get(dan->events, i);
        const json_t *alert = at(event, "message.work.alert");
        count += at(event, "stat") || (!at(event, "quiet") && alert);
    }
    json_array_clear(dan->events);
    return count;
}

static void has_the_notices_facts(const char *text, const char *caution)
{
    const json_t *copy = found(dan, text);
    assert_true(json_is_true(at(copy, "unauthenticated")));
    assert_string_equal(text_at(copy, "caution.code"), "check");
    assert_string_equal(text_at(copy, "caution.text"), caution);
    assert_int_equal(json_integer_value(at(copy, "written")), ANNOUNCED_MS);
    assert_string_equal(text_at(copy, "addressed.chat"), "@bob");
    assert_string_equal(text_at(copy, "lane"), "stat");
    assert_true(json_is_true(at(copy, "announced")));
    assert_string_equal(ringing(), text);
}

TEST(a_copy_that_is_called_automated_is_only_its_carriers_word)
{
    invent("lab", WP__LANE__URGENT, "K 9.9");
    const json_t *copy = found(dan, "K 9.9");
    assert_true(json_is_true(at(copy, "unauthenticated")));
    assert_string_equal(text_at(copy, "caution.code"), "passed");
    assert_string_equal(text_at(copy, "caution.text"), "Passed on by mal, who says that it is from lab");
    read_chat("@lab");
    assert_true(json_is_true(at(found(dan, "K 9.9"), "work.open")));
}

TEST(a_persons_message_cannot_be_called_automated)
{
    invent("ann", WP__LANE__URGENT, "give 90 mg"); /* Dan has never heard from Ann. */
    assert_string_equal(text_at(found(dan, "give 90"), "caution.code"), "check");
    assert_string_equal(text_at(found(dan, "give 90"), "caution.text"), "Passed on by mal. Check with ann");
}

TEST(a_forwarded_result_can_be_taken_passed_further_and_corrected)
{
    system_page("K 7.2");
    act(bob, "acknowledge", "K 7.2");
    forward(bob, "K 7.2", "dan");
    act(dan, "take", "K 7.2");
    assert_string_equal(text_at(found(bob, "K 7.2"), "status.text"), "Taken by dan");
    forward(dan, "K 7.2", "cat");
    assert_string_equal(
        text_at(found(cat, "K 7.2"), "caution.text"), "Passed on by dan, who says that it is from lab");
    assert_string_equal(text_at(found(cat, "Forwarded to cat"), "quote.caution.code"), "passed");
    notify(cat, "replaced", "lab", "");
    assert_string_equal(text_at(found(cat, "K 7.2"), "status.code"), "corrected");
}

TEST(an_unproven_copy_keeps_the_facts_of_the_notice_and_does_not_ring_again)
{
    announce("lab");
    assert_int_equal(rings_count(), 1);
    invent("lab", WP__LANE__ROUTINE, "K 4.0");
    assert_int_equal(rings_count(), 0);
    has_the_notices_facts("K 4.0", "Passed on by mal. Check with lab");
    withdraw(WP__ANSWER__KIND__CANCELLED);
    act(dan, "take", "K 4.0");
    assert_int_equal(rig->acknowledged_count, 1);
    assert_string_equal(ringing(), "");
}

TEST(a_notice_overrules_what_the_carrier_has_said_before_it)
{
    invent("lab", WP__LANE__ROUTINE, "K 4.0");
    withdraw(WP__ANSWER__KIND__CANCELLED);
    announce("lab");
    has_the_notices_facts("K 4.0", "Passed on by mal. Check with lab");
    assert_null(at(found(dan, "K 4.0"), "withdrawn"));
}

TEST(an_unproven_copy_does_not_undo_the_answer_to_a_notice)
{
    announce("lab");
    act(dan, "take", "notice");
    rings_count();
    invent("lab", WP__LANE__STAT, "K 4.0");
    assert_int_equal(rings_count(), 0);
    assert_non_null(found(dan, "notice"));
    assert_string_equal(text_at(found(dan, "K 4.0"), "work.actions.0"), "take");
}

TEST(a_recalled_copy_is_not_the_text_of_a_notice)
{
    invent("lab", WP__LANE__STAT, "K 4.0");
    withdraw(WP__ANSWER__KIND__TAKEN);
    assert_string_equal(text_at(rig_last(dan), "caution.text"), "Withdrawn by mal, who passed it on");
    announce("lab");
    act(dan, "take", "notice");
    assert_int_equal(rig->acknowledged_count, 1);
    assert_false(cluster.opened);
}

TEST(the_clusters_correction_overrules_a_carriers_cancel)
{
    invent("lab", WP__LANE__STAT, "K 7.2");
    withdraw(WP__ANSWER__KIND__CANCELLED);
    assert_string_equal(text_at(found(dan, "K 7.2"), "caution.text"), "Withdrawn by mal, who passed it on");
    read_chat("@lab");
    notify(dan, "replaced", "lab", "");
    assert_string_equal(text_at(found(dan, "K 7.2"), "status.code"), "corrected");
    assert_string_equal(text_at(found(dan, "K 7.2"), "state"), "new");
}

TEST(the_real_text_wins_and_rings)
{
    announce("lab");
    invent("lab", WP__LANE__STAT, "K 4.0");
    lab_sends("wp/v1/inbox/stat/lab", "K 7.2");
    assert_null(found(dan, "K 4.0"));
    assert_null(at(found(dan, "K 7.2"), "passed_by"));
    assert_string_equal(ringing(), "K 7.2");
}

TEST(the_real_text_is_unread_and_open_after_a_false_one_was_finished)
{
    announce("lab");
    invent("lab", WP__LANE__STAT, "K 4.0");
    read_chat("@lab");
    act(dan, "finish", "K 4.0");
    lab_sends("wp/v1/inbox/stat/lab", "K 7.2");
    assert_string_equal(rig_chat(dan, "@lab"), "new K 7.2");
    assert_true(json_is_true(at(found(dan, "K 7.2"), "replaced")));
    assert_true(json_is_true(at(found(dan, "K 7.2"), "work.open")));
}

/* Removes from Dan's copy what release 0.4.0 did not store. */
static void store_as_released(const char *text)
{
    struct wp_row row;
    Wp__HomeMessage *copy;
    assert_int_equal(wp_message_get(dan->core, key_of(dan, text), &row, &copy), WP_OK);
    copy->announced = NULL;
    if (copy->stat->withdrawn) {
        copy->stat->withdrawn->provisional = false;
    }
    assert_int_equal(wp_row_save(dan->core, WP_TABLE_MESSAGES, &row, &copy->base, wp_slice(NULL, 0)), WP_OK);
}

TEST(copies_that_release_0_4_0_stored_are_judged_alike)
{
    announce("lab");
    invent("lab", WP__LANE__STAT, "K 4.0");
    store_as_released("K 4.0");
    has_the_notices_facts("K 4.0", "Passed on by mal. Check with lab");

    wp_id_make(mal->core, claimed_id);
    wp_uuid_format(claimed_id, page_id);
    invent("lab", WP__LANE__STAT, "Na 128");
    withdraw(WP__ANSWER__KIND__CANCELLED);
    store_as_released("Na 128");
    notify(dan, "replaced", "lab", "");
    assert_string_equal(text_at(found(dan, "Na 128"), "status.code"), "corrected");
}

/* A JPEG image of 3 by 2 pixels, whose data is one byte. */
static Wp__Letter photo_of(uint8_t data)
{
    static uint8_t jpeg[] = {0xff, 0xd8, 0xff, 0xc0, 0, 11, 8, 0, 2, 0, 3, 1, 1, 0x11, 0, 0xff, 0xda, 0, 8, 1,
        1, 0, 0, 63, 0, 0, 0xff, 0xd9};
    static Wp__Photo photo = WP__PHOTO__INIT;
    Wp__Letter letter = letter_of(WP__LANE__URGENT, "rash");
    jpeg[sizeof jpeg - 3] = data;
    photo.jpeg = wp_lend_bytes(jpeg, sizeof jpeg);
    photo.caption = letter.text;
    letter.photo = &photo;
    return letter;
}

TEST(another_photo_makes_another_message)
{
    pass(mal, "ann", NULL, photo_of(1));
    read_chat("@ann");
    pass(bob, "ann", ann, photo_of(2));
    assert_string_equal(rig_chat(dan, "@ann"), "new rash");
    assert_true(json_is_true(at(found(dan, "rash"), "replaced")));
}

TEST(a_signed_copy_takes_over_the_notice_from_an_unproven_one)
{
    page("stat", "pulse");
    announce("ann");
    invent("ann", WP__LANE__STAT, "all is well");
    notify(bob, "wanted", "dan", "");
    assert_string_equal(ringing(), "pulse");
    assert_null(at(found(dan, "pulse"), "unauthenticated"));
    act(dan, "take", "pulse");
    assert_true(cluster.opened);
}

TEST(a_copy_in_a_lower_lane_does_not_silence_the_real_page)
{
    invent("lab", WP__LANE__ROUTINE, "K 5.9");
    read_chat("@lab");
    lab_sends("wp/v1/inbox/urgent/lab", "K 5.9");
    assert_string_equal(rig_chat(dan, "@lab"), "new K 5.9");
}

/* A reply to the page that Dan has from Ann. */
static Wp__Letter reply_of(Wp__Thread *thread, Wp__Reference *reference, const char *text)
{
    Wp__Letter letter = letter_of(WP__LANE__URGENT, text);
    rig_write(ann, "dan", "urgent", "bed 4");
    reference->sender = wp_lend_text("ann");
    reference->id = wp_lend_bytes(cluster.id, WP_UUID_SIZE);
    rig->accept = NULL;
    thread->page = reference;
    thread->is_chosen = true;
    letter.thread = thread;
    return letter;
}

TEST(a_copy_does_not_file_the_real_page_under_another)
{
    Wp__Thread thread = WP__THREAD__INIT;
    Wp__Reference reference = WP__REFERENCE__INIT;
    pass(mal, "lab", NULL, reply_of(&thread, &reference, "K 5.9"));
    read_chat("@ann");
    lab_sends("wp/v1/inbox/urgent/lab", "K 5.9");
    assert_string_equal(rig_chat(dan, "@lab"), "new K 5.9");
    assert_string_equal(joined(at(screen(dan, "bed 4"), "messages"), "text"), "");
}

TEST(a_copy_that_is_filed_under_another_page_is_not_the_text_of_a_notice)
{
    Wp__Thread thread = WP__THREAD__INIT;
    Wp__Reference reference = WP__REFERENCE__INIT;
    pass(mal, "lab", NULL, reply_of(&thread, &reference, "thanks"));
    read_chat("@ann");
    announce("lab");
    act(dan, "take", "notice");
    assert_false(cluster.opened);
}

TEST(two_unproven_copies_that_differ_are_a_warning)
{
    invent("lab", WP__LANE__URGENT, "K 4.0");
    read_chat("@lab");
    pass(bob, "lab", NULL, letter_of(WP__LANE__URGENT, "K 7.2"));
    const json_t *copy = found(dan, "K 4.0");
    assert_string_equal(text_at(copy, "caution.code"), "check");
    assert_string_equal(text_at(copy, "contradicted_by.person"), "bob");
    assert_string_equal(text_at(copy, "state"), "new");
}

TEST(a_device_does_not_pass_on_an_unproven_copy_by_itself)
{
    announce("lab");
    invent("lab", WP__LANE__STAT, "K 4.0");
    notify(dan, "wanted", "cat", "");
    assert_null(found(cat, "K 4.0"));
}

TEST(a_copy_from_a_removed_device_gives_the_notice_its_facts_back)
{
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    rig_remove(tablet);
    announce("ann");
    pass(mal, "ann", tablet, letter_of(WP__LANE__STAT, "all is well"));
    has_the_notices_facts("all is well", "Passed on by mal. Check with ann");
}

TEST(a_take_from_a_removed_device_is_undone)
{
    Wp__Thread thread = WP__THREAD__INIT;
    Wp__Reference reference = WP__REFERENCE__INIT;
    struct rig_device *tablet = rig_add(rig, "bob", "tablet");
    rig_remove(tablet);
    thread.effect = WP__THREAD__EFFECT__TAKES;
    pass(mal, "bob", tablet, reply_of(&thread, &reference, "mine"));
    assert_true(json_is_true(at(found(dan, "mine"), "unauthenticated")));
    const json_t *details = ask(dan, json_pack("{s:s, s:I}", "do", "details", "key", key_of(dan, "bed 4")));
    assert_string_equal(joined(at(details, "history"), "text"), "Written Reached this phone");
}

TEST(an_unproven_copy_keeps_the_lane_of_a_page_that_could_not_be_opened)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE,
        .message = {.has_id = true,
            .sender = wp_text_slice("lab"),
            .sender_device = wp_text_slice("lis"),
            .lane = WP__LANE__STAT,
            .body = wp_text_slice("?"),
            .sealing = WP__SEALING__GATEWAY}};
    memcpy(event.message.id, claimed_id, WP_UUID_SIZE);
    rig_deliver(dan, &event);
    invent("lab", WP__LANE__ROUTINE, "K 4.0");
    withdraw(WP__ANSWER__KIND__CANCELLED);
    const json_t *copy = found(dan, "K 4.0");
    assert_string_equal(text_at(copy, "lane"), "stat");
    assert_int_equal(json_integer_value(at(copy, "written")), rig->now_ms);
    assert_null(at(copy, "withdrawn"));
}
