/* A pass/fail criterion of --require, such as "end_to_end:p(99)<200". After the colon, it has the form of a
 * k6 threshold (https://grafana.com/docs/k6/latest/using-k6/thresholds/). Spaces may separate the parts.
 *
 *     threshold   := metric ":" aggregation operator number
 *     aggregation := "avg" | "min" | "med" | "max" | "p(" number ")" | "count" | "rate"
 *     operator    := "<" | "<=" | ">" | ">=" | "==" | "===" | "!="
 *     number      := digit+ ("." digit+)? */
#ifndef WP_BENCH_THRESHOLD_H
#define WP_BENCH_THRESHOLD_H

#include <stddef.h>

enum wp_threshold_metric {
    WP_THRESHOLD_FAILED,
    WP_THRESHOLD_ACCEPTED,
    WP_THRESHOLD_DELIVERED,
    WP_THRESHOLD_ACK,
    WP_THRESHOLD_END_TO_END,
    WP_THRESHOLD_STAT,
    WP_THRESHOLD_NO_SERVICE,
    WP_THRESHOLD_METRICS
};

enum wp_aggregation {
    WP_AGGREGATE_COUNT,
    WP_AGGREGATE_RATE,
    WP_AGGREGATE_AVG,
    WP_AGGREGATE_MIN,
    WP_AGGREGATE_MED,
    WP_AGGREGATE_MAX,
    WP_AGGREGATE_PERCENTILE,
    WP_AGGREGATIONS
};

struct wp_threshold {
    const char *text; /* Borrowed from the caller of wp_threshold_parse. */
    enum wp_threshold_metric metric;
    enum wp_aggregation aggregation;
    double percentile; /* From 0 to 100. */
    double limit;
    bool below, equal, above; /* Where a value that meets the threshold may lie, relative to `limit`. */
};

/* Returns WP_OK, or WP_E_INVALID with advice in `ret_why`. */
[[nodiscard]] int wp_threshold_parse(
    const char *text, struct wp_threshold *ret_threshold, char *ret_why, size_t why_size);

/* NAN stands for a metric without data, and meets no threshold. */
bool wp_threshold_met(const struct wp_threshold *threshold, double value);

/* Returns "ms", "/s", or "" for a count or a fraction. */
const char *wp_threshold_unit(const struct wp_threshold *threshold);

void wp_threshold_help_print(void);

#endif
