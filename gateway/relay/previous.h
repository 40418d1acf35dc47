/* An integration's publishes with an alert key, which wait until the gateway knows the page that they replace
 * (docs/developer/recall.md). For the gateway's own thread. */
#ifndef WP_GATEWAY_RELAY_PREVIOUS_H
#define WP_GATEWAY_RELAY_PREVIOUS_H

#include "gateway/relay/gateway_internal.h"

/* Announces a session's publish if it has an alert key. Returns true if it waits, as a copy. Otherwise, also
 * without memory, it is for wp_client_submit now. Below feature level 4, its header loses the members that
 * need it. */
bool wp_previous_hold(struct wp_client *client, const struct wp_session_effect *effect, uint64_t now_ms);
/* Takes an answer, and submits what has finished waiting. Returns false if the answer is for somebody else.
 */
bool wp_previous_answer(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer);
/* Submits what has waited long enough. Call it every few milliseconds. */
void wp_previous_tick(struct wp_gateway *gateway);
/* Drops the publishes of a connection that has ended. */
void wp_previous_forget(struct wp_client *client);

#endif
