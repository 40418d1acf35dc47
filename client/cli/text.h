/* Text on a terminal: what others wrote is text there and nothing more. Pure, but for the locale, which says
 * how wide a character is: call wp_text_init once. "Clean" text is what wp_text_clean returns. */
#ifndef WP_PERSON_TEXT_H
#define WP_PERSON_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The person's locale, or C.UTF-8 when that one knows no UTF-8. WP_OK or WP_E_CONFIG. */
int wp_text_init(void);

/* The first character of `text`, which is not empty, and its bytes. U+FFFD for a byte that is no UTF-8. */
uint32_t wp_text_rune(const char *text, size_t size, size_t *ret_size);

/* Writes one character; its size, 1 to 4. */
size_t wp_text_encode(uint32_t rune, char ret_text[4]);

/* Columns of a character: 0 (joins the one before it), 1 or 2; -1: not for a terminal. */
int wp_text_rune_columns(uint32_t rune);

/* A copy for the terminal, ended by NUL: control characters become visible signs, what changes direction or
 * the shape of others goes, tabs are spaces. Line ends stay when `lines`, else they are spaces. NULL when out
 * of memory; freed by the caller, who wipes it where that matters. */
char *wp_text_clean(const char *text, size_t size, bool lines);

/* Columns of clean text without line ends. */
unsigned wp_text_columns(const char *text, size_t size);

/* Bytes from the beginning of clean text that fit into so many columns. */
size_t wp_text_fit(const char *text, size_t size, unsigned columns);

/* The first line of clean text when it is wrapped at spaces: its bytes, and in ret_next where the next one
 * begins
 * (`size`: there is none). At least one character is taken. */
size_t wp_text_line(const char *text, size_t size, unsigned columns, size_t *ret_next);

#endif
