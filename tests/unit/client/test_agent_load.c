/* A long queue is taken in whole, and the newest messages are kept. tests/perf/intake.c measures the time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "tests/unit/client/agent_rig.h"

#define COUNT 1000u
#define BATCH 64u /* deliveries that a gateway has open towards a device */

static void many_messages_are_taken_in(void **state)
{
    (void)state;
    struct rig *rig = rig_create();
    rig->folders = "/dev/shm"; /* the disk under a sender is not looked at here */
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig->folders = "/tmp";
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "first");
    rig_run(rig);
    rig_down(bob);
    size_t before = bob->box_size;
    char text[80];
    for (unsigned i = 0; i < COUNT; i++) {
        snprintf(text, sizeof text, "message %u about a patient who needs something soon", i);
        rig_send(ann, "bob", text);
        for (int round = 0; round < 2; round++) { /* its answer, and room for the next */
            rig_step(ann);
        }
    }
    assert_int_equal(bob->box_size - before, COUNT);
    rig_up(bob);
    for (unsigned i = 0; bob->first; i++) {
        rig_take(bob);
        if (i % BATCH == BATCH - 1) {
            assert_int_equal(wp_core_turn(bob->core), WP_OK);
        }
    }
    assert_int_equal(wp_core_turn(bob->core), WP_OK);
    assert_int_equal(
        wp_store_count(bob->core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_NEW, NULL), COUNT + 1);
    bob->core->settings.keep_messages = 100;
    for (unsigned i = 0; i < 30; i++) {
        bob->core->tidy_due_ms = 0;
        wp_core_tick(bob->core, rig->now_ms);
        assert_int_equal(wp_core_turn(bob->core), WP_OK);
    }
    assert_int_equal(
        wp_store_count(bob->core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_NEW, NULL), 100);
    snprintf(text, sizeof text, "message %u ", COUNT - 1);
    assert_non_null(strstr(rig_chat(bob, "@ann"), text)); /* the newest stay */
    rig_destroy(rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(many_messages_are_taken_in)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
