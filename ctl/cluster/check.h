/* `cluster status --check`: the cluster's decision in the form of a Nagios plug-in.
 *
 * The exit status is 0 (OK), 1 (WARNING), 2 (CRITICAL) or 3 (UNKNOWN), whatever goes wrong. The first line of
 * standard output is a summary. No line has "|", after which Nagios expects performance data. */
#ifndef WP_CTL_CLUSTER_CHECK_H
#define WP_CTL_CLUSTER_CHECK_H

#include "ctl/command.h"
#include "proto/alarm.h"

/* Checks the option --audience, and returns an exit status. */
[[nodiscard]] int ctl_audience_check(const struct ctl_arguments *arguments);
/* Removes the alarms and warnings of other audiences from the view. */
void ctl_audience_select(json_t *view, const char *audience);

/* Gives a `severity` to each alarm and warning of the view that lacks one, because this program made it.
 * Then sets the view's `health`, and returns it. */
enum wp_severity ctl_health_complete(json_t *view);
/* Prints a completed view as the check's result. */
void ctl_check_print(const json_t *view, bool json);

/* Whether the command line asks for the check. It need not be valid. */
bool ctl_check_is_asked(int argc, char **argv);
/* Runs the whole program, and turns any failure, with its messages, into the result UNKNOWN. */
[[nodiscard]] int ctl_check_run(int (*program)(int argc, char **argv), int argc, char **argv);

#endif
