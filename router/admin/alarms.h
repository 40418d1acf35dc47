/* This router's one opinion of the cluster's health. The admin API and the metric wardpost_alarm both give
 * it. A thread renews it each second, so that alarms are timed while nobody asks. */
#ifndef WP_ROUTER_ADMIN_ALARMS_H
#define WP_ROUTER_ADMIN_ALARMS_H

#include <jansson.h>

#include "cluster/meta/severity.h"
#include "node/user_marker.h"
#include "router/admin/periodic.h"

struct wp_admin;

struct admin_alarms {
    struct admin_periodic watch;
    pthread_mutex_t guard; /* Of the members below. It is never held while waiting for a reactor. */
    struct wp_alarm_onsets onsets;
    struct wp_user_marker marker;
    bool was_marked_at_start;
};

/* Starts the thread. The reactors must be running. `marker_prefix` is as for wp_user_marker_open. WP_OK or
 * WP_E_NOMEM. */
[[nodiscard]] int wp_admin_alarms_start(struct wp_admin *admin, const char *marker_prefix);
/* Call it before the reactors stop. */
void wp_admin_alarms_stop(struct wp_admin *admin);
/* Whether this router knows that the cluster has had users. Any thread. */
bool wp_admin_had_users(struct wp_admin *admin);

/* Judges a fresh overview, with severities, and updates the metric. Any thread. */
void admin_judge(struct wp_admin *admin, struct wp_overview *overview, struct wp_judgement *ret_judgement);
json_t *admin_alarms_pack(const struct wp_judgement *judgement);
void admin_warnings_append(json_t *warnings, const struct wp_judgement *judgement);
/* Appends a warning that the judgement cannot find. Its kind must have no delay. */
void admin_warning_add(json_t *warnings, enum wp_alarm_kind kind, const char *text);

#endif
