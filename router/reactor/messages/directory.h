/* The RPC "directory" at one shard. */
#ifndef WP_ROUTER_REACTOR_DIRECTORY_H
#define WP_ROUTER_REACTOR_DIRECTORY_H

#include "router/reactor/messages/ask.h"

/* Appends a packed Directory to `out`. WP_OK, WP_E_DENIED, WP_E_INVALID or WP_E_UNAVAILABLE. */
[[nodiscard]] int wp_directory_asked(
    struct shard *shard, const struct asker *asker, const Wp__DirectoryAsk *ask, struct wp_buffer *out);

#endif
