/* Why each step: two votes in one term, or a commit index that falls, do harm only when more comes together,
 * perhaps in one run of a thousand. The step itself is seen in nearly every run.
 *
 *   1. (group, index, term) names one entry, whoever writes it (log matching).
 *   2. Nobody speaks of a term, or gives a vote, that his disk does not know; nobody votes twice in a term.
 *   3. The commit index of a running replica never falls, and a leader moves it only to an entry of its own
 *      term (figure 8 of the Raft paper).
 *   4. The membership in force is that of a membership entry.
 *   5. What counts as stored is on the disk. */
#include "tests/sim/steps.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "cluster/raft/replica_step.h"
#include "router/reactor/reactor_state.h"
#include "tests/sim/cluster.h"
#include "tests/sim/disaster.h"
#include "tests/sim/faults.h"
#include "tests/support/sim_store/sim.h"

#define ENTRIES_MAX (1u << 18) /* a power of two */
#define TERMS_MAX 1024u

/* --- the log --- */

static struct {
    uint64_t name, content;
} entries[ENTRIES_MAX];

static void entry_look(struct sim_router *router, uint32_t group, const struct wp_log_entry *entry)
{
    const uint64_t place[] = {group, entry->index, entry->term};
    uint64_t name = XXH3_64bits(place, sizeof place) | 1;
    uint64_t content = XXH3_64bits_withSeed(entry->data->data, entry->data->size, entry->kind);
    uint32_t at = (uint32_t)(name >> 8) & (ENTRIES_MAX - 1);
    for (uint32_t probes = 0; entries[at].name && entries[at].name != name; probes++) {
        WP_ASSERT(probes < ENTRIES_MAX / 2);
        at = (at + 1) & (ENTRIES_MAX - 1);
    }
    if (entries[at].name && entries[at].content != content) {
        sim_breach("I7", "%s writes another entry %llu of term %llu in group %u than was written before",
            router->process.name, (unsigned long long)entry->index, (unsigned long long)entry->term, group);
    }
    entries[at].name = name;
    entries[at].content = content;
}

void sim_steps_write(struct sim_router *router, const struct wp_log_write *write)
{
    for (uint32_t i = 0; i < write->entry_count; i++) {
        entry_look(router, write->shard, &write->entries[i]);
    }
}

/* --- what is said to others --- */

static struct {
    uint64_t voter, candidate;
} votes[SIM_SHARDS + 1][TERMS_MAX][SIM_ROUTERS_MAX];

static void vote_look(const struct sim_router *router, uint32_t group, uint64_t term, uint64_t voter,
    uint64_t candidate, const struct wp_log_hard_state *disk)
{
    if (disk->term == term && disk->voted_for != candidate) {
        sim_breach("I7", "%s gives its vote of term %llu in group %u before its disk knows of it",
            router->process.name, (unsigned long long)term, group);
    }
    uint64_t *known_voter = &votes[group][term % TERMS_MAX][router->process.index].voter;
    uint64_t *known = &votes[group][term % TERMS_MAX][router->process.index].candidate;
    if (*known_voter == voter && *known != candidate) {
        sim_breach("I7", "%s votes twice in term %llu of group %u", router->process.name,
            (unsigned long long)term, group);
    }
    *known_voter = voter;
    *known = candidate;
}

struct repeated {
    struct shard *shard;
    uint64_t from, to;
    struct wp_bytes *message;
};

void __real_wp_shard_send(void *context, uint64_t to, struct wp_bytes *message);

static void repeat_fire(void *context, uint64_t argument)
{
    struct repeated *repeated = context;
    (void)argument;
    if (repeated->shard->group && repeated->shard->replica == repeated->from) {
        __real_wp_shard_send(repeated->shard, repeated->to, repeated->message);
    }
    wp_bytes_release(&repeated->message);
    free(repeated);
}

static void repeat(struct shard *shard, uint64_t to, struct wp_bytes *message)
{
    uint64_t later_us;
    if (sim_faults_repeat(&later_us)) {
        struct repeated *repeated = malloc(sizeof *repeated);
        WP_ASSERT(repeated);
        *repeated = (struct repeated){shard, shard->replica, to, wp_bytes_retain(message)};
        sim_after(later_us, sim_current(), repeat_fire, repeated, 0);
    }
}

void __wrap_wp_shard_send(void *context, uint64_t to, struct wp_bytes *message);
void __wrap_wp_shard_send(void *context, uint64_t to, struct wp_bytes *message)
{
    struct shard *shard = context;
    struct sim_router *router = sim_router_of(sim_current());
    struct wp_log_hard_state disk;
    struct wp_rpc rpc;
    int error = wp_rpc_decode(wp_slice(message->data, message->size), &rpc);
    WP_ASSERT(error == WP_OK);
    bool vote = rpc.type == WP_RPC_VOTE || (rpc.type == WP_RPC_VOTE_RESULT && (rpc.flags & WP_RPC_GRANTED));
    bool wish = (rpc.type == WP_RPC_VOTE || rpc.type == WP_RPC_VOTE_RESULT) && (rpc.flags & WP_RPC_PRE_VOTE);
    if (router && sim_effective() && !wish && wp_sim_hard(router->store, shard->number, &disk) == WP_OK) {
        if (disk.term < rpc.term) {
            sim_breach("I7", "%s speaks of term %llu of group %u before its disk knows of it",
                router->process.name, (unsigned long long)rpc.term, shard->number);
        }
        if (vote) {
            uint64_t candidate = rpc.type == WP_RPC_VOTE ? shard->replica : to;
            vote_look(router, shard->number, rpc.term, shard->replica, candidate, &disk);
        }
    }
    if (sim_disaster_drops(shard->number, shard->replica, to)) {
        return;
    }
    __real_wp_shard_send(context, to, message);
    repeat(shard, to, message);
}

