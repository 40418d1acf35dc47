/* The list of bridges and its timers. */
#include "cluster/meta/bridges.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"

#define REPORT_VALID_MS 6000U /* Longer than it takes to notice that a leader has stopped reporting. */

void wp_bridges_note(struct wp_bridges *bridges, const char *name, bool connected, uint64_t now_ms)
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
    if (row->state == WP_BRIDGE_MISSING && coverage != WP_COVERAGE_PARTIAL) {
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
            missing += row.state == WP_BRIDGE_MISSING;
            bridges->rows[kept++] = row;
        }
    }
    bridges->count = kept;
    return missing;
}
