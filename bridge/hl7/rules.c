/* Conditions are lists, of which one entry must match. They ignore ASCII case. */
#include "bridge/hl7/rules.h"

#include <sys/param.h>

#include "base/assert.h"

static bool has_word(struct wp_slice code, const char *words)
{
    bool found = false;
    while (!found && code.size > 0) {
        found = wp_hl7_is_any(wp_hl7_flag_word_next(&code), words);
    }
    return found;
}

void wp_hl7_flags_add(
    struct wp_hl7_subject *subject, const struct wp_hl7_delimiters *delimiters, struct wp_slice field)
{
    while (field.size > 0) {
        struct wp_slice flag = wp_hl7_take(&field, delimiters->repetition);
        struct wp_slice code = wp_hl7_code(delimiters, flag, 1);
        if (code.size == 0) {
            code = wp_hl7_code(delimiters, flag, 2);
        }
        struct wp_slice critical = wp_hl7_critical_flag(delimiters, flag, subject->excused_flag);
        if (subject->alarm && has_word(code, "PH")) {
            subject->critical = wp_text_slice("PH");
            subject->critical_code = code;
        } else if (critical.size > 0 && !(subject->alarm && wp_hl7_is_any(subject->critical, "PH")) &&
                   wp_hl7_flag_kind(critical) > wp_hl7_flag_kind(subject->critical)) {
            subject->critical = critical;
            subject->critical_code = code;
        }
        unsigned at = 0;
        while (at < subject->flag_count && !wp_hl7_same(subject->flags[at], code)) {
            at++;
        }
        if (code.size > 0 && at == subject->flag_count && at < WP_HL7_FLAGS_MAX) {
            subject->flags[subject->flag_count++] = code;
        } else if (code.size > 0 && at == WP_HL7_FLAGS_MAX && wp_hl7_flag_kind(code) == WP_HL7_FLAG_UNKNOWN) {
            subject->flags[at - 1] = code;
        }
    }
}

bool wp_hl7_has_flag(const struct wp_hl7_subject *subject, const char *words)
{
    bool found = false;
    for (unsigned i = 0; i < subject->flag_count; i++) {
        found = found || has_word(subject->flags[i], words);
    }
    return found;
}

bool wp_hl7_lists(const char *list, const struct wp_slice *values, size_t count)
{
    for (struct wp_slice entry; (entry = wp_bridge_list_next(&list)).size > 0;) {
        for (size_t i = 0; i < count; i++) {
            if (wp_hl7_same(entry, values[i])) {
                return true;
            }
        }
    }
    return false;
}

static bool lists_flag(const char *list, const struct wp_hl7_subject *subject)
{
    for (unsigned i = 0; i < subject->flag_count; i++) {
        for (struct wp_slice rest = subject->flags[i], word;
            (word = wp_hl7_flag_word_next(&rest)).size > 0;) {
            if (word.size < subject->flags[i].size && wp_hl7_lists(list, &word, 1)) {
                return true;
            }
        }
    }
    return wp_hl7_lists(list, subject->flags, subject->flag_count) ||
           wp_hl7_lists(list, &subject->critical, 1) || wp_hl7_lists(list, &subject->stage, 1);
}

static bool matches(const struct wp_bridge_hl7_rule *rule, const struct wp_hl7_subject *subject)
{
    const struct wp_slice sender = wp_text_slice(subject->sender);
    const struct wp_slice places[] = {subject->parties->values[WP_BRIDGE_HL7_BED][0],
        subject->parties->values[WP_BRIDGE_HL7_ROOM][0], subject->parties->values[WP_BRIDGE_HL7_UNIT][0]};
    return (!rule->sender[0] || wp_hl7_lists(rule->sender, &sender, 1)) &&
           (rule->type[0] ? wp_hl7_lists(rule->type, &subject->type, 1) : !subject->foreign) &&
           (!rule->code[0] || wp_hl7_lists(rule->code, subject->codes, WP_HL7_CODES_MAX)) &&
           (!rule->place[0] || wp_hl7_lists(rule->place, places, sizeof places / sizeof places[0])) &&
           (!rule->flags[0] || lists_flag(rule->flags, subject));
}

static bool may_lower(const struct wp_bridge_hl7_rule *rule, const struct wp_hl7_subject *subject)
{
    if (subject->critical.size > 0) {
        /* With "H^^^HH", a rule for H does not speak of the critical flag. */
        bool in_code = memmem(subject->critical_code.data, subject->critical_code.size,
            subject->critical.data, subject->critical.size);
        return wp_hl7_lists(rule->flags, &subject->critical, 1) ||
               (in_code && wp_hl7_lists(rule->flags, &subject->critical_code, 1)) ||
               (subject->follows && wp_hl7_lists(rule->flags, &subject->stage, 1));
    }
    return !subject->corrected || wp_hl7_lists(rule->flags, &subject->stage, 1);
}

