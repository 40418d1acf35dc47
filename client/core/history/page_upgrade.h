/* Sorts the messages that release 0.4.0 or earlier has stored into pages, replies and chat. It only adds
 * fields and list entries, so such a release can still open the store, and what that adds is sorted in turn.
 */
#ifndef WP_CORE_PAGE_UPGRADE_H
#define WP_CORE_PAGE_UPGRADE_H

#include "client/core/state/core.h"

/* Commits all or nothing, and sends no event. WP_OK or an error of the store. */
[[nodiscard]] int wp_pages_upgrade(struct wp_core *core);

#endif
