/* The pages of one connection on their way from PUBLISH to submit, its questions about pages, and the word
 * that it was heard (router/state/intake/README.md).
 *
 * It adds questions to the gateway's `asks`, which the caller pumps afterwards, and answers through the
 * session. The thread of the loop. */
#ifndef WP_GATEWAY_RELAY_INTAKE_H
#define WP_GATEWAY_RELAY_INTAKE_H

#include "gateway/relay/gateway.h"
#include "gateway/upstream/asks.h"

/* Takes what the shard says at every attachment, also a resumed one. */
void wp_intake_attached(struct wp_client *client, const Wp__AttachReply *reply);
/* The session is over. */
void wp_intake_free(struct wp_client *client);

/* The integration has published something. Returns whether that added a question. */
bool wp_intake_heard(struct wp_client *client, uint64_t now_ms);

/* Takes a submit that has `page` set. Returns WP_OK or its refusal. */
[[nodiscard]] int wp_intake_page(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);

/* Takes a question of the device. Returns WP_OK or its refusal; WP_E_NOT_FOUND: it is not one of ours. */
[[nodiscard]] int wp_intake_question(
    struct wp_client *client, struct wp_session_turn *turn, const struct wp_session_effect *effect);

/* Takes the answer of a shard. Returns false if it is not one of ours. Call wp_intake_next afterwards. */
bool wp_intake_answer(struct wp_client *client, struct wp_session_turn *turn, const struct wp_answer *answer);

/* Answers the pages that need no submit, until one does: then it returns true with that submit, whose
 * envelope lives in the turn's arena. */
bool wp_intake_next(
    struct wp_client *client, struct wp_session_turn *turn, struct wp_session_effect *ret_submit);

/* A submit, which may be a page, was accepted. Call it before wp_session_submitted. Returns whether that
 * added a question. */
bool wp_intake_accepted(struct wp_client *client, const struct wp_submit_answer *answer, uint64_t now_ms);

#endif
