/* The list records who was given a page, but staff change afterwards. For example, Cal gets a STAT as a
 * member of #icu and is then removed from the team. Unless Cal has taken the STAT, he gets no further
 * replies.
 *
 * 1. A member counts while in the team, and a forward's reader until the forward is undone.
 *    On a decided page, that also holds for a reader who has taken the forward.
 * 2. From level 7, somebody who leaves a covering team without having acted gets no further text.
 * 3. Everybody else stays on the list as long as the page is kept. */
#include "router/page/people.h"

#include <xxhash.h>

#include "proto/address.h"
#include "router/page/decision.h"

/* The lower bits of a version stand for the people. With a new holder, the others are the number of links. */
#define VERSION_PEOPLE_BITS 25U
#define VERSION_PEOPLE_MASK ((1U << VERSION_PEOPLE_BITS) - 1)
static_assert(
    WP_PAGE_LINKS_MAX <= UINT32_MAX >> VERSION_PEOPLE_BITS, "A version must hold any number of links.");

const Wp__RoleEntry *wp_page_holder_find(const struct wp_page *page, const struct wp_page_world *world)
{
    if (!page->addressing->has_holder || page->head.is_unrouted) {
        return NULL;
    }
    const Wp__RecordRole *role = world->view->role(world->context, wp_address_parse(page->head.address).name);
    if (!role || !wp_page_means_role(page, page->head.address, page->head.time_ms, role)) {
        return NULL;
    }
    return role->holder;
}

bool wp_page_is_at_address(const struct wp_page *page, const struct wp_page_world *world, const char *person)
{
    if (wp_page_has_fixed_members(page) && !wp_page_list_find(&page->list, person)->is_member) {
        return false;
    }
    if (page->addressing->has_members && !page->head.is_unrouted) {
        return world->view->is_member(world->context, wp_address_parse(page->head.address).name, person);
    }
    const Wp__RoleEntry *holder = wp_page_holder_find(page, world);
    return holder && strcmp(holder->address, person) == 0;
}

bool wp_page_is_listed(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_listed *listed)
{
    return listed->has_earlier || wp_page_is_listed_directly(page, world, listed);
}

bool wp_page_is_listed_directly(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_listed *listed)
{
    if (!listed->name) {
        return false;
    }
    const struct wp_page_part *part = wp_part_find(&page->status, listed->name);
    bool is_cut_off = listed->has_left && !listed->has_acted && !(part && part->is_holder);
    return (listed->is_given && !is_cut_off) || listed->has_taken ||
           wp_page_list_forward(&page->list, listed->name) ||
           (listed->is_member && wp_page_is_at_address(page, world, listed->name));
}

bool wp_page_admits(const struct wp_page *page, const struct wp_page_world *world, const char *person)
{
    if (!page->is_home || !page->timer.started_ms) {
        return false;
    }
    if (!wp_page_has_list(page)) {
        return page->head.rules->decides && wp_page_stays_in_group(page) &&
               wp_page_is_at_address(page, world, person);
    }
    /* The report of a new holder's shard may still be on its way. */
    bool is_holder = page->chain.holder && strcmp(page->chain.holder, person) == 0;
    const struct wp_listed *listed = wp_page_list_find(&page->list, person);
    const struct wp_page_part *part = wp_part_find(&page->status, person);
    bool is_still_asked = listed->has_left && part && wp_part_is_open(part);
    return strcmp(page->head.sender, person) == 0 || is_holder || is_still_asked ||
           wp_page_is_listed(page, world, listed) ||
           (page->addressing->has_members && wp_page_is_at_address(page, world, person));
}

bool wp_page_is_broadcast(const struct wp_page *page)
{
    return page->addressing->has_members && !page->head.is_unrouted && !page->list.has_members;
}

bool wp_page_awaits(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_listed *listed)
{
    const struct wp_forward *forward = wp_page_list_forward_owed(&page->list, listed->name, NULL);
    if ((forward && !wp_page_forward_is_taken(page, forward)) ||
        wp_party_find(&page->parties, listed->name)->is_awaited) {
        return true;
    }
    bool has_turn = !page->addressing->has_holder || page->chain.cover_count > 0 ||
                    wp_page_is_at_address(page, world, listed->name);
    if (wp_page_is_stat(page) || wp_page_is_climbing(page)) {
        return wp_page_open(page->state) && has_turn && !wp_page_has_declined(page, listed->name);
    }
    if (!page->head.awaits_opening || wp_page_is_attended(page) || page->state == WP_PAGE_RECALLED) {
        return false;
    }
    return has_turn;
}

const Wp__RoleEntry *wp_page_new_holder(const struct wp_page *page, const struct wp_page_world *world)
{
    const Wp__RoleEntry *holder = wp_page_holder_find(page, world);
    if (!holder || wp_page_open(page->state) || strcmp(holder->address, page->head.sender) == 0 ||
        wp_page_is_listed(page, world, wp_page_list_find(&page->list, holder->address))) {
        return NULL;
    }
    return holder;
}

uint32_t wp_page_people_version(const struct wp_page *page, const struct wp_page_world *world)
{
    uint32_t version = wp_page_list_version(&page->list);
    const Wp__RoleEntry *holder = wp_page_new_holder(page, world);
    if (!holder || !page->head.rules->versions_holder) {
        return version;
    }
    uint32_t hash = XXH32(holder->address, strlen(holder->address), version);
    return page->list.link_count << VERSION_PEOPLE_BITS | (hash & VERSION_PEOPLE_MASK);
}

bool wp_page_version_is_stale(const struct wp_page *page, const struct wp_page_world *world, uint32_t version)
{
    uint32_t current = wp_page_people_version(page, world);
    if (!page->head.rules->versions_holder) {
        return version < current;
    }
    return (version & VERSION_PEOPLE_MASK) != (current & VERSION_PEOPLE_MASK);
}

uint32_t wp_page_version_link_count(uint32_t version)
{
    return version >> VERSION_PEOPLE_BITS;
}
