/* Turns the members of a body and the arguments of its URL into pages. It warns the exchange of what it does
 * not understand. */
#ifndef WP_BRIDGE_HTTP_MEMBERS_H
#define WP_BRIDGE_HTTP_MEMBERS_H

#include "bridge/http/body.h"

/* The pages borrow from the body, the request and the other members. */
struct wp_json_pages {
    struct wp_bridge_page pages[WP_BRIDGE_RECIPIENTS_MAX];
    size_t count;
    const char *problem; /* After WP_E_INVALID. */
    bool may_page;       /* Cleared if it turns out to be a cancellation, or to have no text. */
    struct wp_buffer text, extras;
    json_t *strings;
};

/* `lane` applies if the request names none. Returns WP_OK, WP_E_INVALID or WP_E_NOMEM. Always free `members`
 * afterwards. */
[[nodiscard]] int wp_json_pages_read(struct wp_exchange *exchange, const struct wp_bridge_request *request,
    const struct wp_request_body *body, Wp__Lane lane, struct wp_json_pages *members);
void wp_json_pages_free(struct wp_json_pages *members);

/* Raises *lane by the URL's arguments such as "priority", other than "lane". Returns whether one counted. */
bool wp_priority_arguments_read(
    struct wp_exchange *exchange, const struct wp_bridge_request *request, Wp__Lane *lane);

#endif
