/* See operator.h. A plan is a row of steps; each is asked again until it is done, so a plan outlives every
 * fault. */
#include "tests/sim/operator.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/meta.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/disk.h"
#include "tests/sim/orders.h"

#define PLANS_MAX 2u
#define STEP_US 100000u
#define ACTIVE_MIN 3u /* copies of each shard */

struct plan {
    const struct script *script; /* NULL: free */
    uint32_t step;
    struct sim_router *router; /* whom it is about */
    struct sim_router *other;  /* who comes in its place */
    struct sim_order *order;   /* of the present step */
    uint64_t until_us;
    bool given_up;
};

struct script {
    const char *name;
    bool leaves; /* fewer routers take replicas */
    bool (*begin)(struct plan *plan);
    bool (*steps[7])(struct plan *plan); /* true: done */
};

static struct {
    struct plan plans[PLANS_MAX];
    bool stepping;
    bool grown;                /* A cluster with one copy has begun to grow. */
    struct sim_order *upgrade; /* NULL: none is planned */
} operator;

/* --- what is there --- */

static struct shard *meta_leader(void)
{
    struct shard *leader = NULL;
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        struct sim_router *router = &sim_cluster.routers[i];
        bool there = router->process.alive && router->built && router->reactors[0] && !sim_router_outdated(router);
        struct shard *shard = there ? wp_reactor_group_of(router->reactors[0], WP_META_GROUP) : NULL;
        if (shard && wp_group_leading(shard->group) &&
            (!leader || wp_group_term(shard->group) > wp_group_term(leader->group))) {
            leader = shard;
        }
    }
    return leader;
}

const struct wp_roster *sim_roster_newest(void)
{
    const struct wp_roster *newest = NULL;
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        const struct sim_router *router = &sim_cluster.routers[i];
        bool there = router->process.alive && router->built && router->reactors[0] && !sim_router_outdated(router);
        const struct wp_roster *roster = there ? wp_reactor_roster(router->reactors[0]) : NULL;
        newest = roster && (!newest || roster->version > newest->version) ? roster : newest;
    }
    return newest;
}

static const struct wp_roster_node *node_of(const struct wp_roster *roster, const struct sim_router *router)
{
    return wp_roster_node_keyed(roster, router->keys.public_text);
}

/* The roster does not know yet that the router's disk is another one. A later row of the same router has never
 * known the lost disk, and has nothing to notice. */
static bool forgetting(const struct wp_roster *roster, const struct sim_router *router)
{
    const struct wp_roster_node *node = node_of(roster, router);
    return node && node->number == router->forgotten_number && node->state != WP_NODE_REMOVED &&
           node->forgotten < router->forgotten;
}

static const char *group_text(const struct wp_plan_view *view, uint32_t group)
{
    static char text[256];
    const struct wp_plan_group *known = &view->groups[group];
    const struct wp_roster_wanted *wanted = &view->roster->wanted[group];
    int used = snprintf(text, sizeof text, "group %u%s has", group, known->known ? "" : " (no leader)");
    for (uint32_t i = 0; i < known->membership.count; i++) {
        const struct wp_member *member = &known->membership.members[i];
        used += snprintf(text + used, sizeof text - (size_t)used, " %llx%s", (unsigned long long)member->id,
            member->role == WP_MEMBER_VOTER ? "" : "?");
    }
    used += snprintf(text + used, sizeof text - (size_t)used, ", is to have");
    for (uint32_t i = 0; i < wanted->count; i++) {
        used +=
            snprintf(text + used, sizeof text - (size_t)used, " %llx", (unsigned long long)wanted->ids[i]);
    }
    return text;
}

