/* The published test vectors (tests/vectors/README.md). The first test makes them with seeded random numbers
 * and compares them with the file; the option --write replaces the file instead. The others give the file's
 * messages to a device's core, which must reach each stated verdict. */
#include <sodium.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/core/dispatcher.h"
#include "client/core/keys/mailbox_keys.h"
#include "client/core/keys/unseal.h"
#include "proto/crypto/held.h"
#include "proto/crypto/letter_signature.h"
#include "proto/crypto/mailbox.h"
#include "proto/crypto/signed.h"
#include "proto/group_id.h"
#include "tests/support/secure_fixture.h"
#include "tests/support/test.h"
#include "tests/unit/client/agent_json.h"

#define PREKEY_ID 7
#define ONE_TIME_ID 9
#define OK(call) assert_int_equal(call, WP_OK)

struct party {
    char peer[16]; /* "user/device" */
    struct device device;
    struct prekeys prekeys;
    Wp__Prekey *prekey;
};

/* A delivery in the making. */
struct message {
    struct party *from, *to;
    const char *address;
    struct wp_letter_bound bound;
    Wp__Lane lane; /* What the cluster says. */
    Wp__Letter letter;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    struct wp_slice packed, body, part;
    bool held;
    bool known_to_sign;
    const struct wp_mailbox_pair *mailbox; /* The part is for this key of the reader's user, unless NULL. */
};

static bool rewrite;
static struct wp_arena arena;
static struct wp_buffer scratch;
static struct hospital hospital;
static struct party ann, bob, cat, dan, mal; /* Dan's device is of release 0.3.0. */
static struct party *const parties[] = {&ann, &bob, &cat, &dan, &mal};
static json_t *secrets; /* Every X25519 key pair that is drawn while this is set. */

static json_t *hex(struct wp_slice bytes)
{
    char *text = wp_arena_alloc(&arena, 2 * bytes.size + 1);
    return json_string(sodium_bin2hex(text, 2 * bytes.size + 1, bytes.data, bytes.size));
}

static json_t *key_hex(const uint8_t key[WP_KEY_SIZE])
{
    return hex(wp_slice(key, WP_KEY_SIZE));
}

static struct wp_slice bytes_at(const json_t *value, const char *path)
{
    const char *text = text_at(value, path);
    size_t size = strlen(text) / 2;
    uint8_t *bytes = wp_arena_alloc(&arena, size + 1);
    assert_int_equal(sodium_hex2bin(bytes, size, text, 2 * size, NULL, NULL, NULL), 0);
    return wp_slice(bytes, size);
}

typeof(crypto_box_keypair) __real_crypto_box_keypair, __wrap_crypto_box_keypair;

int __wrap_crypto_box_keypair(uint8_t *public_key, uint8_t *secret_key)
{
    int result = __real_crypto_box_keypair(public_key, secret_key);
    if (secrets) {
        char name[2 * WP_KEY_SIZE + 1];
        json_object_set_new(
            secrets, sodium_bin2hex(name, sizeof name, public_key, WP_KEY_SIZE), key_hex(secret_key));
    }
    return result;
}

/* Moves the contents of `scratch` into the arena. */
static struct wp_slice scratch_take(void)
{
    uint8_t *copy = wp_arena_alloc(&arena, scratch.size);
    struct wp_slice bytes = wp_slice(memcpy(copy, scratch.data, scratch.size), scratch.size);
    scratch.size = 0;
    return bytes;
}

static struct wp_slice packed(const ProtobufCMessage *message)
{
    OK(wp_message_append(message, &scratch));
    return scratch_take();
}

static void *unpacked(const ProtobufCMessageDescriptor *type, struct wp_slice bytes)
{
    ProtobufCMessage *message;
    OK(wp_schema_decode(type, bytes, &arena, &message));
    return message;
}

/* The vectors must not change with each release, so their prekeys and tokens are those of release 0.4.0,
 * which name neither a release nor a level. */
static Wp__Signed *prekey_make(struct party *party, bool signs)
{
    const struct wp_device_keys *keys = &party->device.keys;
    OK(wp_prekey_make(keys, PREKEY_ID, NOW_MS, party->prekeys.secret, &scratch));
    const Wp__Prekey *made =
        unpacked(&wp__prekey__descriptor, wp_binary_slice(signed_take(&scratch, &arena)->body));
    Wp__Prekey prekey = WP__PREKEY__INIT;
    prekey.id = made->id;
    prekey.key = made->key;
    prekey.created_ms = made->created_ms;
    prekey.opens_held = true;
    prekey.signs = signs;
    OK(wp_signed_append(&keys->sign, WP_SIGNED_PREKEY, &prekey.base, &scratch));
    return signed_take(&scratch, &arena);
}

