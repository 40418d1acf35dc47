/* Relates an integration's reports that have the same link key (docs/integrator/corrections.md, "Later
 * reports"). Each report stays a message of its own. */
#ifndef WP_CORE_REPORTS_H
#define WP_CORE_REPORTS_H

#include "client/core/state/core.h"

#define WP_LATER_REPORTS_MAX 32U /* Of one link key's reports, the newest arrivals count. */

struct wp_later_reports {
    size_t count;
    int64_t keys[WP_LATER_REPORTS_MAX]; /* In the order in which they were issued. */
};

/* Sets message->report from the letter, unless that has no link key or is a person's. */
void wp_report_read(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message);
/* Gives a letter that passes the message on its link key. */
void wp_report_write(const Wp__HomeMessage *message, Wp__Letter *letter);
/* Relates the message that has just been stored under `key` to its earlier and later reports. */
void wp_report_file(struct wp_core *core, int64_t key, const Wp__HomeMessage *message);
/* Lists the stored reports that are later than the message `key`. The bodies of rows are invalid afterwards.
 */
void wp_later_reports_load(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *message, struct wp_later_reports *ret_reports);

#endif
