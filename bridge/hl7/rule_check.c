/* Judges rules by what rules.c compares them with. It assumes the usual delimiters. */
#include "bridge/hl7/rule_check.h"

#include <ctype.h>
#include <stdio.h>

#include "bridge/hl7/flag.h"
#include "bridge/hl7/nomenclature.h"
#include "bridge/hl7/rules.h"

#define PAGING_PHASES "start start_only present tpoint escalate deescalate de-escalate update continue"
#define QUIET_PHASES "inactivate acknowledged end stop reset"

/* Returns why an entry of a rule's list cannot match, or NULL. */
typedef const char *entry_check(const struct wp_bridge_hl7_rule *rule, struct wp_slice entry);

static bool has_any(struct wp_slice entry, const char *bytes)
{
    return strcspn((const char *)entry.data, bytes) < entry.size;
}

static bool admits_type(const struct wp_bridge_hl7_rule *rule, const char *types)
{
    bool admits = !rule->type[0];
    const char *list = rule->type;
    for (struct wp_slice type; (type = wp_bridge_list_next(&list)).size > 0;) {
        admits = admits || wp_hl7_is_any(type, types);
    }
    return admits;
}

static const char *type_check(const struct wp_bridge_hl7_rule *rule, struct wp_slice entry)
{
    if (wp_hl7_is_any(entry, "ORU") || (entry.size != 3 && (entry.size != 7 || entry.data[3] != '^'))) {
        return "write a type with its event, such as ORU^R01";
    }
    if (!wp_hl7_is_any(entry, WP_BRIDGE_HL7_PAGING_TYPES) &&
        (rule->code[0] || rule->flags[0] || rule->place[0])) {
        return "this type has no code, flags or place";
    }
    return NULL;
}

static const char *code_check(const struct wp_bridge_hl7_rule *rule, struct wp_slice entry)
{
    if (has_any(entry, "|^~")) {
        return "write only the code, and separate codes with commas";
    }
    /* An alarm's event may be a text, such as "Lead off" or "LEAD OFF". */
    bool is_list = has_any(entry, " ;"), is_upper_case = !has_any(entry, "abcdefghijklmnopqrstuvwxyz");
    bool of_alarms = rule->type[0] && admits_type(rule, WP_BRIDGE_HL7_ALARM_TYPE);
    for (struct wp_slice rest = entry, word; (word = wp_hl7_flag_word_next(&rest)).size > 0;) {
        is_list = is_list && (isdigit(word.data[0]) || wp_hl7_is_term(word) ||
                                 (!of_alarms && (word.size < 4 || is_upper_case)));
    }
    if (is_list) {
        return "separate codes with commas, unless the sender writes this as one code";
    }
    return NULL;
}

static const char *place_check(const struct wp_bridge_hl7_rule *rule, struct wp_slice entry)
{
    (void)rule;
    if (has_any(entry, "|~") || entry.data[entry.size - 1] == '^' || wp_hl7_part(entry, '^', 4).size > 0) {
        return "write UNIT, UNIT^ROOM or UNIT^ROOM^BED, and separate places with commas";
    }
    return NULL;
}

static const char *flag_check(const struct wp_bridge_hl7_rule *rule, struct wp_slice entry)
{
    /* A laboratory may send "CRITICAL HIGH" as one flag, but "H HH" is meant as a list. */
    bool is_list = has_any(entry, " ;/") && !wp_hl7_is_any(entry, "N/A");
    for (struct wp_slice rest = entry, word; (word = wp_hl7_flag_word_next(&rest)).size > 0;) {
        while (word.size > 0) {
            struct wp_slice part = wp_hl7_take(&word, '/');
            is_list = is_list && (part.size < 4 || wp_hl7_is_any(part, "corrected " PAGING_PHASES));
        }
    }
    if (is_list || has_any(entry, "|^~")) {
        return "write only the flag, and separate flags with commas";
    }
    if (wp_hl7_is_any(entry, QUIET_PHASES)) {
        return "rules do not apply to this phase, which never pages";
    }
    if ((wp_hl7_is_any(entry, PAGING_PHASES) && !admits_type(rule, WP_BRIDGE_HL7_ALARM_TYPE)) ||
        (wp_hl7_is_any(entry, "corrected") && !admits_type(rule, WP_BRIDGE_HL7_RESULT_TYPES))) {
        return "only alarms have phases, and only results are corrected";
    }
    return NULL;
}

