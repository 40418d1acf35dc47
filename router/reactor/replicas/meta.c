/* Why reactor 0 alone has the meta group: one place on each node learns the roster, and what the others need
 * is an immutable copy.
 *
 * Invariant: nothing is proposed from inside of a call of the group. */
#include "router/reactor/replicas/meta.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "proto/frame.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/divergence.h"
#include "router/reactor/replicas/group_status.h"
#include "router/reactor/replicas/lead.h"
#include "router/reactor/replicas/watch.h"

#define BOOTSTRAP_RETRY_MS 2000u
#define PLAN_MS 1000u
#define BOOTSTRAP_ARENA_MAX (4u << 20)

struct meta_work {
    uint64_t bootstrap_ms; /* when the first roster was proposed */
    uint64_t raised_ms;    /* when the level was last proposed */
    uint64_t planned_ms;   /* last question to the planner */
};

static struct meta_work *work_of(const struct wp_reactor *reactor)
{
    return reactor->services[WP_SERVICE_meta];
}

static struct shard *meta_of(struct wp_reactor *reactor)
{
    return reactor->config.index == 0 ? wp_reactor_group_of(reactor, WP_META_GROUP) : NULL;
}

/* --- apply
 * ----------------------------------------------------------------------------------------------------
 */

int wp_meta_group_apply(void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours)
{
    struct shard *shard = context;
    struct wp_reactor *reactor = shard->reactor;
    struct wp_meta_applied applied;
    wp_arena_reset(&reactor->core->apply_arena);
    int error = wp_meta_apply(shard->meta, index, term, entry, &reactor->core->apply_arena, &applied);
    if (error == WP_E_NOMEM) { /* Some callers would try again. */
        wp_reactor_fail(reactor, error, "applying an entry of the meta group");
    }
    if (error) {
        return error;
    }
    if (applied.changed) {
        wp_divergence_record(shard, wp_meta_roster(shard->meta)->feature_level, index, applied.digest);
    }
    for (uint32_t i = 0; i < applied.result_count; i++) {
        const struct wp_meta_result *result = &applied.results[i];
        wp_log(WP_LOG_INFO, "meta_applied", "index=%llu command=%u outcome=%s version=%llu",
            (unsigned long long)index, result->command, wp_error_slug(result->error),
            wp_meta_roster(shard->meta) ? (unsigned long long)wp_meta_roster(shard->meta)->version : 0ull);
        bool nodes = result->command == WP_META_NODE_FORGOT || result->command == WP_META_NODE_ADD ||
                     result->command == WP_META_NODE_STATE || result->command == WP_META_NODE_REPLACE;
        if (nodes && !result->error) {
            /* With what the disk has now a router that starts again would not hear a node that is new or was
             * rebuilt, and with the others away none could lead. */
            wp_state_flush_soon(reactor->config.store);
        }
    }
    struct waiters waiters = ours ? wp_shard_committed(shard) : (struct waiters){0};
    for (uint32_t i = 0; i < applied.result_count && i < waiters.count; i++) {
        if (waiters.items[i].answer) {
            waiters.items[i].answer(
                shard, &waiters.items[i], &(struct wp_result){.error = applied.results[i].error});
        }
    }
    free(waiters.items);
    return WP_OK;
}

void wp_meta_group_leading(void *context, bool leading)
{
    struct shard *shard = context;
    wp_log(WP_LOG_INFO, "leadership", "shard=meta leading=%d term=%llu", leading,
        (unsigned long long)wp_group_term(shard->group));
    shard->leading_ms = shard->reactor->mono_ms;
    wp_leads_changed(shard, leading);
    shard->reactor->reported_ms = 0; /* the others hear of it with the next tick */
    if (!leading) {
        wp_shard_refuse_all(shard, WP_E_NOT_LEADER);
    }
}

/* --- what the leader of the meta group does
 * -------------------------------------------------------------------
 */

/* The first leader of a new cluster proposes what every node derived from its configuration. */
static void bootstrap_if_due(struct shard *shard)
{
    struct wp_reactor *reactor = shard->reactor;
    if (wp_meta_roster(shard->meta) || !wp_group_leading(shard->group) ||
        reactor->mono_ms < work_of(reactor)->bootstrap_ms + BOOTSTRAP_RETRY_MS) {
        return;
    }
    struct wp_arena arena;
    wp_arena_init(&arena, BOOTSTRAP_ARENA_MAX);
    Wp__MetaBootstrap *command = wp_meta_bootstrap_fill(reactor->roster, &arena);
    for (uint32_t i = 0; command && i < reactor->core->router_count;
         i++) { /* Founders may be older builds. */
        uint32_t level = wp_link_level_max(reactor->core->routers[i]->link);
        if (level > 0 && level < command->head->feature_level) {
            command->head->feature_level = level;
        }
    }
    if (command && wp_shard_command(shard, WP_META_BOOTSTRAP, &command->base, NULL) == WP_OK) {
        work_of(reactor)->bootstrap_ms = reactor->mono_ms;
    }
    wp_arena_fini(&arena);
}

