/* Which candidate gets a page, and which word its events add up to. */
#include <stdint.h>

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "gateway/mqtt/topic.h"
#include "gateway/relay/page_json.h"
#include "proto/schema.h"
#include "tests/support/test.h"

/* What the shards know. */
static const struct known {
    const char *name, *address;
    int obstacle;
    bool alias, last_resort;
} known[] = {
    {"4w^412", "ann", WP_OK, true, false},
    {"@ann", "ann", WP_OK, false, false},
    {"#icu", "#icu", WP_OK, false, false},
    {"old", "#removed", WP_OK, true, false},
    {"leaver", "leaver", WP_E_UNKNOWN_RECIPIENT, false, true},
    {"new", "new", WP_E_NO_DEVICE, false, true},
    {"locked", "locked", WP_E_LOCKED, false, true},
    {"private", "private", WP_OK, false, false},
    {"*", "#icu", WP_OK, true, false},
};

static const char *decision(struct wp_page_route *route)
{
    static char text[96];
    while (route->question[0]) {
        Wp__Target target = WP__TARGET__INIT;
        for (const struct known *row = known; row < known + sizeof known / sizeof *known; row++) {
            if (strcmp(row->name, route->question) == 0) {
                target.address = wp_lend_text(row->address);
                target.obstacle = row->obstacle;
                target.alias = row->alias;
                target.last_resort = row->last_resort;
                target.named_ms = row->alias;
            }
        }
        wp_page_route_answer(route, &target, strcmp(target.address, "private") != 0);
    }
    (void)snprintf(text, sizeof text, "%s%s",
        route->error ? wp_error_slug(route->error) : route->choice.address,
        !route->error && route->choice.fallback ? " fallback" : "");
    return text;
}

static const char *routed(bool stat, const char *fallback, const char *first, const char *second)
{
    const struct wp_page_request request = {.names = {wp_text_slice(first), wp_text_slice(second)},
        .name_count = 2,
        .fallback = wp_text_slice(fallback)};
    struct wp_page_route route;
    wp_page_route_begin(&route, &request, stat);
    return decision(&route);
}

TEST(test_the_first_usable_candidate_gets_it)
{
    assert_string_equal(routed(false, "", " 4W^412 ", "#icu"), "ann");
    const char *const unusable[] = {"", "\x01", "unknown", "old", "leaver", "new", "locked", "private", "*"};
    for (size_t i = 0; i < sizeof unusable / sizeof *unusable; i++) {
        assert_string_equal(routed(true, "", unusable[i], "4W^412"), "ann");
        assert_string_equal(routed(true, "", unusable[i], ""), "#icu fallback");
        assert_string_equal(routed(true, "@Ann", unusable[i], ""), "ann fallback");
    }
}

TEST(test_without_a_fallback_it_is_refused_or_tried_after_all)
{
    assert_string_equal(routed(false, "none", "unknown", "old"), "unknown-recipient");
    assert_string_equal(routed(true, "old", "private", ""), "denied");
    assert_string_equal(routed(false, "none", "new", "leaver"), "no-device");
    assert_string_equal(routed(false, "none", "new", "locked"), "locked"); /* It waits for the device. */
    assert_string_equal(routed(true, "none", "leaver", "new"), "leaver");  /* Its shard escalates it. */
}

TEST(test_a_repeat_follows_an_unfinished_attempt_if_it_can)
{
    const struct wp_page_request request = {.names = {wp_text_slice("4W^412")}, .name_count = 1};
    Wp__LedgerEntry earlier = WP__LEDGER_ENTRY__INIT;
    struct wp_page_route route;
    wp_page_route_begin(&route, &request, false);
    assert_string_equal(decision(&route), "ann");
    earlier.address = wp_lend_text("#icu");
    wp_page_route_pin(&route, &earlier);
    assert_string_equal(decision(&route), "#icu");
    earlier.address = wp_lend_text("#removed");
    wp_page_route_pin(&route, &earlier);
    assert_string_equal(decision(&route), "ann");
}

TEST(test_the_later_choices_and_the_sender_s_own_fallback_are_rerouted)
{
    const char *const names[] = {"leaver", "4W^412", "private", "@ann", "old", "new", "leaver"};
    struct wp_page_request request = {.name_count = sizeof names / sizeof *names};
    for (uint32_t i = 0; i < request.name_count; i++) {
        request.names[i] = wp_text_slice(names[i]);
    }
    for (uint32_t own = 0; own < 2; own++) {
        struct wp_page_route route;
        request.fallback = wp_text_slice(own ? "#icu" : "");
        wp_page_route_begin(&route, &request, false);
        route.lists_reroutes = true;
        assert_string_equal(decision(&route), "ann");
        assert_int_equal(route.own_fallback, own);
        assert_int_equal(route.reroute_count, 1 + own);
        assert_string_equal(route.reroutes[0].address, "new");
        assert_string_equal(route.reroutes[1].address, own ? "#icu" : "");
    }
}

TEST(test_the_topic_takes_a_lane_and_a_time_to_live)
{
    struct wp_topic_to to;
    assert_int_equal(wp_topic_to_parse(wp_text_slice("wp/v1/page/stat/60"), &to), WP_OK);
    assert_true(to.page && to.lane == WP__LANE__STAT && to.ttl_s == 60);
    assert_int_equal(wp_topic_to_parse(wp_text_slice("wp/v1/to/page"), &to), WP_OK);
    assert_false(to.page);
    assert_int_equal(wp_topic_to_parse(wp_text_slice("wp/v1/page/bob"), &to), WP_OK);
    assert_true(to.page && to.problem && to.lane == WP__LANE__URGENT);
    assert_int_equal(wp_topic_to_parse(wp_text_slice("wp/v1/pages"), &to), WP_E_UNKNOWN_RECIPIENT);
}

