/* An ACK sender is freed when its stream has closed, which may be after its listener. */
#include "bridge/net/ack_sender.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/metric.h"
#include "bridge/core/report.h"
#include "client/mqtt/stream.h"
#include "node/config/config.h"

#define PATIENCE_MS 5000u
#define CONNECTIONS_MAX 16u /* Of one sender. */
#define WAITING_SIZE_MAX (1u << 20)

struct wp_ack_sender {
    LIST_ENTRY(wp_ack_sender) next;
    const struct wp_bridge_sender_config *sender; /* NULL once it has left the list. */
    struct wp_stream *stream;
    struct wp_way way;
    char host[256], port[12];
    struct wp_buffer waiting;
    bool written;
};

static void failure_report(const struct wp_bridge_sender_config *sender, const char *reason)
{
    wp_metric_add(WP_M_BRIDGE_CALLBACKS_FAILED, 1);
    wp_bridge_report(WP_REPORT_CALLBACK, sender->name, NULL, reason);
}

static void on_ready(void *context)
{
    struct wp_ack_sender *ack_sender = context;
    ack_sender->written = wp_stream_write(ack_sender->stream, &ack_sender->waiting) == WP_OK;
    wp_stream_close(ack_sender->stream);
}

static void on_data(void *context, struct wp_slice bytes)
{
    (void)context;
    (void)bytes;
}

static void on_closed(void *context, const char *why)
{
    struct wp_ack_sender *ack_sender = context;
    (void)why;
    if (ack_sender->sender) {
        LIST_REMOVE(ack_sender, next);
        if (!ack_sender->written) {
            failure_report(ack_sender->sender, "hl7_ack_address is not reachable");
        }
    }
    wp_way_fini(&ack_sender->way);
    wp_buffer_free(&ack_sender->waiting);
    free(ack_sender);
}

static struct wp_ack_sender *ack_sender_start(uv_loop_t *loop, const struct wp_bridge_sender_config *sender)
{
    struct wp_ack_sender *ack_sender = calloc(1, sizeof *ack_sender);
    if (!ack_sender) {
        return NULL;
    }
    uint32_t port;
    bool valid =
        wp_config_address_split(sender->hl7_ack_address, ack_sender->host, sizeof ack_sender->host, &port);
    WP_ASSERT(valid);
    snprintf(ack_sender->port, sizeof ack_sender->port, "%u", (unsigned)port);
    ack_sender->way = (struct wp_way){.host = ack_sender->host, .port = ack_sender->port};
    ack_sender->sender = sender;
    const struct wp_stream_callbacks callbacks = {ack_sender, on_ready, on_data, on_closed};
    if (wp_stream_connect(loop, &ack_sender->way, PATIENCE_MS, NULL, &callbacks, &ack_sender->stream) !=
        WP_OK) {
        free(ack_sender);
        return NULL;
    }
    return ack_sender;
}

void wp_ack_senders_send(struct wp_ack_senders *ack_senders, uv_loop_t *loop,
    const struct wp_bridge_sender_config *sender, struct wp_buffer *bytes)
{
    struct wp_ack_sender *ack_sender = NULL;
    unsigned count = 0;
    for (struct wp_ack_sender *at = LIST_FIRST(ack_senders); at; at = LIST_NEXT(at, next)) {
        count += at->sender == sender;
        ack_sender = at->sender == sender && !at->written ? at : ack_sender;
    }
    if (!ack_sender && count < CONNECTIONS_MAX) {
        ack_sender = ack_sender_start(loop, sender);
        if (ack_sender) {
            LIST_INSERT_HEAD(ack_senders, ack_sender, next);
        }
    }
    if (!ack_sender || ack_sender->waiting.size > WAITING_SIZE_MAX ||
        wp_buffer_append(&ack_sender->waiting, bytes->data, bytes->size) != WP_OK) {
        failure_report(sender, "too many acknowledgements are waiting for hl7_ack_address");
    }
    wp_buffer_free(bytes);
}

void wp_ack_senders_stop(struct wp_ack_senders *ack_senders)
{
    for (struct wp_ack_sender *ack_sender; (ack_sender = LIST_FIRST(ack_senders));) {
        LIST_REMOVE(ack_sender, next);
        ack_sender->sender = NULL;
        wp_stream_drop(ack_sender->stream, "the bridge is stopping");
    }
}
