/* What the JSON adapter makes of requests, and of the cluster's outcomes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "bridge/http/api.h"
#include "tests/unit/bridge/bridge_rig.h"

#define BEARER "Authorization", ("bearer " BRIDGE_RIG_TOKEN)
#define PAGE "{\"to\":\"alice\",\"text\":\"K 6.8\"}"
#define ALERT(status, start, labels, value)                                                                  \
    "{\"status\":\"" status "\",\"startsAt\":\"" start "\",\"labels\":{" labels                              \
    "},\"annotations\":{\"summary\":\"" value "\"}}"
#define FRIDGE "\"alertname\":\"Fridge\",\"instance\":\"blood-bank\""

static struct bridge_rig rig;

static unsigned post(const char *path, const char *body)
{
    const char *const fields[] = {BEARER, "Idempotency-Key", "k1", "to", "#facilities", NULL};
    return bridge_rig_request(&rig, &wp_json_adapter, "POST", path, fields, wp_text_slice(body));
}

static int set_up(void **state)
{
    (void)state;
    bridge_rig_init(&rig, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    bridge_rig_fini(&rig);
    return 0;
}

static void a_page_is_answered_only_after_its_outcome(void **state)
{
    (void)state;
    rig.holds = true;
    assert_int_equal(post("/v1/messages", "{\"to\":\"Bed 4\",\"text\":\"\\\"K\\\" "
                                          "6.8\",\"lane\":\"STAT\",\"alert_key\":\"k\",\"ttl_s\":null}"),
        0);
    assert_string_equal(bridge_rig_page(&rig, 0, "to"), "Bed 4");
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "\"K\" 6.8");
    assert_string_equal(bridge_rig_page(&rig, 0, "lane"), "stat");
    assert_string_equal(bridge_rig_page(&rig, 0, "repeat_key"), "k1");
    assert_string_equal(bridge_rig_page(&rig, 0, "alert_key"), "k");
    bridge_rig_answer(&rig, 0, WP_OK);
    assert_int_equal(wp_exchange_response(rig.exchange).status, 200);
    assert_non_null(strstr(bridge_rig_output(&rig), BRIDGE_RIG_ID));
}

static void the_status_says_whether_to_repeat(void **state)
{
    (void)state;
    static const int rows[][3] = {{WP_E_UNKNOWN_RECIPIENT, 422, 422}, {WP_E_NO_DEVICE, 422, 422},
        {WP_E_DENIED, 403, 403}, {WP_E_RATE, 429, 503}, {WP_E_UNAVAILABLE, 503, 503},
        {WP_E_MAILBOX_FULL, 503, 503}, {WP_E_FEATURE_LEVEL, 503, 503}, {WP_E_ID_IN_FUTURE, 503, 503},
        {WP_E_STALE_EPOCH, 503, 503}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        rig.error = rows[i][0];
        assert_int_equal(post("/v1/messages", PAGE), rows[i][1]);
        assert_non_null(strstr(bridge_rig_output(&rig), wp_error_slug(rig.error)));
        assert_int_equal(
            post("/v1/alertmanager", "{\"alerts\":[" ALERT("firing", "1", FRIDGE, "9") "]}"), rows[i][2]);
    }
}

static void a_mistake_is_named_without_quoting_the_request(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"", "must be a JSON object"},
        {"[\"secret\"]", "must be a JSON object"}, {"{\"to\":secret}", "not valid JSON at line 1"},
        {"{\"to\":\"a\",\"to\":\"secret\"}", "member twice"}, {"{\"text\":\"secret\"}", "is missing"},
        {"{\"to\":\"a\",\"text\":\" \"}", "text is empty"},
        {"{\"to\":4711,\"text\":\"secret\"}", "as a string"},
        {"{\"to\":\"a\\n\",\"text\":\"secret\"}", "one line"},
        {"{\"to\":\"a\",\"text\":\"x\",\"secret\":\"stat\"}", "unknown"},
        {"{\"to\":\"a\",\"text\":\"x\",\"lane\":\"secret\"}", "routine, urgent or stat"},
        {"{\"to\":\"a\",\"text\":\"x\",\"ttl_s\":-1}", "positive"},
        {"{\"cancel\":true}", "needs an alert key"}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(post("/v1/messages", rows[i][0]), 400);
        const char *answer = bridge_rig_output(&rig);
        if (!strstr(answer, rows[i][1]) || strstr(answer, "secret") || strstr(rig.cause, "secret")) {
            fail_msg("%s: %s", rows[i][0], answer);
        }
    }
    char deep[5000] = "";
    assert_int_equal(post("/v1/messages", memset(deep, '[', sizeof deep - 1)), 400);
    assert_non_null(strstr(rig.cause, "nested too deeply"));
    assert_int_equal(json_array_size(rig.pages), 0);
}

static void a_body_from_windows_gives_the_same_page(void **state)
{
    (void)state;
    assert_int_equal(
        post("/v1/messages", "\xef\xbb\xbf{\"to\":\"a\",\r\n\"text\":\"5 \xc2\xb5g\"}\r\n"), 200);
    assert_int_equal(post("/v1/messages", "{\"to\":\"a\",\"text\":\"5 \xb5g\"}"), 200);
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "5 \xc2\xb5g");
    assert_string_equal(bridge_rig_page(&rig, 1, "text"), "5 \xc2\xb5g");
}

static void an_alert_is_known_by_its_labels_and_start(void **state)
{
    (void)state;
    assert_int_equal(
        post("/v1/alertmanager",
            "{\"alerts\":[" ALERT("firing", "1", FRIDGE, "9 C") "," ALERT("firing", "1",
                "\"instance\":\"blood-bank\",\"alertname\":\"Fridge\"", "10 C") "," ALERT("resolved", "1",
                FRIDGE, "4 C") "," ALERT("firing", "2", FRIDGE, "9 C") "," ALERT("firing", "1",
                "\"wardpost_to\":\"bob\",\"wardpost_lane\":\"routine\"", "") "]}"),
        200);
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "Fridge on blood-bank: 9 C");
    assert_string_equal(bridge_rig_page(&rig, 0, "to"), "#facilities");
    assert_string_equal(bridge_rig_page(&rig, 0, "lane"), "urgent");
    assert_string_equal(bridge_rig_page(&rig, 1, "repeat_key"), bridge_rig_page(&rig, 0, "repeat_key"));
    assert_string_equal(
        bridge_rig_page(&rig, 1, "repeat_content"), bridge_rig_page(&rig, 0, "repeat_content"));
    assert_string_equal(bridge_rig_page(&rig, 2, "action"), "cancel");
    assert_string_equal(bridge_rig_page(&rig, 2, "alert_key"), bridge_rig_page(&rig, 0, "alert_key"));
    assert_string_not_equal(bridge_rig_page(&rig, 3, "repeat_key"), bridge_rig_page(&rig, 0, "repeat_key"));
    assert_string_equal(bridge_rig_page(&rig, 4, "to"), "bob");
    assert_string_equal(bridge_rig_page(&rig, 4, "lane"), "routine");
}

static void a_repeat_continues_an_alert_and_a_resolution_is_known_by_its_end(void **state)
{
    (void)state;
#define RESOLVED(end)                                                                                        \
    "{\"status\":\"resolved\",\"startsAt\":\"1\",\"endsAt\":\"" end "\",\"labels\":{" FRIDGE "}}"
    assert_int_equal(
        post("/v1/alertmanager", "{\"alerts\":[" ALERT("firing", "1", FRIDGE, "9 C") "," RESOLVED(
                                     "2") "," RESOLVED("2") "," RESOLVED("3") "]}"),
        200);
    assert_string_equal(bridge_rig_page(&rig, 0, "continues"), bridge_rig_page(&rig, 0, "alert_key"));
    assert_string_not_equal(bridge_rig_page(&rig, 0, "condition"), "");
    assert_string_equal(bridge_rig_page(&rig, 1, "repeat_key"), bridge_rig_page(&rig, 2, "repeat_key"));
    assert_string_not_equal(bridge_rig_page(&rig, 1, "repeat_key"), bridge_rig_page(&rig, 3, "repeat_key"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(a_page_is_answered_only_after_its_outcome),
        TEST(the_status_says_whether_to_repeat), TEST(a_mistake_is_named_without_quoting_the_request),
        TEST(a_body_from_windows_gives_the_same_page), TEST(an_alert_is_known_by_its_labels_and_start),
        TEST(a_repeat_continues_an_alert_and_a_resolution_is_known_by_its_end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
