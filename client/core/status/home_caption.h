/* The words for a page that has a status from its home (docs/clinician/status.md). `work->home` is set. */
#ifndef WP_CORE_HOME_CAPTION_H
#define WP_CORE_HOME_CAPTION_H

#include "client/core/status/work.h"

/* `delivery` is how far this user's own page has come. */
struct wp_caption wp_home_caption(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, const struct wp_work *work, enum wp_status_code delivery);
/* Completes the member `status`, which has the caption's code and its usual text. */
void wp_home_status_complete(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work,
    struct wp_caption caption, json_t *out);
/* Adds the members of `work` that concern sides and acts. This also serves a page without a status. */
void wp_home_work_json_add(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, json_t *out);
/* Why the home has voided this user's last act, which the page must have; NULL if the user need not know. */
json_t *wp_void_act_note(struct wp_core *core, const Wp__HomeMessage *page, struct wp_caption caption);

#endif
