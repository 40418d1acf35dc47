/* Finds the `hl7_rules` that are valid but cannot match. They are warnings, so that a bridge still starts. */
#ifndef WP_BRIDGE_HL7_RULE_CHECK_H
#define WP_BRIDGE_HL7_RULE_CHECK_H

#include "node/config/bridge.h"

/* Calls `warn` with a sentence for each fault, which is valid during the call. */
void wp_hl7_rules_check(const struct wp_bridge_config *config, void (*warn)(const char *text));

#endif
