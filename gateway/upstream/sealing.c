/* Devices are remembered in sets of four by the hash of the person's name; the one told longest ago goes.
 *
 * What the shard tells is believed: it has seen the plain text, as this gateway has. So no chain is checked.
 */
#include "gateway/upstream/sealing.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/charset.h"
#include "base/error.h"
#include "proto/address.h"
#include "proto/crypto/letter.h"
#include "proto/frame.h"

#define WAYS 4u
#define SET_COUNT (WP_SEALING_PERSONS_MAX / WAYS)
#define DEVICES_MAX 64u /* of a person; the shard allows fewer */
#define ARENA_BYTES_MAX ((size_t)4 * WP_FRAME_SIZE_MAX)
#define AGREED_LIFE_MS (60ull * 60 * 1000)
#define CLOCKS_APART_MS 60000u /* by which the clocks of two leaders may differ */

struct known_device {
    char name[2 * WP_NAME_SIZE_MAX + 2]; /* "user/device" */
    uint64_t key_id;
    uint8_t agree_key[WP_KEY_SIZE];
    struct wp_agreed agreed; /* since `agreed_ms`; 0: not yet */
    uint64_t agreed_ms;
};

struct person {
    char user[WP_NAME_SIZE_MAX + 1];
    uint64_t told; /* grows */
    uint32_t count;
    struct known_device devices[];
};

struct wp_sealing {
    struct person *persons[SET_COUNT][WAYS];
    uint32_t count;
    uint64_t told;
    struct wp_arena arena;
};

static void person_free(struct person *person)
{
    if (person) {
        sodium_memzero(person, sizeof *person + person->count * sizeof person->devices[0]);
        free(person);
    }
}

int wp_sealing_create(struct wp_sealing **ret_sealing)
{
    struct wp_sealing *sealing = calloc(1, sizeof *sealing);
    if (!sealing) {
        return WP_E_NOMEM;
    }
    wp_arena_init(&sealing->arena, ARENA_BYTES_MAX);
    *ret_sealing = sealing;
    return WP_OK;
}

void wp_sealing_clear(struct wp_sealing *sealing)
{
    for (uint32_t i = 0; i < WP_SEALING_PERSONS_MAX; i++) {
        person_free(sealing->persons[i / WAYS][i % WAYS]);
    }
    memset(sealing->persons, 0, sizeof sealing->persons);
    sealing->count = 0;
}

void wp_sealing_destroy(struct wp_sealing **sealing)
{
    struct wp_sealing *taken = *sealing;
    *sealing = NULL;
    if (!taken) {
        return;
    }
    wp_sealing_clear(taken);
    wp_arena_fini(&taken->arena);
    free(taken);
}

/* FNV-1a. Names come from administrators. */
static uint32_t name_hash(const char *user)
{
    uint32_t hash = 2166136261u;
    for (; *user; user++) {
        hash = (hash ^ (uint8_t)*user) * 16777619u;
    }
    return hash ^ hash >> 16;
}

static struct person *const *set_of(const struct wp_sealing *sealing, const char *user)
{
    return sealing->persons[name_hash(user) % SET_COUNT];
}

static struct person *person_find(const struct wp_sealing *sealing, const char *user)
{
    struct person *const *set = sealing->count > 0 ? set_of(sealing, user) : NULL;
    for (uint32_t i = 0; set && i < WAYS; i++) {
        if (set[i] && strcmp(set[i]->user, user) == 0) {
            return set[i];
        }
    }
    return NULL;
}

bool wp_sealing_knows(const struct wp_sealing *sealing, const char *recipient)
{
    return person_find(sealing, recipient) != NULL;
}

static void person_forget(struct wp_sealing *sealing, const char *user)
{
    struct person **set = (struct person **)(uintptr_t)set_of(sealing, user);
    for (uint32_t i = 0; i < WAYS; i++) {
        if (set[i] && strcmp(set[i]->user, user) == 0) {
            person_free(set[i]);
            set[i] = NULL;
            sealing->count--;
        }
    }
}

/* `person` is taken; it is not known yet. */
static void person_add(struct wp_sealing *sealing, struct person *person)
{
    struct person **set = (struct person **)(uintptr_t)set_of(sealing, person->user);
    uint32_t oldest = 0;
    for (uint32_t i = 0; i < WAYS && set[oldest]; i++) {
        oldest = !set[i] || set[i]->told < set[oldest]->told ? i : oldest;
    }
    sealing->count += set[oldest] == NULL;
    person_free(set[oldest]);
    person->told = ++sealing->told;
    set[oldest] = person;
}

