/* A link key as a user property and in the RPC "previous", and a gateway's memory of its own pages. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "gateway/mqtt/take_back.h"
#include "gateway/relay/page_json.h"
#include "gateway/relay/recent_links.h"
#include "tests/support/test.h"

static struct wp_arena arena;
static struct wp_session session;
static Wp__Header header;
static const char *detail;

static int set_up(void **state)
{
    (void)state;
    assert_true(sodium_init() >= 0);
    wp_arena_init(&arena, 1U << 20);
    session = (struct wp_session){.user = "lab"};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    wp_arena_fini(&arena);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

/* Reads two user properties into `header`. */
static int properties_read(
    const char *name, const char *value, const char *other_name, const char *other_value)
{
    struct wp_mqtt_user_property user[] = {
        {wp_text_slice(name), wp_text_slice(value)}, {wp_text_slice(other_name), wp_text_slice(other_value)}};
    const struct wp_mqtt_properties properties = {.user = user, .user_count = 2};
    struct wp_session_turn turn = {.arena = &arena};
    detail = NULL;
    wp__header__init(&header);
    return wp_take_back_read(&session, &turn, &properties, &header, &detail);
}

static int question_read(const char *json, Wp__PreviousAsk *ret_ask)
{
    return wp_previous_question_read(wp_text_slice(json), "lab", &arena, ret_ask);
}

TEST(the_properties_are_checked_like_an_alert_key)
{
    char longer[258] = "";
    memset(longer, 'k', sizeof longer - 1);
    assert_int_equal(properties_read("wp-link", longer + 1, "wp-link-time", "60"), WP_OK);
    assert_true(header.link_key.len == WP_ALERT_SIZE && header.link_time_s == 60 && header.alert.len == 0);
    assert_null(detail);
    const struct {
        const char *words[4];
        bool has_key;
    } rows[] = {{{"wp-link", longer, "", ""}, false}, {{"wp-link", "", "", ""}, false},
        {{"wp-link", "a", "wp-link", "b"}, false}, {{"wp-link", "a", "wp-link-report", ""}, true},
        {{"wp-link", "a", "wp-link-time", "1790000000000"}, true}, {{"wp-alert", longer, "", ""}, false},
        {{"wp-alert", "a", "wp-alert-time", "1790000000000"}, false},
        {{"wp-alert", "a", "wp-alert-seen", "now"}, false},
        {{"wp-alert", "a", "wp-alert-severity", "high"}, true},
        {{"wp-link", "a", "wp-link-corrects", "maybe"}, true},
        {{"wp-alert", "a", "wp-alert-update", "maybe"}, true}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *const *words = rows[i].words;
        assert_int_equal(properties_read(words[0], words[1], words[2], words[3]), WP_OK);
        assert_non_null(detail);
        assert_int_equal(header.link_key.len + header.alert.len > 0, rows[i].has_key);
        assert_false(header.is_update || header.link_corrects || header.link_time_s || header.alert_severity);
    }
    assert_int_equal(properties_read("wp-alert", "a", "wp-alert-update", "True"), WP_OK);
    assert_true(header.is_update);
    assert_int_equal(properties_read("wp-link", "a", "wp-link-corrects", "1"), WP_OK);
    assert_true(header.link_corrects);
    session.person = true;
    assert_int_equal(properties_read("wp-link", "a", "", ""), WP_E_DENIED);
}

TEST(a_question_names_one_key)
{
    Wp__PreviousAsk ask;
    assert_int_equal(properties_read("wp-alert", "a", "", ""), WP_OK);
    assert_int_equal(question_read("{\"alert\":\"a\"}", &ask), WP_OK);
    assert_memory_equal(ask.alert->key.data, header.alert.data, WP_ALERT_SIZE);
    assert_int_equal(question_read("{}", &ask), WP_E_INVALID);
    assert_int_equal(question_read("{\"link\":\"\"}", &ask), WP_E_INVALID);
    assert_int_equal(question_read("{\"link\":\"a\",\"alert\":\"a\"}", &ask), WP_E_INVALID);
    assert_int_equal(question_read("{\"link\":\"a\",\"lane\":\"fast\"}", &ask), WP_E_INVALID);
}

static bool is_remembered(const struct wp_recent_links *links, const char *question, uint64_t now_ms)
{
    Wp__PreviousAsk ask;
    uint32_t cursor = 0;
    assert_int_equal(question_read(question, &ask), WP_OK);
    const char *address = wp_recent_links_next(links, &ask, now_ms, &cursor);
    return address && strcmp(address, "%cardio") == 0;
}

TEST(a_gateway_briefly_remembers_its_own_pages)
{
    struct wp_recent_links *links = NULL;
    assert_false(is_remembered(links, "{\"link\":\"F1\"}", 1000));
    assert_int_equal(properties_read("wp-link", "F1", "wp-link-report", "first"), WP_OK);
    header.recipient = wp_lend_text("cardio");
    header.to_role = true;
    header.lane = WP__LANE__URGENT;
    wp_recent_links_add(&links, &header, 1000);
    assert_true(is_remembered(links, "{\"link\":\"F1\",\"report\":\"second\",\"lane\":\"urgent\"}", 1000));
    assert_false(is_remembered(links, "{\"link\":\"F1\",\"report\":\"first\"}", 1000));
    assert_false(is_remembered(links, "{\"link\":\"F1\",\"lane\":\"stat\"}", 1000));
    assert_false(is_remembered(links, "{\"link\":\"F2\"}", 1000));
    assert_false(is_remembered(links, "{\"link\":\"F1\"}", 11000));
    free(links);
}
