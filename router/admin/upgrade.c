/* Finds what the feature level waits for. The servers and the calendar are judged in cluster/meta/upgrade.h,
 * and the devices here. An outdated one holds the level back if it has connected within a day, if its owner
 * holds a role within the next day, or if its owner is named as a role's step or as the last resort. One that
 * is refused already holds nothing back.
 *
 * 1. A shard that does not answer holds the level back, because it may have such a device.
 * 2. Every router judges, so that each can say the same. Only the leader of the meta group acts.
 * 3. It acts through the route of `cluster upgrade`, which checks the servers again and writes the audit
 * record. */
#include "router/admin/upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/metric.h"
#include "cluster/meta/upgrade.h"
#include "cluster/raft/group.h"
#include "router/admin/meta.h"
#include "router/delivery/dispatch.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/meta.h"
#include "router/state/directory/roles.h"
#include "router/state/reads/listing.h"

#define DAY_MS (WP_UPGRADE_DAY_S * 1000)
#define INTERVAL_S 3
#define SUMMARY_DEVICES_MAX 10U

/* What one shard's leader knows. */
struct shard_survey {
    uint32_t shard;
    uint64_t now_ms;
    const struct wp_dispatch *dispatch;
    json_t *devices, *holders, *covers; /* `devices` stays NULL unless this router leads the shard. */
};

static void device_add(void *context, const struct wp_outdated_device *device)
{
    const struct shard_survey *survey = context;
    bool is_recent = device->seen_ms + DAY_MS > survey->now_ms ||
                     wp_dispatch_device_attached(survey->dispatch, device->mailbox, device->number);
    json_array_append_new(
        survey->devices, json_pack("{s:s, s:s, s:s?, s:b, s:b}", "user", device->user, "device",
                             device->device, "release", device->release.name[0] ? device->release.name : NULL,
                             "refused", device->is_refused, "recent", is_recent));
}

static void role_add(const struct shard_survey *survey, const struct wp_rota *rota)
{
    for (size_t i = 0; i < rota->role->n_steps; i++) {
        json_object_set_new(survey->covers, rota->role->steps[i]->address, json_true());
    }
    for (const struct wp_span *span = wp_rota_span(rota, survey->now_ms);
        span < rota->spans + rota->span_count && span->from_ms < survey->now_ms + DAY_MS; span++) {
        if (span->holder) {
            json_object_set_new(survey->holders, span->holder->address, json_true());
        }
    }
}

static void shard_survey_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t)
{
    struct shard_survey *survey = task->data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, survey->shard);
    if (machine && wp_group_leading(wp_reactor_group(reactor, survey->shard))) {
        survey->now_ms = wp_reactor_time(reactor);
        survey->dispatch = wp_reactor_dispatch(reactor, survey->shard);
        survey->devices = json_array();
        survey->holders = json_object();
        survey->covers = json_object();
        wp_machine_outdated_devices_each(machine, device_add, survey);
        uint32_t count = 0;
        const struct wp_rota **rotas = wp_machine_roles(machine, &count);
        for (uint32_t i = 0; rotas && i < count; i++) {
            role_add(survey, rotas[i]);
        }
        free((void *)rotas);
    }
    admin_job_finish(task);
}

static void shard_survey_free(struct admin_task *task)
{
    struct shard_survey *survey = task->data;
    json_decref(survey->devices);
    json_decref(survey->holders);
    json_decref(survey->covers);
    free(survey);
}

static struct admin_answer shard_get(struct wp_admin *admin, const struct admin_request *request)
{
    struct shard_survey *survey = calloc(1, sizeof *survey);
    struct admin_task *task =
        survey ? admin_task_create(admin, shard_survey_run, shard_survey_free, survey) : NULL;
    if (!task) {
        free(survey);
        return admin_failure(WP_E_NOMEM);
    }
    survey->shard = request->shard;
    struct admin_answer answer;
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, request->shard));
    if (error) {
        answer = admin_failure(error);
    } else if (!survey->devices) {
        answer = admin_not_leader(admin, request->shard);
    } else {
        answer = admin_ok(200, json_pack("{s:O, s:O, s:O}", "devices", survey->devices, "holders",
                                   survey->holders, "covers", survey->covers));
    }
    admin_task_release(task);
    return answer;
}