const char *sim_cluster_lacks(void)
{
    struct wp_plan_group groups[SIM_SHARDS + 1];
    struct wp_plan_view view;
    struct wp_plan plan;
    struct shard *meta = meta_leader();
    if (!meta || !wp_meta_roster(meta->meta)) {
        return "the meta group has no leader";
    }
    if (sim_cluster.router_count == 1) {
        return NULL; /* a router alone tells its reactors nothing, and moves nothing */
    }
    wp_reactor_plan_view(meta->reactor, groups, &view);
    for (uint32_t group = 0; group <= SIM_SHARDS; group++) {
        if (!wp_plan_settled(&view, group) || view.roster->wanted[group].count < view.roster->replication) {
            return group_text(&view, group);
        }
    }
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        const struct sim_router *router = &sim_cluster.routers[i];
        if (forgetting(view.roster, router)) {
            const struct wp_roster_node *node = node_of(view.roster, router);
            return sim_text("%s is not noticed to have forgotten: state %d, known to have %u times of %u",
                router->process.name, (int)node->state, node->forgotten, router->forgotten);
        }
    }
    wp_plan_next(&view, &plan);
    return plan.kind == WP_PLAN_NOTHING ? NULL : "a replica is to move, or a router to go";
}

bool sim_cluster_spares_disk(void)
{
    if (sim_cluster.founder_count < ACTIVE_MIN) {
        return false;
    }
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        if (sim_cluster.routers[i].disk_flipped || sim_cluster.routers[i].disk_damaged) {
            return false;
        }
    }
    return !sim_cluster_lacks();
}

void sim_router_forgets(struct sim_router *router)
{
    const struct wp_roster *roster = sim_roster_newest();
    const struct wp_roster_node *node = roster ? node_of(roster, router) : NULL;
    if (node && node->directory_id) {
        router->forgotten = node->forgotten + 1;
        router->forgotten_number = node->number;
    }
}

static uint32_t active_count(void)
{
    const struct wp_roster *roster = sim_roster_newest();
    uint32_t count = 0;
    for (uint32_t i = 0; roster && i < roster->node_count; i++) {
        count += roster->nodes[i].state == WP_NODE_ACTIVE;
    }
    return count;
}

static bool planned(const struct sim_router *router)
{
    for (uint32_t i = 0; i < PLANS_MAX; i++) {
        const struct plan *plan = &operator.plans[i];
        if (plan->script && (plan->router == router || plan->other == router)) {
            return true;
        }
    }
    return false;
}

/* A router in service that no plan is about; NULL: this draw found none. */
static struct sim_router *router_draw(void)
{
    struct sim_router *router = &sim_cluster.routers[sim_random(sim_cluster.router_count)];
    return router->retired || planned(router) ? NULL : router;
}

/* --- steps --- */

static struct wp_roster_asked asked_about(const struct sim_router *router)
{
    struct wp_roster_asked asked = {.reactors = SIM_REACTORS};
    snprintf(asked.name, sizeof asked.name, "%s", router->process.name);
    return asked;
}

static bool ask(struct plan *plan, uint8_t command, const struct wp_roster_asked *asked)
{
    if (!plan->order) {
        plan->order = sim_order_create();
        plan->order->change.command = command;
        plan->order->change.asked = *asked;
    }
    if (!sim_order_pursue(plan->order)) {
        return false;
    }
    sim_chronicle_all("operator: %s %s: %s %s", plan->script->name, asked->name, wp_error_slug(plan->order->error),
        plan->order->change.sentence);
    return true;
}

static bool step_add(struct plan *plan)
{
    struct wp_roster_asked asked = asked_about(plan->other);
    sim_router_endpoint(plan->other, 0, asked.endpoint);
    snprintf(asked.key, sizeof asked.key, "%s", plan->other->keys.public_text);
    bool done = ask(plan, WP_META_NODE_ADD, &asked);
    if (done && plan->order->error) {
        sim_breach("I8", "%s cannot be added: %s", asked.name, wp_error_slug(plan->order->error));
    }
    return done;
}

static bool state_ask(struct plan *plan, enum wp_node_state state)
{
    struct wp_roster_asked asked = asked_about(plan->router);
    asked.state = state;
    return ask(plan, WP_META_NODE_STATE, &asked);
}

static bool step_drain(struct plan *plan)
{
    bool done = state_ask(plan, WP_NODE_DRAINING);
    plan->given_up = done && plan->order->error; /* too few others */
    return done;
}

static bool step_revive(struct plan *plan)
{
    return state_ask(plan, WP_NODE_ACTIVE);
}

