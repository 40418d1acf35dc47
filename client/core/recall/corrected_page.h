/* What the device that has sent a correction does with the old page (client/core/pages/correction.h). */
#ifndef WP_CORE_CORRECTED_PAGE_H
#define WP_CORE_CORRECTED_PAGE_H

#include "client/core/state/core.h"

/* The cluster has accepted a letter of this device. If that is a correction, the old page ends everywhere. */
void wp_correction_accepted(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);

#endif
