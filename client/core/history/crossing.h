/* Crossed texts (docs/developer/pages.md). An act names the texts that its person's device has displayed, and
 * the page's home marks a text whose writer lacked one. The mark is quoted from this device's own store. */
#ifndef WP_CORE_CROSSING_H
#define WP_CORE_CROSSING_H

#include "client/core/state/core.h"

/* Sets act->shown, in the arena, for an act on the page `key`. */
void wp_crossing_shown_fill(struct wp_core *core, int64_t key, Wp__Act *act);
/* Adds the member `crossed` to a text's JSON, if the status of its page marks it. */
void wp_crossing_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);
/* Sends a quiet event for each crossed text that the page's status has gained after the number `since`. */
void wp_crossing_events_send(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, uint32_t since);

#endif
