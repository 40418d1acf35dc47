/* The rate limit for log lines: per key, in total, and the count of suppressed lines. */
#include <stdint.h>

#include "gateway/relay/log_limit.h"
#include "tests/support/test.h"

TEST(test_a_repeating_key_does_not_hide_another)
{
    struct wp_log_limit limit = {0};
    uint64_t suppressed;
    for (unsigned i = 0; i < 1000; i++) {
        assert_int_equal(wp_log_limit_allow(&limit, 1, i, &suppressed), i < WP_LOG_LIMIT_KEY_LINES_MAX);
    }
    assert_true(wp_log_limit_allow(&limit, 2, 1000, &suppressed));
    assert_int_equal(suppressed, 1000 - WP_LOG_LIMIT_KEY_LINES_MAX);
    assert_true(wp_log_limit_allow(&limit, 2, 1000, &suppressed));
    assert_int_equal(suppressed, 0);
}

TEST(test_many_keys_are_limited_until_the_window_ends)
{
    struct wp_log_limit limit = {0};
    uint64_t suppressed;
    for (unsigned key = 0; key < WP_LOG_LIMIT_LINES_MAX; key++) {
        assert_true(wp_log_limit_allow(&limit, key, 7, &suppressed));
    }
    assert_false(wp_log_limit_allow(&limit, 1000, 7 + WP_LOG_LIMIT_WINDOW_MS - 1, &suppressed));
    assert_true(wp_log_limit_allow(&limit, 1000, 7 + WP_LOG_LIMIT_WINDOW_MS, &suppressed));
    assert_int_equal(suppressed, 1);
}
