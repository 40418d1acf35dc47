/* Which routers a new epoch has, and the checks that keep it from replacing a cluster that still works. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "router/recovery/job.h"

bool wp_job_is_source(const struct wp_rebuild_job *job, uint32_t node)
{
    for (uint32_t i = 0; i < job->source_count && !job->restore; i++) {
        if (job->source_nodes[i] == node) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int lost_mark(struct wp_rebuild_job *job)
{
    char *list = strdup(job->request->lost ? job->request->lost : ""), *rest = list;
    int error = list ? WP_OK : WP_E_NOMEM;
    for (const char *name; !error && (name = strtok_r(rest, ", ", &rest));) {
        const struct wp_roster_node *node = wp_roster_node_named(job->roster, name);
        if (!node) {
            error = WP_JOB_FAIL(job, WP_E_NOT_FOUND, "--lost: the cluster has no router \"%.64s\"", name);
        } else if (node->number == job->self || wp_job_is_source(job, node->number)) {
            error = WP_JOB_FAIL(job, WP_E_INVALID, "--lost names %s, which is %s", name,
                node->number == job->self ? "this router" : "one of the survivors");
        } else {
            job->roster->nodes[node - job->roster->nodes].lost = true;
        }
    }
    free(list);
    return error;
}

/* Whether the router answered, and has data that a new epoch would discard. */
static bool runs_with_data(const struct wp_rebuild_job *job, const struct wp_roster_node *node)
{
    const struct wp_probe_answer *answer = &job->answers[node - job->roster->nodes];
    return answer->answered && (answer->populated || answer->directory_id == node->directory_id);
}

static bool majorities_survive(const struct wp_rebuild_job *job)
{
    for (uint32_t group = 0; group <= job->roster->shard_count; group++) {
        struct wp_membership members = job->rebuild->groups[group].membership;
        uint32_t alive = 0;
        if (members.count == 0) {
            wp_roster_membership(job->roster, group, &members);
        }
        for (uint32_t i = 0; i < members.count; i++) {
            const struct wp_member *member = &members.members[i];
            const struct wp_roster_node *node = wp_roster_node(job->roster, wp_raft_id_node(member->id));
            alive += member->role == WP_MEMBER_VOTER && node && wp_roster_counts(job->roster, member->id) &&
                     (wp_job_is_source(job, node->number) || runs_with_data(job, node));
        }
        if (alive <= wp_membership_voter_count(&members) / 2) {
            return false;
        }
    }
    return true;
}

[[nodiscard]] static int living_refuse(struct wp_rebuild_job *job, const struct wp_roster_node *node)
{
    return WP_JOB_FAIL(job, WP_E_EXISTS,
        "%s is running and has users; a backup is restored only into an empty cluster. See "
        "wardpostctl "
        "cluster status",
        node->name);
}

/* The configuration lists only the initial routers. The backup knows which were removed or added later. */
[[nodiscard]] static int former_routers_check(struct wp_rebuild_job *job)
{
    const struct wp_roster *saved = wp_meta_roster(job->rebuild->meta);
    struct wp_probe_answer answers[WP_ROSTER_NODES_MAX];
    struct wp_roster others = {0};
    for (uint32_t i = 0; i < job->roster->node_count; i++) {
        struct wp_roster_node *node = &job->roster->nodes[i];
        const struct wp_roster_node *before = wp_roster_node_keyed(saved, node->key);
        node->lost = node->lost || (before && before->state == WP_NODE_REMOVED && node->number != job->self);
    }
    for (uint32_t i = 0; i < saved->node_count; i++) {
        const struct wp_roster_node *listed = wp_roster_node_keyed(job->roster, saved->nodes[i].key);
        if (!listed || strcmp(listed->endpoint, saved->nodes[i].endpoint) != 0) {
            others.nodes[others.node_count++] = saved->nodes[i];
        }
    }
    int error = wp_probe_routers(&others, job->router, answers);
    for (uint32_t i = 0; i < others.node_count && !error; i++) {
        job->epoch_seen = MAX(job->epoch_seen, answers[i].epoch);
        error = answers[i].populated ? living_refuse(job, &others.nodes[i]) : WP_OK;
    }
    return error;
}

