/* The body of a message: a letter comes back as it was, from a body whose size tells little, and only where
 * it was sent to. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "proto/crypto/letter.h"
#include "tests/support/secure_fixture.h"

#define OVERHEAD 17u /* version and tag */

struct fixture {
    struct wp_letter_bound bound;
    Wp__Letter letter;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    struct wp_buffer body;
    struct wp_arena arena;
};

static int set_up(void **state)
{
    static struct fixture f;
    static uint8_t text[] = "bed 4 needs you";
    memset(&f, 0, sizeof f);
    f.bound = (struct wp_letter_bound){
        .sender = "alice", .sender_device = "phone", .recipient = "bob", .id = {1, 2, 3}};
    f.letter = (Wp__Letter)WP__LETTER__INIT;
    f.letter.text = (ProtobufCBinaryData){.len = sizeof text - 1, .data = text};
    f.letter.written_ms = NOW_MS;
    wp_arena_init(&f.arena, 8u << 20);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    wp_buffer_free(&f->body);
    wp_arena_fini(&f->arena);
    return 0;
}

static void seal(struct fixture *f)
{
    f->body.size = 0;
    assert_int_equal(wp_letter_seal(&f->bound, &f->letter, f->key, &f->body), WP_OK);
}

static int open_with(struct fixture *f, const struct wp_letter_bound *bound, Wp__Letter **ret_letter)
{
    return wp_letter_open(bound, f->key, wp_slice(f->body.data, f->body.size), &f->arena, ret_letter);
}

static void test_round_trip(void **state)
{
    struct fixture *f = *state;
    Wp__Letter *letter;
    seal(f);
    assert_int_equal(open_with(f, &f->bound, &letter), WP_OK);
    assert_int_equal(letter->text.len, f->letter.text.len);
    assert_memory_equal(letter->text.data, f->letter.text.data, letter->text.len);
    assert_true(letter->written_ms == NOW_MS);
    uint8_t first[WP_CONTENT_KEY_SIZE];
    memcpy(first, f->key, sizeof first);
    seal(f);
    assert_memory_not_equal(first, f->key, sizeof first); /* each has a key of its own */
}

static void test_sizes(void **state)
{
    struct fixture *f = *state;
    static const struct {
        size_t text, padded;
    } cases[] = {
        {0, 256},
        {241, 256}, /* with 8 bytes of time, 3 before the text and 4 of size: just so */
        {242, 384},
        {512, 640},
        {1009, 1024},
        {1010, 1280},
        {4000, 4096},
        {5000, 5120},
        {20000, 20480},
        {65536, 81920},
        {200000, 229376},
        {900000, 14 * 65536}, /* no step is larger, so the largest message stays the same */
    };
    uint8_t *text = calloc(1, 900000);
    assert_non_null(text);
    memset(text, 'x', 900000);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Wp__Letter *letter;
        f->letter.text = (ProtobufCBinaryData){.len = cases[i].text, .data = text};
        f->letter.written_ms = cases[i].text ? 1ull << 42 : 0;
        seal(f);
        assert_int_equal(f->body.size, cases[i].padded + OVERHEAD);
        assert_int_equal(open_with(f, &f->bound, &letter), WP_OK);
        assert_int_equal(letter->text.len, cases[i].text);
        wp_arena_reset(&f->arena);
    }
    free(text);
}

/* A body is opened only as what it was sent as. */
static void test_bound(void **state)
{
    struct fixture *f = *state;
    seal(f);
    struct wp_letter_bound cases[] = {f->bound, f->bound, f->bound, f->bound, f->bound, f->bound};
    cases[0].sender = "mallory";
    cases[1].sender_device = "tablet";
    cases[2].recipient = "carol";
    cases[3].to_team = true;
    cases[4].id[15] = 1;
    cases[5].sender = "alicep"; /* the same letters in a row */
    cases[5].sender_device = "hone";
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Wp__Letter *letter = NULL;
        assert_int_equal(open_with(f, &cases[i], &letter), WP_E_UNREADABLE);
        assert_null(letter);
    }
}

static void test_damaged_bodies(void **state)
{
    struct fixture *f = *state;
    Wp__Letter *letter;
    seal(f);
    for (size_t i = 0; i < f->body.size; i++) {
        f->body.data[i] ^= 1;
        assert_int_equal(open_with(f, &f->bound, &letter), WP_E_UNREADABLE);
        f->body.data[i] ^= 1;
    }
    size_t size = f->body.size;
    for (f->body.size = 0; f->body.size < size; f->body.size++) {
        assert_int_equal(open_with(f, &f->bound, &letter), WP_E_UNREADABLE);
    }
    f->key[0] ^= 1;
    assert_int_equal(open_with(f, &f->bound, &letter), WP_E_UNREADABLE);
}

/* Seals `plain` as it stands: what a hostile device could send. */
static int open_plain(struct fixture *f, const uint8_t *plain, size_t size)
{
    static const uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];
    struct wp_buffer data = WP_BUFFER_INIT;
    uint8_t body[1024 + OVERHEAD] = {1};
    Wp__Letter *letter;
    assert_int_equal(wp_letter_bind(&f->bound, NULL, &data), WP_OK);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        body + 1, NULL, plain, size, data.data, data.size, NULL, nonce, f->key);
    wp_buffer_free(&data);
    return wp_letter_open(&f->bound, f->key, wp_slice(body, size + OVERHEAD), &f->arena, &letter);
}

