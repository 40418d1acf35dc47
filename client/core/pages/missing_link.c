/* Everything in a placeholder is the cluster's word. So it is no event of its page, makes nobody one of the
 * page's people, and lacks Thread.is_chosen, with which it could turn a chat message into a page. */
#include "client/core/pages/missing_link.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/history/thread.h"
#include "client/core/pages/stat.h"
#include "client/core/people/names.h"
#include "proto/address.h"

#define TEXT_SIZE 800U

void wp_missing_link_add(struct wp_core *core, const struct wp_connection_message *notice)
{
    const struct wp_connection_link *said = &notice->link;
    const struct wp_slice id = wp_slice(said->id, WP_UUID_SIZE);
    Wp__Reference named = WP__REFERENCE__INIT;
    named.sender = wp_address_copy(core, WP_ADDRESS_USER, notice->service.sender);
    named.id = wp_lend_bytes(said->page, WP_UUID_SIZE);
    char *writer = wp_address_copy(core, WP_ADDRESS_USER, said->writer);
    if (!named.sender || !writer || strcmp(writer, core->identity.user) == 0 ||
        strcmp(writer, WP_SERVICE_NAME) == 0 ||
        wp_order_arrival(core, writer, id) == WP_ARRIVAL_AUTHENTICATED) {
        return;
    }
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_stat_find(core, wp_binary_slice(named.id), &row, &page) == WP_OK &&
        strcmp(page->from, named.sender) == 0) {
        named.id = page->id; /* A STAT that was raised again is stored under its first ID. */
    }
    char chat[WP_ADDRESS_SIZE], text[TEXT_SIZE];
    Wp__Thread thread = WP__THREAD__INIT;
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    wp_address_format_chat(WP_ADDRESS_USER, writer, chat);
    thread.page = &named;
    message.id = wp_binary(id);
    message.chat = chat;
    message.from = writer;
    message.lost = message.linked = true;
    message.lane = notice->lane == WP__LANE__ROUTINE ? WP__LANE__ROUTINE : WP__LANE__URGENT;
    message.time_ms = message.received_ms = core->now_ms;
    if (said->time_ms < core->now_ms) {
        message.written_ms = said->time_ms;
    }
    int64_t key, page_key = wp_thread_file(core, &thread, false, &message);
    (void)snprintf(text, sizeof text, "A message from %s is missing here. Call them to ask what it said.",
        wp_display_name(core, writer));
    if (wp_message_add(core, &message, WP__HOME_STATE__HOME_NEW, wp_text_slice(text), &key) == WP_OK) {
        wp_thread_add(core, page_key, key, &message);
        wp_stat_catch_up(core, key, id);
    }
}
