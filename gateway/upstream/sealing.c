/* Devices are remembered by the person's name; when the table is full, the one told longest ago goes.
 *
 * What the shard tells is believed: it has seen the plain text, as this gateway has. So no chain is checked.
 *
 * Somebody in a plan has a second entry, under PLANNED and the name, with the devices that get held key
 * parts.
 */
#include "gateway/upstream/sealing.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/charset.h"
#include "base/error.h"
#include "base/names.h"
#include "proto/address.h"
#include "proto/crypto/signed.h"
#include "proto/frame.h"
#include "proto/mailbox_key.h"
#include "proto/wire.h"

#define PLANNED "+"
#define PLANS_MAX 65536u
#define RANDOMS 64u     /* drawn with one system call */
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

struct wp_recipient {
    TAILQ_ENTRY(wp_recipient) order;
    char user[sizeof PLANNED + WP_NAME_SIZE_MAX];
    uint64_t told; /* grows */
    bool integration;
    bool unusable; /* PLANNED: a person without a usable device */
    uint32_t count;
    struct known_device devices[];
};

struct wp_sealing {
    struct wp_names recipients;
    TAILQ_HEAD(, wp_recipient) order; /* by `told` */
    uint64_t told;
    struct wp_plans *plans;
    struct wp_buffer held;          /* the held key parts of one envelope */
    struct wp_arena arena;          /* of what is decoded */
    struct wp_arena text_arena;     /* of a text that is converted to UTF-8 */
    struct wp_buffer bound;         /* associated data of one key part */
    struct wp_sealed_letter letter; /* of a message to one person */
    struct letter_random {
        uint8_t nonce[WP_KEY_BOX_NONCE_SIZE];
        uint8_t key[WP_CONTENT_KEY_SIZE];
    } randoms[RANDOMS]; /* each is wiped when it is used */
    uint32_t randoms_left;
};

static struct wp_slice recipient_key(const void *recipient)
{
    return wp_text_slice(((const struct wp_recipient *)recipient)->user);
}

static void recipient_forget(struct wp_sealing *sealing, struct wp_recipient *recipient)
{
    if (recipient) {
        wp_names_remove(&sealing->recipients, recipient, wp_names_hash(recipient_key(recipient)));
        TAILQ_REMOVE(&sealing->order, recipient, order);
        sodium_memzero(recipient, sizeof *recipient + recipient->count * sizeof recipient->devices[0]);
        free(recipient);
    }
}

int wp_sealing_create(struct wp_sealing **ret_sealing)
{
    struct wp_sealing *sealing = calloc(1, sizeof *sealing);
    if (!sealing || wp_plans_create(PLANS_MAX, &sealing->plans) != WP_OK) {
        free(sealing);
        return WP_E_NOMEM;
    }
    wp_names_init(&sealing->recipients, recipient_key);
    TAILQ_INIT(&sealing->order);
    wp_arena_init(&sealing->arena, ARENA_BYTES_MAX);
    wp_arena_init(&sealing->text_arena, ARENA_BYTES_MAX);
    *ret_sealing = sealing;
    return WP_OK;
}

void wp_sealing_clear(struct wp_sealing *sealing)
{
    wp_plans_clear(sealing->plans);
    while (!TAILQ_EMPTY(&sealing->order)) {
        recipient_forget(sealing, TAILQ_FIRST(&sealing->order));
    }
}

void wp_sealing_destroy(struct wp_sealing **sealing)
{
    struct wp_sealing *taken = *sealing;
    *sealing = NULL;
    if (!taken) {
        return;
    }
    wp_sealing_clear(taken);
    wp_names_fini(&taken->recipients);
    wp_arena_fini(&taken->arena);
    wp_arena_fini(&taken->text_arena);
    wp_plans_destroy(&taken->plans);
    wp_buffer_free(&taken->held);
    wp_buffer_free(&taken->bound);
    wp_sealed_letter_fini(&taken->letter);
    free(taken);
}

struct wp_recipient *wp_sealing_find(const struct wp_sealing *sealing, struct wp_slice user)
{
    return wp_names_find(&sealing->recipients, user, wp_names_hash(user));
}

static struct wp_recipient *person_find(const struct wp_sealing *sealing, const char *user)
{
    struct wp_recipient *recipient = wp_sealing_find(sealing, wp_text_slice(user));
    return recipient && !recipient->integration ? recipient : NULL;
}

