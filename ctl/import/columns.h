/* What each column of a staff list or a list of aliases means: what --layout states, or else what its heading
 * says (docs/reference/staff-list.md). Single-threaded. */
#ifndef WP_CTL_IMPORT_COLUMNS_H
#define WP_CTL_IMPORT_COLUMNS_H

#include <limits.h>

#include "ctl/csv/reader.h"
#include "ctl/csv/statement.h"

/* A column's meaning is an index into those of its kind of list, or one of these. */
#define CTL_COLUMN_IGNORED (UINT_MAX - 1)
#define CTL_COLUMN_UNKNOWN UINT_MAX

struct ctl_column_meaning {
    const char *word, *says;
    bool is_required, may_repeat;
};

struct ctl_columns;

struct ctl_list_kind {
    const struct ctl_column_meaning *meanings;
    const struct ctl_csv_column *headings; /* The usual ones of each meaning. The first meaning is the key. */
    unsigned count;
    /* Gets the cell of the first column of each meaning. `csv->cells` has them all. */
    void (*row)(struct ctl_csv *csv, char *const *cells, void *context);
    /* Optional. It may give a meaning to columns that are still unknown. */
    void (*amend)(struct ctl_columns *columns);
    /* Optional. Returns false if the meaning must not be advised for a column with this heading. */
    bool (*fits)(const char *heading, unsigned meaning);
    const char *example; /* Of --layout. */
};

struct ctl_list_column {
    char heading[CTL_LABEL_SIZE], label[CTL_LABEL_SIZE];
    unsigned meaning;
    bool is_stated;
    bool is_singled_out; /* Its statement names it, and is not that about "*". */
};

/* Set `layout`, and zero the rest. */
struct ctl_columns {
    const char *layout; /* The value of --layout, or NULL. */
    const struct ctl_list_kind *kind;
    struct ctl_list_column all[CTL_RECORD_CELLS_MAX];
    unsigned count;
    json_t *question; /* The first one (schedule/advice.h). ctl_columns_finish frees it. */
};

/* Returns CTL_USAGE after printing what is wrong with the statements, or else CTL_OK. */
[[nodiscard]] int ctl_columns_layout_check(const struct ctl_list_kind *kind, const char *layout);

/* Parses UTF-8 text whose lines end with LF, and passes `context` to the kind's function for a row. */
void ctl_columns_parse(struct ctl_columns *columns, const struct ctl_list_kind *kind, struct ctl_csv *csv,
    const char *text, size_t size, void *context);

/* The place of the first column with this meaning, or else `count`. */
unsigned ctl_columns_find(const struct ctl_columns *columns, unsigned meaning);

/* Adds one meaning of a column to the answers of a question. */
void ctl_columns_offer(const struct ctl_columns *columns, json_t *question, unsigned place, unsigned meaning);
/* Takes the question, and makes it a problem of the current line. */
void ctl_columns_ask(struct ctl_columns *columns, struct ctl_csv *csv, json_t *question);

/* Returns a new array like the "columns" of a rota's preview. */
json_t *ctl_columns_describe(const struct ctl_columns *columns);

/* As ctl_csv_finish, and then prints the answers to the question. */
[[nodiscard]] int ctl_columns_finish(struct ctl_columns *columns, struct ctl_csv *csv, const char *path);

#endif
