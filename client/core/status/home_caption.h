/* The words for a page's status (docs/clinician/status.md). */
#ifndef WP_CORE_HOME_CAPTION_H
#define WP_CORE_HOME_CAPTION_H

#include "client/core/status/work.h"

/* `delivery` is how far this user's own page has come. */
struct wp_caption wp_home_caption(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *page, const struct wp_work *work, enum wp_status_code delivery);
/* Completes the member `status`, which has the caption's code and its usual text. */
void wp_home_status_complete(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work,
    struct wp_caption caption, json_t *out);
/* Adds the members of `work` that concern sides and acts. */
void wp_home_work_json_add(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, json_t *out);
/* Adds `taken`, `done`, `handed_on`, `forwards`, `unopened` and `returned` to a page's JSON. The
 * member `follow_up` is the text's tag, which the caller replaces by its key. */
void wp_page_parts_json_add(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, json_t *out);

#endif