static json_t *token_make(const struct device *device)
{
    enum wp_password_kind kind;
    Wp__Token *token;
    char text[WP_PASSWORD_SIZE_MAX];
    OK(wp_token_write(&device->keys.sign, CLUSTER_ID, device->user, device->name, NOW_MS, WP_OK, &scratch));
    OK(wp_password_read(scratch_take(), &arena, &kind, &token, NULL));
    token->level = 0;
    const struct wp_slice bytes = packed(&token->base);
    return json_sprintf("t1.%s", sodium_bin2base64(text, sizeof text, bytes.data, bytes.size,
                                     sodium_base64_VARIANT_URLSAFE_NO_PADDING));
}

static json_t *party_make(struct party *party, const char *user, bool signs)
{
    struct device *device = &party->device;
    struct prekeys *prekeys = &party->prekeys;
    (void)snprintf(party->peer, sizeof party->peer, "%s/phone", user);
    device_make(device, &hospital, user, "phone");
    prekeys->prekey = prekey_make(party, signs);
    OK(wp_prekey_check(device->certificate, prekeys->prekey, &arena, &party->prekey));
    crypto_box_keypair(prekeys->one_time_public, prekeys->one_time_secret);
    wp__one_time_key__init(&prekeys->one_time);
    prekeys->one_time.id = ONE_TIME_ID;
    prekeys->one_time.key = wp_lend_bytes(prekeys->one_time_public, WP_KEY_SIZE);
    return json_pack("{s:o, s:o, s:o, s:b, s:o, s:o}", "sign_seed", key_hex(device->keys.sign.secret_key),
        "chain", hex(packed(&device->chain.base)), "prekey", hex(packed(&prekeys->prekey->base)), "signs",
        signs, "one_time", hex(packed(&prekeys->one_time.base)), "token", token_make(device));
}

/* Changes the names that the next steps use, and that the delivery will have. */
static void address(struct message *message, struct party *from, const char *to)
{
    uint8_t id[WP_UUID_SIZE];
    memcpy(id, message->bound.id, sizeof id);
    message->from = from;
    message->address = to;
    message->bound = wp_letter_bound_to(from->device.user, from->device.name, to, id);
}

static struct message draft(
    struct party *from, const char *to, struct party *reader, Wp__Lane lane, const char *text)
{
    struct message message = {.to = reader, .lane = lane, .letter = WP__LETTER__INIT};
    randombytes_buf(message.bound.id, WP_UUID_SIZE);
    address(&message, from, to);
    message.letter.text = wp_binary(wp_text_slice(text));
    message.letter.written_ms = NOW_MS;
    randombytes_buf(message.key, sizeof message.key);
    return message;
}

static void sign(struct message *message)
{
    message->letter.lane = message->lane;
    wp_content_key_make_marked(message->key);
    OK(wp_letter_sign(&message->from->device.keys.sign, &message->bound, &message->letter,
        &(struct wp_signature_cache){0}, &scratch));
    message->letter = *(Wp__Letter *)unpacked(&wp__letter__descriptor, scratch_take());
}

/* Encrypts the letter as it is now, with any signature that it has. */
static void body_make(struct message *message)
{
    message->packed = packed(&message->letter.base);
    OK(wp_letter_seal_packed(&message->bound, message->packed, message->key, &scratch));
    message->body = scratch_take();
}

static const char *part_name(const struct message *message)
{
    static char name[sizeof message->to->peer];
    if (!message->mailbox) {
        return message->to->peer;
    }
    (void)snprintf(name, sizeof name, "%s/" WP_MAILBOX_DEVICE, message->to->device.user);
    return name;
}

static struct wp_slice part_bound(const struct message *message)
{
    OK(wp_letter_bind(&message->bound, part_name(message), &scratch));
    return scratch_take();
}

static struct wp_ratchet *session_start(const struct message *message, const Wp__OneTimeKey *one_time)
{
    struct wp_ratchet *session;
    OK(wp_ratchet_start(&message->from->device.keys, message->to->device.certificate,
        message->to->prekeys.prekey, one_time, &session));
    return session;
}

