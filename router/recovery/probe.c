#include "router/recovery/probe.h"

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "node/fabric/fabric.h"

#define PATIENCE_US 2000000u

struct probe {
    const struct wp_roster *roster;
    struct wp_probe_answer *answers;
    uint32_t asked, answered;
};

static void on_greeted(void *context, const struct wp_greeting *greeting)
{
    struct probe *probe = context;
    const struct wp_roster_node *node = wp_roster_node_named(probe->roster, greeting->node);
    if (node) {
        struct wp_probe_answer *answer = &probe->answers[node - probe->roster->nodes];
        probe->answered += !answer->answered;
        *answer = (struct wp_probe_answer){
            true, greeting->populated, greeting->epoch.number, greeting->directory_id, false};
    }
}

int wp_probe_routers(const struct wp_roster *roster, const struct wp_offline_router *self,
    struct wp_probe_answer ret_answers[WP_ROSTER_NODES_MAX])
{
    uv_loop_t loop;
    struct wp_fabric *fabric = NULL;
    struct wp_link *links[WP_ROSTER_NODES_MAX] = {NULL};
    struct probe probe = {.roster = roster, .answers = ret_answers};
    struct wp_fabric_config config = {.loop = &loop,
        .node = self->name,
        .role = WP__ROLE__ROLE_ROUTER,
        .cluster_id = self->identity->cluster_id,
        .incarnation = 1,
        .keys = self->keys,
        .greeted = on_greeted};
    memset(ret_answers, 0, WP_ROSTER_NODES_MAX * sizeof *ret_answers);
    if (uv_loop_init(&loop) != 0) {
        return WP_E_NOMEM;
    }
    int error = wp_fabric_context_create(&config.zmq_context);
    error =
        error ? error : wp_fabric_create(&config, &(struct wp_fabric_callbacks){.context = &probe}, &fabric);
    for (uint32_t i = 0; i < roster->node_count && !error; i++) {
        const struct wp_roster_node *node = &roster->nodes[i];
        if (strcmp(node->key, self->keys->public_text) == 0 || node->state == WP_NODE_REMOVED) {
            continue;
        }
        error = wp_fabric_connect(fabric, node->endpoint, node->key, &links[i]);
        if (!error) {
            wp_link_probe(links[i]);
            probe.asked++;
        }
    }
    uint64_t end_us = wp_clock_mono_us() + PATIENCE_US;
    while (!error && probe.answered < probe.asked && wp_clock_mono_us() < end_us) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    for (uint32_t i = 0; i < roster->node_count; i++) {
        ret_answers[i].rejected = links[i] && !ret_answers[i].answered && wp_link_rejected(links[i]);
    }
    wp_fabric_destroy(&fabric);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    wp_fabric_context_destroy(&config.zmq_context);
    return error;
}
