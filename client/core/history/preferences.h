/* Which chats the user has pinned or muted. They are one stored value, which outlives the chats' messages. */
#ifndef WP_CORE_PREFERENCES_H
#define WP_CORE_PREFERENCES_H

#include "client/core/state/core.h"

#define WP_PINS_MAX 64U

/* The list is empty after a failure. */
Wp__HomePreferences wp_preferences_load(struct wp_core *core);
/* The chat's entry, or one without any choice. */
Wp__ChatPreference wp_preference_get(struct wp_core *core, const char *chat);
/* Stores each setting of `choice` that is newer than the stored one, and sends the event `preference`.
 * WP_E_INVALID: it names no person or team. WP_E_FULL: too many chats would be pinned or muted. */
[[nodiscard]] int wp_preference_merge(struct wp_core *core, const Wp__ChatPreference *choice);
/* Adds `pinned` and `muted_until` to the entries of a list of chats. */
void wp_preferences_json_add(struct wp_core *core, json_t *chats);

/* Whether the message has nothing to do with any page, so that its reader may mute it. */
bool wp_message_is_chat(const Wp__HomeMessage *message);
bool wp_message_is_muted(struct wp_core *core, const Wp__HomeMessage *message);

#endif