static void seal_in(struct message *message, struct wp_ratchet *session)
{
    body_make(message);
    struct wp_slice bound = part_bound(message);
    OK(wp_ratchet_seal(session, bound, message->key, &scratch));
    message->part = scratch_take();
}

static void open_in(const struct message *message, struct wp_ratchet *session)
{
    uint8_t key[WP_CONTENT_KEY_SIZE];
    const Wp__SealedKey *part = unpacked(&wp__sealed_key__descriptor, message->part);
    OK(wp_ratchet_open(session, part_bound(message), part, NOW_MS, key));
    assert_memory_equal(key, message->key, sizeof key);
}

/* Encrypts in a new session without a one-time key. */
static void seal(struct message *message)
{
    struct wp_ratchet *session = session_start(message, NULL);
    seal_in(message, session);
    wp_ratchet_destroy(&session);
}

static void seal_anonymously(struct message *message)
{
    body_make(message);
    struct wp_slice bound = part_bound(message);
    Wp__DeviceCertificate reader = *message->to->device.certificate;
    if (message->mailbox) {
        reader.agree_key = wp_lend_bytes(message->mailbox->public_key, WP_KEY_SIZE);
    }
    OK(wp_key_seal_anonymous(&reader, bound, message->key, &scratch));
    message->part = scratch_take();
}

static void seal_held(struct message *message, struct wp_held_sealer *sealer, const Wp__Prekey *prekey)
{
    body_make(message);
    OK(wp_held_seal(sealer, part_name(message), prekey, message->key, &scratch));
    message->part = scratch_take();
    message->held = !message->mailbox;
}

/* Earlier releases signed a held part if its writer or its reader was of release 0.3.0. */
static void held_sign(struct message *message)
{
    uint8_t digest[32], signature[WP_SIGNATURE_SIZE];
    Wp__SealedKey *part = unpacked(&wp__sealed_key__descriptor, message->part);
    OK(wp_letter_bind(&message->bound, NULL, &scratch));
    OK(wp_buffer_append(&scratch, part->held->ephemeral.data, WP_KEY_SIZE));
    OK(wp_buffer_append(&scratch, message->body.data, message->body.size));
    const struct wp_slice covered = scratch_take();
    crypto_generichash(digest, sizeof digest, covered.data, covered.size, NULL, 0);
    wp_signature_make(
        &message->from->device.keys.sign, WP_SIGNED_HELD, wp_slice(digest, sizeof digest), signature);
    part->held->signature = wp_lend_bytes(signature, sizeof signature);
    message->part = packed(&part->base);
}

static json_t *add(json_t *list, const char *name, const struct message *message, const char *verdict)
{
    Wp__KeyPart part = WP__KEY_PART__INIT;
    Wp__KeyPart *parts[] = {&part};
    Wp__Sealed sealed = WP__SEALED__INIT;
    part.device = wp_lend_text(part_name(message));
    part.part = wp_binary(message->part);
    part.key_id = wp_certificate_key_id(wp_binary_slice(message->to->device.chain.device->body));
    if (message->mailbox) {
        part.key_id = wp_mailbox_key_id(message->mailbox->public_key);
    }
    sealed.parts = sealed.held = parts;
    sealed.n_parts = !message->held;
    sealed.n_held = message->held;
    sealed.body = wp_binary(message->body);
    if (strcmp(verdict, "anonymous") != 0) {
        sealed.sender = &message->from->device.chain;
    }
    json_t *vector = json_pack("{s:s, s:s, s:s, s:s, s:o, s:i, s:s, s:b, s:o, s:s}", "name", name, "sender",
        message->bound.sender, "sender_device", message->bound.sender_device, "address", message->address,
        "id", hex(wp_slice(message->bound.id, WP_UUID_SIZE)), "lane", (int)message->lane, "reader",
        message->to->peer, "known_to_sign", message->known_to_sign, "sealed", hex(packed(&sealed.base)),
        "verdict", verdict);
    if (strcmp(verdict, "unreadable") != 0) {
        const Wp__Letter *letter = &message->letter;
        Wp__Lane lane = strcmp(verdict, "signed") == 0 ? letter->lane : message->lane;
        json_object_set_new(vector, "content_key", key_hex(message->key));
        json_object_set_new(vector, "letter", hex(message->packed));
        json_object_set_new(vector, "text",
            json_stringn(letter->text.len ? (const char *)letter->text.data : "", letter->text.len));
        json_object_set_new(vector, "shown_lane", json_integer(lane));
    }
    json_array_append_new(list, vector);
    return vector;
}

