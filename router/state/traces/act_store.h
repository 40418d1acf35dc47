/* What a page's home keeps of each act besides its step: the answer for a repeat, and the signed act that
 * proves a Take or Done. These are for apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_TRACES_ACT_STORE_H
#define WP_ROUTER_STATE_TRACES_ACT_STORE_H

#include "router/state/traces/traces.h"

/* Stores a copy of the record. Its proof, if it has one, replaces the same person's earlier proof. */
[[nodiscard]] int wp_act_store(
    struct wp_machine *machine, struct wp_trace *trace, const Wp__RecordAct *record);
/* The record of the act with this ID, or NULL. */
const Wp__RecordAct *wp_act_record_find(const struct wp_trace *trace, const uint8_t id[WP_UUID_SIZE]);
/* The person's last Take or Done, or NULL. */
Wp__SignedAct *wp_act_proof_find(const struct wp_trace *trace, const char *person);
/* Deletes the records of a trace that is being removed. */
void wp_act_records_delete(struct wp_machine *machine, const struct wp_trace *trace);
/* Frees the records in memory. */
void wp_acts_free(struct wp_trace *trace);

#endif
