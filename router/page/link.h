/* Gives the messages that name a page to the page's people. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_LINK_H
#define WP_ROUTER_PAGE_LINK_H

#include "router/page/run.h"

/* Why the home would not take the link: WP_OK, WP_E_NOT_FOUND, WP_E_FULL or WP_E_STALE_DEVICES. */
[[nodiscard]] int wp_page_link_refusal(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_page_event *event);

wp_page_handler wp_page_on_link, wp_page_on_link_recalled, wp_page_on_link_copy, wp_page_on_later_readers;
/* The following handle a step of their name at the home. */
wp_page_handler wp_page_on_listed, wp_page_on_link_wanted;

/* Reports to the home whoever has been given the page by the event's contacts, from `first` on. */
[[nodiscard]] int wp_page_contacts_list(
    struct wp_page_run *run, const struct wp_page_event *event, uint32_t first);
/* Sends a listed person the links so far, apart from those whose bit is set in `except`. */
[[nodiscard]] int wp_page_links_send(struct wp_page_run *run, const char *person, uint64_t except);
/* The same without waking the person, and in this lane. */
[[nodiscard]] int wp_page_links_send_quietly(
    struct wp_page_run *run, const char *person, uint64_t except, Wp__Lane lane);
/* Whether the person is at one of the addresses that a link's writer has served. */
bool wp_page_was_sent_to(const struct wp_page_run *run, struct wp_page_people sent_to, const char *person);

#endif
