/* The claims of identity providers, and the record of used sign-ins. */
#include <stdint.h>

#include "base/error.h"
#include "ctl/console/sign_in.h"
#include "tests/support/test.h"

#define KEY "3f2504e0-4f89-41d3-9a0c-0305e82c3301"

static const char *parsed(const char *claim)
{
    static char text[WP_UUID_TEXT_SIZE];
    uint8_t key[WP_UUID_SIZE];
    if (ctl_sign_in_key_parse(claim, key)) {
        return "invalid";
    }
    wp_uuid_format(key, text);
    return text;
}

TEST(every_form_of_a_key_gives_the_uuid_of_the_directory_sync)
{
    assert_string_equal(parsed(KEY), KEY);
    assert_string_equal(parsed("{3F2504E0-4F89-41D3-9A0C-0305E82C3301}"), KEY);
    assert_string_equal(parsed("4AQlP4lP00GaDAMF6CwzAQ=="), KEY);
    assert_string_equal(parsed("4AQlP4lP00GaDAMF6CwzAQ"), KEY);
    assert_string_equal(parsed("____________________AA"), "ffffffff-ffff-ffff-ffff-ffffffffff00");
}

TEST(a_name_or_a_key_of_unknown_byte_order_is_no_key)
{
    const char *claims[] = {NULL, "", "(null)", "maya", "3f2504e04f8941d39a0c0305e82c3301", (KEY "," KEY),
        "4AQlP4lP00GaDAMF6Cwz", "4AQlP4lP00GaDAMF6CwzAQ==x", "4AQlP4lP00GaDAMF6Cw\xffzQ=="};
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        assert_string_equal(parsed(claims[i]), "invalid");
    }
}

TEST(a_token_must_follow_the_credentials_closely)
{
    struct ctl_sign_in sign_in = {0};
    assert_int_equal(ctl_sign_in_time_parse("1000", "1120", &sign_in), WP_OK);
    assert_int_equal(sign_in.authenticated_s, 1000);
    assert_false(sign_in.is_stale);
    assert_int_equal(ctl_sign_in_time_parse("1000", "1121", &sign_in), WP_OK);
    assert_true(sign_in.is_stale);
    assert_int_equal(ctl_sign_in_time_parse("(null)", "1000", &sign_in), WP_E_INVALID);
    assert_int_equal(ctl_sign_in_time_parse("1000", NULL, &sign_in), WP_E_INVALID);
    assert_int_equal(ctl_sign_in_time_parse("18446744073709551615", "1000", &sign_in), WP_E_INVALID);
}

TEST(using_a_sign_in_ends_it_and_earlier_ones_of_that_person)
{
    static struct ctl_sign_ins_used used = {.guard = PTHREAD_MUTEX_INITIALIZER};
    assert_true(ctl_sign_in_use(&used, &(struct ctl_sign_in){{1}, 1000, false}));
    assert_false(ctl_sign_in_use(&used, &(struct ctl_sign_in){{1}, 1000, false}));
    assert_true(ctl_sign_in_is_used(&used, &(struct ctl_sign_in){{1}, 999, false}));
    assert_false(ctl_sign_in_is_used(&used, &(struct ctl_sign_in){{1}, 1001, false}));
    assert_false(ctl_sign_in_is_used(&used, &(struct ctl_sign_in){{2}, 1000, false}));

    used.next = CTL_SIGN_INS_USED_MAX - 1;
    assert_true(ctl_sign_in_use(&used, &(struct ctl_sign_in){{2}, 1000, false}));
    assert_true(ctl_sign_in_use(&used, &(struct ctl_sign_in){{3}, 1000, false}));
    assert_false(ctl_sign_in_is_used(&used, &(struct ctl_sign_in){{1}, 1000, false}));
}
