/* The last correction of the cluster's time. The roster carries it to every reactor as a pseudo-policy. */
#ifndef WP_META_TIME_CORRECTION_H
#define WP_META_TIME_CORRECTION_H

#include "cluster/meta/roster.h"
#include "proto/schema.h"

#define WP_TIME_CORRECTION_KEY "time_correction"

/* Its number is 0 if there has been none. */
Wp__CommandTimeSet wp_time_correction_read(const struct wp_roster *roster);
void wp_time_correction_format(const Wp__CommandTimeSet *correction, char ret_text[WP_POLICY_VALUE_SIZE]);
/* Whether `policy` is a correction that `text` must not replace. Shards apply each number once, so two
 * corrections with one number would leave them with different times. */
bool wp_time_correction_is_stale(const struct wp_roster_policy *policy, const char *text);

#endif
