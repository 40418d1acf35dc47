/* Photos between devices, through the in-process cluster of agent_rig.h. */
#include <sodium.h>
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_json.h"

#define CANARY "canary pixels"
#define WIDTH_AT 9

static uint8_t jpeg[WP_PHOTO_SIZE_MAX + 1];
static char base64[sodium_base64_ENCODED_LEN(sizeof jpeg, sodium_base64_VARIANT_ORIGINAL)];

/* The structure of a JPEG image of 1024 by 768 pixels. */
static void jpeg_make(size_t size)
{
    static const char head[] = "\xff\xd8\xff\xc0\x00\x0b\x08\x03\x00\x04\x00\x01\x01\x11\x00"
                               "\xff\xda\x00\x08\x01\x01\x00\x00\x3f\x00" CANARY;
    memset(jpeg, 'x', size);
    memcpy(jpeg, head, sizeof head);
    jpeg[size - 2] = 0xff;
    jpeg[size - 1] = 0xd9;
}

static json_t *request_make(const char *to, size_t size, const char *caption)
{
    sodium_bin2base64(base64, sizeof base64, jpeg, size, sodium_base64_VARIANT_ORIGINAL);
    return json_pack("{s:s, s:s, s:s, s:s*}", "do", "send", to[0] == '#' ? "team" : "to", to + (to[0] == '#'),
        "photo", base64, "text", caption);
}

static void photo_send(struct rig_device *device, const char *to, size_t size, const char *caption)
{
    jpeg_make(size);
    rig_ask(device, request_make(to, size, caption), NULL);
}

/* The last message of the chat has the photo that was sent last, and no file has it in the clear. */
static void photo_expect(struct rig_device *device, const char *chat, size_t size, const char *caption)
{
    json_t *message = rig_last_in(device, chat);
    json_t *expected = json_pack(
        "{s:s, s:i, s:i, s:i}", "type", "image/jpeg", "bytes", (int)size, "width", 1024, "height", 768);
    assert_true(json_equal(json_object_get(message, "photo"), expected));
    json_decref(expected);
    assert_string_equal(json_string_value(json_object_get(message, "text")), caption);
    json_t *answer =
        rig_ask(device, json_pack("{s:s, s:O}", "do", "photo", "key", json_object_get(message, "key")), NULL);
    assert_string_equal(json_string_value(json_object_get(answer, "type")), "image/jpeg");
    assert_true(strcmp(json_string_value(json_object_get(answer, "data")), base64) == 0);
    assert_false(rig_home_has(device, CANARY));
}

static int64_t photos_count(struct rig_device *device)
{
    return wp_store_count(device->core->store, WP_TABLE_PHOTOS, 0, NULL);
}

TEST(the_largest_photo_reaches_every_device_of_a_person_and_a_team)
{
    struct rig *rig = rig_create();
    rig->parts_max = 2;
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *desk = rig_add(rig, "ann", "desk");
    struct rig_device *bob = rig_add(rig, "bob", "phone"), *tablet = rig_add(rig, "bob", "tablet");
    struct rig_device *cem = rig_add(rig, "cem", "phone");
    rig_kill(ann); /* It learns of its second device. */
    rig_run(rig);
    rig_down(ann);
    photo_send(ann, "bob", WP_PHOTO_SIZE_MAX, "bed 4");
    rig_kill(ann);
    rig_up(ann);
    rig_run(rig);
    photo_expect(ann, "@bob", WP_PHOTO_SIZE_MAX, "bed 4");
    photo_expect(desk, "@bob", WP_PHOTO_SIZE_MAX, "bed 4");
    photo_expect(bob, "@ann", WP_PHOTO_SIZE_MAX, "bed 4");
    photo_expect(tablet, "@ann", WP_PHOTO_SIZE_MAX, "bed 4");
    photo_send(ann, "#" RIG_TEAM, WP_PHOTO_SIZE_MAX, NULL);
    rig_run(rig);
    struct rig_device *devices[] = {ann, desk, bob, tablet, cem};
    for (size_t i = 0; i < 5; i++) {
        photo_expect(devices[i], "#" RIG_TEAM, WP_PHOTO_SIZE_MAX, "");
    }
    rig_destroy(rig);
}

TEST(a_resent_message_has_its_photo)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    rig_send(bob, "ann", "hello");
    rig_run(rig);
    assert_int_equal(wp_store_delete_until(bob->core->store, WP_TABLE_SESSIONS, INT64_MAX), WP_OK);
    photo_send(ann, "bob", 5000, "again");
    rig_run(rig);
    photo_expect(bob, "@ann", 5000, "again");
    assert_int_equal(photos_count(bob), 1);
    rig_destroy(rig);
}

static void refusal_expect(struct rig_device *device, json_t *request, int expected)
{
    int error;
    rig_ask(device, request, &error);
    assert_int_equal(error, expected);
    assert_int_equal(device->core->outgoing_count, 0);
    assert_int_equal(photos_count(device), 0);
}

TEST(oversized_and_broken_pictures_are_refused)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    jpeg_make(WP_PHOTO_SIZE_MAX + 1);
    refusal_expect(ann, request_make("bob", WP_PHOTO_SIZE_MAX + 1, NULL), WP_E_TOO_LARGE);
    jpeg_make(60);
    for (size_t size = 0; size < 60; size++) {
        refusal_expect(ann, request_make("bob", size, "cut short"), WP_E_INVALID);
    }
    jpeg[WIDTH_AT] = 0x11;
    refusal_expect(ann, request_make("bob", 60, NULL), WP_E_TOO_LARGE);
    jpeg[WIDTH_AT] = 0;
    refusal_expect(ann, request_make("bob", 60, NULL), WP_E_INVALID);
    refusal_expect(ann, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "photo", "?"), WP_E_INVALID);
    refusal_expect(ann, json_pack("{s:s, s:s, s:i}", "do", "send", "to", "bob", "photo", 1), WP_E_INVALID);
    refusal_expect(ann, json_pack("{s:s, s:i}", "do", "photo", "key", 1), WP_E_NOT_FOUND);
    rig_destroy(rig);
}

