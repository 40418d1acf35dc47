/* SQLite may roll a transaction back by itself when a statement fails. Nothing that the same turn writes
 * afterwards may be committed. */
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_rig.h"

#define TEXT_SIZE 60000u

static char large[TEXT_SIZE + 1];

static int group_set_up(void **state)
{
    (void)state;
    memset(large, 'x', TEXT_SIZE);
    return 0;
}

TEST_GROUP_FIXTURE(group_set_up, NULL);

TEST(writes_fail_until_the_transaction_ends)
{
    struct rig *rig = rig_create();
    struct wp_store *store = rig_add(rig, "ann", "phone")->core->store;
    struct wp_slice value;
    wp_store_limit(store, 2);
    assert_int_equal(wp_store_value_save(store, "before", wp_slice("1", 1)), WP_OK);
    assert_int_equal(wp_store_value_save(store, "large", wp_slice(large, TEXT_SIZE)), WP_E_NO_SPACE);
    assert_int_not_equal(wp_store_value_save(store, "after", wp_slice("2", 1)), WP_OK);
    assert_int_not_equal(wp_store_delete_until(store, WP_TABLE_VALUES, INT64_MAX), WP_OK);
    assert_int_not_equal(wp_store_commit(store), WP_OK);

    assert_int_equal(wp_store_value_read(store, "before", &value), WP_E_NOT_FOUND);
    assert_int_equal(wp_store_value_read(store, "after", &value), WP_E_NOT_FOUND);
    assert_int_equal(wp_store_value_read(store, "keys", &value), WP_OK);
    assert_int_equal(wp_store_value_save(store, "after", wp_slice("2", 1)), WP_OK);
    assert_int_equal(wp_store_commit(store), WP_OK);
    rig_destroy(rig);
}

/* The store fills up at the first, second or third message of one turn. */
TEST(messages_of_a_failed_turn_all_arrive_later)
{
    for (uint32_t pages = 4; pages <= 36; pages += 16) {
        struct rig *rig = rig_create();
        struct rig_device *ann = rig_add(rig, "ann", "phone");
        struct rig_device *bob = rig_add(rig, "bob", "phone");
        rig_send(ann, "bob", "first");
        rig_run(rig);
        rig_down(bob);
        for (unsigned i = 0; i < 3; i++) {
            rig_send(ann, "bob", large);
        }
        rig_run(rig);

        wp_store_limit(bob->core->store, pages);
        rig_up(bob);
        while (bob->first) {
            rig_take(bob);
        }
        assert_int_equal(wp_core_turn(bob->core), WP_E_NO_SPACE);
        rig_down(bob);

        wp_store_limit(bob->core->store, 10000);
        rig_up(bob);
        rig_run(rig);
        assert_int_equal(
            wp_store_count(bob->core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_NEW, NULL), 4);
        assert_int_equal(wp_messages_unread(bob->core, NULL), 4);
        rig_destroy(rig);
    }
}

/* Every request of a failed turn is answered with an error, so none of them may be sent. */
TEST(a_send_in_a_failed_turn_is_not_queued)
{
    struct rig *rig = rig_create();
    struct rig_device *ann = rig_add(rig, "ann", "phone");
    struct rig_device *bob = rig_add(rig, "bob", "phone");
    const char *const texts[] = {large, "small"};
    wp_store_limit(ann->core->store, 4);
    for (unsigned i = 0; i < 2; i++) {
        struct wp_request request = {
            .in = json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "text", texts[i]),
            .out = json_object()};
        (void)wp_request_do(ann->core, &request);
        json_decref(request.in);
        json_decref(request.out);
    }
    assert_int_equal(wp_core_turn(ann->core), WP_E_NO_SPACE);
    wp_store_limit(ann->core->store, 10000);
    rig_run(rig);
    assert_string_equal(rig_chat(ann, "@bob"), "");
    assert_string_equal(rig_chat(bob, "@ann"), "");
    rig_destroy(rig);
}
