/* Which days a table's rows last. Pure. */
#ifndef WP_CTL_SCHEDULE_SPAN_H
#define WP_CTL_SCHEDULE_SPAN_H

#include "ctl/schedule/row.h"

/* Kinds of end date (meaning.h), for rows with and without times of their own. */
struct ctl_span {
    enum ctl_meaning timed, untimed;
};

/* Asks if the rows leave it open. Marks the rows that --shifts makes continuous. */
struct ctl_span ctl_span_find(const struct ctl_layout *layout, struct ctl_rota_rows *rows);

#endif
