/* Keeps a shard informed about the users of other shards whom its teams and covers name. These are for apply.
 * An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_MEMBERSHIP_STAFF_H
#define WP_ROUTER_STATE_MEMBERSHIP_STAFF_H

#include "router/state/machine.h"

struct wp_mailbox;

/* Finds out which of these new members of `team` are persons. */
[[nodiscard]] int wp_staff_ask(
    struct wp_machine *machine, const char *team, char *const *users, size_t count);
/* The same for all members and covers, when the shard reaches feature level 3. */
[[nodiscard]] int wp_staff_survey(struct wp_machine *machine);
/* The user has become a person or has left, or the name has a new holder. */
[[nodiscard]] int wp_staff_changed(struct wp_machine *machine, struct wp_mailbox *mailbox);
/* Applies a packed StaffSignal from another shard, and ignores a malformed one. */
[[nodiscard]] int wp_staff_signal_apply(struct wp_machine *machine, struct wp_slice packed);

#endif
