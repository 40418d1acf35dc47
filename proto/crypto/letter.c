/* A sealed body: version (1 byte), then XChaCha20-Poly1305 over size (4), packed Letter and zeros up to the
 * next step. Any number of zeros is accepted, so that later releases can use other steps.
 * A content key is random and seals once: the nonce is zero.
 *
 * What opens was made by a device of its sender, which may be a hostile one: the letter is checked as
 * anything from the network. */
#include "proto/crypto/letter.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/error.h"
#include "proto/crypto/signed.h"
#include "proto/wire.h"

#define VERSION 1u
#define TAG_SIZE crypto_aead_xchacha20poly1305_ietf_ABYTES
#define PADDED_SIZE_MIN 256u
#define STEP_MIN 128u
#define STEP_MAX 65536u
#define STEPS_PER_DOUBLING 4u

static const uint8_t zero_nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];

static size_t padded_size(size_t size)
{
    if (size <= PADDED_SIZE_MIN) {
        return PADDED_SIZE_MIN;
    }
    size_t step = STEP_MIN;
    while (step < STEP_MAX && size > 2 * STEPS_PER_DOUBLING * step) {
        step *= 2;
    }
    return (size + step - 1) / step * step;
}

static int text_append(const char *text, struct wp_buffer *out)
{
    return wp_buffer_append(out, text, strlen(text) + 1);
}

int wp_letter_bind(const struct wp_letter_bound *bound, const char *device, struct wp_buffer *out)
{
    const uint8_t to_team = bound->to_team;
    size_t before = out->size;
    int error = text_append(device ? "wardpost/part/v1" : "wardpost/letter/v1", out);
    error = error ? error : wp_buffer_append(out, bound->id, sizeof bound->id);
    error = error ? error : wp_buffer_append(out, &to_team, 1);
    const char *const names[] = {bound->sender, bound->sender_device, bound->recipient, device ? device : ""};
    for (size_t i = 0; !error && i < sizeof names / sizeof names[0]; i++) {
        error = text_append(names[i], out);
    }
    out->size = error ? before : out->size;
    return error;
}

struct wp_letter_bound wp_letter_bound_to(
    const char *sender, const char *sender_device, const char *address, const uint8_t id[WP_UUID_SIZE])
{
    struct wp_letter_bound bound = {.sender = sender,
        .sender_device = sender_device,
        .recipient = wp_address_skip_sigil(address, WP_ADDRESS_TEAM),
        .to_team = wp_address_parse(address).kind == WP_ADDRESS_TEAM};
    memcpy(bound.id, id, WP_UUID_SIZE);
    return bound;
}

bool wp_letter_is_own(const struct wp_letter_bound *bound)
{
    return !bound->to_team && strcmp(bound->sender, bound->recipient) == 0;
}

/* Returns where the packed letter belongs in the body that body_end appends to `out`, or NULL. */
static uint8_t *body_begin(size_t packed_size, struct wp_buffer *out)
{
    if (packed_size > UINT32_MAX) {
        return NULL;
    }
    uint8_t *body = wp_buffer_reserve(out, 1 + padded_size(4 + packed_size) + TAG_SIZE);
    return body ? body + 5 : NULL;
}

static int body_end(const struct wp_letter_bound *bound, size_t packed_size,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    size_t size = padded_size(4 + packed_size);
    uint8_t *body = out->data + out->size;
    struct wp_buffer data = WP_BUFFER_INIT;
    int error = wp_letter_bind(bound, NULL, &data);
    if (!error) {
        body[0] = VERSION;
        wp_put_u32le(body + 1, (uint32_t)packed_size);
        memset(body + 5 + packed_size, 0, size - 4 - packed_size);
        crypto_aead_xchacha20poly1305_ietf_encrypt(
            body + 1, NULL, body + 1, size, data.data, data.size, NULL, zero_nonce, key);
        out->size += 1 + size + TAG_SIZE;
    }
    wp_buffer_free(&data);
    return error;
}

