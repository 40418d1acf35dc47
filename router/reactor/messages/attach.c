/* A device connects: who it is, and then its place in the log.
 *
 * 1. Signatures and names are checked here and nowhere else; apply decides on what is replicated: grants,
 * locks, tokens that were used.
 * 2. A refusal tells nothing about a device to somebody who did not prove to be it. */
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "proto/crypto/certificate.h"
#include "proto/frame.h"
#include "router/reactor/devices/devices.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/records/epoch.h"
#include "router/state/intake/intake.h"
#include "router/state/commands/refusals.h"
#include "router/state/directory/tombstones.h"

struct attach_wait {
    struct wp_map_node node; /* in attaches, by (peer, session) */
    uint32_t peer;
    uint64_t session;
    uint64_t stamp_ms;
    uint32_t window;
    bool receipt_batches;
    bool cancelled; /* the device was gone before its attach was applied */
    char device_name[WP_NAME_SIZE_MAX + 1];
};

/* What was proved, as the command that it becomes. */
struct proof {
    Wp__CommandAttach attach;
    Wp__CommandDeviceEnrol enrol; /* `attach` is set: a device of a person, for the first time */
    struct wp_device_view view;   /* of a device that is known */
    int heard;                    /* it is barred, and knows: WP_E_LOCKED, WP_E_WIPED; else WP_OK */
    bool replayed;                /* the token is the device's, and was taken before */
    bool signs_out;               /* the token retires a shift device, and opens no connection */
    uint64_t left_ms;             /* Of that token. */
    const Wp__Token *token;       /* NULL for an integration. */
    ProtobufCBinaryData cancels;  /* The token voids the grant with this key, and opens no connection. */
};

static void refusal_count(int error)
{
    static const struct {
        int error;
        enum wp_metric metric;
    } rows[] = {{WP_E_AUTH, WP_M_ATTACH_CREDENTIALS}, {WP_E_CLOCK, WP_M_ATTACH_CLOCK},
        {WP_E_LOCKED, WP_M_ATTACH_LOCKED}, {WP_E_LINK_USED, WP_M_ATTACH_LINK},
        {WP_E_LINK_EXPIRED, WP_M_ATTACH_LINK}, {WP_E_REMOVED, WP_M_ATTACH_CREDENTIALS},
        {WP_E_UNKNOWN_DEVICE, WP_M_ATTACH_CREDENTIALS}, {WP_E_VERSION, WP_M_ATTACH_VERSION}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        if (rows[i].error == error) {
            wp_metric_add(rows[i].metric, 1);
        }
    }
}

/* Tells why not, and the time. */
static void wp_attach_refuse(
    struct wp_reactor *reactor, uint32_t peer, uint64_t session, int error, uint64_t retry_ms)
{
    Wp__AttachReply reply = WP__ATTACH_REPLY__INIT;
    reply.session = session;
    reply.error = error;
    reply.retry_after_ms = retry_ms;
    reply.cluster_epoch = reactor->config.epoch.number;
    reply.time_ms = wp_reactor_time(reactor);
    refusal_count(error);
    wp_peer_reply(reactor, peer, WP_FRAME_ATTACH_REPLY, &reply.base, 0);
}

/* What lets the gateway recognise a repeated publish, and report that the user was heard. The key keeps the
 * stored fingerprints and digests from confirming a guessed text. */
static void integration_tell(const struct shard *shard, const char *user,
    uint8_t key[crypto_shorthash_KEYBYTES], Wp__AttachReply *reply)
{
    static const uint8_t context[] = "wardpost/fingerprint/v1";
    if (!user || wp_machine_is_person(shard->machine, user)) {
        return;
    }
    crypto_generichash(
        key, crypto_shorthash_KEYBYTES, context, sizeof(context), shard->reactor->config.secret_key, 32);
    const struct wp_machine_epoch epoch = wp_machine_epoch(shard->machine);
    if (epoch.forgets_repeats) { /* Another key gives other digests, at gateways of every release. */
        wp_put_u64le(key, wp_get_u64le(key) ^ epoch.number);
    }
    reply->fingerprint_key = (ProtobufCBinaryData){crypto_shorthash_KEYBYTES, key};
    reply->silence_max_s = wp_machine_silence_max_s(shard->machine, user);
    const Wp__RecordRefusals *record = wp_machine_refusals(shard->machine, user);
    if (record) {
        reply->refused = record->publishes;
        reply->n_refused = record->n_publishes;
    }
}

