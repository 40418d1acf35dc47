/* Turns the queued acts of a page that has lost its home into letters, so that nothing which the user has
 * done is lost (docs/developer/pages.md, "Pages without a home"). */
#ifndef WP_CORE_ACT_FALLBACK_H
#define WP_CORE_ACT_FALLBACK_H

#include "client/core/state/core.h"

/* Runs once in each turn, before the outbox. */
void wp_acts_fall_back(struct wp_core *core);

#endif