static bool step_wait(struct plan *plan)
{
    plan->until_us = plan->until_us ? plan->until_us : sim_now_us() + sim_random(6000000);
    return sim_now_us() >= plan->until_us;
}

static bool step_empty(struct plan *plan)
{
    const struct wp_roster *roster = sim_roster_newest();
    const struct wp_roster_node *node = roster ? node_of(roster, plan->router) : NULL;
    return node && wp_roster_replica_count(roster, node->number) == 0;
}

static bool step_removed(struct plan *plan)
{
    const struct wp_roster *roster = sim_roster_newest();
    const struct wp_roster_node *node = roster ? node_of(roster, plan->router) : NULL;
    return roster && (!node || node->state == WP_NODE_REMOVED);
}

/* What was asked before the roster was known everywhere is refused: asked again. */
static bool step_remove(struct plan *plan)
{
    if (!state_ask(plan, WP_NODE_REMOVED)) {
        return false;
    }
    int error = plan->order->error;
    bool done = error == WP_OK || error == WP_E_NOT_FOUND || error == WP_E_INVALID;
    if (error == WP_E_NOT_FOUND && !step_removed(plan)) {
        sim_breach("I8", "%s is said to be no router of the cluster, and is one", plan->router->process.name);
    }
    plan->order = done ? plan->order : NULL;
    return done;
}

/* The machine may go on running for a while: nobody may mind. */
static bool step_retire(struct plan *plan)
{
    plan->router->retired = true;
    if (sim_chance(700)) {
        sim_process_kill(&plan->router->process, sim_chance(300));
    }
    return true;
}

/* The machine is emptied and starts as it did at first, to be added again. */
static bool step_clear(struct plan *plan)
{
    struct sim_router *router = plan->router;
    router->retired = true; /* meanwhile nobody starts it */
    sim_process_kill(&router->process, false);
    if (router->built) {
        return false;
    }
    sim_router_disk(router, SIM_DISK_EMPTIED);
    router->retired = false;
    sim_router_start(router);
    plan->other = router;
    return true;
}

static bool step_replace(struct plan *plan)
{
    struct wp_roster_asked asked = asked_about(plan->router);
    snprintf(asked.to, sizeof asked.to, "%s", plan->other->process.name);
    return ask(plan, WP_META_NODE_REPLACE, &asked);
}

/* Somebody repaired the old machine, and it starts with what it had. */
static bool step_return(struct plan *plan)
{
    if (sim_chance(400) && !plan->router->process.alive && !plan->router->built) {
        sim_router_start(plan->router);
    }
    return true;
}

static bool step_move(struct plan *plan)
{
    struct wp_roster_asked asked = asked_about(plan->router);
    snprintf(asked.to, sizeof asked.to, "%s", plan->other->process.name);
    asked.shard = plan->order ? plan->order->change.asked.shard : 1 + (uint32_t)sim_random(SIM_SHARDS);
    return ask(plan, WP_META_WANTED_SET, &asked);
}

static bool step_second(struct plan *plan)
{
    plan->other = plan->router;
    return step_add(plan);
}

/* It is refused while the router that is asked misses one of the others.
 */
static bool step_replicate(struct plan *plan)
{
    const struct wp_roster_asked asked = {.replication = ACTIVE_MIN};
    if (!ask(plan, WP_META_REPLICATION, &asked)) {
        return false;
    }
    bool done = plan->order->error == WP_OK;
    plan->order = NULL;
    return done;
}

static bool step_replicated(struct plan *plan)
{
    const struct wp_roster *roster = sim_roster_newest();
    (void)plan;
    return roster && roster->replication == ACTIVE_MIN;
}

/* --- plans --- */

static bool newcomer(struct plan *plan)
{
    plan->other = sim_router_add();
    if (plan->other) {
        sim_router_start(plan->other);
    }
    return plan->other;
}

static bool newcomers(struct plan *plan)
{
    plan->router = newcomer(plan) ? plan->other : NULL;
    operator.grown = true;
    return newcomer(plan);
}

/* Whether another plan is at work that takes a router away: two at once need more routers than there may be.
 */
