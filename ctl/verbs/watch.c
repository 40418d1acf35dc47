/* The verb `user watch`. */
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "ctl/access/access.h"
#include "proto/intake.h"

[[nodiscard]] static int user_watch(const struct ctl_arguments *arguments)
{
    const char *limit = arguments->words[1];
    uint64_t limit_s = wp_duration_parse_ms(limit) / 1000;
    int status = ctl_user_check(arguments->name);
    if (!status && ((limit_s == 0 && strcmp(limit, "off") != 0) || limit_s > (uint64_t)WP_SILENCE_S_MAX)) {
        status = ctl_fail(
            CTL_USAGE, "\"%s\" is not a valid limit: give up to 30d, such as 90s, 10m or 2h, or off", limit);
    }
    char path[128];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/v1/users/%.64s/watch", arguments->name);
    status = status ? status
                    : ctl_call_once(arguments, "POST", path,
                          json_pack("{s:I}", "silence_max_s", (json_int_t)limit_s), &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status && limit_s) {
        printf("%s raises the alarm sender-silent after %s of silence\n", arguments->name, limit);
    } else if (!status) {
        printf("%s is not watched\n", arguments->name);
    }
    json_decref(answer);
    return status;
}

const struct ctl_verb ctl_watch_verbs[] = {
    {"user watch", "USER LIMIT", "raise an alarm when an integration is silent for so long; off ends that",
        "wardpostctl user watch lab 10m", FOR_CLUSTER, .run = user_watch,
        .audit = {{"POST /v1/users/*/watch", "user watch"}}},
    {0},
};
