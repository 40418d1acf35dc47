/* The lock journal and held devices, for the operator. A change is answered only after its shard's leader has
 * written it to the journal or failed to; it takes effect in either case. */
#include <fnmatch.h>
#include <stdio.h>

#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/admin/admin_state.h"
#include "router/state/audit/journal.h"

static bool request_journalled(const struct admin_request *request)
{
    const char *pattern = request->route->pattern;
    return request->shard != WP_META_GROUP &&
           (strcmp(request->route->method, "DELETE") == 0 || json_object_get(request->body, "remove") ||
               fnmatch("*/@(lock|unlock|wipe|deactivate|suspend|resume|expire)", pattern, FNM_EXTMATCH) == 0);
}

struct journal_state {
    uint64_t last;
    uint64_t held;
};

[[nodiscard]] static int state_read(struct wp_reactor *reactor, uint32_t shard, void *ret_state)
{
    const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
    struct wp_machine_totals totals;
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, shard))) {
        return WP_E_NOT_LEADER;
    }
    wp_machine_totals(machine, &totals);
    *(struct journal_state *)ret_state =
        (struct journal_state){wp_machine_journal(machine)->last, totals.held};
    return WP_OK;
}

static struct admin_answer journal_get(struct wp_admin *admin, const struct admin_request *request)
{
    struct journal_state state = {0};
    int error = admin_call(admin, request->shard, state_read, &state, sizeof state);
    if (error) {
        return error == WP_E_NOT_LEADER ? admin_not_leader(admin, request->shard) : admin_failure(error);
    }
    return admin_ok(200, json_pack("{s:I, s:b, s:I}", "last", (json_int_t)state.last, "written",
                             admin_journal_flush(admin), "held", (json_int_t)state.held));
}

/* The leader's answer to journal_get, or a refusal. */
static struct admin_answer leader_get(struct wp_admin *admin, uint32_t shard)
{
    char path[48];
    struct admin_answer answer = journal_get(admin, &(struct admin_request){.shard = shard}), found;
    snprintf(path, sizeof path, "/v1/shards/%u/journal", shard);
    if (answer.status != 421 || admin_leader_ask(admin, shard, path, &found)) {
        return answer;
    }
    json_decref(answer.body);
    return found;
}

void admin_journal_shard_wait(struct wp_admin *admin, uint32_t shard)
{
    struct admin_answer answer = leader_get(admin, shard);
    if (!json_is_true(json_object_get(answer.body, "written"))) {
        (void)admin_journal_flush(admin); /* This router's replica may have the entry too. */
    }
    json_decref(answer.body);
}

void admin_journal_wait(struct wp_admin *admin, const struct admin_request *request)
{
    if (request_journalled(request)) {
        admin_journal_shard_wait(admin, request->shard);
    }
}

static struct admin_answer device_release(struct wp_admin *admin, const struct admin_request *request)
{
    const char *user = request->name, *device = request->device;
    Wp__CommandDeviceRelease command = WP__COMMAND_DEVICE_RELEASE__INIT;
    command.user = wp_lend_text(user);
    command.device = wp_lend_text(device);
    int error = admin_propose(admin, request->shard, WP_COMMAND_DEVICE_RELEASE, &command.base);
    switch (error) {
    case WP_OK:
        return admin_ok(200, json_pack("{s:s, s:s, s:b}", "user", user, "device", device, "held", false));
    case WP_E_NOT_FOUND:
        return admin_refusal(
            error, "user \"%s\" has no device \"%s\"; see wardpostctl device list %s", user, device, user);
    case WP_E_LOCKED:
        return admin_refusal(
            WP_E_DENIED, "%s/%s is locked, not held; see wardpostctl device unlock", user, device);
    default:
        return admin_failure(error);
    }
}

/* A failure leaves the remaining shards held; the request can be repeated. */
static struct admin_answer devices_release(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandDeviceRelease command = WP__COMMAND_DEVICE_RELEASE__INIT;
    json_int_t released = 0;
    (void)request;
    command.all = true;
    for (uint32_t shard = 1; shard <= admin->config.shard_count; shard++) {
        struct admin_answer before = leader_get(admin, shard);
        released += json_integer_value(json_object_get(before.body, "held"));
        json_decref(before.body);
        int error = admin_propose(admin, shard, WP_COMMAND_DEVICE_RELEASE, &command.base);
        if (error) {
            return admin_failure(error);
        }
    }
    return admin_ok(200, json_pack("{s:I}", "released", released));
}

const struct admin_route admin_journal_routes[] = {
    {"GET", "/v1/shards/*/journal", WP_OPERATOR_VIEWER, {NULL}, journal_get, ADMIN_READ},
    {"POST", "/v1/users/*/devices/*/release", WP_OPERATOR_HELPDESK, {NULL}, device_release,
        ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/devices/release", WP_OPERATOR_ADMIN, {NULL}, devices_release, ADMIN_AUDIT_REQUIRED},
    {0},
};
