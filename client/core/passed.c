/* A copy is verified only if its sender's signature holds. Even then it always shows who passed it on and to
 * whom it was written, because any reader can pass anything to anybody. */
#include "client/core/passed.h"

#include <string.h>

#include "base/error.h"
#include "client/core/contacts.h"
#include "client/core/merge.h"
#include "client/core/messages.h"
#include "client/core/original.h"
#include "client/core/photos.h"
#include "client/core/stat.h"
#include "client/core/thread.h"
#include "client/core/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

static bool is_well_formed(const Wp__Passed *passed, const Wp__Letter *letter)
{
    return letter && letter->kind == WP__LETTER__KIND__TEXT && !letter->recall && !letter->welcome &&
           !letter->passed && (unsigned)letter->lane <= WP__LANE__STAT && passed->id.len == WP_UUID_SIZE &&
           wp_address_valid(passed->sender) && strcmp(passed->sender, WP_SERVICE_NAME) != 0 &&
           wp_address_valid(passed->sender_device) && wp_address_well_formed(passed->address);
}

static bool is_signed(struct wp_core *core, const Wp__Passed *passed)
{
    struct wp_sender sender;
    const struct wp_letter_bound bound =
        wp_letter_bound_to(passed->sender, passed->sender_device, passed->address, passed->id.data);
    return passed->chain &&
           wp_contact_sender(core, passed->chain, passed->sender, passed->sender_device, &sender) == WP_OK &&
           wp_letter_verify(sender.sign_key, &bound, wp_binary_slice(passed->letter)) == WP_OK;
}

/* A copy that was sent again to one person names the address of the first. */
static char *address_of(struct wp_core *core, const Wp__Passed *passed, const Wp__Letter *letter)
{
    char *address = NULL;
    if (letter->id.len == WP_UUID_SIZE && letter->to_team) {
        address = wp_address_copy(core, WP_ADDRESS_TEAM, wp_text_slice(letter->to));
    } else if (letter->id.len == WP_UUID_SIZE && wp_address_well_formed(letter->to) &&
               wp_address_parse(letter->to).kind == WP_ADDRESS_ROLE) {
        address = letter->to;
    }
    return address ? address : passed->address;
}

static Wp__HomeMessage message_make(
    struct wp_core *core, const Wp__Passed *passed, const Wp__Letter *letter, const Wp__HomeMessage *carrier)
{
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    char chat[WP_ADDRESS_SIZE];
    wp_address_format_chat(WP_ADDRESS_USER, passed->sender, chat);
    message.chat = wp_text_copy(core, chat);
    message.id = letter->id.len == WP_UUID_SIZE ? letter->id : passed->id;
    message.from = passed->sender;
    message.from_device = passed->sender_device;
    message.passed_by = carrier->from;
    message.lane = letter->lane;
    message.time_ms = message.written_ms = carrier->time_ms;
    message.received_ms = carrier->received_ms;
    if (letter->written_ms > 0 && letter->written_ms < carrier->time_ms) {
        message.written_ms = letter->written_ms;
    }
    message.addressed = address_of(core, passed, letter);
    message.sealing = is_signed(core, passed) ? WP__SEALING__DEVICE : WP__SEALING__GATEWAY;
    message.unverified = message.sealing != WP__SEALING__DEVICE && !passed->automated;
    return message;
}

bool wp_passed_take(struct wp_core *core, const Wp__Passed *passed, const Wp__HomeMessage *carrier)
{
    Wp__Letter *letter = wp_decoded(core, &wp__letter__descriptor, wp_binary_slice(passed->letter));
    if (!is_well_formed(passed, letter)) {
        return false;
    }
    if (strcmp(passed->sender, core->identity.user) == 0) {
        return true;
    }
    Wp__HomeMessage message = message_make(core, passed, letter, carrier);
    Wp__HomeStat stat = WP__HOME_STAT__INIT;
    int64_t page = wp_thread_file(core, letter->thread, false, &message);
    if (wp_message_is_listed(&message) || strcmp(message.addressed, core->identity.user) == 0) {
        message.addressed = wp_lend_text("");
    }
    if (page == 0 || message.lane == WP__LANE__STAT) {
        stat.forwarded = true;
        message.stat = &stat;
    }
    struct wp_slice text = wp_letter_text(core, letter, &message);
    if (message.sealing == WP__SEALING__DEVICE) {
        const struct wp_unsealed unsealed = {
            letter, wp_binary_slice(passed->letter), WP_PROOF_SIGNATURE, false};
        wp_original_keep(core, &unsealed, passed->address, wp_binary_slice(passed->id), text, &message);
    }
    int64_t key;
    if (wp_message_store(core, &message, WP__HOME_STATE__HOME_NEW, text, letter->photo, &key) != WP_OK) {
        return true;
    }
    wp_thread_add(core, page, key);
    if (strcmp(carrier->from, core->identity.user) != 0) {
        wp_message_alias_put(core, key, carrier->from, wp_binary_slice(carrier->id), WP_CARRIER_ALIAS);
    }
    wp_notices_replace(core, key);
    wp_stat_catch_up(core, key, wp_binary_slice(message.id));
    return true;
}

void wp_passed_recall(struct wp_core *core, const Wp__Letter *letter, const char *passer, struct wp_row *row,
    Wp__HomeMessage *message)
{
    /* The cluster itself tells a person whom it has rung. */
    bool has_rung = message->stat && message->stat->n_ids > 0;
    if (message->recall || has_rung || strcmp(message->passed_by, passer) != 0) {
        return;
    }
    if (!letter->answer || !message->stat) {
        if (message->stat) {
            message->stat->assigned = false;
        }
        wp_message_erase(core, row, message, core->now_ms);
        wp_message_change(core, row, message, wp_slice(NULL, 0));
        return;
    }
    Wp__HomeNotice withdrawn = WP__HOME_NOTICE__INIT;
    withdrawn.kind = WP__HOME_NOTICE__KIND__CANCELLED;
    withdrawn.name = message->from;
    withdrawn.time_ms = core->now_ms;
    if (letter->answer->kind == WP__ANSWER__KIND__REPLACED) {
        withdrawn.kind = WP__HOME_NOTICE__KIND__REPLACED;
        row->state = WP__HOME_STATE__HOME_NEW; /* The user may be acting on it, and gets no correction. */
    }
    message->stat->withdrawn = &withdrawn;
    wp_stat_save(core, row, message);
    message->stat->withdrawn = NULL;
}
