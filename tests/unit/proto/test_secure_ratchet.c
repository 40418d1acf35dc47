/* A session between two devices: what one seals the other opens, once, in any order, and nothing else. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "tests/support/secure_fixture.h"

struct fixture {
    struct hospital hospital;
    struct device alice, bob;
    struct prekeys prekeys; /* of bob */
    struct wp_ratchet *a, *b;
    struct wp_arena arena;
};

/* Alice's device has begun a session, bob's has not heard of it. */
static int set_up(void **state)
{
    static struct fixture f;
    memset(&f, 0, sizeof f);
    hospital_make(&f.hospital);
    device_make(&f.alice, &f.hospital, "alice", "phone");
    device_make(&f.bob, &f.hospital, "bob", "tablet");
    prekeys_make(&f.prekeys, &f.bob);
    wp_arena_init(&f.arena, 16u << 20);
    *state = &f;
    return wp_ratchet_start(&f.alice.keys, f.bob.certificate, f.prekeys.prekey, &f.prekeys.one_time, &f.a);
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    wp_ratchet_destroy(&f->a);
    wp_ratchet_destroy(&f->b);
    device_free(&f->alice);
    device_free(&f->bob);
    wp_arena_fini(&f->arena);
    return 0;
}

static const uint8_t *content(unsigned number)
{
    static uint8_t key[WP_CONTENT_KEY_SIZE];
    memset(key, 0x33, sizeof key);
    wp_put_u32le(key, number);
    return key;
}

static struct wp_slice bound(void)
{
    return wp_slice("bound", 5);
}

static Wp__SealedKey *seal(struct fixture *f, struct wp_ratchet *ratchet, unsigned number)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    assert_int_equal(wp_ratchet_seal(ratchet, bound(), content(number), &bytes), WP_OK);
    ProtobufCMessage *message = message_take(&bytes, &wp__sealed_key__descriptor, &f->arena);
    wp_buffer_free(&bytes);
    return (Wp__SealedKey *)message;
}

static void accept_start(struct fixture *f, const Wp__SealedKey *message)
{
    assert_non_null(message->start);
    assert_int_equal(message->start->prekey, 7);
    assert_int_equal(message->start->one_time, 9);
    assert_int_equal(wp_ratchet_accept(&f->bob.keys, f->alice.certificate, message->start, f->prekeys.secret,
                         f->prekeys.one_time_secret, &f->b),
        WP_OK);
}

static void opens_at(
    struct wp_ratchet *ratchet, const Wp__SealedKey *message, unsigned number, uint64_t now_ms)
{
    uint8_t key[WP_CONTENT_KEY_SIZE];
    assert_int_equal(wp_ratchet_open(ratchet, bound(), message, now_ms, key), WP_OK);
    assert_memory_equal(key, content(number), sizeof key);
}

static void opens(struct wp_ratchet *ratchet, const Wp__SealedKey *message, unsigned number)
{
    opens_at(ratchet, message, number, NOW_MS);
}

/* And the session is as before. */
static void refuses(struct wp_ratchet *ratchet, struct wp_slice with, const Wp__SealedKey *message)
{
    struct wp_buffer before = WP_BUFFER_INIT, after = WP_BUFFER_INIT;
    uint8_t key[WP_CONTENT_KEY_SIZE] = {1}, untouched[WP_CONTENT_KEY_SIZE] = {1};
    assert_int_equal(wp_ratchet_write(ratchet, &before), WP_OK);
    assert_int_equal(wp_ratchet_open(ratchet, with, message, NOW_MS, key), WP_E_UNREADABLE);
    assert_int_equal(wp_ratchet_write(ratchet, &after), WP_OK);
    assert_int_equal(before.size, after.size);
    assert_memory_equal(before.data, after.data, after.size);
    assert_memory_equal(key, untouched, sizeof key);
    wp_buffer_free(&before);
    wp_buffer_free(&after);
}

static void test_conversation(void **state)
{
    struct fixture *f = *state;
    assert_false(wp_ratchet_answered(f->a));
    Wp__SealedKey *first = seal(f, f->a, 0);
    accept_start(f, first);
    assert_true(wp_ratchet_began(f->b, first->start));
    assert_true(wp_ratchet_began(f->a, first->start));
    opens(f->b, first, 0);
    for (unsigned number = 1; number < 50; number++) {
        struct wp_ratchet *from = number % 3 ? f->b : f->a, *to = number % 3 ? f->a : f->b;
        Wp__SealedKey *message = seal(f, from, number);
        assert_null(message->start);
        opens(to, message, number);
        refuses(to, bound(), message);
    }
    assert_true(wp_ratchet_answered(f->a));
}

