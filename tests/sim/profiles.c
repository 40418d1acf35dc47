/* Each user is named once, so a late repetition of a command changes nothing. */
#include "tests/sim/profiles.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/state/directory.h"
#include "tests/sim/cluster.h"
#include "tests/sim/orders.h"
#include "tests/sim/world.h"

#define USERS_MAX 32U
#define STEP_US 200000U

struct naming {
    char user[16];
    char name[32];
    Wp__ProfileChange change;
    Wp__ProfileChange *changes[1];
    Wp__CommandProfiles command;
    struct sim_order *order;
};

static struct {
    uint32_t count;
    uint32_t named;
    struct naming users[USERS_MAX];
} all;

static void naming_step(void *context, uint64_t argument)
{
    struct naming *naming = &all.users[all.named];
    if (sim_order_pursue(naming->order)) {
        int error = naming->order->error;
        if (error == WP_E_FEATURE_LEVEL || error == WP_E_NO_SPACE) {
            naming->order->answered = false;
        } else if (error) {
            sim_breach("I8", "%s cannot be named: %s", naming->user, wp_error_slug(error));
        } else {
            all.named++;
        }
    }
    if (!sim_profiles_done()) {
        sim_after(STEP_US, NULL, naming_step, context, argument);
    }
}

void sim_profiles_begin(uint32_t users)
{
    WP_ASSERT(users > 0 && users <= USERS_MAX);
    memset(&all, 0, sizeof all);
    all.count = users;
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
        naming->order = sim_order_create();
        naming->order->name = naming->user;
        naming->order->command = WP_COMMAND_PROFILES;
        naming->order->message = &naming->command.base;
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
    for (uint32_t i = 0; i < all.named; i++) {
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
