/* Links that are voided and issuers that are revoked. */
#include <string.h>

#include "base/error.h"
#include "proto/frame.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

/* Link number `link`, from an issuer that was created at `issuer_ms`. */
static int invite(const char *user, uint8_t link, uint64_t issuer_ms)
{
    uint8_t key[32];
    uint8_t body[16];
    uint8_t packed[32];
    Wp__IssuerCertificate certificate = WP__ISSUER_CERTIFICATE__INIT;
    Wp__Signed item = WP__SIGNED__INIT;
    Wp__CommandGrantAdd command = WP__COMMAND_GRANT_ADD__INIT;
    memset(key, link, sizeof key);
    certificate.created_ms = issuer_ms;
    item.body = (ProtobufCBinaryData){wp__issuer_certificate__pack(&certificate, body), body};
    command.user = wp_lend_text(user);
    command.key = (ProtobufCBinaryData){sizeof key, key};
    command.grant = command.issuer = (ProtobufCBinaryData){wp__signed__pack(&item, packed), packed};
    command.expires_ms = FIXTURE_START_MS + (uint64_t)10 * DAY_MS;
    return apply(WP_COMMAND_GRANT_ADD, &command.base);
}

static int enrol(const char *user, const char *device, uint8_t link)
{
    fixture_begin(&f);
    fixture_enrol(&f, user, device, link, link, f.time_ms);
    return fixture_apply(&f)->error;
}

static int phone_connect(void)
{
    fixture_begin(&f);
    fixture_attach_token(&f, "ann", "phone", 1, f.time_ms + 1, 1);
    return fixture_apply(&f)->error;
}

static int links_void(const char *user)
{
    Wp__CommandGrantsVoid command = WP__COMMAND_GRANTS_VOID__INIT;
    command.user = wp_lend_text(user);
    return apply(WP_COMMAND_GRANTS_VOID, &command.base);
}

static void issuers_revoke(uint64_t before_ms)
{
    Wp__CommandIssuersRevoke command = WP__COMMAND_ISSUERS_REVOKE__INIT;
    command.before_ms = before_ms;
    assert_int_equal(apply(WP_COMMAND_ISSUERS_REVOKE, &command.base), WP_OK);
}

/* Ann has a phone and an unused link 2. Bob has an unused link 3, from a newer issuer. */
static int setup(void **state)
{
    (void)state;
    fixture_init(&f);
    fixture_begin(&f);
    fixture_user_add(&f, "ann");
    fixture_user_add(&f, "bob");
    fixture_apply(&f);
    assert_int_equal(invite("ann", 1, 100), WP_OK);
    assert_int_equal(enrol("ann", "phone", 1), WP_OK);
    assert_int_equal(invite("ann", 2, 100), WP_OK);
    assert_int_equal(invite("bob", 3, 200), WP_OK);
    return 0;
}

TEST_FIXTURE(setup, machine_tear_down);

TEST(test_a_void_link_enrols_nothing_and_cannot_be_added_again)
{
    assert_int_equal(wp_machine_links_open(f.machine, "ann", f.time_ms), 1);
    assert_int_equal(links_void("nobody"), WP_E_NOT_FOUND);
    assert_int_equal(links_void("ann"), WP_OK);
    fixture_restart(&f);
    f.time_ms += (uint64_t)3 * DAY_MS;
    assert_int_equal(wp_machine_links_open(f.machine, "ann", f.time_ms), 0);
    assert_int_equal(invite("ann", 2, 100), WP_E_EXISTS);
    assert_int_equal(enrol("ann", "found", 2), WP_E_LINK_EXPIRED);
    assert_int_equal(enrol("ann", "other", 1), WP_E_LINK_USED);
    assert_int_equal(phone_connect(), WP_OK);
    assert_int_equal(enrol("bob", "phone", 3), WP_OK);
    assert_int_equal(invite("ann", 4, 100), WP_OK);
    assert_int_equal(enrol("ann", "desk", 4), WP_OK);
}

TEST(test_a_revoked_issuer_certifies_no_more_devices)
{
    issuers_revoke(200);
    issuers_revoke(50); /* It cannot be taken back. */
    fixture_restart(&f);
    assert_int_equal(enrol("ann", "found", 2), WP_E_LINK_EXPIRED);
    assert_int_equal(invite("ann", 4, 199), WP_E_UNTRUSTED);
    fixture_begin(&f);
    fixture_grant_replace(&f, "ann", 5, "phone"); /* Its issuer's certificate is unreadable. */
    assert_int_equal(fixture_apply(&f)->error, WP_E_UNTRUSTED);
    assert_int_equal(phone_connect(), WP_OK);
    assert_int_equal(enrol("bob", "phone", 3), WP_OK);
    assert_int_equal(invite("ann", 4, 200), WP_OK);
}
