/* What the JSON adapter makes of requests, and of the cluster's outcomes. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "bridge/http/api.h"
#include "tests/support/test.h"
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
    const char *const fields[] = {
        BEARER, "Idempotency-Key", "k1", "to", strstr(path, "messages") ? "" : "#facilities", NULL};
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

TEST_FIXTURE(set_up, tear_down);

TEST(a_page_is_answered_only_after_its_outcome)
{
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

TEST(a_long_number_is_not_called_invalid)
{
    assert_int_equal(post("/v1/messages", "{\"to\":\"bob\",\"text\":89441000301234567890}"), 200);
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "89441000301234567890");
    assert_non_null(strstr(bridge_rig_output(&rig), "exceeds 64 bits"));
}

TEST(a_page_can_be_a_later_report)
{
    assert_int_equal(
        post("/v1/messages", "{\"to\":\"bob\",\"text\":\"K\",\"link_key\":\"F1\",\"is_update\":true}"), 200);
    assert_string_equal(bridge_rig_page(&rig, 0, "link_key"), "F1");
    assert_true(json_is_true(json_object_get(json_array_get(rig.pages, 0), "is_update")));
}

TEST(the_status_says_whether_to_repeat)
{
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

TEST(a_mistake_is_named_without_quoting_the_request)
{
    static const char *const rows[][2] = {{"", "is missing"}, {"[\"secret\"]", "must be a JSON object"},
        {"{\"to\":secret", "not valid JSON at line 1"}, {"{\"to\":\"a\",\"to\":\"secret\"}", "twice"},
        {"{\"text\":\"secret\"}", "is missing"}, {"{\"to\":\"a\",\"text\":\" \"}", "text is empty"},
        {"{\"to\":\"a\\nb\",\"text\":\"secret\"}", "one line"}, {"{\"cancel\":true}", "needs an alert key"}};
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
    char wide[20002] = "";
    assert_int_equal(post("/v1/messages", memset(wide, ',', sizeof wide - 1)), 400);
    assert_non_null(strstr(rig.cause, "more than 20000 values"));
    assert_int_equal(json_array_size(rig.pages), 0);
}

TEST(a_body_from_windows_gives_the_same_page)
{
    assert_int_equal(
        post("/v1/messages", "\xef\xbb\xbf{\"to\":\"a\",\r\n\"text\":\"5 \xc2\xb5g\"}\r\n"), 200);
    assert_int_equal(post("/v1/messages", "{\"to\":\"a\",\"text\":\"5 \xb5g\"}"), 200);
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "5 \xc2\xb5g");
    assert_string_equal(bridge_rig_page(&rig, 1, "text"), "5 \xc2\xb5g");
}

#define EIGHT "2027-03-01T08:00:00.25Z"
#define NINE "2027-03-01T10:00:00+01:00"
#define TEN "2027-03-01T10:00:00Z"
#define EIGHT_S 1803888000
#define GROUP(alerts) "{\"alerts\":[" alerts "]}"
#define RESOLVED(start, end)                                                                                 \
    "{\"status\":\"resolved\",\"startsAt\":\"" start "\",\"endsAt\":\"" end "\",\"labels\":{" FRIDGE "}}"

static bool same(size_t one, size_t other, const char *member)
{
    return strcmp(bridge_rig_page(&rig, one, member), bridge_rig_page(&rig, other, member)) == 0;
}

static json_int_t time_of(size_t index)
{
    return json_integer_value(json_object_get(json_array_get(rig.pages, index), "alert_time_s"));
}

static void notify(const char *group)
{
    assert_int_equal(post("/v1/alertmanager", group), 200);
}

TEST(an_alert_is_its_labels_and_a_later_start_is_a_new_page)
{
    notify(GROUP(ALERT("firing", EIGHT, FRIDGE, "9 C")));
    notify(GROUP(ALERT("firing", EIGHT, "\"instance\":\"blood-bank\",\"alertname\":\"Fridge\"", "10 C")));
    notify(GROUP(ALERT("firing", NINE, FRIDGE, "9 C")));
    notify(GROUP(ALERT("firing", "1", "\"wardpost_to\":\"bob\",\"wardpost_lane\":\"routine\"", "")));
    assert_string_equal(bridge_rig_page(&rig, 0, "to"), "#facilities");
    assert_string_equal(bridge_rig_page(&rig, 0, "lane"), "urgent");
    assert_string_equal(bridge_rig_page(&rig, 0, "continues"), bridge_rig_page(&rig, 0, "alert_key"));
    assert_string_equal(bridge_rig_page(&rig, 0, "repeat_key"), bridge_rig_page(&rig, 0, "alert_key"));
    assert_true(same(0, 1, "repeat_key") && same(0, 1, "repeat_content"));
    assert_true(same(0, 2, "alert_key") && same(0, 2, "condition") && !same(0, 2, "repeat_content"));
    assert_int_equal(time_of(0), EIGHT_S);
    assert_int_equal(time_of(2), EIGHT_S + 3600);
    assert_string_equal(bridge_rig_page(&rig, 3, "to"), "bob");
    assert_string_equal(bridge_rig_page(&rig, 3, "lane"), "routine");
    assert_string_equal(bridge_rig_page(&rig, 3, "text"), "Alert");
}

TEST(a_resolution_is_dated_by_the_last_second_of_its_alert)
{
    notify(GROUP(ALERT("firing", EIGHT, FRIDGE, "9 C")));
    notify(GROUP(RESOLVED(NINE, TEN) "," RESOLVED(NINE, TEN) "," RESOLVED(NINE, EIGHT) "," RESOLVED(
        NINE, "0001-01-01T00:00:00Z")));
    assert_string_equal(bridge_rig_output(&rig), "{\"accepted\":4}\n");
    assert_string_equal(bridge_rig_page(&rig, 1, "action"), "cancel");
    assert_true(same(0, 1, "alert_key"));
    assert_true(json_is_true(json_object_get(json_array_get(rig.pages, 1), "is_follow_up")));
    assert_int_equal(time_of(1), EIGHT_S + 7199);
    assert_int_equal(time_of(3), EIGHT_S + 3600);
    assert_int_equal(time_of(4), 0);
    assert_string_equal(bridge_rig_page(&rig, 2, "repeat_key"), "");
    assert_int_equal(json_array_size(rig.pages), 5);
}

TEST(an_alerts_page_has_its_annotations_labels_and_start)
{
    static char group[20000];
    static const char format[] = GROUP(
        "{\"startsAt\":\"" EIGHT "\",\"labels\":{" FRIDGE ",\"shelf\":2,\"ward\":\"4W\"},"
        "\"annotations\":{\"action\":\"Call\\u00004711\",\"description\":\"%0*d\",\"message\":\"9.5 C\","
        "\"summary\":\"warm\"}}");
    assert_int_equal(setenv("TZ", "CET-1", 1), 0);
    tzset();
    (void)snprintf(group, sizeof group, format, 1, 7);
    notify(group);
    static const char text[] = "Fridge on blood-bank: warm\n7\n9.5 C\naction: Call 4711\n"
                               "shelf: 2\nward: 4W\nSince 2027-03-01 09:00 CET";
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), text);
    (void)snprintf(group, sizeof group, format, 17000, 7);
    notify(group);
    assert_non_null(strstr(bridge_rig_page(&rig, 1, "text"), "ward: 4W\nSince 2027-03-01 09:00 CET\n000"));
    assert_non_null(strstr(bridge_rig_page(&rig, 1, "text"), "[the rest is too long to show]"));
}

/* Alertmanager resolves a group only after a 2xx, and repeats it only after a 5xx. */
TEST(one_failing_alert_fails_its_group_only_if_a_retry_helps)
{
    notify(GROUP("7,{}," ALERT("firing", EIGHT, "\"wardpost_to\":\"a\\nb\"", "") "," ALERT(
        "firing", EIGHT, FRIDGE, "")));
    assert_string_equal(bridge_rig_output(&rig), "{\"accepted\":1,\"refused\":3}\n");
    assert_int_equal(post("/v1/alertmanager", GROUP("{}")), 400);
    assert_int_equal(post("/v1/alertmanager", GROUP("")), 400);
    static const int rows[][2] = {{WP_E_UNKNOWN_RECIPIENT, 200}, {WP_E_DENIED, 200}, {WP_E_MAILBOX_FULL, 200},
        {WP_E_RATE, 503}, {WP_E_UNAVAILABLE, 503}};
    rig.holds = true;
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        post(
            "/v1/alertmanager", GROUP(ALERT("firing", EIGHT, "", "") "," ALERT("firing", EIGHT, FRIDGE, "")));
        rig.held[i]->outcomes[0] = wp_bridge_failure(rows[i][0], NULL);
        bridge_rig_answer(&rig, i, WP_OK);
        assert_int_equal(wp_exchange_response(rig.exchange).status, rows[i][1]);
    }
}

