/* The vaults of a shard's replicas, on their way to what replicated state says.
 *
 * 1. A share goes when state says that nobody will ever need it, or that its device is wiped. Time tells
 * nothing here: without a majority state stands still, and knows less than was committed. One that is lacking
 * is asked of the others.
 * 2. A router that the shard left gives what it still has to the shard's replicas, and keeps it until a
 * majority of them has it, or one knows that it is wiped.
 * 3. The disk is waited for by libuv's threads only. All of it may be done twice.
 * 4. The leader records in state which shares are lost, and which have turned up.
 * 5. After a restore or recovery, the trace of a wipe is kept until the leader knows of that wipe. */
#include "router/reactor/devices/vault_sync.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/log.h"
#include "proto/frame.h"
#include "router/reactor/replicas/report_table.h"
#include "router/reactor/router.h"
#include "router/reactor/turn.h"
#include "router/state/command.h"
#include "router/state/records/epoch.h"

#define COMPARE_ALL_MS 30000u
#define FETCH_MAX 128u /* of one shard in one second */
#define HAND_MAX 32u   /* likewise, by a router that it left: several routers write each of them */
/* Most jobs beside which another share is fetched: the same threads read messages. */
#define JOBS_MAX_FETCHING 256u
#define ROWS_AT_ONCE 64u
#define LOSSES_MAX 256u /* recorded for one shard in one second */
#define LOST_ROUNDS 5u  /* Allowed for answers, after each lacking share was asked for. */

/* What a replica said of a device's share: that a wipe left nothing of it; or, when it was asked by a router
 * that the shard left, that it keeps it. */
struct told {
    uint64_t mailbox;
    uint32_t device;
    uint32_t node;
    uint8_t id[WP_SHARE_ID_SIZE]; /* of the share that it keeps; zeros: of a wipe */
};

struct vault_sync {
    struct wp_buffer told; /* struct told */
    bool shares_open;      /* this and the rest: when the vault was last compared, and with what */
    uint64_t shares_version;
    uint64_t shares_ms; /* 0 = not yet */
    uint32_t shares_lacking;
    uint32_t shares_from; /* the first of them to be asked for next */
    uint32_t futile;      /* Comparisons in a row in which every router was there and no share came. */
    bool came;            /* Another router has given one since the last comparison. */
    bool kicked;          /* The devices whose shares were not found have been disconnected, once. */
    uint32_t hand_cursor; /* Where the hand-over of a shard that left goes on. */
};

static struct vault_sync *sync_of(const struct shard *shard)
{
    return shard->services[WP_SERVICE_vault];
}

/* The number of jobs that are waiting for the disk. */
static uint32_t *jobs_of(const struct wp_reactor *reactor)
{
    return reactor->services[WP_SERVICE_vault];
}

/* --- the disk ----------------------------------------------------------------------------------------------
 */

static void job_work(uv_work_t *work)
{
    struct vault_job *job = work->data;
    struct wp_vault *vault = job->reactor->config.vault;
    switch (job->act) {
    case VAULT_KEEP:
        job->error = wp_vault_keep(vault, &job->owner, job->share);
        break;
    case VAULT_READ:
        job->error = wp_vault_read(vault, job->id, job->share);
        break;
    case VAULT_ERASE:
        job->error = wp_vault_erase(vault, &job->owner);
        break;
    case VAULT_DROP:
        job->error = wp_vault_drop(vault, job->id);
        break;
    }
}

static void job_free(struct vault_job *job)
{
    sodium_memzero(job, sizeof *job);
    free(job);
}

static void job_after(uv_work_t *work, int status)
{
    struct vault_job *job = work->data;
    if (job->error && job->error != WP_E_NOT_FOUND && job->error != WP_E_WIPED) {
        wp_log(WP_LOG_ERROR, "vault_failed", "shard=%u device=%u reason=%s", job->owner.shard,
            job->owner.device, wp_error_slug(job->error));
    }
    struct shard *shard = job->reactor->closing ? NULL : wp_reactor_shard(job->reactor, job->owner.shard);
    if (shard && job->act == VAULT_KEEP) {
        sync_of(shard)->shares_open = true; /* Its device may have been wiped meanwhile. */
    }
    if (job->done && !status && !job->reactor->closing && !job->reactor->failed) {
        job->done(job);
        wp_reactor_settle(job->reactor);
    }
    (*jobs_of(job->reactor))--;
    job_free(job);
}

