/* Forwards signals to devices that have used the RPC "direct" on this connection. A signal is dropped when
 * output is waiting for the device, so signals cannot pile up ahead of messages. */
#include "gateway/relay/direct.h"

#include "base/error.h"
#include "gateway/relay/gateway_internal.h"

#define WAITING_BYTES_MAX 8192u

void wp_gateway_on_signal(struct wp_gateway *gateway, const Wp__Signal *signal)
{
    static const uint8_t unasked[8];
    struct wp_client *client = wp_gateway_client_find(gateway, signal->session);
    if (!client || !client->takes_signals || client->out.size + client->wire_bytes > WAITING_BYTES_MAX) {
        return;
    }
    char address[INET6_ADDRSTRLEN];
    Wp__Signal forwarded = *signal;
    forwarded.session = 0;
    if (client->peer && uv_ip_name((const struct sockaddr *)client->peer, address, sizeof address) == 0) {
        forwarded.address = address;
    }
    uint8_t *packed = wp_arena_alloc(&gateway->frame_arena, wp__signal__get_packed_size(&forwarded) + 1);
    if (!packed) {
        return;
    }
    struct wp_session_turn turn;
    wp_client_turn_begin(client, &turn);
    wp_session_answer(&client->session, &turn, "signal", wp_slice(unasked, sizeof unasked), WP_OK,
        wp_slice(packed, wp__signal__pack(&forwarded, packed)));
    wp_client_turn_end(client, &turn);
}
