/* A new page that quotes an older message in words, because no home can take a text or a forward for that
 * message: it is chat, or its page is full or no longer tracked (docs/developer/pages.md, "Refusals").
 *
 * The functions that make such a page return the members of its `send`, which the caller owns. */
#ifndef WP_CORE_QUOTING_PAGE_H
#define WP_CORE_QUOTING_PAGE_H

#include "client/core/state/request.h"

/* For the request `forward` of the message `key`. A page is quoted with its texts. */
[[nodiscard]] int wp_quoting_forward_make(
    struct wp_core *core, struct wp_request *request, int64_t key, json_t **ret_send);
/* For a reply to the page `key`, whose `text`, `photo`, `manner` and `ends_draft` are in `reply`. */
[[nodiscard]] int wp_continuation_make(
    struct wp_core *core, struct wp_request *request, int64_t key, const json_t *reply, json_t **ret_send);
/* For the request `continue`. */
[[nodiscard]] int wp_continue_request_read(
    struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* Marks the refused reply as sent, once its new page is stored. */
[[nodiscard]] int wp_continue_request_end(struct wp_core *core, struct wp_request *request);

#endif
