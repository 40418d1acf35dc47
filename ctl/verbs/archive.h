/* The verbs' side of the archive of response times. Each prints its errors and returns an exit status. */
#ifndef WP_CTL_VERBS_ARCHIVE_H
#define WP_CTL_VERBS_ARCHIVE_H

#include "ctl/command.h"

/* The verb `report archive`. */
[[nodiscard]] int ctl_archive_run(const struct ctl_arguments *arguments);

/* Answers a valid `body` of POST /v1/report from a directory alone. The new report has no members about the
 * live traces. */
[[nodiscard]] int ctl_archive_report(const char *directory, const json_t *body, json_t **ret_report);

#endif