int wp_vault_begin(const struct vault_job *job)
{
    struct vault_job *begun = malloc(sizeof *begun);
    if (!begun) {
        return WP_E_UNAVAILABLE;
    }
    *begun = *job;
    begun->work.data = begun;
    if (uv_queue_work(&job->reactor->loop, &begun->work, job_work, job_after)) {
        job_free(begun);
        return WP_E_UNAVAILABLE;
    }
    (*jobs_of(job->reactor))++;
    return WP_OK;
}

bool wp_vault_busy(const struct wp_reactor *reactor)
{
    return *jobs_of(reactor) >= JOBS_MAX_FETCHING;
}

/* --- between replicas --------------------------------------------------------------------------------------
 */

void wp_vault_tell(struct shard *shard, const Wp__Vault *vault)
{
    const struct wp_membership *members = wp_replica_membership(wp_group_replica(shard->group));
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->members[i].id != shard->replica) {
            (void)wp_router_send(shard->reactor, wp_raft_id_node(members->members[i].id), shard->number,
                WP_FRAME_VAULT, &vault->base);
        }
    }
}

static struct wp_share_owner owner_of(const struct shard *shard, uint64_t mailbox, uint32_t device)
{
    return (struct wp_share_owner){.shard = shard->number, .device = device, .mailbox = mailbox};
}

static void reply_send(struct wp_reactor *reactor, uint32_t number, Wp__VaultReply *reply)
{
    const struct peer *peer = wp_peer_find(reactor, number);
    reply->node = reactor->config.self;
    if (peer) {
        (void)wp_link_send(
            peer->link, WP_LINK_CONTROL, WP_FRAME_VAULT_REPLY, &reply->base); /* or it is asked again */
    }
}

static void reply_job(struct vault_job *job)
{
    Wp__VaultReply reply = WP__VAULT_REPLY__INIT;
    reply.shard = job->owner.shard;
    reply.mailbox = job->owner.mailbox;
    reply.device = job->owner.device;
    reply.id = (ProtobufCBinaryData){sizeof job->id, job->id};
    reply.error = job->error;
    reply.wiped = job->reactor->config.epoch.number > 0 && job->error == WP_E_NOT_FOUND &&
                  wp_vault_state(job->reactor->config.vault, job->id) == WP_SHARE_ERASED;
    reply.share =
        (ProtobufCBinaryData){job->act == VAULT_READ && !job->error ? sizeof job->share : 0, job->share};
    reply_send(job->reactor, job->peer, &reply);
}

/* Whether the wipe of a device is done here: state knows of it, and nothing is left. */
static bool wiped_here(const struct shard *shard, uint64_t mailbox, uint32_t device)
{
    struct wp_share_view view;
    const struct wp_share_owner owner = owner_of(shard, mailbox, device);
    return wp_machine_share_find(shard->machine, mailbox, device, &view) == WP_OK && view.wiped_ms &&
           !wp_vault_holds(shard->reactor->config.vault, &owner, NULL);
}

/* Whether nobody will ever need this share: its device is wiped or removed, or has another one. */
static bool share_over(const struct shard *shard, const struct vault_job *job)
{
    const struct wp_share_owner *owner = &job->owner;
    struct wp_share_view view;
    return (wp_machine_share_find(shard->machine, owner->mailbox, owner->device, &view) == WP_OK &&
               view.wiped_ms) ||
           !wp_machine_share_possible(shard->machine, owner->mailbox, owner->device, job->id);
}

static void device_match(void *context, const struct wp_device_detail *detail)
{
    struct wp_device_detail *wanted = context;
    if (detail->number == wanted->number) {
        *wanted = *detail;
    }
}

bool wp_vault_device(
    const struct shard *shard, uint64_t mailbox, uint32_t device, struct wp_device_detail *ret_detail)
{
    const char *user = wp_machine_mailbox_user(shard->machine, mailbox);
    *ret_detail = (struct wp_device_detail){.number = device};
    return user && wp_machine_devices_each(shard->machine, user, device_match, ret_detail) == WP_OK &&
           ret_detail->device;
}

