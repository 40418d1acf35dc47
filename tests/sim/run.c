/* See run.h. */
#include "tests/sim/run.h"

#include <stdio.h>

#include "router/state/command.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/disaster.h"
#include "tests/sim/edge.h"
#include "tests/sim/fairness.h"
#include "tests/sim/groups.h"
#include "tests/sim/history.h"
#include "tests/sim/holder.h"
#include "tests/sim/keys.h"
#include "tests/sim/net.h"
#include "tests/sim/openings.h"
#include "tests/sim/operator.h"
#include "tests/sim/orders.h"
#include "tests/sim/pages.h"
#include "tests/sim/people.h"
#include "tests/sim/leaver.h"
#include "tests/sim/phones/day.h"
#include "tests/sim/profiles.h"
#include "tests/sim/recall.h"
#include "tests/sim/record.h"
#include "tests/sim/replay.h"
#include "tests/sim/replicas.h"
#include "tests/sim/rings.h"
#include "tests/sim/role_notices.h"
#include "tests/sim/rota.h"
#include "tests/sim/salvage.h"
#include "tests/sim/sender.h"
#include "tests/sim/staff.h"
#include "tests/sim/stat.h"
#include "tests/sim/teams.h"
#include "tests/sim/throttle.h"
#include "tests/sim/unreached.h"
#include "tests/sim/uv.h"
#include "tests/sim/ward.h"

#define FORM_US_MAX 60000000u /* until everybody is there */
#define HEAL_US_MAX 90000000u /* until everything is delivered */
#define RINGS_US_MAX 240000000u /* until every ring is made, with the rests between them */
#define LOOK_US 20000u

static void look(void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    sim_replicas_look();
    sim_after(LOOK_US, NULL, look, NULL, 0);
}

static bool run_until_true(bool (*is)(void), uint64_t max_us)
{
    uint64_t end_us = sim_now_us() + max_us;
    while (!is() && sim_now_us() < end_us) {
        if (!sim_run_until(sim_now_us() + 50000)) {
            return false;
        }
    }
    return is();
}

static bool all_there(void)
{
    const struct sim_message *missing;
    if (sim_sender_unfinished() || sim_clocks_unfinished()) {
        return false;
    }
    return sim_people_quiet() && sim_teams_quiet() && sim_operator_done() && sim_history_complete(&missing) &&
           !sim_cluster_lacks() && !sim_holder_unfinished() && !sim_replicas_unfinished() &&
           !sim_stat_unfinished() && sim_profiles_done() && sim_leaver_done() && !sim_history_unreceipted() &&
           !sim_stat_unanswered() && !sim_rota_unfinished() && !sim_ward_unfinished() &&
           !sim_unreached_unfinished() && !sim_recall_unfinished() && !sim_groups_unfinished() &&
           !sim_salvage_unfinished();
}

static bool all_rung(void)
{
    return !sim_rings_unfinished();
}

static bool ready(void)
{
    return sim_people_ready() && sim_teams_quiet() && sim_rings_ready();
}

