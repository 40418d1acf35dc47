/* The leader tells the senders of recalled messages which of them it has never sent (state/mailbox/recall.h).
 * It looks after the entry's own deliveries. If it fails before this is committed, a sender reads "not
 * confirmed" until the recipient's devices reply. */
#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/shard.h"
#include "router/state/mailbox/recall.h"

#define MESSAGES_MAX 64U /* In one command. */

static void undelivered_applied(struct shard *shard)
{
    Wp__Undelivered messages[MESSAGES_MAX], *list[MESSAGES_MAX];
    Wp__CommandUndelivered command = WP__COMMAND_UNDELIVERED__INIT;
    command.messages = list;
    size_t cursor = 0;
    for (bool more = wp_shard_serves(shard) == WP_OK; more;) {
        uint64_t term = wp_group_term(shard->group);
        size_t count = 0;
        while (count < MESSAGES_MAX &&
               wp_machine_undelivered_next(shard->machine, term, &cursor, &messages[count])) {
            list[count] = &messages[count];
            count++;
        }
        command.n_messages = count;
        more = count > 0 && wp_shard_command(shard, WP_COMMAND_UNDELIVERED, &command.base, NULL) == WP_OK;
    }
}

const struct wp_reactor_service wp_undelivered_service = {.applied = undelivered_applied};
