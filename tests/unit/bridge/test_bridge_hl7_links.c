/* The link key and the alert key of an order's reports, and the page that needs an earlier one. */
#include "base/json.h"
#include "bridge/cluster/wire.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/hl7_rig.h"

#define ORDER(id) R01(id) DOE OBR("F1", "12")
#define K(value, flag, status) OBX("K^Potassium", value, flag, status)
#define NA(value, flag, status) OBX("NA^Sodium", value, flag, status)
#define CRITICAL ORDER("1") K("6.9", "HH", "P")
#define KEY_SIZE 64

TEST_FIXTURE(set_up, tear_down);

static bool agree(const char *one, const char *other, const char *member)
{
    char key[KEY_SIZE];
    transmit(one);
    (void)snprintf(key, sizeof key, "%s", page(0, member));
    transmit(other);
    return key[0] && strcmp(key, page(0, member)) == 0;
}

static const char *conditional(const char *member)
{
    assert_int_equal(json_array_size(rig.conditional_pages), 1);
    return wp_json_text(json_array_get(rig.conditional_pages, 0), member);
}

TEST(every_report_of_an_order_has_its_link_key)
{
    assert_true(agree(CRITICAL, ORDER("2") NA("140", "N", "F") K("4.2", "N", "F"), "link_key"));
    assert_true(agree(CRITICAL, ORDER("2") NA("112", "LL", "F"), "link_key"));
    assert_true(agree(CRITICAL, R01("2") DOE "OBR|1||F1^LAB||||||||||||||||||||||X\r", "link_key"));
    assert_true(
        agree(CRITICAL, R01("2") "PID|1||4711||Roe^Ann\r" OBR("F1", "12") K("4", "N", "F"), "link_key"));
    assert_false(agree(CRITICAL, R01("2") DOE OBR("F2", "12") K("4.2", "N", "F"), "link_key"));
    assert_false(agree(CRITICAL, R01("2") "PID|1||4712\r" OBR("F1", "12") K("4.2", "N", "F"), "link_key"));
    assert_false(agree(CRITICAL, ORDER("2") K("6.9", "HH", "P"), "link_report"));
}

TEST(an_order_without_a_number_is_known_by_its_patient_service_and_time)
{
#define UNNUMBERED(patient, value) R01(value) patient OBR("", "12") K(value, "", "F")
    assert_true(agree(UNNUMBERED(DOE, "7"), UNNUMBERED(DOE, "4"), "link_key"));
    assert_false(agree(UNNUMBERED("", "7"), UNNUMBERED("", "4"), "link_key"));
}

TEST(a_report_states_when_it_was_issued)
{
    transmit(R01("1") DOE "OBR|1||F1|||||||||||||||||||202603030910+0100\r" K("6.9", "HH", "P"));
    assert_int_equal(wp_json_number(json_array_get(rig.pages, 0), "link_time_s"), 1772525400);
}

TEST(neither_key_depends_on_the_sequence_of_the_segments)
{
#define EXAM(filler) "OBR|1||" filler "|CT||||||||||||12\r"
#define COMBINED(one, other) R01("1") DOE "ORC|CN\r" EXAM(one) "ORC|RE\r" EXAM(other) K("6.9", "HH", "F")
    assert_true(agree(ORDER("1") K("6.9", "HH", "P") NA("112", "LL", "P"),
        ORDER("2") NA("112", "LL", "F") OBX("CL", "99", "N", "F") K("4.2", "N", "C"), "alert_key"));
    assert_true(agree(COMBINED("A", "B"), COMBINED("B", "A"), "alert_key"));
    assert_true(agree(COMBINED("A", "B"), COMBINED("B", "A"), "link_key"));
}

/* The keys are those that `wardpost-bridge explain` of release 0.4.0 prints. */
TEST(the_key_of_release_0_4_0_is_still_known)
{
    transmit(ORDER("1") K("6.9", "HH", "P") NA("112", "LL", "P"));
    assert_string_equal(page(0, "alert_key"), "7a1cf13541a003f66030891437cb7be2");
    assert_string_equal(page(0, "former_alert_key"), "");
    transmit(ORDER("1") NA("112", "LL", "P") K("6.9", "HH", "P"));
    assert_string_equal(page(0, "former_alert_key"), "aefba489486fca88dad0625f3be98650");
}