/* NULL: too many devices, or no memory. */
static struct wp_recipient *recipient_make(const char *user, size_t count)
{
    struct wp_recipient *recipient =
        count <= DEVICES_MAX ? calloc(1, sizeof *recipient + count * sizeof recipient->devices[0]) : NULL;
    if (recipient) {
        snprintf(recipient->user, sizeof recipient->user, "%s", user);
        recipient->count = (uint32_t)count;
    }
    return recipient;
}

/* `recipient` is taken; it is not known yet. */
static void recipient_add(struct wp_sealing *sealing, struct wp_recipient *recipient)
{
    if (sealing->recipients.count == WP_SEALING_PERSONS_MAX) {
        recipient_forget(sealing, TAILQ_FIRST(&sealing->order));
    }
    if (wp_names_insert(&sealing->recipients, recipient, wp_names_hash(recipient_key(recipient)))) {
        free(recipient);
        return;
    }
    recipient->told = ++sealing->told;
    TAILQ_INSERT_TAIL(&sealing->order, recipient, order);
}

static bool device_fill(struct known_device *device, const char *user, const char *name, uint64_t key_id,
    ProtobufCBinaryData agree_key)
{
    bool is_named = wp_address_valid(name) || strcmp(name, WP_MAILBOX_DEVICE) == 0;
    if (!is_named || agree_key.len != sizeof device->agree_key) {
        return false;
    }
    snprintf(device->name, sizeof device->name, "%s/%s", user, name);
    memcpy(device->agree_key, agree_key.data, sizeof device->agree_key);
    device->key_id = key_id;
    return true;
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
    return strcmp(certificate->user, user) == 0 && device_fill(device, user, certificate->device,
                                                       wp_certificate_key_id(body), certificate->agree_key);
}

/* The person's mailbox key gets a part as a device does. `recipient` has room for it. */
static void mailbox_key_add(
    struct wp_recipient *recipient, const char *user, const Wp__Devices *devices, struct wp_arena *arena)
{
    const Wp__MailboxKey *key = wp_mailbox_key_claim(devices->mailbox_key, arena);
    if (key && device_fill(&recipient->devices[recipient->count], user, WP_MAILBOX_DEVICE,
                   wp_mailbox_key_id(key->key.data), key->key)) {
        recipient->count++;
    }
}

/* A person without devices is known too: what a team is told is sealed for nobody then, so that the log can
 * refuse it without having the text. */
static void devices_learn(struct wp_sealing *sealing, const char *user, const Wp__Devices *devices)
{
    struct wp_recipient *person = recipient_make(user, devices->n_devices + (devices->mailbox_key != NULL));
    if (!person) {
        return;
    }
    person->count = (uint32_t)devices->n_devices;
    for (uint32_t i = 0; i < person->count; i++) {
        if (!device_read(devices->devices[i], user, &sealing->arena, &person->devices[i])) {
            free(person);
            return;
        }
    }
    mailbox_key_add(person, user, devices, &sealing->arena);
    recipient_add(sealing, person);
}

void wp_sealing_member_told(struct wp_sealing *sealing, const Wp__MemberKeys *member)
{
    recipient_forget(sealing, wp_sealing_find(sealing, wp_text_slice(member->user)));
    struct wp_recipient *recipient =
        wp_address_valid(member->user) ? recipient_make(member->user, member->n_devices) : NULL;
    if (!recipient) {
        return;
    }
    recipient->integration = member->integration;
    for (uint32_t i = 0; i < recipient->count; i++) {
        const Wp__MemberDevice *device = member->devices[i];
        if (!device_fill(
                &recipient->devices[i], member->user, device->device, device->key_id, device->agree_key)) {
            free(recipient);
            return;
        }
    }
    recipient_add(sealing, recipient);
}

static struct wp_recipient *planned_find(const struct wp_sealing *sealing, const char *user)
{
    char key[sizeof PLANNED + WP_NAME_SIZE_MAX] = PLANNED;
    size_t size = strnlen(user, WP_NAME_SIZE_MAX);
    memcpy(key + strlen(PLANNED), user, size);
    return wp_sealing_find(sealing, wp_slice(key, strlen(PLANNED) + size));
}

/* Keeps the key that was agreed with the device, if `old` has it. */
static void agreed_keep(struct known_device *device, const struct wp_recipient *old)
{
    for (uint32_t i = 0; old && i < old->count; i++) {
        if (old->devices[i].key_id == device->key_id) {
            device->agreed = old->devices[i].agreed;
            device->agreed_ms = old->devices[i].agreed_ms;
        }
    }
}

