/* No shard may see a person's text, so only the gateway can pass on a message that is refused before the log.
 * This includes the leader's refusal of plain text for an unknown name, a leaver or a user without a device.
 * The gateway encrypts the message with held key parts only, submits it with Header.refusal, and then gives
 * the sender the original refusal. A message to an empty team is submitted likewise, without a refusal.
 *
 * The gateway does not know who is an integration, so the recipient's shard discards the key parts unless the
 * text was for people. The gateway itself drops the text if the topic names nobody whom a shard could judge.
 *
 * A shard passes on what it refuses in its log, except a team's copies, of which it sees only some. A message
 * that may not be passed on, exceeds the sender's limit, or fails on the way is counted (refusal_limit.c).
 *
 * Rules:
 *
 * 1. The sender gets the same refusal whatever becomes of passing its message on, only a commit later.
 * 2. A lost message is passed on or counted. If it is unknown whether it was passed on, it is counted too.
 * 3. An outage or an overload loses nothing, because the sender is asked to retry, and so pages nobody. */
#include "gateway/relay/reroute.h"

#include "base/error.h"
#include "base/map.h"
#include "base/names.h"
#include "gateway/mqtt/refused.h"
#include "gateway/relay/gateway_internal.h"
#include "proto/intake.h"

#define BY_SHARD WP_OK /* In a retry's key, it stands for any refusal that a shard passes on. */

void wp_reroute_count(struct wp_client *client, const char *recipient, uint32_t count)
{
    const struct wp_refusal_report report = {client->session.user, client->session.device, recipient, count};
    wp_refusal_limit_count(client->gateway->refusal_limit, &report, wp_gateway_now_ms());
}

/* What a message has in common with its retries after `error`. A page's id changes, but its digest stays. */
static uint64_t retry_key(const struct wp_client *client, const struct wp_session_publish *publish,
    const uint8_t id[WP_UUID_SIZE], int error)
{
    uint64_t message = wp_names_hash(wp_slice(id + WP_PAGE_DIGEST_AT, WP_PAGE_DIGEST_SIZE));
    if (publish->attempt.number > 0) { /* MQTT 3.1.1 has no ids. */
        message = publish->attempt.fingerprint;
    }
    return wp_map_hash(wp_names_hash(wp_text_slice(client->session.user)), message, (uint32_t)error);
}

static bool is_retry(const struct wp_client *client, const struct wp_session_publish *publish,
    const uint8_t id[WP_UUID_SIZE], int error)
{
    if (wp_refused_before(publish)) {
        return true;
    }
    if (publish->attempt.number > 0 && !publish->attempt.repeat) {
        return false; /* The same text may be a second call from the same bed. */
    }
    return wp_refusal_limit_knows(
        client->gateway->refusal_limit, retry_key(client, publish, id, error), wp_gateway_now_ms());
}

static const char *user_of(const Wp__Header *header)
{
    bool to_other_user =
        !header->to_team && !header->to_role && strcmp(header->recipient, header->sender) != 0;
    return to_other_user ? header->recipient : "";
}

/* The error with which the shard is to answer. A submit stream would act on the ones that are replaced. */
[[nodiscard]] static int shard_refusal(int error)
{
    bool is_special = error == WP_E_PLAIN_REFUSED || error == WP_E_NOT_SEALED || error == WP_E_STALE_DEVICES;
    return is_special ? WP_E_INVALID : error;
}

/* Without a text that a person could be shown, it still tells who wrote to whom. */
static void refused_make(const Wp__Envelope *envelope, int error, struct wp_refused_message *refused)
{
    refused->header = *envelope->header;
    wp__envelope__init(&refused->envelope);
    refused->envelope.header = &refused->header;
    if (refused->header.sealing == WP__SEALING__PLAIN && error != WP_E_BODY_TOO_LARGE &&
        error != WP_E_TOO_LARGE && error != WP_E_NOT_TEXT) {
        refused->envelope.body = envelope->body;
        refused->envelope.readers = envelope->readers;
        refused->envelope.n_readers = envelope->n_readers;
        refused->envelope.earlier = envelope->earlier;
        refused->envelope.n_earlier = envelope->n_earlier;
    }
    refused->header.sealing = WP__SEALING__PLAIN;
    refused->header.refusal = shard_refusal(error);
}

