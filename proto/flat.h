/* A short way through decoding for what each message brings: its header, the answer to it, its delivery.
 * Only schema.c calls it. Pure. */
#ifndef WP_PROTO_FLAT_H
#define WP_PROTO_FLAT_H

#include <protobuf-c/protobuf-c.h>

#include "base/arena.h"
#include "base/bytes.h"

/* What protobuf_c_message_unpack makes of `payload`, where that holds nothing but numbers and short texts of
 * known, single proto3 fields, in their order. NULL for everything else, good or bad: the arena is then as it
 * was, unless it ran out. */
ProtobufCMessage *wp_flat_decode(
    const ProtobufCMessageDescriptor *descriptor, struct wp_slice payload, struct wp_arena *arena);

#endif