TEST(only_a_correction_or_cancellation_is_no_update)
{
    transmit(ORDER("2") K("6.9", "HH", "F"));
    assert_true(wp_json_true(json_array_get(rig.pages, 0), "is_update"));
    transmit(ORDER("2") K("7.4", "HH", "C"));
    assert_false(wp_json_true(json_array_get(rig.pages, 0), "is_update"));
    transmit(R01("2") DOE "ORC|OC\r" OBR("F1", "12") K("6.9", "HH", "F"));
    assert_false(wp_json_true(json_array_get(rig.pages, 0), "is_update"));
}

static bool corrects(const json_t *pages)
{
    assert_int_equal(json_array_size(pages), 1);
    return wp_json_true(json_array_get(pages, 0), "link_corrects");
}

TEST(only_a_correction_or_cancellation_corrects_the_earlier_reports)
{
    transmit(ORDER("2") K("4.1", "N", "C") NA("138", "N", "C"));
    assert_true(corrects(rig.pages));
    transmit(R01("2") DOE "ORC|OC\r" OBR("F1", "12") K("6.9", "", "F"));
    assert_true(corrects(rig.pages));
    transmit(ORDER("2") K("", "", "X") "NTE|1||Wrong patient\r");
    assert_true(corrects(rig.pages));
    transmit(ORDER("2") K("6.9", "HH", "X"));
    assert_true(corrects(rig.pages));
    assert_false(wp_json_true(json_array_get(rig.pages, 0), "is_update"));
    transmit(R01("2") DOE "ORC|OC\r" OBR("F1", "12"));
    assert_true(corrects(rig.conditional_pages));

    transmit(ORDER("2") K("4.1", "N", "F"));
    assert_false(corrects(rig.pages));
    transmit(ORDER("2") K("6.9", "HH", "F") NA("", "", "X"));
    assert_false(corrects(rig.pages));
    rig_start("", "{lane: none}");
    transmit(ORDER("2") K("4.1", "N", "C") NA("138", "N", "F"));
    assert_true(corrects(rig.pages));
    assert_false(corrects(rig.conditional_pages));
}

TEST(only_a_correction_replaces_a_finding_with_other_words)
{
#define STAIN(finding, status) "OBX|1|ST|GS^Gram stain||" finding "|||AA|||" status "\r"
#define POSITIVE(rest) ORDER("1") STAIN("Positive", "P") rest
    const char *yeast = ORDER("1") STAIN("Yeast", "P");
    assert_false(agree(yeast, ORDER("2") STAIN("Rods", "P"), "condition"));
    assert_false(agree(yeast, ORDER("2") STAIN("Rods", "F"), "condition"));
    assert_false(agree(POSITIVE("NTE|1||Yeast\r"), POSITIVE("NTE|1||Rods\r"), "condition"));
    assert_false(agree(POSITIVE("OBX|2|CE|ORG||^Yeast\r"), POSITIVE("OBX|2|CE|ORG||^Rods\r"), "condition"));
    assert_true(agree(yeast, ORDER("2") STAIN("Yeast", "F"), "condition"));
    assert_true(agree(CRITICAL, ORDER("2") K("7.1", "HH", "F") "NTE|1||Repeated\r", "condition"));

    assert_true(agree(yeast, ORDER("2") STAIN("Rods", "C"), "alert_key"));
    assert_string_equal(page(0, "condition"), "");
    assert_true(agree(yeast, R01("2") DOE "ORC|OC\r" OBR("F1", "12") STAIN("Rods", "P"), "alert_key"));
    assert_string_equal(page(0, "condition"), "");
}

TEST(a_silenced_result_needs_an_earlier_page)
{
    transmit(ORDER("2") K("4.2", "N", "F"));
    assert_int_equal(json_array_size(rig.conditional_pages), 0);
    rig_start("", "{lane: none}");
    transmit(ORDER("2") K("4.2", "N", "F"));
    assert_int_equal(page_count(), 0);
    assert_has(conditional("text"), "Potassium: 4.2");
    assert_string_equal(conditional("earlier_lane"), "routine");

    transmit(ORDER("2") K("4.2", "N", "F") NA("112", "LL", "F"));
    assert_string_equal(page(0, "lane"), "stat");
    assert_has(conditional("text"), "Potassium: 4.2");
    assert_null(strstr(conditional("text"), "Sodium"));
    assert_string_equal(conditional("lane"), "routine");
    assert_string_equal(conditional("alert_key"), "");
    assert_string_equal(conditional("link_report"), page(0, "link_report"));
}

