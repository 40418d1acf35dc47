/* Sends the entries of the outbox (outbox.h), and applies the cluster's answers to them. Entries for the same
 * recipient and lane are published in order, one at a time. */
#ifndef WP_CORE_OUTBOX_PUMP_H
#define WP_CORE_OUTBOX_PUMP_H

#include "client/core/state/core.h"

/* Corrects the times of the entries that were queued before the cluster's time was known. All are corrected
 * at once, so that they keep their order. Resets the arena. */
void wp_outbox_redate(struct wp_core *core);
/* Publishes every entry that is ready. */
void wp_outbox_pump(struct wp_core *core);
/* Sends queued messages for the peer on the direct channel, which must be usable. They stay queued. */
void wp_outbox_pump_direct(struct wp_core *core);
void wp_outbox_published(struct wp_core *core, const struct wp_connection_event *event);
void wp_outbox_down(struct wp_core *core, bool anew);
/* Fails the entries for `name`, which the cluster refused to look up. */
void wp_outbox_unknown(struct wp_core *core, const char *name, bool team, int error);

#endif
