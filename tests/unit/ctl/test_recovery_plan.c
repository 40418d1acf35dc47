/* What the plan and the result of a restore say about the restored time. */
#include <stdint.h>
#include <string.h>

#include "ctl/recovery/plan.h"
#include "tests/support/capture.h"
#include "tests/support/test.h"

#define NOW_MS INT64_C(1800000000000)

/* The plan if `host` is NULL. The second shard's last change is `ahead_ms` after the clock. */
static const char *text_of(int64_t ahead_ms, const struct ctl_host *host)
{
    static struct capture capture;
    json_t *plan = json_pack("{s:I, s:[{s:I}{s:I}]}", "time_ms", (json_int_t)NOW_MS, "shards",
        "last_change_ms", (json_int_t)1, "last_change_ms", (json_int_t)(NOW_MS + ahead_ms));
    capture_begin(&capture, STDOUT_FILENO);
    if (host) {
        ctl_plan_result_print(plan, true, host);
    } else {
        ctl_plan_print(plan, true);
    }
    json_decref(plan);
    return capture_end(&capture);
}

TEST(test_a_time_that_is_ahead_is_to_be_set)
{
    const struct ctl_host host = {0};
    assert_non_null(strstr(text_of(3600000, NULL), "3600 s ahead"));
    assert_non_null(strstr(text_of(3600000, &host), "wardpostctl cluster set-time"));
    assert_null(strstr(text_of(5000, NULL), "set-time"));
    assert_null(strstr(text_of(-3600000, &host), "set-time"));
}