void wp_sealing_planned_told(struct wp_sealing *sealing, const char *user, struct wp_slice packed)
{
    struct wp_recipient *old = planned_find(sealing, user), *planned = NULL;
    Wp__Devices *devices;
    wp_arena_reset(&sealing->arena);
    if (packed.size > 0 && wp_schema_decode(&wp__devices__descriptor, packed, &sealing->arena,
                               (ProtobufCMessage **)&devices) == WP_OK) {
        planned = recipient_make(user, devices->n_devices + (devices->mailbox_key != NULL));
    }
    if (!planned) {
        recipient_forget(sealing, old);
        return;
    }
    snprintf(planned->user, sizeof planned->user, PLANNED "%s", user);
    planned->integration = !devices->person;
    planned->unusable = devices->person;
    planned->count = 0;
    for (size_t i = 0; i < devices->n_devices; i++) {
        struct known_device *device = &planned->devices[planned->count];
        planned->unusable = planned->unusable && devices->devices[i]->locked;
        if (!devices->devices[i]->locked && devices->devices[i]->prekey &&
            device_read(devices->devices[i], user, &sealing->arena, device)) {
            agreed_keep(device, old);
            planned->count++;
        }
    }
    mailbox_key_add(planned, user, devices, &sealing->arena);
    if (planned->count > 0) {
        agreed_keep(&planned->devices[planned->count - 1], old);
    }
    planned->unusable = planned->unusable && !devices->mailbox_key; /* The message can wait for a device. */
    bool reachable = devices->person && !planned->unusable;
    recipient_forget(sealing, old);
    recipient_add(sealing, planned);
    if (reachable && !wp_sealing_find(sealing, wp_text_slice(user))) {
        devices_learn(sealing, user, devices); /* That saves the addressee's shard a refusal. */
    }
}

struct wp_plans *wp_sealing_plans(struct wp_sealing *sealing)
{
    return sealing->plans;
}

const Wp__Header *wp_sealing_onward(const Wp__Header *header)
{
    return header->from_person ? NULL : header;
}

static bool plans_for_user(const struct wp_sealing *sealing, const Wp__Header *header)
{
    if (header->refusal || person_find(sealing, header->recipient)) {
        return true;
    }
    if (header->lane != WP__LANE__STAT) {
        return false;
    }
    const struct wp_recipient *planned = planned_find(sealing, header->recipient);
    return !planned || !planned->integration; /* That gets plain text, so there is no key. */
}

bool wp_sealing_plans_for(
    const struct wp_sealing *sealing, const Wp__Header *header, char ret_address[WP_ADDRESS_SIZE])
{
    if ((header->lane != WP__LANE__STAT && !header->to_role && !wp_sealing_onward(header)) ||
        header->sealing != WP__SEALING__PLAIN || header->team[0]) {
        return false;
    }
    enum wp_address_kind kind = header->to_role   ? WP_ADDRESS_ROLE
                                : header->to_team ? WP_ADDRESS_TEAM
                                                  : WP_ADDRESS_USER;
    if (kind == WP_ADDRESS_USER && !plans_for_user(sealing, header)) {
        return false;
    }
    wp_address_format(kind, header->recipient, ret_address);
    return true;
}

bool wp_recipient_is_integration(const struct wp_recipient *recipient)
{
    return recipient->integration;
}

uint32_t wp_recipient_devices(const struct wp_recipient *recipient)
{
    return recipient->count;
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
        recipient_forget(sealing, wp_sealing_find(sealing, wp_text_slice(user)));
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

static bool is_agreed(const struct known_device *device, uint64_t now_ms)
{
    return device->agreed_ms > 0 && !agreed_long_ago(device, now_ms);
}

uint32_t wp_recipient_agreements_due(const struct wp_recipient *recipient, uint64_t now_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < recipient->count; i++) {
        count += !is_agreed(&recipient->devices[i], now_ms);
    }
    return count;
}

/* An agreement takes longer than all the rest, so it is kept. */
void wp_recipient_agree(struct wp_recipient *recipient, uint64_t now_ms)
{
    for (uint32_t i = 0; i < recipient->count; i++) {
        struct known_device *device = &recipient->devices[i];
        if (!is_agreed(device, now_ms)) {
            wp_agreed_make(device->agree_key, &device->agreed);
            device->agreed_ms = now_ms ? now_ms : 1;
        }
    }
}

