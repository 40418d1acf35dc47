/* wardpost-router: puts the parts together, waits for a signal, takes them apart again.
 *
 * The order of the start is the order of trust: configuration, keys, storage (checked), identity of the data
 * directory, shards (loaded and checked), and only then sockets. The order of the stop is its reverse. */
#include <limits.h>
#include <linux/close_range.h>
#include <malloc.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "base/try.h"
#include "cluster/meta/meta.h"
#include "cluster/meta/self.h"
#include "cluster/raft/library_check.h"
#include "node/config/config.h"
#include "node/program.h"
#include "node/watchdog.h"
#include "proto/address.h"
#include "proto/crypto/witness.h"
#include "proto/report/archive.h"
#include "router/admin/admin.h"
#include "router/admin/alarms.h"
#include "router/admin/checks.h"
#include "router/admin/heads.h"
#include "router/admin/last_resort.h"
#include "router/admin/upgrade.h"
#include "router/data_directory.h"
#include "router/identity.h"
#include "router/memory.h"
#include "router/reactor/devices/vault.h"
#include "router/reactor/replicas/allow.h"
#include "router/reactor/replicas/epoch.h"
#include "router/reactor/replicas/roster_form.h"
#include "router/recovery/offline.h"

/* Beside those of node/program.h; the values of sysexits.h. */
#define EXIT_DATA 65   /* stored data is damaged or forgotten */
#define EXIT_CREATE 73 /* the data directory cannot be made */
#define EXIT_BUSY 75   /* another process has the data directory */

#define REACTORS_MAX 64u
#define LOG_DRAIN_MS 5000u
#define ADMIN_TICK_MS 5000u
#define MEMORY_KEEP_BYTES (32 * 1024 * 1024)

struct program {
    bool accept_loss_all;
    uint32_t accept_loss_max; /* highest shard named */
    bool accept_loss[WP_STORE_SHARDS_MAX];
    struct wp_router_config *config;
    struct wp_identity identity;
    struct wp_keypair keys;
    struct wp_roster *roster; /* the first one */
    struct wp_roster *contacts; /* as the configuration describes it */
    uint32_t self;
    uint64_t start_id;
    struct wp_fabric_epoch epoch;
    bool superseded; /* atomic */
    char **argv;
    bool offline;
    struct wp_offline_request rebuild;
    struct wp_store *store;
    struct wp_vault *vault; /* NULL = could not be opened */
    void *zmq_context;
    struct wp_zap *zap;
    char listen[REACTORS_MAX][128];
    struct wp_reactor *reactors[REACTORS_MAX];
    uint32_t reactor_count;
    const char *gateways[1024];
    uint32_t gateway_count;
    struct wp_admin *admin;
    struct wp_admin_heads *heads;
    struct wp_last_resort_watch *last_resort;
    struct wp_health health;
    struct wp_management *management;
    uv_loop_t loop;
    uv_async_t keep; /* the loop alive, which the signal handles do not */
    uv_timer_t tick;
    uv_work_t first_work;
    struct wp_signals *signals;
    struct wp_watchdog *watchdog;
    bool stopping;
};

static int exit_code_of(int error)
{
    static const struct {
        int error;
        int code;
    } rows[] = {{WP_E_CORRUPT, EXIT_DATA}, {WP_E_FORGOTTEN, EXIT_DATA}, {WP_E_VERSION, EXIT_DATA},
        {WP_E_IO, WP_EXIT_IO}, {WP_E_NO_SPACE, WP_EXIT_IO}, {WP_E_BUSY, EXIT_BUSY},
        {WP_E_CONFIG, WP_EXIT_CONFIG}, {WP_E_DENIED, EXIT_CREATE}, {WP_E_NOT_FOUND, EXIT_CREATE}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        if (rows[i].error == error) {
            return rows[i].code;
        }
    }
    return WP_EXIT_INTERNAL;
}

/* Something that the process cannot go on from. Nothing may be answered any more, so nothing is taken apart:
 * what is synced is safe, and the rest was not promised. */
static void give_up(int code, const char *event, const char *text)
{
    char quoted[600];
    wp_log(WP_LOG_ERROR, event, "exit=%d text=%s", code, wp_log_quote(text, quoted, sizeof(quoted)));
    _exit(code);
}

static void on_store_failure(void *context, int error, const char *text)
{
    (void)context;
    give_up(error == WP_E_CORRUPT ? EXIT_DATA : WP_EXIT_IO, "storage_failed", text);
}

