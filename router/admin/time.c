/* /v1/cluster/time: sets the cluster's time to the routers' clocks. The roster carries the correction to
 * every reactor, and each shard's leader then proposes it. */
#include <stdio.h>

#include "base/error.h"
#include "cluster/meta/time_correction.h"
#include "router/admin/meta.h"
#include "router/reactor/replicas/meta.h"

struct time_plan {
    struct wp_roster_asked asked;
    int64_t step_ms;
};

[[nodiscard]] static int time_plan(struct wp_reactor *reactor, uint32_t shard, void *data)
{
    struct time_plan *plan = data;
    Wp__CommandTimeSet correction;
    (void)shard;
    int error = wp_reactor_correction_plan(reactor, &correction, &plan->step_ms);
    if (error) {
        return error;
    }
    (void)snprintf(plan->asked.name, sizeof plan->asked.name, "%s", WP_TIME_CORRECTION_KEY);
    wp_time_correction_format(&correction, plan->asked.value);
    return WP_OK;
}

static struct admin_answer time_set(struct wp_admin *admin, const struct admin_request *request)
{
    struct time_plan plan = {0};
    struct admin_answer refusal;
    (void)request;
    int error = admin_call(admin, 1, time_plan, &plan, sizeof plan);
    if (error == WP_E_CLOCK) {
        return admin_refusal(
            WP_E_UNAVAILABLE, "the routers' clocks disagree or are not set; correct them first");
    }
    if (error && error != WP_E_EXISTS) {
        return admin_failure(error);
    }
    if (!error && admin_change_perform(admin, WP_META_POLICY, &plan.asked, &refusal)) {
        return refusal;
    }
    return admin_ok(200, json_pack("{s:I}", "step_ms", (json_int_t)plan.step_ms));
}

const struct admin_route admin_time_routes[] = {
    {"POST", "/v1/cluster/time", WP_OPERATOR_ADMIN, {NULL}, time_set, ADMIN_AUDIT_BEST_EFFORT},
    {0},
};