/* Everything sent before the first answer carries the start and opens in any order. */
static void test_first_messages_out_of_order(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *messages[5];
    for (unsigned i = 0; i < 5; i++) {
        messages[i] = seal(f, f->a, i);
        assert_non_null(messages[i]->start);
    }
    accept_start(f, messages[3]);
    static const unsigned order[] = {3, 0, 4, 2, 1};
    for (unsigned i = 0; i < 5; i++) {
        opens(f->b, messages[order[i]], order[i]);
        refuses(f->b, bound(), messages[order[i]]);
    }
    opens(f->a, seal(f, f->b, 9), 9);
}

/* A message of an earlier ratchet key comes after several turns. */
static void test_late_over_turns(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *first = seal(f, f->a, 0);
    accept_start(f, first);
    opens(f->b, first, 0);
    Wp__SealedKey *late[4];
    for (unsigned turn = 0; turn < 4; turn++) {
        late[turn] = seal(f, f->a, 100 + turn);
        opens(f->b, seal(f, f->a, turn), turn);
        opens(f->a, seal(f, f->b, turn), turn);
    }
    for (unsigned turn = 4; turn-- > 0;) {
        opens(f->b, late[turn], 100 + turn);
        refuses(f->b, bound(), late[turn]);
    }
}

static void test_changed_messages(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *first = seal(f, f->a, 0);
    accept_start(f, first);
    refuses(f->b, wp_slice("other", 5), first);
    refuses(f->b, wp_slice("boun", 4), first);
    uint32_t *const numbers[] = {
        &first->number, &first->previous, &first->start->prekey, &first->start->one_time};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        *numbers[i] ^= 1;
        refuses(f->b, bound(), first);
        *numbers[i] ^= 1;
    }
    const ProtobufCBinaryData fields[] = {first->ratchet, first->sealed, first->start->ephemeral};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        for (size_t bit = 0; bit < fields[i].len * 8; bit++) {
            fields[i].data[bit / 8] ^= (uint8_t)(1u << bit % 8);
            refuses(f->b, bound(), first);
            fields[i].data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
    }
    size_t *const sizes[] = {&first->ratchet.len, &first->sealed.len, &first->start->ephemeral.len};
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        --*sizes[i];
        refuses(f->b, bound(), first);
        ++*sizes[i];
    }
    Wp__SessionStart *start = first->start;
    first->start = NULL;
    refuses(f->b, bound(), first);
    first->start = start;
    first->anonymous = first->sealed;
    refuses(f->b, bound(), first);
    first->anonymous.len = 0;
    memset(first->ratchet.data, 0, WP_KEY_SIZE); /* a weak key */
    refuses(f->b, bound(), first);
}

/* Messages that never come. */
static void lose(struct wp_ratchet *ratchet, unsigned count)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    for (unsigned i = 0; i < count; i++) {
        bytes.size = 0;
        assert_int_equal(wp_ratchet_seal(ratchet, bound(), content(0), &bytes), WP_OK);
    }
    wp_buffer_free(&bytes);
}

static void test_skipped_keys_are_bounded(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *first = seal(f, f->a, 0), *second = seal(f, f->a, 1);
    accept_start(f, first);
    lose(f->a, WP_RATCHET_SKIPPED_MAX - 2);
    Wp__SealedKey *last = seal(f, f->a, 1000), *too_far = seal(f, f->a, 1001);
    refuses(f->b, bound(), too_far); /* 1,001 keys would be kept */
    opens(f->b, last, 1000);
    opens(f->b, too_far, 1001);
    lose(f->a, 1); /* one more: the oldest key goes */
    opens(f->b, seal(f, f->a, 2), 2);
    refuses(f->b, bound(), first);
    opens(f->b, second, 1);
    /* The same bound holds over a turn: what is left of the chain before counts. */
    opens(f->a, seal(f, f->b, 3), 3);
    lose(f->a, WP_RATCHET_SKIPPED_MAX);
    opens(f->b, seal(f, f->a, 4), 4);
    opens(f->a, seal(f, f->b, 5), 5);
    Wp__SealedKey *next = seal(f, f->a, 6);
    next->previous = UINT32_MAX;
    refuses(f->b, bound(), next);
}

static void test_skipped_keys_age(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *messages[4];
    for (unsigned i = 0; i < 4; i++) {
        messages[i] = seal(f, f->a, i);
    }
    accept_start(f, messages[0]);
    opens(f->b, messages[2], 2);
    opens_at(f->b, messages[1], 1, NOW_MS + WP_RATCHET_SKIPPED_LIFE_MS);
    uint8_t key[WP_CONTENT_KEY_SIZE];
    uint64_t late_ms = NOW_MS + WP_RATCHET_SKIPPED_LIFE_MS + 1;
    assert_int_equal(wp_ratchet_open(f->b, bound(), messages[0], late_ms, key), WP_E_UNREADABLE);
    opens_at(f->b, messages[3], 3, late_ms);
}

