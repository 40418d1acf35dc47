/* How a device gets its share of the key of its store.
 *
 * 1. A new share is proposed, and answered, only after a majority of the voters said that it is on their
 * disks.
 * 2. The proof is judged by the apply, which counts the wrong ones before anybody is answered.
 * 3. One question of a device at a time: two would make two shares. When there are two all the same, since
 * the first was proposed and not committed yet, both bring the one that the vault has.
 * 4. A device only ever gets the share that state names.
 * 5. After a restore or recovery, the vault may hold a share whose proof was lost. No first proof gets it.
 * 6. A deposit is taken only while the share or its proof is lost, and only for the share that state names.
 */
#include <sodium.h>
#include <stdlib.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/devices/vault_sync.h"
#include "router/state/records/epoch.h"

#define ASK_LIFE_MS 5000u

struct share_ask {
    LIST_ENTRY(share_ask) next;
    struct wp_share_owner owner;
    struct ask_wait wait;
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    uint8_t proof[32];
    uint8_t new_proof[32];
    bool renews;
    bool fresh;   /* the device had no share */
    bool deposit; /* with `fresh`: the share comes from the device, and is not sent back */
    uint8_t id[WP_SHARE_ID_SIZE];
    uint32_t nodes[WP_REPLICA_MEMBERS_MAX]; /* that keep it */
    uint32_t node_count;
    uint64_t until_ms;
};

LIST_HEAD(share_asks, share_ask);

static struct share_asks *asks_of(const struct wp_reactor *reactor)
{
    return reactor->services[WP_SERVICE_shares];
}

static void ask_free(struct share_ask *ask)
{
    LIST_REMOVE(ask, next);
    sodium_memzero(ask, sizeof *ask);
    free(ask);
}

static struct share_ask *ask_find(const struct wp_reactor *reactor, const uint8_t id[WP_SHARE_ID_SIZE])
{
    struct share_ask *ask;
    LIST_FOREACH(ask, asks_of(reactor), next)
    {
        if (memcmp(ask->id, id, sizeof ask->id) == 0) {
            return ask;
        }
    }
    return NULL;
}

static void ask_refuse(struct wp_reactor *reactor, struct share_ask *ask, int error)
{
    wp_ask_reply(reactor, ask->wait.peer, ask->wait.ticket, error, NULL);
    ask_free(ask);
}

static int share_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    Wp__Share share = WP__SHARE__INIT;
    struct wp_share_view view;
    uint8_t id[WP_SHARE_ID_SIZE];
    wp_share_id(wait->share, id);
    if (wp_machine_share_find(shard->machine, result->admin.mailbox, result->admin.device, &view) ||
        !view.id || memcmp(view.id, id, sizeof id) != 0) {
        return WP_E_UNAVAILABLE; /* it asks again */
    }
    share.share.len = WP_SHARE_SIZE;
    memcpy(&share.share.data, &(const uint8_t *){wait->share}, sizeof share.share.data); /* only read */
    return wp_ask_pack(&share.base, out);
}

static void empty_reply(struct wp_reactor *reactor, const struct ask_wait *wait)
{
    wp_ask_reply(reactor, wait->peer, wait->ticket, WP_OK, &(struct wp_buffer)WP_BUFFER_INIT);
}

/* The proof is judged by the apply, which counts before it answers. */
static void ask_propose(struct wp_reactor *reactor, struct share_ask *ask)
{
    struct shard *shard = wp_reactor_shard(reactor, ask->owner.shard);
    Wp__CommandShareAsk command = WP__COMMAND_SHARE_ASK__INIT;
    command.user = ask->user;
    command.device = ask->device;
    command.number = ask->owner.device;
    command.proof = (ProtobufCBinaryData){sizeof ask->proof, ask->proof};
    command.new_proof = (ProtobufCBinaryData){ask->renews ? sizeof ask->new_proof : 0, ask->new_proof};
    command.share = (ProtobufCBinaryData){ask->fresh ? sizeof ask->id : 0, ask->id};
    command.deposit = ask->deposit;
    ask->wait.answer = ask->deposit ? NULL : share_answer;
    int error = wp_shard_serves(shard);
    error = error ? error : wp_ask_propose(shard, WP_COMMAND_SHARE_ASK, &command.base, &ask->wait);
    if (error) {
        ask_refuse(reactor, ask, error);
    } else {
        ask_free(ask);
    }
}

