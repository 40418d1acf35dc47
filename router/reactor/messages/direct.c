/* Vouches for a device to its peer, and forwards the peer's signals to it. Nothing is stored or replicated: a
 * signal that cannot be sent at once is dropped, and the devices try again. */
#include "router/reactor/messages/direct.h"

#include "base/error.h"
#include "proto/crypto/direct_frame.h"
#include "router/reactor/policy.h"

#define REPORTED_MAX 10000u /* Devices report the counts, so one report cannot add more than this. */

static void signal_forward(struct shard *shard, const struct asker *asker, const struct wp_device_view *to,
    ProtobufCBinaryData frame)
{
    Wp__Signal signal = WP__SIGNAL__INIT;
    uint32_t link;
    if (!wp_dispatch_device_session(shard->dispatch, to->mailbox, to->device, &link, &signal.session)) {
        return;
    }
    const struct peer *gateway = wp_peer_find(shard->reactor, link);
    signal.user = wp_lend_text(asker->user);
    signal.device = wp_lend_text(asker->device);
    signal.frame = frame;
    if (gateway) {
        (void)wp_link_send(gateway->link, WP_LINK_ROUTINE, WP_FRAME_SIGNAL, &signal.base);
    }
}

int wp_direct_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    (void)wait, (void)waits;
    const Wp__DirectAsk *ask = (const Wp__DirectAsk *)question;
    const struct wp_roster *roster = shard->reactor->roster;
    struct wp_device_view view;
    if (!wp_address_valid(ask->user) || !wp_address_valid(ask->device) || ask->sign_key.len != WP_KEY_SIZE ||
        ask->signal.len > WP_DIRECT_SIGNAL_SIZE_MAX) {
        return WP_E_INVALID;
    }
    if (wp_policy_get(roster, WP_POLICY_DIRECT_PATH) != WP_DIRECT_PATH_ON ||
        !wp_machine_user_active(shard->machine, ask->user) ||
        wp_machine_device_find(shard->machine, ask->user, ask->device, &view) != WP_OK || view.barred ||
        !view.sign_key || memcmp(view.sign_key, ask->sign_key.data, WP_KEY_SIZE) != 0) {
        return WP_E_DENIED;
    }
    if (ask->signal.len > 0) {
        signal_forward(shard, asker, &view, ask->signal);
    }
    if ((uint64_t)ask->channels + ask->won + ask->lost <= REPORTED_MAX) {
        wp_metric_add(WP_M_DIRECT_CHANNELS, ask->channels);
        wp_metric_add(WP_M_DIRECT_WON, ask->won);
        wp_metric_add(WP_M_DIRECT_LOST, ask->lost);
    }
    Wp__DirectPass pass = WP__DIRECT_PASS__INIT;
    pass.grace_s = (uint32_t)wp_policy_number(roster, WP_POLICY_DIRECT_GRACE_S);
    return wp_ask_pack(&pass.base, out);
}
