/* Why: who has keys is what the cluster says. One in wrong hands could call a colleague a machine, and read
 * what is sent there. So what is not encrypted leaves only when its person agreed.
 *
 * Invariants:
 *   1. A text leaves unencrypted only to those whose contact says `plain`.
 *   2. Only a request of the person sets `plain`, for those alone whom the message is for. */
#include "client/core/sending/plain.h"

#include <string.h>

#include "base/error.h"
#include "client/core/keys/contacts.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/outcome.h"
#include "client/core/sending/seal.h"
#include "proto/address.h"

static int agree(struct wp_core *core, Wp__HomeContact *contact)
{
    if (contact->plain) {
        return WP_OK;
    }
    contact->plain = true;
    return wp_contact_save(core, contact);
}

int wp_plain_check(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const struct wp_recipients *recipients)
{
    bool agreed = true;
    if (recipients->count == 0 && !recipients->persons) {
        return WP_E_UNKNOWN_RECIPIENT; /* or the cluster names nobody, so that nothing could be sealed */
    }
    for (size_t i = 0; i < recipients->count; i++) {
        Wp__HomeContact *contact = recipients->contacts[i];
        if (!contact->person && outgoing->plain && agree(core, contact) != WP_OK) {
            return core->failed;
        }
        agreed = agreed && (contact->person || contact->plain);
    }
    return recipients->persons || agreed ? WP_OK : WP_E_PLAIN;
}

/* All of the message was kept back. */
static int whole_send(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    Wp__HomeOutgoing outgoing;
    Wp__Letter letter;
    if (row->is_damaged) {
        return WP_E_CORRUPT;
    }
    if (wp_message_letter(core, row, message, &outgoing, &letter)) {
        return core->failed;
    }
    struct wp_address to = wp_address_parse_chat(message->chat);
    outgoing.to = wp_lend_text(to.name);
    outgoing.to_team = to.kind == WP_ADDRESS_TEAM;
    outgoing.plain = true;
    int error = wp_outbox_add(core, &outgoing, &letter);
    if (error) {
        return error;
    }
    row->state = WP__HOME_STATE__HOME_WAITING;
    message->posted = false;
    message->error = WP_OK;
    message->reason = wp_text_copy(core, "");
    return wp_message_change(core, row, message, wp_slice(NULL, 0));
}

/* Those members of a team who have no keys did not get it. */
static int members_send(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, bool *ret_some)
{
    size_t room = 0;
    int error = WP_OK;
    for (size_t i = 0; i < message->n_people && !error; i++) {
        Wp__HomePerson *person = message->people[i];
        Wp__HomeContact *contact;
        if (person->error != WP_E_PLAIN) {
            continue;
        }
        error = wp_contact_load(core, person->person, &contact);
        error = error ? error : agree(core, contact);
        person->state = WP__HOME_STATE__HOME_WAITING;
        person->error = WP_OK;
        person->again = false;
        error = error ? error : wp_message_again(core, row, message, person->person, &room);
        *ret_some = true;
    }
    return error;
}

int wp_plain_send(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    char person[WP_NAME_SIZE_MAX + 1];
    bool some = false;
    int error = wp_message_find(core, core->identity.user, id, ret_row, ret_message, person);
    if (error || strcmp((*ret_message)->from_device, core->identity.device) != 0) {
        return error ? error : WP_E_NOT_FOUND;
    }
    if ((*ret_message)->recall) {
        return WP_E_INVALID;
    }
    if (ret_row->state == WP__HOME_STATE__HOME_REFUSED && (*ret_message)->error == WP_E_PLAIN) {
        return whole_send(core, ret_row, *ret_message);
    }
    error = members_send(core, ret_row, *ret_message, &some);
    return error ? error : some ? WP_OK : WP_E_INVALID;
}
