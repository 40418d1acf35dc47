/* Converts what earlier releases have stored. The messages of 0.4.0 and before are sorted into pages, replies
 * and chat. A page that had no home in 0.6.0 or before gets a last status from its log of events, and is
 * untracked. In doubt it stays open. */
#ifndef WP_CORE_PAGE_UPGRADE_H
#define WP_CORE_PAGE_UPGRADE_H

#include "client/core/state/core.h"

/* Commits all or nothing, and sends no event. WP_OK or an error of the store. */
[[nodiscard]] int wp_pages_upgrade(struct wp_core *core);

#endif