static void on_reactor_fatal(void *context, int error, const char *text)
{
    (void)context;
    give_up(exit_code_of(error), "router_failed", text);
}

static void on_superseded(void *context, const struct wp_fabric_epoch *newer)
{
    struct program *program = context;
    if (__atomic_exchange_n(&program->superseded, true, __ATOMIC_RELAXED)) {
        return;
    }
    if (wp_epoch_save(program->store, WP_FACT_SUPERSEDED, newer)) {
        give_up(WP_EXIT_IO, "storage_failed", "cannot record that the cluster has a newer epoch");
    }
    uv_async_send(&program->keep);
}

/* The next start decides what becomes of the data directory. For the store, this is a crash. */
static void start_again(uv_async_t *keep)
{
    const struct program *program = keep->data;
    if (program->stopping) {
        return;
    }
    (void)close_range(3, ~0u, CLOSE_RANGE_CLOEXEC);
    execvp(program->argv[0], program->argv);
    give_up(EXIT_BUSY, "router_failed", "the cluster has a newer epoch; start this router again");
}

static void on_journalled(void *context)
{
    wp_admin_journalled(((struct program *)context)->admin);
}

static int on_look(void *context, const char *path, struct wp_buffer *out)
{
    return wp_admin_look(((struct program *)context)->admin, path, out);
}

/* --- start -------------------------------------------------------------------------------------------------
 */

static struct wp_store_config store_config(const struct program *program)
{
    const struct wp_router_config *config = program->config;
    return (struct wp_store_config){
        .path = config->data,
        .disk_reserve_bytes = config->storage.disk_reserve_bytes,
        .log_wal_bytes_max = config->storage.wal_bytes_max,
        .write_buffer_bytes = config->storage.write_buffer_bytes,
        .compaction_bytes_max = config->storage.compaction_bytes_max,
        .background_bytes_per_s = config->storage.background_bytes_per_s,
        .allow_volatile = config->storage.allow_volatile,
        .accept_loss = program->accept_loss_all,
        .accept_loss_shards = program->accept_loss,
    };
}

/* Everything that can be known to be wrong before anything is opened. */
static int config_take(struct program *program, const char *path, char *ret_text, size_t text_size)
{
    int error = wp_router_config_load(path, &program->config, ret_text, text_size);
    if (error) {
        return error;
    }
    const struct wp_router_config *config = program->config;
    const struct wp_store_config store = store_config(program);
    uint64_t reserve_min = wp_store_reserve_bytes_min(&store);
    if (store.disk_reserve_bytes && store.disk_reserve_bytes < reserve_min) {
        snprintf(ret_text, text_size,
            "%s: storage.disk_reserve_bytes is %llu but must be at least %llu for these buffers; raise it or "
            "make "
            "storage.wal_bytes_max, write_buffer_bytes or compaction_bytes_max smaller",
            path, (unsigned long long)store.disk_reserve_bytes, (unsigned long long)reserve_min);
        return WP_E_CONFIG;
    }
    if (config->reactors < 1 || config->reactors > REACTORS_MAX ||
        config->reactors > config->cluster.shards) {
        snprintf(ret_text, text_size,
            "%s: reactors is %u but must be from 1 to %u and at most cluster.shards (%u)", path,
            config->reactors, REACTORS_MAX, config->cluster.shards);
        return WP_E_CONFIG;
    }
    if (program->accept_loss_max > config->cluster.shards) {
        snprintf(ret_text, text_size, "--accept-loss %u: the shard must be from 1 to %u",
            program->accept_loss_max, config->cluster.shards);
        return WP_E_CONFIG;
    }
    error = wp_identity_load(config->cluster.id, config->cluster.shards, config->cluster.key_file,
        &program->identity, ret_text, text_size);
    error = error ? error : wp_keypair_load(config->fabric.key_file, &program->keys, ret_text, text_size);
    return error ? error
                 : wp_roster_form(config, program->keys.public_text, &program->roster, &program->self,
                       ret_text, text_size);
}

static int config_check(void *context, const char *path, char *ret_text, size_t text_size)
{
    struct program *program = context;
    int error = config_take(program, path, ret_text, text_size);
    if (program->config) {
        wp_router_config_free(&program->config);
    }
    wp_roster_release(&program->roster);
    return error;
}

static void path_beside_data(const struct program *program, const char *extension, char ret_path[PATH_MAX])
{
    size_t size = strlen(program->config->data);
    while (size > 1 && program->config->data[size - 1] == '/') {
        size--;
    }
    snprintf(ret_path, PATH_MAX, "%.*s.%s", (int)size, program->config->data, extension);
}

