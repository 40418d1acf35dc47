/* The order of the reports of one result, as a date that the cluster can compare. Pure. */
#ifndef WP_BRIDGE_HL7_REVISION_H
#define WP_BRIDGE_HL7_REVISION_H

#include "base/bytes.h"

enum wp_hl7_stage { WP_HL7_PRELIMINARY, WP_HL7_FINAL, WP_HL7_CORRECTED };

/* Greater for a later report, and never 0. `observed` is OBR-7, which the reports must have in common, and
 * `reported` is OBR-22. Either may be empty or malformed. */
uint64_t wp_hl7_revision(enum wp_hl7_stage stage, struct wp_slice observed, struct wp_slice reported);

/* OBR-22 to the minute, in seconds, for ordering the reports of one order. 0 if it is empty or malformed. */
uint64_t wp_hl7_report_time_s(struct wp_slice reported);

#endif
