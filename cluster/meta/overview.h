/* The whole cluster as one router sees it, and what to think of it: the answer to GET /v1/cluster.
 *
 * Plain data. The reactors fill it (wp_reactor_overview), each the groups that are its own by number; reactor
 * 0 also the nodes. The judgement is pure: same overview, same sentences. */
#ifndef WP_ROUTER_OVERVIEW_H
#define WP_ROUTER_OVERVIEW_H

#include "cluster/meta/bridges.h"
#include "cluster/meta/roster.h"
#include "cluster/meta/sync_status.h"
#include "proto/alarm.h"
#include "proto/role.h"

/* A replica that is at most so many entries behind its leader is in step. Those entries are on their way. */
#define WP_OVERVIEW_STEP_LAG_MAX 1000u

struct wp_overview_node {
    uint32_t number;
    enum wp_node_state state;
    char name[WP_NAME_SIZE_MAX + 1];
    char endpoint[WP_ENDPOINT_SIZE_MAX];
    bool self;
    bool replacing; /* It is draining because it has failed. */
    bool reachable; /* we are connected to it and it reported in the last seconds */
    bool disk_full;
    bool memory_full;
    bool clock_off;
    bool forgotten;         /* what it has on disk is not what it once confirmed; it is being rebuilt */
    bool empty;             /* It runs without the data that its replicas need, and no rebuild has begun. */
    bool has_offset;        /* else the next is unknown */
    int64_t offset_ms;      /* of its clock from the median of all; positive: ahead */
    uint32_t level_max;     /* highest feature level of its build; 0 = unknown */
    uint32_t gateway_level; /* the same for the oldest gateway connected to it; 0 = none is connected */
    char gateway[WP_NAME_SIZE_MAX + 1]; /* that gateway's name */
    char version[WP_VERSION_TEXT_SIZE]; /* of its program; "" = unknown */
    bool contacts_outdated;             /* Its configuration lists none of the other routers. */
    uint32_t replicas;                  /* from here on: wp_overview_count */
    uint32_t leads;
};

/* A gateway of the roster, as the router that is asked sees it. */
struct wp_overview_gateway {
    bool connected;
    bool down;          /* It is admitted, and has not been connected for a while. */
    uint32_t level_max; /* This and the next are known while it is connected. */
    char version[WP_VERSION_TEXT_SIZE];
};

struct wp_overview_member {
    uint64_t replica; /* raft id */
    bool voter;
    bool wanted;
    bool reachable;
    bool has_lag; /* else the next is unknown */
    uint64_t lag; /* entries behind the leader's log */
};

#define WP_OVERVIEW_DROPPED_MAX 4u /* integrations named for each shard */
#define WP_ALARMS_DROPPED_MAX 16u  /* and for the cluster */

/* An integration whose refused publishes were acknowledged and dropped. */
struct wp_overview_dropped {
    uint64_t count; /* 0: an unused row */
    int error;      /* this and `recipient` are of the last one */
    char user[WP_NAME_SIZE_MAX + 1];
    char recipient[WP_NAME_SIZE_MAX + 1];
};

/* Watched integrations that have been silent for too long. */
struct wp_overview_silent {
    uint32_t count;
    char users[2 * WP_NAME_SIZE_MAX]; /* the first by name, with commas */
};

/* Teams that have lost their last person. */
struct wp_overview_unstaffed {
    uint32_t count;
    char first[WP_NAME_SIZE_MAX + 1];
};

/* Roles that raise one enum wp_role_alarm. */
struct wp_overview_roles {
    uint32_t count;
    char first[WP_NAME_SIZE_MAX + 1];
};

/* Why a shard with a leader refuses messages. Routers exchange these numbers. */
enum wp_refused_cause {
    WP_REFUSED_SPACE,
    WP_REFUSED_WINDOW,
    WP_REFUSED_OUTBOX,
    WP_REFUSED_STALL,
    WP_REFUSED_TIME,
    WP_REFUSED_CAUSES
};

/* For each cause, 0: nothing is refused; 1: routine is; 2: urgent too; 3: STAT too. */
struct wp_refused_lanes {
    uint32_t by[WP_REFUSED_CAUSES];
};

