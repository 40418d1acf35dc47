/* The agent is killed between any two things that it says, and before any commit: nothing is lost, nothing is
 * shown twice, and the order stays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/prng.h"
#include "tests/unit/client/agent_rig.h"

static const char *const whole = "new 1|new 2|new 3|new 4";

static void both_sides_check(struct rig_device *ann, struct rig_device *bob)
{
    assert_string_equal(rig_chat(bob, "@ann"), whole);
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 1|delivered 2|delivered 3|delivered 4");
}

/* `victim` 0: the sender, 1: the recipient. False when it said less than `said` things in all. */
static bool kill_after(unsigned victim, int said)
{
    static const char *const texts[] = {"1", "2", "3", "4"};
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
    struct rig_device *killed = victim ? bob : ann;
    for (unsigned i = 0; i < 4; i++) {
        if (i == 1) {
            killed->say_left = said;
        }
        rig_send(ann, "bob", texts[i]);
    }
    rig_run(rig);
    bool reached = killed->say_left == -1;
    both_sides_check(ann, bob);
    rig_destroy(rig);
    return reached;
}

static void killed_between_any_two_things_it_says(void **state)
{
    (void)state;
    for (unsigned victim = 0; victim < 2; victim++) {
        int said = 1;
        while (kill_after(victim, said)) {
            said++;
        }
        assert_true(said > 8); /* it has that much to say at least */
    }
}

/* Killed at random moments, also with a transaction open, and cut off; every run is its seed. */
static void killed_and_cut_off_at_random(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct rig *rig = rig_create();
        struct rig_device *ann = rig_add(rig, "ann", "phone"), *bob = rig_add(rig, "bob", "phone");
        struct wp_prng prng;
        char expected[4096] = "";
        size_t size = 0;
        wp_prng_init(&prng, seed);
        for (unsigned i = 0; i < 60; i++) {
            char text[16];
            struct rig_device *hit = wp_prng_below(&prng, 2) ? ann : bob;
            snprintf(text, sizeof text, "%u", i);
            rig_send(ann, "bob", text);
            size += (size_t)snprintf(expected + size, sizeof expected - size, "%snew %s", i ? "|" : "", text);
            switch (wp_prng_below(&prng, 5)) {
            case 0:
                hit->say_left = 1 + (int)wp_prng_below(&prng, 12);
                break;
            case 1:
                if (hit->first && hit->first->event.kind == WP_CONNECTION_UP) {
                    wp_core_event(hit->core, &hit->first->event, rig->now_ms); /* and no commit */
                }
                rig_kill(hit);
                break;
            case 2:
                rig_down(hit);
                rig_up(hit);
                break;
            case 3:
                rig_run(rig);
                break;
            default:
                break;
            }
        }
        ann->say_left = bob->say_left = -1;
        rig_run(rig);
        assert_string_equal(rig_chat(bob, "@ann"), expected);
        rig_destroy(rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(killed_between_any_two_things_it_says),
        cmocka_unit_test(killed_and_cut_off_at_random),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
