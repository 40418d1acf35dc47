/* How a page stands that has no status from its home. */
#ifndef WP_CORE_HOMELESS_WORK_H
#define WP_CORE_HOMELESS_WORK_H

#include "client/core/status/work.h"

/* Sets the members from `is_finished` on, apart from `is_forwarding` and `is_forwarded_stat`. */
void wp_homeless_work_get(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page, struct wp_work *work);
/* `delivery` is how far this user's own page has come. */
struct wp_caption wp_homeless_caption(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *message, const struct wp_work *work, enum wp_status_code delivery);
/* The note beside that status, or NULL. */
json_t *wp_homeless_note(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, struct wp_caption status);

#endif
