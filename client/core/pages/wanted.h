/* The notice `wanted`: somebody lacks a page or one of its messages, because nobody could encrypt it for them
 * (docs/developer/threads.md, "Passing on"). This is the only case in which a device passes a linked message
 * on by itself. */
#ifndef WP_CORE_WANTED_H
#define WP_CORE_WANTED_H

#include "client/core/pages/wanted_store.h"

/* The list of a page or team has arrived. */
static inline void wp_wanted_list_arrived(struct wp_core *core)
{
    if (core->wanted_since_ms != 0) {
        wp_wanted_review(core);
    }
}
/* Queues the copies that are due. Resets the arena. */
void wp_wanted_turn(struct wp_core *core);

#endif
