/* Results (ORU^R01, ORU^R30 to R32, and OUL^R22). */
#ifndef WP_BRIDGE_HL7_RESULT_H
#define WP_BRIDGE_HL7_RESULT_H

#include "bridge/hl7/order.h"

/* Adds a page for each list of recipients that the order's results go to. Returns NULL, or why there is
 * none. */
const char *wp_hl7_results_page(struct wp_hl7_order *order);

#endif
