/* The cluster chooses the sender, id and body of a delivery. Only what a sender's session opened counts as
 * that sender's message. */
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_json.h"

/* Bob knows Ann's keys. Her message "real" is accepted but withheld from him. */
struct story {
    struct rig *rig;
    struct rig_device *ann, *bob;
    size_t place;                         /* Of "real" in Bob's mailbox. */
    struct wp_connection_message altered; /* A copy of its delivery, for the test to change and inject. */
};

static void say(struct story *story, const char *text)
{
    story->rig->now_ms += 1000;
    rig_send(story->ann, "bob", text);
    rig_run(story->rig);
}

static int story_begin(void **state)
{
    static struct story story;
    story = (struct story){.rig = rig_create()};
    story.ann = rig_add(story.rig, "ann", "phone");
    story.bob = rig_add(story.rig, "bob", "phone");
    say(&story, "hello");
    rig_down(story.bob);
    story.place = story.bob->box_size;
    say(&story, "real");
    struct rig_delivery *delivery = &story.bob->box[story.place];
    delivery->done = true;
    story.altered = delivery->event->event.message;
    story.altered.body.data = delivery->event->bytes;
    rig_up(story.bob);
    rig_run(story.rig);
    *state = &story;
    return 0;
}

static int story_end(void **state)
{
    struct story *story = *state;
    rig_destroy(story->rig);
    return 0;
}

TEST_FIXTURE(story_begin, story_end);

static void inject(struct story *story)
{
    struct wp_connection_event event = {.kind = WP_CONNECTION_MESSAGE, .message = story->altered};
    wp_core_event(story->bob->core, &event, story->rig->now_ms);
    assert_int_equal(wp_core_turn(story->bob->core), WP_OK);
}

static void inject_plain(struct story *story, const char *text)
{
    story->altered.sealing = WP__SEALING__PLAIN;
    story->altered.body = wp_text_slice(text);
    inject(story);
}

/* Anybody can make an anonymous box from Bob's certificate. */
static void inject_anonymous(struct story *story, const Wp__Letter *letter)
{
    char sender[WP_NAME_SIZE_MAX + 1] = "";
    memcpy(sender, story->altered.sender.data, story->altered.sender.size);
    struct wp_letter_bound bound = {.sender = sender, .sender_device = "phone", .recipient = "bob"};
    struct wp_buffer body = WP_BUFFER_INIT;
    struct wp_buffer data = WP_BUFFER_INIT;
    struct wp_buffer box = WP_BUFFER_INIT;
    struct wp_buffer packed = WP_BUFFER_INIT;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    char peer[] = "bob/phone";
    const ProtobufCBinaryData *signed_body = &story->bob->chain->device->body;
    Wp__DeviceCertificate *certificate =
        wp__device_certificate__unpack(NULL, signed_body->len, signed_body->data);
    memcpy(bound.id, story->altered.id, WP_UUID_SIZE);
    assert_int_equal(wp_letter_seal(&bound, letter, key, &body), WP_OK);
    assert_int_equal(wp_letter_bind(&bound, peer, &data), WP_OK);
    assert_int_equal(wp_key_seal_anonymous(certificate, wp_slice(data.data, data.size), key, &box), WP_OK);
    Wp__KeyPart part = WP__KEY_PART__INIT;
    Wp__KeyPart *parts[] = {&part};
    Wp__Sealed sealed = WP__SEALED__INIT;
    part.device = peer;
    part.part = wp_binary(wp_slice(box.data, box.size));
    sealed.parts = parts;
    sealed.n_parts = 1;
    sealed.body = wp_binary(wp_slice(body.data, body.size));
    assert_int_equal(wp_pack(&sealed.base, &packed), WP_OK);
    story->altered.body = wp_slice(packed.data, packed.size);
    inject(story);
    wp__device_certificate__free_unpacked(certificate, NULL);
    wp_buffer_free(&body);
    wp_buffer_free(&data);
    wp_buffer_free(&box);
    wp_buffer_free(&packed);
}

