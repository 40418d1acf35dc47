/* What a text on a page's screen is meant to do: how it sounds, and which act carries it
 * (docs/reference/agent-pages.md, "Pages"). */
#ifndef WP_CORE_TEXT_ACT_H
#define WP_CORE_TEXT_ACT_H

#include "client/core/state/request.h"
#include "proto/page/status.h"

/* Reads the member `manner`, and sets `manner` and `lane` in `send`. Does nothing without that member. */
[[nodiscard]] int wp_manner_read(struct wp_core *core, struct wp_request *request, const struct wp_row *row,
    const Wp__HomeMessage *page, json_t *send);
/* The manner of a text whose lane is set. A released request states only that lane. */
enum wp_manner wp_manner_of(const struct wp_core *core, const json_t *send, const Wp__HomeMessage *page,
    const Wp__HomeMessage *message);
/* Checks the member `as` of a forward. */
[[nodiscard]] int wp_passing_check(
    struct wp_core *core, struct wp_request *request, const Wp__HomeMessage *page);

enum wp_text_route {
    WP_TEXT_BY_LETTERS,     /* The page has no home, or the message stands on no page. */
    WP_TEXT_BY_ACT,         /* The home delivers it. */
    WP_TEXT_BY_ACT_AS_WELL, /* The request has named its recipients, or these get no links. */
};

/* Decides how the new message on the page `page_key` travels. */
enum wp_text_route wp_text_route_choose(
    struct wp_core *core, const json_t *send, int64_t page_key, const Wp__HomeMessage *message);
/* Queues the act that carries the stored message `key`. */
[[nodiscard]] int wp_text_act_queue(
    struct wp_core *core, const json_t *send, int64_t key, enum wp_text_route route);
/* Refuses a text if too many acts wait for its page. */
[[nodiscard]] int wp_text_room_check(struct wp_request *request, const Wp__HomeMessage *page);

#endif
