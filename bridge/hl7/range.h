/* Compares a value that is off an instrument's scale with its reference range. Pure. */
#ifndef WP_BRIDGE_HL7_RANGE_H
#define WP_BRIDGE_HL7_RANGE_H

#include "bridge/hl7/syntax.h"

/* Returns the off-scale flag that is not critical in this OBX: '<' if every value below OBX-5 lies within
 * OBX-7, '>' if every value above it does, and 0 if neither can be proved. */
uint8_t wp_hl7_excused_flag(const struct wp_hl7_delimiters *delimiters, struct wp_slice obx);

#endif
