/* The codes of medical devices (ISO/IEEE 11073-10101, coding system MDC) as words and symbols. */
#ifndef WP_BRIDGE_HL7_NOMENCLATURE_H
#define WP_BRIDGE_HL7_NOMENCLATURE_H

#include "bridge/hl7/message.h"

/* Whether it is a name such as MDC_EVT_ECG_ASYSTOLE, or a vendor's with MDCX. */
bool wp_hl7_is_term(struct wp_slice text);
/* The words for a name, or for the number of a common term. Any other text is returned as it is. */
struct wp_slice wp_hl7_term_show(struct wp_hl7_message *message, struct wp_slice text);
/* "mL/h" for MDC_DIM_MILLI_L_PER_HR. The name of a unit with an unknown part is returned as it is. */
struct wp_slice wp_hl7_term_unit_show(struct wp_hl7_message *message, struct wp_slice name);

#endif
