/* A person's urgent page that goes to one cover after another. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_CLIMB_H
#define WP_ROUTER_PAGE_CLIMB_H

#include "router/page/run.h"

/* At the home: `person` has said Can't. With `is_last`, nobody else is asked, and the round ends. */
[[nodiscard]] int wp_page_climb_decline(struct wp_page_run *run, const char *person, bool is_last);

/* At the home, after the act's other steps. It may raise an event, but only for Can't or Hide. */
[[nodiscard]] int wp_page_climb_act_note(struct wp_page_run *run, const struct wp_page_act *act);

/* At the person's shard, for a WP_STEP_DECLINED from the home. */
wp_page_handler wp_page_on_declined;

#endif