void wp_reroute_lost(struct wp_client *client, const Wp__Header *header)
{
    wp_reroute_count(client, user_of(header), 1);
}

bool wp_reroute_admit(struct wp_client *client, const struct wp_session_publish *publish,
    const Wp__Envelope *envelope, int error, struct wp_refused_message *ret_refused)
{
    const Wp__Header *header = envelope->header;
    const uint8_t *id = header->message_id.data;
    if (!client->session.passes_on || publish->refusal || header->passed_on ||
        wp_error_class(error) == WP_CLASS_RETRY || is_retry(client, publish, id, error)) {
        return false;
    }
    struct wp_refusal_limit *limit = client->gateway->refusal_limit;
    uint64_t now_ms = wp_gateway_now_ms();
    wp_refusal_limit_remember(limit, retry_key(client, publish, id, error), now_ms);
    if (error == WP_E_DENIED ||
        !wp_refusal_limit_admit(limit, client->session.user, header->lane == WP__LANE__STAT, now_ms)) {
        wp_reroute_lost(client, header);
        return false;
    }
    refused_make(envelope, error, ret_refused);
    return true;
}

void wp_reroute_retry_mark(struct wp_client *client, uint64_t publish, Wp__Header *header)
{
    if (!client->session.passes_on || !(header->keyed || client->session.repeats)) {
        return; /* A shard recognises the retry of any other by its id. */
    }
    const struct wp_session_publish *open = wp_session_publish_find(&client->session, publish);
    if (open && is_retry(client, open, header->message_id.data, BY_SHARD)) {
        header->passed_on = true;
    }
}

void wp_reroute_answered(struct wp_client *client, uint64_t publish, int error)
{
    const struct wp_session_publish *open = wp_session_publish_find(&client->session, publish);
    if (!client->session.passes_on || !open) {
        return;
    }
    if (open->refusal) {
        if (error != shard_refusal(open->refusal)) {
            wp_reroute_count(client, "", 1);
        }
        return;
    }
    struct wp_refusal_limit *limit = client->gateway->refusal_limit;
    enum wp_refused_fate fate = wp_refused_fate(open, error);
    if (fate == WP_REFUSED_LOST && !is_retry(client, open, open->id, error)) {
        wp_reroute_count(client, open->to_user ? open->recipient : "", 1);
        wp_refusal_limit_remember(limit, retry_key(client, open, open->id, error), wp_gateway_now_ms());
    }
    if (fate == WP_REFUSED_PASSED_ON) {
        wp_refusal_limit_remember(limit, retry_key(client, open, open->id, BY_SHARD), wp_gateway_now_ms());
    }
}

[[nodiscard]] static int report_send(void *context, const struct wp_refusal_report *report)
{
    struct wp_gateway *gateway = context;
    uint8_t packed[2 * WP_ADDRESS_SIZE];
    Wp__RefusedAsk ask = WP__REFUSED_ASK__INIT;
    ask.recipient = wp_lend_text(report->recipient);
    ask.count = report->count;
    const struct wp_question question = {.shard = wp_routing_shard_of(gateway->routing,
                                             report->recipient[0] ? report->recipient : report->user),
        .user = report->user,
        .device = report->device,
        .method = WP_METHOD_REFUSED,
        .question = wp_slice(packed, wp__refused_ask__pack(&ask, packed)),
        .correlation = wp_text_slice(report->user)};
    return wp_asks_add(gateway->asks, &question, wp_gateway_now_ms());
}

void wp_reroute_report(struct wp_gateway *gateway)
{
    wp_refusal_limit_report(gateway->refusal_limit, report_send, gateway, wp_gateway_now_ms());
}
