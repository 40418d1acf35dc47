/* Corrections and crossed texts on a device. The stories case-correction-* cover the real home. */
#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/replaced_page.h"
#include "tests/support/test.h"
#include "tests/unit/client/page_steps.h"

#define PHOTO "/9j/wAALCAAIAAgBAREA/9oACAEBAAA/AAD/2Q=="
#define OTHER_PHOTO "/9j/wAALCAAQABABAREA/9oACAEBAAA/AAD/2Q=="
#define HAS(json, path, text) assert_string_equal(text_at(json, path), text)

static int corrections_setup(void **state)
{
    setup(state);
    rig->page_level = 7;
    return 0;
}

TEST_FIXTURE(corrections_setup, page_teardown);

static json_t *correction(struct rig_device *device, const char *about, const char *text)
{
    return json_pack("{s:s, s:I, s:s*}", "do", "correct", "key", key_of(device, about), "text", text);
}

/* Search finds a page by its own text, which is its first heading. */
static const json_t *page_of(struct rig_device *device)
{
    return at(screen(device, "four"), "page");
}

static void reply_under(struct rig_device *device, json_int_t heading, const char *text)
{
    ask(device, json_pack("{s:s, s:I, s:I, s:s}", "do", "send", "page", key_of(device, "four"), "heading",
                    heading, "text", text));
}

TEST(a_correction_replaces_the_heading_on_every_device)
{
    struct rig_device *devices[] = {ann, bob, rig_add(rig, "ann", "tablet")};
    rig_write(ann, "bob", "urgent", "bed four");
    type(bob, "four", "give 40");
    ask(ann, correction(ann, "four", "bed nine"));
    ask(ann, correction(ann, "nine", "bed ten"));
    for (size_t i = 0; i < sizeof devices / sizeof devices[0]; i++) {
        json_int_t heading = key_of(devices[i], "ten");
        HAS(page_of(devices[i]), "text", "bed ten");
        assert_string_equal(joined(at(page_of(devices[i]), "headings"), "text"), "bed four bed nine");
        assert_int_equal(json_integer_value(at(page_of(devices[i]), "work.heading")), heading);
        assert_true(json_is_true(at(found(devices[i], "ten"), "correction")));
        HAS(found(devices[i], "give 40"), "heading.text", "bed four");
        HAS(found(devices[i], "give 40"), "page_text", "bed four");
        HAS(found(devices[i], "give 40"), "quote.text", "bed four");
    }
}

TEST(a_text_belongs_to_the_heading_that_was_stated_or_shown)
{
    rig_write(ann, "bob", "urgent", "bed four");
    ask(ann, correction(ann, "four", "bed nine"));
    type(bob, "four", "unaware");
    HAS(found(ann, "unaware"), "heading.text", "bed four");
    assert_true(json_is_true(at(page_of(bob), "work.owes_correction")));
    act(bob, "previewed", "nine");
    reply_under(bob, key_of(bob, "four"), "begun earlier");
    HAS(found(ann, "earlier"), "heading.text", "bed four");
    type(bob, "four", "aware now");
    assert_null(at(found(ann, "aware now"), "heading"));
    HAS(found(ann, "aware now"), "quote.text", "bed nine");
    assert_null(at(page_of(bob), "work.owes_correction"));
    assert_int_equal(refusal(bob, json_pack("{s:s, s:I, s:I}", "do", "take", "key", key_of(bob, "four"),
                                      "heading", key_of(bob, "unaware"))),
        WP_E_INVALID);
}

TEST(a_take_under_the_correction_opens_it)
{
    rig_write(ann, "bob", "urgent", "bed four");
    ask(ann, correction(ann, "four", "bed nine"));
    json_int_t key = key_of(bob, "four"), heading = key_of(bob, "nine");
    ask(bob, json_pack("{s:s, s:I, s:I}", "do", "take", "key", key, "heading", heading));
    HAS(page_of(ann), "status.text", "Taken by bob");
}

static const char *photo_of(struct rig_device *device, json_t *heading)
{
    json_t *request =
        json_pack("{s:s, s:I, s:o*}", "do", "photo", "key", key_of(device, "four"), "heading", heading);
    return text_at(ask(device, request), "data");
}

TEST(a_correction_replaces_the_photo)
{
    ask(ann, json_pack("{s:s, s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "lane", "urgent", "text",
                 "bed four", "photo", PHOTO));
    json_t *request = correction(ann, "four", "bed nine");
    json_object_set_new(request, "photo", json_string(OTHER_PHOTO));
    ask(ann, request);
    assert_string_equal(photo_of(bob, NULL), OTHER_PHOTO);
    assert_string_equal(photo_of(bob, json_integer(key_of(bob, "four"))), PHOTO);
    ask(ann, correction(ann, "four", "bed ten"));
    assert_null(at(page_of(bob), "photo"));
}

