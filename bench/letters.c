/* The generator's cryptography. All messages have the same text: the associated data, which includes the id,
 * is what ties a body to its message. */
#include "bench/letters.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/load.h"

#define PHOTO_BYTES 150000u
#define SAMPLE_COUNT 128u
#define ARENA_BYTES (8u << 20)

/* A copy of what is needed to open a delivery. */
struct kept {
    const struct wp_bench_identity *receiver;
    struct wp_bench_name sender;
    char team[WP_NAME_SIZE_MAX + 1];
    uint8_t id[WP_UUID_SIZE];
    struct wp_buffer packed;
};

struct wp_letters {
    const struct wp_load_config *config;
    struct wp_letters_counts *counts;
    struct wp_arena arena;
    struct wp_buffer bound, body;
    uint8_t nonces[WP_KEY_PARTS_MAX][WP_KEY_BOX_NONCE_SIZE], keys[WP_KEY_PARTS_MAX][WP_KEY_BOX_SIZE];
    struct wp_prng prng;
    uint64_t offered;
    struct kept current, sample[SAMPLE_COUNT];
    uint8_t content[]; /* The text and the photo are both prefixes of it. */
};

int wp_letters_create(
    const struct wp_load_config *config, struct wp_letters_counts *counts, struct wp_letters **ret_letters)
{
    size_t size = config->body_bytes > PHOTO_BYTES ? config->body_bytes : PHOTO_BYTES;
    struct wp_letters *letters = calloc(1, sizeof *letters + size);
    if (!letters) {
        return WP_E_NOMEM;
    }
    letters->config = config;
    letters->counts = counts;
    wp_arena_init(&letters->arena, ARENA_BYTES);
    wp_prng_init(&letters->prng, config->seed);
    for (size_t i = 0; i < size; i++) {
        letters->content[i] = (uint8_t)('a' + wp_prng_below(&letters->prng, 26));
    }
    *ret_letters = letters;
    return WP_OK;
}

struct wp_slice wp_letters_text(const struct wp_letters *letters)
{
    return wp_slice(letters->content, letters->config->body_bytes);
}

[[nodiscard]] static int body_seal(struct wp_letters *letters, const struct wp_traffic_message *message,
    const struct wp_letter_bound *bound, uint8_t ret_key[WP_CONTENT_KEY_SIZE])
{
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__Photo photo = WP__PHOTO__INIT;
    ProtobufCBinaryData about = wp_lend_bytes(message->about, WP_UUID_SIZE);
    letter.written_ms = wp_uuid7_time_ms(message->id);
    if (message->kind == WP_TRAFFIC_READ) {
        letter.kind = WP__LETTER__KIND__READ;
        letter.read = &about;
        letter.n_read = 1;
    } else {
        letter.text = wp_lend_bytes(letters->content, letters->config->body_bytes);
    }
    if (message->kind == WP_TRAFFIC_COPY) {
        letter.kind = WP__LETTER__KIND__COPY;
        letter.id = about;
        letter.to = wp_lend_text(bound->recipient);
    }
    if (message->photo) {
        photo.jpeg = wp_lend_bytes(letters->content, PHOTO_BYTES);
        letter.photo = &photo;
    }
    letters->body.size = 0;
    return wp_letter_seal(bound, &letter, ret_key, &letters->body);
}

[[nodiscard]] static int part_add(struct wp_letters *letters, const struct wp_letter_bound *bound,
    const struct wp_bench_identity *device, const uint8_t key[WP_CONTENT_KEY_SIZE], Wp__Sealed *sealed)
{
    Wp__KeyPart *part = wp_arena_alloc(&letters->arena, sizeof *part);
    uint8_t *box = letters->keys[sealed->n_parts];
    letters->bound.size = 0;
    if (!part || wp_letter_bind(bound, device->username, &letters->bound)) {
        return WP_E_NOMEM;
    }
    wp_key_box(&device->keys.agreed, wp_slice(letters->bound.data, letters->bound.size), key,
        letters->nonces[sealed->n_parts], box);
    wp__key_part__init(part);
    part->device = wp_lend_text(device->username);
    part->key_id = device->keys.key_id;
    part->part = wp_lend_bytes(box, WP_KEY_BOX_SIZE);
    sealed->parts[sealed->n_parts++] = part;
    return WP_OK;
}

int wp_letters_seal(struct wp_letters *letters, const struct wp_bench_identity *sender,
    const struct wp_traffic_message *message, uint32_t done, struct wp_slice *ret_packed)
{
    const struct wp_load_config *config = letters->config;
    char recipient[WP_NAME_SIZE_MAX + 1];
    struct wp_bench_name from = wp_bench_name_of(sender), after = {0}, until = {0};
    struct wp_letter_bound bound = {from.user, from.device, recipient, message->kind == WP_TRAFFIC_TEAM, {}};
    wp_traffic_recipient(config, message, recipient);
    memcpy(bound.id, message->id, WP_UUID_SIZE);

    /* Members of a team that needs several parts have one device each, so a part can end anywhere. */
    uint32_t first = message->to.first + done, end = message->to.first + message->to.count;
    if (done > 0) {
        after = wp_bench_name_of(wp_traffic_device(config, first - 1));
    }
    if (end - first > WP_KEY_PARTS_MAX) {
        end = first + WP_KEY_PARTS_MAX;
        until = wp_bench_name_of(wp_traffic_device(config, end - 1));
    }
    Wp__KeyPart *parts[WP_KEY_PARTS_MAX];
    Wp__Sealed sealed = WP__SEALED__INIT;
    sealed.parts = parts;
    sealed.after = after.user;
    sealed.until = until.user;
    sealed.quiet = wp_traffic_is_quiet(message->kind);

    uint8_t key[WP_CONTENT_KEY_SIZE];
    wp_arena_reset(&letters->arena);
    randombytes_buf(letters->nonces, (end - first) * sizeof letters->nonces[0]);
    int error = body_seal(letters, message, &bound, key);
    for (uint32_t i = first; i < end && !error; i++) {
        const struct wp_bench_identity *device = wp_traffic_device(config, i);
        bool own = bound.to_team ? strncmp(device->username, sender->username, strlen(from.user) + 1) == 0
                                 : device == sender;
        error = own ? WP_OK : part_add(letters, &bound, device, key, &sealed);
    }
    sealed.body = wp_lend_bytes(letters->body.data, letters->body.size);
    uint8_t *packed = error ? NULL : wp_arena_alloc(&letters->arena, wp__sealed__get_packed_size(&sealed));
    if (!packed) {
        return WP_E_NOMEM;
    }
    *ret_packed = wp_slice(packed, wp__sealed__pack(&sealed, packed));
    return WP_OK;
}