/* --- who it is ---------------------------------------------------------------------------------------------
 */

/* Names a connection of a gateway: one that asks again, since its answer was lost, is known by it. */
static uint64_t connection_name(const struct wp_reactor *reactor, const struct peer *peer, uint64_t session)
{
    uint8_t bytes[24];
    uint8_t hash[crypto_shorthash_BYTES];
    const char *node = wp_link_node(peer->link);
    crypto_shorthash(hash, (const uint8_t *)node, strlen(node), reactor->config.hash_key);
    memcpy(bytes, hash, 8);
    wp_put_u64le(bytes + 8, wp_link_incarnation(peer->link));
    wp_put_u64le(bytes + 16, session);
    crypto_shorthash(hash, bytes, sizeof(bytes), reactor->config.hash_key);
    return wp_get_u64le(hash);
}

static int token_time_check(struct wp_reactor *reactor, uint64_t time_ms)
{
    uint64_t now_ms = wp_reactor_time(reactor);
    uint64_t apart_ms = time_ms > now_ms ? time_ms - now_ms : now_ms - time_ms;
    return apart_ms <= WP_TOKEN_WINDOW_MS ? WP_OK : WP_E_CLOCK;
}

static int secret_prove(const struct shard *shard, const Wp__Attach *attach, struct proof *proof)
{
    int error = wp_machine_authenticate(shard->machine, shard->reactor->config.secret_key, attach->user,
        attach->device, wp_slice(attach->secret.data, attach->secret.len), &proof->view);
    proof->heard = error ? WP_OK : proof->view.barred; /* by the answer */
    return error ? error : proof->view.barred;
}

/* The gateway saw the proof. */
static int certificate_prove(const struct shard *shard, const Wp__Attach *attach, struct proof *proof)
{
    uint8_t secret[32];
    const uint8_t *key = shard->reactor->config.secret_key;
    if (attach->certificate_key.len != sizeof(secret)) {
        return WP_E_AUTH;
    }
    wp_machine_certificate_secret(key, attach->certificate_key.data, secret);
    int error = wp_machine_authenticate(
        shard->machine, key, attach->user, attach->device, wp_slice(secret, sizeof(secret)), &proof->view);
    sodium_memzero(secret, sizeof(secret));
    proof->heard = error ? WP_OK : proof->view.barred;
    return error ? error : proof->view.barred;
}

/* Whether the token of `attach` was the device's before. Each opens one connection, which may ask again. */
static bool token_replayed(const Wp__CommandAttach *attach, const struct wp_device_view *view)
{
    bool again = attach->token_ms == view->token_ms && attach->connection == view->connection;
    return attach->token_ms <= view->token_ms && !again;
}

/* As for a sign-out, `denied` confirms that nothing is left to do. */
static int cancel_prove(
    const struct shard *shard, const Wp__Attach *attach, const Wp__Token *token, struct proof *proof)
{
    struct wp_slice issuer, grant;
    if (token->grant_key.len != WP_KEY_SIZE || token->heard != WP_E_REMOVED ||
        wp_token_check(
            token, token->grant_key.data, shard->reactor->config.cluster_id, attach->user, attach->device)) {
        return WP_E_AUTH;
    }
    int error = wp_machine_grant_find(shard->machine, attach->user, attach->device, token->grant_key.data,
        shard->reactor->leader_ms, &issuer, &grant);
    if (error == WP_E_AUTH || error == WP_E_LINK_USED || error == WP_E_LINK_EXPIRED) {
        return WP_E_DENIED;
    }
    proof->cancels = token->grant_key;
    return WP_OK;
}

