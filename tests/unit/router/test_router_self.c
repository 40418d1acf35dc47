/* Which node a router is, when a crash took its roster back to before it was added, or when it was removed.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "base/error.h"
#include "cluster/meta/self.h"
#include "tests/support/sim_store/sim.h"

static void key_of(char letter, char key[WP_KEY_TEXT_SIZE])
{
    memset(key, letter, WP_KEY_TEXT_SIZE - 1);
    key[WP_KEY_TEXT_SIZE - 1] = 0;
}

/* What is found on a disk with the meta group's replica `stored` (0 = none) and a roster of nodes 1 to 3,
 * whose keys are a, b and c; node 3 was removed. */
static int found(uint64_t stored, char own_key, uint32_t *ret_self)
{
    struct wp_store *store = wp_sim_create();
    struct wp_roster *roster = wp_roster_create(1);
    char key[WP_KEY_TEXT_SIZE];
    for (uint32_t i = 0; i < 3; i++) {
        roster->nodes[i].number = i + 1;
        key_of((char)('a' + i), roster->nodes[i].key);
    }
    roster->nodes[2].state = WP_NODE_REMOVED;
    roster->node_count = roster->last_node = 3;
    roster->version = 1;
    if (stored) {
        const struct wp_log_hard_state hard = {.term = 2, .replica = stored};
        const struct wp_log_write write = {.shard = WP_META_GROUP, .hard = &hard};
        assert_int_equal(wp_log_submit(store, &write), WP_OK);
        assert_int_equal(wp_sim_sync(store, 0), WP_OK);
    }
    key_of(own_key, key);
    int error = wp_self_find(store, roster, key, ret_self);
    wp_roster_release(&roster);
    wp_store_close(&store);
    return error;
}

static void the_roster_tells_who_is_in_it(void **state)
{
    uint32_t self;
    (void)state;
    assert_int_equal(found(0, 'b', &self), WP_OK);
    assert_int_equal(self, 2);
    assert_int_equal(found(WP_RAFT_ID(2, 5), 'b', &self), WP_OK);
    assert_int_equal(self, 2);
}

static void who_never_joined_has_no_number(void **state)
{
    uint32_t self;
    (void)state;
    assert_int_equal(found(0, 'x', &self), WP_OK);
    assert_int_equal(self, 0);
}

static void replicas_tell_it_when_the_roster_is_older_than_the_addition(void **state)
{
    uint32_t self;
    (void)state;
    assert_int_equal(found(WP_RAFT_ID(4, 0), 'd', &self), WP_OK);
    assert_int_equal(self, 4);
    /* Removed as 3, emptied and added again as 5. */
    assert_int_equal(found(WP_RAFT_ID(5, 0), 'c', &self), WP_OK);
    assert_int_equal(self, 5);
}

static void who_was_removed_is_told_so(void **state)
{
    uint32_t self;
    (void)state;
    assert_int_equal(found(WP_RAFT_ID(3, 0), 'c', &self), WP_E_DENIED);
    /* Its row went to another node. */
    assert_int_equal(found(WP_RAFT_ID(3, 0), 'x', &self), WP_E_DENIED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_roster_tells_who_is_in_it),
        cmocka_unit_test(who_never_joined_has_no_number),
        cmocka_unit_test(replicas_tell_it_when_the_roster_is_older_than_the_addition),
        cmocka_unit_test(who_was_removed_is_told_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
