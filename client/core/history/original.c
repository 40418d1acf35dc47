/* A cut removes the first occurrence of some bytes. Whichever field that lies in, putting them back restores
 * the letter exactly. */
#include "client/core/history/original.h"

#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "client/core/history/photos.h"

/* A larger rest is not kept, because it would be decoded with every look at the message. */
#define KEPT_SIZE_MAX 8192U

struct wp_slice wp_letter_text(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message)
{
    struct wp_slice text = wp_photo_receive(core, letter, message);
    if ((message->thread || letter->corrects) && !message->photo && letter->quotation_size < text.size) {
        return wp_slice(text.data + letter->quotation_size, text.size - letter->quotation_size);
    }
    return text;
}

/* Returns false if the letter does not contain the piece. */
static bool cut(ProtobufCBinaryData *letter, struct wp_slice piece, uint32_t *ret_at)
{
    uint8_t *at = piece.size > 0 ? memmem(letter->data, letter->len, piece.data, piece.size) : letter->data;
    if (!at) {
        return false;
    }
    *ret_at = (uint32_t)(at - letter->data);
    letter->len -= piece.size;
    memmove(at, at + piece.size, letter->len - *ret_at);
    return true;
}

void wp_original_keep(struct wp_core *core, const struct wp_unsealed *unsealed, const char *address,
    struct wp_slice id, struct wp_slice text, Wp__HomeMessage *message)
{
    static const Wp__HomeOriginal empty = WP__HOME_ORIGINAL__INIT;
    WP_ASSERT(unsealed->proof == WP_PROOF_SIGNATURE);
    Wp__HomeOriginal *original = wp_arena_copy(core, &empty, sizeof empty, 0);
    message->original = original;
    if (unsealed->packed.size > KEPT_SIZE_MAX + text.size + (message->photo ? message->photo->size : 0)) {
        return;
    }
    uint8_t *letter = wp_arena_copy(core, unsealed->packed.data, unsealed->packed.size, 0);
    if (!original || !letter) {
        return;
    }
    original->address = wp_text_copy(core, address);
    original->id = wp_binary(id);
    original->chain = wp_binary(unsealed->chain);
    original->letter = wp_lend_bytes(letter, unsealed->packed.size);
    if (message->photo) {
        bool found =
            cut(&original->letter, wp_binary_slice(unsealed->letter->photo->jpeg), &original->photo_at);
        WP_ASSERT(found); /* It was decoded from these bytes. */
    }
    /* The stored text differs if it was converted from another character set. */
    original->has_text = !cut(&original->letter, text, &original->text_at);
    if (original->letter.len > KEPT_SIZE_MAX) {
        original->letter.len = 0;
    }
}

[[nodiscard]] static int put_back(
    struct wp_core *core, struct wp_slice *letter, struct wp_slice piece, size_t at)
{
    if (at > letter->size) {
        return wp_core_fail(core, WP_E_CORRUPT);
    }
    if (piece.size == 0) {
        return WP_OK;
    }
    uint8_t *whole = wp_arena_copy(core, letter->data, at, letter->size - at + piece.size);
    if (!whole) {
        return WP_E_NOMEM;
    }
    memcpy(whole + at, piece.data, piece.size);
    memcpy(whole + at + piece.size, letter->data + at, letter->size - at);
    *letter = wp_slice(whole, letter->size + piece.size);
    return WP_OK;
}

int wp_original_letter(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *message, struct wp_slice *ret_packed)
{
    const Wp__HomeOriginal *original = message->original;
    WP_ASSERT(original);
    struct wp_slice letter = wp_binary_slice(original->letter);
    if (!original->has_text) {
        struct wp_row row;
        WP_TRY(wp_store_get(core->store, WP_TABLE_MESSAGES, key, &row));
        WP_TRY(put_back(core, &letter, row.body, original->text_at));
    }
    if (message->photo) {
        struct wp_slice jpeg;
        WP_TRY(wp_photo_load(core, key, &jpeg));
        WP_TRY(put_back(core, &letter, jpeg, original->photo_at));
    }
    *ret_packed = letter;
    return WP_OK;
}
