/* What the methods of ask.h use to reply to a device. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_ASK_REPLY_H
#define WP_ROUTER_REACTOR_ASK_REPLY_H

#include "router/reactor/shard.h"

/* A question whose answer waits for the log. */
struct ask_wait {
    uint32_t peer;
    uint64_t ticket;
    /* Packs the answer into `out` once the command was applied without an error. WP_OK or the refusal.
     * NULL: the answer is empty. */
    int (*answer)(struct shard *shard, const struct ask_wait *wait, const struct wp_result *result,
        struct wp_buffer *out);
    char user[WP_NAME_SIZE_MAX + 1]; /* asked about */
    union {                          /* likewise */
        char role[WP_NAME_SIZE_MAX + 1];
        char device[WP_NAME_SIZE_MAX + 1];
    };
    uint8_t share[32]; /* to answer with: share.c */
    struct {
        uint8_t id[WP_UUID_SIZE];
    } page; /* this and the next: intake.c */
    struct {
        uint32_t count, hold_s;
    } changes;
    struct {
        char address[WP_ADDRESS_SIZE];
        uint32_t channel;
        uint64_t claim;
    } ring; /* ring.c */
};

/* Replies through the gateway `peer`, if it is still connected. With an error, `answer` may be NULL. */
void wp_ask_reply(
    struct wp_reactor *reactor, uint32_t peer, uint64_t ticket, int error, const struct wp_buffer *answer);
/* Proposes a command, and replies when it is applied. `wait` is copied. Returns WP_OK, or without replying
 * WP_E_UNAVAILABLE or a refusal of wp_shard_command. */
[[nodiscard]] int wp_ask_propose(
    struct shard *shard, uint8_t type, const ProtobufCMessage *command, const struct ask_wait *wait);
/* Appends a packed message. Returns WP_OK or WP_E_UNAVAILABLE. */
[[nodiscard]] int wp_ask_pack(const ProtobufCMessage *message, struct wp_buffer *out);

#endif
