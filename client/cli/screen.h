/* The terminal: keys in, canvas out. The only file that knows ncurses. One at a time, main thread. */
#ifndef WP_PERSON_SCREEN_H
#define WP_PERSON_SCREEN_H

#include <stdint.h>

#include "client/cli/canvas.h"

/* Takes the terminal over. WP_OK; WP_E_CONFIG: standard input or output is no terminal, or of an unknown
 * kind, with a sentence on standard error. */
int wp_screen_open(void);

/* Gives the terminal back as it was. */
void wp_screen_close(void);

/* The next character or WP_KEY_* (person/edit.h) that was typed, or WP_KEY_NONE when there is none. */
uint32_t wp_screen_key(void);

void wp_screen_size(unsigned *ret_rows, unsigned *ret_columns);
void wp_screen_show(const struct wp_canvas *canvas);
void wp_screen_bell(void);

#endif