/* What the whole cluster says. */
struct survey {
    struct wp_upgrade_servers servers;
    bool is_held;
    json_t *devices;        /* The outdated ones, each with `waited_for`. */
    json_t *missing_shards; /* Those whose devices are unknown. */
    size_t waited_count;
};

static bool is_leader_current(const struct wp_overview *overview, uint32_t shard)
{
    const struct wp_overview_node *leader =
        wp_overview_node(overview, wp_raft_id_node(overview->groups[shard].leader));
    return leader && leader->reachable && leader->level_max >= WP_FEATURE_LEVEL_MAX;
}

static void devices_survey(struct wp_admin *admin, const struct wp_overview *overview, struct survey *survey)
{
    json_t *holders = json_object(), *covers = json_object();
    char last_resort[WP_POLICY_VALUE_SIZE];
    if (!admin_policy_text(admin, WP_POLICY_DEFAULT_COVER, last_resort)) {
        json_object_set_new(covers, last_resort, json_true());
    }
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        char path[ADMIN_PATH_SIZE];
        struct admin_answer part = {};
        (void)snprintf(path, sizeof path, "/v1/shards/%u/outdated", shard);
        if (is_leader_current(overview, shard)) {
            part = admin_leader_read(admin, &(struct admin_request){.shard = shard}, path, shard_get);
        }
        if (json_array_extend(survey->devices, json_object_get(part.body, "devices")) ||
            json_object_update(holders, json_object_get(part.body, "holders")) ||
            json_object_update(covers, json_object_get(part.body, "covers"))) {
            json_array_append_new(survey->missing_shards, json_integer(shard));
        }
        json_decref(part.body);
    }
    for (size_t i = 0; i < json_array_size(survey->devices); i++) {
        json_t *device = json_array_get(survey->devices, i);
        bool has_role = wp_json_true(holders, wp_json_text(device, "user"));
        bool is_cover = wp_json_true(covers, wp_json_text(device, "user"));
        bool is_needed = has_role || is_cover || wp_json_true(device, "recent");
        bool is_waited_for = is_needed && !wp_json_true(device, "refused");
        json_object_update_new(device, json_pack("{s:b, s:b, s:b}", "role_holder", has_role, "cover",
                                           is_cover, "waited_for", is_waited_for));
        survey->waited_count += is_waited_for;
    }
    json_decref(holders);
    json_decref(covers);
}

static bool is_unfinished(const struct wp_overview *overview)
{
    return overview->roster_version > 0 && overview->feature_level < WP_FEATURE_LEVEL_MAX;
}

/* The devices are left to devices_survey. */
static void survey_begin(
    struct wp_admin *admin, const struct wp_overview *overview, struct survey *ret_survey)
{
    char policy[WP_POLICY_VALUE_SIZE] = "";
    *ret_survey = (struct survey){.devices = json_array(), .missing_shards = json_array()};
    ret_survey->is_held =
        admin_policy_text(admin, WP_POLICY_AUTO_UPGRADE, policy) || strcmp(policy, "on") != 0;
    wp_upgrade_servers_check(overview, &ret_survey->servers);
}

static void survey_fini(struct survey *survey)
{
    json_decref(survey->devices);
    json_decref(survey->missing_shards);
}

static bool waits_only_for_time(const struct survey *survey)
{
    return !survey->is_held && survey->servers.count == 0 && survey->waited_count == 0 &&
           json_array_size(survey->missing_shards) == 0;
}

/* With `is_whole`, it lists every outdated device, and otherwise the first few that the level waits for. */
static json_t *survey_pack(struct wp_admin *admin, const struct wp_overview *overview, bool is_whole)
{
    struct survey survey;
    survey_begin(admin, overview, &survey);
    devices_survey(admin, overview, &survey);
    json_t *servers = json_array(), *devices = json_array();
    for (uint32_t i = 0; i < survey.servers.count; i++) {
        const struct wp_upgrade_server *server = &survey.servers.waited_for[i];
        json_array_append_new(
            servers, json_pack("{s:s, s:b}", "name", server->name, "absent", server->is_absent));
    }
    for (size_t i = 0; i < json_array_size(survey.devices); i++) {
        json_t *device = json_array_get(survey.devices, i);
        if (is_whole ||
            (wp_json_true(device, "waited_for") && json_array_size(devices) < SUMMARY_DEVICES_MAX)) {
            json_array_append(devices, device);
        }
    }
    json_t *due = json_null();
    if (is_unfinished(overview) && waits_only_for_time(&survey)) {
        due = json_integer((json_int_t)wp_upgrade_time_s(&survey.servers, overview->now_s) * 1000);
    }
    json_t *packed = json_pack("{s:i, s:b, s:o, s:o, s:I, s:O, s:o}", "level", (int)WP_FEATURE_LEVEL_MAX,
        "held", survey.is_held, "servers", servers, "devices", devices, "devices_waited_for",
        (json_int_t)survey.waited_count, "missing_shards", survey.missing_shards, "due_ms", due);
    survey_fini(&survey);
    return packed;
}