TEST(a_group_beyond_the_size_limit_is_paged_whole)
{
    enum { COUNT = 3000 };
    static char group[COUNT * 512];
    int size = sprintf(group, "{\"x\":[\"alerts\",[1,2]],\"y\":{\"alerts\":[1,2]}, \"alerts\" : [");
    for (int i = 0; i < COUNT; i++) {
        size += sprintf(group + size, "%s{\"labels\":{\"alertname\":\"%d\\\"]},\\\\\"},\"z\":[\"%0*d\",1]}",
            i ? ",\r\n" : "", i, i < 200 ? 1 : 400, 0);
    }
    size += sprintf(group + size, "],\"z\":[1,2],\"truncatedAlerts\":1}");
    assert_true(size > (int)rig.config->senders[0].message_bytes_max);
    notify(group);
    assert_string_equal(bridge_rig_output(&rig), "{\"accepted\":3000}\n");
    assert_int_equal(json_array_size(rig.pages), COUNT + 1);
    assert_string_equal(bridge_rig_page(&rig, COUNT - 1, "text"), "2999\"]},\\");
    assert_non_null(strstr(rig.cause, "max_alerts"));
    group[size / 2] = '\0';
    assert_int_equal(post("/v1/alertmanager", group), 400);
    (void)snprintf(group, sizeof group, GROUP(ALERT("firing", EIGHT, FRIDGE, "%01100000d")), 0);
    assert_int_equal(post("/v1/alertmanager", group), 413);
}

