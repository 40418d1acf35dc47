#include "tests/unit/proto/secure_people.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "tests/unit/proto/secure_pool.h"

#define PENDING_MAX 8u

/* Keys that sealed something since the last look; the linker puts this before libsodium's function. */
static uint64_t pending[PENDING_MAX];
static unsigned pending_count;

int __real_crypto_aead_xchacha20poly1305_ietf_encrypt(unsigned char *c, unsigned long long *clen,
    const unsigned char *m, unsigned long long mlen, const unsigned char *ad, unsigned long long adlen,
    const unsigned char *nsec, const unsigned char *npub, const unsigned char *k);
int __wrap_crypto_aead_xchacha20poly1305_ietf_encrypt(unsigned char *c, unsigned long long *clen,
    const unsigned char *m, unsigned long long mlen, const unsigned char *ad, unsigned long long adlen,
    const unsigned char *nsec, const unsigned char *npub, const unsigned char *k);

int __wrap_crypto_aead_xchacha20poly1305_ietf_encrypt(unsigned char *c, unsigned long long *clen,
    const unsigned char *m, unsigned long long mlen, const unsigned char *ad, unsigned long long adlen,
    const unsigned char *nsec, const unsigned char *npub, const unsigned char *k)
{
    WP_ASSERT(pending_count < PENDING_MAX);
    pending[pending_count++] = wp_get_u64le(k);
    return __real_crypto_aead_xchacha20poly1305_ietf_encrypt(c, clen, m, mlen, ad, adlen, nsec, npub, k);
}

static void check(const struct people *people, bool right, const char *what)
{
    if (!right) {
        fprintf(stderr, "seed %llu, after %u messages: %s\n", (unsigned long long)people->seed,
            people->letter_count, what);
        exit(1);
    }
}

static uint64_t below(struct people *people, uint64_t bound)
{
    return wp_prng_below(&people->prng, bound);
}

static bool chance(struct people *people, unsigned percent)
{
    return below(people, 100) < percent;
}

/* What was sealed may leave from here on. */
static void keys_note(struct people *people)
{
    check(people, pending_count > 0, "something left that was not sealed");
    while (pending_count > 0) {
        uint64_t key = pending[--pending_count];
        uint64_t *place = &people->keys[key % KEYS_MAX];
        while (*place != 0 && *place != key) {
            place = place + 1 < people->keys + KEYS_MAX ? place + 1 : people->keys;
        }
        check(people, *place == 0, "a key sealed two things");
        *place = key;
    }
}

static void store(struct person *person, unsigned peer)
{
    person->with[peer].stored.size = 0;
    WP_ASSERT(wp_sessions_write(&person->with[peer].sessions, &person->with[peer].stored) == WP_OK);
    person->with[peer].stored_one_time_used = person->with[peer].one_time_used;
}

static void restart(struct person *person)
{
    for (unsigned peer = 0; peer < PEOPLE_MAX; peer++) {
        struct wp_buffer *stored = &person->with[peer].stored;
        wp_sessions_free(&person->with[peer].sessions);
        person->with[peer].one_time_used = person->with[peer].stored_one_time_used;
        if (stored->size > 0) {
            WP_ASSERT(wp_sessions_read(wp_slice(stored->data, stored->size), &person->with[peer].sessions) ==
                      WP_OK);
        }
    }
}

/* Begins a session, the first one of each direction with the peer's one-time key. */
static void start(struct people *people, struct person *from, unsigned from_number, unsigned to_number)
{
    struct person *to = &people->persons[to_number];
    struct wp_ratchet *ratchet;
    bool one_time = from->with[to_number].starts == 0 && from_number % 2 == 0;
    from->with[to_number].starts++;
    WP_ASSERT(wp_ratchet_start(&from->device.keys, to->device.certificate, to->prekeys.prekey,
                  one_time ? &to->prekeys.one_time : NULL, &ratchet) == WP_OK);
    wp_sessions_add(&from->with[to_number].sessions, &ratchet);
    people->events[PEOPLE_STARTED]++;
}

static struct wp_letter_bound letter_bound(const struct people *people, unsigned number)
{
    const struct device *device = &people->persons[people->letters[number].from].device;
    struct wp_letter_bound bound = {
        .sender = device->user, .sender_device = device->name, .recipient = "ward", .to_team = true};
    bound.id[0] = (uint8_t)(number + 1);
    return bound;
}

