/* Reads the members of a body whose sender has pasted text into a template without escaping it. Pure.
 *
 * `text` is UTF-8. The result is a new object, or NULL. A name that occurs again has spaces appended. */
#ifndef WP_BRIDGE_HTTP_SALVAGE_H
#define WP_BRIDGE_HTTP_SALVAGE_H

#include <jansson.h>

#include "base/bytes.h"

json_t *wp_salvage_json(struct wp_slice text);
/* For application/x-www-form-urlencoded. */
json_t *wp_salvage_form(struct wp_slice text);

#endif
