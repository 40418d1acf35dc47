/* What a stored message says about roles and held key parts, as JSON (docs/reference/agent.md). */
#ifndef WP_CORE_ROLE_STATUS_H
#define WP_CORE_ROLE_STATUS_H

#include "client/core/state/core.h"

/* {"person", "name"} */
json_t *wp_person_json(struct wp_core *core, const char *user);
/* {"kind", "role", "until", "sender"} */
json_t *wp_service_json(struct wp_core *core, const Wp__HomeService *service);
/* Adds `addressed`, `as_cover`, `as_role`, `planned` and `service`, as far as they apply. */
void wp_role_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);

/* Whether the user has a STAT's text as a cover, and not merely for having an earlier report. */
bool wp_message_is_covered_here(const Wp__HomeMessage *message);

#endif