/* A vault has erased this share, which only a committed wipe does. Returns whether that wipe was lost with an
 * earlier epoch, and then has the leader repeat it. If the share was named in the lost period too, the
 * device may have deposited any other since. */
static bool wipe_repeat(struct shard *shard, uint64_t mailbox, uint32_t device, const uint8_t *id)
{
    static const struct waiter nobody = {.patient = true};
    const struct wp_machine_epoch epoch = wp_machine_epoch(shard->machine);
    struct wp_share_view view;
    struct wp_device_detail detail;
    if (epoch.number == 0 || wp_machine_share_find(shard->machine, mailbox, device, &view) || view.wiped_ms ||
        !wp_vault_device(shard, mailbox, device, &detail) ||
        (detail.created_ms >= epoch.began_ms && !(view.id && memcmp(view.id, id, WP_SHARE_ID_SIZE) == 0))) {
        return false;
    }
    if (wp_shard_serves(shard)) {
        return true;
    }
    Wp__CommandDeviceWipe command = WP__COMMAND_DEVICE_WIPE__INIT;
    command.user = wp_lend_text(wp_machine_mailbox_user(shard->machine, mailbox));
    command.device = wp_lend_text(detail.device);
    command.by = wp_lend_text("vault");
    command.alone = true;
    wp_log(WP_LOG_WARN, "wipe_repeated", "device=%s/%s", command.user, command.device);
    (void)wp_shard_command(
        shard, WP_COMMAND_DEVICE_WIPE, &command.base, &nobody); /* or at the next comparison */
    return true;
}

void wp_vault_take(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__Vault *ask = (const Wp__Vault *)message;
    struct shard *shard = wp_reactor_shard(reactor, ask->shard);
    if (!shard || !reactor->config.vault) {
        return;
    }
    struct vault_job job = {.reactor = reactor, .peer = peer->number, .done = reply_job};
    job.owner = owner_of(shard, ask->mailbox, ask->device);
    if (ask->wiped) {
        Wp__VaultReply reply = WP__VAULT_REPLY__INIT;
        reply.shard = ask->shard;
        reply.mailbox = ask->mailbox;
        reply.device = ask->device;
        reply.wiped = wiped_here(shard, ask->mailbox, ask->device);
        reply_send(reactor, peer->number, &reply);
    } else if (ask->erased.len == sizeof job.id) {
        memcpy(job.id, ask->erased.data, sizeof job.id);
        if (!wipe_repeat(shard, ask->mailbox, ask->device, job.id) && wp_shard_serves(shard) == WP_OK) {
            job.error = WP_E_WIPED;
            reply_job(&job);
        }
    } else if (ask->give.len == sizeof job.id) {
        job.act = VAULT_READ;
        memcpy(job.id, ask->give.data, sizeof job.id);
        (void)wp_vault_begin(&job);
    } else if (ask->keep.len == sizeof job.share) {
        job.act = VAULT_KEEP;
        memcpy(job.share, ask->keep.data, sizeof job.share);
        wp_share_id(job.share, job.id);
        if (share_over(shard, &job)) {
            job.error = WP_E_WIPED;
            reply_job(&job);
        } else {
            sync_of(shard)->came |= wp_vault_state(reactor->config.vault, job.id) == WP_SHARE_FREE;
            (void)wp_vault_begin(&job);
        }
    }
    sodium_memzero(&job, sizeof job);
}

/* A share that was lacking here came. Without room it is asked for again. */
static void share_came(struct shard *shard, const Wp__VaultReply *reply)
{
    struct vault_job job = {.reactor = shard->reactor, .act = VAULT_KEEP};
    struct wp_share_view view;
    memcpy(job.share, reply->share.data, sizeof job.share);
    wp_share_id(job.share, job.id);
    sync_of(shard)->came = true;
    if (!wp_vault_busy(shard->reactor) &&
        wp_machine_share_find(shard->machine, reply->mailbox, reply->device, &view) == WP_OK && view.id &&
        !view.wiped_ms && memcmp(view.id, job.id, sizeof job.id) == 0) {
        job.owner = owner_of(shard, reply->mailbox, reply->device);
        (void)wp_vault_begin(&job);
    }
    sodium_memzero(&job, sizeof job);
}