/* Whether a condition holds wherever `narrow` does. */
static bool includes(const char *wide, const char *narrow)
{
    bool all = narrow[0];
    for (struct wp_slice entry; all && (entry = wp_bridge_list_next(&narrow)).size > 0;) {
        all = wp_hl7_lists(wide, &entry, 1);
    }
    return all || !wide[0];
}

/* `lane: none` passes on what is critical or corrected, unless it lists the flag. */
static bool hides(const struct wp_bridge_hl7_rule *earlier, const struct wp_bridge_hl7_rule *rule)
{
    bool wants_rest = !rule->flags[0];
    const char *list = rule->flags;
    for (struct wp_slice flag; !earlier->flags[0] && (flag = wp_bridge_list_next(&list)).size > 0;) {
        wants_rest = wants_rest || wp_hl7_flag_kind(flag) > WP_HL7_FLAG_NOT_CRITICAL ||
                     wp_hl7_is_any(flag, "PH corrected");
    }
    if (wants_rest && wp_hl7_is_any(wp_text_slice(earlier->lane), "none")) {
        return false;
    }
    return includes(earlier->sender, rule->sender) && includes(earlier->code, rule->code) &&
           includes(earlier->place, rule->place) && includes(earlier->flags, rule->flags) &&
           includes(earlier->type, rule->type) &&
           (earlier->type[0] || admits_type(rule, WP_BRIDGE_HL7_PAGING_TYPES));
}

static bool has_sender(const struct wp_bridge_config *config, const struct wp_bridge_hl7_rule *rule)
{
    bool found = !rule->sender[0];
    for (uint32_t i = 0; i < config->senders_count && !found; i++) {
        const struct wp_slice name = wp_text_slice(config->senders[i].name);
        found =
            (config->senders[i].protocol_set & 1U << WP_BRIDGE_HL7) && wp_hl7_lists(rule->sender, &name, 1);
    }
    return found;
}

void wp_hl7_rules_check(const struct wp_bridge_config *config, void (*warn)(const char *text))
{
    char text[256];
    for (uint32_t i = 0; i < config->hl7_rules_count; i++) {
        const struct wp_bridge_hl7_rule *rule = &config->hl7_rules[i];
        const struct {
            const char *key, *list;
            entry_check *check;
        } conditions[] = {{"type", rule->type, type_check}, {"code", rule->code, code_check},
            {"place", rule->place, place_check}, {"flags", rule->flags, flag_check}};
        for (size_t k = 0; k < sizeof conditions / sizeof conditions[0]; k++) {
            const char *list = conditions[k].list;
            for (struct wp_slice entry; (entry = wp_bridge_list_next(&list)).size > 0;) {
                const char *fault = conditions[k].check(rule, entry);
                if (fault) {
                    snprintf(text, sizeof text, "rule %u of hl7_rules: \"%.*s\" in \"%s\" never matches; %s",
                        i + 1, (int)wp_hl7_cut(entry, 64), (const char *)entry.data, conditions[k].key,
                        fault);
                    warn(text);
                }
            }
        }
        uint32_t earlier = 0;
        while (earlier < i && !hides(&config->hl7_rules[earlier], rule)) {
            earlier++;
        }
        if (earlier < i) {
            snprintf(text, sizeof text, "rule %u of hl7_rules is hidden by rule %u; move it before that rule",
                i + 1, earlier + 1);
            warn(text);
        }
        if (!has_sender(config, rule)) {
            snprintf(
                text, sizeof text, "rule %u of hl7_rules never matches; none of its senders uses hl7", i + 1);
            warn(text);
        }
    }
}
