/* Crossed texts (docs/developer/pages.md). An act names the texts that its person's device has displayed, and
 * the page's home marks a text whose writer lacked one. The mark is quoted from this device's own store. */
#ifndef WP_CORE_CROSSING_H
#define WP_CORE_CROSSING_H

#include "client/core/state/core.h"

/* Sets act->shown, in the arena, for an act on the page `key`. */
void wp_crossing_shown_fill(struct wp_core *core, int64_t key, Wp__Act *act);
/* Adds the member `crossed` to a text's JSON, if the status of its page marks it. */
void wp_crossing_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);
/* Loads the message on the page `key` that the status lists with this writer and tag. */
bool wp_crossing_text_find(struct wp_core *core, int64_t key, const char *writer, uint32_t tag,
    struct wp_row *ret_row, Wp__HomeMessage **ret_text);

#endif
