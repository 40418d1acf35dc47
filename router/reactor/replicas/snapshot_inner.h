/* The state of snapshots, shared by snapshot_source.c and snapshot_pull.c. */
#ifndef WP_ROUTER_SNAPSHOT_INNER_H
#define WP_ROUTER_SNAPSHOT_INNER_H

#include "router/reactor/replicas/snapshot.h"
#include "router/reactor/router.h"

#define SNAPSHOT_SESSIONS_MAX 8u /* of one reactor as a source */
#define SNAPSHOT_OFFERS_KEPT 64u
#define SNAPSHOT_CHUNK_BYTES (256u * 1024)
#define SNAPSHOT_CHUNK_ROWS 4096u

/* Of one reactor. */
struct snapshots {
    struct snapshot_session *sessions[SNAPSHOT_SESSIONS_MAX];
    struct snapshot_pull *pull; /* NULL = none */
    uint64_t pull_from_ms;      /* after a pull that failed none begins before */
    struct {
        uint64_t peer; /* raft id */
        uint32_t group;
        uint64_t at_ms;
    } offers[SNAPSHOT_OFFERS_KEPT]; /* the last ones made */
    uint32_t offer_next;
};

static inline struct snapshots *snapshots_of(const struct wp_reactor *reactor)
{
    return reactor->services[WP_SERVICE_snapshots];
}

/* When a snapshot was last installed in the slot; 0 if never. */
static inline uint64_t *installed_ms(const struct shard *shard)
{
    return shard->services[WP_SERVICE_snapshots];
}

enum pull_phase { PULLING, DRAINING, DRAINED, REPLACING };

struct snapshot_pull {
    enum link_kind kind; /* first: a link_user */
    enum pull_phase phase;
    struct wp_reactor *reactor;
    struct wp_link *link;
    uint32_t group;
    uint64_t replica; /* ours; raft id */
    uint64_t from;    /* of the source */
    uint64_t offer_term;
    uint64_t offer_index;
    uint64_t session;
    uint64_t chunk; /* number of the one that is asked for */
    bool up;
    bool cancelled;
    uint64_t began_ms, asked_ms, progress_ms;
    uint64_t row_count, byte_count;

    bool busy;
    uv_work_t work;
    struct wp_bytes *payload; /* of the chunk at work */
    struct wp_state_install *install;
    bool membership_seen;
    uint64_t index, term, leader_term;
    bool last;
    int error;

    bool log_done; /* atomic: the log has completed the old group's writes */
    struct wp_group *group_closed;
    struct wp_machine *machine; /* loaded by the worker after the installation */
};

/* snapshot_source.c, snapshot_pull.c */
void wp_snapshot_sessions_tick(struct wp_reactor *reactor);
void wp_snapshot_sessions_free(struct wp_reactor *reactor);

#endif
