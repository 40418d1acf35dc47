/* Values are escaped for their position, and a template with an unsafe position is refused. */
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "bridge/ring/template.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/ring_rig.h"

#define URL "      url: http://a.test/{to}\n"
#define BODY(type, body) URL "      content_type: " type "\n      body: >-\n        " body "\n"
#define AWKWARD "+4 &\"<'>\\/{id}"

static struct wp_template_request request;

static int route_load(struct ring_rig *rig, const char *keys)
{
    char yaml[1024];
    snprintf(yaml, sizeof yaml, "ring:\n  routes:\n    - name: a\n%s", keys);
    return ring_rig_load(rig, yaml);
}

static int render(struct ring_rig *rig, const char *keys, const char *to)
{
    const char *const values[WP_TEMPLATE_PLACEHOLDER_COUNT] = {
        to, "TEXT", "NUMBER", "ID", "USER", "PASS", "BASIC"};
    if (route_load(rig, keys) != WP_OK) {
        fail_msg("%s", rig->text);
    }
    return wp_template_render(&rig->settings->ring.routes[0], values, &request);
}

TEST_FIXTURE(ring_rig_setup, ring_rig_teardown);

TEST(each_position_has_its_escapes)
{
    assert_int_equal(
        render(*state, BODY("application/x-www-form-urlencoded", "to={to}&a=%20"), AWKWARD), WP_OK);
    assert_string_equal(request.url, "http://a.test/%2B4%20%26%22%3C%27%3E%5C%2F%7Bid%7D");
    assert_string_equal(request.body, "to=%2B4%20%26%22%3C%27%3E%5C%2F%7Bid%7D&a=%20");

    assert_int_equal(
        render(*state, BODY("application/json; charset=utf-8", "{\"a\":{\"to\":\"\\\"{to}\"},\"b\":{}}"),
            AWKWARD),
        WP_OK);
    assert_string_equal(request.body, "{\"a\":{\"to\":\"\\\"+4 &\\\"<'>\\\\/{id}\"},\"b\":{}}");
    assert_string_equal(request.headers, "Content-Type: application/json; charset=utf-8\n");

    assert_int_equal(
        render(
            *state, BODY("text/xml", "<?xml version=\"1.0\"?><a b='>{to}'>it's &amp; {text}</a>"), AWKWARD),
        WP_OK);
    assert_string_equal(request.body,
        "<?xml version=\"1.0\"?><a b='>+4 &#38;&#34;&#60;&#39;&#62;\\/{id}'>it's &amp; TEXT</a>");
}

TEST(a_wctp_submission_may_name_its_dtd)
{
    assert_int_equal(
        render(*state, BODY("text/xml", "<!DOCTYPE w SYSTEM \"http://a.test/w.dtd\"><w to=\"{to}\"/>"), "<"),
        WP_OK);
    assert_non_null(strstr(request.body, "<w to=\"&#60;\"/>"));
}

TEST(headers_are_a_list_whose_values_may_have_commas)
{
    assert_int_equal(
        render(*state,
            URL "      credentials_file: login\n      headers:\n        - 'Accept: text/xml, */*'\n"
                "        - 'X-All: {to} {number} {id} {username} {password} {basic}'\n",
            "a, B: c"),
        WP_OK);
    assert_string_equal(request.headers, "Accept: text/xml, */*\nX-All: a, B: c NUMBER ID USER PASS BASIC\n");
}

TEST(a_value_that_cannot_be_escaped_is_refused)
{
    static const char header[] = "      url: http://a.test/\n      headers: 'X-To: {to}'\n";
    char long_value[2000] = "";
    assert_int_equal(render(*state, header, "1\r\nX-Other: 2"), WP_E_INVALID);
    assert_int_equal(render(*state, URL, ".."), WP_E_INVALID);
    memset(long_value, '+', sizeof long_value - 1);
    assert_int_equal(render(*state, URL, long_value), WP_E_TOO_LARGE);
}

TEST(each_mistake_is_named)
{
    static const char *const mistakes[][2] = {
        {"      url: ftp://a.test/{to}\n", "must begin with https://"},
        {"      url: http://{to}.test/\n", "fixed host"},
        {"      url: http://a.test{to}\n", "fixed host"},
        {"      url: http://a.test:{to}/\n", "fixed host"},
        {"      url: http://u:p@a.test/{to}\n", "fixed host"},
        {"      url: http://a.test/?t=a b{to}\n", "percent-encoded"},
        {"      url: http://a.test/#{to}\n", "percent-encoded"},
        {"      url: http://a.test/%2{to}\n", "two hex digits"},
        {"      url: http://a.test/{patient}\n", "a placeholder must be"},
        {"      url: http://a.test/{TO}\n", "a placeholder must be"},
        {"      url: http://a.test/{{to}}\n", "a placeholder must be"},
        {"      url: http://a.test/{text}\n", "must contain {to}"},
        {"      url: http://a.test/{to}/{password}\n", "used together"},
        {URL "      credentials_file: login\n", "used together"},
        {URL "      headers: '{to}: 1'\n", "NAME: VALUE"},
        {URL "      headers: 'A: \"{to}\"'\n", "must not be in quotes"},
        {URL "      headers: 'A: 1, host: b.test'\n", "must not set"},
        {URL "      body: a\n", "needs a content_type"},
        {BODY("text/plain", "{text}"), "needs a content_type"},
        {BODY("text/xml", "<a/>") "      method: GET\n", "GET takes no body"},
        {BODY("application/json", "{\"to\": {to}}"), "inside a string"},
        {BODY("application/json", "{\"to\": \"\\{to}\"}"), "not valid JSON"},
        {BODY("application/json", "{\"to\": \"\\u00{to}\"}"), "not valid JSON"},
        {BODY("application/json", "{\"to\": \"{to}\",}"), "not valid JSON"},
        {BODY("text/xml", "<a b={to}/>"), "in XML"},
        {BODY("text/xml", "<a b='>' {to}/>"), "in XML"},
        {BODY("text/xml", "<a>&{to};</a>"), "in XML"},
        {BODY("text/xml", "<!DOCTYPE a SYSTEM '{to}'><a/>"), "in XML"},
        {BODY("text/xml", "<!DOCTYPE a [<!ENTITY e '{to}'>]><a>&e;</a>"), "in XML"},
        {BODY("text/xml", "<a><![CDATA[>{to}]]></a>"), "in XML"},
        {BODY("application/soap+xml", "<a><!-- > {to} --></a>"), "in XML"},
    };
    struct ring_rig *rig = *state;
    for (size_t i = 0; i < RING_RIG_COUNT(mistakes); i++) {
        if (route_load(rig, mistakes[i][0]) != WP_E_CONFIG || !strstr(rig->text, mistakes[i][1])) {
            fail_msg("%s gave: %s", mistakes[i][0], rig->text);
        }
    }
}