TEST(an_alert_that_cannot_be_read_harms_only_itself)
{
    enum { SIZE = 2200000 };
    static char large[SIZE], wide[50000], group[2 * SIZE + 1000];
    (void)snprintf(large, sizeof large, "\"%0*d\\\"]},\"", SIZE - 100, 0);
    for (size_t i = 0; i < 21000; i++) {
        wide[2 * i] = i ? ',' : '[';
        wide[2 * i + 1] = '1';
    }
    wide[42000] = ']';
    const char *const values[] = {large, wide};
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        json_array_clear(rig.pages);
        rig.cause[0] = '\0';
        (void)snprintf(group, sizeof group,
            "{\"alerts\":[{\"labels\":{\"alertname\":\"a\"}},{\"labels\":{},\"x\":%s},"
            "{\"labels\":{\"alertname\":\"b\"}}],\"commonAnnotations\":{\"x\":%s}}",
            values[i], values[i]);
        notify(group);
        assert_string_equal(bridge_rig_output(&rig), "{\"accepted\":2,\"refused\":1}\n");
        assert_string_equal(bridge_rig_page(&rig, 0, "text"), "a");
        assert_string_equal(bridge_rig_page(&rig, 1, "text"), "b");
        assert_non_null(strstr(rig.cause, "an alert"));
    }
}

