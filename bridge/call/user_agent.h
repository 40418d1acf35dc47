/* The SIP user agent (RFC 3261) that carries out one order, on libre's loop. A process has only one. */
#ifndef WP_BRIDGE_CALL_USER_AGENT_H
#define WP_BRIDGE_CALL_USER_AGENT_H

#include "bridge/call/notice.h"

/* Places the call or probe, prints its events, and returns when it is over. Anything that makes `stop_fd`
 * readable stops it, as do SIGTERM and SIGINT. `notices` has one for each law. Nothing is released, so the
 * process must exit afterwards. */
void wp_user_agent_run(const struct wp_call_order *order, const struct wp_call_notice *notices, int stop_fd);

#endif