static void test_weak_and_foreign_keys(void **state)
{
    struct fixture *f = *state;
    struct wp_ratchet *ratchet = NULL;
    struct prekeys *keys = &f->prekeys;
    const Wp__DeviceCertificate *bob = f->bob.certificate;
    /* A prekey of another device, a damaged one, none. */
    assert_int_equal(
        wp_ratchet_start(&f->alice.keys, f->alice.certificate, keys->prekey, NULL, &ratchet), WP_E_UNTRUSTED);
    keys->prekey->body.data[3] ^= 1;
    assert_int_equal(wp_ratchet_start(&f->alice.keys, bob, keys->prekey, NULL, &ratchet), WP_E_UNTRUSTED);
    keys->prekey->body.data[3] ^= 1;
    assert_int_equal(wp_ratchet_start(&f->alice.keys, bob, NULL, NULL, &ratchet), WP_E_UNTRUSTED);
    /* One-time keys are not signed: one that is weak, cut, or has no number. */
    Wp__OneTimeKey one_time = keys->one_time;
    uint8_t zero[WP_KEY_SIZE] = {0};
    one_time.key.data = zero;
    assert_int_equal(
        wp_ratchet_start(&f->alice.keys, bob, keys->prekey, &one_time, &ratchet), WP_E_UNTRUSTED);
    one_time = keys->one_time;
    one_time.key.len--;
    assert_int_equal(
        wp_ratchet_start(&f->alice.keys, bob, keys->prekey, &one_time, &ratchet), WP_E_UNTRUSTED);
    one_time = keys->one_time;
    one_time.id = 0;
    assert_int_equal(
        wp_ratchet_start(&f->alice.keys, bob, keys->prekey, &one_time, &ratchet), WP_E_UNTRUSTED);
    assert_null(ratchet);
}

static void test_starts_that_are_none(void **state)
{
    struct fixture *f = *state;
    struct wp_ratchet *ratchet = NULL;
    Wp__SessionStart *start = seal(f, f->a, 0)->start;
    const uint8_t *prekey = f->prekeys.secret, *one_time = f->prekeys.one_time_secret;
    const Wp__DeviceCertificate *alice = f->alice.certificate;
    assert_int_equal(wp_ratchet_accept(&f->bob.keys, alice, start, prekey, NULL, &ratchet), WP_E_MALFORMED);
    start->one_time = 0;
    assert_int_equal(
        wp_ratchet_accept(&f->bob.keys, alice, start, prekey, one_time, &ratchet), WP_E_MALFORMED);
    start->ephemeral.len--;
    assert_int_equal(wp_ratchet_accept(&f->bob.keys, alice, start, prekey, NULL, &ratchet), WP_E_MALFORMED);
    start->ephemeral.len++;
    memset(start->ephemeral.data, 0, WP_KEY_SIZE);
    assert_int_equal(wp_ratchet_accept(&f->bob.keys, alice, start, prekey, NULL, &ratchet), WP_E_MALFORMED);
    assert_null(ratchet);
}

/* A start belongs to the device that made it: bob does not take alice's words for those of carol. */
static void test_start_of_another_device(void **state)
{
    struct fixture *f = *state;
    struct device carol;
    device_make(&carol, &f->hospital, "carol", "phone");
    Wp__SealedKey *first = seal(f, f->a, 0);
    assert_int_equal(wp_ratchet_accept(&f->bob.keys, carol.certificate, first->start, f->prekeys.secret,
                         f->prekeys.one_time_secret, &f->b),
        WP_OK);
    refuses(f->b, bound(), first);
    wp_ratchet_destroy(&f->b);
    /* Even when carol's certificate has alice's agreement key: the signing keys are bound too. */
    Wp__DeviceCertificate mixed = *carol.certificate;
    mixed.agree_key = f->alice.certificate->agree_key;
    assert_int_equal(wp_ratchet_accept(&f->bob.keys, &mixed, first->start, f->prekeys.secret,
                         f->prekeys.one_time_secret, &f->b),
        WP_OK);
    refuses(f->b, bound(), first);
    device_free(&carol);
}

static void test_without_one_time_key(void **state)
{
    struct fixture *f = *state;
    wp_ratchet_destroy(&f->a);
    assert_int_equal(
        wp_ratchet_start(&f->alice.keys, f->bob.certificate, f->prekeys.prekey, NULL, &f->a), WP_OK);
    Wp__SealedKey *first = seal(f, f->a, 0);
    assert_int_equal(first->start->one_time, 0);
    assert_int_equal(
        wp_ratchet_accept(&f->bob.keys, f->alice.certificate, first->start, f->prekeys.secret, NULL, &f->b),
        WP_OK);
    opens(f->b, first, 0);
}

