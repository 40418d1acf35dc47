/* The letter is a read receipt with a flag. Anybody who knows an id can write one, so it counts only from a
 * recipient, or from somebody for whom a key part was held. */
#include "client/core/ack_letter.h"

#include <string.h>

#include "base/error.h"
#include "client/core/messages.h"
#include "client/core/outbox.h"
#include "client/core/stat_status.h"
#include "proto/address.h"

void wp_ack_letter_send(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__HomeStat *stat = message->stat;
    if (!stat || !stat->acknowledged_here || message->sealing != WP__SEALING__DEVICE ||
        !wp_core_predates_epoch(core, message->time_ms)) {
        return;
    }
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    ProtobufCBinaryData id = message->id;
    outgoing.to = letter.to = message->from;
    letter.kind = WP__LETTER__KIND__READ;
    letter.written_ms = stat->answer ? stat->answer->time_ms : core->now_ms;
    letter.read = &id;
    letter.n_read = 1;
    letter.acknowledged = true;
    letter.as_cover = wp_stat_own_role(stat) == WP__HOME_NOTICE__KIND__BY_COVER;
    wp_outbox_add(core, &outgoing, &letter); /* Without it, the sender is warned, which is the safe side. */
}

static bool is_recipient(const Wp__HomeMessage *message, const char *person)
{
    struct wp_address to = wp_address_parse_chat(message->chat);
    if (to.kind == WP_ADDRESS_USER) {
        return strcmp(to.name, person) == 0;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, person) == 0) {
            return !message->people[i]->outsider;
        }
    }
    /* The notice that names a role's holder may be lost too. */
    return to.kind == WP_ADDRESS_ROLE && wp_message_plans_for(message, person);
}

bool wp_ack_letter_read(
    struct wp_core *core, const char *person, const Wp__Letter *letter, Wp__HomeNotice *ret_notice)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alone[WP_NAME_SIZE_MAX + 1];
    if (!letter->acknowledged || letter->n_read != 1 || letter->read[0].len != WP_UUID_SIZE ||
        wp_message_find(core, core->identity.user, wp_binary_slice(letter->read[0]), &row, &message, alone) ||
        message->lane != WP__LANE__STAT) {
        return false;
    }
    bool recipient = is_recipient(message, person);
    if (!recipient && !wp_message_plans_for(message, person)) {
        return false;
    }
    wp__home_notice__init(ret_notice);
    ret_notice->kind = WP__HOME_NOTICE__KIND__BY_COVER;
    if (recipient && !letter->as_cover) {
        ret_notice->kind = WP__HOME_NOTICE__KIND__BY_RECIPIENT;
    }
    ret_notice->name = wp_lend_text(person);
    ret_notice->time_ms = letter->written_ms;
    ret_notice->provisional = true;
    return true;
}
