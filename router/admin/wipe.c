/* /v1/users/U/devices/D/wipe: POST wants it, GET tells how far it is (docs/device.md, "Lock and wipe"). Who
 * asks is known from the connection, so the second administrator is another login name; one whose name the
 * machine did not find (a number, "uid:1000") could be the first one again. */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/admin/admin_state.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/meta.h"

struct wipe {
    struct wp_answer answer; /* first: the reactor gives it back */
    struct admin_task *task;
    uint32_t shard;
    int error;
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    char by[WP_NAME_SIZE_MAX + 1];
    char asked_by[WP_NAME_SIZE_MAX + 1];
    uint64_t asked_ms;
    uint64_t wiped_ms;
    struct wp_wiped_node nodes[WP_REPLICA_MEMBERS_MAX];
    uint32_t node_count;
};

static void wipe_free(struct admin_task *task)
{
    free(task->data);
}

static void wipe_answered(struct wp_answer *answer, uint32_t item, int error)
{
    (void)item;
    struct wipe *wipe = (struct wipe *)answer;
    wipe->error = error;
    admin_job_finish(wipe->task);
}

static void order_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct wipe *wipe = task->data;
    Wp__CommandDeviceWipe command = WP__COMMAND_DEVICE_WIPE__INIT;
    command.user = wipe->user;
    command.device = wipe->device;
    command.by = wipe->by;
    command.alone = wp_policy_get(wp_reactor_roster(reactor), WP_POLICY_WIPE_ADMINS) == WP_WIPE_ADMINS_ONE;
    wipe->answer.answered = wipe_answered;
    wipe->task = task;
    int error = !command.alone && strchr(wipe->by, ':')
                    ? WP_E_AUTH
                    : wp_reactor_propose(
                          reactor, wipe->shard, WP_COMMAND_DEVICE_WIPE, &command.base, &wipe->answer, 0);
    if (error) {
        wipe->error = error;
        admin_job_finish(task);
    }
}

static int state_read(struct wipe *wipe, struct wp_reactor *reactor)
{
    const struct wp_machine *machine = wp_reactor_machine(reactor, wipe->shard);
    struct wp_device_view device;
    struct wp_share_view share;
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, wipe->shard))) {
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
            reactor, wipe->shard, share.mailbox, share.device, wipe->nodes, WP_REPLICA_MEMBERS_MAX);
    }
    return WP_OK;
}

static void state_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct wipe *wipe = task->data;
    wipe->error = state_read(wipe, reactor);
    admin_job_finish(task);
}

static struct admin_answer refusal(struct wp_admin *admin, const struct wipe *wipe)
{
    switch (wipe->error) {
    case WP_E_NOT_LEADER:
        return admin_not_leader(admin, wipe->shard);
    case WP_E_NOT_FOUND:
        return admin_refusal(
            wipe->error, "user \"%s\" has no device \"%s\" with keys", wipe->user, wipe->device);
    case WP_E_AUTH:
        return admin_refusal(WP_E_DENIED,
            "this machine found no login name for %s, and a wipe takes two administrators with different "
            "names: try again when its directory of users answers",
            wipe->by);
    case WP_E_DENIED:
        return admin_refusal(wipe->error,
            "\"%s/%s\" has a secret and keeps nothing that the cluster could lock: remove it", wipe->user,
            wipe->device);
    default:
        return admin_refusal(wipe->error, "not possible now: %s", wp_error_text(wipe->error));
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

struct admin_answer admin_device_wipe(
    struct wp_admin *admin, const char *user, const char *device, const char *by)
{
    struct wipe *wipe = calloc(1, sizeof(*wipe));
    struct admin_task *task =
        wipe ? admin_task_create(admin, by ? order_run : state_run, wipe_free, wipe) : NULL;
    if (!task) {
        free(wipe);
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    strncpy(wipe->user, user, WP_NAME_SIZE_MAX);
    strncpy(wipe->device, device, WP_NAME_SIZE_MAX);
    strncpy(wipe->by, by ? by : "", WP_NAME_SIZE_MAX);
    wipe->shard = wp_shard_of(admin->config.hash_key, admin->config.shard_count, user);
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, wipe->shard));
    struct admin_answer answer = error         ? admin_task_refusal(error)
                                 : wipe->error ? refusal(admin, wipe)
                                 : by          ? admin_ok(200, json_object())
                                               : state_pack(wipe);
    admin_task_release(task);
    return answer;
}