static bool is_reported(const char *name, const char *value, uint32_t times)
{
    struct wp_mqtt_user_property user[WP_PAGE_NAMES_MAX + 1];
    for (uint32_t i = 0; i < times; i++) {
        user[i] = (struct wp_mqtt_user_property){wp_text_slice(name), wp_text_slice(value)};
    }
    const struct wp_mqtt_properties properties = {.user = user, .user_count = times};
    struct wp_page_request request;
    const char *detail = NULL;
    wp_page_request_read(&properties, &request, &detail);
    return detail != NULL;
}

TEST(test_ambiguous_properties_are_reported)
{
    assert_false(is_reported("wp-to", "", WP_PAGE_NAMES_MAX));
    assert_true(is_reported("wp-to", "bob", WP_PAGE_NAMES_MAX + 1));
    assert_true(is_reported("wp-repeat-key", "1", 2));
    assert_true(is_reported("wp-repeat-key", "", 1));
    assert_true(is_reported("wp-repeat-content", "a", 1));
    assert_true(is_reported("wp-id", "018f3c5e-7b1a-7c3d-8e4f-0123456789ab", 1));
}

#define STATE(name) WP__RECEIPT_STATE__##name

/* The state after two events, which must not depend on their order. A cover sees only a notice. */
static const char *state_of(uint32_t recipients, Wp__ReceiptState first, Wp__ReceiptState second)
{
    static char word[32];
    uint8_t id[16] = {0};
    uint8_t packed[128];
    Wp__LedgerEvent events[2] = {WP__LEDGER_EVENT__INIT, WP__LEDGER_EVENT__INIT};
    Wp__LedgerEvent *pointers[3] = {&events[0], &events[1], &events[0]};
    Wp__LedgerEntry page = WP__LEDGER_ENTRY__INIT;
    events[0].state = first;
    events[1].state = second;
    events[1].error = second == STATE(ACKNOWLEDGED_COVER) ? WP_E_UNREADABLE : WP_OK;
    page.id = wp_lend_bytes(id, sizeof id);
    page.recipients = recipients;
    page.failed = second == STATE(EXPIRED) || second == STATE(REFUSED);
    page.n_events = 2;
    for (int turn = 0; turn < 2; turn++) {
        struct wp_arena arena;
        struct wp_slice json;
        wp_arena_init(&arena, 1 << 20);
        page.events = pointers + turn;
        assert_int_equal(
            wp_state_answer_write(wp_slice(packed, wp__ledger_entry__pack(&page, packed)), &arena, &json),
            WP_OK);
        json_t *answer = json_loadb((const char *)json.data, json.size, 0, NULL);
        const char *found = json_string_value(json_object_get(answer, "state"));
        assert_true(turn == 0 || strcmp(word, found) == 0);
        assert_int_equal(
            json_object_get(answer, "acknowledged_by") != NULL, strcmp(found, "acknowledged") == 0);
        const json_t *event = json_array_get(json_object_get(answer, "events"), turn == 0);
        bool unread = events[1].error != WP_OK;
        assert_int_equal(json_is_true(json_object_get(event, "unread")), unread);
        assert_int_equal(json_is_true(json_object_get(event, "partial")), recipients > 1 || unread);
        (void)snprintf(word, sizeof word, "%s", found);
        json_decref(answer);
        wp_arena_fini(&arena);
    }
    return word;
}

TEST(test_the_state_says_no_more_than_happened)
{
    assert_string_equal(state_of(1, STATE(PAGE_ACCEPTED), STATE(EXPIRED)), "expired");
    assert_string_equal(state_of(3, STATE(PAGE_ACCEPTED), STATE(REFUSED)), "accepted");
    assert_string_equal(state_of(1, STATE(DELIVERED), STATE(DECLINED)), "declined");
    assert_string_equal(state_of(3, STATE(DELIVERED), STATE(DECLINED)), "delivered");
    assert_string_equal(state_of(1, STATE(PAGE_READ), STATE(OVERDUE)), "overdue");
    assert_string_equal(state_of(1, STATE(PAGE_ACCEPTED), STATE(DELAYED)), "accepted");
    assert_string_equal(state_of(1, STATE(COVERED), STATE(REFUSED)), "refused");
    assert_string_equal(state_of(1, STATE(OVERDUE), STATE(COVERED)), "overdue");
    assert_string_equal(state_of(1, STATE(OVERDUE), STATE(ACKNOWLEDGED_COVER)), "overdue");
    assert_string_equal(state_of(1, STATE(OVERDUE), STATE(ACKNOWLEDGED)), "acknowledged");
    assert_string_equal(state_of(1, STATE(DELIVERED), STATE(ACKNOWLEDGED_DELIVERY)), "settled");
    assert_string_equal(state_of(1, STATE(OVERDUE), STATE(CANCELLED)), "cancelled");
    assert_string_equal(state_of(1, STATE(ACKNOWLEDGED), STATE(CANCELLED)), "acknowledged");
}
