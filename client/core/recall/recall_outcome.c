/* 1. A reply names the recall that it answers, and counts only on the device that sent that. The cluster has
 * then checked that this device knows all of the person's devices.
 * 2. A device of release 0.2.0 never replies, and neither does one that was removed.
 * 3. The cluster knows only of the routed copy under one id. */
#include "client/core/recall/recall_outcome.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/keys/shift_devices.h"
#include "client/core/outbox/outbox.h"
#include "client/core/state/effects.h"
#include "client/core/status/recall_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define OUTCOME(name) WP__RECALL_OUTCOME__RECALL_##name

static void reply_queue(struct wp_core *core, const char *to, ProtobufCBinaryData id, const char *person,
    Wp__RecallOutcome outcome, bool has_copies)
{
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_lend_text(to);
    letter.kind = WP__LETTER__KIND__RECALL_REPLY;
    letter.id = id;
    letter.resent_to = wp_lend_text(person);
    letter.outcome = outcome;
    letter.has_copies = has_copies;
    (void)wp_outbox_add(core, &outgoing, &letter); /* If the queue is full, the recall stays unconfirmed. */
}

void wp_recall_reply_send(struct wp_core *core, const char *sender, ProtobufCBinaryData id,
    Wp__RecallOutcome outcome, bool has_copies)
{
    reply_queue(core, sender, id, "", outcome, has_copies);
}

static void outcome_set(
    struct wp_core *core, const Wp__HomeMessage *message, Wp__HomePerson *person, Wp__RecallOutcome outcome)
{
    if (outcome > person->recall) {
        person->recall = outcome;
        if (wp_contact_others(core)) {
            reply_queue(core, core->identity.user, message->wire_id.len > 0 ? message->wire_id : message->id,
                person->person, outcome, message->recall->has_copies);
        }
    }
}

static Wp__HomePerson *person_find(const Wp__HomeMessage *message, const char *name)
{
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, name) == 0) {
            return message->people[i];
        }
    }
    return NULL;
}

static bool has_replied(const Wp__HomePerson *person, uint64_t key_id)
{
    bool found = false;
    for (size_t i = 0; i < person->n_recall_replies && !found; i++) {
        found = person->recall_replies[i] == key_id;
    }
    return found;
}

static void reply_note(struct wp_core *core, Wp__HomeMessage *message, Wp__HomePerson *person,
    const char *name, Wp__RecallOutcome outcome)
{
    Wp__HomeContact *contact;
    const Wp__HomeDevice *device = NULL;
    size_t count = wp_contact_load(core, person->person, &contact) == WP_OK ? contact->n_devices : 0;
    for (size_t i = 0; i < count; i++) {
        if (wp_device_is_present(core, contact->devices[i]) &&
            strcmp(contact->devices[i]->device, name) == 0) {
            if (device) {
                return; /* Either could have sent it. */
            }
            device = contact->devices[i];
        }
    }
    person->recall_so_far = outcome > person->recall_so_far ? outcome : person->recall_so_far;
    if (!device || has_replied(person, device->key_id)) {
        return;
    }
    if (!device->signs && wp_message_introduces(message, person->person)) {
        message->recall->has_copies = true; /* Release 0.3.0 replies for a forward's note alone. */
    }
    uint64_t *replies = wp_arena_alloc(&core->arena, (person->n_recall_replies + 1) * sizeof *replies);
    if (!replies) {
        wp_core_fail(core, WP_E_NOMEM);
        return;
    }
    for (size_t i = 0; i < person->n_recall_replies; i++) {
        replies[i] = person->recall_replies[i];
    }
    replies[person->n_recall_replies++] = device->key_id;
    person->recall_replies = replies;
}

void wp_recall_reply_take(
    struct wp_core *core, const char *sender, const char *device, const Wp__Letter *reply)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alias[WP_NAME_SIZE_MAX + 1];
    const char *own = core->identity.user;
    if (reply->id.len != WP_UUID_SIZE || reply->outcome < OUTCOME(UNDELIVERED) ||
        reply->outcome > OUTCOME(READ) ||
        wp_message_find(core, own, wp_binary_slice(reply->id), &row, &message, alias) != WP_OK ||
        !message->recall) {
        return;
    }
    size_t room = 0;
    Wp__HomePerson *person;
    message->recall->has_copies = message->recall->has_copies || reply->has_copies;
    if (strcmp(sender, own) == 0) {
        person = wp_address_valid(reply->resent_to)
                     ? wp_message_person(core, message, reply->resent_to, &room)
                     : NULL;
        if (person && reply->outcome > person->recall) {
            person->recall = reply->outcome;
            wp_message_change(core, &row, message, wp_slice(NULL, 0));
        }
    } else if (strcmp(alias, WP_RECALL_ALIAS) == 0 && (person = person_find(message, sender))) {
        reply_note(core, message, person, device, reply->outcome);
        wp_message_recall_note(core, &row, message);
    }
}

