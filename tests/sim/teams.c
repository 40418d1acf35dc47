/* See teams.h.
 *
 * Invariants
 *   1. A change is in `maybe` or out of `surely` before the first router is asked.
 *   2. A command without a clear outcome may take effect at any later time, once: who it names is never again
 *      surely what a later command made of it. */
#include "tests/sim/teams.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/state/machine.h"
#include "tests/sim/history.h"
#include "tests/sim/holder.h"
#include "tests/sim/orders.h"
#include "tests/sim/people.h"
#include "tests/sim/world.h"

#define STEP_US 20000u

struct team {
    char name[16];
    uint32_t surely, maybe;
    uint32_t late_joins, late_leaves; /* users whom a command without an outcome may still add or remove */
    struct sim_order *making;
    struct sim_order *change; /* NULL: none is under way */
    uint32_t users;           /* whom the change is about */
    bool joins;
    Wp__CommandTeamAdd add;
    char *founders[32];
    /* One command each: a late attempt of an earlier change must say what it said. */
    Wp__CommandTeamMemberAdd founding;
    Wp__CommandTeamMemberAdd member_add[32];
    Wp__CommandTeamMemberRemove member_remove[32];
};

static struct {
    uint32_t count, user_count;
    struct team teams[SIM_TEAMS_MAX];
    char *users[32];
    char user_names[32][16];
} all;

static void change_begin(struct team *team, uint32_t users, bool joins, const ProtobufCMessage *message)
{
    struct sim_order *order = sim_order_create();
    order->name = team->name;
    order->command = joins ? WP_COMMAND_TEAM_MEMBER_ADD : WP_COMMAND_TEAM_MEMBER_REMOVE;
    order->message = message;
    team->change = order;
    team->users = users;
    team->joins = joins;
    team->maybe |= joins ? users : 0;
    team->surely &= joins ? ~0u : ~users;
    sim_history_team_changes((uint32_t)(team - all.teams), sim_people_devices(users), joins);
}

static void change_end(struct team *team)
{
    const struct sim_order *order = team->change;
    uint32_t users = team->users;
    bool done = order->error == WP_OK || order->error == WP_E_UNKNOWN_RECIPIENT;
    if (!done) {
        sim_breach("I1", "%s refuses a change of its members: %s", team->name, wp_error_slug(order->error));
    }
    team->late_joins |= order->doubtful && team->joins ? users : 0;
    team->late_leaves |= order->doubtful && !team->joins ? users : 0;
    team->surely |= team->joins ? users & ~team->late_leaves : 0;
    team->maybe &= team->joins ? ~0u : ~users | team->late_joins;
    team->change = NULL;
    sim_trace("%s has surely %x, maybe %x", team->name, team->surely, team->maybe);
}

static void team_step(struct team *team)
{
    if (!sim_order_pursue(team->making)) {
        return;
    }
    if (team->change && sim_order_pursue(team->change)) {
        change_end(team);
    }
}

static void teams_step(void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    for (uint32_t i = 0; i < all.count; i++) {
        team_step(&all.teams[i]);
    }
    sim_after(STEP_US, NULL, teams_step, NULL, 0);
}

static void team_create(struct team *team, uint32_t number)
{
    uint32_t founders = (uint32_t)sim_random(1u << all.user_count) | 3u;
    snprintf(team->name, sizeof team->name, "team-%u", number);
    wp__command_team_add__init(&team->add);
    wp__command_team_member_add__init(&team->founding);
    team->add.team = team->founding.team = team->name;
    team->founding.users = team->founders;
    for (uint32_t user = 0; user < all.user_count; user++) {
        wp__command_team_member_add__init(&team->member_add[user]);
        wp__command_team_member_remove__init(&team->member_remove[user]);
        team->member_add[user].team = team->member_remove[user].team = team->name;
        team->member_add[user].users = team->member_remove[user].users = &all.users[user];
        team->member_add[user].n_users = team->member_remove[user].n_users = 1;
        if (founders & (1u << user)) {
            team->founders[team->founding.n_users++] = all.users[user];
        }
    }
    if (sim_holder_present()) {
        static char holder[] = SIM_HOLDER_NAME;
        team->founders[team->founding.n_users++] = holder;
    }
    team->making = sim_order_create();
    team->making->name = team->name;
    team->making->command = WP_COMMAND_TEAM_ADD;
    team->making->message = &team->add.base;
    change_begin(team, founders, true, &team->founding.base);
}

void sim_teams_create(uint32_t teams, uint32_t users)
{
    WP_ASSERT(teams <= SIM_TEAMS_MAX && users < 32);
    memset(&all, 0, sizeof all);
    all.count = teams;
    all.user_count = users;
    for (uint32_t i = 0; i < users; i++) {
        snprintf(all.user_names[i], sizeof all.user_names[i], "user-%u", i);
        all.users[i] = all.user_names[i];
    }
    for (uint32_t i = 0; i < teams; i++) {
        team_create(&all.teams[i], i);
    }
    if (teams > 0) {
        sim_after(100000, NULL, teams_step, NULL, 0);
    }
}

bool sim_teams_quiet(void)
{
    for (uint32_t i = 0; i < all.count; i++) {
        if (all.teams[i].change) {
            return false;
        }
    }
    return true;
}

uint32_t sim_teams_count(void)
{
    return all.count;
}

const char *sim_team_name(uint32_t team)
{
    return all.teams[team].name;
}

uint32_t sim_team_surely(uint32_t team)
{
    return all.teams[team].surely;
}

uint32_t sim_team_maybe(uint32_t team)
{
    return all.teams[team].maybe;
}

uint32_t sim_team_joining(uint32_t number)
{
    const struct team *team = &all.teams[number];
    return ((team->change && team->joins ? team->users : 0) | team->late_joins) & ~team->surely;
}

void sim_teams_change(void)
{
    struct team *team = all.count > 0 ? &all.teams[sim_random(all.count)] : NULL;
    uint32_t user = (uint32_t)sim_random(all.user_count);
    if (team && !team->change) {
        bool joins = !(team->surely & (1u << user));
        change_begin(
            team, 1u << user, joins, joins ? &team->member_add[user].base : &team->member_remove[user].base);
    }
}
