/* Chooses the text that a mail program would show from the parts of a mail (RFC 2046). No I/O; any thread. */
#ifndef WP_BRIDGE_SMTP_BODY_H
#define WP_BRIDGE_SMTP_BODY_H

#include <gmime/gmime.h>

/* Appends the text of `part`, and returns how many of its parts are not shown. */
unsigned wp_mail_body(GMimeObject *part, GString *out);

/* Appends `line` on a line of its own, unless it is empty. */
void wp_mail_line_add(GString *text, const char *line);

#endif
