/* A section is known by the suffix of OBX-3 (HL7 v2 chapter 7), its LOINC code or its name. */
#include "bridge/hl7/narrative.h"

#include <sys/param.h>

#include "bridge/hl7/display.h"

#define HEADING_SIZE 60u
#define SUBJECTS "organism microorganism bacteria isolate culture specimen site source tissue part 22633-2"

static const char *const sections[] = {[WP_HL7_FINDINGS] = "GDT REC 59776-5 findings",
    [WP_HL7_IMPRESSION] = "IMP 19005-8 impression conclusion",
    [WP_HL7_ADDENDUM] = "ADT 55107-7 addendum"};

enum wp_hl7_narrative wp_hl7_narrative_of(const struct wp_hl7_delimiters *delimiters, struct wp_slice obx)
{
    struct wp_slice type = wp_hl7_code(delimiters, wp_hl7_field(delimiters, obx, 2), 1);
    struct wp_slice test = wp_hl7_field(delimiters, obx, 3), text = wp_hl7_field(delimiters, obx, 5);
    struct wp_slice id = wp_hl7_code(delimiters, test, 1), name = wp_hl7_code(delimiters, test, 2);
    if (!wp_hl7_is_any(type, "TX FT ST")) {
        return WP_HL7_NO_TEXT;
    }
    if (wp_hl7_mentions(wp_slice(text.data, MIN(text.size, HEADING_SIZE)), wp_text_slice("addendum"))) {
        return WP_HL7_ADDENDUM;
    }
    bool is_text = !wp_hl7_is_any(type, "ST"); /* A string with the code IMP may be about imipenem. */
    for (enum wp_hl7_narrative kind = WP_HL7_FINDINGS; kind <= WP_HL7_ADDENDUM; kind++) {
        if (wp_hl7_is_any(wp_hl7_part(id, delimiters->subcomponent, 2), sections[kind]) ||
            ((is_text || id.size > 3) && wp_hl7_is_any(id, sections[kind])) ||
            (name.size > 3 && wp_hl7_is_any(name, sections[kind]))) {
            return kind;
        }
    }
    return is_text ? WP_HL7_OTHER_TEXT : WP_HL7_NO_TEXT;
}

bool wp_hl7_names_subject(const struct wp_hl7_delimiters *delimiters, struct wp_slice obx)
{
    bool names = wp_hl7_is_any(wp_hl7_field(delimiters, obx, 2), "CE CWE CNE");
    for (struct wp_slice rest = wp_text_slice(SUBJECTS); rest.size > 0 && !names;) {
        names = wp_hl7_mentions(wp_hl7_field(delimiters, obx, 3), wp_hl7_take(&rest, ' '));
    }
    return names;
}
