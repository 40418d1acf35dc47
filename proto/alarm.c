/* Looks up the rules of alarms, and exports this process's decisions as a metric. */
#include "proto/alarm.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"

static const struct wp_alarm_rule rules[WP_ALARM_HEALTH] = {
#define X(name, word, severity, delay_s) [name] = {word, WP_SEVERITY_##severity, delay_s},
    WP_ALARM_TABLE(X)
#undef X
};

/* The severity plus 1, or 0 if this process has not judged the kind. */
static unsigned exported[WP_ALARM_HEALTH];

struct wp_alarm_rule wp_alarm_rule_of(enum wp_alarm_kind kind)
{
    WP_ASSERT(kind < WP_ALARM_KINDS);
    if (kind < WP_ALARM_HEALTH) {
        return rules[kind];
    }
    /* A check has had its delay on the machine that reports it. */
    const struct wp_health_rule *check = &wp_health_rules[kind - WP_ALARM_HEALTH];
    return (struct wp_alarm_rule){check->word, check->severity, 0};
}

const char *wp_alarm_word(enum wp_alarm_kind kind)
{
    return wp_alarm_rule_of(kind).word;
}

enum wp_alarm_kind wp_alarm_kind_of(const char *word)
{
    enum wp_alarm_kind kind = 0;
    while (kind < WP_ALARM_KINDS && strcmp(wp_alarm_word(kind), word) != 0) {
        kind++;
    }
    return kind;
}

const char *wp_alarm_audience(enum wp_alarm_kind kind)
{
    switch ((int)kind) {
    case WP_ALARM_OVERDUE:
    case WP_ALARM_ROLE_VACANT:
    case WP_ALARM_ROLE_UNREACHABLE:
    case WP_ALARM_UNSTAFFED:
    case WP_ALARM_HEALTH + (int)WP_HEALTH_LAST_RESORT_UNREACHED:
        return "clinical";
    case WP_ALARM_ROLE_GAP:
    case WP_ALARM_HEALTH + (int)WP_HEALTH_PAGE_FALLBACK:
    case WP_ALARM_HEALTH + (int)WP_HEALTH_MESSAGES_UNCOLLECTED:
        return "helpdesk";
    default:
        return "administrator";
    }
}

const char *wp_severity_word(enum wp_severity severity)
{
    static const char *const words[] = {[WP_SEVERITY_NOTICE] = "notice",
        [WP_SEVERITY_WARNING] = "warning",
        [WP_SEVERITY_CRITICAL] = "critical"};
    return words[severity];
}

void wp_alarm_metric_set(enum wp_alarm_kind kind, enum wp_severity severity)
{
    WP_ASSERT(kind < WP_ALARM_HEALTH);
    __atomic_store_n(&exported[kind], severity + 1U, __ATOMIC_RELAXED);
}

[[nodiscard]] static int sample_render(const char *word, unsigned value, struct wp_buffer *out)
{
    char text[128];
    int size = snprintf(text, sizeof text, "wardpost_alarm{alarm=\"%s\"} %u\n", word, value);
    return wp_buffer_append(out, text, (size_t)size);
}

int wp_alarm_metric_render(struct wp_buffer *out)
{
    static const char head[] = "# HELP wardpost_alarm an alarm's severity: 0 none, 1 warning, 2 critical\n"
                               "# TYPE wardpost_alarm gauge\n";
    WP_TRY(wp_buffer_append(out, head, sizeof head - 1));
    for (unsigned kind = 0; kind < WP_ALARM_HEALTH; kind++) {
        unsigned value = __atomic_load_n(&exported[kind], __ATOMIC_RELAXED);
        if (value > 0) {
            WP_TRY(sample_render(rules[kind].word, value - 1, out));
        }
    }
    uint64_t failed = wp_health_own().failed;
    for (unsigned check = 0; check < WP_HEALTH_CHECKS; check++) {
        const struct wp_health_rule *rule = &wp_health_rules[check];
        if (rule->list != WP_HEALTH_LIST_EVIDENCE) {
            WP_TRY(sample_render(rule->word, failed >> check & 1 ? rule->severity : 0, out));
        }
    }
    return WP_OK;
}
