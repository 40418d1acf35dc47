/* A troponin of "<3" with the range "<14" is normal, and a glucose of "<0.6" with "3.9-5.5" is not. Comparing
 * the number with the range would be wrong, because the true value lies anywhere beyond the number. The range
 * must therefore be open on the same side. A range from 0 counts as open below.
 *
 * Both fields must be understood to their last byte: "<14 (men)" and "<14 ug/L" for ng/L prove nothing. */
#include "bridge/hl7/range.h"

#include <ctype.h>

#define DIGITS_MAX 15u /* A double tells such numbers apart. */

struct bound {
    uint8_t side; /* '<', '>', or 0 for a bare number. */
    bool is_strict;
    double least, most; /* They differ for "1,000", which may be one or a thousand. */
};

static bool prefix_take(struct wp_slice *rest, const char *prefix)
{
    size_t size = strlen(prefix);
    if (rest->size < size || !wp_hl7_same(wp_slice(rest->data, size), wp_text_slice(prefix))) {
        return false;
    }
    *rest = wp_hl7_trim(wp_slice(rest->data + size, rest->size - size));
    return true;
}

static void comparator_take(struct wp_slice *rest, struct bound *bound)
{
    static const struct {
        const char *text;
        uint8_t side;
    } comparators[] = {{"<=", '<'}, {"< or =", '<'}, {"≤", '<'}, {"<", '<'}, {">=", '>'}, {"> or =", '>'},
        {"≥", '>'}, {">", '>'}};
    for (size_t i = 0; i < sizeof comparators / sizeof comparators[0]; i++) {
        if (prefix_take(rest, comparators[i].text)) {
            bound->side = comparators[i].side;
            bound->is_strict = strlen(comparators[i].text) == 1;
            return;
        }
    }
}

static bool number_take(struct wp_slice *rest, struct bound *bound)
{
    uint64_t whole = 0, scale = 1;
    size_t size = 0;
    bool has_point = false;
    for (; size < rest->size && size <= DIGITS_MAX; size++) {
        uint8_t byte = rest->data[size];
        if (isdigit(byte)) {
            whole = whole * 10 + (uint64_t)(byte - '0');
            scale *= has_point ? 10 : 1;
        } else if (!has_point && (byte == '.' || byte == ',')) {
            has_point = true;
        } else {
            break;
        }
    }
    if (size == 0 || size > DIGITS_MAX || !isdigit(rest->data[size - 1])) {
        return false;
    }
    bound->least = bound->most = (double)whole / (double)scale;
    if (scale == 1000 && whole >= scale) {
        bound->most = (double)whole;
    }
    *rest = wp_hl7_trim(wp_slice(rest->data + size, rest->size - size));
    return true;
}

static bool value_read(struct wp_slice rest, uint8_t component, struct bound *value)
{
    const char delimiter[] = {(char)component, '\0'};
    comparator_take(&rest, value);
    prefix_take(&rest, delimiter);
    bool is_number = number_take(&rest, value);
    prefix_take(&rest, delimiter); /* The type SN has two more components. */
    prefix_take(&rest, delimiter);
    return is_number && rest.size == 0 && value->least > 0;
}

static bool range_read(struct wp_slice rest, struct wp_slice unit, struct bound *limit)
{
    if (rest.size > 2 && rest.data[0] == '(' && rest.data[rest.size - 1] == ')') {
        rest = wp_hl7_trim(wp_slice(rest.data + 1, rest.size - 2));
    }
    comparator_take(&rest, limit);
    if (!limit->side) {
        if (!number_take(&rest, limit) || limit->most > 0 ||
            !(prefix_take(&rest, "-") || prefix_take(&rest, "–") || prefix_take(&rest, "to"))) {
            return false;
        }
        limit->side = '<';
    }
    return number_take(&rest, limit) && (rest.size == 0 || wp_slice_equal(rest, unit));
}

uint8_t wp_hl7_excused_flag(const struct wp_hl7_delimiters *delimiters, struct wp_slice obx)
{
    struct bound value = {0}, limit = {0};
    struct wp_slice unit = wp_hl7_code(delimiters, wp_hl7_field(delimiters, obx, 6), 1);
    if (!value_read(wp_hl7_trim(wp_hl7_field(delimiters, obx, 5)), delimiters->component, &value) ||
        !range_read(wp_hl7_trim(wp_hl7_field(delimiters, obx, 7)), unit, &limit) ||
        (value.side && value.side != limit.side)) {
        return 0;
    }
    double margin = limit.side == '<' ? limit.least - value.most : value.least - limit.most;
    if (margin > 0 || (margin >= 0 && (value.is_strict || !limit.is_strict))) {
        return limit.side;
    }
    return 0;
}