static bool told_by(const struct shard *shard, const struct told *wanted)
{
    const struct told *told = (const struct told *)(const void *)sync_of(shard)->told.data;
    for (size_t i = 0; i < sync_of(shard)->told.size / sizeof *told; i++) {
        if (told[i].mailbox == wanted->mailbox && told[i].device == wanted->device &&
            told[i].node == wanted->node && memcmp(told[i].id, wanted->id, sizeof told[i].id) == 0) {
            return true;
        }
    }
    return false;
}

static void told_add(struct shard *shard, const struct told *told)
{
    if (!told_by(shard, told)) {
        (void)wp_buffer_append(&sync_of(shard)->told, told, sizeof *told); /* or it is asked again */
    }
}

/* The shard has no replica here, and is to have none. */
static bool shard_left(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    return !shard->group && !shard->change && !shard->replacing && reactor->roster->version > 0 &&
           !wp_roster_replica(reactor->roster, shard->number, reactor->config.self);
}

/* A replica of a shard that left says that it keeps a share, or that it is wiped. */
static void share_taken(struct wp_reactor *reactor, const Wp__VaultReply *reply)
{
    struct shard *shard = reactor->shards;
    while (shard < reactor->shards + reactor->shard_count && shard->number != reply->shard) {
        shard++;
    }
    if (shard == reactor->shards + reactor->shard_count || !shard_left(shard) ||
        reply->id.len != WP_SHARE_ID_SIZE || (reply->error && reply->error != WP_E_WIPED)) {
        return;
    }
    const struct wp_roster_wanted *wanted = &reactor->roster->wanted[shard->number];
    struct told told = {.mailbox = reply->mailbox, .device = reply->device, .node = reply->node};
    uint32_t kept = 0;
    memcpy(told.id, reply->id.data, sizeof told.id);
    if (!reply->error) {
        told_add(shard, &told);
    }
    for (uint32_t i = 0; i < wanted->count; i++) {
        told.node = wp_raft_id_node(wanted->ids[i]);
        kept += told_by(shard, &told);
    }
    /* After a restore or recovery a shard has too few replicas, and an active router may get it back. */
    const struct wp_roster_node *self = wp_roster_node(reactor->roster, reactor->config.self);
    uint32_t replicas = self && self->state == WP_NODE_ACTIVE ? reactor->roster->replication : wanted->count;
    if (reply->error == WP_E_WIPED || kept > replicas / 2) {
        struct vault_job job = {.reactor = reactor, .act = VAULT_DROP};
        memcpy(job.id, reply->id.data, sizeof job.id);
        (void)wp_vault_begin(&job);
    }
}

bool wp_vault_replied(struct wp_reactor *reactor, const Wp__VaultReply *reply)
{
    struct shard *shard = wp_reactor_shard(reactor, reply->shard);
    if (!reactor->config.vault) {
        return false;
    }
    if (!shard) {
        share_taken(reactor, reply);
    } else if (reply->share.len == WP_SHARE_SIZE) {
        share_came(shard, reply);
    } else if (reply->id.len == WP_SHARE_ID_SIZE && !reply->error) {
        return true;
    } else if (reply->id.len == WP_SHARE_ID_SIZE && reply->wiped) {
        (void)wipe_repeat(shard, reply->mailbox, reply->device, reply->id.data);
    } else if (reply->wiped) {
        told_add(
            shard, &(struct told){.mailbox = reply->mailbox, .device = reply->device, .node = reply->node});
    }
    return false;
}

/* --- what there must be ------------------------------------------------------------------------------------
 */

struct compare {
    struct shard *shard;
    uint32_t lacking;
    bool open; /* not everything is as it must be */
    size_t change_count;
    Wp__ShareChange changes[LOSSES_MAX], *change_list[LOSSES_MAX];
};

