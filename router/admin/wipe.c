/* /v1/users/U/devices/D/wipe: POST wants it, GET tells how far it is (docs/developer/device.md, "Lock and
 * wipe"). Who asks is known from the connection, so the second administrator is another login name; one whose
 * name the machine did not find (a number, "uid:1000") could be the first one again. */
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/admin/helpdesk.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/meta.h"

struct wipe {
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    char asked_by[WP_NAME_SIZE_MAX + 1];
    uint64_t asked_ms;
    uint64_t wiped_ms;
    struct wp_wiped_node nodes[WP_REPLICA_MEMBERS_MAX];
    uint32_t node_count;
};

static int state_read(struct wp_reactor *reactor, uint32_t shard, void *data)
{
    struct wipe *wipe = data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
    struct wp_device_view device;
    struct wp_share_view share;
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, shard))) {
        return WP_E_NOT_LEADER;
    }
    if (wp_machine_device_find(machine, wipe->user, wipe->device, &device) ||
        wp_machine_share_find(machine, device.mailbox, device.device, &share)) {
        return WP_E_NOT_FOUND;
    }
    strcpy(wipe->asked_by, share.asked_by);
    wipe->asked_ms = share.asked_ms;
    wipe->wiped_ms = share.wiped_ms;
    if (share.wiped_ms) {
        wipe->node_count = wp_reactor_wiped(
            reactor, shard, share.mailbox, share.device, wipe->nodes, WP_REPLICA_MEMBERS_MAX);
    }
    return WP_OK;
}

static struct admin_answer refusal(struct wp_admin *admin, const struct admin_request *request, int error)
{
    switch (error) {
    case WP_E_NOT_LEADER:
        return admin_not_leader(admin, request->shard);
    case WP_E_NOT_FOUND:
        return admin_refusal(
            error, "user \"%s\" has no enrolled device \"%s\"", request->name, request->device);
    case WP_E_AUTH:
        return admin_refusal(WP_E_DENIED,
            "cannot resolve %s to a login name, and a wipe requires two administrators with different names; "
            "try again when the user directory is available",
            request->http->actor);
    case WP_E_DENIED:
        return admin_refusal(error,
            "\"%s/%s\" is an integration's device and has no data that can be wiped; use wardpostctl device "
            "remove",
            request->name, request->device);
    default:
        return admin_failure(error);
    }
}

static struct admin_answer state_pack(const struct wipe *wipe)
{
    json_t *replicas = json_array();
    for (uint32_t i = 0; i < wipe->node_count; i++) {
        json_array_append_new(
            replicas, json_pack("{s:s, s:b}", "node", wipe->nodes[i].node, "erased", wipe->nodes[i].wiped));
    }
    return admin_ok(200, json_pack("{s:b, s:s, s:I, s:I, s:o}", "wiped", wipe->wiped_ms != 0, "asked_by",
                             wipe->asked_by, "asked_ms", (json_int_t)wipe->asked_ms, "wiped_ms",
                             (json_int_t)wipe->wiped_ms, "replicas", replicas));
}

static struct admin_answer wipe_get(struct wp_admin *admin, const struct admin_request *request)
{
    struct wipe wipe = {0};
    strncpy(wipe.user, request->name, WP_NAME_SIZE_MAX);
    strncpy(wipe.device, request->device, WP_NAME_SIZE_MAX);
    int error = admin_call(admin, request->shard, state_read, &wipe, sizeof(wipe));
    return error ? refusal(admin, request, error) : state_pack(&wipe);
}

/* Whether one administrator is enough. */
static int alone_read(struct wp_reactor *reactor, uint32_t shard, void *ret_alone)
{
    (void)shard;
    *(bool *)ret_alone = wp_policy_get(wp_reactor_roster(reactor), WP_POLICY_WIPE_ADMINS) == WP_WIPE_ADMINS_ONE;
    return WP_OK;
}

static struct admin_answer device_wipe(struct wp_admin *admin, const struct admin_request *request)
{
    char by[WP_NAME_SIZE_MAX + 1] = "";
    bool alone = false;
    strncpy(by, request->http->actor, WP_NAME_SIZE_MAX);
    by[strcspn(by, "(")] = '\0'; /* One person is the same administrator in a shell and in a console. */
    int error = admin_call(admin, request->shard, alone_read, &alone, sizeof(alone));
    bool helpdesk = admin_helpdesk_lacks(request, admin->config.helpdesk.wipe);
    if (!error && !alone && strchr(by, ':')) {
        error = WP_E_AUTH;
    }
    Wp__CommandDeviceWipe command = WP__COMMAND_DEVICE_WIPE__INIT;
    command.user = wp_lend_text(request->name);
    command.device = wp_lend_text(request->device);
    command.by = by;
    command.alone = alone && !helpdesk;
    command.from_helpdesk = helpdesk;
    error = error ? error : admin_propose(admin, request->shard, WP_COMMAND_DEVICE_WIPE, &command.base);
    return error ? refusal(admin, request, error)
                 : admin_ok(200, json_pack("{s:o*}", "needs_admin", helpdesk ? json_true() : NULL));
}

const struct admin_route admin_wipe_routes[] = {
    {"GET", "/v1/users/*/devices/*/wipe", WP_OPERATOR_VIEWER, {NULL}, wipe_get, ADMIN_READ},
    {"POST", "/v1/users/*/devices/*/wipe", WP_OPERATOR_HELPDESK, {NULL}, device_wipe,
        ADMIN_AUDIT_BEST_EFFORT},
    {0},
};
