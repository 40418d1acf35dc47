#include "gateway/relay/push.h"

#include "base/error.h"
#include "gateway/relay/gateway_internal.h"

void wp_gateway_on_push(struct wp_gateway *gateway, const Wp__Push *push)
{
    const struct wp_push_port *port = &gateway->config.push;
    if (port->send && push->ticket && push->ticket->shard >= 1 &&
        push->ticket->shard <= wp_routing_shard_count(gateway->routing)) {
        push->ticket->cluster_epoch = wp_routing_epoch(gateway->routing);
        port->send(port->context, gateway, push);
    }
}

void wp_gateway_push_done(struct wp_gateway *gateway, const Wp__PushReply *reply)
{
    if (reply->ticket->cluster_epoch != wp_routing_epoch(gateway->routing)) {
        return; /* Its numbers may now name another device. */
    }
    /* A leader that gets no reply tries again. */
    (void)wp_routing_send(
        gateway->routing, reply->ticket->shard, WP_LINK_CONTROL, WP_FRAME_PUSH_REPLY, &reply->base);
}

int wp_gateway_push_check(const struct wp_gateway *gateway, const Wp__PushAsk *ask)
{
    const struct wp_push_port *port = &gateway->config.push;
    if (!port->check) {
        return WP_E_NOT_FOUND;
    }
    return ask->set && ask->set->subscription ? port->check(port->context, ask->set->subscription) : WP_OK;
}

/* Concatenated protobuf messages are read as one. */
int wp_gateway_push_status(struct wp_gateway *gateway, struct wp_arena *arena, struct wp_slice *status)
{
    Wp__PushStatus own = WP__PUSH_STATUS__INIT;
    own.server_key = (ProtobufCBinaryData){WP_PUSH_KEY_SIZE, gateway->config.push.server_key};
    uint8_t *packed = wp_arena_alloc(arena, status->size + wp__push_status__get_packed_size(&own));
    if (!packed) {
        return WP_E_UNAVAILABLE;
    }
    if (status->size > 0) {
        memcpy(packed, status->data, status->size);
    }
    *status = wp_slice(packed, status->size + wp__push_status__pack(&own, packed + status->size));
    return WP_OK;
}
