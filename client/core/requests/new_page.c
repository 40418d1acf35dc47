#include "client/core/requests/new_page.h"

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

static int level_check(struct wp_core *core, struct wp_request *request, const char *action)
{
    if (core->policy.is_level_6) {
        return WP_OK;
    }
    core->prekeys_due_ms = 0; /* The level may have been raised since this device last asked. */
    return WP_REFUSE(request, WP_E_FEATURE_LEVEL,
        "you cannot %s until an administrator raises the cluster to feature level 6", action);
}

static int as_page_read(struct wp_request *request, bool *ret_as_page)
{
    const json_t *as_page = json_object_get(request->in, "as_page");
    if (as_page && !json_is_boolean(as_page)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"as_page\" must be true or false");
    }
    *ret_as_page = json_is_true(as_page);
    return WP_OK;
}

int wp_new_page_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter)
{
    bool as_page = false;
    WP_TRY(as_page_read(request, &as_page));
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
    if (wp_group_id_of_chat(message->chat)) {
        return WP_REFUSE(request, WP_E_INVALID, "a routine message to a group cannot be a page");
    }
    WP_TRY(level_check(core, request, "send a routine page to a person or team"));
    message->as_page = letter->as_page = true;
    return WP_OK;
}