static int token_prove(
    const struct shard *shard, const Wp__Attach *attach, const Wp__Token *token, struct proof *proof)
{
    struct wp_reactor *reactor = shard->reactor;
    const struct wp_device_view *view = &proof->view;
    if (token->grant_key.len > 0) {
        return cancel_prove(shard, attach, token, proof);
    }
    if (wp_machine_device_find(shard->machine, attach->user, attach->device, &proof->view) ||
        !view->sign_key ||
        wp_token_check(token, view->sign_key, reactor->config.cluster_id, attach->user, attach->device)) {
        /* A sign-out that comes late or twice is confirmed too, and is no wrong password. */
        return token->heard == WP_E_REMOVED ? WP_E_DENIED : WP_E_AUTH;
    }
    if (token->heard == WP_E_REMOVED) {
        proof->signs_out = view->until_ms != 0;
        proof->left_ms = token->left_ms;
        return proof->signs_out ? WP_OK : WP_E_AUTH;
    }
    if (view->barred) { /* what it said before this lock is of another one */
        bool fresh = token->time_ms > view->barred_ms && token_time_check(reactor, token->time_ms) == WP_OK;
        proof->heard = fresh ? token->heard : WP_OK;
        /* A device whose clock is wrong puts it right, and says it again. */
        return token->heard && !fresh && !view->confirmed ? WP_E_CLOCK : view->barred;
    }
    proof->attach.token_ms = token->time_ms;
    int error = token_time_check(reactor, token->time_ms);
    proof->replayed = token_replayed(&proof->attach, view);
    return error || !proof->replayed ? error : WP_E_AUTH;
}

/* Whether everybody will believe that the certificate was made while the grant was good: else the device is
 * to set its clock and sign anew, before the grant is used up. */
static int grant_check(struct wp_reactor *reactor, struct wp_slice packed, const Wp__Enrol *enrol,
    const Wp__DeviceCertificate *certificate, struct proof *proof)
{
    uint64_t made_ms = certificate->created_ms;
    Wp__Signed *signed_grant;
    Wp__Grant *grant;
    if (wp_schema_decode(
            &wp__signed__descriptor, packed, &reactor->frame_arena, (ProtobufCMessage **)&signed_grant) ||
        wp_schema_decode(&wp__grant__descriptor, wp_slice(signed_grant->body.data, signed_grant->body.len),
            &reactor->frame_arena, (ProtobufCMessage **)&grant)) {
        return WP_E_AUTH;
    }
    proof->enrol.until_ms = wp_shift_end_ms(grant, certificate);
    if (enrol->is_shared && proof->enrol.until_ms == 0) {
        return WP_E_DENIED; /* A personal device would never end. */
    }
    return made_ms + WP_TOKEN_WINDOW_MS >= grant->created_ms &&
                   made_ms <= grant->expires_ms + WP_TOKEN_WINDOW_MS
               ? WP_OK
               : WP_E_CLOCK;
}

/* Whether the device will believe who vouches for it. It checks that itself, when the grant is used up. The
 * grant's signature counts too: an issuer's certificate is public, so a revoked key could borrow a newer one.
 */
static int chain_check(
    struct wp_reactor *reactor, struct wp_slice issuer, struct wp_slice grant, const Wp__Enrol *enrol)
{
    Wp__Chain chain = WP__CHAIN__INIT;
    Wp__DeviceCertificate *certificate;
    chain.device = enrol->device;
    if (wp_schema_decode(
            &wp__signed__descriptor, issuer, &reactor->frame_arena, (ProtobufCMessage **)&chain.issuer) ||
        wp_schema_decode(
            &wp__signed__descriptor, grant, &reactor->frame_arena, (ProtobufCMessage **)&chain.grant)) {
        return WP_E_AUTH;
    }
    return wp_chain_check(&chain, enrol->root_key.data, reactor->config.cluster_id, NULL, NULL,
        &reactor->frame_arena, &certificate);
}

static int certificate_pack(
    struct wp_reactor *reactor, const Wp__Signed *device, ProtobufCBinaryData *ret_packed)
{
    ret_packed->len = wp__signed__get_packed_size(device);
    ret_packed->data = wp_arena_alloc(&reactor->frame_arena, ret_packed->len);
    if (!ret_packed->data) {
        return WP_E_UNAVAILABLE;
    }
    wp__signed__pack(device, ret_packed->data);
    return WP_OK;
}

