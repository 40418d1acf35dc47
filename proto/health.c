/* Evaluates health_table.h, and keeps the reports of other machines. */
#include "proto/health.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/metric.h"

#define HOUR_S INT64_C(3600)
#define DAY_S (24 * HOUR_S)

static_assert(WP_HEALTH_CHECKS <= 64, "Each check needs a bit of Health.failed.");

const struct wp_health_rule wp_health_rules[WP_HEALTH_CHECKS] = {
#define X(id, word, list, severity, limit, window_s, hold_s, value, text)                                    \
    {word, text, WP_HEALTH_LIST_##list, WP_SEVERITY_##severity, limit, window_s, hold_s},
    WP_HEALTH_TABLE(X)
#undef X
};

static uint64_t own_failed, own_uptime_s;

/* Seconds since the Unix time in a gauge, or INT64_MIN if the gauge has none. */
static int64_t age_s(enum wp_metric metric, uint64_t wall_s)
{
    uint64_t time_s = wp_metric_get(metric);
    if (time_s == 0) {
        return INT64_MIN;
    }
    return (int64_t)(wall_s - time_s);
}

/* A number that grows while over 1 in 100 observations are above `bound_ms`, which is the edge of a bucket.
 */
static int64_t slow_excess(enum wp_metric_histogram histogram, uint64_t bound_ms)
{
    int64_t excess = 0;
    uint64_t edge_us = 0;
    for (unsigned i = 0; edge_us != UINT64_MAX; i++) {
        int64_t count = (int64_t)wp_metric_bucket(histogram, i, &edge_us);
        excess += edge_us > bound_ms * 1000 ? 99 * count : -count;
    }
    return excess;
}

/* Records a value, and returns its growth within the window. Metrics start at 0, and so do the samples. */
static int64_t growth(struct wp_health_history *history, uint32_t window_s, int64_t value, uint64_t uptime_ms)
{
    uint64_t step = uptime_ms * WP_HEALTH_SAMPLES / (window_s * UINT64_C(1000));
    int64_t last = history->samples[history->step % WP_HEALTH_SAMPLES];
    while (history->step < step) {
        history->samples[++history->step % WP_HEALTH_SAMPLES] = last;
    }
    history->samples[step % WP_HEALTH_SAMPLES] = value;
    return value - history->samples[(step + 1) % WP_HEALTH_SAMPLES];
}

#define M(id) ((int64_t)wp_metric_get(WP_M_##id))
#define AGE(id) age_s(WP_M_##id, wall_s)
#define ENDS_SOON(id) (AGE(id) > -14 * DAY_S && AGE(id) <= 0)
#define NEVER(id, grace_s) (health->expects_timers && M(id) == 0 && uptime_ms / 1000 > (grace_s))
#define P99_OVER(id, bound_ms) slow_excess(WP_H_##id, bound_ms)

void wp_health_tick(struct wp_health *health, uint64_t now_ms, uint64_t wall_s)
{
    WP_ASSERT(now_ms > 0 && now_ms >= health->started_ms);
    if (health->started_ms == 0) {
        health->started_ms = now_ms;
    }
    uint64_t uptime_ms = now_ms - health->started_ms;
    int64_t values[WP_HEALTH_CHECKS] = {
#define X(id, word, list, severity, limit, window_s, hold_s, value, text) value,
        WP_HEALTH_TABLE(X)
#undef X
    };
    uint64_t failed = 0;
    for (unsigned i = 0; i < WP_HEALTH_CHECKS; i++) {
        const struct wp_health_rule *rule = &wp_health_rules[i];
        struct wp_health_history *history = &health->checks[i];
        if (rule->window_s > 0) {
            values[i] = growth(history, rule->window_s, values[i], uptime_ms);
        }
        if (values[i] <= rule->limit) {
            history->passed_ms = uptime_ms;
        } else if ((uptime_ms - history->passed_ms) / 1000 >= rule->hold_s) {
            failed |= UINT64_C(1) << i;
        }
    }
    __atomic_store_n(&own_failed, failed, __ATOMIC_RELAXED);
    __atomic_store_n(&own_uptime_s, uptime_ms / 1000, __ATOMIC_RELAXED);
}

Wp__Health wp_health_own(void)
{
    static char version[] = WP_VERSION;
    Wp__Health health = WP__HEALTH__INIT;
    health.level = WP_FEATURE_LEVEL_MAX;
    health.version = version;
    health.uptime_s = __atomic_load_n(&own_uptime_s, __ATOMIC_RELAXED);
    health.failed = __atomic_load_n(&own_failed, __ATOMIC_RELAXED);
    health.expires_s = MAX(wp_metric_get(WP_M_CERTIFICATE_EXPIRES), wp_metric_get(WP_M_BRIDGE_EXPIRES));
    return health;
}

static void report_remove(struct wp_health_reports *reports, uint32_t at)
{
    WP_ASSERT(at < reports->count);
    reports->count--;
    memmove(reports->rows + at, reports->rows + at + 1, (reports->count - at) * sizeof reports->rows[0]);
}

void wp_health_reports_put(
    struct wp_health_reports *reports, const char *node, const Wp__Health *health, uint64_t now_ms)
{
    uint32_t at = 0;
    while (at < reports->count && strcmp(reports->rows[at].node, node) < 0) {
        at++;
    }
    if (at < reports->count && strcmp(reports->rows[at].node, node) == 0) {
        report_remove(reports, at);
    }
    if (!health || reports->count == WP_HEALTH_REPORTS_MAX) {
        return;
    }
    struct wp_health_report *row = &reports->rows[at];
    memmove(row + 1, row, (reports->count++ - at) * sizeof *row);
    *row = (struct wp_health_report){.failed = health->failed,
        .expires_s = health->expires_s,
        .uptime_s = health->uptime_s,
        .level = health->level,
        .at_ms = now_ms};
    (void)snprintf(row->node, sizeof row->node, "%s", node);
    (void)sscanf(health->version, WP_VERSION_SCAN, row->version);
}

const struct wp_health_report *wp_health_reports_find(
    const struct wp_health_reports *reports, const char *node)
{
    for (uint32_t at = 0; at < reports->count; at++) {
        if (strcmp(reports->rows[at].node, node) == 0) {
            return &reports->rows[at];
        }
    }
    return NULL;
}

void wp_health_reports_expire(struct wp_health_reports *reports, uint64_t now_ms)
{
    for (uint32_t at = reports->count; at-- > 0;) {
        if (now_ms > reports->rows[at].at_ms + WP_HEALTH_FRESH_MS) {
            report_remove(reports, at);
        }
    }
}
