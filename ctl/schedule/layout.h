/* What the columns of a rota mean, apart from its dates and times: which of them name the role's holders, and
 * what the others say about a row. Pure. */
#ifndef WP_CTL_SCHEDULE_LAYOUT_H
#define WP_CTL_SCHEDULE_LAYOUT_H

#include "ctl/csv/records.h"
#include "ctl/schedule/schedule.h"

enum ctl_column_use {
    CTL_COLUMN_NONE,   /* It has no heading, holds times, or is listed in --ignore. */
    CTL_COLUMN_HOLDER, /* A grid has one for each shift. */
    CTL_COLUMN_KIND,   /* Such as "Shift" or "Type". */
    CTL_COLUMN_RIVAL,  /* Such as "Swapped with": it may name another holder. */
    CTL_COLUMN_DETAIL, /* Such as "Notes" or "Phone". */
    CTL_COLUMN_OTHER,
};

/* Set `schedule` and zero the rest. */
struct ctl_layout {
    struct ctl_schedule *schedule;
    char *const *headings; /* Borrowed from the CSV reader. */
    unsigned count;
    enum ctl_column_use uses[CTL_RECORD_CELLS_MAX];
    bool is_grid;          /* The headings of the holders' columns may name shifts. */
    const char *role_cell; /* --column, if it is no heading. */
    bool has_role[CTL_RECORD_CELLS_MAX], has_other[CTL_RECORD_CELLS_MAX]; /* So far, in an unknown column. */
};

/* What a row says about one holder. The caller releases the JSON values, which may be NULL. */
struct ctl_entry {
    bool is_unusual;        /* Its kind is not known to mean time on call. */
    struct ctl_range hours; /* Without `has_time`, it has none. */
    json_t *objection;      /* A sentence: why it cannot be imported. */
    json_t *unread;         /* The cells that may tell it from another row, by heading; kinds in arrays. */
};

/* `known` marks the columns of times and of the role. `person` is the place of a usual heading for the
 * holder, or beyond `count`. Adds a problem if no column has the role's holders. */
void ctl_layout_read(
    struct ctl_layout *layout, char *const *headings, unsigned count, const bool *known, unsigned person);

/* Whether the row's kind is leave or the like, so that it is no shift. */
bool ctl_layout_is_absence(const struct ctl_layout *layout, char *const *cells);

/* Reads a row's cells for the holder in column `place`. */
struct ctl_entry ctl_layout_entry(
    struct ctl_layout *layout, char *const *cells, unsigned place, bool has_times);

#endif
