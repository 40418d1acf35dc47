/* Unsent messages that a program keeps in the encrypted store (docs/reference/agent.md). The core does not
 * look into a draft. */
#ifndef WP_CLIENT_CORE_DRAFTS_H
#define WP_CLIENT_CORE_DRAFTS_H

#include "client/core/state/request.h"

#define WP_DRAFT_PHOTOS_MAX 6U
#define WP_DRAFTS_MAX 200
#define WP_DRAFT_SIZE_MAX (256U << 10) /* As JSON. */

/* The request `drafts`. It also deletes those older than the setting keep_days. */
[[nodiscard]] int wp_drafts_request(struct wp_core *core, struct wp_request *request);
/* The request `draft` for a valid `chat`. */
[[nodiscard]] int wp_draft_request(struct wp_core *core, struct wp_request *request, const char *chat);
/* WP_OK, also if there is none, or an error of the store. */
[[nodiscard]] int wp_draft_delete(struct wp_core *core, const char *chat);
/* What takes the place of `chat` for a page's draft. */
const char *wp_page_draft_name(struct wp_core *core, int64_t page);
bool wp_page_has_draft(struct wp_core *core, int64_t page);
/* Deletes the drafts of deleted pages. */
void wp_page_drafts_tidy(struct wp_core *core);

#endif
