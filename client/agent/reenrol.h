/* Enrolment into a home that already holds a device, after a forgotten PIN or a removal. */
#ifndef WP_AGENT_REENROL_H
#define WP_AGENT_REENROL_H

#include "client/agent/agent.h"

/* Like wp_agent_enrol, but a home that holds a device of the link's user and cluster is taken over if the
 * cluster has removed that device, or removes it for this link. Its messages are deleted and its settings
 * kept. Otherwise the home is unchanged and the link stays valid. */
[[nodiscard]] int wp_agent_reenrol(
    const struct wp_agent_enrolment *enrolment, char *ret_text, size_t text_size);

#endif
