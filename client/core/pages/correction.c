/* A device ends the old page at the cluster's notice `replaced`, or when the new page arrives, whichever is
 * first. So the old page also ends if the cluster has forgotten it. */
#include "client/core/pages/correction.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/stat.h"
#include "client/core/status/thread_status.h"

void wp_correction_read(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message)
{
    const Wp__Reference *said = letter->corrects;
    if (!said || message->sealing != WP__SEALING__DEVICE || said->id.len != WP_UUID_SIZE ||
        strcmp(said->sender, message->from) != 0 ||
        wp_slice_equal(wp_binary_slice(said->id), wp_binary_slice(message->id))) {
        return;
    }
    Wp__Reference reference = WP__REFERENCE__INIT; /* Unknown fields would be stored. */
    reference.sender = said->sender;
    reference.id = said->id;
    message->corrects = wp_arena_copy(core, &reference, sizeof reference, 0);
}

void wp_correction_apply(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    struct wp_row row;
    Wp__HomeMessage *old;
    if (!message->corrects) {
        return;
    }
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    notice.kind = WP__HOME_NOTICE__KIND__REPLACED;
    notice.name = message->from;
    notice.time_ms = message->time_ms;
    if (wp_reference_find(core, message->corrects, &row, &old) == WP_OK && old->corrected_by != key) {
        old->corrected_by = key;
        wp_message_change_quietly(core, &row, old);
    }
    wp_stat_notice_take(core, wp_binary_slice(message->corrects->id), &notice);
}

void wp_correction_fill(struct wp_core *core, Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *old;
    if (!letter->corrects) {
        return;
    }
    if (wp_reference_find(core, letter->corrects, &row, &old) == WP_OK) {
        const Wp__Reference current = wp_message_reference(old); /* A long wait in the queue changes an ID. */
        letter->corrects = wp_arena_copy(core, &current, sizeof current, 0);
    }
}
