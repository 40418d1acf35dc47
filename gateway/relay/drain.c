/* A script may publish a STAT and disconnect without waiting for the PUBACK. The STAT then still waits in the
 * gateway for its plan or keys, or even for the answer to the CONNECT before it. So the client outlives its
 * connection until every PUBLISH has an answer.
 *
 * 1. A shard refuses a device's submits once it has one of a later attachment. So the device's next
 *    connection attaches only after the earlier ones have finished, which also puts a cancel behind its page.
 * 2. Every PUBLISH that fails after its connection is logged and counted, unless the gateway has closed
 *    that connection as a refusal, which is logged as such.
 * 3. The fallback hears of those that their sender will not retry, but never of a stranger's. */
#include "gateway/relay/drain.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/map.h"
#include "base/metric.h"
#include "base/names.h"
#include "gateway/relay/gateway_internal.h"
#include "gateway/relay/reroute.h"

void wp_drain_register(struct wp_client *client)
{
    const struct wp_session *session = &client->session;
    if (session->person) {
        return;
    }
    WP_ASSERT(!client->drain.is_registered);
    uint64_t hash = wp_map_hash(
        wp_names_hash(wp_text_slice(session->user)), wp_names_hash(wp_text_slice(session->device)), 0);
    LIST_INSERT_HEAD(&client->gateway->drains.devices[hash % WP_DRAIN_BUCKETS], client, drain.next);
    client->drain.is_registered = true;
}

/* Nothing is read behind a CONNECT until that is answered, so a PUBLISH may wait there. */
static bool may_have_publishes(const struct wp_client *client)
{
    return client->drain.is_active || client->session.state == WP_SESSION_ATTACHING || client->starved ||
           client->session.publish_count > 0;
}

static const struct wp_client *predecessor_find(const struct wp_client *client)
{
    const struct wp_client *other = LIST_NEXT(client, drain.next);
    while (other && (!may_have_publishes(other) || strcmp(other->session.user, client->session.user) != 0 ||
                        strcmp(other->session.device, client->session.device) != 0)) {
        other = LIST_NEXT(other, drain.next);
    }
    return other;
}

bool wp_drain_delays_attach(struct wp_client *client, uint64_t now_ms)
{
    struct wp_client_drain *drain = &client->drain;
    if (!drain->is_registered || client->attached_once || !predecessor_find(client)) {
        return false;
    }
    if (drain->attach_by_ms == 0) {
        drain->attach_by_ms = now_ms + WP_DRAIN_TAKEOVER_MS;
    }
    return now_ms < drain->attach_by_ms;
}

static bool has_room(const struct wp_client *client)
{
    const struct wp_drains *drains = &client->gateway->drains;
    unsigned divisor = client->attached_once ? 1 : 2;
    return drains->count < WP_DRAIN_CLIENTS_MAX / divisor &&
           drains->bytes + client->drain.unread.size <= WP_DRAIN_BYTES_MAX / divisor;
}

bool wp_drain_begin(struct wp_client *client, struct wp_buffer *unread, bool peer_closed, uint64_t now_ms)
{
    struct wp_session *session = &client->session;
    struct wp_client_drain *drain = &client->drain;
    if (!drain->is_registered) {
        return false;
    }
    drain->unread = *unread;
    *unread = (struct wp_buffer)WP_BUFFER_INIT;
    uint32_t unread_count =
        wp_session_drain_begin(session, wp_slice(drain->unread.data, drain->unread.size), peer_closed);
    bool can_submit = session->drains || session->state == WP_SESSION_ATTACHING;
    if (!can_submit || session->publish_count + unread_count == 0) {
        return false;
    }
    if (!has_room(client)) {
        drain->error = WP_E_FULL;
        return false;
    }
    drain->is_active = true;
    drain->deadline_ms = now_ms + WP_DRAIN_MS;
    client->gateway->drains.count++;
    client->gateway->drains.bytes += drain->unread.size;
    return true;
}

struct wp_slice wp_drain_input(const struct wp_client *client)
{
    const struct wp_client_drain *drain = &client->drain;
    if (drain->taken == drain->unread.size) {
        return wp_slice(NULL, 0);
    }
    return wp_slice(drain->unread.data + drain->taken, drain->unread.size - drain->taken);
}

static void losses_note(struct wp_client *client, const struct wp_session_losses *losses)
{
    if (losses->failed == 0) {
        return;
    }
    client->drain.failed += losses->failed;
    client->drain.error = losses->error;
    wp_metric_add(WP_M_PUBLISHES_ABANDONED, losses->failed);
    if (losses->unreported > 0 && client->attached_once) {
        wp_reroute_count(client, "", losses->unreported);
    }
}

void wp_drain_settle(struct wp_client *client)
{
    struct wp_session_losses losses = {0};
    wp_session_drain_settle(&client->session, &losses);
    losses_note(client, &losses);
}

static void failures_log(const struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    const struct wp_session *session = &client->session;
    uint64_t suppressed = 0;
    if (!client->attached_once &&
        !wp_log_limit_allow(&gateway->drain_log, wp_names_hash(wp_text_slice(session->user)),
            wp_gateway_now_ms(), &suppressed)) {
        return;
    }
    wp_log(WP_LOG_WARN, "publishes_abandoned", "device=%s/%s count=%u reason=%s suppressed=%llu",
        session->user, session->device, client->drain.failed, wp_error_slug(client->drain.error),
        (unsigned long long)suppressed);
}

void wp_drain_end(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    struct wp_client_drain *drain = &client->drain;
    if (!drain->is_registered) {
        return;
    }
    struct wp_session_losses losses = {.error = drain->error};
    if (!losses.error) {
        losses.error = client->session.end.error;
    }
    if (!losses.error) {
        losses.error = WP_E_CLOSED;
    }
    wp_session_drain_end(&client->session, wp_drain_input(client), &losses);
    losses_note(client, &losses);
    if (drain->failed > 0) {
        failures_log(client);
    }
    if (drain->is_active) {
        gateway->drains.count--;
        gateway->drains.bytes -= drain->unread.size;
        gateway->waiting_due = gateway->waiting_due || gateway->waiting_first != NULL;
    }
    LIST_REMOVE(client, drain.next);
    wp_buffer_free(&drain->unread);
    *drain = (struct wp_client_drain){0};
}
