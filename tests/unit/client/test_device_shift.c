/* A shift device's PIN, end and sign-out, on a simulated host. */
#include <string.h>

#include "tests/support/test.h"
#include "tests/unit/client/fake_host.h"

#define PIN "246813"
#define SECRET "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define SHIFT_MS UINT64_C(3600000)

static const char *enrol(struct fake *fake, const char *pin)
{
    return fake_ask(fake, json_pack("{s:s, s:s, s:s*, s:s, s:b}", "do", "enrol", "link", fake->link, "pin",
                              pin, "device", "phone", "shared", true));
}

static const char *unlock(struct fake *fake)
{
    return fake_ask(fake, json_pack("{s:s, s:s}", "do", "unlock", "pin", PIN));
}

static json_t *sign_out(struct fake *fake, bool discards, const char *member)
{
    assert_string_equal(fake_ask(fake, json_pack("{s:s, s:b}", "do", "sign-out", "discard", discards)), "");
    return json_object_get(fake->reply, member);
}

static struct fake *signed_in(void **state)
{
    struct fake *fake = *state;
    fake_link_issue(fake, SHIFT_MS);
    assert_string_equal(enrol(fake, PIN), "");
    return fake;
}

TEST_FIXTURE(fake_setup, fake_teardown);

TEST(a_shared_phone_refuses_a_personal_link_without_using_it_up)
{
    struct fake *fake = *state;
    assert_string_equal(enrol(fake, NULL), "pin-required");
    assert_string_equal(enrol(fake, PIN), "denied");
    assert_non_null(strstr(json_string_value(json_object_get(fake->reply, "message")), "personal device"));
    assert_int_equal(fake->cluster.certificate.size, 0);
}

TEST(only_the_pin_and_the_cluster_unlock_it)
{
    struct fake *fake = signed_in(state);
    assert_string_equal(
        fake_ask(fake, json_pack("{s:s, s:s, s:s}", "do", "pin", "old", PIN, "new", "")), "pin-required");
    assert_string_equal(fake_ask(fake, json_pack("{s:s, s:s, s:s, s:s}", "do", "biometric", "pin", PIN,
                                           "secret", SECRET, "credential", "finger")),
        "denied");
    assert_null(fake_file(fake, WP_FILE_SHARE));
    fake->offline = true;
    fake_restart(fake, 0);
    assert_string_equal(unlock(fake), "unavailable");
}

TEST(it_closes_at_its_end_also_after_a_restart)
{
    struct fake *fake = signed_in(state);
    uint64_t left_ms = (uint64_t)json_integer_value(fake_state(fake, "until")) - fake->clocks.wall_ms;
    assert_in_range(left_ms, SHIFT_MS - 10000, SHIFT_MS);
    fake_wait(fake, left_ms - 1000);
    assert_false(json_is_true(fake_state(fake, "locked")));
    fake->offline = true;
    fake_wait(fake, 2000);
    assert_true(json_is_true(fake_state(fake, "locked")));
    fake_restart(fake, 0);
    assert_string_equal(unlock(fake), "removed");
    assert_int_equal(fake->cluster.confirmed, WP_OK);
}

TEST(with_nothing_unsent_it_signs_out_at_once_while_locked_and_offline)
{
    struct fake *fake = signed_in(state);
    fake->offline = true;
    fake_restart(fake, 0);
    assert_int_equal(json_integer_value(sign_out(fake, false, "unsent")), 0);
    assert_non_null(json_object_get(fake->reply, "connect"));
}

TEST(an_unsent_message_is_discarded_only_on_request_and_the_sign_out_is_final)
{
    struct fake *fake = signed_in(state);
    fake->offline = true;
    assert_string_equal(
        fake_ask(fake, json_pack("{s:s, s:s, s:s}", "do", "send", "to", "bob", "text", "unsent")), "");
    assert_string_equal(fake_ask(fake, json_pack("{s:s}", "do", "lock")), "");
    assert_null(sign_out(fake, false, "connect"));
    assert_int_equal(json_integer_value(json_object_get(fake->reply, "unsent")), 1);
    assert_non_null(sign_out(fake, true, "connect"));
    fake->offline = false;
    fake_restart(fake, 0);
    fake_wait(fake, 1000);
    assert_int_equal(fake->cluster.confirmed, WP_E_REMOVED);
    assert_string_equal(unlock(fake), "removed");
    assert_int_equal(json_integer_value(sign_out(fake, true, "unsent")), 1);
}
