/* Narrative reports, the notes that explain a result, and device alarms, in the layouts that systems send. */
#include "base/json.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/hl7_rig.h"

/* `rest` begins with OBR-25. */
#define EXAM(name, provider, rest) "OBR|1||" name "|" name "||||||||||||" provider "|||||||||" rest "\r"
#define REPORT(rest) R01("1") DOE EXAM("CT", "12", rest)
#define TEXT(code, text, flag, status) "OBX|1|TX|" code "||" text "|||" flag "|||" status "\r"
#define BLEED TEXT("&GDT", "Bleed", "AA", "F")
#define ALARM(place) MSH("ORU^R40", "1", "P|2.6") "PV1|||" place "\rOBR|1||0^PUMP|196616\r"
#define SERIAL "OBX|1|ST|67972^MDC_ATTR_SYS_ID^MDC||P17\r"
#define END "OBX|9|ST|68481||end\r"
#define KEY_SIZE 64

static void expect(const char *message, const char *lane, const char *text)
{
    transmit(message);
    assert_has(page(0, "text"), text);
    assert_string_equal(page(0, "lane"), lane);
}

static bool share_key(const char *one, const char *other, size_t index)
{
    char key[KEY_SIZE];
    transmit(one);
    (void)snprintf(key, sizeof key, "%s", page(index, "alert_key"));
    transmit(other);
    assert_true(page_count() > index);
    return key[0] && strcmp(key, page(index, "alert_key")) == 0;
}

TEST_FIXTURE(set_up, tear_down);

TEST(an_alarms_event_need_not_come_first)
{
#define PUMP(before, event) ALARM("ICU") before "OBX|2|ST|" event "\r"
#define RATE "OBX|1|NM|157784||5\r"
#define NAME "OBX|1|ST|DEVICE||P17\r"
    assert_false(share_key(PUMP(SERIAL, "196616||196940"), PUMP(SERIAL, "196616||196802") END, 0));
    assert_true(share_key(PUMP(SERIAL, "196616||196940"), PUMP("", "196616||196940") END, 0));
    expect(PUMP(SERIAL, "196940"), "urgent", "\nSystem ID: P17");
    assert_false(share_key(PUMP(RATE, "196940"), PUMP(RATE, "196802") END, 0));
    assert_false(share_key(PUMP(SERIAL, "OCCL"), PUMP(SERIAL, "BATT") END, 0));
    assert_false(share_key(PUMP(NAME, "OCCL|1.1.0.0.1"), PUMP(NAME, "BATT|1.1.0.0.1") END, 0));
    assert_false(share_key(PUMP(NAME, "OCCL|||||PH"), PUMP(NAME, "BATT|||||PL") END, 0));
    assert_false(share_key(PUMP("", "196670") SERIAL RATE, PUMP("", "196670") SERIAL "OBX|3|NM|P\r" END, 0));
}

TEST(a_limit_alarm_has_its_direction_and_source)
{
#define LOW(source) ALARM("ICU") "OBX|1|CWE|196670^MDC_EVT_LO^MDC||" source "^MDC\r"
    expect(LOW("1^MDC_BLOOD_FLOW"), "urgent", "\nLow: Blood flow");
    expect(ALARM("ICU") "OBX|1|ST|196648||Pulse\r", "urgent", "\nHigh: Pulse");
    assert_false(share_key(LOW("1^MDC_BLOOD_FLOW"), LOW("2^MDC_TEMP") END, 0));
}

TEST(an_addendum_replaces_nothing)
{
#define APPENDED REPORT("C") TEXT("&GDT", "Old fracture", "", "B")
    assert_false(share_key(REPORT("F") BLEED, APPENDED, 0));
    expect(APPENDED, "urgent", "Old fracture, addendum");
    assert_false(share_key(REPORT("F") BLEED, REPORT("C") TEXT("&GDT", "** Addendum: rib", "", "C"), 0));
    assert_false(share_key(REPORT("F") BLEED, REPORT("F") TEXT("&GDT", "Rib", "", "A"), 0));
    assert_false(
        share_key(REPORT("C") TEXT("&ADT", "Rib", "", ""), REPORT("C") TEXT("&ADT", "Hip", "", ""), 0));
    assert_true(share_key(REPORT("F") BLEED, REPORT("C") TEXT("&GDT", "No bleed", "", "C"), 0));
}

