/* Who vouches for a device: a chain is taken when each link was made by the one before, for this cluster and
 * name, in its time; and safety numbers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "proto/crypto/signed.h"
#include "tests/support/secure_fixture.h"

struct fixture {
    struct hospital hospital;
    struct device device;
    struct wp_buffer bytes;
};

static int set_up(void **state)
{
    static struct fixture f;
    memset(&f, 0, sizeof f);
    hospital_make(&f.hospital);
    device_make(&f.device, &f.hospital, "alice", "phone");
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    device_free(&f->device);
    wp_buffer_free(&f->bytes);
    return 0;
}

static int check(struct fixture *f, const Wp__Chain *chain)
{
    Wp__DeviceCertificate *certificate = NULL;
    return wp_chain_check(
        chain, f->hospital.root.public_key, CLUSTER_ID, "alice", "phone", &f->device.arena, &certificate);
}

static void test_whole_chain(void **state)
{
    struct fixture *f = *state;
    const Wp__DeviceCertificate *certificate = f->device.certificate;
    assert_string_equal(certificate->user, "alice");
    assert_string_equal(certificate->device, "phone");
    assert_memory_equal(certificate->sign_key.data, f->device.keys.sign.public_key, WP_KEY_SIZE);
    assert_memory_equal(certificate->agree_key.data, f->device.keys.agree_public, WP_KEY_SIZE);
    assert_int_equal(certificate->created_ms, NOW_MS);
}

static void test_other_names_and_clusters(void **state)
{
    struct fixture *f = *state;
    static const struct {
        uint64_t cluster_id;
        const char *user, *name;
        int error;
    } cases[] = {
        {CLUSTER_ID, NULL, NULL, WP_OK},
        {CLUSTER_ID, "alice", NULL, WP_OK},
        {CLUSTER_ID + 1, "alice", "phone", WP_E_UNTRUSTED},
        {CLUSTER_ID, "bob", "phone", WP_E_UNTRUSTED},
        {CLUSTER_ID, "alice", "tablet", WP_E_UNTRUSTED},
        {CLUSTER_ID, NULL, "tablet", WP_E_UNTRUSTED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Wp__DeviceCertificate *certificate;
        assert_int_equal(wp_chain_check(&f->device.chain, f->hospital.root.public_key, cases[i].cluster_id,
                             cases[i].user, cases[i].name, &f->device.arena, &certificate),
            cases[i].error);
    }
}

/* Each signature by somebody else, and each body changed by one bit. */
static void test_every_signature_counts(void **state)
{
    struct fixture *f = *state;
    Wp__Signed *const links[] = {f->device.chain.issuer, f->device.chain.grant, f->device.chain.device};
    for (size_t i = 0; i < 3; i++) {
        for (size_t bit = 0; bit < links[i]->body.len * 8; bit++) {
            links[i]->body.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
            assert_int_equal(check(f, &f->device.chain), WP_E_UNTRUSTED);
            links[i]->body.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
        links[i]->signature.data[40] ^= 1;
        assert_int_equal(check(f, &f->device.chain), WP_E_UNTRUSTED);
        links[i]->signature.data[40] ^= 1;
    }
    assert_int_equal(check(f, &f->device.chain), WP_OK);
    struct hospital other;
    hospital_make(&other);
    Wp__DeviceCertificate *certificate;
    assert_int_equal(wp_chain_check(&f->device.chain, other.root.public_key, CLUSTER_ID, NULL, NULL,
                         &f->device.arena, &certificate),
        WP_E_UNTRUSTED);
}

static void test_missing_and_damaged_parts(void **state)
{
    struct fixture *f = *state;
    Wp__Signed **const places[] = {&f->device.chain.issuer, &f->device.chain.grant, &f->device.chain.device};
    for (size_t i = 0; i < 3; i++) {
        Wp__Signed *whole = *places[i];
        *places[i] = NULL;
        assert_int_equal(check(f, &f->device.chain), WP_E_MALFORMED);
        *places[i] = whole;
        whole->signature.len--;
        assert_int_equal(check(f, &f->device.chain), WP_E_MALFORMED);
        whole->signature.len++;
        size_t size = whole->body.len;
        whole->body.len = WP_SIGNED_BODY_SIZE_MAX + 1; /* refused before a byte of it is read */
        assert_int_equal(check(f, &f->device.chain), WP_E_MALFORMED);
        whole->body.len = size;
    }
}

/* A certificate of one kind is none of another, even with the same key and body. */
static void test_kinds_are_apart(void **state)
{
    struct fixture *f = *state;
    const Wp__Signed *device = f->device.chain.device;
    struct wp_slice body = wp_slice(device->body.data, device->body.len);
    for (int kind = WP_SIGNED_ISSUER; kind <= WP_SIGNED_PREKEY; kind++) {
        assert_int_equal(wp_signature_check(
                             f->device.grant.public_key, (enum wp_signed_kind)kind, body, &device->signature),
            kind == WP_SIGNED_DEVICE ? WP_OK : WP_E_AUTH);
    }
}

/* Issuer and grant count while they are valid, give or take what clocks may differ. */
static void test_time(void **state)
{
    struct fixture *f = *state;
    const uint64_t issued_ms = f->hospital.issued_ms, window_ms = WP_TOKEN_WINDOW_MS;
    const struct {
        uint64_t grant_ms, device_ms;
        int error;
    } cases[] = {
        {NOW_MS, NOW_MS + WP_GRANT_LIFE_MS, WP_OK},
        {NOW_MS, NOW_MS + WP_GRANT_LIFE_MS + window_ms, WP_OK},
        {NOW_MS, NOW_MS + WP_GRANT_LIFE_MS + window_ms + 1, WP_E_UNTRUSTED},
        {NOW_MS, NOW_MS - window_ms, WP_OK},
        {NOW_MS, NOW_MS - window_ms - 1, WP_E_UNTRUSTED},
        {issued_ms - window_ms, issued_ms, WP_OK},
        {issued_ms - window_ms - 1, issued_ms, WP_E_UNTRUSTED},
        {issued_ms + WP_ISSUER_LIFE_MS + window_ms, issued_ms + WP_ISSUER_LIFE_MS + window_ms, WP_OK},
        {issued_ms + WP_ISSUER_LIFE_MS + window_ms + 1, issued_ms + WP_ISSUER_LIFE_MS + window_ms + 1,
            WP_E_UNTRUSTED},
    };
    Wp__Chain chain = f->device.chain;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(wp_grant_sign(&f->hospital.issuer, CLUSTER_ID, "alice", f->device.grant.public_key,
                             cases[i].grant_ms, &f->bytes),
            WP_OK);
        chain.grant = signed_take(&f->bytes, &f->device.arena);
        assert_int_equal(wp_device_sign(&f->device.grant, CLUSTER_ID, "alice", "phone", &f->device.keys,
                             cases[i].device_ms, &f->bytes),
            WP_OK);
        chain.device = signed_take(&f->bytes, &f->device.arena);
        assert_int_equal(check(f, &chain), cases[i].error);
    }
}

