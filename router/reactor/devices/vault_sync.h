/* Shares of persons' devices, between the vaults of a shard's replicas and to the devices
 * (docs/developer/device.md, "Lock and wipe"). Shared by router/reactor*.c only; the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_VAULT_H
#define WP_ROUTER_REACTOR_VAULT_H

#include "router/reactor/devices/vault.h"
#include "router/reactor/messages/ask.h"

/* --- reactor_share.c: the question "share"
 * ------------------------------------------------------------------------------------------ */

/* WP_OK: it waits, and is answered, or forgotten after 5 s. Else the refusal. */
int wp_share_asked(struct shard *shard, const struct asker *asker, const Wp__ShareAsk *question,
    const struct ask_wait *wait);
/* The replica on `node` keeps a new share. */
void wp_share_kept(struct wp_reactor *reactor, const uint8_t id[WP_SHARE_ID_SIZE], uint32_t node);

/* --- reactor_vault.c ------------------------------------------------------------------------------------ */

enum vault_act { VAULT_KEEP, VAULT_READ, VAULT_ERASE, VAULT_DROP };

/* One thing for a thread to do with the vault, since it waits for the disk. */
struct vault_job {
    uv_work_t work;
    struct wp_reactor *reactor;
    enum vault_act act;
    struct wp_share_owner owner;
    uint8_t id[WP_SHARE_ID_SIZE];
    uint8_t share[WP_SHARE_SIZE]; /* KEEP: this one; READ: what it found */
    uint32_t peer;                /* for `done` */
    int error;
    void (*done)(struct vault_job *job); /* on the reactor's thread; NULL = nobody waits */
};

/* Copies the job. WP_OK or WP_E_UNAVAILABLE. */
int wp_vault_begin(const struct vault_job *job);
/* Whether so many jobs wait that more would hold up the reading of messages. */
bool wp_vault_busy(const struct wp_reactor *reactor);
/* Asks each other replica of the shard. */
void wp_vault_tell(struct shard *shard, const Wp__Vault *vault);

/* Frame VAULT. */
void wp_vault_take(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message);
/* Frame VAULT_REPLY. Returns true if it says that a replica keeps a new share, for wp_share_kept. */
bool wp_vault_replied(struct wp_reactor *reactor, const Wp__VaultReply *reply);

/* Compares what there must be with what there is; before each report. */
void wp_vaults_compare(struct wp_reactor *reactor);

/* Whether a share that state names is on none of the routers. False while one that could have it is silent.
 * A vault that turns up later still counts. */
bool wp_vault_lost(const struct shard *shard, const uint8_t id[WP_SHARE_ID_SIZE]);
/* Proposes SHARES_LOST if there are changes and the shard is led here. */
void wp_vault_losses_propose(struct shard *shard, Wp__ShareChange **changes, size_t count);
/* The devices of a shard led here that cannot get their share. */
uint32_t wp_vault_lost_count(const struct shard *shard);
/* Finds the owner of a share. Its name is borrowed until the next apply. */
bool wp_vault_device(
    const struct shard *shard, uint64_t mailbox, uint32_t device, struct wp_device_detail *ret_detail);

#define WP_SHARES_NO_WORD 0u /* no vault, or a router that does not tell */
#define WP_SHARES_ALL 1u
#define WP_SHARES_UNKNOWN UINT32_MAX /* not compared yet */
/* WP_SHARES_ALL and the number of shares that the shard's state names and that are not here; or one of the
 * others. */
uint32_t wp_vault_lacking(const struct shard *shard);

#endif