TEST(a_group_from_windows_gives_the_same_page)
{
    static const char group[] = "{ \"alerts\": [\r\n{\"labels\":{\"alertname\":\"5 \xb5g\"}}\r\n] }\r\n";
    const char *const fields[] = {BEARER, NULL};
    uint8_t wide[2 * sizeof group] = {0xff, 0xfe};
    for (size_t i = 0; group[i]; i++) {
        wide[2 + 2 * i] = (uint8_t)group[i];
    }
    notify(group);
    bridge_rig_request(
        &rig, &wp_json_adapter, "POST", "/v1/alertmanager", fields, wp_slice(wide, sizeof wide));
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "5 \xc2\xb5g");
    assert_string_equal(bridge_rig_page(&rig, 1, "text"), "5 \xc2\xb5g");
}

TEST(readings_and_alerts_that_were_left_out_are_shown)
{
    notify("{\"alerts\":[{\"labels\":{},\"values\":{\"B\":0.1,\"C\":1},\"valueString\":\"long\"},"
           "{\"labels\":{" FRIDGE ",\"wardpost_to\":\"bob\"},\"values\":null,\"valueString\":\"[ value=9 ]\"}"
           "],\n \"truncatedAlerts\": 3}");
    assert_string_equal(bridge_rig_output(&rig), "{\"accepted\":2}\n");
    assert_string_equal(bridge_rig_page(&rig, 0, "text"), "Alert\nValues: {\"B\": 0.1, \"C\": 1}");
    assert_string_equal(bridge_rig_page(&rig, 1, "text"), "Fridge on blood-bank\nValues: [ value=9 ]");
    assert_string_equal(bridge_rig_page(&rig, 2, "text"),
        "More alerts are not shown\nLeft out by the sender: 3\nGrouped with: Fridge");
    assert_string_equal(bridge_rig_page(&rig, 2, "to"), "bob");
}

static unsigned post_with(const char *argument, const char *value, const char *body)
{
    const char *const fields[] = {BEARER, argument, value, NULL};
    return bridge_rig_request(&rig, &wp_json_adapter, "POST", "/v1/messages", fields, wp_text_slice(body));
}

TEST(an_argument_stands_for_a_missing_member)
{
    assert_int_equal(post_with("lane", "stat", PAGE), 200);
    assert_string_equal(bridge_rig_page(&rig, 0, "lane"), "stat");
    assert_int_equal(post_with("to", "bob", PAGE), 200);
    assert_string_equal(bridge_rig_page(&rig, 1, "to"), "alice");
    assert_int_equal(post_with("cancel", "true", "{\"alert_key\":\"k\"}"), 200);
    assert_string_equal(bridge_rig_page(&rig, 2, "action"), "cancel");
    assert_int_equal(post_with("lane", "now", PAGE), 200);
    assert_string_equal(bridge_rig_page(&rig, 3, "lane"), "urgent");
    assert_int_equal(post_with("ttl_s", "1h", PAGE), 200);
    assert_non_null(strstr(rig.cause, "ttl_s"));
    post_with("lane", "stat", "{\"to\":\"a\",\"text\":\"b\",\"lane\":\"critical\"}");
    assert_string_equal(bridge_rig_page(&rig, 5, "lane"), "stat");
}

TEST(an_argument_that_looks_like_the_lane_is_not_ignored)
{
    static const char *const rows[][4] = {{"priority", "STAT", "stat"}, {"urgency", "urgent", "urgent"},
        {"priority", "normal", "routine"}, {"source", "stat", "routine"}, {"stat", "False", "routine"},
        {"urgent", "no", "routine"}, {"priority", "high", "urgent", "logged"}, {"stat", "1", "stat"}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        rig.cause[0] = '\0';
        assert_int_equal(post_with(rows[i][0], rows[i][1], PAGE), 200);
        assert_string_equal(bridge_rig_page(&rig, i, "lane"), rows[i][2]);
        assert_int_equal(strstr(rig.cause, "unknown priority") != NULL, rows[i][3] != NULL);
    }
    json_array_clear(rig.pages);
    const char *const fields[] = {BEARER, "priority", "stat", NULL};
    bridge_rig_request(
        &rig, &wp_json_adapter, "POST", "/v1/alertmanager", fields, wp_text_slice(GROUP("{\"labels\":{}}")));
    assert_string_equal(bridge_rig_page(&rig, 0, "lane"), "stat");
}
