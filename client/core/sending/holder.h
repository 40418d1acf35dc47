/* Keeps letters that were meant for a user who left from reaching the next holder of the name. */
#ifndef WP_CORE_HOLDER_H
#define WP_CORE_HOLDER_H

#include "client/core/state/core.h"

/* Whether the letter, addressed to `contact` alone, may leave: WP_OK or WP_E_REASSIGNED. Refused are what was
 * written before the name was reused, a reply or copy from an earlier holder's thread, and the text written
 * into an earlier holder's conversation up to the first such refusal, which tells the sender. */
[[nodiscard]] int wp_holder_check(struct wp_core *core, Wp__HomeContact *contact,
    const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);

#endif
