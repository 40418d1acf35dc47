/* The transport of programs with a libuv loop. */
#include "client/mqtt/uplink.h"

#include "base/error.h"

#define LOOKUP_MS 9000u /* For a name that was never found, if there is another gateway. */

int wp_uplink_tls_create(
    const struct wp_profile *profile, struct wp_tls_client **ret_tls, char *ret_text, size_t text_size)
{
    return profile->tls_pinned ? wp_tls_client_create_pinned(
                                     profile->tls_pin, profile->tls_anchors, ret_tls, ret_text, text_size)
                               : wp_tls_client_create(profile->ca_path[0] ? profile->ca_path : NULL, ret_tls,
                                     ret_text, text_size);
}

int wp_uplink_prepare(
    struct wp_uplink *uplink, const struct wp_profile *profile, char *ret_text, size_t text_size)
{
    int error = profile->tls ? wp_uplink_tls_create(profile, &uplink->tls, ret_text, text_size) : WP_OK;
    if (error) {
        return error;
    }
    uplink->gateway_count = profile->gateway_count;
    for (unsigned i = 0; i < profile->gateway_count; i++) {
        uplink->gateways[i] = profile->gateways[i];
        uplink->ways[i] = (struct wp_way){.host = uplink->gateways[i].host,
            .port = uplink->gateways[i].port,
            .lookup_ms = profile->gateway_count > 1 ? LOOKUP_MS : 0};
    }
    return WP_OK;
}

void wp_uplink_fini(struct wp_uplink *uplink)
{
    for (unsigned i = 0; i < uplink->gateway_count; i++) {
        wp_way_fini(&uplink->ways[i]);
    }
    wp_tls_client_destroy(&uplink->tls);
}

static void stream_ready(void *context)
{
    const struct wp_uplink *uplink = context;
    uplink->ready(uplink->context);
}

static void stream_data(void *context, struct wp_slice bytes)
{
    const struct wp_uplink *uplink = context;
    uplink->data(uplink->context, bytes);
}

static void stream_closed(void *context, const char *why)
{
    struct wp_uplink *uplink = context;
    struct wp_stream_end end = {.why = why,
        .reached = wp_stream_reached(uplink->stream),
        .more = uplink->ways[uplink->gateway].next != NULL};
    uplink->stream = NULL;
    uplink->end(uplink->context, &end);
}

static bool gateways_same(const struct wp_uplink *uplink, const struct wp_profile *profile)
{
    bool same = uplink->gateway_count == profile->gateway_count;
    for (unsigned i = 0; same && i < profile->gateway_count; i++) {
        same = strcmp(uplink->gateways[i].host, profile->gateways[i].host) == 0 &&
               strcmp(uplink->gateways[i].port, profile->gateways[i].port) == 0;
    }
    return same;
}

[[nodiscard]] static int transport_open(
    void *context, const struct wp_profile *profile, unsigned gateway, unsigned patience_ms)
{
    struct wp_uplink *uplink = context;
    struct wp_stream_callbacks callbacks = {uplink, stream_ready, stream_data, stream_closed};
    char text[256];
    if (uplink->gateway_count > 0 && !gateways_same(uplink, profile)) {
        wp_uplink_fini(uplink);
        uplink->gateway_count = 0;
    }
    int error = uplink->gateway_count ? WP_OK : wp_uplink_prepare(uplink, profile, text, sizeof text);
    if (error) {
        return error;
    }
    uplink->gateway = gateway;
    return wp_stream_connect(
        uplink->loop, &uplink->ways[gateway], patience_ms, uplink->tls, &callbacks, &uplink->stream);
}

static void transport_write(void *context, struct wp_buffer *bytes)
{
    const struct wp_uplink *uplink = context;
    if (wp_stream_write(uplink->stream, bytes) == WP_E_NOMEM) {
        wp_stream_drop(uplink->stream, wp_error_text(WP_E_NOMEM));
    }
    bytes->size = 0;
}

static void transport_close(void *context, bool flush)
{
    const struct wp_uplink *uplink = context;
    if (flush) {
        wp_stream_close(uplink->stream);
    } else {
        wp_stream_drop(uplink->stream, "closed");
    }
}

static bool transport_reroute(void *context, unsigned gateway)
{
    struct wp_uplink *uplink = context;
    uplink->ways[gateway].next = NULL;
    return uplink->stream && wp_stream_stranded(uplink->stream);
}

static const struct wp_anchor *transport_anchor(void *context, struct wp_profile_gateway *ret_gateway)
{
    const struct wp_uplink *uplink = context;
    *ret_gateway = uplink->gateways[uplink->gateway];
    return wp_tls_client_anchor(uplink->tls);
}

struct wp_transport wp_uplink_transport(struct wp_uplink *uplink)
{
    return (struct wp_transport){
        uplink, transport_open, transport_write, transport_close, transport_reroute, transport_anchor};
}
