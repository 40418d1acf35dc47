/* Fuzz target for what strangers can say about keys. Input: a kind, then bytes as they are, or changes
 * (place, mask) of something real, since no fuzzer guesses a signature. Whatever comes: no crash, and nothing
 * is taken for what it is not. */
#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/crypto/gateways.h"
#include "proto/crypto/held.h"
#include "proto/crypto/letter.h"
#include "proto/crypto/link.h"
#include "proto/crypto/mailbox.h"
#include "proto/crypto/sessions.h"
#include "tests/support/secure_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct {
    bool made;
    struct hospital hospital;
    struct device alice, bob;
    struct prekeys prekeys;
    struct wp_buffer chain, message, sessions; /* packed; `sessions` are alice's */
    struct wp_buffer held;                     /* a packed Sealed with one held key part, for bob */
    struct wp_enrol_link link;                 /* Bob's. */
    struct wp_buffer mailbox_key, secrets;     /* His SignedMailboxKey, and one secret for that link. */
    uint8_t mailbox_public[WP_KEY_SIZE];
    struct wp_arena arena;
} real;

static const struct wp_letter_bound paged = {.sender = "alice", .sender_device = "phone", .recipient = "%cardio"};

static void message_append(const ProtobufCMessage *message, struct wp_buffer *out)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    WP_ASSERT(wp_buffer_reserve(out, size) != NULL);
    out->size += protobuf_c_message_pack(message, out->data + out->size);
}

static void held_make(const uint8_t key[WP_CONTENT_KEY_SIZE])
{
    struct wp_held_sealer sealer;
    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__Prekey *prekey;
    Wp__KeyPart part = WP__KEY_PART__INIT, *parts = &part;
    Wp__Sealed sealed = WP__SEALED__INIT;
    WP_ASSERT(wp_prekey_check(real.bob.certificate, real.prekeys.prekey, &real.arena, &prekey) == WP_OK);
    wp_held_begin(&paged, &sealer);
    WP_ASSERT(wp_held_seal(&sealer, "bob/phone", prekey, key, &packed) == WP_OK);
    part.part = wp_lend_bytes(packed.data, packed.size);
    sealed.body = wp_lend_bytes("body", 4);
    sealed.held = &parts;
    sealed.n_held = 1;
    message_append(&sealed.base, &real.held);
    wp_buffer_free(&packed);
}

static void mailbox_make(const uint8_t secret[WP_KEY_SIZE])
{
    struct wp_buffer certificate = WP_BUFFER_INIT;
    Wp__SignedMailboxKey *item;
    real.link = (struct wp_enrol_link){.cluster_id = CLUSTER_ID, .user = "bob"};
    memcpy(real.link.root_key, real.hospital.root.public_key, WP_KEY_SIZE);
    message_append(&real.bob.chain.issuer->base, &certificate);
    const struct wp_mailbox_issuer issuer = {
        &real.hospital.issuer, wp_slice(certificate.data, certificate.size), secret, CLUSTER_ID};
    WP_ASSERT(wp_mailbox_key_make(&issuer, "bob", NOW_MS, &real.mailbox_key) == WP_OK);
    WP_ASSERT(wp_schema_decode(&wp__signed_mailbox_key__descriptor,
                  wp_slice(real.mailbox_key.data, real.mailbox_key.size), &real.arena,
                  (ProtobufCMessage **)&item) == WP_OK);
    memcpy(real.mailbox_public, wp_mailbox_key_claim(item, &real.arena)->key.data, WP_KEY_SIZE);
    WP_ASSERT(wp_mailbox_secrets_seal(&real.link, wp_slice(secret, WP_KEY_SIZE), &real.secrets) == WP_OK);
    wp_buffer_free(&certificate);
}

static void real_make(void)
{
    static const uint8_t key[WP_CONTENT_KEY_SIZE] = {1};
    WP_ASSERT(sodium_init() >= 0);
    randomness_seed(1);
    hospital_make(&real.hospital);
    device_make(&real.alice, &real.hospital, "alice", "phone");
    device_make(&real.bob, &real.hospital, "bob", "phone");
    prekeys_make(&real.prekeys, &real.bob);
    wp_arena_init(&real.arena, 8u << 20);
    message_append(&real.alice.chain.base, &real.chain);
    struct wp_sessions sessions = {0};
    struct wp_ratchet *ratchet;
    WP_ASSERT(wp_ratchet_start(&real.alice.keys, real.bob.certificate, real.prekeys.prekey,
                  &real.prekeys.one_time, &ratchet) == WP_OK);
    WP_ASSERT(wp_ratchet_seal(ratchet, wp_slice("x", 1), key, &real.message) == WP_OK);
    wp_sessions_add(&sessions, &ratchet);
    WP_ASSERT(wp_sessions_write(&sessions, &real.sessions) == WP_OK);
    wp_sessions_free(&sessions);
    held_make(key);
    mailbox_make(key);
    real.made = true;
}

