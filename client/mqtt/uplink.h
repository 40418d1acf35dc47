/* The transport (transport.h) of programs with a libuv loop: streams (stream.h) to the gateways of one
 * profile. The loop's thread only. */
#ifndef WP_CLIENT_UPLINK_H
#define WP_CLIENT_UPLINK_H

#include "client/mqtt/stream.h"
#include "client/mqtt/transport.h"

/* The owner sets the members up to `end` and zeroes the rest. */
struct wp_uplink {
    uv_loop_t *loop;
    void *context;
    void (*ready)(void *context);
    void (*data)(void *context, struct wp_slice bytes);
    void (*end)(void *context, const struct wp_stream_end *end);

    struct wp_tls_client *tls;
    struct wp_stream *stream;
    struct wp_profile_gateway gateways[WP_PROFILE_GATEWAYS_MAX];
    struct wp_way ways[WP_PROFILE_GATEWAYS_MAX];
    unsigned gateway_count; /* 0 until it is prepared. */
    unsigned gateway;       /* Of the stream. */
};

/* Takes the gateways and the trusted certificates; otherwise the first stream does this. WP_OK, WP_E_NOMEM,
 * or WP_E_CONFIG with a sentence. */
[[nodiscard]] int wp_uplink_prepare(
    struct wp_uplink *uplink, const struct wp_profile *profile, char *ret_text, size_t text_size);
/* The stream must have ended. */
void wp_uplink_fini(struct wp_uplink *uplink);

struct wp_transport wp_uplink_transport(struct wp_uplink *uplink);

/* TLS settings that trust the profile's pin, its CA file or the system's roots. Errors as in stream.h. */
[[nodiscard]] int wp_uplink_tls_create(
    const struct wp_profile *profile, struct wp_tls_client **ret_tls, char *ret_text, size_t text_size);

#endif
