/* Queries on who is on a page's list now. They work only at the home. */
#ifndef WP_ROUTER_PAGE_PEOPLE_H
#define WP_ROUTER_PAGE_PEOPLE_H

#include "router/page/state.h"
#include "router/page/world.h"

/* The members of a larger team are not listed, and get only the messages that are sent to the team. */
#define WP_PAGE_MEMBERS_LISTED_MAX 64U

/* Whether the page is a group's whose members were listed at its start. Later members are strangers to it. */
static inline bool wp_page_has_fixed_members(const struct wp_page *page)
{
    return page->list.has_members && wp_page_is_to_group(page);
}

/* The present holder of the addressed role, or NULL. */
const Wp__RoleEntry *wp_page_holder_find(const struct wp_page *page, const struct wp_page_world *world);
/* Whether the page's texts go to its address, because the members there are not listed. */
bool wp_page_is_broadcast(const struct wp_page *page);
/* Whether the person is in the addressed team or holds the addressed role. */
bool wp_page_is_at_address(const struct wp_page *page, const struct wp_page_world *world, const char *person);
/* Whether the entry of the list still counts. */
bool wp_page_is_listed(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_listed *listed);
/* Likewise, but having an earlier report is not enough. */
bool wp_page_is_listed_directly(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_listed *listed);
/* Whether the person may see the list, link a message, forward the page and act on it. */
bool wp_page_admits(const struct wp_page *page, const struct wp_page_world *world, const char *person);
/* Whether the listed person still has to open or take the page. */
bool wp_page_awaits(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_listed *listed);
/* If the page has ended, returns the present holder of its role who has never had it; or NULL. */
const Wp__RoleEntry *wp_page_new_holder(const struct wp_page *page, const struct wp_page_world *world);

/* Returns the version that a writer fetches with the list, and sends back with a link. */
uint32_t wp_page_people_version(const struct wp_page *page, const struct wp_page_world *world);
/* Whether a link now needs key parts for other people than at this version: the list has grown or, if the
 * rule set says so, wp_page_new_holder has changed. */
bool wp_page_version_is_stale(
    const struct wp_page *page, const struct wp_page_world *world, uint32_t version);
/* How many links the page had at a version that covers a new holder. */
uint32_t wp_page_version_link_count(uint32_t version);

#endif
