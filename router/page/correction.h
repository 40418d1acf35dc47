/* How a person's correction rings (proto/page/correction.h). An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_CORRECTION_H
#define WP_ROUTER_PAGE_CORRECTION_H

#include "router/page/run.h"

/* At the home: whether the link with this number is the page's present heading. */
bool wp_page_link_is_heading(const struct wp_page *page, uint32_t number);
/* At the home: sets how the present heading is to ring for the person, and its lane. */
void wp_page_correction_call_set(const struct wp_page *page, const char *person, struct wp_page_call *call);

/* At the person's shard: decides whether the copy of a link rings. It leaves any other text as it is. */
[[nodiscard]] int wp_page_correction_copy_handle(
    struct wp_page_run *run, const char *person, struct wp_page_call *call);
/* At the person's shard: begins or ends the ringing, as a status says. */
[[nodiscard]] int wp_page_correction_work_note(
    struct wp_page_run *run, const char *person, enum wp_page_work work);

#endif