static bool others_leave(const struct plan *plan)
{
    const struct plan *other = plan == &operator.plans[0] ? &operator.plans[1] : & operator.plans[0];
    return other->script && other->script->leaves && active_count() < ACTIVE_MIN + 2;
}

static bool about_one(struct plan *plan)
{
    if (others_leave(plan)) {
        return false;
    }
    plan->router = router_draw();
    return plan->router;
}

static bool about_two(struct plan *plan)
{
    plan->router = router_draw();
    plan->other = router_draw();
    return plan->router && plan->other && plan->router != plan->other;
}

/* Its machine broke, and only a whole cluster may lose a disk. */
static bool about_dead(struct plan *plan)
{
    plan->router = router_draw();
    if (!plan->router || others_leave(plan) || active_count() < ACTIVE_MIN || !sim_cluster_spares_disk() ||
        !newcomer(plan)) {
        return false;
    }
    plan->router->retired = true;
    sim_router_forgets(plan->router);
    sim_process_kill(&plan->router->process, true);
    return true;
}

static const struct script scripts[] = {
    {"add", false, newcomer, {step_add}},
    {"drain", true, about_one, {step_drain, step_empty, step_remove, step_retire}},
    {"again", true, about_one, {step_drain, step_empty, step_remove, step_clear, step_add}},
    {"revive", true, about_one, {step_drain, step_wait, step_revive}},
    {"replace", true, about_dead, {step_add, step_replace, step_removed, step_return}},
    {"move", false, about_two, {step_move}},
};

static const struct script grow = {
    "grow", false, newcomers, {step_add, step_second, step_replicate, step_replicated}};

static void plan_step(struct plan *plan)
{
    bool done = plan->script && plan->script->steps[plan->step](plan);
    if (done) {
        plan->order = NULL;
        plan->step++;
    }
    if (done && (plan->given_up || !plan->script->steps[plan->step])) {
        plan->script = NULL;
    }
}

static void operator_step(void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    for (uint32_t i = 0; i < PLANS_MAX; i++) {
        plan_step(&operator.plans[i]);
    }
    sim_after(STEP_US, NULL, operator_step, NULL, 0);
}

static void plan_begin(const struct script *script)
{
    struct plan *plan = operator.plans[0].script ? &operator.plans[1] : & operator.plans[0];
    bool pilot =
        sim_cluster.founder_count < ACTIVE_MIN; /* One copy stays where it is, until there are three. */
    if (plan->script || (pilot && operator.grown)) {
        return;
    }
    script = pilot ? &grow : script;
    *plan = (struct plan){0};
    if (!script->begin(plan)) {
        return;
    }
    plan->script = script;
    sim_chronicle_all("operator: plan %s %s %s", script->name, plan->router ? plan->router->process.name : "",
        plan->other ? plan->other->process.name : "");
    if (!operator.stepping) {
        operator.stepping = true;
        sim_after(1, NULL, operator_step, NULL, 0);
    }
}

void sim_operator_plan(void)
{
    plan_begin(&scripts[sim_random(sizeof scripts / sizeof *scripts)]);
}

void sim_operator_add(void)
{
    plan_begin(&scripts[0]);
}

static void upgrade_step(void *context, uint64_t argument)
{
    sim_cluster.level = WP_FEATURE_LEVEL_MAX;
    if (!sim_order_pursue(operator.upgrade)) {
        sim_after(STEP_US, NULL, upgrade_step, context, argument);
    } else if (operator.upgrade->error) {
        sim_breach("I8", "the cluster cannot be upgraded: %s", wp_error_slug(operator.upgrade->error));
    }
}

void sim_operator_upgrade(uint64_t after_us)
{
    operator.upgrade = sim_order_create();
    operator.upgrade->change.command = WP_META_FEATURE_LEVEL;
    operator.upgrade->change.asked.level = WP_FEATURE_LEVEL_MAX;
    sim_after(after_us, NULL, upgrade_step, NULL, 0);
}

bool sim_operator_done(void)
{
    if (operator.upgrade && !operator.upgrade->answered) {
        return false;
    }
    for (uint32_t i = 0; i < PLANS_MAX; i++) {
        if (operator.plans[i].script) {
            return false;
        }
    }
    return true;
}
