/* `cluster traffic`: the message counters of every router that leads a shard. */
#include <stdio.h>

#include "base/json.h"
#include "ctl/cluster/cluster.h"
#include "ctl/cluster/goal.h"

/* Appends the counters of the shard's leader, unless `routers` has them. */
[[nodiscard]] static int leader_add(struct ctl_access *access, const json_t *shard, json_t *routers)
{
    long long number = wp_json_number(shard, "shard");
    const json_t *leader = json_object_get(shard, "leader");
    if (number == 0 || ctl_row_of(routers, "node", leader)) {
        return CTL_OK;
    }
    if (!json_is_string(leader)) {
        return ctl_fail(CTL_UNAVAILABLE, "shard %lld has no leader, so the traffic is unknown", number);
    }
    char path[64];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/shards/%lld/traffic", number);
    int status = ctl_call(access, "GET", path, NULL, &answer);
    if (!status && !ctl_row_of(routers, "node", json_object_get(answer, "node"))) {
        json_array_append(routers, answer);
    }
    json_decref(answer);
    return status;
}

[[nodiscard]] static int ctl_cluster_traffic(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {{"node", "ROUTER"}, {"accepted", "ACCEPTED"},
        {"delivered", "DELIVERED"}, {"queued", "QUEUED"}, {NULL, NULL}};
    struct ctl_access *access;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    json_t *view = NULL, *routers = json_array();
    status = ctl_view_get(access, &view);
    const json_t *shards = json_object_get(view, "shards");
    for (size_t i = 0; !status && i < json_array_size(shards); i++) {
        status = leader_add(access, json_array_get(shards, i), routers);
    }
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:O}", "routers", routers));
    } else if (!status) {
        ctl_print_table(routers, columns);
    }
    json_decref(routers);
    json_decref(view);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_traffic_verbs[] = {
    {"cluster traffic", NULL, "show each leading router's message counts since its start, and its backlog",
        "wardpostctl cluster traffic", FOR_CLUSTER, .run = ctl_cluster_traffic, .console = true},
    {0},
};
