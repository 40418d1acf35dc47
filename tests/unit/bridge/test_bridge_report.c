/* What a bridge logs about the cluster's epoch. */
#include <stdint.h>
#include <string.h>

#include "bridge/core/report.h"
#include "tests/support/capture.h"
#include "tests/support/test.h"

static const char *login_log(uint64_t epoch)
{
    static struct capture capture;
    capture_begin(&capture, STDERR_FILENO);
    wp_bridge_report_epoch(epoch);
    return capture_end(&capture);
}

TEST(test_only_a_change_of_the_epoch_is_a_restore)
{
    assert_non_null(strstr(login_log(500), "event=cluster_epoch epoch=500"));
    assert_string_equal(login_log(500), "");
    assert_non_null(strstr(login_log(900), "event=cluster_restored epoch=900"));
    assert_non_null(strstr(login_log(700), "event=cluster_restored epoch=700")); /* By a corrected clock. */
}
