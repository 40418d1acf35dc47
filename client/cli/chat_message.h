/* One message on the canvas, with what stands above it: the day, the line above what is new, a warning about
 * keys. */
#ifndef WP_PERSON_CHAT_MESSAGE_H
#define WP_PERSON_CHAT_MESSAGE_H

#include <jansson.h>

#include "client/cli/canvas.h"

/* Where messages are drawn: rows `top` to before `bottom`, columns `left` to before `right`. */
struct wp_area {
    int top;
    int bottom;
    unsigned left;
    unsigned right;
};

struct wp_message_style {
    struct wp_canvas *canvas; /* NULL: only count the rows */
    struct wp_area area;
    unsigned name_columns;
    json_int_t unread_key; /* the line "new" stands above this one */
};

/* Draws from `row` on, which may be above the area, and returns the number of rows. `previous` may be NULL.
 */
int wp_message_draw(
    const struct wp_message_style *style, const json_t *message, const json_t *previous, int row);

#endif
