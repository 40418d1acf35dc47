/* Carries out what people do with a decided page (decision.h). An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_ACT_H
#define WP_ROUTER_PAGE_ACT_H

#include "router/page/run.h"

/* The home has judged the act of WP_ON_ACT, and found room for it. */
wp_page_handler wp_page_on_act;
/* Handles a WP_STEP_ACT from another shard. */
wp_page_handler wp_page_on_act_step;

/* Adds to a person's act what only the home knows: the time, the deadline, `is_last` and the role's holder.
 */
[[nodiscard]] int wp_page_act_complete(
    const struct wp_page *page, const struct wp_page_world *world, struct wp_page_act *act);
/* Whom the act brings in and who therefore needs its enclosures, or NULL. */
const char *wp_page_act_newcomer(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_page_act *act);
/* Whether the list has room for what the act adds. */
bool wp_page_act_fits(const struct wp_page *page, const struct wp_page_act *act);
/* Records that the status's next deadline, or the end of the following, has come. */
[[nodiscard]] int wp_page_decision_review(struct wp_page_run *run);

#endif
