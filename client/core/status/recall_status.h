/* Reads the status of a recalled message. Nothing here changes a message; recall.h does that. */
#ifndef WP_CORE_RECALL_STATUS_H
#define WP_CORE_RECALL_STATUS_H

#include "client/core/state/core.h"

/* In place of a person, it marks the id of a recall among the other ids of its message. */
#define WP_RECALL_ALIAS "*"

/* Whether this device sends a recall for the message. */
static inline bool wp_recall_is_here(const Wp__HomeMessage *message)
{
    return message->mine && message->recall && message->recall->here && !message->recall->cancelled;
}

/* Whether a cover may have been given the text, and not only a notice. `cover` is a username or a team. */
bool wp_recall_concerns(const Wp__HomeMessage *message, const char *cover);
/* Adds the members `recalled` and `withdrawn` to a message's JSON. */
void wp_recall_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);

#endif