struct wp_overview_group {
    bool known;      /* somebody told of it */
    uint64_t leader; /* raft id; 0 = none that is known here */
    uint64_t term;
    uint32_t wanted_count;
    uint64_t wanted[WP_REPLICA_MEMBERS_MAX];
    /* As its leader last told; without one those that are wanted, with nothing known about them. */
    uint32_t member_count;
    struct wp_overview_member members[WP_REPLICA_MEMBERS_MAX];
    struct wp_overview_dropped dropped[WP_OVERVIEW_DROPPED_MAX];
    struct wp_overview_silent silent;
    struct wp_overview_unstaffed unstaffed;
    struct wp_overview_roles roles[WP_ROLE_ALARMS];
    struct wp_refused_lanes refused;
    uint32_t overdue; /* STAT messages */
    uint32_t held;    /* devices */
    uint32_t shares_lost;
    uint32_t starved; /* devices */
    uint32_t rings_unserved; /* targets */
    int64_t time_ahead_s; /* of the routers' clocks; 0: within the tolerance */
    bool no_users;    /* Its leader says so. */
    bool holds_users; /* This router's own replica has some. */
};

struct wp_overview {
    uint64_t roster_version;
    uint64_t epoch;
    bool forming; /* Neither this router nor any that it hears has the data of a cluster. */
    bool had_users; /* This router started with the marker of node/user_marker.h. */
    struct wp_sync_status sync, schedules;
    uint64_t now_s; /* Unix time */
    uint32_t feature_level;
    uint32_t replication;
    uint32_t shard_count;
    uint32_t node_count;
    struct wp_overview_node nodes[WP_ROSTER_NODES_MAX];
    struct wp_bridges bridges;
    struct wp_health_reports health;
    uint32_t gateway_count; /* of the roster */
    struct wp_roster_gateway gateways[WP_ROSTER_GATEWAYS_MAX];
    struct wp_overview_gateway gateway_links[WP_ROSTER_GATEWAYS_MAX]; /* in the same order */
    struct wp_overview_group groups[];                                /* [group], 0..shard_count */
};

/* An empty one. NULL: out of memory. free() it. */
struct wp_overview *wp_overview_create(uint32_t shard_count);
const struct wp_overview_node *wp_overview_node(const struct wp_overview *overview, uint32_t number);
/* Name of the node of a raft id; "?" when there is no such node. */
const char *wp_overview_name(const struct wp_overview *overview, uint64_t replica);
/* The stable word for what a node is doing: up, down, emptied, forming, rebuilding or removed. */
const char *wp_overview_condition(const struct wp_overview *overview, const struct wp_overview_node *node);
/* Fills `replicas` and `leads` of the nodes. */
void wp_overview_count(struct wp_overview *overview);

/* Whether the leader of every shard says that it has no users. */
bool wp_overview_no_users(const struct wp_overview *overview);
/* Whether any replica on this router has users. */
bool wp_overview_holds_users(const struct wp_overview *overview);

/* Wanted voters that vote, are reachable and are in step. */
uint32_t wp_overview_in_step(const struct wp_overview_group *group);
/* Its members are not those that are wanted. */
bool wp_overview_moving(const struct wp_overview_group *group);
/* It has a leader and every wanted replica is a voter in step. */
bool wp_overview_safe(const struct wp_overview_group *group);
/* Lag of the slowest member that is wanted; false when that of one is unknown. */
bool wp_overview_lag(const struct wp_overview_group *group, uint64_t *ret_lag);

/* --- what to think of it --- */

struct wp_alarm {
    enum wp_alarm_kind kind;
    char subject[256]; /* node, user, or shards "1-3, 7" */
    char text[512];    /* a sentence */
    bool is_outage;    /* No spare machine is left, so the alarm gets no delay. */
    enum wp_severity severity; /* This and the next are set by wp_severity_assign. */
    uint32_t rises_in_s;       /* Until the severity rises; 0 if it is final. */
};

struct wp_judgement {
    bool safe;         /* every group is, on at least `replication` routers */
    char summary[512]; /* one sentence */
    uint32_t alarm_count;
    struct wp_alarm alarms[5 * WP_ROSTER_NODES_MAX + WP_ROSTER_GATEWAYS_MAX + 30 + WP_ROLE_ALARMS +
                           WP_ALARMS_DROPPED_MAX + WP_BRIDGES_MAX + 3 * WP_REFUSED_CAUSES + WP_HEALTH_CHECKS];
    uint32_t warning_count;
    struct wp_alarm warnings[WP_ROSTER_NODES_MAX + WP_HEALTH_CHECKS];
};

void wp_overview_judge(const struct wp_overview *overview, struct wp_judgement *ret_judgement);

#endif
