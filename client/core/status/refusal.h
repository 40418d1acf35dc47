/* What the user is shown when a page's home cannot take an act (docs/developer/pages.md, "Refusals"). Nothing
 * here uses the store. */
#ifndef WP_CORE_REFUSAL_H
#define WP_CORE_REFUSAL_H

#include "client/core/state/core.h"

/* Whether the page has a home, and room for a text. */
bool wp_page_takes_texts(const struct wp_core *core, const Wp__HomeMessage *page);
/* The address of whoever has the page for the other side. It borrows from the page. */
const char *wp_page_counterpart(const struct wp_core *core, const Wp__HomeMessage *page);
/* The same if a reply has to begin a new page, because this one is full or untracked; otherwise NULL. */
const char *wp_page_continues_to(const struct wp_core *core, const Wp__HomeMessage *page);

/* Whether the page stays on the user's list because an act or a text of theirs has failed. */
static inline bool wp_refusal_needs_user(const Wp__HomeMessage *page)
{
    return page->awaits_look || page->refused_texts > 0;
}

/* Ends that. Returns whether the caller has to save the page. */
bool wp_refusal_dismiss(Wp__HomeMessage *page);
/* Completes the members `status` and `work` of a message's JSON. */
void wp_refusal_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);

#endif
