/* Turns a message body into UTF-8 text for a person. Pure: no I/O, locale or iconv.
 *
 * The encoding is the first that applies:
 *   1. A byte order mark of UTF-8 or UTF-16.
 *   2. The `charset` of the Content Type, if docs/protocol.md lists it. Where a body is declared as UTF-8 and
 * is not, its invalid bytes are read as Windows-1252.
 *   3. UTF-8, if the body is valid UTF-8.
 *   4. Windows-1252, unless an unknown charset, an image, audio, video or a PDF is declared.
 *
 * A body is not text if no encoding applies, if it has a NUL other than at the end of its text, if most of it
 * is undefined or control characters other than BEL to CR, or if it is read by rule 4 and has a control
 * character that text does not use. */
#ifndef WP_BASE_CHARSET_H
#define WP_BASE_CHARSET_H

#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"

/* Replaces the body in *text by its UTF-8 text, without a byte order mark or trailing NULs. `content_type`
 * may be empty. Returns 0 if the text is part of the body, and 1 if it was converted into `arena`, where it
 * takes at most three times the size. On WP_E_NOT_TEXT or WP_E_NOMEM, *text is unchanged. */
int wp_charset_decode(struct wp_slice *text, struct wp_slice content_type, struct wp_arena *arena);

/* Returns the code point of a byte in Windows-1252, or U+FFFD if it is undefined. */
uint32_t wp_charset_windows_1252(uint8_t byte);

#endif
