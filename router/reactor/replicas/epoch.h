/* The epoch of a data directory, and how a router reacts to a newer one (docs/operator/recovery.md). */
#ifndef WP_ROUTER_REPLICAS_EPOCH_H
#define WP_ROUTER_REPLICAS_EPOCH_H

#include "node/fabric/fabric.h"
#include "storage/store.h"

#define WP_FACT_EPOCH "epoch"
#define WP_FACT_SUPERSEDED "superseded" /* The newer epoch that the router has met. */

/* A missing fact is epoch 0. */
[[nodiscard]] int wp_epoch_load(struct wp_store *store, const char *fact, struct wp_fabric_epoch *ret_epoch);
[[nodiscard]] int wp_epoch_save(
    struct wp_store *store, const char *fact, const struct wp_fabric_epoch *epoch);

/* Whether the state or the log of any shard has a user. True if the store cannot be read. Reads the disk. */
bool wp_store_populated(struct wp_store *store, uint32_t shard_count);

enum wp_epoch_fate {
    WP_EPOCH_ADOPT, /* The directory has never been used, and becomes one of the newer epoch. */
    WP_EPOCH_EMPTY, /* It has no users, or was merged into that epoch: the router starts again without it. */
    WP_EPOCH_REFUSED, /* It may hold the only copy of something: the router does not start. */
};

enum wp_epoch_fate wp_epoch_fate(
    struct wp_store *store, uint32_t shard_count, const struct wp_fabric_epoch *newer);

/* Callbacks of a reactor's fabric. */
void wp_epoch_greeted(void *context, const struct wp_greeting *greeting);
bool wp_epoch_populated(void *context);

#endif