/* --- commit and membership --- */

static uint64_t commits[SIM_ROUTERS_MAX][SIM_SHARDS + 1]; /* of the running replicas */
static uint64_t stored[SIM_ROUTERS_MAX][SIM_SHARDS + 1];  /* UINT64_MAX: it starts, and takes what it finds */

/* As libraft 0.15 does it: an entry of an older term counts as committed when a majority holds it. */
static void commit_by_counting(struct wp_replica *replica)
{
    raft_index held[WP_REPLICA_MEMBERS_MAX];
    uint32_t voters = 0;
    for (uint32_t i = 0; i < replica->membership.count; i++) {
        const struct wp_member *member = &replica->membership.members[i];
        raft_index match = replica->stored;
        if (member->role != WP_MEMBER_VOTER) {
            continue;
        }
        if (member->id != replica->config.id && raft_match_index(&replica->raft, member->id, &match) != 0) {
            match = 0;
        }
        uint32_t at = voters++;
        for (; at > 0 && held[at - 1] < match; at--) {
            held[at] = held[at - 1];
        }
        held[at] = match;
    }
    if (voters > 0 && held[voters / 2] > replica->raft.commit_index) {
        replica->raft.commit_index = held[voters / 2];
        int error = wp_replica_observe(replica);
        WP_ASSERT(error == WP_OK);
    }
}

static bool brings_membership(const struct wp_replica *replica, uint64_t index)
{
    const struct wp_log_entry *entry = wp_replica_entry(replica, index);
    return !entry || entry->kind == WP_ENTRY_CHANGE;
}

static void stored_look(const struct sim_router *router, const struct wp_replica *replica)
{
    uint64_t *known = &stored[router->process.index][replica->config.group];
    uint64_t term;
    if (replica->stored > *known &&
        wp_log_term(router->store, replica->config.group, replica->stored, &term) == WP_E_NOT_FOUND) {
        sim_breach("I7", "%s counts entry %llu of group %u as stored before its disk has it",
            router->process.name, (unsigned long long)replica->stored, replica->config.group);
    }
    *known = replica->stored;
}

static void step_look(const struct sim_router *router, const struct wp_replica *replica, bool led)
{
    uint32_t group = replica->config.group;
    uint64_t *commit = &commits[router->process.index][group];
    const struct wp_log_entry *entry = wp_replica_entry(replica, replica->commit_seen);
    if (replica->commit_seen < *commit) {
        sim_breach("I7", "the commit index of group %u falls from %llu to %llu on %s", group,
            (unsigned long long)*commit, (unsigned long long)replica->commit_seen, router->process.name);
    }
    if (led && replica->raft.state == RAFT_LEADER && replica->commit_seen > *commit && entry &&
        entry->term != raft_current_term(&replica->raft)) {
        sim_breach("I7", "%s leads group %u in term %llu and commits up to entry %llu of term %llu",
            router->process.name, group, (unsigned long long)raft_current_term(&replica->raft),
            (unsigned long long)entry->index, (unsigned long long)entry->term);
    }
    if (!brings_membership(replica, replica->committed_index) ||
        (replica->uncommitted_index && !brings_membership(replica, replica->uncommitted_index))) {
        sim_breach("I7", "%s takes the members of group %u from an entry that names none",
            router->process.name, group);
    }
    *commit = replica->commit_seen;
}

int __real_wp_replica_finish(struct wp_replica *replica, enum wp_replica_role role_before,
    uint64_t commit_before, struct wp_replica_update *ret_update);
int __wrap_wp_replica_finish(struct wp_replica *replica, enum wp_replica_role role_before,
    uint64_t commit_before, struct wp_replica_update *ret_update);
int __wrap_wp_replica_finish(struct wp_replica *replica, enum wp_replica_role role_before,
    uint64_t commit_before, struct wp_replica_update *ret_update)
{
    bool led = role_before == WP_REPLICA_LEADER;
    /* This seeded bug stands here, because the engine is not ours. */
    if (WP_BUG_IS(OLD_TERM_COMMITTED) && led && replica->raft.state == RAFT_LEADER) {
        commit_by_counting(replica);
    }
    int error = __real_wp_replica_finish(replica, role_before, commit_before, ret_update);
    const struct sim_router *router = sim_router_of(sim_current());
    if (router && !error) {
        step_look(router, replica, led);
        stored_look(router, replica);
    }
    return error;
}

int __real_wp_replica_start(struct wp_replica *replica, uint64_t now_ms, const struct wp_replica_start *start,
    struct wp_replica_update *ret_update);
int __wrap_wp_replica_start(struct wp_replica *replica, uint64_t now_ms, const struct wp_replica_start *start,
    struct wp_replica_update *ret_update);
int __wrap_wp_replica_start(struct wp_replica *replica, uint64_t now_ms, const struct wp_replica_start *start,
    struct wp_replica_update *ret_update)
{
    const struct sim_router *router = sim_router_of(sim_current());
    if (router) {
        commits[router->process.index][replica->config.group] = 0; /* a new life knows what it finds */
        stored[router->process.index][replica->config.group] = UINT64_MAX;
    }
    return __real_wp_replica_start(replica, now_ms, start, ret_update);
}