static void name_copy(struct wp_slice name, char ret_name[WP_NAME_SIZE_MAX + 1])
{
    snprintf(
        ret_name, WP_NAME_SIZE_MAX + 1, "%.*s", (int)name.size, name.size ? (const char *)name.data : "");
}

[[nodiscard]] static int keep(
    struct kept *kept, const struct wp_bench_identity *receiver, const struct wp_connection_message *delivery)
{
    kept->receiver = receiver;
    name_copy(delivery->sender, kept->sender.user);
    name_copy(delivery->sender_device, kept->sender.device);
    name_copy(delivery->team, kept->team);
    memcpy(kept->id, delivery->id, WP_UUID_SIZE);
    kept->packed.size = 0;
    return wp_buffer_append(&kept->packed, delivery->body.data, delivery->body.size);
}

static struct wp_slice slice_of(ProtobufCBinaryData bytes)
{
    return wp_slice(bytes.data, bytes.len);
}

/* Returns NULL if it does not open. */
static const Wp__Letter *decrypt(struct wp_letters *letters, const struct kept *kept)
{
    const struct wp_bench_identity *receiver = kept->receiver;
    const struct wp_bench_name own = wp_bench_name_of(receiver);
    struct wp_letter_bound bound = {kept->sender.user, kept->sender.device,
        kept->team[0] ? kept->team : own.user, .to_team = kept->team[0] != '\0'};
    struct wp_arena *arena = &letters->arena;
    Wp__Sealed *sealed;
    Wp__SealedKey *part;
    Wp__Letter *letter;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    memcpy(bound.id, kept->id, WP_UUID_SIZE);
    wp_arena_reset(arena);
    letters->bound.size = 0;
    if (wp_schema_decode(&wp__sealed__descriptor, wp_slice(kept->packed.data, kept->packed.size), arena,
            (ProtobufCMessage **)&sealed) ||
        sealed->n_parts != 1 || sealed->parts[0]->key_id != receiver->keys.key_id ||
        wp_schema_decode(&wp__sealed_key__descriptor, slice_of(sealed->parts[0]->part), arena,
            (ProtobufCMessage **)&part) ||
        wp_letter_bind(&bound, receiver->username, &letters->bound) ||
        wp_key_open_anonymous(
            &receiver->keys.device, wp_slice(letters->bound.data, letters->bound.size), part, key) ||
        wp_letter_open(&bound, key, slice_of(sealed->body), arena, &letter)) {
        return NULL;
    }
    return letter;
}

static bool kept_open(struct wp_letters *letters, const struct kept *kept)
{
    const Wp__Letter *letter = decrypt(letters, kept);
    bool intact = letter &&
                  (letter->kind == WP__LETTER__KIND__READ ||
                      wp_slice_equal(slice_of(letter->text), wp_letters_text(letters))) &&
                  (!letter->photo ||
                      wp_slice_equal(slice_of(letter->photo->jpeg), wp_slice(letters->content, PHOTO_BYTES)));
    letters->counts->opened += intact;
    letters->counts->unreadable += !intact;
    return intact;
}

bool wp_letters_open(struct wp_letters *letters, const struct wp_bench_identity *receiver,
    const struct wp_connection_message *delivery)
{
    return keep(&letters->current, receiver, delivery) == WP_OK && kept_open(letters, &letters->current);
}

/* Reservoir sampling. */
int wp_letters_sample(struct wp_letters *letters, const struct wp_bench_identity *receiver,
    const struct wp_connection_message *delivery)
{
    uint64_t seen = letters->offered++;
    uint64_t slot = seen < SAMPLE_COUNT ? seen : wp_prng_below(&letters->prng, seen + 1);
    return slot < SAMPLE_COUNT ? keep(&letters->sample[slot], receiver, delivery) : WP_OK;
}

void wp_letters_finish(struct wp_letters **letters)
{
    struct wp_letters *taken = *letters;
    *letters = NULL;
    if (!taken) {
        return;
    }
    for (uint32_t i = 0; i < SAMPLE_COUNT && i < taken->offered; i++) {
        kept_open(taken, &taken->sample[i]);
        wp_buffer_free(&taken->sample[i].packed);
    }
    wp_buffer_free(&taken->current.packed);
    wp_buffer_free(&taken->bound);
    wp_buffer_free(&taken->body);
    wp_arena_fini(&taken->arena);
    free(taken);
}
