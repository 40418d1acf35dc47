#include "cluster/meta/self.h"

#include "base/error.h"

static int entry_skip(void *context, const struct wp_log_entry *entry)
{
    (void)context;
    (void)entry;
    return WP_OK;
}

uint64_t wp_replica_stored(struct wp_store *store, uint32_t group, bool *ret_written)
{
    struct wp_log_hard_state hard = {0};
    uint64_t applied, term;
    uint64_t first = 0, last = 0;
    wp_state_applied(store, group, &applied, &term);
    /* What is damaged or lost is found, and told, when the group is opened. */
    (void)wp_log_load(store, group, applied, &hard, entry_skip, NULL, &first, &last);
    *ret_written = applied > 0 || last > 0 || hard.term > 0;
    return hard.replica;
}

int wp_self_find(
    struct wp_store *store, const struct wp_roster *roster, const char *own_key, uint32_t *ret_self)
{
    bool written;
    uint32_t stored = wp_raft_id_node(wp_replica_stored(store, WP_META_GROUP, &written));
    if (stored > roster->last_node) {
        *ret_self = stored; /* the roster is older than our addition */
        return WP_OK;
    }
    const struct wp_roster_node *node = wp_roster_node_keyed(roster, own_key);
    *ret_self = node ? node->number : 0;
    /* The row of a removed node may be another one's by now. */
    bool removed = node ? node->state == WP_NODE_REMOVED : stored > 0;
    return removed ? WP_E_DENIED : WP_OK;
}
