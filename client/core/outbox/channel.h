/* The channel of the direct path (docs/operator/direct.md): its peer, its pass and its signalling. A program
 * carries the frames. A device has at most one channel, and nothing about it is stored. */
#ifndef WP_CORE_CHANNEL_H
#define WP_CORE_CHANNEL_H

#include "client/core/state/core.h"

/* Sends `text` through the cluster to one known device of `user`, or to all if `device` is NULL. Returns to
 * how many. */
unsigned wp_channel_signal(struct wp_core *core, const char *user, const char *device, struct wp_slice text);
/* Opens the channel, which must be closed. WP_E_NOT_FOUND: no such device is known. */
[[nodiscard]] int wp_channel_open(struct wp_core *core, const char *user, const char *device);
void wp_channel_close(struct wp_core *core);
/* Renews the pass. Returns false if the channel must be closed. */
bool wp_channel_renew(struct wp_core *core);
/* Whether frames may be sent and accepted now. */
bool wp_channel_usable(const struct wp_core *core);
/* Hands a frame to the program after the commit. The channel must be usable. */
void wp_channel_send(struct wp_core *core, const Wp__DirectFrame *frame);
/* Sends a frame that has only a kind and a message id. The channel must be usable. */
void wp_channel_reply(struct wp_core *core, Wp__DirectFrame__Kind kind, const uint8_t id[WP_UUID_SIZE]);
/* Whether the channel is open, and the message is in the one-to-one chat with its peer. */
bool wp_channel_serves(const struct wp_core *core, const Wp__HomeMessage *message);
/* The user has acknowledged a STAT. Queues a reply to its sender, if that is the peer. */
void wp_channel_acknowledge(struct wp_core *core, const Wp__HomeMessage *message);
/* Sends the queued acknowledgements. The channel must be usable. */
void wp_channel_flush(struct wp_core *core);
/* Takes a pass or a signal. Returns false for any other answer. */
bool wp_channel_answer(struct wp_core *core, const struct wp_connection_event *event);

#endif
