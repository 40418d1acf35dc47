/* The part of a report that says what the load consisted of, and what it cost the servers and the generator.
 */
#ifndef WP_BENCH_COSTS_H
#define WP_BENCH_COSTS_H

#include <jansson.h>

#include "bench/report.h"

/* Watches the idle servers for `seconds` and fills in `report->idle`. */
void wp_costs_idle_measure(struct wp_report *report, uint32_t seconds);

void wp_costs_print(const struct wp_report *report, FILE *out);
void wp_costs_json_add(const struct wp_report *report, json_t *root);

#endif