/* A copy of `what` with changes; its size is that of the last change to place 0xffff. */
static struct wp_slice changed(const struct wp_buffer *what, struct wp_slice changes)
{
    uint8_t *copy = wp_arena_alloc(&real.arena, what->size);
    struct wp_slice result = wp_slice(copy, what->size);
    memcpy(copy, what->data, what->size);
    for (; changes.size >= 3; changes = wp_slice(changes.data + 3, changes.size - 3)) {
        size_t place = changes.data[0] | (size_t)changes.data[1] << 8;
        if (place == 0xffff) {
            result.size = what->size * changes.data[2] / 255;
        } else {
            copy[place % what->size] ^= changes.data[2];
        }
    }
    return result;
}

static void link_take(const char *text)
{
    struct wp_enrol_link link, again;
    char written[WP_LINK_SIZE_MAX];
    if (wp_enrol_link_read(text, &link) == WP_OK) {
        WP_ASSERT(
            wp_enrol_link_write(&link, written) == WP_OK && wp_enrol_link_read(written, &again) == WP_OK);
        WP_ASSERT(memcmp(&link, &again, sizeof link) == 0);
    }
}

static void link_text(struct wp_slice input)
{
    char *text = wp_arena_alloc(&real.arena, input.size + 1);
    memcpy(text, input.data, input.size);
    text[input.size] = '\0';
    link_take(text);
}

