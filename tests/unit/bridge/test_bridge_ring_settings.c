/* The `ring` section, its allow list, and the orders that follow from them. */
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "bridge/ring/allow.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/ring_rig.h"

#define PBX "ring:\n  pbx: 127.0.0.1:5060\n"
#define CALLS PBX "  allow: 4XXX\n  caller_id: 4999\n"
#define LOGIN(file) CALLS "  realm: pbx.test\n  credentials_file: " file "\n"
#define ROUTE "ring:\n  routes:\n    - name: sms\n      url: http://sms.test/?to={to}\n"

TEST_FIXTURE(ring_rig_setup, ring_rig_teardown);

TEST_WITH(only_whole_numbers_match_the_allow_list, NULL, NULL)
{
    static const char list[] = "4XXX, +447XXXXXXXXX,112";
    static const char *const allowed[] = {"4000", "4999", "+447700900123", "112"};
    static const char *const denied[] = {"", "2222", "400", "40000", "+4000", "4XXX", "4 00", "4*00",
        "4000\n", "447700900123", "+449700900123", "1120"};
    assert_int_equal(wp_ring_allow_find_invalid(list).size, 0);
    for (size_t i = 0; i < RING_RIG_COUNT(allowed); i++) {
        assert_true(wp_ring_allow_matches(list, allowed[i]));
        assert_false(wp_ring_allow_matches("", allowed[i]));
    }
    for (size_t i = 0; i < RING_RIG_COUNT(denied); i++) {
        assert_false(wp_ring_allow_matches(list, denied[i]));
    }
    assert_false(wp_ring_allow_matches("XXXX", "+400"));
    assert_false(wp_ring_allow_matches("+44 XXXX", "2222"));
}

TEST(an_order_has_the_settings_and_the_standard_times)
{
    struct ring_rig *rig = *state;
    const struct wp_call_senders senders = {{"4100"}};
    struct wp_call_order order;
    assert_int_equal(
        ring_rig_load(rig, "ring:\n  pbx: '[::1]:5070'\n  transport: tcp\n"
                           "  allow: [4XXX, +447XXXXXXXXX]\n  caller_id: 0499\n  domain: a.test\n"
                           "  realm: pbx.test\n  credentials_file: login\n  audio: /voice\n"),
        WP_OK);
    assert_int_equal(rig->settings->ring.lines, 4);

    /* The credentials are read for each order, in the form that an editor on Windows leaves. */
    ring_rig_write(rig, "login", 0600, "bridge\r\nnew secret\r\n");
    assert_int_equal(wp_ring_order_make(rig->settings, WP_CALL_KIND_UNANSWERED, "+447700900123", &senders,
                         &order, rig->text, sizeof rig->text),
        WP_OK);
    char text[WP_CALL_ORDER_SIZE_MAX] = "";
    wp_call_order_format(&order, text);
    assert_string_equal(text,
        "kind 1\ntransport 1\npbx ::1\npbx_port 5070\nlocal_address \nrtp_port_min 16384\n"
        "rtp_port_max 32767\ndomain a.test\nrealm pbx.test\nusername bridge\n"
        "password new secret\ncaller_id 0499\nto +447700900123\nsender1 4100\nsender2 \n"
        "sender3 \naudio /voice\nsilence_ms 4000\nring_ms 25000\nnotice_ms 30000\n\n");

    assert_int_equal(wp_ring_order_make(rig->settings, WP_CALL_KIND_TEST, "2222", &senders, &order, rig->text,
                         sizeof rig->text),
        WP_E_DENIED);
    assert_null(strstr(rig->text, "2222"));
}

TEST(a_bridge_with_only_routes_makes_no_order)
{
    struct ring_rig *rig = *state;
    struct wp_call_order order;
    assert_int_equal(ring_rig_load(rig, ROUTE), WP_OK);
    assert_string_equal(rig->settings->ring.routes[0].method, "POST");
    assert_int_equal(wp_ring_order_make(rig->settings, WP_CALL_KIND_PROBE, "", &(struct wp_call_senders){0},
                         &order, rig->text, sizeof rig->text),
        WP_E_CONFIG);
}

