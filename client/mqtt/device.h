/* A device at work on a libuv loop: connection + stream + reconnect with jittered back-off over several
 * gateways. The loop's thread only.
 *
 * It wakes up for bytes, for the keep-alive and, while connected, every 15 s at the latest, so that it is
 * noticed soon when the machine slept. A connection that is dead without having said so is noticed within
 * 18 s (three quarters of the keep-alive, and 6 s), or 10 s when something is unanswered. */
#ifndef WP_CLIENT_DEVICE_H
#define WP_CLIENT_DEVICE_H

#include <uv.h>

#include "client/mqtt/connection.h"
#include "client/mqtt/profile.h"
#include "client/mqtt/retry.h"
#include "client/mqtt/stream.h"

struct wp_device;

struct wp_device_callbacks {
    void *context;
    /* Any event of the connection. REFUSED ends the device (`ended` follows) unless the refusal is one that
     * may pass (`offline` follows). The first refusal for a wrong clock in a row is not told: the device
     * takes the cluster's time and tries again at once. */
    void (*event)(void *context, const struct wp_connection_event *event);
    /* No stream at the moment; tried again by itself. `why` is one sentence. */
    void (*offline)(void *context, const char *why);
    /* The device ended: after wp_device_stop, or refused for good. It is gone after the call. */
    void (*ended)(void *context);
    /* Appends the password for the attempt that begins now, NUL-terminated (as wp_token_write does), in place
     * of profile.secret; it is wiped here after use. `time_ms` is the cluster's time as far as it is known
     * and grows with each call; whoever starts the device again later gives the last one as
     * profile.token_ms. WP_OK or an error, which counts as a failed attempt. NULL: profile.secret. */
    int (*password)(void *context, uint64_t time_ms, struct wp_buffer *out);
};

/* WP_OK, WP_E_NOMEM, WP_E_INVALID, WP_E_CONFIG (with a sentence). Starts to connect at once. */
int wp_device_start(uv_loop_t *loop, const struct wp_profile *profile,
    const struct wp_device_callbacks *callbacks, struct wp_device **ret_device, char *ret_text,
    size_t text_size);

/* The connection, for publish, ask, subscribe and acknowledge; call wp_device_flush afterwards. */
struct wp_connection *wp_device_connection(struct wp_device *device);
void wp_device_flush(struct wp_device *device);

/* The cluster's time, milliseconds since 1970: this machine's until a gateway told it. */
uint64_t wp_device_cluster_ms(const struct wp_device *device);

/* The network changed or the machine woke up: tries now, with a new back-off; when connected from an address
 * that this machine still has, asks the gateway whether it is there and gives it 3 s. May be called as often
 * as such hints come. */
void wp_device_hurry(struct wp_device *device);

/* Something urgent is to be sent: when connected, the gateway has 3 s to show that it is there; else the next
 * try begins at once, but no more than one a second. One that is under way goes on, and the next follows it
 * so. */
void wp_device_urge(struct wp_device *device);

/* Says DISCONNECT when connected, closes, then calls `ended`. */
void wp_device_stop(struct wp_device *device);

#endif
