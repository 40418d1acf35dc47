/* Finds RTF and HTML in a message's values and notes. */
#ifndef WP_BRIDGE_HL7_FORMATTED_H
#define WP_BRIDGE_HL7_FORMATTED_H

#include "bridge/hl7/message.h"

/* Rewrites the segments as if the sender had written plain text in OBX-5 and NTE-3. A document that spans
 * several segments ends up in the first. The others remain, without a value, if their flags or status differ.
 */
void wp_hl7_formatted_reduce(struct wp_hl7_message *message);

#endif