static bool device_read(
    const Wp__DeviceKeys *keys, const char *user, struct wp_arena *arena, struct known_device *device)
{
    ProtobufCMessage *message;
    const Wp__Signed *item = keys->chain ? keys->chain->device : NULL;
    struct wp_slice body = item ? wp_slice(item->body.data, item->body.len) : wp_slice(NULL, 0);
    if (!item || wp_schema_decode(&wp__device_certificate__descriptor, body, arena, &message) != WP_OK) {
        return false;
    }
    const Wp__DeviceCertificate *certificate = (const Wp__DeviceCertificate *)message;
    if (strcmp(certificate->user, user) != 0 || !wp_address_valid(certificate->device) ||
        certificate->agree_key.len != sizeof device->agree_key) {
        return false;
    }
    snprintf(device->name, sizeof device->name, "%s/%s", user, certificate->device);
    memcpy(device->agree_key, certificate->agree_key.data, sizeof device->agree_key);
    device->key_id = wp_certificate_key_id(body);
    return true;
}

/* A person without devices is known too: what a team is told is sealed for nobody then, so that the log can
 * refuse it without having the text. */
static void devices_learn(struct wp_sealing *sealing, const char *user, const Wp__Devices *devices)
{
    size_t count = devices->n_devices;
    struct person *person =
        count <= DEVICES_MAX ? calloc(1, sizeof *person + count * sizeof person->devices[0]) : NULL;
    if (!person) {
        return;
    }
    snprintf(person->user, sizeof person->user, "%s", user);
    person->count = (uint32_t)count;
    for (size_t i = 0; i < count; i++) {
        if (!device_read(devices->devices[i], user, &sealing->arena, &person->devices[i])) {
            free(person);
            return;
        }
    }
    person_add(sealing, person);
}

/* In the arena, which is emptied before. NULL: malformed, or no memory. */
static Wp__Envelope *envelope_open(struct wp_sealing *sealing, struct wp_slice packed)
{
    ProtobufCMessage *message;
    wp_arena_reset(&sealing->arena);
    if (wp_schema_decode(&wp__envelope__descriptor, packed, &sealing->arena, &message) != WP_OK ||
        wp_envelope_check((Wp__Envelope *)message) != WP_OK) {
        return NULL;
    }
    return (Wp__Envelope *)message;
}

/* Whose devices they are, by the first certificate; NULL: none is there. */
static const char *devices_user(struct wp_sealing *sealing, const Wp__Devices *devices)
{
    const Wp__Chain *chain = devices->n_devices > 0 ? devices->devices[0]->chain : NULL;
    const Wp__Signed *item = chain ? chain->device : NULL;
    ProtobufCMessage *message;
    if (!item || wp_schema_decode(&wp__device_certificate__descriptor,
                     wp_slice(item->body.data, item->body.len), &sealing->arena, &message) != WP_OK) {
        return NULL;
    }
    const char *user = ((const Wp__DeviceCertificate *)message)->user;
    return wp_address_valid(user) ? user : NULL;
}

void wp_sealing_told(struct wp_sealing *sealing, struct wp_slice envelope, const Wp__SubmitReply *reply)
{
    const Wp__Envelope *refused = envelope_open(sealing, envelope);
    const char *user = refused ? refused->header->recipient : NULL;
    ProtobufCMessage *message = NULL;
    if (reply->error == WP_E_NOT_SEALED && reply->devices.len > 0 &&
        wp_schema_decode(&wp__devices__descriptor, wp_slice(reply->devices.data, reply->devices.len),
            &sealing->arena, &message) == WP_OK) {
        user = user || !wp_address_valid(reply->recipient) ? user : reply->recipient;
        user = user ? user : devices_user(sealing, (const Wp__Devices *)message);
    }
    if (!refused && user && person_find(sealing, user)) {
        return; /* what was told meanwhile is newer */
    }
    if (user) {
        person_forget(sealing, user);
    }
    if (user && message) {
        devices_learn(sealing, user, (const Wp__Devices *)message);
    }
}

/* An hour ago by the clock of the messages, or in its future. */
static bool agreed_long_ago(const struct known_device *device, uint64_t now_ms)
{
    return now_ms + CLOCKS_APART_MS - device->agreed_ms >= AGREED_LIFE_MS + CLOCKS_APART_MS;
}

/* An agreement takes longer than all the rest, so it is kept. */
static void device_agree(struct known_device *device, uint64_t now_ms)
{
    if (device->agreed_ms == 0 || agreed_long_ago(device, now_ms)) {
        wp_agreed_make(device->agree_key, &device->agreed);
        device->agreed_ms = now_ms;
    }
}

uint32_t wp_sealing_wipe(struct wp_sealing *sealing, uint64_t now_ms)
{
    uint32_t wiped = 0;
    for (uint32_t i = 0; sealing->count > 0 && i < WP_SEALING_PERSONS_MAX; i++) {
        struct person *person = sealing->persons[i / WAYS][i % WAYS];
        for (uint32_t at = 0; person && at < person->count; at++) {
            struct known_device *device = &person->devices[at];
            if (device->agreed_ms > 0 && agreed_long_ago(device, now_ms)) {
                sodium_memzero(&device->agreed, sizeof device->agreed);
                device->agreed_ms = 0;
                wiped++;
            }
        }
    }
    return wiped;
}

