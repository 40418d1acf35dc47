/* What the watch on the last resort logs. */
#include <stdint.h>
#include <string.h>

#include "router/admin/last_resort.h"
#include "tests/support/capture.h"
#include "tests/support/test.h"

static const char *log_of(struct wp_last_resort_log *log, const char *address, enum admin_reach reach)
{
    static struct capture capture;
    capture_begin(&capture, STDERR_FILENO);
    wp_last_resort_note(log, address, reach);
    return capture_end(&capture);
}

TEST(test_each_change_is_logged_once)
{
    struct wp_last_resort_log log = {.is_clear = true};
    assert_string_equal(log_of(&log, "desk", ADMIN_REACH_SOMEBODY), "");
    assert_non_null(strstr(log_of(&log, "desk", ADMIN_REACH_NOBODY), "event=last_resort_lost"));
    assert_string_equal(log_of(&log, "desk", ADMIN_REACH_NOBODY), "");
    assert_string_equal(log_of(&log, "", ADMIN_REACH_UNKNOWN), "");
    assert_non_null(strstr(log_of(&log, "ada", ADMIN_REACH_SOMEBODY), "event=last_resort_restored"));
    assert_string_equal(log_of(&log, "ada", ADMIN_REACH_SOMEBODY), "");
}

TEST(test_a_router_that_takes_over_logs_its_first_result)
{
    struct wp_last_resort_log log = {0};
    assert_string_equal(log_of(&log, "ada", ADMIN_REACH_UNKNOWN), "");
    assert_non_null(strstr(log_of(&log, "ada", ADMIN_REACH_SOMEBODY), "event=last_resort_restored"));
    assert_string_equal(log_of(&log, "ada", ADMIN_REACH_SOMEBODY), "");
}
