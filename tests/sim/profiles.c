/* Each user is named once, and the team gets one number and one name, so a late repetition of a command
 * changes nothing.
 */
#include "tests/sim/profiles.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/state/reads/directory.h"
#include "tests/sim/cluster.h"
#include "tests/sim/orders.h"
#include "tests/sim/world.h"

#define USERS_MAX 32U
#define STEP_US 200000U
#define DESK "desk"
#define DESK_NAME "Front desk"
#define DESK_PHONE "+44 20 7946 0958"

struct naming {
    char user[16];
    char name[32];
    Wp__ProfileChange change;
    Wp__ProfileChange *changes[1];
    Wp__CommandProfiles command;
};

static struct {
    uint32_t user_count;
    struct naming users[USERS_MAX];
    Wp__CommandTeamAdd desk;
    Wp__CommandTeamPhone phone;
    Wp__CommandTeamPhone name;
    uint32_t count;
    uint32_t named;
    struct sim_order *orders[USERS_MAX + 3]; /* The users', and then the team's. */
} all;

static void naming_step(void *context, uint64_t argument)
{
    struct sim_order *order = all.orders[all.named];
    if (sim_order_pursue(order)) {
        int error = order->error;
        if (error == WP_E_NO_SPACE) {
            order->answered = false;
        } else if (error && !(error == WP_E_EXISTS && order->command == WP_COMMAND_TEAM_ADD)) {
            sim_breach("I8", "%s cannot be named: %s", order->name, wp_error_slug(error));
        } else {
            all.named++;
        }
    }
    if (!sim_profiles_done()) {
        sim_after(STEP_US, NULL, naming_step, context, argument);
    }
}

static void order_add(const char *name, uint8_t command, const ProtobufCMessage *message)
{
    struct sim_order *order = all.orders[all.count++] = sim_order_create();
    order->name = name;
    order->command = command;
    order->message = message;
}

void sim_profiles_begin(uint32_t users, bool team_phone)
{
    WP_ASSERT(users > 0 && users <= USERS_MAX);
    memset(&all, 0, sizeof all);
    all.user_count = users;
    for (uint32_t i = 0; i < users; i++) {
        struct naming *naming = &all.users[i];
        (void)snprintf(naming->user, sizeof naming->user, "user-%u", i);
        (void)snprintf(naming->name, sizeof naming->name, "Zoë Nurse%02u", i);
        wp__profile_change__init(&naming->change);
        naming->change.user = naming->user;
        naming->change.name = naming->name;
        naming->change.fields = 1U << WP_PROFILE_NAME;
        naming->changes[0] = &naming->change;
        wp__command_profiles__init(&naming->command);
        naming->command.changes = naming->changes;
        naming->command.n_changes = 1;
        order_add(naming->user, WP_COMMAND_PROFILES, &naming->command.base);
    }
    if (team_phone) {
        wp__command_team_add__init(&all.desk);
        wp__command_team_phone__init(&all.phone);
        all.desk.team = all.phone.team = wp_lend_text(DESK);
        all.phone.phone = wp_lend_text(DESK_PHONE);
        order_add(DESK, WP_COMMAND_TEAM_ADD, &all.desk.base);
        order_add(DESK, WP_COMMAND_TEAM_PHONE, &all.phone.base);
    }
    if (team_phone) {
        all.name = all.phone;
        all.name.phone = wp_lend_text("?");
        all.name.sets_name = true;
        all.name.name = wp_lend_text(DESK_NAME);
        order_add(DESK, WP_COMMAND_TEAM_PHONE, &all.name.base);
    }
    sim_after(STEP_US, NULL, naming_step, NULL, 0);
}

bool sim_profiles_done(void)
{
    return all.named == all.count;
}

void sim_profiles_check(const char *node, uint32_t shard, const struct wp_machine *machine)
{
    static struct wp_search_result result;
    if (all.named >= all.user_count + 2 && wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, DESK) == shard) {
        wp_search_result_init(&result, 1);
        wp_machine_look_up(machine, "#" DESK, &result);
        if (result.teams.count != 1 || strcmp(result.teams.best[0]->phone, DESK_PHONE) != 0) {
            sim_breach("I7", "%s has lost the telephone number of a team", node);
        } else if (all.named == all.user_count + 3 && strcmp(result.teams.best[0]->name, DESK_NAME) != 0) {
            sim_breach("I7", "%s has lost the name of a team", node);
        }
    }
    for (uint32_t i = 0; i < all.named && i < all.user_count; i++) {
        const struct naming *naming = &all.users[i];
        if (wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, naming->user) != shard) {
            continue;
        }
        uint64_t cursor = 0;
        wp_search_result_init(&result, 1);
        wp_machine_search(machine, "operator", naming->name, UINT32_MAX, &cursor, &result);
        if (result.people.count != 1 || strcmp(result.people.best[0]->id, naming->user) != 0) {
            sim_breach("I7", "%s has lost the name of %s", node, naming->user);
        }
    }
}
