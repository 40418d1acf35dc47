/* Commands that a shard's leader proposes on its own once they are due. Each is one row; at most one command
 * of a row is in flight. What is due follows from replicated state, so a new leader continues where the last
 * one stopped, and apply decides again, so a repeated command does nothing. */
#include "base/error.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/space.h"
#include "router/reactor/shard.h"
#include "router/state/membership/groups.h"
#include "router/state/paging/paging.h"
#include "router/state/records/epoch.h"

#define EXPIRE_LIMIT 1000u
#define HEARTBEAT_MS 1000u
#define HEARTBEAT_AHEAD_MS 3600000u /* The longest deadline. */

struct deadline {
    /* Returns WP_E_NOT_FOUND if nothing is due, else the result of wp_shard_command. */
    int (*propose)(struct shard *shard, const struct waiter *waiter);
    bool at_election;     /* It must precede the first message that a new leader accepts. */
    uint32_t settle_ms;   /* A new leader waits this long first. */
    uint32_t interval_ms; /* The minimum time between two checks. */
};

[[nodiscard]] static int level_propose(struct shard *shard, const struct waiter *waiter)
{
    bool due = wp_machine_level(shard->machine) < wp_roster_level(shard->reactor->roster);
    return due ? wp_shard_level_propose(shard, waiter) : WP_E_NOT_FOUND;
}

[[nodiscard]] static int limits_propose(struct shard *shard, const struct waiter *waiter)
{
    const struct wp_machine_limits *limits = &shard->reactor->limits;
    Wp__CommandLimits command = WP__COMMAND_LIMITS__INIT;
    command.version = shard->reactor->roster->version;
    if (!wp_machine_limits_due(shard->machine, command.version, limits)) {
        return WP_E_NOT_FOUND;
    }
#define SEND(field) command.field = limits->field;
#define SEND_TEXT(field) command.field = wp_lend_text(limits->field);
    WP_POLICY_SHARD_FIELDS(SEND, SEND_TEXT)
    return wp_shard_command(shard, WP_COMMAND_LIMITS, &command.base, waiter);
}

[[nodiscard]] static int idle_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandIdleCheck command = WP__COMMAND_IDLE_CHECK__INIT;
    bool due = wp_machine_idle_due(shard->machine, shard->reactor->leader_ms);
    return due ? wp_shard_command(shard, WP_COMMAND_IDLE_CHECK, &command.base, waiter) : WP_E_NOT_FOUND;
}

[[nodiscard]] static int expire_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandExpire command = WP__COMMAND_EXPIRE__INIT;
    command.limit = EXPIRE_LIMIT;
    bool due = wp_machine_expiry_due_ms(shard->machine) <= shard->reactor->leader_ms;
    return due ? wp_shard_command(shard, WP_COMMAND_EXPIRE, &command.base, waiter) : WP_E_NOT_FOUND;
}

/* While a deadline runs, the log records the time every second. A router that restarts with a wrong clock
 * continues from there. */
static bool heartbeat_due(const struct shard *shard)
{
    const struct wp_traces *traces = wp_machine_traces(shard->machine);
    uint64_t now_ms = shard->reactor->leader_ms;
    return !TAILQ_EMPTY(&traces->active) && traces->due_ms <= now_ms + HEARTBEAT_AHEAD_MS &&
           now_ms >= wp_machine_time_ms(shard->machine) + HEARTBEAT_MS;
}

[[nodiscard]] static int stat_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandStatDue command = WP__COMMAND_STAT_DUE__INIT;
    bool due = wp_machine_stat_due(shard->machine, shard->reactor->leader_ms) || heartbeat_due(shard);
    return due ? wp_shard_command(shard, WP_COMMAND_STAT_DUE, &command.base, waiter) : WP_E_NOT_FOUND;
}

/* Whether a page has a round that had begun by then. */
static bool round_began_by(const struct wp_machine *machine, uint64_t time_ms)
{
    const struct wp_trace *trace = TAILQ_FIRST(&wp_machine_traces(machine)->active);
    while (trace && !wp_page_round_began_by(&trace->page, time_ms)) {
        trace = TAILQ_NEXT(trace, active);
    }
    return trace != NULL;
}

[[nodiscard]] static int time_lost_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandTimeLost command = WP__COMMAND_TIME_LOST__INIT;
    command.before_ms = wp_clock_doubt_ms(shard->reactor);
    if (command.before_ms == 0 || command.before_ms >= shard->reactor->leader_ms ||
        !round_began_by(shard->machine, command.before_ms)) {
        return WP_E_NOT_FOUND;
    }
    return wp_shard_command(shard, WP_COMMAND_TIME_LOST, &command.base, waiter);
}

