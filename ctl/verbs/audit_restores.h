/* The restores and recoveries that the audit chains record, and the records that each of them lost.
 *
 * The list is JSON, oldest first: [{"action", "epoch", "actor", "time_ms", "lost_records", "abandoned",
 * "chains": [{"shard", "sequence", "time_ms", "survived_ms", "lost_records"}]}]. `sequence` is the record of
 * the restore, which has the number of the first lost record. */
#ifndef WP_CTL_VERBS_AUDIT_RESTORES_H
#define WP_CTL_VERBS_AUDIT_RESTORES_H

#include "ctl/verbs/audit.h"

bool ctl_audit_is_restore(const json_t *record);

/* Appends to `restores`. Refuses a restore that only some chains record. Returns an exit status. */
[[nodiscard]] int ctl_restores_find(const json_t *all, json_t *restores);

/* Whether a restore explains why the chain lacks a record that was signed or exported; if so, it is counted.
 * `since_ms` is the start of the cluster or epoch that had the record, or 0. */
bool ctl_restores_explain(json_t *restores, json_int_t shard, json_int_t sequence, json_int_t since_ms);

/* `witnessed` is "signed" or "exported"; NULL if nothing was compared. */
void ctl_restores_print(const json_t *restores, const char *witnessed);

#endif
