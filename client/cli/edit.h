/* The line that a person types: UTF-8, a cursor, and what was typed before. Pure. */
#ifndef WP_PERSON_EDIT_H
#define WP_PERSON_EDIT_H

#include <stddef.h>
#include <stdint.h>

#define WP_EDIT_SIZE_MAX 16000u /* bytes of one message; the rest of a paste is refused */
#define WP_EDIT_LINES 50u       /* remembered */

/* Keys beside characters, above all of Unicode. */
enum wp_key {
    WP_KEY_NONE = 0x110000,
    WP_KEY_ENTER,
    WP_KEY_LINE, /* a line end within the text */
    WP_KEY_TAB,
    WP_KEY_ESCAPE,
    WP_KEY_BACKSPACE,
    WP_KEY_DELETE,
    WP_KEY_LEFT,
    WP_KEY_RIGHT,
    WP_KEY_WORD_LEFT,
    WP_KEY_WORD_RIGHT,
    WP_KEY_HOME,
    WP_KEY_END,
    WP_KEY_UP,
    WP_KEY_DOWN,
    WP_KEY_PAGE_UP,
    WP_KEY_PAGE_DOWN,
    WP_KEY_CUT_WORD,  /* before the cursor */
    WP_KEY_CUT_LEFT,  /* all before the cursor */
    WP_KEY_CUT_RIGHT, /* all behind it */
    WP_KEY_AGREE,
    WP_KEY_TAKE,
    WP_KEY_CANT,
    WP_KEY_FORWARD,
    WP_KEY_DONE,
    WP_KEY_STAT,
    WP_KEY_NEW,
    WP_KEY_SELECT,
    WP_KEY_OPEN,
    WP_KEY_DETAILS,
    WP_KEY_DISMISS,
    WP_KEY_SUSPEND,
    WP_KEY_QUIT,
};

struct wp_edit {
    char text[WP_EDIT_SIZE_MAX + 1];
    size_t size;
    size_t cursor; /* byte offset of a character */
    char *lines[WP_EDIT_LINES];
    unsigned line_count;
    unsigned line_at; /* the one that was asked for; line_count: none */
};

/* Takes a character or a key. 1: done; 0: the key means nothing here (or there is no room). */
int wp_edit_key(struct wp_edit *edit, uint32_t key);

/* Another text, ended by NUL, with the cursor at its end. */
void wp_edit_set(struct wp_edit *edit, const char *text);

/* Remembers the text for WP_KEY_UP and empties the line. */
void wp_edit_keep(struct wp_edit *edit);

/* Wipes and frees everything; empty and usable again. */
void wp_edit_free(struct wp_edit *edit);

#endif
