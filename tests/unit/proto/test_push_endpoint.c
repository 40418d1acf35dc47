/* The rule for push endpoints and their addresses. Nothing is sent. */
#include <arpa/inet.h>
#include <stdint.h>

#include "proto/push_endpoint.h"
#include "tests/support/test.h"

#define HOSTS "ntfy.ward.example:8443, *.push.example"

TEST(test_vendors_and_listed_hosts_are_allowed)
{
    static const struct {
        const char *url, *origin;
        bool listed, apple;
    } cases[] = {{"https://web.push.apple.com/a", "https://web.push.apple.com", false, true},
        {"https://FCM.googleapis.com:443/fcm/send/a:b", "https://fcm.googleapis.com", false, false},
        {"https://jmt17.google.com/fcm/send/a", "https://jmt17.google.com", false, false},
        {"https://updates.push.services.mozilla.com/a", "https://updates.push.services.mozilla.com", false,
            false},
        {"https://wns2-a.notify.windows.com/w/?token=%2b", "https://wns2-a.notify.windows.com", false, false},
        {"https://ntfy.ward.example:8443/a", "https://ntfy.ward.example:8443", true, false},
        {"https://a.b.push.example", "https://a.b.push.example", true, false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct wp_push_endpoint endpoint = {0};
        assert_true(wp_push_endpoint_allowed(cases[i].url, HOSTS, &endpoint));
        assert_string_equal(endpoint.origin, cases[i].origin);
        assert_int_equal(endpoint.listed, cases[i].listed);
        assert_int_equal(endpoint.apple, cases[i].apple);
    }
}

TEST(test_other_endpoints_are_refused)
{
    static const char *const urls[] = {"", "https://", "http://fcm.googleapis.com/",
        "https://fcm.googleapis.com:8443/", "https://fcm.googleapis.com:/",
        "https://fcm.googleapis.com:4294967739/", "https://a.fcm.googleapis.com/",
        "https://fcm.googleapis.com.other.example/", "https://fcm.googleapis.com:443@other.example/",
        "https://other.example#.push.apple.com/", "https://other.example?.push.apple.com/",
        "https://other.example\\.push.apple.com/", "https://other.example%2f.push.apple.com/",
        "https://notpush.apple.com/", "https://push.apple.com/", "https://.push.apple.com/",
        "https://*.a.push.apple.com/", "https://ntfy.ward.example/", "https://127.0.0.1/", "https://[::1]/"};
    for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++) {
        struct wp_push_endpoint endpoint;
        assert_false(wp_push_endpoint_allowed(urls[i], HOSTS, &endpoint));
    }
    assert_int_equal(wp_push_hosts_find_invalid(HOSTS).size, 0);
    assert_int_equal(wp_push_hosts_find_invalid(HOSTS ", *").size, 1);
}

TEST(test_a_contact_needs_a_domain_that_apple_accepts)
{
    static const char *const good[] = {"mailto:it@ward.example", "mailto:it@local.example?subject=push",
        "https://ward.example", "https://ward.example:8443/it"};
    static const char *const bad[] = {"", "it@ward.example", "mailto:", "mailto:ward.example", "mailto:it@",
        "mailto:@ward.example", "mailto: it@ward.example", "mailto:it@localhost", "mailto:it@gateway-1",
        "mailto:it@ward.LOCAL", "mailto:it@ward.invalid", "https://localhost:8443/a.b",
        "https://a.localhost"};
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_true(wp_push_contact_valid(good[i]));
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(wp_push_contact_valid(bad[i]));
    }
}

static bool is_public(const char *text)
{
    uint8_t bytes[16];
    bool six = strchr(text, ':') != NULL;
    assert_int_equal(inet_pton(six ? AF_INET6 : AF_INET, text, bytes), 1);
    return wp_push_address_public(wp_slice(bytes, six ? 16 : 4));
}

TEST(test_only_global_addresses_are_public)
{
    static const char *const special[] = {"0.0.0.0", "10.1.2.3", "100.127.255.255", "127.0.0.1",
        "169.254.1.1", "172.16.0.0", "172.31.255.255", "192.168.1.1", "198.19.0.1", "224.0.0.1",
        "255.255.255.255", "::", "::1", "::ffff:10.0.0.1", "64:ff9b::10.0.0.1", "2001::1",
        "2002:a00:1::", "fd00::1", "fe80::1", "ff02::1"};
    static const char *const global[] = {"17.0.0.1", "100.128.0.0", "172.15.255.255", "172.32.0.0",
        "223.255.255.255", "2001:4860::1", "64:ff9b::17.0.0.1"};
    for (size_t i = 0; i < sizeof special / sizeof special[0]; i++) {
        assert_false(is_public(special[i]));
    }
    for (size_t i = 0; i < sizeof global / sizeof global[0]; i++) {
        assert_true(is_public(global[i]));
    }
}
