/* Reduces HTML to its text. Pure. */
#ifndef WP_BRIDGE_MARKUP_HTML_H
#define WP_BRIDGE_MARKUP_HTML_H

#include <glib.h>

/* Appends the text of `html`, which is UTF-8. What is not clearly markup is kept. */
void wp_html_text(const char *html, GString *out);

#endif