/* The frame points into `row`. */
static Wp__Vault erased_frame(const struct wp_vault_row *row)
{
    Wp__Vault vault = WP__VAULT__INIT;
    vault.shard = row->owner.shard;
    vault.mailbox = row->owner.mailbox;
    vault.device = row->owner.device;
    vault.erased = wp_lend_bytes(row->id, sizeof row->id);
    return vault;
}

/* A share that is here. */
static void row_compare(struct compare *compare, const struct wp_vault_row *row)
{
    const struct shard *shard = compare->shard;
    struct vault_job job = {.reactor = shard->reactor, .act = VAULT_DROP, .owner = row->owner};
    struct wp_share_view view;
    bool there = wp_machine_share_find(shard->machine, row->owner.mailbox, row->owner.device, &view) == WP_OK;
    memcpy(job.id, row->id, sizeof job.id);
    if (there && view.wiped_ms) {
        if (row->state == WP_SHARE_ERASED) {
            return;
        }
        job.act = VAULT_ERASE;
    } else if (row->state == WP_SHARE_ERASED &&
               wipe_repeat(compare->shard, row->owner.mailbox, row->owner.device, row->id)) {
        const Wp__Vault vault = erased_frame(row);
        compare->open = true;
        wp_vault_tell(
            compare->shard, &vault); /* The leader may have the share from a deposit, and ask nobody. */
        return;
    } else if (wp_machine_share_possible(shard->machine, row->owner.mailbox, row->owner.device, row->id)) {
        return;
    }
    compare->open = true;
    (void)wp_vault_begin(&job);
}

/* Whether every router has been asked for each lacking share, in vain. */
static bool search_over(const struct vault_sync *sync)
{
    return sync->futile > LOST_ROUNDS + sync->shares_lacking / FETCH_MAX;
}

static void change_add(struct compare *compare, const struct wp_share_view *view, enum wp_share_loss loss)
{
    compare->open = true;
    if (compare->change_count < LOSSES_MAX) {
        Wp__ShareChange *change = &compare->changes[compare->change_count];
        wp__share_change__init(change);
        change->mailbox = view->mailbox;
        change->device = view->device;
        change->loss = loss;
        compare->change_list[compare->change_count++] = change;
    }
}

void wp_vault_losses_propose(struct shard *shard, Wp__ShareChange **changes, size_t count)
{
    static const struct waiter nobody = {.patient = true};
    Wp__CommandSharesLost command = WP__COMMAND_SHARES_LOST__INIT;
    command.changes = changes;
    command.n_changes = count;
    if (count > 0 && wp_shard_serves(shard) == WP_OK) {
        (void)wp_shard_command(
            shard, WP_COMMAND_SHARES_LOST, &command.base, &nobody); /* or it is found again */
    }
}

/* A share that there must be. */
static void view_compare(void *context, const struct wp_share_view *view)
{
    struct compare *compare = context;
    struct shard *shard = compare->shard;
    enum wp_share_state state = wp_vault_state(shard->reactor->config.vault, view->id);
    if (state == WP_SHARE_KEPT && view->loss == WP_LOSS_SHARE) {
        change_add(compare, view, WP_LOSS_NONE);
    }
    if (view->wiped_ms || state != WP_SHARE_FREE) {
        return;
    }
    if (view->loss == WP_LOSS_NONE && search_over(sync_of(shard))) {
        change_add(compare, view, WP_LOSS_SHARE);
        if (!sync_of(shard)->kicked) { /* A device offers its share only when it connects. */
            wp_dispatch_kick(shard->dispatch, view->mailbox, view->device, WP_E_CLOSED);
        }
    }
    compare->open = true;
    uint32_t place = compare->lacking++;
    if (place >= sync_of(shard)->shares_from && place < sync_of(shard)->shares_from + FETCH_MAX) {
        Wp__Vault vault = WP__VAULT__INIT;
        vault.shard = shard->number;
        vault.mailbox = view->mailbox;
        vault.device = view->device;
        vault.give.len = WP_SHARE_ID_SIZE;
        memcpy(&vault.give.data, &view->id, sizeof vault.give.data); /* only read */
        wp_vault_tell(shard, &vault);
    }
}

