/* When a device publishes its prekeys, whose answer also has the policies (client/core/keys/prekeys.c). */
#include <stdio.h>

#include "base/error.h"
#include "client/core/keys/prekeys.h"
#include "client/core/state/questions.h"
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