/* Why the run does not end. */
static void unfinished(void)
{
    const struct sim_message *missing = NULL;
    const char *lacks = sim_cluster_lacks();
    if (!sim_history_complete(&missing)) {
        uint64_t devices = sim_history_missing(missing);
        sim_breach("I1", "accepted message %u (%s) from device %u %s device %d%s%s", missing->place,
            sim_id_text(missing->id),
            missing->sender,
            missing->surfaced & devices & -devices ? "does not come again, unacknowledged, to"
                                                   : "is not delivered to",
            __builtin_ctzll(devices), lacks ? "; " : "", lacks ? lacks : "");
    } else if (!sim_people_quiet() || !sim_teams_quiet()) {
        sim_breach("I8", "a %s does not get its answers after the faults ended",
            sim_teams_quiet() ? "device" : "change of a team");
    } else if (!sim_operator_done() || lacks) {
        sim_breach("I8", "a change of the cluster does not end%s%s", lacks ? ": " : "", lacks ? lacks : "");
    } else if (sim_sender_unfinished()) {
        sim_breach("I60", "%s", sim_sender_unfinished());
    } else if (sim_holder_unfinished()) {
        sim_breach("I12", "%s", sim_holder_unfinished());
    } else if (sim_history_unreceipted()) {
        sim_breach(sim_cluster.epoch ? "I16" : "I3", "%s", sim_history_unreceipted());
    } else if (sim_stat_unfinished()) {
        sim_breach("I13", "%s", sim_stat_unfinished());
    } else if (sim_stat_unanswered()) {
        sim_breach("I18", "%s", sim_stat_unanswered());
    } else if (sim_rota_unfinished()) {
        sim_breach("I43", "%s", sim_rota_unfinished());
    } else if (sim_ward_unfinished() && sim_role_notices_untrue()) {
        sim_breach("I44", "%s", sim_role_notices_untrue());
    } else if (sim_salvage_unfinished()) {
        sim_breach("I21", "%s", sim_salvage_unfinished());
    } else if (sim_ward_unfinished() && sim_openings_unfinished()) {
        sim_breach("I46", "%s", sim_openings_unfinished());
    } else if (sim_ward_unfinished()) {
        sim_breach("I19", "%s", sim_ward_unfinished());
    } else if (sim_unreached_unfinished()) {
        sim_breach("I45", "%s", sim_unreached_unfinished());
    } else if (sim_recall_unfinished()) {
        sim_breach("I31", "%s", sim_recall_unfinished());
    } else if (sim_groups_unfinished()) {
        sim_breach("I35", "%s", sim_groups_unfinished());
    } else if (sim_clocks_unfinished()) {
        sim_breach("I8", "%s", sim_clocks_unfinished());
    } else if (!sim_leaver_done()) {
        sim_breach("I8", "a directory sync does not end");
    } else if (!sim_profiles_done()) {
        sim_breach("I8", "a change of a name does not end");
    } else {
        sim_breach("I10", "%s", sim_replicas_unfinished());
    }
}

static void phases(const struct sim_options *options, uint32_t users)
{
    if (!run_until_true(ready, FORM_US_MAX)) {
        sim_breach("I8", "the cluster does not come up");
        return;
    }
    sim_trace("everybody is there");
    sim_people_active(true);
    if (sim_cluster.disaster && !sim_disaster_run()) {
        return;
    }
    sim_profiles_begin(users, options->seed % 8 == 4);
    sim_fairness_congest(true);
    sim_leaver_begin(options->seed % 6 == 2);
    sim_recall_begin(options->kinds & SIM_FAULT_RECALL & ~sim_run_left_out(options));
    sim_faults_begin(options->kinds, options->without);
    sim_clocks_begin();
    if (sim_cluster.level < sim_cluster.last_level) {
        sim_operator_upgrade(1 + sim_random(options->seconds * 1000000 + 1));
    }
    if (!sim_run_until(sim_now_us() + options->seconds * 1000000)) {
        return;
    }
    sim_chronicle_all("the faults end");
    sim_faults_end();
    sim_sender_calm();
    sim_fairness_congest(false);
    sim_people_active(false);
    sim_holder_leave();
    sim_ward_calm();
    sim_recall_calm();
    sim_groups_calm();
    sim_rings_calm();
    if (!run_until_true(all_rung, RINGS_US_MAX)) {
        sim_breach("I70", "%s", sim_rings_unfinished());
        return;
    }
    sim_counters_tally(sim_rings_unfinished);
    sim_rings_leave();
    if (!run_until_true(all_there, HEAL_US_MAX)) {
        unfinished();
        return;
    }
    if (sim_cluster.disaster) {
        sim_salvage_check();
        sim_people_active(true);
        sim_disaster_return();
        sim_people_active(false);
    }
    sim_run_until(sim_now_us() + 1000000);
    /* A router that was added last may have been given an empty replica only now. */
    if (!run_until_true(all_there, HEAL_US_MAX)) {
        unfinished();
        return;
    }
    sim_counters_tally(sim_stat_unfinished);
    sim_counters_tally(sim_stat_unanswered);
    sim_counters_tally(sim_unreached_unfinished);
    sim_counters_tally(sim_recall_unfinished);
    sim_replicas_compare();
    sim_replicas_levels_count();
    sim_throttle_check();
}

/* Half of the clusters begin at the floor, and are upgraded under faults. One in eight begins below the
 * floor, and has to raise itself. `only` is the level of the whole run, or 0. */
static void levels_choose(uint32_t only)
{
    uint64_t eighth = sim_random(8);
    sim_cluster.first_level = sim_cluster.level = sim_cluster.last_level = only ? only : WP_FEATURE_LEVEL_MAX;
    if (!only && eighth < 4) {
        sim_cluster.first_level = sim_cluster.level = WP_FEATURE_LEVEL_FLOOR;
    } else if (!only && eighth == 4) {
        sim_cluster.first_level =
            WP_FEATURE_LEVEL_MIN + (uint32_t)sim_random(WP_FEATURE_LEVEL_FLOOR - WP_FEATURE_LEVEL_MIN);
    }
}