/* A replica keeps the new share. */
static void ask_kept(struct wp_reactor *reactor, struct share_ask *ask, uint32_t node)
{
    struct shard *shard = wp_reactor_shard(reactor, ask->owner.shard);
    if (wp_shard_serves(shard)) {
        ask_refuse(reactor, ask, WP_E_NOT_LEADER);
        return;
    }
    for (uint32_t i = 0; i < ask->node_count; i++) {
        if (ask->nodes[i] == node) {
            return;
        }
    }
    if (ask->node_count < WP_REPLICA_MEMBERS_MAX) {
        ask->nodes[ask->node_count++] = node;
    }
    const struct wp_membership *members = wp_replica_membership(wp_group_replica(shard->group));
    uint32_t kept = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        for (uint32_t k = 0; k < ask->node_count && members->members[i].role == WP_MEMBER_VOTER; k++) {
            kept += wp_raft_id_node(members->members[i].id) == ask->nodes[k];
        }
    }
    if (kept > wp_membership_voter_count(members) / 2) {
        ask_propose(reactor, ask);
    }
}

static void ask_job_done(struct vault_job *job)
{
    struct wp_reactor *reactor = job->reactor;
    struct share_ask *ask = ask_find(reactor, job->id);
    if (!ask) {
        return;
    }
    if (job->error) { /* one that is lacking here is on its way (vault_compare) */
        ask_refuse(reactor, ask, job->error == WP_E_WIPED ? WP_E_WIPED : WP_E_UNAVAILABLE);
        return;
    }
    memcpy(ask->wait.share, job->share, sizeof ask->wait.share);
    if (!ask->fresh) {
        ask_propose(reactor, ask);
        return;
    }
    struct shard *shard = wp_reactor_shard(reactor, ask->owner.shard);
    if (wp_shard_serves(shard) == WP_OK) {
        Wp__Vault vault = WP__VAULT__INIT;
        vault.shard = ask->owner.shard;
        vault.mailbox = ask->owner.mailbox;
        vault.device = ask->owner.device;
        vault.keep = (ProtobufCBinaryData){sizeof job->share, job->share};
        wp_vault_tell(shard, &vault);
    }
    ask_kept(reactor, ask, reactor->config.self);
}

/* What replicated state compares is worth nothing to who reads it. */
static void proof_hash(const struct shard *shard, const struct asker *asker, const ProtobufCBinaryData *proof,
    uint8_t ret_hash[32])
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, shard->reactor->config.secret_key, 32, 32);
    crypto_generichash_update(&state, (const uint8_t *)&asker->view.mailbox, sizeof asker->view.mailbox);
    crypto_generichash_update(&state, (const uint8_t *)&asker->view.device, sizeof asker->view.device);
    crypto_generichash_update(&state, proof->data, proof->len);
    crypto_generichash_final(&state, ret_hash, 32);
}

static bool asked_already(const struct wp_reactor *reactor, const struct wp_share_owner *owner)
{
    const struct share_ask *ask;
    LIST_FOREACH(ask, asks_of(reactor), next)
    {
        if (ask->owner.shard == owner->shard && ask->owner.mailbox == owner->mailbox &&
            ask->owner.device == owner->device) {
            return true;
        }
    }
    return false;
}

/* Whether a restore or recovery has lost the proof of the device's PIN. */
static bool proof_lost(
    const struct shard *shard, const struct wp_share_view *view, const Wp__ShareAsk *question)
{
    const struct wp_machine_epoch epoch = wp_machine_epoch(shard->machine);
    struct wp_device_detail device;
    if (epoch.number == 0 || view->deposited_ms >= epoch.began_ms) {
        return false;
    }
    if (view->id) {
        return question->proved_ms > epoch.state_ms && question->proved_ms < epoch.began_ms;
    }
    /* A device asks without a new proof to unlock, to deposit, or to finish its enrolment. */
    return question->new_proof.len == 0 && wp_vault_device(shard, view->mailbox, view->device, &device) &&
           device.created_ms < epoch.began_ms;
}

/* Takes the job's share to the vault, or from it. The answer follows in ask_job_done. */
static int ask_begin(struct shard *shard, const struct asker *asker, const Wp__ShareAsk *question,
    const struct ask_wait *wait, struct vault_job *job, bool fresh)
{
    struct wp_reactor *reactor = shard->reactor;
    job->reactor = reactor;
    job->done = ask_job_done;
    struct share_ask *ask = asked_already(reactor, &job->owner) ? NULL : calloc(1, sizeof *ask);
    if (!ask) {
        return WP_E_UNAVAILABLE;
    }
    ask->owner = job->owner;
    ask->wait = *wait;
    ask->until_ms = reactor->mono_ms + ASK_LIFE_MS;
    ask->fresh = fresh;
    ask->deposit = question->deposit != NULL;
    ask->renews = question->new_proof.len > 0;
    strcpy(ask->user, asker->user); /* valid names */
    strcpy(ask->device, asker->device);
    proof_hash(shard, asker, ask->deposit ? &question->deposit->proof : &question->proof, ask->proof);
    proof_hash(shard, asker, &question->new_proof, ask->new_proof);
    memcpy(ask->id, job->id, sizeof ask->id);
    LIST_INSERT_HEAD(asks_of(reactor), ask, next);
    int error = wp_vault_begin(job);
    if (error) {
        ask_free(ask);
    }
    return error;
}

