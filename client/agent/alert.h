/* For a person who looks elsewhere: runs the program of the setting `alert` when a STAT message came. The
 * loop's thread only. */
#ifndef WP_AGENT_ALERT_H
#define WP_AGENT_ALERT_H

#include <jansson.h>
#include <stdbool.h>
#include <uv.h>

#include "proto/address.h"

#define WP_ALERTS_MAX 8u

struct wp_alert_run {
    uv_process_t process;
    struct wp_alert *alert;
    bool open;
    uint64_t start_ms; /* on the loop's clock */
};

struct wp_alert {
    uv_loop_t *loop;
    char *program; /* borrowed; empty: none */
    uv_timer_t pause;
    struct wp_alert_run runs[WP_ALERTS_MAX];
    int64_t key; /* of the newest message that was one to tell: each is told once */
    bool waits;  /* the message below has not been told */
    char from[WP_NAME_SIZE_MAX + 1];
    char team[WP_NAME_SIZE_MAX + 1]; /* empty: to this person alone */
    char time[24];                   /* seconds since 1970 */
    char failure[64];                /* How the last run failed; empty if it succeeded. */
};

void wp_alert_start(uv_loop_t *loop, char *program, struct wp_alert *alert);

/* Any event that programs are told. The program gets sender, lane, team and time as arguments, never the
 * text. It is started once a second at most, for the last message then. When WP_ALERTS_MAX run, the oldest is
 * killed for the next one. */
void wp_alert_event(struct wp_alert *alert, const json_t *event);

/* A new string that says why the program cannot run, or that its last run failed; otherwise NULL. */
json_t *wp_alert_warning(const struct wp_alert *alert);

/* Waits for no program. */
void wp_alert_stop(struct wp_alert *alert);

#endif
