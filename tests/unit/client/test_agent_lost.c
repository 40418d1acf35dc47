/* What a person's devices show when somebody's devices are locked, replaced or added. */
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_json.h"

/* A receipt for the last letter in the mailbox of `device`. */
static void tell(struct rig_device *device, const char *state, const char *error)
{
    const uint8_t *id = device->box[device->box_size - 1].event->event.message.id;
    rig_receipt(device->rig, "ann", id, state, device->identity.user, error);
    rig_run(device->rig);
}

TEST(a_new_device_gets_the_very_next_message)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "before");
    rig_run(rig);
    assert_int_equal(ann->core->outgoing_count, 0);
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    rig_send(ann, "bob", "after");
    rig_run(rig);
    assert_string_equal(rig_chat(tablet, "@bob"), "delivered after");
    rig_destroy(rig);
}

TEST(a_copy_waits_for_the_prekeys_of_a_new_device)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_add(rig, "bob", "phone");
    struct rig_device *tablet = rig_add(rig, "ann", "tablet");
    size_t size = tablet->prekey.size;
    tablet->prekey.size = 0;
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    tablet->prekey.size = size;
    rig->now_ms += 1000;
    for (unsigned i = 0; i < 2; i++) { /* One turn to ask, and one to send the question. */
        rig_run(rig);
    }
    assert_string_equal(rig_chat(tablet, "@bob"), "delivered hello");
    rig_destroy(rig);
}

TEST(a_warning_lasts_while_the_devices_are_locked)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    rig_down(bob);
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    tell(bob, "queued", "locked");
    assert_string_equal(text_at(rig_last_in(ann, "@bob"), "warning"), "locked");
    assert_string_equal(rig_chat(ann, "@bob"), "sent hello");
    tell(bob, "queued", "");
    assert_string_equal(text_at(rig_last_in(ann, "@bob"), "warning"), "");
    rig_send(ann, "#" RIG_TEAM, "all");
    rig_run(rig);
    tell(bob, "queued", "locked");
    json_t *person = json_array_get(json_object_get(rig_last_in(ann, "#" RIG_TEAM), "people"), 0);
    assert_string_equal(text_at(person, "warning"), "locked");
    rig_up(bob);
    rig_run(rig);
    person = json_array_get(json_object_get(rig_last_in(ann, "#" RIG_TEAM), "people"), 0);
    assert_string_equal(text_at(person, "warning"), "");
    rig_destroy(rig);
}

TEST(a_resend_follows_two_replacements_on_all_devices_of_the_sender)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *tablet = rig_add(rig, "ann", "tablet");
    struct rig_device *bob = rig_add(rig, "bob", "first");
    rig_down(bob);
    rig_send(ann, "bob", "hello");
    rig_run(rig);
    for (unsigned i = 0; i < 2; i++) {
        struct rig_device *old = bob;
        rig_remove(old);
        bob = rig_add(rig, "bob", i == 0 ? "second" : "third");
        rig_down(bob);
        tell(old, "refused", "stale-devices");
        assert_string_equal(rig_chat(ann, "@bob"), "sent hello");
        assert_string_equal(rig_chat(tablet, "@bob"), "sent hello");
    }
    rig_up(bob);
    rig_run(rig);
    assert_string_equal(rig_chat(bob, "@ann"), "new hello");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered hello");
    assert_string_equal(rig_chat(tablet, "@bob"), "delivered hello");
    rig_destroy(rig);
}

/* With `state`, the sender already has a session with the leaver. */
TEST(an_offline_outbox_sends_nothing_to_the_next_holder_of_a_name)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *leaver = rig_add(rig, "bob", "phone");
    if (*state) {
        rig_send(ann, "bob", "hello");
        rig_run(rig);
    }
    rig_down(ann);
    rig_send(ann, "bob", "first for the leaver");
    rig_send(ann, "bob", "second for the leaver");
    rig_run(rig);
    rig_remove(leaver);
    rig->reused = "bob";
    rig->reused_ms = rig->now_ms += 60000;
    struct rig_device *successor = rig_add(rig, "bob", "phone");
    rig->now_ms += 60000;
    rig_up(ann);
    for (unsigned i = 0; i < 4; i++) {
        rig_run(rig);
        rig->now_ms += 1000;
    }
    assert_non_null(
        strstr(rig_chat(ann, "@bob"), "refused first for the leaver|refused second for the leaver"));
    assert_string_equal(text_at(rig_last_in(ann, "@bob"), "error"), "reassigned");
    rig_send(ann, "bob", "welcome");
    rig_run(rig);
    assert_string_equal(rig_chat(successor, "@ann"), "new welcome");
    rig_destroy(rig);
}

static bool has_session = true;
TEST_REGISTER(with_a_session,
    cmocka_unit_test_prestate(an_offline_outbox_sends_nothing_to_the_next_holder_of_a_name, &has_session))
