/* Case folding and JSON conversion of text that may contain invalid UTF-8. Pure. */
#ifndef WP_CORE_FOLD_H
#define WP_CORE_FOLD_H

#include <jansson.h>

#include "base/buffer.h"
#include "base/bytes.h"

/* Appends the text in lower case, without accents and apostrophes. Invalid UTF-8 is copied unchanged. WP_OK
 * or WP_E_NOMEM. */
[[nodiscard]] int wp_text_fold(struct wp_slice text, struct wp_buffer *out);
/* Returns a JSON string, or NULL if out of memory. Invalid UTF-8 is read as Windows-1252, NUL as U+FFFD. */
json_t *wp_text_json(struct wp_slice text);

#endif