static json_t *session_make(void)
{
    json_t *list = json_array();
    struct message first = draft(&ann, "bob", &bob, WP__LANE__ROUTINE, "Can you see bed 4?");
    struct message second = draft(&ann, "bob", &bob, WP__LANE__URGENT, "The pressure is falling.");
    struct message reply = draft(&bob, "ann", &ann, WP__LANE__ROUTINE, "On my way.");
    struct wp_ratchet *anns = session_start(&first, &bob.prekeys.one_time);
    struct wp_ratchet *bobs;
    sign(&first);
    seal_in(&first, anns);
    sign(&second);
    seal_in(&second, anns);
    const Wp__SealedKey *part = unpacked(&wp__sealed_key__descriptor, first.part);
    OK(wp_ratchet_accept(&bob.device.keys, ann.device.certificate, part->start, bob.prekeys.secret,
        bob.prekeys.one_time_secret, &bobs));
    open_in(&first, bobs);
    open_in(&second, bobs);
    sign(&reply);
    seal_in(&reply, bobs);
    open_in(&reply, anns);
    add(list, "first", &first, "signed");
    add(list, "second", &second, "signed");
    add(list, "reply", &reply, "signed");
    wp_ratchet_destroy(&anns);
    wp_ratchet_destroy(&bobs);
    return list;
}

/* What a router can make of Ann's message, alone or with Mal, who knows its content key. */
static void forgeries_add(json_t *list, const struct message *real)
{
    struct message forged = *real;
    forged.letter.text = wp_binary(wp_text_slice("Give 90 mg."));
    body_make(&forged);
    add(list, "changed_text", &forged, "not-verified");

    forged = *real;
    forged.lane = WP__LANE__ROUTINE;
    add(list, "changed_lane_of_delivery", &forged, "signed");
    forged.letter.lane = WP__LANE__ROUTINE;
    body_make(&forged);
    add(list, "changed_lane_of_letter", &forged, "not-verified");

    forged = *real;
    forged.letter.signature.len = 0;
    body_make(&forged);
    add(list, "stripped_signature", &forged, "not-verified");

    forged = *real;
    address(&forged, &ann, "#theatre");
    body_make(&forged);
    add(list, "changed_address", &forged, "unreadable");
    seal_anonymously(&forged);
    add(list, "changed_address_in_anonymous_box", &forged, "anonymous");
    seal(&forged); /* Only Ann could make this part. It shows what the signature covers. */
    add(list, "signature_for_another_address", &forged, "not-verified");

    forged = *real;
    address(&forged, &mal, real->address);
    body_make(&forged);
    add(list, "changed_sender", &forged, "unreadable");
    seal(&forged);
    add(list, "changed_sender_in_own_session", &forged, "not-verified");
}

static void held_add(json_t *list)
{
    struct wp_held_sealer sealer;
    struct message message = draft(&ann, "%cardio", &cat, WP__LANE__STAT, "Arrest in bed 4.");
    wp_held_begin(&message.bound, &sealer);
    message.letter.held_key = wp_lend_bytes(sealer.ephemeral, WP_KEY_SIZE);
    sign(&message);
    seal_held(&message, &sealer, cat.prekey);
    add(list, "held", &message, "signed");
    struct message forged = message;
    forged.letter.text = wp_binary(wp_text_slice("Give 90 mg."));
    body_make(&forged);
    add(list, "held_with_changed_text", &forged, "unreadable");
    message.to = &dan;
    seal_held(&message, &sealer, dan.prekey);
    held_sign(&message);
    add(list, "held_for_0_3_0", &message, "signed");

    message.to = &bob;
    wp_held_begin(&message.bound, &sealer);
    seal_held(&message, &sealer, bob.prekey);
    add(list, "held_with_foreign_ephemeral_key", &message, "unreadable");

    message = draft(&dan, "%cardio", &cat, WP__LANE__STAT, "Give 10 mg.");
    wp_held_begin(&message.bound, &sealer);
    seal_held(&message, &sealer, cat.prekey);
    held_sign(&message);
    add(list, "held_from_0_3_0", &message, "unsigned");
    message.letter.text = wp_binary(wp_text_slice("Give 90 mg."));
    body_make(&message);
    add(list, "held_from_0_3_0_with_changed_text", &message, "unreadable");
}

