/* /v1/policies: what holds for all routers, kept by the meta group. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/error.h"
#include "router/admin/meta.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/meta.h"

#define EFFECT_WAITS 400u
#define EFFECT_WAIT_MS 5L

/* --- the roster of this router
 * --- */

struct policies {
    struct wp_roster *roster; /* one reference; NULL until the job ran */
};

static void policies_free(struct admin_task *task)
{
    struct policies *policies = task->data;
    wp_roster_release(&policies->roster);
    free(policies);
}

static void policies_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    ((struct policies *)task->data)->roster = wp_roster_retain(wp_reactor_roster(reactor));
    admin_job_finish(task);
}

int admin_roster_get(struct wp_admin *admin, struct wp_roster **ret_roster)
{
    struct policies *policies = calloc(1, sizeof(*policies));
    struct admin_task *task =
        policies ? admin_task_create(admin, policies_run, policies_free, policies) : NULL;
    if (!task) {
        free(policies);
        return WP_E_NOMEM;
    }
    int error = admin_task_perform(task, 1); /* reactor 0 */
    if (!error) {
        *ret_roster = wp_roster_retain(policies->roster);
    }
    admin_task_release(task);
    return error;
}

int admin_policy_text(struct wp_admin *admin, enum wp_policy policy, char ret_text[WP_POLICY_VALUE_SIZE])
{
    struct wp_roster *roster = NULL;
    int error = admin_roster_get(admin, &roster);
    wp_policy_text(roster, policy, ret_text);
    wp_roster_release(&roster);
    return error;
}

/* --- list
 * --- */

static json_t *policies_pack(const struct wp_roster *roster)
{
    json_t *rows = json_array();
    for (int i = 0; i < WP_POLICY_COUNT; i++) {
        enum wp_policy policy = (enum wp_policy)i;
        char value[WP_POLICY_VALUE_SIZE], values[WP_POLICY_VALUE_SIZE];
        wp_policy_text(roster, policy, value);
        wp_policy_values(policy, values);
        json_array_append_new(
            rows, json_pack("{s:s, s:s, s:s, s:s}", "policy", wp_policy_name(policy), "value", value,
                      "values", values, "meaning", wp_policy_meaning(policy)));
    }
    return rows;
}

static struct admin_answer policy_list(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    struct wp_roster *roster = NULL;
    int error = admin_roster_get(admin, &roster);
    struct admin_answer answer =
        error ? admin_failure(error) : admin_ok(200, json_pack("{s:o}", "policies", policies_pack(roster)));
    wp_roster_release(&roster);
    return answer;
}

/* --- set
 * --- */

struct setting {
    enum wp_policy policy;
    char value[WP_POLICY_VALUE_SIZE];
};

/* WP_E_BUSY until the shard's reactor knows the value, and its replica here has applied the limits. */
static int effect_check(struct wp_reactor *reactor, uint32_t shard, void *data)
{
    const struct setting *setting = data;
    const struct wp_roster *roster = wp_reactor_roster(reactor);
    const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
    char value[WP_POLICY_VALUE_SIZE];
    struct wp_machine_limits limits = {0};
    wp_policy_text(roster, setting->policy, value);
    wp_policy_limits(roster, &limits);
    bool due = machine && wp_machine_limits_due(machine, roster->version, &limits);
    return due || strcmp(value, setting->value) != 0 ? WP_E_BUSY : WP_OK;
}

/* Each shard takes the limits into its own log a moment later, and the operator's next message must find them
 * there. The wait is bounded: a shard without a leader takes them before its next message anyway. */
static void effect_wait(struct wp_admin *admin, enum wp_policy policy, const char *value)
{
    struct setting setting = {.policy = policy};
    snprintf(setting.value, sizeof(setting.value), "%s", value);
    for (uint32_t shard = 1, waits = 0; shard <= admin->config.shard_count && waits < EFFECT_WAITS;) {
        int error = admin_call(admin, shard, effect_check, &setting, sizeof(setting));
        if (error == WP_E_BUSY) {
            nanosleep(&(struct timespec){.tv_nsec = EFFECT_WAIT_MS * 1000000L}, NULL);
            waits++;
        } else if (error) {
            return;
        } else {
            shard++;
        }
    }
}

static struct admin_answer policy_set(struct wp_admin *admin, const struct admin_request *request)
{
    const char *name = request->name;
    const char *value = json_string_value(json_object_get(request->body, "value"));
    struct wp_roster_asked asked = {0};
    struct admin_answer refusal;
    struct wp_roster *roster = NULL;
    enum wp_policy policy;
    int error = wp_policy_check(name, value ? value : "", &policy);
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(error, "unknown policy \"%.40s\"; see wardpostctl policy list", name);
    }
    if (error) {
        char values[WP_POLICY_VALUE_SIZE];
        wp_policy_values(policy, values);
        return admin_refusal(error, "invalid value for %s; allowed: %s", name, values);
    }
    error = admin_roster_get(admin, &roster);
    if (error) {
        return admin_failure(error);
    }
    const char *clash = wp_policy_clash(roster, policy, value);
    uint32_t level = wp_policies[policy].level;
    bool too_new = level > WP_FEATURE_LEVEL_FLOOR && level > wp_roster_level(roster);
    wp_roster_release(&roster);
    if (too_new) {
        return admin_failure(WP_E_FEATURE_LEVEL);
    }
    if (clash) {
        return admin_refusal(WP_E_INVALID, "%s; see wardpostctl policy list", clash);
    }
    snprintf(asked.name, sizeof(asked.name), "%s", name);
    snprintf(asked.value, sizeof(asked.value), "%s", value);
    if (admin_change_perform(admin, WP_META_POLICY, &asked, &refusal)) {
        return refusal;
    }
    effect_wait(admin, policy, asked.value);
    return admin_ok(200, json_pack("{s:s, s:s}", "policy", name, "value", asked.value));
}

const struct admin_route admin_policy_routes[] = {
    {"GET", "/v1/policies", WP_OPERATOR_VIEWER, {NULL}, policy_list, ADMIN_READ},
    {"POST", "/v1/policies/*", WP_OPERATOR_ADMIN, {"value"}, policy_set, ADMIN_AUDIT_REQUIRED},
    {0},
};