TEST(so_does_a_cancellation_without_results)
{
    transmit(R01("2") DOE "ORC|OC\r" OBR("F1", "12"));
    assert_int_equal(page_count(), 0);
    assert_has(conditional("text"), "CANCELLED RESULT\nDoe, Jane");
}

TEST(a_test_that_a_rule_silences_by_name_is_never_sent)
{
    rig_start("", "{code: HIV, lane: none}, {code: K, flags: N, lane: none}");
    transmit(ORDER("2") OBX("HIV", "reactive", "A", "F"));
    assert_int_equal(json_array_size(rig.conditional_pages), 0);
    transmit(ORDER("2") OBX("HIV", "reactive", "A", "F") K("4.2", "N", "F"));
    assert_has(conditional("text"), "Potassium: 4.2");
    assert_null(strstr(conditional("text"), "reactive"));
}

TEST(a_long_panel_does_not_hide_the_value_that_was_critical)
{
    transmit_many(ORDER("2"), OBX("T%u", "1", "N", "F"), 60, K("4.2", "N", "F"));
    assert_null(strstr(page(0, "text"), "Potassium"));
    assert_has(conditional("text"), "Potassium: 4.2");
    assert_string_equal(conditional("earlier_lane"), "urgent");
    assert_string_not_equal(conditional("repeat_key"), page(0, "repeat_key"));
}

TEST(silenced_results_do_not_make_a_frame_too_large)
{
    rig_start("", "{lane: none}");
    const char *answer = transmit_many(
        R01("1") DOE, OBR("N%u", "12") K("4.2", "N", "F"), 1100, OBR("F1", "12") K("6.9", "HH", "F"));
    assert_has(answer, "MSA|AA|1");
    assert_int_equal(page_count(), 1);
}

/* Answers a page's inquiry. Returns its verdict and, if it is to be published, the first such property. */
static const char *inquired(struct wp_bridge_page asked, int error, const char *reply, const char *name)
{
    static char text[KEY_SIZE];
    asked.text = wp_text_slice("K 4.2");
    struct wp_bridge_wire *wire = wp_bridge_wire_create(&rig.config->senders[0], &asked);
    const struct wp_connection_event event = {
        .kind = WP_CONNECTION_ANSWER, .error = error, .answer.payload = wp_text_slice(reply)};
    assert_true(wire->inquiry[0]);
    enum wp_bridge_verdict verdict = wp_bridge_wire_inquired(wire, &event).verdict;
    (void)snprintf(text, sizeof text, "%s", verdict == WP_BRIDGE_ACCEPTED ? "not sent" : "deferred");
    for (size_t i = wire->publish.property_count; verdict == WP_BRIDGE_PENDING && i-- > 0;) {
        const struct wp_mqtt_user_property *property = &wire->properties[i];
        if (wp_slice_equal(property->name, wp_text_slice(name))) {
            (void)snprintf(
                text, sizeof text, "%.*s", (int)property->value.size, (const char *)property->value.data);
        }
    }
    free(wire);
    return text;
}

TEST(a_conditional_page_goes_to_the_earlier_recipient_or_nowhere)
{
    const struct wp_bridge_page asked = {.to = {wp_text_slice("12")},
        .to_count = 1,
        .link = {.key = wp_text_slice("F1"), .is_conditional = true}};
    assert_string_equal(inquired(asked, WP_OK, "{\"to\":\"%cardio\"}", "wp-to"), "%cardio");
    assert_string_equal(inquired(asked, WP_OK, "{}", "wp-to"), "not sent");
    assert_string_equal(inquired(asked, WP_E_UNAVAILABLE, "", "wp-to"), "deferred");
}

TEST(the_former_alert_key_is_used_only_if_it_has_a_page)
{
    const struct wp_bridge_page asked = {
        .alert_key = wp_text_slice("new"), .former_alert_key = wp_text_slice("old")};
    char former[WP_BRIDGE_KEY_TEXT_SIZE], present[WP_BRIDGE_KEY_TEXT_SIZE];
    wp_bridge_key_make(&asked.former_alert_key, 1, former);
    wp_bridge_key_make(&asked.alert_key, 1, present);
    assert_string_equal(inquired(asked, WP_OK, "{\"to\":\"@bob\"}", "wp-alert"), former);
    assert_string_equal(inquired(asked, WP_OK, "{}", "wp-alert"), present);
}