TEST(a_correction_ends_every_part)
{
    char key[KEY_SIZE];
    transmit_many(REPORT("P") "OBX|1|TX|R||", "word ", 3000, "left|||AA\r");
    (void)snprintf(key, sizeof key, "%s", page(1, "alert_key"));
    assert_true(key[0] && strcmp(key, page(0, "alert_key")) != 0);
    transmit_many(REPORT("C") "OBX|1|TX|R||", "word ", 3000, "right|||AA\r");
    assert_has(page(1, "text"), "right");
    assert_string_equal(page(1, "alert_key"), key);
    assert_string_equal(page(1, "condition"), "");
    transmit(REPORT("F") TEXT("R", "right", "AA", "F"));
    assert_int_equal(page_count(), 1); /* Other words without a correction leave the earlier parts. */
    transmit(REPORT("C") TEXT("R", "right", "AA", "C"));
    assert_string_equal(page(1, "action"), "cancel");
    assert_string_equal(page(1, "alert_key"), key);

    /* An alarm has no second part that could outlast its end. */
    transmit_many(ALARM("ICU") "OBX|1|ST|196940\r", RATE, 3000, "");
    assert_int_equal(page_count(), 1);
    assert_has(page(0, "text"), "[cut]");
}

TEST(stat_has_several_spellings)
{
#define TORSION TEXT("R", "Torsion", "", "F")
    expect(REPORT("F||^^^^^STAT") TORSION, "urgent", "Torsion");
    expect(REPORT("F||^^^^^R~^^^^^S&Now") TORSION, "urgent", "Torsion");
    expect(REPORT("F") "TQ1|||||||||1^Stat^L\r" TORSION, "urgent", "Torsion");
    expect(REPORT("F||^^^^^Standard^S") TORSION, "routine", "Torsion");
}

TEST(a_combined_report_reaches_each_provider_once)
{
#define COMBINED(provider)                                                                                   \
    R01("1")                                                                                                 \
    DOE "ORC|CN\r" EXAM("Head", provider, "F||^^^^^S") "ORC|RE\r" EXAM("Spine", "12", "F")                   \
        TEXT("R", "Bleed", "", "F")
    expect(COMBINED("12"), "urgent", "Bleed\nOrder: Head\nOrder: Spine\n");
    assert_int_equal(page_count(), 1);
    transmit(COMBINED("13") EXAM("Knee", "14", "F") TORSION);
    assert_int_equal(page_count(), 3);
    assert_string_equal(page(0, "to"), "12");
    assert_string_equal(page(1, "to"), "13");
    assert_string_not_equal(page(0, "repeat_key"), page(1, "repeat_key"));
    assert_has(page(2, "text"), "Torsion\nOrder: Knee\n");
    assert_string_equal(page(2, "lane"), "routine");
    rig_start("", "{code: Head, lane: stat}, {lane: none}");
    expect(COMBINED("12"), "stat", "Bleed");
}

TEST(a_cancelled_order_says_so)
{
    expect(REPORT("X") BLEED, "stat", "CRITICAL RESULT, CANCELLED\n");
    expect(REPORT("Canceled") TORSION, "routine", "Torsion, cancelled");
    expect(R01("1") "ORC|OC\r" EXAM("CT", "12", "") TORSION, "routine", "CANCELLED RESULT\n");
    expect(REPORT("D") TORSION, "urgent", "DELETED: R: Torsion");
    assert_true(share_key(REPORT("F") BLEED, REPORT("X") BLEED, 0));
}

TEST(an_amended_report_is_a_correction)
{
    expect(REPORT("F") TEXT("R", "Melanoma", "", "A"), "urgent", "AMENDED: R: Melanoma");
    expect(REPORT("M") TEXT("R", "Melanoma", "", "P"), "urgent", "CORRECTED RESULT\n");
    expect(REPORT("Edited Result") TORSION, "urgent", "CORRECTED RESULT\n");
    expect(REPORT("") TEXT("R", "Melanoma", "", "Corrected"), "urgent", "CORRECTED: R");
    expect(REPORT("") TEXT("R", "Melanoma", "", "Preliminary"), "routine", "Melanoma, preliminary");
    expect(REPORT("A") TORSION, "routine", "Result\n");
}

