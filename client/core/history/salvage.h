/* Placeholders for damaged rows of the store, so that one of them hides no other message. */
#ifndef WP_CORE_SALVAGE_H
#define WP_CORE_SALVAGE_H

#include "client/core/state/store.h"

#define WP_DAMAGED_TEXT "(This message is damaged on this device and cannot be shown.)"

/* A message gets WP_DAMAGED_TEXT, and a conversation is rebuilt from its last message. A contact counts as
 * unknown until it is fetched again. Nothing can stand in for keys or queued letters. */
wp_salvage_fn wp_row_salvage;

#endif