TEST(each_mistake_is_named)
{
    static const char *const mistakes[][2] = {
        {PBX "  caller_id: 4999\n", "bridge.yaml:2: \"pbx\" needs ring.allow"},
        {PBX "  allow: 4XXX\n", ":2: \"pbx\" needs ring.caller_id"},
        {"ring:\n  allow: 4XXX\n", ":2: \"allow\" needs ring.pbx"},
        {"ring:\n  pbx: pbx.test:5060\n", ":2: \"pbx\" must be IPV4:PORT"},
        {"ring:\n  pbx: 127.0.0.1\n", ":2: \"pbx\" must be IPV4:PORT"},
        {PBX "  caller_id: 4999\n  allow: 4XXX, 5*\n", "such as 4XXX or +447XXXXXXXXX, not \"5*\""},
        {PBX "  caller_id: 4999\n  allow: +44 7XXX XXXXXX\n", "not \"+44 7XXX XXXXXX\""},
        {PBX "  caller_id: 4999\n  allow: ','\n", "ring.allow must list"},
        {PBX "  allow: 4XXX\n  caller_id: Wardpost\n", "ring: caller_id must be digits"},
        {CALLS "  transport: tls\n", ":5: \"transport\" must be udp or tcp"},
        {"ring:\n  pbx: simulated\n", ":2: a simulated telephone system is only for playgrounds"},
        {CALLS "senders:\n  - {name: ringer, protocols: json}\n", ":6: \"ringer\" is ring.account"},
        {CALLS "  lines: 0\n", ":5: "},
        {CALLS "  password: s3cret\n", ":5: "},
        {CALLS "  domain: sip:pbx.test\n", "ring: domain must be"},
        {CALLS "  local_address: eth0\n", "ring: local_address must be an IP address"},
        {CALLS "  rtp_port_min: 40000\n", "ring: rtp_port_min must be less than rtp_port_max"},
        {CALLS "  rtp_port_min: 20001\n  rtp_port_max: 20002\n", "ring: rtp_port_min must be less"},
        {CALLS "  credentials_file: login\n", "needs both ring.realm and ring.credentials_file"},
        {LOGIN("missing"), "cannot read"},
        {LOGIN("../login"), "without a directory"},
        {LOGIN("public"), "chmod 600"},
        {LOGIN("key"), "user name and password must be given together"},
        {LOGIN("long"), "each on its own line"},
        {ROUTE "    - name: sms\n      url: x\n", ":5: the route \"sms\" is listed twice"},
        {ROUTE "    - name: 'a:b'\n      url: x\n", ":5: \"name\" may hold"},
        {ROUTE "    - name: pager\n", ":5: key \"url\" is missing"},
        {ROUTE "    - name: pager\n      url: http://a.test:99999/{to}\n",
            "route \"pager\": url is not a valid"},
        {ROUTE "      headers: 'Key: {basic}'\n      credentials_file: key\n", "each on its own line"},
        {ROUTE "      method: DELETE\n", "route \"sms\": method must be"},
        {ROUTE "      ca: missing.pem\n", "route \"sms\": the file in ca"},
        {ROUTE "      headers: 'Key: {password}'\n      credentials_file: public\n", "chmod 600"},
    };
    struct ring_rig *rig = *state;
    ring_rig_write(rig, "public", 0644, "wardpost\ns3cret\n");
    ring_rig_write(rig, "key", 0600, "s3cret\n");
    ring_rig_write(rig, "long", 0600, "wardpost\ns3cret\nmore\n");
    for (size_t i = 0; i < RING_RIG_COUNT(mistakes); i++) {
        if (ring_rig_load(rig, mistakes[i][0]) != WP_E_CONFIG || !strstr(rig->text, mistakes[i][1]) ||
            strstr(rig->text, "s3cret")) {
            fail_msg("%s gave: %s", mistakes[i][0], rig->text);
        }
    }
}
