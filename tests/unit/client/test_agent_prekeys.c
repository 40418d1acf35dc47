/* When a device publishes its prekeys, whose answer also has the policies (client/core/keys/prekeys.c). */
#include <stdio.h>

#include "base/error.h"
#include "client/core/keys/prekeys.h"
#include "client/core/state/questions.h"
#include "proto/crypto/signed.h"
#include "proto/frame.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_fixture.h"

TEST_FIXTURE(nullptr, agent_teardown);

TEST(an_upload_that_finds_no_room_for_its_rpc_follows_when_there_is_room)
{
    rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig_run(rig);
    assert_true(wp_prekeys_published(ann->core));

    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        char user[16];
        (void)snprintf(user, sizeof user, "user%u", i);
        assert_int_equal(wp_question_devices(ann->core, user, nullptr), WP_OK);
    }
    ann->core->prekeys_due_ms = 0;
    assert_int_equal(wp_core_turn(ann->core), WP_OK);
    assert_false(wp_prekeys_published(ann->core));

    agent_settle();
    assert_true(wp_prekeys_published(ann->core));
}

static Wp__Prekey *published(const struct rig_device *device)
{
    const Wp__Signed *item =
        agent_unpack(&wp__signed__descriptor, wp_slice(device->prekey.data, device->prekey.size));
    return agent_unpack(&wp__prekey__descriptor, wp_binary_slice(item->body));
}

/* Makes the stored prekey one of another release, and starts the device again. */
static void upgrade_from(struct rig_device *device, uint32_t level, const char *release)
{
    struct wp_row row;
    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__Prekey *prekey = published(device);
    prekey->level = level;
    prekey->release = wp_lend_text(release);
    assert_int_equal(wp_signed_append(&device->keys.sign, WP_SIGNED_PREKEY, &prekey->base, &packed), WP_OK);
    assert_int_equal(wp_store_get(device->core->store, WP_TABLE_PREKEYS, prekey->id, &row), WP_OK);
    row.body = wp_slice(packed.data, packed.size);
    assert_int_equal(wp_store_save(device->core->store, WP_TABLE_PREKEYS, &row), WP_OK);
    assert_int_equal(wp_store_commit(device->core->store), WP_OK);
    wp_buffer_free(&packed);
    rig_kill(device);
    rig_run(rig);
}

TEST(a_prekey_names_the_level_and_release_and_is_replaced_when_either_changes)
{
    static const struct {
        const char *release;
        uint32_t level;
        bool is_kept;
    } cases[] = {{"", 0, false}, {"0.0.1", WP_FEATURE_LEVEL_MAX, false},
        {WP_VERSION, WP_FEATURE_LEVEL_MAX + 1, false}, {WP_VERSION, WP_FEATURE_LEVEL_MAX, true}};
    rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        uint8_t secret[WP_KEY_SIZE];
        const uint32_t id = published(ann)->id;
        upgrade_from(ann, cases[i].level, cases[i].release);
        assert_int_equal(published(ann)->level, WP_FEATURE_LEVEL_MAX);
        assert_string_equal(published(ann)->release, WP_VERSION);
        assert_int_equal(published(ann)->id == id, cases[i].is_kept);
        assert_int_equal(wp_prekey_secret(ann->core, id, false, secret), WP_OK); /* Queued mail needs it. */
    }
}