TEST(a_critical_category_brings_its_report)
{
#define CATEGORY REPORT("F") "OBX|1|CE|CAT||^Emergent|||AA\r"
    transmit_many(REPORT("F"), "OBX|2|ST|&GDT||Normal heart\r", 90, TEXT("&IMP", "Bleed", "", "F"));
    assert_has(page(0, "text"), "Bleed");
    rig_start("", "{lane: none}");
    transmit_many(CATEGORY, TEXT("R", "Normal heart", "", "F"), 2000, TEXT("DX", "Bleed", "", "F"));
    assert_int_equal(page_count(), 1);
    assert_has(page(0, "text"), "DX: Bleed");
}

TEST(the_side_is_shown)
{
    expect(R01("1") "OBR|1|||XR|||||||||||^^^K&Knee^L&Left\r" BLEED, "stat", "Order: XR (Knee, Left)");
    expect(REPORT("F|||||||||||||||||||||^Upright~LT^Left") BLEED, "stat", "Order: CT (Upright, Left)");
    expect(REPORT("F") BLEED "SPM|1|||^Fluid||||^Knee|^Left\r", "stat", "Specimen: Fluid, Knee, Left");
}

TEST(the_whole_place_is_shown)
{
#define BLUE(place) ALARM("ICU^1^A" place) "OBX|1|ST|196616||Code blue\r"
    expect(BLUE("^N^^^B^3^Bathroom"), "urgent", "\nICU, room 1, bed A, building B, floor 3, Bathroom\n");
    assert_false(share_key(BLUE("^^^^B"), BLUE("^^^^C") END, 0));
    assert_int_equal(page_count(), 1); /* The key of 0.3.0 may be another alarm's, so it is not cancelled. */
}

TEST(a_report_in_notes_pages)
{
    transmit_many(REPORT("F"), "NTE|1||Normal heart\r", 900, "NTE|2||Bleed\r");
    assert_has(page(0, "text"), "\nBleed\nOrder: CT");
    assert_null(strstr(page(0, "text"), "Note:"));
    transmit(REPORT("I") "NTE|1||Received\r" EXAM("MR", "12", "F") "NTE|1\r");
    assert_int_equal(page_count(), 0);
}

TEST(a_line_of_a_report_is_no_organism)
{
#define LINES(type, first, second)                                                                           \
    REPORT("F")                                                                                              \
    "OBX|1|" type "|" first "|1|Right\rOBX|2|" type "|" first "|2|Left\rOBX|3|" type "|" second "|1|Mass\r"
    expect(LINES("ST", "&GDT", "&IMP"), "routine", "Mass\n");
    expect(LINES("TX", "^Lungs", "^Opinion"), "routine", "Mass (#1)\n");
    expect(LINES("TX", "^Site", "^Diagnosis"), "routine", "Mass (#1, Site: Right)\n");
}

TEST(an_analysers_qualifier_is_no_name)
{
    expect(REPORT("F") OBX("^^^K+^M", "7", "HH", "F"), "stat", "\nK+ (M): 7");
    expect(REPORT("F") OBX("^^^WBC^804-5^1", "7", "HH", "F"), "stat", "\nWBC (804-5): 7");
    expect(REPORT("F") OBX("^^^17^Potassium^L", "7", "HH", "F"), "stat", "\nPotassium: 7");
}

TEST(a_test_may_be_named_in_its_sub_id)
{
    expect(REPORT("F") "OBX|1|NM|2|TBil|400\rOBX|2|NM||K|4\r", "routine", "\n2 (TBil): 400\nK: 4\n");
    expect(REPORT("F") "OBX|1|TX||HIV|No\rOBX|2|TX||HBV|Yes\r", "routine", "\nHIV: No\nHBV: Yes\n");
    expect(REPORT("F") "OBX|1|NM|K|1.1|4\rOBX|2|NM|2^Na|a|140\r", "routine", "\nK: 4\nNa: 140\n");
}