static void real_arrives(struct story *story)
{
    story->bob->box[story->place].done = false;
    rig_down(story->bob);
    rig_up(story->bob);
    rig_run(story->rig);
}

static bool last_has(struct rig_device *device, const char *chat, const char *flag)
{
    return json_is_true(at(rig_last_in(device, chat), flag));
}

TEST(an_emptied_message_is_missing_until_it_arrives)
{
    struct story *story = *state;
    story->altered.body.size = 0;
    inject(story);
    say(story, "next");
    assert_true(last_has(story->bob, "@ann", "missing"));
    real_arrives(story);
    assert_string_equal(rig_chat(story->bob, "@ann"), "new hello|new next|new real");
}

TEST(an_anonymous_letter_that_is_not_shown_hides_no_gap)
{
    struct story *story = *state;
    Wp__Letter letter = WP__LETTER__INIT;
    letter.kind = WP__LETTER__KIND__READ;
    inject_anonymous(story, &letter);
    say(story, "next");
    assert_true(rig_missed(story->bob));
}

TEST(the_real_message_replaces_plain_text)
{
    struct story *story = *state;
    assert_false(last_has(story->bob, "@ann", "unauthenticated"));
    inject_plain(story, "forged");
    inject_plain(story, "forged again");
    assert_string_equal(rig_chat(story->bob, "@ann"), "new hello|new forged");
    assert_true(last_has(story->bob, "@ann", "unauthenticated"));

    rig_ask(story->bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    rig_run(story->rig);
    assert_string_equal(rig_chat(story->ann, "@bob"), "read hello|sent real");

    real_arrives(story);
    inject_plain(story, "forged later");
    assert_string_equal(rig_chat(story->bob, "@ann"), "read hello|new real");
    assert_false(last_has(story->bob, "@ann", "unauthenticated"));
    assert_true(last_has(story->bob, "@ann", "replaced"));
}

/* The sender's next message reveals the substitution, and the device asks for the original. */
TEST(a_substituted_message_is_sent_again)
{
    struct story *story = *state;
    Wp__Letter letter = WP__LETTER__INIT;
    letter.text = wp_binary(wp_text_slice("forged"));
    inject_anonymous(story, &letter);
    assert_true(last_has(story->bob, "@ann", "unauthenticated"));
    say(story, "next");
    assert_true(rig_missed(story->bob));
    assert_string_equal(rig_chat(story->bob, "@ann"), "new hello|new real|new next");
    assert_false(last_has(story->bob, "@ann", "missing"));
}

TEST(a_copy_with_the_same_text_is_not_new_again)
{
    struct story *story = *state;
    inject_plain(story, "real");
    rig_ask(story->bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@ann"), NULL);
    real_arrives(story);
    assert_string_equal(rig_chat(story->bob, "@ann"), "read hello|read real");
    assert_false(last_has(story->bob, "@ann", "unauthenticated"));
    assert_false(last_has(story->bob, "@ann", "replaced"));
}

/* The substitute is in another conversation, as plain text or as a body that does not open. */
static void the_real_message_appears_in_its_own_chat(struct story *story)
{
    real_arrives(story);
    assert_string_equal(rig_chat(story->bob, "@ann"), "new hello|new real");
    assert_string_equal(rig_chat(story->bob, "#canteen"), "");
    json_t *chats = json_object_get(rig_ask(story->bob, json_pack("{s:s}", "do", "chats"), NULL), "chats");
    assert_int_equal(json_array_size(chats), 1);
    json_t *last = json_object_get(json_array_get(chats, 0), "last");
    assert_string_equal(json_string_value(json_object_get(last, "text")), "real");
}

TEST(plain_text_does_not_move_a_message)
{
    struct story *story = *state;
    story->altered.team = wp_text_slice("canteen");
    inject_plain(story, "real");
    the_real_message_appears_in_its_own_chat(story);
}

TEST(an_unreadable_body_does_not_move_a_message)
{
    struct story *story = *state;
    story->altered.team = wp_text_slice("canteen");
    inject(story);
    assert_string_equal(rig_chat(story->bob, "#canteen"), "unreadable ");
    the_real_message_appears_in_its_own_chat(story);
}

TEST(an_integration_gets_no_warning)
{
    struct story *story = *state;
    story->rig->integration = "lab";
    story->altered.sender = wp_text_slice("lab");
    inject_plain(story, "K 6.1");
    rig_ask(story->bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@lab"), NULL);
    rig_run(story->rig);
    inject_plain(story, "K 6.1");
    assert_string_equal(rig_chat(story->bob, "@lab"), "read K 6.1");
    assert_false(last_has(story->bob, "@lab", "unauthenticated"));
}

/* A resend would put Bob's keys behind text that he never wrote. */
TEST(text_in_the_own_name_is_never_sent_on)
{
    struct story *story = *state;
    story->altered.sender = wp_text_slice("bob");
    story->altered.team = wp_text_slice(RIG_TEAM);
    inject_plain(story, "forged");
    rig_receipt(story->rig, "bob", story->altered.id, "refused", "ann", "stale-devices");
    rig_run(story->rig);
    assert_string_equal(rig_chat(story->ann, "#" RIG_TEAM), "");
    assert_string_equal(rig_chat(story->bob, "#" RIG_TEAM), "new forged");
    assert_true(last_has(story->bob, "#" RIG_TEAM, "unauthenticated"));
}

TEST(a_copy_from_another_device_replaces_plain_text)
{
    struct story *story = *state;
    struct rig_device *desk = rig_add(story->rig, "bob", "desk");
    rig_down(desk);
    rig_send(desk, "ann", "from the desk");
    json_t *answer = rig_ask(desk, json_pack("{s:s, s:s}", "do", "messages", "chat", "@ann"), NULL);
    json_t *id = json_object_get(json_array_get(json_object_get(answer, "messages"), 0), "id");
    assert_int_equal(wp_uuid_parse(wp_text_slice(json_string_value(id)), story->altered.id), WP_OK);
    story->altered.sender = wp_text_slice("bob");
    inject_plain(story, "forged");
    rig_up(desk);
    rig_run(story->rig);
    assert_non_null(strstr(rig_chat(story->bob, "@ann"), "from the desk"));
    assert_string_equal(rig_chat(story->bob, "@bob"), "");
}

static unsigned read_reports;

static int reports_count(struct rig *rig, const char *method, struct wp_slice question, struct wp_buffer *out)
{
    (void)rig, (void)question, (void)out;
    if (strcmp(method, "read") != 0) {
        return RIG_PASS;
    }
    read_reports++;
    return WP_OK;
}

TEST(a_page_that_was_replaced_is_not_reported_as_read)
{
    struct story *story = *state;
    Wp__Letter letter = WP__LETTER__INIT;
    letter.text = wp_binary(wp_text_slice("K 7.2"));
    story->rig->answer = reports_count;
    story->altered.sender = wp_text_slice("lab");
    for (int is_replaced = 0; is_replaced < 2; is_replaced++) {
        story->altered.id[15]++;
        inject_anonymous(story, &letter);
        struct wp_connection_event notice = {.kind = WP_CONNECTION_RECEIPT,
            .receipt = {.has_id = true,
                .notice = true,
                .state = wp_text_slice("replaced"),
                .person = wp_text_slice("lab")}};
        memcpy(notice.receipt.id, story->altered.id, WP_UUID_SIZE);
        if (is_replaced) {
            rig_deliver(story->bob, &notice);
        }
        rig_ask(story->bob, json_pack("{s:s, s:s}", "do", "read", "chat", "@lab"), NULL);
        rig_run(story->rig);
        assert_int_equal(read_reports, 1);
    }
    assert_string_equal(rig_chat(story->bob, "@lab"), "read K 7.2|read K 7.2");
}