/* With a right checksum. */
static void link_packed(struct wp_slice input)
{
    uint8_t packed[512 + 8], hash[32];
    char text[WP_LINK_SIZE_MAX] = "wardpost://enrol/";
    size_t size = input.size < 512 ? input.size : 512;
    memcpy(packed, input.data, size);
    crypto_generichash(hash, sizeof hash, packed, size, NULL, 0);
    memcpy(packed + size, hash, 8);
    sodium_bin2base64(
        text + 17, sizeof text - 17, packed, size + 8, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    link_take(text);
}

static void password(struct wp_slice input)
{
    enum wp_password_kind kind;
    Wp__Token *token = NULL;
    Wp__Enrol *enrol = NULL;
    Wp__DeviceCertificate *certificate;
    if (wp_password_read(input, &real.arena, &kind, &token, &enrol) != WP_OK || kind == WP_PASSWORD_SECRET) {
        return;
    }
    token = kind == WP_PASSWORD_ENROL ? enrol->token : token;
    WP_ASSERT(
        wp_token_check(token, real.alice.keys.sign.public_key, CLUSTER_ID, "alice", "phone") == WP_E_AUTH);
    if (enrol) {
        (void)wp_device_certificate_check(
            enrol->device, enrol->grant_key.data, CLUSTER_ID, NULL, NULL, &real.arena, &certificate);
    }
}

static void chain(struct wp_slice input)
{
    ProtobufCMessage *message;
    Wp__DeviceCertificate *certificate;
    if (wp_schema_decode(&wp__chain__descriptor, input, &real.arena, &message) == WP_OK &&
        wp_chain_check((Wp__Chain *)message, real.hospital.root.public_key, CLUSTER_ID, NULL, NULL,
            &real.arena, &certificate) == WP_OK) {
        WP_ASSERT(strcmp(certificate->user, "alice") == 0 && strcmp(certificate->device, "phone") == 0);
        WP_ASSERT(memcmp(certificate->sign_key.data, real.alice.keys.sign.public_key, WP_KEY_SIZE) == 0);
    }
}

static void part_open(const Wp__SealedKey *sealed)
{
    struct wp_slice bound = wp_slice("x", 1);
    uint8_t key[WP_CONTENT_KEY_SIZE];
    struct wp_ratchet *ratchet;
    WP_ASSERT(wp_key_open_anonymous(&real.bob.keys, bound, sealed, key) == WP_E_UNREADABLE);
    if (sealed->start &&
        wp_ratchet_accept(&real.bob.keys, real.alice.certificate, sealed->start, real.prekeys.secret,
            sealed->start->one_time ? real.prekeys.one_time_secret : NULL, &ratchet) == WP_OK) {
        if (wp_ratchet_open(ratchet, bound, sealed, NOW_MS, key) == WP_OK) {
            WP_ASSERT(key[0] == 1 && sodium_is_zero(key + 1, sizeof key - 1));
        }
        wp_ratchet_destroy(&ratchet);
    }
}

static void part(struct wp_slice input)
{
    ProtobufCMessage *message;
    if (wp_schema_decode(&wp__sealed_key__descriptor, input, &real.arena, &message) == WP_OK) {
        part_open((Wp__SealedKey *)message);
    }
}

static void sealed_message(struct wp_slice input)
{
    ProtobufCMessage *message;
    if (wp_schema_decode(&wp__sealed__descriptor, input, &real.arena, &message) != WP_OK) {
        return;
    }
    const Wp__Sealed *sealed = (const Wp__Sealed *)message;
    for (size_t i = 0; i < sealed->n_parts; i++) {
        part(wp_slice(sealed->parts[i]->part.data, sealed->parts[i]->part.len));
    }
    const struct wp_letter_bound bound = {.sender = "alice", .sender_device = "phone", .recipient = "bob"};
    static const uint8_t key[WP_CONTENT_KEY_SIZE];
    Wp__Letter *letter;
    (void)wp_letter_open(&bound, key, wp_slice(sealed->body.data, sealed->body.len), &real.arena, &letter);
}

/* Returns whether a held key part opened. That gives the real key, and with a signature takes the real body. */
static bool held(struct wp_slice input)
{
    const struct wp_held_opener bob = {"bob/phone", real.prekeys.secret, real.alice.keys.sign.public_key};
    uint8_t key[WP_CONTENT_KEY_SIZE];
    Wp__Sealed *sealed;
    Wp__SealedKey *box;
    if (wp_schema_decode(&wp__sealed__descriptor, input, &real.arena, (ProtobufCMessage **)&sealed) ||
        sealed->n_held == 0 ||
        wp_schema_decode(&wp__sealed_key__descriptor, wp_slice(sealed->held[0]->part.data, sealed->held[0]->part.len),
            &real.arena, (ProtobufCMessage **)&box) ||
        !box->held) {
        return false;
    }
    struct wp_slice body = wp_slice(sealed->body.data, sealed->body.len);
    bool opened = wp_held_open(&bob, &paged, body, box->held, key) == WP_OK;
    WP_ASSERT(!opened || (key[0] == 1 && sodium_is_zero(key + 1, sizeof key - 1)));
    WP_ASSERT(!opened || box->held->signature.len == 0 || wp_slice_equal(body, wp_slice("body", 4)));
    return opened;
}

/* Returns whether a mailbox key was accepted, which must be the real one. */
static bool mailbox_key(struct wp_slice input)
{
    Wp__SignedMailboxKey *item;
    const Wp__MailboxKey *key;
    if (wp_schema_decode(&wp__signed_mailbox_key__descriptor, input, &real.arena, (ProtobufCMessage **)&item) ||
        wp_mailbox_key_check(item, &real.link, "bob", &real.arena, &key) != WP_OK) {
        return false;
    }
    WP_ASSERT(memcmp(key->key.data, real.mailbox_public, WP_KEY_SIZE) == 0 && key->created_ms == NOW_MS);
    return true;
}

/* Returns whether a link's secrets opened, which gives the real one. */
static bool secrets(struct wp_slice input)
{
    uint8_t opened[WP_MAILBOX_KEYS_MAX * WP_KEY_SIZE];
    size_t count;
    if (wp_mailbox_secrets_open(&real.link, input, opened, &count) != WP_OK) {
        return false;
    }
    WP_ASSERT(count == 1 && opened[0] == 1 && sodium_is_zero(opened + 1, WP_KEY_SIZE - 1));
    return true;
}

/* What a damaged store could hold: what is read is written the same, and works or refuses. */
static void stored(struct wp_slice input)
{
    struct wp_sessions sessions = {0};
    struct wp_buffer again = WP_BUFFER_INIT;
    ProtobufCMessage *message;
    uint8_t key[WP_CONTENT_KEY_SIZE] = {0};
    if (wp_sessions_read(input, &sessions) != WP_OK) {
        return;
    }
    WP_ASSERT(wp_sessions_write(&sessions, &again) == WP_OK);
    WP_ASSERT(wp_slice_equal(input, wp_slice(again.data, again.size)));
    WP_ASSERT(wp_schema_decode(&wp__sealed_key__descriptor, wp_slice(real.message.data, real.message.size),
                  &real.arena, &message) == WP_OK);
    (void)wp_sessions_open(&sessions, wp_slice("x", 1), (Wp__SealedKey *)message, NOW_MS, key);
    wp_buffer_free(&again);
    wp_sessions_free(&sessions);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const kinds[])(struct wp_slice) = {
        link_text, link_packed, password, chain, part, sealed_message, stored};
    if (!real.made) {
        real_make();
    }
    if (size == 0 || size > 65536) {
        return 0;
    }
    struct wp_slice input = wp_slice(data + 1, size - 1);
    wp_arena_reset(&real.arena);
    switch (data[0]) {
    case 0x83:
        chain(changed(&real.chain, input));
        break;
    case 0x84:
        part(changed(&real.message, input));
        break;
    case 0x87: {
        struct wp_gateway_list list;
        uint64_t cluster_id;
        (void)wp_gateway_list_unpack(input, &cluster_id, &list);
        WP_ASSERT(wp_gateway_list_open(input, real.hospital.root.public_key, CLUSTER_ID, &list) != WP_OK);
        break;
    }
    case 0x88:
        WP_ASSERT(held(changed(&real.held, input)) || input.size > 0);
        break;
    case 0x89:
        (void)held(input);
        break;
    case 0x8a:
        WP_ASSERT(mailbox_key(changed(&real.mailbox_key, input)) || input.size > 0);
        WP_ASSERT(secrets(changed(&real.secrets, input)) || input.size > 0);
        break;
    case 0x8b:
        (void)mailbox_key(input);
        (void)secrets(input);
        break;
    case 0x86:
        stored(changed(&real.sessions, input));
        break;
    default:
        kinds[data[0] % (sizeof kinds / sizeof kinds[0])](input);
        break;
    }
    return 0;
}
