/* What a shard keeps for the pages of integrations (README.md): the aliases that hash onto it,
 * the ledger of what its own users have sent, and when those were last heard. This is the only header of the
 * folder that other code includes.
 *
 * It belongs to the state machine's thread, and holds nothing below feature level 3. Times are leader times.
 */
#ifndef WP_ROUTER_STATE_INTAKE_H
#define WP_ROUTER_STATE_INTAKE_H

#include "proto/intake.h"
#include "router/state/machine.h"

#define WP_ALIASES_MAX 200000U /* Of a shard. */

/* Beyond this, the oldest pages of the sender who has the most are forgotten. */
#define WP_LEDGER_BYTES_MAX (64U << 20)
#define WP_LEDGER_ENTRY_BYTES 384U /* What a page counts besides its context. */

/* The following are reads by the leader. Results live in `arena`, or are borrowed until the next apply. An
 * int result is WP_OK, WP_E_NOMEM, or as stated. */

/* What a name of this shard stands for, and whether a page of `sender` would be read there. The name is in
 * its canonical form. */
[[nodiscard]] int wp_machine_target(const struct wp_machine *machine, const char *sender,
    const Wp__TargetAsk *ask, struct wp_arena *arena, Wp__Target *ret_target);

/* The page that `page` repeats, without its events, or NULL in *ret_earlier. */
[[nodiscard]] int wp_ledger_earlier(const struct wp_machine *machine, const char *sender,
    const uint8_t id[WP_UUID_SIZE], uint64_t now_ms, struct wp_arena *arena, Wp__LedgerEntry **ret_earlier);

/* Whether another attempt at this page was looked up so recently that the news of its acceptance may still be
 * on its way. Otherwise it notes this attempt. It changes no replicated state. */
bool wp_ledger_in_doubt(struct wp_machine *machine, const uint8_t id[WP_UUID_SIZE], uint64_t now_ms);

/* WP_E_NOT_FOUND, also for another sender's page; WP_E_UNAVAILABLE: the id is so new that the news of its
 * acceptance may still be on its way. */
[[nodiscard]] int wp_ledger_state(const struct wp_machine *machine, const char *sender,
    const uint8_t id[WP_UUID_SIZE], uint64_t now_ms, struct wp_arena *arena, Wp__LedgerEntry **ret_entry);

/* Lists up to `count` unconfirmed events, and does not list their pages again for `hold_s` unless these
 * events are confirmed. With a hold, recent events come first in a backlog, and pages whose hold has run out
 * come last. It changes no replicated state. */
[[nodiscard]] int wp_ledger_changes(struct wp_machine *machine, const char *sender, uint32_t count,
    uint32_t hold_s, uint64_t now_ms, struct wp_arena *arena, Wp__Changes *ret_changes);

/* 0: the user is not watched. */
uint32_t wp_machine_silence_max_s(const struct wp_machine *machine, const char *user);

/* Counts the watched users who have been silent for too long, and writes the first of them by name, with
 * commas, as far as `size` allows. */
uint32_t wp_machine_silent(const struct wp_machine *machine, uint64_t now_ms, char *ret_users, size_t size);

/* The following are for the life of the machine. */

void wp_aliases_init(struct wp_machine *machine);
void wp_aliases_fini(struct wp_machine *machine);
/* Gives every shard the fallback, if this one has its alias. For apply; WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_aliases_fallback_announce(struct wp_machine *machine);
void wp_watches_init(struct wp_machine *machine);
void wp_watches_fini(struct wp_machine *machine);
[[nodiscard]] int wp_ledger_init(struct wp_machine *machine);
void wp_ledger_fini(struct wp_machine *machine);

/* The following are for apply. */

struct wp_ended;

/* A receipt or notice has reached the shard of the user whom it is for. */
[[nodiscard]] int wp_ledger_take(struct wp_machine *machine, const struct wp_ended *ended);
/* Forgets some of the pages whose time is over. */
void wp_ledger_age(struct wp_machine *machine);

#endif
