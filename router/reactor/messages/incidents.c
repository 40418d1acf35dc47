/* Logs and counts what goes wrong with pages (state/traces/incident.h), so that a site without Prometheus
 * hears of it.
 *
 * 1. Only a shard's leader does so, and only for entries of its own term. So nothing is logged twice, also
 *    when the log is replayed. A new leader says how many STAT messages it finds overdue, because its
 *    predecessor may have failed before it logged them.
 * 2. A reactor writes a bounded number of lines of each kind in a minute, and then one with the number of
 *    the others. The metrics count all. */
#include "base/log.h"
#include "router/reactor/shard.h"
#include "router/state/paging/paging.h"

#define WINDOW_MS 60000U
#define WINDOW_LINES_MAX WP_INCIDENTS_KEPT

static const struct {
    const char *event;
    enum wp_log_level level;
    enum wp_metric metric;
} kinds[WP_INCIDENT_KINDS] = {
    [WP_INCIDENT_OVERDUE] = {"stat_overdue", WP_LOG_WARN, WP_M_STAT_DEADLINES},
    [WP_INCIDENT_UNREACHED] = {"last_resort_unreached", WP_LOG_ERROR, WP_M_LAST_RESORT_UNREACHED},
    [WP_INCIDENT_RETURNED] = {"page_returned", WP_LOG_WARN, WP_M_PAGES_RETURNED},
};

/* A reactor has one for each kind. It begins with its first line. */
struct window {
    uint64_t end_ms;
    uint64_t omitted;
    uint32_t lines;
};

static void window_close(struct window *window, enum wp_incident_kind kind)
{
    if (window->omitted) {
        wp_log(kinds[kind].level, kinds[kind].event, "omitted=%llu", (unsigned long long)window->omitted);
    }
    *window = (struct window){0};
}

/* Reports the shard's incidents of this kind from number `first` on. */
static void incidents_report(struct shard *shard, enum wp_incident_kind kind, uint64_t first)
{
    const struct wp_incidents *incidents = &wp_machine_traces(shard->machine)->incidents[kind];
    struct window *window = (struct window *)shard->reactor->services[WP_SERVICE_incidents] + kind;
    wp_metric_add(kinds[kind].metric, incidents->count - first);
    if (!window->end_ms) {
        window->end_ms = shard->reactor->mono_ms + WINDOW_MS;
    }
    for (uint64_t number = first; number < incidents->count; number++) {
        if (window->lines == WINDOW_LINES_MAX || incidents->count - number > WP_INCIDENTS_KEPT) {
            window->omitted++;
            continue;
        }
        const struct wp_incident *incident = &incidents->recent[number % WP_INCIDENTS_KEPT];
        char id[WP_UUID_TEXT_SIZE];
        wp_uuid_format(incident->id, id);
        wp_log(kinds[kind].level, kinds[kind].event, "id=%s sender=%s to=%s tried=%s", id, incident->sender,
            incident->address, incident->last);
        window->lines++;
    }
}

static void incidents_applied(struct shard *shard)
{
    if (!wp_group_leading(shard->group)) {
        return;
    }
    uint64_t *seen = shard->services[WP_SERVICE_incidents];
    for (enum wp_incident_kind kind = 0; kind < WP_INCIDENT_KINDS; kind++) {
        uint64_t count = wp_machine_traces(shard->machine)->incidents[kind].count;
        if (count > seen[kind]) {
            incidents_report(shard, kind, seen[kind]);
            seen[kind] = count;
        }
    }
}

static void incidents_leading(struct shard *shard, bool leading)
{
    if (!leading) {
        return;
    }
    uint64_t *seen = shard->services[WP_SERVICE_incidents];
    for (enum wp_incident_kind kind = 0; kind < WP_INCIDENT_KINDS; kind++) {
        seen[kind] = wp_machine_traces(shard->machine)->incidents[kind].count;
    }
    uint32_t overdue = wp_machine_stat_totals(shard->machine, shard->reactor->leader_ms).overdue;
    if (overdue) {
        wp_log(WP_LOG_WARN, "stat_still_overdue", "shard=%u count=%u", shard->number, overdue);
    }
}

static void windows_close(struct wp_reactor *reactor, uint64_t now_ms)
{
    struct window *windows = reactor->services[WP_SERVICE_incidents];
    for (enum wp_incident_kind kind = 0; kind < WP_INCIDENT_KINDS; kind++) {
        if (windows[kind].end_ms <= now_ms) {
            window_close(&windows[kind], kind);
        }
    }
}

static void incidents_tick(struct wp_reactor *reactor)
{
    windows_close(reactor, reactor->mono_ms);
}

static void incidents_stop(struct wp_reactor *reactor)
{
    windows_close(reactor, UINT64_MAX);
}

const struct wp_reactor_service wp_incidents_service = {
    .reactor_bytes = WP_INCIDENT_KINDS * sizeof(struct window),
    .shard_bytes = WP_INCIDENT_KINDS * sizeof(uint64_t), /* The counts up to which a leader has reported. */
    .tick = incidents_tick,
    .stop = incidents_stop,
    .applied = incidents_applied,
    .leading = incidents_leading,
};
