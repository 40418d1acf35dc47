/* A shard's on-call roles, and the roles that its users hold (docs/operator/on-call.md). It belongs to the
 * state machine's thread. Times are leader times, and what a read returns is borrowed until that role
 * changes. */
#ifndef WP_ROUTER_STATE_DIRECTORY_ROLES_H
#define WP_ROUTER_STATE_DIRECTORY_ROLES_H

#include "proto/role.h"
#include "router/state/machine.h"

/* A period in which the holder does not change. It ends where the next span begins. */
struct wp_span {
    uint64_t from_ms;
    const Wp__RoleEntry *holder; /* NULL: a gap. */
};

/* A role, with the timeline that its shifts and overrides amount to. */
struct wp_rota {
    Wp__RecordRole *role;
    struct wp_span *spans; /* The first begins at 0, and the last is a gap. */
    uint32_t span_count;
};

/* Returns NULL if there is none. */
const struct wp_rota *wp_machine_role(const struct wp_machine *machine, const char *name);
/* All of them by name, in an array that the caller frees. NULL if there is none, or when out of memory. */
const struct wp_rota **wp_machine_roles(const struct wp_machine *machine, uint32_t *ret_count);
/* Whether the shard's feature level knows the address's kind. */
bool wp_machine_address_known(const struct wp_machine *machine, const char *address);

/* Never NULL. */
const struct wp_span *wp_rota_span(const struct wp_rota *rota, uint64_t time_ms);
/* 0: it never ends. */
uint64_t wp_span_end_ms(const struct wp_rota *rota, const struct wp_span *span);
/* When the first gap from `time_ms` on begins. */
uint64_t wp_rota_gap_ms(const struct wp_rota *rota, uint64_t time_ms);
bool wp_rota_eligible(const struct wp_rota *rota, const char *user);
/* What `asker` is told of the role now. It has no `order`. */
Wp__DirectoryEntry wp_rota_describe(
    const struct wp_machine *machine, const struct wp_rota *rota, const char *asker);
/* Whether it is a user with a period that is not empty. */
bool wp_shift_valid(const Wp__RoleEntry *shift);

struct wp_role_alarms {
    uint32_t count[WP_ROLE_ALARMS];
    const char *first[WP_ROLE_ALARMS]; /* By name; empty if there is none. */
};
struct wp_role_alarms wp_machine_role_alarms(const struct wp_machine *machine, uint64_t now_ms);

void wp_machine_roles_init(struct wp_machine *machine);
void wp_machine_roles_fini(struct wp_machine *machine);

/* The following are for apply. An int result is WP_OK or WP_E_NOMEM. A change of holder is announced later,
 * by wp_roles_hand_over (paging/paging.h). */

/* Adds or replaces a role with a copy of `role`, which may borrow from the one that it replaces. */
[[nodiscard]] int wp_role_store(struct wp_machine *machine, const Wp__RecordRole *role);
/* Deletes a role that has no holder. Its former holders are kept as a removed role. */
[[nodiscard]] int wp_role_delete(struct wp_machine *machine, const char *name);
/* Marks the user as gone wherever they were named up to `time_ms` or, without `left`, as present wherever
 * they were named after it. */
[[nodiscard]] int wp_roles_left_set(
    struct wp_machine *machine, const char *user, bool left, uint64_t time_ms);

/* What remains of a removed role, or NULL: its names, its former holders, and in `created_ms` the time of its
 * removal. It goes when a role of that name is stored, or as the oldest of over WP_ROLES_MAX. */
const Wp__RecordRole *wp_machine_removed_role(const struct wp_machine *machine, const char *name);
/* As wp_machine_roles. */
const Wp__RecordRole **wp_machine_removed_roles(const struct wp_machine *machine, uint32_t *ret_count);
/* As wp_role_store. */
[[nodiscard]] int wp_removed_role_store(struct wp_machine *machine, const Wp__RecordRole *role);

/* Returns NULL unless a user of this shard holds the role. */
const Wp__RecordHolding *wp_machine_holding(const struct wp_machine *machine, const char *role);
/* Stores a copy, or deletes the holding if it has ended. */
[[nodiscard]] int wp_holding_store(struct wp_machine *machine, const Wp__RecordHolding *holding);

#endif
