#include "client/cli/canvas.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/cli/text.h"

#define SIDE_MAX 2000u /* rows, columns: what no terminal has */

static void cell_set(struct wp_cell *cell, enum wp_look look, const char *text, size_t size)
{
    memcpy(cell->text, text, size);
    cell->size = (uint8_t)size;
    cell->look = (uint8_t)look;
}

int wp_canvas_reset(struct wp_canvas *canvas, unsigned rows, unsigned columns)
{
    rows = rows < 1 ? 1 : rows > SIDE_MAX ? SIDE_MAX : rows;
    columns = columns < 1 ? 1 : columns > SIDE_MAX ? SIDE_MAX : columns;
    struct wp_cell *cells = canvas->cells;
    if (!cells || rows != canvas->rows || columns != canvas->columns) {
        cells = calloc((size_t)rows * columns, sizeof *cells);
        if (!cells) {
            return WP_E_NOMEM;
        }
        wp_canvas_free(canvas);
        canvas->cells = cells;
        canvas->rows = rows;
        canvas->columns = columns;
    }
    canvas->cursor = false;
    for (size_t i = 0; i < (size_t)rows * columns; i++) {
        cell_set(&cells[i], WP_LOOK_PLAIN, " ", 1);
    }
    return WP_OK;
}

void wp_canvas_free(struct wp_canvas *canvas)
{
    if (canvas->cells) {
        explicit_bzero(canvas->cells, (size_t)canvas->rows * canvas->columns * sizeof *canvas->cells);
    }
    free(canvas->cells);
    *canvas = (struct wp_canvas){0};
}

/* An accent goes to the character before it, as long as there is room. */
static void cell_join(struct wp_cell *row, unsigned column, const char *text, size_t size)
{
    while (column > 0 && row[column - 1].size == 0) {
        column--;
    }
    struct wp_cell *cell = column > 0 ? &row[column - 1] : NULL;
    if (cell && cell->size + size <= WP_CELL_SIZE) {
        memcpy(cell->text + cell->size, text, size);
        cell->size = (uint8_t)(cell->size + size);
    }
}

/* Replaces the character before `column`, so that "pulse 150" cannot be cut to "pulse 15". */
static void cut_mark(struct wp_cell *row, unsigned column, enum wp_look look)
{
    if (column > 1 && row[column - 1].size == 0) {
        cell_set(&row[--column], look, " ", 1);
    }
    cell_set(&row[column - 1], look, "…", strlen("…"));
}

unsigned wp_canvas_put(struct wp_canvas *canvas, int row, unsigned column, unsigned end, enum wp_look look,
    const char *text, size_t size)
{
    end = end < canvas->columns ? end : canvas->columns;
    if (row < 0 || (unsigned)row >= canvas->rows) {
        return column;
    }
    struct wp_cell *cells = canvas->cells + (size_t)row * canvas->columns;
    size_t taken;
    for (size_t i = 0; i < size; i += taken) {
        int wide = wp_text_rune_columns(wp_text_rune(text + i, size - i, &taken));
        if (wide == 0 && column <= end) {
            cell_join(cells, column, text + i, taken);
            continue;
        }
        if (wide < 0 || column + (unsigned)wide > end) {
            if (i > 0 && column > 0 && column <= end) {
                cut_mark(cells, column, look);
            }
            break;
        }
        cell_set(&cells[column], look, text + i, taken);
        if (wide == 2) {
            cell_set(&cells[column + 1], look, "", 0);
        }
        column += (unsigned)wide;
    }
    return column;
}

unsigned wp_canvas_say(
    struct wp_canvas *canvas, int row, unsigned column, unsigned end, enum wp_look look, const char *text)
{
    return wp_canvas_put(canvas, row, column, end, look, text, strlen(text));
}

void wp_canvas_fill(struct wp_canvas *canvas, int row, unsigned column, unsigned end, enum wp_look look,
    const char *character)
{
    end = end < canvas->columns ? end : canvas->columns;
    while (column < end && row >= 0 && (unsigned)row < canvas->rows) {
        column = wp_canvas_say(canvas, row, column, end, look, character);
    }
}

char *wp_canvas_text(const struct wp_canvas *canvas)
{
    char *out = malloc((size_t)canvas->rows * (canvas->columns * WP_CELL_SIZE + 1) + 1);
    size_t at = 0;
    for (unsigned row = 0; out && row < canvas->rows; row++) {
        size_t end = at;
        for (unsigned column = 0; column < canvas->columns; column++) {
            const struct wp_cell *cell = &canvas->cells[(size_t)row * canvas->columns + column];
            memcpy(out + at, cell->text, cell->size);
            at += cell->size;
            end = cell->size == 1 && cell->text[0] == ' ' ? end : at;
        }
        at = end;
        out[at++] = '\n';
    }
    if (out) {
        out[at] = '\0';
    }
    return out;
}
