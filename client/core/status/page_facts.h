/* A page's home publishes no status until somebody acts on the page. Until then a device derives it, with the
 * same rules, from what receipts and notices have told it. Nothing here decides anything. */
#ifndef WP_CORE_PAGE_FACTS_H
#define WP_CORE_PAGE_FACTS_H

#include "client/core/state/core.h"
#include "proto/page/codec.h"

/* The stored status or else the derived one, with what a STAT's notices say. `row` may be NULL; the result
 * then lacks the page's own delivery and opening. The result is in the buffer, and borrows from the page. */
struct wp_page_status *wp_page_facts_apply(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, struct wp_page_status_buffer *buffer);
/* Applies a person's act as the home would. `basis` is as for wp_page_status_judge. */
void wp_page_act_predict(struct wp_page_status *status, struct wp_page_act act, uint32_t basis);
/* Whether this user's page has reached a system, which will never take it. */
bool wp_page_ends_by_delivery(const struct wp_row *row, const Wp__HomeMessage *page);

#endif
