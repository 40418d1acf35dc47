#include "client/core/history/corrections.h"

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/messages.h"
#include "client/core/people/names.h"
#include "client/core/status/assignment.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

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

static json_t *pointer_json(ProtobufCBinaryData id, int64_t key)
{
    char text[WP_UUID_TEXT_SIZE];
    wp_uuid_format(id.data, text);
    json_t *out = json_pack("{s:s}", "id", text);
    if (key != 0) {
        json_object_set_new(out, "key", json_integer(key));
    }
    return out;
}

void wp_corrections_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    struct wp_row row;
    Wp__HomeMessage *other;
    if (core->policy.is_level_6 && !wp_correction_obstacle(message)) {
        json_object_set_new(out, "correctable", json_true());
    }
    const struct wp_arena outer = wp_scope_begin(core);
    if (message->corrects && wp_reference_find(core, message->corrects, &row, &other) == WP_OK) {
        json_object_set_new(out, "corrects", pointer_json(other->id, row.key));
    } else if (message->corrects) {
        json_object_set_new(out, "corrects", pointer_json(message->corrects->id, 0));
    }
    json_t *status = json_object_get(out, "status");
    if (message->corrected_by != 0 && wp_message_get(core, message->corrected_by, &row, &other) == WP_OK) {
        json_object_set_new(out, "corrected_by", pointer_json(other->id, row.key));
    } else if (!message->mine && message->sealing == WP__SEALING__DEVICE &&
               wp_json_is(status, "code", "corrected")) {
        json_object_set_new(status, "note", json_sprintf("call %s", wp_display_name(core, message->from)));
    }
    wp_scope_end(core, outer);
}
