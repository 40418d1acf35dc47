/* A device whose store is replaced by an older copy, as after restoring a backup. */
#include <stdint.h>
#include <stdio.h>

#include "tests/support/test.h"
#include "tests/unit/client/agent_rig.h"

/* Copies a file of the home while the device is stopped. A closed store is one file. */
static void home_copy(struct rig_device *device, const char *from, const char *to)
{
    static uint8_t bytes[1 << 20];
    char path[96];
    wp_core_close(&device->core);
    snprintf(path, sizeof path, "%s/%s", device->folder, from);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    size_t size = fread(bytes, 1, sizeof bytes, file);
    fclose(file);
    assert_in_range(size, 1, sizeof bytes - 1);
    snprintf(path, sizeof path, "%s/%s", device->folder, to);
    file = fopen(path, "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    fclose(file);
    rig_kill(device);
    rig_run(device->rig);
}

static void say(struct rig_device *from, const char *to, const char *text)
{
    from->rig->now_ms += 1000;
    rig_send(from, to, text);
    rig_run(from->rig);
}

/* Ann's store forgets "2" and "3", and the ratchet steps that they took. */
static struct rig *restored(void)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    say(ann, "bob", "1");
    home_copy(ann, "store.db", "backup");
    say(bob, "ann", "2");
    say(ann, "bob", "3");
    home_copy(ann, "backup", "store.db");
    return rig;
}

TEST(what_it_sends_afterwards_arrives)
{
    struct rig *rig = restored();
    struct rig_device *ann = &rig->devices[0];
    struct rig_device *bob = &rig->devices[1];
    say(ann, "bob", "4");
    say(bob, "ann", "5");
    assert_string_equal(rig_chat(bob, "@ann"), "new 1|delivered 2|new 3|new 4|delivered 5");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 1|delivered 4|new 5");
    rig_destroy(rig);
}

TEST(what_it_cannot_open_afterwards_is_sent_again)
{
    struct rig *rig = restored();
    struct rig_device *ann = &rig->devices[0];
    say(&rig->devices[1], "ann", "4");
    assert_string_equal(rig_chat(ann, "@bob"), "delivered 1|new 4");
    assert_true(rig_missed(ann)); /* "2" */
    rig_destroy(rig);
}

/* The ratchet's position goes back, so Bob has already used the key for this position. */
TEST(a_repeated_ratchet_position_loses_nothing)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    say(ann, "bob", "1");
    home_copy(ann, "store.db", "backup");
    say(ann, "bob", "2");
    home_copy(ann, "backup", "store.db");
    say(ann, "bob", "3");
    assert_string_equal(rig_chat(bob, "@ann"), "new 1|new 2|new 3");
    assert_false(rig_missed(bob));
    rig_destroy(rig);
}