static int part_seal(const struct wp_letter_bound *bound, const struct known_device *device,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_arena *arena, Wp__KeyPart **ret_part)
{
    Wp__KeyPart *part = wp_arena_alloc(arena, sizeof *part);
    struct wp_buffer data = WP_BUFFER_INIT, sealed = WP_BUFFER_INIT;
    int error = part ? wp_letter_bind(bound, device->name, &data) : WP_E_NOMEM;
    error = error ? error : wp_key_seal_agreed(&device->agreed, wp_slice(data.data, data.size), key, &sealed);
    uint8_t *copy = error ? NULL : wp_arena_alloc(arena, sealed.size);
    if (copy) {
        memcpy(copy, sealed.data, sealed.size);
        wp__key_part__init(part);
        part->device = (char *)(uintptr_t)device->name;
        part->key_id = device->key_id;
        part->part = (ProtobufCBinaryData){sealed.size, copy};
        *ret_part = part;
    }
    wp_buffer_free(&data);
    wp_buffer_free(&sealed);
    return error ? error : copy ? WP_OK : WP_E_NOMEM;
}

/* Fills in the text as UTF-8. The Content Type moves from the header into the letter, unless its charset
 * would misdescribe the text. With `allow_binary`, a body that is not text goes in as it is. */
static int letter_fill(
    Wp__Letter *letter, const Wp__Envelope *envelope, bool allow_binary, struct wp_arena *arena)
{
    const Wp__Header *header = envelope->header;
    struct wp_slice body = wp_slice(envelope->body.data, envelope->body.len), text = body;
    int result =
        wp_charset_decode(&text, wp_slice(header->content_type, strlen(header->content_type)), arena);
    letter->text = (ProtobufCBinaryData){text.size, (uint8_t *)(uintptr_t)text.data};
    letter->written_ms = header->received_ms;
    if (result == WP_E_NOT_TEXT && allow_binary) {
        letter->content_type = (char *)(uintptr_t) "application/octet-stream";
        return WP_OK;
    }
    if (wp_slice_equal(text, body)) {
        letter->content_type = header->content_type;
    }
    return result < 0 ? result : WP_OK;
}

static int body_seal(struct wp_sealing *sealing, struct person *person, Wp__Envelope *envelope,
    bool allow_binary, struct wp_buffer *body)
{
    Wp__Header *header = envelope->header;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    struct wp_letter_bound bound = {.sender = header->sender,
        .sender_device = header->sender_device,
        .recipient = header->team[0] ? header->team : header->recipient,
        .to_team = header->team[0] != '\0'};
    memcpy(bound.id, header->message_id.data, sizeof bound.id);
    Wp__Letter letter = WP__LETTER__INIT;
    int error = letter_fill(&letter, envelope, allow_binary, &sealing->arena);
    if (error && person->count > 0) { /* a member without devices is the shard's to refuse, with a receipt */
        return error;
    }
    envelope->key_parts = wp_arena_alloc(&sealing->arena, person->count * sizeof *envelope->key_parts);
    error = envelope->key_parts ? wp_letter_seal(&bound, &letter, key, body) : WP_E_NOMEM;
    for (uint32_t i = 0; !error && i < person->count; i++) {
        device_agree(&person->devices[i], header->received_ms);
        error = part_seal(&bound, &person->devices[i], key, &sealing->arena, &envelope->key_parts[i]);
        envelope->n_key_parts += !error;
    }
    sodium_memzero(key, sizeof key);
    envelope->body = (ProtobufCBinaryData){body->size, body->data};
    header->sealing = WP__SEALING__GATEWAY;
    header->utf8_payload = false;
    header->content_type = (char *)(uintptr_t)protobuf_c_empty_string;
    return error;
}

int wp_sealing_seal(void *context, struct wp_slice packed, bool allow_binary, struct wp_buffer *out,
    struct wp_submit_list *ret_list)
{
    struct wp_sealing *sealing = context;
    Wp__Envelope *envelope = envelope_open(sealing, packed);
    if (!envelope) {
        return WP_E_NOMEM;
    }
    struct person *person = envelope->header->to_team || envelope->header->sealing != WP__SEALING__PLAIN
                                ? NULL
                                : person_find(sealing, envelope->header->recipient);
    if (!person) {
        return WP_E_NOT_FOUND;
    }
    struct wp_buffer body = WP_BUFFER_INIT;
    int error = body_seal(sealing, person, envelope, allow_binary, &body);
    size_t size = error ? 0 : wp__envelope__get_packed_size(envelope);
    uint8_t *p = error || size > WP_FRAME_SIZE_MAX - 1024 ? NULL : wp_buffer_reserve(out, size);
    if (p) {
        out->size += wp__envelope__pack(envelope, p);
        *ret_list = (struct wp_submit_list){name_hash(person->user), person->told};
    } else if (!error) {
        error = size > WP_FRAME_SIZE_MAX - 1024 ? WP_E_BODY_TOO_LARGE : WP_E_NOMEM;
    }
    wp_buffer_free(&body);
    return error;
}
