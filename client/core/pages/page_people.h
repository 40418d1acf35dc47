/* A page's list: who has it, and who still has to see it (docs/developer/threads.md, "Links"). The page's
 * home keeps the list. This module fetches it with the RPC `page`, and caches it in HomeMessage.list.
 *
 * The list is the cluster's word. It decides who can read a link, so the user is shown all of it. */
#ifndef WP_CORE_PAGE_PEOPLE_H
#define WP_CORE_PAGE_PEOPLE_H

#include "client/core/state/core.h"

/* The ID under which the cluster most probably follows the page. */
ProtobufCBinaryData wp_page_newest_id(const Wp__HomeMessage *page);
/* Whether the cached answer was fetched at most `age_ms` before `since_ms`, or later. */
bool wp_page_people_are_fresh(const Wp__HomeMessage *page, uint64_t since_ms, uint32_t age_ms);
/* Whether the page has a list that is recent enough to be shown as today's. */
bool wp_page_people_are_current(const struct wp_core *core, const Wp__HomeMessage *page);
/* Fetches the list of the page `key`, unless it can have none or too many RPCs are open. */
void wp_page_people_fetch(struct wp_core *core, int64_t key, const Wp__HomeMessage *page);
/* Takes the final answer to an RPC `page`, and closes that. */
void wp_page_people_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event);

/* The member `list` of the replies to `page` and `details`, or NULL. Fetches the list again if it is old. */
json_t *wp_page_people_json(struct wp_core *core, int64_t key, const Wp__HomeMessage *page);
/* Whether a message that this user sends to `address` reaches `person` without its link. */
bool wp_address_includes(struct wp_core *core, const char *address, const char *person);

#endif
