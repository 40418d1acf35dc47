/* Compares the time of a letter with the time at which its recipient's name was reused. */
#include "client/core/sending/holder.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/keys/contacts.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

/* Whether the conversation began with an earlier holder. */
static bool chat_inherited(struct wp_core *core, const Wp__HomeContact *contact)
{
    char chat[WP_NAME_SIZE_MAX + 2];
    struct wp_row first;
    wp_address_format_chat(WP_ADDRESS_USER, contact->name, chat);
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat)};
    int error = wp_store_next(core->store, &scan, &first);
    wp_core_fail(core, error == WP_E_NOT_FOUND ? WP_OK : error);
    Wp__HomeMessage *message;
    return !error && wp_message_get(core, first.key, &first, &message) == WP_OK &&
           wp_message_written_ms(message) < contact->reused_ms;
}

/* A read mark or a request to resend is as old as the newest message that it names. */
static uint64_t letter_time_ms(const Wp__Letter *letter)
{
    uint64_t newest_ms = 0;
    for (size_t i = 0; i < letter->n_read; i++) {
        uint64_t made_ms = letter->read[i].len == WP_UUID_SIZE ? wp_uuid7_time_ms(letter->read[i].data) : 0;
        newest_ms = made_ms > newest_ms ? made_ms : newest_ms;
    }
    return letter->kind == WP__LETTER__KIND__TEXT ? letter->written_ms : newest_ms ? newest_ms : UINT64_MAX;
}

/* Whether the thread of the message `key` began before the present holder had the name. */
static bool thread_inherited(struct wp_core *core, const Wp__HomeContact *contact, int64_t key)
{
    struct wp_row row;
    struct wp_thread thread;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return true;
    }
    wp_thread_load(core, key, message, &thread);
    const Wp__Thread *earlier = thread.page->thread;
    if (earlier && earlier->page) { /* This device lacks the page, and knows only its id. */
        uint64_t made_ms = wp_uuid7_time_ms(earlier->page->id.data);
        if (made_ms != 0 && made_ms < contact->reused_ms) {
            return true;
        }
    }
    return wp_message_written_ms(thread.page) < contact->reused_ms;
}

/* Whether the message `key` replies to a page that the present holder is not known to have sent. */
static bool page_inherited(struct wp_core *core, const Wp__HomeContact *contact, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return true;
    }
    if (wp_message_is_listed(message) && thread_inherited(core, contact, key)) {
        return true;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        if ((person->outsider || wp_message_is_listed(message)) &&
            strcmp(person->person, contact->name) == 0) {
            return person->paged_ms < contact->reused_ms;
        }
    }
    return false;
}

int wp_holder_check(struct wp_core *core, Wp__HomeContact *contact, const Wp__HomeOutgoing *outgoing,
    const Wp__Letter *letter)
{
    uint64_t time_ms = letter_time_ms(letter);
    bool earlier = time_ms < contact->reused_ms;
    if (!earlier && contact->reused_ms && outgoing->alone && outgoing->message &&
        (letter->to_team || (letter->thread && letter->thread->n_people > 0))) {
        earlier = page_inherited(core, contact, outgoing->message);
    }
    if (!earlier && contact->reused_ms && outgoing->passes) {
        earlier = thread_inherited(core, contact, outgoing->passes);
    }
    if (!contact->reused_ms || letter->kind != WP__LETTER__KIND__TEXT || outgoing->alone) {
        return earlier ? WP_E_REASSIGNED : WP_OK;
    }
    if (contact->warned_ms >= contact->reused_ms) {
        return time_ms <= contact->warned_ms ? WP_E_REASSIGNED : WP_OK;
    }
    if (!earlier && !chat_inherited(core, contact)) {
        return WP_OK;
    }
    contact->warned_ms = core->now_ms > contact->reused_ms ? core->now_ms : contact->reused_ms;
    wp_contact_save(core, contact);
    return WP_E_REASSIGNED;
}