uint32_t wp_sealing_wipe(struct wp_sealing *sealing, uint64_t now_ms)
{
    uint32_t wiped = 0;
    for (struct wp_recipient *at = TAILQ_FIRST(&sealing->order); at; at = TAILQ_NEXT(at, order)) {
        for (uint32_t i = 0; i < at->count; i++) {
            struct known_device *device = &at->devices[i];
            if (device->agreed_ms > 0 && agreed_long_ago(device, now_ms)) {
                sodium_memzero(&device->agreed, sizeof device->agreed);
                device->agreed_ms = 0;
                wiped++;
            }
        }
    }
    return wiped;
}

/* Fills in the text as UTF-8. The Content Type moves from the header into the letter, unless its charset
 * would misdescribe the text. */
static int letter_fill(
    Wp__Letter *letter, const Wp__Envelope *envelope, struct wp_arena *arena)
{
    const Wp__Header *header = envelope->header;
    struct wp_slice body = wp_slice(envelope->body.data, envelope->body.len), text = body;
    int result =
        wp_charset_decode(&text, wp_slice(header->content_type, strlen(header->content_type)), arena);
    letter->text = (ProtobufCBinaryData){text.size, (uint8_t *)(uintptr_t)text.data};
    letter->written_ms = header->received_ms;
    letter->link_key = header->link_key;
    letter->link_report = header->link_report;
    letter->link_time_s = header->link_time_s;
    if (wp_slice_equal(text, body)) {
        letter->content_type = header->content_type;
    }
    return result < 0 ? result : WP_OK;
}

int wp_sealed_letter_make(struct wp_sealing *sealing, const Wp__Envelope *envelope,
    struct wp_sealed_letter *letter)
{
    const Wp__Header *header = envelope->header;
    Wp__Letter content = WP__LETTER__INIT;
    WP_ASSERT(header->sealing == WP__SEALING__PLAIN && header->message_id.len == WP_UUID_SIZE);
    letter->header = *header;
    letter->readers = envelope->readers;
    letter->reader_count = envelope->n_readers;
    letter->earlier = envelope->earlier;
    letter->earlier_count = envelope->n_earlier;
    letter->header.sealing = WP__SEALING__GATEWAY;
    letter->header.utf8_payload = false;
    letter->header.content_type = wp_lend_text(protobuf_c_empty_string);
    if (!wp_sealing_plans_for(sealing, header, letter->address)) {
        letter->address[0] = '\0';
    }
    letter->bound = (struct wp_letter_bound){.sender = header->sender,
        .sender_device = header->sender_device,
        .recipient = header->to_role   ? letter->address
                     : header->team[0] ? header->team
                                       : header->recipient,
        .to_team = header->to_team || header->team[0]};
    memcpy(letter->bound.id, header->message_id.data, sizeof letter->bound.id);
    if (sealing->randoms_left == 0) {
        randombytes_buf(sealing->randoms, sizeof sealing->randoms);
        sealing->randoms_left = RANDOMS;
    }
    struct letter_random *random = &sealing->randoms[--sealing->randoms_left];
    memcpy(letter->nonce, random->nonce, sizeof letter->nonce);
    memcpy(letter->key, random->key, sizeof letter->key);
    sodium_memzero(random, sizeof *random);
    wp_arena_reset(&sealing->text_arena);
    letter->refusal = letter_fill(&content, envelope, &sealing->text_arena);
    content.has_alert_key = header->lane == WP__LANE__ROUTINE && header->alert.len > 0;
    letter->body.size = 0;
    return wp_letter_seal_with_key(&letter->bound, &content, letter->key, &letter->body);
}

void wp_sealed_letter_fini(struct wp_sealed_letter *letter)
{
    sodium_memzero(letter->key, sizeof letter->key);
    wp_buffer_free(&letter->body);
}

enum { ENVELOPE_HEADER = 1, ENVELOPE_KEY_PART, ENVELOPE_BODY, ENVELOPE_HELD = 15 };

/* A batch needs room for the names of its members too. */
#define MEMBERS_SIZE_MAX ((size_t)WP_KEY_PARTS_MAX * (2 + WP_NAME_SIZE_MAX))

