/* A dialer on a libuv loop, for programs that connect with a secret. dialer.h describes the callbacks and the
 * functions of the same names. The loop's thread only. */
#ifndef WP_CLIENT_DEVICE_H
#define WP_CLIENT_DEVICE_H

#include "client/mqtt/dialer.h"
#include "client/mqtt/stream.h"

struct wp_device;

struct wp_device_callbacks {
    void *context;
    void (*event)(void *context, const struct wp_connection_event *event);
    void (*offline)(void *context, const char *why);
    /* Follows wp_device_stop or a permanent refusal. The device is freed after the call. */
    void (*ended)(void *context);
    int (*password)(void *context, uint64_t time_ms, struct wp_buffer *out);
};

/* Starts to connect. WP_OK, WP_E_NOMEM, WP_E_INVALID, or WP_E_CONFIG with a sentence. */
[[nodiscard]] int wp_device_start(uv_loop_t *loop, const struct wp_profile *profile,
    const struct wp_device_callbacks *callbacks, struct wp_device **ret_device, char *ret_text,
    size_t text_size);

/* wp_tls_client_identify, for a device that uses TLS. Its profile's secret must be empty. */
[[nodiscard]] int wp_device_identify(
    struct wp_device *device, const char *certificate, const char *key, char *ret_text, size_t text_size);

struct wp_connection *wp_device_connection(struct wp_device *device);
void wp_device_flush(struct wp_device *device);
uint64_t wp_device_cluster_ms(const struct wp_device *device);
void wp_device_hurry(struct wp_device *device);
void wp_device_urge(struct wp_device *device);
void wp_device_stop(struct wp_device *device);

#endif