static void test_hostile_letters(void **state)
{
    struct fixture *f = *state;
    uint8_t plain[1024] = {0};
    assert_int_equal(open_plain(f, plain, 256), WP_OK); /* an empty letter */
    assert_int_equal(open_plain(f, plain, 4), WP_OK);   /* with any amount of padding */
    assert_int_equal(open_plain(f, plain, 255), WP_OK);
    assert_int_equal(open_plain(f, plain, 768), WP_OK);
    assert_int_equal(open_plain(f, plain, 1024), WP_OK); /* Earlier releases padded to a power of four. */
    assert_int_equal(open_plain(f, plain, 3), WP_E_UNREADABLE);
    plain[255] = 1; /* something in the padding */
    assert_int_equal(open_plain(f, plain, 256), WP_E_UNREADABLE);
    plain[255] = 0;
    static const uint32_t sizes[] = {253, UINT32_MAX, UINT32_MAX - 3};
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        wp_put_u32le(plain, sizes[i]);
        assert_int_equal(open_plain(f, plain, 256), WP_E_UNREADABLE);
    }
    static const struct {
        uint8_t packed[4];
        int error;
    } letters[] = {
        {{2, 0x08, 0x02}, WP_E_UNREADABLE},       /* a copy of nothing */
        {{3, 0x42, 0x01, 0xaa}, WP_E_UNREADABLE}, /* read: an id of one byte */
        {{3, 0x12, 0x09, 0xaa}, WP_E_UNREADABLE}, /* a text that ends early */
        {{3, 0x12, 0x01, 0xaa}, WP_OK},
    };
    for (size_t i = 0; i < sizeof letters / sizeof letters[0]; i++) {
        memset(plain, 0, sizeof plain);
        plain[0] = letters[i].packed[0];
        memcpy(plain + 4, letters[i].packed + 1, 3);
        assert_int_equal(open_plain(f, plain, 256), letters[i].error);
    }
}

static void test_parts_are_for_one_device(void **state)
{
    struct fixture *f = *state;
    struct wp_buffer a = WP_BUFFER_INIT, b = WP_BUFFER_INIT, body = WP_BUFFER_INIT;
    assert_int_equal(wp_letter_bind(&f->bound, "bob/phone", &a), WP_OK);
    assert_int_equal(wp_letter_bind(&f->bound, "bob/tablet", &b), WP_OK);
    assert_int_equal(wp_letter_bind(&f->bound, NULL, &body), WP_OK);
    assert_false(wp_slice_equal(wp_slice(a.data, a.size), wp_slice(b.data, b.size)));
    assert_false(wp_slice_equal(wp_slice(a.data, a.size), wp_slice(body.data, body.size)));
    wp_buffer_free(&a);
    wp_buffer_free(&b);
    wp_buffer_free(&body);
}

/* What a gateway does for a sender without keys. */
static void test_anonymous(void **state)
{
    struct fixture *f = *state;
    struct hospital hospital;
    struct device bob, carol;
    hospital_make(&hospital);
    device_make(&bob, &hospital, "bob", "phone");
    device_make(&carol, &hospital, "carol", "phone");
    const uint8_t key[WP_CONTENT_KEY_SIZE] = {9, 8, 7};
    uint8_t opened[WP_CONTENT_KEY_SIZE];
    struct wp_buffer bytes = WP_BUFFER_INIT;
    struct wp_slice bound = wp_slice("bound", 5);
    assert_int_equal(wp_key_seal_anonymous(bob.certificate, bound, key, &bytes), WP_OK);
    Wp__SealedKey *sealed = (Wp__SealedKey *)message_take(&bytes, &wp__sealed_key__descriptor, &f->arena);
    assert_int_equal(wp_key_open_anonymous(&bob.keys, bound, sealed, opened), WP_OK);
    assert_memory_equal(opened, key, sizeof key);
    assert_int_equal(wp_key_open_anonymous(&carol.keys, bound, sealed, opened), WP_E_UNREADABLE);
    assert_int_equal(wp_key_open_anonymous(&bob.keys, wp_slice("other", 5), sealed, opened), WP_E_UNREADABLE);
    for (size_t i = 0; i < sealed->anonymous.len; i++) {
        sealed->anonymous.data[i] ^= 1;
        assert_int_equal(wp_key_open_anonymous(&bob.keys, bound, sealed, opened), WP_E_UNREADABLE);
        sealed->anonymous.data[i] ^= 1;
    }
    sealed->sealed = sealed->anonymous; /* two things at once */
    assert_int_equal(wp_key_open_anonymous(&bob.keys, bound, sealed, opened), WP_E_UNREADABLE);
    sealed->sealed.len = 0;
    sealed->anonymous.len--;
    assert_int_equal(wp_key_open_anonymous(&bob.keys, bound, sealed, opened), WP_E_UNREADABLE);
    memset(bob.certificate->agree_key.data, 0, WP_KEY_SIZE);
    assert_int_equal(wp_key_seal_anonymous(bob.certificate, bound, key, &bytes), WP_OK);
    sealed = (Wp__SealedKey *)message_take(&bytes, &wp__sealed_key__descriptor, &f->arena);
    assert_int_equal(wp_key_open_anonymous(&bob.keys, bound, sealed, opened), WP_E_UNREADABLE);
    bob.certificate->agree_key.len = 0;
    assert_int_equal(wp_key_seal_anonymous(bob.certificate, bound, key, &bytes), WP_E_UNTRUSTED);
    wp_buffer_free(&bytes);
    device_free(&bob);
    device_free(&carol);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_round_trip),
        TEST(test_sizes),
        TEST(test_bound),
        TEST(test_damaged_bodies),
        TEST(test_hostile_letters),
        TEST(test_parts_are_for_one_device),
        TEST(test_anonymous),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