static void statement_add(json_t *list, const struct message *stat)
{
    Wp__Reference page = WP__REFERENCE__INIT;
    Wp__Answer answer = WP__ANSWER__INIT;
    struct message message = draft(&bob, "ann", &ann, WP__LANE__ROUTINE, "");
    page.sender = wp_lend_text(stat->bound.sender);
    page.id = wp_lend_bytes(stat->bound.id, WP_UUID_SIZE);
    answer.kind = WP__ANSWER__KIND__DECLINED;
    answer.page = &page;
    message.letter.kind = WP__LETTER__KIND__ANSWER;
    message.letter.answer = &answer;
    message.letter.read = &page.id;
    message.letter.n_read = 1;
    sign(&message);
    seal(&message);
    json_object_set_new(add(list, "statement", &message, "signed"), "answer",
        json_pack("{s:i, s:s, s:o}", "kind", (int)answer.kind, "sender", page.sender, "id",
            hex(wp_binary_slice(page.id))));
}

/* Bob passes Ann's message on to Cat. */
static void passed_add(json_t *list, const char *name, const struct message *original, bool verified)
{
    Wp__Passed passed = WP__PASSED__INIT;
    struct message message = draft(&bob, "cat", &cat, WP__LANE__ROUTINE, "A forwarded message.");
    passed.sender = wp_lend_text(original->bound.sender);
    passed.sender_device = wp_lend_text(original->bound.sender_device);
    passed.address = wp_lend_text(original->address);
    passed.id = wp_lend_bytes(original->bound.id, WP_UUID_SIZE);
    passed.letter = wp_binary(packed(&original->letter.base));
    passed.chain = &original->from->device.chain;
    message.letter.passed = &passed;
    sign(&message);
    seal(&message);
    json_object_set_new(add(list, name, &message, "signed"), "passed",
        json_pack("{s:b, s:s%}", "verified", verified, "text", original->letter.text.data,
            original->letter.text.len));
}

static json_t *messages_make(void)
{
    json_t *list = json_array();
    struct message team = draft(&ann, "#icu", &bob, WP__LANE__STAT, "Give 10 mg.");
    sign(&team);
    seal(&team);
    add(list, "team", &team, "signed");
    forgeries_add(list, &team);
    held_add(list);
    statement_add(list, &team);

    passed_add(list, "passed", &team, true);
    struct message message = team;
    message.letter.text = wp_binary(wp_text_slice("Give 90 mg."));
    passed_add(list, "passed_with_changed_text", &message, false);
    message = team;
    address(&message, &ann, "cat");
    passed_add(list, "passed_with_changed_address", &message, false);

    message = draft(&dan, "#icu", &bob, WP__LANE__URGENT, "The results are back.");
    seal(&message);
    add(list, "unsigned", &message, "unsigned");
    message.known_to_sign = true;
    add(list, "unsigned_from_a_device_that_signs", &message, "not-verified");

    message = draft(&ann, "bob", &bob, WP__LANE__URGENT, "Potassium 6.8");
    message.bound.sender = "lab";
    message.bound.sender_device = "engine";
    seal_anonymously(&message);
    add(list, "anonymous", &message, "anonymous");
    return list;
}

static json_t *grant_make(void)
{
    uint8_t code[WP_GRANT_CODE_SIZE];
    struct wp_sign_key key;
    randombytes_buf(code, sizeof code);
    wp_grant_key_derive(code, &key);
    return json_pack("{s:o, s:o}", "code", hex(wp_slice(code, sizeof code)), "key", key_hex(key.public_key));
}

static json_t *group_make(void)
{
    static const char name[] = "Night shift";
    uint8_t salt[WP_GROUP_SALT_SIZE];
    uint8_t commitment[WP_GROUP_COMMITMENT_SIZE];
    char id[WP_GROUP_ID_SIZE];
    randombytes_buf(salt, sizeof salt);
    wp_group_id_commit(name, salt, commitment);
    wp_group_id_derive(commitment, "ann", 3, id);
    return json_pack("{s:s, s:o, s:s, s:i, s:o, s:s}", "name", name, "salt", hex(wp_slice(salt, sizeof salt)),
        "creator", "ann", "placement", 3, "commitment", key_hex(commitment), "id", id);
}

