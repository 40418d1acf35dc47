/* A damaged row of the store is shown as damaged, and hides no other message. */
#include <sqlite3.h>
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/salvage.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_rig.h"

static json_t *ask(struct rig_device *device, const char *request)
{
    int error;
    json_t *answer = rig_ask(device, json_loads(request, 0, NULL), &error);
    assert_int_equal(error, WP_OK);
    return answer;
}

static void damage(struct rig_device *device, const char *table, const char *column)
{
    char text[128];
    sqlite3 *database;
    wp_core_close(&device->core);
    (void)snprintf(text, sizeof text, "%s/store.db", device->folder);
    assert_int_equal(sqlite3_open(text, &database), SQLITE_OK);
    (void)snprintf(text, sizeof text, "UPDATE %s SET %s = zeroblob(60)", table, column);
    assert_int_equal(sqlite3_exec(database, text, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(database);
    rig_kill(device);
}

TEST(test_later_messages_are_shown_and_a_damaged_one_is_not_reported_as_read)
{
    static const struct {
        const char *table, *column, *received, *sent;
    } cases[] = {
        {"messages", "body", "read " WP_DAMAGED_TEXT "|read two", "delivered " WP_DAMAGED_TEXT "|read two"},
        {"messages", "head", "read " WP_DAMAGED_TEXT "|read two", "delivered " WP_DAMAGED_TEXT "|read two"},
        {"chats", "head", "read one|read two", "read one|read two"},
        {"seen", "head", "read one|read two", "read one|read two"},
        {"stats", "head", "read one|read two", "read one|read two"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rig *rig = rig_create();
        struct rig_device *ann = rig_add(rig, "ann", "phone");
        struct rig_device *bob = rig_add(rig, "bob", "phone");
        ask(ann, "{\"do\": \"send\", \"to\": \"bob\", \"text\": \"one\", \"lane\": \"stat\"}");
        rig_run(rig);
        damage(ann, cases[i].table, cases[i].column);
        damage(bob, cases[i].table, cases[i].column);
        assert_int_equal(json_array_size(json_object_get(ask(ann, "{\"do\": \"chats\"}"), "chats")), 1);
        assert_int_equal(json_array_size(json_object_get(ask(bob, "{\"do\": \"chats\"}"), "chats")), 1);
        rig_send(ann, "bob", "two");
        rig_run(rig);
        ask(bob, "{\"do\": \"read\", \"chat\": \"@ann\"}");
        rig_run(rig);
        rig_kill(bob);
        assert_string_equal(rig_chat(bob, "@ann"), cases[i].received);
        assert_string_equal(rig_chat(ann, "@bob"), cases[i].sent);

        bob->core->settings.keep_messages = 1;
        (void)wp_messages_tidy(bob->core);
        assert_int_equal(bob->core->failed, WP_OK);
        assert_string_equal(rig_chat(bob, "@ann"), "read two");
        rig_destroy(rig);
    }
}

TEST(test_a_damaged_stat_can_only_be_declined)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    ask(ann, "{\"do\": \"send\", \"to\": \"bob\", \"text\": \"one\", \"lane\": \"stat\"}");
    rig_run(rig);
    damage(bob, "messages", "body");
    int error;
    rig_ask(bob, json_pack("{s:s, s:i}", "do", "acknowledge", "key", 1), &error);
    assert_int_equal(error, WP_E_INVALID);
    ask(bob, "{\"do\": \"decline\", \"key\": 1}");
    rig_destroy(rig);
}

static json_t *first_of(struct rig_device *device, const char *list)
{
    return json_array_get(json_object_get(ask(device, "{\"do\": \"chats\"}"), list), 0);
}

TEST(test_a_damaged_contact_is_fetched_again_and_counts_as_changed)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    rig_send(bob, "ann", "two");
    rig_run(rig);
    damage(bob, "contacts", "head");
    assert_non_null(first_of(bob, "chats"));
    ask(bob, "{\"do\": \"contacts\"}");
    rig_send(ann, "bob", "three");
    rig_run(rig);
    rig_send(bob, "ann", "four");
    rig_run(rig);
    rig_kill(bob);
    assert_string_equal(rig_chat(bob, "@ann"), "new one|delivered two|new three|delivered four");
    assert_true(json_is_true(json_object_get(first_of(bob, "chats"), "changed")));
    rig_destroy(rig);
}

TEST(test_a_stat_stays_listed_and_reminds_if_its_reference_is_damaged)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    rig_send(ann, "bob", "one");
    rig_run(rig);
    ask(ann, "{\"do\": \"send\", \"to\": \"bob\", \"text\": \"two\", \"lane\": \"stat\", \"reply_to\": 1}");
    rig_send(ann, "bob", "three");
    rig_run(rig);
    damage(bob, "stats", "head");
    assert_non_null(json_object_get(first_of(bob, "unacknowledged"), "quote"));
    json_array_clear(bob->events);
    wp_core_tick(bob->core, rig->now_ms + 60000);
    assert_int_equal(wp_core_turn(bob->core), WP_OK);
    const json_t *reminder = json_object_get(json_array_get(bob->events, 0), "stat");
    assert_non_null(reminder);
    assert_null(json_object_get(reminder, "quote")); /* A reminder carries no message text. */
    rig_destroy(rig);
}