[[nodiscard]] static int groups_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandGroupsExpire command = WP__COMMAND_GROUPS_EXPIRE__INIT;
    command.idle_ms = wp_policy_number(shard->reactor->roster, WP_POLICY_GROUP_IDLE_DAYS) * 24 * 3600 * 1000;
    bool due = wp_machine_groups_due(shard->machine, command.idle_ms, shard->reactor->leader_ms);
    return due ? wp_shard_command(shard, WP_COMMAND_GROUPS_EXPIRE, &command.base, waiter) : WP_E_NOT_FOUND;
}

[[nodiscard]] static int history_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandHistoryTrim command = WP__COMMAND_HISTORY_TRIM__INIT;
    command.is_space_short = wp_shard_space_short(shard);
    bool due = wp_machine_history_trim_due(shard->machine, command.is_space_short, shard->reactor->leader_ms);
    return due ? wp_shard_command(shard, WP_COMMAND_HISTORY_TRIM, &command.base, waiter) : WP_E_NOT_FOUND;
}

[[nodiscard]] static int shifts_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandShiftEnd command = WP__COMMAND_SHIFT_END__INIT;
    bool due = wp_machine_shift_due(shard->machine, shard->reactor->leader_ms);
    return due ? wp_shard_command(shard, WP_COMMAND_SHIFT_END, &command.base, waiter) : WP_E_NOT_FOUND;
}

static const struct deadline deadlines[] = {
    {level_propose, .at_election = true},
    {limits_propose, .at_election = true},
    {idle_propose, .interval_ms = 3600u * 1000},
    {groups_propose, .settle_ms = 3000, .interval_ms = 60000},
    {stat_propose, .settle_ms = 600, .interval_ms = 100}, /* Acknowledgements that were held up go first. */
    {time_lost_propose, .settle_ms = 600, .interval_ms = 100},
    {history_propose, .settle_ms = 3000, .interval_ms = 5000},
    {shifts_propose, .interval_ms = 1000},
    {expire_propose,
        .settle_ms = 3000}, /* Devices first repeat what they acknowledged to the previous leader. */
};

#define DEADLINE_COUNT (sizeof deadlines / sizeof deadlines[0])

struct deadline_state {
    bool in_flight;
    uint64_t next_ms;
};

static void deadline_answer(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    (void)shard;
    ((struct deadline_state *)waiter->context)->in_flight = false;
    if (result->command == WP_COMMAND_EXPIRE) {
        wp_metric_add(WP_M_EXPIRED, result->expire.expired);
    }
}

static void deadlines_check(struct shard *shard, bool elected)
{
    struct deadline_state *states = shard->services[WP_SERVICE_deadlines];
    uint64_t now_ms = shard->reactor->mono_ms;
    for (size_t i = 0; i < DEADLINE_COUNT; i++) {
        const struct deadline *deadline = &deadlines[i];
        if (states[i].in_flight || now_ms < states[i].next_ms || (elected && !deadline->at_election) ||
            now_ms < shard->leading_ms + deadline->settle_ms) {
            continue;
        }
        int error = deadline->propose(shard, &(struct waiter){deadline_answer, .context = &states[i]});
        states[i].in_flight = error == WP_OK;
        if (error == WP_OK || error == WP_E_NOT_FOUND) {
            states[i].next_ms = now_ms + deadline->interval_ms;
        }
    }
}

static void deadlines_leading(struct shard *shard, bool leading)
{
    if (leading && !wp_shard_awaits_correction(shard)) {
        deadlines_check(shard, true);
    }
}

static void deadlines_tick(struct shard *shard)
{
    if (wp_shard_is_below_floor(shard) && !shard->reactor->stopping) {
        deadlines_leading(shard, wp_group_leading(shard->group));
    } else if (wp_shard_serves(shard) == WP_OK) {
        deadlines_check(shard, false);
    }
}

static void deadlines_close(struct shard *shard)
{
    memset(shard->services[WP_SERVICE_deadlines], 0, DEADLINE_COUNT * sizeof(struct deadline_state));
}

const struct wp_reactor_service wp_deadlines_service = {
    .shard_bytes = DEADLINE_COUNT * sizeof(struct deadline_state),
    .shard_tick = deadlines_tick,
    .leading = deadlines_leading,
    .close = deadlines_close,
};
