/* Reads how far a message is linked to its page, and who is on a page's list (docs/developer/threads.md).
 * Nothing here changes a message. */
#ifndef WP_CORE_LINK_STATUS_H
#define WP_CORE_LINK_STATUS_H

#include "client/core/state/core.h"

#define WP_LINK(name) WP__HOME_LINK__STATE__##name

/* Whether the page `key` has queued acts. */
bool wp_acts_wait_for(const struct wp_core *core, int64_t key);
/* Whether a reply still reads "Sending", because its act has no answer yet. */
bool wp_reply_is_awaited(const struct wp_core *core, const Wp__HomeMessage *message);
/* Whether the cluster has refused the link, so that some of the page's people may lack the message. */
bool wp_link_has_failed(const Wp__HomeMessage *message);
/* Whether the cluster may have given a recalled message to people who do not reply to the recall. */
bool wp_link_may_remain(const Wp__HomeMessage *message);

/* Whether the message only stands for a link that this device could not decrypt. */
static inline bool wp_link_is_missing(const Wp__HomeMessage *message)
{
    return message->lost && message->linked;
}

/* The page's list as last fetched, or NULL. */
static inline const Wp__PageState *wp_page_people(const Wp__HomeMessage *page)
{
    return page->list ? page->list->state : NULL;
}

/* Whether the cluster has answered that it keeps no list of the page for this user. */
static inline bool wp_page_is_unlisted(const Wp__HomeMessage *page)
{
    return page->list && !page->list->state;
}

bool wp_page_lists(const Wp__HomeMessage *page, const char *person);

/* Adds the member `link` to a message's JSON. */
void wp_link_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);
/* The note for the status of this user's message, or NULL. */
json_t *wp_link_note(struct wp_core *core, const Wp__HomeMessage *message);

#endif
