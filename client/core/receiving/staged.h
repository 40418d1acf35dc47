/* Messages and receipts that a replay has stored and acknowledged, but not applied yet (replay.h). */
#ifndef WP_CORE_STAGED_H
#define WP_CORE_STAGED_H

#include "client/core/state/core.h"

/* Their group in the table EARLY. A row's state is the time that orders it. */
#define WP_STAGED_GROUP 3

void wp_staged_save(struct wp_core *core, const struct wp_connection_event *event, uint64_t time_ms);
/* Deletes a row and returns its event, which has no packet id and lives in the arena. Returns false after a
 * failure, or if the row is damaged. */
bool wp_staged_take(struct wp_core *core, int64_t key, struct wp_connection_event *ret_event);

#endif