/* Beside the data directory, so that no copy of that has shares in it. Messages do not need it: a router
 * whose disk gives none goes on, and its shards' devices ask other leaders. A wrong key is refused. */
static int vault_open(struct program *program, char *ret_text, size_t text_size)
{
    char path[PATH_MAX], quoted[600];
    uint32_t damaged;
    path_beside_data(program, "vault", path);
    int error =
        wp_vault_open(path, program->identity.vault_key, &program->vault, &damaged, ret_text, text_size);
    if (error && error != WP_E_CONFIG) {
        wp_log(WP_LOG_ERROR, "vault_unavailable", "text=%s", wp_log_quote(ret_text, quoted, sizeof(quoted)));
    } else if (!error && damaged) {
        wp_log(WP_LOG_ERROR, "vault_damaged", "slots=%u", damaged);
    }
    return error == WP_E_CONFIG ? error : WP_OK;
}

static int storage_start(struct program *program, char *ret_text, size_t text_size)
{
    const struct wp_store_config store = store_config(program);
    /* The list of a router that joins a grown pilot has one entry, but such a router holds only copies. */
    bool replicated =
        (program->roster->replication > 1 || program->config->cluster.join) && !program->accept_loss_all;
    int error = wp_data_directory_open(&store, replicated, &program->store, ret_text, text_size);
    error = error ? error
                  : wp_data_directory_epoch(&store, program->config->cluster.shards, &program->store,
                        &program->epoch, ret_text, text_size);
    if (error) {
        return error;
    }
    wp_store_on_failure(program->store, on_store_failure, program);
    error = vault_open(program, ret_text, text_size); /* before a new directory belongs to a wrong key */
    return error ? error : wp_identity_claim(program->store, &program->identity, ret_text, text_size);
}

/* What the meta group applied here rules over what the configuration says. The roster tells who we are. */
static int roster_load(struct program *program, char *ret_text, size_t text_size)
{
    struct wp_meta *meta;
    int error = wp_meta_create(program->store, program->config->cluster.shards, &meta);
    if (error) {
        snprintf(ret_text, text_size, "the roster of the cluster cannot be loaded: %s", wp_error_text(error));
        return error;
    }
    const struct wp_roster *found = wp_meta_roster(meta);
    program->contacts = wp_roster_retain(program->roster);
    if (found) {
        wp_roster_form_compare(program->roster, found);
        wp_roster_release(&program->roster);
        program->roster = wp_roster_retain(found);
    }
    wp_meta_destroy(&meta);
    if (wp_roster_level(program->roster) > WP_FEATURE_LEVEL_MAX) {
        snprintf(ret_text, text_size,
            "the cluster is at feature level %u, and this version supports up to level %u: install a newer "
            "version",
            wp_roster_level(program->roster), WP_FEATURE_LEVEL_MAX);
        return WP_E_CONFIG;
    }
    if (wp_self_find(program->store, program->roster, program->keys.public_text, &program->self)) {
        snprintf(ret_text, text_size,
            "this router was removed from the cluster: to add it again, empty its data directory and use "
            "wardpostctl node add");
        return WP_E_CONFIG;
    }
    const struct wp_roster_node *self = wp_roster_node(program->roster, program->self);
    if (self && self->reactors != program->config->reactors) {
        /* Peers find a shard's port by the roster's number. A reactor without a shard would be of no use. */
        wp_log(WP_LOG_WARN, "reactors_differ",
            "file=%u cluster=%u hint=\"the cluster's number applies: set reactors to it\"",
            program->config->reactors, self->reactors);
        program->config->reactors = MIN(self->reactors, program->config->cluster.shards);
    }
    return WP_OK;
}

/* Each reactor has an I/O thread of its own, which has less to do than the reactor. */
static int fabric_start(struct program *program)
{
    WP_TRY(wp_fabric_context_create(&program->zmq_context));
    wp_fabric_context_threads_set(program->zmq_context, program->config->reactors);
    return wp_zap_create(program->zmq_context, &program->zap);
}

