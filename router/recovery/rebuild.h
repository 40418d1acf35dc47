/* Builds the first data directory of a new epoch in an empty store. Its router is the only voter of every
 * group; the others get their replicas by snapshot. No network and no clock; one thread.
 *
 *     create -> survivors and/or rows of a backup -> load -> finish -> destroy
 *
 * After an error the store is unusable. The sources are only read. */
#ifndef WP_ROUTER_RECOVERY_REBUILD_H
#define WP_ROUTER_RECOVERY_REBUILD_H

#include "cluster/meta/meta.h"
#include "node/fabric/fabric.h"
#include "router/state/records/epoch.h"

enum wp_rebuild_origin { WP_REBUILD_MISSING, WP_REBUILD_SURVIVOR, WP_REBUILD_BACKUP };

struct wp_rebuild_group {
    enum wp_rebuild_origin origin;
    uint32_t survivor;               /* Index of the store that it came from. */
    uint64_t index, term;            /* Of its last entry. */
    struct wp_membership membership; /* The last one in a survivor's log. */
    struct wp_machine *machine;      /* After `load`; NULL for the meta group. */
    uint64_t skipped;                /* After `finish`: outbox items for this shard that are lost. */
};

/* Callers may read the members. */
struct wp_rebuild {
    struct wp_store *store;
    struct wp_machine_limits limits;
    struct wp_state_batch *batch;
    size_t batch_bytes;
    struct wp_meta *meta;
    struct wp_fabric_epoch epoch;     /* The highest of the sources; after `finish`, the new one. */
    struct wp_rebuild_group groups[]; /* 0 to limits.shard_count. */
};

[[nodiscard]] int wp_rebuild_create(struct wp_store *store, uint32_t shard_count, const uint8_t hash_key[16],
    struct wp_rebuild **ret_rebuild);
void wp_rebuild_destroy(struct wp_rebuild **rebuild);

/* Takes the most advanced replica of each group and applies its whole log, because a replica cannot know how
 * much of it was committed. At most WP_EPOCH_MERGED_MAX stores. WP_E_INVALID: their epochs differ. */
[[nodiscard]] int wp_rebuild_survivors(
    struct wp_rebuild *rebuild, struct wp_store *const *stores, uint32_t count);

/* A backup's rows, each group followed by its position. Groups that a survivor supplied are ignored. */
[[nodiscard]] int wp_rebuild_row(
    struct wp_rebuild *rebuild, uint32_t group, struct wp_slice key, struct wp_slice value);
[[nodiscard]] int wp_rebuild_rows_end(
    struct wp_rebuild *rebuild, uint32_t group, uint64_t index, uint64_t term);

/* Loads `meta` and the machines. WP_E_NOT_FOUND: a group is missing, or the cluster had never formed. */
[[nodiscard]] int wp_rebuild_load(struct wp_rebuild *rebuild);

struct wp_rebuild_order {
    /* The routers, gateways and policies of the new epoch. Routers marked `lost` are removed. */
    const struct wp_roster *roster;
    uint32_t self;
    uint64_t now_ms;
    uint64_t epoch_seen; /* The new epoch is also above this one. */
    const char *actor;   /* For the audit log. */
    /* Optional. Runs in wp_machine_edit for each shard, after its epoch has begun. */
    int (*edit)(struct wp_machine *machine, void *context);
    void *context;
};

/* Begins the epoch. The store is durable on return. The machines stay readable, and still show the grants
 * that were dropped. */
[[nodiscard]] int wp_rebuild_finish(struct wp_rebuild *rebuild, const struct wp_rebuild_order *order);

#endif
