/* Photos in messages: their validation, their rows in the store, and their place in a letter. */
#include "client/core/history/photos.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/jpeg.h"

int wp_photo_describe(struct wp_core *core, struct wp_slice jpeg, Wp__HomePhoto **ret_photo)
{
    struct wp_jpeg_size size;
    if (!wp_jpeg_measure(jpeg, &size)) {
        return WP_E_INVALID;
    }
    if (jpeg.size > WP_PHOTO_SIZE_MAX || size.width > WP_PHOTO_SIDE_MAX || size.height > WP_PHOTO_SIDE_MAX) {
        return WP_E_TOO_LARGE;
    }
    Wp__HomePhoto *photo = wp_arena_alloc(&core->arena, sizeof *photo);
    if (!photo) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    wp__home_photo__init(photo);
    photo->size = (uint32_t)jpeg.size;
    photo->width = size.width;
    photo->height = size.height;
    *ret_photo = photo;
    return WP_OK;
}

struct wp_slice wp_photo_receive(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message)
{
    /* A server must not feed the decoder. A colleague who passes a photo on could as well send one. */
    bool is_from_device = message->sealing == WP__SEALING__DEVICE || message->passed_by[0];
    bool usable = letter->photo && is_from_device &&
                  wp_photo_describe(core, wp_binary_slice(letter->photo->jpeg), &message->photo) == WP_OK;
    return wp_binary_slice(usable ? letter->photo->caption : letter->text);
}

int wp_photo_save(struct wp_core *core, int64_t key, struct wp_slice jpeg)
{
    struct wp_row row = {.group = key, .body = jpeg};
    return wp_core_fail(core, wp_store_save(core->store, WP_TABLE_PHOTOS, &row));
}

int wp_photo_load(struct wp_core *core, int64_t key, struct wp_slice *ret_jpeg)
{
    struct wp_scan scan = {.table = WP_TABLE_PHOTOS, .by_group = true, .group = key};
    struct wp_row row;
    int error = wp_store_next(core->store, &scan, &row);
    if (!error) {
        *ret_jpeg = row.body;
    }
    return error == WP_E_NOT_FOUND ? error : wp_core_fail(core, error);
}

bool wp_photo_release(struct wp_core *core, int64_t key)
{
    struct wp_row message;
    if (key == 0 || wp_store_count(core->store, WP_TABLE_PHOTOS, 0, &key) == 0) {
        return false;
    }
    for (size_t i = 0; i < core->outgoing_count; i++) {
        if (core->outgoing[i].photo == key) {
            return false;
        }
    }
    int error = wp_store_get(core->store, WP_TABLE_MESSAGES, key, &message);
    if (error != WP_E_NOT_FOUND) {
        wp_core_fail(core, error);
        return false;
    }
    return wp_core_fail(core, wp_store_delete_group(core->store, WP_TABLE_PHOTOS, key)) == WP_OK;
}

int wp_photo_attach(struct wp_core *core, Wp__HomeOutgoing *outgoing, Wp__Letter *letter)
{
    static const char notice[] = "(This message has a photo that cannot be displayed here.) ";
    const size_t notice_size = sizeof notice - 1, caption_size = letter->text.len;
    Wp__Photo *photo = wp_arena_alloc(&core->arena, sizeof *photo);
    uint8_t *text = wp_arena_alloc(&core->arena, notice_size + caption_size);
    if (!photo || !text) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    memcpy(text, notice, notice_size);
    if (caption_size > 0) {
        memcpy(text + notice_size, letter->text.data, caption_size);
    }
    wp__photo__init(photo);
    photo->caption = letter->text;
    letter->photo = photo;
    letter->text = wp_binary(wp_slice(text, caption_size > 0 ? notice_size + caption_size : notice_size - 1));
    outgoing->photo = outgoing->message;
    return WP_OK;
}

int wp_photo_fill(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_slice jpeg = wp_slice(NULL, 0);
    if (!letter->photo || wp_photo_load(core, outgoing->photo, &jpeg) != WP_OK || !jpeg.data) {
        return core->failed;
    }
    uint8_t *copy = wp_arena_alloc(&core->arena, jpeg.size);
    if (!copy) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    memcpy(copy, jpeg.data, jpeg.size);
    letter->photo->jpeg = wp_binary(wp_slice(copy, jpeg.size));
    return WP_OK;
}