/* Ann has two devices, so that their order matters. */
static json_t *safety_make(void)
{
    struct device tablet;
    char number[WP_SAFETY_SIZE];
    device_make(&tablet, &hospital, "ann", "tablet");
    const struct wp_slice anns[] = {
        wp_binary_slice(tablet.chain.device->body), wp_binary_slice(ann.device.chain.device->body)};
    const struct wp_slice bobs = wp_binary_slice(bob.device.chain.device->body);
    wp_safety_number("ann", anns, 2, "bob", &bobs, 1, number);
    json_t *vector = json_pack("{s:{s:[o, o], s:[o]}, s:s}", "certificates", "ann", hex(anns[0]),
        hex(anns[1]), "bob", hex(bobs), "number", number);
    device_free(&tablet);
    return vector;
}

static json_t *mailbox_key_make(
    const struct wp_mailbox_issuer *issuer, uint64_t ms, struct wp_mailbox_pair *pair)
{
    OK(wp_mailbox_key_make(issuer, "bob", ms, &scratch));
    struct wp_slice item = scratch_take();
    const Wp__MailboxKey *key =
        wp_mailbox_key_claim(unpacked(&wp__signed_mailbox_key__descriptor, item), &arena);
    wp_mailbox_pair_derive(issuer->history_key, CLUSTER_ID, "bob", key->salt.data, pair);
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "signed", hex(item), "salt",
        hex(wp_binary_slice(key->salt)), "secret", key_hex(pair->secret), "key", key_hex(pair->public_key),
        "id", json_sprintf("%016llx", 0ULL + wp_mailbox_key_id(pair->public_key)));
}

/* Ann writes for one of Bob's mailbox keys. */
static struct message mailbox_message_make(const struct wp_mailbox_pair *pair, struct wp_held_sealer *sealer)
{
    static struct message message; /* The sealer borrows its names. */
    Wp__Prekey prekey = WP__PREKEY__INIT;
    prekey.key = wp_lend_bytes(pair->public_key, WP_KEY_SIZE);
    message = draft(&ann, "bob", &bob, WP__LANE__URGENT, "Give 10 mg.");
    message.mailbox = pair;
    wp_held_begin(&message.bound, sealer);
    message.letter.held_key = wp_lend_bytes(sealer->ephemeral, WP_KEY_SIZE);
    sign(&message);
    seal_held(&message, sealer, &prekey);
    return message;
}

/* Bob's phone has the secrets of the first two keys, and the third is current. */
static json_t *mailbox_messages_make(const struct wp_mailbox_pair pairs[3])
{
    json_t *list = json_array();
    struct wp_held_sealer sealer;
    struct message message = mailbox_message_make(&pairs[0], &sealer);
    add(list, "mailbox", &message, "signed");
    message.letter.text = wp_binary(wp_text_slice("Give 90 mg."));
    body_make(&message);
    add(list, "mailbox_with_changed_text", &message, "unreadable");
    message = mailbox_message_make(&pairs[2], &sealer);
    add(list, "mailbox_for_the_current_key", &message, "unreadable");

    message = draft(&ann, "bob", &bob, WP__LANE__URGENT, "Potassium 6.8");
    message.mailbox = &pairs[1];
    message.bound.sender = "lab";
    message.bound.sender_device = "engine";
    seal_anonymously(&message);
    add(list, "mailbox_anonymous", &message, "anonymous");
    address(&message, &bob, "bob");
    seal_anonymously(&message);
    add(list, "mailbox_anonymous_in_the_readers_name", &message, "anonymous");
    return list;
}

static json_t *mailbox_make(void)
{
    uint8_t history_key[WP_HISTORY_KEY_SIZE];
    uint8_t handed[2][WP_KEY_SIZE];
    struct wp_mailbox_pair pairs[3];
    struct wp_enrol_link link = {.cluster_id = CLUSTER_ID, .user = "bob"};
    const struct wp_mailbox_issuer issuer = {
        &hospital.issuer, packed(&bob.device.chain.issuer->base), history_key, CLUSTER_ID};
    json_t *keys = json_array();
    randombytes_buf(history_key, sizeof history_key);
    randombytes_buf(link.code, sizeof link.code);
    for (size_t i = 0; i < 3; i++) {
        json_array_append_new(keys, mailbox_key_make(&issuer, NOW_MS + i, &pairs[i]));
    }
    memcpy(handed[0], pairs[1].secret, WP_KEY_SIZE);
    memcpy(handed[1], pairs[0].secret, WP_KEY_SIZE);
    OK(wp_mailbox_secrets_seal(&link, wp_slice(handed, sizeof handed), &scratch));
    json_t *vector =
        json_pack("{s:o, s:s, s:o, s:o, s:o}", "history_key", key_hex(history_key), "user", "bob", "keys",
            keys, "code", hex(wp_slice(link.code, sizeof link.code)), "secrets", hex(scratch_take()));
    json_object_set_new(vector, "messages", mailbox_messages_make(pairs));
    return vector;
}