json_t *admin_upgrade_summary(struct wp_admin *admin, const struct wp_overview *overview)
{
    return is_unfinished(overview) ? survey_pack(admin, overview, false) : json_null();
}

static struct admin_answer upgrade_get(struct wp_admin *admin, const struct admin_request *)
{
    struct wp_overview *overview;
    int error = admin_overview(admin, &overview);
    if (error) {
        return admin_failure(error);
    }
    json_t *body = json_pack("{s:o}", "upgrade", survey_pack(admin, overview, true));
    free(overview);
    return admin_ok(200, body);
}

const struct admin_route admin_upgrade_routes[] = {
    {"GET", "/v1/cluster/upgrade", WP_OPERATOR_VIEWER, {NULL}, upgrade_get, ADMIN_READ},
    {"GET", "/v1/shards/*/outdated", WP_OPERATOR_VIEWER, {NULL}, shard_get, ADMIN_READ},
    {0},
};

[[nodiscard]] static int meta_leading_check(struct wp_reactor *reactor, uint32_t, void *)
{
    return wp_reactor_leads_meta(reactor) ? WP_OK : WP_E_NOT_LEADER;
}

/* Returns whether this router has raised the level. */
static bool level_raise(struct wp_admin *admin, uint32_t before)
{
    if (admin_call(admin, WP_META_GROUP, meta_leading_check, &before, sizeof before)) {
        return false;
    }
    struct wp_buffer body = WP_BUFFER_INIT;
    const struct wp_management_request request = {
        .method = "POST", .path = "/v1/cluster/upgrade", .actor = "auto_upgrade", .role = WP_OPERATOR_ADMIN};
    bool is_raised = wp_admin_handle(admin, &request, &body) == 200;
    if (is_raised) {
        wp_log(WP_LOG_INFO, "feature_level_raised", "from=%u to=%u", before, WP_FEATURE_LEVEL_MAX);
    }
    wp_buffer_free(&body);
    return is_raised;
}

/* Raises the level if that is due, and returns whether it is overdue. The shards are asked only if they
 * matter. */
static bool upgrade_advance(struct wp_admin *admin, const struct wp_overview *overview)
{
    struct survey survey;
    survey_begin(admin, overview, &survey);
    bool is_due = wp_upgrade_time_s(&survey.servers, overview->now_s) == overview->now_s;
    if (waits_only_for_time(&survey) && (is_due || wp_upgrade_is_overdue(&survey.servers, true))) {
        devices_survey(admin, overview, &survey);
    }
    bool is_overdue = !survey.is_held && wp_upgrade_is_overdue(&survey.servers, survey.waited_count > 0);
    if (is_due && waits_only_for_time(&survey) && level_raise(admin, overview->feature_level)) {
        is_overdue = false;
    }
    survey_fini(&survey);
    return is_overdue;
}

static void watch_run(void *context)
{
    struct wp_overview *overview;
    if (!admin_overview(context, &overview)) {
        wp_metric_set(WP_M_UPGRADE_OVERDUE, is_unfinished(overview) && upgrade_advance(context, overview));
        free(overview);
    }
}

int wp_admin_upgrade_watch_start(struct wp_admin *admin)
{
    tzset(); /* localtime_r need not read the time zone itself. */
    admin->upgrade_watch = (struct admin_periodic){
        .name = "upgrade", .interval_s = INTERVAL_S, .run = watch_run, .context = admin};
    return admin_periodic_start(&admin->upgrade_watch);
}

void wp_admin_upgrade_watch_stop(struct wp_admin *admin)
{
    admin_periodic_stop(&admin->upgrade_watch);
}
