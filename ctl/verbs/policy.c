/* Why this file exists: the verbs about choices that hold for all routers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/try.h"
#include "ctl/io/confirm.h"
#include "ctl/cluster/goal.h"
#include "proto/address.h"
#include "proto/policy.h"
#include "ctl/verbs/cover.h"
#include "ctl/verbs/history.h"

#define KEEP_DAYS_DEFAULT 90UL /* A phone's own period, which applies while the policy is 0. */

static int ctl_policy_list(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {{"policy", "POLICY"}, {"value", "VALUE"},
        {"values", "ALLOWED"}, {"meaning", "MEANING"}, {NULL, NULL}};
    json_t *answer;
    int status = ctl_call_once(arguments, "GET", "/v1/policies", NULL, &answer);
    if (!status) {
        if (arguments->json) {
            ctl_print_json(answer);
        } else {
            ctl_print_table(json_object_get(answer, "policies"), columns);
        }
        json_decref(answer);
    }
    return status;
}

static unsigned long keep_days_of(const char *value)
{
    unsigned long days = strtoul(value, NULL, 10);
    return days > 0 ? days : KEEP_DAYS_DEFAULT;
}

static int keep_days_confirm(const struct ctl_arguments *arguments, const char *value)
{
    json_t *answer;
    WP_TRY(ctl_call_once(arguments, "GET", "/v1/policies", NULL, &answer));
    unsigned long before = keep_days_of(ctl_policy_of(answer, arguments->name)), after = keep_days_of(value);
    json_decref(answer);
    if (after >= before) {
        return CTL_OK;
    }
    char warning[192];
    snprintf(warning, sizeof warning,
        "This shortens the period in days from %lu to %lu. Every device then deletes its older messages, "
        "which cannot be undone.",
        before, after);
    return ctl_confirm(warning, "delete");
}

static int ctl_policy_set(const struct ctl_arguments *arguments)
{
    char path[160], done[256], cover[WP_ADDRESS_SIZE];
    const char *value = arguments->words[1];
    if (!wp_address_valid(arguments->name)) {
        return ctl_fail(CTL_NOT_FOUND, "unknown policy \"%s\"; see wardpostctl policy list", arguments->name);
    }
    const struct wp_policy_row *row = wp_policy_find(arguments->name);
    if (row && row->type == WP_POLICY_TYPE_ADDRESS) {
        int status = ctl_cover_resolve(arguments, value, cover);
        if (status) {
            return status;
        }
        value = cover;
    }
    if (row == &wp_policies[WP_POLICY_DEVICE_KEEP_DAYS] && !arguments->yes) {
        WP_TRY(keep_days_confirm(arguments, value));
    }
    snprintf(path, sizeof path, "/v1/policies/%s", arguments->name);
    snprintf(done, sizeof done, "%s set to %s on all routers", arguments->name, value);
    int status = ctl_change(arguments, path, json_pack("{s:s}", "value", value), NULL, done);
    return status ? status : ctl_history_policy_follow(arguments, arguments->name, value);
}

const struct ctl_verb ctl_policy_verbs[] = {
    {"policy list", NULL, "list the cluster-wide policies and limits", "wardpostctl policy list", FOR_CLUSTER,
        .run = ctl_policy_list},
    {"policy set", "POLICY VALUE", "change a cluster-wide policy or limit",
        "wardpostctl policy set late_device oldest", FOR_CLUSTER | FOR_POLICY, .run = ctl_policy_set,
        .audit = {{"POST /v1/policies/*", "policy set"}}},
    {0},
};
