/* Replies: which thread a new message belongs to, and who should get it (docs/developer/threads.md).
 *
 * The request `thread` proposes the recipients, so that a composer can name them. The request `send` then
 * goes to exactly those whom it lists. */
#ifndef WP_CORE_REPLY_H
#define WP_CORE_REPLY_H

#include "client/core/requests.h"
#include "client/core/thread.h"

/* Reads `reply_to`, `quote`, `people` and `personal` of the request `send`, and sets the message's thread and
 * role. With `people`, it also sets its conversation. *ret_page is the key of the thread's page, or 0. */
int wp_reply_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, int64_t *ret_page);
/* Queues the stored reply `key` for each person of its list. */
int wp_reply_send(struct wp_core *core, int64_t key);

/* The request `thread`. */
int wp_thread_request(struct wp_core *core, struct wp_request *request);
/* Turns the request `forward` into the members of a `send`, which the caller owns. */
int wp_forward_request_read(struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* The request `done`. */
int wp_done_request(struct wp_core *core, struct wp_request *request);

#endif
