#include "client/core/pages/tracking.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/preferences.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/pages/page_people.h"
#include "client/core/state/questions.h"
#include "client/core/status/proof.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

Wp__Purpose wp_track_purpose(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    /* A letter with an ID of its own has been sent before, under that ID, unless it is raised. */
    bool is_first = letter->kind == WP__LETTER__KIND__TEXT &&
                    (outgoing->raises || (letter->id.len == 0 && !outgoing->alone)) &&
                    wp_message_get(core, outgoing->message, &row, &message) == WP_OK;
    if (is_first && (wp_message_is_chat(message) || message->is_announcement)) {
        return WP__PURPOSE__PURPOSE_CHAT;
    }
    if (outgoing->lane == WP__LANE__ROUTINE && !letter->as_page &&
        wp_address_parse(outgoing->to).kind != WP_ADDRESS_ROLE) {
        return WP__PURPOSE__PURPOSE_UNSTATED;
    }
    if (!is_first || !wp_message_is_page(message)) {
        return WP__PURPOSE__PURPOSE_OTHER;
    }
    /* Below feature level 7, no opening of a group's page counts, so the mark would end in a false warning.
     */
    if (outgoing->lane == WP__LANE__URGENT && wp_group_id_of_chat(message->chat)) {
        return WP__PURPOSE__PURPOSE_UNSTATED;
    }
    return WP__PURPOSE__PURPOSE_PAGE;
}

/* Whether the queued RPC can take the ID of `ask` too. An open one has been packed already. */
static bool has_room(
    const struct wp_core *core, int64_t key, const Wp__ReadAsk *queued, const Wp__ReadAsk *ask)
{
    char name[24];
    (void)snprintf(name, sizeof name, "%lld", (long long)key);
    return queued && queued->n_ids < WP_READ_MAX && strcmp(queued->sender, ask->sender) == 0 &&
           queued->from_person == ask->from_person && !wp_question_open(core, "read", name);
}

/* Each RPC costs the cluster a commit, so messages that are opened together share one. */
static void read_queue(struct wp_core *core, const Wp__HomeMessage *message, ProtobufCBinaryData id)
{
    ProtobufCBinaryData ids[WP_READ_MAX];
    Wp__ReadAsk ask = WP__READ_ASK__INIT;
    ask.sender = message->from;
    ask.from_person = message->sealing == WP__SEALING__DEVICE;
    ask.ids = ids;
    struct wp_scan scan = wp_list_scan(WP_LIST_UNSENT_READS);
    struct wp_row row;
    const Wp__HomeReference *last = NULL;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_store_next(core->store, &scan, &row) == WP_OK) {
        last = wp_decoded(core, &wp__home_reference__descriptor, row.head);
    }
    if (last && has_room(core, row.key, last->read, &ask)) {
        for (; ask.n_ids < last->read->n_ids; ask.n_ids++) {
            ids[ask.n_ids] = last->read->ids[ask.n_ids];
        }
    } else {
        row = (struct wp_row){.group = WP_LIST_UNSENT_READS, .time_ms = core->now_ms};
    }
    ids[ask.n_ids++] = id;
    Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
    reference.read = &ask;
    wp_row_save(core, WP_TABLE_STATS, &row, &reference.base, wp_slice(NULL, 0));
    wp_scope_end(core, outer);
    core->acknowledgements_asked = false;
}

/* Whether the user has been shown the text that its sender wrote, as far as this device can tell. The app
 * hides the text of a page that was replaced. */
static bool has_text(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    const Wp__HomeNotice *end = message->stat ? message->stat->withdrawn : NULL;
    if (message->mine || message->lost || message->change || message->recall || row->is_damaged ||
        message->sealing == WP__SEALING__PLAIN || (end && end->kind == WP__HOME_NOTICE__KIND__REPLACED)) {
        return false;
    }
    /* The copy of an integration's page counts, because no copy of it can be proven. */
    return !wp_message_claims_person(core, message);
}

/* The sender's device may take for a page what this one has filed as a reply, unless the writer chose the
 * page. */
static bool may_be_page(const Wp__HomeMessage *message)
{
    bool is_chosen = message->thread && message->thread->is_chosen;
    return wp_message_is_page(message) ||
           (!is_chosen && (message->lane != WP__LANE__ROUTINE || message->addressed[0]));
}

void wp_track_opened(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (message->recall && !message->mine && !message->is_set_aside) {
        wp_act_opening_queue(core, message); /* The recall of an answer has to be seen too. */
    }
    /* The report must not overtake the routed copy of a message that has come directly. */
    if (message->unrecorded || message->is_set_aside || !has_text(core, row, message)) {
        return;
    }
    /* An integration has no keys for a read receipt, so it learns of all its messages this way. */
    bool is_automated = message->sealing == WP__SEALING__GATEWAY && !message->passed_by[0];
    if (is_automated || may_be_page(message)) {
        read_queue(core, message, message->id);
    }
    if (message->first_sent_ms != 0) {
        read_queue(core, message, wp_page_newest_id(message));
    }
    wp_act_opening_queue(core, message);
}