static void part_bind(const struct people *people, unsigned number, unsigned to, struct wp_buffer *ret_bound)
{
    struct wp_letter_bound bound = letter_bound(people, number);
    char device[32];
    snprintf(
        device, sizeof device, "%s/%s", people->persons[to].device.user, people->persons[to].device.name);
    ret_bound->size = 0;
    WP_ASSERT(wp_letter_bind(&bound, device, ret_bound) == WP_OK);
}

static void part_seal(
    struct people *people, unsigned number, unsigned to, const uint8_t key[WP_CONTENT_KEY_SIZE])
{
    struct letter *letter = &people->letters[number];
    struct person *from = &people->persons[letter->from];
    struct wp_buffer bound = WP_BUFFER_INIT, part = WP_BUFFER_INIT;
    unsigned starts = from->with[to].starts + people->persons[to].with[letter->from].starts;
    if (!from->with[to].sessions.items[0] || (starts < STARTS_MAX && chance(people, 5))) {
        start(people, from, letter->from, to);
    }
    part_bind(people, number, to, &bound);
    WP_ASSERT(wp_ratchet_seal(
                  from->with[to].sessions.items[0], wp_slice(bound.data, bound.size), key, &part) == WP_OK);
    WP_ASSERT(part.size <= PART_SIZE_MAX);
    memcpy(letter->parts[to], part.data, part.size);
    letter->part_sizes[to] = part.size;
    wp_buffer_free(&bound);
    wp_buffer_free(&part);
}

static void letter_send(struct people *people)
{
    unsigned number = people->letter_count;
    struct letter *letter = &people->letters[number];
    *letter = (struct letter){.from = (unsigned)below(people, people->count)};
    struct person *from = &people->persons[letter->from];
    struct wp_letter_bound bound = letter_bound(people, number);
    struct wp_buffer body = WP_BUFFER_INIT;
    uint8_t text = (uint8_t)number, key[WP_CONTENT_KEY_SIZE];
    Wp__Letter content = WP__LETTER__INIT;
    content.text = (ProtobufCBinaryData){.len = 1, .data = &text};
    WP_ASSERT(wp_letter_seal(&bound, &content, key, &body) == WP_OK && body.size == BODY_SIZE);
    memcpy(letter->body, body.data, BODY_SIZE);
    wp_buffer_free(&body);
    unsigned only = chance(people, 50) ? PEOPLE_MAX : (letter->from + 1) % people->count; /* or to all */
    for (unsigned to = 0; to < people->count; to++) {
        if (to != letter->from && (only == PEOPLE_MAX || only == to)) {
            part_seal(people, number, to, key);
        }
    }
    if (chance(people, 8)) { /* it dies before anything was stored, and nothing left */
        pending_count = 0;
        people->events[PEOPLE_CRASHED_SENDING]++;
        restart(from);
        return;
    }
    for (unsigned to = 0; to < people->count; to++) {
        store(from, to);
    }
    keys_note(people);
    if (chance(people, 8)) { /* stored, but it dies before the message leaves: the keys are burnt */
        people->events[PEOPLE_CRASHED_SENDING]++;
        restart(from);
        return;
    }
    people->letter_count++;
    people->events[PEOPLE_SENT]++;
}

/* What arrives: parts and body may be those of other messages, cut or changed. */
struct arrival {
    unsigned number; /* whose id and sender it claims */
    unsigned to;
    struct wp_slice part, body;
    uint8_t part_bytes[PART_SIZE_MAX], body_bytes[BODY_SIZE];
};

static int part_take(struct people *people, const struct arrival *arrival, const Wp__SealedKey *message,
    struct wp_slice bound, uint8_t key[WP_CONTENT_KEY_SIZE])
{
    unsigned from = people->letters[arrival->number].from;
    const struct person *sender = &people->persons[from];
    struct person *person = &people->persons[arrival->to];
    struct wp_sessions *sessions = &person->with[from].sessions;
    int error = wp_sessions_open(sessions, bound, message, NOW_MS, key);
    if (!error || !wp_sessions_may_accept(sessions, message)) {
        return error;
    }
    const Wp__SessionStart *start = message->start;
    bool one_time = start->one_time != 0;
    if (start->prekey != 7 || (one_time && (start->one_time != 9 || person->with[from].one_time_used))) {
        return WP_E_UNREADABLE;
    }
    struct wp_ratchet *ratchet;
    error = wp_ratchet_accept(&person->device.keys, sender->device.certificate, start, person->prekeys.secret,
        one_time ? person->prekeys.one_time_secret : NULL, &ratchet);
    if (error) {
        return error;
    }
    error = wp_ratchet_open(ratchet, bound, message, NOW_MS, key);
    if (error) {
        wp_ratchet_destroy(&ratchet);
        return error;
    }
    person->with[from].one_time_used |= one_time;
    wp_sessions_add(sessions, &ratchet);
    return WP_OK;
}

