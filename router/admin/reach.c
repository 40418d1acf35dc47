/* Finds out whom an address can reach, by asking the leader of each shard concerned. Only answers count:
 * a shard that is silent never makes an address unreachable. */
#include "router/admin/reach.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/state/directory/roles.h"
#include "router/state/reads/listing.h"
#include "router/state/ring/table.h"

#define PEOPLE_MAX 256U /* Each one without a device costs a look-up. */

/* What the shard of an address says about it. */
struct lookup {
    char address[WP_ADDRESS_SIZE];
    bool usable; /* Of a user. */
    bool has_ring;
    size_t count; /* Of a team's members or a role's holders. It may exceed PEOPLE_MAX. */
    char people[PEOPLE_MAX][WP_NAME_SIZE_MAX + 1];
};

static void person_add(void *context, const char *user)
{
    struct lookup *lookup = context;
    if (!user) {
        return;
    }
    if (lookup->count < PEOPLE_MAX) {
        snprintf(lookup->people[lookup->count], sizeof lookup->people[0], "%s", user);
    }
    lookup->count++;
}

static void device_note(void *context, const struct wp_device_detail *device)
{
    struct lookup *lookup = context;
    lookup->usable = lookup->usable || (device->is_usable && !device->is_refused);
}

[[nodiscard]] static int lookup_here(struct wp_reactor *reactor, uint32_t shard, void *context)
{
    const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, shard))) {
        return WP_E_NOT_LEADER;
    }
    struct lookup *lookup = context;
    struct wp_address address = wp_address_parse(lookup->address);
    lookup->has_ring = wp_machine_ring(machine, lookup->address, WP_RING_CALL) ||
                       wp_machine_ring(machine, lookup->address, WP_RING_TEXT);
    if (address.kind == WP_ADDRESS_TEAM) {
        return wp_machine_members_each(machine, address.name, person_add, lookup);
    }
    if (address.kind == WP_ADDRESS_ROLE) {
        const struct wp_rota *rota = wp_machine_role(machine, address.name);
        if (rota && rota->role->holder) {
            person_add(lookup, rota->role->holder->address);
        }
        return WP_OK;
    }
    struct wp_user_view user;
    if (wp_machine_user_find(machine, address.name, &user) || user.deactivated_ms || user.left_ms) {
        return WP_OK;
    }
    return wp_machine_devices_each(machine, address.name, device_note, lookup);
}

static bool any_usable(const json_t *devices)
{
    static const char *const bars[] = {"locked", "wiped", "held", "share_lost", "refused"};
    bool usable = false;
    for (size_t i = 0; !usable && i < json_array_size(devices); i++) {
        usable = true;
        for (size_t k = 0; k < sizeof bars / sizeof bars[0]; k++) {
            usable = usable && !wp_json_true(json_array_get(devices, i), bars[k]);
        }
    }
    return usable;
}

/* Returns whether the leader, which is another router, has answered. */
static bool lookup_elsewhere(struct wp_admin *admin, uint32_t shard, struct lookup *lookup)
{
    static const char *const routes[WP_ADDRESS_NONE] = {
        [WP_ADDRESS_USER] = "/devices", [WP_ADDRESS_TEAM] = "/members", [WP_ADDRESS_ROLE] = ""};
    struct wp_address address = wp_address_parse(lookup->address);
    char path[ADMIN_PATH_SIZE];
    snprintf(
        path, sizeof path, "/v1/%ss/%s%s", wp_address_noun(address.kind), address.name, routes[address.kind]);
    struct admin_answer answer;
    if (admin_leader_ask(admin, shard, path, &answer)) {
        return false;
    }
    const json_t *members = json_object_get(answer.body, "members");
    for (size_t i = 0; i < json_array_size(members); i++) {
        person_add(lookup, json_string_value(json_array_get(members, i)));
    }
    person_add(lookup, wp_json_string(answer.body, "holder"));
    const char *state = wp_json_string(answer.body, "state");
    lookup->usable = (!state || strcmp(state, "active") == 0) && !json_object_get(answer.body, "left") &&
                     any_usable(json_object_get(answer.body, "devices"));
    json_decref(answer.body);
    return answer.status == 200 || answer.status == 404;
}

/* Returns whether the shard has answered. A name that it does not know has no device and no people. */
static bool lookup_make(struct wp_admin *admin, const struct wp_overview *overview, const char *address,
    struct lookup *ret_lookup)
{
    *ret_lookup = (struct lookup){0};
    snprintf(ret_lookup->address, sizeof ret_lookup->address, "%s", address);
    uint32_t shard = admin_home_of(admin, address);
    int error = admin_call(admin, shard, lookup_here, ret_lookup, sizeof *ret_lookup);
    if (error != WP_E_NOT_LEADER) {
        return error == WP_OK || error == WP_E_NOT_FOUND;
    }
    const struct wp_overview_node *leader =
        wp_overview_node(overview, wp_raft_id_node(overview->groups[shard].leader));
    return leader && leader->reachable && lookup_elsewhere(admin, shard, ret_lookup);
}

enum admin_reach admin_reach_find(
    struct wp_admin *admin, const struct wp_overview *overview, const char *address)
{
    struct lookup target;
    if (!lookup_make(admin, overview, address, &target)) {
        return ADMIN_REACH_UNKNOWN;
    }
    bool usable = target.usable;
    for (size_t i = 0; i < target.count && !usable; i++) {
        struct lookup person;
        if (i == PEOPLE_MAX || !lookup_make(admin, overview, target.people[i], &person)) {
            return ADMIN_REACH_UNKNOWN;
        }
        usable = person.usable;
    }
    if (usable) {
        return ADMIN_REACH_SOMEBODY;
    }
    return ADMIN_REACH_NOBODY;
}

enum admin_reach admin_ring_reach_find(struct wp_admin *admin, const char *address)
{
    struct lookup lookup = {0};
    snprintf(lookup.address, sizeof lookup.address, "%s", address);
    uint32_t shard = admin_home_of(admin, address);
    int error = admin_call(admin, shard, lookup_here, &lookup, sizeof lookup);
    if (error == WP_E_NOT_LEADER) {
        char path[ADMIN_PATH_SIZE];
        struct admin_answer answer = {0};
        snprintf(path, sizeof path, "/v1/rings?{\"search\":\"%s\"}", address);
        error = admin_leader_ask(admin, shard, path, &answer);
        lookup.has_ring = wp_json_count(answer.body, "rings") > 0;
        json_decref(answer.body);
    }
    if (error && error != WP_E_NOT_FOUND) {
        return ADMIN_REACH_UNKNOWN;
    }
    return lookup.has_ring ? ADMIN_REACH_SOMEBODY : ADMIN_REACH_NOBODY;
}
