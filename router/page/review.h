/* Checks that a shard's parties have a page and can answer. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_REVIEW_H
#define WP_ROUTER_PAGE_REVIEW_H

#include "router/page/run.h"

/* A user of this shard has joined the addressed team, or holds the addressed role again. */
[[nodiscard]] int wp_page_party_add(struct wp_page_run *run, const char *person);
/* Reports to the home what this shard's parties can do, if that has changed. */
[[nodiscard]] int wp_page_ability_report(struct wp_page_run *run);
/* The page has just ended. Gives it to the new holders on this shard who have neither text nor notice. */
[[nodiscard]] int wp_page_holders_serve(struct wp_page_run *run);
/* Ends the wait for resends. Those for whom none has come get a notice. */
[[nodiscard]] int wp_page_resends_expire(struct wp_page_run *run);

wp_page_handler wp_page_on_devices_changed, wp_page_on_review_party, wp_page_on_review,
    wp_page_on_notice_turn, wp_page_on_notice_offered;

#endif