static int enrol_prove(
    const struct shard *shard, const Wp__Attach *attach, const Wp__Enrol *enrol, struct proof *proof)
{
    struct wp_reactor *reactor = shard->reactor;
    uint64_t cluster = reactor->config.cluster_id;
    Wp__DeviceCertificate *certificate;
    proof->enrol.attach = &proof->attach;
    if (wp_device_certificate_check(enrol->device, enrol->grant_key.data, cluster, attach->user,
            attach->device, &reactor->frame_arena, &certificate) ||
        wp_token_check(enrol->token, certificate->sign_key.data, cluster, attach->user, attach->device)) {
        return WP_E_AUTH;
    }
    /* Under a long grant, a certificate that is dated ahead would outrank the device that replaces it. */
    if (certificate->created_ms > enrol->token->time_ms + WP_TOKEN_WINDOW_MS) {
        return WP_E_AUTH;
    }
    int error = token_time_check(reactor, enrol->token->time_ms);
    bool known =
        wp_machine_device_find(shard->machine, attach->user, attach->device, &proof->view) == WP_OK &&
        proof->view.sign_key && !memcmp(proof->view.sign_key, certificate->sign_key.data, WP_KEY_SIZE);
    if (known && proof->view.barred) {
        return proof->view.barred;
    }
    proof->attach.token_ms = enrol->token->time_ms;
    if (known) { /* its answer was lost, and the grant is used */
        proof->replayed = token_replayed(&proof->attach, &proof->view);
        error = error || !proof->replayed ? error : WP_E_AUTH;
    } else {
        struct wp_slice issuer, grant;
        proof->view = (struct wp_device_view){0};
        error = error ? error
                      : wp_machine_grant_find(shard->machine, attach->user, attach->device,
                            enrol->grant_key.data, reactor->leader_ms, &issuer, &grant);
        /* Said to anybody with keys that nobody knows, so it tells nothing about the device of that name. */
        if (error == WP_E_AUTH) {
            error = wp_machine_absence(shard->machine, attach->user, certificate->sign_key.data);
        }
        if (!error) {
            error = grant_check(reactor, grant, enrol, certificate, proof);
        }
        if (!error) {
            error = chain_check(reactor, issuer, grant, enrol);
        }
    }
    proof->enrol.grant_key = enrol->grant_key;
    proof->enrol.sign_key = certificate->sign_key;
    proof->enrol.key_id = wp_certificate_key_id(wp_slice(enrol->device->body.data, enrol->device->body.len));
    return error ? error : certificate_pack(reactor, enrol->device, &proof->enrol.certificate);
}

static int prove(
    const struct shard *shard, const struct peer *peer, const Wp__Attach *attach, struct proof *proof)
{
    enum wp_password_kind kind;
    Wp__Token *token;
    Wp__Enrol *enrol;
    wp__command_attach__init(&proof->attach);
    wp__command_device_enrol__init(&proof->enrol);
    proof->view = (struct wp_device_view){0};
    proof->replayed = proof->signs_out = false;
    proof->heard = WP_OK;
    proof->token = NULL;
    proof->cancels = (ProtobufCBinaryData){0};
    proof->attach.user = attach->user;
    proof->attach.device = attach->device;
    proof->attach.clean_start = attach->clean_start;
    if (attach->certificate_key.len > 0) {
        int refused = certificate_prove(shard, attach, proof);
        proof->attach.number = proof->view.device;
        return refused;
    }
    int error = wp_password_read(wp_slice(attach->secret.data, attach->secret.len),
        &shard->reactor->frame_arena, &kind, &token, &enrol);
    if (error) {
        return error == WP_E_NOMEM ? WP_E_UNAVAILABLE : WP_E_AUTH;
    }
    if (kind == WP_PASSWORD_SECRET) {
        error = secret_prove(shard, attach, proof);
    } else {
        proof->token = kind == WP_PASSWORD_TOKEN ? token : enrol->token;
        proof->attach.connection = connection_name(shard->reactor, peer, attach->session);
        error = kind == WP_PASSWORD_TOKEN ? token_prove(shard, attach, token, proof)
                                          : enrol_prove(shard, attach, enrol, proof);
    }
    proof->attach.number = proof->view.device;
    return error;
}

