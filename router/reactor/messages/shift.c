/* As at an enrolment, the leader checks the signatures of a new certificate, and apply decides on its grant.
 */
#include "router/reactor/messages/shift.h"

#include <stdio.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/crypto/certificate.h"
#include "router/reactor/reactor_state.h"

int wp_end_session_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)out;
    const Wp__EndSessionAsk *ask = (const Wp__EndSessionAsk *)question;
    if (!asker->own || !asker->view.sign_key) {
        return WP_E_DENIED;
    }
    if (!wp_address_valid(ask->device)) {
        return WP_E_INVALID;
    }
    Wp__CommandSessionEnd command = WP__COMMAND_SESSION_END__INIT;
    command.user = wp_lend_text(asker->user);
    command.device = ask->device;
    command.asker = wp_lend_text(asker->device);
    command.key_id = ask->key_id;
    command.is_missing = ask->is_missing;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_SESSION_END, &command.base, wait);
}

[[nodiscard]] static int extend_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)result;
    return wp_machine_devices_pack(shard->machine, wait->user, NULL, 0, out);
}

static bool is_signed_in_with(const struct shard *shard, const struct asker *asker, uint64_t key_id)
{
    Wp__HistoryState state =
        wp_machine_history_state(shard->machine, asker->view.mailbox, asker->view.device);
    bool found = false;
    for (size_t i = 0; i < state.n_sign_ins && !found; i++) {
        found = state.sign_ins[i]->key_id == key_id;
    }
    return found;
}

/* Checks that everybody will believe the certificate, and that it is the asker's. Returns the device's new
 * end. */
[[nodiscard]] static int certificate_check(
    struct shard *shard, const struct asker *asker, const Wp__ExtendAsk *ask, uint64_t *ret_until_ms)
{
    struct wp_reactor *reactor = shard->reactor;
    struct wp_arena *arena = &reactor->frame_arena;
    struct wp_slice issuer;
    struct wp_slice grant;
    Wp__Chain chain = WP__CHAIN__INIT;
    Wp__DeviceCertificate *certificate;
    chain.device = ask->device;
    int error = wp_machine_grant_find(
        shard->machine, asker->user, "", ask->grant_key.data, reactor->leader_ms, &issuer, &grant);
    if (error == WP_E_AUTH) {
        return WP_E_LINK_EXPIRED; /* `bad-credentials` would be about the device. */
    }
    WP_TRY(error);
    WP_TRY(wp_schema_decode(&wp__signed__descriptor, issuer, arena, (ProtobufCMessage **)&chain.issuer));
    WP_TRY(wp_schema_decode(&wp__signed__descriptor, grant, arena, (ProtobufCMessage **)&chain.grant));
    WP_TRY(wp_chain_check(&chain, ask->root_key.data, reactor->config.cluster_id, asker->user, asker->device,
        arena, &certificate));
    if (memcmp(certificate->sign_key.data, asker->view.sign_key, WP_KEY_SIZE) != 0) {
        return WP_E_DENIED;
    }
    if (certificate->created_ms > reactor->leader_ms + WP_TOKEN_WINDOW_MS) {
        return WP_E_CLOCK;
    }
    *ret_until_ms = wp_shift_end_ms(wp_chain_grant(&chain, arena), certificate);
    return WP_OK;
}

int wp_extend_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__ExtendAsk *ask = (const Wp__ExtendAsk *)question;
    if (!asker->own || asker->view.until_ms == 0) {
        return WP_E_DENIED;
    }
    if (!ask->device || ask->grant_key.len != WP_KEY_SIZE || ask->root_key.len != WP_KEY_SIZE) {
        return WP_E_INVALID;
    }
    Wp__CommandSessionExtend command = WP__COMMAND_SESSION_EXTEND__INIT;
    command.user = wp_lend_text(asker->user);
    command.number = asker->view.device;
    command.grant_key = ask->grant_key;
    command.key_id = wp_certificate_key_id(wp_slice(ask->device->body.data, ask->device->body.len));
    (void)snprintf(wait->user, sizeof wait->user, "%s", asker->user);
    if (is_signed_in_with(shard, asker, command.key_id)) { /* The gateway has asked again. */
        return extend_answer(shard, wait, NULL, out);
    }
    WP_TRY(certificate_check(shard, asker, ask, &command.until_ms));
    WP_TRY(wp_ask_pack(&ask->device->base, out));
    command.certificate = wp_lend_bytes(out->data, out->size);
    wait->answer = extend_answer;
    *waits = true;
    return wp_ask_propose(shard, WP_COMMAND_SESSION_EXTEND, &command.base, wait);
}
