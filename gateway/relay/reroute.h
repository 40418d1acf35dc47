/* Lets a person hear of an integration's messages that are refused before a shard's log. It does nothing
 * unless wp_session.passes_on is set. The thread of the loop. */
#ifndef WP_GATEWAY_RELAY_REROUTE_H
#define WP_GATEWAY_RELAY_REROUTE_H

#include "gateway/relay/gateway.h"

/* What is submitted in place of a refused message. It borrows from that one, and must not be moved. */
struct wp_refused_message {
    Wp__Envelope envelope;
    Wp__Header header;
};

/* The message is refused with `error`. Returns true if the caller is to submit *ret_refused. Otherwise it has
 * been counted if it is lost. */
bool wp_reroute_admit(struct wp_client *client, const struct wp_session_publish *publish,
    const Wp__Envelope *envelope, int error, struct wp_refused_message *ret_refused);

/* Counts a message that is lost without being passed on. */
void wp_reroute_lost(struct wp_client *client, const Wp__Header *header);

/* Counts messages that are lost without being passed on. `recipient` is as in RefusedAsk. */
void wp_reroute_count(struct wp_client *client, const char *recipient, uint32_t count);

/* Sets Header.passed_on if the message is the retry of one that a shard has refused and passed on. */
void wp_reroute_retry_mark(struct wp_client *client, uint64_t publish, Wp__Header *header);

/* The submit of a PUBLISH has failed. Call it before wp_session_submitted. */
void wp_reroute_answered(struct wp_client *client, uint64_t publish, int error);

/* Adds the counts that are due to the gateway's questions. */
void wp_reroute_report(struct wp_gateway *gateway);

#endif
