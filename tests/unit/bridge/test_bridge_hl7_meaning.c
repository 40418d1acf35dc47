/* A page keeps the meaning of an HL7 message: its flags, its patient, its times, and a device's codes. */
#include "bridge/hl7/rule_check.h"
#include "tests/support/test.h"
#include "tests/unit/bridge/hl7_rig.h"

#define ORDER R01("1") DOE OBR("F1", "12")
#define UNDATED R01("1") DOE "OBR|1||F1|CHEM\r"
#define R40 MSH("ORU^R40", "1", "P|2.6") DOE "OBR|1||9|196616|||20260301080100\r"
#define R22 MSH("OUL^R22^OUL_R22", "1", "P|2.5.1")
#define AT(name, value, time) OBX(name, value, "", "F|||" time)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The lane of a result with this flag, or "(none)". */
static const char *lane_of(const char *name, const char *flag)
{
    char message[512];
    snprintf(message, sizeof message, ORDER OBX("%s", "7.9", "%s", "F"), name, flag);
    assert_has(transmit(message), "MSA|AA|");
    return page(0, "lane");
}

/* The first page after its title, patient and place. */
static const char *body_of(const char *message)
{
    assert_has(transmit(message), "MSA|AA|");
    assert_has(page(0, "text"), "bed A\n");
    return strstr(page(0, "text"), "bed A\n") + strlen("bed A\n");
}

TEST_FIXTURE(set_up, tear_down);

TEST(critical_flags_have_many_spellings)
{
    static const char *const critical[] = {"HHH", "lll", "CH", "CL", "C", "PANIC", "Critical High", "H,HH",
        "H HH", "L; LL", "HH*", ">", "<", "H~CRIT", "X^Critically high", "^Panic", "X^^L^CH"};
    for (size_t i = 0; i < COUNT(critical); i++) {
        assert_string_equal(lane_of("K", critical[i]), "stat");
        assert_has(page(0, "text"), "CRITICAL RESULT\n");
    }
    static const char *const harmless[] = {
        "", "\"\"", "N", "h", "H,A", "POS", "SYN-R", "null", "N^Not critical", "H^High^C"};
    for (size_t i = 0; i < COUNT(harmless); i++) {
        assert_string_equal(lane_of("K", harmless[i]), "routine");
    }
    assert_int_equal(rig.notes[WP_BRIDGE_UNKNOWN_FLAG], 0);
    lane_of("K", "H,HH");
    assert_has(page(0, "text"), "mmol/L [H,HH]\n");
}

TEST(an_unknown_flag_is_urgent_and_reported)
{
    static const char *const unknown[] = {
        "H*", "++", "H,XH", "^Very odd", "N~H~L~A~B~D~U~W~S~R~I~MS~VS~NEG~POS~IND~DET~XH"};
    for (size_t i = 0; i < COUNT(unknown); i++) {
        assert_string_equal(lane_of("K", unknown[i]), "urgent");
        assert_int_equal(rig.notes[WP_BRIDGE_UNKNOWN_FLAG], i + 1);
    }
    assert_has(rig.cause, "the flag XH is unknown");
    lane_of("K", "Jane Doe 4711");
    assert_null(strstr(rig.cause, "Doe"));
    transmit_many(ORDER, OBX("T%u", "1", "H", "F"), 300, OBX("K", "7.9", "DC^Delta check", "F"));
    assert_has(page(0, "text"), "Result with an unknown flag\n");
    assert_has(page(0, "text"), "K: 7.9 mmol/L [DC (Delta check)]");
    transmit(R40 "OBX|1|ST|196880||Lead off|||PL~ST\r");
    assert_string_equal(page(0, "lane"), "routine");
    transmit(R40 "OBX|1|ST|196880||Lead off|||PL~RED\r");
    assert_string_equal(page(0, "lane"), "urgent");
}

