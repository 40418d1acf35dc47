/* The text is the three numbers of CommandTimeSet. */
#include "cluster/meta/time_correction.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

Wp__CommandTimeSet wp_time_correction_read(const struct wp_roster *roster)
{
    Wp__CommandTimeSet correction = WP__COMMAND_TIME_SET__INIT;
    const char *text = wp_roster_policy(roster, WP_TIME_CORRECTION_KEY);
    if (text) {
        char *rest;
        correction.number = strtoull(text, &rest, 10);
        correction.total_ms = strtoll(rest, &rest, 10);
        correction.time_ms = strtoull(rest, NULL, 10);
    }
    return correction;
}

void wp_time_correction_format(const Wp__CommandTimeSet *correction, char ret_text[WP_POLICY_VALUE_SIZE])
{
    (void)snprintf(ret_text, WP_POLICY_VALUE_SIZE, "%" PRIu64 " %" PRId64 " %" PRIu64, correction->number,
        correction->total_ms, correction->time_ms);
}

bool wp_time_correction_is_stale(const struct wp_roster_policy *policy, const char *text)
{
    return strcmp(policy->key, WP_TIME_CORRECTION_KEY) == 0 && strcmp(policy->value, text) != 0 &&
           strtoull(text, NULL, 10) <= strtoull(policy->value, NULL, 10);
}
