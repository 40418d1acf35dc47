/* The latest report of each router: its clock, its disk, and where its replicas stand. report.c fills the
 * table, and a stale report counts as none. Returned pointers are borrowed until the next report is stored.
 * For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_REPORT_TABLE_H
#define WP_ROUTER_REACTOR_REPORT_TABLE_H

#include "cluster/meta/overview.h"
#include "router/reactor/shard.h"

#define WP_REPORT_FRESH_MS 3500u
#define WP_LAG_UNKNOWN UINT64_MAX

/* One replica as its node last reported it. */
struct group_report {
    uint64_t replica; /* raft id; 0 = never reported */
    uint64_t term;
    uint64_t last_index;
    uint64_t applied_index;
    uint32_t shares_lacking; /* wp_vault_lacking there */
    uint64_t at_ms;          /* when it came */
    uint64_t behind;         /* entries behind us, when it came and we led; else WP_LAG_UNKNOWN */
    bool leading;
    struct wp_membership membership;       /* of a leader, committed; else count 0 */
    uint64_t lags[WP_REPLICA_MEMBERS_MAX]; /* of a leader: entries that each member is behind it */
    uint64_t forgot;     /* of a leader: raft id of a member that holds less than it acknowledged; 0 = none */
    uint32_t less_count; /* reports in a row that showed less than this replica acknowledged to us */
    struct wp_overview_dropped dropped[WP_OVERVIEW_DROPPED_MAX]; /* of a leader */
    struct wp_overview_silent silent;                            /* likewise */
    uint32_t overdue;                                            /* likewise */
    struct wp_overview_unstaffed unstaffed;                      /* likewise */
    struct wp_overview_roles roles[WP_ROLE_ALARMS];              /* likewise */
    uint32_t held;                                               /* likewise */
    uint32_t shares_lost;                                        /* likewise */
    uint32_t starved;                                            /* likewise */
    uint32_t rings_unserved;                                     /* likewise */
    int64_t time_ahead_s;                                        /* likewise */
    struct wp_refused_lanes refused;                             /* likewise */
    bool no_users;                                               /* likewise */
};

struct node_report {
    uint32_t node;
    uint64_t at_ms; /* 0 = none yet */
    uint64_t wall_ms;
    uint64_t elapsed_ms, doubt_ms, correction; /* as in NodeState */
    bool full;
    bool disk_full;   /* which is why, or */
    bool memory_full; /* this, or both */
    bool space_short;
    bool yields;            /* nothing is to be given to it */
    bool contacts_outdated; /* wp_roster_contacts_outdated there */
    uint32_t storage_lag;   /* wp_store_lag there */
    uint32_t gateway_level; /* wp_gateway_oldest there */
    char gateway[WP_NAME_SIZE_MAX + 1];
    bool has_offset;
    int64_t offset_ms; /* its wall clock less ours */
    uint32_t reach_count;
    uint32_t reaches[WP_ROSTER_NODES_MAX]; /* numbers of the nodes that it is connected to */
    struct group_report *groups;           /* [group], 0..shard_count */
};

/* Returns the node's row for writing, adding it if necessary; NULL if there is no room or no memory. */
struct node_report *wp_report_slot(struct wp_reactor *reactor, uint32_t node);
/* Invalidates the report of a node that disconnected, because it may not hold when the node returns. */
void wp_report_drop(struct wp_reactor *reactor, uint32_t node);
void wp_reports_free(struct wp_reactor *reactor);

/* Returns NULL if the node has not reported in the last WP_REPORT_FRESH_MS. */
const struct node_report *wp_report_of(const struct wp_reactor *reactor, uint32_t node);
/* Whether the node last reported that it hands all leaderships over. This does not go stale, because the
 * connections of a stopping node close one after the other. */
bool wp_report_yields(const struct wp_reactor *reactor, uint32_t node);
/* Returns the node's replica of the group, or NULL if it was not reported in the last `fresh_ms`. */
const struct group_report *wp_report_of_group(
    const struct wp_reactor *reactor, uint32_t node, uint32_t group, uint64_t fresh_ms);
/* How many entries a member of a shard led here is behind; WP_LAG_UNKNOWN without a report. */
uint64_t wp_report_lag(const struct shard *shard, uint64_t replica);
/* Returns the Raft id of a member of a shard led here that holds less than it acknowledged, or 0. Its disk
 * was rolled back, or lost synced data. Two reports in a row must show this, because an acknowledgement may
 * overtake a report on another connection. */
uint64_t wp_report_forgot(const struct shard *shard);

#endif
