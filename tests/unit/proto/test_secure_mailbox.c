/* What a sender refuses of a mailbox key, whom a link's secrets open for, and the longest shift. The test
 * vectors cover the derivation. */
#include <sodium.h>

#include "base/error.h"
#include "proto/crypto/mailbox.h"
#include "proto/crypto/signed.h"
#include "tests/support/secure_fixture.h"
#include "tests/support/test.h"

static struct hospital hospital;
static struct device phone;
static struct wp_enrol_link bobs;
static struct wp_buffer bytes;

static int set_up(void **state)
{
    (void)state;
    assert_true(sodium_init() >= 0);
    hospital_make(&hospital);
    device_make(&phone, &hospital, "bob", "phone");
    bobs = (struct wp_enrol_link){.cluster_id = CLUSTER_ID, .user = "bob", .code = {1}};
    memcpy(bobs.root_key, hospital.root.public_key, WP_KEY_SIZE);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    device_free(&phone);
    wp_buffer_free(&bytes);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static int key_check(const Wp__MailboxKey *body, const struct wp_sign_key *signer, enum wp_signed_kind kind)
{
    const Wp__MailboxKey *key;
    Wp__SignedMailboxKey item = WP__SIGNED_MAILBOX_KEY__INIT;
    assert_int_equal(wp_signed_append(signer, kind, &body->base, &bytes), WP_OK);
    item.issuer = phone.chain.issuer;
    item.key = signed_take(&bytes, &phone.arena);
    return wp_mailbox_key_check(&item, &bobs, "bob", &phone.arena, &key);
}

TEST(only_the_issuer_vouches_for_a_key_of_this_user_and_cluster)
{
    static const uint8_t zeros[WP_KEY_SIZE];
    Wp__MailboxKey good = WP__MAILBOX_KEY__INIT;
    good.version = 1;
    good.cluster_id = CLUSTER_ID;
    good.user = bobs.user;
    good.key = wp_lend_bytes(phone.keys.agree_public, WP_KEY_SIZE);
    good.salt = wp_lend_bytes(zeros, WP_MAILBOX_SALT_SIZE);
    good.created_ms = NOW_MS;
    assert_int_equal(key_check(&good, &hospital.issuer, WP_SIGNED_MAILBOX), WP_OK);
    assert_int_equal(key_check(&good, &phone.grant, WP_SIGNED_MAILBOX), WP_E_UNTRUSTED);
    assert_int_equal(key_check(&good, &hospital.issuer, WP_SIGNED_GRANT), WP_E_UNTRUSTED);

    Wp__MailboxKey bad[] = {good, good, good, good};
    bad[0].cluster_id++;
    bad[1].user = wp_lend_text("mal");
    bad[2].key = wp_lend_bytes(zeros, sizeof zeros);
    bad[3].created_ms += 2 * WP_ISSUER_LIFE_MS;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(key_check(&bad[i], &hospital.issuer, WP_SIGNED_MAILBOX), WP_E_UNTRUSTED);
    }
    good.salt.len--;
    assert_int_equal(key_check(&good, &hospital.issuer, WP_SIGNED_MAILBOX), WP_E_MALFORMED);
}

TEST(secrets_open_only_with_the_code_cluster_and_user_of_their_link)
{
    uint8_t secrets[WP_MAILBOX_KEYS_MAX * WP_KEY_SIZE];
    uint8_t opened[sizeof secrets];
    size_t count = 0;
    randombytes_buf(secrets, sizeof secrets);
    assert_int_equal(wp_mailbox_secrets_seal(&bobs, wp_slice(secrets, sizeof secrets), &bytes), WP_OK);
    const struct wp_slice sealed = wp_slice(bytes.data, bytes.size);
    assert_int_equal(wp_mailbox_secrets_open(&bobs, sealed, opened, &count), WP_OK);
    assert_int_equal(count, WP_MAILBOX_KEYS_MAX);
    assert_memory_equal(opened, secrets, sizeof secrets);

    struct wp_enrol_link others[] = {bobs, bobs, bobs};
    others[0].code[0]++;
    others[1].cluster_id++;
    others[2].user[0] = 'r';
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_int_equal(wp_mailbox_secrets_open(&others[i], sealed, opened, &count), WP_E_UNREADABLE);
    }
}

static int shift_check(uint64_t shift_ms)
{
    Wp__DeviceCertificate *certificate;
    Wp__Grant body = WP__GRANT__INIT;
    body.created_ms = NOW_MS;
    body.expires_ms = NOW_MS + WP_GRANT_LIFE_MS;
    body.shift_ms = shift_ms;
    assert_int_equal(
        wp_grant_sign_body(&hospital.issuer, CLUSTER_ID, "bob", phone.grant.public_key, body, &bytes), WP_OK);
    phone.chain.grant = signed_take(&bytes, &phone.arena);
    return wp_chain_check(
        &phone.chain, bobs.root_key, CLUSTER_ID, "bob", "phone", &phone.arena, &certificate);
}

TEST(a_shift_lasts_at_most_16_hours)
{
    assert_int_equal(shift_check(WP_SHIFT_MAX_MS), WP_OK);
    assert_int_equal(shift_check(WP_SHIFT_MAX_MS + 1), WP_E_MALFORMED);
}
