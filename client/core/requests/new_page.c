#include "client/core/requests/new_page.h"

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/status/thread_status.h"
#include "proto/group_id.h"

[[nodiscard]] static int as_page_read(struct wp_request *request, bool *ret_as_page)
{
    const json_t *as_page = json_object_get(request->in, "as_page");
    if (as_page && !json_is_boolean(as_page)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"as_page\" must be true or false");
    }
    *ret_as_page = json_is_true(as_page);
    return WP_OK;
}

[[nodiscard]] static int announcement_prepare(
    struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter)
{
    const json_t *announce = json_object_get(request->in, "announce");
    if (announce && !json_is_boolean(announce)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"announce\" must be true or false");
    }
    if (!json_is_true(announce)) {
        return WP_OK;
    }
    if (!wp_group_id_of_chat(message->chat) || message->lane != WP__LANE__URGENT ||
        json_object_get(request->in, "page") || wp_json_true(request->in, "as_page")) {
        return WP_REFUSE(request, WP_E_INVALID, "only an urgent message to a group can be an announcement");
    }
    message->is_announcement = letter->is_announcement = true;
    return WP_OK;
}

int wp_new_page_prepare(struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter)
{
    bool as_page = false;
    WP_TRY(as_page_read(request, &as_page));
    WP_TRY(announcement_prepare(request, message, letter));
    if (!as_page) {
        return WP_OK;
    }
    if (json_object_get(request->in, "page") || json_object_get(request->in, "reply_to") ||
        json_object_get(request->in, "people")) {
        return WP_REFUSE(request, WP_E_INVALID, "\"as_page\" begins a new page, so it cannot be a reply");
    }
    if (message->lane != WP__LANE__ROUTINE || wp_message_address(message).kind == WP_ADDRESS_ROLE) {
        return WP_OK; /* It is a page already. */
    }
    message->as_page = letter->as_page = true;
    return WP_OK;
}