[[nodiscard]] static int answers_check(struct wp_rebuild_job *job)
{
    unsigned long answered = 0;
    for (uint32_t i = 0; i < job->roster->node_count; i++) {
        struct wp_roster_node *node = &job->roster->nodes[i];
        job->epoch_seen = MAX(job->epoch_seen, job->answers[i].epoch);
        answered += job->answers[i].answered;
        if (job->answers[i].rejected) {
            return WP_JOB_FAIL(job, WP_E_EXISTS,
                "a router runs at the address of %s and does not accept this one, so the cluster may have "
                "continued "
                "without it; check wardpostctl cluster status there, and stop that router if it has no data",
                node->name);
        }
        if (job->restore && runs_with_data(job, node)) {
            return living_refuse(job, node);
        }
        if (node->lost && runs_with_data(job, node)) {
            return WP_JOB_FAIL(job, WP_E_EXISTS,
                "%s is not lost: it answers, and has data. If that data was rolled back, stop the router and "
                "keep its directory",
                node->name);
        }
        /* An emptied router has only lost its disk, and can rejoin at once. */
        node->lost = node->lost && !job->answers[i].answered;
    }
    /* Two routers that rebuild at once have both stopped, and would each begin a cluster of their own. */
    if (job->request->answering && answered < strtoul(job->request->answering, NULL, 10)) {
        return WP_JOB_FAIL(
            job, WP_E_EXISTS, "a router has stopped answering since the plan; run this on one router only");
    }
    return WP_OK;
}

/* Every router must be accounted for, because one that is left out may have the newest entries. */
[[nodiscard]] static int survivors_check(struct wp_rebuild_job *job)
{
    if (majorities_survive(job)) {
        return WP_JOB_FAIL(job, WP_E_EXISTS,
            "every shard has a majority on the surviving routers, so there is nothing to recover. Start "
            "any that are down, and see wardpostctl cluster status");
    }
    for (uint32_t i = 0; i < job->roster->node_count; i++) {
        const struct wp_roster_node *node = &job->roster->nodes[i];
        bool running = runs_with_data(job, node), emptied = job->answers[i].answered && !running;
        if (node->state == WP_NODE_REMOVED || node->lost || emptied) {
            continue;
        }
        if (!wp_job_is_source(job, node->number)) {
            return WP_JOB_FAIL(job, WP_E_INVALID,
                "%s is not named in --lost. If it has its data, stop it, copy its data directory here and "
                "name "
                "the copy in --survivors",
                node->name);
        }
        if (running && job->request->apply) {
            return WP_JOB_FAIL(
                job, WP_E_EXISTS, "%s is running; stop it and copy its data directory again", node->name);
        }
    }
    return WP_OK;
}

int wp_job_routers_decide(struct wp_rebuild_job *job, const struct wp_roster *base)
{
    const struct wp_offline_router *router = job->router;
    const struct wp_roster_node *self = wp_roster_node_keyed(base, router->keys->public_text);
    if (!self || self->state == WP_NODE_REMOVED) {
        return WP_JOB_FAIL(job, WP_E_INVALID, "%s is not %s; run this on a router that is", router->name,
            job->restore ? "listed in cluster.routers" : "a member of the cluster");
    }
    job->self = self->number;
    job->source_nodes[0] = job->self;
    job->roster = wp_roster_copy(base);
    int error = job->roster ? lost_mark(job) : WP_E_NOMEM;
    error = error || !job->restore ? error : former_routers_check(job);
    error = error ? error : wp_probe_routers(job->roster, router, job->answers);
    error = error ? error : answers_check(job);
    return error || job->restore ? error : survivors_check(job);
}

/* The configuration names the new machines. The backup adds gateways that were admitted or revoked later. */
static void gateway_restore(struct wp_roster *roster, const struct wp_roster_gateway *saved)
{
    bool listed = false;
    for (uint32_t i = 0; i < roster->gateway_count; i++) {
        struct wp_roster_gateway *gateway = &roster->gateways[i];
        bool same_key = strcmp(gateway->key, saved->key) == 0;
        gateway->revoked = gateway->revoked || (same_key && saved->revoked);
        listed = listed || same_key || strcmp(gateway->name, saved->name) == 0;
    }
    if (!listed && roster->gateway_count < WP_ROSTER_GATEWAYS_MAX) {
        roster->gateways[roster->gateway_count++] = *saved;
    }
}

void wp_job_settings_restore(struct wp_rebuild_job *job)
{
    const struct wp_roster *saved = wp_meta_roster(job->rebuild->meta);
    struct wp_roster *roster = job->roster;
    job->backup_replication = saved->replication;
    roster->version = saved->version;
    roster->feature_level = saved->feature_level;
    roster->policy_count = saved->policy_count;
    memcpy(roster->policies, saved->policies, sizeof roster->policies);
    roster->gateway_list = saved->gateway_list;
    for (uint32_t i = 0; i < saved->gateway_count; i++) {
        gateway_restore(roster, &saved->gateways[i]);
    }
    for (uint32_t i = 0; i < roster->node_count; i++) {
        const struct wp_roster_node *before = wp_roster_node(saved, roster->nodes[i].number);
        roster->nodes[i].generation = before ? before->generation : 0;
    }
}
