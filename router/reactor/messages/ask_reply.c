/* Replies to the RPCs of devices, at once or when their command is applied. A reply that the link does not
 * take is dropped: a device repeats its request after 5 s, so every request may arrive twice.
 *
 * Invariant: at most ASKS_MAX requests wait for the log. */
#include "router/reactor/messages/ask_reply.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/reactor_state.h"

#define ASKS_MAX 4096u /* RPCs of one reactor that wait for the log. */

void wp_ask_reply(
    struct wp_reactor *reactor, uint32_t number, uint64_t ticket, int error, const struct wp_buffer *answer)
{
    const struct peer *peer = wp_peer_find(reactor, number);
    Wp__AskReply reply = WP__ASK_REPLY__INIT;
    reply.ticket = ticket;
    reply.error = error;
    if (!error) {
        reply.answer = (ProtobufCBinaryData){answer->size, answer->data};
    }
    if (peer) {
        (void)wp_link_send(peer->link, WP_LINK_CONTROL, WP_FRAME_ASK_REPLY, &reply.base);
    }
}

int wp_ask_pack(const ProtobufCMessage *message, struct wp_buffer *out)
{
    uint8_t *p = wp_buffer_reserve(out, protobuf_c_message_get_packed_size(message));
    if (!p) {
        return WP_E_UNAVAILABLE;
    }
    out->size += protobuf_c_message_pack(message, p);
    return WP_OK;
}

static void ask_answer(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    struct ask_wait *wait = waiter->context;
    struct wp_reactor *reactor = shard->reactor;
    struct wp_buffer *out = &reactor->scratch;
    out->size = 0;
    int error = result->error;
    if (!error && wait->answer) {
        error = wait->answer(shard, wait, result, out);
    }
    wp_ask_reply(reactor, wait->peer, wait->ticket, error, out);
    reactor->core->ask_count--;
    sodium_memzero(wait, sizeof(*wait)); /* It may hold a key share. */
    free(wait);
}

int wp_ask_propose(
    struct shard *shard, uint8_t type, const ProtobufCMessage *command, const struct ask_wait *wait)
{
    struct wp_reactor *reactor = shard->reactor;
    if (reactor->core->ask_count >= ASKS_MAX) {
        return WP_E_UNAVAILABLE;
    }
    struct ask_wait *kept = malloc(sizeof(*kept));
    if (!kept) {
        return WP_E_UNAVAILABLE;
    }
    *kept = *wait;
    const struct waiter waiter = {.answer = ask_answer, .context = kept};
    int error = wp_shard_command(shard, type, command, &waiter);
    if (error) {
        free(kept);
        if (error == WP_E_NOMEM) {
            return WP_E_UNAVAILABLE;
        }
        return error;
    }
    reactor->core->ask_count++; /* NOLINT(clang-analyzer-unix.Malloc): ask_answer frees `kept`. */
    return WP_OK;
}
