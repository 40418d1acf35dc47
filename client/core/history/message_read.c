/* The part of messages.h that only reads one stored message. Headings and crossings are built on it. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"

void wp_message_mark(
    const struct wp_core *core, const char *from, struct wp_slice id, uint8_t ret_mark[WP_MARK_SIZE])
{
    wp_store_mark(core->store, WP_TABLE_MESSAGES, wp_slice(from, strlen(from)), id, ret_mark);
}

int wp_message_get(struct wp_core *core, int64_t key, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    int error = wp_store_get(core->store, WP_TABLE_MESSAGES, key, ret_row);
    if (error) {
        return error == WP_E_NOT_FOUND ? error : wp_core_fail(core, error);
    }
    return wp_row_head(core, ret_row, &wp__home_message__descriptor, (ProtobufCMessage **)ret_message);
}

int wp_message_find(struct wp_core *core, const char *from, struct wp_slice id, struct wp_row *ret_row,
    Wp__HomeMessage **ret_message, char ret_person[WP_NAME_SIZE_MAX + 1])
{
    uint8_t mark[WP_MARK_SIZE];
    wp_message_mark(core, from, id, mark);
    ret_person[0] = '\0';
    int error = wp_store_find(core->store, WP_TABLE_MESSAGES, mark, ret_row);
    if (error == WP_OK) {
        return wp_row_head(core, ret_row, &wp__home_message__descriptor, (ProtobufCMessage **)ret_message);
    }
    if (error == WP_E_NOT_FOUND) {
        error = wp_store_find(core->store, WP_TABLE_SENT, mark, ret_row);
    }
    Wp__HomePerson *whom;
    if (error) {
        return error == WP_E_NOT_FOUND ? error : wp_core_fail(core, error);
    }
    error = wp_row_head(core, ret_row, &wp__home_person__descriptor, (ProtobufCMessage **)&whom);
    if (!error) {
        snprintf(ret_person, WP_NAME_SIZE_MAX + 1, "%s", whom->person);
        error = wp_message_get(core, ret_row->group, ret_row, ret_message);
    }
    return error;
}

int wp_reference_find(struct wp_core *core, const Wp__Reference *reference, struct wp_row *ret_row,
    Wp__HomeMessage **ret_message)
{
    char alias[WP_NAME_SIZE_MAX + 1];
    return wp_message_find(
        core, reference->sender, wp_binary_slice(reference->id), ret_row, ret_message, alias);
}

json_t *wp_photo_json(const Wp__HomeMessage *message)
{
    if (!message->photo) {
        return NULL;
    }
    return json_pack("{s:s, s:I, s:I, s:I}", "type", WP_PHOTO_TYPE, "bytes", (json_int_t)message->photo->size,
        "width", (json_int_t)message->photo->width, "height", (json_int_t)message->photo->height);
}
