/* Answers directory searches in slices, so that a scan never holds up messages. All searches of one loop turn
 * share a budget; the answer says where the slice ended, and the gateway asks for the next one.
 *
 * Each shard stores its users' profiles, so the gateway asks every shard and merges the best matches. A
 * search scans every user, about 2,000 in each loop turn. After 2 s it returns what it has found, marked as
 * partial. proto/search.h defines matching and ranking. */
#include "router/reactor/messages/directory.h"

#include "base/error.h"
#include "router/reactor/devices/push.h"
#include "router/reactor/shard.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/reads/directory.h"

#define TURN_ENTRIES 2048U
#define SLICE_ENTRIES_MIN 32U /* Every search advances, also when the budget is spent. */

struct directory_service {
    uint32_t examined; /* In this turn. */
    struct wp_search_result result;
};

static Wp__DirectoryEntry__Obstacle obstacle_of(const struct shard *shard, const Wp__DirectoryEntry *person)
{
    const struct wp_mailbox *mailbox = wp_machine_user(shard->machine, wp_text_slice(person->id));
    if (!person->reachable || mailbox->device_count == 0 || mailbox->kind != WP_USER_PERSON) {
        return WP__DIRECTORY_ENTRY__OBSTACLE__NO_DEVICE;
    }
    if (wp_mailbox_unreachable(mailbox)) {
        return WP__DIRECTORY_ENTRY__OBSTACLE__LOCKED;
    }
    if (!wp_push_can_reach(shard, mailbox->number)) {
        return WP__DIRECTORY_ENTRY__OBSTACLE__UNREACHABLE;
    }
    return WP__DIRECTORY_ENTRY__OBSTACLE__NONE;
}

int wp_directory_asked(
    struct shard *shard, const struct asker *asker, const Wp__DirectoryAsk *ask, struct wp_buffer *out)
{
    struct directory_service *service = shard->reactor->services[WP_SERVICE_directory];
    if (asker->own && !asker->view.sign_key) {
        return WP_E_DENIED; /* The gateway asks this shard before any other. */
    }
    if (ask->n_users > WP_SEARCH_HITS_MAX) {
        return WP_E_INVALID;
    }
    wp_search_result_init(&service->result, ask->count);
    for (size_t i = 0; i < ask->n_users; i++) {
        struct wp_address address = wp_address_parse(ask->users[i]);
        if (address.kind == WP_ADDRESS_ROLE) {
            wp_machine_role_look_up(shard->machine, address.name, asker->user, &service->result);
        } else {
            wp_machine_look_up(shard->machine, ask->users[i], &service->result);
        }
    }
    for (uint32_t i = 0; i < service->result.people.count; i++) {
        service->result.people.best[i]->obstacle = obstacle_of(shard, service->result.people.best[i]);
    }
    uint64_t cursor = 0;
    if (ask->n_users == 0) {
        bool spent = service->examined + SLICE_ENTRIES_MIN >= TURN_ENTRIES;
        cursor = ask->cursor;
        service->examined +=
            (ask->groups ? wp_machine_groups_list : wp_machine_search)(shard->machine, asker->user, ask->text,
                spent ? SLICE_ENTRIES_MIN : TURN_ENTRIES - service->examined, &cursor, &service->result);
    }
    Wp__Directory answer = wp_search_answer(&service->result);
    answer.cursor = cursor;
    return wp_ask_pack(&answer.base, out);
}

static void directory_turn(struct shard *shard)
{
    struct directory_service *service = shard->reactor->services[WP_SERVICE_directory];
    service->examined = 0;
}

const struct wp_reactor_service wp_directory_service = {
    .reactor_bytes = sizeof(struct directory_service), .turn = directory_turn};