/* Whether each other router is running, and is either asked for the shard's shares or hands them over. */
static bool all_present(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    const struct wp_membership *members = wp_replica_membership(wp_group_replica(shard->group));
    for (uint32_t i = 0; i < reactor->roster->node_count; i++) {
        const struct wp_roster_node *node = &reactor->roster->nodes[i];
        if (node->number == reactor->config.self || node->state == WP_NODE_REMOVED) {
            continue;
        }
        const struct group_report *report =
            wp_report_of_group(reactor, node->number, shard->number, WP_REPORT_FRESH_MS);
        bool member = report && wp_membership_find(members, report->replica);
        if (!wp_report_of(reactor, node->number) ||
            (!member && wp_roster_replica(reactor->roster, shard->number, node->number))) {
            return false;
        }
    }
    return true;
}

bool wp_vault_lost(const struct shard *shard, const uint8_t id[WP_SHARE_ID_SIZE])
{
    const struct vault_sync *sync = sync_of(shard);
    return search_over(sync) && sync->shares_version == wp_machine_shares_version(shard->machine) &&
           wp_vault_state(shard->reactor->config.vault, id) == WP_SHARE_FREE;
}

uint32_t wp_vault_lost_count(const struct shard *shard)
{
    struct wp_machine_totals totals;
    wp_machine_totals(shard->machine, &totals);
    return (uint32_t)totals.shares_lost;
}

static void shard_compare(struct shard *shard)
{
    struct compare compare = {.shard = shard};
    struct wp_vault_row rows[ROWS_AT_ONCE];
    uint32_t cursor = 0, count;
    while ((count = wp_vault_rows(shard->reactor->config.vault, shard->number, &cursor, rows, ROWS_AT_ONCE)) >
           0) {
        for (uint32_t i = 0; i < count; i++) {
            row_compare(&compare, &rows[i]);
        }
    }
    wp_machine_shares_each(shard->machine, view_compare, &compare);
    if (!sync_of(shard)->came) { /* nobody may have those that were asked for */
        sync_of(shard)->shares_from += FETCH_MAX;
    }
    if (sync_of(shard)->shares_from >= compare.lacking) {
        sync_of(shard)->shares_from = 0;
    }
    /* Deposits lower the count too, but say nothing about the other routers. */
    bool futile = compare.lacking > 0 && compare.lacking <= sync_of(shard)->shares_lacking &&
                  !sync_of(shard)->came && all_present(shard);
    if (futile ||
        !search_over(sync_of(shard))) { /* Otherwise a share is lacking that nobody was asked for. */
        wp_vault_losses_propose(shard, compare.change_list, compare.change_count);
    }
    sync_of(shard)->kicked = search_over(sync_of(shard));
    sync_of(shard)->futile = futile ? sync_of(shard)->futile + 1 : 0;
    sync_of(shard)->came = false;
    sync_of(shard)->shares_open = compare.open;
    sync_of(shard)->shares_lacking = compare.lacking;
    sync_of(shard)->shares_version = wp_machine_shares_version(shard->machine);
    sync_of(shard)->shares_ms = shard->reactor->mono_ms;
}

static void wanted_tell(struct wp_reactor *reactor, const Wp__Vault *vault)
{
    const struct wp_roster_wanted *wanted = &reactor->roster->wanted[vault->shard];
    for (uint32_t i = 0; i < wanted->count; i++) {
        (void)wp_router_send(
            reactor, wp_raft_id_node(wanted->ids[i]), vault->shard, WP_FRAME_VAULT, &vault->base);
    }
}

/* Gives a share to the replicas of the shard that left. */
static void share_hand(struct vault_job *job)
{
    Wp__Vault vault = WP__VAULT__INIT;
    vault.shard = job->owner.shard;
    vault.mailbox = job->owner.mailbox;
    vault.device = job->owner.device;
    vault.keep = (ProtobufCBinaryData){sizeof job->share, job->share};
    if (!job->error) {
        wanted_tell(job->reactor, &vault);
    }
}