uint32_t sim_run_left_out(const struct sim_options *options)
{
    const uint32_t without_disaster =
        SIM_FAULT_ROLES | SIM_FAULT_GROUPS | SIM_FAULT_REPEATS | SIM_FAULT_RINGS | SIM_FAULT_TIME | SIM_FAULT_HISTORY;
    if (options->kinds & SIM_FAULT_PHONES) {
        return options->kinds & (without_disaster | SIM_FAULT_RECALL);
    }
    return options->kinds & SIM_FAULT_DISASTER ? options->kinds & without_disaster : 0;
}

void sim_run(const struct sim_options *options, struct sim_result *result)
{
    sim_world_init(options->seed);
    if (options->kinds & SIM_FAULT_PHONES) {
        sim_day_run(options, result);
        return;
    }
    uint32_t kinds = options->kinds & ~sim_run_left_out(options);
    bool clocks = kinds & SIM_FAULT_TIME;
    sim_clocks_init(clocks);
    sim_throttle_begin(options->seed);
    uint32_t routers = sim_chance(250) ? 5 : sim_chance(150) ? 1 + (uint32_t)sim_random(2) : 3;
    bool disaster = options->kinds & SIM_FAULT_DISASTER;
    sim_fairness_init(options->kinds & SIM_FAULT_NARROW);
    if (options->kinds & SIM_FAULT_NARROW && options->seed % 2) {
        routers = 1; /* All shards of a reactor then compete for its links. */
    }
    sim_cluster_create(disaster && routers < 3 ? 3 : routers, 1 + (uint32_t)sim_random(2));
    if (disaster) { /* Only plain messages to teams use the outbox, and full mailboxes would excuse losses. */
        sim_cluster.disaster = true;
        sim_cluster.plain_to_teams = sim_chance(800);
        sim_cluster.mailbox_messages_max = SIM_MAILBOX_ROOMY;
    }
    uint32_t users = 4 + (uint32_t)sim_random(5);
    levels_choose(options->level);
    sim_replay_begin(kinds & SIM_FAULT_HISTORY);
    sim_people_create(users);
    sim_stat_begin();
    sim_pages_begin();
    sim_unreached_begin();
    sim_staff_begin();
    sim_openings_begin();
    sim_role_notices_begin();
    sim_rota_begin(kinds & SIM_FAULT_ROLES);
    bool groups = kinds & SIM_FAULT_GROUPS;
    if (sim_rota_present()) {
        sim_ward_create(options->kinds & SIM_FAULT_RECALL);
        if (sim_replay_present()) {
            sim_holder_create();
        }
    } else if (sim_replay_present()) {
        sim_holder_create();
    } else if (options->seed % 3 == 0 && !disaster && !groups) {
        sim_holder_create();
    } else if (options->seed % 3 == 1 && !disaster && !groups) {
        sim_ward_create(false);
    }
    if (groups) {
        sim_groups_create();
    }
    sim_sender_begin(kinds & SIM_FAULT_REPEATS);
    sim_rings_begin(kinds & SIM_FAULT_RINGS);
    sim_teams_create(disaster ? SIM_TEAMS_MAX : (uint32_t)sim_random(3), users);
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        sim_router_start(&sim_cluster.routers[i]);
    }
    for (uint32_t i = 0; i < sim_cluster.gateway_count; i++) {
        sim_gateway_start(&sim_cluster.gateways[i]);
    }
    sim_after(LOOK_US, NULL, look, NULL, 0);
    sim_record_begin(options->seed);
    phases(options, users);
    sim_record_end();
    result->hash = sim_trace_hash();
    result->digests = sim_digest_finish();
    result->events = sim_event_count();
    result->faults = sim_faults_count();
    sim_history_counts(&result->sent, &result->accepted, &result->shown);
    snprintf(result->breach, sizeof result->breach, "%s", sim_breach_text());
    sim_chronicle_story(result->breach, result->story);
    sim_chronicle_free();
    sim_keys_free();
    sim_people_free();
    sim_recall_free();
    sim_sender_free();
    sim_rings_free();
    sim_cluster_destroy();
    sim_wires_free();
    sim_net_free();
    sim_history_free();
    sim_orders_free();
    sim_ward_free();
    sim_stat_free();
    sim_groups_free();
    sim_uv_free();
    sim_world_fini();
}
