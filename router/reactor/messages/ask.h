/* Questions of devices (docs/developer/device.md, "RPCs"): one row of a table for each method. Shared by
 * router/reactor*.c only. */
#ifndef WP_ROUTER_REACTOR_ASK_H
#define WP_ROUTER_REACTOR_ASK_H

#include "proto/dispatch_wire.h"
#include "router/reactor/messages/ask_reply.h"
#include "router/reactor/peer.h"

/* Who asks, as far as this shard knows. */
struct asker {
    const char *user;
    const char *device;
    bool own; /* it is the asker's shard, and `view` is the device */
    struct wp_device_view view;
};

/* `take` returns WP_OK with the answer in `out`, WP_OK with *waits, or the refusal. */
struct ask_method {
    const char *name;
    const ProtobufCMessageDescriptor *question;
    int (*take)(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
        struct ask_wait *wait, bool *waits, struct wp_buffer *out);
};
/* Those of intake.c, ended by {0}. */
extern const struct ask_method wp_intake_methods[];

/* Frame ASK. */
void wp_frame_ask(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message);

/* reactor_plain.c */

/* Whether the message may get into the log as it stands in `view` then: WP_OK, WP_E_PLAIN_REFUSED, or as
 * wp_machine_plain_check. One that was accepted before, or is for nobody, may, without its text. */
int wp_plain_check(const struct shard *shard, struct wp_submit_view *view, const Wp__Header *header);
/* Answers the submit with the latter, and with the devices to seal it for, or the members of the team. */
void wp_plain_refuse(struct shard *shard, struct peer *peer, const struct wp_submit_view *view,
    const Wp__Header *header, int error, uint32_t credit);
/* Sends `reply` to a batch, with the devices of these members. */
void wp_stale_reply(struct shard *shard, uint32_t peer, Wp__SubmitReply reply, const struct wp_slice *members,
    uint32_t count, uint32_t credit);
/* Appends the packed Team, with its members or without. WP_OK, WP_E_UNKNOWN_RECIPIENT or WP_E_UNAVAILABLE. */
int wp_team_pack(
    const struct shard *shard, const char *name, bool members, uint64_t stamp, struct wp_buffer *out);
/* The gateways' method "integrations": WP_OK if every name in the Team is one, else WP_E_NOT_SEALED. */
int wp_integrations_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out);

#endif
