/* Every judgement passes through admin_judge, so requests and the thread share one record of onsets. */
#include "router/admin/alarms.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "router/admin/admin_state.h"

void admin_judge(struct wp_admin *admin, struct wp_overview *overview, struct wp_judgement *ret_judgement)
{
    struct admin_alarms *alarms = &admin->alarms;
    pthread_mutex_lock(&alarms->guard);
    /* An overview that was gathered just before the first user was added must not meet the new marker. */
    overview->had_users = alarms->was_marked_at_start;
    if (wp_overview_holds_users(overview)) {
        wp_user_marker_set(&alarms->marker);
    }
    wp_overview_judge(overview, ret_judgement);
    wp_severity_assign(&alarms->onsets, ret_judgement, wp_clock_boot_ms());
    for (enum wp_alarm_kind kind = 0; kind < WP_ALARM_JUDGED; kind++) {
        wp_alarm_metric_set(kind, wp_severity_of_kind(ret_judgement, kind));
    }
    pthread_mutex_unlock(&alarms->guard);
}

static void watch_run(void *context)
{
    struct wp_overview *overview;
    struct wp_judgement *judgement = malloc(sizeof *judgement);
    if (judgement && !admin_overview(context, &overview)) {
        admin_judge(context, overview, judgement);
        free(overview);
    }
    free(judgement);
}

int wp_admin_alarms_start(struct wp_admin *admin, const char *marker_prefix)
{
    struct admin_alarms *alarms = &admin->alarms;
    pthread_mutex_lock(&alarms->guard);
    wp_user_marker_open(&alarms->marker, marker_prefix, admin->config.cluster_id);
    alarms->was_marked_at_start = alarms->marker.is_set;
    /* The alert rules take a missing sample for a release that has no delays, and fire at once. */
    for (enum wp_alarm_kind kind = 0; kind < WP_ALARM_JUDGED; kind++) {
        wp_alarm_metric_set(kind, WP_SEVERITY_NOTICE);
    }
    pthread_mutex_unlock(&alarms->guard);
    alarms->watch =
        (struct admin_periodic){.name = "alarms", .interval_s = 1, .run = watch_run, .context = admin};
    return admin_periodic_start(&alarms->watch);
}

void wp_admin_alarms_stop(struct wp_admin *admin)
{
    if (admin->alarms.watch.is_running) {
        admin_periodic_stop(&admin->alarms.watch);
        watch_run(admin); /* The first user may have come in the last second. */
    }
}

bool wp_admin_had_users(struct wp_admin *admin)
{
    pthread_mutex_lock(&admin->alarms.guard);
    bool is_set = admin->alarms.marker.is_set;
    pthread_mutex_unlock(&admin->alarms.guard);
    return is_set;
}

/* `list` is the member that holds the word: "alarm" or "warning". */
static json_t *entry_pack(const char *list, const struct wp_alarm *alarm)
{
    json_t *entry = json_pack("{s:s, s:s, s:s}", list, wp_alarm_word(alarm->kind), "text", alarm->text,
        "severity", wp_severity_word(alarm->severity));
    if (alarm->rises_in_s > 0) {
        json_object_set_new(entry, "rises_in_s", json_integer(alarm->rises_in_s));
    }
    return entry;
}

json_t *admin_alarms_pack(const struct wp_judgement *judgement)
{
    json_t *alarms = json_array();
    for (uint32_t i = 0; i < judgement->alarm_count; i++) {
        json_t *entry = entry_pack("alarm", &judgement->alarms[i]);
        json_object_set_new(entry, "subject", json_string(judgement->alarms[i].subject));
        json_array_append_new(alarms, entry);
    }
    return alarms;
}

void admin_warnings_append(json_t *warnings, const struct wp_judgement *judgement)
{
    for (uint32_t i = 0; i < judgement->warning_count; i++) {
        json_array_append_new(warnings, entry_pack("warning", &judgement->warnings[i]));
    }
}

void admin_warning_add(json_t *warnings, enum wp_alarm_kind kind, const char *text)
{
    const struct wp_alarm_rule rule = wp_alarm_rule_of(kind);
    WP_ASSERT(rule.delay_s == 0);
    json_array_append_new(warnings, json_pack("{s:s, s:s, s:s}", "warning", rule.word, "text", text,
                                        "severity", wp_severity_word(rule.severity)));
}
