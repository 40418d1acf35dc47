/* Device alarms (ORU^R40; IHE Patient Care Device Technical Framework, volume 2, transaction PCD-04). */
#ifndef WP_BRIDGE_HL7_ALARM_H
#define WP_BRIDGE_HL7_ALARM_H

#include "bridge/hl7/order.h"

/* Adds the alarm's page or cancellation. Returns NULL, or why there is neither. */
const char *wp_hl7_alarm_page(struct wp_hl7_order *order);

#endif
