/* The bridges of a cluster, and which of them are missing. Pure; times are monotonic.
 *
 * Each shard's leader knows which bridges have devices in its accounts, and whether those are connected. Each
 * router adds these reports up, so nothing is stored and a change of leader resets no alarm.
 *
 * 1. A bridge is connected while any of its devices is, on any shard.
 * 2. It therefore becomes missing, or leaves the list, only while every shard reports.
 * 3. A connected bridge is impaired once some sender has lacked one of its two logins for as long. */
#ifndef WP_CLUSTER_META_BRIDGES_H
#define WP_CLUSTER_META_BRIDGES_H

#include "cluster/meta/roster.h"

#define WP_BRIDGES_MAX 64U
/* Longer than a restart, and than the 18 s in which a bridge notices a dead gateway. */
#define WP_BRIDGE_MISSING_MS 30000U

enum wp_bridge_state { WP_BRIDGE_UNKNOWN, WP_BRIDGE_CONNECTED, WP_BRIDGE_DISCONNECTED, WP_BRIDGE_MISSING };

/* Which shards report their bridges. */
enum wp_bridge_coverage {
    WP_COVERAGE_ALL,
    WP_COVERAGE_LED /* All that have a leader. No bridge can connect to the others. */
};

struct wp_bridge_row {
    char name[WP_NAME_SIZE_MAX + 1];
    enum wp_bridge_state state;
    uint64_t heard_ms;                       /* When it may last have been connected. */
    uint64_t listed_ms;                      /* When it may last have had devices. */
    char unserved[WP_NAME_SIZE_MAX + 1];     /* A sender that lacks a login; empty: none. */
    uint64_t unserved_since_ms, unserved_ms; /* The first and the last report of any such sender. */
};

struct wp_bridges {
    uint32_t count;
    struct wp_bridge_row rows[WP_BRIDGES_MAX]; /* In name order. */
};

/* Takes one report of a bridge. `unserved` is as in its row. A full list ignores new names. */
void wp_bridges_note(
    struct wp_bridges *bridges, const char *name, bool connected, const char *unserved, uint64_t now_ms);
bool wp_bridge_is_impaired(const struct wp_bridge_row *row);
/* Call about once a second. Returns the number of bridges that are missing or impaired. */
uint32_t wp_bridges_tick(struct wp_bridges *bridges, enum wp_bridge_coverage coverage, uint64_t now_ms);

#endif
