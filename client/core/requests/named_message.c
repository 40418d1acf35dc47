#include "client/core/requests/named_message.h"

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/pages/stat.h"

int wp_named_message_get(struct wp_core *core, struct wp_request *request, const json_t *name,
    struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    uint8_t id[WP_UUID_SIZE];
    int error;
    if (!name) {
        name = json_object_get(request->in, json_object_get(request->in, "id") ? "id" : "key");
    }
    if (json_is_integer(name)) {
        error = wp_message_get(core, json_integer_value(name), ret_row, ret_message);
    } else if (wp_uuid_parse(wp_slice(json_string_value(name), json_string_length(name)), id) == WP_OK) {
        error = wp_message_find_any(core, wp_slice(id, sizeof id), ret_row, ret_message);
        if (error == WP_E_NOT_FOUND) {
            error = wp_stat_find(core, wp_slice(id, sizeof id), ret_row, ret_message);
        }
    } else {
        return WP_REFUSE(request, WP_E_INVALID, "invalid message ID: expected a UUID");
    }
    if (error) {
        return WP_REFUSE(request, error, "there is no such message on this device");
    }
    return WP_OK;
}

int wp_named_page_get(struct wp_core *core, struct wp_request *request, const json_t *name,
    struct wp_row *ret_row, Wp__HomeMessage **ret_page)
{
    WP_TRY(wp_named_message_get(core, request, name, ret_row, ret_page));
    int64_t key = (*ret_page)->page_key;
    if ((key != 0 && wp_message_get(core, key, ret_row, ret_page) != WP_OK) ||
        !wp_message_is_page(*ret_page)) {
        return WP_REFUSE(request, WP_E_INVALID, "this message is not a page");
    }
    return WP_OK;
}