static int allow_all(struct program *program, char *ret_text, size_t text_size)
{
    const struct wp_router_config *config = program->config;
    for (uint32_t i = 0; i < config->fabric.allow_count; i++) {
        const struct wp_config_peer *peer = &config->fabric.allow[i];
        bool gateway = peer->role && !strcmp(peer->role, "gateway");
        if (!wp_allow_listed(program->roster, peer->key, peer->node)) {
            wp_log(WP_LOG_WARN, "listed_key_ignored",
                "peer=%s hint=\"the cluster knows another key: wardpostctl gateway list\"", peer->node);
            continue;
        }
        int error = wp_zap_allow(
            program->zap, peer->key, peer->node, gateway ? WP__ROLE__ROLE_GATEWAY : WP__ROLE__ROLE_ROUTER);
        if (error) {
            snprintf(
                ret_text, text_size, "fabric.allow: the key of \"%s\": %s", peer->node, wp_error_text(error));
            return WP_E_CONFIG;
        }
        if (gateway && program->gateway_count < sizeof(program->gateways) / sizeof(*program->gateways)) {
            program->gateways[program->gateway_count++] = peer->node;
        }
    }
    wp_allow_roster(program->zap, NULL, program->roster, program->self);
    return WP_OK;
}

static struct wp_reactor_config reactor_config(struct program *program, uint32_t index)
{
    const struct wp_router_config *config = program->config;
    struct wp_reactor_config reactor = {
        .index = index,
        .reactor_count = config->reactors,
        .shard_count = config->cluster.shards,
        .node = config->node,
        .listen = program->listen[index],
        .self = program->self,
        .roster = program->roster,
        .contacts = program->contacts,
        .cluster_id = program->identity.cluster_id,
        .incarnation = wp_store_boot(program->store),
        .start_id = program->start_id,
        .epoch = program->epoch,
        .directory_id = wp_store_directory_id(program->store),
        .store = program->store,
        .vault = program->vault,
        .zmq_context = program->zmq_context,
        .zap = program->zap,
        .keys = &program->keys,
        .delivery_timeout_ms = config->limits.delivery_timeout_ms,
        .body_cache_bytes = config->limits.body_cache_bytes,
        .queue_memory_bytes =
            config->limits.queue_memory_bytes ? config->limits.queue_memory_bytes : wp_memory_bytes("") / 2,
        .log_keep_bytes = config->storage.log_keep_bytes / config->cluster.shards,
        .reactors = program->reactors,
        .accept_loss = program->accept_loss,
        .context = program,
        .look = on_look,
        .journalled = on_journalled,
        .superseded = on_superseded,
        .fatal = on_reactor_fatal,
    };
    memcpy(reactor.hash_key, program->identity.hash_key, sizeof(reactor.hash_key));
    memcpy(reactor.secret_key, program->identity.secret_key, sizeof(reactor.secret_key));
    return reactor;
}

static int reactors_create(struct program *program, char *ret_text, size_t text_size)
{
    const struct wp_router_config *config = program->config;
    for (uint32_t i = 0; i < config->reactors; i++) {
        wp_router_config_endpoint(config, i, program->listen[i], sizeof(program->listen[i]));
        const struct wp_reactor_config reactor = reactor_config(program, i);
        int error = wp_reactor_create(&reactor, &program->reactors[i], ret_text, text_size);
        if (error) {
            return error;
        }
        program->reactor_count++;
    }
    return WP_OK;
}

static void nothing_work(uv_work_t *work)
{
    (void)work;
}

static int reactors_start(struct program *program, char *ret_text, size_t text_size)
{
    /* libuv starts its worker threads with the first job. A reactor would stand still for that, and pass on
     * to them the processors that it is bound to. */
    (void)uv_queue_work(&program->loop, &program->first_work, nothing_work, NULL);
    for (uint32_t i = 0; i < program->reactor_count; i++) {
        int error = wp_reactor_start(program->reactors[i]);
        if (error) {
            snprintf(ret_text, text_size, "cannot start reactor %u: %s", i, wp_error_text(error));
            return error;
        }
    }
    return WP_OK;
}

/* --- management
 * --------------------------------------------------------------------------------------------- */

static bool on_ready(void *context, char *ret_why, size_t why_size)
{
    const struct program *program = context;
    for (uint32_t i = 0; i < program->reactor_count; i++) {
        if (!wp_reactor_ready(program->reactors[i])) {
            snprintf(ret_why, why_size,
                "a shard of reactor %u has no leader yet, or the cluster is still forming", i);
            return false;
        }
    }
    return true;
}

static int on_request(void *context, const struct wp_management_request *request, struct wp_buffer *out)
{
    return wp_admin_handle(((struct program *)context)->admin, request, out);
}