TEST(a_correction_finds_a_page_whose_id_has_changed_in_the_queue)
{
    rig_down(ann);
    rig_write(ann, "bob", "urgent", "bed four");
    ask(ann, correction(ann, "four", "bed nine"));
    HAS(page_of(ann), "status.text", "Sending");
    rig->now_ms += 3600000;
    agent_reconnect(ann);
    HAS(page_of(bob), "text", "bed nine");
}

/* A test changes the stored message, as if it had arrived that way. */
static Wp__HomeMessage *stored(struct rig_device *device, const char *about, struct wp_row *ret_row)
{
    Wp__HomeMessage *message;
    assert_int_equal(wp_message_get(device->core, key_of(device, about), ret_row, &message), WP_OK);
    return message;
}

TEST(a_heading_that_is_not_verified_leaves_the_page_without_one)
{
    struct wp_row row;
    rig_write(ann, "bob", "urgent", "bed four");
    ask(ann, correction(ann, "four", "bed nine"));
    Wp__HomeMessage *text = stored(bob, "nine", &row);
    text->sealing = WP__SEALING__GATEWAY;
    assert_int_equal(wp_message_change_quietly(bob->core, &row, text), WP_OK);
    HAS(page_of(bob), "text", "(Corrected, but the correction has not arrived. Call ann.)");
    assert_string_equal(joined(at(page_of(bob), "headings"), "text"), "bed four");
    assert_null(at(found(bob, "nine"), "correction"));
}

TEST(only_the_senders_text_is_a_heading)
{
    struct wp_row row;
    rig_write(ann, "bob", "urgent", "bed four");
    type(bob, "four", "bed nine");
    Wp__HomeMessage *text = stored(ann, "nine", &row);
    text->thread->is_correction = true;
    assert_int_equal(wp_message_change_quietly(ann->core, &row, text), WP_OK);
    HAS(page_of(ann), "text", "bed four");
}

TEST(a_page_of_level_6_is_recalled_and_sent_anew)
{
    rig->page_level = 0;
    rig_write(ann, "bob", "urgent", "bed four");
    act(bob, "take", "four");
    assert_null(at(page_of(ann), "work.corrects_in_place"));
    type(ann, "four", "allergic to penicillin");
    const json_t *reply = ask(ann, correction(ann, "four", "bed nine"));
    HAS(reply, "recalled.status.code", "withdrawn");
    HAS(reply, "message.lane", "urgent");
    assert_null(found(bob, "four"));
    HAS(found(bob, "penicillin"), "state", "new");
    HAS(found(bob, "nine"), "status.text", "Waiting for you");
}

TEST(a_correction_of_release_0_6_ends_its_page_and_keeps_the_texts)
{
    struct wp_row row;
    rig_write(ann, "bob", "urgent", "bed four");
    type(bob, "four", "give 40");
    rig_write(ann, "bob", "urgent", "bed nine");
    int64_t key = key_of(bob, "nine");
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Reference old = wp_message_reference(stored(bob, "four", &row));
    Wp__HomeMessage *page;
    letter.corrects = &old;
    assert_int_equal(wp_message_get(bob->core, key, &row, &page), WP_OK);
    wp_replaced_page_end(bob->core, &letter, key, page);
    HAS(page_of(bob), "status.text", "Corrected");
    assert_int_equal(json_integer_value(at(page_of(bob), "corrected_by.key")), key);
    assert_string_equal(joined(at(screen(bob, "four"), "replies"), "text"), "give 40");
}

TEST(only_ones_own_standing_page_can_be_corrected)
{
    rig_write(ann, "bob", "routine", "lunch?");
    rig_write(ann, "bob", "urgent", "bed four");
    type(ann, "four", "any news?");
    assert_int_equal(refusal(ann, correction(ann, "lunch?", "x")), WP_E_INVALID);
    assert_int_equal(refusal(ann, correction(ann, "news", "x")), WP_E_INVALID);
    assert_int_equal(refusal(bob, correction(bob, "four", "x")), WP_E_INVALID);
    assert_int_equal(refusal(ann, correction(ann, "four", "")), WP_E_INVALID);
    assert_int_equal(refusal(ann, correction(ann, "four", NULL)), WP_E_INVALID);
    assert_int_equal(
        refusal(ann, json_pack("{s:s, s:i, s:s}", "do", "correct", "key", 999, "text", "x")), WP_E_NOT_FOUND);
    HAS(page_of(ann), "text", "bed four");
}

TEST(a_text_crosses_only_what_was_not_displayed)
{
    rig_write(ann, "bob", "urgent", "bed four");
    type(ann, "four", "RR 8");
    type(bob, "four", "oxycodone");
    HAS(found(ann, "oxycodone"), "crossed.note", "Written before bob saw: RR 8");
    HAS(found(bob, "oxycodone"), "crossed.note", "Written before you saw: RR 8");
    act(bob, "previewed", "RR 8");
    type(bob, "four", "naloxone");
    assert_null(at(found(ann, "naloxone"), "crossed"));
}