/* Rightly signed, and still wrong: what a faulty or hostile holder of a key could make. */
static void test_signed_nonsense(void **state)
{
    struct fixture *f = *state;
    static char user[] = "alice", name[] = "phone", bad_name[] = "Al ice", other[] = "bob";
    uint8_t key[WP_KEY_SIZE] = {9}, zero[WP_KEY_SIZE] = {0}, one[WP_KEY_SIZE] = {1};
    const ProtobufCBinaryData whole = {.len = sizeof key, .data = key}, cut = {.len = 31, .data = key},
                              weak[] = {{.len = sizeof zero, .data = zero}, {.len = sizeof one, .data = one}};
    const struct {
        uint32_t version;
        char *user, *device;
        ProtobufCBinaryData sign_key, agree_key;
        int error;
    } cases[] = {
        {1, user, name, whole, whole, WP_OK},
        {2, user, name, whole, whole, WP_E_MALFORMED},
        {1, bad_name, name, whole, whole, WP_E_MALFORMED},
        {1, user, bad_name, whole, whole, WP_E_MALFORMED},
        {1, user, name, cut, whole, WP_E_MALFORMED},
        {1, user, name, whole, cut, WP_E_MALFORMED},
        {1, user, name, whole, weak[0], WP_E_MALFORMED},
        {1, user, name, whole, weak[1], WP_E_MALFORMED},
        {1, other, name, whole, whole, WP_E_AUTH},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Wp__DeviceCertificate body = WP__DEVICE_CERTIFICATE__INIT, *read;
        body.version = cases[i].version;
        body.cluster_id = CLUSTER_ID;
        body.user = cases[i].user;
        body.device = cases[i].device;
        body.sign_key = cases[i].sign_key;
        body.agree_key = cases[i].agree_key;
        assert_int_equal(wp_signed_append(&f->device.grant, WP_SIGNED_DEVICE, &body.base, &f->bytes), WP_OK);
        assert_int_equal(
            wp_device_certificate_check(signed_take(&f->bytes, &f->device.arena), f->device.grant.public_key,
                CLUSTER_ID, "alice", "phone", &f->device.arena, &read),
            cases[i].error);
    }
}