static json_t *vectors_make(void)
{
    const char *const users[] = {"ann", "bob", "cat", "dan", "mal"};
    json_t *devices = json_object();
    randomness_seed(1);
    secrets = json_object();
    hospital_make(&hospital);
    for (size_t i = 0; i < sizeof parties / sizeof parties[0]; i++) {
        json_t *device = party_make(parties[i], users[i], parties[i] != &dan);
        json_object_set_new(devices, parties[i]->peer, device);
    }
    json_t *vectors = json_pack("{s:o, s:o, s:o}", "cluster_id", json_sprintf("%016llx", 0ULL + CLUSTER_ID),
        "root_key", key_hex(hospital.root.public_key), "devices", devices);
    json_object_set_new(vectors, "grant", grant_make());
    json_object_set_new(vectors, "group", group_make());
    json_object_set_new(vectors, "safety", safety_make());
    json_object_set_new(vectors, "session", session_make());
    json_object_set_new(vectors, "messages", messages_make());
    json_object_set_new(vectors, "mailbox", mailbox_make());
    json_object_set_new(vectors, "x25519_secrets", secrets);
    secrets = NULL;
    return vectors;
}

static int setup(void **state)
{
    wp_arena_init(&arena, 16U << 20);
    *state = vectors_make();
    return 0;
}

static int teardown(void **state)
{
    for (size_t i = 0; i < sizeof parties / sizeof parties[0]; i++) {
        device_free(&parties[i]->device);
    }
    json_decref(*state);
    wp_buffer_free(&scratch);
    wp_arena_fini(&arena);
    return 0;
}

TEST_GROUP_FIXTURE(setup, teardown);

TEST(the_file_is_what_the_product_makes)
{
    if (rewrite) {
        FILE *out = fopen(VECTORS_PATH, "w");
        assert_non_null(out);
        assert_true(json_dumpf(*state, out, JSON_INDENT(2)) == 0 && fputc('\n', out) != EOF);
        assert_int_equal(fclose(out), 0);
    }
    json_t *file = json_load_file(VECTORS_PATH, JSON_REJECT_DUPLICATES, NULL);
    bool same = json_equal(file, *state);
    json_decref(file);
    if (!same) {
        fail_msg("%s differs. If no released format has changed, run this test with --write.", VECTORS_PATH);
    }
}

/* A device that has its keys and nothing else. */
struct reader {
    char folder[32];
    struct wp_enrol_link link;
    struct wp_core *core;
};

static void secret_save(struct wp_store *store, int id, bool one_time, const uint8_t secret[WP_KEY_SIZE])
{
    struct wp_row row = {.group = one_time, .state = one_time, .head = wp_slice(secret, WP_KEY_SIZE)};
    wp_store_key_skip(store, WP_TABLE_PREKEYS, id - 1);
    OK(wp_store_save(store, WP_TABLE_PREKEYS, &row));
    assert_int_equal(row.key, id);
}

static void reader_open(struct reader *reader, const json_t *vector)
{
    static const uint8_t store_key[WP_STORE_KEY_SIZE];
    struct party *const *party = parties;
    struct wp_store *store;
    while (strcmp((*party)->peer, text_at(vector, "reader")) != 0) {
        party++;
    }
    const struct device *device = &(*party)->device;
    *reader = (struct reader){.folder = "/tmp/wp-vectors-XXXXXX", .link.cluster_id = CLUSTER_ID};
    memcpy(reader->link.root_key, hospital.root.public_key, WP_KEY_SIZE);
    assert_non_null(mkdtemp(reader->folder));
    OK(wp_store_open(reader->folder, store_key, &store));
    OK(wp_store_value_save(store, "keys", wp_slice(&device->keys, sizeof device->keys)));
    OK(wp_store_value_save(store, "chain", packed(&device->chain.base)));
    secret_save(store, PREKEY_ID, false, (*party)->prekeys.secret);
    secret_save(store, ONE_TIME_ID, true, (*party)->prekeys.one_time_secret);
    OK(wp_store_commit(store));
    wp_store_close(&store);
    const struct wp_core_config config = {.identity = {device->user, device->name, &reader->link},
        .folder = reader->folder,
        .store_key = store_key,
        .now_ms = NOW_MS};
    OK(wp_core_open(&config, &reader->core));
}

