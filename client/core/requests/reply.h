/* Replies: which thread a new message belongs to, and who should get it (docs/developer/threads.md).
 *
 * A message joins a page only if its request names that page or one of its replies. */
#ifndef WP_CORE_REPLY_H
#define WP_CORE_REPLY_H

#include "client/core/history/thread.h"
#include "client/core/state/request.h"

/* Reads `reply_to`, `quote`, `people` and `personal` of the request `send`, and sets the message's thread and
 * role. With `people`, it also sets its conversation. *ret_page is the key of the thread's page, or 0. */
[[nodiscard]] int wp_reply_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, int64_t *ret_page);

/* The request `thread`. */
[[nodiscard]] int wp_thread_request(struct wp_core *core, struct wp_request *request);
/* If the `people` of a `send` are not all in its thread, sets *ret_requests to a list of the requests that it
 * stands for, which the caller owns: a `forward` for each newcomer, and a `send` if others need one. */
[[nodiscard]] int wp_newcomers_read(struct wp_core *core, struct wp_request *request, json_t **ret_requests);
/* Turns the request `forward` into the members of a `send`, which the caller owns. */
[[nodiscard]] int wp_forward_request_read(
    struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* The same for a `send` that names a `page` in place of its recipients. */
[[nodiscard]] int wp_page_reply_read(struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* Who would get such a reply now. */
json_t *wp_reply_recipients_json(struct wp_core *core, int64_t key, Wp__HomeMessage *page);

#endif
