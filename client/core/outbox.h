/* The persistent send queue. An entry stays until the cluster accepts or permanently rejects it. Entries for
 * the same recipient and lane are published in order, one at a time. */
#ifndef WP_CORE_OUTBOX_H
#define WP_CORE_OUTBOX_H

#include "client/core/core.h"

int wp_outbox_load(struct wp_core *core);
void wp_outbox_free(struct wp_core *core);
/* WP_E_FULL: WP_OUTBOX_MAX entries are already queued. */
int wp_outbox_add(struct wp_core *core, Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Publishes every entry that is ready. */
void wp_outbox_pump(struct wp_core *core);
/* Sends queued messages for the peer on the direct channel, which must be usable. They stay queued. */
void wp_outbox_pump_direct(struct wp_core *core);
void wp_outbox_published(struct wp_core *core, const struct wp_connection_event *event);
void wp_outbox_down(struct wp_core *core, bool anew);
/* Fails the entries for `name`, which the cluster refused to look up. */
void wp_outbox_unknown(struct wp_core *core, const char *name, bool team, int error);
/* Generates a message id from the cluster's time. */
void wp_id_make(const struct wp_core *core, uint8_t ret_id[WP_UUID_SIZE]);

#endif
