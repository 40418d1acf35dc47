/* What each column of a rota means: what --layout states, or else what its heading says. Pure. */
#ifndef WP_CTL_SCHEDULE_LAYOUT_H
#define WP_CTL_SCHEDULE_LAYOUT_H

#include "ctl/schedule/meaning.h"
#include "ctl/schedule/schedule.h"
#include "ctl/schedule/survey.h"

struct ctl_rota_column {
    char heading[WP_PROFILE_TEXT_MAX + 1];
    char label[WP_PROFILE_TEXT_MAX + 1]; /* What --layout calls it: a unique heading, or "column 3". */
    enum ctl_meaning meaning;
    bool is_stated, is_merged;
    struct ctl_range period;              /* Of a column of names, as stated. */
    struct ctl_range period_read;         /* The same with what its heading adds. */
    bool has_role, has_other, has_shifts; /* So far, in an unknown column. */
};

/* Set `schedule` and `contents`, and zero the rest. */
struct ctl_layout {
    struct ctl_schedule *schedule;
    unsigned contents[CTL_RECORD_CELLS_MAX];
    struct ctl_rota_column columns[CTL_RECORD_CELLS_MAX];
    unsigned count;
    unsigned totals[CTL_MEANS_UNKNOWN + 1]; /* The number of columns with each meaning. */
    enum ctl_meaning holders; /* Each column with this meaning gives an entry: names, people or dates. */
    bool is_grid;             /* The headings of the columns of names may name shifts. */
    const char *chosen;       /* --column, if it may be a heading. */
    const char *role_cell;    /* --column, if it is no heading. */
};

/* Corrects `places`, which has the place of each field by its heading. Asks about what remains unclear. */
void ctl_layout_read(struct ctl_layout *layout, char *const *headings, unsigned count, unsigned *places);

/* The place of the first column with this meaning or a kind of it, or else `count`. */
unsigned ctl_layout_find(const struct ctl_layout *layout, enum ctl_meaning meaning);
bool ctl_layout_has_end_dates(const struct ctl_layout *layout);
bool ctl_layout_is_weekly(const struct ctl_layout *layout);

/* These add answers to a question: one meaning of a column; all that fit its content; and those of the first
 * column whose times are not read, or that is read as times and holds none. */
void ctl_layout_offer(
    const struct ctl_layout *layout, json_t *question, unsigned place, enum ctl_meaning meaning);
void ctl_layout_offer_all(const struct ctl_layout *layout, json_t *question, unsigned place);
void ctl_layout_offer_times(const struct ctl_layout *layout, json_t *question);

/* Returns the new array "columns" of a preview. */
json_t *ctl_layout_describe(const struct ctl_layout *layout);

#endif
