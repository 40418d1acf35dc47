/* Warns the sender of a message to a role that the person who got it is offline and cannot be woken. For a
 * message to a person the reply to the submit says so, but a holder may live on another shard, and may
 * change. Only a leader knows who is connected. */
#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/devices/push.h"
#include "router/reactor/shard.h"
#include "router/state/paging/paging.h"
#include "router/state/push/push.h"

static void unreachable_applied(struct shard *shard)
{
    if (wp_shard_serves(shard) != WP_OK) {
        return;
    }
    size_t count = 0;
    const struct wp_appended *appended = wp_machine_appended(shard->machine, &count);
    uint64_t other_body = 0; /* The copies of a team's message follow each other. */
    for (size_t i = 0; i < count; i++) {
        Wp__Undelivered message;
        if (!appended[i].body || appended[i].body == other_body) {
            continue;
        }
        if (!wp_machine_role_copy(shard->machine, &appended[i], &message)) {
            other_body = appended[i].body;
            continue;
        }
        if (message.person[0] && !wp_push_can_reach(shard, appended[i].mailbox)) {
            Wp__CommandUnreachable command = WP__COMMAND_UNREACHABLE__INIT;
            command.messages = (Wp__Undelivered *[]){&message};
            command.n_messages = 1;
            (void)wp_shard_command(shard, WP_COMMAND_UNREACHABLE, &command.base, NULL);
        }
    }
}

const struct wp_reactor_service wp_unreachable_service = {.applied = unreachable_applied};