/* Nothing is served below the floor. The hello has refused every server that lacks this build's level. */
static void raise_if_due(struct shard *shard)
{
    struct wp_reactor *reactor = shard->reactor;
    uint32_t level = wp_roster_level(wp_meta_roster(shard->meta));
    uint64_t *raised_ms = &work_of(reactor)->raised_ms;
    if (level >= WP_FEATURE_LEVEL_FLOOR || (*raised_ms && reactor->mono_ms < *raised_ms + BOOTSTRAP_RETRY_MS)) {
        return;
    }
    Wp__MetaFeatureLevel command = WP__META_FEATURE_LEVEL__INIT;
    command.level = WP_FEATURE_LEVEL_MAX;
    if (wp_shard_command(shard, WP_META_FEATURE_LEVEL, &command.base, NULL) == WP_OK) {
        *raised_ms = reactor->mono_ms;
        wp_log(WP_LOG_INFO, "feature_level_raising", "from=%u to=%u", level, command.level);
    }
}

void wp_reactor_plan_view(
    struct wp_reactor *reactor, struct wp_plan_group *groups, struct wp_plan_view *ret_view)
{
    const struct wp_roster *roster = reactor->roster;
    struct wp_plan_view view = {.roster = roster, .groups = groups};
    for (uint32_t group = 0; group <= roster->shard_count; group++) {
        wp_reactor_plan_group(reactor, group, &groups[group]);
    }
    for (uint32_t i = 0; i < roster->node_count; i++) {
        uint32_t number = roster->nodes[i].number;
        view.reachable[i] = number == reactor->config.self ||
                            (wp_report_of(reactor, number) && wp_router_up(reactor, number, WP_META_GROUP));
    }
    *ret_view = view;
}

static void plan_take(struct shard *shard, const struct wp_plan *plan)
{
    if (plan->kind == WP_PLAN_REMOVE) {
        Wp__MetaNodeState command = WP__META_NODE_STATE__INIT;
        command.number = plan->from;
        command.state = WP_NODE_REMOVED;
        (void)wp_shard_command(shard, WP_META_NODE_STATE, &command.base, NULL);
    } else if (plan->kind == WP_PLAN_WANTED) {
        struct wp_roster_wanted wanted = plan->wanted;
        Wp__MetaWantedSet command = WP__META_WANTED_SET__INIT;
        command.group = plan->group;
        command.ids = wanted.ids;
        command.n_ids = wanted.count;
        command.version = shard->reactor->roster->version;
        (void)wp_shard_command(shard, WP_META_WANTED_SET, &command.base, NULL);
        wp_log(WP_LOG_INFO, "move_planned", "shard=%u from=%u to=%u", plan->group, plan->from, plan->to);
    }
}

/* Not before the reports of the groups' leaders had time to come. */
static void plan_next(struct shard *shard)
{
    struct wp_reactor *reactor = shard->reactor;
    struct wp_plan_view view;
    struct wp_plan plan;
    if (reactor->mono_ms < work_of(reactor)->planned_ms + PLAN_MS || reactor->stopping ||
        reactor->mono_ms < shard->leading_ms + WP_REPORT_FRESH_MS ||
        reactor->roster->version != wp_meta_roster(shard->meta)->version) {
        return;
    }
    work_of(reactor)->planned_ms = reactor->mono_ms;
    struct wp_plan_group *groups = calloc(reactor->roster->shard_count + 1, sizeof(*groups));
    if (groups) {
        wp_reactor_plan_view(reactor, groups, &view);
        wp_plan_next(&view, &plan);
        plan_take(shard, &plan);
    }
    free(groups);
}

static void wp_meta_tick(struct wp_reactor *reactor)
{
    struct shard *shard = meta_of(reactor);
    if (!shard || reactor->failed) {
        return;
    }
    int error = wp_group_tick(shard->group, reactor->mono_ms);
    if (error) {
        wp_reactor_fail(reactor, error, "meta group tick");
        return;
    }
    bootstrap_if_due(shard);
    wp_watch_count(reactor);
    if (wp_meta_roster(shard->meta) && wp_group_leading(shard->group)) {
        raise_if_due(shard);
        wp_watch_nodes(shard);
        plan_next(shard);
    }
}

const struct wp_reactor_service wp_meta_service = {
    .reactor_bytes = sizeof(struct meta_work), .tick = wp_meta_tick};

/* --- jobs
 * ---------------------------------------------------------------------------------------------------------
 */

const struct wp_roster *wp_reactor_roster(const struct wp_reactor *reactor)
{
    return reactor->roster;
}

/* A node that is removed may have no member of any group. */
static int removal_check(struct wp_reactor *reactor, const Wp__MetaNodeState *command)
{
    struct wp_plan_group *groups = calloc(reactor->roster->shard_count + 1, sizeof(*groups));
    struct wp_plan_view view;
    int error = groups ? WP_OK : WP_E_NOMEM;
    if (groups && command->state == WP_NODE_REMOVED) {
        wp_reactor_plan_view(reactor, groups, &view);
        error = wp_plan_holds(&view, command->number) ? WP_E_BUSY : WP_OK;
        for (uint32_t group = 0; group <= reactor->roster->shard_count; group++) {
            error = groups[group].known ? error : WP_E_BUSY;
        }
    }
    free(groups);
    return error;
}

int wp_reactor_meta_propose(struct wp_reactor *reactor, uint8_t command, const ProtobufCMessage *message,
    struct wp_answer *answer, uint32_t item)
{
    WP_ASSERT(reactor->config.index == 0);
    int error =
        command == WP_META_NODE_STATE ? removal_check(reactor, (const Wp__MetaNodeState *)message) : WP_OK;
    return error ? error : wp_reactor_propose(reactor, WP_META_GROUP, command, message, answer, item);
}
