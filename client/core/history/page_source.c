#include "client/core/history/page_source.h"

#include <string.h>

#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

const char *wp_correction_obstacle(const Wp__HomeMessage *message)
{
    if (!message->mine) {
        return "only its sender can correct a page";
    }
    if (!wp_message_is_page(message) || wp_message_address(message).kind == WP_ADDRESS_NONE) {
        return "this message is not a page; recall it and write it again";
    }
    if (message->recall || (message->stat && message->stat->withdrawn)) {
        return "this page has already been withdrawn or corrected";
    }
    if (message->lost || message->sealing != WP__SEALING__DEVICE) {
        return "this page went to a system, or is not on this device; recall it and send a new one";
    }
    return NULL;
}

bool wp_chat_forwards_as_page(const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool has_text = !message->recall && !message->lost && !message->change && !row->is_damaged &&
                    row->state < WP__HOME_STATE__HOME_UNREADABLE;
    bool is_traced = message->has_alert_key || message->report;
    return has_text && !is_traced && strcmp(message->from, WP_SERVICE_NAME) != 0 && message->page_key == 0 &&
           !wp_message_is_page(message) && !wp_group_id_of_chat(message->chat);
}