TEST(only_a_rule_that_lists_a_flag_lowers_it)
{
    rig_start("", "{code: K, flags: XH, lane: stat}, {flags: [DC, '<', Critical High], lane: routine},"
                  "{code: NA, lane: routine, to: '#renal'}, {flags: H, lane: none}, {lane: none}");
    static const char *const cases[][3] = {{"K", "XH", "stat"}, {"K", "H,XH", "stat"}, {"K", "DC", "routine"},
        {"K", "<", "routine"}, {"K", "critical high", "routine"}, {"K", "<~LL", "stat"}, {"K", "<~C", "stat"},
        {"K", "H", "(none)"}, {"K", "H,HH", "stat"}, {"K", "H^^^HH", "stat"}, {"NA", "HHH", "stat"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_string_equal(lane_of(cases[i][0], cases[i][1]), cases[i][2]);
    }
    assert_int_equal(rig.notes[WP_BRIDGE_UNKNOWN_FLAG], 0);
    assert_string_equal(lane_of("CL", "H~XH"), "urgent");
    assert_string_equal(lane_of("CL", "DC~XH"), "urgent");
    assert_string_equal(lane_of("NA", "XH"), "urgent");
    assert_string_equal(page(0, "to"), "#renal");
    assert_int_equal(rig.notes[WP_BRIDGE_UNKNOWN_FLAG], 3);
}

static char warnings[1024];

static void warning_keep(const char *text)
{
    snprintf(warnings + strlen(warnings), sizeof warnings - strlen(warnings), "%s\n", text);
}

static const char *warnings_of(const char *rules)
{
    rig_start("}, {name: web, protocols: json", rules);
    warnings[0] = 0;
    wp_hl7_rules_check(rig.config, warning_keep);
    return warnings;
}

TEST(a_rule_that_never_matches_is_reported)
{
    static const char *const cases[][2] = {{"{flags: H HH, lane: stat}", "\"H HH\" in \"flags\" never"},
        {"{flags: H/HH, lane: stat}", "\"H/HH\" in \"flags\" never"}, {"{code: K NA, lane: stat}", "commas"},
        {"{code: 2823-3;2951-2, lane: stat}", "commas"}, {"{code: TROP GLUC, lane: stat}", "commas"},
        {"{flags: [L, 'H|HH'], lane: stat}", "\"H|HH\" in \"flags\""}, {"{flags: end, lane: none}", "phase"},
        {"{flags: PH corrected, lane: stat}", "commas"}, {"{code: K^Potassium, lane: stat}", "only the code"},
        {"{type: ORU^R01, flags: start, lane: stat}", "only alarms"}, {"{place: 4W^^, lane: stat}", "UNIT"},
        {"{type: ORM^O01^ORM_O01, lane: none}", "with its event"}, {"{type: ORU, lane: none}", "its event"},
        {"{type: ORM^O01, code: K, lane: none}", "has no code"}, {"{sender: web, lane: stat}", "uses hl7"},
        {"{code: [K, NA], lane: urgent}, {code: k, flags: HH, lane: stat}",
            "2 of hl7_rules is hidden by rule 1"},
        {"{lane: none}, {flags: XH, lane: stat}", "is hidden by rule 1"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_has(warnings_of(cases[i][0]), cases[i][1]);
    }
    assert_string_equal(
        warnings_of(
            "{code: [10839-9, Lead off], flags: [H, N/A, corrected, CRITICAL HIGH], lane: stat},"
            "{type: ORU^R40, code: LEAD OFF, lane: urgent}, {type: ORU^R32, code: BUN/CREAT, lane: stat},"
            "{type: ORU^R40, place: [3 West, 4W^^A], flags: [PM, continue], lane: stat},"
            "{type: [ORU^R30, OUL^R22], sender: [lab, web], lane: urgent}, {lane: none},"
            "{flags: HH, lane: stat, to: '#icu'}, {code: K, lane: stat}, {type: ORM^O01, lane: none}"),
        "");
}

TEST(the_patient_has_the_record_number)
{
    static const char *const cases[][2] = {{"|000-12-3456^^^SSA^SS~4711^^^NORTH^MR||Doe", "Doe, ID 4711\n"},
        {"|\"\"^^^STATE^NI~4711^^^NORTH^PI||~Doe", "Doe, ID 4711\n"},
        {"|E1^^^EPI~4711^^^MRN||Doe", "ID 4711\n"},
        {"|88^^^SOUTH^MR~9^^^X^AN~4711^^^NORTH&1.2&ISO^MR||Doe", "ID 88 (SOUTH) / 4711 (NORTH)\n"},
        {"|88~4711||Doe", "ID 88 / 4711\n"}, {"4711|000-12-3456^^^^SS||Doe", "ID 4711\n"},
        {"88|4711||Doe", "ID 4711\n"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        char message[512];
        snprintf(message, sizeof message, R01("1") "PID|1|%s\r" OBX("K", "1", "", "F"), cases[i][0]);
        transmit(message);
        assert_has(page(0, "text"), cases[i][1]);
    }
}

TEST(a_note_stays_with_its_patient)
{
    transmit(R01("1") "PID|1||1\rNTE|1||On dialysis\r" OBR("F1", "") OBX("K", "1", "", "F") OBR("F2", "")
            OBX("NA", "1", "", "F") "PID|2||2\rNTE|1||Fasting\rPID|3||3\r" OBX("K", "1", "", "F"));
    assert_has(page(0, "text"), "\nGeneral note: On dialysis");
    assert_has(page(1, "text"), "\nGeneral note: On dialysis");
    assert_string_equal(page(2, "text"), "Result\nPatient not named, ID 3\nK: 1 mmol/L");
}

TEST(each_value_has_its_time)
{
    static const char *const cases[][2] = {
        {UNDATED AT("K", "1", "202602270630") AT("NA", "2", "20260227063015"),
            "K: 1 mmol/L\nNA: 2 mmol/L\nOrder: CHEM\nObserved 2026-02-27 06:30"},
        {UNDATED AT("G", "5", "202603010800") AT("G", "9", "202603011000") AT("K", "4", ""),
            "G: 5 mmol/L at 2026-03-01 08:00\nG: 9 mmol/L at 2026-03-01 10:00\nK: 4 mmol/L\nOrder: CHEM"},
        {UNDATED "OBX|1|TX|R||Clear||||||F|||202603010800\rOBX|2|TX|R||Bleed||||||F|||202603011000\r",
            "R: Clear at 2026-03-01 08:00\nBleed at 2026-03-01 10:00\nOrder: CHEM"},
        {ORDER AT("K", "1", "202603010800"),
            "K: 1 mmol/L\nOrder: Chemistry, 2026-03-01 08:00\nOrdered by 12"},
        {UNDATED AT("K", "1", "|||||202603010900"), "K: 1 mmol/L\nOrder: CHEM\nReported 2026-03-01 09:00"},
        {UNDATED AT("K", "1", "") "SPM|1|S1||UR^Urine|||||||||||||202603010700\r",
            "K: 1 mmol/L\nOrder: CHEM\nSpecimen: Urine, collected 2026-03-01 07:00"},
        {R40 "OBX|1|ST|196670||Low\rOBX|2|NM|NIBP||70|||||||||202603010745\r",
            "Low\nNIBP: 70 at 2026-03-01 07:45\n2026-03-01 08:01"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_string_equal(body_of(cases[i][0]), cases[i][1]);
    }
}

TEST(a_fragment_without_its_patient_says_so)
{
#define FRAGMENT MSH("ORU^R01", "2", "P|2.5||part-2")
    assert_has(body_of(R01("1") POTASSIUM "DSC|part-2|F\r"), "[the rest was sent separately");
    static const char *const unnamed[] = {FRAGMENT OBX("K", "6.8", "HH", "F"),
        FRAGMENT "PID|1\r" OBX("K", "6.8", "HH", "F"), FRAGMENT OBX("NA", "112", "LL", "F") POTASSIUM};
    for (size_t i = 0; i < COUNT(unnamed); i++) {
        assert_has(transmit(unnamed[i]), "MSA|AA|2|the message continues another and has no patient");
        assert_has(page(0, "text"), "CRITICAL RESULT\nPatient not named\n");
        assert_has(page(0, "text"), "[this continues an earlier message");
    }
    assert_has(body_of(FRAGMENT POTASSIUM), "6.8");
    assert_has(transmit(MSH("ORU^R01", "3", "P|2.5||AL") OBX("K", "6.8", "HH", "F")), "MSA|AA|3");
}

TEST(point_of_care_and_specimen_results_page)
{
    assert_has(body_of(MSH("ORU^R30^ORU_R30", "1", "P|2.6") DOE "ORC|NW\r" OBR("", "12")
                       OBX("GLU", "1.2", "LL", "F")),
        "GLU: 1.2 mmol/L [LL]");
    assert_string_equal(page(0, "lane"), "stat");

    assert_has(body_of(MSH("ORU^R31", "1", "P|2.6") POTASSIUM), "6.8 mmol/L [HH]");
    assert_has(body_of(MSH("ORU^R32^ORU_R30", "1", "P|2.6") POTASSIUM), "6.8 mmol/L [HH]");

#define ORC(provider) "ORC|SC|||||||||||" provider "\r"
    transmit(R22 DOE "SPM|1|S1||SER^Serum\rOBX|1|ST|Haemolysis||3+\rSAC|\rOBR|1||F1|CHEM\r" ORC(
        "31") "TQ1|||||||||S\rNTE|1||Redrawn\r" OBX("K", "5.9", "H",
        "F") "OBR|2||F2|LIPID\r" ORC("32") "OBR|3||F3|TROP\r" ORC("33") OBX("TNT", "90", "HH",
        "F") "SPM|2|S2||UR^Urine\rNTE|1||Catheter\r"
             "OBX|1|ST|Colour||Red\rOBR|1||F4|LYTES\r" ORC("34") OBX("K", "60", "", "F"));
    static const char *const pages[][3] = {{"31", "urgent",
                                               "A\nK: 5.9 mmol/L [H]\nHaemolysis: 3+\nOrder: CHEM\nSpecimen: "
                                               "Serum\nOrdered by 31\nNote: Redrawn"},
        {"33", "stat", "A\nTNT: 90 mmol/L [HH]\nOrder: TROP\nSpecimen: Serum\nOrdered by 33"},
        {"34", "routine", "A\nColour: Red\nK: 60 mmol/L\nOrder: LYTES\nSpecimen: Urine\nNote: Catheter\n"}};
    assert_int_equal(page_count(), COUNT(pages));
    for (size_t i = 0; i < COUNT(pages); i++) {
        assert_string_equal(page(i, "to"), pages[i][0]);
        assert_string_equal(page(i, "lane"), pages[i][1]);
        assert_has(page(i, "text"), pages[i][2]);
    }
    transmit(R22 "SPM|1|S1||SER\r" OBR("F1", "") OBX("K", "7", "HH", "F"));
    assert_has(page(0, "text"), "Specimen: SER, S1");

    rig_start("", "{type: OUL^R22, lane: none}, {type: ORU^R30, lane: urgent}");
    transmit(R22 DOE OBR("F1", "") OBX("NA", "140", "N", "F") OBR("F2", "") OBX("K", "7", "HH", "F"));
    assert_true(page_count() == 1 && strcmp(page(0, "lane"), "stat") == 0);
}

TEST(a_susceptibility_names_its_organism)
{
#define ORGANISM(type, id, name) "OBX|1|" type "|ORG^Organism|" id "|" name "\r"
#define MIC(id, value, flag) "OBX|2|ST|CIP|" id "|" value "|||" flag "\r"
#define CULTURE UNDATED ORGANISM("CE", "1", "^E. coli") ORGANISM("CE", "2", "^S. aureus")
#define CHILD(parent) "OBR|2||F2|MIC||||||||||||||||||||||" parent "\r" MIC("", ">4", "R")
    static const char *const cases[][2] = {
        {CULTURE MIC("2", ">4", "R") MIC("1.1", "0.5", "S"),
            "CIP: >4 [R] (#2, Organism: S. aureus)\nCIP: 0.5 [S] (#1, Organism: E. coli)\n"
            "Organism: E. coli (#1)\nOrganism: S. aureus (#2)\n"},
        {UNDATED ORGANISM("TX", "^1^1", "E. coli") ORGANISM("TX", "^2^1", "Proteus") MIC("^2^2", "1", "S"),
            "CIP: 1 [S] (#2, Organism: Proteus)\nOrganism: E. coli\nProteus (#2)\n"},
        {UNDATED MIC("1", "Resistant", "R") MIC("2", "1", "S"), "CIP: Resistant [R] (#1)\nCIP: 1 [S] (#2)\n"},
        {UNDATED ORGANISM("CE", "1", "^E. coli") MIC("1", "1", "S"), "CIP: 1 [S]\nOrganism: E. coli\n"},
        {UNDATED "OBX|1|TX|R|1|Clear\rOBX|2|TX|R|2|lungs\rOBX|3|NM|K|3|4\r", "R: Clear\nlungs\nK: 4\n"},
        {UNDATED "OBX|1|NM|P|2.1.1.1|60\rOBX|2|NM|T|2.1.2.1|37\r", "P: 60\nT: 37\n"},
        {R01("1") DOE CHILD("600-7&Culture^1^E. coli"), "\nOrder: MIC\nFor result #1: E. coli"},
        {CULTURE CHILD("ORG^2"), "\nFor result #2"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        transmit(cases[i][0]);
        assert_has(page(page_count() - 1, "text"), cases[i][1]);
    }
    transmit_many(CULTURE, MIC("2", "1", "S"), 800, "");
    assert_has(page(0, "text"), "CIP: 1 [S] (#2)\n");
    rig_start("", "{lane: none}");
    assert_has(body_of(CULTURE MIC("2", ">4", "R~AA")),
        "(#2, Organism: S. aureus)\nOrganism: E. coli (#1)\nOrganism: S. aureus (#2)\n");
}

TEST(a_control_pages_nobody)
{
#define ROLE(role) "SPM|1|S1||SER|||||||" role "\r"
#define HIGH OBR("F1", "12") OBX("K", "7.9", "HH", "F")
    static const char *const controls[] = {R22 ROLE("Q^Control^HL70369") HIGH, R22 DOE ROLE("C") HIGH,
        R01("1") HIGH ROLE("Q"),
        R01("1") "OBR|1||||||||||||||SER^^^^^^Q&Control\r" OBX("K", "7.9", "HH", "F")};
    for (size_t i = 0; i < COUNT(controls); i++) {
        assert_has(transmit(controls[i]), "MSA|AA|");
        assert_true(page_count() == 0 && rig.notes[WP_BRIDGE_IGNORED] == i + 1);
    }
    static const char *const patients[] = {R22 ROLE("P") HIGH, R22 ROLE("R") HIGH,
        R22 ROLE("Q") HIGH ROLE("") HIGH, R01("1") HIGH ROLE("Q") ROLE("P"), R01("1") HIGH ROLE("Q") HIGH};
    for (size_t i = 0; i < COUNT(patients); i++) {
        transmit(patients[i]);
        assert_int_equal(page_count(), 1);
        assert_string_equal(page(0, "lane"), "stat");
    }
}

TEST(remarks_on_a_specimen_are_shown)
{
#define REMARKS(type, remarks) "SPM|1|S1||" type "|||||||||||||||||" remarks "\r"
    assert_has(body_of(R01("1") POTASSIUM REMARKS("^Serum", "|||HEM^Hemolyzed^HL70493~CLOT")),
        "Specimen: Serum; condition: Hemolyzed; condition: CLOT\n");
    assert_has(body_of(R22 DOE REMARKS("^Serum", "RH^Hemolysis|P^Poor") HIGH),
        "Specimen: Serum; REJECTED: Hemolysis; quality: Poor\n");
    assert_has(body_of(R01("1") POTASSIUM REMARKS("SER", "") REMARKS("UR", "") REMARKS("PLAS", "|||HEM")),
        "Specimen: SER\nSpecimen: UR\nSpecimen: PLAS; condition: HEM\n");
}

TEST(a_note_outside_its_field_is_shown)
{
#define NOTES "NTE|1|L||Redraw\rNTE|2|L||RE^Remark\rNTE|3|L|Called|X\r"
    assert_has(body_of(R01("1") POTASSIUM NOTES), "\nNote: Redraw\nCalled\nOrder");
    assert_has(body_of(R40 "OBX|1|ST|196670||Low\r" NOTES), "Low\nRedraw\nCalled\n2026");
}

TEST(a_devices_codes_read_as_words)
{
    static const char *const cases[][2] = {{"ST|199684^MDC_EVT_ECG_ASYSTOLE^MDC||", "Asystole"},
        {"ST|199684||", "Asystole"}, {"ST|199684^MDC_EVT_ECG_ASYSTOLE^MDC||***ASYSTOLE", "***ASYSTOLE"},
        {"ST|199806^MDC_EVT_ECG_V_FIB^MDC||***", "Ventricular fibrillation: ***"},
        {"CWE|196616^MDC_EVT_ALARM^MDC||199832^MDC_EVT_ECG_V_TACHY^MDC", "Ventricular tachycardia"},
        {"ST|196616^MDC_EVT_ALARM^MDC||196940^MDC_EVT_FLUID_LINE_OCCL^MDC", "Fluid line occlusion"},
        {"ST|196674^MDC_EVT_LO_VAL_LT_LIM^MDC||", "Value below limit"}, {"ST|196674||", "Low"},
        {"ST|196616||MDC_EVT_BATT_LO", "Battery low"}, {"ST|0^MDCX_EVT_ECG_NEW_THING^MDC||", "ECG NEW thing"},
        {"NM|1^MDC_FLOW_FLUID_PUMP^MDC||5|2^MDC_DIM_MILLI_L_PER_HR^MDC", "Flow fluid pump: 5 mL/h"},
        {"NM|147842^^MDC||30|2^MDC_DIM_BEAT_PER_MIN^MDC", "Heart rate: 30 /min"},
        {"NM|X||5|2^MDC_DIM_MEGA_G^MDC", "X: 5 MDC_DIM_MEGA_G"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        char message[512], expected[128];
        snprintf(message, sizeof message, R40 "OBX|1|%s\r", cases[i][0]);
        snprintf(expected, sizeof expected, "%s\n2026-03-01 08:01", cases[i][1]);
        assert_string_equal(body_of(message), expected);
    }
    assert_has(body_of(ORDER OBX("199684", "1", "", "F")), "199684: 1");

    transmit(R40 "OBX|1|ST|0^MDCX_EVT_TTHOR_APNEA^MDC\rOBR|1||9\rOBX|1|ST|0^MDCX_EVT_HW_FAULT^MDC\r");
    assert_true(page(1, "alert_key")[0] && strcmp(page(0, "condition"), page(1, "condition")) != 0);
}

TEST(headers_and_waveforms_are_no_values)
{
#define HEADER "OBX|1||69965^MDC_DEV_MON_PHYSIO_MULTI_PARAM_MDS^MDC|1.0.0.0|||||||X|||202603010801\r"
#define WAVE "OBX|3|NA|131330^MDC_ECG_ELEC_POTL_II^MDC||1^5^-3^80|uV\r"
    assert_string_equal(body_of(UNDATED HEADER "OBX|2||69798^^MDC||||||||X\r" WAVE
                                               "OBX|4|NM|150456^MDC_PULS_OXIM_SAT_O2^MDC||||||||X\r"),
        "ECG lead II: [waveform not shown]\nSpO2: no value, cancelled or not obtainable\nOrder: CHEM\n"
        "Observed 2026-03-01 08:01");
    assert_has(body_of(UNDATED "OBX|1||K^Potassium||||||||X\r"), "Potassium: no value, cancelled");

    rig_start("", "{code: MDC_EVT_ECG_ASYSTOLE, lane: stat}");
    assert_string_equal(body_of(R40 HEADER "OBX|2|ST|199684^MDC_EVT_ECG_ASYSTOLE^MDC\r"
                                           "OBR|2||9|69122^MDC_OBS_WAVE_NONCTS^MDC\r" HEADER WAVE),
        "Asystole\n[waveform not shown]\n2026-03-01 08:01");
    assert_true(page_count() == 1 && strcmp(page(0, "lane"), "stat") == 0);
}
