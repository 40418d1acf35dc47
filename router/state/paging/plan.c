/* A shard's part of the plan: who may get a message, so that its sender can encrypt the key for them ahead.
 * It must name everybody whom router/page/successor.c can choose. */
#include "base/error.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/machine_inner.h"

#define HOUR_MS UINT64_C(3600000)
/* The next holder is left out if their shift begins later than this. */
#define NEXT_SHIFT_MS (24 * HOUR_MS)
#define NEAR_SPANS_MAX 64U

static void name_add(char **names, size_t *count, size_t limit, const char *name)
{
    bool known = !name[0];
    for (size_t i = 0; i < *count && !known; i++) {
        known = strcmp(names[i], name) == 0;
    }
    if (!known && *count < limit) {
        names[(*count)++] = wp_lend_text(name);
    }
}

/* The present holder, the next, and all up to an hour after the last step. */
static void holders_add(
    const struct wp_machine *machine, const struct wp_rota *rota, uint64_t now_ms, Wp__Plan *plan)
{
    uint64_t horizon_ms = now_ms + HOUR_MS;
    for (size_t i = 0; i < rota->role->n_steps; i++) {
        uint32_t delay_s = rota->role->steps[i]->delay_s;
        if (delay_s == 0) {
            delay_s = machine->limits.stat_deadline_s;
        }
        horizon_ms += delay_s * UINT64_C(1000);
    }
    const struct wp_span *present = wp_rota_span(rota, now_ms);
    size_t with_next = 1 + (present->holder != NULL);
    for (const struct wp_span *span = present; span < rota->spans + rota->span_count; span++) {
        uint64_t latest_ms = horizon_ms;
        if (plan->n_people < with_next) {
            latest_ms = now_ms + NEXT_SHIFT_MS;
        }
        if (span->from_ms > latest_ms) {
            break;
        }
        if (span->holder) {
            name_add(plan->people, &plan->n_people, WP_PLAN_PEOPLE_MAX, span->holder->address);
        }
    }
}

static void eligible_add(const Wp__RecordRole *role, const Wp__RoleEntry *person, Wp__Plan *plan)
{
    for (size_t i = 0; person && i < plan->n_people; i++) {
        if (strcmp(plan->people[i], person->address) == 0) {
            return;
        }
    }
    for (size_t i = 0; person && i < role->n_eligible; i++) {
        if (!role->eligible[i]->left && strcmp(role->eligible[i]->address, person->address) == 0) {
            name_add(plan->eligible, &plan->n_eligible, WP_PLAN_ELIGIBLE_MAX, person->address);
        }
    }
}

/* An eligible person can take the role at any moment. Those whose shifts are nearest are the likeliest to. */
static void eligible_plan(const struct wp_rota *rota, uint64_t now_ms, Wp__Plan *plan)
{
    const Wp__RecordRole *role = rota->role;
    const struct wp_span *past = wp_rota_span(rota, now_ms), *future = past + 1;
    const struct wp_span *end = rota->spans + rota->span_count;
    for (uint32_t i = 0; i < NEAR_SPANS_MAX && (past > rota->spans || future < end); i++) {
        if (future < end && (past == rota->spans || future->from_ms - now_ms <= now_ms - past->from_ms)) {
            eligible_add(role, (future++)->holder, plan);
        } else {
            eligible_add(role, (--past)->holder, plan);
        }
    }
    for (size_t i = 0; i < role->n_eligible && plan->n_eligible < WP_PLAN_ELIGIBLE_MAX; i++) {
        eligible_add(role, role->eligible[i], plan);
    }
}

static void members_add(const struct wp_machine *machine, const char *name, Wp__Plan *plan)
{
    const struct wp_team *team = wp_machine_team(machine, wp_text_slice(name));
    for (uint32_t i = 0; team && i < team->member_count && i < WP_PLAN_PEOPLE_MAX; i++) {
        plan->people[plan->n_people++] = wp_lend_text((const char *)wp_team_member(machine, team, i).data);
    }
}

static void step_plan(const struct wp_machine *machine, const Wp__PlanAsk *ask, Wp__Plan *plan)
{
    const char *address = ask->address;
    struct wp_address to = wp_address_parse(address);
    if (to.kind == WP_ADDRESS_TEAM) {
        members_add(machine, to.name, plan);
    } else if (to.kind == WP_ADDRESS_USER && wp_machine_user_active(machine, address)) {
        plan->people[plan->n_people++] = wp_lend_text(address);
    }
    if (!ask->below_stat) {
        plan->cover = wp_lend_text(wp_cover_in_effect(wp_machine_covers(machine, address))->address);
    }
}

static void chain_plan(
    const struct wp_machine *machine, const Wp__PlanAsk *ask, const struct wp_rota *rota, Wp__Plan *plan)
{
    const struct wp_covers *own = wp_machine_covers(machine, ask->address);
    if (!ask->below_stat) {
        name_add(plan->next, &plan->n_next, WP_ROLE_STEPS_MAX, own->chosen.address);
        name_add(plan->next, &plan->n_next, WP_ROLE_STEPS_MAX, own->standing.address);
    }
    for (size_t i = 0; rota && i < rota->role->n_steps; i++) {
        const Wp__RoleEntry *step = rota->role->steps[i];
        if (!step->left) {
            name_add(plan->next, &plan->n_next, WP_ROLE_STEPS_MAX, step->address);
        }
    }
    plan->last_resort = wp_lend_text(machine->limits.default_cover);
    plan->fallback = wp_lend_text(machine->fallback.address);
}

int wp_machine_plan(
    const struct wp_machine *machine, const Wp__PlanAsk *ask, uint64_t now_ms, struct wp_plan_part *ret_plan)
{
    struct wp_address to = wp_address_parse(ask->address);
    if (!wp_address_valid(to.name)) {
        return WP_E_INVALID;
    }
    const struct wp_rota *rota = NULL;
    if (wp_page_addressing_of(ask->address)->has_holder) {
        rota = wp_machine_role(machine, to.name);
        if (!rota) {
            return WP_E_UNKNOWN_RECIPIENT;
        }
    }
    Wp__Plan *plan = &ret_plan->plan;
    wp__plan__init(plan);
    plan->people = ret_plan->people;
    plan->next = ret_plan->next;
    plan->eligible = ret_plan->eligible;
    if (rota) {
        holders_add(machine, rota, now_ms, plan);
    }
    if (ask->step) {
        step_plan(machine, ask, plan);
    } else {
        chain_plan(machine, ask, rota, plan);
    }
    if (rota && !ask->step) {
        eligible_plan(rota, now_ms, plan);
    }
    return WP_OK;
}