/* --- its place ---------------------------------------------------------------------------------------------
 */

/* The device is still connected; only the link was renewed. Its epoch must still be the newest. */
static int attach_resume(struct shard *shard, struct peer *peer, const Wp__Attach *attach)
{
    struct wp_device_view view;
    int error = wp_machine_device_find(shard->machine, attach->user, attach->device, &view);
    if (error) {
        return WP_E_AUTH;
    }
    if (view.barred) {
        return view.barred;
    }
    if (view.has_older_prekey) { /* A router of 0.6.0 may have admitted it. */
        return WP_E_VERSION;
    }
    if (view.epoch != attach->resume->epoch || view.is_new) {
        return WP_E_STALE_EPOCH;
    }
    struct wp_dispatch_attach attached = {
        .link = peer->number,
        .session = attach->session,
        .mailbox = view.mailbox,
        .device = view.device,
        .device_name = attach->device,
        .epoch = view.epoch,
        .stamp_ms = attach->stamp_ms,
        .window = attach->window,
        .subscribed = view.inbox_subscribed,
        .receipts = view.receipts_subscribed || view.notices_subscribed,
        .resume = attach->resume,
        .receipt_batches = attach->receipt_batches,
    };
    error = wp_dispatch_attached(shard->dispatch, &attached);
    if (error) {
        return WP_E_UNAVAILABLE;
    }
    Wp__AttachReply reply = WP__ATTACH_REPLY__INIT;
    reply.session = attach->session;
    reply.epoch = view.epoch;
    reply.session_present = view.inbox_subscribed || view.receipts_subscribed || view.notices_subscribed;
    reply.inbox_subscribed = view.inbox_subscribed;
    reply.receipts_subscribed = view.receipts_subscribed;
    reply.notices_subscribed = view.notices_subscribed;
    reply.notices_offered = true;
    reply.time_ms = shard->reactor->leader_ms;
    reply.stamp_ms = attach->stamp_ms;
    uint8_t key[crypto_shorthash_KEYBYTES];
    integration_tell(shard, attach->user, key, &reply);
    struct wp_slice rules = wp_machine_rules(shard->machine, attach->user);
    reply.rules = (ProtobufCBinaryData){rules.size, (uint8_t *)(uintptr_t)rules.data};
    wp_peer_reply(shard->reactor, peer->number, WP_FRAME_ATTACH_REPLY, &reply.base, 0);
    return WP_OK;
}

static void attach_wait_free(struct wp_reactor *reactor, struct attach_wait *wait)
{
    wp_map_remove(&reactor->core->attaches, &wait->node);
    free(wait);
}

static int attach_enter(struct shard *shard, const struct attach_wait *wait, const struct wp_result *result)
{
    if (wait->cancelled || !wp_peer_find(shard->reactor, wait->peer)) {
        /* The new epoch stands although its connection is gone; the old connection must end all the same. */
        wp_dispatch_kick(shard->dispatch, result->attach.mailbox, result->attach.device, WP_E_STALE_EPOCH);
        return WP_E_CLOSED;
    }
    const struct wp_dispatch_attach attach = {
        .link = wait->peer,
        .session = wait->session,
        .mailbox = result->attach.mailbox,
        .device = result->attach.device,
        .device_name = wait->device_name,
        .epoch = result->attach.epoch,
        .stamp_ms = wait->stamp_ms,
        .window = wait->window,
        .subscribed = result->attach.inbox_subscribed,
        .receipts = result->attach.receipts_subscribed || result->attach.notices_subscribed,
        .receipt_batches = wait->receipt_batches,
    };
    return wp_dispatch_attached(shard->dispatch, &attach) ? WP_E_UNAVAILABLE : WP_OK;
}

