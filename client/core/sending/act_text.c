#include "client/core/sending/act_text.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/listed_reply.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/pagers.h"
#include "client/core/status/link_status.h"
#include "proto/address.h"

static void outsiders_send(struct wp_core *core, const Wp__HomeAct *queued, uint64_t paged_ms)
{
    struct wp_pagers pagers = {.count = (unsigned)MIN(queued->n_also, WP_PAGERS_MAX)};
    for (unsigned i = 0; i < pagers.count; i++) {
        (void)snprintf(pagers.list[i].user, sizeof pagers.list[i].user, "%s", queued->also[i]);
        pagers.list[i].paged_ms = paged_ms;
    }
    if (pagers.count > 0) {
        (void)wp_pagers_send(core, queued->text, &pagers);
    }
}

void wp_act_text_post(struct wp_core *core, Wp__HomeAct *queued, uint64_t paged_ms)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    Wp__HomeOutgoing outgoing;
    Wp__Letter letter;
    if (queued->has_letters || wp_message_get(core, queued->text, &row, &message) != WP_OK ||
        message->recall) {
        return;
    }
    queued->has_letters = true;
    int error = WP_OK;
    const struct wp_address to = wp_message_address(message);
    if (to.kind == WP_ADDRESS_NONE) {
        error = wp_reply_send(core, row.key);
    } else if (wp_message_letter(core, &row, message, &outgoing, &letter) == WP_OK) {
        outgoing.id = message->id;
        outgoing.to_team = to.kind == WP_ADDRESS_TEAM;
        outgoing.to = wp_lend_text(outgoing.to_team ? to.name : wp_address_of_chat(message->chat));
        outgoing.has_outsiders = queued->n_also > 0;
        error = wp_outbox_add(core, &outgoing, &letter);
        outsiders_send(core, queued, paged_ms);
    }
    if (error == WP_E_FULL) {
        wp_act_text_refuse(core, NULL, queued->text, "too many messages are queued");
    }
}

static void own_devices_tell(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    Wp__HomeOutgoing source, copy = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter;
    if (wp_message_letter(core, row, message, &source, &letter) != WP_OK) {
        return;
    }
    const struct wp_address chat = wp_address_parse_chat(message->chat);
    copy.to = wp_lend_text(core->identity.user);
    copy.photo = source.photo;
    letter.kind = WP__LETTER__KIND__COPY;
    letter.id = message->id;
    letter.to = wp_lend_text(chat.name);
    letter.to_team = chat.kind == WP_ADDRESS_TEAM;
    letter.was_urgent = message->lane == WP__LANE__URGENT;
    letter.members = message->thread->people;
    letter.n_members = message->thread->n_people;
    if (chat.kind == WP_ADDRESS_ROLE) {
        letter.kind = WP__LETTER__KIND__ROLE_COPY;
        letter.to = message->chat;
    }
    (void)wp_outbox_add(core, &copy, &letter);
}

/* A read mark can overtake the home's reply. Returns whether the person's has, and forgets it as a
 * bystander's. */
static bool early_read_take(Wp__HomeLink *link, const char *person)
{
    for (size_t i = 0; i < link->n_read_by; i++) {
        if (strcmp(link->read_by[i], person) == 0) {
            link->read_by[i] = link->read_by[--link->n_read_by];
            return true;
        }
    }
    return false;
}

/* The home has chosen the recipients, whose receipts now make the message's state. */
static void recipients_set(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, const Wp__ActReply *reply)
{
    const struct wp_address to = wp_message_address(message);
    bool is_as_written =
        to.kind == WP_ADDRESS_USER && reply->n_recipients == 1 && strcmp(reply->recipients[0], to.name) == 0;
    if (row->state == WP__HOME_STATE__HOME_WAITING) {
        row->state = WP__HOME_STATE__HOME_SENT;
    }
    message->posted = true;
    if (is_as_written || reply->n_recipients == 0) {
        return;
    }
    size_t room = 0, count = 0;
    for (; count < reply->n_recipients && wp_address_valid(reply->recipients[count]); count++) {
        Wp__HomePerson *person = wp_message_person(core, message, reply->recipients[count], &room);
        if (person && early_read_take(message->link, reply->recipients[count])) {
            person->state = WP__HOME_STATE__HOME_READ;
        } else if (person && person->state == WP__HOME_STATE__HOME_WAITING) {
            person->state = WP__HOME_STATE__HOME_SENT;
        }
    }
    message->thread->people = reply->recipients;
    message->thread->n_people = MIN(count, WP_THREAD_PEOPLE_MAX);
    message->people_known = true;
    row->state = wp_outcome_of_all(message, WP__HOME_STATE__HOME_SENT);
}

void wp_act_text_accept(struct wp_core *core, const Wp__HomeAct *queued, const Wp__ActReply *reply)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, queued->text, &row, &message) != WP_OK || message->recall || !message->link) {
        return;
    }
    message->link->state = WP_LINK(LINKED);
    if (queued->has_letters) {
        wp_message_change_quietly(core, &row, message);
        return;
    }
    recipients_set(core, &row, message, reply);
    own_devices_tell(core, &row, message);
    wp_message_change(core, &row, message, wp_slice(NULL, 0));
}

void wp_act_text_refuse(struct wp_core *core, Wp__HomeMessage *page, int64_t key, const char *reason)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    size_t room = 0;
    if (wp_message_get(core, key, &row, &message) != WP_OK || message->recall) {
        return;
    }
    if (page) {
        message->can_continue = true;
        page->refused_texts++;
    }
    for (size_t i = 0; i < message->thread->n_people; i++) {
        Wp__HomePerson *person = wp_message_person(core, message, message->thread->people[i], &room);
        if (person) {
            person->state = WP__HOME_STATE__HOME_REFUSED;
            person->error = WP_E_RECALLED;
        }
    }
    row.state = WP__HOME_STATE__HOME_REFUSED;
    message->error = WP_E_RECALLED;
    message->reason = wp_lend_text(reason);
    message->link = NULL;
    wp_message_change(core, &row, message, wp_slice(NULL, 0));
}

void wp_link_read_note(struct wp_core *core, struct wp_slice id, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alias[WP_NAME_SIZE_MAX + 1];
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_find(core, core->identity.user, id, &row, &message, alias) == WP_OK && message->link) {
        Wp__HomeLink *link = message->link;
        bool may_have = wp_names_have(link->readers, link->n_readers, person);
        for (size_t i = 0; i < message->n_copies; i++) {
            may_have = may_have || strcmp(message->copies[i]->person, person) == 0;
        }
        if (may_have && !wp_message_had(message, person) &&
            wp_names_add(core, &link->read_by, &link->n_read_by, person)) {
            wp_message_change_quietly(core, &row, message);
        }
    }
    wp_scope_end(core, outer);
}