/* WP_OK when the part opened; then `ret_text` is what the body says, or -1. */
static int take(struct people *people, const struct arrival *arrival, int *ret_text)
{
    struct wp_letter_bound body_bound = letter_bound(people, arrival->number);
    struct wp_buffer bound = WP_BUFFER_INIT;
    ProtobufCMessage *message;
    Wp__Letter *letter;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    wp_arena_reset(&people->arena);
    int error = wp_schema_decode(&wp__sealed_key__descriptor, arrival->part, &people->arena, &message);
    if (!error) {
        part_bind(people, arrival->number, arrival->to, &bound);
        error = part_take(people, arrival, (Wp__SealedKey *)message, wp_slice(bound.data, bound.size), key);
        wp_buffer_free(&bound);
    }
    *ret_text = -1;
    if (!error && wp_letter_open(&body_bound, key, arrival->body, &people->arena, &letter) == WP_OK) {
        *ret_text = letter->text.len == 1 ? letter->text.data[0] : -1;
    }
    return error;
}

static void after_opening(struct people *people, unsigned number, unsigned to)
{
    struct letter *letter = &people->letters[number];
    if (chance(people, 8)) { /* it dies before it has stored that: the message comes again */
        people->events[PEOPLE_CRASHED_OPENING]++;
        restart(&people->persons[to]);
        return;
    }
    store(&people->persons[to], letter->from);
    letter->opened[to] = true;
    people->events[PEOPLE_OPENED]++;
    for (unsigned later = number + 1; later < people->letter_count; later++) {
        if (people->letters[later].from == letter->from && people->letters[later].opened[to]) {
            people->events[PEOPLE_OPENED_LATE]++;
            return;
        }
    }
}

static void arrival_make(struct people *people, unsigned number, unsigned to, struct arrival *arrival)
{
    const struct letter *letter = &people->letters[number];
    arrival->number = number;
    arrival->to = to;
    memcpy(arrival->part_bytes, letter->parts[to], sizeof arrival->part_bytes);
    memcpy(arrival->body_bytes, letter->body, BODY_SIZE);
    arrival->part = wp_slice(arrival->part_bytes, letter->part_sizes[to]);
    arrival->body = wp_slice(arrival->body_bytes, BODY_SIZE);
}

/* As it was sent, for the first time or again. */
static void letter_deliver(struct people *people, unsigned number, unsigned to)
{
    struct arrival arrival;
    int text;
    bool repeated = people->letters[number].opened[to];
    arrival_make(people, number, to, &arrival);
    int error = take(people, &arrival, &text);
    if (repeated) {
        people->events[PEOPLE_REPEATED]++;
        check(people, error != WP_OK, "a message opened twice");
        return;
    }
    check(people, error == WP_OK, "a message did not open");
    check(people, text == (int)number, "a message opened to something else");
    after_opening(people, number, to);
}

/* Whether a flipped bit left the meaning as it was: numbers have several encodings. */
static bool same_meaning(struct people *people, const struct arrival *arrival)
{
    const struct letter *letter = &people->letters[arrival->number];
    ProtobufCMessage *message;
    uint8_t packed[2 * PART_SIZE_MAX];
    wp_arena_reset(&people->arena);
    return wp_schema_decode(&wp__sealed_key__descriptor, arrival->part, &people->arena, &message) == WP_OK &&
           protobuf_c_message_get_packed_size(message) == letter->part_sizes[arrival->to] &&
           protobuf_c_message_pack(message, packed) == letter->part_sizes[arrival->to] &&
           memcmp(packed, letter->parts[arrival->to], letter->part_sizes[arrival->to]) == 0;
}

/* Somebody on the way changes the part, or takes another's. */
static void part_tamper(struct people *people, struct arrival *arrival)
{
    const struct letter *other = &people->letters[below(people, people->letter_count)];
    switch (below(people, 4)) {
    case 0:
        arrival->part_bytes[below(people, arrival->part.size)] ^= (uint8_t)(1u << below(people, 8));
        break;
    case 1:
        arrival->part.size = below(people, arrival->part.size);
        break;
    case 2: /* the part of another message, or for another device */
        memcpy(arrival->part_bytes, other->parts[arrival->to], sizeof arrival->part_bytes);
        arrival->part.size = other->part_sizes[arrival->to];
        break;
    default: /* this part as that of another message */
        arrival->number = (unsigned)(other - people->letters);
        break;
    }
}

