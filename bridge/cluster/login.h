/* Keeps one device of a sender logged in to a gateway. The loop's thread only.
 *
 * Its credentials are USER@DEVICE.pem and .key in the credentials directory if they are there, and otherwise
 * USER@DEVICE.secret. After a refusal it reads them again and retries, because nobody attends a bridge. */
#ifndef WP_BRIDGE_CLUSTER_LOGIN_H
#define WP_BRIDGE_CLUSTER_LOGIN_H

#include "client/mqtt/device.h"
#include "node/config/bridge.h"
#include "proto/address.h"

/* The owner sets the members up to `down` and zeroes the rest. It must ignore answers that it does not await.
 */
struct wp_bridge_login {
    const struct wp_bridge_config *config;
    const char *user;
    bool stat;
    void *context;
    void (*event)(void *context, const struct wp_connection_event *event); /* UP, PUBLISHED or ANSWER. */
    void (*down)(void *context); /* After UP. Open publishes must be withdrawn before this returns. */

    struct wp_device *device; /* Not NULL while `up`. */
    bool up, stopping, complained, is_health_pending;
    uint64_t expires_s; /* Of its certificate, or 0. */
    uv_timer_t timer;   /* Reports the bridge's health while there is a device, and otherwise retries. */
};

/* Whether the credentials are usable. WP_E_CONFIG or WP_E_NOT_FOUND, with a sentence. */
[[nodiscard]] int wp_bridge_login_check(
    const struct wp_bridge_login *login, char *ret_text, size_t text_size);

void wp_bridge_login_start(struct wp_bridge_login *login, uv_loop_t *loop);
/* Reads a renewed certificate for the next connection. On failure it logs, and keeps the previous one. */
void wp_bridge_login_reload(struct wp_bridge_login *login);
/* The struct must live until the loop has ended. */
void wp_bridge_login_stop(struct wp_bridge_login *login);

#endif
