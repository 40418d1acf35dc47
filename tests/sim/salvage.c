/* See salvage.h. */
#include "tests/sim/salvage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "router/state/machine_inner.h"
#include "tests/sim/history.h"
#include "tests/sim/people.h"

#define MESSAGES_MAX 16384U /* Before the recovery. */
#define TEAM_ITEM_TAG 0x0a  /* The first byte of an OutboxItem that holds a team's message. */

struct position {
    uint32_t shard; /* 0: it never happened. */
    uint64_t index;
};

/* Where the old epoch committed a message. */
struct route {
    struct position team, copies[SIM_USERS_MAX];
    uint64_t sequences[SIM_SHARDS + 1]; /* In the outbox of the team's shard, by destination. */
    struct position outcome;            /* Where it first became overdue or was settled. */
    bool escalated;                     /* The new epoch has such an outcome of it or of its raise. */
    bool untimed;                       /* A shard took it before it had a deadline to give. */
    bool warned;
    bool renumbered[SIM_SHARDS + 1]; /* The recovery found the item pending, and gave it a new number. */
    uint64_t repeats[SIM_USERS_MAX]; /* The entry of the new epoch that queued the copy again. */
    const struct sim_message *raise;
};

static struct {
    uint64_t applied[SIM_ROUTERS_MAX][SIM_SHARDS + 1];
    uint64_t kept[SIM_SHARDS + 1];
    uint64_t retained[SIM_SHARDS + 1]; /* The first entry of the log that the recovery used. */
    uint64_t gaps[SIM_SHARDS + 1], reported[SIM_SHARDS + 1];
    struct route routes[MESSAGES_MAX];
    uint32_t earlier_count; /* Messages that were first sent before the recovery. */
    struct route *sending;  /* The team message that is being applied. */
} salvage;

void sim_salvage_applied(uint32_t shard, uint64_t index)
{
    if (sim_current()) {
        salvage.applied[sim_current()->index][shard] = index;
    }
}

static bool is_kept(struct position position)
{
    return position.shard && position.index <= salvage.kept[position.shard];
}

/* A team's copy may be queued once more if its item was still pending and its transfer had left the log. */
static bool repeat_allow(struct route *route, size_t user, uint64_t index)
{
    struct position copy = route->copies[user];
    if (!route->renumbered[copy.shard] || copy.index >= salvage.retained[copy.shard]) {
        return false;
    }
    if (route->repeats[user] == 0) {
        route->repeats[user] = index;
    }
    return route->repeats[user] == index;
}

void sim_salvage_accepted(const struct wp_machine *machine, const uint8_t *id, struct wp_slice person)
{
    const struct sim_message *message = sim_history_find(id);
    if (!sim_cluster.disaster || !message || message->place >= MESSAGES_MAX) {
        return;
    }
    struct route *route = &salvage.routes[message->place];
    struct position *position = &route->team;
    route->untimed = route->untimed || (machine->limits.stat_deadline_s == 0);
    if (person.size > 0) {
        const char *name = sim_text("%.*s", (int)person.size, (const char *)person.data);
        position = &route->copies[strtoul(name + strlen("user-"), NULL, 10)];
    } else {
        salvage.sending = route;
    }
    if (sim_cluster.epoch == 0) {
        *position = (struct position){machine->shard, machine->entry_index};
    } else if (is_kept(*position) && (!route->team.shard || is_kept(route->team))) {
        if (person.size > 0 &&
            repeat_allow(route, (size_t)(position - route->copies), machine->entry_index)) {
            sim_trace("shard %u repeats unconfirmed message %u", machine->shard, message->place);
            return;
        }
        sim_breach(
            "I15", "message %u survived, and shard %u queues it again", message->place, machine->shard);
    }
}

static bool is_outcome(Wp__ReceiptState state)
{
    return state == WP__RECEIPT_STATE__OVERDUE || state == WP__RECEIPT_STATE__OVERDUE_TEAM ||
           state == WP__RECEIPT_STATE__ACKNOWLEDGED || state == WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY;
}

void sim_salvage_notice(const struct wp_machine *machine, const uint8_t *id, Wp__ReceiptState state)
{
    const struct sim_message *message = sim_cluster.disaster && id ? sim_history_find(id) : NULL;
    if (!message || !is_outcome(state)) {
        return;
    }
    uint32_t place = message->raises ? message->raises - 1 : message->place;
    if (place >= MESSAGES_MAX) {
        return;
    }
    struct route *route = &salvage.routes[place];
    /* Outside any process, the recovery applies the rest of a survivor's log. */
    if (!sim_current() || (sim_effective() && machine->epoch.number > 0)) {
        route->escalated = true;
    } else if (sim_effective() && sim_cluster.epoch == 0 && !route->outcome.shard) {
        route->outcome = (struct position){machine->shard, machine->entry_index};
    }
}

static bool is_open_stat(const struct sim_message *message)
{
    return message->is_page && message->state == SIM_ACCEPTED && message->ttl_s == 0;
}

static bool is_warned(const struct route *route)
{
    return route->warned || (route->raise && route->raise->state == SIM_REFUSED);
}

const struct sim_message *sim_salvage_to_raise(uint32_t device, bool retries)
{
    for (uint32_t place = 0; place < salvage.earlier_count; place++) {
        const struct sim_message *message = sim_history_at(place);
        const struct route *route = &salvage.routes[place];
        if (message->sender == device && is_open_stat(message) && !route->warned &&
            (!route->raise || (retries && route->raise->state == SIM_UNKNOWN))) {
            return message;
        }
    }
    return NULL;
}