TEST(a_broken_photo_from_a_peer_becomes_a_notice)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_down(ann);
    photo_send(ann, "bob", 100, "bed 4");
    int64_t key = ann->core->outgoing[0].photo;
    assert_int_equal(wp_store_delete_group(ann->core->store, WP_TABLE_PHOTOS, key), WP_OK);
    assert_int_equal(wp_photo_save(ann->core, key, wp_slice("<svg/>", 6)), WP_OK);
    rig_up(ann);
    rig_run(rig);
    assert_string_equal(
        rig_chat(bob, "@ann"), "new (This message has a photo that cannot be displayed here.) bed 4");
    assert_null(json_object_get(rig_last_in(bob, "@ann"), "photo"));
    assert_int_equal(photos_count(bob), 0);
    rig_destroy(rig);
}

TEST(a_photo_never_leaves_unencrypted)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig->integration = "pager";
    jpeg_make(100);
    json_t *request = request_make("pager", 100, "bed 4");
    json_object_set_new(request, "plain", json_true());
    rig_ask(ann, request, NULL);
    rig_run(rig);
    assert_string_equal(json_string_value(json_object_get(rig_last_in(ann, "@pager"), "error")), "not-text");
    assert_int_equal(ann->publishes, 0);
    rig_destroy(rig);
}

TEST(photos_are_deleted_with_their_messages_and_count_in_retention)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    for (int i = 0; i < 5; i++) {
        photo_send(ann, "bob", WP_PHOTO_SIZE_MAX, NULL);
    }
    rig_run(rig);
    bob->core->settings.keep_mib = 1;
    (void)wp_messages_tidy(bob->core);
    assert_in_range(photos_count(bob), 1, 3);
    assert_true(wp_store_size_bytes(bob->core->store) <= 1 << 20);
    photo_expect(bob, "@ann", WP_PHOTO_SIZE_MAX, "");

    rig_down(ann);
    photo_send(ann, "bob", 100, "queued");
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "delete", "chat", "@bob"), NULL);
    assert_int_equal(photos_count(ann), 1);
    rig_up(ann);
    rig_run(rig);
    photo_expect(bob, "@ann", 100, "queued");
    rig_destroy(rig);
}

TEST(a_queued_copy_keeps_the_photo_of_a_deleted_message)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *desk = rig_add(rig, "ann", "desk");
    rig_add(rig, "bob", "phone");
    rig_kill(ann);
    rig_run(rig);
    photo_send(ann, "bob", 100, NULL);
    while (strcmp(ann->core->outgoing[0].to, "ann") != 0) {
        assert_true(rig_step(ann));
    }
    rig_ask(ann, json_pack("{s:s, s:s}", "do", "delete", "chat", "@bob"), NULL);
    assert_int_equal(photos_count(ann), 1);
    rig_run(rig);
    photo_expect(desk, "@bob", 100, "");
    assert_int_equal(photos_count(ann), 0);
    rig_destroy(rig);
}

TEST(only_one_photo_is_ahead_of_a_stat_message)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *cem = rig_add(rig, "cem", "phone");
    rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "hello");
    rig_send(ann, "cem", "hello");
    /* The first STAT to a person waits for its plan. */
    rig_ask(ann, json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "hi", "lane", "stat"),
        NULL);
    rig_run(rig);
    unsigned before = ann->publishes;
    photo_send(ann, "bob", 100, NULL);
    photo_send(ann, "cem", 100, NULL);
    assert_int_equal(ann->publishes, before + 1);
    rig_ask(ann, json_pack("{s:s, s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "now", "lane", "stat"),
        NULL);
    assert_int_equal(ann->publishes, before + 2);
    rig_run(rig);
    photo_expect(cem, "@ann", 100, "");
    rig_destroy(rig);
}

static unsigned withdrawn;

static void withdraw(void *context, const void *user)
{
    (void)context;
    (void)user;
    withdrawn++;
}

TEST(an_interrupted_photo_is_repeated_after_a_stat_message)
{
    static const char *const cases[][2] = {{"bob", "@ann"}, {"#" RIG_TEAM, "#" RIG_TEAM}};
    for (size_t i = 0; i < 2; i++) {
        struct rig *rig = rig_create();
        struct rig_device *ann = rig_add(rig, "ann", "phone");
        struct rig_device *bob = rig_add(rig, "bob", "phone");
        struct rig_device *cem = rig_add(rig, "cem", "phone");
        rig_write(ann, cases[i][0], "routine", "hello");
        ann->core->port.withdraw = withdraw;
        ann->say_left = 0; /* The upload never ends. */
        photo_send(ann, cases[i][0], 100, NULL);
        ann->say_left = -1;
        ann->up = false;
        wp_core_down(ann->core, false);
        assert_int_equal(withdrawn, i + 1);
        rig_write(ann, "cem", "stat", "arrest");
        size_t bob_had = bob->box_size;
        size_t cem_had = cem->box_size;
        rig_up(ann);
        while (cem->box_size == cem_had) {
            assert_true(rig_step(ann));
        }
        assert_int_equal(bob->box_size, bob_had);
        rig_run(rig);
        assert_string_equal(rig_chat(cem, "@ann"), "new arrest");
        photo_expect(bob, cases[i][1], 100, "");
        rig_destroy(rig);
    }
}