int wp_letter_seal(const struct wp_letter_bound *bound, const Wp__Letter *letter,
    uint8_t ret_key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    randombytes_buf(ret_key, WP_CONTENT_KEY_SIZE);
    return wp_letter_seal_with_key(bound, letter, ret_key, out);
}

int wp_letter_seal_with_key(const struct wp_letter_bound *bound, const Wp__Letter *letter,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    uint8_t *place = body_begin(wp__letter__get_packed_size(letter), out);
    if (!place) {
        return WP_E_NOMEM;
    }
    return body_end(bound, wp__letter__pack(letter, place), key, out);
}

int wp_letter_seal_packed(const struct wp_letter_bound *bound, struct wp_slice packed,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    uint8_t *place = body_begin(packed.size, out);
    if (!place) {
        return WP_E_NOMEM;
    }
    memcpy(place, packed.data, packed.size);
    return body_end(bound, packed.size, key, out);
}

static bool ids_whole(const Wp__Letter *letter)
{
    for (size_t i = 0; i < letter->n_read; i++) {
        if (letter->read[i].len != WP_UUID_SIZE) {
            return false;
        }
    }
    return letter->kind != WP__LETTER__KIND__COPY ||
           (letter->id.len == WP_UUID_SIZE && wp_address_valid(letter->to));
}

/* `plain` is size, packed letter, zeros. */
static int plain_read(
    struct wp_slice plain, struct wp_arena *arena, Wp__Letter **ret_letter, struct wp_slice *ret_packed)
{
    size_t size = wp_get_u32le(plain.data);
    if (size > plain.size - 4 || !sodium_is_zero(plain.data + 4 + size, plain.size - 4 - size)) {
        return WP_E_UNREADABLE;
    }
    ProtobufCMessage *message;
    if (wp_schema_decode(&wp__letter__descriptor, wp_slice(plain.data + 4, size), arena, &message) != WP_OK ||
        !ids_whole((Wp__Letter *)message)) {
        return WP_E_UNREADABLE;
    }
    if (ret_packed) {
        uint8_t *copy = wp_arena_alloc(arena, size + 1);
        if (!copy) {
            return WP_E_UNREADABLE; /* As when its decoding passes the arena's limit. */
        }
        *ret_packed = wp_slice(memcpy(copy, plain.data + 4, size), size);
    }
    *ret_letter = (Wp__Letter *)message;
    return WP_OK;
}

int wp_letter_open(const struct wp_letter_bound *bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    struct wp_slice body, struct wp_arena *arena, Wp__Letter **ret_letter)
{
    return wp_letter_open_packed(bound, key, body, arena, ret_letter, NULL);
}

int wp_letter_open_packed(const struct wp_letter_bound *bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    struct wp_slice body, struct wp_arena *arena, Wp__Letter **ret_letter, struct wp_slice *ret_packed)
{
    if (body.size < 1 + 4 + TAG_SIZE || body.data[0] != VERSION) {
        return WP_E_UNREADABLE;
    }
    size_t size = body.size - 1 - TAG_SIZE;
    struct wp_buffer data = WP_BUFFER_INIT;
    uint8_t *plain = malloc(size);
    int error = plain ? wp_letter_bind(bound, NULL, &data) : WP_E_NOMEM;
    if (!error) {
        error = crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL, body.data + 1, size + TAG_SIZE,
                    data.data, data.size, zero_nonce, key) == 0
                    ? plain_read(wp_slice(plain, size), arena, ret_letter, ret_packed)
                    : WP_E_UNREADABLE;
        sodium_memzero(plain, size);
    }
    free(plain);
    wp_buffer_free(&data);
    return error;
}

/* --- for senders without keys --- */