static void on_metrics(void *context)
{
    const struct program *program = context;
    struct wp_reactor_gauges sum = {.seen_window_min_s = UINT64_MAX};
    for (uint32_t i = 0; i < program->reactor_count; i++) {
        struct wp_reactor_gauges gauges;
        wp_reactor_gauges(program->reactors[i], &gauges);
        sum.messages += gauges.messages;
        sum.bytes += gauges.bytes;
        sum.attached += gauges.attached;
        sum.starved += gauges.starved;
        sum.rings_unserved += gauges.rings_unserved;
        sum.lanes_refused = MAX(sum.lanes_refused, gauges.lanes_refused);
        sum.delivery_lag = gauges.delivery_lag > sum.delivery_lag ? gauges.delivery_lag : sum.delivery_lag;
        sum.outbox_bytes += gauges.outbox_bytes;
        sum.receipts += gauges.receipts;
        sum.leads += gauges.leads;
        sum.leaderless += gauges.leaderless;
        sum.behind += gauges.behind;
        sum.held += gauges.held;
        sum.silent += gauges.silent;
        sum.shares_lost += gauges.shares_lost;
        sum.unstaffed += gauges.unstaffed;
        for (uint32_t alarm = 0; alarm < WP_ROLE_ALARMS; alarm++) {
            sum.roles[alarm] += gauges.roles[alarm];
        }
        sum.stat_held_bytes += gauges.stat_held_bytes;
        sum.stat_overdue += gauges.stat_overdue;
        sum.trace_records = MAX(sum.trace_records, gauges.trace_records);
        sum.trace_open = MAX(sum.trace_open, gauges.trace_open);
        sum.trace_limit = MAX(sum.trace_limit, gauges.trace_limit);
        if (gauges.stat_oldest_ms > sum.stat_oldest_ms) {
            sum.stat_oldest_ms = gauges.stat_oldest_ms;
        }
        if (gauges.seen_window_min_s < sum.seen_window_min_s) {
            sum.seen_window_min_s = gauges.seen_window_min_s;
        }
    }
    struct wp_store_disk disk;
    wp_store_disk(program->store, &disk);
    wp_metric_set(WP_M_QUEUED, sum.messages);
    wp_metric_set(WP_M_QUEUED_BYTES, sum.bytes);
    wp_metric_set(WP_M_ATTACHED, sum.attached);
    wp_metric_set(WP_M_STARVED, sum.starved);
    wp_metric_set(WP_M_RINGS_UNSERVED, sum.rings_unserved);
    wp_metric_set(WP_M_LANES_REFUSED, sum.lanes_refused);
    wp_metric_set(WP_M_DELIVERY_LAG, sum.delivery_lag);
    wp_metric_set(WP_M_OUTBOX_BYTES, sum.outbox_bytes);
    wp_metric_set(WP_M_RECEIPTS, sum.receipts);
    wp_metric_set(WP_M_SEEN_WINDOW, sum.seen_window_min_s);
    wp_metric_set(WP_M_LEADS, sum.leads);
    wp_metric_set(WP_M_LEADERLESS, sum.leaderless);
    wp_metric_set(WP_M_BEHIND, sum.behind);
    wp_metric_set(WP_M_DEVICES_HELD, sum.held);
    wp_metric_set(WP_M_SENDERS_SILENT, sum.silent);
    wp_metric_set(WP_M_SHARES_LOST, sum.shares_lost);
    wp_metric_set(WP_M_TEAMS_UNSTAFFED, sum.unstaffed);
    wp_metric_set(WP_M_ROLES_VACANT, sum.roles[WP_ROLE_VACANT]);
    wp_metric_set(WP_M_ROLES_GAP, sum.roles[WP_ROLE_GAP]);
    wp_metric_set(WP_M_ROLES_UNREACHABLE, sum.roles[WP_ROLE_UNREACHABLE]);
    wp_metric_set(WP_M_HELD_BYTES, sum.stat_held_bytes);
    wp_metric_set(WP_M_STAT_OVERDUE, sum.stat_overdue);
    wp_metric_set(WP_M_TRACE_RECORDS, sum.trace_records);
    wp_metric_set(WP_M_TRACE_RECORDS_OPEN, sum.trace_open);
    wp_metric_set(WP_M_TRACE_RECORDS_MAX, sum.trace_limit);
    wp_metric_set(WP_M_STAT_OLDEST, sum.stat_oldest_ms / 1000);
    wp_metric_set(WP_M_DISK_FREE, disk.free_bytes);
    wp_metric_set(WP_M_DISK_RESERVE, disk.reserve_bytes);
    wp_metric_set(WP_M_DISK_FULL, disk.full);
    wp_metric_set(WP_M_DISK_STALLED, disk.stalled);
}

