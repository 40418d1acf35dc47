/* Each kind of line in the table is logged at most LINES_MAX times in a period. */
#include "bridge/core/report.h"

#include <inttypes.h>
#include <netdb.h>
#include <stddef.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"

#define PERIOD_MS 10000u
#define LINES_MAX 20u
#define ID_QUOTED_SIZE (2 * WP_REPORT_ID_SIZE_MAX + 3)

static const char *id_quote(struct wp_slice id, char ret_quoted[ID_QUOTED_SIZE])
{
    char text[WP_REPORT_ID_SIZE_MAX + 1] = "";
    if (id.size > 0) {
        snprintf(text, sizeof text, "%.*s", (int)id.size, (const char *)id.data);
    }
    return wp_log_quote(text, ret_quoted, ID_QUOTED_SIZE);
}

static void line_log(enum wp_bridge_report kind, const char *sender, const struct sockaddr_storage *address,
    struct wp_slice id, const char *reason)
{
    static const char *const events[] = {
#define X(id, event) event,
        WP_BRIDGE_REPORT_TABLE(X)
#undef X
    };
    static struct quota {
        uint64_t period;
        unsigned lines, suppressed;
    } quotas[WP_REPORT_COUNT];
    WP_ASSERT((unsigned)kind < WP_REPORT_COUNT);
    struct quota *quota = &quotas[kind];
    uint64_t period = wp_clock_mono_us() / 1000 / PERIOD_MS;
    quota->lines = period == quota->period ? quota->lines : 0;
    quota->period = period;
    if (quota->lines == LINES_MAX) {
        quota->suppressed++;
        return;
    }
    char host[NI_MAXHOST] = "-", quoted[512];
    char id_quoted[ID_QUOTED_SIZE] = "";
    if (id.size > 0) {
        id_quote(id, id_quoted);
    }
    if (address) {
        getnameinfo(
            (const struct sockaddr *)address, sizeof *address, host, sizeof host, NULL, 0, NI_NUMERICHOST);
    }
    wp_log(WP_LOG_WARN, events[kind], "sender=%s address=%s%s%s reason=%s suppressed=%u",
        sender ? sender : "-", host, id.size > 0 ? " id=" : "", id_quoted,
        wp_log_quote(reason, quoted, sizeof quoted), quota->suppressed);
    quota->lines++;
    quota->suppressed = 0;
}

void wp_bridge_report(enum wp_bridge_report kind, const char *sender, const struct sockaddr_storage *address,
    const char *reason)
{
    line_log(kind, sender, address, wp_slice(NULL, 0), reason);
}

void wp_bridge_report_page(
    enum wp_bridge_report kind, const char *sender, struct wp_slice id, const char *reason)
{
    line_log(kind, sender, NULL, id, reason);
}

void wp_bridge_report_accepted(
    const char *sender, struct wp_slice id, Wp__Lane lane, const struct wp_bridge_outcome *outcome)
{
    char quoted[ID_QUOTED_SIZE];
    if (outcome->cancelled) {
        wp_log(WP_LOG_INFO, "cancel_accepted", "sender=%s id=%s", sender, id_quote(id, quoted));
    } else if (!outcome->repeat) {
        wp_log(WP_LOG_INFO, "page_accepted", "sender=%s id=%s lane=%s page=%s", sender, id_quote(id, quoted),
            wp_bridge_lane_name(lane), outcome->id);
    } else { /* The bridge that took the first attempt may have stopped before it could log that. */
        wp_log(WP_LOG_INFO, "page_repeated", "sender=%s id=%s lane=%s page=%s", sender, id_quote(id, quoted),
            wp_bridge_lane_name(lane), outcome->id);
    }
}

void wp_bridge_report_epoch(uint64_t epoch)
{
    static bool has_logged_in;
    static uint64_t known;
    if (has_logged_in && epoch != known) {
        wp_log(WP_LOG_WARN, "cluster_restored", "epoch=%" PRIu64, epoch);
    } else if (epoch != known) { /* An earlier process may have logged that restore, and pages after it. */
        wp_log(WP_LOG_INFO, "cluster_epoch", "epoch=%" PRIu64, epoch);
    }
    has_logged_in = true;
    known = epoch;
}
