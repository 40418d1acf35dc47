/* The kinds of alarm and warning, and how urgent each is.
 *
 * This table and health_table.h are the only places that give an urgency or a delay. `cluster status`, the
 * console and the alert rules repeat the result, and tests/e2e/test_monitoring.py holds the rules to that.
 * No I/O. */
#ifndef WP_PROTO_ALARM_H
#define WP_PROTO_ALARM_H

#include "base/buffer.h"
#include "proto/health.h"

/* The conditions that need the view of the whole cluster. cluster/meta/overview.c finds those before
 * WP_ALARM_JUDGED. The others are about settings, and are looked for when somebody asks for the status.
 *
 * X(name, word, severity, delay_s). A condition has its severity once it has lasted for `delay_s` seconds,
 * and the next lower one until then. A gateway has been missing for 10 s when its alarm is raised. */
#define WP_ALARM_TABLE(X)                                                                                    \
    X(WP_ALARM_NODE_DOWN, "node-down", CRITICAL, 300)                                                        \
    X(WP_ALARM_EMPTIED, "node-emptied", CRITICAL, 300)                                                       \
    X(WP_ALARM_FORMING, "forming", CRITICAL, 300)                                                            \
    X(WP_ALARM_DATA_LOST, "data-lost", CRITICAL, 0)                                                          \
    X(WP_ALARM_UNDER_REPLICATED, "under-replicated", CRITICAL, 300)                                          \
    X(WP_ALARM_GATEWAY_DOWN, "gateway-down", CRITICAL, 290)                                                  \
    X(WP_ALARM_BRIDGE_DOWN, "bridge-down", CRITICAL, 0)                                                      \
    X(WP_ALARM_PAGES_REFUSED, "pages-refused", CRITICAL, 30)                                                 \
    X(WP_ALARM_HELD, "devices-held", CRITICAL, 300)                                                          \
    X(WP_ALARM_SHARES_LOST, "shares-lost", CRITICAL, 300)                                                    \
    X(WP_ALARM_STARVED, "devices-behind", CRITICAL, 120)                                                     \
    X(WP_ALARM_NO_LEADER, "no-leader", CRITICAL, 10)                                                         \
    X(WP_ALARM_BEHIND, "replicas-behind", WARNING, 300)                                                      \
    X(WP_ALARM_CLOCK_OFF, "clock-off", WARNING, 0)                                                           \
    X(WP_ALARM_TIME_OFF, "time-off", CRITICAL, 0)                                                            \
    X(WP_ALARM_DISK_FULL, "disk-full", CRITICAL, 0)                                                          \
    X(WP_ALARM_MEMORY_FULL, "memory-full", CRITICAL, 0)                                                      \
    X(WP_ALARM_FORGOTTEN, "forgotten", WARNING, 0)                                                           \
    X(WP_ALARM_SILENT, "sender-silent", CRITICAL, 0)                                                         \
    X(WP_ALARM_OVERDUE, "stat-overdue", CRITICAL, 0)                                                         \
    X(WP_ALARM_RING, "ring-unavailable", CRITICAL, 60)                                                       \
    X(WP_ALARM_ROLE_VACANT, "role-vacant", CRITICAL, 300)                                                    \
    X(WP_ALARM_ROLE_GAP, "role-gap", WARNING, 300)                                                           \
    X(WP_ALARM_ROLE_UNREACHABLE, "role-unreachable", CRITICAL, 300)                                          \
    X(WP_ALARM_SYNC, "directory-sync", WARNING, 1800)                                                        \
    X(WP_ALARM_SCHEDULES, "schedule-sync", WARNING, 300)                                                     \
    X(WP_ALARM_UNSTAFFED, "team-unstaffed", CRITICAL, 300)                                                   \
    X(WP_ALARM_REFUSED, "publish-refused", WARNING, 0)                                                       \
    X(WP_ALARM_CONTACTS_OUTDATED, "contacts-outdated", WARNING, 3600)                                        \
    X(WP_ALARM_SINGLE_COPY, "single-copy", WARNING, 0)                                                       \
    X(WP_ALARM_STALLED, "stalled", NOTICE, 0)                                                                \
    X(WP_ALARM_NO_DEADLINE, "no-deadline", NOTICE, 0)                                                        \
    X(WP_ALARM_NO_LAST_RESORT, "no-last-resort", NOTICE, 0)                                                  \
    X(WP_ALARM_NO_FALLBACK, "no-fallback", WARNING, 0)                                                       \
    X(WP_ALARM_NO_GATEWAY, "no-gateway", WARNING, 0)                                                         \
    X(WP_ALARM_ISSUER_EXPIRING, "issuer-expiring", WARNING, 0)

enum wp_alarm_kind {
#define X(name, ...) name,
    WP_ALARM_TABLE(X)
#undef X
        WP_ALARM_HEALTH, /* The first of one kind for each enum wp_health_check. */
    WP_ALARM_KINDS = WP_ALARM_HEALTH + (int)WP_HEALTH_CHECKS,
    WP_ALARM_JUDGED = WP_ALARM_SINGLE_COPY
};

struct wp_alarm_rule {
    const char *word; /* Stable, in JSON and in the metric. */
    enum wp_severity severity;
    uint32_t delay_s;
};

struct wp_alarm_rule wp_alarm_rule_of(enum wp_alarm_kind kind);
const char *wp_alarm_word(enum wp_alarm_kind kind);
/* Returns WP_ALARM_KINDS for a word that this release does not know. */
enum wp_alarm_kind wp_alarm_kind_of(const char *word);
/* Who deals with a kind, as a stable word: "clinical" for whoever finds a clinician at any hour, "helpdesk"
 * for whoever keeps people, rotas and aliases in order, and otherwise "administrator". */
const char *wp_alarm_audience(enum wp_alarm_kind kind);
/* The stable word of JSON: notice, warning or critical. */
const char *wp_severity_word(enum wp_severity severity);

/* Sets what the metric wardpost_alarm says of a kind below WP_ALARM_HEALTH. Any thread. */
void wp_alarm_metric_set(enum wp_alarm_kind kind, enum wp_severity severity);
/* Appends wardpost_alarm in the Prometheus text format: this process's own checks, and every kind that has
 * been set. Any thread. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_alarm_metric_render(struct wp_buffer *out);

#endif