/* A box takes no associated data: its hash goes into it. */
struct anonymous_content {
    uint8_t bound[32];
    uint8_t key[WP_CONTENT_KEY_SIZE];
};
#define ANONYMOUS_FIELD 6u /* of SealedKey */
/* Ephemeral key, nonce, box. */
#define NONCE_AT crypto_box_PUBLICKEYBYTES
#define BOX_AT (NONCE_AT + crypto_box_NONCEBYTES)
#define ANONYMOUS_SIZE (BOX_AT + crypto_box_MACBYTES + sizeof(struct anonymous_content))

static void anonymous_bind(struct wp_slice bound, uint8_t ret_hash[32])
{
    crypto_generichash(ret_hash, 32, bound.data, bound.size, NULL, 0);
}

void wp_agreed_make(const uint8_t agree_key[WP_KEY_SIZE], struct wp_agreed *ret_agreed)
{
    uint8_t secret[crypto_box_SECRETKEYBYTES];
    crypto_box_keypair(ret_agreed->ephemeral, secret);
    if (crypto_box_beforenm(ret_agreed->shared, agree_key, secret) != 0) {
        randombytes_buf(ret_agreed->shared, sizeof ret_agreed->shared);
    }
    sodium_memzero(secret, sizeof secret);
}

void wp_key_box(const struct wp_agreed *agreed, struct wp_slice bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    const uint8_t nonce[WP_KEY_BOX_NONCE_SIZE], uint8_t ret_packed[WP_KEY_BOX_SIZE])
{
    _Static_assert(WP_KEY_BOX_NONCE_SIZE == crypto_box_NONCEBYTES, "the nonce of a box");
    _Static_assert(WP_KEY_BOX_SIZE == 3 + ANONYMOUS_SIZE, "a tag, two bytes of size, and the box");
    struct anonymous_content content;
    uint8_t *box = wp_wire_put_bytes_head(ret_packed, ANONYMOUS_FIELD, ANONYMOUS_SIZE);
    anonymous_bind(bound, content.bound);
    memcpy(content.key, key, sizeof content.key);
    memcpy(box, agreed->ephemeral, sizeof agreed->ephemeral);
    memcpy(box + NONCE_AT, nonce, crypto_box_NONCEBYTES);
    crypto_box_easy_afternm(box + BOX_AT, (const uint8_t *)&content, sizeof content, nonce, agreed->shared);
    sodium_memzero(&content, sizeof content);
}

int wp_key_seal_anonymous(const Wp__DeviceCertificate *device, struct wp_slice bound,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    if (device->agree_key.len != WP_KEY_SIZE) {
        return WP_E_UNTRUSTED;
    }
    struct wp_agreed agreed;
    uint8_t nonce[WP_KEY_BOX_NONCE_SIZE], packed[WP_KEY_BOX_SIZE];
    wp_agreed_make(device->agree_key.data, &agreed);
    randombytes_buf(nonce, sizeof nonce);
    wp_key_box(&agreed, bound, key, nonce, packed);
    sodium_memzero(&agreed, sizeof agreed);
    return wp_buffer_append(out, packed, sizeof packed);
}

int wp_key_open_anonymous(const struct wp_device_keys *own, struct wp_slice bound,
    const Wp__SealedKey *sealed, uint8_t ret_key[WP_CONTENT_KEY_SIZE])
{
    struct anonymous_content content;
    uint8_t expected[32];
    anonymous_bind(bound, expected);
    bool opened =
        sealed->anonymous.len == ANONYMOUS_SIZE && sealed->sealed.len == 0 && !sealed->start &&
        crypto_box_open_easy((uint8_t *)&content, sealed->anonymous.data + BOX_AT, ANONYMOUS_SIZE - BOX_AT,
            sealed->anonymous.data + NONCE_AT, sealed->anonymous.data, own->agree_secret) == 0 &&
        sodium_memcmp(content.bound, expected, sizeof expected) == 0;
    if (opened) {
        memcpy(ret_key, content.key, sizeof content.key);
    }
    sodium_memzero(&content, sizeof content);
    return opened ? WP_OK : WP_E_UNREADABLE;
}