static bool written_here(const struct wp_core *core, const Wp__HomeMessage *message)
{
    return strcmp(message->from_device, core->identity.device) == 0;
}

/* Whether the only copy for `person` is the one that the cluster knows under the message's last id. */
static bool has_one_copy(
    const struct wp_core *core, const Wp__HomeMessage *message, const Wp__HomePerson *person)
{
    bool direct = (message->offered || message->direct) && !WP_BUG_IS(DIRECT_COPY_OVERLOOKED);
    return written_here(core, message) && !direct && message->letter_id.len == 0 && !person->recall_resent;
}

bool wp_recall_notice(struct wp_core *core, const struct wp_connection_receipt *receipt)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alias[WP_NAME_SIZE_MAX + 1];
    char name[WP_NAME_SIZE_MAX + 1];
    if (!receipt->notice || !wp_slice_equal(receipt->state, wp_text_slice("undelivered"))) {
        return false;
    }
    wp_effect_acknowledge(core, receipt->packet_id);
    if (!receipt->has_id || !wp_address_valid_n((const char *)receipt->person.data, receipt->person.size) ||
        wp_message_find(
            core, core->identity.user, wp_slice(receipt->id, WP_UUID_SIZE), &row, &message, alias) != WP_OK ||
        !wp_recall_is_here(message)) {
        return true;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)receipt->person.size, (const char *)receipt->person.data);
    Wp__HomePerson *person = person_find(message, name);
    if (person && !alias[0] && has_one_copy(core, message, person)) {
        outcome_set(core, message, person, OUTCOME(UNDELIVERED));
        wp_message_recall_note(core, &row, message);
    }
    return true;
}

static bool has_answered(const Wp__HomeStat *stat, const char *person)
{
    const Wp__HomeNotice *answer = stat ? stat->answer : NULL;
    return answer && answer->kind == WP__HOME_NOTICE__KIND__BY_RECIPIENT && !answer->notice_only &&
           strcmp(answer->name, person) == 0;
}

static bool could_decrypt(
    const struct wp_core *core, const Wp__HomeMessage *message, const Wp__HomeDevice *device)
{
    if (device->gone) {
        return device->gone_ms >= message->time_ms;
    }
    uint64_t ended_ms = device->gone_ms != 0 ? device->gone_ms : device->until_ms;
    return device->created_ms <= message->recall->time_ms &&
           (wp_device_is_present(core, device) || ended_ms >= message->time_ms);
}

/* Whether every device that could decrypt the message has replied. */
static bool all_replied(struct wp_core *core, const Wp__HomeMessage *message, const Wp__HomePerson *person)
{
    Wp__HomeContact *contact;
    if (wp_contact_load(core, person->person, &contact) != WP_OK || contact->plain) {
        return false;
    }
    for (size_t i = 0; i < contact->n_devices; i++) {
        const Wp__HomeDevice *device = contact->devices[i];
        if (could_decrypt(core, message, device) && !has_replied(person, device->key_id) &&
            !WP_BUG_IS(ONE_DEVICE_SPEAKS_FOR_ALL)) {
            return false;
        }
    }
    return true;
}

static Wp__RecallOutcome outcome_of(struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *message, const Wp__HomePerson *person)
{
    struct wp_address to = wp_message_address(message);
    bool addressee = to.kind == WP_ADDRESS_USER && strcmp(to.name, person->person) == 0;
    Wp__HomeState state = addressee ? (Wp__HomeState)row->state : person->state;
    int error = addressee ? message->error : person->error;
    if (state == WP__HOME_STATE__HOME_READ || person->recall_so_far == OUTCOME(READ) ||
        has_answered(message->stat, person->person)) {
        return OUTCOME(READ);
    }
    if (person->recall != OUTCOME(UNCONFIRMED)) {
        return person->recall;
    }
    if (person->recall_so_far == OUTCOME(UNCONFIRMED)) {
        bool refused = state == WP__HOME_STATE__HOME_REFUSED && error != WP_E_RECALLED &&
                       has_one_copy(core, message, person);
        return refused && (error == WP_E_MAILBOX_FULL || error == WP_E_PLAIN ||
                              all_replied(core, message, person))
                   ? OUTCOME(UNDELIVERED)
                   : OUTCOME(UNCONFIRMED);
    }
    bool contradicted =
        person->recall_so_far == OUTCOME(UNDELIVERED) && state == WP__HOME_STATE__HOME_DELIVERED;
    return !contradicted && all_replied(core, message, person) ? person->recall_so_far : OUTCOME(UNCONFIRMED);
}

void wp_recall_judge(struct wp_core *core, const struct wp_row *row, Wp__HomeMessage *message)
{
    WP_ASSERT(message->recall);
    for (size_t i = 0; i < message->n_people && !core->failed; i++) {
        outcome_set(core, message, message->people[i], outcome_of(core, row, message, message->people[i]));
    }
}
