/* What a service sees of its reactor and shards: the time, the roster, the state machine, and how to propose
 * a command. The loop, the table of links and the queue of entries are private (reactor_state.h). Everything
 * here belongs to the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_SHARD_H
#define WP_ROUTER_REACTOR_SHARD_H

#include "base/metric.h"
#include "cluster/meta/meta.h"
#include "cluster/raft/group.h"
#include "router/delivery/dispatch.h"
#include "router/reactor/reactor.h"
#include "router/reactor/service.h"

struct wp_reactor {
    struct wp_reactor_config config;
    uv_loop_t loop;
    struct wp_fabric *fabric;
    struct wp_roster *roster;        /* One reference. */
    struct wp_machine_limits limits; /* This and the next two are the roster's policies. */
    bool plain_refused;              /* Between integrations. */
    bool plain_to_teams;             /* From integrations. */
    struct shard *shards;        /* Shard n is at (n - 1) / reactor_count; the meta group follows the last. */
    uint32_t shard_count;        /* Slots, with or without a replica. */
    struct node_report *reports; /* What the other routers reported (replicas/report.h). */
    uint32_t report_count;
    uint64_t reported_ms; /* Set it to 0 to send our report with the next tick. */
    uint64_t mono_ms;
    uint64_t leader_ms;
    Wp__CommandTimeSet correction; /* The last one that is known. leader_ms is on its scale. */
    uint64_t observed_ms;          /* Atomic: the latest time of its shards, less all corrections. */
    uint64_t unsure_ms;            /* When a gateway last had sessions that it did not end itself. */
    uint64_t stalled_ms;           /* Since when the disk has been hanging or slow; 0 if it is healthy. */
    bool clock_off;                /* Our clock cannot be trusted. */
    bool full;                     /* New messages are refused, because of one of the next two. */
    bool disk_full;
    bool memory_full;  /* Atomic: the other reactors read that of reactor 0. */
    bool memory_short; /* Likewise: three quarters of the bound are in use. */
    bool space_short;  /* That, or less than twice the disk's reserve is free. */
    bool stopping;
    bool closing;
    bool failed;
    struct wp_arena frame_arena; /* Reset for each frame. */
    struct wp_buffer scratch;
    void *services[WP_SERVICE_COUNT];
    struct reactor_core *core;
};

/* A slot for one Raft group; `group` is NULL while no replica is open in it. Number 0 is the meta group,
 * which has `meta` in place of `machine` and `dispatch`. */
struct shard {
    struct wp_reactor *reactor;
    uint32_t number;
    uint64_t replica;    /* Our Raft id. */
    uint64_t leading_ms; /* Since when it leads. */
    struct wp_machine *machine;
    struct wp_meta *meta;
    struct wp_group *group;
    struct wp_dispatch *dispatch;
    uint32_t reads;                /* Catch-up reads in progress. */
    uint32_t delivery_lag;         /* 0 to 100; throttles routine team messages (node/throttle.h). */
    uint32_t reserve_used[2];      /* Bytes by wp_reserve, since the shard became full. */
    struct replica_change *change; /* It is being closed, wiped or created; nothing else may open it. */
    bool replacing;                /* The same, while a snapshot is installed. */
    bool barred;                   /* It neither votes nor stands for election (replicas/form.h). */
    void *services[WP_SERVICE_COUNT];
    struct shard_log *log;
};

/* Who gets the result of a proposed command. */
struct waiter {
    /* Called once: when the command is applied, or with only result->error set when leadership is lost. Not
     * called if the replica is closed first. NULL if nobody waits. */
    void (*answer)(struct shard *shard, const struct waiter *waiter, const struct wp_result *result);
    bool patient; /* The command waits briefly to share an entry with others. */
    bool hurries; /* Its entry is not held back for batching. */
    bool stat;    /* It hurries, and may use the places in the log that others leave free. */
    bool inbox;   /* This and the rest are for `answer`. */
    bool receipts;
    bool warns;     /* A sender is told if the recipient cannot be reached. */
    bool passes_on; /* The submit was refused before, and only goes to the fallback. */
    uint32_t peer;
    uint32_t credit;
    uint64_t number;
    union {
        uint64_t received_us;
        uint64_t request;
        void *context;
    };
};

/* Adds a command to the open entry of a group that is led here; `waiter` is copied and may be NULL. Returns
 * WP_OK, or a refusal without calling the waiter: WP_E_FEATURE_LEVEL (the cluster's level is too low),
 * WP_E_UNAVAILABLE (the level is not known yet), WP_E_TOO_LARGE or WP_E_NOMEM. */
[[nodiscard]] int wp_shard_command(
    struct shard *shard, uint8_t type, const ProtobufCMessage *message, const struct waiter *waiter);
/* Whether the shard's log has yet to reach a feature level at which this build serves. False for the meta
 * group. */
bool wp_shard_is_below_floor(const struct shard *shard);
/* Proposes LEVEL with the cluster's feature level, as wp_shard_command does. */
[[nodiscard]] int wp_shard_level_propose(struct shard *shard, const struct waiter *waiter);
/* Whether at least `count` closed entries are waiting for room in the log. */
bool wp_shard_backlogged(const struct shard *shard, uint32_t count);
/* Whether the shard accepts commands from devices: WP_OK or WP_E_NOT_LEADER. `shard` may be NULL. */
[[nodiscard]] int wp_shard_serves(const struct shard *shard);
/* Whether it serves, and a majority has said so too recently for another leader to exist at `boot_ms`. */
bool wp_shard_confirmed(const struct shard *shard, uint64_t boot_ms);

/* Returns the shard if it has an open replica here, else NULL. */
struct shard *wp_reactor_shard(struct wp_reactor *reactor, uint64_t number);
/* Iterates over those shards, starting from NULL. */
struct shard *wp_shard_next(struct wp_reactor *reactor, const struct shard *shard);
/* The same two, including the meta group. */
struct shard *wp_reactor_group_of(struct wp_reactor *reactor, uint64_t number);
struct shard *wp_group_next(struct wp_reactor *reactor, const struct shard *shard);

/* Refreshes mono_ms from CLOCK_BOOTTIME, so that leases keep running while the machine is suspended. */
void wp_reactor_clock(struct wp_reactor *reactor);
/* Reports a fatal error; nothing is proposed, applied or answered afterwards. */
void wp_reactor_fail(struct wp_reactor *reactor, int error, const char *what);

#endif