static void on_tick(uv_timer_t *timer)
{
    struct program *program = timer->data;
    wp_admin_tick(program->admin);
    on_metrics(program);
    program->health.had_users = wp_admin_had_users(program->admin);
    wp_router_checks_run(&program->health);
}

static int heads_start(struct program *program)
{
    const struct wp_router_config *config = program->config;
    struct wp_heads_config heads = {
        .cluster_id = program->identity.cluster_id,
        .router = config->node,
        .shard_count = config->cluster.shards,
        .file = config->audit.heads_file,
        .syslog = config->audit.heads_syslog,
        .every_ms = config->audit.heads_every_s * 1000ull,
    };
    memcpy(heads.seed, program->identity.audit_seed, sizeof(heads.seed));
    int error = wp_admin_heads_start(program->admin, &heads, &program->heads);
    sodium_memzero(&heads, sizeof(heads));
    return error;
}

/* Before the reactors run: other routers ask it through them. */
static int admin_create(struct program *program)
{
    struct wp_admin_config admin = {
        .node = program->config->node,
        .cluster_id = program->config->cluster.id,
        .store = program->store,
        .shard_count = program->config->cluster.shards,
        .reactors = program->reactors,
        .reactor_count = program->reactor_count,
        .gateways = program->gateways,
        .gateway_count = program->gateway_count,
    };
    (void)wp_helpdesk_powers_parse(program->config->management.helpdesk_powers, &admin.helpdesk);
    path_beside_data(program, "archive", admin.archive);
    wp_metric_set(WP_M_ARCHIVE_TIME, wp_archive_run_time_s(admin.archive));
    memcpy(admin.hash_key, program->identity.hash_key, sizeof(admin.hash_key));
    memcpy(admin.secret_key, program->identity.secret_key, sizeof(admin.secret_key));
    memcpy(admin.backup_key, program->identity.backup_key, sizeof(admin.backup_key));
    memcpy(admin.key_check, program->identity.key_check, sizeof(admin.key_check));
    struct wp_sign_key audit_key;
    wp_witness_key_derive(program->identity.audit_seed, &audit_key);
    memcpy(admin.audit_key, audit_key.public_key, sizeof(admin.audit_key));
    sodium_memzero(&audit_key, sizeof(audit_key));
    return wp_admin_create(&admin, &program->admin);
}

static int management_start(struct program *program, char *ret_text, size_t text_size)
{
    int error = heads_start(program);
    if (!error) {
        error = wp_last_resort_watch_start(program->admin, &program->last_resort);
    }
    if (!error) {
        error = wp_admin_upgrade_watch_start(program->admin);
    }
    if (!error) {
        char marker_prefix[PATH_MAX];
        path_beside_data(program, "", marker_prefix);
        error = wp_admin_alarms_start(program->admin, marker_prefix);
    }
    if (error) {
        snprintf(ret_text, text_size, "out of memory");
        return error;
    }
    const char *address = program->config->management.address;
    const char *socket_path = program->config->management.socket;
    const struct wp_management_config management = {
        .program = "router",
        .address = address && address[0] ? address : NULL,
        .allow_remote = program->config->management.allow_remote,
        .socket_path = socket_path && socket_path[0] ? socket_path : NULL,
        .groups = {program->config->management.admin_group, program->config->management.helpdesk_group,
            program->config->management.viewer_group, program->config->management.console_group},
        .context = program,
        .ready = on_ready,
        .handle = on_request,
        .before_metrics = on_metrics,
    };
    return wp_management_create(&management, &program->management, ret_text, text_size);
}

/* --- life
 * ---------------------------------------------------------------------------------------------------- */

static void on_stop(void *context, int signal_number)
{
    struct program *program = context;
    if (program->stopping) {
        return;
    }
    program->stopping = true;
    wp_log(WP_LOG_INFO, "stopping", "signal=%d", signal_number);
    (void)wp_notify("STOPPING=1");
    uv_stop(&program->loop);
}

