/* Reduces RTF to its text. Pure. */
#ifndef WP_BRIDGE_MARKUP_RTF_H
#define WP_BRIDGE_MARKUP_RTF_H

#include <glib.h>

#define WP_RTF_START "{\\rtf"
/* These stand where a source was divided, either at the end of a line or anywhere. The second may also have
 * been a tilde of the text. */
#define WP_RTF_SEAM '\x1e'
#define WP_RTF_TILDE_SEAM '\x1f'

/* Appends the text of `source`, which is UTF-8, with the marks of html.h. Text around a document is kept. */
void wp_rtf_text(const char *source, GString *out);

#endif
