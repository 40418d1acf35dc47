/* Users' text in the HTML pages that wardpostctl writes. */
#ifndef WP_CTL_IO_HTML_H
#define WP_CTL_IO_HTML_H

#include <stdio.h>

/* Writes `text`, escaped, between two pieces of markup. Writes nothing if `text` is NULL. */
void ctl_html_write(FILE *out, const char *before, const char *text, const char *after);

#endif
