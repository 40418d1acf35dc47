#include "ctl/io/html.h"

#include <string.h>

void ctl_html_write(FILE *out, const char *before, const char *text, const char *after)
{
    if (!text) {
        return;
    }
    (void)fputs(before, out);
    for (; *text; text++) {
        if (strchr("&<>\"'", *text)) {
            (void)fprintf(out, "&#%d;", *text);
        } else {
            (void)fputc(*text, out);
        }
    }
    (void)fputs(after, out);
}
