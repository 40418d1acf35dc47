/* Reads a table from CSV as spreadsheets and database tools save it, and knows nothing of what the rows mean.
 * It finds the encoding, the delimiter and the header, skips what is not data, and refuses shifted rows.
 * Single-threaded. */
#ifndef WP_CTL_CSV_READER_H
#define WP_CTL_CSV_READER_H

#include <jansson.h>
#include <stddef.h>

#include "base/input.h"

#define CTL_CSV_DELIMITERS ",;\t|"
#define CTL_CSV_ROWS_MAX 200000U
#define CTL_CSV_COLUMNS_MAX 16U /* Of a format. */
#define CTL_CSV_HEADINGS_MAX 16U
#define CTL_CSV_REMARKS_MAX 20U /* Problems, and warnings of each kind, that are kept. */

/* One reading. Set `literal`, zero the rest, and free it with ctl_csv_finish. */
struct ctl_csv {
    bool literal;     /* Take every row and cell as written. */
    json_t *problems; /* Sentences. If there is any, no row may be used. */
    json_t *warnings;
    json_t *kinds;          /* The number of warnings with each format. */
    unsigned warning_count; /* Also those that were not kept. */
    unsigned line;          /* On which the current row begins. */
    char *const *cells;     /* All cells of that row, by their place. */
    unsigned placeholders;  /* Cells that were read as empty. */
    char placeholder[64];   /* The first of them, with its line. */
};

struct ctl_csv_column {
    const char *headings[CTL_CSV_HEADINGS_MAX]; /* In any case and punctuation. Of several in one file,
                                                   the first here wins. */
    bool lax; /* A number that never gets the file refused: it may repeat, and is no evidence of a shift. */
};

/* The position of `cell` among the column's headings, with similar ones after all others, or UINT_MAX. */
unsigned ctl_csv_heading_rank(const struct ctl_csv_column *column, const char *cell);

struct ctl_csv_line {
    const char *start, *end;
    unsigned number;
    char delimiter;
};

/* Advances to the next line that may be a header, or returns false. A quoted heading may have line breaks,
 * and then `number` is that of its last line. Start with `end` at the beginning of the text. */
bool ctl_csv_line_next(struct ctl_csv_line *line, const char *end);

struct ctl_csv_format {
    const struct ctl_csv_column *columns; /* The first is the key. */
    unsigned column_count;
    /* Gets a tidied cell for each column, empty if the file has none. It may change them. */
    void (*row)(struct ctl_csv *csv, char *const *cells, void *context);
    /* Gets the header, which may lack the key. `places` has the place of each column by its usual heading, or
     * UINT_MAX, and may be changed. */
    void (*header)(char *const *headings, unsigned count, unsigned *places, void *context);
    /* May choose another `line` of the text as the header. Its `start` is NULL if no
     * heading is known. If that stays so, nothing is read, and the caller must report it. */
    void (*locate)(
        const char *text, const char *end, const unsigned *places, struct ctl_csv_line *line, void *context);
    bool is_grid; /* A table needs no key, any column may be in use, and cells may look like headings. */
};

/* Reads a file in `encoding`, or with NULL in any of base/input.h. Returns an exit status, and prints what is
 * wrong. */
[[nodiscard]] int ctl_csv_load(const char *path, const char *encoding, struct wp_input *ret_input);
/* The same for a file that messages call `name`. */
[[nodiscard]] int ctl_csv_load_as(
    const char *path, const char *name, const char *encoding, struct wp_input *ret_input);

/* Parses UTF-8 text whose lines end with LF. */
void ctl_csv_parse(
    struct ctl_csv *csv, const struct ctl_csv_format *format, const char *text, size_t size, void *context);

/* Prints the warnings and problems, unless `path` is NULL, and frees them. Returns CTL_OK or CTL_REFUSED. */
[[nodiscard]] int ctl_csv_finish(struct ctl_csv *csv, const char *path);

/* These are about the current line. */
void ctl_csv_problem(struct ctl_csv *csv, const char *format, ...) __attribute__((format(printf, 2, 3)));
void ctl_csv_warning(struct ctl_csv *csv, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* A warning that is kept beyond CTL_CSV_REMARKS_MAX, because the import succeeds without the cell. */
void ctl_csv_cell_skipped(struct ctl_csv *csv, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Turns the problems, which must all be about one entry, into warnings that it is skipped. */
void ctl_csv_demote(struct ctl_csv *csv);
/* Notes that a placeholder was read as an empty cell. One warning covers all of them. */
void ctl_csv_emptied(struct ctl_csv *csv, const char *cell);

/* A cell as it may be quoted on a terminal. */
const char *ctl_csv_shown(const char *cell);

#endif
