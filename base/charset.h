/* Turns a message body into UTF-8 text for a person. Pure: no I/O, locale or iconv.
 *
 * The encoding is the first that applies:
 *   1. A byte order mark of UTF-8 or UTF-16.
 *   2. The `charset` of the Content Type, if docs/reference/mqtt.md lists it. Valid UTF-8 overrides
 *      ISO-8859-1, ISO-8859-15 and Windows-1252.
 *   3. UTF-16, if no charset is declared and over two thirds of the code units have a zero high byte.
 *   4. UTF-8, with each invalid byte read as Windows-1252. If an unknown charset is declared and the body is
 *      not valid UTF-8, every byte outside ASCII becomes U+FFFD instead.
 *
 * A run of NULs inside the text becomes one U+FFFD. A body is not text if it starts with the signature of a
 * binary file, if it is declared as an image, audio, video or a PDF and is not valid UTF-8, or if most of it
 * is U+FFFD or control characters other than BEL to CR. */
#ifndef WP_BASE_CHARSET_H
#define WP_BASE_CHARSET_H

#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"

/* Replaces the body in *text by its UTF-8 text, without a byte order mark or trailing NULs. `content_type`
 * may be empty. Returns 0 if the text is part of the body, and 1 if it was converted into `arena`, where it
 * takes at most three times the size. On WP_E_NOT_TEXT or WP_E_NOMEM, *text is unchanged. */
[[nodiscard]] int wp_charset_decode(
    struct wp_slice *text, struct wp_slice content_type, struct wp_arena *arena);

/* Returns whether `content_type` declares a supported charset other than UTF-8 and ASCII. */
bool wp_charset_overrides_utf8(struct wp_slice content_type);

/* Returns the code point of a byte in Windows-1252, or U+FFFD if it is undefined. */
uint32_t wp_charset_windows_1252(uint8_t byte);

#endif