TEST(repeated_groups_keep_their_order)
{
#define ST(test, value, flag) "OBX|1|ST|" test "||" value "|||" flag "\r"
#define GROUPS(one, other)                                                                                   \
    REPORT("F") ST(one, "a", "AA") ST("MEM", "S", "") ST(other, "b", "AA") ST("GEN", "R", "")
    expect(GROUPS("Unit", "Unit"), "stat", "\nUnit: a [AA]\nMEM: S\nUnit: b [AA]\nGEN: R\n");
    expect(GROUPS("^Organism 1", "^Organism 2"), "stat", "a [AA]\nMEM: S\nOrganism 2");
    expect(GROUPS("HIV", "HBV"), "stat", "a [AA]\nHBV: b [AA]\nMEM");
    rig_start("", "{lane: none}");
    expect(REPORT("F") ST("ORG", "a", "AA") ST("ORG", "b", "") ST("MEM", "R", "AA"), "stat",
        "\nORG: a [AA]\n[results left out here]\nMEM: R [AA]\n[1 more");
}

static bool replaces(const char *earlier, const char *later)
{
    return share_key(earlier, later, 0);
}

TEST(another_specimen_or_isolate_replaces_nothing)
{
#define GROWTH(rest, spm) REPORT(rest) TEXT("GS", "Yeast", "AA", "") spm
    assert_false(replaces(GROWTH("P", "SPM|1|B1"), GROWTH("F", "SPM|1|B2")));
    assert_false(replaces(GROWTH("F", "SPM|1|B2"), GROWTH("C", "SPM|1|B1")));
    assert_string_equal(page(1, "action"), "cancel"); /* Its own surplus parts end. */
    assert_false(replaces(GROWTH("C", "SPM|1|B1"), GROWTH("F", "SPM|1|B2")));
    assert_false(replaces(GROWTH("F", "SPM|1|B1\rSPM|2|B2"), GROWTH("C", "SPM|1|B1\rSPM|2|B3")));
    assert_false(replaces(GROWTH("P", "SPM|1|^||BLD"), GROWTH("P", "SPM|1|^||CSF")));
    assert_false(replaces(GROWTH("P", "SPM|1|^B1"), GROWTH("P", "SPM|1|^B2")));
    assert_false(replaces(GROWTH("P", "SPM|1|||BLD^Aerobic"), GROWTH("P", "SPM|1|||BLD^Anaerobic")));
    assert_false(replaces(GROWTH("F|ORG^1", ""), GROWTH("F|ORG^2", "")));
    assert_false(replaces(GROWTH("F|ORG^^Proteus", ""), GROWTH("F|ORG^^Serratia", "")));
    assert_true(replaces(
        GROWTH("P|ORG^1^Rods", "SPM|1|B1"), GROWTH("F|ORG&Organism^1^Proteus", "SPM|1|B1&LAB||BLD")));
    assert_true(replaces(GROWTH("F|ORG^1", "SPM|1|B1"), GROWTH("C|ORG^1", "SPM|1|B1")));
    /* A report that names no specimen may be about any. */
    assert_false(replaces(GROWTH("F", "SPM|1|B1"), GROWTH("C", "")));
    assert_false(replaces(GROWTH("F", ""), GROWTH("C", "SPM|1|B1")));
}

TEST(a_critical_flag_outside_its_field_is_urgent_and_warns)
{
#define SHIFTED(rest) REPORT("F") "OBX|1|TX|CT||" rest "\r"
    static const char *const messages[] = {SHIFTED("No fracture | Bleed|||AA|||F"), SHIFTED("Bleed||AA"),
        SHIFTED("Bleed|AA|||F"), SHIFTED("a|b|||C|||F"), SHIFTED("a|||||b|||H~HH|||F")};
    rig_start("", "{lane: none}");
    for (size_t i = 0; i < sizeof messages / sizeof messages[0]; i++) {
        assert_has(transmit(messages[i]), "a critical flag is outside OBX-8");
        assert_string_equal(page(0, "lane"), "urgent");
        assert_has(page(0, "text"), "[possibly critical: the flag ");
    }
    /* A unit, initials and a status are no flags. */
    assert_null(strstr(transmit(SHIFTED("37|C||N|||F|||||AA") "OBX|2|NM|V||5|cc||N||C\r"), "outside"));
    assert_int_equal(page_count(), 0);
}

