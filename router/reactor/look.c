/* Why this file exists: an operator reaches one router, and some questions only the leader of a shard can
 * answer. They go the way of forwarded commands; at the leader a worker thread answers them, since whoever
 * answers waits for reactors. */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/reactor_state.h"

int wp_reactor_look(struct wp_reactor *reactor, uint32_t shard, const char *path, struct wp_answer *answer)
{
    Wp__Look look = WP__LOOK__INIT;
    memcpy(&look.path, &path, sizeof(path)); /* packing only reads it */
    return reactor->stopping ? WP_E_CLOSED
                             : wp_reactor_forward(reactor, shard, WP_COMMAND_LOOK, &look.base, answer, 0);
}

/* --- at the leader
 * ------------------------------------------------------------------------------------------
 */

struct look {
    uv_work_t work;
    struct wp_reactor *reactor;
    uint32_t peer;
    uint64_t number;
    int error;
    struct wp_buffer found;
    char *path;
};

static void look_work(uv_work_t *work)
{
    struct look *look = work->data;
    const struct wp_reactor_config *config = &look->reactor->config;
    look->error = config->look(config->context, look->path, &look->found);
}

/* An answer is not held for a link that is full: whoever asked is told so, and asks again. */
static int found_send(const struct look *look)
{
    const struct peer *peer = wp_peer_find(look->reactor, look->peer);
    Wp__ProposeReply reply = WP__PROPOSE_REPLY__INIT;
    reply.number = look->number;
    reply.found = (ProtobufCBinaryData){look->found.size, look->found.data};
    return peer ? wp_link_send(peer->link, WP_LINK_CONTROL, WP_FRAME_PROPOSE_REPLY, &reply.base) : WP_OK;
}

static void look_after(uv_work_t *work, int status)
{
    struct look *look = work->data;
    if (!look->reactor->closing) { /* else there are no links any more */
        int error = status ? WP_E_UNAVAILABLE : look->error;
        error = error ? error : found_send(look);
        if (error) {
            wp_propose_reply(look->reactor, look->peer, look->number, error);
        }
    }
    wp_buffer_free(&look->found);
    free(look->path);
    free(look);
}

static int look_begin(struct wp_reactor *reactor, const struct peer *peer, const Wp__Propose *propose)
{
    Wp__Look *asked;
    int error = reactor->config.look ? wp_schema_decode(&wp__look__descriptor,
                                           wp_slice(propose->payload.data, propose->payload.len),
                                           &reactor->frame_arena, (ProtobufCMessage **)&asked)
                                     : WP_E_INVALID;
    if (error) {
        return error;
    }
    struct look *look = calloc(1, sizeof(*look));
    char *path = strdup(asked->path);
    if (look && path) {
        *look =
            (struct look){.reactor = reactor, .peer = peer->number, .number = propose->number, .path = path};
        look->work.data = look;
    }
    if (!look || !path || uv_queue_work(&reactor->loop, &look->work, look_work, look_after)) {
        free(path);
        free(look);
        return WP_E_NOMEM;
    }
    return WP_OK;
}

void wp_look_take(struct wp_reactor *reactor, const struct peer *peer, const Wp__Propose *propose)
{
    int error = look_begin(reactor, peer, propose);
    if (error) {
        wp_propose_reply(reactor, peer->number, propose->number, error);
    }
}