/* Issuers and grants that are signed and wrong: one row each, the first one is right. */
static void test_signed_nonsense_above(void **state)
{
    struct fixture *f = *state;
    static char user[] = "alice", bad_name[] = "Al ice", other[] = "bob";
    static const struct {
        uint32_t version;
        uint64_t cluster_id;
        char *user;
        size_t key_size;
        uint64_t life_ms;
        int issuer_error, grant_error;
    } cases[] = {
        {1, CLUSTER_ID, user, WP_KEY_SIZE, 1000, WP_OK, WP_OK},
        {2, CLUSTER_ID, user, WP_KEY_SIZE, 1000, WP_E_MALFORMED, WP_E_MALFORMED},
        {1, CLUSTER_ID + 1, user, WP_KEY_SIZE, 1000, WP_E_UNTRUSTED, WP_E_UNTRUSTED},
        {1, CLUSTER_ID, user, WP_KEY_SIZE - 1, 1000, WP_E_MALFORMED, WP_E_MALFORMED},
        {1, CLUSTER_ID, user, WP_KEY_SIZE, 0, WP_E_UNTRUSTED, WP_E_UNTRUSTED}, /* never valid */
        {1, CLUSTER_ID, bad_name, WP_KEY_SIZE, 1000, WP_OK, WP_E_MALFORMED},
        {1, CLUSTER_ID, other, WP_KEY_SIZE, 1000, WP_OK, WP_E_UNTRUSTED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        Wp__Chain chain = f->device.chain;
        Wp__IssuerCertificate issuer = WP__ISSUER_CERTIFICATE__INIT;
        issuer.version = cases[i].version;
        issuer.cluster_id = cases[i].cluster_id;
        issuer.key = (ProtobufCBinaryData){.len = cases[i].key_size, .data = f->hospital.issuer.public_key};
        issuer.created_ms = NOW_MS;
        issuer.expires_ms = NOW_MS + cases[i].life_ms;
        assert_int_equal(
            wp_signed_append(&f->hospital.root, WP_SIGNED_ISSUER, &issuer.base, &f->bytes), WP_OK);
        chain.issuer = signed_take(&f->bytes, &f->device.arena);
        assert_int_equal(check(f, &chain), cases[i].issuer_error);

        chain = f->device.chain;
        Wp__Grant grant = WP__GRANT__INIT;
        grant.version = cases[i].version;
        grant.cluster_id = cases[i].cluster_id;
        grant.user = cases[i].user;
        grant.key = (ProtobufCBinaryData){.len = cases[i].key_size, .data = f->device.grant.public_key};
        grant.created_ms = NOW_MS;
        grant.expires_ms = NOW_MS + cases[i].life_ms;
        assert_int_equal(
            wp_signed_append(&f->hospital.issuer, WP_SIGNED_GRANT, &grant.base, &f->bytes), WP_OK);
        chain.grant = signed_take(&f->bytes, &f->device.arena);
        assert_int_equal(check(f, &chain), cases[i].grant_error);
    }
}

static void test_code_makes_one_key(void **state)
{
    (void)state;
    uint8_t code[WP_GRANT_CODE_SIZE] = {1, 2, 3};
    struct wp_sign_key a, b;
    wp_grant_key_derive(code, &a);
    wp_grant_key_derive(code, &b);
    assert_memory_equal(&a, &b, sizeof a);
    code[15] ^= 1;
    wp_grant_key_derive(code, &b);
    assert_memory_not_equal(a.public_key, b.public_key, sizeof a.public_key);
}

static void test_key_id(void **state)
{
    struct fixture *f = *state;
    struct wp_slice body = wp_slice(f->device.chain.device->body.data, f->device.chain.device->body.len);
    uint8_t hash[32];
    crypto_generichash(hash, sizeof hash, body.data, body.size, NULL, 0);
    uint64_t expected = 0;
    for (int i = 7; i >= 0; i--) {
        expected = expected << 8 | hash[i];
    }
    assert_true(wp_certificate_key_id(body) == expected);
}

static void test_safety_number(void **state)
{
    (void)state;
    const struct wp_slice a[] = {wp_slice("phone", 5), wp_slice("tablet", 6), wp_slice("phone", 5)};
    const struct wp_slice a_again[] = {wp_slice("tablet", 6), wp_slice("phone", 5)};
    const struct wp_slice b[] = {wp_slice("desk", 4)};
    char text[WP_SAFETY_SIZE], other[WP_SAFETY_SIZE];
    wp_safety_number("alice", a, 3, "bob", b, 1, text);
    assert_int_equal(strlen(text), WP_SAFETY_SIZE - 1);
    assert_int_equal(strspn(text, "0123456789 "), WP_SAFETY_SIZE - 1);
    wp_safety_number("bob", b, 1, "alice", a_again, 2, other);
    assert_string_equal(text, other);
    wp_safety_number("alice", a, 1, "bob", b, 1, other);
    assert_string_not_equal(text, other);
    wp_safety_number("alicf", a, 3, "bob", b, 1, other);
    assert_string_not_equal(text, other);
    wp_safety_number("alice", b, 1, "bob", a, 3, other);
    assert_string_not_equal(text, other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_whole_chain, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_other_names_and_clusters, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_every_signature_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_missing_and_damaged_parts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_kinds_are_apart, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_signed_nonsense, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_signed_nonsense_above, set_up, tear_down),
        cmocka_unit_test(test_code_makes_one_key),
        cmocka_unit_test_setup_teardown(test_key_id, set_up, tear_down),
        cmocka_unit_test(test_safety_number),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