TEST(the_legal_name_is_shown_and_changes_no_key)
{
#define NAMED(names) R01("1") "PID|1||||" names "\r" OBR("F1", "12") OBX("K", "6.8", "HH", "F")
    expect(NAMED("Smith^Tess^^^^^M~Quill^Tess^^^^^L"), "stat", "\nQuill, Tess");
    assert_true(share_key(NAMED("Smith^Tess^^^^^M~Quill^Tess^^^^^L"), NAMED("Smith^Tess"), 0));
}

#define CRITICAL_K R01("1") POTASSIUM
#define NOTED_NA OBX("NA^Sodium", "138", "N", "F") "NTE|1||Haemolysed, K falsely raised\r"

TEST(a_critical_page_has_the_notes_and_comments_of_silenced_results)
{
    rig_start("", "{lane: none}");
    transmit(CRITICAL_K OBX("CL^Chloride", "99", "N", "F") NOTED_NA);
    assert_int_equal(page_count(), 1);
    assert_has(page(0, "text"), "Sodium: 138 mmol/L [N]\nNote: Haemolysed, K falsely raised\n"
                                "[1 more result not shown, 0 flagged]");
    transmit(CRITICAL_K "OBX|2|TX|X1||Haemolysed\rOBX|3|ST|X2^Specimen comment||Lipaemic\r"
                        "OBX|4|ST|X3^Colour||Yellow\r");
    assert_has(page(0, "text"), "X1: Haemolysed\nSpecimen comment: Lipaemic\n[1 more result not shown");
}

TEST(a_long_panel_does_not_hide_its_last_note)
{
    transmit_many(CRITICAL_K, OBX("T%u", "1", "N", "F"), 60, NOTED_NA);
    assert_has(page(0, "text"), "Sodium: 138 mmol/L [N]\nNote: Haemolysed");
}

TEST(a_positive_culture_has_its_coded_organism)
{
#define POSITIVE_CULTURE R01("1") DOE OBR("F1", "12") "OBX|1|ST|BC^Blood culture||Positive|||AA|||F\r"
    rig_start("", "{lane: none}");
    transmit(POSITIVE_CULTURE "OBX|2|CWE|ORG||^S. aureus||||||F\rOBX|3|ST|MEC^mecA||Detected|||A|||F\r");
    assert_has(page(0, "text"), "ORG: S. aureus\nmecA: Detected [A]\nOrder:");
}

TEST(a_note_for_another_recipient_is_copied_and_not_moved)
{
    rig_start("", "{code: K, to: '%renal', lane: stat}");
    transmit(CRITICAL_K NOTED_NA);
    assert_int_equal(page_count(), 2);
    assert_has(page(0, "text"), "Haemolysed");
    assert_has(page(1, "text"), "Haemolysed");
    assert_null(strstr(page(1, "text"), "Potassium"));
}

TEST(a_test_that_a_rule_keeps_away_by_name_is_only_counted)
{
    const char *const rules[] = {"{code: HIV, lane: none}", "{code: HIV, to: '%infection', lane: routine}"};
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        rig_start("", rules[i]);
        transmit(CRITICAL_K "OBX|2|ST|HIV||Reactive|||A|||F\rNTE|1||Confirmed\r");
        assert_has(page(0, "text"), "[HH]\n[1 more result not shown, 1 flagged, 1 with a note or text]");
    }
}

TEST(copied_notes_make_no_second_page_and_change_no_key)
{
    rig_start("", "{lane: none}");
    transmit(R01("1") DOE OBR("F1", "12") OBX("NA", "138", "N", "F") OBX("K", "6.8", "HH", "F"));
    json_t *plain = json_incref(json_array_get(rig.pages, 0));
    transmit(R01("1") DOE OBR("F1", "12") "OBX|1|TX|X1||Haemolysed||||||B\r" OBX("K", "6.8", "HH", "F"));
    assert_has(page(0, "text"), "Haemolysed");
    assert_string_equal(page(0, "repeat_key"), wp_json_text(plain, "repeat_key"));
    assert_string_equal(page(0, "alert_key"), wp_json_text(plain, "alert_key"));
    json_decref(plain);

    transmit_many(CRITICAL_K, OBX("T%u", "1", "N", "F") "NTE|1||Checked by a second method\r", 900, "");
    assert_int_equal(page_count(), 1);
    assert_has(page(0, "text"), "with a note or text]");
}