/* A KeyPart as a field of the envelope, written by hand because a large team has a thousand. */
static int part_append(struct wp_sealing *sealing, const struct wp_sealed_letter *letter,
    const struct known_device *device, struct wp_buffer *out)
{
    enum { DEVICE = 1, PART, KEY_ID };
    uint8_t part[3 * WP_WIRE_FIELD_SIZE_MAX + sizeof device->name + WP_KEY_BOX_SIZE];
    uint8_t *to = wp_buffer_reserve(out, WP_WIRE_FIELD_SIZE_MAX + sizeof part);
    WP_ASSERT(device->agreed_ms > 0);
    sealing->bound.size = 0;
    if (!to || wp_letter_bind(&letter->bound, device->name, &sealing->bound)) {
        return WP_E_NOMEM;
    }
    uint8_t *p = wp_wire_put_slice(part, DEVICE, wp_text_slice(device->name));
    p = wp_wire_put_bytes_head(p, PART, WP_KEY_BOX_SIZE);
    wp_key_box(
        &device->agreed, wp_slice(sealing->bound.data, sealing->bound.size), letter->key, letter->nonce, p);
    p += WP_KEY_BOX_SIZE;
    *p++ = KEY_ID << 3 | WP_WIRE_FIXED64;
    wp_put_u64le(p, device->key_id);
    to = wp_wire_put_slice(to, ENVELOPE_KEY_PART, wp_slice(part, (size_t)(p + sizeof(uint64_t) - part)));
    out->size = (size_t)(to - out->data);
    return WP_OK;
}

/* Appends the field `held`, unless it would be empty or larger than `room`. */
static int held_append(
    struct wp_sealing *sealing, const struct wp_sealed_letter *letter, size_t room, struct wp_buffer *out)
{
    struct wp_plan_walk walk = {.address = letter->address,
        .sender = letter->header.sender,
        .readers = letter->readers,
        .reader_count = letter->reader_count,
        .earlier = letter->earlier,
        .earlier_count = letter->earlier_count,
        .reroute = wp_sealing_onward(&letter->header)};
    uint32_t parts = 0;
    int error = WP_OK;
    sealing->held.size = 0;
    (void)wp_plans_walk(sealing->plans, &walk);
    for (uint32_t i = 0; i < walk.count && !error; i++) {
        struct wp_recipient *planned = planned_find(sealing, walk.people[i]);
        if (!planned || parts + planned->count > WP_KEY_PARTS_MAX) {
            continue;
        }
        wp_recipient_agree(planned, letter->header.received_ms);
        parts += planned->count;
        for (uint32_t device = 0; device < planned->count && !error; device++) {
            error = part_append(sealing, letter, &planned->devices[device], &sealing->held);
        }
    }
    size_t size = WP_WIRE_FIELD_SIZE_MAX + sealing->held.size;
    if (error || parts == 0 || size > room) {
        return error;
    }
    uint8_t *p = wp_buffer_reserve(out, size);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_slice(p, ENVELOPE_HELD, wp_slice(sealing->held.data, sealing->held.size));
    out->size = (size_t)(p - out->data);
    return WP_OK;
}

int wp_sealed_letter_pack(struct wp_sealing *sealing, const struct wp_sealed_letter *letter,
    struct wp_recipient *const *recipients, uint32_t count, struct wp_buffer *out)
{
    enum { PART_SIZE_USUAL = 400 }; /* with what part_append reserves beyond it */
    size_t start = out->size, header_size = wp__header__get_packed_size(&letter->header);
    size_t body_room = WP_WIRE_FIELD_SIZE_MAX + letter->body.size;
    uint8_t *p = wp_buffer_reserve(out, WP_WIRE_FIELD_SIZE_MAX + header_size + PART_SIZE_USUAL + body_room);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_bytes_head(p, ENVELOPE_HEADER, header_size);
    out->size = (size_t)(p - out->data) + wp__header__pack(&letter->header, p);
    int error = WP_OK;
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t device = 0; device < recipients[i]->count && !error; device++) {
            error = part_append(sealing, letter, &recipients[i]->devices[device], out);
        }
    }
    p = error ? NULL : wp_buffer_reserve(out, body_room);
    if (!p) {
        return WP_E_NOMEM;
    }
    p = wp_wire_put_slice(p, ENVELOPE_BODY, wp_slice(letter->body.data, letter->body.size));
    out->size = (size_t)(p - out->data);
    if (out->size - start > WP_SUBMIT_ENVELOPE_MAX) {
        return WP_E_BODY_TOO_LARGE;
    }
    size_t used = out->size - start + MEMBERS_SIZE_MAX;
    return letter->address[0] && !letter->refusal && used < WP_SUBMIT_ENVELOPE_MAX
               ? held_append(sealing, letter, WP_SUBMIT_ENVELOPE_MAX - used, out)
               : WP_OK;
}

