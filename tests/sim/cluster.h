/* The processes of a simulated cluster: routers on simulated disks, gateways. What router/main.c and
 * gateway/main.c do around the cores is done here in the same order; the cores are the product's own. */
#ifndef WP_SIM_CLUSTER_H
#define WP_SIM_CLUSTER_H

#include "gateway/relay/gateway.h"
#include "node/fabric/keys.h"
#include "router/reactor/reactor.h"
#include "tests/sim/world.h"

#define SIM_CLUSTER_ID UINT64_C(0x5157415244504f53)
#define SIM_ROUTERS_MAX 8u /* founders and those that are added later */
#define SIM_GATEWAYS_MAX 3u
#define SIM_REACTORS 2u
#define SIM_SHARDS 4u
#define SIM_SKEW_MS_MAX 300      /* of clocks that are kept in time */
#define SIM_MAILBOX_ROOMY 10000u /* messages; smaller ones become full */

struct sim_router {
    struct sim_process process;
    struct wp_keypair keys;
    struct wp_store *store;
    struct wp_store *image;   /* what the next start finds; NULL: nothing */
    struct wp_store *earlier; /* what a stop long ago left, for a roll-back */
    struct wp_zap *zap;
    struct wp_roster *roster;
    uint32_t self;
    struct wp_reactor *reactors[SIM_REACTORS];
    char listen[SIM_REACTORS][64];
    bool built;   /* there is something to take apart */
    bool retired; /* the operator does not start it again */
    bool refused; /* It did not start, because the cluster was recovered without it. */
    struct wp_fabric_epoch epoch;
    bool sync_scheduled;
    bool disk_fails;                /* a failure of the disk was injected: a fatal end is expected */
    bool disk_flipped;              /* a stored bit was turned, and nobody has noticed yet */
    bool disk_damaged;              /* noticed: the next start sets the directory aside */
    uint64_t terms[SIM_SHARDS + 1]; /* highest written, by group */
    uint64_t disk_slow_us;          /* more for each sync */
    uint64_t disk_full_us;          /* no space until then */
    uint32_t forgotten;             /* how often the roster must have noticed that its disk was lost */
    uint32_t forgotten_number;      /* in the row with this number; a router that is added again gets a new one */
};

struct sim_gateway {
    struct sim_process process;
    struct wp_keypair keys;
    uv_loop_t loop;
    struct wp_gateway *gateway;
    bool built;
};

struct sim_cluster {
    uint32_t founder_count; /* the list of every configuration */
    uint32_t router_count, gateway_count;
    struct sim_router routers[SIM_ROUTERS_MAX];
    struct sim_gateway gateways[SIM_GATEWAYS_MAX];
    uint64_t mailbox_messages_max;
    bool has_last_resort; /* policy default_cover */
    bool reroutes_unopened; /* policy reroute_unopened */
    bool urgent_climbs;     /* policy urgent_climbs */
    bool plain_to_teams; /* policy integrations_to_teams */
    uint64_t jump_remembered_us; /* Until then, a router may remember a clock that had jumped. */
    uint32_t first_level; /* The first roster's feature level. Below the floor, it must rise before serving. */
    uint32_t level;      /* The feature level that no shard may exceed; the upgrade raises it. */
    uint32_t last_level; /* The feature level at which the run ends. */
    bool disaster;       /* This run loses a majority. */
    uint64_t epoch;      /* 0 until the recovery. */
    uint64_t delivery_timeout_ms;
    bool has_real_phones;     /* The operator sets the deadlines, and the screens are judged (phones/). */
    struct wp_push_port push; /* Of every gateway. */
    uint8_t hash_key[16], secret_key[32];
};
extern struct sim_cluster sim_cluster;

void sim_cluster_create(uint32_t routers, uint32_t gateways);
void sim_cluster_destroy(void);

/* One more machine with an empty disk, not started; NULL: there are as many as may be. */
struct sim_router *sim_router_add(void);
void sim_router_endpoint(const struct sim_router *router, uint32_t reactor, char out[64]);

/* Starts a dead process, now. A router that cannot start with what its disk has begins with an empty one. */
void sim_router_start(struct sim_router *router);
/* A clock that was far off is set right. */
void sim_clock_right(struct sim_router *router);
void sim_gateway_start(struct sim_gateway *gateway);
/* Ends a process at once. `silent`: without closing its connections, as when the power fails. */
void sim_process_kill(struct sim_process *process, bool silent);

/* Whether the router last started in an earlier epoch than the cluster's. False for NULL. */
bool sim_router_outdated(const struct sim_router *router);
struct sim_router *sim_router_of(const struct sim_process *process); /* NULL: it is none */
struct sim_gateway *sim_gateway_of(const struct sim_process *process);

/* devices.c: a session's bytes for the device; the session may be read again; the gateway's process ended. */
void sim_edge_output(void *context, struct wp_client *client);
void sim_edge_resume(void *context, struct wp_client *client);
void sim_edge_gone(struct sim_gateway *gateway);

#endif
