/* The persistent send queue. An entry stays until the cluster accepts or permanently rejects it. Any module
 * may add entries; outbox_pump.h sends and removes them. */
#ifndef WP_CORE_OUTBOX_H
#define WP_CORE_OUTBOX_H

#include "client/core/state/core.h"

[[nodiscard]] int wp_outbox_load(struct wp_core *core);
void wp_outbox_free(struct wp_core *core);
/* WP_E_FULL: WP_OUTBOX_MAX entries are already queued, or the entry is a reaction to history. */
[[nodiscard]] int wp_outbox_add(struct wp_core *core, Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Writes an entry to its row of the store. */
int wp_outbox_save(
    struct wp_core *core, struct wp_row *row, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Deletes an entry of core->outgoing, which moves the later ones, and releases its photo. */
int wp_outbox_remove(struct wp_core *core, struct wp_outgoing *entry);
/* The number of STAT messages that the cluster has not accepted yet, except resends of delivered ones. */
unsigned wp_outbox_stat_count(const struct wp_core *core);
/* How many pages, and texts and acts on pages that others wait for, have not left this device. */
unsigned wp_outbox_paging_count(const struct wp_core *core);
/* Whether a copy of message `key` for `person` alone is queued. */
bool wp_outbox_resends(const struct wp_core *core, int64_t key, const char *person);
/* Whether message `key` is queued for its own address, and has not left on any path. */
bool wp_outbox_unsent(struct wp_core *core, int64_t key);
/* Nothing that is queued for message `key` is sent from now on. */
void wp_outbox_cancel(struct wp_core *core, int64_t key);
/* Generates a message id from the cluster's time. */
void wp_id_make(const struct wp_core *core, uint8_t ret_id[WP_UUID_SIZE]);
/* Frees what was encrypted for the entry, so that the next try encrypts it again. */
void wp_outbox_unseal(struct wp_outgoing *entry);

#endif
