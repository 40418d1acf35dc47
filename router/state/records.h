/* The table of stored record kinds: how each is loaded at start and how its state in memory is hashed. A
 * kind's row is defined beside its functions. Bodies, deferred pages, detached envelopes and audit records
 * stay on disk and have no row. */
#ifndef WP_ROUTER_STATE_RECORDS_H
#define WP_ROUTER_STATE_RECORDS_H

#include <xxhash.h>

#include "router/state/machine.h"
#include "router/state/tables/keys.h"

/* In loading order: a kind comes after the kinds that it refers to. */
// clang-format off
#define WP_RECORD_TABLE(X) \
    X(level) X(limits) X(user) X(device) X(enrolled) X(push) X(one_time) X(grant) X(mailbox) X(index) X(pack_index) \
    X(shared_index) X(cursor) X(alias) X(ledger) X(watch) X(alert) X(linked_page) X(fallback) X(flood) \
    X(stream) X(seen) X(rate) X(team) X(team_group) X(member) X(outbox) X(item) X(taken) X(audit_head) \
    X(profile) X(refusal) X(trace) X(held) X(link) X(act) X(cover) X(role) X(holding) X(epoch) X(journal) X(issuers) \
    X(removed_role) X(ring) X(history) X(sign_in) X(correction) X(machine)
// clang-format on

struct wp_record_kind {
    enum wp_key_tag tag;
    uint32_t level; /* The lowest feature level at which a shard may write it. */
    const ProtobufCMessageDescriptor *descriptor; /* NULL: `load` gets the value as a struct wp_slice. */
    /* Called for each record in key order. Returns WP_OK, WP_E_CORRUPT, WP_E_VERSION or WP_E_NOMEM. */
    int (*load)(struct wp_machine *machine, struct wp_slice key, const void *value);
    int (*loaded)(struct wp_machine *machine); /* Optional; called after the last record. */
    void (*hash)(const struct wp_machine *machine, XXH3_state_t *state); /* NULL: another kind covers it. */
};

#define X(name) extern const struct wp_record_kind wp_##name##_records;
WP_RECORD_TABLE(X)
#undef X

extern const struct wp_record_kind *const wp_record_kinds[]; /* All of them in order, then NULL. */

[[nodiscard]] int wp_machine_load(struct wp_machine *machine);
/* The shard's stored records with tags from `first` up to, but not including, `end`. NULL: out of memory. */
struct wp_state_iter *wp_machine_tags_iterate(
    const struct wp_machine *machine, enum wp_key_tag first, enum wp_key_tag end);

static inline void wp_hash_u64(XXH3_state_t *state, uint64_t value)
{
    XXH3_64bits_update(state, &value, sizeof value);
}

static inline void wp_hash_bytes(XXH3_state_t *state, struct wp_slice bytes)
{
    wp_hash_u64(state, bytes.size);
    XXH3_64bits_update(state, bytes.data, bytes.size);
}

#endif
