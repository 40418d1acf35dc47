/* 1. epoch.c queues a raise, and until the cluster answers it counts as a STAT that has not been sent.
 * 2. Only the device that wrote a STAT raises it. That one may be lost or off, so on the user's other devices
 *    the STAT lapses until they hear of the raise. */
#include "client/core/pages/stat_raise.h"

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/status/stat_status.h"
#include "proto/address.h"

bool wp_stat_is_open(const struct wp_row *row, const Wp__HomeMessage *message)
{
    return message->lane == WP__LANE__STAT && row->state != WP__HOME_STATE__HOME_WAITING &&
           wp_stat_can_close(row, message);
}

void wp_stat_lapse(struct wp_core *core, int64_t key, bool lapsed)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK || !wp_stat_is_open(&row, message)) {
        return;
    }
    if (!wp_stat_ensure(core, message) || (bool)message->stat->lapsed == lapsed) {
        return;
    }
    message->stat->lapsed = lapsed;
    /* Whoever has just dismissed a warning may be waiting for the covers. */
    if (lapsed && core->now_ms < message->time_ms + WP_STAT_RAISE_AGE_MAX_S * 1000ULL) {
        message->stat->dismissed = false;
    }
    wp_stat_save(core, &row, message);
}

void wp_stat_raise_check(struct wp_core *core, Wp__HomeOutgoing *outgoing)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (outgoing->raises && !outgoing->submitted &&
        wp_message_get(core, outgoing->message, &row, &message) == WP_OK && !wp_stat_is_open(&row, message)) {
        outgoing->lane = WP__LANE__ROUTINE;
        outgoing->resends.len = 0;
    }
}

/* Those whom the restored team lacks will get neither a copy nor a receipt. */
static void former_members_end(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    Wp__HomeContact *team;
    if (wp_message_get(core, key, &row, &message) != WP_OK ||
        wp_contact_load(core, message->chat, &team) != WP_OK) {
        return;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        if (person->state == WP__HOME_STATE__HOME_SENT && !person->outsider &&
            !wp_contact_has_member(team, person->person)) {
            wp_outcome_add(core, wp_binary_slice(message->id), person->person, WP__HOME_STATE__HOME_REFUSED,
                WP_E_UNKNOWN_RECIPIENT, core->now_ms);
        }
    }
}

void wp_stat_raise_done(struct wp_core *core, const Wp__HomeOutgoing *outgoing, int error)
{
    wp_stat_lapse(core, outgoing->message, error != WP_OK);
    if (!error && outgoing->to_team) {
        former_members_end(core, outgoing->message);
    }
}

void wp_stat_raise_copied(struct wp_core *core, const Wp__Letter *copy)
{
    struct wp_row row, other;
    Wp__HomeMessage *message, *known;
    char alone[WP_NAME_SIZE_MAX + 1];
    const char *own = core->identity.user;
    struct wp_slice id = wp_binary_slice(copy->resent_id);
    if (id.size != WP_UUID_SIZE ||
        wp_message_find(core, own, wp_binary_slice(copy->id), &row, &message, alone)) {
        return;
    }
    /* A close or recall from this device must name the id that escalates. */
    message->letter_id = copy->id;
    message->wire_id = copy->resent_id;
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    if (wp_message_find(core, own, id, &other, &known, alone) == WP_E_NOT_FOUND) {
        wp_message_alias_add(core, row.key, id, "");
    }
    wp_stat_lapse(core, row.key, false);
    wp_outcomes_apply(core, id, row.key);
}
