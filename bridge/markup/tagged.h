/* Reads text that may have HTML tags, although nothing declares it as HTML. Pure. All text is UTF-8. */
#ifndef WP_BRIDGE_MARKUP_TAGGED_H
#define WP_BRIDGE_MARKUP_TAGGED_H

#include <glib.h>

/* The number of elements that `text` begins and that need an end tag, less the number that it ends. */
[[nodiscard]] int wp_tagged_depth(const char *text);

/* If `text` is HTML, appends its text and returns true. */
bool wp_tagged_text(const char *text, GString *out);

#endif
