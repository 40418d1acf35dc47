/* A result reads as the laboratory meant it, and pages although a part of its message is not understood. */
#include "tests/support/test.h"
#include "tests/unit/bridge/hl7_rig.h"

#define ORDER R01("1") DOE OBR("F1", "12")
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define RTF "{\\rtf1\\ansi\\deff0{\\fonttbl{\\f0 Arial;}{\\f1\\fcharset2 Symbol;}{\\f2\\fcharset204 Arial;}}"
#define NEXT_OBX "|||AA|||F\rOBX|2|TX|R^CT||"

TEST_FIXTURE(set_up, tear_down);

TEST(off_scale_is_critical_unless_provably_in_range)
{
    static const char *const cases[][4] = {{"<^3", "<14", "<", "routine"}, {"<3", "0-14", "<", "routine"},
        {"3", "<=14 ng/L", "<", "routine"}, {"<0,010", "0,00 - 0,04", "<", "routine"},
        {"<14", "<14", "<", "routine"}, {">^90", "≥60", ">", "routine"},
        {"<3", "<14", "<^Off scale low^HL70078", "routine"}, {"<0.6", "3.9-5.5", "<", "stat"},
        {"<4", "3.9-5.5", "<", "stat"}, {"4", "3.9-5.5", "<", "stat"}, {">10", "<14", ">", "stat"},
        {"10", "0-14", ">", "stat"}, {">3", "<14", "<", "stat"}, {"<20", "<14", "<", "stat"},
        {"<=14", "<14", "<", "stat"}, {"<3", "", "<", "stat"}, {"", "<14", "<", "stat"},
        {"<3", "<14 ug/L", "<", "stat"}, {"<1,000", "<14", "<", "stat"}, {">90", ">1.000", ">", "stat"},
        {"<0", "0-14", "<", "stat"}, {"<1", "-2-2", "<", "stat"}, {"<^1^:^80", "<14", "<", "stat"},
        {"<3~900", "<14", "<", "stat"}, {"<3", "<14", "<~LL", "stat"}, {"<3", "<14", "<,>", "stat"},
        {"<3", "<14", "<!", "stat"}, {"<3", "<14", "<^Critical", "stat"}, {"<3", "<14", "<~XH", "urgent"},
        {">60", "> OR = 60", ">", "routine"}, {"<=5", "< or = 5", "<", "routine"},
        {"<3", "(0 to 5)", "<", "routine"}, {"<3", "(2 to 5)", "<", "stat"},
        {"<3", "(<5) (men)", "<", "stat"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        char message[512];
        snprintf(message, sizeof message, ORDER "OBX|1|SN|T||%s|ng/L|%s|%s|||F\r", cases[i][0], cases[i][1],
            cases[i][2]);
        transmit(message);
        if (strcmp(page(0, "lane"), cases[i][3]) != 0) {
            fail_msg("%s: %s", page(0, "lane"), page(0, "text"));
        }
    }
}

/* The page of a critical report. `seam` is put after its first `first` bytes, and after each `step` more. */
static const char *report_page(const char *source, bool escapes, const char *seam, size_t first, size_t step)
{
    char value[1024] = "", message[4096], *end = value;
    for (const char *at = source; *at; at++) {
        end = stpcpy(end, escapes && *at == '\\' ? "\\E\\" : (const char[]){*at, '\0'});
    }
    end = stpcpy(message, ORDER "OBX|1|TX|R^CT||");
    for (size_t i = 0; value[i]; i++) {
        if (i >= first && (i - first) % step == 0) {
            end = stpcpy(end, seam);
        }
        *end++ = value[i];
    }
    stpcpy(end, "|||AA|||F\r");
    assert_has(transmit(message), "MSA|AA|1\r");
    assert_string_equal(page(0, "lane"), "stat");
    return page(0, "text");
}

TEST(formatted_text_keeps_its_words_and_signs)
{
    static const char *const cases[][2] = {
        {RTF "{\\*\\generator X;}\\pard{\\b IMPRESSION:}\\par Acute bleed.\\par}",
            "IMPRESSION:\nAcute bleed."},
        {RTF "{\\strike No} bleed, {\\deleted left}{\\v old}}",
            "[struck out: No] bleed, [struck out: left][hidden: old]"},
        {RTF "2 x 10{\\super 9}/L, log{\\sub 10}5}", "2 x 10^9/L, log10 5"},
        {RTF "5 {\\f1 m}g {\\f1\\'b3}3}", "5 [in Greek letters: m]g [in the font Symbol: ≥]3"},
        {RTF "\\'b5g {\\f2\\'ed\\'e5\\'f2} \\u8804?5 \\u8805\\'3d6 \\u8805 7}", "µg нет ≤5 ≥6 ≥7"},
        {RTF "a<b> &lt; \\{1\\_2\\}\\~no}", "a<b> &lt; {1-2} no"},
        {RTF "\\intbl K\\cell\\cell 6\\cell\\row}", "K | | 6 |"},
        {RTF "{\\*\\shppict{\\pict 89ab}}{\\shp{\\*\\shpinst{\\sp 1}{\\shptxt Call}}}}",
            "[image not shown] [aside: Call]"},
        {RTF "{\\field{\\*\\fldinst FORMCHECKBOX}{\\fldrslt}} bleed}", "[sign or choice not shown] bleed"},
        {RTF "{\\ul MIC >4:} \\ul >\\ulnone 8}", "MIC >4: [underlined: >]8"},
        {"<u>Size</u> 5<u>+</u>2", "Size 5[underlined: +]2"},
        {"See: " RTF "bleed} Phoned", "See: bleed\nPhoned"},
        {RTF "There is", "There is\n[the formatted text is incomplete or damaged; look it up]"},
        {RTF "A\\par~no bleed\\par" NEXT_OBX "5 mm\\" NEXT_OBX "no shift}", "A\nno bleed\n5 mm\nno shift"},
        {RTF "\\intbl LM\\nestcell{\\loch~0}\\nestcell{\\nonesttables\\par}CX}", "LM | 0 |\nCX"},
        {RTF "2~3 cm}", "2[unclear: ~]3 cm"}, {RTF "\\fs20" NEXT_OBX "5 mm}", "[unclear: 5] mm"},
        {"<p><s>No</s> bleed &gt;5 x10<sup>9</sup></p>", "[struck out: No] bleed >5 x10^9"},
        {"<b>AMP</b> <S>~<no growth> a<b and c>d ~5", "AMP <S>\n<no growth> a<b and c>d ~5"},
        {"<html><style>" NEXT_OBX "p {color:red}</style><del>no" NEXT_OBX "new</del> bleed</html>",
            "[struck out: no new] bleed"},
        {"<LOD, was >5 <I> {x}", "<LOD, was >5 <I> {x}"},
        {"e1xydGYxIEF9", "[encoded document, which cannot be read here; look it up] e1xydGYxIEF9"}};
    for (size_t i = 0; i < 2 * COUNT(cases); i++) {
        char expected[256];
        snprintf(expected, sizeof expected, "\nCT: %s [AA]\nOrder", cases[i / 2][1]);
        assert_has(report_page(cases[i / 2][0], i % 2, "", 0, 1), expected);
    }
}

TEST(a_document_may_be_divided_anywhere)
{
    static const char source[] = RTF "\\pard\\fs20 {\\strike No} bleed\\par shift \\u8805?12 \\'b5m\\par}";
    for (size_t size = 32; size < 80; size++) {
        const char *expected = "\nCT: [struck out: No] bleed\nshift ≥12 µm [AA]\nOrder";
        assert_has(report_page(source, true, NEXT_OBX, size, size), expected);
        assert_has(report_page(source, true, "~", size, size), expected);
    }
    for (size_t first = 32; first < 2 * sizeof source; first++) {
        const char *text = report_page(source, true, NEXT_OBX, first, SIZE_MAX);
        assert_has(text, "[struck out: No] bleed\nshift ≥12 µm");
    }
}

TEST(the_segments_around_a_document_keep_their_meaning)
{
    transmit(ORDER "OBX|1|TX|R||" RTF "Acute ||||||F\rOBX|2|TX|R||bleed}|||AA|||C\rOBX|3|TX|R||Phoned\r"
                   "NTE|1||" RTF "Read \rNTE|2||back}\r");
    assert_string_equal(page(0, "lane"), "stat");
    assert_has(page(0, "text"), "CORRECTED: R: Acute bleed\n[AA]\nPhoned\nNote: Read back\n");
    transmit(ORDER "OBX|1|TX|R||" RTF "{\\pict 00\rOBX|2|TX|K||6.8|||HH\r");
    assert_has(page(0, "text"), "K: 6.8 [HH]");
}

TEST(segment_names_may_be_in_lower_case)
{
    transmit(R01("1") POTASSIUM "pid|2||88||Roe\rObr|1||F2|US\robx|1|TX|R||Ruptured\rsac|||AA\r");
    assert_string_equal(page(1, "lane"), "stat");
    assert_has(page(1, "text"), "Roe, ID 88\nR: Ruptured\nsac [AA]");
}

TEST(a_readable_result_pages_with_a_warning)
{
    static const char *const cases[][3] = {
        {MSH("ORU^R01", "1", "P|V2.5") POTASSIUM, "stat", "MSA|AA|1|the version"},
        {MSH("ORU^R01", "1", "X|2.5") POTASSIUM, "stat", "ERR|||0^^HL70357|W||||the processing ID"},
        {MSH("ORU^R03", "1", "P|2.3") POTASSIUM, "stat", "MSA|AA|1|the message type"},
        {MSH("ORU_R01", "1", "P|2.5") POTASSIUM, "stat", "MSA|AA|1|the message type"},
        {MSH("", "1", "P|2.5") POTASSIUM, "stat", "MSA|AA|1|the message type"},
        {"MSH|^~\\&|LAB||||20260301|ORU^R01|1|P|2.5\r" POTASSIUM, "stat", "the message type"},
        {ORDER OBX("K", "6.8", "XH", "F"), "urgent", "MSA|AA|1|a flag"},
        {ORDER OBX("K", "4.1", "", "Q"), "routine", "MSA|AA|1|a status"},
        {ORDER "TQ1|1||||||||CITO\r" OBX("K", "4.1", "", "F"), "urgent", "MSA|AA|1|the priority"},
        {ORDER "OBX|1|NM|K||6\rADD\rDSC|2\r", "urgent", "MSA|AA|1|a segment continues"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        memset(rig.notes, 0, sizeof rig.notes);
        assert_has(transmit(cases[i][0]), cases[i][2]);
        assert_string_equal(page(0, "lane"), cases[i][1]);
        assert_true(rig.notes[WP_BRIDGE_WARNING] + rig.notes[WP_BRIDGE_UNKNOWN_FLAG] > 0);
    }
    assert_has(page(0, "text"), "K: 6 [cut]");
    assert_has(transmit(ORDER "OBX|1|NM|K||6\rADD|.8|\rADD|||HH\r"), "MSA|AA|1\r");
    assert_has(page(0, "text"), "K: 6.8 [HH]");
}

TEST(test_data_and_rules_stand_in_a_doubtful_message)
{
    rig_start("", "{type: ORU^R42, lane: none}, {type: ORU^R01, lane: none}");
    static const char *const silent[] = {MSH("ORU^R01", "1", "Test|2.5") POTASSIUM,
        MSH("ORU^R03", "1", "T|3") POTASSIUM, "MSH|^~\\&|LAB||||20260301|ORU^R01|1|T|2.5\r" POTASSIUM,
        MSH("|ORU^R01", "1", "T|2.5") POTASSIUM, MSH("ORU^R42", "1", "P|2.6") POTASSIUM,
        MSH("ORU^R03", "1", "P|2.5") DOE OBX("K", "4.1", "N", "F")};
    for (size_t i = 0; i < COUNT(silent); i++) {
        assert_has(transmit(silent[i]), "MSA|AA|");
        assert_int_equal(page_count(), 0);
    }
}

TEST(a_doubtful_end_cancels_nothing)
{
    static const char *const cases[][4] = {{"P", "inactive", "cancel", "MSA|AA|1\r"},
        {"X", "inactive", "(none)", "ends no page"}, {"P", "active", "(none)", "stays open"},
        {"P", "odd", "(none)", "stays open"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        char message[512];
        snprintf(message, sizeof message,
            MSH("ORU^R40", "1", "%s|2.6") DOE
            "OBR|1||9\rOBX|1|ST|196880||Lead off\rOBX|2|ST|68481||end\rOBX|3|ST|68482||%s\r",
            cases[i][0], cases[i][1]);
        assert_has(transmit(message), cases[i][3]);
        assert_string_equal(page(0, "action"), cases[i][2]);
    }
}
