/* What an OBX is within a dictated report, such as a radiologist's. Pure. */
#ifndef WP_BRIDGE_HL7_NARRATIVE_H
#define WP_BRIDGE_HL7_NARRATIVE_H

#include "bridge/hl7/syntax.h"

/* The last three are a report's sections. */
enum wp_hl7_narrative {
    WP_HL7_NO_TEXT,
    WP_HL7_OTHER_TEXT,
    WP_HL7_FINDINGS,
    WP_HL7_IMPRESSION,
    WP_HL7_ADDENDUM
};

enum wp_hl7_narrative wp_hl7_narrative_of(const struct wp_hl7_delimiters *delimiters, struct wp_slice obx);
/* Whether it names the organism or specimen that texts with the same OBX-4 describe. */
bool wp_hl7_names_subject(const struct wp_hl7_delimiters *delimiters, struct wp_slice obx);

#endif