/* Takes apart whatever was put together. */
static void program_end(struct program *program)
{
    if (program->management) {
        wp_management_destroy(&program->management);
    }
    if (program->admin) {
        wp_admin_upgrade_watch_stop(program->admin);
        wp_admin_alarms_stop(program->admin);
    }
    wp_last_resort_watch_stop(&program->last_resort);
    wp_admin_heads_stop(&program->heads);
    for (uint32_t i = 0; i < program->reactor_count; i++) {
        wp_reactor_stop_begin(program->reactors[i]);
    }
    for (uint32_t i = 0; i < program->reactor_count; i++) {
        wp_reactor_stop(program->reactors[i]);
    }
    /* Completions refer to the groups: without the drain they must outlive the store. */
    bool drained = program->store && wp_reactor_log_drain(program->store, 1, LOG_DRAIN_MS);
    for (uint32_t i = 0; drained && i < program->reactor_count; i++) {
        wp_reactor_destroy(&program->reactors[i]);
    }
    if (program->admin) {
        wp_admin_destroy(&program->admin);
    }
    if (program->zap) {
        wp_zap_destroy(&program->zap);
    }
    if (program->zmq_context) {
        wp_fabric_context_destroy(&program->zmq_context);
    }
    wp_vault_close(&program->vault);
    if (program->store) {
        wp_store_close(&program->store);
    }
    if (program->config) {
        wp_router_config_free(&program->config);
    }
    wp_roster_release(&program->roster);
    wp_roster_release(&program->contacts);
    sodium_memzero(&program->identity, sizeof(program->identity));
    sodium_memzero(&program->keys, sizeof(program->keys));
}

static int program_start(struct program *program, char *ret_text, size_t text_size)
{
    snprintf(ret_text, text_size, "out of memory");
    int error = storage_start(program, ret_text, text_size);
    error = error ? error : roster_load(program, ret_text, text_size);
    error = error ? error : fabric_start(program);
    error = error ? error : allow_all(program, ret_text, text_size);
    error = error ? error : reactors_create(program, ret_text, text_size);
    error = error ? error : admin_create(program);
    error = error ? error : reactors_start(program, ret_text, text_size);
    return error ? error : management_start(program, ret_text, text_size);
}

static uint64_t reactor_turns(void *context, uint32_t index)
{
    return wp_reactor_turns(((struct program *)context)->reactors[index]);
}

/* Last, when everything turns that is to be watched. */
static int watchdog_start(struct program *program)
{
    const struct wp_watchdog_config watchdog = {.loop = &program->loop,
        .loop_count = program->reactor_count,
        .context = program,
        .turns = reactor_turns};
    return wp_watchdog_create(&watchdog, &program->watchdog);
}

static int program_run(struct program *program)
{
    const struct wp_signals_callbacks signals = {.context = program, .stop = on_stop};
    char text[512];
    int code = WP_EXIT_OK;
    uv_loop_init(&program->loop);
    uv_async_init(&program->loop, &program->keep, start_again);
    program->keep.data = program;
    int error = wp_signals_create(&program->loop, &signals, &program->signals);
    snprintf(text, sizeof(text), "out of memory");
    error = error ? error : program_start(program, text, sizeof(text));
    error = error ? error : watchdog_start(program);
    if (!error) {
        wp_metric_set(WP_M_UP, 1);
        wp_log(WP_LOG_INFO, "started", "version=%s cluster=%s shards=%u reactors=%u boot=%llu management=%s",
            WP_VERSION, program->config->cluster.id, program->config->cluster.shards, program->reactor_count,
            (unsigned long long)wp_store_boot(program->store), wp_management_address(program->management));
        (void)wp_notify("READY=1");
        uv_timer_init(&program->loop, &program->tick);
        program->tick.data = program;
        uv_timer_start(&program->tick, on_tick, ADMIN_TICK_MS, ADMIN_TICK_MS);
        uv_run(&program->loop, UV_RUN_DEFAULT);
        uv_close((uv_handle_t *)&program->tick, NULL);
    } else {
        char quoted[sizeof(text) + 64];
        /* An address, not the data directory, when the store is open already. */
        bool address = program->store && (error == WP_E_BUSY || error == WP_E_UNAVAILABLE);
        code = address ? WP_EXIT_UNAVAILABLE : exit_code_of(error);
        wp_log(WP_LOG_ERROR, "start_failed", "reason=%s exit=%d text=%s", wp_error_slug(error), code,
            wp_log_quote(text, quoted, sizeof(quoted)));
    }
    wp_watchdog_destroy(&program->watchdog);
    program_end(program);
    uv_close((uv_handle_t *)&program->keep, NULL);
    wp_signals_destroy(&program->signals);
    uv_run(&program->loop, UV_RUN_DEFAULT);
    uv_loop_close(&program->loop);
    if (!error) {
        wp_log(WP_LOG_INFO, "stopped", "clean=1");
    }
    return code;
}

