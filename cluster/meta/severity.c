/* Times the alarms of successive judgements. An alarm that is absent from one begins anew. */
#include "cluster/meta/severity.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"

static const struct wp_alarm_onset *onset_find(
    const struct wp_alarm_onsets *onsets, const struct wp_alarm_onset *wanted)
{
    for (const struct wp_alarm_onset *row = onsets->rows; row < onsets->rows + onsets->count; row++) {
        if (row->kind == wanted->kind && strcmp(row->machine, wanted->machine) == 0) {
            return row;
        }
    }
    return NULL;
}

/* Carries the alarm's onset over from `before` to `after`, and returns the alarm's age in seconds. */
static uint64_t age_s(const struct wp_alarm_onsets *before, struct wp_alarm_onsets *after,
    const struct wp_alarm *alarm, uint64_t now_ms)
{
    struct wp_alarm_onset onset = {.kind = alarm->kind, .since_ms = now_ms};
    if (alarm->kind == WP_ALARM_NODE_DOWN || alarm->kind == WP_ALARM_GATEWAY_DOWN) {
        (void)snprintf(onset.machine, sizeof onset.machine, "%.*s", (int)WP_NAME_SIZE_MAX, alarm->subject);
    }
    const struct wp_alarm_onset *known = onset_find(before, &onset);
    if (known) {
        onset.since_ms = known->since_ms;
    }
    if (!onset_find(after, &onset)) {
        WP_ASSERT(after->count < WP_ALARM_ONSETS_MAX);
        after->rows[after->count++] = onset;
    }
    WP_ASSERT(now_ms >= onset.since_ms);
    return (now_ms - onset.since_ms) / 1000;
}

static void alarm_assign(const struct wp_alarm_onsets *before, struct wp_alarm_onsets *after,
    struct wp_alarm *alarm, uint64_t now_ms)
{
    const struct wp_alarm_rule rule = wp_alarm_rule_of(alarm->kind);
    alarm->severity = rule.severity;
    alarm->rises_in_s = 0;
    if (rule.delay_s == 0) {
        return;
    }
    WP_ASSERT(rule.severity > WP_SEVERITY_NOTICE);
    uint64_t lasted_s = age_s(before, after, alarm, now_ms);
    /* To a router that has just started, every other machine looks down. */
    if (lasted_s < rule.delay_s && !(alarm->is_outage && before->has_served)) {
        alarm->severity = rule.severity - 1;
        alarm->rises_in_s = rule.delay_s - (uint32_t)lasted_s;
    }
}

void wp_severity_assign(struct wp_alarm_onsets *onsets, struct wp_judgement *judgement, uint64_t now_ms)
{
    struct wp_alarm_onsets after = {0};
    bool is_serving = true;
    for (uint32_t i = 0; i < judgement->alarm_count; i++) {
        alarm_assign(onsets, &after, &judgement->alarms[i], now_ms);
        is_serving = is_serving && judgement->alarms[i].kind != WP_ALARM_NO_LEADER;
    }
    for (uint32_t i = 0; i < judgement->warning_count; i++) {
        alarm_assign(onsets, &after, &judgement->warnings[i], now_ms);
    }
    after.has_served = onsets->has_served || is_serving;
    *onsets = after;
}

static enum wp_severity highest(const struct wp_alarm *alarms, uint32_t count, enum wp_alarm_kind kind)
{
    enum wp_severity severity = WP_SEVERITY_NOTICE;
    for (uint32_t i = 0; i < count; i++) {
        if (alarms[i].kind == kind) {
            severity = MAX(severity, alarms[i].severity);
        }
    }
    return severity;
}

enum wp_severity wp_severity_of_kind(const struct wp_judgement *judgement, enum wp_alarm_kind kind)
{
    enum wp_severity of_alarms = highest(judgement->alarms, judgement->alarm_count, kind);
    enum wp_severity of_warnings = highest(judgement->warnings, judgement->warning_count, kind);
    return MAX(of_alarms, of_warnings);
}
