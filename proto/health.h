/* Health checks: how a fault that only one machine can see gets into `cluster status`.
 *
 * Each process judges its own metrics by health_table.h. A router sends the result in NodeState, and a
 * gateway in Lease. A bridge sends it with the RPC "health", and its gateway passes that on. A report also
 * names the release and its uptime. Every router keeps the latest reports in memory, so they need neither a
 * leader nor a feature level. No I/O. */
#ifndef WP_PROTO_HEALTH_H
#define WP_PROTO_HEALTH_H

#include "proto/address.h"
#include "proto/fabric.pb-c.h"
#include "proto/frame.h"
#include "proto/health_table.h"

#define WP_HEALTH_METHOD "health"
#define WP_HEALTH_REPEAT_MS 3000U /* A bridge repeats its report this often. */
#define WP_HEALTH_FRESH_MS 10000U
#define WP_HEALTH_REPORTS_MAX 160U
#define WP_HEALTH_SAMPLES 30U /* Of each window. */

enum wp_health_check {
#define X(id, ...) WP_HEALTH_##id,
    WP_HEALTH_TABLE(X)
#undef X
        WP_HEALTH_CHECKS
};

/* The values are those of the metric wardpost_alarm, and the exit statuses of a Nagios plug-in. */
enum wp_severity {
    WP_SEVERITY_NOTICE,  /* Nobody needs to be told. */
    WP_SEVERITY_WARNING, /* It can wait for the working day. */
    WP_SEVERITY_CRITICAL /* Somebody must act now. */
};

enum wp_health_list { WP_HEALTH_LIST_ALARM, WP_HEALTH_LIST_WARNING, WP_HEALTH_LIST_EVIDENCE };

struct wp_health_rule {
    const char *word, *text;
    enum wp_health_list list;
    enum wp_severity severity;
    int64_t limit;
    uint32_t window_s, hold_s;
};
extern const struct wp_health_rule wp_health_rules[WP_HEALTH_CHECKS];

/* The history that one process's checks need. Zero it at first. For one thread. */
struct wp_health {
    bool expects_timers; /* A backup or archive that has never run is a fault. */
    bool had_users;      /* This machine has the marker of node/user_marker.h. */
    uint64_t started_ms;
    struct wp_health_history {
        int64_t samples[WP_HEALTH_SAMPLES]; /* A ring, with the value at the end of each step. */
        uint64_t step;
        uint64_t passed_ms; /* When the value was last within its limit, since the start. */
    } checks[WP_HEALTH_CHECKS];
};

/* Runs the checks. Call it every few seconds. `now_ms` is monotonic and not 0, and `wall_s` Unix time. */
void wp_health_tick(struct wp_health *health, uint64_t now_ms, uint64_t wall_s);
/* The result of this process's last tick. Any thread. */
Wp__Health wp_health_own(void);

/* The latest reports of the machines. Zero it at first. */
struct wp_health_reports {
    uint32_t count;
    struct wp_health_report {
        char node[WP_NAME_SIZE_MAX + 1];
        uint64_t failed, expires_s, uptime_s; /* These and the next two are as in Wp__Health. */
        uint32_t level;
        char version[WP_VERSION_TEXT_SIZE];
        uint64_t at_ms;
    } rows[WP_HEALTH_REPORTS_MAX]; /* In name order. */
};

/* Replaces a machine's report, or drops it if `health` is NULL. A full list ignores new names. */
void wp_health_reports_put(
    struct wp_health_reports *reports, const char *node, const Wp__Health *health, uint64_t now_ms);
/* Returns NULL if the machine has no report. */
const struct wp_health_report *wp_health_reports_find(
    const struct wp_health_reports *reports, const char *node);
/* Drops the reports that are older than WP_HEALTH_FRESH_MS. */
void wp_health_reports_expire(struct wp_health_reports *reports, uint64_t now_ms);

#endif
