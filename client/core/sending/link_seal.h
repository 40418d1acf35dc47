/* Encrypts a message on a page's screen for everybody who has the page or may get it. */
#ifndef WP_CORE_LINK_SEAL_H
#define WP_CORE_LINK_SEAL_H

#include "client/core/sending/held_parts.h"

#define WP_LINK_LIST_FRESH_MS 15000U /* The cluster refuses a text for a list that has grown since. */
#define WP_LINK_STALE_MAX 10U

/* A queued message with its page, which has a list. */
struct wp_link_text {
    struct wp_acting_page *entry;
    struct wp_row row, page_row;
    Wp__HomeMessage *message, *page;
};

struct wp_link_names {
    size_t count;
    char *list[WP_PLAN_PEOPLE_MAX];
};

/* Has the core take a turn by then. */
void wp_link_wake_at(struct wp_core *core, uint64_t due_ms);
/* Sets when the entry is tried again. The first retry does not wait. */
void wp_link_postpone(struct wp_core *core, struct wp_acting_page *entry);
bool wp_link_refusal_is_temporary(const struct wp_connection_event *event);
/* Whether the cluster has yet to answer for the page, or for its replay after a restore. */
bool wp_link_page_is_queued(const struct wp_core *core, const struct wp_link_text *link);
/* Whether a photo should wait. On a weak connection, it would delay whatever is sent after it. */
bool wp_link_photo_yields(const struct wp_core *core);

/* The addresses to which the outbox sends the message. */
void wp_link_sent_to_find(
    struct wp_core *core, const Wp__HomeMessage *message, struct wp_link_names *ret_addresses);
/* Lists who may need the text from the cluster, and fetches their keys. `newcomer` may be NULL. Returns false
 * while it waits for the keys. */
bool wp_link_readers_find(struct wp_core *core, struct wp_link_text *link, const char *newcomer,
    const struct wp_link_names *sent_to, struct wp_link_names *ret_readers);
/* Removes those whose name has passed to somebody else since the page was written. */
void wp_link_reused_remove(struct wp_core *core, const Wp__HomeMessage *page, struct wp_link_names *readers);
/* Encrypts the message for `readers`, and records in its link who has a key part. NULL: nobody has one. */
Wp__Sealed *wp_link_seal(struct wp_core *core, struct wp_link_text *link, ProtobufCBinaryData id,
    const struct wp_link_names *readers);

#endif