static int accept_loss_take(void *context, const char *value)
{
    struct program *program = context;
    char *end;
    unsigned long shard = strtoul(value, &end, 10);
    if (!strcmp(value, "all")) {
        program->accept_loss_all = true;
        memset(program->accept_loss, 1, sizeof(program->accept_loss));
        return WP_OK;
    }
    if (*end || shard < 1 || shard >= WP_STORE_SHARDS_MAX) {
        return WP_E_INVALID;
    }
    program->accept_loss[shard] = true;
    program->accept_loss_max = shard > program->accept_loss_max ? (uint32_t)shard : program->accept_loss_max;
    return WP_OK;
}

static int rebuild_take(void *context, const char *value)
{
    struct program *program = context;
    program->offline = true;
    return wp_offline_request_set(&program->rebuild, value);
}

static int rebuild_run(struct program *program)
{
    const struct wp_offline_router router = {program->config->node, program->config->audit.heads_file,
        store_config(program), &program->identity, &program->keys, program->roster};
    int code = wp_offline_run(&router, &program->rebuild);
    program_end(program);
    return code;
}

/* Returns whether the router may run. All routers get the same library, and each may restart before anybody
 * looks, so refusing it can stop paging. Only a library that is proven to corrupt memory is worth that. */
static bool raft_library_admit(void)
{
    switch (wp_library_check()) {
    case WP_LIBRARY_COMPATIBLE:
        break;
    case WP_LIBRARY_LEAKS:
        wp_log(WP_LOG_ERROR, "libraft_changed", "effect=leak fix=\"reinstall the previous libraft\"");
        break;
    case WP_LIBRARY_UNPROVEN:
        wp_log(WP_LOG_ERROR, "libraft_changed", "effect=unknown fix=\"reinstall the previous libraft\"");
        break;
    case WP_LIBRARY_UNSAFE:
        (void)fputs("wardpost-router: the installed libraft would corrupt this router's memory; "
                    "reinstall the previous libraft, or upgrade Wardpost\n",
            stderr);
        return false;
    }
    return true;
}

int main(int argc, char **argv)
{
    static struct program program;
    static const struct wp_program_option options[] = {
        {"--accept-loss", "SHARD",
            "start even if the log of SHARD (a number, or all) is truncated; the missing entries are lost "
            "(repeatable)",
            accept_loss_take},
        {"--rebuild", "KEY=VALUE", "for wardpostctl backup restore and cluster recover; not a stable interface",
            rebuild_take},
    };
    const struct wp_program description = {
        .name = "wardpost-router",
        .purpose = "store and replicate messages, and deliver them through gateways",
        .example = "wardpost-router --config /etc/wardpost/router.yaml",
        .options = options,
        .option_count = sizeof(options) / sizeof(*options),
        .context = &program,
        .check = config_check,
    };
    /* What tables of state and their batches take, they take again soon: given back to the kernel meanwhile,
     * each page costs a fault. */
    mallopt(M_TRIM_THRESHOLD, MEMORY_KEEP_BYTES);
    mallopt(M_MMAP_THRESHOLD, MEMORY_KEEP_BYTES);
    if (sodium_init() < 0) {
        fprintf(stderr, "wardpost-router: cannot initialize libsodium\n");
        return WP_EXIT_INTERNAL;
    }
    struct wp_program_arguments arguments;
    int code = wp_program_parse(&description, argc, argv, &arguments);
    if (code >= 0) {
        return code;
    }
    char text[768];
    int error = config_take(&program, arguments.config_path, text, sizeof(text));
    if (error) {
        fprintf(stderr, "wardpost-router: %s\n", text);
        return WP_EXIT_CONFIG;
    }
    enum wp_log_level level = WP_LOG_INFO;
    (void)wp_log_level_parse(program.config->log_level, &level);
    randombytes_buf(&program.start_id, sizeof(program.start_id));
    static char node[WP_NAME_SIZE_MAX + 1]; /* outlives the configuration */
    snprintf(node, sizeof(node), "%s", program.config->node);
    wp_log_init(node, program.offline ? WP_LOG_ERROR : level);
    if (!raft_library_admit()) {
        return WP_EXIT_INTERNAL;
    }
    wp_descriptors_raise();
    program.argv = argv;
    return program.offline ? rebuild_run(&program) : program_run(&program);
}