static void letter_tamper(struct people *people, unsigned number, unsigned to)
{
    struct arrival arrival;
    int text;
    arrival_make(people, number, to, &arrival);
    part_tamper(people, &arrival);
    const struct letter *claimed = &people->letters[arrival.number];
    if (claimed->from == to || same_meaning(people, &arrival)) {
        return;
    }
    people->events[PEOPLE_CHANGED]++;
    check(people, take(people, &arrival, &text) != WP_OK, "a changed part opened");
}

/* The part is right and the body is not: the key opens nothing, and is used up. */
static void body_tamper(struct people *people, unsigned number, unsigned to)
{
    struct arrival arrival;
    int text;
    unsigned other = (unsigned)below(people, people->letter_count);
    arrival_make(people, number, to, &arrival);
    if (other != number && chance(people, 50)) {
        memcpy(arrival.body_bytes, people->letters[other].body, BODY_SIZE);
    } else if (chance(people, 50)) {
        arrival.body.size = below(people, BODY_SIZE);
    } else {
        arrival.body_bytes[below(people, BODY_SIZE)] ^= (uint8_t)(1u << below(people, 8));
    }
    people->events[PEOPLE_CHANGED]++;
    check(people, take(people, &arrival, &text) == WP_OK, "a message did not open");
    check(people, text == -1, "a changed body opened");
    store(&people->persons[to], people->letters[number].from);
    people->letters[number].opened[to] = true;
}

static void letter_arrive(struct people *people)
{
    unsigned number = (unsigned)below(people, people->letter_count);
    unsigned to = (unsigned)below(people, people->count);
    if (people->letters[number].part_sizes[to] == 0) {
        return;
    }
    if (chance(people, 30)) {
        letter_tamper(people, number, to);
    } else if (!people->letters[number].opened[to] && chance(people, 3)) {
        body_tamper(people, number, to);
    } else {
        letter_deliver(people, number, to);
    }
}

static void sessions_reset(struct people *people)
{
    for (unsigned i = 0; i < PEOPLE_MAX; i++) {
        for (unsigned peer = 0; peer < PEOPLE_MAX; peer++) {
            wp_sessions_free(&people->persons[i].with[peer].sessions);
            people->persons[i].with[peer].stored.size = 0;
            people->persons[i].with[peer].starts = 0;
            people->persons[i].with[peer].one_time_used = false;
            people->persons[i].with[peer].stored_one_time_used = false;
        }
    }
    memset(people->keys, 0, sizeof people->keys);
    people->letter_count = 0;
    pending_count = 0;
}

void people_schedule(struct people *people, uint64_t seed)
{
    sessions_reset(people);
    randomness_seed(~seed);
    pool_begin(seed);
    wp_prng_init(&people->prng, seed);
    people->seed = seed;
    people->count = 2 + (unsigned)below(people, 2);
    uint64_t steps = 10 + below(people, 50);
    unsigned sending = 15 + (unsigned)below(people, 35);
    for (uint64_t step = 0; step < steps; step++) {
        if (people->letter_count == 0 || (people->letter_count < LETTERS_MAX && chance(people, sending))) {
            letter_send(people);
        } else if (chance(people, 5)) {
            people->events[PEOPLE_RESTARTED]++;
            restart(&people->persons[below(people, people->count)]);
        } else {
            letter_arrive(people);
        }
    }
    /* Everything that is still on its way arrives, the newest first. */
    for (unsigned number = people->letter_count; number-- > 0;) {
        for (unsigned to = 0; to < people->count; to++) {
            if (people->letters[number].part_sizes[to] > 0) {
                letter_deliver(people, number, to);
            }
        }
    }
}

struct people *people_create(void)
{
    static const char *const users[PEOPLE_MAX] = {"alice", "bob", "carol"};
    struct people *people = calloc(1, sizeof *people);
    struct hospital hospital;
    WP_ASSERT(people != NULL);
    randomness_seed(1);
    hospital_make(&hospital);
    wp_arena_init(&people->arena, 1u << 20);
    for (unsigned i = 0; i < PEOPLE_MAX; i++) {
        device_make(&people->persons[i].device, &hospital, users[i], "phone");
        prekeys_make(&people->persons[i].prekeys, &people->persons[i].device);
    }
    return people;
}

void people_destroy(struct people *people)
{
    sessions_reset(people);
    for (unsigned i = 0; i < PEOPLE_MAX; i++) {
        device_free(&people->persons[i].device);
        for (unsigned peer = 0; peer < PEOPLE_MAX; peer++) {
            wp_buffer_free(&people->persons[i].with[peer].stored);
        }
    }
    wp_arena_fini(&people->arena);
    free(people);
}