static void reader_close(struct reader *reader)
{
    wp_core_close(&reader->core);
    rig_folder_remove(reader->folder);
}

static bool passed_verifies(const Wp__Passed *passed)
{
    Wp__DeviceCertificate *certificate;
    OK(wp_chain_check(passed->chain, hospital.root.public_key, CLUSTER_ID, passed->sender,
        passed->sender_device, &arena, &certificate));
    const struct wp_letter_bound bound =
        wp_letter_bound_to(passed->sender, passed->sender_device, passed->address, passed->id.data);
    return wp_letter_verify(certificate->sign_key.data, &bound, wp_binary_slice(passed->letter)) == WP_OK;
}

static void verdict_check(struct wp_core *core, const json_t *vector)
{
    static const char *const verdicts[] = {[WP_PROOF_NONE] = "anonymous",
        [WP_PROOF_BROKEN] = "not-verified",
        [WP_PROOF_SESSION] = "unsigned",
        [WP_PROOF_OWN] = "own",
        [WP_PROOF_SIGNATURE] = "signed"};
    const struct wp_letter_bound bound = wp_letter_bound_to(text_at(vector, "sender"),
        text_at(vector, "sender_device"), text_at(vector, "address"), bytes_at(vector, "id").data);
    const Wp__Sealed *sealed = unpacked(&wp__sealed__descriptor, bytes_at(vector, "sealed"));
    if (json_is_true(at(vector, "known_to_sign"))) {
        struct wp_sender sender;
        OK(wp_contact_sender(core, sealed->sender, bound.sender, bound.sender_device, &sender));
        wp_contact_signs(core, bound.sender, sender.key_id);
    }
    struct wp_unsealed unsealed;
    int error;
    if (sealed->n_held > 0) {
        Wp__Envelope original = WP__ENVELOPE__INIT;
        original.body = sealed->body;
        original.sender_chain = wp_binary(packed(&sealed->sender->base));
        error = wp_unseal_held(core, &bound, &original, sealed->held[0], &unsealed);
    } else {
        error = wp_unseal(core, &bound, bytes_at(vector, "sealed"), &unsealed);
    }
    assert_true(error == WP_OK || error == WP_E_UNREADABLE || error == WP_E_NOT_FOUND);
    const char *verdict = error ? "unreadable" : verdicts[unsealed.proof];
    if (strcmp(verdict, text_at(vector, "verdict")) != 0) {
        fail_msg("%s is %s", text_at(vector, "name"), verdict);
    }
    if (error) {
        return;
    }
    assert_true(wp_slice_equal(unsealed.packed, bytes_at(vector, "letter")));
    if (unsealed.letter->passed) {
        assert_int_equal(
            passed_verifies(unsealed.letter->passed), json_is_true(at(vector, "passed.verified")));
    }
}

TEST(a_device_reaches_each_verdict)
{
    size_t index;
    const json_t *vector;
    json_array_foreach(at(*state, "messages"), index, vector)
    {
        struct reader reader;
        reader_open(&reader, vector);
        verdict_check(reader.core, vector);
        reader_close(&reader);
    }
    assert_true(index > 0);
}

TEST(a_device_reads_the_first_messages_of_the_session)
{
    struct reader reader;
    reader_open(&reader, at(*state, "session.0"));
    verdict_check(reader.core, at(*state, "session.0"));
    verdict_check(reader.core, at(*state, "session.1"));
    reader_close(&reader);
}

TEST(a_device_opens_mailbox_parts_with_the_secrets_of_its_link)
{
    size_t index;
    const json_t *vector;
    struct reader reader;
    Wp__Devices devices = WP__DEVICES__INIT;
    reader_open(&reader, at(*state, "mailbox.messages.0"));
    (void)snprintf(reader.link.user, sizeof reader.link.user, "bob");
    memcpy(reader.link.code, bytes_at(*state, "mailbox.code").data, sizeof reader.link.code);
    devices.secrets = wp_binary(bytes_at(*state, "mailbox.secrets"));
    OK(wp_mailbox_secrets_save(reader.core->store, &reader.link, &devices));
    json_array_foreach(at(*state, "mailbox.messages"), index, vector)
    {
        verdict_check(reader.core, vector);
    }
    assert_true(index > 0);
    reader_close(&reader);
}

int main(int argc, char **argv)
{
    rewrite = argc == 2 && strcmp(argv[1], "--write") == 0;
    return sodium_init() < 0 || tests_run();
}
