/* What stands in an MQTT password: a secret, a Token, an Enrol, or something that only begins like one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <string.h>

#include "base/error.h"
#include "proto/crypto/signed.h"
#include "proto/frame.h"
#include "tests/support/secure_fixture.h"

struct fixture {
    struct hospital hospital;
    struct device device;
    struct wp_buffer text;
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
    wp_buffer_free(&f->text);
    return 0;
}

static int password_read(
    struct fixture *f, struct wp_slice text, enum wp_password_kind *ret_kind, Wp__Token **t, Wp__Enrol **e)
{
    return wp_password_read(text, &f->device.arena, ret_kind, t, e);
}

static void test_token(void **state)
{
    struct fixture *f = *state;
    const struct wp_sign_key *key = &f->device.keys.sign;
    assert_int_equal(wp_token_write(key, CLUSTER_ID, "alice", "phone", NOW_MS, WP_OK, &f->text), WP_OK);
    assert_int_equal(f->text.data[f->text.size], '\0');
    assert_int_equal(strlen((char *)f->text.data), f->text.size);
    enum wp_password_kind kind;
    Wp__Token *token;
    assert_int_equal(password_read(f, wp_slice(f->text.data, f->text.size), &kind, &token, NULL), WP_OK);
    assert_int_equal(kind, WP_PASSWORD_TOKEN);
    assert_true(token->time_ms == NOW_MS);
    assert_int_equal(wp_token_level(token), WP_FEATURE_LEVEL_MAX);
    assert_int_equal(wp_token_check(token, key->public_key, CLUSTER_ID, "alice", "phone"), WP_OK);
    token->level = 0; /* Release 0.6.0 neither writes nor verifies it. */
    assert_int_equal(wp_token_level(token), WP_FEATURE_LEVEL_UNNAMED);
    assert_int_equal(wp_token_check(token, key->public_key, CLUSTER_ID, "alice", "phone"), WP_OK);

    static const struct {
        uint64_t cluster_id;
        const char *user, *name;
    } others[] = {
        {CLUSTER_ID + 1, "alice", "phone"},
        {CLUSTER_ID, "alicep", "hone"},
        {CLUSTER_ID, "alice", "phone2"},
        {CLUSTER_ID, "", "phone"},
        {CLUSTER_ID, "alice", "no such name"},
    };
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_int_equal(
            wp_token_check(token, key->public_key, others[i].cluster_id, others[i].user, others[i].name),
            WP_E_AUTH);
    }
    assert_int_equal(
        wp_token_check(token, f->device.grant.public_key, CLUSTER_ID, "alice", "phone"), WP_E_AUTH);
    token->heard = WP_E_LOCKED; /* nobody else can say it */
    assert_int_equal(wp_token_check(token, key->public_key, CLUSTER_ID, "alice", "phone"), WP_E_AUTH);
    token->heard = WP_OK;
    token->time_ms++;
    assert_int_equal(wp_token_check(token, key->public_key, CLUSTER_ID, "alice", "phone"), WP_E_AUTH);
}

/* What the router does with a first connection. */
static void test_enrol(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(wp_enrol_write(&f->device.keys, &f->device.grant, f->hospital.root.public_key,
                         CLUSTER_ID, "alice", "phone", NOW_MS, &f->text),
        WP_OK);
    assert_true(f->text.size <= WP_PASSWORD_SIZE_MAX);
    enum wp_password_kind kind;
    Wp__Enrol *enrol;
    assert_int_equal(password_read(f, wp_slice(f->text.data, f->text.size), &kind, NULL, &enrol), WP_OK);
    assert_int_equal(kind, WP_PASSWORD_ENROL);
    assert_memory_equal(enrol->grant_key.data, f->device.grant.public_key, WP_KEY_SIZE);
    Wp__DeviceCertificate *certificate;
    assert_int_equal(wp_device_certificate_check(enrol->device, enrol->grant_key.data, CLUSTER_ID, "alice",
                         "phone", &f->device.arena, &certificate),
        WP_OK);
    assert_int_equal(
        wp_token_check(enrol->token, certificate->sign_key.data, CLUSTER_ID, "alice", "phone"), WP_OK);
}

