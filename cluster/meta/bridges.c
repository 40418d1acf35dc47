/* The list of bridges and its timers. */
#include "cluster/meta/bridges.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"

#define REPORT_VALID_MS 6000U /* Longer than it takes to notice that a leader has stopped reporting. */

/* Of several senders, the first by name is kept while it is reported, so that the alarm's text is steady. */
static void unserved_note(struct wp_bridge_row *row, const char *sender, uint64_t now_ms)
{
    if (!row->unserved[0]) {
        row->unserved_since_ms = now_ms;
    } else if (strcmp(sender, row->unserved) > 0 && now_ms < row->unserved_ms + REPORT_VALID_MS / 2) {
        return;
    }
    (void)snprintf(row->unserved, sizeof row->unserved, "%s", sender);
    row->unserved_ms = now_ms;
}

bool wp_bridge_is_impaired(const struct wp_bridge_row *row)
{
    return row->unserved[0] && row->unserved_ms >= row->unserved_since_ms + WP_BRIDGE_MISSING_MS;
}

void wp_bridges_note(
    struct wp_bridges *bridges, const char *name, bool connected, const char *unserved, uint64_t now_ms)
{
    WP_ASSERT(bridges->count <= WP_BRIDGES_MAX);
    uint32_t at = 0;
    while (at < bridges->count && strcmp(bridges->rows[at].name, name) < 0) {
        at++;
    }
    struct wp_bridge_row *row = bridges->rows + at;
    if (at == bridges->count || strcmp(row->name, name) != 0) {
        if (bridges->count == WP_BRIDGES_MAX) {
            return;
        }
        memmove(row + 1, row, (bridges->count - at) * sizeof *row);
        bridges->count++;
        *row = (struct wp_bridge_row){.state = WP_BRIDGE_UNKNOWN};
        (void)snprintf(row->name, sizeof row->name, "%s", name);
    }
    row->listed_ms = now_ms;
    if (unserved[0]) {
        unserved_note(row, unserved, now_ms);
    }
    if (connected) {
        row->state = WP_BRIDGE_CONNECTED;
        row->heard_ms = now_ms;
    }
}

static void state_advance(struct wp_bridge_row *row, enum wp_bridge_coverage coverage, uint64_t now_ms)
{
    if (row->state == WP_BRIDGE_CONNECTED && now_ms < row->heard_ms + REPORT_VALID_MS) {
        return;
    }
    if (row->state == WP_BRIDGE_MISSING) {
        return;
    }
    if (coverage != WP_COVERAGE_ALL) {
        row->state = WP_BRIDGE_UNKNOWN;
        return;
    }
    if (row->state == WP_BRIDGE_UNKNOWN) {
        row->heard_ms = now_ms;
    }
    row->state = now_ms < row->heard_ms + WP_BRIDGE_MISSING_MS ? WP_BRIDGE_DISCONNECTED : WP_BRIDGE_MISSING;
}

/* While a shard has no leader, an alarm stays and no new one is raised. */
static void unserved_advance(struct wp_bridge_row *row, enum wp_bridge_coverage coverage, uint64_t now_ms)
{
    if (coverage == WP_COVERAGE_LED && wp_bridge_is_impaired(row)) {
        row->unserved_ms = now_ms;
    } else if (coverage != WP_COVERAGE_ALL || now_ms >= row->unserved_ms + REPORT_VALID_MS) {
        row->unserved[0] = '\0';
    }
}

uint32_t wp_bridges_tick(struct wp_bridges *bridges, enum wp_bridge_coverage coverage, uint64_t now_ms)
{
    uint32_t kept = 0;
    uint32_t missing = 0;
    for (uint32_t i = 0; i < bridges->count; i++) {
        struct wp_bridge_row row = bridges->rows[i];
        if (coverage != WP_COVERAGE_ALL) {
            row.listed_ms = now_ms;
        }
        if (now_ms < row.listed_ms + REPORT_VALID_MS) {
            state_advance(&row, coverage, now_ms);
            unserved_advance(&row, coverage, now_ms);
            missing += row.state == WP_BRIDGE_MISSING || wp_bridge_is_impaired(&row);
            bridges->rows[kept++] = row;
        }
    }
    bridges->count = kept;
    return missing;
}
