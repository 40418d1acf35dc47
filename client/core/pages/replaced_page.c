#include "client/core/pages/replaced_page.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/stat.h"

/* The cluster's notice `replaced` does the same, unless the cluster has forgotten the old page. */
void wp_replaced_page_end(
    struct wp_core *core, const Wp__Letter *letter, int64_t key, const Wp__HomeMessage *message)
{
    const Wp__Reference *named = letter->corrects;
    struct wp_row row;
    Wp__HomeMessage *old;
    if (!named || message->sealing != WP__SEALING__DEVICE || named->id.len != WP_UUID_SIZE ||
        strcmp(named->sender, message->from) != 0 ||
        wp_slice_equal(wp_binary_slice(named->id), wp_binary_slice(message->id))) {
        return;
    }
    if (wp_reference_find(core, named, &row, &old) == WP_OK && old->corrected_by != key) {
        old->corrected_by = key;
        wp_message_change_quietly(core, &row, old);
    }
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    notice.kind = WP__HOME_NOTICE__KIND__REPLACED;
    notice.name = message->from;
    notice.time_ms = message->time_ms;
    wp_stat_notice_take(core, wp_binary_slice(named->id), &notice);
}
