/* Who gets a page next. router/state/paging/plan.c must name everybody whom this can choose. */
#ifndef WP_ROUTER_PAGE_SUCCESSOR_H
#define WP_ROUTER_PAGE_SUCCESSOR_H

#include "router/page/run.h"

struct wp_page_successor {
    struct wp_page_target target; /* The address is NULL if nobody is left. */
    enum wp_cover_kind kind;
};

/* The address of the next round, at the home. `trigger` is what ends the present one. */
struct wp_page_successor wp_page_successor_choose(
    const struct wp_page_run *run, enum wp_page_trigger trigger);
/* Whether the page is addressed to a load test and goes no further: either the next cover is the reserved
 * cover, or no cover is left and the sender belongs to the same test. */
bool wp_page_is_load_test(const struct wp_page_run *run);

#endif