void sim_salvage_raised(const struct sim_message *stat, const struct sim_message *raise)
{
    salvage.routes[stat->place].raise = raise;
    salvage.routes[stat->place].warned = !raise;
}

const char *sim_salvage_unfinished(void)
{
    for (uint32_t place = 0; place < salvage.earlier_count; place++) {
        const struct route *route = &salvage.routes[place];
        if (is_open_stat(sim_history_at(place)) && !route->escalated && !is_kept(route->outcome) &&
            !route->untimed && !is_warned(route)) {
            return sim_text(
                "STAT %u does not escalate after the recovery, and its sender is not warned", place);
        }
    }
    return NULL;
}

static void renumbering_note(const struct wp_machine *machine, uint32_t destination, struct wp_slice packed)
{
    for (uint32_t place = 0; place < MESSAGES_MAX && sim_history_at(place); place++) {
        struct route *route = &salvage.routes[place];
        uint32_t receipts;
        struct wp_slice pending =
            wp_machine_outbox_item(machine, destination, route->sequences[destination], &receipts);
        if (route->team.shard == machine->shard && wp_slice_equal(pending, packed)) {
            route->renumbered[destination] = true;
        }
    }
}

typedef int add_fn(struct wp_machine *, uint32_t, struct wp_slice, uint32_t);
add_fn __real_wp_machine_outbox_add, __wrap_wp_machine_outbox_add;
int __wrap_wp_machine_outbox_add(
    struct wp_machine *machine, uint32_t destination, struct wp_slice packed, uint32_t receipts)
{
    if (salvage.sending && sim_current() && sim_cluster.epoch == 0 && packed.data[0] == TEAM_ITEM_TAG) {
        salvage.sending->sequences[destination] = wp_outbox_peer(&machine->outbox, destination)->last + 1;
    } else if (sim_cluster.disaster && !sim_current() && packed.data[0] == TEAM_ITEM_TAG) {
        renumbering_note(machine, destination, packed);
    }
    return __real_wp_machine_outbox_add(machine, destination, packed, receipts);
}

void sim_salvage_survivor(const struct sim_router *router)
{
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        salvage.kept[shard] = MAX(salvage.kept[shard], salvage.applied[router->process.index][shard]);
    }
}

/* The source has deleted its items up to this one. */
static uint64_t watermark_of(const struct wp_rebuild *rebuild, uint32_t source, uint32_t destination)
{
    return wp_outbox_peer(&rebuild->groups[source].machine->outbox, destination)->watermark;
}

static bool is_owed(const struct wp_rebuild *rebuild, const struct route *route, uint32_t user)
{
    if (is_kept(route->copies[user])) {
        return true;
    }
    if (!is_kept(route->team)) { /* If nobody committed it, only the new epoch can accept it. */
        return !route->team.shard && !route->copies[user].shard;
    }
    uint32_t destination = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, sim_text("user-%u", user));
    uint64_t sequence = route->sequences[destination];
    return sequence <= wp_machine_taken(rebuild->groups[destination].machine, route->team.shard) ||
           sequence > watermark_of(rebuild, route->team.shard, destination);
}

static uint64_t log_first(struct wp_store *store, uint32_t shard)
{
    struct wp_log_hard_state hard;
    uint64_t applied, term, first, last;
    wp_state_applied(store, shard, &applied, &term);
    int error = wp_log_load(store, shard, applied, &hard, NULL, NULL, &first, &last);
    WP_ASSERT(!error);
    return first ? first : applied + 1;
}

void sim_salvage_loaded(const struct wp_rebuild *rebuild, struct wp_store *const *survivors)
{
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        salvage.retained[shard] = log_first(survivors[rebuild->groups[shard].survivor], shard);
        for (uint32_t source = 1; source <= SIM_SHARDS; source++) {
            uint64_t taken = wp_machine_taken(rebuild->groups[shard].machine, source);
            salvage.gaps[shard] += MAX(watermark_of(rebuild, source, shard), taken) - taken;
        }
        uint64_t committed = 0;
        for (uint32_t i = 0; i < SIM_ROUTERS_MAX; i++) {
            committed = MAX(committed, salvage.applied[i][shard]);
        }
        sim_trace("shard %u survives %" PRIu64 " entries behind, with a gap of %" PRIu64, shard,
            committed - salvage.kept[shard], salvage.gaps[shard]);
    }
    uint32_t waiting = 0;
    for (uint32_t place = 0; place < MESSAGES_MAX && sim_history_at(place); place++) {
        struct sim_message *message = sim_history_at(place);
        message->before_recovery = true;
        salvage.earlier_count = place + 1;
        for (uint32_t user = 0; user < SIM_USERS_MAX; user++) {
            if (!is_owed(rebuild, &salvage.routes[place], user)) {
                message->recipients &= ~sim_people_devices(1U << user);
            }
        }
        waiting += message->state == SIM_ACCEPTED && sim_history_missing(message);
    }
    sim_trace("the recovery owes %u accepted messages", waiting);
}

void sim_salvage_finished(const struct wp_rebuild *rebuild)
{
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        salvage.reported[shard] = rebuild->groups[shard].skipped;
    }
}

void sim_salvage_check(void)
{
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        if (salvage.reported[shard] != salvage.gaps[shard]) {
            sim_breach("I15", "shard %u lost %" PRIu64 " outbox items, and the recovery reports %" PRIu64,
                shard, salvage.gaps[shard], salvage.reported[shard]);
        }
    }
}
