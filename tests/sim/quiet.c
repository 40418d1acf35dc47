/* See quiet.h. */
#include "tests/sim/quiet.h"

#include <string.h>

#include "gateway/mqtt/session.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "tests/sim/cluster.h"
#include "tests/sim/history.h"
#include "tests/sim/recall.h"

#define BACKLOG_SMALL 32U /* A device with a large backlog may get its own message back. */

typedef size_t input_fn(
    struct wp_session *, struct wp_session_turn *, struct wp_slice, struct wp_session_effect *);
input_fn __real_wp_session_input, __wrap_wp_session_input;
size_t __wrap_wp_session_input(struct wp_session *session, struct wp_session_turn *turn,
    struct wp_slice input, struct wp_session_effect *ret_effect)
{
    size_t size = __real_wp_session_input(session, turn, input, ret_effect);
    if (ret_effect->kind == WP_SESSION_SUBMIT && !sim_cluster.has_real_phones) {
        Wp__Header *header = ret_effect->submit.envelope->header;
        const struct sim_message *message = sim_history_find(header->message_id.data);
        header->quiet = message && message->quiet;
        sim_recall_mark(header);
    }
    return size;
}

void sim_quiet_accepted(const struct wp_machine *machine, const Wp__Header *header)
{
    struct sim_message *message = sim_history_find(header->message_id.data);
    if (!message || !message->quiet) {
        return;
    }
    message->unreported = true;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(header->recipient));
    const struct wp_device *author = mailbox && strcmp(header->recipient, header->sender) == 0
                                         ? wp_mailbox_device_named(mailbox, header->sender_device)
                                         : NULL;
    if (author) { /* It counts as shown and acknowledged there. */
        message->surfaced |= UINT64_C(1) << message->sender;
        message->acknowledged |= message->allowed;
        message->unechoed = author->cursors[header->lane].pending < BACKLOG_SMALL;
    }
}