static void stored_refused(const uint8_t *data, size_t size, int expected)
{
    struct wp_ratchet *read = NULL;
    assert_int_equal(wp_ratchet_read(wp_slice(data, size), &read), expected);
    assert_null(read);
}

static void test_stored_state(void **state)
{
    struct fixture *f = *state;
    Wp__SealedKey *late = seal(f, f->a, 0), *message = seal(f, f->a, 1);
    accept_start(f, message);
    opens(f->b, message, 1);
    struct wp_buffer stored = WP_BUFFER_INIT, again = WP_BUFFER_INIT;
    assert_int_equal(wp_ratchet_write(f->b, &stored), WP_OK);
    wp_ratchet_destroy(&f->b);
    assert_int_equal(wp_ratchet_read(wp_slice(stored.data, stored.size), &f->b), WP_OK);
    assert_int_equal(wp_ratchet_write(f->b, &again), WP_OK);
    assert_int_equal(stored.size, again.size);
    assert_memory_equal(stored.data, again.data, again.size);
    opens(f->b, late, 0);
    opens(f->a, seal(f, f->b, 2), 2);
    for (size_t size = 0; size < stored.size; size++) {
        stored_refused(stored.data, size, WP_E_MALFORMED);
    }
    uint8_t *sent = stored.data + 2 + 8 * 32; /* the number of the next message; there must be one after it */
    uint32_t next = wp_get_u32le(sent);
    wp_put_u32le(sent, UINT32_MAX);
    stored_refused(stored.data, stored.size, WP_E_MALFORMED);
    wp_put_u32le(sent, next);
    assert_int_equal(wp_buffer_append(&stored, "", 1), WP_OK);
    stored_refused(stored.data, stored.size, WP_E_MALFORMED);
    stored.data[1] |= 8;
    stored_refused(stored.data, stored.size - 1, WP_E_MALFORMED);
    stored.data[0]++;
    stored_refused(stored.data, stored.size - 1, WP_E_VERSION);
    wp_buffer_free(&stored);
    wp_buffer_free(&again);
}

/* A thousand messages from fixed random numbers give the same bytes as ever: a device of an older build opens
 * them, and what it stored is read. When a format changes on purpose, its version does too. */
static void test_transcript(void **state)
{
    struct fixture *f = *state;
    crypto_generichash_state transcript;
    uint8_t hash[32];
    char text[65];
    tear_down(state);
    randomness_seed(1);
    set_up(state);
    crypto_generichash_init(&transcript, NULL, 0, sizeof hash);
    Wp__SealedKey *held = NULL;
    accept_start(f, seal(f, f->a, 0));
    for (unsigned number = 1; number <= 1000; number++) {
        struct wp_ratchet *from = number % 7 < 4 ? f->a : f->b, *to = number % 7 < 4 ? f->b : f->a;
        struct wp_buffer bytes = WP_BUFFER_INIT;
        assert_int_equal(wp_ratchet_seal(from, bound(), content(number), &bytes), WP_OK);
        crypto_generichash_update(&transcript, bytes.data, bytes.size);
        Wp__SealedKey *message =
            (Wp__SealedKey *)message_take(&bytes, &wp__sealed_key__descriptor, &f->arena);
        if (number % 7 == 1) { /* the first of each turn comes after the second */
            held = message;
        } else {
            opens(to, message, number);
        }
        if (number % 7 == 2) {
            opens(to, held, number - 1);
        }
        if (number % 100 == 0) {
            assert_int_equal(wp_ratchet_write(to, &bytes), WP_OK);
            crypto_generichash_update(&transcript, bytes.data, bytes.size);
        }
        wp_buffer_free(&bytes);
    }
    crypto_generichash_final(&transcript, hash, sizeof hash);
    sodium_bin2hex(text, sizeof text, hash, sizeof hash);
    assert_string_equal(text, "46a2ca3781eaca4a821f4ec7b4b2bc3898641fc6a2dabdb0c105ed382cd10668");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_conversation), TEST(test_first_messages_out_of_order), TEST(test_late_over_turns),
        TEST(test_changed_messages), TEST(test_skipped_keys_are_bounded), TEST(test_skipped_keys_age),
        TEST(test_weak_and_foreign_keys), TEST(test_starts_that_are_none), TEST(test_start_of_another_device),
        TEST(test_without_one_time_key), TEST(test_stored_state),
        TEST(test_transcript), /* the last one: random numbers follow from a seed from here on */
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
