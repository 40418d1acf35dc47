/* Correct replicas must have the same digest for each entry, or routers would warn falsely. A restart is what
 * sets replicas apart: it rebuilds their tables in another order, and drops whatever they kept only in
 * memory. */
#include "tests/support/test.h"
#include "tests/unit/router/recorded_shard.h"

static uint64_t entries_with_writes;

static void replicas_compare(const char *path)
{
    struct recorded_shard steady;
    struct recorded_shard restarted;
    recorded_open(&steady, path);
    recorded_open(&restarted, path);
    while (recorded_next(&steady) && recorded_next(&restarted)) {
        uint64_t expected;
        uint64_t digest;
        assert_int_equal(recorded_restart(&restarted), WP_OK);
        assert_int_equal(recorded_apply(&steady, &expected), WP_OK);
        assert_int_equal(recorded_apply(&restarted, &digest), WP_OK);
        if (digest != expected) {
            fail_msg("%s: entry %u makes other writes after a restart", path, steady.index);
        }
        entries_with_writes += digest != 0;
    }
    recorded_close(&steady);
    recorded_close(&restarted);
}

TEST(a_restart_before_each_entry_changes_no_digest)
{
    recorded_logs_each(14, replicas_compare);
    print_message("%llu entries compared\n", (unsigned long long)entries_with_writes);
    assert_true(entries_with_writes > 5000);
}