static void attach_answer(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    struct attach_wait *wait = waiter->context;
    int error = result->error ? result->error : attach_enter(shard, wait, result);
    Wp__AttachReply reply = WP__ATTACH_REPLY__INIT;
    reply.session = waiter->number;
    reply.time_ms = shard->reactor->leader_ms;
    reply.epoch = result->attach.epoch;
    reply.session_present = result->attach.session_present;
    reply.inbox_subscribed = result->attach.inbox_subscribed;
    reply.receipts_subscribed = result->attach.receipts_subscribed;
    reply.notices_subscribed = result->attach.notices_subscribed;
    reply.notices_offered = true;
    reply.stamp_ms = wait->stamp_ms;
    reply.cluster_epoch = shard->reactor->config.epoch.number;
    wp_policy_for_gateway(shard->reactor->roster, &reply);
    const char *user = wp_machine_mailbox_user(shard->machine, result->attach.mailbox);
    uint8_t key[crypto_shorthash_KEYBYTES];
    integration_tell(shard, user, key, &reply);
    struct wp_slice rules = wp_machine_rules(shard->machine, user);
    reply.rules = (ProtobufCBinaryData){rules.size, (uint8_t *)(uintptr_t)rules.data};
    if (!result->error && result->attach.set_aside > 0) {
        wp_metric_add(WP_M_SET_ASIDE, result->attach.set_aside);
    }
    attach_wait_free(shard->reactor, wait);
    if (!error) {
        wp_peer_reply(shard->reactor, waiter->peer, WP_FRAME_ATTACH_REPLY, &reply.base, 0);
    } else if (error != WP_E_CLOSED) {
        wp_attach_refuse(shard->reactor, waiter->peer, waiter->number, error, 0);
    }
}

void wp_attach_cancel(struct wp_reactor *reactor, uint32_t peer, uint64_t session)
{
    struct wp_map_node *node = wp_map_find(&reactor->core->attaches, wp_map_hash(peer, session, 4));
    for (; node; node = wp_map_find_next(node)) {
        struct attach_wait *wait = WP_MAP_OBJECT(node, struct attach_wait, node);
        if (wait->peer == peer && wait->session == session) {
            wait->cancelled = true;
            return;
        }
    }
}

static int attach_propose(
    struct shard *shard, struct peer *peer, const Wp__Attach *attach, const struct proof *proof)
{
    struct wp_reactor *reactor = shard->reactor;
    struct attach_wait *wait = reactor->core->attaches.count < ATTACHES_MAX ? calloc(1, sizeof(*wait)) : NULL;
    if (!wait) {
        return WP_E_UNAVAILABLE;
    }
    wait->peer = peer->number;
    wait->session = attach->session;
    wait->stamp_ms = attach->stamp_ms;
    wait->window = attach->window;
    wait->receipt_batches = attach->receipt_batches;
    memcpy(wait->device_name, attach->device, strlen(attach->device)); /* a valid name: it was found */
    if (wp_map_insert(&reactor->core->attaches, &wait->node, wp_map_hash(peer->number, attach->session, 4))) {
        free(wait);
        return WP_E_UNAVAILABLE;
    }
    bool enrols = proof->enrol.attach != NULL;
    struct waiter waiter = {
        .answer = attach_answer, .peer = peer->number, .number = attach->session, .context = wait};
    if (wp_shard_command(shard, enrols ? WP_COMMAND_DEVICE_ENROL : WP_COMMAND_ATTACH,
            enrols ? &proof->enrol.base : &proof->attach.base, &waiter)) {
        wp_map_remove(&reactor->core->attaches, &wait->node);
        free(wait);
        return WP_E_UNAVAILABLE;
    }
    return WP_OK;
}

/* The refusal `denied` confirms a sign-out. A gateway would count `removed` as a wrong password. */
static void sign_out_answer(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    bool is_gone = result->error == WP_OK || result->error == WP_E_NOT_FOUND;
    wp_attach_refuse(shard->reactor, waiter->peer, waiter->number, is_gone ? WP_E_DENIED : WP_E_UNAVAILABLE, 0);
}

