/* An integration's publishes with an alert key or a link key, which wait until the gateway knows the pages
 * that they replace or follow (router/state/paging/README.md). For the gateway's own thread. */
#ifndef WP_GATEWAY_RELAY_PREVIOUS_H
#define WP_GATEWAY_RELAY_PREVIOUS_H

#include "gateway/relay/gateway_internal.h"

typedef void wp_previous_submit(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);

/* The next two queue questions, which the caller is to pump. */

/* Returns true if the publish has been announced and a copy waits. Otherwise, also when out of memory, the
 * caller must announce and submit the publish now. */
bool wp_previous_hold(struct wp_client *client, const struct wp_session_effect *effect, uint64_t now_ms);
/* Returns false if the answer is for somebody else. */
bool wp_previous_answer(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer);
/* Answers or submits the publishes that have finished waiting. Call after answers, and every few ms. */
void wp_previous_release(struct wp_client *client, struct wp_session_turn *turn, wp_previous_submit *submit);
/* Walks the connections that have waiting publishes. `after` is one of them, or NULL for the first. */
struct wp_client *wp_previous_next_client(const struct wp_gateway *gateway, const struct wp_client *after);
/* Drops the publishes of a connection that has ended. */
void wp_previous_forget(struct wp_client *client);

#endif
