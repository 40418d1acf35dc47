/* Whether a shard's replicas have the disk and memory for new messages. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_SPACE_H
#define WP_ROUTER_REACTOR_SPACE_H

#include "cluster/meta/overview.h"
#include "router/reactor/shard.h"

/* Whether a majority of the shard's voters has disk space, and all of them have memory: each holds the rows
 * of queued messages, whoever leads. */
bool wp_shard_space(const struct shard *shard);
/* Whether a shard that is led here refuses new messages, for lack of space here or at its voters. */
bool wp_shard_full(const struct shard *shard);
/* Whether a replica's router is close to that, so that history has to give way before anything is refused. */
bool wp_shard_space_short(const struct shard *shard);

/* Transfers have their own, because they also carry the routine items that wait before a STAT. */
enum wp_reserve { WP_RESERVE_SUBMITS, WP_RESERVE_TRANSFERS };
/* Whether the shard has space for so many bytes. A full one has a reserve for STAT,
 * which this uses up. */
bool wp_shard_space_take(struct shard *shard, enum wp_reserve reserve, bool stat, uint64_t bytes);

/* What a shard that is led here refuses, whoever the sender and the recipient are. */
struct wp_refused_lanes wp_shard_refused_lanes(const struct shard *shard);

#endif