int wp_sealed_letter_attach(
    struct wp_sealing *sealing, const struct wp_sealed_letter *letter, struct wp_buffer *envelope)
{
    if (!letter->address[0] || letter->refusal) {
        return WP_OK;
    }
    struct wp_buffer sealed = WP_BUFFER_INIT;
    int error = wp_sealed_letter_pack(sealing, letter, NULL, 0, &sealed);
    Wp__HeldParts held = WP__HELD_PARTS__INIT;
    Wp__Envelope addition = WP__ENVELOPE__INIT;
    held.sealed = wp_lend_bytes(sealed.data, sealed.size);
    addition.held = &held;
    size_t size = envelope->size + wp__envelope__get_packed_size(&addition) + MEMBERS_SIZE_MAX;
    if (size > WP_SUBMIT_ENVELOPE_MAX) {
        error = WP_OK; /* The plain copy goes alone. */
    } else if (!error) {
        error = wp_message_append(&addition.base, envelope);
    }
    wp_buffer_free(&sealed);
    return error;
}

/* Whether the message has only held key parts: it is for a role, or is a STAT for a person who cannot read it
 * and goes to the covers at once. Sent plain, it would lose its text. */
static bool is_only_held(struct wp_sealing *sealing, const Wp__Header *header)
{
    char address[WP_ADDRESS_SIZE];
    if (header->to_team || !wp_sealing_plans_for(sealing, header, address)) {
        return false;
    }
    if (header->to_role) {
        return true;
    }
    const struct wp_recipient *planned = planned_find(sealing, header->recipient);
    struct wp_plan_walk walk = {
        .address = address, .sender = header->sender, .reroute = wp_sealing_onward(header)};
    return planned && planned->unusable && wp_plans_walk(sealing->plans, &walk) && walk.count > 0;
}

int wp_sealing_seal_envelope(struct wp_sealing *sealing, const Wp__Envelope *envelope,
    struct wp_buffer *out, struct wp_submit_list *ret_list)
{
    const Wp__Header *header = envelope->header;
    struct wp_sealed_letter *letter = &sealing->letter;
    struct wp_recipient *person = header->to_team || header->to_role || header->sealing != WP__SEALING__PLAIN
                                      ? NULL
                                      : person_find(sealing, header->recipient);
    if (!person && !is_only_held(sealing, header)) {
        return WP_E_NOT_FOUND;
    }
    int error = wp_sealed_letter_make(sealing, envelope, letter);
    if (!error &&
        (!person ||
            person->count > 0)) { /* a member without devices is the shard's to refuse, with a receipt */
        error = letter->refusal;
    }
    if (!error && !person) {
        letter->header.n_properties = 0; /* No reader gets them, and they may say as much as the text. */
        error = wp_sealed_letter_pack(sealing, letter, NULL, 0, out);
        *ret_list = (struct wp_submit_list){(uint32_t)wp_names_hash(wp_text_slice(header->recipient)), 0};
    } else if (!error) {
        wp_recipient_agree(person, header->received_ms);
        error = wp_sealed_letter_pack(sealing, letter, &person, 1, out);
        *ret_list = (struct wp_submit_list){(uint32_t)wp_names_hash(recipient_key(person)), person->told};
    }
    sodium_memzero(letter->key, sizeof letter->key);
    return error;
}

int wp_sealing_seal_unreached(struct wp_sealing *sealing, const Wp__Envelope *envelope, struct wp_buffer *out)
{
    struct wp_sealed_letter *letter = &sealing->letter;
    int error = wp_sealed_letter_make(sealing, envelope, letter);
    letter->header.n_properties = 0; /* No reader gets them, and they may say as much as the text. */
    if (envelope->body.len == 0) {
        letter->refusal = WP_E_NOT_TEXT;
    }
    if (!error) {
        error = wp_sealed_letter_pack(sealing, letter, NULL, 0, out);
    }
    sodium_memzero(letter->key, sizeof letter->key);
    return error;
}

int wp_sealing_seal(void *context, struct wp_slice packed, struct wp_buffer *out,
    struct wp_submit_list *ret_list)
{
    const Wp__Envelope *envelope = envelope_open(context, packed);
    return envelope ? wp_sealing_seal_envelope(context, envelope, out, ret_list) : WP_E_NOMEM;
}