/* What is left here of a shard that left. */
static void shard_clear(struct shard *shard)
{
    struct wp_vault_row rows[HAND_MAX];
    uint32_t *cursor = &sync_of(shard)->hand_cursor;
    uint32_t count = wp_vault_rows(shard->reactor->config.vault, shard->number, cursor, rows, HAND_MAX);
    if (count == 0) {
        *cursor = 0;
        count = wp_vault_rows(shard->reactor->config.vault, shard->number, cursor, rows, HAND_MAX);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct vault_job job = {.reactor = shard->reactor, .act = VAULT_DROP, .owner = rows[i].owner};
        memcpy(job.id, rows[i].id, sizeof job.id);
        if (rows[i].state == WP_SHARE_KEPT) {
            job.act = VAULT_READ;
            job.done = share_hand;
        } else if (shard->reactor->config.epoch.number > 0) {
            const Wp__Vault vault = erased_frame(&rows[i]);
            wanted_tell(shard->reactor, &vault); /* share_taken drops it. */
            continue;
        }
        (void)wp_vault_begin(&job);
    }
    if (count == 0) {
        wp_buffer_free(&sync_of(shard)->told);
    }
    sync_of(shard)->shares_open = count > 0;
    sync_of(shard)->shares_ms = shard->reactor->mono_ms;
}

uint32_t wp_vault_lacking(const struct shard *shard)
{
    if (!shard->reactor->config.vault || !shard->machine) {
        return WP_SHARES_NO_WORD;
    }
    return sync_of(shard)->shares_ms &&
                   sync_of(shard)->shares_version == wp_machine_shares_version(shard->machine)
               ? WP_SHARES_ALL + sync_of(shard)->shares_lacking
               : WP_SHARES_UNKNOWN;
}

void wp_vaults_compare(struct wp_reactor *reactor)
{
    if (!reactor->config.vault || reactor->stopping) {
        return;
    }
    for (uint32_t i = 0; i < reactor->shard_count; i++) {
        struct shard *shard = &reactor->shards[i];
        bool due =
            sync_of(shard)->shares_open || reactor->mono_ms >= sync_of(shard)->shares_ms + COMPARE_ALL_MS;
        if (shard->group && (due || wp_vault_lacking(shard) == WP_SHARES_UNKNOWN)) {
            shard_compare(shard);
        } else if (due && shard_left(shard)) {
            shard_clear(shard);
        }
    }
}

static void vault_close(struct shard *shard)
{
    wp_buffer_free(&sync_of(shard)->told);
    sync_of(shard)->shares_ms = 0;
    sync_of(shard)->futile = 0;
}

const struct wp_reactor_service wp_vault_service = {
    .reactor_bytes = sizeof(uint32_t), .shard_bytes = sizeof(struct vault_sync), .close = vault_close};

/* --- for the operator --------------------------------------------------------------------------------------
 */

uint32_t wp_reactor_wiped(struct wp_reactor *reactor, uint32_t number, uint64_t mailbox, uint32_t device,
    struct wp_wiped_node *ret_nodes, uint32_t count_max)
{
    struct shard *shard = wp_reactor_shard(reactor, number);
    if (!shard || !reactor->config.vault) {
        return 0;
    }
    const struct wp_membership *members = wp_replica_membership(wp_group_replica(shard->group));
    uint32_t count = 0;
    bool all = true;
    for (uint32_t i = 0; i < members->count && count < count_max; i++) {
        uint32_t node = wp_raft_id_node(members->members[i].id);
        bool wiped = members->members[i].id == shard->replica
                         ? wiped_here(shard, mailbox, device)
                         : told_by(shard, &(struct told){.mailbox = mailbox, .device = device, .node = node});
        const struct wp_roster_node *named = wp_roster_node(reactor->roster, node);
        ret_nodes[count] = (struct wp_wiped_node){.wiped = wiped};
        snprintf(ret_nodes[count++].node, sizeof ret_nodes[0].node, "%s", named ? named->name : "?");
        all = all && wiped;
    }
    if (!all) { /* who asks again learns more */
        Wp__Vault vault = WP__VAULT__INIT;
        vault.shard = number;
        vault.mailbox = mailbox;
        vault.device = device;
        vault.wiped = true;
        wp_vault_tell(shard, &vault);
    }
    return count;
}