/* Whoever uses an Enrol finds all its parts. */
static void test_enrol_without_a_part(void **state)
{
    struct fixture *f = *state;
    uint8_t bytes[WP_SIGNATURE_SIZE] = {0}, packed[512];
    for (int missing = 0; missing < 6; missing++) {
        Wp__Token token = WP__TOKEN__INIT;
        Wp__Enrol enrol = WP__ENROL__INIT, *read;
        token.signature = (ProtobufCBinaryData){.len = missing == 0 ? 63 : 64, .data = bytes};
        enrol.device = missing == 1 ? NULL : f->device.chain.device;
        enrol.grant_key = (ProtobufCBinaryData){.len = missing == 2 ? 31 : 32, .data = bytes};
        enrol.token = missing == 3 ? NULL : &token;
        enrol.root_key = (ProtobufCBinaryData){.len = missing == 4 ? 0 : 32, .data = bytes};
        char text[1024] = "e1.";
        sodium_bin2base64(text + 3, sizeof text - 3, packed, wp__enrol__pack(&enrol, packed),
            sodium_base64_VARIANT_URLSAFE_NO_PADDING);
        enum wp_password_kind kind;
        assert_int_equal(password_read(f, wp_slice(text, strlen(text)), &kind, NULL, &read),
            missing < 5 ? WP_E_MALFORMED : WP_OK);
    }
}

static void test_longest_names_fit(void **state)
{
    struct fixture *f = *state;
    char name[WP_NAME_SIZE_MAX + 1];
    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    assert_int_equal(wp_enrol_write(&f->device.keys, &f->device.grant, f->hospital.root.public_key,
                         UINT64_MAX, name, name, UINT64_MAX, &f->text),
        WP_OK);
    assert_true(f->text.size <= WP_PASSWORD_SIZE_MAX);
    enum wp_password_kind kind;
    Wp__Enrol *enrol;
    assert_int_equal(password_read(f, wp_slice(f->text.data, f->text.size), &kind, NULL, &enrol), WP_OK);
}

static void test_secrets_and_nonsense(void **state)
{
    struct fixture *f = *state;
    static char large[WP_PASSWORD_SIZE_MAX + 2];
    memset(large, 'A', sizeof large - 1);
    static const struct {
        const char *text;
        int error;
    } cases[] = {
        {"", WP_OK},
        {"t1.", WP_OK}, /* short, but a secret may be anything */
        {"t1", WP_OK},
        {"T1.AAAA", WP_OK},
        {"6yqBcYw1Sfdmc_3hdTlA9Xh8Tj5EVxgk0c-5m1JqJkk", WP_OK},
        {"t1.A", WP_E_MALFORMED},
        {"t1.AAAA", WP_E_MALFORMED},
        {"t1.CAE", WP_E_MALFORMED},  /* a time without a signature */
        {"t1.CAE=", WP_E_MALFORMED}, /* padding */
        {"t1.CA E", WP_E_MALFORMED},
        {"e1.CgA", WP_E_MALFORMED},
        {"e1.!", WP_E_MALFORMED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        enum wp_password_kind kind = WP_PASSWORD_TOKEN;
        struct wp_slice text = wp_slice(cases[i].text, strlen(cases[i].text));
        assert_int_equal(password_read(f, text, &kind, NULL, NULL), cases[i].error);
        assert_int_equal(kind, cases[i].error ? WP_PASSWORD_TOKEN : WP_PASSWORD_SECRET);
    }
    enum wp_password_kind kind;
    assert_int_equal(password_read(f, wp_slice(large, sizeof large - 1), &kind, NULL, NULL), WP_OK);
    memcpy(large, "t1.", 3);
    assert_int_equal(password_read(f, wp_slice(large, sizeof large - 1), &kind, NULL, NULL), WP_E_MALFORMED);
}

static void test_no_memory(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(
        wp_token_write(&f->device.keys.sign, CLUSTER_ID, "alice", "phone", NOW_MS, WP_OK, &f->text), WP_OK);
    struct wp_arena small;
    wp_arena_init(&small, 16);
    enum wp_password_kind kind;
    Wp__Token *token;
    assert_int_equal(
        wp_password_read(wp_slice(f->text.data, f->text.size), &small, &kind, &token, NULL), WP_E_NOMEM);
    wp_arena_fini(&small);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_token, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_enrol, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_enrol_without_a_part, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_longest_names_fit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_secrets_and_nonsense, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_memory, set_up, tear_down),
    };
    return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