static int sign_out_propose(
    struct shard *shard, const struct peer *peer, const Wp__Attach *attach, const struct proof *proof)
{
    Wp__CommandShiftEnd command = WP__COMMAND_SHIFT_END__INIT;
    command.user = attach->user;
    command.number = proof->view.device;
    command.left_ms = proof->left_ms;
    const struct waiter waiter = {.answer = sign_out_answer, .peer = peer->number, .number = attach->session};
    return wp_shard_command(shard, WP_COMMAND_SHIFT_END, &command.base, &waiter) ? WP_E_UNAVAILABLE : WP_OK;
}

static int cancel_propose(
    struct shard *shard, const struct peer *peer, const Wp__Attach *attach, const struct proof *proof)
{
    Wp__CommandGrantVoid command = WP__COMMAND_GRANT_VOID__INIT;
    command.user = attach->user;
    command.key = proof->cancels;
    const struct waiter waiter = {.answer = sign_out_answer, .peer = peer->number, .number = attach->session};
    return wp_shard_command(shard, WP_COMMAND_GRANT_VOID, &command.base, &waiter) ? WP_E_UNAVAILABLE : WP_OK;
}

/* What the audit chain is told of a refusal: nothing of devices that may come again. */
static void refusal_audit(struct shard *shard, const struct peer *peer, const Wp__Attach *attach,
    const struct proof *proof, int error)
{
    static const struct {
        int error;
        bool proved;
    } rows[] = {{WP_E_AUTH, false}, {WP_E_REMOVED, false}, {WP_E_LINK_USED, true}, {WP_E_LINK_EXPIRED, true},
        {WP_E_EXISTS, true}, {WP_E_UNTRUSTED, true}, {WP_E_FULL, true}, {WP_E_UNKNOWN_DEVICE, false}};
    const char *action = proof->enrol.attach ? "enrol" : "connect";
    if (proof->replayed) {
        wp_refusal_note(shard, peer, attach, action, "token-used", true);
        return;
    }
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        if (rows[i].error == error) {
            wp_refusal_note(shard, peer, attach, action, wp_error_slug(error), rows[i].proved);
        }
    }
}

/* Releases up to 0.6.0 send the same token, so only their prekeys tell them apart. */
static bool is_too_old(const struct shard *shard, const struct proof *proof)
{
    uint32_t level = MAX(wp_machine_level(shard->machine), wp_roster_level(shard->reactor->roster));
    return proof->token &&
           (wp_token_level(proof->token) < level || (!proof->token->level && proof->view.has_older_prekey));
}

static int attach_take(
    struct wp_reactor *reactor, struct peer *peer, const Wp__Attach *attach, uint64_t *ret_retry_ms)
{
    struct shard *shard = wp_reactor_shard(reactor, attach->shard);
    int error = wp_shard_serves(shard);
    if (error) {
        return error;
    }
    if (attach->resume) {
        return attach_resume(shard, peer, attach);
    }
    struct proof proof;
    error = prove(shard, peer, attach, &proof);
    if (error) {
        refusal_audit(shard, peer, attach, &proof, error);
        wp_lock_heard(shard, attach, &proof.view, proof.heard);
        return error;
    }
    if (proof.cancels.len > 0) {
        return cancel_propose(shard, peer, attach, &proof);
    }
    if (proof.signs_out) {
        return sign_out_propose(shard, peer, attach, &proof);
    }
    if (is_too_old(shard, &proof)) {
        return WP_E_VERSION;
    }
    uint64_t retry_ms = wp_dispatch_retry_after_ms(shard->dispatch, proof.view.mailbox, proof.view.device);
    if (retry_ms > 0) {
        *ret_retry_ms = retry_ms;
        return WP_E_RATE;
    }
    return attach_propose(shard, peer, attach, &proof);
}

void wp_frame_attach(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__Attach *attach = (const Wp__Attach *)message;
    uint64_t retry_ms = 0;
    int error = attach_take(reactor, peer, attach, &retry_ms);
    if (error) {
        wp_attach_refuse(reactor, peer->number, attach->session, error, retry_ms);
    }
}
