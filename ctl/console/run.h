/* Runs a verb for the console in a child process, so the page has the checks, the role and the audit records
 * of the command line. Any thread. */
#ifndef WP_CTL_CONSOLE_RUN_H
#define WP_CTL_CONSOLE_RUN_H

#include "ctl/command.h"

/* `request` is {"verb": "team add", "words": ["icu"], "options": ["--name=value"]}. The cluster and the
 * authority are those of `console`. A shared console names the `person` who is signed in; otherwise it is
 * NULL.
 *
 * On success, the caller owns *ret_fd, a memory file with {"output": [the verb's JSON, if any], "status": its
 * exit status, "message": its standard error}. WP_E_INVALID: the request is malformed, or the console does
 * not offer that verb or option. WP_E_IO: the child could not run, or was killed. */
[[nodiscard]] int ctl_console_run(
    const struct ctl_arguments *console, const char *person, json_t *request, int *ret_fd);

#endif
