/* Takes a roster from the meta group, which only reactor 0 has, to every reactor, as an immutable copy.
 *
 * Invariant: every reactor gets the newest roster in the end, and the versions that it gets only rise. */
#include "router/reactor/roster_update.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/log.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/allow.h"
#include "router/reactor/replicas/roster_form.h"

#define REACTORS_MAX 64u

struct roster_posts {
    uint64_t versions[REACTORS_MAX]; /* The last one posted to each reactor, by index. */
};

struct roster_job {
    struct wp_reactor_job job; /* Must be first. */
    struct wp_roster *roster;
};

const struct wp_reactor_service wp_roster_service = {.reactor_bytes = sizeof(struct roster_posts)};

/* A router with an empty directory has started with its file's number, and learns the cluster's only now. */
static void reactors_compare(const struct wp_reactor_config *config, const struct wp_roster_node *self)
{
    if (config->index == 0 && config->reactor_count != MIN(self->reactors, config->shard_count)) {
        wp_log(WP_LOG_ERROR, "reactors_differ",
            "file=%u cluster=%u hint=\"some shards are unreachable here: restart this router\"",
            config->reactor_count, self->reactors);
    }
}

void wp_reactor_roster_set(struct wp_reactor *reactor, const struct wp_roster *roster)
{
    if (reactor->config.index == 0 && reactor->roster->version == 0) { /* Otherwise main.c has compared. */
        wp_roster_form_compare(reactor->roster, roster);
    }
    if (reactor->config.index == 0) { /* All reactors share the list. */
        wp_allow_roster(reactor->config.zap, reactor->roster, roster, reactor->config.self);
    }
    wp_roster_release(&reactor->roster);
    reactor->roster = wp_roster_retain(roster);
    wp_fabric_level_raise(reactor->fabric, wp_roster_level(roster));
    wp_policy_limits(roster, &reactor->limits);
    wp_plain_policies(reactor, roster);
    const struct wp_roster_node *self = wp_roster_node_keyed(roster, reactor->config.keys->public_text);
    if (self && self->state != WP_NODE_REMOVED) {
        reactor->config.self = self->number; /* A joining node learns its number here. */
        reactors_compare(&reactor->config, self);
    } else if (self && reactor->config.index == 0) {
        wp_log(WP_LOG_ERROR, "removed_from_cluster", "node=%s number=%u", self->name, self->number);
    }
    if (wp_routers_update(reactor)) {
        wp_reactor_fail(reactor, WP_E_NOMEM, "connecting to routers");
        return;
    }
    for (uint32_t slot = 0; slot < PEERS_MAX; slot++) {
        struct peer *peer = reactor->core->peers[slot];
        if (peer && wp_link_role(peer->link) == WP__ROLE__ROLE_ROUTER) {
            const struct wp_roster_node *node = wp_roster_node_named(roster, wp_link_node(peer->link));
            peer->node = node ? node->number : 0;
        }
    }
    wp_map_tell_routers(reactor);
}

static void roster_run(struct wp_reactor_job *job, struct wp_reactor *reactor)
{
    struct roster_job *taken = (struct roster_job *)job;
    if (taken->roster->version > reactor->roster->version && !reactor->closing) {
        wp_reactor_roster_set(reactor, taken->roster);
    }
    wp_roster_release(&taken->roster);
    free(taken);
}

[[nodiscard]] static int roster_post(struct wp_reactor *to, const struct wp_roster *roster)
{
    struct roster_job *job = calloc(1, sizeof(*job));
    if (!job) {
        return WP_E_NOMEM;
    }
    job->job.run = roster_run;
    job->roster = wp_roster_retain(roster);
    int error = wp_reactor_post(to, &job->job);
    if (error) {
        wp_roster_release(&job->roster);
        free(job);
    }
    return error;
}

void wp_reactor_roster_publish(struct shard *meta)
{
    struct wp_reactor *reactor = meta->reactor;
    const struct wp_reactor_config *config = &reactor->config;
    const struct wp_roster *roster = wp_meta_roster(meta->meta);
    if (!roster) {
        return;
    }
    if (roster->version > reactor->roster->version) {
        wp_reactor_roster_set(reactor, roster);
    }
    struct roster_posts *posts = reactor->services[WP_SERVICE_roster];
    for (uint32_t i = 1; i < config->reactor_count && i < REACTORS_MAX && config->reactors; i++) {
        /* A post that fails is repeated in the next turn. */
        if (posts->versions[i] < roster->version && roster_post(config->reactors[i], roster) == WP_OK) {
            posts->versions[i] = roster->version;
        }
    }
}
