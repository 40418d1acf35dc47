/* The chats that must not wake a device. A wake-up names no chat, and a browser has to display every one, so
 * only the cluster can keep a closed app silent. Pure.
 *
 * A packed list has 16 bytes for each chat: the hash of its address and the end of the mute, both little
 * endian. */
#ifndef WP_ROUTER_STATE_PUSH_MUTES_H
#define WP_ROUTER_STATE_PUSH_MUTES_H

#include "proto/push.h"

#define WP_MUTES_LEVEL 5U
#define WP_MUTE_SIZE ((size_t)16)
#define WP_MUTES_SIZE_MAX (WP_PUSH_MUTES_MAX * WP_MUTE_SIZE)

/* Packs the first WP_PUSH_MUTES_MAX mutes into `room`. */
struct wp_slice wp_mutes_pack(const Wp__PushChoice *choice, uint8_t room[WP_MUTES_SIZE_MAX]);
/* Whether the message is chat, and its chat is muted. A message that might belong to a page is not. */
bool wp_mutes_cover(struct wp_slice mutes, const Wp__Header *header, uint64_t now_ms);

#endif