static bool is_known(
    const struct wp_bridge_config *config, const struct wp_hl7_subject *subject, struct wp_slice code)
{
    struct wp_slice rest = code, word;
    do {
        word = wp_hl7_flag_word_next(&rest);
    } while (wp_hl7_flag_kind(word) != WP_HL7_FLAG_UNKNOWN ||
             (subject->alarm && wp_hl7_is_any(word, WP_HL7_ALARM_FLAGS)));
    bool known = word.size == 0 || wp_hl7_same(code, subject->critical_code);
    for (uint32_t i = 0; i < config->hl7_rules_count && !known; i++) {
        const struct wp_bridge_hl7_rule *rule = &config->hl7_rules[i];
        known = (wp_hl7_lists(rule->flags, &code, 1) || wp_hl7_lists(rule->flags, &word, 1)) &&
                matches(rule, subject);
    }
    return known;
}

struct wp_hl7_route wp_hl7_route(
    const struct wp_bridge_config *config, const struct wp_hl7_subject *subject, struct wp_hl7_route usual)
{
    Wp__Lane lane_min = subject->has_misplaced_flag ? WP__LANE__URGENT : WP__LANE__ROUTINE;
    for (unsigned i = 0; i < subject->flag_count && usual.unknown_flag.size == 0; i++) {
        if (!is_known(config, subject, subject->flags[i])) {
            usual.unknown_flag = subject->flags[i];
            lane_min = WP__LANE__URGENT;
        }
    }
    usual.lane = MAX(usual.lane, lane_min);
    for (uint32_t i = 0; i < config->hl7_rules_count; i++) {
        const struct wp_bridge_hl7_rule *rule = &config->hl7_rules[i];
        if (!matches(rule, subject)) {
            continue;
        }
        struct wp_hl7_route route = usual;
        route.pages = wp_bridge_lane_parse(wp_text_slice(rule->lane), &route.lane);
        route.is_named = rule->code[0] && !rule->flags[0];
        route.is_withheld = route.is_named && !route.pages;
        if (rule->to[0]) {
            route.to = rule->to;
        }
        if (may_lower(rule, subject) && (route.pages || lane_min == WP__LANE__ROUTINE)) {
            route.lane = MAX(route.lane, lane_min);
            return route;
        }
        if (route.pages) {
            route.lane = MAX(route.lane, usual.lane);
            return route;
        }
    }
    return usual;
}

static void recipient_add(struct wp_bridge_page *page, struct wp_slice recipient)
{
    unsigned at = 0;
    while (at < page->to_count && !wp_hl7_same(page->to[at], recipient)) {
        at++;
    }
    if (at == page->to_count && at < WP_BRIDGE_CANDIDATES_MAX &&
        recipient.size <= WP_BRIDGE_CANDIDATE_SIZE_MAX) {
        page->to[page->to_count++] = recipient;
    }
}

void wp_hl7_recipients_set(struct wp_hl7_message *message, const char *to,
    const struct wp_hl7_parties *parties, struct wp_bridge_page *page)
{
    /* Second values get only the places that the list's entries leave. */
    unsigned entries = 0;
    for (const char *list = to; wp_bridge_list_next(&list).size > 0;) {
        entries++;
    }
    WP_ASSERT(entries <= WP_BRIDGE_CANDIDATES_MAX);
    for (struct wp_slice entry; (entry = wp_bridge_list_next(&to)).size > 0; entries--) {
        struct wp_bridge_hl7_recipient recipient;
        bool valid = wp_bridge_hl7_recipient_parse(entry, &recipient);
        WP_ASSERT(valid);
        if (recipient.party == WP_BRIDGE_HL7_PARTY_COUNT) {
            recipient_add(page, entry);
            continue;
        }
        unsigned room = WP_BRIDGE_CANDIDATES_MAX - (entries - 1);
        for (size_t i = 0; i < 2 && page->to_count < room; i++) {
            struct wp_slice value = parties->values[recipient.party][i];
            if (value.size > 0) {
                value = wp_hl7_join(message, recipient.before, "", value, "");
                recipient_add(page, wp_hl7_join(message, value, "", recipient.after, ""));
            }
        }
    }
}
