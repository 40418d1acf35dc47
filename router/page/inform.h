/* Tells the people of an address that something is still owed. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_INFORM_H
#define WP_ROUTER_PAGE_INFORM_H

#include "router/page/run.h"

wp_page_handler wp_page_on_inform, wp_page_on_stranded;
/* `about` is the person or address concerned. An empty `address` stands for the last resort. */
[[nodiscard]] int wp_page_inform(
    struct wp_page_run *run, const char *address, enum wp_call_reason reason, const char *about);
/* The sender has been warned that `awaited` has not opened her follow-up or, with "", that the page itself is
 * unopened. If she has signed out or lost her phone, and no other asker has the page, the last resort is
 * told too. */
[[nodiscard]] int wp_page_sender_check(struct wp_page_run *run, const char *awaited);
/* At the home of a corrected STAT that has ended, reports the owners who have not opened it in time. */
[[nodiscard]] int wp_page_owners_review(struct wp_page_run *run);

#endif
