/* Web origins: which are allowed, and which entries of a list are invalid. */
#include <stdint.h>

#include "proto/origin.h"
#include "tests/support/test.h"

static struct wp_slice text(const char *string)
{
    return wp_slice(string, strlen(string));
}

TEST(test_own_host_and_listed_origins_are_allowed)
{
    static const char list[] = " https://ward.example:443/,http://desk:8080  capacitor://localhost";
    static const struct {
        const char *origin, *host;
        bool allowed;
    } rows[] = {
        {"https://gw.example:8443", "gw.example:8443", true},
        {"https://GW.example", "gw.example:8443", true},
        {"http://gw.example:8443", "gw.example:8443", true},
        {"http://gw.example:443", "gw.example", true},
        {"wss://gw.example", "gw.example:8443", true},
        {"http://gw.example", "gw.example:8443", false},
        {"http://gw.example", "gw.example", false},
        {"http://gw.example:8080", "gw.example:8443", false},
        {"ftp://gw.example:8443", "gw.example:8443", false},
        {"https://[::1]:8443", "[::1]", true},
        {"https://::1:8443", "::1:8443", true},
        {"https://[::2]:8443", "[::1]:8443", false},
        {"https://Ward.Example", "gw", true},
        {"http://desk:8080", "gw", true},
        {"capacitor://localhost", "gw", true},
        {"http://ward.example", "gw", false},
        {"https://ward.example:444", "gw", false},
        {"http://desk", "gw", false},
        {"https://ward.example.other", "gw", false},
        {"https://gw.other", "gw", false},
        {"https://gw@other", "gw", false},
        {"https://gw https://other", "gw", false},
        {"https://", "", false},
        {"null", "null", false},
        {"", "gw", false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (wp_origin_allowed(text(rows[i].origin), text(rows[i].host), list) != rows[i].allowed) {
            fail_msg("origin \"%s\"", rows[i].origin);
        }
    }
    assert_int_equal(wp_origin_find_invalid(list).size, 0);
}

TEST(test_an_invalid_entry_is_found)
{
    static const char *const entries[] = {"*", "null", "ward.example", "https://*.example", "https://a/page"};
    for (size_t i = 0; i < sizeof entries / sizeof entries[0]; i++) {
        assert_true(wp_slice_equal(wp_origin_find_invalid(entries[i]), text(entries[i])));
    }
    assert_true(wp_slice_equal(wp_origin_find_invalid("https://a, b, https://c"), text("b")));
    assert_int_equal(wp_origin_find_invalid("").size, 0);
}
