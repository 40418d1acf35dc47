/* The texts by which a reply or a copy makes sense alone on a device of release 0.3.0 or earlier.
 *
 * Later devices show a quotation from their own store, so that nobody can misquote and a recall removes it.
 */
#ifndef WP_CORE_QUOTATION_H
#define WP_CORE_QUOTATION_H

#include "client/core/state/core.h"

/* Puts an excerpt of what the letter answers before its text, and records in that message that it did. */
void wp_quotation_fill(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter);
/* The whole text of a message, after who wrote it and to whom. It does not use the store. */
struct wp_slice wp_forward_text(
    struct wp_core *core, const Wp__HomeMessage *message, const char *address, struct wp_slice text);

#endif