static int fetch_asked(struct shard *shard, const struct asker *asker, const Wp__ShareAsk *question,
    const struct ask_wait *wait, const struct wp_share_view *view, struct vault_job *job)
{
    if (question->proof.len != 32 || (question->new_proof.len != 0 && question->new_proof.len != 32)) {
        return WP_E_MALFORMED;
    }
    if (proof_lost(shard, view, question)) {
        Wp__ShareChange change = WP__SHARE_CHANGE__INIT, *changes = &change;
        change.mailbox = view->mailbox;
        change.device = view->device;
        change.loss = WP_LOSS_PROOF;
        wp_vault_losses_propose(shard, &changes, view->loss != WP_LOSS_PROOF);
        return WP_E_SHARE_LOST;
    }
    if (view->id && wp_vault_lost(shard, view->id)) {
        return WP_E_SHARE_LOST;
    }
    job->act = VAULT_READ;
    if (view->id) {
        memcpy(job->id, view->id, sizeof job->id);
    } else if (wp_machine_epoch(shard->machine).number > 0 ||
               !wp_vault_holds(shard->reactor->config.vault, &job->owner, job->id)) {
        job->act = VAULT_KEEP;
        randombytes_buf(job->share, sizeof job->share);
        wp_share_id(job->share, job->id);
    }
    return ask_begin(shard, asker, question, wait, job, !view->id);
}

static int deposit_asked(struct shard *shard, const struct asker *asker, const Wp__ShareAsk *question,
    const struct ask_wait *wait, const struct wp_share_view *view, struct vault_job *job)
{
    const Wp__ShareDeposit *deposit = question->deposit;
    bool offer = deposit->share.len == 0 && deposit->proof.len == 0;
    if (question->proof.len || question->new_proof.len ||
        (!offer && (deposit->share.len != WP_SHARE_SIZE || deposit->proof.len != 32))) {
        return WP_E_MALFORMED;
    }
    bool lacking = view->id && wp_vault_state(shard->reactor->config.vault, view->id) != WP_SHARE_KEPT;
    if (!lacking && !view->loss && !proof_lost(shard, view, question)) {
        empty_reply(shard->reactor, wait);
        return WP_OK;
    }
    if (offer) {
        return WP_E_SHARE_LOST;
    }
    job->act = VAULT_KEEP;
    memcpy(job->share, deposit->share.data, sizeof job->share);
    sodium_memzero(deposit->share.data, deposit->share.len);
    wp_share_id(job->share, job->id);
    if (view->id && memcmp(view->id, job->id, sizeof job->id) != 0) {
        return WP_E_DENIED;
    }
    /* After a restore, every phone deposits at once. */
    return wp_vault_busy(shard->reactor) ? WP_E_UNAVAILABLE
                                         : ask_begin(shard, asker, question, wait, job, true);
}

int wp_share_asked(
    struct shard *shard, const struct asker *asker, const Wp__ShareAsk *question, const struct ask_wait *wait)
{
    struct wp_share_view view;
    if (!asker->own ||
        wp_machine_share_find(shard->machine, asker->view.mailbox, asker->view.device, &view)) {
        return WP_E_DENIED;
    }
    if (!shard->reactor->config.vault) {
        return WP_E_UNAVAILABLE;
    }
    struct vault_job job = {
        .owner = {.shard = shard->number, .device = view.device, .mailbox = view.mailbox}};
    int error = question->deposit ? deposit_asked(shard, asker, question, wait, &view, &job)
                                  : fetch_asked(shard, asker, question, wait, &view, &job);
    sodium_memzero(&job, sizeof job);
    return error;
}

void wp_share_kept(struct wp_reactor *reactor, const uint8_t id[WP_SHARE_ID_SIZE], uint32_t node)
{
    struct share_ask *ask = ask_find(reactor, id);
    if (ask && ask->fresh) {
        ask_kept(reactor, ask, node);
    }
}

static void wp_shares_tick(struct wp_reactor *reactor)
{
    struct share_ask *ask = LIST_FIRST(asks_of(reactor));
    while (ask) {
        struct share_ask *next = LIST_NEXT(ask, next);
        if (reactor->mono_ms >= ask->until_ms) {
            ask_free(ask); /* the device asks again */
        }
        ask = next;
    }
}

static void wp_shares_end(struct wp_reactor *reactor)
{
    while (!LIST_EMPTY(asks_of(reactor))) {
        ask_free(LIST_FIRST(asks_of(reactor)));
    }
}

const struct wp_reactor_service wp_shares_service = {
    .reactor_bytes = sizeof(struct share_asks), .tick = wp_shares_tick, .destroy = wp_shares_end};
