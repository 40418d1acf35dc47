/* Reads how stored pages correct each other. client/core/pages/correction.h records that. */
#ifndef WP_CORE_CORRECTIONS_H
#define WP_CORE_CORRECTIONS_H

#include "client/core/state/core.h"

/* Why this user cannot correct the message, or NULL. The feature level is not considered. */
const char *wp_correction_obstacle(const Wp__HomeMessage *message);
/* Adds `correctable`, `corrects` and `corrected_by`, as far as they apply. `out` has its status already. */
void wp_corrections_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);

#endif
