/* The figures of the report of response times, as docs/operator/report.md defines them. Pure. */
#ifndef WP_ROUTER_REPORT_FIGURES_H
#define WP_ROUTER_REPORT_FIGURES_H

#include <jansson.h>

#include "proto/report.pb-c.h"

enum wp_report_by {
    WP_REPORT_RECIPIENT,
    WP_REPORT_ROLE,
    WP_REPORT_TEAM,
    WP_REPORT_SENDER,
    WP_REPORT_BY_COUNT
};

struct wp_report_query {
    uint64_t since_ms, until_ms; /* The period excludes its end. */
    enum wp_report_by by;
};

/* `stats` are those of all shards and all times; it reorders and changes them. Returns a new {"total",
 * "rows", "histogram", "excluded"}, or NULL when out of memory. */
json_t *wp_report_figures(Wp__StatSummary **stats, size_t count, const struct wp_report_query *query);

#endif
