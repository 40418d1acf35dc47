/* Prints the processor time, in seconds, in which a device's core decrypts and stores 10,000 queued messages.
 * signing.py also compiles this file in the tree of release 0.3.0, so it uses only what that has. */
#include <stdio.h>
#include <time.h>

#include "base/assert.h"
#include "base/error.h"
#include "tests/unit/client/agent_rig.h"

#define COUNT 10000U
#define BATCH 64U /* A gateway has this many deliveries open towards a device. */

int main(void)
{
    struct rig *rig = rig_create();
    rig->folders = "/dev/shm"; /* The sender's disk is not measured. */
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    rig->folders = "/tmp";
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "first");
    rig_run(rig);
    rig_down(bob);
    for (unsigned i = 0; i < COUNT; i++) {
        char text[80];
        (void)snprintf(text, sizeof text, "message %u about a patient who needs something soon", i);
        rig_send(ann, "bob", text);
        rig_step(ann); /* One step takes the PUBACK, and one makes room for the next message. */
        rig_step(ann);
    }
    rig_up(bob);

    clock_t start = clock();
    for (unsigned i = 1; bob->first; i++) {
        rig_take(bob);
        if (i % BATCH == 0) {
            WP_ASSERT(wp_core_turn(bob->core) == WP_OK);
        }
    }
    WP_ASSERT(wp_core_turn(bob->core) == WP_OK);
    double seconds = (double)(clock() - start) / CLOCKS_PER_SEC;

    WP_ASSERT(
        wp_store_count(bob->core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_NEW, NULL) == COUNT + 1);
    printf("%.3f\n", seconds);
    rig_destroy(rig);
    return 0;
}
