/* What a page's status says about corrections (docs/developer/recall.md, "Corrections"). Nothing here changes
 * a message or uses the store. */
#ifndef WP_CORE_CORRECTION_STATUS_H
#define WP_CORE_CORRECTION_STATUS_H

#include "client/core/state/core.h"

/* Whether a correction stays on this user's page. Otherwise, Correct is a recall and a new page. */
bool wp_page_corrects_in_place(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page);
/* Whether a correction that arrives for the page is to make no sound. */
bool wp_correction_is_silent(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page);
/* Whether this user has taken the STAT, and has yet to open its correction. */
bool wp_correction_reminds(const struct wp_core *core, const Wp__HomeMessage *page);
/* Adds `owes_correction` and `corrects_in_place` to a page's `work`, and the alert of a corrected STAT. */
void wp_correction_work_json_add(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page, json_t *work);

#endif
