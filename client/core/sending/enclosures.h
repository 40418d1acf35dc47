/* The copies that an act encloses for somebody whom it brings into a page, so that nobody is made responsible
 * without the texts. Each is a letter with `passed` (pages/copies.h), and is encrypted like a link. */
#ifndef WP_CORE_ENCLOSURES_H
#define WP_CORE_ENCLOSURES_H

#include "client/core/sending/link_seal.h"

/* Whether this device has every text that the page's list names, or a placeholder for it. */
bool wp_enclosures_are_complete(struct wp_core *core, const struct wp_link_text *link);
/* Fills `enclosures`, `enclosed` and `left_out` for ask->newcomer, in the arena, and notes in `queued` what
 * was enclosed. Returns false if the page itself cannot be. */
bool wp_enclosures_make(
    struct wp_core *core, const struct wp_link_text *link, Wp__HomeAct *queued, Wp__ActAsk *ask);
/* The home has queued the copies. Records each in its message, so that the user sees it and a recall follows
 * it. */
void wp_enclosures_record(struct wp_core *core, const Wp__HomeAct *queued);
/* The same if message `key` is the note of a forward that has left without a reply. It is about to be
 * recalled, and that recall can overtake the copies unless it names them. */
void wp_enclosures_presume(struct wp_core *core, int64_t key, const Wp__HomeMessage *note);

#endif
