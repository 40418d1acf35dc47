/* Sends wake-ups to push services. Encryption, DNS and TLS run on a thread of its own, so that they never
 * delay messages. It makes one attempt for each; the shard's leader decides about retries. All functions
 * belong to the loop's thread. */
#ifndef WP_GATEWAY_PUSH_SENDER_H
#define WP_GATEWAY_PUSH_SENDER_H

#include <uv.h>

#include "gateway/relay/push.h"
#include "node/config/config.h"

struct wp_push_sender;

/* Borrows `config`. Leaves *ret_sender alone if push is off. Without `loop` it only checks the settings and
 * files. WP_OK, WP_E_NOMEM, or WP_E_CONFIG with a sentence. */
[[nodiscard]] int wp_push_sender_create(const struct wp_gateway_config *config, uv_loop_t *loop,
    struct wp_push_sender **ret_sender, char *ret_text, size_t text_size);
/* Abandons open requests. The loop must run once more. */
void wp_push_sender_destroy(struct wp_push_sender **sender);
/* `sender` may be NULL. */
struct wp_push_port wp_push_sender_port(struct wp_push_sender *sender);

#endif
