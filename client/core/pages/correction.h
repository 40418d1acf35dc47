/* A person corrects a page by sending a new one that names it (docs/developer/recall.md, "Corrections"). The
 * old page keeps its text and its replies. */
#ifndef WP_CORE_CORRECTION_H
#define WP_CORE_CORRECTION_H

#include "client/core/state/core.h"

/* Copies Letter.corrects to a message that is about to be stored, if that has its writer's authority. */
void wp_correction_read(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message);
/* Ends the page that the stored message `key` corrects, if there is one. The cluster has accepted `message`.
 */
void wp_correction_apply(struct wp_core *core, int64_t key, const Wp__HomeMessage *message);
/* Completes a letter just before it is encrypted. */
void wp_correction_fill(struct wp_core *core, Wp__Letter *letter);

#endif
