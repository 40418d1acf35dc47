/* Gives each alarm of a judgement its severity, which depends on how long the alarm has lasted.
 *
 * A router that is rebooted is back before anybody could act, so its alarm is a warning at first, and
 * critical after the delay in proto/alarm.h. Each router times the alarms that it sees, in memory. This needs
 * no leader, and a router that restarts counts anew. Pure; times are monotonic. */
#ifndef WP_CLUSTER_META_SEVERITY_H
#define WP_CLUSTER_META_SEVERITY_H

#include "cluster/meta/overview.h"

/* Routers and gateways are timed one by one, and any other kind as a whole. */
#define WP_ALARM_ONSETS_MAX (WP_ROSTER_NODES_MAX + WP_ROSTER_GATEWAYS_MAX + (unsigned)WP_ALARM_HEALTH)

/* When each present alarm began. Zero it at first. */
struct wp_alarm_onsets {
    bool has_served; /* Every group has had a leader, so this router is no longer starting. */
    uint32_t count;
    struct wp_alarm_onset {
        enum wp_alarm_kind kind;
        char machine[WP_NAME_SIZE_MAX + 1]; /* Empty if the kind is timed as a whole. */
        uint64_t since_ms;
    } rows[WP_ALARM_ONSETS_MAX];
};

/* Sets `severity` and `rises_in_s` of every alarm and warning. Call it with each new judgement. */
void wp_severity_assign(struct wp_alarm_onsets *onsets, struct wp_judgement *judgement, uint64_t now_ms);
/* The highest severity that a kind has in the judgement, or WP_SEVERITY_NOTICE if it is absent. */
enum wp_severity wp_severity_of_kind(const struct wp_judgement *judgement, enum wp_alarm_kind kind);

#endif
